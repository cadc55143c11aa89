//! A citizen's access log tells nothing about a relative's affairs, and nothing before its delay.

use std::collections::BTreeSet;

use banyan_service::pipeline::clock::{Clock as _, SystemClock};
use banyan_wire::internal_v1::StoredAccess;
use banyan_wire::json::timestamp;
use prost::Message as _;
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use serde_json::{Value, json};

use super::api::{AUDITOR, Api, BANK, CENTRE, SECOND, WARD, data, day, ha_noi, name, vinh, with};
use super::console::page;

const HUSBAND: &str = "citizen-1/citizen/-";
const WIFE: &str = "citizen-2/citizen/-";
const NEW_WARD: &str = "refuge/registrar/00004";
const NAMED: &str = "NamedAsRelative";
const DAY_MS: i64 = 86_400_000;
/// A midnight in Viet Nam.
const MIDNIGHT: i64 = 20_000 * DAY_MS - 7 * 3_600_000;

fn home(place: Value) -> Value {
    with(place, json!({"detail": "9 Thử"}))
}

/// A husband and wife in one household, and an agency.
fn couple(delay_days: u32, terms: Value) -> (Api, [String; 2]) {
    let api = Api::start(1, "");
    let [him, her] = [("Ba", "male"), ("An", "female")]
        .map(|(given, sex)| api.person(data(given, "1990-02-03", sex, &vinh())));
    let marriage = json!({"pin": him, "other_pin": her, "date": "2015-06-15", "place": vinh()});
    api.accepts(CENTRE, "register_marriage", marriage);
    let household = json!({"pin": him, "place": home(vinh()), "date": "2021-01-01",
        "consented": true, "members": [{"pin": her, "relation": "spouse"}]});
    api.accepts(CENTRE, "register_household", household);
    let feed = json!({"kinds": ["ResidenceRegistered"], "area": "all", "daily_limit": 99});
    let purpose = json!({"released": ["name", "birth_date", "spouse"], "feed": feed,
        "disclosure_delay_days": delay_days});
    api.bank(purpose, terms);
    (api, [him, her])
}

fn leaving(api: &Api, her: &str) -> Value {
    let household = json!({"pin": her, "place": home(ha_noi()), "date": day(0), "consented": true});
    api.submission("register_household", household)
}

/// Stores a record as an earlier release did.
fn append(api: &Api, record: &StoredAccess) {
    let journal = &api.cluster.nodes[0].as_ref().unwrap().stores().journal;
    journal
        .append_access(record.encode_to_vec())
        .wait()
        .unwrap();
}

fn operations(entries: &[Value]) -> BTreeSet<&str> {
    entries
        .iter()
        .flat_map(|it| it["operation"].as_str())
        .collect()
}

#[track_caller]
fn assert_anonymous(entry: &Value) {
    let mut members = entry.as_object().unwrap().clone();
    let empty = [json!(null), json!(""), json!(0), json!(false), json!([])];
    members.retain(|_, value| !empty.contains(value));
    let time = members.remove("time").unwrap();
    let allowed = json!({"operation": NAMED, "outcome": "answered", "released": ["as_relative"]});
    assert_eq!(Value::from(members), allowed);
    assert_eq!(
        time.as_str().unwrap()[10..],
        timestamp(MIDNIGHT).unwrap()[10..]
    );
}

