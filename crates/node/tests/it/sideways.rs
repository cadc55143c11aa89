//! Nothing leaks on indirect paths: refusals, findings, dry runs, counts and relatives.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::api::{AUDITOR, Api, BANK, CENTRE, SECOND, WARD, data, ha_noi, name, vinh, with};

/// Residents of Hà Nội, with the same identity fields in both registries.
const ADULT: &str = "001185000001";
const CHILD: &str = "001218000002";
const HUSBAND: &str = "001083000003";
const CMND: &str = "012345678";
const DAY: &str = "2026-01-05";

fn link(pin: &str, other: &str, date: &str) -> Value {
    json!({"pin": pin, "other_pin": other, "date": date})
}

/// With `has_secrets`, the strangers have a marriage, an adoption and more.
fn registry(has_secrets: bool) -> Api {
    registry_in(Api::start(1, ""), has_secrets)
}

fn registry_in(api: Api, has_secrets: bool) -> Api {
    api.person(data("Lộc", "1980-02-02", "male", &vinh()));
    let secrets = json!({"cmnd": CMND, "ethnicity": "03", "blood_group": "AB"});
    let adult = with(
        data("Hoà", "1985-03-09", "female", &ha_noi()),
        if has_secrets { secrets } else { json!({}) },
    );
    for (pin, data) in [
        (ADULT, adult),
        (CHILD, data("Khôi", "2018-04-04", "male", &ha_noi())),
        (HUSBAND, data("Bảo", "1983-01-05", "male", &ha_noi())),
    ] {
        api.accepts(CENTRE, "register_person", json!({"pin": pin, "data": data}));
    }
    let feed = json!({"kinds": ["PersonRegistered"], "area": "all", "daily_limit": 99});
    api.bank(json!({"released": ["name"], "feed": feed}), json!(null));
    let members = json!([{"pin": ADULT, "relation": "spouse"}]);
    for (kind, content) in [
        ("register_marriage", link(HUSBAND, ADULT, "2012-06-15")),
        ("register_adoption", link(CHILD, HUSBAND, "2020-03-03")),
        (
            "register_household",
            json!({"pin": HUSBAND, "place": with(ha_noi(), json!({"detail": "9 Thử"})),
            "date": "2021-01-01", "consented": true, "members": members}),
        ),
        ("request_correction", json!({"pin": ADULT, "text": "Wrong"})),
        (
            "card",
            json!({"pin": ADULT, "step": "apply", "ground": "first_issue"}),
        ),
        (
            "save_draft",
            json!({"kind": "enrollment", "id": "d", "pin": ADULT}),
        ),
    ] {
        if has_secrets {
            api.accepts(CENTRE, kind, content);
        }
    }
    api
}

