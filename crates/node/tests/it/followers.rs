//! Lists of customers: their rows, who sees them, and how listings end.

use banyan_service::pipeline::clock::{Clock as _, SystemClock};
use banyan_wire::internal_v1::{CustomerChange, FeedName, FeedUpdate, feed_update::Change};
use serde_json::{Value, json};

use super::api::{AUDITOR, Api, BANK, CENTRE, SECOND, data, day, eventually, name, vinh, with};
use super::cluster::PATIENCE;
use super::feed::{correct, dies, members, read};

const CITIZEN: &str = "citizen-1/citizen/-";

/// A bank that follows its customers' deaths, and three persons.
fn start(purpose: Value, terms: Value) -> (Api, [String; 3]) {
    let api = Api::start(1, "");
    let feed = json!({"kinds": ["DeathRecorded"], "area": "all", "daily_limit": 99});
    api.bank(
        with(
            json!({"released": ["name", "birth_date"], "feed": feed}),
            purpose,
        ),
        with(json!({"customers_only": true, "listing_days": 365}), terms),
    );
    let pins = ["Một", "Hai", "Ba"].map(|it| api.person(data(it, "1950-01-01", "male", &vinh())));
    (api, pins)
}

fn change(api: &Api, rows: Value) -> Value {
    api.ok(
        BANK,
        "/customers/change",
        &with(json!({"purpose": "bank"}), rows),
    )
}

fn add(api: &Api, pin: &str) -> Value {
    change(api, json!({"add": [{"pin": pin}]}))["results"][0]["outcome"].take()
}

/// Lists all three persons in the past.
fn list_days_ago(api: &Api, days: i64, delay_days: i64) {
    let service = api.cluster.nodes[0].as_ref().unwrap().service().unwrap();
    let long_ago = CustomerChange {
        list: Some(FeedName {
            organisation: "bank".into(),
            id: "bank".into(),
        }),
        add: vec![1, 2, 3],
        time_ms: SystemClock.now_ms() - days * 86_400_000,
        delay_ms: delay_days * 86_400_000,
        ..Default::default()
    };
    let update = FeedUpdate {
        change: Some(Change::Customers(long_ago)),
        ..Default::default()
    };
    api.cluster
        .run(service.consensus.update_feed(update, PATIENCE))
        .unwrap();
}

fn followers(api: &Api, who: &str, request: Value) -> Vec<Value> {
    let all = api.ok(who, "/followers/list", &request);
    all["followers"].as_array().unwrap().clone()
}

fn decide(api: &Api, action: &str) -> (u16, Value) {
    let request = json!({"action": action, "organisation": "bank", "purpose": "bank"});
    let (status, mut answer) = api.post(CITIZEN, "/followers/change", &request);
    (status, answer["changed"].take())
}

#[test]
fn each_row_has_a_result_and_the_miss_limit_stops_no_event() {
    let (api, pins) = start(json!({"miss_limit": 1}), json!({}));
    dies(&api, &pins[1], "deceased");
    let answer = change(
        &api,
        json!({"add": [{"pin": pins[0]}, {"pin": "12"}, {"pin": pins[1]}, {"pin": pins[0]},
            {"pin": pins[2], "birth_date": "31/2/1950"}, {"pin": pins[2], "name": name("Sai")},
            {"pin": pins[2]}], "remove": ["x", pins[2]]}),
    );
    let results = |member: &str| {
        members(
            answer[member].as_array().unwrap(),
            &["outcome", "life_status"],
        )
    };
    assert_eq!(
        results("results"),
        json!([
            ["listed", ""],
            ["invalid", ""],
            ["listed", "deceased"],
            ["already_listed", ""],
            ["invalid", ""],
            ["unmatched", ""],
            ["limit", ""]
        ])
    );
    assert_eq!(
        results("removals"),
        json!([["invalid", ""], ["not_listed", ""]])
    );
    assert_eq!(answer["unmatched"], json!([1, 4, 5, 6]));
    let blocked = json!({"purpose": "bank", "add": [{"pin": pins[0]}]});
    assert_eq!(
        api.post(BANK, "/customers/change", &blocked).1["code"],
        "BNY-0212"
    );
    dies(&api, &pins[0], "deceased");
    let annulment = json!({"pin": pins[1], "expected_version": 2, "reason": "Alive"});
    api.accepts(SECOND, "annul_death", annulment);
    assert_eq!(
        members(&read(&api, &mut json!("start")), &["kind", "pin"]),
        json!([["DeathRecorded", pins[0]], ["DeathAnnulled", pins[1]]])
    );
}

