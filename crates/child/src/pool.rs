//! A bounded set of children that are started on demand and kept between calls.

use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};

use crate::child::{CallError, Child, Job};
use crate::message::Message;

/// Children for one job. The result of a call does not depend on earlier calls.
pub struct Pool {
    job: &'static Job,
    /// One slot for each call that may start now. Those with a child come last.
    free: Mutex<Vec<Option<Child>>>,
    freed: Condvar,
}

impl Pool {
    pub fn new(job: &'static Job, children_max: usize) -> Self {
        Self {
            job,
            free: Mutex::new((0..children_max).map(|_| None).collect()),
            freed: Condvar::new(),
        }
    }

    /// Waits for a free child and returns its reply. The request may be run twice.
    pub fn call(&self, request: &[&[u8]]) -> Result<Message, CallError> {
        let idle = {
            let free = self.freed.wait_while(self.free(), |it| it.is_empty());
            free.unwrap_or_else(PoisonError::into_inner).pop().flatten()
        };
        let result = match self.attempt(idle, request) {
            // The child may have been killed, or earlier files may have fragmented its memory.
            Err(CallError::Process(_) | CallError::MemoryLimit) => self.attempt(None, request),
            result => result,
        };
        let mut free = self.free();
        self.freed.notify_one();
        let (reply, child) = result.inspect_err(|_| free.insert(0, None))?;
        free.push(Some(child));
        Ok(reply)
    }

    fn attempt(
        &self,
        idle: Option<Child>,
        request: &[&[u8]],
    ) -> Result<(Message, Child), CallError> {
        let child = idle.map_or_else(|| Child::start(self.job), Ok);
        child.map_err(CallError::Process)?.call(request, &|| false)
    }

    fn free(&self) -> MutexGuard<'_, Vec<Option<Child>>> {
        self.free.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
