//! Generates the OpenAPI 3.1 document from the routes, request messages and response shapes.

use std::sync::LazyLock;

use banyan_domain::sharing::Notice;
use banyan_domain::{Actor, AreaCode, NodeId, Principal, Role};
use banyan_service::Authenticated;
use banyan_wire::bounded::ELEMENTS_MAX;
use banyan_wire::json::feed::FeedEvent;
use banyan_wire::json::outbox::Queued;
use schemars::generate::SchemaSettings;
use serde_json::{Map, Value, json};

use crate::messages::{self, Kind, MESSAGES};
use crate::problem::{self, Problem};
use crate::routes::{ROUTES, Route};
use crate::{JSON, PREFIX, contract};

const ABOUT: &str = "A population registry and ID card system. Every operation is a POST, so that \
    personal data stays out of URLs. In a request, `null` means the same as an absent member. \
    Responses may gain members, and their enumerations may gain values.";

pub(crate) static DOCUMENT: LazyLock<String> = LazyLock::new(|| {
    let mut settings = SchemaSettings::draft2020_12().for_serialize();
    settings.definitions_path = "/components/schemas".into();
    let mut generator = settings.into_generator();
    let request_id = json!({
        "description": "Names the request in the node's log. A UUID in the same request header is kept.",
        "schema": { "type": "string", "format": "uuid" },
    });
    let problem = json!({
        "description": "An error or a rejected command. `banyan explain CODE` describes it.",
        "headers": {
            "Retry-After": { "description": "Seconds to wait", "schema": { "type": "integer" } },
            "X-Request-Id": request_id,
        },
        "content": { problem::MEDIA_TYPE: { "schema": generator.subschema_for::<Problem>() } },
    });
    let error = json!({ "$ref": "#/components/responses/Problem" });
    let webhook = webhook(&generator.subschema_for::<FeedEvent>());
    let (mut paths, mut schemas) = (Map::new(), Map::new());
    for route in ROUTES {
        let (request, response) = (
            object(route.request, &mut schemas),
            (route.response)(&mut generator),
        );
        let example = contract::example((route.row)().name);
        let example: Value = serde_json::from_str(&example).unwrap_or_default();
        let mut operation = json!({
            "description": describe(route),
            "operationId": (route.row)().name,
            "summary": route.summary.trim(),
            "tags": [route.path.split('/').nth(1)],
            "requestBody": { "required": true, "content": { JSON: { "schema": request, "example": example } } },
            "responses": {
                "200": {
                    "description": "Success",
                    "headers": { "X-Request-Id": request_id },
                    "content": { JSON: { "schema": response } },
                },
                "4XX": error,
                "default": error,
            },
        });
        if (route.parse)(b"{}").is_ok_and(|mut it| crate::idempotency_key(&mut it).is_some()) {
            operation["parameters"] = json!([{
                "name": "Idempotency-Key",
                "in": "header",
                "required": true,
                "description": "A random UUID, or a UUIDv7 with the current time. Reuse it for every retry.",
                "schema": { "type": "string", "format": "uuid" },
            }]);
        }
        if route.request == "SubmitRequest" {
            operation["responses"]["202"] = json!({
                "description": "Only with `queue`: stored in this node's outbox, and not registered.",
                "headers": { "X-Request-Id": request_id },
                "content": { JSON: { "schema": generator.subschema_for::<Queued>() } },
            });
        }
        paths.insert(
            format!("{PREFIX}{}", route.path),
            json!({ "post": operation }),
        );
    }
    schemas.extend(generator.take_definitions(true));
    add_enums(&mut schemas);
    let document = json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Banyan",
            "version": banyan_service::VERSION,
            "description": ABOUT,
            "license": { "name": "Apache-2.0", "identifier": "Apache-2.0" },
        },
        "servers": [{ "url": "/", "description": "The node that served this document" }],
        "webhooks": { "event": { "post": webhook } },
        "security": [{ "certificate": [] }, { "token": [] }],
        "paths": paths,
        "components": {
            "schemas": schemas,
            "responses": { "Problem": problem },
            "securitySchemes": {
                "certificate": { "type": "mutualTLS" },
                "token": {
                    "type": "http",
                    "scheme": "bearer",
                    "bearerFormat": "JWT",
                    "description": "An OpenID Connect access token of an officer or a citizen.",
                },
            },
        },
    });
    document.to_string()
});

