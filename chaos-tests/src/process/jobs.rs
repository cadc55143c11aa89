//! The scheduled jobs that run beside the faults: their periods, and the runs that succeeded.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::time::Duration;

use anyhow::{Context, Result};
use banyan_client::Client;
use banyan_drill::cluster::wait_for::{self, Elapsed};
use banyan_drill::cluster::{Layout, LocalCluster};
use futures::future::join_all;
use tokio::time::timeout;

use super::backups;

pub(super) const SCRUB: &str = "scrub";
const WATCHED: [&str; 4] = ["backup", "backup-verify", "digest", SCRUB];
const PERIOD_MAX_SECONDS: u64 = 120;
/// A new leader waits a whole period for its first comparison, and few leaders last longer.
const DIGEST_PERIOD_MAX_SECONDS: u64 = 20;
/// Without faults, every job succeeds within this time.
pub(super) const DONE_WITHIN: Duration = Duration::from_secs(3 * PERIOD_MAX_SECONDS);
const LISTED_WITHIN: Duration = Duration::from_secs(3);

/// Adds the schedule to the configuration of prepared nodes. Each job reads the whole state, which
/// grows with the run, so a longer run gets longer periods.
pub(super) fn schedule(layout: &Layout, nodes: &[String], minutes: f64) -> Result<()> {
    let period = ((2.0 * minutes) as u64).clamp(10, PERIOD_MAX_SECONDS);
    let digest = period.min(DIGEST_PERIOD_MAX_SECONDS);
    let repository = backups::repository(layout);
    fs::create_dir_all(&repository).context("cannot create the backup repository")?;
    for node in nodes {
        let file = layout.node_config(node);
        let config = fs::read_to_string(&file)?.replace("declined = true\n", "");
        let (before, after) = config
            .split_once("[backup]\n")
            .context("a node has no [backup] section")?;
        let config = format!(
            "{before}[checks]\ndigest_every = \"{digest}s\"\n\
             scrub_every = \"{period}s\"\nscrub_rate = \"64 MiB\"\n\n\
             [backup]\nurl = {repository:?}\nevery = \"{period}s\"\n\
             verify_every = \"{period}s\"\n{after}"
        );
        fs::write(&file, config)?;
    }
    Ok(())
}

/// A successful run. Its time only tells runs apart, because a node's clock may be wrong.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Success {
    job: String,
    node: String,
    time_ms: i64,
}

/// The successes seen so far. A node reports only its latest, and forgets that when it restarts.
#[derive(Clone)]
pub(super) struct Jobs {
    operator: Client,
    nodes: Vec<String>,
    seen: BTreeSet<Success>,
}

impl Jobs {
    pub(super) fn of(cluster: &LocalCluster) -> Result<Jobs> {
        Ok(Jobs {
            operator: cluster.operator()?,
            nodes: cluster.node_names(),
            seen: BTreeSet::new(),
        })
    }

    /// Records the latest successes of the nodes that answer in time.
    pub(super) async fn observe(&mut self, within: Duration) {
        let operator = &self.operator;
        let nodes = self.nodes.iter();
        let calls = nodes.map(|node| timeout(within, Box::pin(operator.list_jobs(node))));
        let answers = join_all(calls).await;
        for (node, answer) in self.nodes.iter().zip(answers) {
            let Ok(Ok(listed)) = answer else { continue };
            for job in listed.answer.jobs {
                if job.last_success_ms != 0 && WATCHED.contains(&job.name.as_str()) {
                    self.seen.insert(Success {
                        job: job.name,
                        node: node.clone(),
                        time_ms: job.last_success_ms,
                    });
                }
            }
        }
    }

    /// Returns a copy with the successes up to now.
    pub(super) async fn until_now(&mut self) -> Jobs {
        self.observe(LISTED_WITHIN).await;
        self.clone()
    }

    /// Waits until each job has a success that `earlier` lacks, and each node such a scrub.
    pub(super) async fn wait_for_each(&mut self, earlier: Option<&Jobs>) -> Result<(), Elapsed> {
        let earlier = earlier.map(|it| it.seen.clone()).unwrap_or_default();
        wait_for::condition("a success of every job", DONE_WITHIN, async || {
            self.observe(LISTED_WITHIN).await;
            first_missing(&(&self.seen - &earlier), &self.nodes).map_or(Ok(()), Err)
        })
        .await
    }

    pub(super) fn counts(&self) -> BTreeMap<&'static str, u64> {
        let count = |job: &str| self.seen.iter().filter(|it| it.job == job).count() as u64;
        BTreeMap::from(WATCHED.map(|job| (job, count(job))))
    }
}

fn first_missing(seen: &BTreeSet<Success>, nodes: &[String]) -> Option<String> {
    let has_run = |job: &str| seen.iter().any(|it| it.job == job);
    if let Some(job) = WATCHED.into_iter().find(|job| !has_run(job)) {
        return Some(format!("no {job} on any node"));
    }
    let has_scrubbed = |node: &str| seen.iter().any(|it| it.job == SCRUB && it.node == node);
    let node = nodes.iter().find(|node| !has_scrubbed(node))?;
    Some(format!("no {SCRUB} on {node}"))
}

pub(super) mod scenarios {
    use super::*;

    pub fn every_job_must_succeed_somewhere_and_a_scrub_everywhere() {
        let success = |job: &str, node: &str| Success {
            job: job.to_owned(),
            node: node.to_owned(),
            time_ms: 1,
        };
        let nodes = ["a", "b"].map(str::to_owned);
        let mut all = BTreeSet::from(WATCHED.map(|job| success(job, "a")));
        all.insert(success(SCRUB, "b"));
        assert_eq!(first_missing(&all, &nodes), None);
        for one in &all {
            let mut others = all.clone();
            others.remove(one);
            assert!(first_missing(&others, &nodes).is_some(), "{}", one.job);
        }
    }
}
