//! Feature levels: which commands, indexes and rules a cluster has enabled (ADR 0059).
//!
//! The level is part of the replicated state. Any change to what apply computes must depend on it,
//! so that old log entries replay to the same result and mixed releases cannot diverge.

use std::sync::LazyLock;

use crate::values::ids::{PersonId, Timestamp};
use crate::values::level::FeatureLevel;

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

/// The principal of the versions that a migration makes.
pub const UPGRADE_PRINCIPAL: &str = "upgrade";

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
