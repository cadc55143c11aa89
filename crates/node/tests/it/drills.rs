//! What drills may do to a node: nothing, unless its configuration says so; and nothing that lasts.

use std::time::{Duration, Instant};

use banyan_wire::errors::{self, Code};
use banyan_wire::v1::consistency::Level;
use banyan_wire::v1::get_person_request::Number;
use banyan_wire::v1::{
    Consistency, CutLinksRequest, DisturbDiskRequest, GetPersonRequest, Linearizable,
};
use tonic::{Request, Status};

use super::cluster::{PATIENCE, TestCluster};
use super::lifecycle::born;

const LEARNER: usize = 3;

/// Has one node hear nothing of some members.
pub(crate) fn cut(
    cluster: &TestCluster,
    node: usize,
    node_ids: &[u64],
    for_ms: u64,
) -> Result<(), Option<Code>> {
    let node_ids = node_ids.to_vec();
    let request = CutLinksRequest { node_ids, for_ms };
    let code = |status: Status| errors::from_status(&status).and_then(|told| told.known_code());
    cluster.run(async {
        let answer = cluster.admin(node).await.cut_links(request).await;
        answer.map(drop).map_err(code)
    })
}

/// Cuts the learner off from all others, at both ends.
fn cut_learner_off(cluster: &TestCluster, for_ms: u64) {
    for voter in 0..LEARNER {
        cut(cluster, voter, &[LEARNER as u64 + 1], for_ms).unwrap();
    }
    cut(cluster, LEARNER, &[1, 2, 3], for_ms).unwrap();
}

/// Has a node's disk be slow or full.
fn disturb(cluster: &TestCluster, request: DisturbDiskRequest) -> Result<(), Option<Code>> {
    let code = |status: Status| errors::from_status(&status).and_then(|told| told.known_code());
    cluster.run(async {
        let answer = cluster.admin(0).await.disturb_disk(request).await;
        answer.map(drop).map_err(code)
    })
}

fn slow(sync_delay_ms: u64, for_ms: u64) -> DisturbDiskRequest {
    DisturbDiskRequest {
        sync_delay_ms,
        for_ms,
        full: false,
    }
}

#[test]
fn a_disk_is_disturbed_only_where_the_configuration_allows_it() {
    let cluster = TestCluster::start(1);
    let refused = disturb(&cluster, slow(10, 1_000)).unwrap_err();
    assert_eq!(refused, Some(Code::DiskNotDisturbed));
}

#[test]
fn a_slow_disk_is_waited_for_and_heals_by_itself() {
    let allowed = "[drills]\ndisturb_disk = true\n";
    let cluster = TestCluster::start_unformed(1, allowed).formed();
    let both = DisturbDiskRequest {
        full: true,
        ..slow(1, 1)
    };
    for wrong in [slow(10_001, 1), slow(1, 0), slow(1, 900_001), both] {
        let refused = disturb(&cluster, wrong).unwrap_err();
        assert_eq!(refused, Some(Code::InvalidFields), "{wrong:?}");
    }
    let delay = Duration::from_millis(300);
    let takes = |number| {
        let begun = Instant::now();
        cluster.run(born(&cluster, 0, number));
        begun.elapsed()
    };
    disturb(&cluster, slow(300, 3_000)).unwrap();
    assert!(takes(1) >= delay);
    let begun = Instant::now();
    let healed = (2..).find(|number| takes(*number) < delay || begun.elapsed() > PATIENCE);
    assert!(begun.elapsed() <= PATIENCE, "still slow after {healed:?}");
}

#[test]
fn links_are_cut_only_where_the_configuration_allows_it() {
    let cluster = TestCluster::start(1);
    for asked in [&[][..], &[2]] {
        let refused = cut(&cluster, 0, asked, 1_000).unwrap_err();
        assert_eq!(refused, Some(Code::LinksNotCut));
    }
}

#[test]
fn a_province_that_is_cut_off_comes_back_although_nobody_heals_it() {
    let allowed = "[drills]\ncut_links = true\n";
    let cluster = TestCluster::start_unformed(4, allowed).formed();
    for (node_id, for_ms) in [(1, 0), (1, 900_001), (4, 1_000), (9, 1_000)] {
        let refused = cut(&cluster, LEARNER, &[node_id], for_ms).unwrap_err();
        assert_eq!(refused, Some(Code::InvalidFields), "{node_id} {for_ms}");
    }

    cut_learner_off(&cluster, 600_000);
    let leader = cluster.leader();
    let pin = cluster.run(born(&cluster, leader, 1));
    let asked = GetPersonRequest {
        number: Some(Number::Pin(pin)),
        consistency: Some(Consistency {
            level: Some(Level::Linearizable(Linearizable {})),
            forward: false,
        }),
        purpose: "drill".to_owned(),
        ..GetPersonRequest::default()
    };
    let read = |within| {
        cluster.run(async {
            let mut request = Request::new(asked.clone());
            request.set_timeout(within);
            let answer = cluster.centre(LEARNER).await.get_person(request).await;
            answer.map(|answer| answer.into_inner().person.is_some())
        })
    };
    read(Duration::from_secs(1)).unwrap_err();

    // A later word counts, and nobody takes it back.
    cut_learner_off(&cluster, 50);
    let written = cluster.wait_until(leader, "it leads", |status| status.role == "leader");
    cluster.wait_until(LEARNER, "the learner has caught up", |status| {
        status.applied_index >= written.applied_index
    });
    assert!(read(PATIENCE).unwrap());
}
