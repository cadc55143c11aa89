//! Every node's side of shipping: sends the journal to the leader and prunes what is anchored. A
//! voter also exchanges segments with the leader until both stores are equal.
//!
//! The receiver's head says where to continue, so the sender keeps no durable cursor.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use banyan_domain::NodeId;
use banyan_storage::{ChainError, Journal};
use banyan_wire::internal_v1::{AccessSegment, ChainHead, ShipRequest, StoredAccess};
use banyan_wire::record::access::Heads;
use bytes::Bytes;
use prost::Message as _;

use super::chains::{Chains, SHIPMENT_BYTES};
use crate::cluster::jobs::{Job, Outcome, Placement};

pub(super) const TICK: Duration = Duration::from_millis(500);
const SHIP_TIMEOUT: Duration = Duration::from_secs(20);
/// Anchored records stay this long, so that the node's backup agent gets them too.
const PRUNE_DELAY: Duration = Duration::from_secs(60);
/// Above this fraction of its budget, a journal is anchored and pruned without delay.
const PRESSURE_DIVISOR: u64 = 8;

pub(super) fn ship_job() -> Job {
    Job::new(
        "access-ship",
        Placement::EveryNode,
        TICK,
        || None,
        |known, run| {
            let chains = Chains(run.service);
            Box::pin(async move {
                let more = chains.counted(exchange(chains, known).await)?;
                Ok(if more { Outcome::More } else { Outcome::Done })
            })
        },
    )
    .first_after(Duration::ZERO)
}

/// Calls the leader once, and returns whether to call again at once. `known` is its last reply.
async fn exchange(
    chains: Chains<'_>,
    known: &mut Option<(NodeId, Heads)>,
) -> Result<bool, ChainError> {
    let service = chains.0;
    let (Some(leader), true) = (service.upstream(), chains.enabled()?) else {
        return Ok(false);
    };
    // After an error, the next call only asks for the heads.
    let theirs = known
        .take()
        .filter(|(node, _)| *node == leader.member.node)
        .map(|(_, heads)| heads);
    let mut request = ShipRequest::default();
    if let Some(theirs) = theirs.clone() {
        let (anchors, query) = (
            chains.anchors()?,
            service.shipping.last_query.load(Ordering::Relaxed),
        );
        let read =
            chains.blocking(move |stores| from_journal(&stores.journal, &theirs, &anchors, query));
        request = read
            .await
            .inspect_err(|error| chains.report(error))
            .unwrap_or_default();
    }
    if service
        .backups
        .as_ref()
        .is_some_and(|it| it.is_restoring_access())
    {
        // Queries then list this site as not having reported.
        request.journal_end = None;
    }
    let (leads, mut ours) = (leader.is_here(service), Heads::default());
    if !leads {
        // A broken store must not hold up the journal.
        ours = chains
            .heads()
            .await
            .inspect_err(|error| chains.report(error))
            .unwrap_or_default();
        request.heads = ours.0.values().cloned().collect();
        request.segments = chains
            .lacking(&ours, theirs.as_ref().unwrap_or(&ours))
            .await;
    }
    let sent_most = is_full(&request.journal) || is_full(&request.segments);
    let reply = if leads {
        service.receive_access(service.facts.id, request).await
    } else {
        tokio::select! {
            reply = leader.ship(service, request, SHIP_TIMEOUT) => reply,
            () = leader.superseded(service, SHIP_TIMEOUT, true) => return Ok(false),
        }
    };
    let reply = reply.map_err(ChainError::Store)?;
    if !reply.archived.is_empty() {
        // The first call carries no records, so none gets a number that the archive has used.
        let archived = reply.archived;
        let check = chains.blocking(move |stores| has_branched(&stores.journal, &archived));
        if let Err(error) = check.await {
            chains.report(&error);
        }
    }
    let heads = Heads::from_iter(reply.heads);
    let mut more = theirs.is_none_or(|before| sent_most && before != heads);
    *known = Some((leader.member.node, heads));
    if !reply.segments.is_empty() {
        let got_most = is_full(&reply.segments);
        more |= chains.append(reply.segments).await? != ours && got_most;
    }
    Ok(more)
}

