//! What an agency or another system relies on: true answers, limits, keys and options of purposes.

use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::api::{
    Api, BANK, CENTRE, SECOND, WARD, data, day, eventually, ha_noi, name, vinh, with,
};

pub(crate) fn query(api: &Api, more: Value) -> (u16, Value) {
    api.post(
        BANK,
        "/persons/query",
        &with(json!({"purpose": "bank"}), more),
    )
}

/// Asks whether a PIN is that of Đổi, born on 5 May 1976.
fn verify_by_soap(api: &Api, pin: &str) -> String {
    claim_by_soap(api, pin, "")
}

/// [`verify_by_soap`] with more elements in the request.
pub(crate) fn claim_by_soap(api: &Api, pin: &str, elements: &str) -> String {
    let envelope = include_str!("../../../fuzz/inputs/xml/valid-request.xml")
        .replace("040190012345", pin)
        .replace("<HoVaTen>", &format!("{elements}<HoVaTen>"))
        .replace(">tax<", ">bank<")
        .replace("Lô Thị An", "Tạ Đình Đổi")
        .replace("1990-11-03", "1976-05-05");
    let request = format!(
        "POST /api/v1/qcvn109 HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\
        Content-Type: text/xml\r\nContent-Length: {}\r\n\r\n{envelope}",
        envelope.len()
    );
    let leaf = Some(super::roles::leaf(&format!("client/{BANK}")));
    api.cluster.run(async {
        super::http_edge::send(
            super::http_edge::connect(&api.cluster, leaf).await,
            &request,
        )
        .await
    })
}

#[test]
fn every_claimed_part_is_compared() {
    let api = Api::start(1, "");
    api.bank(
        json!({"verified": ["temporary_residence", "father"]}),
        json!(null),
    );
    let father = json!({"name": name("Ba"), "nationality": "VN"});
    let pin = api.person(with(
        data("Út", "1986-01-01", "female", &ha_noi()),
        json!({"father": father}),
    ));
    let [from, until] = [-5, 40].map(day);
    let stay =
        json!({"place": with(vinh(), json!({"detail": "1 Thử"})), "from": from, "until": until});
    api.accepts(
        CENTRE,
        "register_stay",
        with(stay.clone(), json!({"pin": pin})),
    );
    for (field, held, wrong) in [
        ("temporary_residence", &stay, json!({"from": "2015-01-01"})),
        ("temporary_residence", &stay, json!({"until": "2045-01-01"})),
        ("temporary_residence", &stay, json!({"place": ha_noi()})),
        ("father", &father, json!({"nationality": "FR"})),
        ("father", &father, json!({"cmnd": "012345678"})),
    ] {
        for (claim, agrees) in [(held.clone(), true), (with(held.clone(), wrong), false)] {
            let answer = query(&api, json!({"pin": pin, "claimed": {field: claim}})).1;
            assert_eq!(answer["verified"][field], agrees, "{claim} {answer}");
        }
    }
}

#[test]
fn a_doubted_fact_is_flagged_and_never_confirmed() {
    let api = Api::start(1, "");
    api.bank(
        json!({"released": ["sex"], "verified": ["marital_status"]}),
        json!(null),
    );
    let person = |given, sex, more| api.person(with(data(given, "1975-05-05", sex, &vinh()), more));
    let single = json!({"marital_status": "never_married"});
    let pin = person("An", "male", single.clone());
    let ask = || query(&api, json!({"pin": pin, "claimed": single})).1;
    assert_eq!(ask()["verified"]["marital_status"], true);
    let spouse = json!({"name": name("An"), "pin": pin});
    person(
        "Hoà",
        "female",
        json!({"marital_status": "married", "spouse": spouse}),
    );
    assert_eq!(ask()["verified"]["marital_status"], false);
    assert_eq!(ask()["under_review"], json!(["marital_status"]));
    assert_eq!(query(&api, json!({"pin": pin})).1.get("under_review"), None);
}