/// Commands about a stranger, `ADULT` unless the child is named, and a new man of the caller's ward.
#[rustfmt::skip]
fn commands(own: &str) -> Vec<(&'static str, Value)> {
    let (here, stranger) = (with(vinh(), json!({"detail": "1 Thử"})), json!({"name": name("Hoà"), "pin": ADULT}));
    let step = json!({"pin": ADULT, "expected_version": 1, "reason": "Test"});
    let pair = json!({"pin": own, "other_pin": ADULT, "expected_version": 1, "other_version": 1, "reason": "Test"});
    let end = |pin, other, how| with(link(pin, other, DAY), json!({"how": how}));
    let form = |more| with(data("Mới", "1970-07-07", "male", &vinh()), more);
    let foreigner = json!({"pin": ADULT, "name": {"given": "Lee"}, "nationality": "KR", "date": DAY});
    vec![
        ("register_marriage", link(own, ADULT, DAY)),
        ("register_adoption", link(CHILD, own, DAY)),
        ("recognise_parent", link(CHILD, own, DAY)),
        ("appoint_guardian", link(CHILD, own, DAY)),
        ("end_marriage", end(own, ADULT, "divorce")),
        ("end_parentage", end(CHILD, own, "annulment")),
        ("end_adoption", end(CHILD, own, "termination")),
        ("end_guardianship", end(CHILD, own, "termination")),
        ("register_person", json!({"data": form(json!({"spouse": stranger, "marital_status": "married"}))})),
        ("register_person", json!({"data": form(json!({"mother": stranger}))})),
        ("register_birth", json!({"name": name("Bé"), "birth_date": DAY, "sex": "male", "birth_registration_place": vinh(), "mother": stranger})),
        ("correct_person", json!({"pin": own, "expected_version": 1, "reason": "Test", "data": form(json!({"spouse": stranger}))})),
        ("join_household", with(link(own, ADULT, DAY), json!({"relation": "other", "relation_text": "Bạn", "consented": true}))),
        ("register_household", json!({"pin": own, "place": here, "date": DAY, "consented": true, "members": [{"pin": ADULT, "relation": "spouse"}]})),
        ("request_move", json!({"members": [{"pin": ADULT}], "place": here, "date": DAY, "consented": true})),
        ("confirm_move", json!({"pin": ADULT, "number": 1})),
        ("refuse_move", json!({"pin": ADULT, "number": 1, "reason": "Test"})),
        ("withdraw_move", json!({"pin": ADULT, "number": 1, "reason": "Test"})),
        ("end_residence", json!({"pin": ADULT, "date": DAY, "how": "settled_abroad"})),
        ("register_stay", json!({"pin": ADULT, "place": here, "from": DAY, "until": "2027-06-01"})),
        ("end_stay", json!({"pin": ADULT})),
        ("notify_stay", json!({"pin": ADULT, "place": here, "arrived_ms": 1_767_600_000_000_u64, "until": "2026-01-08", "reason": "Visit"})),
        ("amend_stay", json!({"pin": ADULT, "stay": 1, "withdrawn": true, "reason": "Test"})),
        ("card", json!({"pin": ADULT, "step": "import", "existing": {"issued": DAY}})),
        ("card", json!({"pin": ADULT, "step": "remove_import", "existing": {"issued": DAY}, "reason": "Test"})),
        ("card", json!({"pin": ADULT, "step": "report_lost"})),
        ("card", json!({"pin": ADULT, "step": "apply", "ground": "first_issue"})),
        ("request_correction", json!({"pin": ADULT, "text": "Test"})),
        ("resolve_correction", json!({"pin": ADULT, "number": 1, "reply": "Test"})),
        ("bar_parent", json!({"pin": CHILD, "other_pin": HUSBAND, "reason": "Test"})),
        ("lift_parent_bar", json!({"pin": CHILD, "other_pin": HUSBAND, "reason": "Test"})),
        ("save_draft", json!({"kind": "enrollment", "id": "d", "pin": ADULT})),
        ("annul_death", step.clone()),
        ("reestablish_pin", step.clone()),
        ("name_officer", with(step, json!({"principal": "an"}))),
        ("allot_pin", json!({"person_id": 2})),
        ("request_void", json!({"pin": ADULT, "reason": "Test"})),
        ("withdraw_void", json!({"pin": ADULT, "reason": "Test"})),
        ("confirm_void", json!({"pin": ADULT, "reason": "Test"})),
        ("request_revert", json!({"pin": ADULT, "version": 2, "reason": "Test"})),
        ("withdraw_revert", json!({"pin": ADULT, "version": 2, "reason": "Test"})),
        ("revert_event", json!({"pin": ADULT, "version": 2, "reason": "Test"})),
        ("correct_document", json!({"pin": ADULT, "version": 2, "reason": "Test"})),
        ("marry_foreigner", foreigner.clone()),
        ("recognise_foreign_parent", with(foreigner, json!({"sex": "male"}))),
        ("end_named_marriage", json!({"pin": ADULT, "spouse": {"given": "Lee"}, "date": DAY, "how": "divorce"})),
        ("report_duplicate", pair.clone()),
        ("merge_records", pair.clone()),
        ("attach_scan", json!({"pin": ADULT, "upload": format!("{0}.1.9.{0}{0}.pdf", "0".repeat(32))})),
        ("withdraw_scan", json!({"pin": ADULT, "id": "0".repeat(32), "reason": "Test"})),
        ("application_step", json!({"id": "A-7K3M-9XWD-2HRT-B5NC", "action": "refuse", "note": "Test", "expected_version": 1})),
        ("approve_application", json!({"id": "A-7K3M-9XWD-2HRT-B5NC", "expected_version": 1, "command": {"end_stay": {"pin": ADULT}}})),
        ("dismiss_duplicate", pair.clone()),
        ("part_records", pair.clone()),
        ("merge_with_choices", json!({"records": pair, "keep": ["sex"]})),
        ("register_person", json!({"data": form(json!({"cmnd": CMND}))})),
        ("record_death", json!({"pin": ADULT, "death": {"kind": "deceased", "date": DAY, "place": vinh()}})),
    ]
}

