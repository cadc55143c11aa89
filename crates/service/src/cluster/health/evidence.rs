//! What this node's probes have found and, on a voter, what the other members have reported.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use banyan_consensus::Member;
use banyan_domain::NodeId;
use banyan_wire::v1::{Evidence, HealthCondition, Probe, ProbeState};
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

use super::cluster::Assessment;
use super::emptied::Repair;
use super::links::Link;
use crate::Service;

/// The longest cause or detail that is kept from another node, in characters.
const TEXT_CHARS_MAX: usize = 400;
const CONDITIONS_MAX: usize = 64;
const SUBJECTS_MAX: usize = 2;

#[derive(Default)]
pub(crate) struct Findings {
    state: Mutex<State>,
    /// The voter through which this node reaches the leader, while it cannot do so directly.
    pub(crate) detour: watch::Sender<Option<Member>>,
    /// Wake the probes of the image stores and of the repository when a voter first writes there.
    pub(super) new_writer: [Notify; 2],
}

#[derive(Default)]
pub(super) struct State {
    pub(super) own: Arc<Evidence>,
    /// Counts changes to `own`.
    pub(super) own_version: u64,
    /// Counts changes to `own` and to the reports.
    pub(super) version: u64,
    pub(super) reports: BTreeMap<NodeId, Report>,
    pub(super) links: BTreeMap<NodeId, Link>,
    pub(super) assessment: Option<Arc<Assessment>>,
    pub(super) repair: Option<Repair>,
}

/// The latest report of another member. It is kept when it grows old.
pub(super) struct Report {
    pub(super) evidence: Arc<Evidence>,
    pub(super) conditions: Vec<HealthCondition>,
    pub(super) made: Instant,
    /// How often that member reports.
    pub(super) period: Duration,
}

impl Report {
    /// Whether fewer than four reports in a row were missed.
    pub(super) fn is_recent(&self) -> bool {
        self.made.elapsed() < 4 * self.period
    }
}

impl State {
    pub(super) fn update(&mut self, change: impl FnOnce(&mut Evidence)) {
        let mut own = Evidence::clone(&self.own);
        change(&mut own);
        if own != *self.own {
            self.own = Arc::new(own);
            self.own_version += 1;
            self.version += 1;
        }
    }

    pub(super) fn recent(&self, node: NodeId) -> Option<&Report> {
        self.reports.get(&node).filter(|it| it.is_recent())
    }
}

impl Service {
    pub(super) fn findings(&self) -> MutexGuard<'_, State> {
        let state = self.findings.state.lock();
        state.unwrap_or_else(PoisonError::into_inner)
    }

    /// The results of this node's probes.
    pub(crate) fn evidence(&self) -> Arc<Evidence> {
        Arc::clone(&self.findings().own)
    }

    /// The conditions that a member has recently reported to this voter.
    pub(crate) fn reported_conditions(&self, node: NodeId) -> Vec<HealthCondition> {
        let state = self.findings();
        let report = state.recent(node);
        report.map(|it| it.conditions.clone()).unwrap_or_default()
    }

    pub(crate) fn detour(&self) -> Option<Member> {
        self.findings.detour.borrow().clone()
    }
}

pub(super) fn probe(result: Result<(), String>) -> Option<Probe> {
    let (state, cause) = match result {
        Ok(()) => (ProbeState::Works, String::new()),
        Err(cause) => (ProbeState::Fails, plain(&cause)),
    };
    Some(Probe {
        state: state.into(),
        cause,
    })
}

pub(super) fn not_configured() -> Option<Probe> {
    Some(Probe {
        state: ProbeState::NotConfigured.into(),
        cause: String::new(),
    })
}

/// The cause, if a probe fails.
pub(super) fn failure(probe: Option<&Probe>) -> Option<&str> {
    let failing = probe.filter(|it| it.state() == ProbeState::Fails);
    failing.map(|it| it.cause.as_str())
}

/// Bounds a text and keeps it on one line, so that it cannot control a terminal.
pub(super) fn plain(text: &str) -> String {
    let words = text.split(|it: char| it.is_control() || it.is_whitespace());
    let line = Vec::from_iter(words.filter(|it| !it.is_empty())).join(" ");
    line.chars().take(TEXT_CHARS_MAX).collect()
}

/// Makes another node's report safe to show. A province is not trusted to have done that.
pub(super) fn sanitise(evidence: &mut Evidence, conditions: &mut Vec<HealthCondition>) {
    let mut texts = Vec::new();
    let mut probes = vec![
        &mut evidence.matcher,
        &mut evidence.document_key,
        &mut evidence.restart,
    ];
    probes.extend(evidence.links.iter_mut().map(|it| &mut it.probe));
    for store in evidence
        .image_stores
        .iter_mut()
        .chain(&mut evidence.repository)
    {
        texts.extend([&mut store.site, &mut store.location, &mut store.url]);
        probes.push(&mut store.probe);
    }
    texts.extend(probes.into_iter().flatten().map(|it| &mut it.cause));
    for key in &mut evidence.keys {
        texts.extend(
            [&mut key.name, &mut key.current]
                .into_iter()
                .chain(&mut key.accepted),
        );
    }
    conditions.truncate(CONDITIONS_MAX);
    for it in conditions {
        it.subjects.truncate(SUBJECTS_MAX);
        texts.extend(&mut it.subjects);
        texts.extend([
            &mut it.name,
            &mut it.blocks,
            &mut it.message,
            &mut it.runbook,
            &mut it.detail,
        ]);
    }
    for text in texts.into_iter().filter(|it| !it.is_empty()) {
        *text = plain(text);
    }
}
