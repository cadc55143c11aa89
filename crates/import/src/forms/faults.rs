//! Why a row or a whole file is refused.

use std::io;

use banyan_domain::values::FaultReason;

use super::{Column, HeaderFault};
use crate::reasons;

/// What is wrong with one column of one row. The reason states the rule, never the value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RowFault {
    /// Name of the column, or `row` where the line as a whole cannot be read.
    pub column: String,
    /// The rule that does not hold.
    pub reason: FaultReason,
}

impl RowFault {
    pub(crate) fn of(column: Column, reason: impl Into<FaultReason>) -> Self {
        Self::named(column.name(), reason)
    }

    pub(crate) fn of_row(reason: impl Into<FaultReason>) -> Self {
        Self::named("row", reason)
    }

    pub(crate) fn named(column: impl Into<String>, reason: impl Into<FaultReason>) -> Self {
        Self {
            column: column.into(),
            reason: reason.into(),
        }
    }
}

/// Why a file cannot be read as forms at all.
#[derive(Debug, thiserror::Error)]
#[error("{}", self.reason())]
pub enum OpenFault {
    /// The input failed.
    Io(#[from] io::Error),
    /// The file holds nothing.
    Empty,
    /// The file or its header is unreadable, or does not fit the options.
    Malformed(FaultReason),
    /// The header's names do not fit.
    Header(HeaderFault),
}

impl OpenFault {
    /// The whole error as a code with values.
    #[must_use]
    pub fn reason(&self) -> FaultReason {
        match self {
            Self::Io(_) => reasons::HEADER_UNREAD,
            Self::Empty => reasons::FILE_EMPTY,
            Self::Malformed(cause) => reasons::IN_FILE.with_reason(cause.clone()),
            Self::Header(fault) => reasons::HEADER_FAULTS.with_reasons(fault.reasons(), "; "),
        }
    }
}
