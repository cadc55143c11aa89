//! `banyan outbox`: the commands that a node queued while it was cut off.

pub(crate) mod files;
pub(crate) mod nodes;
pub(crate) mod queue;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use banyan_domain::Reason;
use banyan_domain::outbox::Tracking;
use banyan_wire::errors::Code;
use banyan_wire::json::outbox::{OutboxItem, OutboxPage};
use banyan_wire::v1::{self, ErrorDetail, OutboxReason, OutboxState};
use clap::{Args, Subcommand, ValueEnum};
use schemars::JsonSchema;
use serde::Serialize;

use crate::person::record::outbox as text;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::moment;
use crate::shell::new_file::NewFile;
use crate::shell::session::{Session, Usual};
use crate::units::names::Named;

const REQUESTED: &str = "Not withdrawn yet. The item was exported, so it takes effect if that file \
    reaches the centre before this request";

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// List the items in the outbox of your home node, or of --node
    List {
        /// States to list, separated by commas
        #[arg(
            long,
            value_enum,
            value_delimiter = ',',
            default_value = "waiting,needs-review"
        )]
        state: Vec<State>,
    },
    /// Show a queued item and its outcome
    Show(Which),
    /// Write an item's signed slip as a PDF
    Slip {
        #[command(flatten)]
        which: Which,
        /// Write the PDF to this new file
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Queue an item that needs review again, in your name
    Retry(Retry),
    /// Withdraw an item that has not taken effect
    Withdraw(Withdraw),
    /// Show how many items are open on each node, and for a silent node since when that is unknown
    Status,
    /// Write a node's open items to a signed file that only the voters can read
    Export(files::Export),
    /// Decide the items of exported files at the centre; safe to repeat
    Import(files::Import),
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum State {
    Waiting = OutboxState::Waiting as isize,
    NeedsReview = OutboxState::NeedsReview as isize,
    Accepted = OutboxState::Accepted as isize,
    Withdrawn = OutboxState::Withdrawn as isize,
}

#[derive(Debug, Args)]
pub(crate) struct Which {
    /// Tracking number, as on the slip
    #[arg(value_parser = tracking)]
    tracking: String,
}

#[derive(Debug, Args)]
pub(crate) struct Retry {
    /// Tracking number, as on the slip
    #[arg(value_parser = tracking, required_unless_present = "all")]
    tracking: Option<String>,
    /// Retry every item that needs review only because its key expired or your certificate was replaced
    #[arg(long, conflicts_with_all = ["tracking", "not_duplicate"])]
    all: bool,
    /// With --all, retry the items that a restore or recovery discarded instead
    #[arg(long, requires = "all", conflicts_with = "tracking")]
    undone: bool,
    /// Confirm that the child is none of the persons that `outbox show` lists
    #[arg(long)]
    not_duplicate: bool,
    /// List what would be retried
    #[arg(long)]
    dry_run: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Withdraw {
    #[command(flatten)]
    which: Which,
    /// Why it is withdrawn
    #[arg(long, value_name = "WORDS")]
    reason: String,
    /// Show what would be withdrawn
    #[arg(long)]
    dry_run: bool,
}

fn tracking(typed: &str) -> Result<String, String> {
    let number = Tracking::parse(typed).map_err(|fault| fault.to_string())?;
    Ok(number.to_string())
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Shown {
    item: OutboxItem,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Printed<'a> {
    file: &'a str,
    tracking: &'a str,
    code: String,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Retried<'a> {
    dry_run: bool,
    items: Vec<OutboxItem>,
    /// The reason for each refused tracking number.
    failed: &'a BTreeMap<String, String>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Withdrawn {
    dry_run: bool,
    item: OutboxItem,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let usual = match command {
        Command::Slip { .. } | Command::Retry(_) | Command::Withdraw(_) => Usual::Nobody,
        _ => Usual::Operator,
    };
    let session = &open(global, usual)?;
    match command {
        Command::List { state } => {
            let page = read_all(session, &state, true).await?;
            global
                .output()
                .answer(&OutboxPage::of(&page), || overview(&page));
        }
        Command::Show(which) => {
            let item = get(session, &which.tracking).await?;
            let units = Named::of_command(session, item.command.clone()).await;
            let shape = Shown {
                item: OutboxItem::of(&item),
            };
            global.output().answer(&shape, || text::card(&item, &units));
        }
        Command::Slip { which, out } => slip(global, session, &which.tracking, &out).await?,
        Command::Retry(it) => return it.run(global, session).await,
        Command::Withdraw(it) => return it.run(global, session).await,
        Command::Status => return nodes::status(global, session).await,
        Command::Export(it) => it.run(global, session).await?,
        Command::Import(it) => return it.run(global, session).await,
    }
    Ok(Exit::Done)
}

/// A session whose calls all go to the node that holds the outbox.
fn open(global: &Global, usual: Usual) -> Result<Session, Failure> {
    let mut session = Session::open(global, usual)?;
    session
        .node
        .get_or_insert_with(|| session.client.outbox_node().to_owned());
    Ok(session)
}

async fn read_all(
    session: &Session,
    states: &[State],
    all_nodes: bool,
) -> Result<v1::ListOutboxResponse, Failure> {
    let mut all = v1::ListOutboxResponse::default();
    loop {
        let request = v1::ListOutboxRequest {
            states: states.iter().map(|it| *it as i32).collect(),
            limit: 1_000,
            after: all.next,
            all_nodes: all_nodes && all.next == 0,
        };
        let call = session.client.list_outbox(session.node.as_deref(), request);
        let page = call.await?.answer;
        all.items.extend(page.items);
        all.nodes.extend(page.nodes);
        (all.next, all.status) = (page.next, page.status);
        if all.next == 0 {
            return Ok(all);
        }
    }
}

fn overview(page: &v1::ListOutboxResponse) -> String {
    let status = page.status.clone().unwrap_or_default();
    let link = if status.cut_off {
        "cut off"
    } else {
        "connected"
    };
    let mut summary = format!(
        "{} is {link}: {} waiting, {} to review.",
        status.node, status.waiting, status.needs_review
    );
    if status.oldest_waiting_ms != 0 {
        let oldest = moment::local(status.oldest_waiting_ms);
        summary += &format!(" The oldest has waited since {oldest}.");
        if !status.cut_off {
            summary += " If items stay, an operator finds the cause with `banyan job list`.";
        }
    }
    let own = match page.items.is_empty() {
        true => summary + " Each node has its own outbox; select another with --node.",
        false => format!("{}\n\n{summary}", text::list(&page.items)),
    };
    own + &nodes::others(&page.nodes, &status.node)
}

async fn fetch(
    session: &Session,
    tracking: &str,
    slip: bool,
) -> Result<v1::GetOutboxItemResponse, Failure> {
    let tracking = tracking.to_owned();
    let request = v1::GetOutboxItemRequest { tracking, slip };
    let call = session
        .client
        .get_outbox_item(session.node.as_deref(), request);
    Ok(call.await?.answer)
}

async fn get(session: &Session, tracking: &str) -> Result<v1::OutboxItem, Failure> {
    Ok(fetch(session, tracking, false)
        .await?
        .item
        .unwrap_or_default())
}

async fn slip(
    global: &Global,
    session: &Session,
    tracking: &str,
    out: &Path,
) -> Result<(), Failure> {
    let file = NewFile::create(out)?;
    let slip = fetch(session, tracking, true).await?;
    let name = file.publish(&slip.slip_pdf)?;
    let shape = Printed {
        file: &name,
        tracking,
        code: slip.slip_code,
    };
    global.output().answer(&shape, || format!("Wrote {name}."));
    Ok(())
}

fn wrong_state(item: &v1::OutboxItem, rule: &str) -> Failure {
    let message = format!("{rule} ({})", text::state(item));
    Failure::refused(&ErrorDetail::new(Code::OutboxItemState, message))
}

impl Retry {
    async fn run(&self, global: &Global, session: &Session) -> Result<Exit, Failure> {
        let (mut items, mut failed) = (Vec::new(), BTreeMap::new());
        let mut undone = 0;
        if let Some(tracking) = &self.tracking {
            items.push(self.one(session, &get(session, tracking).await?).await?);
        } else {
            let reason = match self.undone {
                true => OutboxReason::Undone,
                false => OutboxReason::KeyExpired,
            };
            let open = read_all(session, &[State::NeedsReview], false).await?.items;
            undone = open
                .iter()
                .filter(|it| it.reason() == OutboxReason::Undone)
                .count();
            // An officer whose certificate was renewed meanwhile vouches for their own items.
            let is_held =
                |it: &v1::OutboxItem| !self.undone && it.reason() == OutboxReason::OfficerSuspended;
            let mut caller = None;
            if open.iter().any(is_held) {
                let asked = session
                    .client
                    .who_am_i(session.node.as_deref(), Default::default());
                caller = Some(asked.await?.answer.principal);
            }
            let is_own = |it: &v1::OutboxItem| is_held(it) && Some(&it.officer) == caller.as_ref();
            for item in open.iter().filter(|it| it.reason() == reason || is_own(it)) {
                match self.one(session, item).await {
                    Ok(item) => items.push(item),
                    // Each remaining item would wait for the timeout too.
                    Err(failure) if failure.exit == Exit::Unavailable => {
                        let done = items.len();
                        let advice = format!("Retried {done}. Run it again for the rest.");
                        return Err(failure.with_advice(advice));
                    }
                    Err(failure) => drop(failed.insert(item.tracking.clone(), failure.message)),
                }
            }
        }
        let shapes = Vec::from_iter(items.iter().map(OutboxItem::of));
        let shape = Retried {
            dry_run: self.dry_run,
            items: shapes,
            failed: &failed,
        };
        global.output().answer(&shape, || {
            let verb = if self.dry_run {
                "Would queue"
            } else {
                "Queued"
            };
            let mut lines = vec![format!("{verb} {} again.", items.len())];
            lines.extend((!items.is_empty()).then(|| text::list(&items)));
            lines.extend(failed.iter().map(|(it, why)| format!("{it} failed: {why}")));
            if undone > 0 && !self.undone {
                lines.push(format!(
                    "A restore discarded {undone} more. Add --undone to retry those."
                ));
            }
            if items.iter().any(|it| !it.discarded_pins.is_empty()) {
                lines.push("Children get new PINs. `outbox show` lists the discarded ones.".into());
            }
            lines.join("\n")
        });
        Ok(if failed.is_empty() {
            Exit::Done
        } else {
            Exit::Partial
        })
    }

    async fn one(
        &self,
        session: &Session,
        item: &v1::OutboxItem,
    ) -> Result<v1::OutboxItem, Failure> {
        if item.state() != OutboxState::NeedsReview {
            return Err(wrong_state(
                item,
                "only an item that needs review can be retried",
            ));
        }
        if item.reason() == OutboxReason::ProbableDuplicate && !self.not_duplicate {
            return Err(wrong_state(
                item,
                "retrying this item requires --not-duplicate",
            ));
        }
        if self.dry_run {
            return Ok(item.clone());
        }
        // With the attempt, a request that is sent twice retries once.
        let request = v1::RetryOutboxItemRequest {
            tracking: item.tracking.clone(),
            attempt: item.attempt,
            not_duplicate: self.not_duplicate,
        };
        let call = session
            .client
            .retry_outbox_item(session.node.as_deref(), request);
        Ok(call.await?.answer.item.unwrap_or_default())
    }
}

impl Withdraw {
    async fn run(self, global: &Global, session: &Session) -> Result<Exit, Failure> {
        let (tracking, reason) = (self.which.tracking, self.reason);
        Reason::new(&reason).map_err(|fault| Failure::usage(format!("--reason {fault}")))?;
        let item = if self.dry_run {
            let item = get(session, &tracking).await?;
            if item.maybe_sent || item.state() == OutboxState::Accepted {
                return Err(wrong_state(&item, "the item cannot be withdrawn"));
            }
            item
        } else {
            let request = v1::WithdrawOutboxItemRequest { tracking, reason };
            let call = session
                .client
                .withdraw_outbox_item(session.node.as_deref(), request);
            call.await?.answer.item.unwrap_or_default()
        };
        let shape = Withdrawn {
            dry_run: self.dry_run,
            item: OutboxItem::of(&item),
        };
        let (verb, exit) = match item.state() {
            _ if self.dry_run && item.exported => ("Would ask the centre to withdraw", Exit::Done),
            _ if self.dry_run => ("Would withdraw", Exit::Done),
            OutboxState::Withdrawn => ("Withdrew", Exit::Done),
            OutboxState::Waiting => (REQUESTED, Exit::Queued),
            _ => return Err(wrong_state(&item, "the centre did not withdraw the item")),
        };
        global
            .output()
            .answer(&shape, || format!("{verb}:\n{}", text::list(&[item])));
        Ok(exit)
    }
}
