//! `banyan person`: one person by number, persons by name, a record's history and its correction, everyone of a scope.

mod correct;
pub(crate) mod export;
pub(crate) mod find;
pub(crate) mod import;
mod listing;
pub(crate) mod pin;
pub(crate) mod record;
mod source;
pub(crate) mod temporary;

use banyan_import::values::compact;
use banyan_wire::v1;
use clap::{Args, Subcommand};
use schemars::JsonSchema;
use serde::Serialize;

use crate::civil::birth::PLACES;
use crate::person::correct::Correct;
use crate::person::find::Find;
use crate::person::listing::Listing;
use crate::shell::as_of;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{pins, whose};
use crate::shell::output::put;
use crate::shell::read::{Past, Read, ReadHere, not_found};
use crate::shell::session::{Session, Usual};
use crate::units::names::Named;
use banyan_wire::json::residence::{CorrectedRelation, Stay};
use banyan_wire::json::{AsOf, Person};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Look up one or more persons by PIN
    Get(Get),
    /// Find persons by name, birth date or number
    Find(Find),
    /// Show every version of a person's record
    History(History),
    /// Correct fields of a record from a source document
    #[command(after_help = PLACES)]
    Correct(Box<Correct>),
    /// Cancel a registration made in error; one officer asks, and another approves
    Void(crate::mistakes::void::Void),
    /// Take back an event that was entered in error, or correct its date
    Revert(crate::mistakes::revert::Revert),
    /// Correct the number of an entry's source document to that of --document
    CorrectDocument(crate::mistakes::document::CorrectDocument),
    /// List all persons, or filter by PIN province, administrative unit or household
    Scan(Scan),
    /// Write residents to a workbook, a CSV file or a QCVN 109 XML file
    Export(export::Export),
    /// As an agency, read or verify the fields that a purpose allows
    Query(Box<crate::sharing::query::Query>),
}

#[derive(Debug, Args)]
pub(crate) struct Get {
    /// Up to 1,000 personal identification numbers; a single `-` reads them from standard input,
    /// one per line (arguments are visible in the process list)
    #[arg(
        value_name = "PIN",
        required_unless_present = "cmnd",
        conflicts_with = "cmnd"
    )]
    pins: Vec<String>,
    /// Look up by old nine-digit identity card number instead
    #[arg(long, value_name = "NUMBER")]
    cmnd: Option<String>,
    #[command(flatten)]
    past: Past,
    #[command(flatten)]
    read: Read,
}

#[derive(Debug, Args)]
pub(crate) struct History {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// Show only the differences between two versions, for example `--compare 1 3`
    #[arg(long, value_names = ["VERSION", "OTHER"], num_args = 2)]
    compare: Option<Vec<u32>>,
    #[command(flatten)]
    read: Read,
}

