//! `banyan residence`: where a person lives, since when, with whom and on what paper; its end; and what the offices of a unit have to look at.

pub(crate) mod guest_list;
pub(crate) mod guests;
pub(crate) mod household;
pub(crate) mod moves;
pub(crate) mod stay;

use banyan_domain::ResidenceEnding;
use banyan_wire::v1::{self, command::Kind};
use clap::{Args, Subcommand};
use schemars::JsonSchema;
use serde::Serialize;

use crate::person::record;
use crate::residence::household::since;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, pin, whose};
use crate::shell::output::put;
use crate::shell::paper::RESIDENCE;
use crate::shell::read::{Past, Read, ReadHere};
use crate::shell::session::{Session, Usual};
use crate::shell::write::Filing;
use crate::shell::{as_of, moment};
use crate::units::names::Named;
use banyan_wire::json::residence::{Residence, Task};
use banyan_wire::json::{AsOf, Person};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Show a person's residences with their dates, household and source documents
    Get(Get),
    /// Deregister a permanent residence without replacing it; for a move, register the new one
    /// instead
    End(End),
    /// List a unit's pending tasks: expiring stays and absences, households without a head, and
    /// possible duplicates
    Due(Due),
}

#[derive(Debug, Args)]
pub(crate) struct Get {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    #[command(flatten)]
    past: Past,
    #[command(flatten)]
    read: Read,
}

#[derive(Debug, Args)]
pub(crate) struct End {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// Reason: settled-abroad, annulled, long-absence, nationality-lost, lease-over, dwelling-sold,
    /// dwelling-gone
    #[arg(long, value_name = "WORD")]
    how: String,
    /// Effective date: yyyy-mm-dd [default: today]
    #[arg(long, value_name = "DATE")]
    date: Option<String>,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Debug, Args)]
pub(crate) struct Due {
    /// Province, district or ward: 2, 3 or 5 digits
    #[arg(long, value_name = "CODE")]
    unit: String,
    /// Include stays and absences that end by this date: yyyy-mm-dd [default: today]
    #[arg(long, value_name = "DATE")]
    by: Option<String>,
    /// Persons scanned per page; all pages are shown
    #[arg(long, value_name = "COUNT", default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1000))]
    page_size: u32,
    #[command(flatten)]
    read: ReadHere,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct One {
    residence: Residence,
    as_of: Option<AsOf>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Page {
    /// One for each of `persons`.
    tasks: Vec<Task>,
    persons: Vec<Person>,
    more: bool,
    as_of: Option<AsOf>,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    match command {
        Command::Get(get) => self::get(global, get).await,
        Command::End(end) => self::end(global, &end).await,
        Command::Due(due) => self::due(global, due).await,
    }
}

async fn get(global: &Global, get: Get) -> Result<Exit, Failure> {
    let (known_at_ms, true_on) = get.past.read()?;
    let request = v1::GetResidenceRequest {
        pin: whose(&get.pin)?,
        consistency: Some(get.read.consistency()?),
        purpose: get.read.here.purpose,
        known_at_ms,
        true_on,
        lapsed_stay: false,
    };
    let session = Session::open(global, Usual::Nobody)?;
    let endpoint = session.node.as_deref();
    let answer = session
        .client
        .get_residence(endpoint, request)
        .await?
        .answer;
    let Some(residence) = &answer.residence else {
        return Err(get.past.nobody(answer.as_of.as_ref()));
    };
    let shape = One {
        residence: Residence::of(residence),
        as_of: answer.as_of.as_ref().map(AsOf::of),
    };
    let units = match global.output().json {
        true => Named::default(),
        false => Named::of(&session, record::residence::places(residence)).await,
    };
    global.output().answer(&shape, || {
        let told = record::residence::card(residence, &units);
        format!("{told}\n\n{}", as_of::sentence(answer.as_of.as_ref()))
    });
    Ok(Exit::Done)
}

async fn end(global: &Global, end: &End) -> Result<Exit, Failure> {
    let mut faults = Faults::default();
    let how = faults.one_of("--how", &end.how, ResidenceEnding::ALL, |one| {
        (one.label(), one.code())
    });
    let kind = Kind::EndResidence(Box::new(v1::EndResidence {
        pin: pin(&end.pin)?,
        how,
        date: since(end.date.as_deref(), &end.filing.write, &mut faults),
    }));
    end.filing.send(global, RESIDENCE, kind, faults).await
}

/// Shows page after page as they come, as `person scan` does.
async fn due(global: &Global, due: Due) -> Result<Exit, Failure> {
    let mut faults = Faults::default();
    let by = due.by.as_deref();
    let by = by.map_or_else(moment::today, |by| faults.date("--by", by));
    faults.check()?;
    let request = v1::ScanPersonsRequest {
        unit: due.unit,
        tasks_by: by,
        page_size: due.page_size,
        consistency: Some(due.read.freshness.consistency(false)?),
        purpose: due.read.purpose,
        ..v1::ScanPersonsRequest::default()
    };
    let session = Session::open(global, Usual::Nobody)?;
    let mut scan = session
        .client
        .scan_persons(session.node.as_deref(), request);
    let output = global.output();
    let (mut count, mut as_of) = (0, None);
    while let Some(page) = scan.next().await? {
        let page = page.answer;
        count += page.persons.len();
        as_of = page.as_of;
        if output.json {
            output.json_line(&Page {
                tasks: page.tasks.iter().map(Task::of).collect(),
                persons: page.persons.iter().map(Person::of).collect(),
                more: !page.cursor.is_empty(),
                as_of: as_of.as_ref().map(AsOf::of),
            });
        } else if !page.persons.is_empty() {
            put(&record::residence::tasks(&page.tasks, &page.persons));
        }
    }
    if !output.json {
        let told = as_of::sentence(as_of.as_ref());
        put(&format!("\n{count} to review. {told}"));
    }
    Ok(Exit::Done)
}
