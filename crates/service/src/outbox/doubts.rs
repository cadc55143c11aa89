//! The latest writes whose outcome this node did not learn.
//!
//! If one is queued later, it must not be withdrawn before the leader has answered. After a restart
//! this is forgotten, and the leader's answer to the withdrawal corrects the item instead.

use std::collections::VecDeque;
use std::sync::{Mutex, PoisonError};

use banyan_domain::Actor;
use banyan_domain::outbox::Tracking;
use banyan_wire::command::key_from_wire;
use banyan_wire::v1::call::Method;

const REMEMBERED_MAX: usize = 10_000;

#[derive(Default)]
pub(crate) struct Doubts(Mutex<VecDeque<Tracking>>);

impl Doubts {
    pub(crate) fn note(&self, actor: &Actor, method: &Method) {
        if let Method::Submit(request) = method
            && actor.role.area().is_some()
            && let Ok(key) = key_from_wire(&request.idempotency_key)
        {
            let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            known.push_front(Tracking::of(&actor.principal, key));
            known.truncate(REMEMBERED_MAX);
        }
    }

    pub(super) fn contains(&self, tracking: Tracking) -> bool {
        let known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        known.contains(&tracking)
    }
}
