//! Proves the image stores and the backup repository.
//!
//! Each voter writes an object named after the time, and reads the latest ones that the others have
//! reported. A directory that was never mounted passes every other test. No name is used again, so
//! an old copy of the store cannot stand in for it.

use std::collections::BTreeMap;
use std::time::Duration;

use banyan_backup::{Agent, is_in_production};
use banyan_domain::NodeId;
use banyan_objects::{Error, Objects, Store};
use banyan_wire::v1::{Evidence, ProbeState, StoreProbe};
use futures::future::join_all;
use tokio::time::{Instant, sleep, timeout};

use super::evidence::{State, failure, not_configured, probe};
use super::probe_objects::{object, reconcile_emptied, write};
use crate::Service;
use crate::cluster::jobs::{Job, Outcome, Placement, Run};

const PERIOD: Duration = Duration::from_secs(5);
const RETRY: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(8);
/// The longest that the first upload waits for another voter to prove the stores.
const PROOF_WAIT: Duration = Duration::from_secs(4);

/// A voter's probe of an image store, or of the repository if `site` is empty.
pub(super) fn store_of<'a>(evidence: &'a Evidence, site: &str) -> Option<&'a StoreProbe> {
    stores(evidence).find(|it| it.site == site)
}

pub(super) fn stores(evidence: &Evidence) -> impl Iterator<Item = &StoreProbe> {
    evidence.image_stores.iter().chain(&evidence.repository)
}

fn has_looked(store: &StoreProbe, writer: NodeId) -> bool {
    let lists = [
        &store.read_node_ids,
        &store.missing_node_ids,
        &store.unreadable_node_ids,
    ];
    lists.iter().any(|it| it.contains(&writer.get()))
}

/// Why a voter must not store images at a site: others have looked for its object there, and none
/// has found it.
pub(super) fn unshared<'a>(
    writer: NodeId,
    name: &str,
    site: &str,
    others: impl Iterator<Item = (&'a str, &'a Evidence)>,
) -> Option<String> {
    let mut readers = Vec::new();
    for (reader, evidence) in others {
        match store_of(evidence, site).filter(|it| has_looked(it, writer)) {
            Some(store) if store.missing_node_ids.contains(&writer.get()) => readers.push(reader),
            Some(_) => return None,
            None => {}
        }
    }
    let readers = Some(readers.join(", ")).filter(|it| !it.is_empty())?;
    Some(format!(
        "image store {site} is not shared: {readers} cannot find what {name} wrote there"
    ))
}

/// Starts a probe early if another voter has written an object that this one has not looked for.
pub(super) fn wake_for(service: &Service, own: &Evidence, writer: NodeId, theirs: &Evidence) {
    for store in stores(theirs).filter(|it| it.written_ms > 0) {
        let is_new =
            |own: &StoreProbe| failure(own.probe.as_ref()).is_none() && !has_looked(own, writer);
        if store_of(own, &store.site).is_some_and(is_new) {
            service.findings.new_writer[usize::from(store.site.is_empty())].notify_one();
        }
    }
}

/// The stores whose latest probe failed. One failure is not reported, since it is often a delay.
type Failures = BTreeMap<String, u32>;

fn job(
    service: &Service,
    name: &str,
    signal: usize,
    step: for<'a> fn(&'a mut Failures, Run<'a>) -> crate::cluster::jobs::Step<'a>,
) -> Job {
    let findings = std::sync::Arc::clone(&service.findings);
    Job::new(name, Placement::Voters, PERIOD, Failures::new, step)
        .first_after(Duration::ZERO)
        .retry_after(RETRY)
        .with_own_condition()
        .woken_by(move || {
            let findings = std::sync::Arc::clone(&findings);
            Box::pin(async move { findings.new_writer[signal].notified().await })
        })
}

/// The jobs of a node that has these stores. A test copy may share production's, and writes to none.
pub(crate) fn jobs(service: &Service) -> Vec<Job> {
    let images = service.images.as_ref().filter(|_| !service.test_copy);
    let pending = |(site, store): (String, Store)| StoreProbe {
        site,
        location: store.location(),
        ..Default::default()
    };
    service.findings().update(|own| {
        own.image_stores = images
            .iter()
            .flat_map(|it| it.stores())
            .map(pending)
            .collect();
        own.repository = Some(StoreProbe {
            probe: not_configured().filter(|_| service.backups.is_none()),
            ..Default::default()
        });
    });
    let images = images.map(|_| {
        job(service, "image-stores", 0, |failures, run| {
            Box::pin(prove_images(run.service, failures))
        })
    });
    let repository = service.backups.as_ref().map(|_| {
        job(service, "repository", 1, |failures, run| {
            Box::pin(prove_repository(run.service, failures))
        })
    });
    let guard = service
        .images
        .as_ref()
        .filter(|_| service.test_copy)
        .map(|images| {
            for (site, _) in images.stores() {
                images.exclude(&site, Some("the store has not been checked yet".into()));
            }
            Job::new(
                "image-stores",
                Placement::EveryNode,
                PERIOD,
                || (),
                |(), run| Box::pin(avoid_production(run.service)),
            )
            .first_after(Duration::ZERO)
            .retry_after(RETRY)
        });
    images.into_iter().chain(repository).chain(guard).collect()
}