#[test]
fn no_successor_of_a_split_ward_is_confirmed() {
    let api = Api::start(1, "");
    api.bank(json!({"verified": ["permanent_residence"]}), json!(null));
    let home = json!({"province": "40", "district": "412", "ward": "16663"});
    let form = json!({"data": data("An", "1975-05-05", "male", &home)});
    let mut form = api.submission("register_person", form);
    form["command"]["document"]["issued"] = json!("2021-03-04");
    let pin = api.ok(CENTRE, "/commands", &form)["pin"].clone();
    let units =
        json!([{"unit": "16700", "name": "Phường Mới", "above": "412", "part_of": ["16663"]}]);
    api.accepts(
        CENTRE,
        "reform_units",
        json!({"since": "2026-01-01", "units": units}),
    );
    for (place, is_certain) in [
        (json!({"ward": "16663"}), false),
        (json!({"ward": "16700"}), false),
        (json!({"province": "40"}), true),
    ] {
        let answer = query(
            &api,
            json!({"pin": pin, "claimed": {"permanent_residence": place}}),
        )
        .1;
        assert_eq!(
            answer["verified"]["permanent_residence"], is_certain,
            "{place} {answer}"
        );
        assert_eq!(
            answer.get("under_review").is_none(),
            is_certain,
            "{place} {answer}"
        );
    }
}

#[test]
fn a_replaced_pin_is_flagged_in_every_adapter() {
    let api = Api::start(1, "");
    api.bank(json!({"released": ["name", "birth_date"]}), json!(null));
    let old = api.person(data("Đổi", "1975-05-05", "male", &ha_noi()));
    let corrected = data("Đổi", "1976-05-05", "male", &ha_noi());
    api.accepts(
        CENTRE,
        "correct_person",
        json!({"pin": old, "expected_version": 1, "data": corrected, "reason": "Year"}),
    );
    let made = api.accepts(
        SECOND,
        "reestablish_pin",
        json!({"pin": old, "expected_version": 2, "reason": "Year"}),
    );
    let new = made["pin"].as_str().unwrap();
    for (pin, is_replaced) in [(&*old, true), (new, false)] {
        let answer = query(&api, json!({"pin": pin})).1;
        assert_eq!(
            (&answer["replaced"], answer["current_pin"] == new),
            (&json!(is_replaced), is_replaced)
        );
        for (who, line, body) in [
            (
                BANK,
                format!("GET /osia/3rdparty/v1/attributes/bank/{pin}?transactionId=1"),
                "",
            ),
            (
                WARD,
                format!("GET /osia/dataaccess/v1/persons/{pin}?attributeNames=uin"),
                "",
            ),
            (
                BANK,
                format!("POST /osia/3rdparty/v1/verify/{pin}?transactionId=1"),
                r#"{"biographicData": {"dateOfBirth": "1976-05-05"}}"#,
            ),
        ] {
            let response = api.raw(0, who, &line, "", body);
            assert!(response.starts_with("HTTP/1.1 200"), "{response}");
            assert_eq!(
                response.contains(&format!("banyan-replaced-by: {new}")),
                is_replaced,
                "{response}"
            );
            assert_eq!(
                response
                    .split_once("\r\n\r\n")
                    .unwrap()
                    .1
                    .contains("replaced"),
                is_replaced,
                "{response}"
            );
        }
        let document = format!(
            "GET /osia/dataaccess/v1/persons/{pin}/document?doctype=residence&format=pdf HTTP/1.1\r\n\
            Host: node\r\nConnection: close\r\n\r\n"
        );
        let mut bytes = Vec::new();
        api.cluster.run(async {
            let leaf = super::roles::leaf(&format!("client/{CENTRE}"));
            let mut stream = super::http_edge::connect(&api.cluster, Some(leaf)).await;
            stream.write_all(document.as_bytes()).await.unwrap();
            stream.flush().await.unwrap();
            let _ = stream.read_to_end(&mut bytes).await;
        });
        assert_eq!(
            String::from_utf8_lossy(&bytes).contains("banyan-replaced-by"),
            is_replaced
        );
        let response = verify_by_soap(&api, pin);
        assert!(response.contains("<TonTai>true"), "{response}");
        assert_eq!(
            response.contains(&format!("<ReplacedBy>{new}")),
            is_replaced
        );
    }
}