/// What an operation does, who may call it, and the largest request.
fn describe(route: &Route) -> String {
    let row = (route.row)();
    let registrar = AreaCode::parse("01").map(|area| Role::Registrar { area });
    let others = [
        Role::Centre,
        Role::Agency,
        Role::Auditor,
        Role::Planner,
        Role::Citizen,
        Role::Operator,
    ];
    let roles = Vec::from_iter(registrar.into_iter().chain(others).filter(|role| {
        let caller = Principal::new("any").map(|principal| Authenticated {
            actor: Actor {
                principal,
                role: *role,
                admitted_by: NodeId(0),
                authentication: None,
            },
            not_after: 0,
            certificate: Default::default(),
        });
        row.access.admit(caller.ok().as_ref()).is_ok()
    }));
    let about = banyan_wire::cards::given(messages::about_method(row.name));
    let limit = roles
        .iter()
        .map(|role| crate::body_bytes_max(route, *role))
        .max();
    format!(
        "{}\n\nRoles: {}. Largest body: {} KiB.",
        about.as_deref().unwrap_or(route.summary.trim()),
        Vec::from_iter(roles.iter().map(Role::word)).join(", "),
        limit.unwrap_or(0) >> 10,
    )
}

/// The request that a subscriber receives.
fn webhook(event: &schemars::Schema) -> Value {
    let header = |name: &str, about: &str| json!({ "name": name, "in": "header", "required": true, "description": about, "schema": { "type": "string" } });
    let restored = json!({
        "type": "object",
        "description": "A restore discarded the events after `cursor`.",
        "required": ["kind", "time", "cursor", "next_sequence"],
        "properties": {
            "kind": { "type": "string", "const": "RegistryRestored" },
            "time": { "type": "string" },
            "cursor": { "type": "string" },
            "next_sequence": { "type": "integer" },
        },
    });
    json!({
        "operationId": "ReceiveEvent",
        "summary": "Receives one event of a subscription.",
        "description": "Events arrive in order and at least once, signed as in Standard Webhooks.",
        // A generator would put this operation's class in place of another with the same tag.
        "tags": ["webhook"],
        "security": [],
        "parameters": [
            header("webhook-id", "The same in every attempt. Ignore an id that you have processed."),
            header("webhook-timestamp", "Seconds since 1970."),
            header("webhook-signature", "`v1,` and an HMAC-SHA256 in base64; two, with a space between, after a rotation."),
            header("subscription-id", "The subscription."),
        ],
        "requestBody": { "required": true, "content": { JSON: { "schema": { "oneOf": [event, restored] } } } },
        "responses": {
            "2XX": { "description": "Acknowledges the event." },
            "410": { "description": "Stops the subscription until it is resumed." },
            "422": { "description": "Rejects this event, like 400 and 413. See `on_reject`." },
            "default": { "description": "The event is sent again, after `Retry-After` if that is given." },
        },
    })
}

/// Lists the words of the response members that the Rust types declare as strings.
fn add_enums(schemas: &mut Map<String, Value>) {
    let mut list = |owners: &str, member: &str, words: Vec<&str>| {
        for owner in owners.split(' ') {
            let Some(schema) = schemas.get_mut(owner) else {
                continue;
            };
            let schema = &mut schema["properties"][member];
            let null = schema["type"].is_array().then_some(Value::Null);
            schema["enum"] = words.iter().map(|it| json!(it)).chain(null).collect();
        }
    };
    for (owners, member, name) in contract::WORDS {
        list(
            owners,
            member,
            messages::words(name).iter().map(|it| &*it.0).collect(),
        );
    }
    for (owners, member, words) in contract::CHOICES {
        list(owners, member, words.split(' ').collect());
    }
    list("FeedEvent", "kind", Notice::kinds().collect());
}

