//! Decisions that merge, split, rename and move administrative units.

use std::io::BufReader;
use std::path::PathBuf;

use banyan_client::{SubmitOptions, new_key};
use banyan_domain::IdempotencyKey;
use banyan_import::reforms;
use banyan_wire::command::fingerprint;
use banyan_wire::v1::{self, command::Kind};
use clap::Args;
use uuid::Uuid;

use crate::person::import::TableFlags;
use crate::shell::exit::Exit;
use crate::shell::failure::{Failure, chain};
use crate::shell::global::Global;
use crate::shell::input::Faults;
use crate::shell::output::note;
use crate::shell::paper::RESOLUTION;
use crate::shell::session::{Session, Usual};
use crate::shell::write::{self, Filing};

/// What every change of a unit says.
#[derive(Debug, Args)]
struct Decision {
    /// Effective date
    #[arg(long, value_name = "DATE")]
    since: String,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Debug, Args)]
pub(crate) struct Merge {
    /// Codes of the units to merge
    #[arg(value_name = "UNIT", required = true)]
    units: Vec<String>,
    /// Existing unit to merge into
    #[arg(
        long,
        value_name = "UNIT",
        conflicts_with = "new",
        required_unless_present = "new"
    )]
    into: Option<String>,
    /// Instead, merge into a new unit with this code, under the first unit's parent
    #[arg(long, value_name = "UNIT", requires = "name")]
    new: Option<String>,
    /// Name of the merged unit
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    #[command(flatten)]
    decision: Decision,
}

#[derive(Debug, Args)]
pub(crate) struct Split {
    /// Code of the unit to split; existing addresses remain in it until corrected
    #[arg(value_name = "UNIT")]
    unit: String,
    /// Code of the new unit
    #[arg(long, value_name = "UNIT")]
    new: String,
    /// Name of the new unit
    #[arg(long, value_name = "NAME")]
    name: String,
    #[command(flatten)]
    decision: Decision,
}

#[derive(Debug, Args)]
pub(crate) struct Rename {
    /// Code of the unit to rename
    #[arg(value_name = "UNIT")]
    unit: String,
    /// New name, for example `Phường Thành Vinh`
    #[arg(value_name = "NAME")]
    name: String,
    #[command(flatten)]
    decision: Decision,
}

#[derive(Debug, Args)]
pub(crate) struct Move {
    /// Code of the unit to move, with all its subunits
    #[arg(value_name = "UNIT")]
    unit: String,
    /// Code of the new parent unit
    #[arg(long, value_name = "UNIT")]
    to: String,
    #[command(flatten)]
    decision: Decision,
}

#[derive(Debug, Args)]
pub(crate) struct Country {
    /// Countries and their three-digit PIN prefixes, for example FR=150; effective immediately
    #[arg(value_name = "COUNTRY=DIGITS", required = true)]
    countries: Vec<String>,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Debug, Args)]
pub(crate) struct Withdraw {
    /// Number of the reform, as `unit reforms` shows it
    #[arg(value_name = "NUMBER")]
    number: u32,
    /// Brief reason, stored with the reform
    #[arg(long, value_name = "WORDS")]
    reason: String,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Debug, Args)]
pub(crate) struct File {
    /// A CSV or .xlsx file, or builtin:2025-07 for the national merger of July 2025
    ///
    /// The columns are reform, unit, name, above, heir_of and part_of. Each value of reform is one
    /// decision; decisions are applied in order. A unit without a name is abolished.
    #[arg(value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    table: TableFlags,
    #[command(flatten)]
    decision: Decision,
}

// What is not said stays as it was: nothing has to be looked up that another decision may change.

impl Merge {
    pub(super) async fn run(self, global: &Global) -> Result<Exit, Failure> {
        let mut heir_of = self.units;
        if let Some(into) = &self.into
            && !heir_of.contains(into)
        {
            heir_of.push(into.clone());
        }
        let change = v1::UnitChange {
            unit: self.into.or(self.new).unwrap_or_default(),
            name: self.name.unwrap_or_default(),
            heir_of,
            ..v1::UnitChange::default()
        };
        self.decision.send(global, change).await
    }
}

impl Split {
    pub(super) async fn run(self, global: &Global) -> Result<Exit, Failure> {
        let change = v1::UnitChange {
            unit: self.new,
            name: self.name,
            part_of: vec![self.unit],
            ..v1::UnitChange::default()
        };
        self.decision.send(global, change).await
    }
}

impl Rename {
    pub(super) async fn run(self, global: &Global) -> Result<Exit, Failure> {
        let change = v1::UnitChange {
            heir_of: vec![self.unit.clone()],
            unit: self.unit,
            name: self.name,
            ..v1::UnitChange::default()
        };
        self.decision.send(global, change).await
    }
}

impl Move {
    pub(super) async fn run(self, global: &Global) -> Result<Exit, Failure> {
        let change = v1::UnitChange {
            heir_of: vec![self.unit.clone()],
            unit: self.unit,
            above: self.to,
            ..v1::UnitChange::default()
        };
        self.decision.send(global, change).await
    }
}

