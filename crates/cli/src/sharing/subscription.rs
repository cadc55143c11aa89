//! `banyan subscription`: an organisation's webhooks.

use banyan_client::CallError;
use banyan_wire::v1::{self, ChangeSubscriptionRequest as Request, SubscriptionAction as Action};
use clap::{Args, Subcommand};

use super::events::Selection;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{card_table, note, text_of};
use crate::shell::session::{Session, Usual};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Send events to a URL, and print the signing secret
    Add {
        #[command(flatten)]
        target: Target,
        /// A destination on the operator's allow-list
        #[arg(long, value_name = "URL")]
        url: String,
        /// What happens to an event that is answered with 400, 413 or 422 [default: park]
        #[arg(long, value_parser = ["park", "skip", "retry"])]
        on_reject: Option<String>,
        #[command(flatten)]
        selection: Selection,
    },
    /// List subscriptions with their backlog and last error
    List,
    /// Change the URL, and keep the backlog and the secret
    Update {
        #[command(flatten)]
        target: Target,
        /// A destination on the operator's allow-list
        #[arg(long, value_name = "URL")]
        url: String,
    },
    /// Stop deliveries and keep the backlog
    Pause(Target),
    /// Continue deliveries, with you as the owner
    Resume(Target),
    /// Replace the signing secret; the old one also signs for 24 hours
    Rotate {
        #[command(flatten)]
        target: Target,
        /// Stop signing with the old secret now
        #[arg(long)]
        revoke_old_secret: bool,
    },
    /// Send parked events again
    Retry {
        #[command(flatten)]
        target: Target,
        /// Only the event with this sequence
        sequence: Option<u64>,
    },
    /// Give up a parked event, or the one that is failing
    Skip {
        #[command(flatten)]
        target: Target,
        /// The event's sequence, as `list` shows it
        sequence: u64,
    },
    /// Delete a subscription and its backlog
    Remove(Target),
}

#[derive(Debug, Args)]
pub(crate) struct Target {
    /// Name of the subscription; the centre gives ORGANISATION/ID
    id: String,
    /// Check the change without making it
    #[arg(long)]
    dry_run: bool,
}

impl Target {
    fn request(&self, action: Action) -> Request {
        let (organisation, id) = self.id.split_once('/').unwrap_or(("", &self.id));
        Request {
            action: action.into(),
            id: id.into(),
            organisation: organisation.into(),
            dry_run: self.dry_run,
            ..Default::default()
        }
    }
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Nobody)?;
    let list = || {
        session
            .client
            .list_subscriptions(session.node.as_deref(), v1::ListSubscriptionsRequest {})
    };
    let request = match command {
        Command::List => {
            let all = list().await?.answer;
            global.output().answer(&all, || listing(&all.subscriptions));
            return Ok(Exit::Done);
        }
        Command::Add {
            target,
            url,
            on_reject,
            selection:
                Selection {
                    purpose,
                    kinds,
                    area,
                    from,
                },
        } => {
            let webhook = v1::Webhook {
                url,
                purpose,
                kinds,
                on_reject: on_reject.unwrap_or_default(),
                area: area.unwrap_or_default(),
                ..Default::default()
            };
            Request {
                webhook: Some(webhook),
                cursor: from,
                ..target.request(Action::Add)
            }
        }
        Command::Rotate {
            target,
            revoke_old_secret,
        } => {
            let (request, all) = (
                target.request(Action::Rotate),
                list().await?.answer.subscriptions,
            );
            let current = all
                .iter()
                .find(|it| it.id == request.id)
                .map_or(0, |it| it.secret_version);
            Request {
                secret_version: current.saturating_add(1),
                revoke_old_secret,
                ..request
            }
        }
        Command::Retry { target, sequence } => Request {
            sequence: sequence.unwrap_or(0),
            ..target.request(Action::Retry)
        },
        Command::Skip { target, sequence } => Request {
            sequence,
            ..target.request(Action::Skip)
        },
        Command::Update { target, url } => Request {
            webhook: Some(v1::Webhook {
                url,
                ..Default::default()
            }),
            ..target.request(Action::Update)
        },
        Command::Pause(target) => target.request(Action::Pause),
        Command::Resume(target) => target.request(Action::Resume),
        Command::Remove(target) => target.request(Action::Remove),
    };
    let dry_run = request.dry_run;
    let response = match session
        .client
        .change_subscription(session.node.as_deref(), request)
        .await
    {
        Err(error @ CallError::Unavailable { .. }) if !dry_run => {
            let advice = "The change may have been made. It is safe to repeat.";
            return Err(Failure::because(Exit::OutcomeUnknown, &error)
                .with_advice(advice)
                .with_next("banyan subscription list"));
        }
        response => response?.answer,
    };
    if let Some(it) = response.removed.as_ref().filter(|it| it.backlog > 0) {
        let mut text = format!("removing drops a backlog of {} events", it.backlog);
        if !it.cursor.is_empty() {
            text += &format!("; `--from {}` reads the backlog again", it.cursor);
        }
        note(&text);
    }
    global.output().answer(&response, || {
        match (&response.subscription, dry_run, response.changed) {
            (_, true, true) => "Dry run: the change would be accepted.".into(),
            (_, true, false) => "Dry run: nothing would change.".into(),
            (None, _, true) => "Removed.".into(),
            (None, _, false) => "There is no such subscription.".into(),
            _ if response.secret.is_empty() => listing(response.subscription.as_slice()),
            _ => format!(
                "{}\nSigning secret: {}",
                listing(response.subscription.as_slice()),
                response.secret
            ),
        }
    });
    Ok(Exit::Done)
}

fn listing(subscriptions: &[v1::Subscription]) -> String {
    let mut rows = card_table();
    rows.set_header(["subscription", "events", "state", "backlog"]);
    for it in subscriptions {
        let webhook = it.webhook.clone().unwrap_or_default();
        let source = format!(
            "{} {}",
            webhook.osia_topic().trim_end_matches(':'),
            webhook.area
        );
        let mut state = format!("{}\n{}", it.state, it.last_error)
            .trim_end()
            .to_owned();
        if it.failing != 0 {
            state += &format!("\nat event {}", it.failing);
        }
        if !it.parked.is_empty() {
            state += &format!("\nparked: {:?}", it.parked);
        }
        if it.resume_by_ms != 0 {
            state += &format!(
                "\nresume by {}",
                crate::shell::moment::local(it.resume_by_ms)
            );
        }
        rows.add_row([
            format!("{}/{}\n{}", it.organisation, it.id, it.owner),
            format!("{source}\n{}", webhook.url),
            state,
            format!("{} ({} s)\n{}", it.backlog, it.backlog_seconds, it.cursor),
        ]);
    }
    text_of(&rows)
}
