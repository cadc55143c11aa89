//! Issued documents where they meet other areas, record changes, keys and a cut-off node.

use banyan_document::{KEY_FILE, KEY_SET_FILE, KeySet, SigningKey};
use serde_json::{Value, json};

use super::api::{AUDITOR, Api, BANK, CENTRE, SECOND, WARD};
use super::api::{data, day, eventually, ha_noi, name, vinh, with};

fn adult(api: &Api, given: &str, sex: &str, more: Value) -> String {
    api.person(with(data(given, "1990-02-03", sex, &vinh()), more))
}

fn issue(api: &Api, kind: &str, pin: &str) -> Value {
    api.ok(WARD, "/documents/issue", &json!({"kind": kind, "pin": pin}))
}

#[track_caller]
fn refuses(api: &Api, kind: &str, pin: &str, cause: &str) {
    let (status, problem) = api.post(WARD, "/documents/issue", &json!({"kind": kind, "pin": pin}));
    assert!(
        status >= 400 && problem.to_string().contains(cause),
        "{status} {}",
        problem["detail"]
    );
}

fn verify(api: &Api, who: &str, issued: &Value) -> Value {
    api.ok(who, "/documents/verify", &json!({"code": issued["code"]}))
}

fn validity(api: &Api, issued: &Value) -> Value {
    verify(api, BANK, issued)["validity"].take()
}

fn fact<'a>(response: &'a Value, name: &str) -> Option<&'a str> {
    let mut facts = response["document"]["facts"].as_array()?.iter();
    facts.find(|it| it["name"] == name)?["value"].as_str()
}

#[test]
fn a_marital_status_is_confirmed_only_while_known_and_undisputed() {
    let api = Api::start(1, "");
    let (wife, husband) = (
        adult(&api, "An", "female", json!({})),
        adult(&api, "Ba", "male", json!({})),
    );
    refuses(&api, "marital-status", &wife, "not recorded");
    let couple = json!({"pin": wife, "other_pin": husband, "date": "2015-06-15"});
    api.accepts(CENTRE, "register_marriage", couple.clone());
    let married = ["marital-status", "marriage-extract"].map(|kind| issue(&api, kind, &wife));
    assert_eq!(
        married.each_ref().map(|it| validity(&api, it)),
        ["valid"; 2]
    );
    api.accepts(
        CENTRE,
        "end_marriage",
        with(couple, json!({"date": "2020-01-02", "how": "divorce"})),
    );
    assert_eq!(
        married.each_ref().map(|it| validity(&api, it)),
        ["outdated"; 2]
    );
    assert_eq!(
        fact(&issue(&api, "marital-status", &wife), "marital_status"),
        Some("divorced")
    );
    assert_eq!(
        fact(&issue(&api, "marriage-extract", &wife), "marriage_state"),
        Some("divorce")
    );
    let foreigner =
        json!({"pin": wife, "name": name("Kham"), "nationality": "LA", "date": "2022-03-04"});
    api.accepts(CENTRE, "marry_foreigner", foreigner);
    assert_eq!(
        fact(&issue(&api, "marriage-extract", &wife), "marriage_date"),
        Some("2022-03-04")
    );
    assert_eq!(
        fact(&issue(&api, "marital-status", &wife), "marriage_date"),
        Some("2022-03-04")
    );

    let single = adult(
        &api,
        "Ca",
        "male",
        json!({"marital_status": "never_married"}),
    );
    let confirmation = issue(&api, "marital-status", &single);
    let claim = json!({"marital_status": "married", "spouse": {"name": name("Ca"), "pin": single}});
    let claimant = adult(&api, "Da", "female", claim);
    assert_eq!(validity(&api, &confirmation), "outdated");
    for pin in [&single, &claimant] {
        refuses(&api, "marital-status", pin, "contradicts");
        refuses(&api, "marriage-extract", pin, "no marriage");
    }
    assert_eq!(
        fact(&issue(&api, "pin-notice", &single), "under_review"),
        Some("marital_status")
    );
}

