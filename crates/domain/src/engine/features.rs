//! Feature levels: which commands, indexes and rules a cluster has enabled (ADR 0059).
//!
//! The level is part of the replicated state. Any change to what apply computes must depend on it,
//! so that old log entries replay to the same result and mixed releases cannot diverge.

use std::fmt;
use std::sync::LazyLock;

use crate::values::ids::{PersonId, Timestamp};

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

/// The release and the formats that it supports, as `--version` prints them.
pub static VERSION_TEXT: LazyLock<String> = LazyLock::new(|| {
    let (first, latest) = (FeatureLevel::FIRST, FeatureLevel::LATEST);
    format!(
        "{}\nstorage formats: {} to {}\nfeature levels: {first} to {latest}\ncommand version: {}",
        env!("CARGO_PKG_VERSION"),
        first.storage_format(),
        latest.storage_format(),
        crate::COMMAND_VERSION,
    )
});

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

/// An unfinished migration to a higher level.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Migration {
    /// The level that is enabled once all records are migrated.
    pub target: FeatureLevel,
    /// The records from 1 up to and including this key are migrated.
    pub migrated: u64,
}

/// What the state records about changes to its time (ADR 0062). All zero at the first level.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct TimeGuard {
    /// The incarnation of the cluster in which the time was last set.
    pub incarnation: u64,
    /// Outcomes of keys created before this time may have been dropped before a rewind.
    pub key_floor: Timestamp,
    /// The latest time from which the registry was rewound.
    pub rewound_from: Timestamp,
}

/// The upgrade state of a cluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Features {
    /// The level that rules and reads follow.
    pub level: FeatureLevel,
    /// The migration in progress, if any.
    pub migration: Option<Migration>,
    /// The effects of setting the time.
    pub time: TimeGuard,
}

impl Features {
    /// The level whose index entries a record has. During a migration, writes maintain the new
    /// entries of the records that it has already passed.
    #[must_use]
    pub fn index_level(self, person: PersonId) -> FeatureLevel {
        match self.migration {
            Some(migration) if person.get() <= migration.migrated => migration.target,
            _ => self.level,
        }
    }

    /// The level that a node must support to hold this state.
    #[must_use]
    pub fn required(self) -> FeatureLevel {
        self.migration
            .map_or(self.level, |migration| migration.target)
    }
}