#[test]
fn a_customer_stays_listed_under_each_identity_since_the_listing() {
    let (api, pins) = start(json!({"identity_required": true}), json!({}));
    let send = |pin: &str, given: &str, born: &str| {
        let row = json!({"pin": pin, "name": name(given), "birth_date": born});
        change(&api, json!({"add": [row]}))["results"][0]["outcome"].take()
    };
    correct(&api, &pins[0], json!({"name": name("Mốt")}));
    assert_eq!(send(&pins[0], "Mốt", "1950-01-01"), "listed");
    for pin in &pins[..2] {
        correct(
            &api,
            pin,
            json!({"name": name("Tư"), "birth_date": "1951-01-01"}),
        );
    }
    let step = json!({"pin": pins[0], "expected_version": 3, "reason": "Year"});
    let made = api.accepts(SECOND, "reestablish_pin", step);
    let new = made["pin"].as_str().unwrap();
    for pin in [pins[0].as_str(), new] {
        for (given, born, outcome) in [
            ("Mốt", "1950-01-01", "already_listed"),
            ("Tư", "1950-01-01", "already_listed"),
            ("Tư", "1951-01-01", "already_listed"),
            ("Một", "1950-01-01", "unmatched"),
            ("Mốt", "1952-01-01", "unmatched"),
        ] {
            assert_eq!(send(pin, given, born), outcome, "{given} {born}");
        }
    }
    assert_eq!(send(&pins[1], "Hai", "1950-01-01"), "unmatched");
    let list = api.ok(BANK, "/customers/list", &json!({"purpose": "bank"}));
    assert_eq!(list["pins"], json!([new]));
}

#[test]
fn a_citizen_sees_and_ends_a_listing_and_the_agency_is_told() {
    let (api, pins) = start(json!({}), json!({}));
    assert_eq!(add(&api, &pins[0]), "listed");
    let seen = followers(&api, CITIZEN, json!({}));
    assert_eq!(
        members(&seen, &["organisation_title", "may_end"]),
        json!([["Bank", true]])
    );
    assert!(followers(&api, "citizen-2/citizen/-", json!({})).is_empty());
    assert_eq!(
        [decide(&api, "end"), decide(&api, "end")],
        [(200, json!(true)), (200, json!(false))]
    );
    assert_eq!(
        change(&api, json!({"remove": [pins[0]]}))["removals"][0]["outcome"],
        "not_listed"
    );
    assert_eq!(add(&api, &pins[0]), "ended_by_citizen");
    let query = |pin: &str| {
        let request = json!({"purpose": "bank", "pin": pin});
        api.post(BANK, "/persons/query", &request).1["code"].take()
    };
    assert_eq!(
        [query(&pins[0]), query(&pins[1])],
        [json!("BNY-0210"), json!(null)]
    );
    assert_eq!(
        followers(&api, CITIZEN, json!({}))[0]["listing"],
        json!(null)
    );
    assert_eq!(decide(&api, "allow"), (200, json!(true)));
    assert_eq!(add(&api, &pins[0]), "listed");
    // The agency reads only now.
    let events = read(&api, &mut json!("start"));
    assert_eq!(
        members(&events, &["kind", "pin", "coverage", "cause"]),
        json!([["ListingEnded", pins[0], "left", "citizen"]])
    );
    assert_eq!(events[0]["data"]["name"], json!(null));
    change(&api, json!({"remove": [pins[0]]}));
    assert_eq!(
        api.accesses(CITIZEN, json!({"operation": "RemoveCustomer"}))
            .len(),
        1
    );
}

