//! `banyan unit`: administrative units, how many live in each, and the decisions that change them.

pub(crate) mod names;
pub(crate) mod preview;
mod reform;

use banyan_wire::v1;
use clap::{Args, Subcommand};
use comfy_table::CellAlignment;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::as_of;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::freshness::Freshness;
use crate::shell::global::Global;
use crate::shell::input::Faults;
use crate::shell::output::{table, text_of};
use crate::shell::session::{Session, Usual};
use banyan_wire::json::AsOf;
use banyan_wire::json::units::{Part, Reform, Unit};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Show the names, parents and successors of units
    Get(Get),
    /// List a unit's direct subunits, or the provinces
    List(List),
    /// Count the persons domiciled in a unit and in each subunit
    Count(Count),
    /// List administrative reforms
    Reforms(Reforms),
    /// Merge units into one of them or into a new unit
    Merge(reform::Merge),
    /// Split a new unit off an existing one
    Split(reform::Split),
    /// Rename a unit
    Rename(reform::Rename),
    /// Move a unit to another parent
    Move(reform::Move),
    /// Set the PIN prefix for births registered in a foreign country
    Country(reform::Country),
    /// Apply an administrative reform from a file
    Reform(reform::File),
    /// Withdraw a reform that is not yet in force
    Withdraw(reform::Withdraw),
}

#[derive(Debug, Args)]
pub(crate) struct Get {
    /// Unit codes: 2 digits for a province, 3 for a district, 5 for a ward; or one name
    #[arg(value_name = "UNIT", required = true)]
    units: Vec<String>,
    #[command(flatten)]
    on: On,
}

#[derive(Debug, Args)]
pub(crate) struct List {
    /// Province or district code; omit to list the provinces
    #[arg(value_name = "UNIT")]
    unit: Option<String>,
    #[command(flatten)]
    on: On,
}

/// By the list of which day.
#[derive(Debug, Args)]
struct On {
    /// Use the units in force on this date instead of today
    #[arg(long, value_name = "DATE")]
    on: Option<String>,
    #[command(flatten)]
    freshness: Freshness,
}

#[derive(Debug, Args)]
pub(crate) struct Reforms {
    /// List only reforms after this number
    #[arg(long, value_name = "NUMBER", default_value_t = 0)]
    after: u32,
    #[command(flatten)]
    freshness: Freshness,
}

