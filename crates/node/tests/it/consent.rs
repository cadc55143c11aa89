//! Purposes that need consent: what an agency learns without one, and how one ends.

use std::os::unix::fs::PermissionsExt as _;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use axum::http::StatusCode;
use banyan_domain::{Actor, NodeId, Principal, Role};
use banyan_service::Authenticated;
use banyan_service::pipeline::admission::{Arrival, Gate};
use banyan_service::pipeline::clock::{Clock as _, SystemClock};
use banyan_service::pipeline::limiter::{ConcurrencyLimiter, Counter};
use banyan_service::sharing::consent::{CERTIFICATE, SignedIn};
use banyan_wire::errors::Code;
use banyan_wire::v1;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use super::api::{
    AUDITOR, Api, BANK, CENTRE, SECOND, WARD, data, day, eventually, name, vinh, with,
};
use super::cluster::PATIENCE;
use super::feed::{correct, dies, members, read};
use super::integrators::query;

const NOBODY: &str = "001099999999";
const BORN: &str = "1990-01-01";
const LEVEL: &str = "urn:level-2";

/// A bank whose purpose needs consent, and the citizens 1 and 2.
fn start(config: &str, purpose: Value, terms: Value) -> (Api, [String; 2]) {
    let api = Api::start(1, config);
    api.bank(
        with(json!({"legal_basis": "", "released": ["name"]}), purpose),
        with(json!({"assurance": [CERTIFICATE, LEVEL]}), terms),
    );
    let pins = [("An", "012345678"), ("Ba", "012345679")].map(|(given, cmnd)| {
        api.person(with(
            data(given, BORN, "female", &vinh()),
            json!({"cmnd": cmnd}),
        ))
    });
    (api, pins)
}

fn feed() -> Value {
    json!({"feed": {"kinds": ["PersonCorrected", "DeathRecorded"], "area": "all", "daily_limit": 99}})
}

fn ask(api: &Api, citizen: u32, path: &str, more: Value) -> (u16, Value) {
    let request = with(json!({"organisation": "bank", "purpose": "bank"}), more);
    api.post(&format!("citizen-{citizen}/citizen/-"), path, &request)
}

fn give(api: &Api, citizen: u32, purpose_version: u32) {
    let (status, answer) = ask(
        api,
        citizen,
        "/consents/give",
        json!({"purpose_version": purpose_version}),
    );
    assert_eq!(status, 200, "{answer}");
}

fn decide(api: &Api, citizen: u32, action: &str) {
    let (_, answer) = ask(api, citizen, "/followers/change", json!({"action": action}));
    assert_eq!(answer["changed"], true, "{answer}");
}

fn is_released(api: &Api, pin: &str) -> bool {
    let (status, answer) = query(api, json!({"pin": pin}));
    assert!(status == 200 || answer["code"] == "BNY-0210", "{answer}");
    status == 200
}

/// The method and the state of each of a person's consents, newest first.
fn evidence(api: &Api, pin: &str) -> Value {
    let all = api.ok(AUDITOR, "/followers/list", &json!({"pin": pin}));
    members(all["consents"].as_array().unwrap(), &["method", "state"])
}

fn change_purpose(api: &Api, change: impl FnOnce(&mut Value)) {
    let mut purposes = api.ok(CENTRE, "/directory/list", &json!({"kind": "purpose"}));
    let mut current = purposes["entries"][0].take();
    change(&mut current["entry"]);
    let version = current["version"].as_u64().unwrap() as u32;
    assert_eq!(api.entry(CENTRE, version, current["entry"].take()).0, 200);
}