#[test]
fn a_delay_hides_a_listing_from_the_citizen_but_not_from_auditors() {
    for delay in [0, 30] {
        let (api, pins) = start(json!({"disclosure_delay_days": delay}), json!({}));
        add(&api, &pins[0]);
        assert_eq!(followers(&api, CITIZEN, json!({})).is_empty(), delay > 0);
        assert_eq!(followers(&api, AUDITOR, json!({"pin": pins[0]})).len(), 1);
        let list = json!({"purpose": "bank", "organisation": "bank"});
        assert_eq!(
            api.ok(AUDITOR, "/customers/list", &list)["pins"],
            json!([pins[0]])
        );
        let log = Value::from(api.accesses(CITIZEN, json!({}))).to_string();
        assert_eq!(log.contains("bank"), delay == 0, "{log}");
        assert_eq!(decide(&api, "end"), (200, json!(delay == 0)));
    }
}

#[test]
fn a_listing_expires_unless_it_is_renewed_and_keeps_its_earlier_events() {
    let (api, pins) = start(json!({}), json!({}));
    list_days_ago(&api, 40, 0);
    let expire_after = |version: u32, days: u32| {
        let mut purposes = api.ok(CENTRE, "/directory/list", &json!({"kind": "purpose"}));
        let mut entry = purposes["entries"][0]["entry"].take();
        entry["terms"]["listing_days"] = json!(days);
        assert_eq!(api.entry(CENTRE, version, entry).0, 200);
    };
    expire_after(1, 50);
    assert_eq!(
        [add(&api, &pins[2]), add(&api, &pins[2])],
        ["renewed", "already_listed"]
    );
    dies(&api, &pins[0], "deceased");
    expire_after(2, 30);
    let list = eventually("the expiry", || {
        let list = api.ok(BANK, "/customers/list", &json!({"purpose": "bank"}));
        (list["pins"] == json!([pins[2]])).then_some(list)
    });
    assert_eq!(list["listings"][0]["last_day"], day(30));
    dies(&api, &pins[1], "deceased");
    assert_eq!(
        members(&read(&api, &mut json!("start")), &["kind", "pin", "cause"]),
        json!([
            ["DeathRecorded", pins[0], null],
            ["ListingEnded", pins[0], "expiry"],
            ["ListingEnded", pins[1], "expiry"]
        ])
    );
}

#[test]
fn a_read_under_a_merged_pin_stays_in_its_holders_log_after_a_parting() {
    let (api, _) = start(json!({}), json!({}));
    let [kept, own] = ["1975-05-05"; 2].map(|born| api.person(data("Tư", born, "male", &vinh())));
    let pair = json!({"pin": kept, "other_pin": own, "reason": "Test"});
    api.accepts(CENTRE, "report_duplicate", pair.clone());
    let versions = json!({"expected_version": 2, "other_version": 2});
    api.accepts(SECOND, "merge_records", with(pair.clone(), versions));
    for pin in [&own, &kept] {
        api.ok(
            BANK,
            "/persons/query",
            &json!({"purpose": "bank", "pin": pin}),
        );
        api.ok(
            CENTRE,
            "/persons/get",
            &json!({"pin": pin, "purpose": "merged"}),
        );
    }
    api.accepts(CENTRE, "part_records", pair);
    for operation in ["QueryPerson", "GetPerson"] {
        let reads = |who| api.accesses(who, json!({"operation": operation})).len();
        assert_eq!(
            [reads("citizen-4/citizen/-"), reads("citizen-5/citizen/-")],
            [2, 1]
        );
    }
}

