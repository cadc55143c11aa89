//! An office that queues commands while its province is cut off, and follows them up afterwards.

use std::time::{Duration, Instant};

use banyan_client::{CallError, Client, SubmitOptions, SubmittedOrQueued, new_key};
use banyan_domain::{FeatureLevel, IdempotencyKey};
use banyan_pki::identities;
use banyan_wire::v1::{self, OutboxState};

use crate::cluster::wait_for::{self, Elapsed};
use crate::cluster::{ClusterError, LocalCluster, access};
use crate::error::DrillError;
use crate::load::history::{ClientIndex, History, Key, Write, WriteKind, WriteOutcome};
use crate::reports::outbox::QueuedBirths;
use crate::reports::timeline::milliseconds;

const CUT_OFF_WITHIN: Duration = Duration::from_secs(20);

/// A site's registrar, working at the site's first node.
#[derive(Debug, Clone)]
pub struct Office {
    pub client: Client,
    pub node: String,
}

/// What an office keeps of a command that it handed in.
#[derive(Debug, Clone)]
pub struct Paper {
    pub key: IdempotencyKey,
    pub command: v1::Command,
    /// `None` if the node returned an outcome instead of queuing the command.
    pub tracking: Option<String>,
}

impl Office {
    /// # Errors
    /// The site has no registrar, or the registrar's key is missing.
    pub fn at(cluster: &LocalCluster, site: &str) -> Result<Self, ClusterError> {
        let client = cluster.client(&format!("{}@{site}", identities::REGISTRAR))?;
        let node = client.outbox_node().to_owned();
        Ok(Self { client, node })
    }

    /// The office or, if it cannot queue on this cluster, a report that says why.
    pub(crate) async fn if_usable(
        cluster: &LocalCluster,
        site: &str,
    ) -> Result<Result<Self, QueuedBirths>, DrillError> {
        let skipped = |why| QueuedBirths {
            skipped: Some(why),
            ..Default::default()
        };
        let office = match Self::at(cluster, site) {
            Ok(office) => office,
            Err(error) => return Ok(Err(skipped(access::reason(&error)))),
        };
        let what = "cannot read the feature level";
        let status = Box::pin(cluster.operator()?.upgrade_status(&office.node)).await;
        let status = status.map_err(|source| DrillError::Call { what, source })?;
        let level = status.answer.progress.unwrap_or_default().level;
        Ok(match FeatureLevel(level) < FeatureLevel::RELEASE_0_3 {
            true => Err(skipped("the outbox needs feature level 3".to_owned())),
            false => Ok(office),
        })
    }

    /// Waits until the outbox's status meets a condition.
    pub async fn wait_until(
        &self,
        what: &str,
        within: Duration,
        condition: impl Fn(&v1::OutboxStatus) -> bool,
    ) -> Result<v1::OutboxStatus, Elapsed> {
        wait_for::condition(what, within, async || {
            let status = self.status().await.map_err(|it| access::reason(&it))?;
            match condition(&status) {
                true => Ok(status),
                false => Err(format!("{status:?}")),
            }
        })
        .await
    }

    pub async fn wait_cut_off(&self) -> Result<(), Elapsed> {
        let noticed = self.wait_until("noticing the cut", CUT_OFF_WITHIN, |it| it.cut_off);
        noticed.await.map(drop)
    }

    pub async fn status(&self) -> Result<v1::OutboxStatus, CallError> {
        let request = v1::ListOutboxRequest {
            limit: 1,
            ..Default::default()
        };
        let listed = self.client.list_outbox(None, request).await?;
        Ok(listed.answer.status.unwrap_or_default())
    }

    pub async fn queue(
        &self,
        key: IdempotencyKey,
        command: v1::Command,
    ) -> Result<Paper, CallError> {
        let options = SubmitOptions::default();
        let sent = self.client.submit_or_queue(key, command.clone(), &options);
        let tracking = match Box::pin(sent).await? {
            SubmittedOrQueued::Queued { item, .. } => Some(item.tracking),
            _ => None,
        };
        Ok(Paper {
            key,
            command,
            tracking,
        })
    }

    /// Waits until the node notices that it is cut off, then queues the commands in order.
    pub async fn queue_all(
        &self,
        commands: impl IntoIterator<Item = v1::Command>,
    ) -> Result<Vec<Paper>, DrillError> {
        self.wait_cut_off().await?;
        let (mut papers, what) = (Vec::new(), "cannot queue a command");
        for command in commands {
            let paper = self.queue(new_key(), command).await;
            papers.push(paper.map_err(|source| DrillError::Call { what, source })?);
        }
        Ok(papers)
    }

    /// Looks up a paper's tracking number.
    pub async fn item(&self, paper: &Paper) -> Result<v1::OutboxItem, CallError> {
        let request = v1::GetOutboxItemRequest {
            tracking: paper.tracking.clone().unwrap_or_default(),
            ..Default::default()
        };
        let found = self.client.get_outbox_item(Some(&self.node), request);
        Ok(found.await?.answer.item.unwrap_or_default())
    }

    /// Waits for each birth's outcome. Accepted births join the history, whose checks then find any
    /// that is missing on a node or was registered twice.
    pub async fn account(
        &self,
        births: &[Paper],
        history: &History,
        within: Duration,
    ) -> QueuedBirths {
        let (deadline, started) = (Instant::now() + within, history.now());
        let (mut report, mut last_position) = (QueuedBirths::default(), 0);
        for paper in births {
            report.entered += 1;
            let Some(tracking) = &paper.tracking else {
                let failure = format!("birth {} was not queued", report.entered);
                report.failures.push(failure);
                continue;
            };
            report.queued += 1;
            let (outcome, wait) = match self.accepted(paper, deadline).await {
                Ok(accepted) => accepted,
                Err(why) => {
                    report.failures.push(format!("{tracking}: {why}"));
                    continue;
                }
            };
            if std::mem::replace(&mut last_position, outcome.position) > outcome.position {
                let failure = format!("{tracking} overtook an earlier birth");
                report.failures.push(failure);
            }
            report.accepted += 1;
            report.longest_wait_ms = report.longest_wait_ms.max(milliseconds(wait));
            history.record_write(Write {
                client: ClientIndex(0),
                kind: WriteKind::Birth,
                key: Key(paper.key),
                command: paper.command.clone(),
                started,
                ended: history.now(),
                tries: 1,
                node: self.node.clone(),
                outcome: WriteOutcome::of(&outcome),
                discarded: None,
            });
        }
        report
    }

    /// The outcome and the time spent in the outbox, or why the command was not accepted.
    async fn accepted(
        &self,
        paper: &Paper,
        deadline: Instant,
    ) -> Result<(v1::Outcome, Duration), String> {
        // Each item is looked up at least once, even if an earlier one used up the time.
        let left = deadline.saturating_duration_since(Instant::now()) + Duration::from_secs(1);
        let describe = |it: &v1::OutboxItem| format!("{:?} ({:?})", it.state(), it.reason());
        let settled = wait_for::condition("an outcome", left, async || {
            let item = self.item(paper).await.map_err(|it| access::reason(&it))?;
            match item.state() {
                OutboxState::Waiting => Err(describe(&item)),
                _ => Ok(item),
            }
        });
        let item = settled.await.map_err(|elapsed| elapsed.last)?;
        let wait = u64::try_from(item.settled_ms - item.intake_ms).unwrap_or(0);
        match (item.state(), &item.outcome) {
            (OutboxState::Accepted, Some(it)) => Ok((it.clone(), Duration::from_millis(wait))),
            _ => Err(describe(&item)),
        }
    }
}
