//! `--queue` and `--slip`, for the writes that a cut-off node can hold.

use std::path::PathBuf;

use banyan_client::{SubmitOptions, SubmittedOrQueued, new_key};
use banyan_wire::json::outbox::Queued;
use banyan_wire::v1;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use crate::person::record;
use crate::residence::guests::Notified;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::Faults;
use crate::shell::new_file::NewFile;
use crate::shell::output::note;
use crate::shell::session::{Session, Usual};
use crate::shell::write::{self, Write, uuid_of};
use crate::units::names;

#[derive(Debug, Args)]
pub(crate) struct Queue {
    /// If the centre cannot be reached, store the command in the outbox of your home node (or of
    /// --node) and exit with 10
    #[arg(long)]
    queue: bool,
    /// If the command is queued, write the citizen's signed slip to this new PDF file
    #[arg(
        long,
        value_name = "FILE",
        requires = "queue",
        conflicts_with = "dry_run"
    )]
    slip: Option<PathBuf>,
}

impl Queue {
    /// Checks and sends a queueable command. `faults` are those found in the arguments.
    pub(crate) async fn submit(
        &self,
        global: &Global,
        write: &Write,
        command: v1::Command,
        faults: Faults,
    ) -> Result<Exit, Failure> {
        write::check(&command, faults.0)?;
        if self.queue {
            return Box::pin(self.send(global, write, command)).await;
        }
        let key = write.key.unwrap_or_else(new_key);
        let write = Write {
            key: Some(key),
            ..*write
        };
        let guests = Notified::of(global, &command);
        let advise = |failure: Failure| match failure.exit {
            Exit::Unavailable | Exit::OutcomeUnknown if !write.dry_run => {
                failure.with_next(format!(
                    "banyan COMMAND --queue --key {} ...   # a registrar's node can send it later",
                    uuid_of(&key)
                ))
            }
            _ => failure,
        };
        let (session, _, outcome) = write::decide(global, &write, command)
            .await
            .map_err(advise)?;
        let exit = write::report(global, &session, &write, &key, &outcome)
            .await
            .map_err(advise)?;
        let saved = (!write.dry_run).then_some(&outcome);
        guests.print(&session, saved).await;
        Ok(exit)
    }

    async fn send(
        &self,
        global: &Global,
        write: &Write,
        mut command: v1::Command,
    ) -> Result<Exit, Failure> {
        let slip = self.slip.as_deref().map(NewFile::create).transpose()?;
        let session = super::open(global, Usual::Nobody)?;
        names::complete(&session, write.day(), &mut command).await?;
        let key = write.key.unwrap_or_else(new_key);
        let options = SubmitOptions {
            dry_run: write.dry_run,
            first: session.node.clone(),
            deadline: None,
        };
        let guests = Notified::of(global, &command);
        let client = &session.client;
        let result = match write.is_retry() {
            true => client.resubmit_or_queue(key, command, &options).await,
            false => client.submit_or_queue(key, command, &options).await,
        };
        match result {
            Ok(SubmittedOrQueued::Submitted(it)) => {
                let exit = write::report(global, &session, write, &key, &it.outcome).await?;
                let saved = (!write.dry_run).then_some(&it.outcome);
                guests.print(&session, saved).await;
                if write.dry_run {
                    note(
                        "If the node is cut off, it would be queued, and the centre would decide later.",
                    );
                }
                if slip.is_some() {
                    note("No slip was written, because the command is already registered.");
                }
                Ok(exit)
            }
            Ok(SubmittedOrQueued::Queued { item, .. }) => {
                let exit = report(global, &session, &item, uuid_of(&key), slip).await?;
                guests.print(&session, None).await;
                Ok(exit)
            }
            Ok(_) => Err(Failure::new(Exit::Fault, "the node's response is unknown")),
            Err(error) if error.is_retryable() && !error.outcome_is_unknown() => {
                Err(Failure::from(error).with_advice(
                    "This attempt queued nothing. The node must be running, at feature level 3 or \
                     later; --node selects another node of your province.",
                ))
            }
            Err(error) => {
                let mut causes = error.detail().into_iter().flat_map(|it| &it.causes);
                let waiting = causes.find(|it| it.reason == "outbox.already_waiting");
                let other = waiting.and_then(|it| it.arguments.first().cloned());
                let mut failure = write::explain(error, &key);
                if let Some(other) = other {
                    failure.next = vec![format!("banyan outbox show {other}")];
                    failure = failure.with_advice("To correct that item, withdraw it first.");
                }
                Err(failure)
            }
        }
    }
}

/// A write that `--queue` stored. It is not registered, and may still be rejected.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    #[serde(flatten)]
    queued: Queued,
    #[serde(skip_serializing_if = "Option::is_none")]
    slip: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    slip_error: Option<String>,
}

async fn report(
    global: &Global,
    session: &Session,
    item: &v1::OutboxItem,
    key: String,
    slip: Option<NewFile>,
) -> Result<Exit, Failure> {
    let v1::OutboxItem { tracking, node, .. } = item;
    let state = record::outbox::state(item);
    let headline = match item.state() {
        v1::OutboxState::NeedsReview => "It is NOT registered: retry or withdraw it",
        _ => "It is NOT registered yet",
    };
    let mut text = format!(
        "Queued at {node}. {headline}.\n\
         tracking  {tracking}\nstate     {state}\nkey       {key}"
    );
    let mut shape = Shape {
        queued: Queued::of(item, key).map_err(|it| Failure::refused(&it))?,
        slip: None,
        slip_error: None,
    };
    if let Some(file) = slip {
        let slip = super::fetch(session, tracking, true).await;
        match slip.and_then(|it| file.publish(&it.slip_pdf)) {
            Ok(name) => {
                text += &format!("\nslip      {name}");
                shape.slip = Some(name);
            }
            // The item is stored, so a failure here must not hide its tracking number.
            Err(failure) => {
                let cause = failure.message;
                text += &format!("\nNo slip was written: {cause}. Use `banyan outbox slip`.");
                shape.slip_error = Some(cause);
            }
        }
    }
    if !item.candidates.is_empty() {
        text += "\n\nThis may be the same person as:\n";
        text += &record::list(&item.candidates);
    }
    global.output().answer(&shape, || text);
    Ok(Exit::Queued)
}
