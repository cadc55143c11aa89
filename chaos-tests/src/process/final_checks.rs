//! The end of a run: verifies the cluster, stops the nodes and writes the report.

use std::time::Duration;

use anyhow::{Context, Result};
use banyan_drill::checks::post_run::{self, Settled};
use banyan_drill::cluster::access;
use banyan_drill::load::workload::Workload;
use banyan_drill::{
    checks::checker::{Headcount, Verdict},
    checks::digest::Comparison,
};
use banyan_wire::v1::StatusResponse;

use super::arguments::Arguments;
use super::faults::{LEVEL_WITHIN, Storm};
use super::jobs::Jobs;
use super::outcome::{self, Background, Report};
use super::plan::Kind;
use super::run::Running;
use super::wall::Wall;
use super::{backups, oracles};
use crate::harness::{self, Said};

/// Minutes after which some node must have purged its log.
const PURGED_WITHIN: f64 = 5.0;
/// Nodes have what was acknowledged after this time, when a promise was found broken before.
const COMPARED_WITHIN: Duration = Duration::from_secs(15);

impl Running {
    /// Ends the load, holds everything against everything that was seen, stops the nodes. What stands in the way of that is in the report, too.
    pub(super) async fn finish(
        mut self,
        load: Workload,
        possible: Vec<Kind>,
        minutes: f64,
        wall: Wall,
        arguments: &Arguments,
    ) -> Report {
        harness::say("healed; comparing");
        let jobs = self.storm.jobs.until_now().await;
        if self.level {
            let stopped = load.stop().await;
            self.keep(stopped.map_err(Into::into));
        } else {
            // Its clients would try for long what cannot be settled any more.
            drop(load);
        }
        let storm = &mut self.storm;
        // Nodes that are not level have broken their promise already. To settle every open write with them would take for ever.
        let compared = if self.level {
            Box::pin(compare(storm, self.judged.persons)).await
        } else {
            None
        };
        let writes = storm.history.writes();
        let wall = wall.end();
        oracles::check(&writes, &self.kept, &wall, &mut storm.findings);
        add_comparison(compared.as_ref(), storm);
        if self.judged.undecided > 0 {
            let what = format!(
                "{} registers could not be judged in time",
                self.judged.undecided
            );
            storm.findings.add("undecided", &what);
        }
        let all = storm.arena.cluster.node_names();
        if self.level {
            let checked = self.storm.check_members().await;
            self.keep(checked);
        }
        let storm = &mut self.storm;
        let purged = purged(storm).await;
        if minutes >= PURGED_WITHIN && purged == 0 {
            let what = format!("no node has purged its log in {minutes:.1} minutes");
            storm.findings.add("never_purged", &what);
        }
        let mut background = Box::pin(self.check_background(&jobs)).await;
        let stopped = self.storm.stop(&all).await;
        self.keep(stopped);
        if self.is_sound() {
            let storm = &mut self.storm;
            storm.check_repairs();
            let verified = Box::pin(backups::verify(storm.arena.cluster.layout())).await;
            background.backups_verified = storm.findings.check("backup_damaged", verified);
        }
        let looked = self.read_logs();
        let received = self.keep(looked).unwrap_or(0);
        let mut report = Report {
            background,
            nodes_purged: purged,
            snapshots_received: received,
            clock_set: wall.steps().to_vec(),
            ..self.report(compared, possible, minutes)
        };
        if let Err(error) = report.write(&arguments.report) {
            report.failed.get_or_insert(format!("{error:#}"));
        }
        report
    }

    /// Counts what ran beside the faults, and checks that it still works. `jobs` is from the end
    /// of the faults.
    async fn check_background(&mut self, jobs: &Jobs) -> Background {
        let storm = &self.storm;
        let mut background = Background {
            nodes_encrypted: encrypted(storm).await,
            jobs: jobs.counts(),
            repairs: storm.counts.get(&Kind::BitRot).copied().unwrap_or(0),
            births_queued: storm.provinces.iter().map(|it| it.queued).sum(),
            births_delivered: storm.provinces.iter().map(|it| it.delivered).sum(),
            ..Background::default()
        };
        if !self.is_sound() {
            return background;
        }
        harness::say("waiting for each scheduled job, then restoring the newest backup");
        self.wait_for_jobs(Some(jobs)).await;
        let (cluster, findings) = (&self.storm.arena.cluster, &mut self.storm.findings);
        let restored = backups::restore(cluster).await;
        background.restored = Some(findings.check("not_restored", restored).is_some());
        if background.nodes_encrypted < cluster.node_names().len() as u64 {
            findings.add("not_encrypted", "not every node reports encrypted data");
        }
        for (what, count) in background.counts() {
            if self.is_full && count == 0 {
                findings.add("never_happened", &what);
            }
        }
        background
    }