#[test]
fn an_account_cannot_use_what_only_its_creator_has_granted() {
    let (api, pins) = start(json!({}), json!({}));
    let account = |organisation: &str| json!({"id": "own", "officer": {"organisation": organisation, "role": "agency", "subject": "s"}});
    let is_allowed = || {
        let query = json!({"purpose": "bank", "pin": pins[0]});
        let statuses = [
            ("/persons/query", query),
            ("/events/read", json!({"purpose": "bank"})),
        ]
        .map(|(path, request)| api.post("own/agency/-", path, &request).0);
        assert!(statuses == [200; 2] || statuses == [403; 2], "{statuses:?}");
        statuses[0] == 200
    };
    let edit = |who, kind: &str, id: &str, change: &dyn Fn(&mut Value)| {
        let mut all = api.ok(CENTRE, "/directory/list", &json!({"kind": kind, "id": id}));
        let current = &mut all["entries"][0];
        change(&mut current["entry"]);
        let version = current["version"].as_u64().unwrap() as u32;
        assert_eq!(api.entry(who, version, current["entry"].take()).0, 200);
    };
    let other = json!({"id": "other", "organisation": {"title": "Other", "purposes": []}});
    assert_eq!(api.entry(CENTRE, 0, other).0, 200);
    assert_eq!(api.entry(SECOND, 0, account("bank")).0, 200);
    assert!(
        !is_allowed(),
        "its creator has put it into the organisation"
    );
    edit(SECOND, "officer", "own", &|_| ());
    assert!(!is_allowed(), "its creator cannot approve it");
    for organisation in ["other", "bank"] {
        edit(CENTRE, "officer", "own", &|it| *it = account(organisation));
    }
    assert!(is_allowed(), "another officer has granted everything");
    edit(SECOND, "purpose", "bank", &|it| {
        it["purpose"]["daily_limit"] = json!(50)
    });
    assert!(is_allowed(), "narrowing needs nobody");
    // The settings that wait, and the limit and delay under which the account works.
    let standing = || {
        assert!(is_allowed(), "the earlier grant stays usable");
        let request = json!({"kind": "officer", "id": "own"});
        let account = api.ok(CENTRE, "/directory/list", &request);
        let caller = api.ok("own/agency/-", "/whoami", &json!({}));
        let purpose = &caller["purposes"][0]["purpose"];
        let waiting = &account["entries"][0]["waiting"][0]["settings"];
        json!([
            waiting,
            purpose["daily_limit"],
            purpose["disclosure_delay_days"]
        ])
    };
    let set = |setting: &str, value: Value| {
        edit(SECOND, "purpose", "bank", &|it| {
            it["purpose"][setting] = value.clone()
        })
    };
    let suspend_twice = || {
        for suspended in [true, true, false] {
            edit(CENTRE, "officer", "own", &|it| {
                it["suspended"] = json!(suspended)
            });
        }
    };
    let approve = || edit(CENTRE, "officer", "own", &|_| ());
    set("daily_limit", json!(99));
    assert_eq!(standing(), json!([["daily_limit"], 50, 0]));
    suspend_twice();
    assert_eq!(standing(), json!([["daily_limit"], 50, 0]));
    approve();
    assert_eq!(standing(), json!([null, 99, 0]));

    set("disclosure_delay_days", json!(365));
    suspend_twice();
    assert_eq!(standing(), json!([["disclosure_delay_days"], 99, 0]));
    let reads = api.accesses(AUDITOR, json!({"principal": "own"}));
    assert!(reads.iter().all(|it| it["hidden_until"].is_null()));
    set("released", json!(["name", "sex"]));
    let query = json!({"purpose": "bank", "pin": pins[0]});
    let shown = || {
        let answer = api.ok("own/agency/-", "/persons/query", &query);
        ["name", "birth_date", "sex"].map(|field| !answer["data"][field].is_null())
    };
    assert_eq!(shown(), [true, false, false], "only the narrowing applies");
    set("released", json!(["name", "birth_date", "sex"]));
    assert_eq!(shown(), [true, false, false], "undoing it needs approval");
    approve();
    assert_eq!((shown(), standing()), ([true; 3], json!([null, 99, 365])));

    let mut purposes = api.ok(CENTRE, "/directory/list", &json!({"kind": "purpose"}));
    let mut current = purposes["entries"][0].take();
    current["entry"]["terms"]["customers_only"] = json!(false);
    let change = json!({"entry": current["entry"], "expected_version": current["version"]});
    let submission = api.submission("change_directory", change);
    for dry_run in [true, false] {
        let request = with(submission.clone(), json!({"dry_run": dry_run}));
        let accepted = api.ok(SECOND, "/commands", &request);
        assert_eq!(
            members(
                accepted["waiting"].as_array().unwrap(),
                &["account", "settings"]
            ),
            json!([["own", ["customers_only"]]])
        );
    }
    dies(&api, &pins[1], "deceased");
    let request = json!({"purpose": "bank", "cursor": "start"});
    let heard = |who: &str| api.ok(who, "/events/read", &request)["events"] != json!([]);
    assert_eq!([heard("own/agency/-"), heard(BANK)], [false, true]);

    for suspended in [true, false] {
        edit(SECOND, "purpose", "bank", &|it| {
            it["suspended"] = json!(suspended)
        });
    }
    assert!(!is_allowed(), "its creator has resumed the purpose");
    approve();
    assert!(is_allowed(), "another officer has approved it again");
}

