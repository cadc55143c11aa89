//! What the voters' probes say about the backup repository.

use banyan_backup::Agent;
use banyan_domain::NodeId;
use banyan_wire::v1::{BackupTarget, Evidence, ProbeState, StoreProbe};

use super::evidence::{failure, not_configured};
use crate::Service;

pub(super) fn url_of(target: &BackupTarget) -> String {
    let url = target.url.trim_end_matches('/');
    match url.starts_with("s3://") {
        true => format!("{url} at {}", target.endpoint.trim_end_matches('/')),
        false => url.to_owned(),
    }
}

/// Whether two voters are configured with different repositories, as during a change of
/// `backup.url`. Neither then expects to find what the other wrote.
pub(super) fn is_elsewhere(one: &StoreProbe, other: &StoreProbe) -> bool {
    !one.url.is_empty() && !other.url.is_empty() && one.url != other.url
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

    /// Another voter that writes to a repository which this one was not given, with its URL.
    fn voter_elsewhere(&self, own: &StoreProbe) -> Option<(NodeId, String)> {
        let state = self.findings();
        own.missing_node_ids.iter().find_map(|node| {
            let theirs = state.recent(NodeId(*node))?.evidence.repository.as_ref()?;
            let is_used = theirs.written_ms > 0 && failure(theirs.probe.as_ref()).is_none();
            (is_used && is_elsewhere(own, theirs)).then(|| (NodeId(*node), theirs.url.clone()))
        })
    }

    /// Whether this voter's repository does not exist yet, while another voter still uses the
    /// previous one. That voter reports the age of the backups.
    pub(super) fn awaits_new_repository(&self) -> bool {
        self.evidence().repository.as_ref().is_some_and(|own| {
            let is_new = own.written_ms == 0 && failure(own.probe.as_ref()).is_none();
            is_new && self.voter_elsewhere(own).is_some()
        })
    }

    /// Why this voter cannot use the cluster's repository.
    pub(super) fn repository_fault(&self, own: &Evidence) -> Option<String> {
        let own = own.repository.as_ref()?;
        if self.backups.is_none() && !self.test_copy && self.consensus.facts().repository.is_some()
        {
            return Some("its configuration has no [backup] section".into());
        }
        if let Some(cause) = failure(own.probe.as_ref()) {
            return Some(cause.to_owned());
        }
        let (node, url) = self.voter_elsewhere(own)?;
        let name = self.consensus.member(node)?.name;
        Some(format!(
            "its backup.url is {}, while {name} uses {url}",
            own.url
        ))
    }
}