#[test]
fn one_person_id_registers_one_person_whoever_completes_it() {
    let api = Api::start(1, "");
    let osia = |who: &str, method: &str, path: &str, body: Value| {
        let line = format!(
            "{method} /osia/pr/v1/persons/p1{path}?transactionId={}",
            api.number()
        );
        api.call(0, who, &line, &body).0
    };
    let persons = || {
        api.ok(CENTRE, "/persons/scan", &json!({}))["persons"]
            .as_array()
            .unwrap()
            .len()
    };
    assert_eq!(
        osia(
            "a/registrar/40",
            "POST",
            "",
            json!({"status": "ACTIVE", "physicalStatus": "ALIVE"})
        ),
        201
    );
    for gender in ["U", "M"] {
        let form = json!({"identityType": "form", "status": "VALID", "biographicData": {"fullName": "Ngô Văn Lẻ",
            "dateOfBirth": "1990-08-09", "gender": gender, "nationality": "VN", "birthRegistrationPlace.province": "40"}});
        assert_eq!(
            osia(
                "a/registrar/40",
                "POST",
                &format!("/identities/{gender}"),
                form
            ),
            201
        );
    }
    assert_eq!(
        osia(
            "a/registrar/40",
            "PUT",
            "/identities/U/reference",
            json!({})
        ),
        400
    );
    assert_eq!(
        api.ok(CENTRE, "/persons/scan", &json!({"due": true}))["persons"],
        json!([])
    );
    let statuses = std::thread::scope(|scope| {
        let define =
            |who| scope.spawn(move || osia(who, "PUT", "/identities/M/reference", json!({})));
        ["a/registrar/40", "b/registrar/40", "c/registrar/40", CENTRE]
            .map(define)
            .map(|it| it.join().unwrap())
    });
    assert!(
        statuses.contains(&204) && statuses.iter().all(|it| [204, 409].contains(it)),
        "{statuses:?}"
    );
    assert_eq!(persons(), 1);

    // A record without an alias of its own has an opaque one, which nobody else can take.
    let pin = api.person(data("An", "1980-01-01", "male", &vinh()));
    let search = json!([{"attributeName": "uin", "operator": "=", "value": pin}]);
    let found = api
        .call(0, WARD, "POST /osia/pr/v1/persons?transactionId=1", &search)
        .1;
    let id = found[0]["personId"].as_str().unwrap();
    assert!(
        id.len() == 33 && !found.to_string().contains("R2"),
        "{found}"
    );
    assert_eq!(
        api.call(
            0,
            WARD,
            &format!("GET /osia/pr/v1/persons/{id}?transactionId=1"),
            &json!({})
        )
        .1["personId"],
        id
    );
    assert_eq!(
        api.submit(WARD, "save_draft", json!({"kind": "person", "id": id}))
            .0,
        409
    );
}

#[test]
fn a_daily_limit_holds_across_nodes_and_a_random_key_works_once_through_any() {
    let api = Api::start(3, "");
    api.bank(
        json!({"released": ["name"], "daily_limit": 10}),
        json!(null),
    );
    let mut submission = api.submission(
        "register_person",
        json!({"data": data("Lộc", "1980-02-02", "male", &vinh())}),
    );
    submission["idempotency_key"] = api.key().into();
    let everywhere = |count: usize, who: &str, path: &str, body: &Value| {
        let (api, line) = (&api, &format!("POST /api/v1{path}"));
        std::thread::scope(|scope| {
            let calls = Vec::from_iter(
                (0..count).map(|at| scope.spawn(move || api.call(at % 3, who, line, body))),
            );
            Vec::from_iter(calls.into_iter().map(|it| it.join().unwrap()))
        })
    };
    let made = everywhere(6, CENTRE, "/commands", &submission);
    assert!(
        made.iter()
            .all(|it| it.0 == 200 && it.1["pin"] == made[0].1["pin"]),
        "{made:?}"
    );
    assert_eq!(
        made.iter().filter(|it| it.1["replayed"] == false).count(),
        1
    );
    submission["command"]["office"] = "Other".into();
    assert_eq!(
        api.post(CENTRE, "/commands", &submission).1["title"],
        "IDEMPOTENCY_KEY_REUSED"
    );

    let ask =
        json!({"purpose": "bank", "pin": made[0].1["pin"], "consistency": {"linearizable": {}}});
    let answers = everywhere(30, BANK, "/persons/query", &ask);
    assert_eq!(
        answers.iter().filter(|it| it.0 == 200).count(),
        10,
        "{answers:?}"
    );
}

