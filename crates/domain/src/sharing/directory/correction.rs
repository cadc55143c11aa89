//! A citizen's request to have their record corrected (Law 59/2014/QH13 Art. 5).

use crate::{Pin, Reason, Timestamp};

/// A request. A person has up to five open ones; below feature level 5, one per record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Correction {
    /// From 1 for each record.
    pub number: u32,
    /// What is wrong.
    pub text: Reason,
    /// When it was made.
    pub requested: Timestamp,
    /// `None` while it is open.
    pub resolution: Option<Resolution>,
}

/// The office's decision on a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Resolution {
    /// Whether the office agrees.
    pub upheld: bool,
    /// The reply to the citizen.
    pub reply: Reason,
    /// When it was decided.
    pub time: Timestamp,
}

/// Opens or closes a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CorrectionCommand {
    /// The person.
    pub pin: Pin,
    /// The request or the reply.
    pub text: Reason,
    /// What to do.
    pub step: CorrectionStep,
}

/// A step of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CorrectionStep {
    /// Opens it.
    Request,
    /// Closes it.
    Resolve {
        /// The request that the officer has read.
        number: u32,
        /// Whether the office agrees.
        upheld: bool,
    },
}