#[test]
fn without_consent_a_person_and_an_unknown_number_get_the_same_answers_and_cost_a_miss() {
    let (api, [consenting, other]) = start(
        "",
        json!({"biometric_verify": true, "miss_limit": 8}),
        json!({"card_status": true, "by_cmnd": true}),
    );
    give(&api, 1, 1);
    let print =
        banyan_wire::json::token(include_bytes!("../../../fingerprint/tests/synthetic.wsq"));
    let answers = |pin: &str, cmnd: &str| {
        [
            ("/persons/query", json!({"pin": pin})),
            ("/persons/query", json!({"pin": pin, "card": {}})),
            ("/persons/query", json!({"cmnd": cmnd})),
            (
                "/biometrics/verify",
                json!({"pin": pin, "images": [{"content": print}]}),
            ),
        ]
        .map(|(path, body)| api.post(BANK, path, &with(body, json!({"purpose": "bank"}))))
    };
    let titles = |answers: [(u16, Value); 4]| {
        Value::from_iter(answers.map(|(_, mut body)| body["title"].take()))
    };
    // Only a check within a consent gets as far as the matcher, which this cluster lacks.
    assert_eq!(
        titles(answers(&consenting, "012345678")),
        json!([null, null, null, "MATCHING_OFF"])
    );
    let unknown = answers(NOBODY, "099999999");
    assert_eq!(answers(&other, "012345679"), unknown);
    assert!(
        unknown.iter().all(|(_, body)| body["code"] == "BNY-0210"),
        "{unknown:?}"
    );
    // Each of the eight was a miss.
    assert_eq!(
        query(&api, json!({"pin": consenting})).1["code"],
        "BNY-0212"
    );
}

#[test]
fn a_withdrawal_drops_undelivered_events_of_readers_and_of_a_failing_webhook() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let key = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&key, "ab".repeat(32)).unwrap();
    std::fs::set_permissions(&key, std::fs::Permissions::from_mode(0o600)).unwrap();
    let config = format!(
        "[webhooks]\nallow = [{url:?}]\nkey_file = {:?}\n",
        key.path()
    );
    let (api, pins) = start(&config, feed(), json!({}));

    // It never accepts the first person's correction, which therefore blocks it until it is dropped.
    let (has_failed, accepted) = (
        Arc::new(AtomicBool::new(false)),
        Arc::new(Mutex::new(Vec::new())),
    );
    let shared = (
        Arc::clone(&has_failed),
        Arc::clone(&accepted),
        pins[0].clone(),
    );
    let receive = move |body: String| {
        let ((has_failed, accepted, pin), event) = (&shared, body.parse::<Value>().unwrap());
        std::future::ready(
            if event["pin"] == *pin && event["kind"] == "PersonCorrected" {
                has_failed.store(true, Ordering::Relaxed);
                StatusCode::SERVICE_UNAVAILABLE
            } else {
                accepted.lock().unwrap().push(event);
                StatusCode::OK
            },
        )
    };
    api.cluster.runtime.spawn(async move {
        let listener = tokio::net::TcpListener::from_std(listener).unwrap();
        axum::serve(listener, axum::Router::new().fallback(receive)).await
    });
    let webhook = json!({"url": url, "purpose": "bank", "backoff_max_seconds": 1});
    api.ok(
        BANK,
        "/subscriptions/change",
        &json!({"action": "add", "id": "s", "webhook": webhook}),
    );

    for (citizen, pin) in (1..).zip(&pins) {
        give(&api, citizen, 1);
        correct(&api, pin, json!({"name": name("Tư")}));
    }
    eventually("the first attempt", || {
        has_failed.load(Ordering::Relaxed).then_some(())
    });
    assert_eq!(read(&api, &mut json!("start")).len(), 2);
    decide(&api, 1, "end");
    assert!(!is_released(&api, &pins[0]));

    let expected = json!([
        ["PersonCorrected", pins[1], null],
        ["ListingEnded", pins[0], "citizen"]
    ]);
    let summary = |events: &[Value]| members(events, &["kind", "pin", "cause"]);
    assert_eq!(summary(&read(&api, &mut json!("start"))), expected);
    let delivered = eventually("the deliveries", || {
        Some(accepted.lock().unwrap().clone()).filter(|events| events.len() > 1)
    });
    assert_eq!(summary(&delivered), expected);
    assert!(delivered[1]["data"]["name"].is_null());

    give(&api, 1, 1);
    let again = read(&api, &mut json!("start"));
    assert_eq!(
        summary(&again),
        expected,
        "a new consent does not bring them back"
    );
}