#[test]
fn a_restart_does_not_renew_the_share_of_a_node_without_a_leader() {
    let mut api = Api::start(3, "");
    api.bank(
        json!({"released": ["name"], "daily_limit": 15}),
        json!(null),
    );
    let pin = api.person(data("Lộc", "1980-02-02", "male", &vinh()));
    let get = json!({"pin": pin, "consistency": {"local": {}}});
    eventually("the person is replicated", || {
        api.call(2, CENTRE, "POST /api/v1/persons/get", &get).1["person"]
            .as_object()
            .map(drop)
    });
    api.cluster.stop(1);
    api.cluster.stop(0);
    let ask = with(get, json!({"purpose": "bank"}));
    for expected in [[200, 200, 200], [200, 200, 503], [503; 3]] {
        api.cluster.stop(2);
        api.cluster.restart(2);
        assert_eq!(
            expected.map(|_| api.call(2, BANK, "POST /api/v1/persons/query", &ask).0),
            expected
        );
    }
}

#[test]
fn a_spouse_whom_a_form_only_names_verifies_by_number_once_linked() {
    let api = Api::start(1, "");
    api.bank(json!({"verified": ["spouse"]}), json!(null));
    let person = |given, sex, more| api.person(with(data(given, "1975-05-05", sex, &vinh()), more));
    let wife = person("Hoà", "female", json!({"spouse": {"name": name("An")}}));
    let husband = person(
        "An",
        "male",
        json!({"cmnd": "181234567", "spouse": {"name": name("Hoà"), "pin": wife}}),
    );
    for (number, is_right) in [
        (json!({"pin": husband, "cmnd": "181234567"}), true),
        (json!({"pin": wife}), false),
        (json!({"cmnd": "181234568"}), false),
    ] {
        let claimed = json!({"spouse": with(number, json!({"name": name("An")}))});
        let answer = query(&api, json!({"pin": wife, "claimed": claimed})).1;
        assert_eq!(answer["verified"]["spouse"], is_right, "{claimed}");
    }
}

#[test]
fn a_purpose_decides_on_cmnd_diacritics_and_card_status() {
    for is_allowed in [false, true] {
        let api = Api::start(1, "");
        let terms =
            json!({"by_cmnd": is_allowed, "fold_names": is_allowed, "card_status": is_allowed});
        api.bank(json!({"identity_required": true}), terms);
        let pin = api.person(with(
            data("Hoà", "1985-03-09", "female", &vinh()),
            json!({"cmnd": "012345678"}),
        ));
        let known = json!({"pin": pin, "name": name("Hoà"), "birth_date": "1985-03-09"});
        let ask = |more| query(&api, with(known.clone(), more));
        assert_eq!(ask(json!({})).0, 200);
        assert_eq!(
            ask(json!({"name": {"family": "TA", "middle": "DINH", "given": "HOA"}})).0 == 200,
            is_allowed
        );
        assert_ne!(ask(json!({"name": name("Hoá")})).0, 200);
        assert_eq!(
            ask(json!({"pin": null, "cmnd": "012345678"})).1["current_pin"] == pin,
            is_allowed
        );
        assert_eq!(
            ask(json!({"card": {}})).1["card"]["validity"] == "unknown",
            is_allowed
        );
    }
}