/// The commands that name no person.
const IMPERSONAL: &str = "office legal_basis document reform_units configure_cards change_directory \
    reserve_pin search_approval record_unidentified_death withdraw_reform";

/// Removes times, log positions and the numbers that the registry draws.
fn comparable(value: &mut Value) {
    const DRAWN: &str =
        "as_of position term token time key key_set cursor pin stay card idempotency_key";
    match value {
        Value::Object(members) => {
            // An event's id is drawn like its cursor.
            if members.contains_key("cursor") {
                members.remove("id");
            }
            members.retain(|name, _| !DRAWN.split(' ').any(|it| it == name));
            members.values_mut().for_each(comparable);
        }
        Value::Array(items) => items.iter_mut().for_each(comparable),
        _ => {}
    }
}

/// Every call has a principal of its own, so that the access log shows which calls were logged.
#[test]
fn withheld_facts_change_no_response_without_an_access_record() {
    let worlds = [false, true].map(registry);
    let held = json!({"issued": DAY, "state": "held"});
    worlds[1].accepts(
        CENTRE,
        "card",
        json!({"pin": ADULT, "step": "import", "existing": held}),
    );
    let mut differing = Vec::new();
    let mut compare = |who: String, path: &str, body: &dyn Fn(&Api) -> Value| {
        let [one, other] = worlds.each_ref().map(|api| {
            let (status, mut response) = api.post(&who, path, &body(api));
            comparable(&mut response);
            (status, response)
        });
        let sent = body(&worlds[0]).to_string();
        let pin = if sent.contains(CHILD) { CHILD } else { ADULT };
        if one != other {
            differing.push((who, pin, format!("{path} {sent}\n{one:?}\n{other:?}")));
        }
        one
    };

    // Neither an agency without consent nor a would-be parent learns anything.
    for api in &worlds {
        let purpose =
            json!({"title": "Loan", "released": ["name"], "daily_limit": 99, "miss_limit": 99});
        let terms = json!({"assurance": ["certificate"], "by_cmnd": true});
        let organisation = json!({"title": "Bank", "purposes": ["bank", "loan"]});
        assert_eq!(
            api.entry(
                CENTRE,
                0,
                json!({"id": "loan", "purpose": purpose, "terms": terms})
            )
            .0,
            200
        );
        assert_eq!(
            api.entry(
                CENTRE,
                1,
                json!({"id": "bank", "organisation": organisation})
            )
            .0,
            200
        );
    }
    let for_child =
        json!({"organisation": "bank", "purpose": "loan", "pin": CHILD, "dry_run": true});
    for (who, path, body) in [
        (
            BANK,
            "/persons/query",
            json!({"purpose": "loan", "cmnd": CMND}),
        ),
        ("citizen-1/citizen/-", "/consents/give", for_child),
    ] {
        assert_ne!(compare(who.into(), path, &|_| body.clone()).0, 200);
    }

    for (at, (path, body, _)) in super::roles::table(ADULT).into_iter().enumerate() {
        let body: Value = body
            .to_string()
            .replace("\"tax\"", "\"bank\"")
            .parse()
            .unwrap();
        for who in ["registrar/40", "registrar/16681", "planner/-"] {
            let name = who.replace(['/', '-'], "");
            compare(format!("{name}-{at}/{who}"), path, &|_| body.clone());
        }
        for who in [BANK, "citizen-1/citizen/-"] {
            // The citizen's own access log is the same by design, but fills at its own pace.
            if path != "/access/list" {
                compare(who.into(), path, &|_| body.clone());
            }
        }
    }

    let scan = json!({"pin": ADULT, "issued": DAY});
    compare("scan/registrar/16681".into(), "/cards/status", &|_| {
        scan.clone()
    });
    assert_eq!(
        worlds[1].ok(WARD, "/cards/status", &scan)["validity"],
        "not_valid"
    );

    let (count, mut unjudged) = (commands("").len(), Vec::new());
    for way in ["dry", "dry-batch", "real"] {
        for at in 0..count {
            let own = format!("040075{:06}", at + count * usize::from(way == "real"));
            if way != "dry-batch" {
                let man = data(
                    "Tí",
                    &format!("1975-{:02}-{:02}", 1 + at % 12, 1 + at / 12),
                    "male",
                    &vinh(),
                );
                for api in &worlds {
                    api.accepts(CENTRE, "register_person", json!({"pin": own, "data": man}));
                }
            }
            let (kind, content) = commands(&own).swap_remove(at);
            let submission = |api: &Api| {
                let more = json!({"dry_run": way != "real", "idempotency_key": api.key()});
                with(api.submission(kind, content.clone()), more)
            };
            let who = format!("{way}-{at}/registrar/16681");
            let (_, response) = match way {
                "dry-batch" => compare(
                    who,
                    "/commands/batch",
                    &|api| json!({"submissions": [submission(api)]}),
                ),
                _ => compare(who, "/commands", &submission),
            };
            let never_judged = [
                "INVALID_FIELDS",
                "LEGAL_BASIS_MISMATCH",
                "DOCUMENT_INSUFFICIENT",
            ];
            if never_judged.iter().any(|it| response["title"] == *it) {
                unjudged.push(format!("{kind}: {}", response["detail"]));
            }
        }
    }
    assert!(unjudged.is_empty(), "{unjudged:#?}");

    let document = worlds[0]
        .call(0, CENTRE, "GET /api/v1/openapi.json", &json!({}))
        .1;
    let kinds = document["components"]["schemas"]["CommandInput"]["properties"]
        .as_object()
        .unwrap();
    let covered = commands("")
        .into_iter()
        .map(|it| it.0)
        .chain(IMPERSONAL.split_whitespace());
    assert_eq!(
        BTreeSet::from_iter(covered),
        kinds.keys().map(String::as_str).collect()
    );

    // What each stranger sees in the registry that has the secrets.
    let seen = [ADULT, CHILD].map(|pin| {
        let records = worlds[1].accesses(AUDITOR, json!({"pin": pin, "limit": 1000}));
        let answered = records.into_iter().filter(|it| it["outcome"] == "answered");
        (
            pin,
            BTreeSet::from_iter(answered.map(|it| it["principal"].as_str().unwrap().to_owned())),
        )
    });
    assert!(differing.len() > 10, "the registries hardly differ");
    differing.retain(|(who, pin, _)| {
        let principal = who.split('/').next().unwrap();
        // These two make many calls, so a record would not say which one was logged.
        ["bank", "citizen-1"].contains(&principal)
            || !seen
                .iter()
                .any(|it| it.0 == *pin && it.1.contains(principal))
    });
    let leaks = Vec::from_iter(differing.iter().map(|it| format!("{} {}", it.0, it.2)));
    assert!(leaks.is_empty(), "{}", leaks.join("\n\n"));
}