#[derive(Debug, Args)]
pub(crate) struct Scan {
    /// List persons whose PIN has this two-digit province of birth registration; the centre can
    /// omit it to list all persons
    #[arg(long, value_name = "CODE")]
    province: Option<String>,
    /// Instead, list persons domiciled in this province, district or ward (2, 3 or 5 digits),
    /// ordered by unit and household
    #[arg(long, value_name = "CODE", conflicts_with = "province")]
    unit: Option<String>,
    /// With --unit, list persons whose ward was split and who may now live in the unit
    #[arg(long, requires = "unit")]
    unsettled: bool,
    /// With --unit, list its temporary residents of one day instead, with their stays
    #[arg(long, requires = "unit", conflicts_with_all = ["unsettled", "household"])]
    temporary: bool,
    #[command(flatten)]
    stays: temporary::WhichStays,
    /// Instead, list persons who need a new PIN (centre only)
    #[arg(long, conflicts_with_all = ["province", "unit"])]
    due: bool,
    /// Instead, list the records that this import made
    #[arg(long, value_name = "ID", conflicts_with_all = ["province", "unit", "due"])]
    import: Option<String>,
    /// With --unit, list only the household with this number or `#id`
    #[arg(long, value_name = "NUMBER", requires = "unit")]
    household: Option<String>,
    /// List only records with findings
    #[arg(long)]
    findings: bool,
    /// Persons scanned per page; all pages are shown
    #[arg(long, value_name = "COUNT", default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1000))]
    page_size: u32,
    #[command(flatten)]
    read: ReadHere,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct One {
    person: Person,
    /// The number that was typed is a former one.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    replaced: bool,
    as_of: Option<AsOf>,
}

/// For several PINs: the persons in request order, with null for an unknown PIN.
#[derive(Serialize, JsonSchema)]
pub(super) struct Asked {
    persons: Vec<Option<Person>>,
    as_of: Option<AsOf>,
}

/// One line for each page, all at one log position.
#[derive(Serialize, JsonSchema)]
pub(super) struct Page {
    persons: Vec<Person>,
    /// With `--temporary`: the stay of each person, in the same order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    stays: Vec<Stay>,
    more: bool,
    as_of: Option<AsOf>,
}

/// With `--compare`.
#[derive(Serialize, JsonSchema)]
pub(super) struct Compared {
    versions: [u32; 2],
    changes: Vec<record::Change>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    withheld: Vec<String>,
    as_of: Option<AsOf>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Versions {
    /// Oldest first. All are fetched, and `as_of` is from the last page.
    versions: Vec<Person>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    relations: Vec<CorrectedRelation>,
    as_of: Option<AsOf>,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    match command {
        Command::Get(arguments) => get(global, arguments).await,
        Command::Find(arguments) => find::run(global, arguments).await,
        Command::History(arguments) => history(global, arguments).await,
        Command::Correct(arguments) => correct::run(global, *arguments).await,
        Command::Query(query) => Box::pin(crate::sharing::query::run(global, *query)).await,
        Command::Export(export) => Box::pin(export::run(global, export)).await,
        Command::Void(void) => crate::mistakes::void::run(global, void).await,
        Command::Revert(revert) => revert.run(global).await,
        Command::CorrectDocument(correct) => correct.run(global).await,
        Command::Scan(arguments) => scan(global, arguments).await,
    }
}

async fn get(global: &Global, arguments: Get) -> Result<Exit, Failure> {
    let consistency = arguments.read.consistency()?;
    let number = match &arguments.cmnd {
        Some(cmnd) => v1::get_person_request::Number::Cmnd(compact(cmnd)),
        None => {
            let mut pins = pins(&arguments.pins)?;
            match (pins.pop(), pins.is_empty()) {
                (Some(only), true) => v1::get_person_request::Number::Pin(only),
                (Some(_), false) if arguments.past.is_asked_for() => {
                    return Err(Failure::usage("--known-at and --true-on take one number"));
                }
                (Some(last), false) => {
                    pins.push(last);
                    return get_many(global, arguments.read, pins).await;
                }
                (None, _) => return Err(Failure::usage("give a number")),
            }
        }
    };
    let (known_at_ms, true_on) = arguments.past.read()?;
    let request = v1::GetPersonRequest {
        number: Some(number),
        consistency: Some(consistency),
        purpose: arguments.read.here.purpose,
        known_at_ms,
        true_on,
        place_dates: !global.output().json,
        inferred: true,
        offers: false,
    };
    let session = Session::open(global, Usual::Nobody)?;
    let read = match &session.node {
        Some(node) => session.client.get_person_from(node, request).await?,
        None => session.client.get_person(request).await?,
    };
    let answer = read.answer;
    let Some(person) = &answer.person else {
        return Err(arguments.past.nobody(answer.as_of.as_ref()));
    };
    let shape = One {
        person: Person::of(person),
        replaced: answer.replaced,
        as_of: answer.as_of.as_ref().map(AsOf::of),
    };
    let units = match global.output().json {
        true => Named::default(),
        false => Named::of(&session, record::places(person, &[])).await,
    };
    global.output().answer(&shape, || {
        let replaced = match answer.replaced {
            true => "The PIN you gave is a former PIN of this person.\n\n",
            false => "",
        };
        format!(
            "{replaced}{}\n\n{}",
            record::card(person, &units),
            as_of::sentence(answer.as_of.as_ref())
        )
    });
    Ok(Exit::Done)
}

async fn get_many(global: &Global, read: Read, pins: Vec<String>) -> Result<Exit, Failure> {
    let request = v1::GetPersonsRequest {
        pins,
        consistency: Some(read.consistency()?),
        purpose: read.here.purpose,
        inferred: global.output().json,
    };
    let session = Session::open(global, Usual::Nobody)?;
    let read = session
        .client
        .get_persons(session.node.as_deref(), request)
        .await?;
    let answer = read.answer;
    let found: Vec<v1::PersonVersion> = answer
        .answers
        .iter()
        .filter_map(|answer| answer.person.clone())
        .collect();
    if found.is_empty() {
        return Err(not_found(
            "no person has any of these numbers",
            answer.as_of.as_ref(),
        ));
    }
    let shape = Asked {
        persons: answer
            .answers
            .iter()
            .map(|answer| answer.person.as_ref().map(Person::of))
            .collect(),
        as_of: answer.as_of.as_ref().map(AsOf::of),
    };
    let absent = answer.answers.len() - found.len();
    global.output().answer(&shape, || {
        let nobody = match absent {
            0 => String::new(),
            _ => format!("\nNot found: {absent} of {} numbers.", answer.answers.len()),
        };
        format!(
            "{}{nobody}\n\n{}",
            record::list(&found),
            as_of::sentence(answer.as_of.as_ref())
        )
    });
    Ok(if absent == 0 {
        Exit::Done
    } else {
        Exit::Partial
    })
}

async fn history(global: &Global, arguments: History) -> Result<Exit, Failure> {
    let request = v1::GetHistoryRequest {
        consistency: Some(arguments.read.consistency()?),
        pin: whose(&arguments.pin)?,
        purpose: arguments.read.here.purpose,
        ..v1::GetHistoryRequest::default()
    };
    let session = Session::open(global, Usual::Nobody)?;
    let read = session
        .client
        .get_history(session.node.as_deref(), request)
        .await?;
    let answer = read.answer;
    if answer.versions.is_empty() {
        return Err(not_found(
            "no person has this number",
            answer.as_of.as_ref(),
        ));
    }
    if let Some([before, after]) = arguments.compare.as_deref() {
        compare(global, &session, &answer, [*before, *after]).await?;
        return Ok(Exit::Done);
    }
    let shape = Versions {
        versions: answer.versions.iter().map(Person::of).collect(),
        relations: answer.relations.iter().map(CorrectedRelation::of).collect(),
        as_of: answer.as_of.as_ref().map(AsOf::of),
    };
    global.output().answer(&shape, || {
        format!(
            "{}\n\n{}",
            record::history(&answer),
            as_of::sentence(answer.as_of.as_ref())
        )
    });
    Ok(Exit::Done)
}

/// Shows what differs between two versions, whatever lies between them.
async fn compare(
    global: &Global,
    session: &Session,
    history: &v1::GetHistoryResponse,
    numbers: [u32; 2],
) -> Result<(), Failure> {
    let version = |number: u32| {
        let mut versions = history.versions.iter();
        versions.find(|one| one.version == number).ok_or_else(|| {
            let newest = history.versions.last().map_or(0, |newest| newest.version);
            let text = format!("the record has no version {number}: {newest} is its latest");
            Failure::new(Exit::NotFound, text)
        })
    };
    let (before, after) = (version(numbers[0])?, version(numbers[1])?);
    let places =
        record::places(before, &history.versions).chain(record::places(after, &history.versions));
    let units = Named::of(session, places).await;
    let changes = record::difference(before, after, &units);
    let shape = Compared {
        versions: numbers,
        withheld: after.withheld.clone(),
        changes,
        as_of: history.as_of.as_ref().map(AsOf::of),
    };
    global.output().answer(&shape, || {
        let told = if shape.changes.is_empty() {
            "The versions contain the same personal data.".to_owned()
        } else {
            record::side_by_side(&shape.changes, numbers)
        };
        let withheld = match shape.withheld.as_slice() {
            [] => String::new(),
            withheld => format!("\nWithheld from you: {}", withheld.join(", ")),
        };
        format!(
            "{told}{withheld}\n\n{}",
            as_of::sentence(history.as_of.as_ref())
        )
    });
    Ok(())
}

/// Shows pages as they come, except in a [`Listing`]. A failure in between leaves what was shown,
/// and says so by its exit code.
async fn scan(global: &Global, arguments: Scan) -> Result<Exit, Failure> {
    let request = v1::ScanPersonsRequest {
        province: arguments.province.unwrap_or_default(),
        unit: arguments.unit.unwrap_or_default(),
        household: arguments.household.unwrap_or_default(),
        due: arguments.due,
        only: match (arguments.unsettled, arguments.temporary) {
            (true, _) => "unsettled",
            (_, true) => "temporary",
            _ => "",
        }
        .to_owned(),
        import_id: arguments.import.unwrap_or_default(),
        page_size: arguments.page_size,
        inferred: global.output().json,
        place_dates: arguments.temporary && !global.output().json,
        consistency: Some(arguments.read.freshness.consistency(false)?),
        purpose: arguments.read.purpose,
        ..arguments.stays.request()?
    };
    let session = Session::open(global, Usual::Nobody)?;
    let output = global.output();
    let mut listing = Listing::of(&request).filter(|_| !output.json && !arguments.findings);
    let mut scan = session
        .client
        .scan_persons(session.node.as_deref(), request);
    let mut count = 0;
    let mut as_of = None;
    while let Some(page) = scan.next().await? {
        let mut page = page.answer;
        let is_shown = |it: &v1::PersonVersion| !arguments.findings || !it.findings.is_empty();
        let mut persons = page.persons.iter();
        page.stays.retain(|_| persons.next().is_some_and(is_shown));
        page.persons.retain(is_shown);
        count += page.persons.len();
        as_of = page.as_of.clone();
        if output.json {
            output.json_line(&Page {
                persons: page.persons.iter().map(Person::of).collect(),
                stays: page.stays.iter().map(Stay::of).collect(),
                more: !page.cursor.is_empty(),
                as_of: as_of.as_ref().map(AsOf::of),
            });
        } else if !page.persons.is_empty() && arguments.findings {
            let findings = page.persons.iter().map(|person| {
                let lines = person
                    .findings
                    .iter()
                    .map(|it| format!("{} in {}", it.code, it.field));
                lines.collect::<Vec<_>>().join("\n")
            });
            put(&record::list_with(&page.persons, "findings", findings));
        } else if let Some(listing) = &mut listing {
            Box::pin(listing.add(&session, &page)).await?;
        } else if !page.persons.is_empty() {
            put(&record::list(&page.persons));
        }
    }
    if let Some(listing) = listing {
        listing.finish();
    }
    if !output.json {
        put(&format!(
            "\n{count} persons. {}",
            as_of::sentence(as_of.as_ref())
        ));
    }
    Ok(Exit::Done)
}
