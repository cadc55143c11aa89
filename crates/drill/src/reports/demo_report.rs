//! The demo's report, as JSON and as a table.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::load::history::Pin;
use crate::load::local_reads::Latencies;
use crate::rehearsal;
use crate::rehearsal::plan::Strike;
use crate::reports::outbox::QueuedBirths;
use crate::reports::timeline::milliseconds;

// Keys are stable: later versions add, none is renamed.
/// The contents of `report.json`.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct Report {
    /// Persons that came in through the importer.
    pub imported: u64,
    /// Rows that were refused.
    pub rejected: u64,
    pub import_per_second: f64,
    pub births: Births,
    /// As fast as the clients can ask: they and the nodes share the cores, which are never idle.
    pub local_read: LocalRead,
    /// At the load that a province is planned for.
    pub local_read_planned: LocalRead,
    pub drill: Drill,
    /// Absent if the topology has fewer than three image sites.
    pub cards: Option<Cards>,
    /// Every node hashed its whole state at one position, and all hold the same.
    pub state_digest_equal: bool,
    /// Nodes that took part in the digest.
    pub nodes: u64,
    /// Wall time of the whole run in seconds.
    pub seconds: f64,
    /// Seed of the population, the births and the drill.
    pub seed: u64,
    /// Promises that did not hold, one line each; empty if all held.
    pub broken: Vec<String>,
    pub families: Families,
    pub outbox: QueuedBirths,
    pub applications: Applications,
}

/// Online applications that were approved through the loss of the central site.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, JsonSchema)]
pub struct Applications {
    pub approved: u64,
    /// Acknowledged before the site was back.
    pub approved_while_down: u64,
    /// Acknowledged, but not approved or not registered afterwards.
    pub lost: u64,
    /// Filed or registered more than once.
    pub doubled: u64,
}

impl Applications {
    fn line(self) -> String {
        format!(
            "{} ({} during the outage), {} lost, {} doubled",
            self.approved, self.approved_while_down, self.lost, self.doubled
        )
    }

    pub(crate) fn broken(self) -> Option<String> {
        (self.lost + self.doubled > 0).then(|| format!("applications: {}", self.line()))
    }
}

/// Events recorded in families that only imported forms had linked.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, JsonSchema)]
pub struct Families {
    pub deaths: u64,
    pub divorces: u64,
    pub births: u64,
    pub merges: u64,
}

impl Families {
    pub(crate) fn line(self) -> String {
        format!(
            "{} deaths, {} divorces, {} births, {} merges",
            self.deaths, self.divorces, self.births, self.merges
        )
    }
}

/// Cards issued during the drill.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, JsonSchema)]
pub struct Cards {
    pub approved: u64,
    pub issued: u64,
    /// Whole life cycles between the loss of the central site and its return.
    pub issued_while_down: u64,
    /// Approved applications without a valid card, its package and all its images.
    pub lost: u64,
    /// Surplus files, steps or packages.
    pub doubled: u64,
}

impl Cards {
    pub(crate) fn line(self) -> String {
        format!(
            "{} ({} during the outage), {} lost, {} doubled",
            self.issued, self.issued_while_down, self.lost, self.doubled
        )
    }
}

/// Births registered at the centre by several clients at once.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct Births {
    pub acknowledged: u64,
    pub distinct_pins: u64,
    /// Answers that the clients threw away and asked another node for, with the same key.
    pub answers_discarded: u64,
    /// Of those, second answers that told the same number and the same position.
    pub discarded_answers_equal: u64,
    pub per_second: f64,
    pub clients: u64,
    /// Births found at the provincial node, by the registrar there.
    pub read_back: u64,
    /// From the last acknowledgement until the provincial node had applied it, in milliseconds.
    pub province_caught_up_ms: u64,
}

/// Reads by number at a provincial node.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct LocalRead {
    pub p50_us: u64,
    pub p99_us: u64,
    pub max_us: u64,
    pub reads: u64,
    pub per_second: f64,
    pub clients: u64,
    pub failed: u64,
    pub node: String,
}

impl LocalRead {
    pub(crate) fn of(measured: &Latencies, node: &str, clients: usize) -> LocalRead {
        LocalRead {
            p50_us: measured.p50_us,
            p99_us: measured.p99_us,
            max_us: measured.max_us,
            reads: measured.reads,
            per_second: rounded(measured.reads_per_second),
            clients: clients as u64,
            failed: measured.failed,
            node: node.to_owned(),
        }
    }

