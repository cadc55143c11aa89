//! Two officers are two people, and an officer works at one office.

use serde_json::{Value, json};

use super::api::{AUDITOR, Api, CENTRE, SECOND, WARD, data, vinh, with};

fn start() -> Api {
    let api = Api::start(1, "");
    assert_eq!(
        api.entry(
            CENTRE,
            0,
            json!({"id": "c06", "organisation": {"title": "C06"}})
        )
        .0,
        200
    );
    api
}

fn officer(id: &str, role: &str, subject: &str) -> Value {
    let area = if role == "registrar" { "16681" } else { "" };
    json!({"id": id, "officer": {"organisation": "c06", "role": role, "area": area, "subject": subject}})
}

#[test]
fn the_audit_trail_names_the_entry_that_was_changed() {
    let api = start();
    let steps = [(false, ""), (true, ""), (false, ""), (false, "an")];
    for (version, (suspended, subject)) in (0..).zip(steps) {
        let entry = with(
            officer("an", "planner", subject),
            json!({"suspended": suspended}),
        );
        assert_eq!(api.entry(CENTRE, version, entry).0, 200);
    }
    assert_eq!(api.entry(CENTRE, 0, officer("an", "planner", "")).0, 409);
    let of_an = |version: u32, change: &str| json!({"kind": "officer", "id": "an", "version": version, "change": change});
    let expected = [
        Value::Null,
        of_an(4, "edited"),
        of_an(3, "restored"),
        of_an(2, "suspended"),
        of_an(1, "added"),
        json!({"kind": "organisation", "id": "c06", "version": 1, "change": "added"}),
    ];
    for limit in [2, 100] {
        let filter = json!({"command": "ChangeDirectory", "limit": limit});
        let records = api.pages(AUDITOR, "/audit/list", filter);
        assert_eq!(
            Vec::from_iter(records.iter().map(|it| it["entry"].clone())),
            expected
        );
    }
}

#[test]
fn a_privileged_or_changed_sign_in_waits_for_a_second_officer() {
    let api = start();
    // The subject in force, and the pending one.
    let change = |who, version, entry: Value| {
        let (status, response) = api.entry(who, version, entry.clone());
        assert_eq!(status, 200, "{response}");
        let listed = api.ok(
            AUDITOR,
            "/directory/list",
            &json!({"kind": "officer", "id": entry["id"]}),
        );
        let latest = &listed["entries"][0];
        assert_eq!(response["pending"] == true, !latest["pending"].is_null());
        json!([
            latest["entry"]["officer"]["subject"],
            latest["pending"]["subject"]
        ])
    };
    assert_eq!(
        change(CENTRE, 0, officer("second", "centre", "a")),
        json!(["", "a"])
    );
    assert_eq!(
        change(CENTRE, 1, officer("second", "centre", "a")),
        json!(["", "a"])
    );
    // The colleague can approve exactly what was proposed, and nothing else of their own entry.
    assert_eq!(
        api.entry(SECOND, 2, officer("second", "centre", "b")).0,
        409
    );
    assert_eq!(
        change(SECOND, 2, officer("second", "centre", "a")),
        json!(["a", null])
    );
    assert_eq!(
        change(CENTRE, 3, officer("second", "centre", "b")),
        json!(["a", "b"])
    );
    assert_eq!(
        change(CENTRE, 4, officer("second", "centre", "")),
        json!(["", null])
    );

    assert_eq!(
        change(CENTRE, 0, officer("an", "planner", "c")),
        json!(["c", null])
    );
    assert_eq!(
        change(CENTRE, 1, officer("an", "centre", "c")),
        json!(["c", "c"])
    );
    assert_eq!(
        change(SECOND, 2, officer("an", "auditor", "c")),
        json!(["c", "c"])
    );
    assert_eq!(
        change(CENTRE, 3, officer("an", "planner", "d")),
        json!(["c", "d"])
    );
    assert_eq!(
        change(SECOND, 4, officer("an", "planner", "d")),
        json!(["d", null])
    );
}

#[test]
fn an_account_that_one_officer_created_counts_as_that_officer_until_it_is_approved() {
    let api = start();
    assert_eq!(
        api.entry(CENTRE, 0, officer("vinh", "registrar", "mine")).0,
        200
    );
    let void =
        json!({"pin": api.person(data("An", "1980-01-01", "male", &vinh())), "reason": "Test"});
    api.accepts(WARD, "request_void", void.clone());
    // Neither removing the subject nor the creator's own approval helps.
    for version in [1, 2] {
        assert_eq!(
            api.entry(CENTRE, version, officer("vinh", "registrar", ""))
                .0,
            200
        );
        let (status, refusal) = api.submit(CENTRE, "confirm_void", void.clone());
        assert!(
            status == 403 && refusal.to_string().contains("one person"),
            "{refusal}"
        );
    }
    assert_eq!(
        api.entry(SECOND, 3, officer("vinh", "registrar", "")).0,
        200
    );
    api.accepts(CENTRE, "confirm_void", void);
}

