//! `banyan death`: a death, or a court's declaration that a person is missing; and taking either back.

use banyan_wire::text::SEXES;
use banyan_wire::v1;
use clap::{Args, Subcommand, ValueEnum};

use crate::outbox::queue::Queue;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, whose};
use crate::shell::paper::{BY_COURT, Paper, civil};
use crate::shell::write::{self, Filing, Write};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Record a death
    #[command(after_help = super::birth::PLACES)]
    Register(Register),
    /// Record the death of a person whom nobody has identified
    #[command(after_help = UNIDENTIFIED)]
    Unidentified(Unidentified),
    /// Annul a recorded death or disappearance
    #[command(after_help = ANNULLED)]
    Annul(Annul),
}

const UNIDENTIFIED: &str = "\
The record gets no PIN; it is called by R and its number. Once the person is identified, register \
the death under their PIN and void this record.";

const ANNULLED: &str = "\
Restores the previous status. A person who was missing before the death was recorded becomes \
missing again; run `annul` again to annul the disappearance.
Requires the centre, or a registrar of the district or province where the person lived who is \
above the office that made the entry.";

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Kind {
    /// Dead; the document is a death certificate, or a court decision with `--by-court`
    Deceased,
    /// Declared missing; the document is a court decision
    Missing,
}

#[derive(Debug, Args)]
pub(crate) struct Register {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// Date of death, or of being declared missing: yyyy-mm-dd or yyyy
    #[arg(long, value_name = "DATE")]
    date: String,
    /// Kind of event to record
    #[arg(long, value_enum, default_value_t = Kind::Deceased)]
    kind: Kind,
    /// The source document is a court decision declaring the person dead
    #[arg(long)]
    by_court: bool,
    /// Place of death
    #[arg(long, value_name = "PLACE")]
    place: Option<String>,
    #[command(flatten)]
    paper: Paper,
    #[command(flatten)]
    write: Write,
    #[command(flatten)]
    queue: Queue,
}

#[derive(Debug, Args)]
pub(crate) struct Unidentified {
    /// Date on which the person died or was found: yyyy-mm-dd or yyyy
    #[arg(long, value_name = "DATE")]
    date: String,
    /// Place of death
    #[arg(long, value_name = "PLACE")]
    place: String,
    /// Sex: male, female or unknown
    #[arg(long, value_name = "SEX", default_value = "unknown")]
    sex: String,
    /// Estimated year of birth
    #[arg(long, value_name = "YEAR")]
    birth_year: u32,
    /// What may help to identify the person later, stored in the record's history
    #[arg(long, value_name = "WORDS")]
    description: String,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Debug, Args)]
pub(crate) struct Annul {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// Record version you last read; the command is rejected if the record has changed since
    #[arg(long, value_name = "NUMBER")]
    expected_version: u32,
    /// Brief reason, stored in the record's history
    #[arg(long, value_name = "WORDS")]
    reason: String,
    /// The decision is from a court instead of another authority; required if a court declared the
    /// person missing or dead
    #[arg(long)]
    by_court: bool,
    #[command(flatten)]
    paper: Paper,
    #[command(flatten)]
    write: Write,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let mut faults = Faults::default();
    let register = match command {
        Command::Register(register) => register,
        Command::Unidentified(it) => {
            let death =
                v1::command::Kind::RecordUnidentifiedDeath(Box::new(v1::RecordUnidentifiedDeath {
                    sex: faults.word("--sex", &it.sex, &SEXES),
                    birth_year: it.birth_year,
                    date: faults.date("--date", &it.date),
                    place: faults.place("--place", &it.place),
                    description: it.description,
                }));
            let paper = civil(v1::DocumentKind::DeathCertificate);
            return it.filing.send(global, paper, death, faults).await;
        }
        Command::Annul(annul) => {
            let number = whose(&annul.pin)?;
            let command = annulment_of(&annul, number, &mut faults);
            write::check(&command, faults.0)?;
            return write::submit(global, &annul.write, command).await;
        }
    };
    let number = whose(&register.pin)?;
    let command = command_of(&register, number, &mut faults);
    let (queue, write) = (&register.queue, &register.write);
    queue.submit(global, write, command, faults).await
}

fn command_of(register: &Register, pin: String, faults: &mut Faults) -> v1::Command {
    let kind = match register.kind {
        Kind::Deceased => v1::DeathKind::Deceased,
        Kind::Missing => v1::DeathKind::Missing,
    };
    // That somebody is missing only a court declares.
    let paper = if register.by_court || register.kind == Kind::Missing {
        BY_COURT
    } else {
        civil(v1::DocumentKind::DeathCertificate)
    };
    let death = v1::Death {
        kind: kind.into(),
        date: faults.date("--date", &register.date),
        place: register
            .place
            .as_deref()
            .and_then(|place| faults.place("--place", place)),
    };
    let record = v1::command::Kind::RecordDeath(Box::new(v1::RecordDeath {
        pin,
        death: Some(death),
    }));
    register.paper.carries(paper, record, faults)
}

fn annulment_of(annul: &Annul, pin: String, faults: &mut Faults) -> v1::Command {
    let paper = if annul.by_court {
        BY_COURT
    } else {
        civil(v1::DocumentKind::AuthorityDecision)
    };
    let record = v1::command::Kind::AnnulDeath(Box::new(v1::AnnulDeath {
        pin,
        expected_version: annul.expected_version,
        reason: annul.reason.clone(),
    }));
    annul.paper.carries(paper, record, faults)
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        register: Register,
    }

    #[test]
    fn a_court_declares_missing_and_dead() {
        use v1::DocumentKind::{CourtDecision, DeathCertificate};
        for (more, expected) in [
            (&[][..], DeathCertificate),
            (&["--by-court"], CourtDecision),
            (&["--kind", "missing"], CourtDecision),
            (&["--kind", "missing", "--by-court"], CourtDecision),
        ] {
            let line = "death 001085000001 --date 2025-11-03 --office HT.01.001.00001 --document 7";
            let line = line.split(' ').chain(more.iter().copied());
            let register = Line::parse_from(line).register;
            let mut faults = Faults::default();
            let command = command_of(&register, register.pin.clone(), &mut faults);
            assert!(write::check(&command, faults.0).is_ok(), "{more:?}");
            let document = command.document.unwrap().kind();
            assert_eq!(document, expected, "{more:?}");
        }
    }
}
