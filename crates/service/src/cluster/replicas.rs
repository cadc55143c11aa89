//! The jobs by which replicas check themselves: log check, digest and scrub (ADR 0071).

use std::collections::BTreeMap;
use std::time::Duration;

use banyan_consensus::{Comparison, DiskSpace, ReplicaDigest, Witness, Witnesses};
use banyan_storage::{Pace, ScrubError};
use futures::future::join_all;
use tokio::time::{Instant, sleep};

use crate::Service;
use crate::cluster::jobs::{Job, Outcome, Placement};

const LOG_CHECK_PERIOD: Duration = Duration::from_secs(5);
const HOUR: Duration = Duration::from_secs(3_600);
const DIGEST_FIRST: Duration = Duration::from_secs(300);
const PROPOSE_TIMEOUT: Duration = Duration::from_secs(5);
/// Once the voters have reported, the others get this long plus three times the voters' time.
const STRAGGLER_TIME: Duration = Duration::from_secs(30);
const DISK_LOW: &str = "the disk is too low on space";
const SCRUB_FIRST: Duration = Duration::from_secs(10);

/// Compares an applied entry with the leader's. The first is from before any contact with it.
pub(crate) fn log_check(service: &Service) -> Job {
    let first = service.consensus.witness();
    Job::new(
        "log-check",
        Placement::EveryNode,
        LOG_CHECK_PERIOD,
        move || Witnesses::new(first),
        |witnesses, run| Box::pin(check_log(run.service, witnesses)),
    )
    .first_after(Duration::from_secs(1))
}

async fn check_log(service: &Service, witnesses: &mut Witnesses) -> Result<Outcome, String> {
    let consensus = &service.consensus;
    consensus.check_rival().await;
    let compare = |witness: Witness| consensus.check_witness(witness);
    let done = witnesses.check(consensus.witness(), compare).await?;
    Ok(if done { Outcome::Done } else { Outcome::Idle })
}

/// Has every member hash its state at one position, and acts on the result.
#[must_use]
pub fn digest(period: Duration) -> Job {
    Job::new(
        "digest",
        Placement::Leader,
        period,
        || (),
        |(), run| Box::pin(compare_digests(run.service)),
    )
    .first_after(period.min(DIGEST_FIRST))
    .retry_after(period.min(HOUR))
    .limited_to(24 * HOUR)
}

async fn compare_digests(service: &Service) -> Result<Outcome, String> {
    let consensus = &service.consensus;
    consensus.check_space().map_err(|error| error.to_string())?;
    let mark = consensus.start_digest(PROPOSE_TIMEOUT).await;
    let (index, status) = (mark.map_err(|it| it.to_string())?.index, consensus.status());
    let (began, mut deadline, mut digests) = (Instant::now(), None, BTreeMap::new());
    let mut pending = Vec::from_iter(status.members.values());
    while !pending.is_empty() && deadline.is_none_or(|deadline| Instant::now() < deadline) {
        sleep((began.elapsed() / 10).clamp(Duration::from_millis(50), STRAGGLER_TIME)).await;
        let asked = pending
            .iter()
            .map(|it| consensus.compare(&it.member, index, None));
        let mut replies = join_all(asked).await.into_iter();
        pending.retain(|it| match replies.next() {
            Some(ReplicaDigest::Ready(digest)) => digests.insert(it.member.node, digest).is_some(),
            reply => reply == Some(ReplicaDigest::Pending),
        });
        let decided = matches!(Comparison::of(&status, &digests), Comparison::Majority(_));
        if decided || !pending.iter().any(|it| it.votes) {
            deadline.get_or_insert(Instant::now() + 3 * began.elapsed() + STRAGGLER_TIME);
        }
    }
    let (result, now) = (Comparison::of(&status, &digests), consensus.status());
    if !consensus.leads() || now.term != status.term {
        return Err("leadership moved during the comparison".to_owned());
    }
    // The leader may be the odd one, so it hears the result last.
    let members = status.members.values().map(|it| &it.member);
    let (own, others): (Vec<_>, Vec<_>) = members.partition(|it| it.node == status.node);
    for group in [others, own] {
        join_all(
            group
                .iter()
                .map(|it| consensus.compare(it, index, Some(&result))),
        )
        .await;
    }
    let majority = match result {
        Comparison::Majority(digest) => digest,
        Comparison::Split => return Err(format!("the replicas differ at index {index}")),
        Comparison::Incomplete => return Err("too few voters reported a digest".to_owned()),
    };
    let odd = digests.iter().filter(|(_, digest)| **digest != majority);
    for (node, _) in odd {
        let node = status.members[node].member.name.as_str();
        tracing::error!(
            node,
            index,
            "a replica differs from the majority and is being repaired"
        );
    }
    Ok(Outcome::Done)
}

/// Reads all stored data at `rate` bytes per second.
#[must_use]
pub fn scrub(period: Duration, rate: u64) -> Job {
    Job::new(
        "scrub",
        Placement::EveryNode,
        period,
        move || rate,
        |rate, run| Box::pin(scrub_all(run.service, *rate)),
    )
    .first_after(period.min(SCRUB_FIRST))
    .retry_after(period.min(HOUR))
    .limited_to(30 * 24 * HOUR)
}

async fn scrub_all(service: &Service, rate: u64) -> Result<Outcome, String> {
    let (stores, is_short) = (service.stores.clone(), || {
        service.consensus.disk_space() != DiskSpace::Enough
    });
    if is_short() {
        return Err(DISK_LOW.to_owned());
    }
    if stores.state.applied().is_none() {
        return Ok(Outcome::Idle);
    }
    let scrub = async {
        // A checkpoint whose own files are damaged is replaced, and the state is still unchecked.
        let result = match scrub_state(service, rate).await {
            Err(ScrubError::Failed(_)) => scrub_state(service, rate).await,
            result => result,
        };
        let local = Pace::run(rate, move |pace| stores.scrub_local(pace)).await;
        match &local {
            Ok(()) => service.observations().damage = None,
            Err(ScrubError::Damaged(fault)) => {
                service.observations().damage = Some(fault.to_string());
            }
            Err(_) => {}
        }
        result.and(local)
    };
    // The checkpoint keeps replaced tables on the disk.
    let disk_low = async {
        while !is_short() {
            sleep(Duration::from_secs(1)).await;
        }
    };
    let result = tokio::select! {
        result = scrub => result,
        () = disk_low => return Err(DISK_LOW.to_owned()),
    };
    result.map(|()| Outcome::Done).map_err(|it| it.to_string())
}

async fn scrub_state(service: &Service, rate: u64) -> Result<(), ScrubError> {
    let (checkpoint, cell) = (
        service.stores.state.checkpoint().await?,
        service.stores.fault(),
    );
    let result = Pace::run(rate, move |pace| checkpoint.scrub(pace)).await;
    match &result {
        Ok(()) => cell.clear_state_damage(),
        Err(ScrubError::Damaged(fault)) => drop(cell.report_read(fault.clone())),
        Err(_) => {}
    }
    result
}
