//! The central access log: queries, refusals, pruning, retention and verification.

use std::fs;
use std::time::{Duration, Instant};

use banyan_domain::Timestamp;
use banyan_storage::{FirstStart, Identity, StoreOptions, Stores, TimeChange};
use banyan_wire::errors::{self, Code};
use banyan_wire::internal_v1::{ShipRequest, StoredAccess};
use banyan_wire::v1::access_log_client::AccessLogClient;
use banyan_wire::v1::{
    ListAccessRequest, ListAccessResponse, ListAuditRequest, VerifyAccessRequest,
};
use prost::Message as _;

use crate::certificates::{CLUSTER, Leaf, Signer};
use crate::cluster::{PATIENCE, TestCluster};
use crate::many::{accepted_pins, asking};
use crate::people::{self, HA_NOI};

const AUDITOR: &str = "auditor@central/auditor";
const CITIZEN: &str = "citizen-1/citizen";

#[track_caller]
fn wait(mut holds: impl FnMut() -> bool) {
    let begun = Instant::now();
    while !holds() {
        assert!(begun.elapsed() < 3 * PATIENCE, "the condition never held");
        std::thread::sleep(Duration::from_millis(100));
    }
}

fn stores(cluster: &TestCluster, node: usize) -> &Stores {
    cluster.nodes[node].as_ref().unwrap().stores()
}

fn client(cluster: &TestCluster, who: &str) -> AccessLogClient<tonic::transport::Channel> {
    let leaf = Leaf::new(
        &[&format!("banyan://{CLUSTER}/client/{who}/-")],
        Signer::Client,
    );
    AccessLogClient::new(cluster.run(cluster.channel(0, cluster.pki.identity(&leaf))))
}

/// All pages of a list.
fn list(
    cluster: &TestCluster,
    who: &str,
    mut request: ListAccessRequest,
) -> Result<ListAccessResponse, Code> {
    let (mut client, mut records) = (client(cluster, who), Vec::new());
    loop {
        let page = cluster.run(client.list_access(request.clone()));
        let page = page
            .map_err(|it| errors::from_status(&it).unwrap().known_code().unwrap())?
            .into_inner();
        records.extend(page.records);
        if page.cursor.is_empty() {
            return Ok(ListAccessResponse { records, ..page });
        }
        request.cursor = page.cursor;
    }
}

fn by(principal: &str) -> ListAccessRequest {
    ListAccessRequest {
        principal: principal.into(),
        ..Default::default()
    }
}

/// The violations in the first node's copy. On a leader, this also anchors.
fn verify(cluster: &TestCluster) -> Vec<String> {
    let (mut client, mut found, mut cursor) = (client(cluster, AUDITOR), Vec::new(), String::new());
    loop {
        let page = cluster
            .run(client.verify_access(VerifyAccessRequest {
                cursor,
                local: true,
            }))
            .unwrap()
            .into_inner();
        found.extend(
            page.violations
                .iter()
                .map(|it| format!("{} {}-{}", it.problem, it.first, it.last)),
        );
        cursor = page.cursor;
        if cursor.is_empty() {
            return found;
        }
    }
}

fn append(cluster: &TestCluster, node: usize, record: &StoredAccess) -> bool {
    stores(cluster, node)
        .journal
        .append_access(record.encode_to_vec())
        .wait()
        .is_ok()
}

fn police(time_ms: i64) -> StoredAccess {
    StoredAccess {
        time_ms,
        principal: "officer".into(),
        organisation: "police".into(),
        person_ids: vec![1, 2],
        ..Default::default()
    }
}

fn wait_shipped(cluster: &TestCluster, from: usize, to: usize) {
    let journal = &stores(cluster, from).journal;
    let id = journal.chain().unwrap().unwrap();
    wait(|| stores(cluster, to).access.heads().unwrap().of(id).next == journal.sequences().end);
}