impl Country {
    pub(super) async fn run(self, global: &Global) -> Result<Exit, Failure> {
        let numbered = self.countries.iter().map(|words| {
            let (country, number) = words.split_once('=').unwrap_or((words, ""));
            v1::CountryChange {
                country: country.to_owned(),
                number: number.to_owned(),
            }
        });
        let changes = v1::ReformUnits {
            countries: numbered.collect(),
            since: self.filing.write.day(),
            ..v1::ReformUnits::default()
        };
        let kind = Kind::ReformUnits(Box::new(changes));
        self.filing
            .send(global, RESOLUTION, kind, Faults::default())
            .await
    }
}

impl Withdraw {
    pub(super) async fn run(self, global: &Global) -> Result<Exit, Failure> {
        let Self {
            number,
            reason,
            filing,
        } = self;
        let kind = Kind::WithdrawReform(Box::new(v1::WithdrawReform { number, reason }));
        filing
            .send(global, RESOLUTION, kind, Faults::default())
            .await
    }
}

impl Decision {
    async fn send(&self, global: &Global, change: v1::UnitChange) -> Result<Exit, Failure> {
        let changes = v1::ReformUnits {
            units: vec![change],
            ..v1::ReformUnits::default()
        };
        let mut faults = Faults::default();
        let since = faults.date("--since", &self.since);
        let kind = Kind::ReformUnits(Box::new(v1::ReformUnits { since, ..changes }));
        self.filing.send(global, RESOLUTION, kind, faults).await
    }
}

impl File {
    /// Sends one decision after the other. Each has a key that follows from the first one and from what it says: the same file with the same key goes on where it
    /// stopped, also when what was refused has been put right.
    pub(super) async fn run(self, global: &Global) -> Result<Exit, Failure> {
        let changes = self.read()?;
        let mut faults = Faults::default();
        let since = faults.date("--since", &self.decision.since);
        let mut commands = Vec::with_capacity(changes.len());
        for changes in changes {
            let kind = Kind::ReformUnits(Box::new(v1::ReformUnits { since, ..changes }));
            let paper = &self.decision.filing.paper;
            commands.push(paper.carries(RESOLUTION, kind, &mut faults));
        }
        for command in &commands {
            write::check(command, std::mem::take(&mut faults.0))?;
        }
        let session = Session::open(global, Usual::Nobody)?;
        let first = self.decision.filing.write.key.unwrap_or_else(new_key);
        let options = SubmitOptions {
            dry_run: self.decision.filing.write.dry_run,
            first: session.node.clone(),
            deadline: None,
        };
        let all = commands.len();
        for (at, command) in commands.into_iter().enumerate() {
            let key = key_of(&first, &command);
            let again = || {
                let key = Uuid::from_bytes(*first.as_bytes());
                format!("banyan unit reform --key {key} ...   # the rest as before")
            };
            let sent = session.client.submit_with(key, command, &options).await;
            let sent = sent.map_err(|error| Failure::from(error).with_next(again()))?;
            write::report(
                global,
                &session,
                &self.decision.filing.write,
                &key,
                &sent.outcome,
            )
            .await
            .map_err(|failure| failure.with_next(again()))?;
            note(&format!("{} of {all} decisions", at + 1));
            if options.dry_run && all > 1 {
                // The others are judged on what the first one makes of the units.
                note("The remaining reforms depend on it and can be validated once it is entered.");
                break;
            }
        }
        Ok(Exit::Done)
    }

    fn read(&self) -> Result<Vec<v1::ReformUnits>, Failure> {
        let options = self.table.options();
        let read = if self.file.as_os_str() == "builtin:2025-07" {
            reforms::read(reforms::JULY_2025, &options)
        } else {
            let file = std::fs::File::open(&self.file).map_err(reforms::ReadFault::from);
            file.and_then(|file| reforms::read(BufReader::new(file), &options))
        };
        read.map_err(|error| match error {
            reforms::ReadFault::Rows(found) => {
                let mut faults = Faults::default();
                for (line, fault) in found {
                    let field = format!("line {line}, {}", fault.column);
                    faults.add(&field, fault.reason.to_string());
                }
                Failure::invalid("the file has invalid rows", faults.0)
            }
            _ => Failure::usage(format!("{}: {}", self.file.display(), chain(&error))),
        })
    }
}

/// The key of one decision of a file: of the same moment as the first one, and random to everybody who does not know that.
fn key_of(first: &IdempotencyKey, command: &v1::Command) -> IdempotencyKey {
    let mut hasher = blake3::Hasher::new();
    hasher.update(first.as_bytes());
    hasher.update(fingerprint(command).as_bytes());
    let mut random = [0; 10];
    hasher.finalize_xof().fill(&mut random);
    IdempotencyKey::new(first.made(), random)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_decision_of_a_file_has_a_key_of_its_own_and_always_the_same() {
        let first = new_key();
        let command = |office: &str| v1::Command {
            office: office.to_owned(),
            ..v1::Command::default()
        };
        let key = key_of(&first, &command("G01"));
        assert_eq!(key, key_of(&first, &command("G01")));
        assert_ne!(key, key_of(&first, &command("G02")));
        assert_ne!(key, key_of(&new_key(), &command("G01")));
        assert_eq!(key.made(), first.made());
    }
}
