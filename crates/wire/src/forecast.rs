//! Wording and JSON for evidence and forecasts.

use serde_json::{Value, json};

use crate::v1::{Certainty, ClusterService, Evidence, Forecast, Loss, Probe, Stop, StoreProbe};

/// The lower-case name of an enum value without its prefix, for JSON and metric labels.
#[must_use]
pub fn word(name: &str) -> String {
    let prefixes = [
        "CLUSTER_SERVICE_",
        "CERTAINTY_",
        "VERDICT_",
        "SEVERITY_",
        "PROBE_STATE_",
    ];
    let word = prefixes.iter().find_map(|prefix| name.strip_prefix(prefix));
    word.unwrap_or(name)
        .replace("UNSPECIFIED", "unknown")
        .to_lowercase()
}

/// Whether the survival goal rules out this stop after this loss.
#[must_use]
pub fn is_promised(loss: &Loss, stop: &Stop) -> bool {
    use ClusterService::{Replication, Restart};
    loss.covered && !stop.by_design && !matches!(stop.service(), Replication | Restart)
}

/// What a stop concerns, as a noun.
#[must_use]
pub fn subject(stop: &Stop) -> String {
    match stop.service() {
        ClusterService::Replication => format!("replication to {}", stop.node),
        ClusterService::Images => "reading images".to_owned(),
        ClusterService::Uploads => "storing images".to_owned(),
        ClusterService::Restart => format!("{} until its files are corrected", stop.node),
        service => word(service.as_str_name()),
    }
}

/// Completes the sentence "losing SITE ...".
#[must_use]
pub fn effect(stop: &Stop) -> String {
    let verb = match stop.certainty() {
        Certainty::Certain => "stops",
        Certainty::Possible => "may stop",
        Certainty::Unknown | Certainty::Unspecified => "could not be checked for its effect on",
    };
    format!("{verb} {}: {}", subject(stop), stop.cause)
}

/// The JSON form of a loss.
#[must_use]
pub fn loss_json(loss: &Loss) -> Value {
    json!({ "lost": loss.lost, "covered": loss.covered, "stops": stops_json(&loss.stops) })
}

/// The JSON form of a forecast.
#[must_use]
pub fn forecast_json(forecast: &Forecast) -> Value {
    json!({
        "verdict": word(forecast.verdict().as_str_name()),
        "now": stops_json(&forecast.now),
        "losses": Value::from_iter(forecast.losses.iter().map(loss_json)),
    })
}

fn stops_json(stops: &[Stop]) -> Value {
    Value::from_iter(stops.iter().map(|stop| {
        json!({
            "service": word(stop.service().as_str_name()),
            "certainty": word(stop.certainty().as_str_name()),
            "node": stop.node,
            "cause": stop.cause,
            "by_design": stop.by_design,
        })
    }))
}

/// The JSON form of one node's evidence.
#[must_use]
pub fn evidence_json(evidence: &Evidence) -> Value {
    let probe = |probe: &Option<Probe>| {
        let probe = probe.clone().unwrap_or_default();
        json!({ "state": word(probe.state().as_str_name()), "cause": probe.cause })
    };
    let store = |store: &StoreProbe| {
        json!({
            "site": store.site,
            "location": store.location,
            "probe": probe(&store.probe),
            "read_node_ids": store.read_node_ids,
            "missing_node_ids": store.missing_node_ids,
            "unreadable_node_ids": store.unreadable_node_ids,
        })
    };
    let links = evidence.links.iter();
    let keys = evidence.keys.iter();
    json!({
        "links": Value::from_iter(links.map(|it| json!({ "node_id": it.node_id, "probe": probe(&it.probe) }))),
        "image_stores": Value::from_iter(evidence.image_stores.iter().map(store)),
        "repository": evidence.repository.as_ref().map(store),
        "matcher": probe(&evidence.matcher),
        "document_key": probe(&evidence.document_key),
        "restart": probe(&evidence.restart),
        "keys": Value::from_iter(keys.map(|it| json!({ "name": it.name, "current": it.current, "accepted": it.accepted }))),
    })
}
