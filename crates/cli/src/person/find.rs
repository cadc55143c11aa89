//! `banyan person find`: search by name, birth date or number.

use banyan_import::values::compact;
use banyan_wire::json::{AsOf, Person, differences};
use banyan_wire::v1;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use crate::person::record;
use crate::shell::as_of;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, pin};
use crate::shell::read::Read;
use crate::shell::session::{Session, Usual};

#[derive(Debug, Args)]
pub(crate) struct Find {
    /// Personal identification number; `-` reads it from standard input
    #[arg(long, value_name = "PIN")]
    pin: Option<String>,
    /// Old nine-digit identity card number
    #[arg(long, value_name = "NUMBER", conflicts_with = "pin")]
    cmnd: Option<String>,
    /// Full name. Within your area also a given or former name, with or without diacritics
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Birth date or year; needed to find a person outside your area
    #[arg(long, value_name = "DATE")]
    birth_date: Option<String>,
    /// Find only persons with exactly this name and birth date
    #[arg(long)]
    exact: bool,
    /// Maximum number of persons to return
    #[arg(long, value_name = "COUNT", default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..=100))]
    limit: u32,
    #[command(flatten)]
    read: Read,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Many {
    persons: Vec<Person>,
    /// How each person differs from the query.
    matches: Vec<Vec<&'static str>>,
    more: bool,
    as_of: Option<AsOf>,
}

pub(crate) async fn run(global: &Global, arguments: Find) -> Result<Exit, Failure> {
    let mut faults = Faults::default();
    let number = arguments.pin.is_some() || arguments.cmnd.is_some();
    if !number && (arguments.name.is_none() || arguments.exact && arguments.birth_date.is_none()) {
        faults.add(
            "--name, --birth-date",
            "give a name or a number; --exact also needs the birth date",
        );
    }
    let name = arguments
        .name
        .as_deref()
        .and_then(|name| faults.name("--name", name));
    let birth_date = arguments
        .birth_date
        .as_deref()
        .and_then(|date| faults.date("--birth-date", date));
    faults.check()?;
    let request = v1::FindPersonsRequest {
        pin: arguments
            .pin
            .as_deref()
            .map(pin)
            .transpose()?
            .unwrap_or_default(),
        cmnd: compact(&arguments.cmnd.unwrap_or_default()),
        name,
        birth_date,
        consistency: Some(arguments.read.consistency()?),
        purpose: arguments.read.here.purpose,
        limit: arguments.limit,
        approximate: !arguments.exact,
        page: 0,
    };
    let session = Session::open(global, Usual::Nobody)?;
    let read = session
        .client
        .find_persons(session.node.as_deref(), request)
        .await?;
    let answer = read.answer;
    if answer.persons.is_empty() {
        let message = format!(
            "no person matches. {}",
            as_of::sentence(answer.as_of.as_ref())
        );
        let advice = match (answer.more, answer.approximate) {
            (true, _) => "The search was too broad to finish. Add the birth date or the full name.",
            (_, true) => {
                "Try fewer words, or no birth date. A registrar needs the exact full name and birth date for a person of another area."
            }
            _ => {
                "Only exact matches were searched for. Check the number, or the full name and birth date, against the document."
            }
        };
        return Err(Failure::new(Exit::NotFound, message).with_advice(advice));
    }
    let shape = Many {
        persons: answer.persons.iter().map(Person::of).collect(),
        matches: differences(&answer),
        more: answer.more,
        as_of: answer.as_of.as_ref().map(AsOf::of),
    };
    global.output().answer(&shape, || {
        let more = if answer.more {
            "\nThere may be more; raise --limit or narrow the search."
        } else {
            ""
        };
        let matches = shape.matches.iter().map(|words| match words.as_slice() {
            [] => "exact".to_owned(),
            _ => format!(
                "by {}",
                words
                    .join(", ")
                    .replace('_', " ")
                    .replace("spelling", "similar spelling")
            ),
        });
        let list = if shape.matches.iter().all(Vec::is_empty) {
            record::list(&answer.persons)
        } else {
            record::list_with(&answer.persons, "match", matches)
        };
        format!("{list}{more}\n\n{}", as_of::sentence(answer.as_of.as_ref()))
    });
    Ok(Exit::Done)
}