#[test]
fn a_relative_learns_only_the_day() {
    let (api, [him, her]) = couple(0, json!(null));
    let about = json!({"pin": her, "purpose": "errand"});
    let residence = with(about.clone(), json!({"kind": "residence"}));
    for who in [WARD, WIFE] {
        api.ok(who, "/residence/get", &about);
        for (path, body) in [("/confirmations", &about), ("/documents", &residence)] {
            let code = api.ok(who, &format!("{path}/issue"), body)["code"].take();
            api.ok(NEW_WARD, &format!("{path}/verify"), &json!({"code": code}));
        }
    }
    let dry = |it| with(it, json!({"dry_run": true}));
    api.ok(CENTRE, "/commands", &dry(leaving(&api, &her)));
    api.ok(CENTRE, "/commands", &leaving(&api, &her));
    api.ok(
        NEW_WARD,
        "/documents/issue",
        &with(about, json!({"kind": "marital-status"})),
    );
    api.ok(
        BANK,
        "/persons/query",
        &json!({"pin": her, "purpose": "bank"}),
    );
    for path in ["persons/2", "persons/2/history", "counter/divorce?person=2"] {
        page(&api, NEW_WARD, path);
    }
    let full_name = ["family", "middle", "given"]
        .map(|it| name("Ba")[it].as_str().unwrap_or_default().to_owned());
    let headers = "Origin: https://node\r\nSec-Fetch-Site: same-origin\r\n";
    for query in [him.clone(), full_name.join("+") + "+03/02/1990"] {
        let found = api.raw(
            0,
            NEW_WARD,
            "POST /console/find-person",
            headers,
            &format!("query={query}"),
        );
        assert!(found.contains(&him), "{found}");
    }
    let form = page(&api, NEW_WARD, &format!("counter/divorce?pin={him}"));
    assert!(form.contains("03/02/1990"), "{form}");
    let birth = json!({"name": name("Bé"), "birth_date": day(-1), "sex": "male",
        "birth_registration_place": ha_noi(), "mother": {"name": name("An"), "pin": her},
        "father": {"name": name("Ba"), "pin": him}});
    let divorce = json!({"pin": him, "other_pin": her, "date": day(0), "how": "divorce"});
    for (kind, content) in [("register_birth", birth), ("end_marriage", divorce)] {
        let submission = api.submission(kind, content);
        api.ok(NEW_WARD, "/commands", &dry(submission.clone()));
        api.ok(NEW_WARD, "/commands", &submission);
    }
    let audit = json!({"principal": "refuge", "purpose": "her complaint"});
    assert!(!api.pages(AUDITOR, "/audit/list", audit).is_empty());

    let seen = api.accesses(HUSBAND, json!({}));
    seen.iter().for_each(assert_anonymous);
    assert!(!seen.is_empty() && seen.windows(2).all(|it| it[0] != it[1]));
    let [audited, own] = [(AUDITOR, &him), (WIFE, &her)]
        .map(|(who, pin)| api.pages(who, "/access/list", json!({"pin": pin})));
    let reads = "GetResidence IssueConfirmation VerifyConfirmation IssueDocument VerifyDocument \
        QueryPerson DryRun";
    for read in reads.split(' ') {
        assert!(operations(&audited).contains(read), "{read}");
        assert!(operations(&own).contains(read), "{read}");
    }
    assert!(operations(&audited).is_superset(&["CheckRules", "GetPersons"].into()));
    for entry in &audited {
        for field in ["principal", "organisation", "operation"] {
            let found = api.pages(HUSBAND, "/access/list", json!({field: entry[field]}));
            assert!(entry[field].is_null() || found.is_empty(), "{field}");
        }
    }
    let [his, hers] = [HUSBAND, WIFE].map(|who| page(&api, who, "me/accesses"));
    assert!(his.contains("You were named"));
    for secret in ["errand", "Bank", "Trúc Bạch"] {
        assert!(hers.contains(secret) && !his.contains(secret), "{secret}");
    }
    for (path, part) in [
        ("/persons/get", "/person"),
        ("/residence/get", "/residence/household"),
    ] {
        let has_office = |who| {
            let answer = api.ok(who, path, &json!({"pin": him}));
            let office = &answer.pointer(part).expect(part)["provenance"]["office"];
            office.as_str().is_some_and(|it| !it.is_empty())
        };
        assert!(has_office(CENTRE) && !has_office(HUSBAND), "{path}");
    }
    let has_place = |who| {
        let answer = api.ok(who, "/persons/get", &json!({"pin": him}));
        answer["person"]["links"].to_string().contains("\"ward\"")
    };
    assert!(has_place(CENTRE) && !has_place(HUSBAND));
}

