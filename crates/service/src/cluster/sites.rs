//! Each member's site, with its role and province, and the job that replicates the cluster's facts.
//!
//! The replicated record decides. The topology file stands in only until a member has one, which
//! needs feature level 4.

use std::sync::Arc;
use std::time::Duration;

use banyan_backup::Agent;
use banyan_consensus::{Member, Status};
use banyan_domain::engine::Feature;
use banyan_domain::values::Fault;
use banyan_domain::{NodeId, View};
use banyan_topology::name::{PROVINCE_RULE, is_province};
use banyan_topology::{SiteRole, Topology};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::{ClusterFacts, MemberSite};
use banyan_wire::v1::{BackupTarget, ErrorDetail, NewMember};

use super::plan;
use crate::Service;
use crate::cluster::jobs::{Job, Outcome, Placement};
use crate::pipeline::errors;
use crate::pipeline::validation::Faults;

const PERIOD: Duration = Duration::from_secs(1);
const RECORD_TIMEOUT: Duration = Duration::from_secs(10);
const TITLE_CHARS_MAX: usize = 200;
const ROLES: [SiteRole; 4] = [
    SiteRole::Central,
    SiteRole::Recovery,
    SiteRole::Quorum,
    SiteRole::Province,
];

/// The role of a site. One that this release does not know has no rights.
pub(crate) fn role_of(site: &MemberSite) -> Option<SiteRole> {
    ROLES.into_iter().find(|it| it.as_str() == site.role)
}

/// A member's site as a topology describes it.
pub(crate) fn planned_site(topology: &Topology, member: &Member) -> Option<MemberSite> {
    let site = topology.site(&member.site)?;
    Some(MemberSite {
        node_id: member.node.get(),
        node: member.name.clone(),
        site: member.site.clone(),
        title: site.title().to_owned(),
        role: site.role().as_str().to_owned(),
        province: site.province().unwrap_or_default().to_owned(),
    })
}

/// The site of a node that need not be a member: the recorded one, or else the planned one.
#[must_use]
pub fn site_by_id(facts: &ClusterFacts, topology: &Topology, node: NodeId) -> Option<MemberSite> {
    let recorded = facts.members.iter().find(|it| it.node_id == node.get());
    recorded.cloned().or_else(|| {
        let planned = topology
            .nodes()
            .iter()
            .find(|it| it.id().get() == node.get())?;
        planned_site(topology, &plan::member(planned))
    })
}

impl Service {
    /// The topology file as it was last read.
    pub(crate) fn latest_topology(&self) -> Arc<Topology> {
        let mut seen = self.observations();
        let at_start = || Arc::new(self.facts.topology.clone());
        Arc::clone(seen.topology.get_or_insert_with(at_start))
    }

    /// What is known of a site by its name.
    pub(crate) fn site_named(&self, name: &str) -> Option<MemberSite> {
        self.site_of(&Member {
            site: name.to_owned(),
            ..Member::default()
        })
    }

    /// A member's record. Without one, that of another member of its site, or the topology's.
    pub(crate) fn site_of(&self, member: &Member) -> Option<MemberSite> {
        let facts = self.consensus.facts();
        let mut here = facts.members.iter().filter(|it| it.site == member.site);
        let own = here.clone().find(|it| it.node_id == member.node.get());
        match own.or_else(|| here.rfind(|it| self.is_member(it))) {
            Some(site) => Some(MemberSite {
                node_id: member.node.get(),
                node: member.name.clone(),
                ..site.clone()
            }),
            None => planned_site(&self.latest_topology(), member)
                .or_else(|| planned_site(&self.facts.topology, member)),
        }
    }

    fn is_member(&self, site: &MemberSite) -> bool {
        self.consensus.member(NodeId(site.node_id)).is_some()
    }

    /// The site of a present or former member.
    pub(crate) fn site_of_node(&self, node: NodeId) -> Option<MemberSite> {
        match self.consensus.member(node) {
            Some(member) => self.site_of(&member),
            None => site_by_id(&self.consensus.facts(), &self.facts.topology, node),
        }
    }

