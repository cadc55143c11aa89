//! An admitted request: its parameters, and calls to the service on its behalf.

use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use axum::http::HeaderMap;
use banyan_domain::Actor;
use banyan_io::expansion;
use banyan_service::pipeline::admission::Gate;
use banyan_service::pipeline::bodies::Reservation;
use banyan_service::pipeline::long_work::Size;
use banyan_service::pipeline::operation::Operation;
use banyan_service::{Authenticated, CallContext, Service};
use banyan_wire::v1::{self, consistency::Level};
use bytes::Bytes;
use serde::de::DeserializeOwned;

use crate::error::{Error, Result};
use crate::routes::{Parameters, Route};

pub(crate) const JSON_BYTES_MAX: usize = 256 << 10;
const LIMIT_MAX: usize = 1_000;
const OFFSET_MAX: usize = 10_000;
const STALENESS: &str = "banyan-max-staleness-ms";

pub(crate) struct Request {
    pub(crate) service: Service,
    pub(crate) gate: Arc<Gate>,
    pub(crate) caller: Arc<Authenticated>,
    pub(crate) context: CallContext,
    pub(crate) route: &'static Route,
    pub(crate) path: Parameters,
    pub(crate) query: Parameters,
    pub(crate) headers: HeaderMap,
    /// Has passed [`Self::reserve`].
    pub(crate) body: Bytes,
    /// Set if the UIN in the request has been replaced.
    pub(crate) current_uin: OnceLock<String>,
    pub(crate) digest: OnceLock<String>,
    /// The share of request memory for parsed JSON.
    pub(crate) memory: Mutex<Reservation>,
}

impl Request {
    pub(crate) fn actor(&self) -> &Actor {
        &self.caller.actor
    }

    pub(crate) fn path(&self, name: &str) -> &str {
        self.path
            .iter()
            .find(|it| it.0 == name)
            .map_or("", |it| &it.1)
    }

    pub(crate) fn queries(&self, name: &str) -> Vec<&str> {
        self.query
            .iter()
            .filter(|it| it.0 == name)
            .map(|it| it.1.as_str())
            .collect()
    }

    pub(crate) fn query(&self, name: &str) -> Option<&str> {
        self.queries(name).pop()
    }

    pub(crate) fn required(&self, name: &str) -> Result<&str> {
        match self.queries(name)[..] {
            [value] if !value.is_empty() => Ok(value),
            _ => Err(Error::invalid(name, "must be given once")),
        }
    }

    pub(crate) fn flag(&self, name: &str) -> Result<bool> {
        let value = self.query(name).unwrap_or("false").to_ascii_lowercase();
        value
            .parse()
            .map_err(|_| Error::invalid(name, "must be true or false"))
    }

