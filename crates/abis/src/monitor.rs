//! Health checks, status and metrics. They show counts, never ids.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use axum::extract::Request;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use banyan_abis_client::Kind;
use prometheus_client::metrics::{counter::Counter, family::Family, gauge::ConstGauge};
use prometheus_client::registry::Registry;
use serde_json::{Value, json};

use crate::error::Failure;
use crate::http::json_response;
use crate::server::Shared;

const OPENMETRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// The members of the status that are also gauges.
const GAUGES: [(&str, &str); 8] = [
    ("ready", "Whether searches are answered"),
    ("face_matching", "Whether face models are loaded"),
    ("encounters", "Readable encounters"),
    ("without_fingers", "Encounters without a usable fingerprint"),
    ("outdated", "Encounters whose templates await a rebuild"),
    ("old_key", "Encounters encrypted with an older key"),
    ("damaged", "Unreadable encounters"),
    (
        "certificate_expiry_seconds",
        "Unix time at which the certificate expires",
    ),
];

type Labels = [(&'static str, String); 2];

#[derive(Default)]
pub(crate) struct Metrics {
    requests: Family<Labels, Counter>,
    seconds: Family<Labels, Counter<f64, AtomicU64>>,
    refused: Counter,
}

impl Metrics {
    pub(crate) fn request(&self, operation: &str, status: StatusCode, elapsed: Duration) {
        let labels = [
            ("operation", operation.into()),
            ("status", status.as_str().into()),
        ];
        self.requests.get_or_create(&labels).inc();
        self.seconds
            .get_or_create(&labels)
            .inc_by(elapsed.as_secs_f64());
    }

    pub(crate) fn connection_refused(&self) {
        self.refused.inc();
    }

    fn scrape(&self, status: &Value) -> Result<Response, Failure> {
        let mut registry = Registry::with_prefix("banyan_abis");
        registry.register("requests", "Answered requests", self.requests.clone());
        registry.register(
            "request_seconds",
            "Time spent on requests",
            self.seconds.clone(),
        );
        registry.register(
            "connections_refused",
            "Failed handshakes and excess connections",
            self.refused.clone(),
        );
        for (name, help) in GAUGES {
            let value = status[name]
                .as_i64()
                .unwrap_or((status[name] == true).into());
            registry.register(name, help, ConstGauge::new(value));
        }
        let mut text = String::new();
        prometheus_client::encoding::text::encode(&mut text, &registry)
            .map_err(Failure::internal)?;
        Ok(([(header::CONTENT_TYPE, OPENMETRICS)], text).into_response())
    }
}

pub(crate) async fn page(shared: &Arc<Shared>, request: Request) -> Result<Response, Failure> {
    let (head, _) = request.into_parts();
    match (head.method.as_str(), head.uri.path()) {
        ("GET", "/livez") => Ok("ok\n".into_response()),
        ("GET", "/readyz") => match status(shared).await?["problem"].as_str() {
            Some(problem) => Err(Failure::unavailable(problem)),
            None => Ok("ok\n".into_response()),
        },
        ("GET", "/status") => Ok(json_response(&status(shared).await?)),
        ("GET", "/metrics") => shared.metrics.scrape(&status(shared).await?),
        _ => Err(Failure::not_found("operation")),
    }
}

async fn status(shared: &Arc<Shared>) -> Result<Value, Failure> {
    let expiry = shared.tls.current().await.map(|it| it.1);
    shared.blocking(|shared| Ok(describe(shared, expiry))).await
}

fn describe(shared: &Shared, expiry: Result<i64, String>) -> Value {
    let (index, matcher) = (shared.database.index(), &shared.database.matcher);
    let problem = expiry
        .clone()
        .err()
        .or(index.check_complete().err().map(|it| it.message));
    json!({
        "ready": problem.is_none(),
        "problem": problem,
        "io_hung": banyan_io::blocking::hung(),
        "fingerprint_algorithm": banyan_biometrics::ALGORITHM,
        "verify_threshold": matcher.verify_threshold,
        "identify_threshold": matcher.identify_threshold(index.entries.len()),
        "checks_captures": true,
        "searches_across_positions": true,
        "face_matching": matcher.faces.is_some(),
        "face_model": matcher.algorithm(Kind::Face),
        "encounters": index.entries.len(),
        "without_fingers": index.without_fingers.len(),
        "outdated": index.outdated.len(),
        "old_key": index.old_key.len(),
        "damaged": index.damaged.len(),
        "certificate_expiry_seconds": expiry.ok(),
    })
}
