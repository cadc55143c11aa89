//! Who may say what to this node: the pure check of a peer's certificate against its message and those who were taken out.

use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
};

use banyan_domain::NodeId;
use banyan_wire::identity::{PermittedRole, Subject};
use tonic::{Request, Status};

use crate::{
    network::{fence::Fence, final_refusal::FinalRefusal, incoming::Info, links::Links},
    state::Retired,
    types::{Membership, Vote},
};

/// How many calls of peers were refused since the start. One of them is an alarm: a certificate is misused, or a topology is
/// out of date.
#[derive(Clone, Debug, Default)]
pub struct Refusals(Arc<AtomicU64>);

impl Refusals {
    /// Calls refused since the start.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }

    fn add(&self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }
}

/// A peer as its certificate names it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Peer {
    /// Its node id.
    pub node: u64,
    /// What its certificate lets it say.
    pub standing: PermittedRole,
}

/// Decides who may vote, append, transfer and send snapshots: whoever speaks for itself, or sends a snapshot for the leader, under a certificate
/// that the peers' authority has given to a voter, and was not taken out of the membership as far as this node has applied it.
///
/// The membership that this node knows does not decide. A node that was cut off while voters were exchanged does not know the new ones, and
/// would shut out the leader that alone can tell it; with one more loss there would be no leader, although a majority lives (Ongaro 2014, section
/// 4.1: servers take requests from, and vote for, servers that are not in their own configuration). Who asks for votes without need is
/// held off by the lease of the leader and by a shorter log, both openraft's.
#[derive(Clone, Debug)]
pub struct Admission {
    cluster: String,
    retired: Retired,
    refusals: Refusals,
    links: Links,
    pub(crate) fence: Option<Arc<Fence>>,
}

impl Admission {
    /// For a node of this cluster, which knows those who were taken out of the membership.
    pub fn new(cluster: impl Into<String>, retired: Retired) -> Self {
        Self {
            cluster: cluster.into(),
            retired,
            refusals: Refusals::default(),
            links: Links::default(),
            fence: None,
        }
    }

    pub(crate) fn cluster(&self) -> &str {
        &self.cluster
    }

    /// The links that a fault test may cut.
    #[must_use]
    pub fn links(&self) -> Links {
        self.links.clone()
    }

    /// The counter of refusals.
    #[must_use]
    pub fn refusals(&self) -> Refusals {
        self.refusals.clone()
    }

    /// The peer that made this request, from the certificate of its connection.
    pub(crate) fn identify<T>(&self, request: &Request<T>) -> Result<Peer, Status> {
        let Some(Info(identity)) = request.extensions().get::<Info>() else {
            return Err(self.refuse("the connection has no certificate"));
        };
        let Some(identity) = identity else {
            return Err(self.refuse("the certificate contains no Banyan identity"));
        };
        match identity.subject {
            Subject::Peer { node, standing } if identity.cluster.as_str() == self.cluster => {
                if let Some(fence) = &self.fence {
                    let voter = standing == PermittedRole::Voter && !self.retired.contains(node);
                    let checked = fence.check(request.metadata(), voter);
                    checked.map_err(|status| self.counted(status))?;
                }
                Ok(Peer {
                    node: node.get(),
                    standing,
                })
            }
            _ => Err(self.refuse("the certificate is not for a peer of this cluster")),
        }
    }

    /// Notes in a voter's call who makes it, or refuses it.
    pub(crate) fn identified(&self, mut call: Request<()>) -> Result<Request<()>, Status> {
        let peer = self.identify(&call)?;
        self.admit_caller(peer)?;
        call.extensions_mut().insert(peer);
        Ok(call)
    }

    /// What can be said before a byte of the message is read: whether this peer can send anything at all that would be admitted.
    pub(crate) fn admit_caller(&self, peer: Peer) -> Result<(), Status> {
        if peer.standing != PermittedRole::Voter {
            return Err(
                self.refuse("a learner's certificate cannot vote, append or send snapshots")
            );
        }
        self.check_retired(peer)
    }

    /// Whether this peer may ask for read barriers and forward calls: every member of the cluster, voter or learner. The leader, which serves
    /// both, knows them all.
    pub(crate) fn admit_reader(&self, peer: Peer, membership: &Membership) -> Result<(), Status> {
        self.links.check_from(peer.node)?;
        self.check_retired(peer)?;
        if membership.get_node(&peer.node).is_none() {
            return Err(
                self.refuse("the sender is not a member of the cluster that this node knows")
            );
        }
        Ok(())
    }

    /// Admits a link probe from any node that was not removed. Membership is not required, because
    /// a new learner is probed before it has received one.
    pub(crate) fn admit_probe(&self, peer: Peer) -> Result<(), Status> {
        self.links.check_from(peer.node)?;
        self.check_retired(peer)
    }

    /// Admits a voter's message, or refuses it. `vote` is what the message says of its sender.
    ///
    /// # Errors
    /// `PERMISSION_DENIED` with the reason, counted in [`Admission::refusals`]; `UNAVAILABLE` when a test has cut the link.
    pub fn admit(&self, peer: Peer, vote: &Vote) -> Result<(), Status> {
        if peer.node != vote.leader_id.voted_for {
            return Err(self.refuse("the message's sender does not match the certificate"));
        }
        self.admit_caller(peer)?;
        self.links.check_from(peer.node)
    }