#[test]
fn the_office_code_comes_from_the_directory() {
    let api = start();
    let entry = officer("vinh", "registrar", "");
    assert_eq!(
        api.entry(
            CENTRE,
            0,
            with(entry.clone(), json!({"terms": {"office": "HT.1"}}))
        )
        .0,
        200
    );
    // A client that does not know about terms keeps them.
    assert_eq!(api.entry(CENTRE, 1, entry).0, 200);
    for (who, typed, status) in [
        (WARD, json!(null), 200),
        (WARD, json!("HT.1"), 200),
        (WARD, json!("HT.2"), 409),
        (CENTRE, json!(null), 400),
    ] {
        let mut submission = api.submission(
            "register_person",
            json!({"data": data("An", "1980-01-01", "male", &vinh())}),
        );
        submission["command"]["office"] = typed;
        let (got, made) = api.post(who, "/commands", &submission);
        assert_eq!(got, status, "{made}");
        if status == 200 {
            let record = api.ok(CENTRE, "/persons/get", &json!({"pin": made["pin"]}));
            let source = &record["person"]["provenance"];
            assert_eq!(
                json!([source["office"], source["authentication"]]),
                json!(["HT.1", "certificate"])
            );
        }
    }
}

#[test]
fn a_certificate_is_revoked_whatever_its_distribution_point_and_auditors_get_a_summary() {
    let api = Api::start(1, "");
    let (pki, mut params) = (&api.cluster.pki, rcgen::CertificateParams::default());
    let identity = format!("banyan://{}/client/{CENTRE}", super::certificates::CLUSTER);
    params.subject_alt_names = vec![rcgen::SanType::URI(identity.try_into().unwrap())];
    params.crl_distribution_points = vec![rcgen::CrlDistributionPoint {
        uris: vec!["http://old.example/crl".into()],
    }];
    let key = rcgen::KeyPair::generate().unwrap();
    let certificate = params.signed_by(&key, &pki.client).unwrap().pem();
    let is_served = || {
        let identity = tonic::transport::Identity::from_pem(&certificate, key.serialize_pem());
        let channel = api
            .cluster
            .run(async { api.cluster.endpoint(0, Some(identity)).connect_lazy() });
        let mut directory = banyan_wire::v1::directory_client::DirectoryClient::new(channel);
        api.cluster
            .run(directory.who_am_i(banyan_wire::v1::WhoAmIRequest {}))
            .is_ok()
    };
    assert!(is_served());
    let list =
        super::certificates::crl_at(&pki.client, &certificate, Some("http://new.example/crl"));
    api.cluster.install(0, "crl.pem", &list).unwrap();
    assert!((0..20).all(|_| !is_served()));
    let records = api.accesses(AUDITOR, json!({"principal": "?"}));
    // A minute may have ended in between.
    assert!((1..=3).contains(&records.len()), "{records:?}");
    assert_eq!(records[0]["purpose"], "sign_in.revoked");
}

#[test]
fn an_entry_limits_its_officers_certificates() {
    let api = start();
    let person = || data("An", "1980-01-01", "male", &vinh());
    let request = json!({"pin": api.person(person())});
    let units = json!([{"unit": "16690", "name": "Phường Chung", "above": "412",
        "heir_of": ["16681", "16690"]}]);
    let reform = json!({"since": super::api::day(0), "units": units});
    api.accepts(CENTRE, "reform_units", reform);
    for (version, (role, area, certificate, works)) in (0..).zip([
        ("centre", "", "centre/-", true),
        ("planner", "", "centre/-", false),
        ("registrar", "40", "centre/-", false),
        ("centre", "", "registrar/40", true),
        ("registrar", "40", "registrar/16681", true),
        ("registrar", "01", "registrar/16681", false),
        ("registrar", "16690", "registrar/40", false),
        ("registrar", "16681", "registrar/16681", true),
        ("registrar", "16690", "registrar/16681", true),
        ("registrar", "16681", "registrar/16690", false),
    ]) {
        let officer = json!({"organisation": "c06", "role": role, "area": area});
        let entry = json!({"id": "thu", "officer": officer});
        assert_eq!(api.entry(CENTRE, version, entry).0, 200);
        let who = format!("thu/{certificate}");
        let (status, read) = api.post(&who, "/persons/get", &request);
        assert_eq!(status == 200, works, "{role} {area}, {who}: {read}");
        if !works {
            let (_, written) = api.submit(&who, "register_person", json!({"data": person()}));
            for refusal in [read, written] {
                assert_eq!(refusal["code"], "BNY-0213");
                assert!(refusal.to_string().contains("reissue"), "{refusal}");
            }
        }
    }
}
