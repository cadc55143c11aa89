//! What a narrow grant hears, and what it does not.

use serde_json::{Value, json};

use super::api::{Api, BANK, CENTRE, SECOND, data, day, ha_noi, vinh, with};

pub(crate) fn grant(api: &Api, kinds: &[&str], area: &str, released: &[&str], terms: Value) {
    let feed = json!({"kinds": kinds, "area": area, "daily_limit": 999});
    api.bank(json!({"released": released, "feed": feed}), terms);
}

/// Reads the feed in pages of one event, each from the cursor of the event before it.
pub(crate) fn read(api: &Api, cursor: &mut Value) -> Vec<Value> {
    let mut events = Vec::new();
    loop {
        let request = json!({"purpose": "bank", "cursor": cursor, "limit": 1});
        let page = api.ok(BANK, "/events/read", &request);
        let event = page["events"].get(0);
        *cursor = event.unwrap_or(&page)["cursor"].clone();
        events.extend(event.cloned());
        if page["more"] == false {
            return events;
        }
    }
}

pub(crate) fn members(events: &[Value], names: &[&str]) -> Value {
    let of = |it: &Value| Value::from_iter(names.iter().map(|name| it[name].clone()));
    events.iter().map(of).collect()
}

pub(crate) fn dies(api: &Api, pin: &str, kind: &str) {
    let death = json!({"pin": pin, "death": {"kind": kind, "date": "2026-02-03"}});
    let mut submission = api.submission("record_death", death);
    if kind == "missing" {
        submission["command"]["legal_basis"] = json!("court_decision");
        submission["command"]["document"]["kind"] = json!("court_decision");
    }
    api.ok(CENTRE, "/commands", &submission);
}

pub(crate) fn correct(api: &Api, pin: &str, more: Value) {
    let person = api.ok(CENTRE, "/persons/get", &json!({"pin": pin}))["person"].take();
    let data = with(person["data"].clone(), more);
    let step =
        json!({"pin": pin, "expected_version": person["version"], "data": data, "reason": "Test"});
    api.accepts(CENTRE, "correct_person", step);
}

#[test]
fn a_death_is_dated_only_by_a_purpose_that_releases_it_and_a_disappearance_is_none() {
    for date in [json!("2026-02-03"), json!(null)] {
        let api = Api::start(1, "");
        let released = ["name", if date.is_null() { "sex" } else { "death_date" }];
        grant(&api, &["DeathRecorded"], "all", &released, json!(null));
        let [dead, missing, living] =
            ["Một", "Hai", "Ba"].map(|it| api.person(data(it, "1950-01-01", "male", &vinh())));
        dies(&api, &dead, "deceased");
        dies(&api, &missing, "missing");
        correct(&api, &living, json!({"name": super::api::name("Tư")}));
        let query = json!({"purpose": "bank", "pin": dead});
        assert_eq!(api.ok(BANK, "/persons/query", &query)["death_date"], date);
        let claim = with(query, json!({"claimed_death_date": "2026-02-03"}));
        let (status, answer) = api.post(BANK, "/persons/query", &claim);
        assert_eq!(
            status == 200 && answer["verified"]["death_date"] == true,
            !date.is_null()
        );
        let annulment = json!({"pin": dead, "expected_version": 2, "reason": "Alive"});
        api.accepts(SECOND, "annul_death", annulment);
        let names = ["kind", "pin", "death_date", "effective_date", "takes_back"];
        assert_eq!(
            members(&read(&api, &mut json!("start")), &names),
            json!([
                ["DeathRecorded", dead, date, date, null],
                ["DisappearanceRecorded", missing, null, date, null],
                ["DeathAnnulled", dead, null, date, ["DeathRecorded"]],
            ])
        );
    }
}

#[test]
fn a_reform_sends_those_who_enter_and_leave_once_also_to_a_reader_that_is_behind() {
    let api = Api::start(1, "");
    grant(&api, &["DeathRecorded"], "40", &["name"], json!(null));
    let ha_tinh = json!({"province": "42", "ward": "18073"});
    let [leaves, enters, also, living, away] = [&vinh(), &ha_tinh, &ha_tinh, &ha_tinh, &ha_noi()]
        .map(|home| api.person(data("An", "1950-01-01", "male", home)));
    for pin in [&leaves, &enters, &also, &away] {
        dies(&api, pin, "deceased");
    }
    let mut cursor = json!("start");
    assert_eq!(
        members(&read(&api, &mut cursor), &["pin"]),
        json!([[leaves]])
    );
    let units = json!([
        {"unit": "18073", "name": "Phường Đến", "above": "412", "heir_of": ["18073"]},
        {"unit": "16681", "name": "Phường Đi", "above": "436", "heir_of": ["16681"]},
    ]);
    api.accepts(
        CENTRE,
        "reform_units",
        json!({"since": day(0), "units": units}),
    );
    dies(&api, &living, "deceased");
    let events = read(&api, &mut cursor);
    assert_eq!(
        members(&events, &["pin", "coverage", "cause"]),
        json!([
            [leaves, "left", "reform"],
            [enters, "entered", "reform"],
            [also, "entered", "reform"],
            [living, null, null],
        ])
    );
    assert_eq!(events[1]["effective_date"], day(0));
    assert_eq!(events[1]["life_status"], "deceased");
    assert!(read(&api, &mut cursor).is_empty());
    let all = read(&api, &mut json!("start"));
    assert!(all[0]["id"] != all[0]["cursor"] && all[2]["id"] == events[3]["id"]);
    assert_eq!(members(&all, &["pin"]), json!([[enters], [also], [living]]));
}