    /// The members that have no record.
    fn unrecorded<'a>(&self, status: &'a Status) -> impl Iterator<Item = &'a Member> {
        let facts = self.consensus.facts();
        let members = status.members.values().map(|it| &it.member);
        members.filter(move |member| {
            let found = facts
                .members
                .binary_search_by_key(&member.node.get(), |it| it.node_id);
            !found.is_ok_and(|at| facts.members[at].site == member.site)
        })
    }

    pub(crate) fn members_without_site<'a>(&self, status: &'a Status) -> Vec<&'a Member> {
        let unrecorded = self.unrecorded(status);
        unrecorded.filter(|it| self.site_of(it).is_none()).collect()
    }

    /// Replicates `given`, the sites of the members that have no record, and this leader's
    /// repository, and starts the drill ledger. Returns whether anything changed. Does nothing
    /// below feature level 4.
    pub(crate) async fn record_facts(
        &self,
        given: Option<MemberSite>,
    ) -> Result<bool, ErrorDetail> {
        if !Feature::ClusterFacts.is_on(self.read_local(View::features)?) {
            return Ok(false);
        }
        let (status, known) = (self.consensus.status(), self.consensus.facts());
        let mut members =
            Vec::from_iter(self.unrecorded(&status).filter_map(|it| self.site_of(it)));
        members.extend(given.filter(|it| !known.members.contains(it)));
        let place = |it: &BackupTarget| (it.url.clone(), it.endpoint.clone(), it.region.clone());
        let in_use = self.backups.as_deref().and_then(Agent::target_in_use);
        let repository =
            in_use.filter(|it| Some(place(it)) != known.repository.as_ref().map(place));
        let update = ClusterFacts {
            members,
            repository,
            drill_step: self.first_drill_step()?,
            ..ClusterFacts::default()
        };
        if update == ClusterFacts::default() {
            return Ok(false);
        }
        let proposed = Box::pin(self.consensus.propose_facts(update, RECORD_TIMEOUT)).await;
        proposed
            .map(|()| true)
            .map_err(|error| errors::propose_detail(&error))
    }

    /// Refuses a new member whose site already has members with another role or province.
    pub(super) fn check_site(&self, wanted: &MemberSite) -> Result<(), ErrorDetail> {
        let facts = self.consensus.facts();
        let mut here = facts
            .members
            .iter()
            .filter(|it| it.site == wanted.site && self.is_member(it));
        let Some(other) =
            here.find(|it| (&it.role, &it.province) != (&wanted.role, &wanted.province))
        else {
            return Ok(());
        };
        let text = format!(
            "{} is a member at site {}, with another role or province; correct the topology file, or run `banyan member update {0}`",
            other.node, other.site
        );
        Err(ErrorDetail::new(Code::MembershipMismatch, text))
    }

    /// Whether this node is at a central site.
    #[must_use]
    pub fn is_central(&self) -> bool {
        let site = self.site_named(&self.facts.site);
        matches!(site.as_ref().and_then(role_of), Some(SiteRole::Central))
    }

    /// The title of a site, or its name if it has none.
    #[must_use]
    pub fn site_title(&self, name: &str) -> String {
        let site = self.site_named(name).filter(|it| !it.title.is_empty());
        site.map_or_else(|| name.to_owned(), |it| it.title)
    }
}

/// The site that a request states for a member. Clients of earlier releases state none.
pub(super) fn parse_site(
    change: &str,
    member: &NewMember,
    faults: &mut Faults,
) -> Option<MemberSite> {
    if member.site_role.is_empty() {
        return None;
    }
    let site = MemberSite {
        node_id: member.node_id,
        node: member.node.clone(),
        site: member.site.clone(),
        title: member.site_title.clone(),
        role: member.site_role.clone(),
        province: member.province.clone(),
    };
    let (role, title) = (role_of(&site), &site.title);
    let is_provincial = role == Some(SiteRole::Province);
    for (field, holds, rule) in [
        (
            "site_role",
            role.is_some(),
            "must be central, recovery, quorum or province",
        ),
        (
            "province",
            is_province(&site.province) || !is_provincial && site.province.is_empty(),
            PROVINCE_RULE,
        ),
        (
            "will_vote",
            !(is_provincial && member.will_vote),
            "must be false at a site of role province",
        ),
        (
            "site_title",
            title.chars().count() <= TITLE_CHARS_MAX && !title.contains(char::is_control),
            "must have at most 200 characters, on one line",
        ),
    ] {
        if !holds {
            faults.0.push(Fault::new(format!("{change}.{field}"), rule));
        }
    }
    Some(site)
}

/// Covers upgrades, restores, offline imports and a leader that failed during a change.
pub(crate) fn job() -> Job {
    Job::new(
        "cluster-facts",
        Placement::Leader,
        PERIOD,
        || (),
        |(), run| {
            Box::pin(async move {
                // A new leader may not have applied the latest records.
                let status = run.service.consensus.status();
                if status.applied.is_none_or(|it| it.term != status.term) {
                    return Ok(Outcome::Idle);
                }
                let changed = run
                    .service
                    .record_facts(None)
                    .await
                    .map_err(|it| it.message)?;
                Ok(if changed {
                    Outcome::Done
                } else {
                    Outcome::Idle
                })
            })
        },
    )
    .first_after(Duration::ZERO)
}
