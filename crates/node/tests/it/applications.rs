//! What the service adds to applications: who is shown what, scans, documents and lists.

use banyan_issuance::images::generated;
use banyan_service::pipeline::clock::{Clock as _, SystemClock};
use banyan_wire::json::token;
use serde_json::{Value, json};

use super::api::{AUDITOR, Api, CENTRE, WARD, data, day, ha_noi, name, vinh, with};
use super::cards::image_store;

const AWAY: &str = "away/registrar/01";

/// Residents of one ward, who are citizens 1, 2 and so on.
fn residents<const N: usize>(api: &Api, names: [&str; N]) -> [String; N] {
    names.map(|given| api.person(data(given, "1990-01-01", "female", &vinh())))
}

fn citizen(number: u32) -> String {
    format!("citizen-{number}/citizen/-")
}

fn file(api: &Api, applicant: u32, request: &Value) -> Value {
    api.ok(&citizen(applicant), "/applications/file", request)["application"].take()
}

fn get(api: &Api, who: &str, id: &Value) -> Value {
    api.ok(who, "/applications/get", &json!({"id": id}))["application"].take()
}

fn cause(api: &Api, who: &str, path: &str, request: &Value) -> Value {
    api.post(who, path, request).1["causes"][0]["reason"].take()
}

fn approval(api: &Api, id: &Value) -> Value {
    let held = get(api, WARD, id);
    let approval = json!({"id": id, "expected_version": held["version"],
        "command": held["filing"]["command"], "household": held["filing"]["household"]});
    json!({"idempotency_key": api.key(), "command": {"office": "C06", "legal_basis": held["legal_basis"],
        "document": {"kind": held["source"], "number": id}, "approve_application": approval}})
}

fn document_of(api: &Api, applicant: u32, id: &Value) -> Value {
    let file = api.ok(
        &citizen(applicant),
        "/applications/files/get",
        &json!({"id": id}),
    );
    api.ok(CENTRE, "/documents/verify", &json!({"code": file["code"]}))
}

fn death(pin: &str) -> Value {
    let death = json!({"kind": "deceased", "date": day(-1), "place": vinh()});
    json!({"filing": {"procedure": "death", "command": {"record_death": {"pin": pin, "death": death}}}})
}

#[test]
fn a_birth_with_its_residence_goes_from_a_scan_to_a_verified_extract() {
    let (config, _folders) = image_store();
    let api = Api::start(3, &config);
    let [mother, head, _] = residents(&api, ["An", "Ba", "Chi"]);
    let home = json!({"pin": head, "place": vinh(), "date": day(-30), "consented": true,
        "members": [{"pin": mother, "relation": "sibling"}]});
    api.accepts(WARD, "register_household", home);
    let content = token(&generated(1)[13].content);
    let put = |who: u32| {
        api.ok(
            &citizen(who),
            "/applications/scans/put",
            &json!({"content": content}),
        )["upload"]
            .take()
    };
    let birth = json!({"name": name("Bé"), "birth_date": day(-2), "sex": "male", "nationalities": ["VN"],
        "birth_registration_place": vinh(), "mother": {"name": name("An"), "pin": mother}});
    let filing = json!({"filing": {"procedure": "birth", "command": {"register_birth": birth},
        "household": {"other_pin": mother, "relation": "other", "relation_text": "cháu"}}});
    let borrowed = with(filing.clone(), json!({"scans": [put(3)]}));
    assert_eq!(
        cause(&api, &citizen(1), "/applications/file", &borrowed),
        "application.stale_upload"
    );

    let request = with(
        filing,
        json!({"scans": [put(1)], "idempotency_key": api.key()}),
    );
    let filed = file(&api, 1, &request);
    assert_eq!(file(&api, 1, &request), filed);
    let (id, scan) = (
        &filed["id"],
        json!({"id": filed["id"], "scan": filed["scans"][0]["id"]}),
    );
    assert_eq!(
        api.ok(WARD, "/applications/files/get", &scan)["content"],
        json!(content)
    );
    for (who, rule) in [
        (citizen(2), "no_file"),
        (citizen(3), "unknown"),
        (AWAY.into(), "unknown"),
    ] {
        assert_eq!(
            cause(&api, &who, "/applications/files/get", &scan),
            format!("application.{rule}")
        );
    }
    assert_eq!(
        cause(&api, WARD, "/commands", &approval(&api, id)),
        "application.not_now"
    );

    let asked = api.ok(&citizen(2), "/applications/list", &json!({}));
    assert_eq!(
        asked["applications"][0]["actions"],
        json!(["agree", "decline"])
    );
    api.ok(
        &citizen(2),
        "/applications/answer",
        &json!({"id": id, "action": "agree"}),
    );
    let approval = approval(&api, id);
    api.ok(
        WARD,
        "/commands",
        &with(approval.clone(), json!({"dry_run": true})),
    );
    let child = api.ok(WARD, "/commands", &approval)["pin"].take();
    assert_eq!(api.ok(WARD, "/commands", &approval)["pin"], child);
    let household = api
        .ok(WARD, "/residence/get", &json!({"pin": head}))
        .to_string();
    assert!(household.contains(child.as_str().unwrap()), "{household}");
    assert_eq!(document_of(&api, 1, id)["validity"], "valid");
    assert_eq!(
        cause(
            &api,
            &citizen(2),
            "/applications/files/get",
            &json!({"id": id})
        ),
        "application.no_file"
    );
}