#[test]
fn relatives_in_records_of_earlier_releases_and_of_merged_persons_learn_no_more() {
    let (api, [him, _]) = couple(0, json!(null));
    let twin = api.person(data("Ba", "1990-02-03", "male", &vinh()));
    let pair = json!({"pin": him, "other_pin": twin, "reason": "Test"});
    api.submit(CENTRE, "report_duplicate", pair.clone());
    let version =
        |pin| api.ok(CENTRE, "/persons/get", &json!({"pin": pin}))["person"]["version"].take();
    let versions = json!({"expected_version": version(&him), "other_version": version(&twin)});
    api.accepts(SECOND, "merge_records", with(pair, versions));
    // His records are 1 and 3. Release 0.2.0 did not store what it released.
    let cases = [
        ("GetResidence", vec![1, 2], vec![], None, false),
        ("GetResidence", vec![1], vec![], None, true),
        ("GetResidence", vec![1, 2], vec![2], Some("residence"), true),
        ("IssueConfirmation", vec![2, 1], vec![], None, false),
        ("IssueConfirmation", vec![1, 2], vec![], None, true),
        (
            "VerifyConfirmation",
            vec![2, 3],
            vec![],
            Some("residence"),
            false,
        ),
        ("GetAttachment", vec![1, 2], vec![], Some("scan"), false),
        ("GetPersons", vec![1], vec![], Some("record"), false),
        ("GetPerson", vec![1], vec![], Some("record"), true),
        ("GetPerson", vec![3], vec![], Some("record"), false),
        ("FindPersons", vec![1], vec![], None, false),
        ("CheckRules", vec![1], vec![], None, false),
        ("DryRun", vec![1, 2], vec![], None, false),
        ("DryRun", vec![1, 2], vec![], Some("record"), true),
        ("QueryPerson", vec![2, 3], vec![3], Some("spouse"), false),
        ("ReadEvents", vec![3, 1], vec![1], Some("spouse"), true),
    ];
    for (at, (method, persons, relatives, released, _)) in (0..).zip(cases.clone()) {
        let record = StoredAccess {
            time_ms: MIDNIGHT - at * DAY_MS - 5,
            principal: "refuge".into(),
            area: "00004".into(),
            purpose: "console".into(),
            method: method.into(),
            identity_ids: Vec::from_iter((persons == [3]).then_some(3)),
            person_ids: persons,
            relative_ids: relatives,
            released: Vec::from_iter(released.map(String::from)),
            ..Default::default()
        };
        append(&api, &record);
    }
    let seen = api.accesses(HUSBAND, json!({"until_ms": MIDNIGHT}));
    assert_eq!(seen.len(), cases.len());
    for (entry, (method, _, _, released, is_subject)) in seen.iter().zip(cases) {
        if is_subject {
            assert_eq!(entry["operation"], method);
            assert_eq!(entry["released"][0], json!(released));
        } else {
            assert_anonymous(entry);
        }
    }
}

#[test]
fn pages_ranges_and_cursors_depend_only_on_the_visible_entries() {
    let (api, _) = couple(0, json!(null));
    let (mut rng, mut visible) = (StdRng::seed_from_u64(1), BTreeSet::new());
    for _ in 0..60 {
        let midnight = MIDNIGHT + rng.random_range(0..12) * DAY_MS;
        let time_ms = midnight + rng.random_range(1..DAY_MS);
        let [is_own, was_delayed] = [0.3, 0.5].map(|it| rng.random_bool(it));
        let record = StoredAccess {
            time_ms,
            person_ids: vec![1, 2],
            relative_ids: vec![if is_own { 2 } else { 1 }],
            hidden_until_ms: if was_delayed { time_ms + DAY_MS } else { 0 },
            ..Default::default()
        };
        append(&api, &record);
        if is_own || !was_delayed {
            visible.insert(if is_own { time_ms } else { midnight });
        }
    }
    assert_eq!(
        api.accesses(HUSBAND, json!({"limit": 1})).len(),
        visible.len()
    );
    for _ in 0..20 {
        let since = MIDNIGHT + rng.random_range(-DAY_MS..9 * DAY_MS);
        let until = since + rng.random_range(0..4 * DAY_MS);
        let filter = json!({"since_ms": since, "until_ms": until, "limit": rng.random_range(1..5)});
        let seen = api.pages(HUSBAND, "/access/list", filter);
        let expected = visible.range(since..=until).rev();
        assert_eq!(
            Value::from_iter(seen.iter().map(|it| it["time"].clone())),
            Value::from_iter(expected.map(|it| timestamp(*it)))
        );
    }
    let first = api.ok(
        HUSBAND,
        "/access/list",
        &json!({"operation": NAMED, "limit": 1}),
    );
    let day = visible.iter().rfind(|it| (*it - MIDNIGHT) % DAY_MS == 0);
    assert_eq!(first["cursor"], format!("{:x}-0-0-0", day.unwrap()));
}

