//! `banyan document`: signed extracts, notices and confirmations.

pub(super) mod bars;
pub(super) mod verify;

use std::path::PathBuf;

use banyan_document::KINDS;
use banyan_document::words::Language::English;
use banyan_document::words::Mark;
use banyan_wire::v1::{self, command::Kind};
use clap::builder::PossibleValuesParser;
use clap::{Args, Subcommand};
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input;
use crate::shell::new_file::NewFile;
use crate::shell::output::{card_table, put, text_of};
use crate::shell::session::{Session, Usual};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Issue a signed document as a PDF
    Issue(Issue),
    /// Check a document's QR code, offline or against the registry
    Verify(verify::Verify),
    /// Print the public keys that verify documents, as a JSON Web Key Set
    Keys,
    /// Bar a parent from a child's documents in the portal
    Bar(bars::Bar),
    /// Lift a parent's bar
    LiftBar(bars::Bar),
    /// List the bars on a child's documents
    Bars(bars::Bars),
}

#[derive(Debug, Args)]
pub(crate) struct Issue {
    /// The kind of document
    #[arg(value_parser = PossibleValuesParser::new(KINDS.iter().map(|it| it.name)))]
    kind: String,
    /// The person's PIN or record number, or - to read it from standard input
    pin: String,
    /// Write the PDF to this new file
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    /// Purpose of the read, stored in the access record
    #[arg(long, value_name = "TEXT", default_value = "")]
    purpose: String,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    match command {
        Command::Issue(arguments) => issue(global, arguments).await,
        Command::Verify(arguments) => verify::run(global, arguments).await,
        Command::Bar(bar) => bars::send(global, bar, Kind::BarParent).await,
        Command::LiftBar(bar) => bars::send(global, bar, Kind::LiftParentBar).await,
        Command::Bars(arguments) => bars::list(global, arguments).await,
        Command::Keys => {
            let Session { client, node, .. } = Session::open(global, Usual::Nobody)?;
            let keys = client.get_document_keys(node.as_deref(), v1::GetDocumentKeysRequest {});
            put(&keys.await?.answer.key_set);
            Ok(Exit::Done)
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Issued<'a> {
    file: &'a str,
    document: &'a v1::IssuedDocument,
    code: String,
    /// The entry that would settle each fact that the document omits or marks.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    advice: Vec<String>,
}

async fn issue(
    global: &Global,
    Issue {
        kind,
        pin,
        out,
        purpose,
    }: Issue,
) -> Result<Exit, Failure> {
    let request = v1::IssueDocumentRequest {
        kind,
        pin: input::whose(&pin)?,
        purpose,
    };
    // Created first, so that a wrong path leaves no issued document in the citizen's log.
    let file = NewFile::create(&out)?;
    let Session { client, node, .. } = Session::open(global, Usual::Nobody)?;
    let issued = client
        .issue_document(node.as_deref(), request)
        .await?
        .answer;
    let name = file.publish(&issued.pdf)?;
    let document = issued.document.unwrap_or_default();
    let shape = Issued {
        file: &name,
        document: &document,
        code: issued.code,
        advice: Mark::all(&document.facts).iter().map(advice).collect(),
    };
    global.output().answer(&shape, || {
        let mut lines = vec![specimen(&document) + &describe(&document)];
        lines.extend(shape.advice.iter().cloned());
        lines.push(format!("Wrote {name}."));
        lines.join("\n")
    });
    Ok(Exit::Done)
}

fn advice(mark: &Mark) -> String {
    let commands = match mark.fact.as_str() {
        _ if mark.is_doubted => "`banyan person get`",
        "father" | "mother" => "`banyan parentage register` or `banyan person correct --confirm`",
        "spouse" | "marital_status" => {
            "`banyan marriage register` or `banyan person correct --confirm`"
        }
        _ => "`banyan person correct --confirm`",
    };
    format!("{} See {commands}.", English.advice(mark))
}

/// A line of warning for a specimen, and otherwise nothing.
fn specimen(document: &v1::IssuedDocument) -> String {
    let warning = || format!("SPECIMEN. {}\n", English.label("specimen.help"));
    document.specimen.then(warning).unwrap_or_default()
}

fn describe(document: &v1::IssuedDocument) -> String {
    let mut table = card_table();
    for (label, value) in English.rows(document) {
        table.add_row([label, &value]);
    }
    if let Some(members) = English.members(&document.facts) {
        table.add_row([members.title, &members.heads[1..].join(" · ")]);
        for [number, details @ ..] in members.rows {
            let known = details.into_iter().filter(|it| !it.is_empty());
            table.add_row([number, Vec::from_iter(known).join(" · ")]);
        }
    }
    format!("{}\n{}", English.label(&document.kind), text_of(&table))
}
