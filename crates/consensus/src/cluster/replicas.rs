//! Compares replicas: each node's log with the leader's, and all digests at a mark (ADR 0071).

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use banyan_domain::NodeId;
use banyan_wire::internal_v1::{
    CompareRequest, HashEntryReply, HashEntryRequest, compare_request::Verdict,
    replicas_client::ReplicasClient,
};
use bytes::Bytes;
use futures::future::BoxFuture;
use tonic::{Request, Response, Status, transport::Channel};

use super::log_check::Witness;
use crate::network::probes::ask;
use crate::network::replicas::{Replica, entry_at};
use crate::{Consensus, Member, Status as NodeStatus};

const CALL_TIMEOUT: Duration = Duration::from_secs(5);

/// A member's digest at a mark.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReplicaDigest {
    /// The member has not reached the mark, or is still hashing.
    Pending,
    /// The member is unreachable, or did not apply the mark.
    Unknown,
    /// The digest.
    Ready(Bytes),
}

/// What the digests at one mark show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Comparison {
    /// A majority of the voters, and of all members that reported, has this digest.
    Majority(Bytes),
    /// The digests differ, and none has such a majority.
    Split,
    /// The digests are equal, but too few voters reported.
    Incomplete,
}

impl Comparison {
    /// Compares the digests of a leader's members.
    #[must_use]
    pub fn of(status: &NodeStatus, digests: &BTreeMap<NodeId, Bytes>) -> Self {
        let is_majority = |digest: &&Bytes| {
            let most = |agreeing: usize, all: usize| 2 * agreeing > all;
            let agrees = |node: &&NodeId| digests.get(node) == Some(digest);
            let mut voter_sets = status.voter_sets.iter();
            most(digests.keys().filter(agrees).count(), digests.len())
                && voter_sets.all(|set| most(set.iter().filter(agrees).count(), set.len()))
        };
        let first = digests.values().next();
        match digests.values().find(is_majority) {
            Some(digest) => Self::Majority(digest.clone()),
            None if digests.values().all(|it| Some(it) == first) => Self::Incomplete,
            None => Self::Split,
        }
    }
}

impl Consensus {
    /// This node's latest applied entry.
    #[must_use]
    pub fn witness(&self) -> Option<Witness> {
        self.status().witness()
    }

    /// Compares the entries up to a witness with the leader's, and returns whether they could be
    /// compared. This finds a fork whose branches have the same terms. If they differ, the node has
    /// [diverged](Consensus::diverged).
    pub fn check_witness(&self, witness: Witness) -> BoxFuture<'_, Result<bool, String>> {
        Box::pin(async move {
            let Some(peers) = self.peers() else {
                return Ok(false);
            };
            let read = |index| entry_at(&peers.stores, index);
            let own = |request| async move {
                let hashed = Replica(self.clone()).hash_own(request).await;
                hashed.map_err(|status| status.message().to_owned())
            };
            let ask = |leader, request| self.hash_entry(leader, request);
            let rollbacks = peers.network().rollbacks();
            rollbacks.check_witness(self, witness, read, own, ask).await
        })
    }

    /// Marks this node as [diverged](Consensus::diverged) if its term has a second leader, and that
    /// one has a quorum while this node's does not.
    pub fn check_rival(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let Some(network) = self.peers().map(|it| it.network()) else {
                return;
            };
            let probe = |rival: Member| async move {
                let probed = ask(network.connections(), vec![rival]).await.pop();
                probed.is_some_and(|it| it.reply.has_quorum)
            };
            network.rollbacks().check_rival(self, probe).await;
        })
    }

    /// Returns a member's digest at a mark. With `result`, the member also acts on it: it treats its
    /// state as damaged if a majority has another digest. Only the leader may pass one.
    pub fn compare<'a>(
        &'a self,
        member: &'a Member,
        index: u64,
        result: Option<&Comparison>,
    ) -> BoxFuture<'a, ReplicaDigest> {
        let verdict = match result {
            Some(Comparison::Majority(digest)) => Some(Verdict::Majority(digest.clone())),
            Some(Comparison::Split) => Some(Verdict::Split(true)),
            Some(Comparison::Incomplete) | None => None,
        };
        let request = CompareRequest { index, verdict };
        Box::pin(async move {
            let reply = async {
                if member.node.get() == *self.raft().node_id() {
                    return Replica(self.clone()).compare_own(request).await;
                }
                let mut client = self.replicas(member).map_err(Status::unavailable)?;
                Ok(client.compare(timed(request)).await?.into_inner())
            };
            match reply.await {
                Ok(reply) if reply.pending => ReplicaDigest::Pending,
                Ok(reply) if !reply.digest.is_empty() => ReplicaDigest::Ready(reply.digest),
                _ => ReplicaDigest::Unknown,
            }
        })
    }

    /// The log index of the latest comparison, if the replicas differed without a clear majority.
    #[must_use]
    pub fn replicas_differ_at(&self) -> Option<u64> {
        Some(self.peers()?.differ_at.load(Ordering::Relaxed)).filter(|index| *index > 0)
    }

    async fn hash_entry(
        &self,
        leader: Member,
        request: HashEntryRequest,
    ) -> Result<Option<HashEntryReply>, String> {
        let reply = self.replicas(&leader)?.hash_entry(timed(request)).await;
        // A failure means an election or a partition, which other conditions report.
        Ok(reply.ok().map(Response::into_inner))
    }

    fn replicas(&self, member: &Member) -> Result<ReplicasClient<Channel>, String> {
        let network = self.peers().ok_or("the network is simulated")?.network();
        let channel = network.forward_channel(member.node.get(), member)?;
        Ok(ReplicasClient::new(channel))
    }
}

fn timed<T>(message: T) -> Request<T> {
    let mut request = Request::new(message);
    request.set_timeout(CALL_TIMEOUT);
    request
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Role;

    /// One letter per node, from id 1; `-` did not report. Nodes 1 to 3 vote.
    fn compare(digests: &str) -> Comparison {
        let status = NodeStatus {
            node: NodeId(1),
            role: Role::Leader,
            term: 1,
            leader: None,
            last_log_index: None,
            committed: None,
            applied: None,
            snapshot: None,
            purged: None,
            initialized: true,
            voter_sets: vec![(1..=3).map(NodeId).collect()],
            quorum_acked: None,
            members: BTreeMap::new(),
            peer_calls_refused: 0,
        };
        let digests = (1..).zip(digests.bytes()).filter(|it| it.1 != b'-');
        let digests = digests.map(|(id, it)| (NodeId(id), Bytes::from(vec![it])));
        Comparison::of(&status, &digests.collect())
    }

    #[test]
    fn a_clear_majority_needs_most_voters_and_most_members() {
        for digests in ["aaa", "baa", "aa-", "aaab", "aab-a"] {
            assert_eq!(
                compare(digests),
                Comparison::Majority("a".into()),
                "{digests}"
            );
        }
        for digests in ["abc", "ab-", "aabb", "aabbb", "a--bb"] {
            assert_eq!(compare(digests), Comparison::Split, "{digests}");
        }
        assert_eq!(compare("a--aa"), Comparison::Incomplete);
    }
}
