//! The metrics of the health model.

use banyan_wire::forecast::{is_promised, word};
use banyan_wire::v1::OutboxStatus;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

use super::Unsigned;
use crate::Service;
use crate::cluster::health::{Check, DiskReading, Health};

#[derive(Debug, Default)]
pub(crate) struct HealthMetrics {
    conditions: Family<[(&'static str, &'static str); 2], Gauge>,
    alerts: Family<[(&'static str, String); 2], Gauge>,
    stops: Family<[(&'static str, String); 4], Gauge>,
    certificates: Family<[(&'static str, String); 1], Gauge>,
    drills_due: Family<[(&'static str, String); 1], Gauge>,
    disk_available: Unsigned,
    disk_reserve: Unsigned,
    outbox_waiting: Unsigned,
    outbox_review: Unsigned,
    outbox_age: Unsigned,
}

impl HealthMetrics {
    pub(super) fn register(&self, registry: &mut Registry) {
        let help = "1 while this node reports the condition";
        registry.register("health_condition", help, self.conditions.clone());
        let help = "1 for each condition that this node reports, with its severity";
        registry.register("health_alert", help, self.alerts.clone());
        let help = "Stops that the leader predicts for the loss of a site or node";
        registry.register("loss_stops", help, self.stops.clone());
        let help = "When a drill scenario becomes overdue; only at the leader";
        registry.register("drill_due_timestamp_seconds", help, self.drills_due.clone());
        let help = "When a certificate in use expires";
        registry.register(
            "certificate_expiry_timestamp_seconds",
            help,
            self.certificates.clone(),
        );
        let help = "Free space on the file system of the data directory";
        registry.register("disk_available_bytes", help, self.disk_available.clone());
        let help = "Free space below which this node refuses writes";
        registry.register("disk_reserve_bytes", help, self.disk_reserve.clone());
        let help = "Queued commands that wait for their outcome";
        registry.register("outbox_waiting", help, self.outbox_waiting.clone());
        let help = "Queued commands that an office must retry or withdraw";
        registry.register("outbox_needs_review", help, self.outbox_review.clone());
        let help = "Time since the intake of the oldest waiting command; 0 if none waits";
        registry.register(
            "outbox_oldest_waiting_seconds",
            help,
            self.outbox_age.clone(),
        );
    }

    pub(super) fn set(&self, health: &Health) {
        for check in Check::ALL {
            let labels = [("condition", check.name), ("blocks", check.blocks.name())];
            self.conditions
                .get_or_create(&labels)
                .set(health.has(*check).into());
        }
        self.alerts.clear();
        for check in health.conditions.iter().map(|it| it.check) {
            let severity = word(health.severity(check).as_str_name());
            let labels = [("condition", check.name.to_owned()), ("severity", severity)];
            self.alerts.get_or_create(&labels).set(1);
        }
    }

    pub(crate) fn set_certificate_expiry(&self, certificate: &str, not_after: i64) {
        let labels = [("certificate", certificate.to_owned())];
        self.certificates.get_or_create(&labels).set(not_after);
    }

    pub(crate) fn set_outbox(&self, status: &OutboxStatus, waited_seconds: u64) {
        self.outbox_waiting.set(status.waiting);
        self.outbox_review.set(status.needs_review);
        self.outbox_age.set(waited_seconds);
    }

    pub(crate) fn set_disk(&self, disk: DiskReading) {
        self.disk_available.set(disk.available_bytes);
        self.disk_reserve.set(disk.reserve_bytes);
    }
}

impl Service {
    /// Updates the times at which drills are due, which only a leader reports.
    pub fn measure_drills(&self) {
        let gauges = &self.metrics.health.drills_due;
        gauges.clear();
        let schedules = self.drill_schedules().0.into_iter();
        for it in schedules.filter(|it| it.due_ms != 0 && self.consensus.leads()) {
            gauges
                .get_or_create(&[("scenario", it.scenario)])
                .set(it.due_ms / 1000);
        }
    }

    /// Updates the gauges of the forecast, which only a leader has.
    pub fn measure_forecast(&self) {
        let gauges = &self.metrics.health.stops;
        let assessment = self.assessment(&self.consensus.status());
        gauges.clear();
        for loss in assessment.iter().flat_map(|it| &it.forecast.losses) {
            for stop in &loss.stops {
                let labels = [
                    ("lost", loss.lost.clone()),
                    ("service", word(stop.service().as_str_name())),
                    ("certainty", word(stop.certainty().as_str_name())),
                    ("promised", is_promised(loss, stop).to_string()),
                ];
                gauges.get_or_create(&labels).inc();
            }
        }
    }
}
