//! The job that delivers waiting items and finds those that a restore has undone.

use std::time::Duration;

use banyan_domain::Timestamp;
use banyan_outbox::BATCH_ITEMS_MAX;
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::{VouchReply, VouchRequest};
use banyan_wire::v1::{ErrorDetail, OutboxReason};
use tokio::time::Instant;

use super::vouch::TIMEOUT;
use super::{queue, require_writable};
use crate::Service;
use crate::cluster::jobs::{Job, Outcome, Placement, Run};
use crate::pipeline::errors;
use crate::pipeline::routing::{doubtful, is_transient};
use crate::pipeline::upstream::Upstream;

const TICK: Duration = Duration::from_millis(250);
const RETRY: Duration = Duration::from_secs(2);
const BARRIER_WAIT: Duration = Duration::from_secs(3);
const RECONCILE_EVERY: Duration = Duration::from_secs(3_600);

struct Drain {
    /// Shrinks after a lost reply, so that a slow link still makes progress.
    batch_items: usize,
    /// The incarnation and start of the latest comparison with the receipts.
    compared: Option<(u64, Instant)>,
    /// Where that comparison continues.
    after: Option<u64>,
    /// How often items had been adopted when it began.
    adoptions: u64,
}

pub(crate) fn job() -> Job {
    let init = || Drain {
        batch_items: BATCH_ITEMS_MAX,
        compared: None,
        after: None,
        adoptions: 0,
    };
    Job::new("outbox", Placement::EveryNode, TICK, init, |drain, run| {
        Box::pin(async move {
            drain
                .step(run)
                .await
                .map_err(|it| format!("{}: {}", it.code, it.message))
        })
    })
    .retry_after(RETRY)
}

impl Drain {
    async fn step(&mut self, Run { service, requested }: Run<'_>) -> Result<Outcome, ErrorDetail> {
        if service.is_cut_off() {
            return Ok(Outcome::Idle);
        }
        let sent = Box::pin(self.deliver(service)).await;
        // Comparing with the receipts needs a current copy.
        if matches!(sent, Ok(Outcome::More)) || service.is_relaying() {
            return sent;
        }
        // If more work follows, the next step repeats a failed delivery and reports it.
        match self.reconcile(service, requested).await? {
            Outcome::More => Ok(Outcome::More),
            _ => sent,
        }
    }

    async fn deliver(&mut self, service: &Service) -> Result<Outcome, ErrorDetail> {
        if !service.outbox.has_pending() {
            return Ok(Outcome::Done);
        }
        // A sent item cannot be withdrawn, so nothing is sent until a leader has answered.
        let is_reachable =
            service.is_relaying() || service.consensus.barrier(BARRIER_WAIT).await.is_ok();
        let Some(leader) = service.upstream().filter(|_| is_reachable) else {
            return Ok(Outcome::Idle);
        };
        require_writable(service)?;
        let (limit, now) = (self.batch_items, Timestamp(service.clock.now_ms()));
        let Some(batch) = queue::with(service, move |it| it.next_batch(limit, now)).await? else {
            return Ok(Outcome::Idle);
        };
        let reply = send(service, &leader, batch.request()).await;
        let (error, now) = (reply.error.clone(), Timestamp(service.clock.now_ms()));
        let is_paused = reply
            .results
            .iter()
            .any(|it| it.reason() == OutboxReason::Quota);
        // An item that the leader refuses now may have been accepted under a lost reply.
        if reply
            .results
            .iter()
            .any(|it| it.reason() == OutboxReason::Refused)
        {
            self.compared = None;
        }
        let decided = queue::with(service, move |it| it.settle(batch, reply, now)).await?;
        self.batch_items = match &error {
            Some(it) if it.outcome_unknown => limit.div_ceil(2),
            Some(_) => limit,
            None => BATCH_ITEMS_MAX.min(limit * 2),
        };
        match error {
            Some(it) if is_transient(&it) || it.known_code() == Some(Code::Overloaded) => {
                Ok(Outcome::Idle)
            }
            Some(error) => Err(error),
            None if decided > 0 || is_paused => Ok(Outcome::More),
            None => Err(ErrorDetail::new(
                Code::KeysFull,
                "the leader deferred every item",
            )),
        }
    }

    /// Compares one page. Only this job settles items, so the barrier covers all their outcomes,
    /// unless items are adopted after it.
    async fn reconcile(
        &mut self,
        service: &Service,
        requested: bool,
    ) -> Result<Outcome, ErrorDetail> {
        let consensus = &service.consensus;
        let incarnation = consensus.incarnation();
        let adoptions = service.outbox.summary().adoptions;
        let is_wanted = requested || adoptions != self.adoptions;
        let is_due = self.compared.is_none_or(|(of, at)| {
            of != incarnation
                || self.after.is_none() && (is_wanted || at.elapsed() >= RECONCILE_EVERY)
        });
        if is_due {
            self.adoptions = adoptions;
            (self.compared, self.after) = (Some((incarnation, Instant::now())), Some(0));
        }
        let Some(after) = self.after else {
            return Ok(Outcome::Done);
        };
        let current = async {
            consensus
                .reach(consensus.barrier(BARRIER_WAIT).await?, BARRIER_WAIT)
                .await
        };
        // The next step tries again, and the node's conditions say why it cannot now.
        if require_writable(service).is_err() || current.await.is_err() {
            return Ok(Outcome::Idle);
        }
        let (view, now) = (service.view()?, Timestamp(service.clock.now_ms()));
        self.after = queue::with(service, move |it| {
            match it.summary().adoptions == adoptions {
                true => it.reconcile(&*view, after, now),
                false => Ok(Some(after)),
            }
        })
        .await?;
        Ok(self.after.map_or(Outcome::Done, |_| Outcome::More))
    }
}

async fn send(service: &Service, leader: &Upstream, mut request: VouchRequest) -> VouchReply {
    request.timeout_ms = TIMEOUT.as_millis() as u32;
    if leader.is_here(service) {
        return service.receive_outbox(service.facts.id, request).await;
    }
    let in_doubt = tokio::select! {
        reply = leader.vouch(service, request, TIMEOUT) => match reply {
            Ok(reply) => return reply,
            Err(error) => {
                tracing::debug!(%error, "queued commands were not delivered");
                error.maybe_received
            }
        },
        () = leader.superseded(service, TIMEOUT, true) => true,
    };
    VouchReply {
        results: Vec::new(),
        error: Some(doubtful(errors::no_leader(), in_doubt)),
    }
}
