//! Replaces a damaged state with another voter's (ADR 0071).
//!
//! The node keeps serving what it can read while it fetches and verifies the replacement. Only then
//! does it restart, set the old state aside and install the new one.

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use banyan_consensus::network::PeerTls;
use banyan_consensus::repair::{RefillError, refill};
use banyan_consensus::{Member, fetch_replacement, install_replacement};
use banyan_domain::NodeId;
use banyan_service::Service;
use banyan_service::cluster::jobs::{Job, Outcome, Placement};
use banyan_service::cluster::plan::member;
use banyan_service::pipeline::clock::{Clock as _, SystemClock};
use banyan_storage::{
    Fault, FirstStart, OpenError, Setting, Stores, VerifiedCheckpoint, defer_repair, may_repair,
    resume_repair,
};
use tokio::time::sleep;

use super::assembly::STORES_CLOSE_MAX;
use super::error::StartError;
use super::opening::{identity, store_options};
use crate::certificates::{Credentials, PemFiles};
use crate::config::NodeConfig;
use crate::logging::chain;

const RETRY: Duration = Duration::from_secs(1);
const LOG_INTERVAL: Duration = Duration::from_secs(60);
const HAND_OVER_MAX: Duration = Duration::from_secs(5);
/// A start that failed on a damaged state is repeated after this time, in case the fault has passed.
const START_RETRY_MS: u64 = 600_000;
const NO_DONOR: &str = "no voter can refill the state yet";

/// The membership is part of the state, so a repair needs a copy of the voters outside it.
fn saved_voters(directory: &Path) -> Setting<Vec<Member>> {
    Setting::at(directory, "voters.json")
}

/// When the damaged state last prevented a start, in Unix milliseconds.
pub(super) fn failed_start(directory: &Path) -> Setting<Option<i64>> {
    Setting::at(directory, "start-failed.json")
}

/// Keeps [`saved_voters`] equal to the membership.
pub(super) fn voters_job() -> Job {
    Job::new(
        "voters",
        Placement::EveryNode,
        Duration::from_secs(5),
        Vec::new,
        |saved, run| {
            let members = run.service.consensus.status().members.into_values();
            let voters = Vec::from_iter(members.filter(|it| it.votes).map(|it| it.member));
            let file = saved_voters(run.service.stores.directory());
            Box::pin(async move {
                if voters.is_empty() || voters == *saved {
                    return Ok(Outcome::Idle);
                }
                let write =
                    tokio::task::spawn_blocking(move || file.write(&voters).map(|()| voters));
                *saved = async { write.await? }.await.map_err(|it| it.to_string())?;
                Ok(Outcome::Done)
            })
        },
    )
    .first_after(Duration::ZERO)
}

/// The other voters, those at this node's site first.
pub(super) fn donors(config: &NodeConfig) -> Vec<Member> {
    let (topology, own) = (config.topology(), member(config.node()));
    let known = saved_voters(config.data_dir()).read().unwrap_or_default();
    let is_sole_voter = matches!(&known[..], [only] if only.node == own.node);
    let mut donors = known;
    // The file finds voters that have moved or joined since this node last ran.
    for planned in topology.voters().map(member).filter(|_| !is_sole_voter) {
        if !donors.contains(&planned) {
            donors.push(planned);
        }
    }
    donors.retain(|it| it.node != own.node);
    donors.sort_by_key(|it| (it.site != own.site, std::cmp::Reverse(it.node)));
    donors
}

/// Fetches a replacement while the node runs on a damaged state, and then restarts the node.
pub(super) fn job(config: &NodeConfig) -> Job {
    let config = Arc::new(config.clone());
    let init = move || Arc::clone(&config);
    Job::new(
        "repair",
        Placement::EveryNode,
        RETRY,
        init,
        |config, run| Box::pin(replace_while_serving(run.service, config)),
    )
    .retry_after(5 * RETRY)
    .limited_to(Duration::from_hours(30 * 24))
}

async fn replace_while_serving(service: &Service, config: &NodeConfig) -> Result<Outcome, String> {
    let stores = &service.stores;
    if stores.fault().state_damage().is_none() || donors(config).is_empty() {
        return Ok(Outcome::Idle);
    }
    let (files, owned) = (PemFiles::resource(config.tls()), config.clone());
    let tls = files.run(move || peer_tls(&owned).map_err(|it| chain(&it)));
    let tls = tls.await.map_err(|it| it.to_string())??;
    // It keeps the files in place until the process is replaced.
    let _held = std::mem::ManuallyDrop::new(fetch(stores, config, tls).await?);
    service.consensus.step_down(HAND_OVER_MAX).await;
    let cause = "it is damaged, and its replacement is ready";
    stores.fault().set(Fault::damage("state", cause));
    Ok(Outcome::Done)
}

