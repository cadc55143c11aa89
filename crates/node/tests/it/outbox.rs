//! Who may queue, see and change an item, and what the leader believes of a node that vouches.

use banyan_domain::outbox::Queued;
use banyan_domain::{Actor, AreaCode, Envelope, NodeId, Principal, Role, Timestamp};
use banyan_service::pipeline::clock::{Clock as _, SystemClock};
use banyan_wire::command::{command_from_wire, envelope_to_wire, fingerprint, key_from_wire};
use banyan_wire::errors::{self, Code};
use banyan_wire::internal_v1::vouching_client::VouchingClient;
use banyan_wire::internal_v1::{VouchRequest, VouchedItem};
use banyan_wire::v1::{self, OutboxReason, OutboxState};
use rustls_pki_types::{CertificateDer, pem::PemObject as _};
use serde_json::{Value, json};

use super::api::{AUDITOR, Api, CENTRE, WARD, data, day, eventually, ha_noi, name, vinh, with};
use super::certificates::crl;
use super::forwarding::from_the_province;
use super::people::{self, HA_NOI, NGHE_AN};
use super::roles::leaf;

const LEARNER: usize = 3;
const COLLEAGUE: &str = "lan/registrar/16681";
const NEIGHBOUR: &str = "hoa/registrar/16663";
const PROVINCE: &str = "tinh/registrar/40";
const STRANGER: &str = "thu/registrar/01";

fn at_office(api: &Api, who: &str, path: &str, body: &Value) -> Value {
    api.call(LEARNER, who, &format!("POST /api/v1{path}"), body)
        .1
}

fn is_cut_off(api: &Api, node: usize) -> bool {
    let node = api.cluster.nodes[node].as_ref().unwrap();
    node.service().unwrap().is_cut_off()
}

/// Cuts or heals the learner's links at both ends, so that the cut survives its restart.
fn set_cut(api: &Api, cut: bool) {
    let position = api.cluster.status(0).applied_index;
    let caught_up = || {
        api.cluster.wait_until(LEARNER, "it has caught up", |it| {
            it.applied_index >= position
        })
    };
    if cut {
        caught_up();
    }
    for (at, node) in api.cluster.nodes.iter().flatten().enumerate() {
        let others = if at == LEARNER { 1..=3 } else { 4..=4 }.filter(|_| cut);
        node.links().unwrap().cut(others.clone(), others);
    }
    eventually("the node notices", || {
        (is_cut_off(api, LEARNER) == cut).then_some(())
    });
    caught_up();
}

fn queueing(api: &Api, kind: &str, content: Value) -> Value {
    with(
        api.submission(kind, content),
        json!({"queue": true, "idempotency_key": api.key()}),
    )
}

fn birth(given: &str, place: &Value) -> Value {
    json!({"name": name(given), "birth_date": day(-3), "sex": "male", "nationalities": ["VN"],
        "birth_registration_place": place})
}

fn death(pin: &str) -> Value {
    json!({"pin": pin, "death": {"kind": "deceased", "date": day(0), "place": vinh()}})
}

/// Returns a request that names the new item.
fn queue(api: &Api, kind: &str, content: Value) -> Value {
    let response = at_office(api, WARD, "/commands", &queueing(api, kind, content));
    assert_eq!(response["outcome"], "queued", "{response}");
    json!({"tracking": response["item"]["tracking"]})
}

fn reaches(api: &Api, item: &Value, state: &str) -> Value {
    eventually(state, || {
        Some(at_office(api, PROVINCE, "/outbox/get", item)["item"].take())
            .filter(|it| it["state"] == state)
    })
}

#[track_caller]
fn assert_refused(response: &Value, code: Code) {
    assert_eq!(response["code"], code.label(), "{response}");
}

