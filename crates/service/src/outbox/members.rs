//! What a node learns about outboxes from the probes of its links: on a voter, each member's
//! counts, and on every node, the voters' keys for files. A cut can outlast any process, so both are
//! saved.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use banyan_consensus::Member;
use banyan_domain::engine::Feature;
use banyan_domain::{NodeId, View};
use banyan_storage::{Setting, Stores};
use banyan_wire::internal_v1::ExchangeRequest;
use banyan_wire::v1::{NodeOutbox, OutboxStatus};
use bytes::Bytes;
use futures::future::join_all;

use super::sealing::{Reader, own_readers};
use crate::Service;
use crate::cluster::jobs::{Job, Outcome, Placement};
use crate::pipeline::erased::spawn_blocking;

const PERIOD: Duration = Duration::from_secs(1);
/// How long a member has to give its counts.
pub(super) const ASK_TIMEOUT: Duration = Duration::from_secs(3);
/// A member that has not reported for this long has missed two probes.
const SILENT_MS: i64 = 30_000;
/// How far the saved report of a member that still reports may fall behind.
const SAVE_EVERY_MS: i64 = 600_000;

/// When a member's counts were made, and what they were.
type Report = (i64, OutboxStatus);

#[derive(Clone, Default)]
struct Known {
    readers: BTreeMap<u64, Vec<Reader>>,
    reports: BTreeMap<u64, Report>,
}

pub(crate) struct Members(Mutex<Known>);

fn reports_file(stores: &Stores) -> Setting<BTreeMap<u64, Report>> {
    Setting::at(stores.directory(), "outbox-reports.json")
}

impl Members {
    /// Blocks. What cannot be read is unknown until the next probe.
    pub(crate) fn open(stores: &Stores) -> Self {
        let warn =
            |error: &io::Error| tracing::warn!(%error, "cannot read what is known of outboxes");
        Self(Mutex::new(Known {
            readers: stores
                .outbox_keys()
                .read()
                .inspect_err(warn)
                .unwrap_or_default(),
            reports: reports_file(stores)
                .read()
                .inspect_err(warn)
                .unwrap_or_default(),
        }))
    }

    fn lock(&self) -> MutexGuard<'_, Known> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Service {
    fn has_outbox_files(&self) -> bool {
        self.read_local(View::features)
            .is_ok_and(|it| Feature::OutboxFiles.is_on(it))
    }

    /// The voters whose keys this node should have by now, and lacks.
    pub(crate) fn voters_without_outbox_keys(&self, members: &[&Member]) -> Vec<NodeId> {
        let voters = members.iter().filter(|it| it.voter).map(|it| it.node);
        let mut lacking = Vec::from_iter(voters);
        lacking.retain(|node| !self.outboxes.lock().readers.contains_key(&node.get()));
        lacking.retain(|_| self.has_outbox_files());
        lacking
    }

    /// This node's keys, if it is a voter and every member knows exported items.
    pub(crate) fn own_outbox_keys(&self) -> Vec<Bytes> {
        let is_voter = self
            .consensus
            .member(self.facts.id)
            .is_some_and(|it| it.voter);
        match is_voter && self.has_outbox_files() {
            true => own_readers(self).into_iter().map(Bytes::from).collect(),
            false => Vec::new(),
        }
    }

    /// Keeps the keys that a member has sent, if it is a voter.
    pub(crate) fn note_outbox_keys(&self, from: &Member, keys: &[Bytes]) {
        if from.voter && !keys.is_empty() {
            let keys = keys.iter().map(|it| it.to_vec()).collect();
            self.outboxes.lock().readers.insert(from.node.get(), keys);
        }
    }

    pub(super) fn outbox_readers(&self) -> BTreeSet<Reader> {
        let own = self.own_outbox_keys().into_iter().map(Vec::from);
        let known = self.outboxes.lock();
        known
            .readers
            .values()
            .flatten()
            .cloned()
            .chain(own)
            .collect()
    }

    /// Keeps the counts that a member made so long ago.
    pub(crate) fn note_outbox(&self, node: NodeId, mut status: OutboxStatus, age: Duration) {
        // A province is not trusted to send text that is safe to show.
        status.node.clear();
        let made_ms = self.clock.now_ms() - age.as_millis() as i64;
        self.outboxes
            .lock()
            .reports
            .insert(node.get(), (made_ms, status));
    }

