//! How a call can fail, and how making a client can.

use banyan_domain::IdempotencyKey;
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;

use crate::options::Stats;
use crate::target::UrlFault;

/// Why no client could be made.
#[derive(Debug, thiserror::Error)]
pub enum ConnectError {
    /// Certificate, key or authority of the context are not usable.
    #[error("the certificate, key or authority of context `{context}` cannot be used")]
    Tls {
        /// Name of the context.
        context: String,
        /// What the TLS library said.
        #[source]
        source: tonic::transport::Error,
    },
    /// A bound of the options is zero.
    #[error("option `{0}` must be longer than zero")]
    ZeroOption(&'static str),
}

/// Why a call has no answer.
///
/// Only [`CallError::OutcomeUnknown`] leaves open whether a write took effect, and only [`CallError::ChangeUnknown`] whether the cluster was
/// changed; every other variant means that there was no effect. The exception is a write
/// that returns a [`Read`](crate::Read) and does not administer the cluster, such as
/// [`change_subscription`](crate::Client::change_subscription): if a reply was lost, it may have
/// taken effect whatever the error.
#[derive(Debug, Clone, thiserror::Error)]
pub enum CallError {
    /// A node refused the request: it is at fault, or the caller may not. The same request gets the same answer.
    #[error("{} {}: {}", detail.code, detail.name, detail.message)]
    Refused {
        /// Code, text, faulty fields.
        detail: Box<ErrorDetail>,
        /// What the call took.
        stats: Stats,
    },
    /// No node served the call before the time or the tries ran out. It had no effect, with the
    /// exception that [`CallError`] describes.
    #[error("no node served the call: {reason}")]
    Unavailable {
        /// The trouble of the last try.
        reason: String,
        /// What the node said, if it was a node that said it.
        detail: Option<Box<ErrorDetail>>,
        /// What the call took.
        stats: Stats,
    },
    /// The write may have been proposed, and the call ended without its outcome: the time or the tries ran out, or a later try was refused.
    /// Sending it again with this key settles it, as long as the key is good ([`KEY_WINDOW_MS`](banyan_domain::values::limits::KEY_WINDOW_MS)).
    #[error("the outcome of the write with key {key} is not known: {reason}")]
    OutcomeUnknown {
        /// The key to send it again with.
        key: IdempotencyKey,
        /// The trouble of the last try.
        reason: String,
        /// What the call took.
        stats: Stats,
    },
    /// A call that changes the cluster may have been served, and ended without its answer: the time or the tries ran out, a later try was
    /// refused, or another try could have done it a second time. There is no key to ask with: the status of the cluster tells.
    #[error("the outcome of the cluster change is not known: {reason}")]
    ChangeUnknown {
        /// The trouble of the last try.
        reason: String,
        /// What the call took.
        stats: Stats,
    },
    /// No endpoint could be trusted, or none trusted the caller: a certificate does not fit its authority.
    /// One node's report that the caller's certificate is revoked also ends the call.
    #[error("no endpoint accepts the connection; last tried `{}`: {reason}", stats.endpoint)]
    Untrusted {
        /// What the TLS library said.
        reason: String,
        /// What the call took.
        stats: Stats,
    },
    /// The context has no endpoint of this name.
    #[error("no endpoint is named `{name}`; there are: {}", known.join(", "))]
    UnknownEndpoint {
        /// The name asked for.
        name: String,
        /// The names that there are.
        known: Vec<String>,
    },
    /// The endpoint asked for is written as a URL, and not as `https://host:port`. Nothing was sent.
    #[error(transparent)]
    Url(#[from] UrlFault),
}

impl CallError {
    /// Whether repeating the call, with the same idempotency key, may still give a definite result.
    #[must_use]
    pub fn is_retryable(&self) -> bool {
        matches!(self, Self::OutcomeUnknown { .. } | Self::Unavailable { .. })
    }

    /// The public error code, where the error has one.
    #[must_use]
    pub fn code(&self) -> Option<Code> {
        match self {
            Self::Refused { detail, .. } => detail.known_code(),
            Self::Unavailable { detail, .. } => detail.as_ref()?.known_code(),
            Self::OutcomeUnknown { .. } | Self::ChangeUnknown { .. } => Some(Code::OutcomeUnknown),
            Self::Untrusted { .. } | Self::UnknownEndpoint { .. } | Self::Url(_) => None,
        }
    }

    /// What a node said about it, where a node did.
    #[must_use]
    pub fn detail(&self) -> Option<&ErrorDetail> {
        match self {
            Self::Refused { detail, .. } => Some(detail),
            Self::Unavailable { detail, .. } => detail.as_deref(),
            _ => None,
        }
    }

    /// What the call took. `None` where nothing was sent.
    #[must_use]
    pub fn stats(&self) -> Option<&Stats> {
        match self {
            Self::Refused { stats, .. }
            | Self::Unavailable { stats, .. }
            | Self::OutcomeUnknown { stats, .. }
            | Self::ChangeUnknown { stats, .. }
            | Self::Untrusted { stats, .. } => Some(stats),
            Self::UnknownEndpoint { .. } | Self::Url(_) => None,
        }
    }

    /// Whether a write or a change of the cluster may have taken effect although there is no answer.
    #[must_use]
    pub fn outcome_is_unknown(&self) -> bool {
        matches!(
            self,
            Self::OutcomeUnknown { .. } | Self::ChangeUnknown { .. }
        )
    }
}