#[test]
fn a_document_without_the_details_of_relatives_and_stays_still_verifies() {
    let api = Api::start(1, "");
    let mother = adult(&api, "An", "female", json!({}));
    let named = json!({"mother": {"name": name("An"), "pin": mother}});
    let son = api.person(with(data("Ba", "2012-03-04", "male", &vinh()), named));
    let members = json!([{"pin": son, "relation": "child"}]);
    let home = with(vinh(), json!({"detail": "1 Thử"}));
    let household = json!({"pin": mother, "place": home, "date": day(-9), "consented": true, "members": members});
    api.accepts(CENTRE, "register_household", household);
    let away = with(ha_noi(), json!({"detail": "2 Thử"}));
    let stay = json!({"pin": mother, "place": away, "from": day(-1), "until": day(90)});
    api.accepts(CENTRE, "register_stay", stay);

    let read = |file| std::fs::read_to_string(api.cluster.tls_dir(0).join(file)).unwrap();
    let (key, keys) = (read(KEY_FILE), read(KEY_SET_FILE));
    let (key, keys) = (
        SigningKey::parse(&key).unwrap(),
        KeySet::parse(&keys).unwrap(),
    );
    for (kind, pin, detail, value) in [
        ("birth-extract", &son, "mother_birth_date", "1990-02-03"),
        ("pin-notice", &son, "mother_pin", mother.as_str()),
        ("residence", &son, "member_pin", mother.as_str()),
        (
            "residence",
            &mother,
            "temporary_until_date",
            day(90).as_str(),
        ),
    ] {
        let issued = issue(&api, kind, pin);
        assert_eq!(fact(&issued, detail), Some(value));
        assert_eq!(validity(&api, &issued), "valid");

        // Sign what release 0.3.0 printed.
        let is_old = |name: &str| {
            let added = ["mother_", "member_", "temporary_from", "temporary_until"];
            !added.iter().any(|it| name.starts_with(it))
        };
        let facts = issued["document"]["facts"].as_array().unwrap().iter();
        let mut facts = Vec::from_iter(facts.map(|it| banyan_wire::v1::DocumentFact {
            name: it["name"].as_str().unwrap().into(),
            value: it["value"].as_str().unwrap().into(),
        }));
        facts.retain(|it| is_old(&it.name));
        // It gave the stored current address, which is a copy of the home.
        if let Some(current) = facts.iter_mut().find(|it| it.name == "current_residence") {
            assert_eq!(current.value.contains("2 Thử"), *pin == mother);
            current.value = fact(&issued, "permanent_residence").unwrap().into();
        }
        let mut claims = keys
            .verify(issued["code"].as_str().unwrap())
            .unwrap()
            .claims;
        claims.facts.retain(|name, _| is_old(name));
        claims.has_marks = false;
        claims.digest = banyan_document::digest(&claims.jti, &facts);
        assert_eq!(
            validity(&api, &json!({"code": claims.sign(&key).unwrap()})),
            "valid"
        );
    }
}

#[test]
fn a_listed_parent_is_omitted_and_an_earlier_extract_that_names_him_still_verifies() {
    let api = Api::start(1, "");
    let head = adult(
        &api,
        "An",
        "male",
        json!({"household": {"relation": "head"}}),
    );
    let listed = |relation| json!({"household": {"relation": relation, "head": {"name": name("An"), "pin": head}}});
    let wife = adult(&api, "Ba", "female", listed("spouse"));
    let son = api.person(with(
        data("Ca", "2015-03-04", "male", &vinh()),
        listed("child"),
    ));
    refuses(&api, "marital-status", &wife, "status_inferred");
    let notice = issue(&api, "pin-notice", &wife);
    assert_eq!(
        ["spouse", "unconfirmed"].map(|it| fact(&notice, it)),
        [None, Some("marital_status spouse")]
    );
    let extract = issue(&api, "birth-extract", &son);
    assert_eq!(
        ["father", "father_pin", "unconfirmed"].map(|it| fact(&extract, it)),
        [Some(""), None, Some("father")]
    );
    let checked = verify(&api, BANK, &extract);
    assert_eq!(checked["validity"], "valid");
    assert_eq!(fact(&checked, "unconfirmed"), Some("father"));

    // Sign what release 0.4.0 printed.
    let read = |file| std::fs::read_to_string(api.cluster.tls_dir(0).join(file)).unwrap();
    let key = SigningKey::parse(&read(KEY_FILE)).unwrap();
    let keys = KeySet::parse(&read(KEY_SET_FILE)).unwrap();
    let mut claims = keys
        .verify(extract["code"].as_str().unwrap())
        .unwrap()
        .claims;
    let printed = extract["document"]["facts"].as_array().unwrap().iter();
    let printed = printed.map(|it| (it["name"].as_str().unwrap(), it["value"].as_str().unwrap()));
    let father = [
        ("father", "Tạ Đình An"),
        ("father_birth_date", "1990-02-03"),
        ("father_pin", head.as_str()),
    ];
    let facts = printed.filter(|(name, _)| !["father", "unconfirmed"].contains(name));
    let facts = facts
        .chain(father)
        .map(|(name, value)| banyan_wire::v1::DocumentFact {
            name: name.into(),
            value: value.into(),
        });
    claims.digest = banyan_document::digest(&claims.jti, &Vec::from_iter(facts));
    claims.facts.remove("unconfirmed");
    claims.facts.insert("father".into(), "Tạ Đình An".into());
    for (has_marks, expected) in [(false, "valid"), (true, "outdated")] {
        claims.has_marks = has_marks;
        let code = json!({"code": claims.sign(&key).unwrap()});
        assert_eq!(validity(&api, &code), expected);
    }
}

