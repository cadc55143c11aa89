//! `banyan correction`: citizens' requests to correct their record.

use banyan_wire::json::directory::CorrectionPage;
use banyan_wire::v1::{self, DocumentKind, LegalBasis, command::Kind};
use clap::{Args, Subcommand};

use crate::shell::as_of;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, pin};
use crate::shell::output::{card_table, text_of};
use crate::shell::read::Read;
use crate::shell::session::{Session, Usual};
use crate::shell::write::Filing;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Ask the person's office to correct the record; up to 5 requests can be open
    Request(Message),
    /// List the open requests in your area, or one person's requests
    List {
        /// Only this person, including resolved requests
        #[arg(value_name = "PIN")]
        person: Option<String>,
        #[command(flatten)]
        read: Read,
    },
    /// Close a request after correcting the record with `person correct`
    Uphold(Reply),
    /// Close a request without a correction
    Decline(Reply),
}

#[derive(Debug, Args)]
pub(crate) struct Message {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// The request, or the reply that the citizen sees
    #[arg(long, value_name = "WORDS")]
    text: String,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Debug, Args)]
pub(crate) struct Reply {
    /// The request's number, as `correction list` shows it
    #[arg(long, value_name = "NUMBER")]
    number: u32,
    #[command(flatten)]
    message: Message,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let (message, decision) = match command {
        Command::List { person, read } => return list(global, person, read).await,
        Command::Request(message) => (message, None),
        Command::Uphold(reply) => (reply.message, Some((reply.number, true))),
        Command::Decline(reply) => (reply.message, Some((reply.number, false))),
    };
    let (pin, text) = (pin(&message.pin)?, message.text);
    let kind = match decision {
        None => Kind::RequestCorrection(Box::new(v1::RequestCorrection { pin, text })),
        Some((number, upheld)) => Kind::ResolveCorrection(Box::new(v1::ResolveCorrection {
            pin,
            number,
            upheld,
            reply: text,
        })),
    };
    let form = (LegalBasis::Correction, DocumentKind::Other);
    message
        .filing
        .send(global, form, kind, Faults::default())
        .await
}

async fn list(global: &Global, person: Option<String>, read: Read) -> Result<Exit, Failure> {
    let mut request = v1::ListCorrectionsRequest {
        pin: person.as_deref().map(pin).transpose()?.unwrap_or_default(),
        consistency: Some(read.consistency()?),
        purpose: read.here.purpose,
        ..Default::default()
    };
    let session = Session::open(global, Usual::Nobody)?;
    let mut all = v1::ListCorrectionsResponse::default();
    loop {
        let page = session
            .client
            .list_corrections(session.node.as_deref(), request.clone())
            .await?
            .answer;
        all.corrections.extend(page.corrections);
        (all.as_of, request.cursor) = (all.as_of.or(page.as_of), page.cursor);
        if request.cursor == 0 {
            break;
        }
    }
    let freshness = as_of::sentence(all.as_of.as_ref());
    let shape = CorrectionPage::of(all);
    global.output().answer(&shape, || {
        let mut rows = card_table();
        rows.set_header(["PIN", "name", "number", "state", "request", "reply"]);
        for it in &shape.corrections {
            let (number, reply) = (it.number.to_string(), it.reply.as_deref().unwrap_or(""));
            rows.add_row([
                it.pin.as_str(),
                &it.name,
                &number,
                it.state,
                &it.text,
                reply,
            ]);
        }
        format!("{}\n{freshness}", text_of(&rows))
    });
    Ok(Exit::Done)
}
