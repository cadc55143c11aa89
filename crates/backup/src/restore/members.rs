//! Chooses the members of a restored cluster, and the first voter, which alone gets the registry.
//!
//! Each node is restored by a command of its own, and a running cluster does not need its topology
//! files to be current. The nodes therefore agree through the repository: on the archived members,
//! and on what the first voter's restore has filed.

use std::collections::{BTreeMap, BTreeSet};

use banyan_consensus::Member;
use banyan_consensus::restore::Roster;
use banyan_domain::NodeId;
use banyan_storage::LogRecord;
use banyan_wire::backup::Restored;
use serde::{Deserialize, Serialize};

use crate::Repository;
use crate::error::{BackupError, Result, local, or_damage};
use crate::manifest::Backups;

type Members = BTreeMap<NodeId, Member>;

/// What the first voter's restore tells those of the other nodes.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Begun {
    pub(crate) timeline: i64,
    first_voter: u64,
    /// Names by id.
    members: BTreeMap<u64, String>,
}

/// The membership that a restore uses.
pub(super) struct Plan {
    pub(super) members: Members,
    pub(super) first_voter: NodeId,
    /// Whether `members` are the archived ones, and not the topology's.
    pub(super) is_archived: bool,
    /// The members at the end of the archive.
    pub(super) archived: Roster,
    /// The latest restore, if its cluster has archived nothing yet.
    pending: Option<Begun>,
    /// The nodes that this command restores.
    nodes: BTreeSet<NodeId>,
}

impl Repository {
    /// The members at the end of the archive. They run on the machines that exist now, whatever
    /// the restore point is.
    pub(super) async fn roster(&self, backups: &Backups) -> Result<Roster> {
        let Some(newest) = backups.manifests.last() else {
            return Ok(Roster::default());
        };
        let mut roster = Roster::of(&newest.checkpoint.membership).map_err(local)?;
        let stream = newest.history.stream();
        let (head, _) = self.required_head(&stream).await?;
        let mut log = self
            .read(stream, &head, newest.checkpoint.index + 1)
            .await?;
        // The first voter's replay reports damage.
        while let Ok(Some(batch)) = or_damage(log.next().await)? {
            for (index, record) in batch {
                let (term, bytes) = (record.term, record.payload);
                roster
                    .apply(LogRecord { index, term, bytes })
                    .map_err(local)?;
            }
        }
        Ok(roster)
    }
}

impl Plan {
    /// Takes the archived members if `topology` is an earlier form of them, unless it is `chosen`.
    pub(super) fn new(
        (topology, chosen): (&Members, bool),
        nodes: BTreeSet<NodeId>,
        archived: Roster,
        pending: Option<Begun>,
    ) -> Result<Self> {
        let was_used = |it: &Begun| {
            it.members
                .keys()
                .copied()
                .map(NodeId)
                .eq(topology.keys().copied())
        };
        let is_archived = !chosen
            && !topology.keys().all(|it| nodes.contains(it))
            && !pending.as_ref().is_some_and(was_used)
            && nodes.iter().all(|it| archived.members.contains_key(it))
            && is_outdated(topology, &archived);
        let members = if is_archived {
            &archived.members
        } else {
            topology
        }
        .clone();
        let none = || BackupError::Invalid("the topology has no voter".into());
        let first_voter = voters(&members).next().ok_or_else(none)?;
        Ok(Self {
            members,
            first_voter,
            is_archived,
            archived,
            pending,
            nodes,
        })
    }

    /// Whether this command restores the first voter.
    pub(super) fn has_first(&self) -> bool {
        self.nodes.contains(&self.first_voter)
    }

    pub(super) fn begun(&self, timeline: i64) -> Begun {
        let members = self.members.iter();
        Begun {
            timeline,
            first_voter: self.first_voter.get(),
            members: members
                .map(|(id, it)| (id.get(), it.name.clone()))
                .collect(),
        }
    }

    /// Enters the membership in a report.
    pub(super) fn describe(&self, report: &mut Restored) {
        let filed = self.pending.clone().filter(|_| !self.has_first());
        report.first_voter_restored = self.has_first() || filed.is_some();
        let begun = filed.unwrap_or_else(|| self.begun(0));
        report.first_voter = begun.name_of_first().into();
        report.outdated_topology = self.is_archived;
        let archived = self.archived.members.iter();
        let omitted = archived.filter(|(id, it)| begun.members.get(&id.get()) != Some(&it.name));
        report.omitted_members = omitted.map(|it| it.1.name.clone()).collect();
        report.members = begun.members.into_values().collect();
    }