    /// Counts the snapshots that nodes received. A panic of any thread is a broken promise, whatever became of it.
    fn read_logs(&mut self) -> Result<u64> {
        let mut received = 0;
        let cluster = &self.storm.arena.cluster;
        for node in cluster.node_names() {
            let log = cluster.layout().node_log(&node);
            let bytes =
                std::fs::read(&log).with_context(|| format!("cannot read {}", log.display()))?;
            for line in String::from_utf8_lossy(&bytes).lines() {
                received += u64::from(line.contains("receiving a snapshot"));
                if line.contains("panicked at") {
                    self.storm.findings.add("panic", &format!("{node}: {line}"));
                }
            }
        }
        Ok(received)
    }

    fn report(
        self,
        compared: Option<(Verdict, Comparison, Settled)>,
        possible: Vec<Kind>,
        minutes: f64,
    ) -> Report {
        let Running {
            storm,
            kept,
            judged,
            rounds,
            seed,
            failed,
            ..
        } = self;
        let verdict = compared.as_ref().map(|(verdict, _, _)| verdict);
        let settled = compared.as_ref().map(|(_, _, settled)| *settled);
        let findings = &storm.findings;
        let without = [
            storm
                .arena
                .why_proxies
                .clone()
                .map(|why| format!("network namespaces: {why}")),
            storm
                .arena
                .disks
                .missing()
                .map(|why| format!("disks of its own: {why}")),
            storm
                .arena
                .clocks
                .missing()
                .map(|why| format!("clocks of nodes: {why}")),
        ];
        Report {
            minutes,
            seed,
            network: storm.arena.network.kind(),
            without: without.into_iter().flatten().collect(),
            faults: outcome::by_name(&storm.counts, &possible),
            rounds,
            acknowledged: settled.map_or(storm.history.acknowledged() as u64, |settled| {
                settled.acknowledged
            }),
            settled_later: settled.map_or(0, |settled| settled.resolved),
            rejected: settled.map_or(0, |settled| settled.rejected),
            lost: verdict.map(Verdict::lost),
            duplicated: verdict.map(Verdict::duplicated),
            histories_read: verdict.map_or(0, |verdict| verdict.histories_read),
            digests_equal: compared.as_ref().map(|(_, digest, _)| digest.equal()),
            checker: outcome::checker(&judged, findings),
            windows: judged.windows,
            register_operations: judged.operations,
            answered: judged.answered,
            unserved: judged.unserved,
            ordered_reads: kept.reads() as u64,
            broken: findings
                .counts()
                .iter()
                .map(|(kind, count)| ((*kind).to_owned(), *count))
                .collect(),
            findings: findings.lines().to_vec(),
            failed: failed.map(|error| format!("{error:#}")),
            background: Background::default(),
            nodes_purged: 0,
            snapshots_received: 0,
            clock_set: Vec::new(),
        }
    }
}

/// Holds the nodes against the history of the load. `persons`: those that were not registered by it.
async fn compare(storm: &mut Storm, persons: u64) -> Option<(Verdict, Comparison, Settled)> {
    // Where something is wrong already, what was lost will not come in any time.
    let within = if storm.findings.none() {
        LEVEL_WITHIN
    } else {
        COMPARED_WITHIN
    };
    let cluster = &mut storm.arena.cluster;
    let before = Headcount::of_persons(persons);
    match post_run::compare(cluster, &storm.history, before, within, &mut Said).await {
        Ok(compared) => Some(compared),
        // A cluster that cannot be compared after it was healed has not kept its promises.
        Err(error) => {
            let why = format!("{:#}", anyhow::Error::from(error));
            storm.findings.add("not_compared", &why);
            None
        }
    }
}

fn add_comparison(compared: Option<&(Verdict, Comparison, Settled)>, storm: &mut Storm) {
    let Some((verdict, digest, settled)) = compared else {
        return;
    };
    for violation in &verdict.violations {
        storm.findings.add("read_back", &violation.to_string());
    }
    if !digest.equal() {
        storm.findings.add(
            "digests",
            &format!("states are not known to be equal {}", digest.explain()),
        );
    }
    if settled.rejected > 0 {
        let what = format!(
            "{} writes were rejected, and the load sends none that may be",
            settled.rejected
        );
        storm.findings.add("rejected", &what);
    }
}

/// How many nodes answer without the condition `not_encrypted`.
async fn encrypted(storm: &Storm) -> u64 {
    count_nodes(storm, |status| {
        status
            .conditions
            .iter()
            .all(|it| it.name != "not_encrypted")
    })
    .await
}

/// How many nodes have purged their log at all; those that do not answer count as not.
async fn purged(storm: &Storm) -> u64 {
    count_nodes(storm, |status| status.purged_index > 0).await
}

async fn count_nodes(storm: &Storm, holds: fn(&StatusResponse) -> bool) -> u64 {
    let cluster = &storm.arena.cluster;
    let Ok(operator) = cluster.operator() else {
        return 0;
    };
    let statuses = access::status_of_all(&operator, &cluster.node_names()).await;
    let answered = statuses.values().flatten();
    answered.filter(|status| holds(status)).count() as u64
}