#[test]
fn a_paper_consent_needs_permission_and_a_new_form_and_never_overrides_a_withdrawal() {
    let (api, [pin, _]) = start("", json!({"verified": ["birth_date"]}), json!({}));
    let add = |given: &str, form: &str| {
        let row =
            json!({"pin": pin, "name": name(given), "birth_date": BORN, "consent_form": form});
        let (_, mut answer) = api.post(
            BANK,
            "/customers/change",
            &json!({"purpose": "bank", "add": [row]}),
        );
        match answer["title"].take() {
            Value::Null => answer["results"][0]["outcome"].take(),
            title => title,
        }
    };
    assert_eq!(add("An", "F-1"), "NOT_AUTHORISED");
    change_purpose(&api, |entry| entry["terms"]["paper_consent"] = json!(true));
    assert_eq!(
        [add("An", ""), add("Sai", "F-1")],
        ["INVALID_FIELDS", "unmatched"]
    );
    assert!(!is_released(&api, &pin));
    assert_eq!(
        [add("An", "F-1"), add("An", "F-1")],
        ["listed", "already_listed"]
    );
    assert!(is_released(&api, &pin));

    decide(&api, 1, "end");
    assert_eq!(add("An", "F-2"), "unmatched");
    // The purpose has no feed, but the agency is told.
    let told = members(&read(&api, &mut json!("start")), &["kind", "pin", "cause"]);
    assert_eq!(told, json!([["ListingEnded", pin, "citizen"]]));
    decide(&api, 1, "allow");
    assert_eq!([add("An", "F-1"), add("An", "f-1")], ["INVALID_FIELDS"; 2]);
    assert!(!is_released(&api, &pin));
    assert_eq!(add("An", "F-2"), "listed");

    change_purpose(&api, |entry| {
        entry["purpose"]["released"] = json!(["name", "sex"])
    });
    assert!(!is_released(&api, &pin));
    assert_eq!(
        evidence(&api, &pin),
        json!([["paper", "outdated"], ["paper", "withdrawn"]])
    );
}

#[test]
fn a_withdrawal_bars_paper_consents_after_an_import_is_undone_and_repeated() {
    let (api, _) = start("", json!({}), json!({"paper_consent": true}));
    let (pin, import) = ("040075930001", "0000000000000007");
    let form = json!({"pin": pin, "data": data("Một", "1975-05-05", "male", &vinh())});
    let mut row = api.submission("register_person", form.clone());
    row["idempotency_key"] = api.key().into();
    api.ok(
        CENTRE,
        "/commands/batch",
        &json!({"submissions": [row], "import_id": import}),
    );
    let add = |form: &str| {
        let row = json!({"pin": pin, "name": name("Một"), "birth_date": "1975-05-05", "consent_form": form});
        let change = json!({"purpose": "bank", "add": [row]});
        api.ok(BANK, "/customers/change", &change)["results"][0]["outcome"].take()
    };
    assert_eq!(add("F-1"), "listed");
    decide(&api, 3, "end");

    let undo = json!({"pin": pin, "import_id": import, "reason": "Test"});
    api.accepts(CENTRE, "request_void", undo.clone());
    api.accepts(SECOND, "confirm_void", undo);
    api.accepts(CENTRE, "register_person", form);
    assert_eq!(add("F-1"), "unmatched");
    assert!(!is_released(&api, pin));
    decide(&api, 4, "allow");
    assert_eq!(add("F-2"), "listed");
}