#[test]
fn auditors_see_everything_and_citizens_the_disclosed_reads_of_their_own_record() {
    let cluster = TestCluster::start(1);
    let mut centre = cluster.run(cluster.centre(0));
    let pins = cluster.run(accepted_pins(
        &mut centre,
        1,
        (1..=3).map(|it| people::birth(it, HA_NOI)),
    ));
    cluster.run(centre.get_persons(asking(&pins))).unwrap();
    for (time, hidden_until_ms) in [
        (1_000, 0),
        (2_000, 9_000),
        (2_000, i64::MAX),
        (2_001, 0),
        (5_000, 0),
    ] {
        append(
            &cluster,
            0,
            &StoredAccess {
                hidden_until_ms,
                ..police(time)
            },
        );
    }
    let about = |pin: &str| ListAccessRequest {
        pin: pin.into(),
        limit: 1,
        ..Default::default()
    };
    for pin in [&pins[1], "001099000000"] {
        assert_eq!(
            list(&cluster, CITIZEN, about(pin)),
            Err(Code::NotAuthorised)
        );
    }
    let mut planner = client(&cluster, "nosy/planner");
    for _ in 0..305 {
        cluster.run(planner.list_access(by(""))).unwrap_err();
    }
    wait(|| list(&cluster, AUDITOR, by("nosy")).unwrap().records.len() == 300);
    wait_shipped(&cluster, 0, 0);
    assert_eq!(
        list(&cluster, AUDITOR, by("nosy")).unwrap().records.len(),
        300
    );
    let refused = list(&cluster, AUDITOR, by("citizen-1"))
        .unwrap()
        .records
        .remove(1);
    assert_eq!(
        (&*refused.outcome, &refused.pins[..]),
        (Code::NotAuthorised.label(), &pins[1..2])
    );

    let times = |who, request| {
        Vec::from_iter(
            list(&cluster, who, request)
                .unwrap()
                .records
                .iter()
                .map(|it| it.time_ms),
        )
    };
    assert_eq!(
        times(AUDITOR, about(&pins[0]))[1..],
        [5_000, 2_001, 2_000, 2_000, 1_000]
    );
    assert_eq!(times(CITIZEN, about(""))[1..], [5_000, 2_001, 2_000, 1_000]);
    let organisation = ListAccessRequest {
        organisation: "police".into(),
        since_ms: 1_001,
        until_ms: 2_000,
        ..about("")
    };
    assert_eq!(times(AUDITOR, organisation), [2_000, 2_000]);
    let own = list(&cluster, CITIZEN, about(&pins[0]))
        .unwrap()
        .records
        .remove(0);
    assert_eq!(
        [own.principal, own.purpose, own.site, own.pins.concat()],
        ["centre@central", "counter", "central", ""]
    );

    let mut auditor = client(&cluster, AUDITOR);
    let mut audit = |request| {
        cluster
            .run(auditor.list_audit(request))
            .unwrap()
            .into_inner()
    };
    let first = audit(ListAuditRequest {
        limit: 2,
        ..Default::default()
    });
    let rest = audit(ListAuditRequest {
        cursor: first.cursor,
        ..Default::default()
    })
    .records;
    assert!(
        first
            .records
            .iter()
            .chain(&rest)
            .rev()
            .map(|it| &it.pin)
            .eq(&pins)
    );
    let time = rest[0].time_ms;
    assert_eq!(
        audit(ListAuditRequest {
            pin: pins[0].clone(),
            since_ms: time,
            until_ms: time,
            ..Default::default()
        })
        .records,
        rest
    );
    assert_eq!(
        audit(ListAuditRequest {
            until_ms: time - 1,
            ..Default::default()
        })
        .records,
        []
    );
}