#[test]
fn a_new_pin_reaches_the_copy_of_a_relative_who_is_only_named() {
    let api = Api::start(1, "");
    grant(&api, &["PersonRegistered"], "40", &["father"], json!(null));
    let father = api.person(data("Ba", "1950-01-01", "male", &ha_noi()));
    let named = json!({"father": {"name": super::api::name("Khác"), "pin": father}});
    let child = api.person(with(data("Con", "1980-01-01", "male", &vinh()), named));
    let mut cursor = json!("now");
    read(&api, &mut cursor);
    correct(&api, &father, json!({"birth_date": "1951-01-01"}));
    let version =
        api.ok(CENTRE, "/persons/get", &json!({"pin": father}))["person"]["version"].take();
    let step = json!({"pin": father, "expected_version": version, "reason": "Year"});
    let new = api.accepts(SECOND, "reestablish_pin", step)["pin"].take();
    let events = read(&api, &mut cursor);
    assert_eq!(members(&events, &["pin"]), json!([[child]]));
    assert_eq!(events[0]["data"]["father"]["pin"], new);
}

#[test]
fn a_birth_keeps_the_pin_that_was_reserved_for_it_and_takes_no_other() {
    let api = Api::start(1, "");
    grant(&api, &["BirthRegistered"], "all", &["name"], json!(null));
    let child = json!({"dateOfBirth": "2026-03-04", "gender": "M", "birthRegistrationPlace.province": "40"});
    let pin = api
        .call(0, CENTRE, "POST /osia/uin/v1/uin?transactionId=1", &child)
        .1;
    let birth = |more| {
        let usual = json!({"name": super::api::name("Bé"), "birth_date": "2026-03-04", "sex": "male",
            "nationalities": ["VN"], "birth_registration_place": vinh(), "pin": pin});
        api.submit(CENTRE, "register_birth", with(usual, more)).1["title"].take()
    };
    for (wrong, refusal) in [
        (json!({"pin": "040226000000"}), "DIRECTORY_REFUSED"),
        (json!({"sex": "female"}), "PIN_CONTRADICTS_RECORD"),
        (
            json!({"birth_registration_place": ha_noi()}),
            "PIN_CONTRADICTS_RECORD",
        ),
    ] {
        assert_eq!(birth(wrong), refusal);
    }
    assert_eq!(birth(json!({})), json!(null));
    assert_eq!(birth(json!({})), "PIN_ALREADY_REGISTERED");
    let events = read(&api, &mut json!("start"));
    assert_eq!(
        members(&events, &["kind", "pin"]),
        json!([["BirthRegistered", pin]])
    );
}

#[test]
fn a_marriage_that_is_struck_out_is_no_divorce() {
    for (kind, expected) in [
        ("MarriageEnded", json!([])),
        (
            "MarriageRegistered",
            json!([
                ["MarriageRegistered", null],
                ["MarriageEnded", ["MarriageRegistered"]]
            ]),
        ),
    ] {
        let api = Api::start(1, "");
        grant(&api, &[kind], "40", &["name"], json!(null));
        let man = api.person(data("An", "1980-01-01", "male", &vinh()));
        let woman = api.person(data("Hoà", "1980-01-01", "female", &ha_noi()));
        let marriage = json!({"pin": man, "other_pin": woman, "date": "2012-06-15"});
        api.accepts(CENTRE, "register_marriage", marriage);
        let step = json!({"pin": man, "version": 2, "reason": "Wrong couple"});
        let mut request = api.submission("revert_event", step.clone());
        request["command"]["request_revert"] = request["command"]["revert_event"].take();
        api.ok(CENTRE, "/commands", &request);
        api.accepts(SECOND, "revert_event", step);
        assert_eq!(
            members(&read(&api, &mut json!("start")), &["kind", "takes_back"]),
            expected
        );
    }
}

