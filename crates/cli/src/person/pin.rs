//! `banyan pin`: what the digits of a number say, and giving one to whoever has none, or needs another one.

pub(crate) mod campaign;

use banyan_domain::{PersonRef, Pin, Sex};
use banyan_wire::v1::{self, command::Kind};
use clap::{Args, Subcommand};
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::decision::Decision;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, PIN, pin, wrong_pin};
use crate::shell::paper::{COLLECTION, Paper, civil};
use crate::shell::write::{self, Filing};
use campaign::Campaign;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Decode the digits of a PIN
    Explain(Explain),
    /// Assign a PIN to a person registered without one
    Allot(Allot),
    /// Assign PINs to all eligible persons registered without one; run again to resume
    Campaign(Campaign),
    /// Replace a PIN that no longer matches the record; `banyan person scan --due` lists these
    Reestablish(Decision),
}

#[derive(Debug, Args)]
pub(crate) struct Allot {
    /// Record ID returned at registration, for example R4711
    #[arg(value_name = "RECORD")]
    record: String,
    /// Enter the PIN that the citizen already holds instead of a new one; `-` reads it from
    /// standard input
    #[arg(long, value_name = "PIN")]
    pin: Option<String>,
    /// Assign a new PIN although the person may already be registered: you have checked that the
    /// namesakes are other persons
    #[arg(long, conflicts_with = "pin")]
    distinct: bool,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Debug, Args)]
pub(crate) struct Explain {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    place_code: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    province: Option<&'static str>,
    abroad: bool,
    sex: &'static str,
    birth_year: u16,
    serial: String,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    match command {
        Command::Explain(explain) => self::explain(global, &explain),
        Command::Allot(allot) => self::allot(global, &allot).await,
        Command::Campaign(campaign) => campaign::run(global, &campaign).await,
        Command::Reestablish(reestablish) => self::reestablish(global, &reestablish).await,
    }
}

async fn allot(global: &Global, allot: &Allot) -> Result<Exit, Failure> {
    let Ok(PersonRef::Record(person)) = PersonRef::parse(allot.record.trim()) else {
        let rule = "must be R and the number of a record, for instance R4711";
        return Err(wrong_pin("record", rule));
    };
    let mut faults = Faults::default();
    let issued = allot.pin.as_deref().map(pin).transpose()?;
    let asked = v1::AllotPin {
        person_id: person.get(),
        pin: issued.unwrap_or_default(),
        distinct: allot.distinct,
    };
    let command = allotment(&allot.filing.paper, asked, &mut faults);
    write::check(&command, faults.0)?;
    write::submit(global, &allot.filing.write, command).await
}

/// A number for whoever has that record.
fn allotment(paper: &Paper, asked: v1::AllotPin, faults: &mut Faults) -> v1::Command {
    paper.carries(COLLECTION, Kind::AllotPin(Box::new(asked)), faults)
}

async fn reestablish(global: &Global, reestablish: &Decision) -> Result<Exit, Failure> {
    let decision = Kind::ReestablishPin(Box::new(v1::ReestablishPin {
        pin: pin(&reestablish.pin)?,
        expected_version: reestablish.expected_version,
        reason: reestablish.reason.clone(),
    }));
    let faults = Faults::default();
    let paper = civil(v1::DocumentKind::AuthorityDecision);
    reestablish
        .filing
        .send(global, paper, decision, faults)
        .await
}

fn explain(global: &Global, explain: &Explain) -> Result<Exit, Failure> {
    let number =
        Pin::parse(&pin(&explain.pin)?).map_err(|fault| wrong_pin(PIN, &fault.to_string()))?;
    let said = number.explain();
    let sex = match said.sex {
        Sex::Male => "male",
        Sex::Female => "female",
        // No number says that.
        Sex::Unknown => "unknown",
    };
    let shape = Shape {
        place_code: format!("{:03}", said.place_code),
        province: said.province,
        abroad: said.abroad,
        sex,
        birth_year: said.birth_year,
        serial: format!("{:06}", said.serial),
    };
    global.output().answer(&shape, || {
        let place = match (said.province, said.abroad) {
            (Some(province), _) => format!("{:03} {province}", said.place_code),
            (None, true) => format!("{:03} (birth registered abroad)", said.place_code),
            (None, false) => format!("{:03} (no province has this code)", said.place_code),
        };
        format!(
            "birth registered in  {place}\nsex                  {sex}\nborn in              {}\n\
             serial               {:06} (random; the number has no check digit)",
            said.birth_year, said.serial
        )
    });
    Ok(Exit::Done)
}