#[test]
fn a_time_range_finds_every_command_after_the_time_was_set_back() {
    let cluster = TestCluster::start(1);
    let service = cluster.nodes[0].as_ref().unwrap().service().unwrap();
    let now = service.clock.now_ms();
    for (number, hours_ahead) in [(1, 0), (2, 2), (3, 1), (4, 3)] {
        let time = Timestamp(now + hours_ahead * 3_600_000);
        let rewind = service.stores.state.view().unwrap().plan_rewind(time).ok();
        let change = TimeChange {
            time,
            incarnation: service.consensus.incarnation(),
            rewind: rewind.filter(|_| number == 3),
        };
        cluster.run(async {
            service.consensus.set_time(change, PATIENCE).await.unwrap();
            let request = people::submission(number, people::register(number, HA_NOI));
            cluster.centre(0).await.submit(request).await.unwrap();
        });
    }
    let mut auditor = client(&cluster, AUDITOR);
    let mut times_at = |time| {
        let request = ListAuditRequest {
            since_ms: time,
            until_ms: time,
            ..Default::default()
        };
        let page = cluster.run(auditor.list_audit(request)).unwrap();
        Vec::from_iter(page.get_ref().records.iter().map(|it| it.time_ms))
    };
    let all = times_at(0);
    assert!(all.len() == 4 && all[1] < all[2], "{all:?}");
    for time in all {
        assert_eq!(times_at(time), [time]);
    }
}

#[test]
fn a_full_journal_drains_after_a_partition_and_a_voter_refills_its_store() {
    let mut cluster =
        TestCluster::start_unformed(4, "[storage]\njournal_max = \"64 MiB\"").formed();
    let province = cluster.nodes[3].as_ref().unwrap();
    province.links().unwrap().cut(1..=3, 1..=3);
    let now = province.service().unwrap().clock.now_ms();
    let query = StoredAccess {
        method: "QueryPerson".into(),
        area: "x".repeat(1_000_000),
        ..police(now)
    };
    for asked in [0, 1] {
        append(
            &cluster,
            3,
            &StoredAccess {
                outcome: "BNY-0210".into(),
                asked,
                ..query.clone()
            },
        );
    }
    while append(&cluster, 3, &query) {}
    let journal = &province.stores().journal;
    assert!(journal.is_refusing());
    let unreported = || {
        list(&cluster, AUDITOR, by("nobody"))
            .map(|it| Vec::from_iter(it.unreported.into_iter().map(|it| it.province)))
    };
    wait(|| unreported() == Ok(vec!["40".into()]));
    assert_eq!(journal.sequences(), 1..68);

    let forged = ShipRequest {
        journal: Vec::from_iter(journal.segment(1).unwrap()),
        ..Default::default()
    };
    let leader = cluster.nodes[cluster.leader()]
        .as_ref()
        .unwrap()
        .service()
        .unwrap();
    let refusal = cluster
        .run(leader.receive_access(banyan_domain::NodeId(2), forged))
        .unwrap_err();
    assert!(refusal.contains("not from its journal"), "{refusal}");

    province.links().unwrap().cut([], []);
    wait(|| unreported() == Ok(vec![]) && !journal.is_refusing() && journal.sequences().start > 50);
    let day = ((now + 7 * 3_600_000) / 86_400_000) as u32;
    wait(|| {
        let _ =
            cluster.run(client(&cluster, AUDITOR).verify_access(VerifyAccessRequest::default()));
        let usage = province
            .stores()
            .state
            .view()
            .unwrap()
            .query_usage(day, "police")
            .unwrap();
        (usage[0].answered, usage[0].misses) == (65, 1)
    });

    cluster.stop(0);
    fs::remove_dir_all(cluster.folder.path().join("data/central-1/access")).unwrap();
    cluster.restart(0);
    wait_shipped(&cluster, 3, 0);
    assert_eq!(verify(&cluster), [""; 0]);
}