#[test]
fn a_request_to_take_back_a_death_stops_the_papers_of_both_spouses() {
    let api = Api::start(1, "");
    let [wife, husband] =
        [("An", "female"), ("Ba", "male")].map(|(given, sex)| adult(&api, given, sex, json!({})));
    let couple = json!({"pin": wife, "other_pin": husband, "date": "2015-06-15"});
    api.accepts(CENTRE, "register_marriage", couple);
    let death = json!({"kind": "deceased", "date": day(0)});
    api.accepts(
        CENTRE,
        "record_death",
        json!({"pin": husband, "death": death}),
    );
    let papers = [("death-extract", &husband), ("marital-status", &wife)];
    let issued = papers.map(|(kind, pin)| issue(&api, kind, pin));
    let take_step = |step: &str| {
        let event = json!({"pin": husband, "version": 3, "reason": "Wrong man"});
        let mut request = api.submission("revert_event", event);
        request["command"][step] = request["command"]["revert_event"].take();
        api.ok(CENTRE, "/commands", &request);
    };

    take_step("request_revert");
    for (kind, pin) in papers {
        refuses(&api, kind, pin, "revert_requested");
    }
    assert_eq!(
        fact(&issue(&api, "pin-notice", &wife), "under_review"),
        Some("marital_status spouse")
    );
    assert_eq!(
        issued.each_ref().map(|it| validity(&api, it)),
        ["outdated"; 2]
    );
    take_step("withdraw_revert");
    assert_eq!(issued.each_ref().map(|it| validity(&api, it)), ["valid"; 2]);
}

#[test]
fn a_confirmation_prints_the_relation_as_it_was_entered() {
    let api = Api::start(1, "");
    let [head, bride] = ["An", "Ba"].map(|given| adult(&api, given, "female", json!({})));
    let members = json!([{"pin": bride, "relation": "other", "relation_text": "Con dâu"}]);
    let home = with(vinh(), json!({"detail": "1 Thử"}));
    let household =
        json!({"pin": head, "place": home, "date": day(-9), "consented": true, "members": members});
    api.accepts(CENTRE, "register_household", household);
    let issued = issue(&api, "residence", &bride);
    assert_eq!(fact(&issued, "member_relation"), Some("Con dâu"));
    let older = api.ok(WARD, "/confirmations/issue", &json!({"pin": bride}));
    assert_eq!(older["statement"]["members"][1]["relation_text"], "Con dâu");
    assert_eq!([issued, older].map(|it| validity(&api, &it)), ["valid"; 2]);
}