#[test]
fn every_call_of_an_agency_is_delayed_and_none_can_borrow_a_purpose() {
    let (api, [_, her]) = couple(90, json!({"customers_only": true, "listing_days": 365}));
    let issued = api.ok(
        WARD,
        "/documents/issue",
        &json!({"kind": "residence", "pin": her}),
    );
    let check = json!({"code": issued["code"]});
    let identity = json!({"pin": her, "name": name("An"), "birth_date": "1990-02-03"});
    let calls = [
        ("/customers/change", json!({"add": [identity]})),
        ("/customers/list", json!({})),
        ("/persons/query", identity),
        ("/documents/verify", check.clone()),
        ("/events/read", json!({"cursor": "start"})),
    ];
    let open = json!({"title": "Open", "legal_basis": "Law", "daily_limit": 9, "miss_limit": 9,
        "released": ["name", "birth_date"]});
    assert_eq!(
        api.entry(CENTRE, 0, json!({"id": "open", "purpose": open}))
            .0,
        200
    );
    let under = |body: &Value, purpose: &str| with(body.clone(), json!({"purpose": purpose}));
    for (path, body) in &calls {
        if *path == "/events/read" {
            api.ok(CENTRE, "/commands", &leaving(&api, &her));
        }
        api.ok(BANK, path, &under(body, "bank"));
        for (who, purpose) in [(BANK, "open"), ("other/agency/-", "bank")] {
            let status = api.post(who, path, &under(body, purpose)).0;
            assert!(matches!(status, 403 | 404), "{path}: {status}");
        }
    }
    // The console's fixed purpose stays usable when another agency's has that id.
    let namesake = json!({"id": "console", "purpose": {"title": "Other", "legal_basis": "Law",
        "daily_limit": 9, "miss_limit": 9, "released": ["name"]}});
    assert_eq!(api.entry(CENTRE, 0, namesake).0, 200);
    for purpose in ["", "console"] {
        api.ok(BANK, "/documents/verify", &under(&check, purpose));
    }
    assert_eq!(api.post(BANK, "/persons/get", &json!({"pin": her})).0, 403);
    let logged = api.accesses(AUDITOR, json!({"principal": "bank"}));
    assert!(logged.len() >= 2 * calls.len() + 3);
    for entry in &logged {
        assert!(entry["hidden_until"].as_str() > Some(&day(88)), "{entry}");
    }
    let of_release_0_3 = StoredAccess {
        time_ms: SystemClock.now_ms(),
        role: "agency".into(),
        organisation: "bank".into(),
        purpose: "bank".into(),
        method: "VerifyDocument".into(),
        person_ids: vec![2],
        ..Default::default()
    };
    append(&api, &of_release_0_3);
    let seen = || api.accesses(WIFE, json!({"organisation": "bank"})).len();
    assert_eq!(seen(), 0);

    let both =
        json!({"id": "bank", "organisation": {"title": "Bank", "purposes": ["bank", "open"]}});
    assert_eq!(api.entry(CENTRE, 1, both).0, 200);
    api.ok(BANK, "/documents/verify", &under(&check, "open"));
    assert_eq!(seen(), 1);

    // Withdrawing the purpose does not lift the delay of earlier checks.
    let open = json!({"id": "bank", "organisation": {"title": "Bank", "purposes": ["open"]}});
    assert_eq!(api.entry(CENTRE, 2, open).0, 200);
    assert_eq!(seen(), 1);
}

#[test]
fn the_portal_names_the_fields_that_an_agency_has_received() {
    let (api, [him, _]) = couple(0, json!(null));
    let query = json!({"purpose": "bank", "pin": him, "fields": ["birth_date"]});
    api.ok("bank/agency/-", "/persons/query", &query);
    api.accesses("citizen-1/citizen/-", json!({}));
    let text = page(&api, "citizen-1/citizen/-", "me/accesses");
    assert!(text.contains("Released: Date of birth</p>"), "{text}");
}

#[test]
fn own_visits_are_listed_only_on_request() {
    let (api, [him, _]) = couple(0, json!(null));
    for who in [WARD, HUSBAND, HUSBAND, HUSBAND] {
        api.ok(who, "/persons/get", &json!({"pin": him}));
    }
    let own = api.accesses(HUSBAND, json!({"principal": "citizen-1"}));
    assert_eq!(own.len(), 3);
    let first = api.ok(HUSBAND, "/access/list", &json!({"limit": 1}));
    assert_eq!(first["records"][0]["principal"], "vinh");
}
