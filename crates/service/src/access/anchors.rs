//! The leader anchors in the Raft log what two sites have synced.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use banyan_domain::ViewFault;
use banyan_storage::{ChainError, ReadView};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::{AccessAnchor, AccessAnchors, ChainHead, QueryUsage, StoredAccess};
use prost::Message as _;

use super::chains::Chains;
use super::receiver::Copies;
use super::shipper::TICK;
use crate::Service;
use crate::cluster::jobs::{Job, Outcome, Placement};
use crate::sharing::directory::limits::day_of;
use crate::sharing::directory::usage::Used;
use crate::sharing::feed::events::events_in;

/// How long records wait for an anchor unless one is urgent.
const INTERVAL: Duration = Duration::from_secs(30);
const PROPOSE_TIMEOUT: Duration = Duration::from_secs(5);
/// The most that one anchor reads; the rest follows in the next entry.
const ANCHOR_BYTES: usize = 32 << 20;
/// Bound the size of an entry.
const USAGES_MAX: usize = 1_000;
const NAMES_BYTES_MAX: usize = 256;

/// Whether a record counts towards a daily limit: events, an answered query, or a miss.
pub(crate) fn counts_as_query(record: &StoredAccess) -> bool {
    let is_miss = || record.outcome == Code::NotReleased.label() && record.asked > 0;
    events_in(record) > 0
        || matches!(
            record.method.as_str(),
            "QueryPerson" | "VerifyBiometrics" | "Identify" | "AddCustomer" | "RedeemCode"
        ) && (record.outcome.is_empty() || is_miss())
}

/// Today's anchored queries of an organisation under a purpose, on all nodes.
pub(crate) fn used_today(
    view: &ReadView,
    (organisation, purpose): (&str, &str),
    now_ms: i64,
) -> Result<Used, ViewFault> {
    let mut used = Used::default();
    for usage in view
        .query_usage(day_of(now_ms), organisation)?
        .iter()
        .filter(|it| it.purpose == purpose)
    {
        used.answered += usage.answered;
        used.missed += usage.misses;
        used.events += usage.events;
    }
    Ok(used)
}

/// Usage by day, organisation and purpose.
pub(crate) type DailyUsage<T = Used> = BTreeMap<(u32, String, String), T>;

fn count(usage: &mut DailyUsage, record: StoredAccess) {
    let (day, events) = (day_of(record.time_ms), events_in(&record));
    let used = usage
        .entry((day, record.organisation, record.purpose))
        .or_default();
    match events {
        0 if record.mismatch || !record.outcome.is_empty() => used.missed += 1,
        0 => used.answered += 1,
        _ => used.events += events,
    }
}

/// Today's usage in this node's journal, before the sequence `end`, that no anchor has counted yet.
/// The second of each pair is the cluster's anchored usage at the same moment.
pub(crate) async fn unanchored(
    service: &Service,
    end: u64,
    now_ms: i64,
) -> Result<DailyUsage<(Used, Used)>, ChainError> {
    let read = Chains(service).blocking(move |stores| {
        let view = stores.state.view()?;
        let anchors = view.access_anchors().map_err(ChainError::store)?;
        let mut usage = DailyUsage::new();
        let mut next = stores
            .journal
            .chain()?
            .map_or(end, |id| anchors.of(id).next);
        while next < end
            && let Some(segment) = stores.journal.segment(next)?
        {
            for (sequence, record) in segment.decoded(0) {
                if sequence < end && counts_as_query(&record) {
                    count(&mut usage, record);
                }
            }
            next = segment.next;
        }
        let today = usage.into_iter().filter(|(key, _)| key.0 == day_of(now_ms));
        let paired = today.map(|(key, own)| {
            let anchored =
                used_today(&view, (&key.1, &key.2), now_ms).map_err(ChainError::store)?;
            Ok((key, (own, anchored)))
        });
        paired.collect()
    });
    read.await
}

pub(super) fn job() -> Job {
    Job::new(
        "access-anchor",
        Placement::Leader,
        INTERVAL,
        || None,
        |last, run| {
            let (chains, now) = (Chains(run.service), run.service.clock.monotonic());
            Box::pin(async move {
                let urgent = run.service.shipping.urgent.swap(false, Ordering::Relaxed);
                if !(urgent || run.requested || now - *last.get_or_insert(now) >= INTERVAL) {
                    return Ok(Outcome::Idle);
                }
                *last = Some(now);
                chains.counted(anchor(chains).await)?;
                Ok(Outcome::Done)
            })
        },
    )
    .polled(TICK)
}