#[test]
fn a_feed_of_customers_has_only_their_later_events() {
    let api = Api::start(1, "");
    let feed =
        json!({"kinds": ["PersonRegistered", "DeathRecorded"], "area": "all", "daily_limit": 9});
    api.bank(
        json!({"identity_required": true, "feed": feed}),
        json!({"customers_only": true, "listing_days": 365}),
    );
    let pins =
        ["An", "Bình", "Chi"].map(|given| api.person(data(given, "1950-01-01", "male", &vinh())));
    let customer = |at: usize, given| json!({"pin": pins[at], "name": name(given), "birth_date": "1950-01-01"});
    let change = |more| {
        api.ok(
            BANK,
            "/customers/change",
            &with(json!({"purpose": "bank"}), more),
        )
    };
    let added =
        change(json!({"add": [customer(0, "An"), customer(1, "Guess"), customer(2, "Chi")]}));
    assert_eq!(added["unmatched"], json!([1]));
    change(json!({"add": [customer(0, "An")], "remove": [pins[2]]}));
    assert_eq!(
        api.ok(BANK, "/customers/list", &json!({"purpose": "bank"}))["pins"],
        json!([pins[0]])
    );
    for pin in &pins {
        api.accepts(
            CENTRE,
            "record_death",
            json!({"pin": pin, "death": {"kind": "deceased", "date": "2026-01-01"}}),
        );
    }
    let events = api.ok(
        BANK,
        "/events/read",
        &json!({"purpose": "bank", "cursor": "start"}),
    );
    let events = events["events"]
        .as_array()
        .unwrap()
        .iter()
        .map(|it| json!([it["kind"], it["pin"]]));
    assert_eq!(
        Value::from_iter(events),
        json!([["DeathRecorded", pins[0]]])
    );
}

#[test]
fn requests_take_null_name_unknown_fields_and_have_an_id() {
    let api = Api::start(1, "");
    api.ok(
        CENTRE,
        "/persons/get",
        &json!({"pin": "001099999999", "cmnd": null, "consistency": null}),
    );
    let unknown =
        |key: &str| api.post(CENTRE, "/persons/find", &json!({key: 1})).1["detail"].to_string();
    assert!(unknown("birthDate").contains("`birthDate`"));
    assert!(!unknown("040190012345").contains("040190012345"));
    let (id, line) = (api.key(), "POST /api/v1/whoami");
    assert!(
        api.raw(0, CENTRE, line, &format!("X-Request-Id: {id}\r\n"), "{}")
            .contains(&id)
    );
    let (header, body) = (
        format!("X-Request-Id: {id}\r\n"),
        r#"{"pin": "001099999999"}"#,
    );
    api.raw(
        0,
        "traced/centre/-",
        "POST /api/v1/persons/get",
        &header,
        body,
    );
    let reads = api.accesses(CENTRE, json!({"principal": "traced"}));
    assert_eq!(reads[0]["request_id"], json!(id));
    let response = api.raw(0, CENTRE, line, "X-Request-Id: 040190012345\r\n", "{}");
    assert!(response.contains("x-request-id: ") && !response.contains("040190012345"));
}

