//! The number of a feature level, and the release that brought each.

use std::fmt;

/// A set of commands, indexes and rules. Each release adds at most one level.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct FeatureLevel(pub u32);

impl FeatureLevel {
    /// The first release. A state without a stored level is at this one.
    pub const FIRST: Self = Self(1);
    /// Release 0.2: cards, name search, duplicate and plausibility checks, and dated places.
    pub const RELEASE_0_2: Self = Self(2);
    /// Release 0.3: families from forms, move requests, voiding, scans and the outbox.
    pub const RELEASE_0_3: Self = Self(3);
    /// Release 0.4: derived families, dated counts, reversals and card signers.
    pub const RELEASE_0_4: Self = Self(4);
    /// Release 0.5. This level is open: new commands, indexes and rules belong to it.
    pub const RELEASE_0_5: Self = Self(5);
    /// The highest level that this program supports.
    pub const LATEST: Self = Self::RELEASE_0_5;

    /// The highest level of an earlier release, by its version number.
    #[must_use]
    pub fn of_earlier_release(version: &str) -> Option<Self> {
        match version.get(..4)? {
            "0.0." | "0.1." => Some(Self::FIRST),
            "0.2." => Some(Self::RELEASE_0_2),
            "0.3." => Some(Self::RELEASE_0_3),
            "0.4." => Some(Self::RELEASE_0_4),
            _ => None,
        }
    }

    /// The format of data directories and checkpoints that hold data of this level.
    #[must_use]
    pub const fn storage_format(self) -> u32 {
        self.0.saturating_add(10)
    }
}

impl Default for FeatureLevel {
    fn default() -> Self {
        Self::FIRST
    }
}

impl fmt::Display for FeatureLevel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
