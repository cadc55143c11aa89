//! The HTTP routes, generated from the [operation table](banyan_wire::operations!).

use axum::http::StatusCode;
use banyan_service::pipeline::operation::{Operation as _, Row};
use banyan_wire::errors::Code;
use banyan_wire::v1::call::Method;
use banyan_wire::v1::call_answer::Answer;
use banyan_wire::v1::{self, ErrorDetail};
use schemars::{Schema, SchemaGenerator};

use crate::responses::{Json, Sent};

pub(crate) struct Route {
    pub(crate) path: &'static str,
    pub(crate) summary: &'static str,
    pub(crate) row: fn() -> &'static Row,
    pub(crate) request: &'static str,
    pub(crate) parse: fn(&[u8]) -> Result<Method, ErrorDetail>,
    pub(crate) response: fn(&mut SchemaGenerator) -> Schema,
}

macro_rules! routes {
    (routed { $($service:ident { $(
        #[doc = $summary:literal] $name:ident($request:ident) -> $response:ident
            = $handler:ident in $($module:ident)::+:
            $access:ident, $effect:ident, $route:ident, $data:ident,
            $path:literal, $client:ident, $subject:ident, $releases:tt, $freshness:ident;
    )+ })+ } administration $administration:tt) => {
        pub(crate) const ROUTES: &[Route] = &[$($(Route {
            path: $path,
            summary: $summary,
            row: || v1::$request::default().row(),
            request: stringify!($request),
            parse: |json| crate::request::parse(json).map(Method::$name),
            response: SchemaGenerator::subschema_for::<<v1::$response as Json>::Shape>,
        },)+)+];

        pub(crate) fn render(
            answer: Answer,
            sent: &Sent,
        ) -> Result<(StatusCode, Vec<u8>), ErrorDetail> {
            let (status, json) = match answer {
                Answer::Submit(v1::SubmitResponse { queued: Some(item), .. }) => {
                    (StatusCode::ACCEPTED, serde_json::to_vec(&sent.queued(&item)?))
                }
                $($(Answer::$name(it) => (StatusCode::OK, serde_json::to_vec(&it.json(sent)?)),)+)+
                Answer::Error(detail) => return Err(detail),
            };
            json.map(|json| (status, json))
                .map_err(|_| ErrorDetail::new(Code::NodeFault, "cannot encode the response"))
        }
    };
}

banyan_wire::operations!(routes);
