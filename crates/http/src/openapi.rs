//! Generates the OpenAPI 3.1 document from the routes, request messages and response shapes.

use std::sync::LazyLock;

use banyan_wire::bounded::ELEMENTS_MAX;
use schemars::generate::SchemaSettings;
use serde_json::{Map, Value, json};

use crate::messages::{Kind, MESSAGES};
use crate::problem::{self, Problem};
use crate::routes::ROUTES;
use crate::{JSON, PREFIX};

pub(crate) static DOCUMENT: LazyLock<String> = LazyLock::new(|| {
    let mut settings = SchemaSettings::draft2020_12().for_serialize();
    settings.definitions_path = "/components/schemas".into();
    let mut generator = settings.into_generator();
    let error = json!({
        "description": "An error or a rejected command",
        "headers": { "Retry-After": { "schema": { "type": "integer" } } },
        "content": { problem::MEDIA_TYPE: { "schema": generator.subschema_for::<Problem>() } },
    });
    let (mut paths, mut schemas) = (Map::new(), Map::new());
    for route in ROUTES {
        let (request, response) = (
            object(route.request, &mut schemas),
            (route.response)(&mut generator),
        );
        let mut operation = json!({
            "operationId": (route.row)().name,
            "summary": route.summary.trim(),
            "tags": [route.path.split('/').nth(1)],
            "requestBody": { "required": true, "content": { JSON: { "schema": request } } },
            "responses": {
                "200": { "description": "Success", "content": { JSON: { "schema": response } } },
                "default": error,
            },
        });
        if (route.row)().is_single_write() {
            operation["parameters"] = json!([{
                "name": "Idempotency-Key",
                "in": "header",
                "required": true,
                "description": "A UUIDv7 with the current time. Reuse it for every retry.",
                "schema": { "type": "string", "format": "uuid" },
            }]);
        }
        paths.insert(
            format!("{PREFIX}{}", route.path),
            json!({ "post": operation }),
        );
    }
    schemas.extend(generator.take_definitions(true));
    let document = json!({
        "openapi": "3.1.0",
        "info": { "title": "Banyan", "version": banyan_service::VERSION },
        "security": [{ "certificate": [] }, { "token": [] }],
        "paths": paths,
        "components": {
            "schemas": schemas,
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

/// Adds a request message and those it contains to `schemas`, and returns a reference to it.
fn object(message: &str, schemas: &mut Map<String, Value>) -> Value {
    let name = format!("{}Input", message.trim_end_matches("Request"));
    let (fields, mut properties) = (&MESSAGES[message], Map::new());
    for field in fields {
        let mut schema = match &field.kind {
            Kind::Bool => json!({ "type": "boolean" }),
            Kind::Number(max) => json!({ "type": "integer", "minimum": 0, "maximum": max }),
            Kind::Text | Kind::Country | Kind::Ignored => json!({ "type": "string" }),
            Kind::Base64 => json!({ "type": "string", "pattern": "^[A-Za-z0-9_-]*=*$" }),
            Kind::Uuid => json!({ "type": "string", "format": "uuid" }),
            Kind::Date => json!({ "type": "string", "pattern": "^[0-9]{4}((-[0-9]{2}){2})?$" }),
            Kind::Word(words) => json!({ "enum": Vec::from_iter(words.iter().map(|it| &it.0)) }),
            Kind::Object(inner) => object(inner, schemas),
        };
        if field.is_list {
            schema = json!({ "type": "array", "items": schema, "maxItems": ELEMENTS_MAX });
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
    if !choices.is_empty() {
        schema["description"] = json!(format!("Give only one of {}.", choices.join(", ")));
    }
    let reference = json!({ "$ref": format!("#/components/schemas/{name}") });
    schemas.insert(name, schema);
    reference
}