/// Keeps a test copy from writing to a store that a real cluster uses.
async fn avoid_production(service: &Service) -> Result<Outcome, String> {
    let mut result = Ok(Outcome::Done);
    if let Some(images) = &service.images {
        for (site, store) in images.stores() {
            let cause = match is_in_production(&store).await {
                Ok(false) => None,
                Ok(true) => Some(format!("image store {site} belongs to another cluster")),
                Err(error) => Some(cause(error)),
            };
            result = cause.clone().map_or(result, Err);
            images.exclude(&site, cause);
        }
    }
    result
}

async fn prove_images(service: &Service, failures: &mut Failures) -> Result<Outcome, String> {
    let stores = service
        .images
        .as_deref()
        .map(Objects::stores)
        .unwrap_or_default();
    let proofs = stores.iter().map(|(site, store)| async move {
        let proof = timeout(TIMEOUT, prove(service, site, store, true)).await;
        (site, proof.unwrap_or_else(|_| Err("no response".into())))
    });
    let mut result = Ok(Outcome::Done);
    for (site, proof) in join_all(proofs).await {
        result = result.and(publish(service, site, proof, failures));
    }
    exclude_unshared(service);
    result
}

async fn prove_repository(service: &Service, failures: &mut Failures) -> Result<Outcome, String> {
    let Some(agent) = &service.backups else {
        return Ok(Outcome::Idle);
    };
    let proof = async {
        match agent.open_for_probe().await.map_err(|it| it.to_string())? {
            Some(it) => prove(service, "", &it.store, it.is_own).await,
            None => Ok(StoreProbe {
                probe: not_configured(),
                ..Default::default()
            }),
        }
    };
    let proof = timeout(TIMEOUT, Box::pin(proof)).await;
    let proof = proof.unwrap_or_else(|_| Err("no response".into()));
    publish(service, "", proof, failures)
}

async fn prove(
    service: &Service,
    site: &str,
    store: &Store,
    may_write: bool,
) -> Result<StoreProbe, String> {
    let before = store_of(&service.evidence(), site)
        .cloned()
        .unwrap_or_default();
    let mut proof = StoreProbe {
        site: site.to_owned(),
        location: store.location(),
        probe: probe(Ok(())),
        emptied_ms: before.emptied_ms,
        ..Default::default()
    };
    if may_write {
        let now = service.clock.now_ms();
        let written = write(store, service.facts.id, before.written_ms, now).await;
        let written = written.map_err(cause)?;
        proof.written_ms = written.time_ms;
        if !site.is_empty() {
            let known = if written.has_vanished {
                now
            } else {
                before.emptied_ms
            };
            let repaired = repaired_ms(&service.findings());
            let emptied = reconcile_emptied(store, known, repaired).await;
            proof.emptied_ms = emptied.map_err(cause)?;
        }
    }
    let writers = writers(&service.findings(), site);
    let read = |&(node, time): &(NodeId, i64)| async move { store.get(&object(node, time)).await };
    for ((node, _), found) in writers.iter().zip(join_all(writers.iter().map(read)).await) {
        let list = match found {
            Ok(_) => &mut proof.read_node_ids,
            Err(Error::NotFound) => &mut proof.missing_node_ids,
            Err(Error::Corrupt { .. }) => &mut proof.unreadable_node_ids,
            // A repository that does not exist here cannot be read.
            Err(_) if !may_write => &mut proof.missing_node_ids,
            Err(error) => return Err(cause(error)),
        };
        list.push(node.get());
    }
    Ok(proof)
}

fn cause(error: Error) -> String {
    match error {
        Error::Unavailable { causes } => causes,
        error => error.to_string(),
    }
}

/// The other voters that use a store, each with the time of its object.
fn writers(state: &State, site: &str) -> Vec<(NodeId, i64)> {
    let recent = state.reports.iter().filter(|(_, it)| it.is_recent());
    let stores = recent.filter_map(|(node, it)| Some((*node, store_of(&it.evidence, site)?)));
    let written =
        stores.filter(|(_, it)| it.written_ms > 0 && failure(it.probe.as_ref()).is_none());
    written.map(|(node, it)| (node, it.written_ms)).collect()
}

/// When any voter last finished a complete repair of the images, as far as this one knows.
fn repaired_ms(state: &State) -> i64 {
    let reported = state.reports.values();
    let reported = reported.map(|report| report.evidence.images_repaired_ms);
    reported.fold(state.own.images_repaired_ms, i64::max)
}