#[test]
fn an_informant_gets_the_extract_only_after_the_approval() {
    let api = Api::start(1, "");
    let [_, deceased] = residents(&api, ["An", "Ba"]);
    let id = file(&api, 1, &death(&deceased))["id"].take();
    assert_eq!(
        cause(
            &api,
            &citizen(1),
            "/applications/files/get",
            &json!({"id": id})
        ),
        "application.no_file"
    );
    api.ok(WARD, "/commands", &approval(&api, &id));
    assert_eq!(document_of(&api, 1, &id)["validity"], "valid");
    let totals = api.ok(WARD, "/applications/report", &json!({}))["totals"].take();
    assert_eq!(
        [
            &totals[0]["filed"],
            &totals[0]["registered"],
            &totals[0]["registered_online"]
        ],
        [1, 1, 1]
    );
    assert_eq!(
        api.ok("planner/planner/-", "/applications/report", &json!({}))["totals"],
        json!([])
    );
}

#[test]
fn a_person_who_reads_and_declines_a_request_leaves_no_trace_for_the_applicant() {
    let api = Api::start(1, "");
    let [guest, host] = residents(&api, ["An", "Ba"]);
    let stay = json!({"pin": guest, "place": ha_noi(), "from": day(0), "until": day(200),
        "host": {"name": "Ba", "pin": host}});
    let filing = json!({"procedure": "temporary_residence", "command": {"register_stay": stay}});
    let id = file(&api, 1, &json!({"filing": filing}))["id"].take();
    let before = get(&api, &citizen(1), &id);
    assert_eq!(get(&api, &citizen(2), &id)["history"], json!([]));
    api.ok(
        &citizen(2),
        "/applications/answer",
        &json!({"id": id, "action": "decline"}),
    );
    assert_eq!(get(&api, &citizen(1), &id), before);
    assert_eq!(get(&api, AWAY, &id)["parties"][0]["agreement"], "declined");
    let readers = api.accesses(AUDITOR, json!({"pin": guest}));
    assert!(readers.iter().any(|record| record["principal"] == "away"));
    assert!(
        readers
            .iter()
            .all(|record| record["principal"] != "citizen-2")
    );
}

#[test]
fn the_queue_holds_applications_and_corrections_by_deadline_on_every_page_size() {
    let api = Api::start(1, "");
    let [an, ba, chi] = residents(&api, ["An", "Ba", "Chi"]);
    let household = json!({"pin": an, "place": vinh(), "date": day(0)});
    file(
        &api,
        1,
        &json!({"filing": {"procedure": "move", "command": {"register_household": household}}}),
    );
    for text in ["Wrong name", "Wrong date"] {
        api.accepts(
            &citizen(2),
            "request_correction",
            json!({"pin": ba, "text": text}),
        );
    }
    file(&api, 1, &death(&chi));
    for limit in [1, 2, 3, 100] {
        let (mut request, mut procedures) = (json!({"limit": limit}), Vec::new());
        loop {
            let page = api.ok(WARD, "/applications/list", &request);
            assert_eq!(page["total"], 4 - procedures.len());
            procedures.extend(
                page["applications"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .map(|row| row["procedure"].clone()),
            );
            match page["cursor"].as_str().filter(|cursor| !cursor.is_empty()) {
                Some(cursor) => request["cursor"] = cursor.into(),
                None => break,
            }
        }
        assert_eq!(procedures, ["death", "correction", "correction", "move"]);
    }
    let total = |who: &str, list: &str| {
        api.ok(who, "/applications/list", &json!({"list": list}))["total"].take()
    };
    assert_eq!(
        [
            total(CENTRE, "queue"),
            total(AWAY, "queue"),
            total(WARD, "overdue")
        ],
        [4, 0, 0]
    );
}

#[test]
fn a_reverted_death_gives_its_informant_no_extract_of_a_later_one() {
    let api = Api::start(1, "");
    let [_, deceased] = residents(&api, ["An", "Ba"]);
    let id = file(&api, 1, &death(&deceased))["id"].take();
    api.ok(WARD, "/commands", &approval(&api, &id));
    assert_eq!(get(&api, &citizen(1), &id)["taken_back"], false);
    api.accepts(
        CENTRE,
        "annul_death",
        json!({"pin": deceased, "expected_version": 2, "reason": "Alive"}),
    );
    api.accepts(
        WARD,
        "record_death",
        json!({"pin": deceased, "death": {"kind": "deceased", "date": day(0)}}),
    );
    assert_eq!(get(&api, &citizen(1), &id)["taken_back"], true);
    assert_eq!(
        cause(
            &api,
            &citizen(1),
            "/applications/files/get",
            &json!({"id": id})
        ),
        "application.no_file"
    );
}

#[test]
fn an_unknown_guest_changes_nothing_that_the_host_or_another_guest_sees() {
    let api = Api::start(1, "");
    let [host, friend] = residents(&api, ["An", "Ba"]);
    let unknown = "040190999999";
    let report = json!({"guests": [{"pin": friend}, {"pin": unknown}], "place": vinh(),
        "arrived_ms": SystemClock.now_ms(), "until": day(2), "reason": "Visit"});
    let filed = file(
        &api,
        1,
        &json!({"filing": {"procedure": "guests", "command": {"notify_stay": report}}}),
    );
    assert_eq!(filed["state"], "received");
    let stays = api.ok(WARD, "/residence/get", &json!({"pin": friend}));
    assert_eq!(
        stays["residence"]["short_stays"].as_array().map(Vec::len),
        Some(1),
        "{stays}"
    );
    let queued =
        api.ok(WARD, "/applications/list", &json!({}))["applications"][0]["filing"].to_string();
    assert!(
        queued.contains(unknown) && !queued.contains(&friend),
        "{queued}"
    );
    let readers = api.accesses(AUDITOR, json!({"pin": host}));
    assert!(
        readers
            .iter()
            .all(|record| record["operation"] != "ListApplications")
    );
}