#[test]
fn a_cut_off_node_queues_only_valid_commands_of_its_registrars_even_after_a_restart() {
    let mut api = Api::start(4, "");
    let child = |api: &Api, given| queueing(api, "register_birth", birth(given, &vinh()));
    let direct = child(&api, "An");
    let pin = eventually("a connected node submits", || {
        at_office(&api, WARD, "/commands", &direct)["pin"]
            .as_str()
            .map(String::from)
    });
    set_cut(&api, true);
    api.cluster.stop(LEARNER);
    api.cluster.restart(LEARNER);
    let submit = |who, body: &Value| at_office(&api, who, "/commands", body);
    let request = child(&api, "Bình");
    let first = submit(WARD, &request);
    assert_eq!(first["item"]["state"], "waiting", "{first}");
    eventually("it notices", || is_cut_off(&api, LEARNER).then_some(()));
    assert!(!is_cut_off(&api, 0));
    assert_eq!(submit(WARD, &request), first);
    assert_eq!(submit(WARD, &direct)["pin"], pin);

    let same_key = json!({"idempotency_key": request["idempotency_key"]});
    let person = json!({"data": data("Em", "1980-01-01", "male", &vinh())});
    for (who, body, code) in [
        (
            WARD,
            with(child(&api, "Cường"), same_key),
            Code::IdempotencyKeyReused,
        ),
        (COLLEAGUE, request.clone(), Code::NotQueueable),
        (
            COLLEAGUE,
            with(request.clone(), json!({"dry_run": true})),
            Code::NotQueueable,
        ),
        (CENTRE, child(&api, "Dũng"), Code::NotQueueable),
        (
            STRANGER,
            queueing(&api, "register_birth", birth("Dũng", &ha_noi())),
            Code::NotQueueable,
        ),
        (NEIGHBOUR, child(&api, "Dũng"), Code::NotAuthorised),
        (
            WARD,
            queueing(&api, "register_person", person),
            Code::NotQueueable,
        ),
        (
            WARD,
            queueing(&api, "record_death", death("040080999999")),
            Code::PersonNotFound,
        ),
    ] {
        assert_refused(&submit(who, &body), code);
    }
    let dry = submit(WARD, &with(child(&api, "Giang"), json!({"dry_run": true})));
    assert_eq!(dry["version"], 1, "{dry}");
    let batch = api.post(
        WARD,
        "/commands/batch",
        &json!({"submissions": [child(&api, "Hải")]}),
    );
    assert!(
        batch.1.to_string().contains(Code::NotQueueable.label()),
        "{batch:?}"
    );
    assert_eq!(
        at_office(&api, CENTRE, "/outbox/list", &json!({}))["waiting"],
        1
    );

    let namesake = submit(WARD, &child(&api, "An"));
    assert_eq!(namesake["item"]["candidates"][0]["pin"], pin, "{namesake}");

    set_cut(&api, false);
    let item = reaches(
        &api,
        &json!({"tracking": first["item"]["tracking"]}),
        "accepted",
    );
    assert_eq!(submit(WARD, &request)["pin"], item["accepted"]["pin"]);
    // Showing a match after intake is not the officer's decision that it is another child.
    let namesake = json!({"tracking": namesake["item"]["tracking"]});
    let held = reaches(&api, &namesake, "needs_review");
    assert_eq!(held["reason"], "probable_duplicate");
}

