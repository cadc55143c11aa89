//! `banyan marriage`, `parentage`, `adoption`, `guardianship`: what links two persons, and its end. Both records change at once.

use std::io::BufRead;

use banyan_wire::text::{SEXES, country};
use banyan_wire::v1::{self, DocumentKind, LinkEnding, command::Kind};
use clap::{Args, Subcommand};

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, PIN, pin, pin_from};
use crate::shell::moment;
use crate::shell::paper::{BY_COURT, Form, civil};
use crate::shell::write::Filing;

const DECIDED: &str = "\
If the date is today, the office is making the decision and all legal rules are enforced. Use \
`--dry-run` to check before signing.
With an earlier date or a place abroad, the office is recording a past event from a source \
document with an issue date. Violations of the law in force at the time are reported as findings.";
const NUMBERS: &str = "PINs given as `-` are read from standard input, one per line.";

#[derive(Debug, Subcommand)]
pub(crate) enum Noun {
    /// Marriages
    #[command(subcommand)]
    Marriage(Marriage),
    /// Parentage recognised after birth registration
    #[command(subcommand)]
    Parentage(Parentage),
    /// Adoptions
    #[command(subcommand)]
    Adoption(Adoption),
    /// Guardianships
    #[command(subcommand)]
    Guardianship(Guardianship),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Marriage {
    /// Register the marriage of two persons; a foreigner with no record is given by name
    #[command(after_help = DECIDED)]
    Register(Marry),
    /// End a marriage by divorce or court annulment; a death ends it automatically
    ///
    /// A spouse whom the record names but is not linked to, such as a foreigner, is given by name.
    #[command(after_help = NUMBERS)]
    End(EndMarriage),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Parentage {
    /// Recognise a father or mother: the child first, then the parent
    ///
    /// A foreigner with no record is given by name, with --nationality and --sex.
    #[command(after_help = DECIDED)]
    Register(Recognise),
    /// Annul a parentage by court decision
    #[command(after_help = NUMBERS)]
    End(End),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Adoption {
    /// Register an adoption: the child first, then the adoptive parent; run once for each parent
    #[command(after_help = DECIDED)]
    Register(Adopt),
    /// End an adoption
    #[command(after_help = NUMBERS)]
    End(EndOrAnnul),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Guardianship {
    /// Appoint a guardian: the ward first, then the guardian
    #[command(after_help = DECIDED)]
    Register(Register),
    /// End a guardianship
    #[command(after_help = NUMBERS)]
    End(End),
}

/// Two persons, a day and a paper.
#[derive(Debug, Args)]
struct Couple {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// PIN of the other person; `-` reads it from the next line
    #[arg(value_name = "OTHER")]
    other: String,
    /// Effective date: yyyy-mm-dd
    #[arg(long, value_name = "DATE")]
    date: String,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Debug, Args)]
pub(crate) struct Register {
    /// The source document is a court decision
    #[arg(long)]
    by_court: bool,
    /// Place of registration, if registered elsewhere
    #[arg(long, value_name = "PLACE")]
    place: Option<String>,
    #[command(flatten)]
    couple: Couple,
}

#[derive(Debug, Args)]
pub(crate) struct Marry {
    /// Nationality of a foreigner with no record, whose name is given as OTHER
    #[arg(long, value_name = "COUNTRY")]
    nationality: Option<String>,
    #[command(flatten)]
    register: Register,
}

#[derive(Debug, Args)]
pub(crate) struct Recognise {
    /// Sex of that foreigner: male or female
    #[arg(long, value_name = "SEX", requires = "nationality")]
    sex: Option<String>,
    #[command(flatten)]
    other: Marry,
}

#[derive(Debug, Args)]
pub(crate) struct EndMarriage {
    /// The spouse, given by name, has died; the source document is the death certificate
    #[arg(long, conflicts_with_all = ["annulled", "extract"])]
    died: bool,
    #[command(flatten)]
    end: EndOrAnnul,
}

#[derive(Debug, Args)]
pub(crate) struct Adopt {
    /// Confirm the consent of the parents, or of those legally entitled to consent for them
    #[arg(long)]
    parents_consent: bool,
    /// Confirm the child's consent; required from age 9
    #[arg(long)]
    child_consents: bool,
    #[command(flatten)]
    register: Register,
}

#[derive(Debug, Args)]
pub(crate) struct End {
    /// The source document is an extract, for example of a recorded foreign decision, instead of a
    /// court decision
    #[arg(long)]
    extract: bool,
    #[command(flatten)]
    couple: Couple,
}

#[derive(Debug, Args)]
pub(crate) struct EndOrAnnul {
    /// A court has annulled the relationship
    #[arg(long)]
    annulled: bool,
    #[command(flatten)]
    end: End,
}

pub(crate) async fn run(global: &Global, noun: Noun) -> Result<Exit, Failure> {
    match noun {
        Noun::Marriage(command) => marriage(global, command).await,
        Noun::Parentage(command) => parentage(global, command).await,
        Noun::Adoption(command) => adoption(global, command).await,
        Noun::Guardianship(command) => guardianship(global, command).await,
    }
}

async fn marriage(global: &Global, command: Marriage) -> Result<Exit, Failure> {
    match command {
        Marriage::Register(marry) if marry.names_foreigner() => {
            name_foreigner(
                global,
                &marry,
                DocumentKind::MarriageCertificate,
                None,
                Kind::MarryForeigner,
            )
            .await
        }
        Marriage::Register(Marry { register, .. }) => {
            let paper = DocumentKind::MarriageCertificate;
            make(global, &register, paper, [false; 2], Kind::RegisterMarriage).await
        }
        Marriage::End(end) if end.died || end.end.end.couple.is_other_named() => {
            end_named(global, &end).await
        }
        Marriage::End(EndMarriage {
            end: EndOrAnnul { annulled, end },
            ..
        }) => {
            let how = or_annulled(annulled, LinkEnding::Divorce);
            part(global, &end, how, Kind::EndMarriage).await
        }
    }
}

async fn parentage(global: &Global, command: Parentage) -> Result<Exit, Failure> {
    match command {
        Parentage::Register(Recognise { sex, other }) if other.names_foreigner() => {
            let paper = DocumentKind::CivilStatusExtract;
            name_foreigner(
                global,
                &other,
                paper,
                sex.as_deref(),
                Kind::RecogniseForeignParent,
            )
            .await
        }
        Parentage::Register(Recognise {
            other: Marry { register, .. },
            ..
        }) => {
            let paper = DocumentKind::CivilStatusExtract;
            make(global, &register, paper, [false; 2], Kind::RecogniseParent).await
        }
        Parentage::End(end) => part(global, &end, LinkEnding::Annulment, Kind::EndParentage).await,
    }
}

async fn adoption(global: &Global, command: Adoption) -> Result<Exit, Failure> {
    match command {
        Adoption::Register(adopt) => {
            let consents = [adopt.parents_consent, adopt.child_consents];
            let paper = DocumentKind::CivilStatusExtract;
            make(
                global,
                &adopt.register,
                paper,
                consents,
                Kind::RegisterAdoption,
            )
            .await
        }
        Adoption::End(EndOrAnnul { annulled, end }) => {
            let how = or_annulled(annulled, LinkEnding::Termination);
            part(global, &end, how, Kind::EndAdoption).await
        }
    }
}

async fn guardianship(global: &Global, command: Guardianship) -> Result<Exit, Failure> {
    match command {
        Guardianship::Register(register) => {
            let paper = DocumentKind::CivilStatusExtract;
            make(global, &register, paper, [false; 2], Kind::AppointGuardian).await
        }
        Guardianship::End(end) => {
            part(global, &end, LinkEnding::Termination, Kind::EndGuardianship).await
        }
    }
}

const fn or_annulled(annulled: bool, otherwise: LinkEnding) -> LinkEnding {
    if annulled {
        LinkEnding::Annulment
    } else {
        otherwise
    }
}

async fn make(
    global: &Global,
    register: &Register,
    usual: DocumentKind,
    [parents_consent, child_consents]: [bool; 2],
    kind: impl FnOnce(Box<v1::LinkPersons>) -> Kind,
) -> Result<Exit, Failure> {
    let couple = &register.couple;
    let [pin, other_pin] = couple.numbers(std::io::stdin().lock())?;
    let mut faults = Faults::default();
    let place = register.place.as_deref();
    let link = Box::new(v1::LinkPersons {
        pin,
        other_pin,
        date: faults.date("--date", &couple.date),
        place: place.and_then(|place| faults.place("--place", place)),
        parents_consent,
        child_consents,
    });
    let paper = register.paper(usual, link.date, &mut faults);
    couple.filing.send(global, paper, kind(link), faults).await
}

async fn name_foreigner(
    global: &Global,
    command: &Marry,
    usual: DocumentKind,
    sex: Option<&str>,
    kind: fn(Box<v1::NameForeigner>) -> Kind,
) -> Result<Exit, Failure> {
    let (register, couple) = (&command.register, &command.register.couple);
    let mut faults = Faults::default();
    if command.nationality.is_none() {
        faults.add(
            "--nationality",
            "is required if the other person is given by name instead of a PIN",
        );
    }
    let foreigner = Box::new(v1::NameForeigner {
        pin: pin(&couple.pin)?,
        name: faults.name("other", &couple.other),
        nationality: command
            .nationality
            .as_deref()
            .map(country)
            .unwrap_or_default(),
        sex: sex.map_or(0, |sex| faults.word("--sex", sex, &SEXES)),
        date: faults.date("--date", &couple.date),
        place: register
            .place
            .as_deref()
            .and_then(|place| faults.place("--place", place)),
    });
    let paper = register.paper(usual, foreigner.date, &mut faults);
    couple
        .filing
        .send(global, paper, kind(foreigner), faults)
        .await
}

async fn end_named(global: &Global, command: &EndMarriage) -> Result<Exit, Failure> {
    let (end, couple) = (&command.end.end, &command.end.end.couple);
    if !couple.is_other_named() {
        return Err(
            Failure::usage("--died takes the name of a spouse who has no record")
                .with_next("banyan death register --help"),
        );
    }
    let (how, paper) = match command.died {
        true => (LinkEnding::Death, civil(DocumentKind::DeathCertificate)),
        false => (
            or_annulled(command.end.annulled, LinkEnding::Divorce),
            end.paper(),
        ),
    };
    let mut faults = Faults::default();
    let kind = Kind::EndNamedMarriage(Box::new(v1::EndNamedMarriage {
        pin: pin(&couple.pin)?,
        spouse: faults.name("other", &couple.other),
        how: how.into(),
        date: faults.date("--date", &couple.date),
    }));
    couple.filing.send(global, paper, kind, faults).await
}

async fn part(
    global: &Global,
    end: &End,
    how: LinkEnding,
    kind: impl FnOnce(Box<v1::EndLink>) -> Kind,
) -> Result<Exit, Failure> {
    let couple = &end.couple;
    let [pin, other_pin] = couple.numbers(std::io::stdin().lock())?;
    let mut faults = Faults::default();
    let link = Box::new(v1::EndLink {
        pin,
        other_pin,
        how: how.into(),
        date: faults.date("--date", &couple.date),
    });
    couple
        .filing
        .send(global, end.paper(), kind(link), faults)
        .await
}

impl Marry {
    fn names_foreigner(&self) -> bool {
        self.nationality.is_some() || self.register.couple.is_other_named()
    }
}

impl Register {
    fn paper(&self, usual: DocumentKind, date: Option<v1::Date>, faults: &mut Faults) -> Form {
        if self.by_court {
            return BY_COURT;
        }
        let is_undated = !self.couple.filing.paper.is_dated();
        if usual == DocumentKind::MarriageCertificate
            && is_undated
            && date.is_some()
            && date != moment::today()
        {
            // Without it the certificate is one of today, and so is the decision.
            faults.add("--issued", "is required unless the marriage date is today");
        }
        civil(usual)
    }
}

impl End {
    const fn paper(&self) -> Form {
        if self.extract {
            civil(DocumentKind::CivilStatusExtract)
        } else {
            BY_COURT
        }
    }
}

impl Couple {
    /// Whether OTHER is a name. A mistyped PIN still has digits.
    fn is_other_named(&self) -> bool {
        self.other.contains(char::is_alphabetic)
            && !self.other.contains(|it: char| it.is_ascii_digit())
    }

    fn numbers(&self, mut input: impl BufRead) -> Result<[String; 2], Failure> {
        let pin = pin_from(&self.pin, PIN, &mut input)?;
        Ok([pin, pin_from(&self.other, "other", &mut input)?])
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        couple: Couple,
    }

    #[test]
    fn two_numbers_come_line_by_line() {
        let numbers = |words: &str, input: &str| {
            let line = format!("banyan {words} --date 2026-12-22 --office HT.40 --document 7");
            let couple = Line::parse_from(line.split(' ')).couple;
            couple.numbers(input.as_bytes())
        };
        let both = ["001085000001".to_owned(), "001187000002".to_owned()];
        let lines = "001085000001\n001187000002\n";
        assert_eq!(numbers("- -", lines).unwrap(), both);
        assert_eq!(numbers("001085000001 -", "001187000002\n").unwrap(), both);
        let failure = numbers("- -", "001085000001\n").unwrap_err();
        assert_eq!(failure.faults[0].field, "other");
    }
}