/// On the leader, proposes one entry if any chain can advance.
pub(super) async fn anchor(chains: Chains<'_>) -> Result<(), ChainError> {
    let service = chains.0;
    if !service.consensus.leads() || !chains.enabled()? {
        return Ok(());
    }
    let (copies, anchored) = (
        chains.copies(&service.consensus.status()),
        chains.anchors()?,
    );
    let first_day = day_of(service.clock.now_ms()).saturating_sub(1);
    let (mut anchors, mut usages) = (Vec::new(), 0);
    for (id, ours) in chains.heads().await?.0 {
        let from = anchored.of(id);
        let Some(to) =
            durable(&ours, &service.facts.site, &copies).filter(|to| to.next > from.next)
        else {
            continue;
        };
        let mut reached = false;
        if usages < USAGES_MAX {
            let Ok(anchor) = advance(chains, from, &to, first_day)
                .await
                .inspect_err(|error| chains.report(error))
            else {
                continue;
            };
            (reached, usages) = (anchor.head == Some(to), usages + anchor.usage.len());
            anchors.push(anchor);
        }
        service
            .shipping
            .urgent
            .fetch_or(!reached, Ordering::Relaxed);
    }
    if anchors.is_empty() {
        return Ok(());
    }
    let entry = AccessAnchors { anchors, first_day };
    service
        .consensus
        .anchor(entry, PROPOSE_TIMEOUT)
        .await
        .map_err(ChainError::store)
}

/// The longest prefix of a chain that a voter at another site has too. If all voters are at one
/// site, any other voter will do, and a single voter needs none.
fn durable(ours: &ChainHead, site: &str, copies: &Copies) -> Option<ChainHead> {
    if copies.is_empty() {
        return Some(ours.clone());
    }
    let one_site = copies.iter().all(|(member, _)| member.site == site);
    let elsewhere = copies
        .iter()
        .filter(|(member, _)| one_site || member.site != site);
    let heads = elsewhere.filter_map(|(_, heads)| Some(heads.as_ref()?.of(ours.id())));
    heads
        .filter(|head| head.next <= ours.next)
        .max_by_key(|head| head.next)
}

/// Walks from the anchored head towards `to`, counting the queries of `first_day` to tomorrow.
async fn advance(
    chains: Chains<'_>,
    mut head: ChainHead,
    to: &ChainHead,
    first_day: u32,
) -> Result<AccessAnchor, ChainError> {
    if chains.load(to.id(), to.next - 1).await?.head_at(to.next) != *to {
        return Err(ChainError::Fork(to.id(), to.next));
    }
    let (from, mut counts, mut bytes) = (head.next, DailyUsage::new(), 0);
    while head.next < to.next && bytes < ANCHOR_BYTES && counts.len() < USAGES_MAX {
        let segment = chains.following(&head).await?;
        let mut end = to.next;
        for (sequence, record) in segment.decoded(0) {
            if sequence >= end || counts.len() >= USAGES_MAX {
                end = sequence;
                break;
            }
            let day = day_of(record.time_ms);
            if counts_as_query(&record)
                && (first_day..=first_day + 2).contains(&day)
                && record.organisation.len() + record.purpose.len() <= NAMES_BYTES_MAX
            {
                count(&mut counts, record);
            }
        }
        (head, bytes) = (segment.head_at(end), bytes + segment.encoded_len());
    }
    let usage = counts.into_iter().map(
        |(
            (day, organisation, purpose),
            Used {
                answered,
                missed: misses,
                events,
            },
        )| QueryUsage {
            day,
            organisation,
            purpose,
            node: to.node,
            answered,
            misses,
            events,
        },
    );
    Ok(AccessAnchor {
        from,
        head: Some(head),
        usage: usage.collect(),
    })
}

#[cfg(test)]
mod tests {
    use banyan_consensus::Member;

    use super::*;

    #[test]
    fn an_anchor_needs_a_second_site_if_there_is_one() {
        let head = |next| ChainHead {
            next,
            ..Default::default()
        };
        let anchored = |voters: &[(&str, Option<u64>)]| {
            let copies = voters.iter().map(|(site, next)| {
                (
                    Member {
                        site: (*site).into(),
                        ..Default::default()
                    },
                    next.map(|next| [head(next)].into_iter().collect()),
                )
            });
            durable(&head(9), "a", &copies.collect()).map(|head| head.next)
        };
        assert_eq!(
            anchored(&[("a", Some(9)), ("b", Some(4)), ("c", Some(6))]),
            Some(6)
        );
        assert_eq!(anchored(&[("a", Some(9)), ("b", None)]), None);
        assert_eq!(anchored(&[("b", Some(12))]), None);
        assert_eq!(anchored(&[("a", Some(7)), ("a", None)]), Some(7));
        assert_eq!(anchored(&[]), Some(9));
    }
}