#[test]
fn an_item_is_shown_and_changed_only_in_its_area() {
    let api = Api::start(4, "");
    let pin = api.person(data("Khang", "1940-01-01", "male", &vinh()));
    set_cut(&api, true);
    let item = queue(&api, "record_death", death(&pin));
    let withdrawal = with(item.clone(), json!({"reason": "Mistake"}));
    for who in [WARD, COLLEAGUE, PROVINCE, CENTRE] {
        let page = at_office(&api, who, "/outbox/list", &json!({}));
        assert_eq!(page["items"][0]["person_name"], "Tạ Đình Khang", "{page}");
    }
    for who in [NEIGHBOUR, STRANGER] {
        let page = at_office(&api, who, "/outbox/list", &json!({}));
        assert_eq!(json!([page["items"], page["waiting"]]), json!([[], 0]));
        assert_refused(
            &at_office(&api, who, "/outbox/get", &item),
            Code::NotAuthorised,
        );
    }
    for who in [NEIGHBOUR, STRANGER, CENTRE, AUDITOR] {
        for (path, body) in [("/outbox/retry", &item), ("/outbox/withdraw", &withdrawal)] {
            assert_refused(&at_office(&api, who, path, body), Code::NotAuthorised);
        }
    }
    let mistake = with(
        queue(&api, "register_birth", birth("An", &vinh())),
        json!({"reason": "Mistake"}),
    );
    let withdrawn = at_office(&api, COLLEAGUE, "/outbox/withdraw", &mistake);
    assert_eq!(withdrawn["item"]["reviewed_by"], "lan", "{withdrawn}");
    let slip = json!({"tracking": mistake["tracking"], "slip": true});
    assert_refused(
        &at_office(&api, WARD, "/outbox/get", &slip),
        Code::OutboxItemState,
    );
    assert_refused(
        &at_office(&api, AUDITOR, "/outbox/get", &item),
        Code::NotAuthorised,
    );

    set_cut(&api, false);
    reaches(&api, &item, "accepted");
    assert_eq!(
        api.ok(WARD, "/outbox/get", &item)["item"]["node"],
        "nghe-an-1"
    );
    assert_refused(
        &api.post(NEIGHBOUR, "/outbox/get", &item).1,
        Code::NotAuthorised,
    );
    for node in [0, LEARNER] {
        let shown = api.cluster.run(async {
            let mut operator = api.cluster.registry(node, api.cluster.pki.operator()).await;
            let request = v1::GetOutboxItemRequest {
                tracking: item["tracking"].as_str().unwrap().into(),
                slip: false,
            };
            operator
                .get_outbox_item(request)
                .await
                .unwrap()
                .into_inner()
                .item
                .unwrap()
        });
        assert_eq!(shown.state(), OutboxState::Accepted);
        assert!(shown.person_name.is_empty() && shown.outcome.is_none() && shown.command.is_none());
    }
    eventually("the reads are logged for the person", || {
        let log = json!(api.pages(AUDITOR, "/access/list", json!({"pin": pin}))).to_string();
        ["DryRun", "ListOutbox", "GetOutboxItem"]
            .iter()
            .all(|it| log.contains(it))
            .then_some(())
    });
}

fn set_officer(api: &Api, id: &str, area: &str, suspended: bool) {
    api.entry(
        CENTRE,
        0,
        json!({"id": "ubnd", "organisation": {"title": "UBND"}}),
    );
    let officer = json!({"organisation": "ubnd", "role": "registrar", "area": area, "subject": id});
    let entry = json!({"id": id, "officer": officer, "suspended": suspended});
    assert_eq!(api.entry(CENTRE, 0, entry).0, 200);
}

