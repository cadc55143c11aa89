//! Moves the replicated time without letting a command run twice (ADR 0062).
//!
//! While the time was ahead, outcomes were dropped whose keys a rewind makes current again. A
//! rewind therefore stores a floor, below which a key without an outcome stays expired.

use banyan_domain::values::limits::KEY_AHEAD_MAX_MS;
use banyan_domain::{
    AuditRecord, FeatureLevel, IdempotencyKey, KeyValidity, Timestamp, View as _, ViewFault,
};
use banyan_wire::record;

use super::batch::Changes;
use super::markers::{encode_counters, encode_features};
use super::records::Records;
use super::schema::{self, Family};
use super::view::{StateView, fault};

/// The audit trail is read backwards in ranges of this many log entries.
const RANGE_ENTRIES: u64 = 64;

/// A log entry that sets the replicated time. Does nothing at the first feature level.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeChange {
    /// The leader's clock.
    pub time: Timestamp,
    /// The incarnation of the cluster.
    pub incarnation: u64,
    /// Without this, the time only moves forwards.
    pub rewind: Option<Rewind>,
}

/// The result of [`StateView::plan_rewind`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rewind {
    /// The replicated time of the plan. If the time has changed since, the entry does nothing.
    pub from: Timestamp,
    /// Later than every key whose outcome can have been dropped by `from`.
    pub key_floor: Timestamp,
}

impl TimeChange {
    /// Stages the change and returns the new time. `view` must show all earlier entries.
    pub(super) fn stage<S: Records>(
        self,
        view: &StateView<S>,
        before: Timestamp,
        changes: &mut Changes,
    ) -> Result<Timestamp, ViewFault> {
        let (mut features, mut counters) = (view.features()?, view.counters()?);
        let outdated = self.rewind.is_some_and(|rewind| rewind.from != before);
        if features.level < FeatureLevel::RELEASE_0_2 || outdated {
            return Ok(before);
        }
        let guard = &mut features.time;
        guard.incarnation = self.incarnation;
        counters.last_time = before.max(self.time);
        if let Some(rewind) = self.rewind {
            guard.key_floor = guard.key_floor.max(rewind.key_floor);
            guard.rewound_from = guard.rewound_from.max(before);
            counters.last_time = self.time;
        }
        changes.put(
            Family::Markers,
            &schema::FEATURES_KEY,
            &encode_features(features),
        );
        changes.put(
            Family::Markers,
            &schema::COUNTERS_KEY,
            &encode_counters(&counters),
        );
        Ok(counters.last_time)
    }
}

impl<S: Records> StateView<S> {
    /// Plans a rewind to `to`. The floor is later than `to` only if a key from the future was used
    /// and has expired. Reads the audit records dated after `to`, or all of them if an earlier
    /// rewind has left such records.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn plan_rewind(&self, to: Timestamp) -> Result<Rewind, ViewFault> {
        let applied = self.applied()?;
        let from = applied.map_or(Timestamp(0), |applied| applied.time);
        let window_start = IdempotencyKey::window_start(from);
        let mut key_floor = window_start.min(to);
        // A command decided before this time had a key created before `to`.
        let irrelevant = Timestamp(to.get().saturating_sub(KEY_AHEAD_MAX_MS));
        let ordered = self.features()?.time.rewound_from < irrelevant;
        let mut end = applied.map_or(0, |applied| applied.position.index + 1);
        let mut done = window_start <= to;
        while end > 0 && !done {
            let start = end.saturating_sub(RANGE_ENTRIES);
            let [first, until] = [start, end].map(|index| schema::audit_key(index, 0));
            self.records
                .scan(Family::Audit, &first, &until, |_, plain| {
                    let audit = record::decode_audit(start, 0, plain).map_err(fault)?;
                    done |= ordered && audit.time < irrelevant;
                    if audit.key.made() < window_start && used_its_key(&audit) {
                        key_floor = key_floor.max(Timestamp(audit.key.made().get() + 1));
                    }
                    Ok(true)
                })?;
            end = start;
        }
        Ok(Rewind { from, key_floor })
    }
}

fn used_its_key(audit: &AuditRecord) -> bool {
    audit.key.standing(audit.time) == KeyValidity::Current
}
