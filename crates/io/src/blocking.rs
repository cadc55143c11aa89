//! Blocking calls that may never return, such as those to a dead NFS mount, a name server or a
//! hardware token.
//!
//! Such a call cannot be cancelled, so it must hold neither a runtime's worker nor a thread of
//! tokio's shared blocking pool. Each one gets a detached thread, which does not delay the end of
//! the process. A [`Resource`] limits the number of these threads, and [`hung`] lists the resources
//! whose calls do not return.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak, mpsc};
use std::time::{Duration, Instant};
use std::{io, thread};

use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};
use tokio::time::timeout;

/// The default time limit. A call of this age counts as hung once nobody waits for it.
pub const TIMEOUT: Duration = Duration::from_secs(5);
const DIRECTORY_THREADS: usize = 64;

/// Process-wide, so that a component that is opened again does not get more threads.
static RESOURCES: Mutex<BTreeMap<String, Weak<Shared>>> = Mutex::new(BTreeMap::new());

/// Something outside the data directory that can hang. Handles with the same name share a limit.
#[derive(Clone)]
pub struct Resource(Arc<Shared>);

struct Shared {
    name: String,
    threads_max: usize,
    threads: Arc<Semaphore>,
    calls: Mutex<Vec<Weak<Call>>>,
}

/// Exists while a call runs.
struct Call {
    began: Instant,
    caller: Weak<()>,
}

impl Resource {
    /// Returns the resource with this name, which is shown to operators.
    #[must_use]
    pub fn new(name: impl Into<String>, threads_max: usize) -> Self {
        let (name, mut resources) = (name.into(), lock(&RESOURCES));
        if let Some(shared) = resources.get(&name).and_then(Weak::upgrade) {
            return Self(shared);
        }
        let shared = Arc::new(Shared {
            name: name.clone(),
            threads_max,
            threads: Arc::new(Semaphore::new(threads_max)),
            calls: Mutex::default(),
        });
        resources.retain(|_, it| it.strong_count() > 0);
        resources.insert(name, Arc::downgrade(&shared));
        Self(shared)
    }

    /// Returns the resource for a directory that stores objects.
    #[must_use]
    pub fn directory(path: &Path) -> Self {
        let path = PathBuf::from_iter(path);
        Self::new(format!("directory {}", path.display()), DIRECTORY_THREADS)
    }

    /// Like [`Resource::run_within`], with the default time limit.
    pub async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> io::Result<T> {
        self.run_within(TIMEOUT, work).await
    }

    /// Runs `work` on its own thread, outside any runtime. Work that has started continues after a
    /// timeout or a cancellation.
    ///
    /// # Errors
    /// [`io::ErrorKind::TimedOut`] after `limit`, or at once if all threads hang.
    pub async fn run_within<T: Send + 'static>(
        &self,
        limit: Duration,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> io::Result<T> {
        if self.hung_count() >= self.0.threads_max {
            return Err(self.timed_out());
        }
        let permit = Arc::clone(&self.0.threads).acquire_owned();
        let call = async {
            let permit = permit.await.map_err(io::Error::other)?;
            let (sender, result) = oneshot::channel();
            let _waiting = self.start(permit, work, move |it| drop(sender.send(it)))?;
            result.await.map_err(io::Error::other)
        };
        let result = timeout(limit, call).await;
        result.unwrap_or_else(|_| Err(self.timed_out()))
    }

    /// Like [`Resource::run_within`], but blocks the calling thread.
    ///
    /// # Errors
    /// [`io::ErrorKind::TimedOut`] after `limit`, or at once if no thread is free.
    pub fn run_blocking<T: Send + 'static>(
        &self,
        limit: Duration,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> io::Result<T> {
        let permit = Arc::clone(&self.0.threads).try_acquire_owned();
        let permit = permit.map_err(|_| self.timed_out())?;
        let (sender, result) = mpsc::channel();
        let _waiting = self.start(permit, work, move |it| drop(sender.send(it)))?;
        result.recv_timeout(limit).map_err(|_| self.timed_out())
    }

