//! Tracks how nodes exit during a run and reports unexpected exits.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Result;
use banyan_drill::cluster::{Stopped, wait_for};

use super::faults::Storm;
use crate::harness;

/// A node that is asked to stop has ended after this time. It grants itself some 36 s, before a flush: two hand-overs, the drain of its edges, its
/// runtimes, and stores that close (`Node::stop`).
const STOPPED_WITHIN: Duration = Duration::from_secs(45);
/// A full disk is noticed within this time, under load; and a node that noticed it pauses within it.
const FULL_SEEN_WITHIN: Duration = Duration::from_secs(20);
/// The code with which a node ends when a store has failed.
pub(super) const ENDED_BY_FAULT: &str = "exit status: 10";

impl Storm {
    /// SIGKILL. A node that had ended by itself before is a finding: afterwards nobody could tell.
    pub(super) async fn kill(&mut self, nodes: &[String]) -> Result<()> {
        self.find_ended(nodes);
        self.end(nodes).await
    }

    /// SIGKILL to nodes that may have ended by themselves. A process that waits for a stalled disk does not end before its sync does, which fails
    /// then: one that was done would be the one that a loss of power has to take. The disk works afterwards.
    pub(super) async fn end(&mut self, nodes: &[String]) -> Result<()> {
        // The signal comes first: no node is to see its syncs fail.
        self.arena.cluster.send_kill(nodes)?;
        for node in nodes {
            self.arena.disks.give_up_syncs(node);
        }
        self.arena.cluster.kill(nodes).await?;
        for node in nodes {
            self.arena.disks.set_stalled(node, false);
        }
        Ok(())
    }

    /// SIGTERM. A node that does not end in time, or in another way than in order, is a finding.
    ///
    /// # Errors
    /// As [`Storm::round`].
    pub(super) async fn stop(&mut self, nodes: &[String]) -> Result<()> {
        let known = self.find_ended(nodes);
        let stopped = self.arena.cluster.stop_nodes(nodes, STOPPED_WITHIN).await?;
        for (kind, what) in disorder(&stopped, &known) {
            self.findings.add(kind, &what);
        }
        Ok(())
    }

    /// Adds a finding for each of the nodes that has ended and was not expected to, and tells which.
    pub(super) fn find_ended(&mut self, nodes: &[String]) -> BTreeSet<String> {
        let mut ended = BTreeSet::new();
        for node in nodes {
            if let Some(how) = self.arena.cluster.ended_with(node) {
                self.findings
                    .add("node_ended", &format!("{node} ended by itself: {how}"));
                ended.insert(node.clone());
            }
        }
        ended
    }

    /// How often a node has restarted itself to recover from a storage fault.
    pub(super) fn restarts(&self, node: &str) -> usize {
        let log = std::fs::read(self.arena.cluster.layout().node_log(node)).unwrap_or_default();
        String::from_utf8_lossy(&log)
            .matches("restarting to recover")
            .count()
    }

    /// A node whose full disk has refused a write must restart itself, and must not exit.
    pub(super) async fn expect_pause(&mut self, node: &str, restarts: usize) {
        let mut has_paused = self.pauses(node, restarts).await;
        let refused = self.arena.disks.refused(node);
        if !has_paused && !refused.is_empty() {
            // It may have been refused only just now.
            has_paused = self.pauses(node, restarts).await;
        }
        match self.arena.cluster.ended_with(node) {
            Some(how) => self
                .findings
                .add("full_disk", &format!("{node} ended with {how}")),
            None if has_paused => {}
            // A log file that is used again does not grow.
            None if refused.is_empty() => {
                harness::say(&format!("          {node} has not noticed its full disk"))
            }
            None => {
                let what =
                    format!("{node} runs on although its disk refused what it wrote: {refused:?}");
                self.findings.add("full_disk", &what);
            }
        }
        self.arena.disks.set_full(node, false);
    }

    async fn pauses(&self, node: &str, restarts: usize) -> bool {
        let has_restarted = async || {
            (self.restarts(node) > restarts)
                .then_some(())
                .ok_or_else(|| "it runs".to_owned())
        };
        wait_for::condition("the pause", FULL_SEEN_WITHIN, has_restarted)
            .await
            .is_ok()
    }
}

/// What is wrong with how nodes stopped. `known`: those that had ended before they were asked.
fn disorder(stopped: &Stopped, known: &BTreeSet<String>) -> Vec<(&'static str, String)> {
    let seconds = STOPPED_WITHIN.as_secs();
    let late = stopped.late.iter().map(|node| {
        (
            "did_not_stop",
            format!("{node}, in {seconds} s after SIGTERM"),
        )
    });
    let ended = stopped
        .ended
        .iter()
        .filter(|(node, status)| !status.success() && !known.contains(*node))
        .map(|(node, status)| {
            (
                "stopped_badly",
                format!("{node} ended after SIGTERM with {status}"),
            )
        });
    late.chain(ended).collect()
}

pub(super) mod scenarios {
    use std::os::unix::process::ExitStatusExt as _;
    use std::process::ExitStatus;

    use super::*;

    pub fn node_that_is_late_or_ends_with_a_code_or_by_a_signal_has_not_stopped_in_order() {
        let raw = |status| ExitStatus::from_raw(status);
        let stopped = Stopped {
            late: vec!["a".to_owned()],
            ended: [
                ("b", raw(0)),
                ("c", raw(10 << 8)),
                ("d", raw(6)),
                ("e", raw(1 << 8)),
            ]
            .map(|(node, status)| (node.to_owned(), status))
            .into(),
        };
        // What had ended before was told when it was found.
        let known = BTreeSet::from(["e".to_owned()]);
        let found = disorder(&stopped, &known);
        let kinds: Vec<_> = found
            .iter()
            .map(|(kind, what)| (*kind, what.get(..1).unwrap_or_default()))
            .collect();
        assert_eq!(
            kinds,
            [
                ("did_not_stop", "a"),
                ("stopped_badly", "c"),
                ("stopped_badly", "d")
            ]
        );
    }
}
