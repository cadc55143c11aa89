//! A claim has the same outcome on every interface.

use banyan_domain::values::Agreement::{self, Contradicted, Matches, Undecided};
use serde_json::{Value, json};

use super::api::{Api, BANK, CENTRE, SECOND, data, name, vinh, with};
use super::feed::correct;
use super::integrators::{claim_by_soap, query};

const FIELDS: [&str; 6] = [
    "permanent_residence",
    "native_place",
    "marital_status",
    "mother",
    "cmnd",
    "life_status",
];

fn outcome(is_confirmed: bool, is_undecided: bool) -> Agreement {
    assert!(!(is_confirmed && is_undecided));
    if is_undecided {
        Undecided
    } else {
        is_confirmed.into()
    }
}

fn by_http(api: &Api, pin: &str, field: &str, claim: &Value) -> Agreement {
    let answer = query(api, json!({"pin": pin, "claimed": {field: claim}})).1;
    outcome(
        answer["verified"][field].as_bool().unwrap(),
        answer["under_review"] == json!([field]),
    )
}

/// The outcomes of a match and of both verifications.
fn by_osia(api: &Api, who: &str, pin: &str, attributes: &Value) -> [Agreement; 3] {
    let post = |path: String, body: Value| {
        let line = format!("POST /osia/{path}?transactionId=1");
        let response = api.raw(0, who, &line, "", &body.to_string());
        assert!(response.starts_with("HTTP/1.1 200"), "{response}");
        let (head, body) = response.split_once("\r\n\r\n").unwrap();
        let body: Value = body.parse().unwrap();
        (body, head.contains("banyan-undecided: true"))
    };
    let person = format!("dataaccess/v1/persons/{pin}");
    let (failed, _) = post(format!("{person}/match"), attributes.clone());
    let failed = failed.as_array().unwrap().iter();
    let failed = failed.map(|it| outcome(false, it["errorCode"] == 0));
    let expressions = (attributes.as_object().unwrap().iter())
        .map(|(name, value)| json!({"attributeName": name, "operator": "=", "value": value}));
    let (holds, is_undecided) = post(format!("{person}/verify"), expressions.collect());
    let (third_party, is_undecided_too) = post(
        format!("3rdparty/v1/verify/{pin}"),
        json!({"biographicData": attributes}),
    );
    [
        failed.min().unwrap_or(Matches),
        outcome(holds == true, is_undecided),
        outcome(third_party["verificationCode"] == 0, is_undecided_too),
    ]
}

/// Registers Đổi in ward 16666, which then merges into 16663 under the province.
fn register(api: &Api) -> (String, String) {
    let home =
        json!({"province": "40", "district": "412", "ward": "16666", "detail": "Số 5, Xóm 1"});
    let mother = api.person(data("Mai", "1950-02-02", "female", &home));
    let more =
        json!({"mother": {"name": name("Mai"), "pin": mother}, "native_place": {"province": "40"}});
    let pin = api.person(with(data("Đổi", "1976-05-05", "male", &home), more));
    let units = json!([{"unit": "16663", "above": "40", "heir_of": ["16663", "16666"]}]);
    let reform = json!({"since": "2026-01-01", "units": units});
    api.accepts(CENTRE, "reform_units", reform);
    (pin, mother)
}

/// Each claim as its HTTP field and value, its OSIA attributes and its outcome.
fn claims(mother: &str) -> Vec<(&'static str, Value, Value, Agreement)> {
    let mut claims = Vec::new();
    let home = ("permanent_residence", "permanentResidence");
    let origin = ("native_place", "nativePlace");
    for ((field, prefix), text, expected) in [
        (home, "40/412/16666", Matches),
        (home, "40//16663", Matches),
        (home, "40/412/16663", Contradicted),
        (home, "40//16669", Contradicted),
        (home, "01", Contradicted),
        (home, "40//16663/5 xom 01", Matches),
        (home, "40//16663/Xóm 1", Undecided),
        (home, "40//16669/Xóm 2", Contradicted),
        (origin, "40//16663", Undecided),
        (origin, "01//00004", Contradicted),
    ] {
        let parts = ["province", "district", "ward", "detail"].into_iter();
        let parts = parts.zip(text.split('/')).filter(|it| !it.1.is_empty());
        let attributes = (parts.clone()).map(|(part, text)| (format!("{prefix}.{part}"), text));
        claims.push((field, parts.collect(), attributes.collect(), expected));
    }
    for (given, nationality, expected) in [
        ("Mai", "VN", Matches),
        ("Mai", "FR", Contradicted),
        ("Lan", "VN", Contradicted),
    ] {
        let claim = json!({"name": name(given), "pin": mother, "nationality": nationality});
        let attributes = json!({"mother.fullName": format!("Tạ Đình {given}"),
            "mother.uin": mother, "mother.nationality": nationality});
        claims.push(("mother", claim, attributes, expected));
    }
    let married = json!({"maritalStatus": "MARRIED"});
    claims.push(("marital_status", json!("married"), married, Undecided));
    let cmnd = json!("181234567");
    claims.push(("cmnd", cmnd.clone(), json!({"cmnd": cmnd}), Undecided));
    claims
}