fn publish(
    service: &Service,
    site: &str,
    proof: Result<StoreProbe, String>,
    failures: &mut Failures,
) -> Result<Outcome, String> {
    let count = failures.entry(site.to_owned()).or_default();
    *count = if proof.is_ok() {
        0
    } else {
        count.saturating_add(1)
    };
    let mut state = service.findings();
    let repaired = repaired_ms(&state);
    state.update(|own| {
        let mut stores = own.image_stores.iter_mut().chain(&mut own.repository);
        let Some(store) = stores.find(|it| it.site == site) else {
            return;
        };
        match &proof {
            Ok(proof) => store.clone_from(proof),
            Err(cause) if *count > 1 => store.probe = probe(Err(cause.clone())),
            Err(_) => {}
        }
        if store.emptied_ms <= repaired {
            store.emptied_ms = 0;
        }
    });
    match proof {
        // Looks again soon, because the other voter may be about to write its object again.
        Ok(it) if !it.missing_node_ids.is_empty() || !it.unreadable_node_ids.is_empty() => Err(
            format!("cannot read what other voters wrote to {}", it.location),
        ),
        Ok(_) => Ok(Outcome::Done),
        Err(cause) => Err(cause),
    }
}

/// Keeps new copies out of the stores that this voter does not share with any other. An old report
/// still counts, so a voter that is down does not take its proof with it.
fn exclude_unshared(service: &Service) {
    let Some(images) = service.images.as_ref().filter(|_| !service.test_copy) else {
        return;
    };
    let members = service.consensus.status().members;
    let state = service.findings();
    for store in &state.own.image_stores {
        let others = state.reports.iter().filter_map(|(node, report)| {
            let member = &members.get(node)?.member;
            member
                .voter
                .then_some((member.name.as_str(), &*report.evidence))
        });
        let cause = unshared(service.facts.id, &service.facts.name, &store.site, others);
        images.exclude(&store.site, cause);
    }
}

/// Waits briefly until the other voters have looked for this leader's objects, so that no image is
/// acknowledged with both copies on one host just after a start.
pub(crate) async fn await_proof(service: &Service) {
    let deadline = Instant::now() + PROOF_WAIT;
    while is_proof_pending(service) && Instant::now() < deadline {
        sleep(Duration::from_millis(50)).await;
    }
    exclude_unshared(service);
}

fn is_proof_pending(service: &Service) -> bool {
    let (status, state) = (service.consensus.status(), service.findings());
    let others = status.members.iter().filter(|(node, seen)| {
        let responds = seen.acked.is_some_and(|ago| ago < PERIOD);
        **node != status.node && seen.votes && responds
    });
    let reports = Vec::from_iter(others.map(|(node, _)| state.reports.get(node)));
    let works = |store: &&StoreProbe| failure(store.probe.as_ref()).is_none();
    state.own.image_stores.iter().filter(works).any(|own| {
        let theirs = reports
            .iter()
            .flatten()
            .filter_map(|it| store_of(&it.evidence, &own.site));
        let theirs = Vec::from_iter(theirs.filter(works));
        let may_look = !theirs.is_empty() || reports.iter().any(Option::is_none);
        may_look && !theirs.iter().any(|it| has_looked(it, status.node))
    })
}

impl Service {
    /// Whether a voter could take a backup, as far as it has reported.
    pub(crate) fn may_back_up(&self, node: NodeId) -> bool {
        let state = self.findings();
        let evidence = match node == self.facts.id {
            true => Some(&state.own),
            false => state.recent(node).map(|it| &it.evidence),
        };
        evidence
            .and_then(|it| it.repository.as_ref())
            .is_none_or(|it| {
                let is_apart = it.read_node_ids.is_empty()
                    && !(it.missing_node_ids.is_empty() && it.unreadable_node_ids.is_empty());
                it.probe != not_configured() && failure(it.probe.as_ref()).is_none() && !is_apart
            })
    }

    /// Whether this voter cannot use the repository while another one can. What it finds there
    /// then says nothing about the backups.
    pub(super) fn is_alone_without_repository(&self) -> bool {
        let state = self.findings();
        let is_in = |evidence: &Evidence, state| {
            let probe = evidence
                .repository
                .as_ref()
                .and_then(|it| it.probe.as_ref());
            probe.is_some_and(|it| it.state() == state)
        };
        let mut others = state.reports.values().filter(|it| it.is_recent());
        is_in(&state.own, ProbeState::Fails)
            && others.any(|it| is_in(&it.evidence, ProbeState::Works))
    }

    /// Whether this voter has a repository, or another one reports that it can use one.
    pub(super) fn knows_of_repository(&self) -> bool {
        if self
            .backups
            .as_deref()
            .and_then(Agent::target_in_use)
            .is_some()
        {
            return true;
        }
        let state = self.findings();
        let others = state.reports.values().filter(|it| it.is_recent());
        let mut probes = others.filter_map(|it| it.evidence.repository.as_ref()?.probe.as_ref());
        probes.any(|it| it.state() == ProbeState::Works)
    }

    /// Why this voter cannot use the cluster's repository.
    pub(super) fn repository_fault(&self, own: &Evidence) -> Option<String> {
        let probe = own.repository.as_ref()?.probe.as_ref();
        if self.backups.is_none() && !self.test_copy && self.consensus.facts().repository.is_some()
        {
            return Some("its configuration has no [backup] section".into());
        }
        failure(probe).map(str::to_owned)
    }
}
