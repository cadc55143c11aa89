//! What the console's pages and a review say about a record after later events.

use banyan_issuance::images::generated;
use banyan_wire::json::token;
use serde_json::{Value, json};

use super::api::{Api, CENTRE, SECOND, WARD, data, day, ha_noi, name, vinh, with};
use super::cards::image_store;
use super::console::{follow, page, post};

fn man(api: &Api) -> String {
    api.person(data("Ba", "1990-02-03", "male", &vinh()))
}

fn give_card(api: &Api, pin: &str) {
    let card = json!({"pin": pin, "step": "import", "existing": {"issued": "2024-05-04"}});
    api.accepts(CENTRE, "card", card);
}

fn dies(api: &Api, pin: &str) -> Value {
    let death = json!({"kind": "deceased", "date": day(-30)});
    api.accepts(CENTRE, "record_death", json!({"pin": pin, "death": death}))
}

#[test]
fn a_history_names_the_spouse_and_marks_events_of_relatives() {
    let api = Api::start(1, "");
    let head = json!({"name": name("Ba"), "pin": "040090000777"});
    let form = json!({"marital_status": "married", "spouse": head,
        "household": {"relation": "spouse", "head": head}});
    let wife = api.person(with(data("An", "1990-02-03", "female", &vinh()), form));
    let named = json!({"name": name("An"), "pin": wife});
    let form =
        json!({"marital_status": "married", "spouse": named, "household": {"relation": "head"}});
    let form = with(data("Ba", "1990-02-03", "male", &vinh()), form);
    api.accepts(
        CENTRE,
        "register_person",
        json!({"pin": head["pin"], "data": form}),
    );
    let birth = json!({"name": name("Bé"), "birth_date": day(-2), "sex": "male",
        "birth_registration_place": vinh(), "mother": named});
    let child = api.accepts(WARD, "register_birth", birth);
    for (who, step) in [(CENTRE, "request_void"), (SECOND, "confirm_void")] {
        api.accepts(who, step, json!({"pin": child["pin"], "reason": "Test"}));
    }
    // The forms are younger than the death, but the wedding need not be.
    assert!(
        !dies(&api, "040090000777")
            .to_string()
            .contains("LINKED_AFTER_DEATH")
    );
    assert!(!page(&api, WARD, "persons/1").contains("Tạ Đình Ba · 040090000777"));
    let home = json!({"pin": wife, "place": with(vinh(), json!({"detail": "Số 2"})),
        "date": day(0), "consented": true});
    api.accepts(CENTRE, "register_household", home);

    let history = page(&api, WARD, "persons/1/history");
    for text in [
        "Linked by a relative’s form",
        "Spouse · Tạ Đình Ba · 040090000777",
        "related person’s record: Record voided",
        "related person’s record: Death registration",
        "vinh (Phường Quang Trung",
    ] {
        assert!(history.contains(text), "{text}");
    }
    assert!(!history.contains("<del>Spouse</del>"));
    assert!(page(&api, WARD, "persons/2/history").contains("<h2>Death registration"));
}

#[test]
fn an_office_keeps_its_scans_when_the_person_moves_away() {
    let (config, _stores) = image_store();
    let api = Api::start(3, &config);
    // The ward that registered a birth keeps the whole record.
    let born_elsewhere = data("Ba", "1990-02-03", "male", &ha_noi());
    let pin = api.person(with(born_elsewhere, json!({"permanent_residence": vinh()})));
    let file = json!({"pin": pin, "content": token(&generated(1)[13].content)});
    let stored = api.ok(WARD, "/attachments/put", &file);
    api.accepts(
        WARD,
        "attach_scan",
        json!({"pin": pin, "upload": stored["upload"]}),
    );
    let home = json!({"pin": pin, "place": with(ha_noi(), json!({"detail": "Số 2"})),
        "date": day(0), "consented": true});
    api.accepts(CENTRE, "register_household", home);
    let scans = page(&api, WARD, "scans/1/1");
    assert!(scans.contains(stored["id"].as_str().unwrap()) && scans.contains("cannot add any"));
    for (who, version) in [(WARD, 2), ("stranger/registrar/42", 1)] {
        let line = format!("GET /console/scans/1/{version}");
        assert!(api.raw(0, who, &line, "", "").starts_with("HTTP/1.1 404"));
    }
}