    /// The offset and the limit.
    pub(crate) fn page(&self, default_limit: usize) -> Result<(usize, usize)> {
        let number = |name, default, max: usize| {
            let value = self.query(name).map_or(Some(default), |it| it.parse().ok());
            value
                .filter(|it| *it <= max)
                .ok_or_else(|| Error::invalid(name, format!("must be 0 to {max}")))
        };
        Ok((
            number("offset", 0, OFFSET_MAX)?,
            number("limit", default_limit, LIMIT_MAX)?,
        ))
    }

    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        str::from_utf8(self.headers.get(name)?.as_bytes()).ok()
    }

    /// Refuses extension headers that would otherwise be ignored.
    pub(crate) fn check_headers(&self) -> Result<()> {
        if self
            .headers
            .keys()
            .any(|it| it.as_str().starts_with("banyan-") && self.header(it.as_str()).is_none())
        {
            return Err(Error::invalid("headers", "must be UTF-8"));
        }
        if self.header(STALENESS).is_some() && self.staleness().is_none() {
            return Err(Error::invalid(
                STALENESS,
                "must be a positive number, on a read",
            ));
        }
        Ok(())
    }

    /// Bounds what a document takes once it is parsed, and counts that as request memory.
    pub(crate) fn reserve(&self, field: &str, json: &[u8]) -> Result<()> {
        let bytes = expansion::check_json(json, expansion::JSON_BYTES_MAX);
        let bytes = bytes.map_err(|cause| Error::invalid(field, cause))?;
        let mut memory = self.memory.lock().unwrap_or_else(PoisonError::into_inner);
        // A handler holds a body and a draft, or a draft and its copy.
        Ok(memory.grow_to(2 * bytes)?)
    }

    pub(crate) fn json<T: DeserializeOwned>(&self) -> Result<T> {
        if self.body.len() > JSON_BYTES_MAX {
            let text = format!("body: has more than {JSON_BYTES_MAX} bytes");
            return Err(
                v1::ErrorDetail::new(banyan_wire::errors::Code::MessageTooLarge, text).into(),
            );
        }
        self.parse_body()
    }

    /// For bodies with images.
    pub(crate) async fn large_json<T: DeserializeOwned>(&self) -> Result<T> {
        self.over_body(|| self.parse_body()).await
    }

    /// Runs work whose cost follows the size of the body.
    pub(crate) async fn over_body<T>(&self, work: impl FnOnce() -> T) -> T {
        let size = Size::Bytes(self.body.len());
        self.service.compute(self.actor(), size, work).await
    }

    fn parse_body<T: DeserializeOwned>(&self) -> Result<T> {
        serde_json::from_slice(&self.body).map_err(|error| {
            // Most of serde's messages begin by quoting the input, which may be personal.
            let text = error.to_string();
            let rule = match text.rsplit_once(", expected ") {
                Some((found, expected)) => {
                    let name = found
                        .strip_prefix("unknown field `")
                        .and_then(|it| it.strip_suffix('`'));
                    match name.and_then(banyan_wire::text::member_name) {
                        Some(name) => format!("{name} is unknown; expected {expected}"),
                        None => format!("expected {expected}"),
                    }
                }
                None if !error.is_data() || text.starts_with("missing field") => text,
                None => format!(
                    "invalid value at line {} column {}",
                    error.line(),
                    error.column()
                ),
            };
            Error::invalid("body", rule)
        })
    }

    /// The purpose that an office's access records state.
    pub(crate) fn purpose(&self) -> String {
        self.header("banyan-purpose")
            .map_or_else(|| format!("OSIA {}", self.route.row.name), String::from)
    }

    /// OSIA responses cannot say how old they are, so reads are linearizable by default.
    pub(crate) fn consistency(&self) -> Option<v1::Consistency> {
        let local = |max_staleness_ms| Level::Local(v1::Local { max_staleness_ms });
        let level = self
            .staleness()
            .map_or(Level::Linearizable(v1::Linearizable {}), local);
        Some(v1::Consistency {
            level: Some(level),
            forward: false,
        })
    }

    fn staleness(&self) -> Option<u64> {
        let is_read = self.route.row.effect == banyan_service::pipeline::operation::Effect::Reads;
        self.header(STALENESS)?
            .parse()
            .ok()
            .filter(|it| is_read && *it > 0)
    }

    /// Executes an operation within this request's permit and deadline.
    pub(crate) async fn call<O: Operation>(&self, operation: O) -> Result<O::Response> {
        let row = operation.row();
        let allowed = row.access.admit(Some(&self.caller));
        allowed.inspect_err(|detail| self.gate.record_refusal(self.actor(), row.name, detail))?;
        let _counted = row.is_single_write().then(|| self.gate.writes.count());
        Ok(Box::pin(operation.execute(&self.service, self.context.clone())).await?)
    }

    /// A refusal that the adapter decides. It is written to the access log.
    pub(crate) fn refuse(&self, text: impl Into<String>) -> Error {
        let error = Error::forbidden(text);
        self.gate
            .record_refusal(self.actor(), self.route.row.name, &error.detail);
        error
    }
}