#[test]
fn a_parent_gets_a_childs_documents_unless_barred_or_they_show_another_home() {
    let [mother, father, son, stranger] = [1, 2, 3, 4].map(|it| format!("citizen-{it}/citizen/-"));
    let api = Api::start(1, "");
    let her = adult(&api, "An", "female", json!({}));
    let him = adult(&api, "Ba", "male", json!({}));
    let parents = json!({"mother": {"name": name("An"), "pin": her}, "father": {"name": name("Ba"), "pin": him}});
    let child = api.person(with(data("Ca", &day(-3_000), "male", &vinh()), parents));
    adult(&api, "Da", "male", json!({}));
    let (home, members) = (
        with(vinh(), json!({"detail": "1 Thử"})),
        json!([{"pin": child, "relation": "child"}]),
    );
    let household =
        json!({"pin": her, "place": home, "date": day(-9), "consented": true, "members": members});
    api.accepts(CENTRE, "register_household", household);

    let statuses = |who: &str| {
        ["birth-extract", "pin-notice", "residence"].map(|kind| {
            let request = json!({"kind": kind, "pin": child});
            let (status, response) = api.post(who, "/documents/issue", &request);
            assert!(who == mother || !response.to_string().contains("1 Thử"));
            if status == 200 || status == 403 {
                status
            } else {
                400
            }
        })
    };
    let children = |who: &str| api.ok(who, "/documents/children", &json!({}))["children"].take();
    assert_eq!(statuses(&mother), [200; 3]);
    assert_eq!(statuses(&father), [200, 400, 400]);
    assert_eq!(statuses(&stranger), [403; 3]);
    assert_eq!(children(&father)[0]["pin"], child);
    assert_eq!(
        api.post(&father, "/residence/get", &json!({"pin": child}))
            .0,
        403
    );
    eventually("the child sees the mother's access", || {
        let filter = json!({"principal": "citizen-1", "operation": "IssueDocument"});
        (api.accesses(&son, filter).len() == 3).then_some(())
    });

    let bar = json!({"pin": child, "other_pin": him, "reason": "Protection order"});
    assert_eq!(api.submit(&father, "bar_parent", bar.clone()).0, 403);
    api.accepts(WARD, "bar_parent", bar.clone());
    assert_eq!(
        (statuses(&father), children(&father)),
        ([403; 3], json!([]))
    );
    assert_eq!(statuses(&mother), [200; 3]);
    api.accepts(WARD, "lift_parent_bar", bar);
    assert_eq!(statuses(&father)[0], 200);
    let bars = api.ok(WARD, "/documents/bars", &json!({"pin": child}));
    assert_eq!(bars["bars"][0]["lifted"]["reason"], "Protection order");

    // A child without a household was born at the mother's home, which is spelt another way.
    let born_at = with(vinh(), json!({"detail": "Tại nhà, số 1 thử"}));
    let named = json!({"mother": {"name": name("An"), "pin": her}, "father": {"name": name("Ba"), "pin": him}, "birth_place": born_at});
    let baby = api.person(with(data("Em", &day(-20), "male", &vinh()), named));
    let request = json!({"kind": "birth-extract", "pin": baby});
    let status = |who: &str| api.post(who, "/documents/issue", &request).0;
    assert_eq!(status(&mother), 200);
    assert_ne!(status(&father), 200);

    // A child who lives with the father has the mother's home as native place.
    let named = json!({"mother": {"name": name("An"), "pin": her}, "father": {"name": name("Ba"), "pin": him}, "native_place": home});
    let girl = api.person(with(data("Ha", &day(-900), "female", &vinh()), named));
    let (place, members) = (
        with(vinh(), json!({"detail": "2 Khác"})),
        json!([{"pin": girl, "relation": "child"}]),
    );
    let household =
        json!({"pin": him, "place": place, "date": day(-5), "consented": true, "members": members});
    api.accepts(CENTRE, "register_household", household);
    for kind in ["birth-extract", "pin-notice", "residence"] {
        let request = json!({"kind": kind, "pin": girl});
        let response = api.post(&father, "/documents/issue", &request).1;
        assert!(response.to_string().contains("other_household"), "{kind}");
    }
}

#[test]
fn a_correction_death_merge_or_voiding_outdates_a_document() {
    let api = Api::start(1, "");
    let pins = ["An", "Ba", "Ca", "Da", "Da"].map(|given| adult(&api, given, "male", json!({})));
    let notices = pins.each_ref().map(|pin| issue(&api, "pin-notice", pin));
    let [corrected, dead, void, closed, kept] = &pins;
    let extract = issue(&api, "birth-extract", corrected);
    assert_eq!(fact(&extract, "source"), Some("collection_form"));
    let form = with(
        data("An", "1990-02-03", "male", &vinh()),
        json!({"religion": "01"}),
    );
    api.accepts(
        CENTRE,
        "correct_person",
        json!({"pin": corrected, "expected_version": 1, "reason": "Test", "data": form}),
    );
    assert_eq!(validity(&api, &extract), "valid");

    refuses(&api, "death-extract", dead, "no death");
    api.accepts(
        CENTRE,
        "record_death",
        json!({"pin": dead, "death": {"kind": "deceased", "date": day(0)}}),
    );
    refuses(&api, "residence", dead, "dead");
    assert_eq!(
        fact(&issue(&api, "birth-extract", dead), "life_status"),
        Some("deceased")
    );
    for (who, step) in [(CENTRE, "request_void"), (SECOND, "confirm_void")] {
        api.accepts(who, step, json!({"pin": void, "reason": "Test"}));
        refuses(&api, "birth-extract", void, "void");
    }
    let pair = json!({"pin": kept, "other_pin": closed, "reason": "Test"});
    api.accepts(CENTRE, "report_duplicate", pair.clone());
    api.accepts(
        SECOND,
        "merge_records",
        with(pair, json!({"expected_version": 2, "other_version": 2})),
    );
    assert_eq!(
        fact(&issue(&api, "pin-notice", closed), "pin"),
        Some(kept.as_str())
    );
    assert_eq!(
        notices.map(|it| validity(&api, &it)),
        ["outdated", "outdated", "outdated", "outdated", "valid"]
    );

    let extract = issue(&api, "death-extract", dead);
    api.accepts(
        SECOND,
        "annul_death",
        json!({"pin": dead, "expected_version": 2, "reason": "Test"}),
    );
    assert_eq!(validity(&api, &extract), "outdated");
}

