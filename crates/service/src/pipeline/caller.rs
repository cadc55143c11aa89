//! The authenticated caller and the context of one call.

use std::sync::Arc;
use std::time::Duration;

use banyan_domain::{Actor, Authentication};
use bytes::Bytes;
use tokio::time::Instant;

use crate::pipeline::comparison::Comparison;
use crate::pipeline::operation::Freshness;

/// A principal that an adapter has authenticated, by whatever means.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Authenticated {
    /// The principal and its role. They never come from the request.
    pub actor: Actor,
    /// When the authentication expires, in seconds since 1970. A connection may outlive it.
    pub not_after: i64,
    /// The credential that the leader verifies when a call is forwarded; opaque to the service.
    /// If it is empty, calls are not forwarded and the caller is redirected to the leader.
    pub certificate: Bytes,
}

impl Authenticated {
    /// Marks a credential as a token. A certificate begins with the byte 0x30.
    pub const TOKEN_PREFIX: &str = "Bearer ";

    /// The certificate chain, which may be stored. Empty for a token, which must not be.
    pub(crate) fn chain(&self) -> Bytes {
        match self.authentication() {
            Some(Authentication::Certificate) => self.certificate.clone(),
            _ => Bytes::new(),
        }
    }

    pub(crate) fn authentication(&self) -> Option<Authentication> {
        match &*self.certificate {
            [] => None,
            it if it.starts_with(Self::TOKEN_PREFIX.as_bytes()) => Some(Authentication::Token),
            _ => Some(Authentication::Certificate),
        }
    }
}

/// The time by which a handler must respond.
#[derive(Debug, Clone, Copy)]
pub struct Deadline(pub Instant);

/// The caller and deadline of a call. Only admission creates one.
#[derive(Clone)]
pub struct CallContext {
    pub(crate) caller: Arc<Authenticated>,
    pub(crate) deadline: Deadline,
    /// Another node forwarded the call, so it is not forwarded again.
    pub(crate) forwarded: bool,
    /// Set by the account check.
    pub(crate) organisation: Option<Arc<str>>,
    pub(crate) office: Option<Arc<str>>,
    /// See [`AsRelatives`](crate::access::relatives::AsRelatives).
    pub(crate) reads_relatives: bool,
    /// See [`SignedIn`](crate::sharing::consent::SignedIn).
    pub(crate) has_signed_in: bool,
    /// See [`Comparing`](super::comparison::Comparing).
    pub(crate) comparison: Option<Arc<Comparison>>,
    /// The PIN by which the request names its subject.
    pub(crate) named_pin: Option<banyan_domain::Pin>,
    /// What every snapshot of this call must meet.
    pub(crate) freshness: Freshness,
}

impl CallContext {
    /// The same call with half of its time, which leaves the rest for another node.
    pub(crate) fn with_half_the_time(&self) -> Self {
        self.within(self.remaining() / 2)
    }

    /// The same call with at most this much time.
    pub(crate) fn within(&self, time: Duration) -> Self {
        Self {
            deadline: Deadline(Instant::now() + time.min(self.remaining())),
            ..self.clone()
        }
    }

    /// The caller.
    #[must_use]
    pub fn actor(&self) -> &Actor {
        &self.caller.actor
    }

    /// The time by which the handler must respond.
    #[must_use]
    pub fn deadline(&self) -> Deadline {
        self.deadline
    }

    /// The id of the caller's organisation; empty if the caller is not in the directory.
    #[must_use]
    pub fn organisation(&self) -> &str {
        self.organisation.as_deref().unwrap_or_default()
    }

    /// The time until the deadline.
    #[must_use]
    pub fn remaining(&self) -> Duration {
        self.deadline.0.saturating_duration_since(Instant::now())
    }

    /// Moves a call's deadline by the time that its request took to arrive.
    pub fn postpone(&mut self, by: Duration) {
        self.deadline.0 += by;
    }
}