#[test]
fn a_refusal_names_a_private_rule_only_if_nothing_else_blocks_and_the_citizen_sees_the_check() {
    let api = registry(true);
    let [toddler, man] =
        ["2022-02-02", "1980-03-03"].map(|born| api.person(data("Tí", born, "male", &vinh())));
    let today = super::api::day(0);
    let refusal = |pin| {
        api.submit(WARD, "register_marriage", link(pin, ADULT, &today))
            .1
            .to_string()
    };
    assert!(!refusal(&toddler).contains("two spouses"));
    assert!(refusal(&man).contains("two spouses"));
    let seen = api.accesses("citizen-2/citizen/-", json!({"principal": "vinh"}));
    let seen = Vec::from_iter(
        seen.iter()
            .map(|it| json!([it["operation"], it["checked"], it["released"]])),
    );
    assert_eq!(seen, vec![json!(["CheckRules", ["rules"], []]); 2]);
}

#[test]
fn the_audit_trail_of_a_pin_has_every_command_that_changed_the_record_on_any_page_size() {
    let api = registry(true);
    assert_eq!(
        api.submit(
            CENTRE,
            "request_correction",
            json!({"pin": ADULT, "text": "Wrong"})
        )
        .0,
        409
    );
    for limit in [1, 2, 100] {
        let records = api.pages(
            AUDITOR,
            "/audit/list",
            json!({"pin": ADULT, "limit": limit}),
        );
        assert!(
            records
                .iter()
                .all(|it| it["pin"] == ADULT && it["authentication"] == "certificate")
        );
        let listed = records
            .iter()
            .rev()
            .map(|it| json!([it["command"], it["version"]]));
        let expected = json!([
            ["RegisterPerson", 1],
            ["RegisterMarriage", 2],
            ["RegisterHousehold", 3],
            ["RequestCorrection", null],
            ["ApplyForCard", null],
            ["SaveDraft", null],
            ["RequestCorrection", null]
        ]);
        assert_eq!(Value::from_iter(listed), expected);
    }
}

