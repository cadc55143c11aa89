//! The results of the sweep: the rankings, the failures and the check of a ward's pages.

use serde::Serialize;
use serde_json::{Value, json};

use super::calls::Transport;
use super::table::{Line, Verb};
use crate::peers::say;

const RATIO_MAX: f64 = 1.5;
const LOOK_UPS_MAX: f64 = 10.0;
const CONSENT_RATIO_MAX: f64 = 1.1;
const LOOK_UP: &str = "/console/persons/${id}";
const UNDER_CONSENT: &str = "QueryPerson:consent";
const START: &str = "/console/start";

/// The CPU time of one call.
#[derive(Clone, Copy, Serialize)]
pub(super) struct Cost {
    /// All nodes and their image decoders, without the matcher.
    pub(super) nodes_us: f64,
    pub(super) cli_us: f64,
}

#[derive(Serialize)]
struct Row {
    name: String,
    caller: String,
    transport: Transport,
    is_ward_page: bool,
    /// In the small registry, in the large one, and there for the large request if there is one.
    costs: Vec<Cost>,
    /// The last of them, for the nodes and the command line together.
    cpu_us: f64,
    registry_growth: f64,
    request_growth: Option<f64>,
}

impl Row {
    fn print(&self) {
        let cli_us = self.costs.last().map_or(0.0, |it| it.cli_us);
        let request = self
            .request_growth
            .map_or(String::new(), |it| format!("{it:.2}"));
        let transport = format!("{:?}", self.transport).to_lowercase();
        say(&format!(
            "{:10.0} {cli_us:8.0} {:8.2} {request:>7}  {transport:7} {} as {}",
            self.cpu_us, self.registry_growth, self.name, self.caller
        ));
    }
}

#[derive(Default)]
pub(super) struct Ranking {
    rows: Vec<Row>,
    pub(super) failed: Vec<Value>,
    skipped: Vec<Value>,
}

impl Ranking {
    pub(super) fn add(&mut self, line: &Line, transport: Transport, costs: Vec<Cost>) {
        let totals = Vec::from_iter(costs.iter().map(|it| it.nodes_us + it.cli_us));
        self.rows.push(Row {
            name: line.name.clone(),
            caller: line.caller.clone(),
            transport,
            is_ward_page: line.verb == Verb::Ward,
            costs,
            cpu_us: totals[totals.len() - 1],
            registry_growth: totals[1] / totals[0],
            request_growth: totals.get(2).map(|it| it / totals[1]),
        });
    }

    /// Records a failed sample or, without a transport, a failed step of the set-up.
    pub(super) fn fail(
        &mut self,
        line: &Line,
        transport: Option<Transport>,
        error: &anyhow::Error,
    ) {
        let error = format!("{error:#}");
        let failure = json!({"name": line.name, "caller": line.caller, "transport": transport, "error": error});
        say(&format!("FAILED {failure}"));
        self.failed.push(failure);
    }

    pub(super) fn skip(&mut self, line: &Line) {
        say(&format!("{} is not timed: {}", line.name, line.input));
        self.skipped
            .push(json!({"name": line.name, "reason": line.input}));
    }

    /// Prints the `worst` rows of each ranking and the ward's check, and returns the report.
    pub(super) fn finish(&mut self, worst: usize) -> Value {
        self.print_worst("CPU time", worst, |it| Some(it.cpu_us));
        self.print_worst("growth with the registry", worst, |it| {
            Some(it.registry_growth)
        });
        self.print_worst("growth with the request", worst, |it| it.request_growth);
        let pages = || self.rows.iter().filter(|it| it.is_ward_page);
        let ratio = pages().map(|it| it.registry_growth).reduce(f64::max);
        let cost = |name: &str| Some(pages().find(|it| it.name == name)?.cpu_us);
        let look_ups = cost(START)
            .zip(cost(LOOK_UP))
            .map(|(start, look_up)| start / look_up);
        let mut targets_met = None;
        if let Some((ratio, look_ups)) = ratio.zip(look_ups) {
            say(&format!(
                "\nThe largest ratio of a ward's page is {ratio:.2} (target: {RATIO_MAX})."
            ));
            say(&format!(
                "The start page costs {look_ups:.1} look-ups (target: {LOOK_UPS_MAX})."
            ));
            targets_met =
                Some(self.failed.is_empty() && ratio <= RATIO_MAX && look_ups <= LOOK_UPS_MAX);
        }
        let consent_ratio = self
            .rows
            .iter()
            .filter(|row| row.name == UNDER_CONSENT)
            .filter_map(|row| row.request_growth)
            .reduce(f64::max);
        if let Some(ratio) = consent_ratio {
            say(&format!(
                "A query under consent costs {ratio:.2} times one under a law (target: {CONSENT_RATIO_MAX})."
            ));
        }
        self.rows
            .sort_by(|one, other| other.cpu_us.total_cmp(&one.cpu_us));
        json!({
            "rows": self.rows, "failed": self.failed, "skipped": self.skipped,
            "ratio_max": ratio, "start_page_look_ups": look_ups, "targets_met": targets_met,
            "consent_ratio": consent_ratio,
        })
    }

    fn print_worst(&self, title: &str, count: usize, key: fn(&Row) -> Option<f64>) {
        let mut rows = Vec::from_iter(self.rows.iter().filter_map(|row| Some((key(row)?, row))));
        rows.sort_by(|(one, _), (other, _)| other.total_cmp(one));
        say(&format!(
            "\nBy {title}:\n   CPU, µs   of CLI registry request"
        ));
        for (_, row) in rows.into_iter().take(count) {
            row.print();
        }
    }
}
