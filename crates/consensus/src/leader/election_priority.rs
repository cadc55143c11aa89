//! Decides which voter starts an election first when the leader fails.
//!
//! In Raft a follower waits for a random time beyond the shortest, so that two seldom stand at once (Ongaro 2014, section 3.4). That wait is most of the
//! time for which a lost leader stops writes. Here the voters know from the membership in what order they stand: the first as soon as the leader's
//! lease is over, each other a heartbeat later, by when it has heard of an election under way. openraft's random waits go on beneath, for when those
//! that should stand are lost as well.
//!
//! An election begins with a Pre-Vote, to which nobody agrees who still hears the leader (section 9.6): standing early unseats nobody.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use banyan_domain::NodeId;
use banyan_seeded_bugs::{SeededBug, planted};
use openraft::storage::RaftStateMachine;
use openraft_rt::{AsyncRuntime, Instant as _};

use crate::{
    cluster::disk_space::DiskSpace,
    cluster::pings::PingWire,
    cluster::rollback::lacks_committed_entry,
    cluster::status::Status,
    consensus::WeakConsensus,
    leader::auto_transfer::{AutoTransfer, PROVINCE_TICK},
    leader::grace::Grace,
    leader::voter_clocks::ClockVerdict,
    settings::Timing,
    types::TypeConfig,
};

/// How many others stand before this node, and how many stand at all; none if it does not follow a leader, or has no vote.
///
/// Another site than the leader's comes first, since a leader is often lost with its site, and then one voter of each site before the second of any.
fn place(status: &Status) -> Option<(u32, u32)> {
    let leader = status.leader.filter(|leader| *leader != status.node)?;
    let site = |id| status.members.get(&id).map(|seen| &*seen.member.site);
    let mut of_site = BTreeMap::new();
    let mut order: Vec<(bool, u32, NodeId)> = status
        .members
        .iter()
        .filter(|(id, member)| member.votes && **id != leader)
        .map(|(id, member)| {
            let place = of_site.entry(&*member.member.site).or_insert(0);
            *place += 1;
            (site(leader) == site(*id), *place, *id)
        })
        .collect();
    order.sort_unstable();
    let own = order.iter().position(|(.., id)| *id == status.node)?;
    Some((u32::try_from(own).ok()?, u32::try_from(order.len()).ok()?))
}

/// How long a leader has been silent when the first stands. Others may have heard it later than this node, by what the links differ: less than half of
/// a heartbeat, which has to be well above a round trip.
fn first_stands_after(timing: Timing) -> Duration {
    if planted(SeededBug::HeardLeaderUnseated) {
        return Duration::ZERO;
    }
    timing.lease().max(timing.election_min) + timing.heartbeat / 2
}

/// Whether this node would only be elected to give leadership away, or could not even save its own vote.
fn unfit(steward: &AutoTransfer, timing: Timing) -> bool {
    let now = steward.clock.boot_time();
    let clock = steward.clocks.verdict(steward.clock.now(), now);
    (steward.busy_for)() >= timing.heartbeat || clock == ClockVerdict::Outvoted
}

/// Stands for election when it is this node's turn. Runs until the last handle of consensus is gone.
pub(crate) async fn run<R, SM>(
    consensus: WeakConsensus<R, SM>,
    steward: AutoTransfer,
    pings: Arc<dyn PingWire>,
) where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    // Whoever was refused is in line again behind the others.
    let mut again = R::Instant::now();
    let mut grace = Grace::default();
    // Whether openraft's own election timer is off.
    let mut timer_off = false;
    // The last contact with a leader that has failed a ping since.
    let mut lost = None;
    loop {
        let Some(consensus) = consensus.upgrade().filter(|it| !it.has_stopped()) else {
            return;
        };
        let (raft, timing) = (consensus.raft(), consensus.timing());
        let status = (!consensus.is_province()).then(|| consensus.status());
        if status.is_some() {
            consensus.look_for_vacancy();
        }
        let line = status.and_then(|mut status| {
            let place = place(&status)?;
            let leader = status.leader.and_then(|id| status.members.remove(&id));
            Some((place, status.term, leader.map(|it| it.member)))
        });
        let held = line.as_ref().is_some_and(|(_, term, leader)| {
            let unconfirmed = consensus.barriers().silence();
            grace.applies(*term, unconfirmed, consensus.boot_time())
                && leader.is_some()
                && lost.is_none()
        });
        let behind = !consensus.is_province() && lacks_committed_entry(raft);
        if timer_off != (held || behind) {
            timer_off = !timer_off;
            raft.runtime_config().elect(!timer_off);
        }
        let pause = if consensus.is_province() {
            PROVINCE_TICK
        } else {
            timing.heartbeat
        };
        let mut wake = R::Instant::now() + pause;
        if let Some(((before, all), _, leader)) = line
            && !behind
            && let Ok(Some(heard)) = raft
                .with_raft_state(|state| state.vote_last_modified())
                .await
        {
            lost = lost.filter(|lost| *lost == heard);
            let first = heard + first_stands_after(timing) + timing.heartbeat * before;
            let turn = first.max(again);
            if turn > R::Instant::now() {
                wake = wake.min(turn);
            } else if let Some(leader) = leader.as_ref().filter(|_| held) {
                drop(consensus);
                let within = grace.ping_timeout(steward.clock.boot_time());
                match R::timeout(within, pings.ping(leader.node.get(), leader)).await {
                    Ok(Ok(_)) => R::sleep_until(wake).await,
                    Ok(Err(_)) | Err(_) => lost = Some(heard),
                }
                continue;
            } else if !unfit(&steward, timing) && consensus.disk_space() == DiskSpace::Enough {
                if first == turn {
                    let silent = leader.map(|leader| leader.node.get());
                    tracing::info!(
                        silent,
                        before,
                        ping_failed = lost.is_some(),
                        "lost contact with the leader: starting an election"
                    );
                }
                again = R::Instant::now() + timing.heartbeat * all;
                let asks_first = !planted(SeededBug::HeardLeaderUnseated);
                if raft.trigger().elect(asks_first).await.is_err() {
                    return;
                }
            }
        }
        drop(consensus);
        R::sleep_until(wake).await;
        grace.woke(wake.elapsed(), steward.clock.boot_time());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::leader::auto_transfer::tests::seen_by;

    #[test]
    fn another_site_comes_first_and_one_voter_of_each_before_the_second_of_any() {
        let order = |leader: u64| {
            let mut order = Vec::new();
            for node in 1..=7 {
                let mut seen = seen_by(node, leader);
                for (id, site) in [(5, "away"), (6, "third")] {
                    let mut member = seen.members[&NodeId(1)].clone();
                    site.clone_into(&mut member.member.site);
                    seen.members.insert(NodeId(id), member);
                }
                order.extend(place(&seen).map(|place| (place, node)));
            }
            order.sort_unstable();
            let places = order.iter().map(|(place, _)| *place);
            assert!(places.eq((0..4).map(|before| (before, 4))));
            order.into_iter().map(|(_, node)| node).collect::<Vec<_>>()
        };
        // 1 and 2 are at one site, 3 and 5 at another, 4 does not vote, and nobody knows 7.
        assert_eq!(order(1), [3, 6, 5, 2]);
        assert_eq!(order(3), [1, 6, 2, 5]);
    }

    #[test]
    fn nobody_is_in_line_while_no_leader_is_known() {
        let mut seen = seen_by(2, 1);
        assert_eq!(place(&seen), Some((1, 2)));
        seen.leader = None;
        assert_eq!(place(&seen), None);
    }
}
