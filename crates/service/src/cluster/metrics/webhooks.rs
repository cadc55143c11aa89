//! The metrics of webhook delivery.

use prometheus_client::metrics::counter::Counter;
use prometheus_client::registry::Registry;

use super::Unsigned;

#[derive(Debug, Default)]
pub(crate) struct WebhookMetrics {
    pub(crate) backlog_events: Unsigned,
    pub(crate) backlog_seconds: Unsigned,
    pub(crate) deliveries: Counter,
    pub(crate) failures: Counter,
}

impl WebhookMetrics {
    pub(super) fn register(&self, registry: &mut Registry) {
        let help = "On the leader, the largest backlog of a running subscription";
        registry.register("webhook_backlog_events", help, self.backlog_events.clone());
        let help = "On the leader, the age of the oldest event in such a backlog";
        registry.register(
            "webhook_backlog_seconds",
            help,
            self.backlog_seconds.clone(),
        );
        let help = "Webhook requests that a subscriber acknowledged";
        registry.register("webhook_deliveries", help, self.deliveries.clone());
        let help = "Webhook requests that failed and will be repeated";
        registry.register("webhook_failures", help, self.failures.clone());
    }
}