fn allow_null(schema: &mut Value) {
    if schema.get("type").is_none() {
        *schema = json!({ "anyOf": [schema.take(), { "type": "null" }] });
        return;
    }
    schema["type"] = json!([schema["type"], "null"]);
    if let Some(Value::Array(words)) = schema.get_mut("enum") {
        words.push(Value::Null);
    }
}

/// Adds a request message and those it contains to `schemas`, and returns a reference to it.
fn object(message: &str, schemas: &mut Map<String, Value>) -> Value {
    let name = format!("{}Input", message.trim_end_matches("Request"));
    let (fields, mut properties) = (&MESSAGES[message], Map::new());
    let required = Vec::from_iter(contract::required(message).split_whitespace());
    for field in fields {
        let mut schema = match &field.kind {
            Kind::Bool => json!({ "type": "boolean" }),
            Kind::Number(max) => json!({ "type": "integer", "minimum": 0, "maximum": max }),
            Kind::Text | Kind::Country | Kind::Ignored => json!({ "type": "string" }),
            Kind::Base64 => json!({ "type": "string", "pattern": "^[A-Za-z0-9_-]*=*$" }),
            Kind::Uuid => json!({ "type": "string", "format": "uuid" }),
            Kind::Date => json!({ "type": "string", "pattern": "^[0-9]{4}((-[0-9]{2}){2})?$" }),
            Kind::Word(words) => {
                json!({ "type": "string", "enum": Vec::from_iter(words.iter().map(|it| &it.0)) })
            }
            Kind::Object(inner) => object(inner, schemas),
        };
        if field.is_list {
            schema = json!({ "type": "array", "items": schema, "maxItems": ELEMENTS_MAX });
        }
        if !required.contains(&&*field.name) {
            allow_null(&mut schema);
        }
        if !field.description.is_empty() {
            schema["description"] = json!(field.description);
        }
        properties.insert(field.name.clone(), schema);
    }
    let mut schema =
        json!({ "type": "object", "properties": properties, "additionalProperties": false });
    let choices: Vec<&str> = fields
        .iter()
        .filter_map(|it| it.oneof.and(Some(&*it.name)))
        .collect();
    let mut about = messages::about_message(message);
    if !choices.is_empty() {
        about += &format!(" Give only one of {}.", choices.join(", "));
    }
    if !about.is_empty() {
        schema["description"] = json!(about.trim());
    }
    if !required.is_empty() {
        schema["required"] = json!(required);
    }
    let reference = json!({ "$ref": format!("#/components/schemas/{name}") });
    schemas.insert(name, schema);
    reference
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_contract_names_only_what_exists_and_every_example_parses() {
        let document: Value = serde_json::from_str(&DOCUMENT).unwrap();
        let schemas = &document["components"]["schemas"];
        for (owners, member, _) in contract::WORDS.iter().chain(contract::CHOICES) {
            for owner in owners.split(' ') {
                let schema = &schemas[owner]["properties"][member];
                assert!(
                    schema["type"].to_string().contains("string"),
                    "{owner}.{member}"
                );
                assert!(schema["enum"][1].is_string(), "{owner}.{member}");
            }
        }
        for (name, fields) in MESSAGES.iter() {
            for field in contract::required(name).split_whitespace() {
                assert!(fields.iter().any(|it| it.name == field), "{name}.{field}");
            }
        }
        for route in ROUTES {
            let example = contract::example((route.row)().name);
            assert_eq!(
                (route.parse)(example.as_bytes()).err(),
                None,
                "{}",
                route.path
            );
            for field in contract::required(route.request).split_whitespace() {
                assert!(
                    example.contains(&format!("\"{field}\":")),
                    "{} {field}",
                    route.path
                );
            }
        }
    }
}
