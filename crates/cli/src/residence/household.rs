//! `banyan household`: who is registered to live together, who joins, and who is the head.

use std::io::BufRead;

use banyan_domain::Relation;
use banyan_wire::relation::other_words;
use banyan_wire::v1::{self, command::Kind};
use clap::{Args, Subcommand};

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, PIN, pin_from};
use crate::shell::paper::RESIDENCE;
use crate::shell::write::{Filing, Write};

const MEMBERS: &str = "\
Give each member as a PIN and a relation to the head: `--member 001187000002:spouse --member \
-:child`.
PINs given as `-` are read from standard input, one per line, starting with the head's.
Relations: spouse, parent, child, grandparent, grandchild, sibling, uncle-or-aunt, \
nephew-or-niece, guardian, ward, co-tenant, a Vietnamese word such as `con dâu`, or free text such as `other:cousin`.";

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Register a new household, a household that moves, or one that splits from another
    #[command(after_help = MEMBERS)]
    Register(Register),
    /// Add a person to an existing household
    Join(Join),
    /// Change the head or the number of a household; all members must be listed
    #[command(after_help = MEMBERS)]
    Head {
        /// Effective date: yyyy-mm-dd [default: today]
        #[arg(long, value_name = "DATE")]
        date: Option<String>,
        #[command(flatten)]
        head: Head,
    },
}

#[derive(Debug, Args)]
pub(crate) struct Register {
    /// New permanent residence: 40/412/16681, optionally followed by `:address`
    #[arg(long, value_name = "PLACE")]
    place: String,
    /// Confirm the consent of the owner, the head of any household being left, and the parents of
    /// any child registered without them
    #[arg(long)]
    consented: bool,
    /// Effective date: yyyy-mm-dd [default: today]
    #[arg(long, value_name = "DATE")]
    date: Option<String>,
    #[command(flatten)]
    head: Head,
}

#[derive(Debug, Args)]
pub(crate) struct Head {
    /// PIN of the household head; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// A member and their relation to the head; repeat for each member
    #[arg(
        long = "member",
        value_name = "PIN:RELATION",
        allow_hyphen_values = true
    )]
    members: Vec<String>,
    /// The household's number [default: a whole household keeps its number within its ward]
    #[arg(long, value_name = "NUMBER")]
    number: Option<String>,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Debug, Args)]
pub(crate) struct Join {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// PIN of any member of the household; `-` reads it from the next line
    #[arg(value_name = "OTHER")]
    other: String,
    /// Relation to the household head, for example `child`, `con dâu` or `other:cousin`
    #[arg(long, value_name = "RELATION")]
    relation: String,
    /// Confirm the consent of the household head and the owner of the dwelling
    #[arg(long)]
    consented: bool,
    /// Effective date: yyyy-mm-dd [default: today]
    #[arg(long, value_name = "DATE")]
    date: Option<String>,
    #[command(flatten)]
    filing: Filing,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    match command {
        Command::Register(register) => self::register(global, &register).await,
        Command::Join(join) => self::join(global, &join).await,
        Command::Head { date, head } => {
            let mut faults = Faults::default();
            let mut household = head.read(std::io::stdin().lock(), &mut faults)?;
            household.date = since(date.as_deref(), &head.filing.write, &mut faults);
            head.send(global, household, faults).await
        }
    }
}

async fn register(global: &Global, register: &Register) -> Result<Exit, Failure> {
    let mut faults = Faults::default();
    let mut household = register.head.read(std::io::stdin().lock(), &mut faults)?;
    household.place = faults.place("--place", &register.place);
    household.date = since(
        register.date.as_deref(),
        &register.head.filing.write,
        &mut faults,
    );
    household.consented = register.consented;
    register.head.send(global, household, faults).await
}

async fn join(global: &Global, join: &Join) -> Result<Exit, Failure> {
    let mut input = std::io::stdin().lock();
    let mut faults = Faults::default();
    let pin = pin_from(&join.pin, PIN, &mut input)?;
    let (relation, relation_text) = to_head("--relation", &join.relation, &mut faults);
    let joined = v1::JoinHousehold {
        pin,
        other_pin: pin_from(&join.other, "other", &mut input)?,
        relation,
        relation_text,
        date: since(join.date.as_deref(), &join.filing.write, &mut faults),
        consented: join.consented,
    };
    drop(input);
    let kind = Kind::JoinHousehold(Box::new(joined));
    join.filing.send(global, RESIDENCE, kind, faults).await
}

