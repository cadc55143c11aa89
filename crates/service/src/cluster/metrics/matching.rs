//! The metrics of biometric checks. The gauges are zero except on the leader.

use banyan_wire::v1::{GetMatchingStatusResponse, MatchingMode};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::registry::Registry;

use super::Unsigned;

type Reader = fn(&GetMatchingStatusResponse) -> u64;

const GAUGES: [(&str, &str, Reader); 5] = [
    (
        "biometric_failing",
        "1 if the leader cannot screen card files",
        |it| (!it.problem.is_empty()).into(),
    ),
    (
        "biometric_suspended",
        "1 if the centre has turned the checks off",
        |it| (it.mode() == MatchingMode::Suspended).into(),
    ),
    (
        "biometric_waiting_files",
        "Card files waiting for the matcher",
        |it| it.waiting,
    ),
    (
        "biometric_review_files",
        "Card files waiting for an officer's review",
        |it| it.in_review,
    ),
    (
        "biometric_skipped_captures",
        "Captures whose prints could not be enrolled",
        |it| it.skipped,
    ),
];

#[derive(Debug, Default)]
pub(crate) struct MatchingMetrics {
    gauges: [Unsigned; GAUGES.len()],
    pub(crate) tasks: Counter,
}

impl MatchingMetrics {
    pub(super) fn register(&self, registry: &mut Registry) {
        for (gauge, (name, help, _)) in self.gauges.iter().zip(GAUGES) {
            registry.register(name, help, gauge.clone());
        }
        let help = "Uploads, enrolments and screenings that this voter did for the leader";
        registry.register("card_tasks", help, self.tasks.clone());
    }

    pub(crate) fn set(&self, status: &GetMatchingStatusResponse) {
        for (gauge, (.., read)) in self.gauges.iter().zip(GAUGES) {
            gauge.set(read(status));
        }
    }
}