    /// The counts that this voter last heard from a member.
    pub(crate) fn reported_outbox(&self, node: NodeId) -> Option<Report> {
        self.outboxes.lock().reports.get(&node.get()).cloned()
    }

    /// Whether a member has given its counts recently.
    pub(super) fn hears_outbox_of(&self, node: NodeId) -> bool {
        let report = self.reported_outbox(node);
        report.is_some_and(|(made_ms, _)| self.clock.now_ms() - made_ms < SILENT_MS)
    }
}

/// Every member's outbox, or nothing on a learner, which has no link to the others.
pub(super) async fn list(service: &Service, within: Duration) -> Vec<NodeOutbox> {
    let members = service.consensus.status().members;
    if !members
        .get(&service.facts.id)
        .is_some_and(|it| it.member.voter)
    {
        return Vec::new();
    }
    join_all(members.values().map(|it| ask(service, &it.member, within))).await
}

/// An earlier report is never shown as the present count: a province starts to queue just when its
/// reports stop.
async fn ask(service: &Service, member: &Member, within: Duration) -> NodeOutbox {
    let node = member.node;
    let mut outbox = NodeOutbox {
        node: member.name.clone(),
        site: service
            .site_of(member)
            .map_or_else(|| member.site.clone(), |it| it.title),
        ..NodeOutbox::default()
    };
    if node == service.facts.id {
        outbox.status = service.outbox_report();
    } else if service.hears_outbox_of(node) || !service.is_link_broken(node) {
        let request = ExchangeRequest {
            wanted_node_ids: vec![node.get()],
            ..ExchangeRequest::default()
        };
        // The result says that the counts are unknown, and the link's probe says why.
        let reply = service.consensus.exchange(member, request, within).await;
        let own = reply
            .into_iter()
            .flat_map(|it| it.reports)
            .find(|it| it.node_id == node.get());
        outbox.status = own.and_then(|it| it.outbox);
    }
    if let Some(status) = &mut outbox.status {
        service.note_outbox(node, status.clone(), Duration::ZERO);
        status.node.clone_from(&member.name);
    } else if let Some((made_ms, status)) = service.reported_outbox(node) {
        (outbox.unknown_since_ms, outbox.last_status) = (made_ms, Some(status));
    }
    outbox
}

pub(crate) fn job() -> Job {
    Job::new(
        "outbox-reports",
        Placement::EveryNode,
        PERIOD,
        Known::default,
        |saved, run| {
            Box::pin(async move {
                let result = save(run.service, saved).await;
                result
                    .map_err(|error| format!("cannot save what is known of outboxes: {error}"))?;
                Ok(Outcome::Done)
            })
        },
    )
}

async fn save(service: &Service, saved: &mut Known) -> io::Result<()> {
    // A node that has no state yet, as after a restore, knows no members.
    if service.consensus.member(service.facts.id).is_none() {
        return Ok(());
    }
    let member = |node: &u64| service.consensus.member(NodeId(*node));
    let (readers, reports) = {
        let mut known = service.outboxes.lock();
        known
            .readers
            .retain(|node, _| member(node).is_some_and(|it| it.voter));
        let now_ms = service.clock.now_ms();
        let is_due = known.reports.iter().any(|(node, (made_ms, _))| {
            let behind_ms = made_ms - saved.reports.get(node).map_or(0, |(saved_ms, _)| *saved_ms);
            behind_ms > SAVE_EVERY_MS || behind_ms != 0 && now_ms - made_ms > SILENT_MS
        });
        if is_due {
            known.reports.retain(|node, _| member(node).is_some());
        }
        let readers = (known.readers != saved.readers).then(|| known.readers.clone());
        (readers, is_due.then(|| known.reports.clone()))
    };
    if let Some(readers) = readers {
        let file = service.stores.outbox_keys();
        saved.readers = spawn_blocking(move || file.write(&readers).map(|()| readers)).await??;
    }
    if let Some(reports) = reports {
        let file = reports_file(&service.stores);
        saved.reports = spawn_blocking(move || file.write(&reports).map(|()| reports)).await??;
    }
    Ok(())
}
