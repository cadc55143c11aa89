//! A mistyped certificate number, from the console to the extract.

use serde_json::json;

use super::api::{Api, WARD, day, name, vinh};
use super::console::{page, post};

#[test]
fn a_ward_corrects_a_birth_certificates_number_and_registers_the_other_birth() {
    let api = Api::start(1, "");
    let birth = |given: &str, days: i64| {
        let child = json!({"name": name(given), "birth_date": day(days), "sex": "male",
            "birth_registration_place": vinh()});
        let mut submission = api.submission("register_birth", child);
        submission["command"]["document"]["number"] = json!("KS-12");
        api.post(WARD, "/commands", &submission)
    };
    let (_, first) = birth("An", -2);
    let pin = &first["pin"];
    assert_eq!(birth("Bình", -9).0, 409);

    assert!(page(&api, WARD, "persons/1/history").contains("/console/persons/1/document/1"));
    assert!(post(&api, WARD, "persons/1/document/1", "").contains("document.number"));
    let content = json!({"pin": pin, "version": 1, "reason": "Test"});
    let mut correction = api.submission("correct_document", content);
    correction["command"]["document"] = json!({"kind": "other", "number": "KS-21"});
    api.ok(WARD, "/commands", &correction);

    assert_eq!(birth("Bình", -9).0, 200);
    assert!(page(&api, WARD, "persons/1/history").contains("the right document for version 1"));
    let request = json!({"kind": "birth-extract", "pin": pin});
    let extract = api.ok(WARD, "/documents/issue", &request)["document"].to_string();
    assert!(extract.contains("KS-21") && !extract.contains("KS-12"));
}