#[test]
fn every_interface_gives_the_same_outcome() {
    let identity = ["name", "birth_date"];
    for (purpose, other_street) in [
        (
            json!({"released": FIELDS, "verified": identity}),
            Contradicted,
        ),
        (json!({"released": identity, "verified": FIELDS}), Undecided),
    ] {
        let api = Api::start(1, "");
        api.bank(purpose, json!(null));
        let (pin, mother) = register(&api);
        for (field, claim, attributes, expected) in claims(&mother) {
            assert_eq!(by_http(&api, &pin, field, &claim), expected, "{claim}");
            for who in [BANK, CENTRE] {
                let found = by_osia(&api, who, &pin, &attributes);
                assert_eq!(found, [expected; 3], "{who} {attributes}");
            }
        }
        let claim = json!({"ward": "16663", "detail": "Xóm 2"});
        assert_eq!(by_http(&api, &pin, FIELDS[0], &claim), other_street);
        for (element, expected) in [
            ("<SoCMND>181234567</SoCMND>", Undecided),
            ("<LifeStatus>alive</LifeStatus>", Matches),
            ("<LifeStatus>deceased</LifeStatus>", Contradicted),
        ] {
            let response = claim_by_soap(&api, &pin, element);
            let is_confirmed = response.contains("<TonTai>true");
            assert!(response.contains("<TonTai>"), "{response}");
            let found = outcome(is_confirmed, response.contains("UnderReview="));
            assert_eq!(found, expected, "{response}");
        }
    }
}

#[test]
fn a_day_in_the_recorded_year_finds_the_person_but_is_not_confirmed() {
    let api = Api::start(1, "");
    api.bank(json!({"identity_required": true}), json!(null));
    let pin = api.person(data("Đổi", "1976", "male", &vinh()));
    let identity = json!({"pin": pin, "name": name("Đổi"), "birth_date": "1976-05-05"});
    assert_eq!(query(&api, identity).0, 200);
    let attributes = json!({"fullName": "Tạ Đình Đổi", "dateOfBirth": "1976-05-05"});
    assert_eq!(by_osia(&api, BANK, &pin, &attributes), [Undecided; 3]);
    let response = claim_by_soap(&api, &pin, "");
    assert!(
        response.contains("<TonTai>false") && response.contains(r#"UnderReview="birth_date""#),
        "{response}"
    );
}

#[test]
fn the_uin_of_a_record_that_may_be_void_is_not_confirmed() {
    let api = Api::start(1, "");
    api.bank(json!({"released": ["name"]}), json!(null));
    let pin = api.person(data("Đổi", "1976-05-05", "male", &vinh()));
    let ask = || [BANK, CENTRE].map(|who| by_osia(&api, who, &pin, &json!({"uin": pin})));
    assert_eq!(ask(), [[Matches; 3]; 2]);
    api.accepts(
        CENTRE,
        "request_void",
        json!({"pin": pin, "reason": "Test"}),
    );
    assert_eq!(ask(), [[Undecided; 3]; 2]);
}

#[test]
fn a_card_is_found_by_its_document_number_after_the_pin_is_replaced() {
    let api = Api::start(1, "");
    api.bank(json!({"released": ["name"]}), json!({"card_status": true}));
    let pin = api.person(data("Ba", "1960-02-03", "male", &vinh()));
    let card = json!({"pin": pin, "step": "import", "existing": {"issued": "2024-05-04"}});
    api.accepts(CENTRE, "card", card);
    let claim = json!({"serial": pin[3..].parse::<u64>().unwrap(), "issued": "2024-05-04"});
    let validity = || query(&api, json!({"pin": pin, "card": claim})).1["card"]["validity"].take();
    assert_eq!(validity(), "valid");
    correct(&api, &pin, json!({"birth_date": "1961-02-03"}));
    let step = json!({"pin": pin, "expected_version": 2, "reason": "Year"});
    api.accepts(SECOND, "reestablish_pin", step);
    assert_eq!(validity(), "not_valid");
}