    /// Why these nodes may not end up with one registry.
    ///
    /// Without a filed restore, a node may rely only on the archived first voter. If every node
    /// does, so does that voter, and it then has the registry.
    pub(super) fn doubt(&self) -> Option<String> {
        let Some(begun) = &self.pending else {
            let is_agreed = voters(&self.archived.members).next() == Some(self.first_voter);
            let first = &self.members[&self.first_voter].name;
            return (!self.has_first() && !is_agreed).then(|| format!(
                "the registry, because the repository records no restore of {first}, the first voter of this node's topology. Restore {first} with the same topology, or correct the file and repeat this restore"
            ));
        };
        let first = begun.name_of_first();
        if self.has_first() {
            return (!self.nodes.contains(&NodeId(begun.first_voter))).then(|| format!(
                "{first}, which an earlier restore made the first voter. It holds a second registry; restore it again with these members, or never start it"
            ));
        }
        let is_member = |it: &NodeId| begun.members.contains_key(&it.get());
        (!self.nodes.iter().all(is_member)).then(|| format!(
            "this node's membership, because {first} was restored without it. Restore {first} again with the same topology, or run `banyan member add` afterwards"
        ))
    }
}

impl Begun {
    fn name_of_first(&self) -> &str {
        self.members
            .get(&self.first_voter)
            .map_or("", String::as_str)
    }
}

fn voters(members: &Members) -> impl Iterator<Item = NodeId> {
    members.iter().filter(|it| it.1.voter).map(|it| *it.0)
}

/// Whether a topology has no new node or address, and either lists a removed node or lacks only
/// learners. One that just lacks voters is how an operator leaves out a lost site.
fn is_outdated(topology: &Members, archived: &Roster) -> bool {
    let is_known = |(id, it): (&NodeId, &Member)| match archived.members.get(id) {
        Some(known) => {
            *known
                == Member {
                    voter: known.voter,
                    ..it.clone()
                }
        }
        None => archived.retired.contains(id),
    };
    let lists_removed = topology.keys().any(|it| !archived.members.contains_key(it));
    *topology != archived.members
        && topology.iter().all(is_known)
        && (lists_removed || voters(topology).eq(voters(&archived.members)))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Ids from 10 on are learners.
    fn members(ids: &[u64]) -> Members {
        let member = |id: u64| Member {
            node: NodeId(id),
            name: format!("n{id}"),
            voter: id < 10,
            ..Member::default()
        };
        ids.iter().map(|it| (NodeId(*it), member(*it))).collect()
    }

    /// The restore of one node, after n5 has replaced n1.
    fn plan(node: u64, topology: &Members, pending: Option<Begun>) -> Plan {
        let archived = Roster {
            members: members(&[2, 3, 5, 10]),
            retired: [NodeId(1)].into(),
            ..Roster::default()
        };
        Plan::new((topology, false), [NodeId(node)].into(), archived, pending).unwrap()
    }

    #[test]
    fn only_an_outdated_topology_gives_way_to_the_archived_members() {
        for (ids, is_archived) in [
            (&[1, 2, 3, 10][..], true),
            (&[2, 3, 5], true),
            (&[2, 3, 5, 10], false),
            (&[3, 5, 10], false),
            (&[1, 3, 6], false),
            (&[3], false),
        ] {
            assert_eq!(
                plan(3, &members(ids), None).is_archived,
                is_archived,
                "{ids:?}"
            );
        }
        let mut moved = members(&[1, 2, 3]);
        moved.get_mut(&NodeId(3)).unwrap().peer_endpoint = "new:1".into();
        assert_eq!(plan(3, &moved, None).members, moved);
    }

    #[test]
    fn whatever_their_topologies_the_nodes_do_not_all_succeed_without_a_registry() {
        let all = [
            &[1, 2, 3, 5][..],
            &[2, 3, 5],
            &[0, 2, 3, 5],
            &[1, 2, 3, 5, 6],
        ]
        .map(members);
        for choice in 0..all.len().pow(3) {
            let topology = |at: u32| &all[choice / all.len().pow(at) % all.len()];
            let plans = [(2, 0), (3, 1), (5, 2)].map(|(node, at)| plan(node, topology(at), None));
            assert!(
                plans
                    .iter()
                    .any(|it| it.has_first() || it.doubt().is_some()),
                "{choice}"
            );
        }
    }

    #[test]
    fn the_other_nodes_follow_the_first_voters_restore() {
        let old = members(&[1, 2, 3]);
        let first = plan(1, &old, None);
        assert!(first.has_first() && first.doubt().is_none());
        let filed = || Some(first.begun(7));
        let (second, mut report) = (plan(2, &old, filed()), Restored::default());
        assert!(!second.has_first() && second.doubt().is_none());
        second.describe(&mut report);
        assert_eq!(
            (&*report.first_voter, report.first_voter_restored),
            ("n1", true)
        );
        assert_eq!(report.omitted_members, ["n5", "n10"]);

        let current = members(&[2, 3, 5, 10]);
        assert!(
            plan(5, &current, filed())
                .doubt()
                .unwrap()
                .contains("without it")
        );
        assert!(
            plan(2, &current, filed())
                .doubt()
                .unwrap()
                .contains("second registry")
        );
    }
}
