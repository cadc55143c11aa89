//! Provincial offices that enter births during faults, and allow their node to queue them.
//!
//! Each birth joins the history once its outcome is known, so the final comparison finds any that
//! is lost or registered twice. A queued birth is never sent again, which would hide its loss.

use std::time::Duration;

use anyhow::{Context, Result};
use banyan_client::{SubmitOptions, SubmittedOrQueued, new_key};
use banyan_domain::CalendarDate;
use banyan_drill::cluster::wait_for::{self, Elapsed};
use banyan_drill::cluster::{LocalCluster, access};
use banyan_drill::demo::days_ago;
use banyan_drill::load::commands;
use banyan_drill::load::history::{ClientIndex, History, Key, Write, WriteKind, WriteOutcome};
use banyan_drill::load::outbox::Office;
use banyan_wire::v1::{self, OutboxState};
use tokio::time::{sleep, timeout};

use super::faults::LEVEL_WITHIN;

const PAUSE: Duration = Duration::from_millis(250);

/// The office of one province.
pub(super) struct Province {
    pub(super) site: String,
    /// The births that the node acknowledged as queued, and those of them that it has delivered.
    pub(super) queued: u64,
    pub(super) delivered: u64,
    office: Office,
    history: History,
    code: String,
    seed: u64,
    birthday: CalendarDate,
    entered: u64,
    /// The birth to send again under its key.
    unanswered: Option<Write>,
    /// Queued births with their tracking numbers.
    waiting: Vec<(String, Write)>,
}

impl Province {
    /// Returns an office for each learner.
    pub(super) fn all(cluster: &LocalCluster, history: &History, seed: u64) -> Result<Vec<Self>> {
        let (topology, mut all) = (cluster.topology(), Vec::new());
        for (number, node) in (1_u8..).zip(topology.learners()) {
            let code = topology.site(node.site()).and_then(|site| site.province());
            all.push(Province {
                site: node.site().to_owned(),
                queued: 0,
                delivered: 0,
                office: Office::at(cluster, node.site())?,
                history: history.clone(),
                code: code.context("a learner has no province")?.to_owned(),
                // Certificates and birthdays differ from those of all other clients, because a
                // probable duplicate would be held for review.
                seed: seed ^ (u64::from(number) << 32),
                birthday: days_ago(2 + i64::from(number))?,
                entered: 0,
                unanswered: None,
                waiting: Vec::new(),
            });
        }
        Ok(all)
    }

    /// Enters births for exactly this long.
    pub(super) async fn work(&mut self, duration: Duration) {
        let _elapsed = timeout(duration, self.work_without_end()).await;
    }

    /// Enters births until the node has queued `count` more.
    pub(super) async fn queue(&mut self, count: u64) -> Result<(), Elapsed> {
        let aim = self.queued + count;
        wait_for::condition("queueing births", LEVEL_WITHIN, async || {
            self.enter().await?;
            match self.queued < aim {
                true => Err(format!("{} of {aim} are queued", self.queued)),
                false => Ok(()),
            }
        })
        .await
    }

    /// Waits for the outcome of every birth. All faults must be healed.
    pub(super) async fn settle(&mut self) -> Result<(), Elapsed> {
        if self.unanswered.is_some() {
            let enter = async || self.enter().await;
            wait_for::condition("an answer to a birth", LEVEL_WITHIN, enter).await?;
        }
        for (tracking, write) in std::mem::take(&mut self.waiting) {
            let what = format!("the delivery of {tracking}");
            let look_up = async || self.accepted(&tracking).await;
            let outcome = wait_for::condition(&what, LEVEL_WITHIN, look_up).await?;
            self.record(write, &outcome);
            self.delivered += 1;
        }
        Ok(())
    }

    async fn work_without_end(&mut self) {
        loop {
            let _sent_again_next_time = self.enter().await;
            sleep(PAUSE).await;
        }
    }

    /// Sends the unanswered birth, or else a new one. Safe to cancel.
    async fn enter(&mut self) -> Result<(), String> {
        let mut write = self.unanswered.take().unwrap_or_else(|| self.next_birth());
        write.tries += 1;
        self.unanswered = Some(write.clone());
        let (client, options) = (&self.office.client, SubmitOptions::default());
        let sent =
            Box::pin(client.submit_or_queue(write.key.0, write.command.clone(), &options)).await;
        match sent.map_err(|error| access::reason(&error))? {
            SubmittedOrQueued::Submitted(submitted) => self.record(write, &submitted.outcome),
            SubmittedOrQueued::Queued { item, .. } => {
                self.queued += 1;
                self.waiting.push((item.tracking, write));
            }
            _ => return Err("the birth was neither decided nor queued".to_owned()),
        }
        self.unanswered = None;
        Ok(())
    }

    fn next_birth(&mut self) -> Write {
        self.entered += 1;
        let (now, reason) = (self.history.now(), "no answer yet".to_owned());
        Write {
            client: ClientIndex(0),
            kind: WriteKind::Birth,
            key: Key(new_key()),
            command: commands::birth(
                self.seed,
                self.entered,
                self.birthday,
                Some(self.code.as_str()),
            ),
            started: now,
            ended: now,
            tries: 0,
            node: self.office.node.clone(),
            outcome: WriteOutcome::Unknown { reason },
            discarded: None,
        }
    }

    async fn accepted(&self, tracking: &str) -> Result<v1::Outcome, String> {
        let request = v1::GetOutboxItemRequest {
            tracking: tracking.to_owned(),
            ..Default::default()
        };
        let node = Some(self.office.node.as_str());
        let found = Box::pin(self.office.client.get_outbox_item(node, request)).await;
        let answer = found.map_err(|error| access::reason(&error))?.answer;
        let item = answer.item.unwrap_or_default();
        match (item.state(), &item.outcome) {
            (OutboxState::Accepted, Some(outcome)) => Ok(outcome.clone()),
            (state, _) => Err(format!("{state:?} ({:?})", item.reason())),
        }
    }

    /// The write lasts from its first attempt until now, as the real-time oracles require.
    fn record(&self, write: Write, outcome: &v1::Outcome) {
        self.history.record_write(Write {
            ended: self.history.now(),
            outcome: WriteOutcome::of(outcome),
            ..write
        });
    }
}