#[test]
fn annulling_a_card_holders_death_gives_the_ward_a_task() {
    let api = Api::start(1, "");
    let pin = man(&api);
    let has_task = || page(&api, WARD, "tasks").contains("apply for a new card");
    let step = |version: u32| json!({"pin": pin, "expected_version": version, "reason": "Test"});
    dies(&api, &pin);
    api.accepts(SECOND, "annul_death", step(2));
    assert!(!has_task());
    give_card(&api, &pin);
    dies(&api, &pin);
    api.accepts(SECOND, "annul_death", step(4));
    assert!(has_task());
    assert!(page(&api, WARD, "persons/1/correct").contains("I have told the person"));
    let same = json!({"data": data("Ba", "1990-02-03", "male", &vinh())});
    api.accepts(WARD, "correct_person", with(step(5), same));
    assert!(!has_task());
}

#[test]
fn a_merged_records_card_is_flagged_when_scanned_and_goes_back_when_parted() {
    let api = Api::start(1, "");
    let (kept, closed) = (man(&api), man(&api));
    give_card(&api, &closed);
    let pair = json!({"pin": kept, "other_pin": closed, "reason": "Test"});
    api.accepts(CENTRE, "report_duplicate", pair.clone());
    let versions = json!({"expected_version": 2, "other_version": 2});
    api.accepts(SECOND, "merge_records", with(pair.clone(), versions));
    let scan = format!("query={closed}||Tạ+Đình+Ba|03021990|Nam|Vinh|04052024");
    assert!(post(&api, WARD, "counter", &scan).contains("or its record was merged"));

    let part = api.submission("part_records", with(pair, json!({"other_pin": "R2"})));
    let review = api.ok(CENTRE, "/commands", &with(part, json!({"dry_run": true})));
    let card = &review["effects"]["cards"][0];
    assert_eq!(
        json!([card["pin"], card["passes"], card["passes_back"]]),
        json!([closed, false, true])
    );
}

#[test]
fn the_task_list_answers_a_post() {
    let api = Api::start(1, "");
    assert!(post(&api, WARD, "tasks", "").contains("Tasks"));
}

#[test]
fn the_review_of_a_relations_correction_shows_the_old_and_the_new_one() {
    let api = Api::start(1, "");
    let head = man(&api);
    let member = api.person(data("An", "1991-03-04", "male", &vinh()));
    let members = json!([{"pin": member, "relation": "co_tenant"}]);
    let home = with(vinh(), json!({"detail": "1 Thử"}));
    let household = json!({"pin": head, "members": members, "place": home, "date": day(-1),
        "consented": true});
    api.accepts(CENTRE, "register_household", household);
    let record = api.ok(CENTRE, "/persons/get", &json!({"pin": member}))["person"].take();
    let step = json!({"pin": member, "expected_version": record["version"],
        "data": record["data"], "relation": "sibling", "reason": "Test"});
    let request = api.submission("correct_person", step);
    let review = api.ok(
        CENTRE,
        "/commands",
        &with(request, json!({"dry_run": true})),
    );
    let expected = json!({"before": "co_tenant", "after": "sibling"});
    assert_eq!(review["effects"]["households"][0]["corrected"], expected);
}

#[test]
fn a_correction_without_a_change_is_refused_before_the_upgrade_too() {
    let api = Api::start(1, "[node]\nfeature_level_max = 4\n");
    let (pin, key) = (man(&api), api.key().replace('-', ""));
    let review = |name: &str| {
        let form = format!(
            "key={key}&step=review&pin={pin}&expected_version=1&name=Tạ+Đình+{name}&reason=Test\
             &document.kind=2&document.number=1&legal_basis=3&change.name=on"
        );
        let line = "POST /console/persons/1/correct?change.name=on";
        let headers = "Origin: https://node\r\nAccept-Language: en\r\n";
        follow(&api, 0, WARD, api.raw(0, WARD, line, headers, &form)).1
    };
    assert!(review("Ba").contains("Nothing differs"));
    assert!(review("Bảy").contains("Check your answers"));
}
