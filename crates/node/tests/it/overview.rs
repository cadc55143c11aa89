//! The cluster overview's routing and its list of drill reports.

use std::fs;

use banyan_drill::reports::restore_report::RestoreReport;
use banyan_wire::v1::GetOverviewRequest;
use banyan_wire::v1::cluster_overview_client::ClusterOverviewClient;

use super::cluster::TestCluster;

#[test]
fn a_follower_reports_itself_or_the_leader_and_lists_the_latest_drills() {
    let reports = tempfile::tempdir().unwrap();
    let report = RestoreReport {
        scenario: "restore".into(),
        began: "1970-01-01T00:00:02Z".into(),
        ready_seconds: Some(1.5),
        broken: vec!["the digests differ".into()],
        ..Default::default()
    };
    for number in 10..=70 {
        let folder = reports.path().join(number.to_string());
        fs::create_dir(&folder).unwrap();
        fs::write(
            folder.join("report.json"),
            serde_json::to_vec(&report).unwrap(),
        )
        .unwrap();
    }
    fs::write(reports.path().join("70/report.json"), "{").unwrap();
    let config = format!("[drills]\nreports_dir = {:?}\n", reports.path());
    let cluster = TestCluster::start_unformed(3, &config).formed();
    let follower = (cluster.leader() + 1) % 3;
    let mut client =
        ClusterOverviewClient::new(cluster.run(cluster.channel(follower, cluster.pki.operator())));
    let mut get = |at_leader, drills| {
        cluster
            .run(client.get_overview(GetOverviewRequest {
                at_leader,
                drills,
                ..GetOverviewRequest::default()
            }))
            .unwrap()
            .into_inner()
    };

    assert_eq!(get(true, false).status.unwrap().role, "leader");
    let local = get(false, true);
    assert_eq!(local.status.unwrap().node_id, follower as u64 + 1);
    assert_eq!((local.certificates.len(), local.drills.len()), (5, 50));
    let (damaged, failed) = (&local.drills[0], &local.drills[1]);
    assert_eq!(
        (&*damaged.folder, &*damaged.scenario, damaged.passed),
        ("70", "", false)
    );
    assert_eq!(
        (failed.began_ms, failed.recovery_ms, failed.passed),
        (2_000, Some(1_500), false)
    );
    assert_eq!(failed.violations, report.broken);
}
