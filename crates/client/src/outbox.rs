//! Writes that the caller's own node may queue while it cannot reach a leader.

use banyan_domain::IdempotencyKey;
use banyan_wire::v1;

use crate::client::{reason_of_key, settle, whole};
use crate::retry::{Journey, Roaming};
use crate::{CallError, Client, Stats, SubmitOptions, Submitted};

/// The result of [`Client::submit_or_queue`].
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum SubmittedOrQueued {
    /// The command was accepted or rejected.
    Submitted(Box<Submitted>),
    /// The command is in the node's outbox and is **not registered**. Under a key that was used
    /// before, the item may by now need review or be withdrawn: check its state.
    Queued {
        /// The item, with its tracking number.
        item: Box<v1::OutboxItem>,
        /// What the call took; `endpoint` holds the item.
        stats: Stats,
    },
}

impl Client {
    /// The node whose outbox this client uses unless a call names another: the first home
    /// endpoint or, without a home, the first endpoint.
    #[must_use]
    pub fn outbox_node(&self) -> &str {
        let home = self.context().home().first().copied();
        &self.context().targets()[home.unwrap_or(0)].name
    }

    /// Sends a birth, death or stay, and lets the node queue it if no leader decides it in time.
    ///
    /// Each node has its own outbox, so only one node is called: `options.first`, or else
    /// [`Client::outbox_node`]. A node of a release without an outbox forwards the write or fails.
    ///
    /// # Errors
    /// As [`Client::submit_with`]. After [`CallError::OutcomeUnknown`] the command may be applied
    /// or queued: call again with the same key and node.
    pub async fn submit_or_queue(
        &self,
        key: IdempotencyKey,
        command: v1::Command,
        options: &SubmitOptions,
    ) -> Result<SubmittedOrQueued, CallError> {
        self.queue(key, command, options, false).await
    }

    /// [`Client::submit_or_queue`] for a key whose earlier outcome is unknown. The item cannot be
    /// withdrawn until the centre has answered.
    ///
    /// # Errors
    /// As [`Client::submit_or_queue`].
    pub async fn resubmit_or_queue(
        &self,
        key: IdempotencyKey,
        command: v1::Command,
        options: &SubmitOptions,
    ) -> Result<SubmittedOrQueued, CallError> {
        self.queue(key, command, options, true).await
    }

    async fn queue(
        &self,
        key: IdempotencyKey,
        command: v1::Command,
        options: &SubmitOptions,
        sent_before: bool,
    ) -> Result<SubmittedOrQueued, CallError> {
        let request = v1::SubmitRequest {
            idempotency_key: key.as_bytes().to_vec().into(),
            command: Some(command),
            dry_run: options.dry_run,
            hint_leader: false,
            queue: true,
            sent_before,
        };
        let node = self.target(options.first.as_deref().unwrap_or(self.outbox_node()))?;
        let deadline = options.deadline.unwrap_or(self.options().deadline);
        let mut journey = Journey::new(&self.shared, vec![node], Roaming::Stay, deadline);
        let mut is_repeat = false;
        let answer = journey
            .run(|link, time| {
                let mut request = request.clone();
                // A node that restarts forgets that it forwarded an attempt.
                request.sent_before |= std::mem::replace(&mut is_repeat, true);
                async move {
                    let response = link.call(request, time).await?;
                    match response.queued {
                        Some(item) => Ok(Err(item)),
                        None => whole(response.outcome).map(Ok),
                    }
                }
            })
            .await;
        let answer = match answer {
            Ok(Err(item)) => {
                let stats = journey.stats();
                return Ok(SubmittedOrQueued::Queued { item, stats });
            }
            Ok(Ok(outcome)) => Ok(outcome),
            Err(end) => Err(end),
        };
        let submitted = settle(&journey, key, options, answer)?;
        // Without a log position, only the local replica rejected it. That does not settle an
        // earlier attempt which may have reached the leader.
        if journey.maybe_applied()
            && !options.dry_run
            && submitted.outcome.position == 0
            && submitted.rejected().is_some()
        {
            let (reason, stats) = (reason_of_key(&submitted.outcome), submitted.stats);
            return Err(CallError::OutcomeUnknown { key, reason, stats });
        }
        Ok(SubmittedOrQueued::Submitted(Box::new(submitted)))
    }
}