#[test]
fn a_parents_consent_ends_with_a_bar() {
    let (api, [mother, _]) = start("", feed(), json!({}));
    let parents = json!({"mother": {"name": name("An"), "pin": mother}});
    let child = api.person(with(data("Ca", &day(-3_000), "male", &vinh()), parents));
    let for_child = |citizen| {
        ask(
            &api,
            citizen,
            "/consents/give",
            json!({"pin": child, "purpose_version": 1}),
        )
    };
    assert_eq!(for_child(2).1["code"], "BNY-0386");
    assert_eq!(for_child(1).1["consent"]["method"], "parent");
    assert!(is_released(&api, &child) && !is_released(&api, &mother));

    correct(&api, &child, json!({"name": name("Cả")}));
    let bar = json!({"pin": child, "other_pin": mother, "reason": "Order"});
    api.accepts(WARD, "bar_parent", bar.clone());
    assert!(!is_released(&api, &child));
    let events = read(&api, &mut json!("start"));
    assert!(
        events.iter().all(|event| event["kind"] == "ListingEnded"),
        "{events:?}"
    );
    assert_eq!(for_child(1).1["code"], "BNY-0386");
    assert_eq!(evidence(&api, &child), json!([["parent", "expired"]]));

    api.accepts(WARD, "lift_parent_bar", bar);
    assert!(!is_released(&api, &child), "it does not come back");
    assert_eq!(for_child(1).0, 200);
    assert!(is_released(&api, &child));
}

#[test]
fn a_withdrawal_names_the_consent_and_the_pin_that_the_agency_has() {
    let (api, [old, _]) = start("", feed(), json!({}));
    let (_, given) = ask(&api, 1, "/consents/give", json!({"purpose_version": 1}));
    correct(&api, &old, json!({"birth_date": "1991-01-01"}));
    let step = json!({"pin": old, "expected_version": 2, "reason": "Year"});
    assert_ne!(api.accepts(SECOND, "reestablish_pin", step)["pin"], old);
    decide(&api, 1, "end");
    assert_eq!(
        members(
            &read(&api, &mut json!("start")),
            &["kind", "pin", "consent_id"]
        ),
        json!([["ListingEnded", old, given["consent"]["id"]]])
    );
}

#[test]
fn a_legal_basis_does_not_open_the_feed_of_those_who_never_consented() {
    let (api, [_, other]) = start("", feed(), json!({}));
    correct(&api, &other, json!({"name": name("Tư")}));
    let mut purposes = api.ok(CENTRE, "/directory/list", &json!({"kind": "purpose"}));
    let mut entry = purposes["entries"][0]["entry"].take();
    entry["purpose"]["legal_basis"] = json!("Luật 1");
    entry["terms"] = json!({"listing_days": 365});
    let (_, refusal) = api.entry(CENTRE, 1, entry.clone());
    assert!(
        refusal.to_string().contains("terms.customers_only"),
        "{refusal}"
    );
    entry["terms"]["customers_only"] = json!(true);
    assert_eq!(api.entry(CENTRE, 1, entry).0, 200);
    assert!(read(&api, &mut json!("start")).is_empty());
}

#[test]
fn after_a_parting_no_event_shows_the_stranger_who_never_consented() {
    let (api, _) = start("", feed(), json!({}));
    let [kept, own] = ["1975-05-05"; 2].map(|born| api.person(data("Tư", born, "male", &vinh())));
    give(&api, 4, 1);
    let pair = json!({"pin": kept, "other_pin": own, "reason": "Test"});
    api.accepts(CENTRE, "report_duplicate", pair.clone());
    api.accepts(
        SECOND,
        "merge_records",
        with(
            pair.clone(),
            json!({"expected_version": 2, "other_version": 2}),
        ),
    );
    dies(&api, &kept, "deceased");
    let shows_kept = || {
        let events = read(&api, &mut json!("start"));
        events
            .iter()
            .any(|event| event["pin"] == kept && event["data"]["name"].is_object())
    };
    assert!(is_released(&api, &kept) && shows_kept());
    api.accepts(CENTRE, "part_records", pair);
    assert!(is_released(&api, &own) && !is_released(&api, &kept));
    assert!(!shows_kept());
}

