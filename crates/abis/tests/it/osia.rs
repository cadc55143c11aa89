//! Every operation over HTTP. `make test-osia` validates the responses that are saved here.

use std::collections::BTreeMap;
use std::fs;

use serde_json::{Value, json};

use crate::fixture::{Abis, fingers, osia};

const VERIFIED: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/osia");
const NONE: &Value = &Value::Null;

struct Recorder(Abis, BTreeMap<&'static str, Vec<Value>>);

impl Recorder {
    async fn call(&mut self, line: &str, body: &Value, expected: u16) -> Value {
        let body = if body.is_null() {
            String::new()
        } else {
            body.to_string()
        };
        let (status, media_type, body) = self.0.send(line, body).await;
        assert_eq!(status, expected, "{line}: {body}");
        let words = Vec::from_iter(line.split([' ', '?']));
        let head = format!("HTTP/1.1 {status}\ncontent-type: {media_type}");
        let response = json!({"head": head.trim_end_matches("content-type: "), "body": body});
        self.1
            .entry(banyan_abis::operation_id(words[0], words[1]).unwrap())
            .or_default()
            .push(response);
        body.parse().unwrap_or_default()
    }

    async fn get(&mut self, path: &str) -> Value {
        self.call(&format!("GET /v1/{path}"), NONE, 200).await
    }

    async fn identify(&mut self, path: &str, body: &Value) -> Vec<Value> {
        let found = self
            .call(&format!("POST /v1/identify/{path}"), body, 200)
            .await;
        found
            .as_array()
            .unwrap()
            .iter()
            .map(|it| it["personId"].clone())
            .collect()
    }

    fn save(self) {
        fs::create_dir_all(VERIFIED).unwrap();
        for (operation, responses) in self.1 {
            fs::write(
                format!("{VERIFIED}/abis.{operation}.json"),
                json!(responses).to_string(),
            )
            .unwrap();
        }
    }
}

fn encounter(data: &Value) -> Value {
    json!({"status": "ACTIVE", "encounterType": "t", "galleries": ["g"], "biometricData": data})
}

#[tokio::test]
async fn an_encounter_is_created_matched_changed_and_deleted() {
    let mut abis = Recorder(Abis::start().await, BTreeMap::new());
    let [first, second, other] = &[(1, 1), (1, 2), (2, 1)].map(|it| osia(&fingers(it.0, it.1)));
    abis.call("PUT /v1/persons/a/encounters/e", &encounter(first), 404)
        .await;
    abis.call("POST /v1/persons/a/encounters/e", &encounter(other), 200)
        .await;
    abis.call("POST /v1/persons/a/encounters/e", &encounter(first), 409)
        .await;
    abis.call("PUT /v1/persons/a/encounters/e", &encounter(first), 200)
        .await;
    let b = abis
        .call("POST /v1/persons/b/encounters", &encounter(second), 200)
        .await;
    let stranger = abis.call("POST /v1/persons", &encounter(other), 200).await;
    assert!(abis.get("persons/a/encounters/e").await["biometricData"] == *first);
    assert_eq!(
        abis.get("persons/b/encounters").await[0]["encounterId"],
        b["encounterId"]
    );
    let templates = abis
        .get("persons/a/encounters/e/templates?biometricSubType=LEFT_INDEX")
        .await;
    assert!(templates[0]["algorithm"] == banyan_biometrics::ALGORITHM && templates[1].is_null());
    assert_eq!(
        abis.get("galleries/g?offset=1&limit=1").await,
        json!([abis.get("galleries/ALL").await[1]])
    );

    match_it(&mut abis, second, other).await;

    abis.call(
        "PUT /v1/persons/a/encounters/e/galleries",
        &json!(["h"]),
        204,
    )
    .await;
    assert_eq!(abis.get("galleries").await, json!(["g", "h"]));
    assert!(abis.identify("g/b", NONE).await.is_empty());
    assert_eq!(abis.identify("ALL/b", NONE).await, ["a"]);
    abis.call(
        "PUT /v1/persons/a/encounters/e/status?status=INACTIVE",
        NONE,
        204,
    )
    .await;
    abis.0.restart().await;
    assert!(abis.identify("ALL/b", NONE).await.is_empty());
    for status in [204, 404] {
        abis.call("DELETE /v1/persons/a/encounters/e", NONE, status)
            .await;
        abis.call("DELETE /v1/persons/b", NONE, status).await;
    }
    let left = abis.get("galleries/ALL").await;
    assert!(left[0]["personId"] == stranger["personId"] && left[1].is_null());
    abis.save();
}

async fn match_it(abis: &mut Recorder, mate: &Value, other: &Value) {
    assert_eq!(
        abis.identify("g", &json!({"filter": {}, "biometricData": mate}))
            .await,
        ["b", "a"]
    );
    assert_eq!(abis.identify("g/a/encounters/e", &json!({})).await, ["b"]);
    assert!(abis.identify("g/a?threshold=10000", NONE).await.is_empty());
    for (data, decision) in [(mate, true), (other, false)] {
        let reply = abis
            .call("POST /v1/verify/g/a", &json!({"biometricData": data}), 200)
            .await;
        assert_eq!(reply["decision"], decision);
        let pair = json!({"biometricData1": data, "biometricData2": mate});
        assert_eq!(
            abis.call("POST /v1/verify", &pair, 200).await["decision"],
            decision
        );
    }
}

#[tokio::test]
async fn bad_requests_get_a_reason_that_does_not_quote_them() {
    let abis = Abis::start().await;
    let finger = json!({"biometricType": "FINGER", "image": "AAAA"});
    let good = encounter(&json!([finger])).to_string();
    let refused = async |line: &str, body: String, reason: &str| {
        let (status, _, body) = abis.send(line, body).await;
        assert!(
            status == 400 && body.contains(reason) && !body.contains("Lan"),
            "{reason}: {body}"
        );
    };
    for (old, new, reason) in [
        (
            r#""status""#,
            r#""biographicData":{"name":"Lan"},"status""#,
            "biographicData",
        ),
        (r#"["g"]"#, r#""Lan""#, "line 1 column"),
        (r#"["g"]"#, r#"["ALL"]"#, "galleries"),
        ("status", "state", "missing field `status`"),
        ("ACTIVE", "Lan", "status"),
        ("FINGER", "IRIS", "biometricData[0]"),
        ("AAAA", "Lan!", "Base64"),
        ("AAAA", &"A".repeat(3 << 20), "image exceeds"),
        (
            r#""g""#,
            &["{\"a\":0}"; 31_000].join(","),
            "too many values",
        ),
        ("image", "template", "image is required"),
    ] {
        refused("POST /v1/persons", good.replace(old, new), reason).await;
    }
    refused(
        "POST /v1/persons",
        encounter(&json!(vec![finger; 11])).to_string(),
        "10 fingers",
    )
    .await;
    refused("POST /v1/persons", " ".repeat((40 << 20) + 1), "exceeds").await;
    for (line, reason) in [
        ("POST /v1/persons/Lan%2Fx/encounters", "id in the path"),
        ("POST /v1/persons?callback=x", "synchronous"),
        ("POST /v1/persons/a/merge/b", "not implemented"),
        ("POST /v1/identify/g/a", "filter"),
        ("GET /v1/galleries/g?limit=10001", "limit"),
    ] {
        refused(line, good.clone(), reason).await;
    }
    assert_eq!(abis.client().list("ALL", 0, 1).await.unwrap(), []);
}