    fn line(&self) -> String {
        format!(
            "p50 {} us, p99 {} us ({:.0} a second, {} clients)",
            self.p50_us, self.p99_us, self.per_second, self.clients
        )
    }
}

/// What a drill measured.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct Drill {
    /// For instance `site-down`.
    pub scenario: String,
    /// The site that was lost or cut off; absent where it was no site.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub site: Option<String>,
    /// The nodes that were killed, cut off or restarted, or the one that was to lead.
    pub nodes: Vec<String>,
    /// After a kill or a cut: from its begin to the first acknowledgement of a write that was first sent after it; absent: there was none. Without one,
    /// the same as `longest_pause_ms`.
    pub rto_ms: Option<u64>,
    /// The longest time in which nobody got a write acknowledged.
    pub longest_pause_ms: u64,
    pub longest_client_gap_ms: u64,
    /// For how long linearizable reads waited at one of the nodes that were there, at worst; 0: each was answered within 250 ms.
    pub rto_read_linearizable_ms: u64,
    /// The same of local reads.
    pub rto_read_local_ms: u64,
    /// The greatest staleness that came with a local answer; absent: none came with any.
    pub staleness_max_ms: Option<u64>,
    /// Terms that began after the strike.
    pub elections: u64,
    pub retried: u64,
    pub acknowledged_writes: u64,
    pub lost_acknowledged_writes: u64,
    pub duplicated_effects: u64,
    /// Whether the nodes that were killed or cut off held the leader.
    pub leader_lost: bool,
    pub acknowledged_while_down: u64,
    pub rejected_writes: u64,
    pub unknown_then_settled: u64,
    pub answers_discarded: u64,
    pub provincial_reads_while_down: u64,
    pub provincial_reads_failed_while_down: u64,
    /// From the start of the returned nodes until they had applied what was committed then, under load.
    pub caught_up_ms: u64,
    pub persons: u64,
    /// Records read back, all versions, summed over the nodes.
    pub histories_compared: u64,
}

impl Drill {
    pub fn of(outcome: &rehearsal::Outcome) -> Drill {
        let plan = &outcome.plan;
        Drill {
            scenario: plan.scenario.clone(),
            site: plan.site.clone(),
            nodes: match &plan.strike {
                Strike::Kill(nodes)
                | Strike::Freeze(nodes)
                | Strike::Cut(nodes)
                | Strike::Restart(nodes) => nodes.clone(),
                Strike::Lead(node)
                | Strike::Slow(node)
                | Strike::Stall(node)
                | Strike::Fill(node) => vec![node.clone()],
            },
            rto_ms: outcome.rto.map(milliseconds),
            longest_pause_ms: milliseconds(outcome.longest_pause),
            longest_client_gap_ms: milliseconds(outcome.longest_client_gap),
            rto_read_linearizable_ms: milliseconds(outcome.linearizable_reads_paused),
            rto_read_local_ms: milliseconds(outcome.local_reads_paused),
            staleness_max_ms: outcome.staleness_max.map(milliseconds),
            elections: outcome.elections,
            retried: outcome.retried,
            acknowledged_writes: outcome.acknowledged_writes,
            lost_acknowledged_writes: outcome.verdict.lost(),
            duplicated_effects: outcome.verdict.duplicated(),
            leader_lost: outcome.leader_lost,
            acknowledged_while_down: outcome.acknowledged_while_down,
            rejected_writes: outcome.rejected_writes,
            unknown_then_settled: outcome.unknown_resolved,
            answers_discarded: outcome.answers_discarded,
            provincial_reads_while_down: outcome.reads_while_down,
            provincial_reads_failed_while_down: outcome.reads_failed_while_down,
            caught_up_ms: milliseconds(outcome.caught_up),
            persons: outcome.persons_expected.persons,
            histories_compared: outcome.verdict.histories_read,
        }
    }

