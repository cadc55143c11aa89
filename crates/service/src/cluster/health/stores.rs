//! Proves the image stores and the backup repository.
//!
//! Each voter writes an object named after the time, and reads the latest ones that the others have
//! reported. A directory that was never mounted passes every other test. No name is used again, so
//! an old copy of the store cannot stand in for it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use banyan_backup::is_in_production;
use banyan_domain::NodeId;
use banyan_objects::{Error, Objects, Store};
use banyan_wire::v1::{Evidence, StoreProbe};
use futures::future::{join, join_all};
use tokio::time::{Instant, sleep, timeout};

use super::emptied::{self, repaired_ms};
use super::evidence::{State, failure, not_configured, probe};
use super::probe_objects::{object, write};
use super::repository::url_of;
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

/// What a job keeps between its probes.
#[derive(Default)]
struct Memory {
    /// How often in a row each store has failed. One failure is not reported, since it is often a
    /// delay.
    failures: BTreeMap<String, u32>,
    /// The image stores that must have a marker; `None` until it has been read from disk.
    marked: Option<BTreeSet<String>>,
}

/// What a probe may do in a store, and what it expects there.
#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Images {
        is_marked: bool,
    },
    OwnRepository,
    /// It does not exist yet, or is not known to be this cluster's. Nothing is written.
    OtherRepository,
}

fn job(
    service: &Service,
    name: &str,
    signal: usize,
    step: for<'a> fn(&'a mut Memory, Run<'a>) -> crate::cluster::jobs::Step<'a>,
) -> Job {
    let findings = std::sync::Arc::clone(&service.findings);
    Job::new(name, Placement::Voters, PERIOD, Memory::default, step)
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
        job(service, "image-stores", 0, |memory, run| {
            Box::pin(prove_images(run.service, memory))
        })
    });
    let repository = service.backups.as_ref().map(|_| {
        job(service, "repository", 1, |memory, run| {
            Box::pin(prove_repository(run.service, memory))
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

async fn prove_images(service: &Service, memory: &mut Memory) -> Result<Outcome, String> {
    let stores = service
        .images
        .as_deref()
        .map(Objects::stores)
        .unwrap_or_default();
    let mut marked = match &memory.marked {
        Some(known) => known.clone(),
        None => emptied::marked_sites(service).await,
    };
    memory.marked = Some(marked.clone());
    let proofs = stores.iter().map(|(site, store)| {
        let is_marked = marked.contains(site);
        let has_failed = memory.failures.get(site).is_some_and(|it| *it > 0);
        let proof = timeout(
            TIMEOUT,
            prove(service, site, store, Kind::Images { is_marked }),
        );
        let is_readable = timeout(TIMEOUT, async move {
            has_failed && emptied::is_intact(store).await
        });
        join(proof, is_readable)
    });
    let proofs = join_all(proofs).await;
    let mut result = Ok(Outcome::Done);
    for ((site, _), (proof, is_readable)) in stores.iter().zip(proofs) {
        let proof = proof.unwrap_or_else(|_| Err("no response".into()));
        marked.extend(proof.is_ok().then(|| site.clone()));
        result = result.and(publish(
            service,
            site,
            proof,
            is_readable == Ok(true),
            memory,
        ));
    }
    exclude_unshared(service);
    if memory.marked.as_ref() != Some(&marked) {
        let saved = emptied::save_marked_sites(service, marked.clone()).await;
        saved.map_err(|error| format!("cannot record the image stores in use: {error}"))?;
        memory.marked = Some(marked);
    }
    result
}

async fn prove_repository(service: &Service, memory: &mut Memory) -> Result<Outcome, String> {
    let Some(agent) = &service.backups else {
        return Ok(Outcome::Idle);
    };
    let proof = async {
        let Some(opened) = agent.open_for_probe().await.map_err(|it| it.to_string())? else {
            return Ok(StoreProbe {
                probe: not_configured(),
                ..Default::default()
            });
        };
        let kind = match opened.is_own {
            true => Kind::OwnRepository,
            false => Kind::OtherRepository,
        };
        let proof = prove(service, "", &opened.store, kind).await?;
        let url = agent.target_in_use().as_ref().map(url_of);
        Ok(StoreProbe {
            url: url.unwrap_or_default(),
            ..proof
        })
    };
    let proof = timeout(TIMEOUT, Box::pin(proof)).await;
    let proof = proof.unwrap_or_else(|_| Err("no response".into()));
    publish(service, "", proof, false, memory)
}

async fn prove(
    service: &Service,
    site: &str,
    store: &Store,
    kind: Kind,
) -> Result<StoreProbe, String> {
    let may_write = kind != Kind::OtherRepository;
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
        if let Kind::Images { is_marked } = kind {
            let known = if written.has_vanished {
                now
            } else {
                before.emptied_ms
            };
            let repaired = repaired_ms(&service.findings());
            let missing = if is_marked { now } else { 0 };
            let emptied = emptied::reconcile(store, known, missing, repaired).await;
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

fn publish(
    service: &Service,
    site: &str,
    proof: Result<StoreProbe, String>,
    is_readable: bool,
    memory: &mut Memory,
) -> Result<Outcome, String> {
    let count = memory.failures.entry(site.to_owned()).or_default();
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
            Err(cause) if *count > 1 => {
                (store.probe, store.is_read_only) = (probe(Err(cause.clone())), is_readable);
            }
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