#[test]
fn a_wedding_entered_after_a_death_has_its_own_date_and_raises_no_doubt() {
    let api = Api::start(1, "");
    grant(
        &api,
        &["MarriageRegistered"],
        "all",
        &["marital_status"],
        json!(null),
    );
    let man = api.person(data("An", "1980-01-01", "male", &vinh()));
    let woman = api.person(data("Hoà", "1980-01-01", "female", &vinh()));
    dies(&api, &man, "deceased");
    let marriage = json!({"pin": man, "other_pin": woman, "date": "2012-06-15"});
    let mut submission = api.submission("register_marriage", marriage);
    submission["command"]["document"]["issued"] = json!("2012-06-15");
    api.ok(CENTRE, "/commands", &submission);
    assert_eq!(
        members(
            &read(&api, &mut json!("start")),
            &["effective_date", "life_status", "under_review"]
        ),
        json!([["2012-06-15", null, null], ["2012-06-15", null, null]])
    );
}

#[test]
fn a_derived_change_is_sent_as_the_kind_that_it_amounts_to() {
    let both = ["PersonCorrected", "PersonChanged"];
    let family = ["spouse", "marital_status"];
    for (kinds, released, expected) in [
        (&both[..], &family[..], json!([[both[0]], [both[1]]])),
        (&both[1..], &family[..], json!([[both[1]]])),
        (&["KinChanged"][..], &family[1..], json!([["KinChanged"]])),
        (&["MarriageEnded"][..], &family[..], json!([])),
        (
            &["PersonChanged", "KinChanged"][..],
            &["name"][..],
            json!([]),
        ),
    ] {
        let api = Api::start(1, "");
        let terms = json!({"customers_only": true, "listing_days": 365});
        grant(&api, kinds, "all", released, terms);
        let man = api.person(data("An", "1980-01-01", "male", &vinh()));
        let woman = api.person(data("Hoà", "1980-01-01", "female", &vinh()));
        let marriage = json!({"pin": man, "other_pin": woman, "date": "2012-06-15"});
        api.accepts(CENTRE, "register_marriage", marriage);
        let listing = json!({"purpose": "bank", "add": [{"pin": woman}]});
        api.ok(BANK, "/customers/change", &listing);
        correct(&api, &man, json!({"name": super::api::name("Ân")}));
        dies(&api, &man, "deceased");
        let events = read(&api, &mut json!("start"));
        assert_eq!(members(&events, &["kind"]), expected, "{kinds:?}");
        assert!(events.iter().all(|it| it["pin_only"].is_null()));
    }
}

#[test]
fn an_event_lacks_the_doubt_that_a_later_request_in_another_record_raises() {
    let api = Api::start(1, "");
    let released = ["marital_status"];
    grant(&api, &["MarriageRegistered"], "01", &released, json!(null));
    let man = api.person(data("An", "1980-01-01", "male", &vinh()));
    let woman = api.person(data("Hoà", "1980-01-01", "female", &ha_noi()));
    let marriage = json!({"pin": man, "other_pin": woman, "date": "2012-06-15"});
    api.accepts(CENTRE, "register_marriage", marriage);
    let step = json!({"pin": man, "version": 2, "reason": "Wrong couple"});
    let mut request = api.submission("revert_event", step);
    request["command"]["request_revert"] = request["command"]["revert_event"].take();
    api.ok(CENTRE, "/commands", &request);
    let query = json!({"purpose": "bank", "pin": woman});
    let answer = api.ok(BANK, "/persons/query", &query);
    assert_eq!(answer["under_review"], json!(released));
    assert_eq!(
        members(&read(&api, &mut json!("start")), &["pin", "under_review"]),
        json!([[woman, null]])
    );
}

#[test]
fn a_customers_own_marriage_is_a_change_if_it_shows_in_a_released_field() {
    let customers = json!({"customers_only": true, "listing_days": 365});
    for (kind, released, terms, expected) in [
        (
            "PersonChanged",
            "spouse",
            &customers,
            json!([["PersonChanged", null]]),
        ),
        ("PersonChanged", "name", &customers, json!([])),
        ("DeathRecorded", "spouse", &customers, json!([])),
        ("PersonChanged", "spouse", &Value::Null, json!([])),
    ] {
        let api = Api::start(1, "");
        grant(&api, &[kind], "all", &[released], terms.clone());
        let man = api.person(data("An", "1980-01-01", "male", &vinh()));
        let woman = api.person(data("Hoà", "1980-01-01", "female", &vinh()));
        if !terms.is_null() {
            let listing = json!({"purpose": "bank", "add": [{"pin": woman}]});
            api.ok(BANK, "/customers/change", &listing);
        }
        let marriage = json!({"pin": man, "other_pin": woman, "date": "2012-06-15"});
        api.accepts(CENTRE, "register_marriage", marriage);
        let events = read(&api, &mut json!("start"));
        let heard = members(&events, &["kind", "pin_only"]);
        assert_eq!(heard, expected, "{kind} {released} {terms}");
    }
}