#[test]
fn a_relative_verifies_by_either_pin_and_the_current_name_and_has_none_once_deleted() {
    let api = Api::start(1, "");
    api.bank(json!({"released": ["spouse"]}), json!(null));
    let old = api.person(data("Đổi", "1975-05-05", "male", &ha_noi()));
    let wife = api.person(data("Hoà", "1975-06-06", "female", &ha_noi()));
    api.accepts(
        CENTRE,
        "register_marriage",
        json!({"pin": old, "other_pin": wife, "date": "2012-06-15"}),
    );
    let mut corrected =
        api.ok(CENTRE, "/persons/get", &json!({"pin": old}))["person"]["data"].take();
    corrected["birth_date"] = json!("1976-05-05");
    let step = |version| json!({"pin": old, "expected_version": version, "reason": "Year"});
    api.accepts(
        CENTRE,
        "correct_person",
        with(step(2), json!({"data": corrected})),
    );
    let new = api.accepts(SECOND, "reestablish_pin", step(3))["pin"].take();
    for (pin, is_right) in [
        (json!(old), true),
        (new.clone(), true),
        (json!(wife), false),
    ] {
        let spouse = json!({"name": corrected["name"], "pin": pin});
        let answer = query(&api, json!({"pin": wife, "claimed": {"spouse": spouse}})).1;
        assert_eq!(answer["verified"]["spouse"], is_right);
        assert_eq!(answer["data"]["spouse"]["pin"], new);
    }
    corrected["name"] = name("Mới");
    api.accepts(
        CENTRE,
        "correct_person",
        with(step(4), json!({"pin": new, "data": corrected})),
    );
    for (given, is_right) in [("Đổi", false), ("Mới", true), ("Khác", false)] {
        let claimed = json!({"spouse": {"name": name(given)}});
        let answer = query(&api, json!({"pin": wife, "claimed": claimed})).1;
        assert_eq!(answer["verified"]["spouse"], is_right, "{given}");
    }
    api.delete(CENTRE, "R1");
    assert_eq!(
        query(&api, json!({"pin": wife})).1["data"]["spouse"]["pin"],
        new
    );
    api.delete(SECOND, "R1");
    let recent = api.ok(CENTRE, "/queues/list", &json!({"queue": "recent"}));
    assert_eq!(recent["items"][0]["command"], "RequestVoid");
    let answer = query(&api, json!({"pin": wife})).1.to_string();
    // Voiding a record strikes out its marriage.
    assert!(!answer.contains("Mới") && !answer.contains(new.as_str().unwrap()));
}

#[test]
fn a_customer_who_is_added_during_a_wrong_merge_is_followed_after_the_parting() {
    let api = Api::start(1, "");
    let feed = json!({"kinds": ["DeathRecorded"], "area": "all", "daily_limit": 9});
    api.bank(
        json!({"released": ["name"], "feed": feed}),
        json!({"customers_only": true, "listing_days": 365}),
    );
    let [kept, own] =
        ["1975-05-05"; 2].map(|born| api.person(data("Một", born, "male", &ha_noi())));
    let pair = json!({"pin": kept, "other_pin": own, "reason": "Test"});
    api.accepts(CENTRE, "report_duplicate", pair.clone());
    let versions = json!({"expected_version": 2, "other_version": 2});
    api.accepts(SECOND, "merge_records", with(pair.clone(), versions));
    let list = json!({"purpose": "bank"});
    api.ok(
        BANK,
        "/customers/change",
        &with(list.clone(), json!({"add": [{"pin": own}]})),
    );
    assert_eq!(
        api.ok(BANK, "/customers/list", &list)["pins"],
        json!([kept])
    );
    api.accepts(CENTRE, "part_records", pair);
    assert_eq!(api.ok(BANK, "/customers/list", &list)["pins"], json!([own]));
}

#[test]
fn a_customer_whose_import_is_undone_must_be_added_again() {
    let api = Api::start(1, "");
    let feed = json!({"kinds": ["DeathRecorded"], "area": "all", "daily_limit": 9});
    api.bank(
        json!({"released": ["name"], "feed": feed}),
        json!({"customers_only": true, "listing_days": 365}),
    );
    let (pin, import) = ("001075930001", "0000000000000007");
    let form = json!({"pin": pin, "data": data("Một", "1975-05-05", "male", &ha_noi())});
    let mut row = api.submission("register_person", form.clone());
    row["idempotency_key"] = api.key().into();
    let batch = json!({"submissions": [row], "import_id": import});
    api.ok(CENTRE, "/commands/batch", &batch);
    let list = json!({"purpose": "bank"});
    let listed = || api.ok(BANK, "/customers/list", &list)["pins"].take();
    let change = |it| {
        api.ok(BANK, "/customers/change", &with(list.clone(), it));
        listed()
    };
    assert_eq!(change(json!({"add": [{"pin": pin}]})), json!([pin]));
    let undo = json!({"pin": pin, "import_id": import, "reason": "Test"});
    api.accepts(CENTRE, "request_void", undo.clone());
    api.accepts(SECOND, "confirm_void", undo);
    api.accepts(CENTRE, "register_person", form);
    assert_eq!(listed(), json!([]));
    assert_eq!(change(json!({"add": [{"pin": pin}]})), json!([pin]));
    assert_eq!(change(json!({"remove": [pin]})), json!([]));
}

