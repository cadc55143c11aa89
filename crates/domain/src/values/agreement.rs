//! The three outcomes of comparing a claim with what is known.

/// Whether a claim is right. The worst of several parts is their minimum, and the best of several
/// alternatives their maximum.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Agreement {
    /// A stated, undoubted value says otherwise.
    Contradicted,
    /// The registry cannot tell.
    Undecided,
    /// An undoubted value agrees.
    Matches,
}

impl From<bool> for Agreement {
    fn from(agrees: bool) -> Self {
        if agrees {
            Self::Matches
        } else {
            Self::Contradicted
        }
    }
}

impl Agreement {
    /// Undecided if a claim may be true, and contradicted otherwise.
    pub(crate) fn at_best_undecided(may_be_true: bool) -> Self {
        Self::from(may_be_true).min(Self::Undecided)
    }

    /// The outcome of the opposite claim.
    #[must_use]
    pub const fn negated(self) -> Self {
        match self {
            Self::Contradicted => Self::Matches,
            Self::Undecided => Self::Undecided,
            Self::Matches => Self::Contradicted,
        }
    }
}
