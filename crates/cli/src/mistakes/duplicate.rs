//! `banyan duplicate`: two records of one person, which one officer reports and another one decides on.

pub(crate) mod results;
mod scan;

use std::io::BufRead;

use banyan_domain::values::FaultReason;
use banyan_domain::{FIELDS, PersonField};
use banyan_wire::v1::{self, DocumentKind, LegalBasis, command::Kind};
use clap::{Args, Subcommand};

use crate::person::record::label;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, PIN, pin_from, whose_from};
use crate::shell::paper::{BY_COURT, Form};
use crate::shell::write::Filing;

const NUMBERS: &str = "\
Identify a record without a PIN by R and its record number, for example R4711.
PINs given as `-` are read from standard input, one per line.";

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// List probable duplicates and explain their scores; changes nothing
    Scan(scan::Scan),
    /// Report two records as possible duplicates, for another officer to decide
    #[command(after_help = NUMBERS)]
    Report(Two),
    /// Merge the second record into the first; its PINs then resolve to the first
    ///
    /// Empty fields are filled from the second record, and the person keeps household and card.
    /// Use --dry-run to see the fields that differ, then choose with --take and --keep.
    #[command(after_help = NUMBERS)]
    Merge(Merge),
    /// Dismiss a duplicate report: the records belong to different persons
    #[command(after_help = NUMBERS)]
    Dismiss(Two),
    /// Undo a merge and restore both records
    #[command(after_help = NUMBERS)]
    Part(Decide),
}

#[derive(Debug, Args)]
pub(crate) struct Two {
    /// PIN of the record to keep; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// PIN of the other record; `-` reads it from the next line
    #[arg(value_name = "OTHER")]
    other: String,
    /// Brief reason, stored in the record's history
    #[arg(long, value_name = "WORDS")]
    reason: String,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Debug, Args)]
pub(crate) struct Decide {
    /// The decision is from a court instead of the registry's agency
    #[arg(long)]
    by_court: bool,
    #[command(flatten)]
    two: Two,
}

#[derive(Debug, Args)]
pub(crate) struct Merge {
    /// Version you last read of the record to keep; the command is rejected if it has changed since
    #[arg(long, value_name = "NUMBER")]
    expected_version: u32,
    /// Version you last read of the other record
    #[arg(long, value_name = "NUMBER")]
    other_version: u32,
    /// Take this field from the other record where the two differ, for example permanent_residence
    #[arg(long, value_name = "FIELD", value_delimiter = ',', value_parser = field)]
    take: Vec<String>,
    /// Leave this field as it is, even if it is empty
    #[arg(long, value_name = "FIELD", value_delimiter = ',', value_parser = field)]
    keep: Vec<String>,
    #[command(flatten)]
    decide: Decide,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let form = (LegalBasis::Correction, DocumentKind::UpdateForm);
    match command {
        Command::Scan(arguments) => scan::run(global, &arguments).await,
        Command::Report(two) => two.send(global, form, [0; 2], Kind::ReportDuplicate).await,
        Command::Dismiss(two) => two.send(global, form, [0; 2], Kind::DismissDuplicate).await,
        Command::Part(part) => {
            let paper = part.paper();
            part.two
                .send(global, paper, [0; 2], Kind::PartRecords)
                .await
        }
        Command::Merge(merge) => {
            let versions = [merge.expected_version, merge.other_version];
            let paper = merge.decide.paper();
            let two = &merge.decide.two;
            let (take, keep) = (merge.take, merge.keep);
            let kind = |records: Box<v1::Duplicate>| match take.is_empty() && keep.is_empty() {
                true => Kind::MergeRecords(records),
                false => Kind::MergeWithChoices(Box::new(v1::MergeWithChoices {
                    records: Some(*records),
                    take,
                    keep,
                })),
            };
            two.send(global, paper, versions, kind).await
        }
    }
}

pub(crate) fn field(name: &str) -> Result<String, FaultReason> {
    // `person get` shows some fields under other words.
    let shown = name.replace(['-', '_'], " ");
    let known = FIELDS.iter().find(|it| label(it.name) == shown);
    let name = known.map_or(name, |it| it.name).replace('-', "_");
    PersonField::parse(&name).map(|field| field.info().name.to_owned())
}

impl Decide {
    const fn paper(&self) -> Form {
        if self.by_court {
            BY_COURT
        } else {
            (LegalBasis::Correction, DocumentKind::AuthorityDecision)
        }
    }
}

impl Two {
    async fn send(
        &self,
        global: &Global,
        paper: Form,
        [expected_version, other_version]: [u32; 2],
        kind: impl FnOnce(Box<v1::Duplicate>) -> Kind,
    ) -> Result<Exit, Failure> {
        let [pin, other] = self.records(std::io::stdin().lock())?;
        let two = kind(Box::new(v1::Duplicate {
            pin,
            other_pin: other,
            expected_version,
            other_version,
            reason: self.reason.clone(),
        }));
        let faults = Faults::default();
        let sent = self.filing.send(global, paper, two, faults).await;
        sent.map_err(|failure| match failure.name.as_deref() {
            Some("NOT_LINKED") => failure.with_advice(
                "A merge or dismissal needs an open `banyan duplicate report`, and only merged records can be parted, with the kept one first.",
            ),
            _ => failure,
        })
    }

    fn records(&self, mut input: impl BufRead) -> Result<[String; 2], Failure> {
        let pin = pin_from(&self.pin, PIN, &mut input)?;
        Ok([pin, whose_from(&self.other, "other", &mut input)?])
    }
}