    /// Admits a snapshot: from the leader, or from another voter in the name of the leader that this node follows, whose vote is `followed`.
    ///
    /// # Errors
    /// As [`Admission::admit`]. `FAILED_PRECONDITION` if the leader is another one by now, which is no alarm.
    pub fn admit_snapshot(&self, peer: Peer, vote: &Vote, followed: &Vote) -> Result<(), Status> {
        if peer.node == vote.leader_id.voted_for {
            return self.admit(peer, vote);
        }
        self.admit_caller(peer)?;
        self.links.check_from(peer.node)?;
        if !vote.committed || vote != followed {
            return Err(Status::failed_precondition(
                "the snapshot was sent on behalf of a leader that this node does not follow",
            ));
        }
        Ok(())
    }

    fn check_retired(&self, peer: Peer) -> Result<(), Status> {
        if self.retired.contains(NodeId(peer.node)) {
            return Err(self.counted(FinalRefusal::Removed.into()));
        }
        Ok(())
    }

    fn refuse(&self, reason: &'static str) -> Status {
        self.counted(Status::permission_denied(reason))
    }

    fn counted(&self, refusal: Status) -> Status {
        self.refusals.add();
        tracing::warn!(reason = refusal.message(), "peer request refused");
        refusal
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use super::*;
    use crate::cluster::member::Member;

    fn admission(retired: impl Into<BTreeSet<u64>>) -> Admission {
        Admission::new("c", Retired::of(retired))
    }

    const fn peer(node: u64, standing: PermittedRole) -> Peer {
        Peer { node, standing }
    }

    #[test]
    fn only_voters_that_speak_for_themselves_are_admitted() {
        let admission = admission([9]);
        let cases = [
            (peer(1, PermittedRole::Voter), 1, true, "a voter"),
            (
                peer(1, PermittedRole::Voter),
                2,
                false,
                "one voter for another",
            ),
            (
                peer(1, PermittedRole::Learner),
                1,
                false,
                "a voter's id under a learner's certificate",
            ),
            (peer(9, PermittedRole::Voter), 9, false, "who was taken out"),
        ];
        let mut refused = 0;
        for (peer, sender, admitted, what) in cases {
            for vote in [Vote::new(7, sender), Vote::new_committed(7, sender)] {
                assert_eq!(admission.admit(peer, &vote).is_ok(), admitted, "{what}");
                refused += u64::from(!admitted);
                assert_eq!(admission.refusals().count(), refused, "{what}");
            }
        }
    }

    #[test]
    fn a_snapshot_comes_from_the_leader_or_in_its_name() {
        let admission = admission([9]);
        let followed = Vote::new_committed(7, 1);
        let cases = [
            (1, PermittedRole::Voter, followed, true, "the leader"),
            (
                1,
                PermittedRole::Voter,
                Vote::new_committed(8, 1),
                true,
                "a new leader",
            ),
            (
                2,
                PermittedRole::Voter,
                followed,
                true,
                "another voter for it",
            ),
            (
                2,
                PermittedRole::Learner,
                followed,
                false,
                "a province for it",
            ),
            (
                9,
                PermittedRole::Voter,
                followed,
                false,
                "who was taken out",
            ),
            (
                2,
                PermittedRole::Voter,
                Vote::new_committed(8, 1),
                false,
                "for one that is not known",
            ),
            (
                2,
                PermittedRole::Voter,
                Vote::new(7, 1),
                false,
                "for a candidate",
            ),
        ];
        for (node, standing, vote, admitted, what) in cases {
            let answer = admission.admit_snapshot(peer(node, standing), &vote, &followed);
            assert_eq!(answer.is_ok(), admitted, "{what}");
        }
        assert_eq!(
            admission.refusals().count(),
            2,
            "a late snapshot is no alarm"
        );
    }

    #[test]
    fn a_caller_that_cannot_be_admitted_is_refused_before_its_message() {
        let admission = admission([9]);
        for (peer, heard) in [
            (peer(1, PermittedRole::Voter), true),
            (peer(1, PermittedRole::Learner), false),
            (peer(9, PermittedRole::Voter), false),
        ] {
            assert_eq!(admission.admit_caller(peer).is_ok(), heard, "{peer:?}");
        }
    }

    #[test]
    fn members_may_ask_for_barriers_until_they_are_taken_out() {
        let admission = admission([9]);
        let nodes: BTreeMap<u64, Member> = (1..=4).map(|id| (id, Member::default())).collect();
        let known = Membership::new(vec![[1, 2, 3].into()], nodes).unwrap();
        for node in [1, 4] {
            admission
                .admit_reader(peer(node, PermittedRole::Learner), &known)
                .unwrap();
        }
        let refused = |node| {
            let peer = peer(node, PermittedRole::Voter);
            admission.admit_reader(peer, &known).unwrap_err()
        };
        assert_eq!(FinalRefusal::of(&refused(9)), Some(FinalRefusal::Removed));
        assert_eq!(FinalRefusal::of(&refused(5)), None);
    }
}
