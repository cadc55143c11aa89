//! What trusted portals hear of applications, in the change feed and by webhook.

use banyan_drill::receiver::Receiver;
use serde_json::{Value, json};

use super::api::{AUDITOR, Api, CENTRE, data, day, ha_noi, vinh, with};
use super::feed::members;

const NATIONAL: &str = "national/agency/-";
const RIVAL: &str = "rival/agency/-";

/// A purpose whose area and list of customers cover nobody in this test.
fn purpose(id: &str, files_applications: bool) -> Value {
    let kinds = ["ApplicationChanged", "StayChanged"];
    let feed = json!({"kinds": kinds, "area": "79", "daily_limit": 99});
    let terms = json!({"files_applications": files_applications, "customers_only": true, "listing_days": 9});
    json!({"id": id, "terms": terms, "purpose": {"title": "Portal", "legal_basis": "Law",
        "released": ["name"], "daily_limit": 99, "miss_limit": 9, "feed": feed}})
}

fn onboard(api: &Api) {
    let mut entries = vec![purpose("portal", true), purpose("kiosk", true)];
    for id in ["national", "rival"] {
        entries.extend([
            json!({"id": id, "organisation": {"title": id, "purposes": ["portal", "kiosk"]}}),
            json!({"id": id, "officer": {"organisation": id, "role": "agency"}}),
        ]);
    }
    for entry in entries {
        let (status, answer) = api.entry(CENTRE, 0, entry);
        assert_eq!(status, 200, "{answer}");
    }
}

fn file(api: &Api, who: &str, caller: Value, pin: &str) -> Value {
    let stay = json!({"pin": pin, "place": vinh(), "from": day(0), "until": day(200)});
    let filing = json!({"procedure": "temporary_residence", "command": {"register_stay": stay}});
    let request = with(caller, json!({"filing": filing}));
    api.ok(who, "/applications/file", &request)["application"]["id"].take()
}

fn held(api: &Api, id: &Value) -> Value {
    api.ok(CENTRE, "/applications/get", &json!({"id": id}))["application"].take()
}

fn decide(api: &Api, id: &Value, action: &str) {
    let request = json!({"id": id, "action": action, "note": "Giấy tờ",
        "expected_version": held(api, id)["version"]});
    api.ok(CENTRE, "/applications/decide", &request);
}

fn heard(api: &Api, who: &str, purpose: &str) -> Vec<Value> {
    let page = api.ok(
        who,
        "/events/read",
        &json!({"purpose": purpose, "cursor": "start"}),
    );
    assert_eq!(page["more"], false);
    page["events"].as_array().unwrap().clone()
}

#[test]
fn only_the_portal_that_filed_an_application_hears_of_it() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let receiver = runtime.block_on(Receiver::start()).unwrap();
    let keys = tempfile::tempdir().unwrap();
    let api = Api::start(1, &receiver.config(keys.path()).unwrap());
    onboard(&api);
    for (who, path) in [(NATIONAL, "national"), (RIVAL, "rival")] {
        let webhook = json!({"url": receiver.url(path), "purpose": "portal"});
        let request = json!({"action": "add", "id": "states", "webhook": webhook});
        api.ok(who, "/subscriptions/change", &request);
    }
    let [own, an, binh] =
        ["Một", "An", "Bình"].map(|it| api.person(data(it, "1980-01-01", "male", &ha_noi())));
    decide(
        &api,
        &file(&api, "citizen-1/citizen/-", json!({}), &own),
        "refuse",
    );

    let caller = json!({"purpose": "portal", "pin": an});
    let id = file(&api, NATIONAL, caller.clone(), &an);
    decide(&api, &id, "ask");
    let supply = json!({"id": id, "action": "supply", "note": "Đây"});
    api.ok(NATIONAL, "/applications/answer", &with(caller, supply));
    let it = held(&api, &id);
    let approval =
        json!({"id": id, "expected_version": it["version"], "command": it["filing"]["command"]});
    let command = json!({"office": "C06", "legal_basis": it["legal_basis"],
        "document": {"kind": it["source"], "number": id}, "approve_application": approval});
    api.ok(CENTRE, "/commands", &json!({"command": command}));

    let events = heard(&api, NATIONAL, "portal");
    let expected = ["submitted", "more_asked", "submitted", "approved"].map(|state| {
        let application = json!({"id": id, "procedure": "temporary_residence", "state": state});
        json!(["ApplicationChanged", an, application, 0, {}, true])
    });
    let shown = ["kind", "pin", "application", "version", "data", "pin_only"];
    assert_eq!(members(&events, &shown), json!(expected));
    let posted = runtime.block_on(receiver.wait("national", 4));
    assert_eq!(Vec::from_iter(posted.iter().map(|it| it.json())), events);
    assert_eq!(heard(&api, NATIONAL, "kiosk"), [Value::Null; 0]);
    assert_eq!(heard(&api, RIVAL, "portal"), [Value::Null; 0]);

    // Webhooks are in order, so the rival's first shows that it has passed over the others.
    let rivals = file(
        &api,
        RIVAL,
        json!({"purpose": "portal", "pin": binh}),
        &binh,
    );
    let first = runtime.block_on(receiver.wait("rival", 1))[0].json();
    assert_eq!(first["application"]["id"], rivals);
    assert_eq!(heard(&api, NATIONAL, "portal"), events);

    let records = api.accesses(AUDITOR, json!({"principal": "national"}));
    for method in ["ReadEvents", "DeliverEvents"] {
        let record = records
            .iter()
            .find(|it| it["operation"] == method)
            .expect(method);
        assert_eq!(
            record["released"],
            json!(["pin", "application"]),
            "{record}"
        );
    }
    assert_eq!(api.entry(CENTRE, 1, purpose("portal", false)).0, 200);
    assert_eq!(heard(&api, NATIONAL, "portal"), [Value::Null; 0]);
}