#[test]
fn a_suspended_officers_items_become_tasks_and_the_quota_delays_only_births() {
    let api = Api::start(4, "[registrars]\nnumbers_per_day = 1\n");
    let pin = api.person(data("Khang", "1940-01-01", "male", &vinh()));
    set_cut(&api, true);
    let [first, second] =
        ["An", "Cường"].map(|it| queue(&api, "register_birth", birth(it, &vinh())));
    let last = queue(&api, "record_death", death(&pin));
    set_officer(&api, "vinh", "16681", true);
    set_cut(&api, false);
    assert_eq!(
        reaches(&api, &last, "needs_review")["reason"],
        "officer_suspended"
    );

    let tasks = |area, search: &str, cursor: &str| {
        let request = v1::ListWorkRequest {
            queue: v1::WorkQueue::Outbox.into(),
            count: vec![v1::WorkQueue::Outbox.into()],
            search: search.into(),
            cursor: cursor.into(),
            limit: 2,
            ..Default::default()
        };
        let page = api.cluster.run(async {
            let mut office = api
                .cluster
                .registry(LEARNER, api.cluster.pki.registrar("lan", area))
                .await;
            office.list_work(request).await.unwrap().into_inner()
        });
        (page.items.len(), page.counts[0].items, page.cursor)
    };
    for search in ["", "ta dinh"] {
        let (listed, counted, cursor) = tasks("16681", search, "");
        assert_eq!((listed, counted), (2, 3));
        assert_eq!(tasks("16681", search, &cursor), (1, 3, String::new()));
    }
    assert_eq!(tasks("40", "khang", "").0, 1);
    assert_eq!(tasks("16663", "", ""), (0, 0, String::new()));

    assert_refused(
        &at_office(&api, WARD, "/outbox/retry", &first),
        Code::Suspended,
    );
    for item in [&first, &second, &last] {
        let retried = at_office(&api, COLLEAGUE, "/outbox/retry", item);
        assert_eq!(retried["item"]["attempt"], 2, "{retried}");
    }
    reaches(&api, &last, "accepted");
    assert_eq!(reaches(&api, &first, "accepted")["officer"], "vinh");
    assert_eq!(reaches(&api, &second, "waiting")["reason"], "quota");
}

#[test]
fn a_leader_that_lost_its_quorum_queues_and_later_delivers() {
    let api = Api::start(3, "");
    let links = |at: usize| api.cluster.nodes[at].as_ref().unwrap().links().unwrap();
    // An open stream survives a cut at only one end.
    links(0).cut([2, 3], [2, 3]);
    (1..3).for_each(|at| links(at).cut([1], [1]));
    let request = queueing(&api, "register_birth", birth("An", &vinh()));
    let (status, queued) = api.post(WARD, "/commands", &request);
    assert_eq!(status, 202, "{queued}");
    (0..3).for_each(|at| links(at).cut([], []));
    eventually("it is accepted", || {
        (api.post(WARD, "/commands", &request).0 == 200).then_some(())
    });
    api.cluster
        .wait_until(0, "there is one record", |it| it.persons == 1);
}

#[test]
fn a_write_whose_outcome_was_unknown_cannot_be_withdrawn_once_it_is_queued() {
    let api = Api::start(4, "");
    let cluster = &api.cluster;
    set_cut(&api, false);
    let voters = || {
        cluster.nodes[..LEARNER]
            .iter()
            .flatten()
            .map(|it| it.links().unwrap())
    };
    // The learner's calls leave, and it cannot tell how far they got.
    voters().for_each(|it| it.cut([4], [4]));
    eventually("the node notices", || {
        is_cut_off(&api, LEARNER).then_some(())
    });
    let item = cluster.run(async {
        let mut office = cluster
            .registry(LEARNER, cluster.pki.registrar("tinh", NGHE_AN))
            .await;
        let mut request = people::submission(1, people::birth(1, NGHE_AN));
        let mut direct = tonic::Request::new(request.clone());
        direct.set_timeout(std::time::Duration::from_secs(2));
        office.submit(direct).await.unwrap_err();
        request.queue = true;
        office
            .submit(request)
            .await
            .unwrap()
            .into_inner()
            .queued
            .unwrap()
    });
    let withdrawal = json!({"tracking": item.tracking, "reason": "Mistake"});
    assert_refused(
        &at_office(&api, PROVINCE, "/outbox/withdraw", &withdrawal),
        Code::OutboxItemState,
    );
}