async fn fetch(
    stores: &Stores,
    config: &NodeConfig,
    tls: PeerTls,
) -> Result<VerifiedCheckpoint, String> {
    if !may_repair(config.data_dir(), SystemClock.now_ms()) {
        return Err("the state was already repaired 3 times today; replace the disk".into());
    }
    let mut causes = Vec::new();
    for donor in donors(config) {
        match fetch_replacement(stores, config.topology().cluster(), tls.clone(), &donor).await {
            Ok(checkpoint) => return Ok(checkpoint),
            Err(error) => causes.push(format!("{}: {error}", donor.name)),
        }
    }
    Err(format!("{NO_DONOR}: {}", causes.join("; ")))
}

/// Fetches a replacement. Keeps trying while a start on the damaged state would only fail again.
async fn fetch_before_start(
    stores: &Stores,
    config: &NodeConfig,
    tls: &PeerTls,
) -> Result<(), String> {
    let marker = failed_start(config.data_dir());
    let (failed, mut logged) = (marker.read().unwrap_or_default(), None);
    // The files stay in place, because the state is marked as damaged.
    while let Err(cause) = fetch(stores, config, tls.clone()).await {
        if failed.is_none_or(|at| SystemClock.now_ms().abs_diff(at) >= START_RETRY_MS) {
            return Err(cause);
        }
        if logged.is_none_or(|at: Instant| at.elapsed() >= LOG_INTERVAL) {
            logged = Some(Instant::now());
            tracing::error!(cause, "waiting to replace the damaged state");
        }
        sleep(RETRY).await;
    }
    // If this fails, the marker expires.
    let _ = marker.write(&None);
    Ok(())
}

fn peer_tls(config: &NodeConfig) -> Result<PeerTls, StartError> {
    let credentials = Credentials::at_start(config, SystemClock.now_ms() / 1_000)?;
    Ok(credentials.files.peer_tls()?)
}

/// Repairs a state that has stopped the node. If that state still opens and no voter can replace it
/// now, it stays in use.
pub(super) async fn before_start(config: &NodeConfig) -> Result<(), StartError> {
    let (path, options, tls) = (config.data_dir(), store_options(config), peer_tls(config)?);
    let failed = |source| OpenError::Io {
        path: path.into(),
        source,
    };
    if defer_repair(path).map_err(failed)? {
        if let Ok(stores) = Stores::open(path, &identity(config), FirstStart::Refused, &options) {
            let fetched = fetch_before_start(&stores, config, &tls).await;
            close(stores).await;
            if let Err(cause) = fetched {
                tracing::error!(cause, "starting on the damaged state");
                return Ok(());
            }
        }
        resume_repair(path).map_err(failed)?;
    }
    let now = SystemClock.now_ms();
    let stores = Stores::open_for_repair(path, &identity(config), &options, now)?;
    tracing::warn!("the damaged state was set aside");
    // If this fails, the bound is still used only once the replacement has reached its position.
    let _ = super::time::file(path).write(&None);
    let node = NodeId(config.node().id().get());
    let (mut repaired, mut logged) = (install_replacement(&stores, node).await.ok(), None);
    while repaired.is_none() {
        let mut causes = Vec::new();
        for donor in donors(config) {
            let own = (config.topology().cluster(), node);
            match refill(&stores, own, tls.clone(), &donor).await {
                Ok(position) => {
                    repaired = Some(position);
                    break;
                }
                Err(RefillError::TakenOut) => {
                    stores.refuse_from_now_on();
                    return Err(OpenError::TakenOut { path: path.into() }.into());
                }
                Err(error) => causes.push(format!("{}: {error}", donor.name)),
            }
            stores.fault().check().map_err(OpenError::from)?;
        }
        if repaired.is_none() {
            if logged.is_none_or(|at: Instant| at.elapsed() >= LOG_INTERVAL) {
                logged = Some(Instant::now());
                tracing::error!(causes = causes.join("; "), "{NO_DONOR}");
            }
            sleep(RETRY).await;
        }
    }
    let index = repaired.map(|it| it.index);
    tracing::info!(index, "the state was repaired");
    close(stores).await;
    Ok(())
}

async fn close(stores: Stores) {
    let closed = stores.closed();
    drop(stores);
    // The connection to the donor holds the stores until its task has run.
    let _ = tokio::task::spawn_blocking(move || closed.wait(STORES_CLOSE_MAX)).await;
}