#[test]
fn a_customers_events_are_the_same_for_a_short_and_a_long_backlog() {
    let api = Api::start(1, "");
    let feed = json!({"kinds": ["DeathRecorded"], "area": "all", "daily_limit": 9});
    api.bank(
        json!({"released": ["name"], "feed": feed}),
        json!({"customers_only": true, "listing_days": 365}),
    );
    let [kept, closed, living, stranger] =
        ["Một", "Một", "Hai", "Ba"].map(|it| api.person(data(it, "1975-05-05", "male", &ha_noi())));
    api.ok(
        BANK,
        "/customers/change",
        &json!({"purpose": "bank", "add": [{"pin": closed}, {"pin": living}]}),
    );
    let pair = json!({"pin": kept, "other_pin": closed, "reason": "Test"});
    api.accepts(CENTRE, "report_duplicate", pair.clone());
    api.accepts(
        SECOND,
        "merge_records",
        with(pair, json!({"expected_version": 2, "other_version": 2})),
    );
    let read = |cursor: &Value| {
        api.ok(
            BANK,
            "/events/read",
            &json!({"purpose": "bank", "cursor": cursor}),
        )
    };
    let (start, mut heard) = (json!("start"), Vec::new());
    for pin in [&stranger, &kept] {
        let cursor = read(&start)["cursor"].take();
        let death = json!({"kind": "deceased", "date": "2020-01-05", "place": ha_noi()});
        api.accepts(CENTRE, "record_death", json!({"pin": pin, "death": death}));
        heard.extend(read(&cursor)["events"].as_array().unwrap().clone());
    }
    assert_eq!(
        Vec::from_iter(heard.iter().map(|it| &it["pin"])),
        [&json!(kept)]
    );
    let all = read(&start)["events"].take();
    let kinds = Vec::from_iter(all.as_array().unwrap().iter().map(|it| &it["kind"]));
    assert_eq!(kinds, ["RecordsMerged", "RecordsMerged", "DeathRecorded"]);
    assert_eq!(all[2], heard[0]);
}