/// The three cases share a cut, because a node takes nine seconds to notice one.
#[test]
fn items_that_are_undone_entered_twice_or_of_a_transferred_officer_need_review() {
    let mut api = Api::start(4, "");
    set_cut(&api, true);
    let undone = queue(&api, "register_birth", birth("Bình", &vinh()));

    let request = queueing(&api, "register_birth", birth("An", &vinh()));
    let twice =
        json!({"tracking": at_office(&api, WARD, "/commands", &request)["item"]["tracking"]});
    let earlier = api.ok(
        COLLEAGUE,
        "/commands",
        &json!({"command": request["command"]}),
    );
    let item = queue(&api, "register_birth", birth("Cường", &vinh()));

    let request = queueing(&api, "register_birth", birth("Dũng", &vinh()));
    let transferred = at_office(&api, COLLEAGUE, "/commands", &request);
    assert_eq!(transferred["outcome"], "queued", "{transferred}");
    let transferred = json!({"tracking": transferred["item"]["tracking"]});
    set_officer(&api, "lan", "16690", false);

    // What a restore to an earlier time leaves behind.
    let store = api.cluster.nodes[LEARNER]
        .as_ref()
        .unwrap()
        .stores()
        .outbox();
    let mut stored = store.get(1).unwrap().unwrap();
    let lost = v1::Accepted {
        pin: "040226000001".into(),
        ..Default::default()
    };
    stored.outcome.get_or_insert_default().result = Some(v1::outcome::Result::Accepted(lost));
    stored.set_state(OutboxState::Accepted);
    store.write(&[stored], &[]).unwrap();
    api.cluster.stop(LEARNER);
    api.cluster.restart(LEARNER);
    assert!(reaches(&api, &undone, "waiting")["accepted"].is_null());
    set_cut(&api, false);

    assert_eq!(reaches(&api, &undone, "needs_review")["reason"], "undone");
    at_office(&api, WARD, "/outbox/retry", &undone);
    let accepted = reaches(&api, &undone, "accepted");
    assert_eq!(accepted["discarded_pins"], json!(["040226000001"]));
    assert_eq!(
        reaches(&api, &transferred, "needs_review")["reason"],
        "officer_suspended"
    );
    assert_eq!(
        reaches(&api, &twice, "needs_review")["candidates"][0]["pin"],
        earlier["pin"]
    );

    // An accepted item shows a later void.
    let before = reaches(&api, &item, "accepted")["accepted"].take();
    let void = json!({"pin": before["pin"], "reason": "Test"});
    api.accepts(WARD, "request_void", void.clone());
    api.accepts(CENTRE, "confirm_void", void);
    eventually("a finding reports the void", || {
        let findings = reaches(&api, &item, "accepted")["accepted"]["findings"].to_string();
        findings.to_lowercase().contains("void").then_some(())
    });
}

fn registrar(principal: &str, area: &str) -> Actor {
    Actor {
        principal: Principal::new(principal).unwrap(),
        role: Role::Registrar {
            area: AreaCode::parse(area).unwrap(),
        },
        admitted_by: NodeId(1),
        authentication: None,
    }
}

/// An item as an outbox would send it. An empty `pem` stands for a token.
fn vouched(
    number: u64,
    actor: Actor,
    pem: &str,
    command: &v1::Command,
    edit: fn(&mut Queued),
) -> VouchedItem {
    let (head, parsed) = command_from_wire(command).unwrap();
    let envelope = Envelope {
        actor,
        key: key_from_wire(&people::key(number)).unwrap(),
        fingerprint: fingerprint(command),
        salt: 0,
        head,
        command: parsed,
    };
    let now = SystemClock.now_ms();
    let mut queued = Queued::first(&envelope, Timestamp(now));
    edit(&mut queued);
    let chain = CertificateDer::pem_slice_iter(pem.as_bytes()).flat_map(|it| it.unwrap().to_vec());
    VouchedItem {
        envelope: Some(envelope_to_wire(&queued.wrap(envelope))),
        certificate: chain.collect(),
        shown_ms: now,
    }
}