#[test]
fn a_parting_takes_back_the_death_that_stays_with_the_stranger() {
    let (api, _) = start(json!({}), json!({}));
    let [kept, own] = ["1975-05-05"; 2].map(|born| api.person(data("Tư", born, "male", &vinh())));
    add(&api, &own);
    let pair = json!({"pin": kept, "other_pin": own, "reason": "Test"});
    api.accepts(CENTRE, "report_duplicate", pair.clone());
    let versions = json!({"expected_version": 2, "other_version": 2});
    api.accepts(SECOND, "merge_records", with(pair.clone(), versions));
    assert_eq!(add(&api, &kept), "already_listed");
    dies(&api, &kept, "deceased");
    api.accepts(CENTRE, "part_records", pair);
    let names = ["kind", "pin", "previous_pin", "coverage", "pin_only"];
    assert_eq!(
        members(&read(&api, &mut json!("start")), &names),
        json!([
            ["RecordsMerged", kept, own, null, true],
            ["RecordsMerged", own, null, null, true],
            ["DeathRecorded", kept, null, null, null],
            ["RecordsParted", kept, null, "left", true],
            ["DeathAnnulled", own, null, null, true],
        ])
    );
}

#[test]
fn listing_again_does_not_restart_the_delay() {
    let (api, pins) = start(json!({"disclosure_delay_days": 30}), json!({}));
    list_days_ago(&api, 40, 30);
    for _ in 0..2 {
        assert_eq!(followers(&api, CITIZEN, json!({})).len(), 1);
        change(&api, json!({"remove": [pins[0]]}));
        assert!(followers(&api, CITIZEN, json!({})).is_empty());
        assert_eq!(add(&api, &pins[0]), "listed");
    }
}

#[test]
fn a_refusal_covers_a_duplicate_that_is_merged_later() {
    let (api, _) = start(json!({}), json!({}));
    let [kept, own] = ["1975-05-05"; 2].map(|born| api.person(data("Tư", born, "male", &vinh())));
    assert_eq!([add(&api, &kept), add(&api, &own)], ["listed"; 2]);
    let end = json!({"action": "end", "organisation": "bank", "purpose": "bank"});
    api.ok("citizen-4/citizen/-", "/followers/change", &end);
    let pair = json!({"pin": kept, "other_pin": own, "reason": "Test"});
    api.accepts(CENTRE, "report_duplicate", pair.clone());
    let versions = json!({"expected_version": 2, "other_version": 2});
    api.accepts(SECOND, "merge_records", with(pair, versions));
    eventually("the end of the listing", || {
        let list = api.ok(BANK, "/customers/list", &json!({"purpose": "bank"}));
        (list["pins"] == json!([])).then_some(())
    });
    dies(&api, &kept, "deceased");
    let events = read(&api, &mut json!("start"));
    assert_eq!(events.last().unwrap()["kind"], "ListingEnded");
}

