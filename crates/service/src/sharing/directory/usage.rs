//! The daily limits of purposes. The leader counts for all nodes; a node that cannot reach it may
//! use its share of each limit.

use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use banyan_domain::{FeatureLevel, View};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::{Charge, Charged, QueryUsage, ShipRequest};
use banyan_wire::v1::ErrorDetail;
use tokio::sync::OnceCell;

use super::limits::{DAY_MS, Windowed};
use crate::access::anchors::{DailyUsage, unanchored, used_today};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::purposes::Grant;
use crate::{CallContext, Service};

const LEADER_TIMEOUT: Duration = Duration::from_secs(2);
/// After a failure, queries do not wait for the leader for this long.
const LEADER_PAUSE: Duration = Duration::from_secs(1);

/// Answered queries, misses and events.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Used {
    pub(crate) answered: u64,
    pub(crate) missed: u64,
    pub(crate) events: u64,
}

impl Used {
    /// One query.
    pub(crate) fn query(found: bool) -> Self {
        Self {
            answered: found.into(),
            missed: (!found).into(),
            events: 0,
        }
    }

    fn of(usage: Option<&QueryUsage>) -> Self {
        usage.map_or_else(Self::default, |it| Self {
            answered: it.answered,
            missed: it.misses,
            events: it.events,
        })
    }

    fn to_wire(self) -> QueryUsage {
        QueryUsage {
            answered: self.answered,
            misses: self.missed,
            events: self.events,
            ..Default::default()
        }
    }

    fn merge(self, other: Self, with: fn(u64, u64) -> u64) -> Self {
        Self {
            answered: with(self.answered, other.answered),
            missed: with(self.missed, other.missed),
            events: with(self.events, other.events),
        }
    }

    /// The part of a charge that fits after this usage, with each limit divided by `shares`. A
    /// refusal does not depend on whether the query found somebody.
    fn grant(self, charge: &Charge, shares: u64) -> Result<Self, (Code, &'static str)> {
        let wanted = Self::of(charge.wanted.as_ref());
        let events = (charge.event_limit / shares).saturating_sub(self.events);
        // Without room for one miss, a node could not try any query.
        if self.missed >= (charge.miss_limit / shares).max(charge.miss_limit.min(1)) {
            Err((Code::MissLimit, "failed queries"))
        } else if wanted.events > 0 && events == 0 {
            Err((Code::DailyLimit, "events"))
        } else if wanted.events == 0
            && self.answered.saturating_add(self.missed) >= charge.daily_limit / shares
        {
            Err((Code::DailyLimit, "queries"))
        } else {
            Ok(Self {
                events: wanted.events.min(events),
                ..wanted
            })
        }
    }
}

#[derive(Default)]
struct Counts {
    /// The cluster's usage, as far as this node knows it.
    all: Used,
    /// What this node has granted without a leader.
    alone: Used,
}

/// Today's counts by organisation and purpose.
#[derive(Default)]
pub(crate) struct Usage {
    counts: Windowed<(String, String), Counts, DAY_MS>,
    leader_failed_ms: AtomicI64,
    /// The end of the journal when this process started, and the unanchored usage before it.
    journal_end: u64,
    before_start: OnceCell<DailyUsage<(Used, Used)>>,
}

impl Usage {
    pub(crate) fn new(journal_end: u64) -> Self {
        Self {
            journal_end,
            ..Self::default()
        }
    }

    fn with<T>(
        &self,
        charge: &Charge,
        now_ms: i64,
        update: impl FnOnce(&mut Counts, Duration) -> T,
    ) -> T {
        let wanted = charge.wanted.clone().unwrap_or_default();
        self.counts.with(
            (wanted.organisation, wanted.purpose),
            now_ms,
            |counts, rest| {
                counts.all = counts.all.merge(Used::of(charge.known.as_ref()), u64::max);
                update(counts, rest)
            },
        )
    }

    /// Counts a charge here, and returns the usage before it.
    fn count(&self, charge: &Charge, now_ms: i64) -> Used {
        self.with(charge, now_ms, |counts, _| {
            let before = counts.all;
            let granted = before.grant(charge, 1).unwrap_or_default();
            counts.all = before.merge(granted, u64::saturating_add);
            before
        })
    }

