//! Keeps a node's revocations current.
//!
//! A node that has been away may need hours to catch up with the log, and serves local reads
//! meanwhile. So it asks the voters for the set when it starts, and for as long as it is behind.
//! It saves what it has learned, because a restore empties its state.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use banyan_consensus::Member;
use banyan_wire::internal_v1::ExchangeRequest;
use banyan_wire::v1::Revocations;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;

use super::{PEER_PAGE, lock};
use crate::Service;
use crate::cluster::jobs::{Job, Outcome, Placement};
use crate::pipeline::erased::spawn_blocking;

const PERIOD: Duration = Duration::from_secs(2);
const CALL_TIMEOUT: Duration = Duration::from_secs(14);
/// How long a starting node waits for a voter's first reply. A node that is cut off must serve.
const START_TIMEOUT: Duration = Duration::from_secs(3);

pub(crate) fn job(service: &Service) -> Job {
    let service = service.clone();
    Job::new(
        "revocations",
        Placement::EveryNode,
        PERIOD,
        || 0,
        |turn, run| Box::pin(follow(run.service, turn)),
    )
    .woken_by(move || facts_change(&service))
}

fn facts_change(service: &Service) -> futures::future::BoxFuture<'static, ()> {
    let seen = Arc::clone(&lock(&service.revocations.seen));
    service.consensus.facts_change(seen)
}

/// A node that is behind asks one voter in each run, in turn.
async fn follow(service: &Service, turn: &mut usize) -> Result<Outcome, String> {
    service.enforce_applied()?;
    if !service.is_fresh() {
        let voters = other_voters(service);
        *turn = (*turn + 1) % voters.len().max(1);
        if let Some(voter) = voters.get(*turn) {
            tokio::select! {
                asked = ask(service, voter, CALL_TIMEOUT) => asked?,
                () = facts_change(service) => return Ok(Outcome::More),
            };
        }
    }
    save(service).await.map(|()| Outcome::Done)
}

async fn save(service: &Service) -> Result<(), String> {
    let (enforced, file) = (
        &service.revocations,
        service.stores.revocations::<Revocations>(),
    );
    let known = enforced.known();
    let count = known.len();
    if enforced.saved.load(Relaxed) < count {
        let written = spawn_blocking(move || file.write(&known)).await;
        let written = written.map_err(std::io::Error::other).flatten();
        written.map_err(|error| format!("cannot save the revocations: {error}"))?;
        enforced.saved.store(count, Relaxed);
    }
    Ok(())
}

fn other_voters(service: &Service) -> Vec<Member> {
    let members = service.consensus.status().members.into_values();
    let others = members.filter(|it| it.votes && it.member.node != service.facts.id);
    others.map(|it| it.member).collect()
}

/// Learns a voter's revocations. Returns whether that voter responded and is current.
async fn ask(service: &Service, voter: &Member, mut within: Duration) -> Result<bool, String> {
    let (facts, fetched) = (service.consensus.facts(), &service.revocations.fetched);
    let applied = facts.revoked.as_ref().map_or(0, |it| it.certificates.len());
    loop {
        let from = fetched.load(Relaxed).max(applied);
        let request = ExchangeRequest {
            revoked_from: Some(from as u64),
            ..ExchangeRequest::default()
        };
        // The link probes report a voter that does not respond, and the job asks again.
        let Ok(reply) = service.consensus.exchange(voter, request, within).await else {
            return Ok(false);
        };
        let page = reply.revoked.unwrap_or_default();
        service.revocations.learn(&page)?;
        fetched.fetch_max(from + page.certificates.len(), Relaxed);
        if page.certificates.len() < PEER_PAGE {
            return Ok(reply.has_leader);
        }
        within = CALL_TIMEOUT;
    }
}

impl Service {
    /// Enforces the revocations in the data directory of a starting node. Blocks.
    ///
    /// # Errors
    /// The TLS configuration could not be replaced.
    pub fn enforce_revocations(&self) -> Result<(), String> {
        match self.stores.revocations::<Revocations>().read() {
            Ok(saved) => {
                self.revocations.learn(&saved)?;
                self.revocations.saved.store(saved.len(), Relaxed);
            }
            Err(error) => tracing::error!(%error, "using only the revocations in the state"),
        }
        self.enforce_applied()
    }

    fn enforce_applied(&self) -> Result<(), String> {
        let (enforced, facts) = (&self.revocations, self.consensus.facts());
        let seen = std::mem::replace(&mut *lock(&enforced.seen), Arc::clone(&facts));
        let Some(revoked) = &facts.revoked else {
            return Ok(());
        };
        if !Arc::ptr_eq(&seen, &facts) || enforced.known().len() < revoked.len() {
            enforced.learn(revoked)?;
        }
        Ok(())
    }

    /// Asks all voters for the revocations that this node has missed, until a current one has
    /// responded. A starting node calls this before it accepts clients.
    ///
    /// # Errors
    /// As [`Self::enforce_revocations`].
    pub async fn fetch_revocations(&self) -> Result<(), String> {
        let voters = other_voters(self);
        let mut replies =
            FuturesUnordered::from_iter(voters.iter().map(|it| ask(self, it, START_TIMEOUT)));
        while let Some(is_current) = replies.next().await {
            if is_current? {
                break;
            }
        }
        Ok(())
    }
}
