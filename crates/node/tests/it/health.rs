//! Status, readiness and metrics report the same conditions.

use std::fs;
use std::time::Duration;

use banyan_backup::{Agent, Replica, Schedule, Settings};
use banyan_domain::{NodeId, Timestamp};
use banyan_service::Service;
use banyan_service::cluster::jobs::{Job, Outcome, Placement};
use banyan_storage::TimeChange;
use banyan_wire::backup::BackupError;
use banyan_wire::errors;
use banyan_wire::v1::cluster_jobs_client::ClusterJobsClient;
use banyan_wire::v1::{
    BackupTarget, ListJobsRequest, RunBackupRequest, RunJobRequest, StatusRequest, StatusResponse,
    SubmitRequest,
};

use super::api::eventually;
use super::certificates::{CLUSTER, Leaf, Signer};
use super::cluster::{PATIENCE, TestCluster};
use super::drills::cut;
use super::http_edge::get_tls;
use super::keys::submit;
use super::people::{self, HA_NOI};

const DAY_MS: i64 = 86_400_000;

fn service(cluster: &TestCluster, index: usize) -> &Service {
    cluster.nodes[index].as_ref().unwrap().service().unwrap()
}

fn has(status: &StatusResponse, name: &str) -> bool {
    status.conditions.iter().any(|it| it.name == name)
}

/// Waits until the first node reports a condition, and a probe this code. Returns the metrics.
pub(crate) async fn assert_reported(
    cluster: &TestCluster,
    name: &str,
    probe: &str,
    code: u16,
) -> String {
    let operator = format!("banyan://{CLUSTER}/operator/operator@central");
    let series = format!("banyan_health_condition{{condition=\"{name}\"");
    let is_set = |line: &str| line.starts_with(&series) && line.ends_with(" 1");
    let reported = async || {
        let status = cluster.admin(0).await.status(StatusRequest {}).await;
        let status = status.unwrap().into_inner();
        let page = get_tls(cluster, None, probe).await;
        let leaf = Leaf::new(&[&operator], Signer::Operator);
        let scrape = get_tls(cluster, Some(leaf), "/metrics").await;
        if !has(&status, name) || !page.starts_with(&format!("HTTP/1.1 {code}")) {
            Err(format!("{status:?}\n{page}"))
        } else if scrape.lines().any(is_set) {
            Ok(scrape)
        } else {
            Err(scrape)
        }
    };
    let waiting = banyan_drill::cluster::wait_for::condition(name, PATIENCE, reported);
    Box::pin(waiting).await.unwrap()
}