#[test]
fn linking_a_family_from_its_forms_outdates_nothing() {
    let api = Api::start(1, "");
    let head = json!({"name": name("Ba"), "pin": "040090000777"});
    let household = json!({"relation": "spouse", "head": head});
    let wife = adult(
        &api,
        "An",
        "female",
        json!({"marital_status": "married", "spouse": head, "household": household}),
    );
    let issued = ["marital-status", "residence"].map(|kind| issue(&api, kind, &wife));
    let spouse = json!({"name": name("An"), "pin": wife});
    let form =
        json!({"marital_status": "married", "spouse": spouse, "household": {"relation": "head"}});
    let form = with(data("Ba", "1990-02-03", "male", &vinh()), form);
    api.accepts(
        CENTRE,
        "register_person",
        json!({"pin": head["pin"], "data": form}),
    );
    assert_eq!(
        fact(&issue(&api, "residence", &wife), "member.head"),
        Some("Tạ Đình Ba")
    );
    assert_eq!(issued.map(|it| validity(&api, &it)), ["valid"; 2]);
}

#[test]
fn another_area_issues_only_for_the_event_that_it_registered() {
    let api = Api::start(1, "");
    let pin = api.person(data("An", "1950-02-03", "male", &ha_noi()));
    refuses(&api, "death-extract", &pin, "NOT_AUTHORISED");
    let death = json!({"kind": "deceased", "date": day(0), "place": vinh()});
    api.accepts(WARD, "record_death", json!({"pin": pin, "death": death}));
    assert_eq!(
        issue(&api, "death-extract", &pin)["document"]["officer"],
        "vinh"
    );
    refuses(&api, "birth-extract", &pin, "NOT_AUTHORISED");
    refuses(&api, "passport", &pin, "must be one of pin-notice");
}

#[test]
fn a_signature_alone_confirms_nothing_and_codes_of_both_formats_verify() {
    let api = Api::start(1, "");
    let pin = adult(&api, "An", "male", json!({}));
    let issued = issue(&api, "residence", &pin);
    assert_eq!(issued["document"]["expires"], day(30));
    assert_eq!(
        [BANK, WARD].map(|who| fact(&verify(&api, who, &issued), "sex").is_some()),
        [false, true]
    );
    let released = api.ok(
        WARD,
        "/confirmations/verify",
        &json!({"code": issued["code"]}),
    );
    assert_eq!(released["statement"]["pin"], pin);

    let files = [KEY_FILE, KEY_SET_FILE].map(|it| api.cluster.tls_dir(0).join(it));
    let [key, keys] = files
        .each_ref()
        .map(|it| std::fs::read_to_string(it).unwrap());
    let (key, keys) = (
        SigningKey::parse(&key).unwrap(),
        KeySet::parse(&keys).unwrap(),
    );
    let mut claims = keys
        .verify(issued["code"].as_str().unwrap())
        .unwrap()
        .claims;
    claims
        .facts
        .insert("permanent_residence".into(), "Hà Nội".into());
    assert_eq!(
        validity(&api, &json!({"code": claims.sign(&key).unwrap()})),
        "outdated"
    );
    claims.exp = Some(claims.iat);
    assert_eq!(
        validity(&api, &json!({"code": claims.sign(&key).unwrap()})),
        "expired"
    );

    // As after an upgrade from 0.2.0.
    for file in files {
        std::fs::remove_file(file).unwrap();
    }
    refuses(&api, "pin-notice", &pin, "DOCUMENT_KEY_MISSING");
    let old = issue(&api, "residence", &pin);
    assert_eq!(validity(&api, &old), "valid");
    assert_eq!(
        [BANK, WARD].map(|who| fact(&verify(&api, who, &old), "name").is_some()),
        [false, true]
    );
    for line in ["GET /verify", "POST /verify", "GET /verify/keys.json"] {
        assert!(
            api.raw(0, WARD, line, "", "").starts_with("HTTP/1.1 404"),
            "{line}"
        );
    }
}

