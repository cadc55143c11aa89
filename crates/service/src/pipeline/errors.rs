//! Maps consensus and storage errors to public errors.

use std::time::Duration;

use banyan_consensus::{Member, ProposeError};
use banyan_domain::{Outcome, Rejection, ViewFault};
use banyan_storage::{AppendError, Fault, FaultCell};
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;

/// After "no leader" a caller should wait about an election.
const NO_LEADER_RETRY: Duration = Duration::from_millis(200);

/// The journal syncs many records at once.
const JOURNAL_PAUSE: Duration = Duration::from_millis(100);

/// Room for idempotency keys comes back as the oldest expire, which takes its time.
const KEYS_FULL_RETRY: Duration = Duration::from_secs(60);

/// Whether an outcome is one to answer with. "Not now" is none: nothing is kept of it, and a later try may be accepted.
pub fn settled(outcome: &Outcome) -> Result<(), ErrorDetail> {
    match &outcome.result {
        Err(rejection @ Rejection::KeysFull) => {
            Err(ErrorDetail::new(Code::KeysFull, rejection.to_string())
                .with_retry_after(KEYS_FULL_RETRY))
        }
        _ => Ok(()),
    }
}

/// The URL of a member's client port.
pub fn client_url(member: &Member) -> String {
    format!("https://{}", member.client_endpoint)
}

/// A node without a membership cannot tell whether the cluster exists.
pub(crate) fn not_formed() -> ErrorDetail {
    let text = "this node has not joined a cluster: form a new cluster with `banyan cluster init`, \
                or add the node to an existing one with `banyan member add`";
    ErrorDetail::new(Code::NotFormed, text)
}

pub(crate) fn no_leader() -> ErrorDetail {
    ErrorDetail::new(Code::NoLeader, "no leader is known at the moment")
        .with_retry_after(NO_LEADER_RETRY)
}

/// Why a proposal has no outcome, in public words.
pub fn propose_detail(error: &ProposeError) -> ErrorDetail {
    let text = error.to_string();
    match error {
        ProposeError::NotLeader {
            leader: Some(leader),
        } => ErrorDetail::new(Code::NotLeader, text).with_leader(client_url(leader)),
        ProposeError::NotLeader { leader: None } => no_leader(),
        ProposeError::NoQuorum { retry_after } => {
            ErrorDetail::new(Code::NoQuorum, text).with_retry_after(*retry_after)
        }
        ProposeError::ClockSkewed { retry_after } => {
            ErrorDetail::new(Code::ClockSkewed, text).with_retry_after(*retry_after)
        }
        ProposeError::DiskLow => {
            ErrorDetail::new(Code::DiskLow, text).with_retry_after(NO_LEADER_RETRY)
        }
        ProposeError::Overloaded { retry_after } => {
            ErrorDetail::new(Code::Overloaded, text).with_retry_after(*retry_after)
        }
        ProposeError::TooLarge { .. } => ErrorDetail::new(Code::MessageTooLarge, text),
        ProposeError::OutcomeUnknown => ErrorDetail::new(Code::OutcomeUnknown, text),
        ProposeError::ShuttingDown => ErrorDetail::new(Code::ShuttingDown, text),
        ProposeError::Fault => ErrorDetail::new(Code::NodeFault, text),
    }
}

/// A store of this node has failed. The cause stays in the log: it is for operators, not for callers.
pub fn storage_detail(fault: &Fault) -> ErrorDetail {
    let text = format!("the {} store of this node has failed", fault.store);
    ErrorDetail::new(Code::StorageFault, text)
}

/// An access record could not be put on disk, so the answer that it is about must not leave.
pub(crate) fn append_detail(error: &AppendError) -> ErrorDetail {
    match error {
        AppendError::Full { .. } => ErrorDetail::new(
            Code::JournalFull,
            "this node's access journal is full of records that it has not shipped",
        ),
        AppendError::Busy => {
            let text = "this node's disk does not keep up with the access records of reads";
            ErrorDetail::new(Code::Overloaded, text).with_retry_after(JOURNAL_PAUSE)
        }
        AppendError::Fault(fault) => storage_detail(fault),
    }
}

/// A stored record could not be read. A damaged one starts this node's repair. One that it does not
/// understand is on all nodes, so no repair would help.
pub fn view_detail(node: &FaultCell, fault: ViewFault) -> ErrorDetail {
    tracing::error!(cause = %fault, "a read of the state failed");
    let code = match &fault {
        ViewFault::Unreadable(_) => Code::StorageFault,
        ViewFault::Damaged(_) => {
            node.report_read(fault.into());
            Code::DataCorrupt
        }
    };
    ErrorDetail::new(code, "the state store of this node cannot be read")
}

pub(crate) fn not_leader(leader: Option<&Member>, text: String) -> ErrorDetail {
    match leader {
        Some(leader) => ErrorDetail::new(Code::NotLeader, text).with_leader(client_url(leader)),
        None => no_leader(),
    }
}