#[test]
fn a_node_with_an_expired_certificate_is_not_ready_until_it_is_renewed() {
    let cluster = TestCluster::start(1);
    let service = service(&cluster, 0);
    let now = service.clock.now_ms() / 1000;
    for (expiry, name, code) in [
        (now - 1, "certificate_expired", 503),
        (now + 3_600, "certificate_expiring", 200),
    ] {
        // The job that reloads certificates keeps restoring the real expiry.
        let pretend = async {
            loop {
                service.set_certificate_expiry("peer", expiry);
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        let scrape = cluster.run(async {
            tokio::select! {
                scrape = assert_reported(&cluster, name, "/readyz", code) => scrape,
                never = pretend => never,
            }
        });
        let sample =
            format!("banyan_certificate_expiry_timestamp_seconds{{certificate=\"peer\"}} {expiry}");
        assert!(scrape.contains(&sample), "{scrape}");
    }
}

#[test]
fn a_voter_that_does_not_replicate_does_not_count_and_a_lone_restart_without_a_saved_bound_says_so()
{
    let mut cluster = TestCluster::start(3);
    cluster.stop(0);
    submit(
        &cluster,
        &[1, 2],
        &people::submission(1, people::register(1, HA_NOI)),
    );
    let path = cluster.folder.path().join("central-1.toml");
    let config = fs::read_to_string(&path).unwrap();
    fs::write(
        &path,
        format!("{config}[storage]\ndisk_reserve = \"1000000 GiB\""),
    )
    .unwrap();
    cluster.restart(0);
    cluster.run(assert_reported(&cluster, "disk_full", "/readyz", 503));
    cluster.wait_until(0, "the leader reports the voter", |_| {
        let mut others = (1..3).map(|index| cluster.status(index));
        others.any(|it| has(&it, "voter_stalled") && it.survival_now.starts_with("not held"))
    });

    let directory = service(&cluster, 0).stores.directory().to_owned();
    (0..3).for_each(|index| cluster.stop(index));
    fs::write(directory.join("freshness.json"), "damaged").unwrap();
    fs::write(&path, config).unwrap();
    cluster.restart(0);
    cluster.run(assert_reported(
        &cluster,
        "staleness_unknown",
        "/readyz/linearizable-reads",
        503,
    ));
}

#[test]
fn a_voter_that_is_behind_does_not_blame_the_repository() {
    let cluster = TestCluster::start_unformed(3, "[drills]\ncut_links = true\n").formed();
    let folder = cluster.folder.path();
    let settings = Settings {
        key_file: folder.join("backup.key"),
        target: BackupTarget {
            url: folder.join("backups").display().to_string(),
            ..Default::default()
        },
        interval: PATIENCE,
    };
    fs::write(&settings.key_file, "6b".repeat(32)).unwrap();
    fs::create_dir(&settings.target.url).unwrap();
    let runtime = cluster.run(async { tokio::runtime::Handle::current() });
    let [current, behind] = [0, 2].map(|index| {
        let service = service(&cluster, index);
        let replica = Replica {
            cluster: CLUSTER.to_owned(),
            name: format!("voter-{index}"),
            id: NodeId(index as u64 + 1),
            voter: true,
            consensus: service.consensus.clone(),
            stores: service.stores.clone(),
            images: None,
        };
        Agent::new(replica, settings.clone(), Schedule::default(), &runtime)
    });

    eventually("the voter is current", || {
        service(&cluster, 2).consensus.staleness()
    });
    for node in 0..2 {
        cut(&cluster, node, &[3], 600_000).unwrap();
    }
    cut(&cluster, 2, &[1, 2], 600_000).unwrap();
    let first = people::submission(1, people::register(1, HA_NOI));
    submit(&cluster, &[0, 1], &first);
    let request = RunBackupRequest {
        job: 1,
        snapshot: true,
        ..Default::default()
    };
    let backup = eventually("the backup ends", || {
        let response = cluster.run(current.poll(&request));
        response.finished.then_some(response)
    });
    assert_eq!(backup.failure, "");

    let survey = cluster.run(behind.survey(false));
    assert!(
        matches!(survey, Err(BackupError::Unavailable(_))),
        "{survey:?}"
    );
    assert_eq!(behind.status().conflict, None);
    let opened = cluster.run(behind.open_for_probe()).unwrap().unwrap();
    assert!(!opened.is_own);
}

#[test]
fn idle_and_restored_clusters_need_no_confirmation_of_their_time() {
    let cluster = TestCluster::start(1);
    let service = service(&cluster, 0);
    let now = service.clock.now_ms();
    let last_active = async |days_ago: i64, incarnation| {
        let time = Timestamp(now - days_ago * DAY_MS);
        let rewind = service.stores.state.view().unwrap().plan_rewind(time).ok();
        let change = TimeChange {
            time,
            incarnation,
            rewind,
        };
        service.consensus.set_time(change, PATIENCE).await.unwrap();
        service.track_time().await;
        service.stores.state.applied().unwrap().time.get()
    };
    let write = async |made| {
        let request = SubmitRequest {
            idempotency_key: people::key_made(Timestamp(made), 1).into(),
            ..people::submission(1, people::register(1, HA_NOI))
        };
        let result = cluster.centre(0).await.submit(request).await;
        result
            .map(drop)
            .map_err(|status| errors::from_status(&status).unwrap().name)
    };
    cluster.run(async {
        assert!(last_active(2, 1).await >= now, "an idle leader keeps time");

        assert!(last_active(60, 1).await < now);
        assert_eq!(write(now).await.unwrap_err(), "TIME_UNCONFIRMED");
        assert_reported(&cluster, "time_unconfirmed", "/readyz/writes", 503).await;

        // State from another incarnation needs only a client that agrees with the clock.
        let then = last_active(60, 0).await;
        assert_eq!(write(then).await.unwrap_err(), "TIME_UNCONFIRMED");
        write(now).await.unwrap();
    });
}

#[test]
fn the_manual_lists_every_condition() {
    macro_rules! lines {
        ($($check:ident $name:literal $blocks:ident $weight:ident $area:ident $page:literal $summary:literal;)+) => {
            [$({
                let columns = [stringify!($blocks), stringify!($weight), stringify!($area)];
                let columns = columns.join(" | ").replace("AtVoter", "by role").to_lowercase();
                format!("| [`{}`](../{}) | {columns} | {} |", $name, $page, $summary)
            }),+]
        };
    }
    let manual = include_str!("../../../../docs/operate/operations.md").lines();
    let listed = Vec::from_iter(manual.filter(|it| it.starts_with("| [`")));
    assert_eq!(listed, banyan_wire::health_conditions!(lines));
}

#[test]
fn a_requested_run_that_a_move_cuts_short_does_not_make_its_node_unhealthy() {
    let cluster = TestCluster::start(3);
    cluster.lead(1);
    let day = Duration::from_hours(24);
    let job = Job::new(
        "endless",
        Placement::Leader,
        day,
        || (),
        |(), _| {
            Box::pin(async {
                tokio::time::sleep(Duration::from_millis(10)).await;
                Ok(Outcome::More)
            })
        },
    );
    let driver = cluster.runtime.spawn(service(&cluster, 0).run_job(job));
    let client = ClusterJobsClient::new(cluster.run(cluster.channel(0, cluster.pki.operator())));
    let wait_for = |what, holds: fn(&banyan_wire::v1::Job) -> bool| {
        eventually(what, || {
            let listed = cluster.run(client.clone().list_jobs(ListJobsRequest {}));
            let mut jobs = listed.unwrap().into_inner().jobs.into_iter();
            jobs.find(|it| it.name == "endless").filter(holds)
        })
    };
    let assert_healthy = || {
        let operator = format!("banyan://{CLUSTER}/operator/operator@central");
        let leaf = Leaf::new(&[&operator], Signer::Operator);
        let scrape = cluster.run(get_tls(&cluster, Some(leaf), "/metrics"));
        let mut gauges = scrape.lines();
        let gauge =
            gauges.find(|it| it.starts_with("banyan_job_failing{") && it.contains("endless"));
        assert!(gauge.unwrap().ends_with(" 0"), "{gauge:?}");
        let conditions = format!("{:?}", cluster.status(0).conditions);
        assert!(!conditions.contains("endless"), "{conditions}");
    };

    wait_for("the job is active", |it| it.active);
    let request = RunJobRequest {
        name: "endless".into(),
        ..Default::default()
    };
    cluster.run(client.clone().run_job(request)).unwrap();
    cluster.lead(2);
    let ended = wait_for("the run ends", |it| it.served_request == 1);
    assert!(ended.failing && !ended.active, "{ended:?}");
    assert_healthy();

    cluster.lead(1);
    wait_for("the job is back", |it| it.active && !it.failing);
    assert_healthy();
    driver.abort();
}
