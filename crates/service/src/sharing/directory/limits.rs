//! Rate limits of callers outside the registry's offices.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use banyan_domain::{Actor, PersonId, Principal, Role};
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;

use crate::pipeline::operation::Effect;

pub(super) const DAY_MS: i64 = 86_400_000;
const VIET_NAM_OFFSET_MS: i64 = 7 * 3_600_000;
const RATE_WINDOW_MS: i64 = 10_000;
const CITIZEN_CALLS_MAX: u32 = 300;
const OTHER_CALLS_MAX: u32 = 10_000;
/// A write counts as this many calls, because even a rejected one stays in the audit trail.
const WRITE_COST: u32 = 30;
const CITIZEN_DAILY_WRITES_MAX: usize = 20;
const CITIZEN_DAILY_UPLOADS_MAX: u32 = 30;

/// Days since 1970-01-01 in Viet Nam.
pub(crate) fn day_of(time_ms: i64) -> u32 {
    u32::try_from(time_ms.saturating_add(VIET_NAM_OFFSET_MS) / DAY_MS).unwrap_or(0)
}

/// Counters that restart with each window of `LENGTH_MS`, in Viet Nam's time.
pub(crate) struct Windowed<K, V, const LENGTH_MS: i64>(Mutex<(i64, BTreeMap<K, V>)>);

impl<K, V, const LENGTH_MS: i64> Default for Windowed<K, V, LENGTH_MS> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Ord, V: Default, const LENGTH_MS: i64> Windowed<K, V, LENGTH_MS> {
    /// Passes a counter and the rest of its window to `update`.
    pub(crate) fn with<T>(
        &self,
        key: K,
        now_ms: i64,
        update: impl FnOnce(&mut V, Duration) -> T,
    ) -> T {
        let local = now_ms + VIET_NAM_OFFSET_MS;
        let mut state = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if state.0 != local / LENGTH_MS {
            *state = (local / LENGTH_MS, BTreeMap::new());
        }
        let rest = Duration::from_millis((LENGTH_MS - local % LENGTH_MS).unsigned_abs());
        update(state.1.entry(key).or_default(), rest)
    }
}

/// Recent calls to this node by principal.
#[derive(Default)]
pub(crate) struct Rates {
    calls: Windowed<Principal, u32, RATE_WINDOW_MS>,
    writes: Windowed<PersonId, Vec<blake3::Hash>, DAY_MS>,
    uploads: Windowed<PersonId, u32, DAY_MS>,
}

impl Rates {
    /// Bounds the idempotency keys that a citizen can take from the registry. A retry is free.
    pub(crate) fn admit_write(
        &self,
        citizen: PersonId,
        key: &[u8],
        now_ms: i64,
    ) -> Result<(), ErrorDetail> {
        let key = blake3::hash(key);
        self.writes.with(citizen, now_ms, |keys, rest| {
            if !keys.contains(&key) {
                if keys.len() == CITIZEN_DAILY_WRITES_MAX {
                    let text =
                        format!("a citizen can send {CITIZEN_DAILY_WRITES_MAX} requests a day");
                    return Err(ErrorDetail::new(Code::DailyLimit, text).with_retry_after(rest));
                }
                keys.push(key);
            }
            Ok(())
        })
    }

    /// Counts a citizen's upload, and returns whether it is within the day's limit.
    pub(crate) fn admit_upload(&self, citizen: PersonId, now_ms: i64) -> bool {
        self.uploads.with(citizen, now_ms, |count, _| {
            *count = count.saturating_add(1);
            *count <= CITIZEN_DAILY_UPLOADS_MAX
        })
    }

    pub(super) fn admit(
        &self,
        actor: &Actor,
        effect: Effect,
        now_ms: i64,
    ) -> Result<(), ErrorDetail> {
        let limit = match actor.role {
            // Imports and scans are bounded by concurrency instead.
            Role::Registrar { .. } | Role::Centre | Role::Operator => return Ok(()),
            Role::Citizen => CITIZEN_CALLS_MAX,
            Role::Auditor | Role::Planner | Role::Agency => OTHER_CALLS_MAX,
        };
        let cost = match effect {
            Effect::Reads => 1,
            Effect::Writes => WRITE_COST,
        };
        self.calls
            .with(actor.principal.clone(), now_ms, |used, rest| {
                if *used + cost > limit {
                    let error = ErrorDetail::new(Code::Overloaded, "caller rate limit reached");
                    return Err(error.with_retry_after(rest));
                }
                *used += cost;
                Ok(())
            })
    }
}

#[cfg(test)]
mod tests {
    use banyan_domain::NodeId;

    use super::*;

    #[test]
    fn rates_are_per_principal_and_window() {
        let rates = Rates::default();
        let admitted = |name, role, effect, now| {
            let actor = Actor {
                principal: Principal::new(name).unwrap(),
                role,
                admitted_by: NodeId(1),
                authentication: None,
            };
            (0..500)
                .filter(|_| rates.admit(&actor, effect, now).is_ok())
                .count()
        };
        assert_eq!(admitted("a", Role::Citizen, Effect::Reads, 0), 300);
        assert_eq!(admitted("b", Role::Citizen, Effect::Writes, 0), 10);
        assert_eq!(admitted("c", Role::Centre, Effect::Writes, 0), 500);
        assert_eq!(admitted("a", Role::Citizen, Effect::Reads, 9_999), 0);
        assert_eq!(admitted("a", Role::Citizen, Effect::Reads, 10_000), 300);
        let writes = || (0..50).filter(|key| rates.admit_write(PersonId(1), &[*key], 0).is_ok());
        assert_eq!([writes().count(), writes().count()], [20, 20]);
    }
}
