//! Simulated nodes that are short of CPU keep a slow leader, and still replace a lost one.

use std::time::Duration;

use banyan_consensus::Timing;
use openraft_rt::AsyncRuntime as _;

use crate::sim::{
    nation::Nation,
    network::Link,
    node::Node,
    observer::Observer,
    plan::Plan,
    run::Options,
    runtime::{self, Simulated, now},
};

const TIMING: Timing = Timing::millis(150, 500, 1_000);

async fn sleep(millis: u64) {
    Simulated::sleep(Duration::from_millis(millis)).await;
}

/// Runs `script` on formed clusters, and gives it the leader.
pub(super) fn simulate(script: impl AsyncFn(&Nation, &Node)) {
    for seed in 1..=8 {
        let mut plan = Plan::of(seed, Duration::ZERO);
        (plan.settings.timing, plan.link) = (TIMING, link(1));
        plan.speed.stall_one_in = 1 << 30;
        let nation = Nation::new(seed, plan, Observer::new(Options::default().lines));
        let run = runtime::run(seed, async {
            assert!(nation.form().await);
            sleep(2_000).await;
            let (leader, _) = nation.leader().unwrap();
            script(&nation, &leader).await;
        });
        run.expect_no_panic();
    }
}

fn link(millis: u64) -> Link {
    let delay = Duration::from_millis(millis);
    Link {
        delay_min: delay,
        delay_max: delay,
        tail: 0.0,
        ..Link::default()
    }
}

fn term(nation: &Nation) -> Option<u64> {
    nation.leader().map(|(_, leader)| leader.status().term)
}

/// Makes a timer fire late on every node.
async fn starve(nation: &Nation) {
    nation.living().iter().for_each(|node| node.pause());
    sleep(250).await;
    nation.living().iter().for_each(|node| node.resume());
    sleep(500).await;
}

async fn assert_replaced(nation: &Nation, old: Option<u64>, within_ms: u64) {
    let deadline = now() + Duration::from_millis(within_ms);
    while term(nation) <= old {
        assert!(now() < deadline, "no new leader within {within_ms} ms");
        sleep(5).await;
    }
}

pub fn responses_slower_than_the_heartbeat_interval_keep_the_lease() {
    simulate(async |nation, leader| {
        let before = term(nation);
        nation.net().set_default_link(link(80));
        sleep(5_000).await;
        assert_eq!(term(nation), before);
        assert!(leader.status().unwrap().quorum_acked.unwrap() < TIMING.election_min);
    });
}

pub fn starved_voters_keep_a_leader_that_stalls_beyond_the_election_timeout() {
    simulate(async |nation, leader| {
        let before = term(nation);
        for _ in 0..3 {
            starve(nation).await;
            leader.pause();
            sleep(1_100).await;
            leader.resume();
            sleep(2_000).await;
            assert_eq!(term(nation), before);
        }
    });
}

pub fn only_starved_voters_wait_longer_and_only_for_a_leader_that_may_be_alive() {
    let [kill, pause]: [fn(&Node); 2] = [Node::kill, Node::pause];
    for (starved, fault, within_ms) in
        [(false, pause, 700), (true, kill, 700), (true, pause, 1_700)]
    {
        simulate(async |nation, leader| {
            if starved {
                starve(nation).await;
            }
            let before = term(nation);
            fault(leader);
            assert_replaced(nation, before, within_ms).await;
        });
    }
}

pub fn a_leader_that_only_answers_pings_is_replaced() {
    simulate(async |nation, leader| {
        starve(nation).await;
        let before = term(nation);
        leader
            .registry()
            .unwrap()
            .raft()
            .runtime_config()
            .heartbeat(false);
        assert_replaced(nation, before, 6_000).await;
    });
}
