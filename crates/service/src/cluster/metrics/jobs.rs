//! The metrics of background jobs. The label is `name`, because Prometheus uses `job` itself.

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

type ByName<M> = Family<[(&'static str, String); 1], M>;

#[derive(Debug, Default)]
pub(crate) struct JobMetrics {
    last_success: ByName<Gauge>,
    last_failure: ByName<Gauge>,
    failing: ByName<Gauge>,
    failures: ByName<Counter>,
}

/// The series of one job.
pub(crate) struct JobGauges {
    pub(crate) last_success: Gauge,
    pub(crate) last_failure: Gauge,
    pub(crate) failing: Gauge,
    pub(crate) failures: Counter,
}

impl JobMetrics {
    pub(super) fn register(&self, registry: &mut Registry) {
        let help = "When a job last succeeded on this node; 0 if it has not since the start";
        let name = "job_last_success_timestamp_seconds";
        registry.register(name, help, self.last_success.clone());
        let help = "When a job last failed on this node; 0 if it has not since the start";
        let name = "job_last_failure_timestamp_seconds";
        registry.register(name, help, self.last_failure.clone());
        let help = "1 if a job's latest run on this node failed";
        registry.register("job_failing", help, self.failing.clone());
        registry.register(
            "job_failures",
            "Failed runs of a job",
            self.failures.clone(),
        );
    }

    pub(crate) fn of(&self, name: &str) -> JobGauges {
        let labels = [("name", name.to_owned())];
        JobGauges {
            last_success: self.last_success.get_or_create(&labels).clone(),
            last_failure: self.last_failure.get_or_create(&labels).clone(),
            failing: self.failing.get_or_create(&labels).clone(),
            failures: self.failures.get_or_create(&labels).clone(),
        }
    }
}
