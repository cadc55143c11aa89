//! Work on card images that the leader gives to followers (ADR 0068).
//!
//! A follower only ever reports success. After any failure the leader does the work itself, so a
//! follower's faults can neither refuse an image nor raise a finding.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use banyan_consensus::Member;
use banyan_domain::NodeId;
use banyan_wire::internal_v1::card_task::Kind;
use banyan_wire::internal_v1::{CardTask, CardTaskResult};
use futures::future::BoxFuture;
use tokio::time::{Instant, sleep};

use crate::Service;
use crate::cards::biometrics;
use crate::cluster::health::substitutes::{Need, substitutes};

/// The tasks of one follower. This leaves streams of its connection for other calls.
const TASKS_MAX: usize = 192;
/// How often the leader checks that a follower with a task is still healthy.
const WATCH_INTERVAL: Duration = Duration::from_secs(1);

/// The leader's running tasks, by follower.
#[derive(Default)]
pub(crate) struct Delegated(Mutex<BTreeMap<NodeId, Load>>);

#[derive(Default)]
struct Load {
    /// Each running task holds a clone.
    tasks: Arc<()>,
    last_given: Option<Instant>,
}

impl Delegated {
    /// Chooses the follower with the fewest tasks, and takes turns among equals.
    fn assign(&self, followers: Vec<Member>) -> Option<(Member, Arc<()>)> {
        let mut loads = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let rank = |load: &Load| (Arc::strong_count(&load.tasks), load.last_given);
        let follower = (followers.into_iter()).min_by_key(|it| loads.get(&it.node).map(rank))?;
        let load = loads.entry(follower.node).or_default();
        load.last_given = Some(Instant::now());
        (Arc::strong_count(&load.tasks) <= TASKS_MAX).then(|| (follower, Arc::clone(&load.tasks)))
    }
}

/// Runs a task on a follower. `None` means that the caller must do the work.
pub(crate) async fn delegate(
    service: &Service,
    kind: Kind,
    within: Duration,
) -> Option<CardTaskResult> {
    if !service.consensus.leads() {
        return None;
    }
    let need = match kind {
        Kind::Store(_) => Need::Images,
        Kind::Enrol(_) | Kind::Screen(_) => Need::ImagesAndMatcher,
    };
    let (follower, _running) = service.card_tasks.assign(substitutes(service, need))?;
    let unfit = async {
        loop {
            sleep(WATCH_INTERVAL).await;
            if !substitutes(service, need).contains(&follower) {
                return Err("it is no longer healthy".to_owned());
            }
        }
    };
    let (own, task) = (service.facts.id, CardTask { kind: Some(kind) });
    let result = tokio::select! {
        result = service.consensus.delegate(own, &follower, task, within) => result,
        result = unfit => result,
    };
    if let Err(cause) = &result {
        tracing::debug!(
            node = follower.name,
            cause,
            "a follower did not finish a card task"
        );
    }
    // The caller then does the task itself.
    result.ok()
}

impl Service {
    /// Runs a task that another voter has sent.
    pub fn run_for_leader(
        self,
        task: CardTask,
    ) -> BoxFuture<'static, Result<CardTaskResult, String>> {
        Box::pin(async move {
            let none = |()| Vec::new();
            let findings = match task.kind.ok_or("the task is of an unknown kind")? {
                Kind::Store(request) => super::images::check_and_store(&self, &request)
                    .await
                    .map(none),
                Kind::Enrol(task) => Box::pin(biometrics::tasks::enrol_for_leader(&self, &task))
                    .await
                    .map(none),
                Kind::Screen(task) => {
                    Box::pin(biometrics::tasks::screen_for_leader(&self, &task)).await
                }
            };
            let findings = findings.map_err(|error| error.message)?;
            self.metrics.matching.tasks.inc();
            Ok(CardTaskResult { findings })
        })
    }
}