#[test]
fn the_required_fields_of_each_command_are_those_that_the_service_demands() {
    let api = Api::start(1, "");
    let document = api
        .call(0, CENTRE, "GET /api/v1/openapi.json", &json!({}))
        .1;
    let schemas = &document["components"]["schemas"];
    // One of several fields is needed, or the field is needed in only some uses of its message.
    let alternatives = "units until place expected_version other_version sex";
    let mut wrong = Vec::new();
    for (kind, member) in schemas["CommandInput"]["properties"].as_object().unwrap() {
        let Some(name) = member["anyOf"][0]["$ref"].as_str() else {
            continue;
        };
        let required = schemas[name.rsplit('/').next().unwrap()]["required"].to_string();
        let response = api.submit(CENTRE, kind, json!({})).1;
        for fault in response["faults"].as_array().into_iter().flatten() {
            let field = fault["field"].as_str().unwrap().split('.').next().unwrap();
            let is_known = format!("{alternatives} document legal_basis").contains(field);
            // A confirmation shares this message and needs no reason.
            let is_known = is_known || name.contains("AnswerMove") && field == "reason";
            // A notice has either a `pin` or `guests`.
            let is_known = is_known || kind == "notify_stay" && field == "pin";
            if !is_known && !required.contains(&format!("\"{field}\"")) {
                wrong.push(format!("{kind}.{field}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:?}");
}

#[test]
fn every_adapter_logs_only_the_fields_that_the_call_concerns() {
    let api = Api::start(1, "");
    let released = [
        "name",
        "birth_date",
        "temporary_residence",
        "father",
        "life_status",
    ];
    api.bank(
        json!({"released": released, "verified": ["sex"]}),
        json!(null),
    );
    let father = api.person(data("Ba", "1950-01-01", "male", &ha_noi()));
    let named = json!({"father": {"name": name("Ba"), "pin": father}});
    let pin = api.person(with(data("Đổi", "1976-05-05", "male", &ha_noi()), named));
    for (line, body) in [
        (
            "GET /osia/dataaccess/v1/persons/PIN?attributeNames=dateOfBirth",
            json!({}),
        ),
        (
            "POST /osia/dataaccess/v1/persons/PIN/match",
            json!({"gender": "M"}),
        ),
        (
            "POST /osia/3rdparty/v1/attributes/PIN?transactionId=1",
            json!({"outputBiographicData": ["firstName", "gender"]}),
        ),
        (
            "GET /osia/3rdparty/v1/attributes/bank/PIN?transactionId=1",
            json!({}),
        ),
    ] {
        assert_eq!(
            api.call(0, BANK, &line.replace("PIN", &pin), &body).0,
            200,
            "{line}"
        );
    }
    assert!(verify_by_soap(&api, &pin).contains("<LifeStatus>alive"));
    let forbidden = query(
        &api,
        json!({"pin": pin, "fields": ["sex"], "only_fields": true}),
    );
    assert_eq!(
        (forbidden.0, &forbidden.1["data"]["sex"]),
        (200, &Value::Null)
    );

    let seen = api.accesses("citizen-2/citizen/-", json!({}));
    let seen = seen
        .iter()
        .rev()
        .map(|it| json!([it["released"], it["checked"]]));
    let expected = json!([
        [["birth_date"], []],
        [[], ["sex"]],
        [["name"], []],
        [["name", "birth_date", "father", "life_status"], []],
        [["life_status"], ["name", "birth_date"]],
        [[], []]
    ]);
    assert_eq!(Value::from_iter(seen), expected);
    assert_eq!(api.accesses("citizen-1/citizen/-", json!({})).len(), 1);
}

#[test]
fn osia_matches_a_released_name_without_diacritics_if_the_purpose_allows_it() {
    for is_allowed in [false, true] {
        let api = Api::start(1, "");
        api.bank(
            json!({"released": ["name"]}),
            json!({"fold_names": is_allowed}),
        );
        let pin = api.person(data("Hoà", "1985-03-09", "female", &vinh()));
        let line = format!("POST /osia/3rdparty/v1/verify/{pin}?transactionId=1");
        for (name, matches) in [
            ("Tạ Đình Hoà", true),
            ("TA DINH HOA", is_allowed),
            ("Tạ Đình Hoá", false),
            ("TA DINH HA", false),
        ] {
            let answer = api
                .call(
                    0,
                    BANK,
                    &line,
                    &json!({"biographicData": {"fullName": name}}),
                )
                .1;
            assert_eq!(answer["verificationCode"], u8::from(!matches), "{name}");
        }
    }
}

#[test]
fn the_centre_lists_those_who_died_without_a_pin() {
    let api = Api::start(1, "");
    let man = |given| data(given, "1950-02-03", "male", &vinh());
    for given in ["An", "Ba", "Cao"] {
        let form = json!({"data": man(given), "pin_later": true});
        api.accepts(CENTRE, "register_person", form);
    }
    let with_pin = api.person(man("Du"));
    let death = json!({"kind": "deceased", "date": day(0), "place": vinh()});
    for pin in ["R1", "R3", &with_pin] {
        api.accepts(CENTRE, "record_death", json!({"pin": pin, "death": death}));
    }
    let request = json!({"only": "deceased_without_pin"});
    let page = api.ok(CENTRE, "/persons/scan", &request);
    let persons = page["persons"].as_array().unwrap().iter();
    let ids = Vec::from_iter(persons.map(|it| it["person_id"].as_u64()));
    assert_eq!(ids, [Some(1), Some(3)]);
    assert_eq!(api.post(WARD, "/persons/scan", &request).0, 403);
    let mixed = with(request, json!({"unit": "40"}));
    let (_, problem) = api.post(CENTRE, "/persons/scan", &mixed);
    assert_eq!(problem["code"], "BNY-0101");
}
