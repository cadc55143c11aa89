//! The service's forecast agrees with what happens to a simulated cluster.

use std::collections::BTreeMap;

use banyan_chaos_tests::scenarios::forecast::{Forecast, TIMING};
use banyan_consensus::Status;
use banyan_service::cluster::health::{Row, Standing, Table};
use banyan_topology::SurvivalGoal;
use banyan_wire::v1::{Certainty, ClusterService, Evidence};

const FORECAST: Forecast = Forecast {
    worse_leaders: |status, evidence| table(status, evidence).worse_leaders(),
    stops: |status, evidence, lost, site| table(status, evidence).stops(lost, Some(site)),
};

fn table(status: Status, evidence: &BTreeMap<u64, Evidence>) -> Table {
    let rows = status.members.into_iter().map(|(id, seen)| {
        let responds = id == status.node || seen.acked.is_some_and(|it| it < TIMING.election_max);
        let row = Row {
            name: id.to_string(),
            site: seen.member.site,
            standing: if responds {
                Standing::Replicates
            } else {
                Standing::Behind
            },
            evidence: evidence.get(&id.get()).cloned().map(Into::into),
        };
        (id, row)
    });
    Table {
        goal: SurvivalGoal::Site,
        leader: status.node,
        rows: rows.collect(),
        voter_sets: status.voter_sets,
        needs_matcher: false,
    }
}

#[test]
fn the_forecast_matches_each_loss() {
    let counts = FORECAST.compare(0..12);
    assert!(counts.contains_key(&(ClusterService::Writes, Some(Certainty::Certain), false)));
    assert!(counts.contains_key(&(ClusterService::Writes, None, true)));
}

/// "May stop" is no excuse: it is rare, and both outcomes occur.
#[test]
#[ignore = "slow"]
fn the_forecast_matches_each_loss_for_many_seeds() {
    let counts = FORECAST.compare(12..162);
    println!("{counts:#?}");
    let count = |trial| counts.get(&trial).copied().unwrap_or(0);
    let mut possible = 0;
    for service in [ClusterService::Writes, ClusterService::Replication] {
        assert!(count((service, Some(Certainty::Certain), false)) > 0);
        for works in [false, true] {
            let trials = count((service, Some(Certainty::Possible), works));
            assert!(trials > 0, "{service:?} {works}");
            possible += trials;
        }
    }
    assert!(5 * possible < counts.values().sum());
}

#[test]
fn leadership_does_not_return_to_a_preferred_voter_that_cannot_lead() {
    FORECAST.leadership_does_not_return_to_a_preferred_voter_that_cannot_lead();
}