#[test]
fn public_checks_are_logged_and_limited() {
    let api = Api::start(
        1,
        "[documents]\npublic_page = true\npublic_checks_per_minute = 2\n",
    );
    let pin = adult(&api, "An", "male", json!({"ethnicity": "01"}));
    let issued = issue(&api, "pin-notice", &pin);
    // An officer's certificate makes no difference to this page.
    let check = |code: &str| api.raw(0, WARD, "POST /verify?lang=en", "", &format!("code={code}"));
    let code = issued["code"].as_str().unwrap();
    let page = check(code);
    assert!(page.contains(">Valid<") && page.contains(&pin) && !page.contains("Kinh"));
    let logged = api.accesses(AUDITOR, json!({"pin": pin, "principal": "public"}));
    assert_eq!(logged[0]["case_number"], issued["document"]["number"]);
    assert!(check(&"a".repeat(17 << 10)).starts_with("HTTP/1.1 413"));
    assert!((0..9).any(|_| check(code).starts_with("HTTP/1.1 429")));
}

#[test]
fn a_cut_off_node_issues_nothing_and_calls_nothing_valid() {
    let api = Api::start(4, "");
    let pin = adult(&api, "An", "male", json!({}));
    let known = issue(&api, "pin-notice", &pin);
    let ask = |path, body| api.call(3, WARD, &format!("POST /api/v1/documents/{path}"), &body);
    let validity = |it: &Value| ask("verify", json!({"code": it["code"]})).1["validity"].take();
    eventually("the learner catches up", || {
        (validity(&known) == "valid").then_some(())
    });
    api.cluster.nodes[3]
        .as_ref()
        .unwrap()
        .links()
        .unwrap()
        .cut(1..=3, 1..=3);
    let unknown = issue(&api, "pin-notice", &adult(&api, "Ba", "male", json!({})));
    assert_eq!([&known, &unknown].map(validity), ["authentic"; 2]);
    assert_eq!(
        ask("issue", json!({"kind": "residence", "pin": pin})).0,
        503
    );
}

#[test]
fn a_deleted_person_has_no_valid_document() {
    let api = Api::start(1, "");
    let pin = adult(&api, "An", "female", json!({}));
    let notice = issue(&api, "pin-notice", &pin);
    let confirm = || {
        api.post(WARD, "/confirmations/issue", &json!({"pin": pin}))
            .1
    };
    let confirmation = confirm();
    assert_eq!(validity(&api, &confirmation), "valid");
    api.delete(CENTRE, "R1");
    refuses(&api, "pin-notice", &pin, "request to void");
    api.delete(SECOND, "R1");
    assert_eq!(validity(&api, &notice), "outdated");
    assert_eq!(validity(&api, &confirmation), "outdated");
    refuses(&api, "pin-notice", &pin, "deleted");
    assert_eq!(confirm()["title"], "CONFIRMATION_REFUSED");
}

#[test]
fn only_a_notice_without_an_address_outlives_a_registration() {
    let api = Api::start(1, "");
    let head = adult(&api, "An", "female", json!({}));
    let birth = json!({"name": name("Bé"), "birth_date": day(-2), "sex": "male",
        "birth_registration_place": vinh()});
    let born = api.accepts(WARD, "register_birth", birth);
    let child = born["pin"].as_str().unwrap();
    let notices = [child, &head].map(|pin| issue(&api, "pin-notice", pin));
    let home = json!({"pin": head, "place": with(vinh(), json!({"detail": "Số 2"})),
        "date": day(0), "consented": true, "members": [{"pin": child, "relation": "child"}]});
    api.accepts(CENTRE, "register_household", home);
    assert!(fact(&issue(&api, "pin-notice", child), "current_residence").is_some());
    assert_eq!(notices.map(|it| validity(&api, &it)), ["valid", "outdated"]);
}

#[test]
fn an_officer_with_a_record_is_printed_by_name() {
    let api = Api::start(1, "");
    let [officer, pin] = ["An", "Ba"].map(|given| adult(&api, given, "male", json!({})));
    let link =
        json!({"pin": officer, "expected_version": 1, "principal": "vinh", "reason": "Test"});
    api.accepts(CENTRE, "name_officer", link);
    assert_eq!(
        issue(&api, "pin-notice", &pin)["document"]["officer"],
        "Tạ Đình An"
    );
}