    /// Decides a charge by the leader's count or, without one, by this node's share.
    fn settle(
        &self,
        charge: &Charge,
        before: Result<Used, u64>,
        now_ms: i64,
    ) -> Result<Used, ErrorDetail> {
        self.with(charge, now_ms, |counts, rest| {
            let all = before.unwrap_or(counts.all);
            counts.all = counts.all.merge(all, u64::max);
            let mut granted = all.grant(charge, 1).map_err(|(code, what)| {
                let text = format!("the organisation has reached today's limit of {what}");
                ErrorDetail::new(code, text).with_retry_after(rest)
            })?;
            if let Err(nodes) = before {
                let share = counts.alone.grant(charge, nodes).map_err(|(_, what)| {
                    let text = format!(
                        "this node cannot reach the leader, and has no share of today's {what} left"
                    );
                    ErrorDetail::new(Code::NoLeader, text).with_retry_after(LEADER_PAUSE)
                })?;
                granted = granted.merge(share, u64::min);
                counts.alone = counts.alone.merge(granted, u64::saturating_add);
            }
            counts.all = counts
                .all
                .merge(all.merge(granted, u64::saturating_add), u64::max);
            Ok(granted)
        })
    }

    /// Takes back events that were granted but could not be logged.
    pub(crate) fn refund_events(&self, key: (&str, &str), count: u64, now_ms: i64) {
        self.counts
            .with((key.0.into(), key.1.into()), now_ms, |counts, _| {
                counts.all.events = counts.all.events.saturating_sub(count);
            });
    }
}

impl Service {
    /// Counts a query, or as many events as today's limit allows. With nothing `wanted`, this only
    /// checks the limits.
    pub(crate) async fn charge(
        &self,
        context: &CallContext,
        reading: &ReadSnapshot,
        purpose: &Grant,
        wanted: Used,
    ) -> Result<Used, ErrorDetail> {
        let (key, now) = (
            (context.organisation(), purpose.id.as_str()),
            self.clock.now_ms(),
        );
        let mut charge = Charge {
            wanted: Some(QueryUsage {
                organisation: key.0.into(),
                purpose: key.1.into(),
                day: super::limits::day_of(now),
                ..wanted.to_wire()
            }),
            known: Some(reading.read(|view| used_today(view, key, now))?.to_wire()),
            daily_limit: purpose.daily_limit.into(),
            // The events of listed customers test no guesses.
            miss_limit: match wanted.events > 0 && purpose.terms.customers_only {
                true => u64::MAX,
                false => purpose.miss_limit.into(),
            },
            event_limit: purpose.feed.as_ref().map_or(0, |it| it.daily_limit.into()),
        };
        // A restart must renew neither the limit nor this node's share.
        let read = || Box::pin(unanchored(self, self.usage.journal_end, now));
        let earlier = self.usage.before_start.get_or_try_init(read).await;
        let earlier = earlier.map_err(|it| ErrorDetail::new(Code::NodeFault, it.to_string()))?;
        let today = (super::limits::day_of(now), key.0.into(), key.1.into());
        if let Some(&(own, anchored)) = earlier.get(&today) {
            self.usage.with(&charge, now, |it, _| {
                it.alone = it.alone.merge(own, u64::max);
                it.all = it
                    .all
                    .merge(own.merge(anchored, u64::saturating_add), u64::max);
            });
        }
        // A leader of release 0.2 does not count for other nodes.
        let level = reading.read(View::features)?.level;
        let before = if self.consensus.leads() || level < FeatureLevel::RELEASE_0_3 {
            Ok(self.usage.count(&charge, now))
        } else {
            charge.known = Some(self.usage.with(&charge, now, |it, _| it.all.to_wire()));
            let counted = self.ask_leader(context, &charge).await;
            counted.ok_or_else(|| self.consensus.status().members.len().max(1) as u64)
        };
        self.usage.settle(&charge, before, now)
    }