#[test]
fn a_token_consents_only_through_a_fresh_sign_in_that_the_portal_has_seen() {
    let (api, [pin, _]) = start("", json!({}), json!({}));
    let service = api.cluster.nodes[0].as_ref().unwrap().service().unwrap();
    let gate = Arc::new(Gate {
        places: ConcurrencyLimiter::new(8),
        streams: ConcurrencyLimiter::new(8),
        forwarded: ConcurrencyLimiter::new(8),
        bodies: service.bodies().clone(),
        room: Box::new(|_| None),
        writes: Counter::default(),
        deadline_max: PATIENCE,
        metrics: Arc::clone(&service.metrics),
        refusals: None,
        clock: Arc::clone(&service.clock),
        stop: CancellationToken::new(),
    });
    // What the adapters make of a citizen's valid access token.
    let caller = Arc::new(Authenticated {
        actor: Actor {
            principal: Principal::new("citizen-1").unwrap(),
            role: Role::Citizen,
            admitted_by: NodeId(1),
            authentication: None,
        },
        not_after: i64::MAX,
        certificate: format!("{}token", Authenticated::TOKEN_PREFIX).into(),
    });
    let refusal = |is_from_portal: bool, assurance: &str, age_minutes: i64| {
        let request = v1::GiveConsentRequest {
            idempotency_key: super::people::key(1).into(),
            organisation: "bank".into(),
            purpose: "bank".into(),
            purpose_version: 1,
            assurance: assurance.into(),
            signed_in_ms: SystemClock.now_ms() - age_minutes * 60_000,
            ..Default::default()
        };
        let (caller, direct) = (Arc::clone(&caller), Arrival::Direct);
        let result = api.cluster.run(Box::pin(async {
            match is_from_portal {
                true => {
                    service
                        .call(&gate, caller, None, direct, SignedIn(request))
                        .await
                }
                false => service.call(&gate, caller, None, direct, request).await,
            }
        }));
        result.err().map(|detail| detail.known_code().unwrap())
    };
    for (is_from_portal, assurance, age_minutes) in [
        (false, LEVEL, 0),
        (true, CERTIFICATE, 0),
        (true, "urn:level-1", 0),
        (true, LEVEL, 11),
    ] {
        let code = refusal(is_from_portal, assurance, age_minutes);
        assert_eq!(
            code,
            Some(Code::ConsentRefused),
            "{is_from_portal} {assurance} {age_minutes}"
        );
    }
    assert!(!is_released(&api, &pin));
    assert_eq!(refusal(true, LEVEL, 0), None);
    assert!(is_released(&api, &pin));
}

#[test]
fn below_level_five_every_part_of_consent_names_the_level_that_it_needs() {
    let api = Api::start(1, "[node]\nfeature_level_max = 4\n");
    api.bank(json!({"released": ["name"]}), json!(null));
    api.person(data("An", BORN, "female", &vinh()));
    let purpose = json!({"title": "Loan", "daily_limit": 9, "miss_limit": 9});
    let officer = json!({"organisation": "bank", "role": "agency"});
    let terms = json!({"redirect_uris": ["https://bank.example/"]});
    let code = json!({"code": "c", "redirect_uri": "https://bank.example/", "code_verifier": "v"});
    for (_, refusal) in [
        api.entry(CENTRE, 0, json!({"id": "loan", "purpose": purpose})),
        api.entry(
            CENTRE,
            1,
            json!({"id": "bank", "officer": officer, "terms": terms}),
        ),
        ask(&api, 1, "/consents/give", json!({"purpose_version": 1})),
        api.post(BANK, "/consents/redeem", &code),
    ] {
        assert_eq!(
            refusal["code"],
            Code::FeatureNotEnabled.label(),
            "{refusal}"
        );
    }
}
