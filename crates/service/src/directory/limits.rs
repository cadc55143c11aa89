//! Daily limits of purposes, and rate limits of callers outside the registry's offices.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use banyan_domain::directory::Purpose;
use banyan_domain::{Actor, PersonId, Principal, Role};
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;

use crate::operation::Effect;

const DAY_MS: i64 = 86_400_000;
const VIET_NAM_OFFSET_MS: i64 = 7 * 3_600_000;
const RATE_WINDOW_MS: i64 = 10_000;
const CITIZEN_CALLS_MAX: u32 = 300;
const OTHER_CALLS_MAX: u32 = 10_000;
/// A write counts as this many calls, because even a rejected one stays in the audit trail.
const WRITE_COST: u32 = 30;
const CITIZEN_DAILY_WRITES_MAX: usize = 20;

/// Days since 1970-01-01 in Viet Nam.
pub(crate) fn day_of(time_ms: i64) -> u32 {
    u32::try_from(time_ms.saturating_add(VIET_NAM_OFFSET_MS) / DAY_MS).unwrap_or(0)
}

/// Counters that restart with each window of `LENGTH_MS`, in Viet Nam's time.
struct Windowed<K, V, const LENGTH_MS: i64>(Mutex<(i64, BTreeMap<K, V>)>);

impl<K, V, const LENGTH_MS: i64> Default for Windowed<K, V, LENGTH_MS> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Ord, V: Default, const LENGTH_MS: i64> Windowed<K, V, LENGTH_MS> {
    /// Passes a counter and the rest of its window to `update`.
    fn with<T>(&self, key: K, now_ms: i64, update: impl FnOnce(&mut V, Duration) -> T) -> T {
        let local = now_ms + VIET_NAM_OFFSET_MS;
        let mut state = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if state.0 != local / LENGTH_MS {
            *state = (local / LENGTH_MS, BTreeMap::new());
        }
        let rest = Duration::from_millis((LENGTH_MS - local % LENGTH_MS).unsigned_abs());
        update(state.1.entry(key).or_default(), rest)
    }
}

/// An organisation's queries under one purpose on one day.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Used {
    pub(crate) answered: u64,
    pub(crate) missed: u64,
    pub(crate) events: u64,
}

/// Today's queries by organisation and purpose.
#[derive(Default)]
pub(crate) struct Usage(Windowed<(String, String), Used, DAY_MS>);

impl Usage {
    /// Counts as many of `wanted` events as today's limit allows, and fails if it allows none.
    pub(crate) fn admit_events(
        &self,
        key: (&str, &str),
        purpose: &Purpose,
        reported: Used,
        wanted: usize,
        now_ms: i64,
    ) -> Result<usize, ErrorDetail> {
        let limit = purpose
            .feed
            .as_ref()
            .map_or(0, |it| u64::from(it.daily_limit));
        self.0
            .with((key.0.into(), key.1.into()), now_ms, |used, rest| {
                used.events = used.events.max(reported.events);
                let (code, what) = if used.missed.max(reported.missed) >= purpose.miss_limit.into()
                {
                    (Code::MissLimit, "failed queries")
                } else if used.events >= limit {
                    (Code::DailyLimit, "events")
                } else {
                    let count = (limit - used.events).min(wanted as u64);
                    used.events += count;
                    return Ok(count as usize);
                };
                let text = format!("the organisation has reached today's limit of {what}");
                Err(ErrorDetail::new(code, text).with_retry_after(rest))
            })
    }

    /// Takes back events that were admitted but could not be logged.
    pub(crate) fn refund_events(&self, key: (&str, &str), count: usize, now_ms: i64) {
        self.0
            .with((key.0.into(), key.1.into()), now_ms, |used, _| {
                used.events = used.events.saturating_sub(count as u64)
            });
    }

    /// Counts a query unless a limit is reached. The result does not depend on `found`, which is
    /// `None` to check the limits without counting.
    /// `reported` is the cluster's count, which lags behind and survives restarts.
    pub(crate) fn admit(
        &self,
        key: (&str, &str),
        purpose: &Purpose,
        reported: Used,
        found: Option<bool>,
        now_ms: i64,
    ) -> Result<(), ErrorDetail> {
        self.0
            .with((key.0.into(), key.1.into()), now_ms, |used, rest| {
                used.answered = used.answered.max(reported.answered);
                used.missed = used.missed.max(reported.missed);
                let (code, what) = if used.missed >= purpose.miss_limit.into() {
                    (Code::MissLimit, "failed queries")
                } else if used.answered + used.missed >= purpose.daily_limit.into() {
                    (Code::DailyLimit, "queries")
                } else {
                    used.answered += u64::from(found == Some(true));
                    used.missed += u64::from(found == Some(false));
                    return Ok(());
                };
                let text = format!("the organisation has reached today's limit of {what}");
                Err(ErrorDetail::new(code, text).with_retry_after(rest))
            })
    }
}

/// Recent calls to this node by principal.
#[derive(Default)]
pub(crate) struct Rates {
    calls: Windowed<Principal, u32, RATE_WINDOW_MS>,
    writes: Windowed<PersonId, Vec<blake3::Hash>, DAY_MS>,
}

impl Rates {
    /// Bounds the idempotency keys that a citizen can take from the registry. A retry is free.
    pub(super) fn admit_write(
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
    use banyan_domain::{NodeId, Text};

    use super::*;

    const MIDNIGHT: i64 = 20_000 * DAY_MS - VIET_NAM_OFFSET_MS;

    #[test]
    fn daily_limits_include_other_nodes_and_end_at_midnight() {
        let purpose = Purpose {
            title: Text::new("Tax").unwrap(),
            legal_basis: Text::new("Law").unwrap(),
            released: [].into(),
            verified: [].into(),
            identity_required: false,
            daily_limit: 5,
            miss_limit: 1,
            disclosure_delay_days: 0,
            feed: None,
            biometric_verify: false,
            biometric_identify: false,
        };
        let usage = Usage::default();
        let refusal = |organisation, answered, found, now| {
            let reported = Used {
                answered,
                missed: 0,
                events: 0,
            };
            let error = usage
                .admit((organisation, "tax"), &purpose, reported, Some(found), now)
                .err()?;
            Some((error.known_code()?, error.retry_after()?.as_millis()))
        };
        let late = MIDNIGHT - 7;
        assert_eq!(refusal("a", 4, true, late), None);
        assert_eq!(refusal("a", 4, true, late), Some((Code::DailyLimit, 7)));
        assert_eq!(refusal("b", 0, false, late), None);
        for found in [true, false] {
            assert_eq!(refusal("b", 0, found, late), Some((Code::MissLimit, 7)));
        }
        assert_eq!(refusal("b", 0, true, MIDNIGHT), None);
    }

    #[test]
    fn rates_are_per_principal_and_window() {
        let rates = Rates::default();
        let admitted = |name, role, effect, now| {
            let actor = Actor {
                principal: Principal::new(name).unwrap(),
                role,
                admitted_by: NodeId(1),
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
