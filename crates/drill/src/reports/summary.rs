//! A summary of several drills, one line each.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::reports::drill_report::DrillReport;
use crate::reports::objectives::Verdicts;

/// One drill in `summary.json`. Keys are stable: later versions add, none is renamed.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct Line {
    pub scenario: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub objectives: Option<Verdicts>,
    /// Until writes went on; absent: they did not.
    pub rto_write_ms: Option<u64>,
    pub rto_read_linearizable_ms: u64,
    pub rto_read_local_ms: u64,
    pub acknowledged: u64,
    pub lost: u64,
    pub duplicated: u64,
    /// Absent: no node said how old its answers were.
    pub staleness_max_ms: Option<u64>,
    pub elections: u64,
    pub full_redundancy_s: f64,
    /// Absent: the survival goal does not speak of this.
    pub goal_held: Option<bool>,
    /// `passed`, or how many promises and objectives were broken.
    pub checker: String,
    /// Whether the alerts of this scenario were silent before and fired in it; absent: nobody watched.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alert_fired: Option<bool>,
    /// Whether the signature under the report held.
    pub report_verified: bool,
}

impl Line {
    /// What a report says, whether the alerts of its scenario fired, and whether its signature holds.
    pub fn of(report: &DrillReport, alert_fired: Option<bool>, report_verified: bool) -> Line {
        let drill = &report.drill;
        Line {
            scenario: drill.scenario.clone(),
            objectives: report.objectives,
            rto_write_ms: drill.rto_ms,
            rto_read_linearizable_ms: drill.rto_read_linearizable_ms,
            rto_read_local_ms: drill.rto_read_local_ms,
            acknowledged: drill.acknowledged_writes,
            lost: drill.lost_acknowledged_writes,
            duplicated: drill.duplicated_effects,
            staleness_max_ms: drill.staleness_max_ms,
            elections: drill.elections,
            full_redundancy_s: drill.caught_up_ms as f64 / 1000.0,
            goal_held: report.goal_held,
            checker: match report.broken.len() {
                0 => PASSED.to_owned(),
                count => format!("{count} broken"),
            },
            alert_fired,
            report_verified,
        }
    }

    /// Whether nothing was broken, the alert fired if somebody watched, and the report is good evidence of that.
    pub fn held(&self) -> bool {
        self.checker == PASSED && self.alert_fired != Some(false) && self.report_verified
    }
}

const PASSED: &str = "passed";
