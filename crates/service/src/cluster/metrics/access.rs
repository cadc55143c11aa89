//! The metrics of the access log.

use prometheus_client::metrics::counter::Counter;
use prometheus_client::registry::Registry;

use super::Unsigned;

#[derive(Debug, Default)]
pub(crate) struct AccessMetrics {
    pub(crate) backlog_records: Unsigned,
    pub(crate) backlog_seconds: Unsigned,
    pub(crate) failures: Counter,
    pub(crate) suppressed: Counter,
}

impl AccessMetrics {
    pub(super) fn register(&self, registry: &mut Registry) {
        let help = "Access records of this node that are not anchored yet";
        registry.register("access_backlog_records", help, self.backlog_records.clone());
        let help = "Age of this node's oldest access record that is not anchored yet";
        registry.register("access_backlog_seconds", help, self.backlog_seconds.clone());
        let help = "Failed attempts to ship, anchor, prune or archive access records";
        registry.register("access_failures", help, self.failures.clone());
        let help = "Refusals that were counted in a summary instead of a record of their own";
        registry.register("access_refusals_suppressed", help, self.suppressed.clone());
    }
}