impl Head {
    /// The household as of today, with the numbers that were typed or read.
    fn read(
        &self,
        mut input: impl BufRead,
        faults: &mut Faults,
    ) -> Result<v1::RegisterHousehold, Failure> {
        let pin = pin_from(&self.pin, PIN, &mut input)?;
        let mut members = Vec::with_capacity(self.members.len());
        for member in &self.members {
            let (number, words) = member.split_once(':').unwrap_or((member, ""));
            let (relation, relation_text) = to_head("--member", words, faults);
            members.push(v1::NamedMember {
                pin: pin_from(number, "--member", &mut input)?,
                relation,
                relation_text,
            });
        }
        Ok(v1::RegisterHousehold {
            pin,
            members,
            number: self.number.clone().unwrap_or_default(),
            date: self.filing.write.day(),
            ..v1::RegisterHousehold::default()
        })
    }

    async fn send(
        &self,
        global: &Global,
        household: v1::RegisterHousehold,
        faults: Faults,
    ) -> Result<Exit, Failure> {
        let kind = Kind::RegisterHousehold(Box::new(household));
        self.filing.send(global, RESIDENCE, kind, faults).await
    }
}

/// `spouse`, `con dâu` or `other:cousin`.
pub(crate) fn to_head(field: &str, words: &str, faults: &mut Faults) -> (i32, String) {
    let (typed, text) = words
        .split_once(':')
        .unwrap_or((words, other_words(words).unwrap_or_default()));
    let relation = faults.one_of(field, typed, &Relation::ALL[1..], |one| {
        (one.label(), one.code())
    });
    if relation == Relation::Other.code() && text.trim().is_empty() {
        faults.add(field, "must say which relation, as in `other:cousin`");
    }
    (relation, text.to_owned())
}

/// The day that was typed, or that of the write.
pub(crate) fn since(date: Option<&str>, write: &Write, faults: &mut Faults) -> Option<v1::Date> {
    date.map_or_else(|| write.day(), |date| faults.date("--date", date))
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        head: Head,
    }

    #[test]
    fn members_come_with_their_relations_and_numbers_line_by_line() {
        let read = |words: &str, input: &str| {
            let line = format!("banyan {words} --office CA.40 --document 7");
            let head = Line::parse_from(line.split(' ')).head;
            let mut faults = Faults::default();
            let household = head.read(input.as_bytes(), &mut faults).unwrap();
            (household, faults.0.len())
        };
        let numbers = "001085000001\n001187000002\n001310000003\n";
        let (household, faults) = read("- --member -:spouse --member -:other:niece", numbers);
        assert_eq!((household.pin.as_str(), faults), ("001085000001", 0));
        let members: Vec<_> = household
            .members
            .iter()
            .map(|one| (one.pin.as_str(), one.relation(), one.relation_text.as_str()))
            .collect();
        let expected = [
            ("001187000002", v1::Relation::Spouse, ""),
            ("001310000003", v1::Relation::Other, "niece"),
        ];
        assert_eq!(members, expected);
        assert_eq!(read("- --member -:head", numbers).1, 1);
        assert_eq!(read("- --member -", numbers).1, 1);
        assert_eq!(read("- --member -:other", numbers).1, 1);
    }

    #[test]
    fn relations_are_typed_as_in_lists() {
        for (typed, relation, text) in [
            ("Con dâu", Relation::Other, "Con dâu"),
            ("Cháu", Relation::Other, "Cháu"),
            ("con nuoi", Relation::Other, "con nuoi"),
            ("Con riêng của vợ", Relation::Other, "Con riêng của vợ"),
            ("Cháu nội", Relation::Grandchild, ""),
            ("Con ruột", Relation::Child, ""),
        ] {
            let mut faults = Faults::default();
            let read = to_head("--relation", typed, &mut faults);
            assert_eq!((read, faults.0.len()), ((relation.code(), text.into()), 0));
        }
    }
}
