//! The reader's faults with their typed reasons. The released types hold only the English message.

use std::io;

use banyan_domain::internal::{FaultReason, Release};

use super::{Column, FormFault, HeaderFault, OpenError};
use crate::reasons::typed as reasons;

/// A [`FormFault`] with its reason.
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

/// The faults as the released types carry them.
pub(crate) fn release(faults: &[RowFault]) -> Vec<FormFault> {
    let release = |it: &RowFault| FormFault {
        column: it.column.clone(),
        message: it.reason.to_string(),
    };
    faults.iter().map(release).collect()
}

/// An [`OpenError`] with its reason.
#[derive(Debug, thiserror::Error)]
#[error("{}", self.reason())]
pub enum OpenFault {
    /// The input failed.
    Io(#[from] io::Error),
    /// The file holds nothing.
    Empty,
    /// The file or its header is unreadable, or does not fit the options.
    Malformed(FaultReason),
    /// The header's names do not fit. The reasons are the labels of the unknown columns.
    Header(HeaderFault, Vec<FaultReason>),
}

impl OpenFault {
    /// The whole error as a code with values.
    #[must_use]
    pub fn reason(&self) -> FaultReason {
        match self {
            Self::Io(_) => reasons::HEADER_UNREAD,
            Self::Empty => reasons::FILE_EMPTY,
            Self::Malformed(cause) => reasons::IN_FILE.with_reason(cause.clone()),
            Self::Header(fault, unknown) => {
                reasons::HEADER_FAULTS.with_reasons(fault.reasons(unknown.clone()), "; ")
            }
        }
    }
}

impl Release for OpenFault {
    type Released = OpenError;

    fn release(self) -> OpenError {
        match self {
            Self::Io(error) => OpenError::Io(error),
            Self::Empty => OpenError::Empty,
            Self::Malformed(cause) => OpenError::Malformed(cause.to_string()),
            Self::Header(fault, _) => OpenError::Header(fault),
        }
    }
}