#[test]
fn released_relatives_and_fields_are_logged() {
    let api = registry(true);
    let feed = json!({"kinds": ["MarriageRegistered"], "area": "all", "daily_limit": 9});
    let purpose = json!({"title": "Bank", "legal_basis": "Law", "daily_limit": 9, "miss_limit": 9,
        "released": ["spouse"], "verified": ["sex"], "feed": feed});
    assert_eq!(
        api.entry(CENTRE, 1, json!({"id": "bank", "purpose": purpose}))
            .0,
        200
    );
    api.ok(
        BANK,
        "/persons/query",
        &json!({"purpose": "bank", "pin": HUSBAND, "claimed": {"sex": "male"}}),
    );
    api.ok(WARD, "/persons/get", &json!({"pin": HUSBAND}));
    api.ok(
        BANK,
        "/events/read",
        &json!({"purpose": "bank", "cursor": "start", "limit": 1}),
    );
    let seen = |id: u32| {
        let records = api.accesses(&format!("citizen-{id}/citizen/-"), json!({}));
        Value::from_iter(
            records
                .iter()
                .rev()
                .map(|it| json!([it["operation"], it["released"], it["checked"]])),
        )
    };
    assert_eq!(seen(2), json!([["NamedAsRelative", ["as_relative"], []]]));
    assert_eq!(
        seen(4),
        json!([
            ["QueryPerson", ["spouse"], ["sex"]],
            ["GetPerson", ["identity"], []],
            ["ReadEvents", ["pin", "spouse"], []]
        ])
    );
}

#[test]
fn small_counts_follow_one_rule() {
    let api = registry(true);
    for (who, population, residents, files) in [(CENTRE, json!(3), 3, 1), (WARD, json!(null), 0, 0)]
    {
        let unit = json!({"unit": "00004"});
        assert_eq!(
            api.ok(who, "/statistics", &unit)["total"]["population"],
            population
        );
        let counts = api.ok(who, "/units/count", &unit);
        assert_eq!(
            (&counts["residents"], counts["rounded_to"] == 10),
            (&json!(residents), who == WARD)
        );
        assert_eq!(
            api.ok(who, "/cards/stats", &json!({}))["total"]["open"],
            files
        );
    }
    assert_eq!(
        api.ok(WARD, "/units/count", &json!({"unit": "16681"}))["residents"],
        1
    );
}