    /// Runs `work` on the calling thread, and reports it if it hangs.
    pub(crate) fn watch<T>(&self, work: impl FnOnce() -> T) -> T {
        let _call = self.register(Weak::new());
        work()
    }

    /// The caller holds the result for as long as it waits.
    fn start<T>(
        &self,
        permit: OwnedSemaphorePermit,
        work: impl FnOnce() -> T + Send + 'static,
        reply: impl FnOnce(T) + Send + 'static,
    ) -> io::Result<Arc<()>> {
        let waiting = Arc::new(());
        let held = (
            self.register(Arc::downgrade(&waiting)),
            permit,
            self.clone(),
        );
        let thread = thread::Builder::new().name("external-io".to_owned());
        // Boxed, so that the code that starts a thread is compiled once.
        let run: Box<dyn FnOnce() + Send> = Box::new(move || {
            let result = work();
            drop(held);
            reply(result);
        });
        thread.spawn(run)?;
        Ok(waiting)
    }

    fn register(&self, caller: Weak<()>) -> Arc<Call> {
        let (began, mut calls) = (Instant::now(), lock(&self.0.calls));
        let call = Arc::new(Call { began, caller });
        calls.retain(|it| it.strong_count() > 0);
        calls.push(Arc::downgrade(&call));
        call
    }

    fn hung_count(&self) -> usize {
        let calls = lock(&self.0.calls);
        let running = calls.iter().filter_map(Weak::upgrade);
        running
            .filter(|it| it.caller.strong_count() == 0 && it.began.elapsed() >= TIMEOUT)
            .count()
    }

    fn timed_out(&self) -> io::Error {
        let text = format!("no response from {}", self.0.name);
        io::Error::new(io::ErrorKind::TimedOut, text)
    }
}

/// Returns the names of the resources with a call that hangs, in sorted order.
#[must_use]
pub fn hung() -> Vec<String> {
    let resources = lock(&RESOURCES);
    let resources = resources.values().filter_map(Weak::upgrade).map(Resource);
    resources
        .filter(|it| it.hung_count() > 0)
        .map(|it| it.0.name.clone())
        .collect()
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use std::sync::RwLock;
    use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};

    use super::*;

    fn wait_until(condition: impl Fn() -> bool) {
        let deadline = Instant::now() + Duration::from_secs(60);
        while !condition() {
            assert!(Instant::now() < deadline);
            thread::sleep(Duration::from_millis(10));
        }
    }

    #[test]
    fn hung_calls_are_bounded_and_reported_until_they_return() {
        static GATE: RwLock<()> = RwLock::new(());
        static STARTED: AtomicUsize = AtomicUsize::new(0);
        let hang = || {
            STARTED.fetch_add(1, SeqCst);
            drop(GATE.read());
        };
        let runtime = || {
            let mut builder = tokio::runtime::Builder::new_current_thread();
            builder.enable_time().build().unwrap()
        };
        let (stuck, slow) = (|| Resource::new("stuck", 2), Resource::new("slow", 1));
        let closed = GATE.write().unwrap();
        let patient =
            thread::spawn(move || runtime().block_on(slow.run_within(Duration::MAX, hang)));
        wait_until(|| STARTED.load(SeqCst) == 1);
        // Each call has a new handle and a new runtime, whose shutdown must not wait for it.
        for _ in 0..10 {
            let result = runtime().block_on(stuck().run_within(Duration::from_millis(10), hang));
            assert_eq!(result.unwrap_err().kind(), io::ErrorKind::TimedOut);
        }

        // The older call is only slow, because its caller still waits.
        wait_until(|| stuck().hung_count() == 2);
        assert_eq!(hung(), ["stuck"]);
        assert!(
            runtime()
                .block_on(stuck().run_within(Duration::MAX, hang))
                .is_err()
        );
        assert!(stuck().run_blocking(Duration::MAX, hang).is_err());
        assert_eq!(STARTED.load(SeqCst), 3);

        drop(closed);
        patient.join().unwrap().unwrap();
        wait_until(|| hung().is_empty());
        let answer = runtime().block_on(stuck().run_within(Duration::MAX, || 7));
        assert_eq!(answer.unwrap(), 7);
    }
}
