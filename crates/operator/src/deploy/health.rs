//! Tells whether a change has made a node less healthy, from its conditions and its probes.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use banyan_wire::v1::{Evidence, Probe, ProbeState, StatusResponse, StoreProbe};

/// The conditions that block nothing, but report a failed probe of the node itself. Those that a
/// leader reports about the cluster also appear during a sound rollout, so they do not count.
const PROBED: [&str; 3] = ["matcher_unreachable", "cannot_restart", "loopback_address"];
/// Others that block nothing, and that a configuration can cause.
const OWN: [&str; 3] = ["backup_conflict", "io_hung", "job_failing"];

/// Something that is wrong with one node. The numbers are the IDs of voters.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Fault {
    Condition(String),
    Probe(String),
    Store(String),
    Link(u64),
    Unshared(String, u64),
    Key(String, u64),
}

/// How a node compares with its state before the change.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Healthy,
    /// A probe has no result yet, or a new condition may pass.
    Unsettled(String),
    /// A probe fails that did not before.
    Worse(String),
}

/// A node's status, and those of the voters with which it must share its stores and keys.
#[derive(Clone, Copy)]
pub(super) struct View<'a> {
    pub(super) node: &'a StatusResponse,
    pub(super) voters: &'a [StatusResponse],
}

/// Without a `before`, every fault is new.
pub(super) fn compare(before: Option<View<'_>>, now: View<'_>) -> Verdict {
    let old = before.map(View::faults).unwrap_or_default();
    let new = now.faults().into_iter();
    // Conditions sort first, and the message of a probe names the cause.
    match new.rev().find(|it| !old.contains_key(&it.0)) {
        Some((Fault::Condition(_), message)) => Verdict::Unsettled(message),
        Some((_, message)) => Verdict::Worse(message),
        None if now.has_results() => Verdict::Healthy,
        None => Verdict::Unsettled("its probes have no result yet".into()),
    }
}

impl View<'_> {
    fn faults(self) -> BTreeMap<Fault, String> {
        let mut faults = BTreeMap::new();
        for it in &self.node.conditions {
            if PROBED.contains(&it.name.as_str()) {
                faults.insert(Fault::Probe(it.name.clone()), it.message.clone());
            } else if it.blocks != "nothing" || OWN.contains(&it.name.as_str()) {
                faults.insert(Fault::Condition(it.name.clone()), it.message.clone());
            }
        }
        let Some(own) = &self.node.evidence else {
            return faults;
        };
        if let Some(cause) = failure(own.document_key.as_ref()) {
            let message = format!("it cannot use its document key: {cause}");
            faults.insert(Fault::Probe("document_key".into()), message);
        }
        // `repository_unusable` also appears while the voters move to another repository.
        for store in stores(own) {
            if let Some(cause) = failure(store.probe.as_ref()) {
                let message = match store.site.as_str() {
                    "" => format!("it cannot use the backup repository: {cause}"),
                    site => format!("it cannot use image store {site}: {cause}"),
                };
                faults.insert(Fault::Store(store.site.clone()), message);
            }
        }
        for voter in self.voters {
            let mut links = own.links.iter().filter(|it| it.node_id == voter.node_id);
            if let Some(cause) = links.find_map(|it| failure(it.probe.as_ref())) {
                let message = format!("it cannot reach {}: {cause}", voter.node);
                faults.insert(Fault::Link(voter.node_id), message);
            }
            if self.is_voter() {
                faults.extend(differences(own, voter));
            }
        }
        faults
    }

    fn is_voter(self) -> bool {
        self.node.role != "learner"
    }

    /// A restarted node has no result for a probe until it succeeds once or fails twice.
    fn has_results(self) -> bool {
        let Some(own) = &self.node.evidence else {
            return true;
        };
        let has_result = |probe: Option<&Probe>| state(probe) != ProbeState::Unspecified;
        let is_probed = |store: &StoreProbe| {
            let has_looked = |id| {
                let lists = [
                    &store.read_node_ids,
                    &store.missing_node_ids,
                    &store.unreadable_node_ids,
                ];
                lists.iter().any(|it| it.contains(&id))
            };
            let mut writers = self.voters.iter().filter(|it| writes_to(it, &store.site));
            match state(store.probe.as_ref()) {
                ProbeState::Works => writers.all(|it| has_looked(it.node_id)),
                state => state != ProbeState::Unspecified,
            }
        };
        has_result(own.restart.as_ref())
            && (!self.is_voter() || has_result(own.matcher.as_ref()) && stores(own).all(is_probed))
    }
}

/// The stores and keys that a voter does not share with another one.
fn differences(own: &Evidence, other: &StatusResponse) -> Vec<(Fault, String)> {
    let (id, name, mut found) = (other.node_id, &other.node, Vec::new());
    for store in stores(own).filter(|it| state(it.probe.as_ref()) == ProbeState::Works) {
        if store.missing_node_ids.contains(&id) || store.unreadable_node_ids.contains(&id) {
            let message = format!("it cannot read what {name} wrote to {}", store.location);
            found.push((Fault::Unshared(store.site.clone(), id), message));
        }
    }
    for theirs in other.evidence.iter().flat_map(|it| &it.keys) {
        let mut ours = own.keys.iter().filter(|it| it.name == theirs.name);
        let differs = ours.any(|it| {
            !it.accepted.contains(&theirs.current) || !theirs.accepted.contains(&it.current)
        });
        // Document keys are not rolled back, and reach the voters one after another.
        if differs && theirs.name != "documents" {
            let message = format!("its {} keys differ from those of {name}", theirs.name);
            found.push((Fault::Key(theirs.name.clone(), id), message));
        }
    }
    found
}

fn writes_to(voter: &StatusResponse, site: &str) -> bool {
    let mut all = voter.evidence.as_deref().into_iter().flat_map(stores);
    all.any(|it| {
        it.site == site && it.written_ms > 0 && state(it.probe.as_ref()) == ProbeState::Works
    })
}

fn stores(evidence: &Evidence) -> impl Iterator<Item = &StoreProbe> {
    evidence.image_stores.iter().chain(&evidence.repository)
}

fn state(probe: Option<&Probe>) -> ProbeState {
    probe.map_or(ProbeState::Unspecified, Probe::state)
}

fn failure(probe: Option<&Probe>) -> Option<&str> {
    let failing = probe.filter(|it| it.state() == ProbeState::Fails);
    failing.map(|it| it.cause.as_str())
}