    async fn ask_leader(&self, context: &CallContext, charge: &Charge) -> Option<Used> {
        let failed = &self.usage.leader_failed_ms;
        let since = self.clock.now_ms().abs_diff(failed.load(Ordering::Relaxed));
        let leader = self.consensus.leader();
        let leader = leader.filter(|_| Duration::from_millis(since) >= LEADER_PAUSE)?;
        let request = ShipRequest {
            charge: Some(charge.clone()),
            ..Default::default()
        };
        let within = LEADER_TIMEOUT.min(context.remaining() / 2);
        let asked = self.consensus.ship(&leader, request, within);
        let reply = self
            .consensus
            .while_leading(leader.node, asked)
            .await
            .ok()?;
        // Without the leader's count, the node grants only its own share of the quota.
        let charged = reply.ok().and_then(|it| it.charged);
        if charged.is_none() && within == LEADER_TIMEOUT {
            failed.store(self.clock.now_ms(), Ordering::Relaxed);
        }
        charged.map(|it| Used::of(it.before.as_ref()))
    }

    /// The leader's side of [`Self::charge`].
    pub(crate) fn count_for_member(&self, mut charge: Charge) -> Result<Charged, ErrorDetail> {
        let (wanted, now) = (
            charge.wanted.clone().unwrap_or_default(),
            self.clock.now_ms(),
        );
        let key = (wanted.organisation.as_str(), wanted.purpose.as_str());
        // Around midnight, the member's count may be yesterday's.
        let known = charge
            .known
            .take()
            .filter(|_| wanted.day == super::limits::day_of(now));
        let anchored = self.read_local(|view| used_today(view, key, now))?;
        charge.known = Some(anchored.merge(Used::of(known.as_ref()), u64::max).to_wire());
        Ok(Charged {
            before: Some(self.usage.count(&charge, now).to_wire()),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn charge(wanted: Used) -> Charge {
        Charge {
            wanted: Some(wanted.to_wire()),
            known: None,
            daily_limit: 100,
            miss_limit: 20,
            event_limit: 50,
        }
    }

    /// How much of repeated charges a node grants, with a leader or among so many nodes without one.
    fn granted(node: &Usage, leader: Result<&Usage, u64>, wanted: Used, now: i64) -> u64 {
        let charge = charge(wanted);
        let next = || {
            node.settle(&charge, leader.map(|it| it.count(&charge, now)), now)
                .ok()
        };
        std::iter::from_fn(next)
            .map(|it| it.answered + it.missed + it.events)
            .sum()
    }

    #[test]
    fn limits_hold_for_all_nodes_together_until_midnight() {
        let page = Used {
            events: 32,
            ..Used::default()
        };
        for (wanted, limit) in [
            (Used::query(true), 100),
            (Used::query(false), 20),
            (page, 50),
        ] {
            let [leader, other] = [(); 2].map(|()| Usage::default());
            assert_eq!(granted(&other, Ok(&leader), wanted, 0), limit);
            assert_eq!(granted(&leader, Ok(&leader), wanted, 0), 0);
            assert_eq!(granted(&other, Err(2), wanted, 0), 0);
            assert_eq!(granted(&leader, Ok(&leader), wanted, DAY_MS), limit);
        }
    }

    #[test]
    fn anchored_usage_counts_and_a_refusal_names_the_end_of_the_day() {
        let (leader, late) = (Usage::default(), 17 * 3_600_000 - 7);
        let refusal = |organisation: &str, answered, missed, found| {
            let mut charge = charge(Used::query(found));
            charge.wanted.as_mut().unwrap().organisation = organisation.into();
            charge.known = Some(
                Used {
                    answered,
                    missed,
                    events: 0,
                }
                .to_wire(),
            );
            let error = leader
                .settle(&charge, Ok(leader.count(&charge, late)), late)
                .err()?;
            Some((error.known_code()?, error.retry_after()?.as_millis()))
        };
        assert_eq!(refusal("a", 99, 0, true), None);
        assert_eq!(refusal("a", 99, 0, true), Some((Code::DailyLimit, 7)));
        assert_eq!(refusal("b", 0, 19, false), None);
        for found in [true, false] {
            assert_eq!(refusal("b", 0, 0, found), Some((Code::MissLimit, 7)));
        }
    }

    #[test]
    fn a_cut_off_node_has_one_share_a_day() {
        let node = Usage::default();
        assert_eq!(granted(&node, Err(7), Used::query(true), 0), 14);
        assert_eq!(granted(&node, Err(7), Used::query(true), 60_000), 0);
        // More nodes than the miss limit.
        assert_eq!(granted(&node, Err(25), Used::query(true), DAY_MS), 4);
        assert_eq!(granted(&node, Err(25), Used::query(false), 2 * DAY_MS), 1);
    }
}