#[test]
fn deleted_and_voided_persons_leave_exports_queues_and_answers() {
    // Below feature level 4, one officer's deletion withdraws the person.
    for is_voided in [false, true] {
        let config = if is_voided {
            ""
        } else {
            "[node]\nfeature_level_max = 3\n"
        };
        let api = registry_in(Api::start(1, config), false);
        api.accepts(
            CENTRE,
            "card",
            json!({"pin": ADULT, "step": "apply", "ground": "first_issue"}),
        );
        api.accepts(
            CENTRE,
            "save_draft",
            json!({"kind": "enrollment", "id": "d", "pin": ADULT}),
        );
        let mut lists = vec![
            (CENTRE, "/persons/scan", json!({})),
            (CENTRE, "/persons/scan", json!({"unit": "00004"})),
            (
                CENTRE,
                "/cards/list",
                json!({"states": ["received", "cancelled"]}),
            ),
            (CENTRE, "/drafts/list", json!({"kind": "enrollment"})),
            (
                BANK,
                "/events/read",
                json!({"purpose": "bank", "cursor": "start"}),
            ),
        ];
        if !is_voided {
            api.accepts(
                CENTRE,
                "request_correction",
                json!({"pin": ADULT, "text": "Wrong"}),
            );
            lists.push((CENTRE, "/corrections/list", json!({})));
        }
        let check = |is_listed: bool| {
            for (who, path, body) in &lists {
                let mut answer = api.ok(who, path, body);
                // The feed reports the voiding itself, without data.
                if let Some(events) = answer["events"].as_array_mut() {
                    events.retain(|it| it["life_status"] != "voided" || it["pin_only"] != true);
                }
                assert_eq!(
                    answer.to_string().contains(ADULT),
                    is_listed,
                    "{path} {is_voided}"
                );
            }
            let query = api.post(
                BANK,
                "/persons/query",
                &json!({"purpose": "bank", "pin": ADULT}),
            );
            assert_eq!(query.0 == 200, is_listed);
        };
        check(true);
        if is_voided {
            api.accepts(
                CENTRE,
                "request_void",
                json!({"pin": ADULT, "reason": "Test"}),
            );
            api.accepts(
                SECOND,
                "confirm_void",
                json!({"pin": ADULT, "reason": "Test"}),
            );
        } else {
            assert_eq!(
                api.call(
                    0,
                    CENTRE,
                    "DELETE /osia/pr/v1/persons/R2?transactionId=1",
                    &json!({})
                )
                .0,
                204
            );
        }
        check(false);
    }
}

#[test]
fn a_dry_run_is_logged_for_strangers_whom_it_does_not_name() {
    let api = registry(false);
    let own = api.person(data("Tí", "1980-03-03", "male", &vinh()));
    api.accepts(CENTRE, "register_marriage", link(&own, ADULT, "2012-06-15"));
    let death = json!({"kind": "deceased", "date": "2020-01-05", "place": vinh()});
    api.accepts(CENTRE, "record_death", json!({"pin": own, "death": death}));
    api.accepts(
        CENTRE,
        "register_marriage",
        link(HUSBAND, ADULT, "2023-06-15"),
    );
    let annulment = json!({"pin": own, "expected_version": 3, "reason": "Test"});
    let dry_run = with(
        api.submission("annul_death", annulment),
        json!({"dry_run": true}),
    );
    api.ok("province/registrar/40", "/commands", &dry_run);
    let seen = api.accesses(AUDITOR, json!({"pin": ADULT, "principal": "province"}));
    assert_eq!(seen[0]["operation"], "CheckRules");
    let seen = api.accesses("citizen-2/citizen/-", json!({}));
    assert_eq!(seen[0]["operation"], "NamedAsRelative");
}