#[test]
fn a_list_that_is_out_of_use_is_not_shown_but_can_be_ended() {
    let (api, pins) = start(json!({}), json!({}));
    add(&api, &pins[0]);
    let mut purposes = api.ok(CENTRE, "/directory/list", &json!({"kind": "purpose"}));
    let mut entry = purposes["entries"][0]["entry"].take();
    entry["terms"]["customers_only"] = json!(false);
    assert_eq!(api.entry(CENTRE, 1, entry).0, 200);
    assert!(followers(&api, CITIZEN, json!({})).is_empty());
    assert_eq!(decide(&api, "end"), (200, json!(true)));
}

#[test]
fn a_forbidden_or_impossible_birth_date_fails_only_its_row() {
    let (api, pins) = start(json!({"released": ["name"]}), json!({}));
    let rows = json!({"add": [{"pin": pins[0]}, {"pin": pins[1], "birth_date": "1950-01-01"},
        {"pin": pins[2], "birth_date": "1950-02-31"}]});
    let results = change(&api, rows)["results"].take();
    assert_eq!(results[0]["outcome"], "listed");
    assert!(results[1]["error"].to_string().contains("BNY-0204"));
    assert!(results[2]["error"].to_string().contains("date that exists"));
}

#[test]
fn a_list_needs_a_period_unless_its_purpose_is_suspended() {
    let (api, _) = start(json!({}), json!({}));
    let mut purposes = api.ok(CENTRE, "/directory/list", &json!({"kind": "purpose"}));
    let mut entry = purposes["entries"][0]["entry"].take();
    entry["terms"]["listing_days"] = json!(0);
    let (status, refusal) = api.entry(CENTRE, 1, entry.clone());
    assert_eq!(status, 400);
    assert!(refusal.to_string().contains("listing_days"), "{refusal}");
    entry["suspended"] = json!(true);
    assert_eq!(api.entry(CENTRE, 1, entry).0, 200);
}

#[test]
fn another_officers_widening_releases_nothing_that_waits() {
    let (api, _) = start(json!({}), json!({}));
    let officer = json!({"organisation": "bank", "role": "agency", "subject": "s"});
    let account = json!({"id": "own", "officer": officer});
    let purpose = |id: &str, released: &str, limit: u32| {
        let purpose = json!({"title": "Tax", "legal_basis": "Law", "released": [released],
            "daily_limit": limit, "miss_limit": 9});
        json!({"id": id, "purpose": purpose})
    };
    let organisation = |purposes: &[&str]| {
        let organisation = json!({"title": "Bank", "purposes": purposes});
        json!({"id": "bank", "organisation": organisation})
    };
    let waiting = || {
        let request = json!({"kind": "officer", "id": "own"});
        let listed = api.ok(CENTRE, "/directory/list", &request);
        let grants = listed["entries"][0]["waiting"].as_array().into_iter();
        Value::from_iter(grants.flatten().map(|it| it["purpose"].clone()))
    };
    for (who, version, entry, expected) in [
        (CENTRE, 0, purpose("aid", "name", 9), json!([])),
        (CENTRE, 0, purpose("tax", "name", 9), json!([])),
        (SECOND, 0, account.clone(), json!(["bank"])),
        (CENTRE, 1, account.clone(), json!([])),
        (SECOND, 1, organisation(&["bank", "tax"]), json!(["tax"])),
        (
            CENTRE,
            2,
            organisation(&["aid", "bank", "tax"]),
            json!(["tax"]),
        ),
        (CENTRE, 2, account.clone(), json!([])),
        (SECOND, 1, purpose("tax", "religion", 9), json!(["tax"])),
        (CENTRE, 2, purpose("tax", "religion", 99), json!(["tax"])),
        (CENTRE, 3, account, json!([])),
        (CENTRE, 3, purpose("tax", "religion", 999), json!([])),
    ] {
        assert_eq!(api.entry(who, version, entry.clone()).0, 200, "{entry}");
        assert_eq!(waiting(), expected, "{who} {entry}");
    }
}
