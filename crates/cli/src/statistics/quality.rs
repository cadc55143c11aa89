//! `banyan quality`: completeness, findings and open duplicates by administrative unit.

use banyan_wire::json::AsOf;
use banyan_wire::json::units::Quality;
use banyan_wire::v1;
use clap::Subcommand;
use comfy_table::CellAlignment;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::as_of;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::freshness::Freshness;
use crate::shell::global::Global;
use crate::shell::output::{table, text_of};
use crate::shell::session::{Session, Usual};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Show completeness, findings and open duplicates for a unit and its subunits
    Report {
        /// Province, district or ward code [default: your area, or the whole country]
        #[arg(long, value_name = "CODE")]
        unit: Option<String>,
        #[command(flatten)]
        freshness: Freshness,
    },
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Report {
    total: Quality,
    parts: Vec<Quality>,
    as_of: Option<AsOf>,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let Command::Report { unit, freshness } = command;
    let request = v1::CountResidentsRequest {
        unit: unit.unwrap_or_default(),
        consistency: Some(freshness.consistency(false)?),
        quality: true,
    };
    let session = Session::open(global, Usual::Nobody)?;
    let response = session
        .client
        .count_residents(session.node.as_deref(), request)
        .await?
        .answer;
    let mut rows = response.quality.into_iter().map(Quality::from);
    let total = rows
        .next()
        .ok_or_else(|| Failure::new(Exit::Fault, "the node's release has no quality report"))?;
    if !total.unit.is_empty() && total.name.is_empty() && total.residents == 0 {
        return Err(Failure::new(
            Exit::NotFound,
            format!("no current or former unit has the code {}", total.unit),
        ));
    }
    let report = Report {
        total,
        parts: rows.collect(),
        as_of: response.as_of.as_ref().map(AsOf::of),
    };
    global.output().answer(&report, || {
        format!(
            "{}\n\n{}",
            render(&report),
            as_of::sentence(response.as_of.as_ref())
        )
    });
    Ok(Exit::Done)
}

fn render(report: &Report) -> String {
    let mut units = table([
        "unit",
        "name",
        "residents",
        "complete",
        "with findings",
        "open duplicates",
    ]);
    let parts = report.parts.iter().filter(|row| row.residents > 0);
    for (row, name) in parts
        .map(|row| (row, row.name.as_str()))
        .chain([(&report.total, "(total)")])
    {
        // Rounded down, so that 100.0% means every record.
        let permille = (row.complete * 1000).checked_div(row.residents);
        let complete = permille.map_or_else(String::new, |it| format!("{}.{}%", it / 10, it % 10));
        units.add_row([
            &row.unit,
            name,
            &row.residents.to_string(),
            &complete,
            &row.with_findings.to_string(),
            &row.open_duplicates.to_string(),
        ]);
    }
    for column in units.column_iter_mut().skip(2) {
        column.set_cell_alignment(CellAlignment::Right);
    }
    let mut sections = vec![text_of(&units)];
    for (header, counts) in [
        ("missing item", &report.total.missing),
        ("finding", &report.total.findings),
    ] {
        let mut rows = table([header, "records"]);
        rows.add_rows(
            counts
                .iter()
                .map(|(name, count)| [name.clone(), count.to_string()]),
        );
        sections.extend((!counts.is_empty()).then(|| text_of(&rows)));
    }
    sections.join("\n\n")
}
