//! The followers that, by their evidence, can work on images in the leader's place.

use banyan_consensus::Member;
use banyan_domain::NodeId;
use banyan_wire::v1::{Evidence, ProbeState, StoreProbe};

use super::evidence::failure;
use crate::Service;

/// What a task uses.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Need {
    Images,
    ImagesAndMatcher,
}

/// The followers to which this leader can give a task.
pub(crate) fn substitutes(service: &Service, need: Need) -> Vec<Member> {
    let election_max = service.facts.topology.timing().election_max;
    let (status, state) = (service.consensus.status(), service.findings());
    let is_fit = |node: NodeId, theirs: &Evidence| {
        let has_matcher = theirs
            .matcher
            .iter()
            .any(|it| it.state() == ProbeState::Works);
        (need == Need::Images || has_matcher)
            && share_images([(status.node, &state.own), (node, theirs)])
    };
    let fit = status.members.iter().filter(|(node, seen)| {
        seen.votes
            && seen.acked.is_some_and(|ago| ago < 4 * election_max)
            && state
                .recent(**node)
                .is_some_and(|it| is_fit(**node, &it.evidence))
    });
    fit.map(|(_, seen)| seen.member.clone()).collect()
}

/// Whether this node is a follower that stores images where the leader would.
pub(crate) fn shares_images_with_leader(service: &Service) -> bool {
    let (leader, state) = (service.consensus.leader(), service.findings());
    leader.is_some_and(|leader| {
        let own = (service.facts.id, &*state.own);
        (state.recent(leader.node))
            .is_some_and(|it| share_images([own, (leader.node, &it.evidence)]))
    })
}

/// Whether each of two voters has read the other's object in every store that either can use.
fn share_images([(one, ours), (other, theirs)]: [(NodeId, &Evidence); 2]) -> bool {
    let fails = |store: &StoreProbe| failure(store.probe.as_ref()).is_some();
    let has_read = |store: &StoreProbe, writer: NodeId| {
        !fails(store) && store.read_node_ids.contains(&writer.get())
    };
    let (ours, theirs) = (&ours.image_stores, &theirs.image_stores);
    !ours.iter().all(fails)
        && ours.len() == theirs.len()
        && ours.iter().zip(theirs).all(|(a, b)| {
            a.site == b.site && (fails(a) && fails(b) || has_read(a, other) && has_read(b, one))
        })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::health::evidence::probe;

    /// One letter for each store: the other voter's object was `r`ead or `m`issed, or it `f`ails.
    fn evidence(stores: &str, other: u64) -> Evidence {
        let store = |(at, state): (usize, char)| StoreProbe {
            site: at.to_string(),
            probe: probe((state != 'f').then_some(()).ok_or_else(String::new)),
            read_node_ids: Vec::from_iter((state != 'm').then_some(other)),
            ..Default::default()
        };
        Evidence {
            image_stores: stores.char_indices().map(store).collect(),
            ..Default::default()
        }
    }

    #[test]
    fn voters_share_images_only_if_every_usable_store_is_proved_both_ways() {
        for (ours, theirs, expected) in [
            ("rr", "rr", true),
            ("rfr", "rfr", true),
            ("rr", "rm", false),
            ("mr", "rr", false),
            ("rrr", "rrf", false),
            ("rr", "rrr", false),
            ("ff", "ff", false),
            ("", "", false),
        ] {
            let (one, other) = (evidence(ours, 2), evidence(theirs, 1));
            let shared = share_images([(NodeId(1), &one), (NodeId(2), &other)]);
            assert_eq!(shared, expected, "{ours} {theirs}");
        }
    }
}