    /// What was done, in one line: label and value.
    fn done(&self) -> (String, String) {
        let leader = if self.leader_lost {
            ", including the leader"
        } else {
            ""
        };
        let nodes = self.nodes.join(", ");
        match (&self.site, self.scenario.as_str()) {
            (_, "partition" | "province-cut-off") => {
                row("cut off from the others", format!("{nodes}{leader}"))
            }
            (Some(site), "site-silent") => row("site frozen", format!("{site}{leader}")),
            (Some(site), _) => row("site killed", format!("{site}{leader}")),
            (None, "leader-transfer") => row("leadership moved to", nodes),
            (None, "rolling-restart") => row("restarted in turn", nodes),
            (None, "slow-disk") => row("slow disk", format!("{nodes}{leader}")),
            (None, "disk-stall") => row("stalled disk", format!("{nodes}{leader}")),
            (None, "disk-full") => row("full disk", format!("{nodes}{leader}")),
            (None, "bit-rot") => row("bit flipped", format!("{nodes}{leader}")),
            (None, "rollback") => row("rolled back", format!("{nodes}{leader}")),
            (None, _) => row("nodes killed", format!("{nodes}{leader}")),
        }
    }

    /// What `rto_ms` is called for this scenario.
    pub fn resumed(&self) -> &'static str {
        match self.scenario.as_str() {
            // Nothing there marks a moment from which writes could not go on.
            "leader-transfer" | "rolling-restart" | "slow-disk" | "disk-stall" | "bit-rot"
            | "rollback" => "longest pause of all writes",
            _ => "writes resumed after",
        }
    }

    /// What the drill showed, for a person.
    pub fn lines(&self) -> Vec<(String, String)> {
        let rto = self
            .rto_ms
            .map_or("never".to_owned(), |ms| format!("{ms} ms"));
        let staleness = self
            .staleness_max_ms
            .map_or("not told".to_owned(), |ms| format!("{ms} ms"));
        vec![
            self.done(),
            row(self.resumed(), rto),
            row(
                "longest wait of any client",
                format!("{} ms", self.longest_client_gap_ms),
            ),
            row(
                "reads paused for",
                format!(
                    "{} ms linearizable, {} ms local",
                    self.rto_read_linearizable_ms, self.rto_read_local_ms
                ),
            ),
            row("stalest local read", staleness),
            row(
                "acknowledged writes",
                format!(
                    "{} ({} during the fault)",
                    self.acknowledged_writes, self.acknowledged_while_down
                ),
            ),
            row(
                "writes retried",
                format!(
                    "{} after no response, {} after the drill discarded the response",
                    self.retried, self.answers_discarded
                ),
            ),
            row(
                "provincial reads in outage",
                format!(
                    "{}, {} failed",
                    self.provincial_reads_while_down, self.provincial_reads_failed_while_down
                ),
            ),
            row(
                "caught up, under load, in",
                format!("{} ms", self.caught_up_ms),
            ),
            row(
                "acknowledged writes lost",
                self.lost_acknowledged_writes.to_string(),
            ),
            row("writes applied twice", self.duplicated_effects.to_string()),
        ]
    }
}

impl Report {
    /// The short table that ends the demonstration.
    pub fn table(&self) -> String {
        let births = &self.births;
        let mut rows = vec![
            row(
                "citizens imported",
                format!(
                    "{} at {:.0} a second, {} rejected",
                    self.imported, self.import_per_second, self.rejected
                ),
            ),
            row("in imported families", self.families.line()),
            row(
                "births at the centre",
                format!(
                    "{} acknowledged, {} distinct numbers",
                    births.acknowledged, births.distinct_pins
                ),
            ),
            row(
                "responses discarded",
                format!(
                    "{}, retried on another node: {} matched",
                    births.answers_discarded, births.discarded_answers_equal
                ),
            ),
            row(
                "read back in the province",
                format!(
                    "{} of {}, {} ms after",
                    births.read_back, births.acknowledged, births.province_caught_up_ms
                ),
            ),
            row(
                &format!("local read at {}", self.local_read_planned.node),
                self.local_read_planned.line(),
            ),
            row("at maximum request rate", self.local_read.line()),
            self.outbox.row(),
        ];
        rows.extend(self.drill.lines());
        rows.extend(self.cards.map(|cards| row("ID cards issued", cards.line())));
        rows.push(row("applications approved", self.applications.line()));
        let equal = if self.state_digest_equal {
            "equal"
        } else {
            "NOT known to be equal"
        };
        rows.push(row(
            "state of the nodes",
            format!("{equal} on {} nodes", self.nodes),
        ));
        let promises = match self.broken.len() {
            0 => "all held".to_owned(),
            count => format!("{count} BROKEN"),
        };
        rows.push(row("promises", promises));
        render(&rows)
    }
}

