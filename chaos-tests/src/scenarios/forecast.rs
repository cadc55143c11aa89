//! The forecast agrees with what the loss of a site does to a cluster with random broken links.
//!
//! A seed always gives the same run, so each site is lost from exactly the predicted state.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use banyan_consensus::{Status, Timing};
use banyan_domain::NodeId;
use banyan_wire::v1::{Certainty, ClusterService, Evidence, LinkProbe, Probe, ProbeState, Stop};
use openraft_rt::AsyncRuntime as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use crate::sim::{
    clients::{Book, writes},
    nation::{Nation, VOTERS},
    network::Lane,
    observer::Observer,
    peers::Request,
    plan::Plan,
    runtime::{self, Simulated},
};

pub const TIMING: Timing = Timing::millis(100, 700, 1_400);
/// In heartbeats; longer than a failed transfer and the election after it.
const SETTLE_STEPS: usize = 150;
const PATIENCE: Duration = Duration::from_secs(30);
const LANE: Lane = Lane::unordered(1);
const PROVINCES: [u64; 2] = [6, 7];

/// For one service: what the forecast said, and whether the service then worked.
pub type Trial = (ClusterService, Option<Certainty>, bool);

/// What the probes of each voter found.
pub type Probes = BTreeMap<u64, Evidence>;

/// The forecast under test. The caller supplies it, so that the simulator builds without `service`.
pub struct Forecast {
    /// The voters that should not take over from the leader with this status.
    pub worse_leaders: fn(Status, &Probes) -> BTreeSet<NodeId>,
    /// What stops if these nodes, which make up this site, are lost.
    pub stops: fn(Status, &Probes, &BTreeSet<NodeId>, &str) -> Vec<Stop>,
}

/// Calls each other node, as the link probes do.
async fn probe(nation: &Nation, from: u64) -> Evidence {
    let mut evidence = Evidence::default();
    for to in nation.living().iter().map(|it| it.id()) {
        let call = (nation.net()).call(from, to, LANE, 64, TIMING.election_max, Request::Ping);
        let state = match call.await {
            Ok(_) => ProbeState::Works,
            Err(_) => ProbeState::Fails,
        };
        evidence.links.push(LinkProbe {
            node_id: to,
            probe: Some(Probe {
                state: state.into(),
                cause: String::new(),
            }),
            ..Default::default()
        });
    }
    evidence
}

/// Probes all links, and keeps leadership from returning to a preferred voter that cannot lead.
async fn settle(forecast: &Forecast, nation: &Nation) -> Probes {
    let mut evidence = BTreeMap::new();
    for node in VOTERS {
        evidence.insert(*node, probe(nation, *node).await);
    }
    for _ in 0..SETTLE_STEPS {
        if let Some((_, leader)) = nation.leader() {
            leader.avoid_leaders((forecast.worse_leaders)(leader.status(), &evidence));
        }
        Simulated::sleep(TIMING.heartbeat).await;
    }
    evidence
}

/// Empty if the broken links alone leave no leader to make a forecast.
async fn trials(forecast: &Forecast, nation: &Nation, seed: u64, site: &str) -> Vec<Trial> {
    let (mut rng, book) = (ChaCha8Rng::seed_from_u64(seed), Book::default());
    assert!(nation.form().await);
    for _ in 0..rng.random_range(0..12) {
        let pair = [rng.random_range(1..=5), rng.random_range(1..=7)];
        let from = rng.random_range(0..2);
        nation.cut(&[pair[from]], &[pair[1 - from]], rng.random());
    }
    let evidence = settle(forecast, nation).await;
    if writes(nation, 2 * seed, &book, PATIENCE).await.is_err() {
        return Vec::new();
    }
    let status = nation.leader().unwrap().1.status();
    let lost = BTreeSet::from_iter(nation.at_site(site).iter().map(|it| NodeId(it.id())));
    let stops = (forecast.stops)(status, &evidence, &lost, site);
    let predicted = |service, node: String| {
        let mut stops = stops.iter();
        let stop = stops.find(|it| it.service() == service && it.node == node);
        stop.map(|it| it.certainty())
    };

    // The forecast is about the next leader, not about a later return to the preferred site.
    for registry in nation.living().iter().filter_map(|it| it.registry()) {
        registry.stay(10 * PATIENCE);
    }
    for node in nation.at_site(site) {
        node.power_off();
    }
    let written = writes(nation, 2 * seed + 1, &book, PATIENCE).await.is_ok();
    let service = ClusterService::Writes;
    let mut trials = vec![(service, predicted(service, String::new()), written)];
    if written {
        Simulated::sleep(5 * TIMING.election_max).await;
        let status = nation.leader().unwrap().1.status();
        let service = ClusterService::Replication;
        trials.extend(PROVINCES.map(|node| {
            let matched = status.members[&NodeId(node)].matched;
            let replicates = matched >= status.applied.map(|it| it.index);
            (service, predicted(service, node.to_string()), replicates)
        }));
    }
    trials
}

impl Forecast {
    /// Checks each trial, and counts the kinds.
    pub fn compare(&self, seeds: std::ops::Range<u64>) -> BTreeMap<Trial, usize> {
        let mut counts = BTreeMap::new();
        for (seed, site) in
            seeds.flat_map(|it| ["central", "recovery", "da-nang"].map(|site| (it, site)))
        {
            let mut plan = Plan::of(seed, Duration::ZERO);
            (plan.settings.timing, plan.speed.stall_one_in) = (TIMING, 1 << 30);
            let nation = Nation::new(seed, plan, Observer::new(false));
            let run = runtime::run(seed, trials(self, &nation, seed, site));
            for trial in run.expect_no_panic() {
                let agrees = match trial {
                    (_, None, works) => works,
                    (_, Some(Certainty::Certain), works) => !works,
                    (_, Some(certainty), _) => certainty == Certainty::Possible,
                };
                assert!(agrees, "seed {seed}, losing {site}: {trial:?}");
                *counts.entry(trial).or_default() += 1;
            }
        }
        counts
    }

    pub fn leadership_does_not_return_to_a_preferred_voter_that_cannot_lead(&self) {
        super::starvation::simulate(async |nation, _| {
            nation.cut(&[1, 2], &[1, 2, 3, 4], true);
            settle(self, nation).await;
            let term = || nation.leader().map(|it| it.1.status().term).unwrap();
            let before = term();
            settle(self, nation).await;
            assert_eq!(term(), before);
        });
    }
}