#[test]
fn a_node_vouches_only_for_its_own_registrars_in_good_standing() {
    use OutboxReason::{OfficerSuspended, Refused, Unspecified as Accepted};
    let api = Api::start(4, "");
    let cluster = &api.cluster;
    let pem = |who| cluster.pki.leaf(&leaf(&format!("client/{who}"))).0;
    let [own, revoked, foreign, centre] = [PROVINCE, "mat/registrar/40", STRANGER, CENTRE].map(pem);
    let expired = cluster
        .pki
        .leaf(&leaf("client/cu/registrar/40").expired())
        .0;
    for voter in 0..LEARNER {
        cluster
            .install(voter, "crl.pem", &crl(&cluster.pki.client, &revoked))
            .unwrap();
    }
    set_officer(&api, "token", NGHE_AN, false);
    set_officer(&api, "moved", HA_NOI, false);
    let born = |actor, pem: &str, province| {
        let number = api.number();
        vouched(number, actor, pem, &people::birth(number, province), |_| {})
    };
    let ours = |principal| registrar(principal, NGHE_AN);
    let of_stranger = |it: &mut Queued| (it.attempt, it.officer) = (2, registrar("thu", HA_NOI));
    let mut expired_since = born(ours("cu"), &expired, NGHE_AN);
    expired_since.shown_ms -= 36 * 3_600_000;
    let (items, expected): (Vec<_>, Vec<_>) = [
        (born(ours("tinh"), &own, NGHE_AN), Accepted),
        (born(registrar("thu", HA_NOI), &foreign, HA_NOI), Refused),
        (born(registrar("moved", HA_NOI), "", HA_NOI), Refused),
        (
            born(
                Actor {
                    role: Role::Centre,
                    ..ours("centre")
                },
                &centre,
                NGHE_AN,
            ),
            Refused,
        ),
        (born(ours("thu"), &foreign, NGHE_AN), Refused),
        (born(ours("other"), &own, NGHE_AN), Refused),
        (born(ours("tinh"), "", NGHE_AN), Refused),
        (born(ours("tinh"), &own, HA_NOI), Refused),
        (
            vouched(
                90,
                ours("tinh"),
                &own,
                &people::birth(90, NGHE_AN),
                of_stranger,
            ),
            Refused,
        ),
        (
            vouched(
                91,
                ours("tinh"),
                &own,
                &people::register(91, NGHE_AN),
                |_| {},
            ),
            Refused,
        ),
        (VouchedItem::default(), Refused),
        (
            vouched(92, ours("tinh"), &own, &people::birth(92, NGHE_AN), |it| {
                it.intake.0 -= 367 * 86_400_000
            }),
            Refused,
        ),
        (born(ours("mat"), &revoked, NGHE_AN), OfficerSuspended),
        (born(ours("moved"), "", NGHE_AN), OfficerSuspended),
        (born(ours("token"), "", NGHE_AN), Accepted),
        (expired_since, Accepted),
    ]
    .into_iter()
    .unzip();
    let request = VouchRequest {
        items,
        timeout_ms: 20_000,
        handed_over: None,
    };
    for _ in 0..2 {
        let reply = eventually("a leader decides", || {
            let leader = from_the_province(cluster, cluster.leader());
            let reply = cluster.run(async {
                let mut peer = VouchingClient::new(leader.connect().await.unwrap());
                peer.vouch(request.clone()).await.unwrap().into_inner()
            });
            reply.error.is_none().then_some(reply)
        });
        assert_eq!(
            Vec::from_iter(reply.results.iter().map(|it| it.reason())),
            expected
        );
    }
    cluster.run(async {
        let client = cluster.channel(0, cluster.pki.centre()).await;
        let status = VouchingClient::new(client)
            .vouch(request)
            .await
            .unwrap_err();
        assert_eq!(
            errors::from_status(&status).unwrap().known_code(),
            Some(Code::MethodUnknown)
        );
    });
    assert_eq!(cluster.status(cluster.leader()).persons, 3);
}