/// Two columns with a rule above and below.
pub fn render(rows: &[(String, String)]) -> String {
    let width = |column: fn(&(String, String)) -> &String| {
        rows.iter()
            .map(|row| column(row).chars().count())
            .max()
            .unwrap_or(0)
    };
    let (left, right) = (width(|row| &row.0), width(|row| &row.1));
    let rule = "─".repeat(left + right + 4);
    let mut text = format!("{rule}\n");
    for (name, value) in rows {
        let space = " ".repeat(left - name.chars().count());
        text.push_str(&format!(" {name}{space}  {value}\n"));
    }
    text.push_str(&rule);
    text.push('\n');
    text
}

fn row(name: &str, value: String) -> (String, String) {
    (name.to_owned(), value)
}

/// Two digits after the point are more than such figures carry.
pub(crate) fn rounded(value: f64) -> f64 {
    (value * 100.0).round() / 100.0
}

/// How many of the numbers differ.
pub(crate) fn distinct<'a>(pins: impl Iterator<Item = &'a Pin>) -> u64 {
    pins.collect::<std::collections::BTreeSet<_>>().len() as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reads() -> LocalRead {
        LocalRead {
            p50_us: 1,
            p99_us: 2,
            max_us: 3,
            reads: 4,
            per_second: 5.0,
            clients: 6,
            failed: 0,
            node: "nghe-an-1".to_owned(),
        }
    }

    fn report() -> Report {
        Report {
            imported: 10,
            rejected: 0,
            import_per_second: 5.0,
            births: Births {
                acknowledged: 2,
                distinct_pins: 2,
                answers_discarded: 1,
                discarded_answers_equal: 1,
                per_second: 2.0,
                clients: 1,
                read_back: 2,
                province_caught_up_ms: 3,
            },
            local_read: reads(),
            local_read_planned: reads(),
            drill: Drill {
                scenario: "site-down".to_owned(),
                site: Some("central".to_owned()),
                nodes: vec!["central-1".to_owned(), "central-2".to_owned()],
                rto_ms: Some(700),
                longest_pause_ms: 690,
                longest_client_gap_ms: 900,
                rto_read_linearizable_ms: 850,
                rto_read_local_ms: 0,
                staleness_max_ms: Some(1_100),
                elections: 1,
                retried: 8,
                acknowledged_writes: 1000,
                lost_acknowledged_writes: 0,
                duplicated_effects: 0,
                leader_lost: true,
                acknowledged_while_down: 500,
                rejected_writes: 0,
                unknown_then_settled: 0,
                answers_discarded: 50,
                provincial_reads_while_down: 100,
                provincial_reads_failed_while_down: 0,
                caught_up_ms: 1500,
                persons: 512,
                histories_compared: 3500,
            },
            state_digest_equal: true,
            nodes: 7,
            cards: None,
            seconds: 30.0,
            seed: 1,
            broken: Vec::new(),
            families: Families::default(),
            outbox: QueuedBirths::default(),
            applications: Applications::default(),
        }
    }

    #[test]
    fn report_has_the_keys_that_others_rely_on() {
        let json = serde_json::to_value(report()).unwrap();
        for path in [
            "/imported",
            "/rejected",
            "/families/deaths",
            "/outbox/queued",
            "/applications/approved",
            "/import_per_second",
            "/births/acknowledged",
            "/births/distinct_pins",
            "/local_read/p50_us",
            "/local_read/p99_us",
            "/drill/site",
            "/drill/rto_ms",
            "/drill/longest_client_gap_ms",
            "/drill/retried",
            "/drill/acknowledged_writes",
            "/drill/lost_acknowledged_writes",
            "/drill/duplicated_effects",
            "/state_digest_equal",
            "/nodes",
        ] {
            assert!(json.pointer(path).is_some(), "{path}");
        }
    }

    #[test]
    fn table_says_aloud_when_a_promise_is_broken() {
        assert!(report().table().contains("all held"));
        let broken = Report {
            broken: vec!["one".to_owned()],
            state_digest_equal: false,
            ..report()
        };
        assert!(broken.table().contains("1 BROKEN"));
        assert!(broken.table().contains("NOT known to be equal"));
    }
}
