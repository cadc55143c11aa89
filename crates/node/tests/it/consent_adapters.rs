//! Over SOAP and OSIA, a person without a live consent is like a PIN that nobody has.

use banyan_issuance::images::generated;
use banyan_wire::v1::ImagePosition;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::json;

use super::api::{Api, BANK, CENTRE, SECOND, data, vinh};
use super::http_edge::{connect, send};
use super::roles::leaf;

const CITIZEN: &str = "citizen-1/citizen/-";
const NOBODY: &str = "040076999999";
const IDENTITY: &str = "Banyan-Identity: fullName=Tạ Đình An&dateOfBirth=1976-05-05\r\n";

fn soap(api: &Api, pin: &str, operation: &str, claim: &str) -> String {
    let envelope = include_str!("../../../fuzz/inputs/xml/valid-request.xml")
        .replace("XacThucThongTinCongDan", operation)
        .replace("040190012345", pin)
        .replace("<HoVaTen>", &format!("{claim}<HoVaTen>"))
        .replace(">tax<", ">bank<")
        .replace("Lô Thị An", "Tạ Đình An")
        .replace("1990-11-03", "1976-05-05");
    let request = format!(
        "POST /api/v1/qcvn109 HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\
         Content-Type: text/xml\r\nContent-Length: {}\r\n\r\n{envelope}",
        envelope.len()
    );
    let leaf = Some(leaf(&format!("client/{BANK}")));
    api.cluster
        .run(async { send(connect(&api.cluster, leaf).await, &request).await })
}

/// The response without the headers that differ in every call.
fn lasting(response: &str) -> String {
    let varies = |line: &&str| line.starts_with("date:") || line.starts_with("x-request-id:");
    Vec::from_iter(response.lines().filter(|line| !varies(line))).join("\n")
}

/// The response to each request under the purpose that an agency can make about a PIN.
fn under_purpose(api: &Api, pin: &str, thumb: &str) -> Vec<String> {
    let sex = json!({"gender": "M"});
    let prints = json!({"biometricData": [{"biometricType": "FINGER", "image": thumb}]});
    let osia = [
        (
            "GET dataaccess/v1/persons/PIN?attributeNames=uin",
            json!({}),
        ),
        ("POST dataaccess/v1/persons/PIN/match", sex.clone()),
        (
            "POST dataaccess/v1/persons/PIN/match",
            json!({"cmnd": "123456789"}),
        ),
        (
            "POST dataaccess/v1/persons/PIN/match",
            json!({"unknown": "x"}),
        ),
        (
            "POST dataaccess/v1/persons/PIN/verify",
            json!([{"attributeName": "dateOfBirth", "operator": "<", "value": "2000-01-01"}]),
        ),
        (
            "GET 3rdparty/v1/attributes/bank/PIN?transactionId=1",
            json!({}),
        ),
        (
            "POST 3rdparty/v1/attributes/PIN?transactionId=1",
            json!({"outputBiographicData": ["uin"]}),
        ),
        (
            "POST 3rdparty/v1/verify/PIN?transactionId=1",
            json!({"biographicData": sex}),
        ),
        ("POST 3rdparty/v1/verify/PIN?transactionId=1", prints),
    ];
    let mut responses = Vec::from_iter(osia.map(|(line, body)| {
        let line = line.replace(' ', " /osia/").replace("PIN", pin);
        api.raw(0, BANK, &line, IDENTITY, &body.to_string())
    }));
    for (operation, claim) in [
        ("TraCuuThongTinCongDan", ""),
        ("XacThucThongTinCongDan", ""),
        // No CMND is on record, which the response would mark as under review.
        ("XacThucThongTinCongDan", "<SoCMND>123456789</SoCMND>"),
    ] {
        responses.push(soap(api, pin, operation, claim));
    }
    responses.iter().map(|response| lasting(response)).collect()
}

#[test]
fn a_person_without_consent_is_like_an_unknown_pin() {
    let api = Api::start(1, "");
    api.bank(
        json!({"legal_basis": null, "released": ["name", "birth_date", "sex"], "verified": ["cmnd"],
            "identity_required": true, "biometric_verify": true, "miss_limit": 999}),
        json!({"assurance": ["certificate"]}),
    );
    // A replaced PIN would show in a header.
    let old = api.person(data("An", "1975-05-05", "male", &vinh()));
    let corrected = data("An", "1976-05-05", "male", &vinh());
    let correction =
        json!({"pin": old, "expected_version": 1, "data": corrected, "reason": "Year"});
    api.accepts(CENTRE, "correct_person", correction);
    let renumbering = json!({"pin": old, "expected_version": 2, "reason": "Year"});
    let renumbered = api.accepts(SECOND, "reestablish_pin", renumbering);
    let pins = [old.as_str(), renumbered["pin"].as_str().unwrap()];
    let mut images = generated(1).into_iter();
    let thumb = images.find(|image| image.position() == ImagePosition::RightThumb);
    let thumb = BASE64_STANDARD.encode(thumb.unwrap().content);

    let unknown = under_purpose(&api, NOBODY, &thumb);
    for pin in pins {
        assert_eq!(under_purpose(&api, pin, &thumb), unknown);
    }
    let consent = json!({"organisation": "bank", "purpose": "bank", "purpose_version": 1});
    api.ok(CITIZEN, "/consents/give", &consent);
    // Each request is valid, and reaches the person now.
    for (known, unknown) in under_purpose(&api, pins[1], &thumb).iter().zip(&unknown) {
        assert_ne!(known, unknown);
    }
    for line in [
        "GET /osia/dataaccess/v1/persons?uin=PIN",
        "GET /osia/dataaccess/v1/persons/PIN/document?doctype=residence&format=pdf",
        "GET /osia/pr/v1/persons/PIN?transactionId=1",
    ] {
        let ask = |pin| lasting(&api.raw(0, BANK, &line.replace("PIN", pin), "", "{}"));
        assert!(ask(NOBODY).starts_with("HTTP/1.1 403"), "{line}");
        assert_eq!(ask(pins[1]), ask(NOBODY));
    }
    let withdrawal = json!({"action": "end", "organisation": "bank", "purpose": "bank"});
    api.ok(CITIZEN, "/followers/change", &withdrawal);
    for pin in pins {
        assert_eq!(under_purpose(&api, pin, &thumb), unknown);
    }
}
