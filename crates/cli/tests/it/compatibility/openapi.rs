//! The OpenAPI document keeps everything that was released, and demands nothing new of a request.

use serde_json::{Value, json};

use super::{Fixture, RELEASES, call_api};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_document_only_grows() {
    let fixture = Fixture::unpack(RELEASES.last().unwrap(), false);
    let _cluster = fixture.start().await;
    let get = "centre@central GET /api/v1/openapi.json";
    let served: Value = call_api(&fixture.desk, get).parse().unwrap();
    for release in &RELEASES[1..] {
        let released = &release.documents("openapi.json")[0];
        let expanded = in_terms_of(released, released.clone());
        let breaks = breaks(&expanded, &in_terms_of(released, served.clone()), "");
        assert!(breaks.is_empty(), "{release:?}: {breaks:#?}");
    }
}

#[test]
fn only_incompatible_edits_count_as_breaks() {
    let released = &RELEASES[1].documents("openapi.json")[0];
    let input = "/components/schemas/GetPersonInput";
    let operation = "/paths/~1api~1v1~1persons~1get/post";
    let response = "/components/schemas/Problem";
    let header = |required| json!([{ "name": "X", "in": "header", "required": required }]);
    for (parent, key, value, is_break) in [
        ("/info", "version", json!("9.0.0"), false),
        ("/paths", "/api/v1/new", json!({}), false),
        ("/paths", "/api/v1/persons/get", Value::Null, true),
        (input, "description", json!("Other words"), false),
        (input, "required", json!(["pin"]), true),
        (
            &format!("{input}/properties/pin"),
            "type",
            json!("integer"),
            true,
        ),
        (
            &format!("{input}/properties/pin"),
            "maxLength",
            json!(1),
            true,
        ),
        (operation, "parameters", header(false), false),
        (operation, "parameters", header(true), true),
        (response, "required", json!(["code"]), true),
    ] {
        let mut edited = released.clone();
        edited.pointer_mut(parent).expect(parent)[key] = value;
        let breaks = breaks(released, &edited, "");
        assert_eq!(!breaks.is_empty(), is_break, "{parent} {key}: {breaks:?}");
    }
}

#[test]
fn a_request_may_only_lose_required_members() {
    let place = "/components/schemas/NotifyStayInput/required";
    let is_break = |new| !breaks(&json!(["pin", "place"]), &new, place).is_empty();
    assert!(!is_break(json!(["place"])));
    assert!(is_break(json!(["pin", "place", "host"])));
}

/// Removes from a document the differences that change nothing for a client of `released`.
fn in_terms_of(released: &Value, mut served: Value) -> Value {
    let whole = served.clone();
    // Generators lost the subscription calls while the webhook had their tag.
    if let Some(tags) = served.pointer_mut("/webhooks/event/post/tags") {
        *tags = json!(["subscriptions"]);
    }
    for path in served["paths"].as_object_mut().unwrap().values_mut() {
        let responses = path["post"]["responses"].as_object_mut();
        for response in responses.into_iter().flat_map(|it| it.values_mut()) {
            if let Some(name) = response["$ref"].as_str() {
                *response = whole.pointer(&name[1..]).unwrap().clone();
            }
        }
    }
    // Release 0.2 refused requests without their required fields, but listed none.
    let schemas = &released["components"]["schemas"];
    if schemas["SubmitInput"].get("required").is_some() {
        return served;
    }
    for (name, schema) in served["components"]["schemas"].as_object_mut().unwrap() {
        if !name.ends_with("Input") {
            continue;
        }
        schema.as_object_mut().unwrap().remove("required");
        // Requests may now also send `null`.
        for member in schema["properties"]
            .as_object_mut()
            .into_iter()
            .flat_map(|it| it.values_mut())
        {
            let member = member.as_object_mut().unwrap();
            if let Some(choices) = member.remove("anyOf") {
                assert_eq!(choices, json!([choices[0], {"type": "null"}]), "{name}");
                member.extend(choices[0].as_object().unwrap().clone());
            } else if let Some(types) = member.get_mut("type").filter(|it| it[1] == "null") {
                *types = types[0].clone();
            }
        }
    }
    served
}

/// The places at which `new` lacks something of `old`, or restricts a request further.
fn breaks(old: &Value, new: &Value, place: &str) -> Vec<String> {
    let key = place.rsplit('/').next().unwrap();
    let kept = match (old, new) {
        (Value::Object(old_members), Value::Object(_)) => {
            let members = old_members.iter();
            let lost =
                members.flat_map(|(key, old)| breaks(old, &new[key], &format!("{place}/{key}")));
            return lost.chain(new_demands(old, new, place)).collect();
        }
        // A request may need fewer members than before, but no others.
        (Value::Array(old), Value::Array(new)) if place.ends_with("Input/required") => {
            new.iter().all(|name| old.contains(name))
        }
        (Value::Array(old), Value::Array(new)) => old
            .iter()
            .all(|old| new.iter().any(|new| breaks(old, new, place).is_empty())),
        // A member of a request that has become optional may be `null`.
        (Value::String(_), Value::Array(new)) if key == "type" && place.contains("Input/") => {
            new.contains(old)
        }
        (Value::String(_), _) if key == "description" || place == "/info/version" => true,
        (Value::Number(old), Value::Number(new)) if key.starts_with("max") => {
            old.as_u64() <= new.as_u64()
        }
        _ => old == new,
    };
    Vec::from_iter((!kept).then(|| place.to_owned()))
}

/// Required parameters and constraints on a request schema that only `new` has.
fn new_demands(old: &Value, new: &Value, place: &str) -> Vec<String> {
    let required = |operation: &Value| {
        let parameters = operation["parameters"].as_array().into_iter().flatten();
        parameters.filter(|it| it["required"] == true).count()
    };
    let mut keys = Vec::from_iter((required(new) > required(old)).then_some("parameters"));
    let schema = place.strip_prefix("/components/schemas/");
    let is_request = schema.is_some_and(|it| it.split('/').next().unwrap().ends_with("Input"));
    if is_request && !place.ends_with("/properties") {
        let added = new.as_object().unwrap().keys().map(String::as_str);
        let is_note = |key| {
            let is_implied = key == "type" && old["enum"][0].is_string() && new[key] == "string";
            is_implied || matches!(key, "description" | "deprecated" | "examples")
        };
        keys.extend(added.filter(|key| old.get(key).is_none() && !is_note(key)));
    }
    keys.iter().map(|key| format!("{place}/{key}")).collect()
}