fn is_full(segments: &[AccessSegment]) -> bool {
    segments.iter().map(|it| it.encoded_len()).sum::<usize>() >= SHIPMENT_BYTES
}

/// Continues the journal as a new chain if one of its `copies` contradicts it.
fn has_branched(journal: &Journal, copies: &[ChainHead]) -> Result<bool, ChainError> {
    let id = journal.chain()?;
    for head in copies.iter().filter(|head| Some(head.id()) == id) {
        if journal.branch_if_forked(head)? {
            tracing::error!(chain = %head.id(), "the journal contradicts a copy and continues as a new chain");
            return Ok(true);
        }
    }
    Ok(false)
}

fn from_journal(
    journal: &Journal,
    theirs: &Heads,
    anchors: &Heads,
    last_query: u64,
) -> Result<ShipRequest, ChainError> {
    let Some(id) = journal.chain()?.filter(|_| !journal.sequences().is_empty()) else {
        return Ok(ShipRequest {
            journal_end: Some(ChainHead::default()),
            ..Default::default()
        });
    };
    let (end, head) = (journal.sequences().end, theirs.of(id));
    if has_branched(journal, std::slice::from_ref(&head))? {
        return Ok(ShipRequest::default());
    }
    let (mut segments, mut next, mut bytes) = (Vec::new(), head.next, 0);
    while next < end
        && bytes < SHIPMENT_BYTES
        && let Some(segment) = journal.segment(next)?
    {
        (next, bytes) = (segment.next, bytes + segment.encoded_len());
        segments.push(segment);
    }
    Ok(ShipRequest {
        journal_end: Some(id.at(end, Bytes::new())),
        journal_first: journal.sequences().start,
        journal: segments,
        urgent: anchors.of(id).next <= last_query || is_under_pressure(journal),
        ..Default::default()
    })
}

fn is_under_pressure(journal: &Journal) -> bool {
    let metrics = journal.metrics();
    metrics.bytes > metrics.budget_bytes / PRESSURE_DIVISOR
}

pub(super) fn prune_job() -> Job {
    Job::new(
        "access-prune",
        Placement::EveryNode,
        TICK,
        || None,
        |waiting, run| {
            let chains = Chains(run.service);
            Box::pin(async move {
                run.service.refusals.summarise();
                chains.counted(prune_once(chains, waiting).await)?;
                Ok(Outcome::Done)
            })
        },
    )
}

/// `waiting` is an earlier anchor and the time at which it was seen.
async fn prune_once(
    chains: Chains<'_>,
    waiting: &mut Option<(Instant, ChainHead)>,
) -> Result<(), ChainError> {
    let (service, now) = (chains.0, chains.0.clock.monotonic());
    let (Some(id), true) = (
        chains.blocking(|stores| stores.journal.chain()).await?,
        chains.enabled()?,
    ) else {
        return Ok(());
    };
    let anchor = chains.anchors()?.of(id);
    let journal = &service.stores.journal;
    let next = anchor.next.max(journal.sequences().start);
    let oldest = chains
        .blocking(move |stores| Ok(stores.journal.read_access(next, 1)?.pop()))
        .await?;
    // Only a gauge needs its time. The record is counted, and shipped, as it is.
    let oldest = oldest.and_then(|record| StoredAccess::decode(record.bytes).ok());
    let metrics = &service.metrics.access;
    metrics
        .backlog_records
        .set(journal.sequences().end.saturating_sub(next));
    metrics
        .backlog_seconds
        .set(oldest.map_or(0, |it| service.clock.now_ms().abs_diff(it.time_ms) / 1_000));

    let mut due = waiting
        .take_if(|(seen, _)| now - *seen >= PRUNE_DELAY)
        .map(|it| it.1);
    waiting.get_or_insert((now, anchor.clone()));
    if is_under_pressure(journal) {
        due = Some(anchor);
    }
    match due {
        Some(head) => {
            chains
                .blocking(move |stores| stores.journal.prune(&head))
                .await
        }
        None => Ok(()),
    }
}