#[derive(Debug, Args)]
pub(crate) struct Count {
    /// Province, district or ward code (2, 3 or 5 digits); omit for the whole country
    #[arg(value_name = "UNIT")]
    unit: Option<String>,
    #[command(flatten)]
    freshness: Freshness,
    /// Forward the read to the leader if this node is too stale to serve it
    #[arg(long)]
    forward: bool,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Shape {
    #[serde(skip_serializing_if = "Option::is_none")]
    unit: Option<String>,
    /// The dead and emigrants are not counted.
    residents: u64,
    parts: Vec<Part>,
    /// Records with no subunit or an unknown one.
    in_no_part: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    rounded_to: Option<u32>,
    as_of: Option<AsOf>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Units {
    units: Vec<Unit>,
    as_of: Option<AsOf>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Decided {
    /// Oldest first.
    reforms: Vec<Reform>,
    as_of: Option<AsOf>,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    match command {
        Command::Get(get) => self::get(global, get.units, get.on, false).await,
        Command::List(list) => {
            let unit = list.unit.into_iter().collect();
            get(global, unit, list.on, true).await
        }
        Command::Count(arguments) => count(global, arguments).await,
        Command::Reforms(reforms) => self::reforms(global, reforms).await,
        Command::Merge(merge) => merge.run(global).await,
        Command::Split(split) => split.run(global).await,
        Command::Rename(rename) => rename.run(global).await,
        Command::Country(country) => country.run(global).await,
        Command::Move(moved) => moved.run(global).await,
        Command::Reform(file) => file.run(global).await,
        Command::Withdraw(withdraw) => withdraw.run(global).await,
    }
}

/// Units, or those right below them.
async fn get(global: &Global, units: Vec<String>, on: On, parts: bool) -> Result<Exit, Failure> {
    let mut faults = Faults::default();
    let day = on.on.as_deref().and_then(|day| faults.date("--on", day));
    faults.check()?;
    // A name may be typed without quotes.
    let is_name = !parts && units.iter().any(|unit| unit.contains(char::is_alphabetic));
    let (name, units) = if is_name {
        (units.join(" "), Vec::new())
    } else {
        (String::new(), units)
    };
    let request = v1::GetUnitsRequest {
        name,
        units: units.clone(),
        parts: parts && !units.is_empty(),
        on: day,
        consistency: Some(on.freshness.consistency(false)?),
        ..v1::GetUnitsRequest::default()
    };
    let session = Session::open(global, Usual::Nobody)?;
    let answer = session
        .client
        .get_units(session.node.as_deref(), request)
        .await?;
    let answer = answer.answer;
    let mut found = answer.units;
    if let Some(missing) = units
        .iter()
        .find(|unit| !found.iter().any(|one| one.unit == **unit))
    {
        return Err(Failure::new(
            Exit::NotFound,
            format!("no current or former unit has the code {missing}"),
        ));
    }
    if is_name && found.is_empty() {
        let advice = "To find a former unit, add --on with a date when it existed.";
        return Err(Failure::new(Exit::NotFound, "no unit has this name").with_advice(advice));
    }
    if parts {
        found.retain(|unit| !units.contains(&unit.unit));
    }
    let shape = Units {
        units: found.iter().map(Unit::of).collect(),
        as_of: answer.as_of.as_ref().map(AsOf::of),
    };
    global.output().answer(&shape, || {
        let mut rows = table(["unit", "name", "part of", "status"]);
        for unit in &found {
            let today = match unit.today.as_str() {
                "" => String::from("not yet created"),
                today if today == unit.unit => String::from("exists"),
                today => format!("merged into {today}"),
            };
            rows.add_row([&unit.unit, &unit.name, &unit.above, &today]);
        }
        let as_of = as_of::sentence(answer.as_of.as_ref());
        format!("{}\n\n{as_of}", text_of(&rows))
    });
    Ok(Exit::Done)
}

async fn reforms(global: &Global, arguments: Reforms) -> Result<Exit, Failure> {
    let mut request = v1::ListReformsRequest {
        after: arguments.after,
        limit: 0,
        consistency: Some(arguments.freshness.consistency(false)?),
    };
    let session = Session::open(global, Usual::Nobody)?;
    let mut reforms = Vec::new();
    let as_of = loop {
        let node = session.node.as_deref();
        let page = session
            .client
            .list_reforms(node, request.clone())
            .await?
            .answer;
        let last = page.reforms.last().map(|reform| reform.number);
        reforms.extend(page.reforms.into_iter().map(Reform::of));
        match last {
            Some(last) if page.more => request.after = last,
            _ => break page.as_of,
        }
    };
    let shape = Decided {
        reforms,
        as_of: as_of.as_ref().map(AsOf::of),
    };
    global.output().answer(&shape, || {
        let mut rows = table([
            "reform",
            "since",
            "changed",
            "ended",
            "countries",
            "document",
            "office",
        ]);
        for reform in &shape.reforms {
            // The digits of countries count from the decision on.
            let since: &str = match (reform.units, reform.ended) {
                _ if reform.withdrawn.is_some() => &format!("{} (withdrawn)", reform.since),
                (0, 0) => "at once",
                _ => &reform.since,
            };
            rows.add_row([
                &reform.number.to_string(),
                since,
                &reform.units.to_string(),
                &reform.ended.to_string(),
                &reform.countries.join(", "),
                &reform.document,
                &reform.office,
            ]);
        }
        format!("{}\n\n{}", text_of(&rows), as_of::sentence(as_of.as_ref()))
    });
    Ok(Exit::Done)
}

async fn count(global: &Global, arguments: Count) -> Result<Exit, Failure> {
    let request = v1::CountResidentsRequest {
        unit: arguments.unit.clone().unwrap_or_default(),
        consistency: Some(arguments.freshness.consistency(arguments.forward)?),
        quality: false,
    };
    let session = Session::open(global, Usual::Nobody)?;
    let endpoint = session.node.as_deref();
    let answer = session.client.count_residents(endpoint, request).await?;
    let answer = answer.answer;
    let shape = Shape {
        unit: arguments.unit,
        residents: answer.residents,
        parts: answer.parts.into_iter().map(Part::of).collect(),
        in_no_part: answer.in_no_part,
        rounded_to: banyan_wire::cards::given(answer.rounded_to),
        as_of: answer.as_of.as_ref().map(AsOf::of),
    };
    global.output().answer(&shape, || {
        format!(
            "{}\n\n{}",
            told(&shape),
            as_of::sentence(answer.as_of.as_ref())
        )
    });
    Ok(Exit::Done)
}

fn told(shape: &Shape) -> String {
    let mut rows = table(["unit", "name", "residents"]);
    for part in &shape.parts {
        let name = part.name.as_deref().unwrap_or_default();
        rows.add_row([&part.unit, name, &part.residents.to_string()]);
    }
    if shape.in_no_part > 0 && !shape.parts.is_empty() {
        rows.add_row(["", "(in none of these)", &shape.in_no_part.to_string()]);
    }
    let (unit, name) = match &shape.unit {
        Some(unit) => (unit.as_str(), "(all of it)"),
        None => ("", "Việt Nam"),
    };
    rows.add_row([unit, name, &shape.residents.to_string()]);
    if let Some(numbers) = rows.column_mut(2) {
        numbers.set_cell_alignment(CellAlignment::Right);
    }
    text_of(&rows) + &rounding(shape.rounded_to)
}

/// The note under a table of counts, if they are rounded.
pub(super) fn rounding(step: Option<u32>) -> String {
    step.map_or_else(String::new, |step| {
        format!("\nCounts beyond your area are rounded down to a multiple of {step}: 0 means fewer than {step}.")
    })
}