#[test]
fn verification_finds_rewritten_and_lost_records_and_shipping_continues_after_a_loss() {
    let mut cluster = TestCluster::start(1);
    for time in 1..=3 {
        append(&cluster, 0, &police(time));
    }
    wait_shipped(&cluster, 0, 0);
    assert_eq!(verify(&cluster), [""; 0]);
    let applied = stores(&cluster, 0).state.applied();
    verify(&cluster);
    assert_eq!(
        stores(&cluster, 0).state.applied(),
        applied,
        "nothing new to anchor"
    );
    let mut segment = stores(&cluster, 0).journal.segment(1).unwrap().unwrap();
    stores(&cluster, 0).journal.prune(&segment.end()).unwrap();

    segment.records[1] = police(7).encode_to_vec().into();
    let rewritten = segment.start().extend(segment.records);
    for (content, violation) in [(vec![rewritten], "changed 1-3"), (vec![], "missing 1-3")] {
        cluster.stop(0);
        let data = cluster.folder.path().join("data/central-1");
        fs::remove_dir_all(data.join("access")).unwrap();
        let identity = Identity {
            cluster: CLUSTER.into(),
            node: 1,
        };
        let config = cluster.folder.path().join("central-1.toml");
        let config = banyan_node::config::NodeConfig::load(&config)
            .unwrap()
            .config;
        Stores::open(
            &data,
            &identity,
            FirstStart::Refused,
            &StoreOptions {
                master_key: config.master_key(),
                ..StoreOptions::default()
            },
        )
        .unwrap()
        .access
        .append(content)
        .unwrap();
        cluster.restart(0);
        cluster.leader();
        assert_eq!(verify(&cluster), [violation]);
    }
    append(&cluster, 0, &police(4));
    wait_shipped(&cluster, 0, 0);
    assert_eq!(verify(&cluster), ["missing 1-3"]);
    let anchors = stores(&cluster, 0)
        .state
        .view()
        .unwrap()
        .access_anchors()
        .unwrap();
    assert!(anchors.0.values().map(|it| it.next).eq([5]));
}

#[test]
fn old_records_move_to_the_object_store_and_are_still_listed_and_verified() {
    let (images, sites) = crate::cards::image_store();
    let config = format!("{images}[access_log]\narchive_after = '1s'");
    let cluster = TestCluster::start_unformed(3, &config).formed();
    for time in 1..=2 {
        append(&cluster, 0, &police(time));
        (0..3).for_each(|voter| wait_shipped(&cluster, 0, voter));
    }
    let id = stores(&cluster, 0).journal.chain().unwrap().unwrap();
    let stored = |voter| {
        stores(&cluster, voter)
            .access
            .segment(id, 2)
            .unwrap()
            .unwrap()
    };
    wait(|| {
        let _ =
            cluster.run(client(&cluster, AUDITOR).verify_access(VerifyAccessRequest::default()));
        (0..3).all(|voter| stored(voter).is_archived())
    });
    assert_eq!(
        list(&cluster, AUDITOR, by("officer"))
            .unwrap()
            .records
            .len(),
        2
    );
    assert_eq!(verify(&cluster), [""; 0]);

    for site in &sites {
        for voter in 0..3 {
            fs::write(site.path().join(stored(voter).object_name()), "changed").unwrap();
        }
    }
    assert_eq!(verify(&cluster), [format!("changed {}-2", stored(0).first)]);
    assert_eq!(
        list(&cluster, AUDITOR, by("officer")),
        Err(Code::AccessLogUnavailable)
    );
}

#[test]
fn a_journal_that_was_rolled_back_continues_as_a_new_chain() {
    let cluster = TestCluster::start(1);
    let Stores {
        journal, access, ..
    } = stores(&cluster, 0);
    append(&cluster, 0, &police(1));
    wait_shipped(&cluster, 0, 0);
    let head = journal.segment(1).unwrap().unwrap().end();
    journal.prune(&head).unwrap();
    let forgotten = head.extend(vec![police(2).encode_to_vec().into()]);
    access.append(vec![forgotten]).unwrap();
    append(&cluster, 0, &police(3));
    wait(|| {
        list(&cluster, AUDITOR, by("officer"))
            .unwrap()
            .records
            .iter()
            .map(|it| it.time_ms)
            .eq([3, 2, 1])
    });
    assert_eq!(verify(&cluster), [""; 0]);
}
