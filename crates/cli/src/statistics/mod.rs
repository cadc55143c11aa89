//! `banyan stats`: population figures of the country or of a unit.

mod monthly;
pub(crate) mod quality;

use std::path::PathBuf;

use banyan_wire::json::statistics::{Figures, Statistics, Table};
use banyan_wire::v1;
use clap::Args;
use comfy_table::CellAlignment;

use crate::shell::as_of;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::freshness::Freshness;
use crate::shell::global::Global;
use crate::shell::output::{note, put, table, text_of};
use crate::shell::session::{Session, Usual};

#[derive(Debug, Args)]
pub(crate) struct Stats {
    /// Province, district or ward code [default: the whole country]
    #[arg(value_name = "CODE")]
    unit: Option<String>,
    /// Year of births, deaths and moves [default: the current year]
    #[arg(long, value_name = "YEAR")]
    year: Option<u32>,
    /// Table to print: units, ages or flows. --json prints all three
    #[arg(long, value_name = "NAME", default_value = "units")]
    table: Table,
    /// Print the table as CSV, with every column
    #[arg(long)]
    csv: bool,
    /// Instead, report this month's opening count, births, deaths, moves and closing count: yyyy-mm
    #[arg(long, value_name = "MONTH", conflicts_with_all = ["year", "table"], value_parser = banyan_reports::parse_month)]
    month: Option<(u32, u32)>,
    /// With --month, write the report to a new .xlsx or .csv file
    #[arg(long, value_name = "FILE", requires = "month", conflicts_with = "csv")]
    out: Option<PathBuf>,
    #[command(flatten)]
    freshness: Freshness,
}

pub(crate) async fn run(global: &Global, command: Stats) -> Result<Exit, Failure> {
    if command.csv && global.output().json {
        return Err(Failure::new(
            Exit::Usage,
            "--csv cannot be used with --json",
        ));
    }
    if let Some(month) = command.month {
        return monthly::run(global, command, month).await;
    }
    let request = v1::GetStatisticsRequest {
        unit: command.unit.unwrap_or_default(),
        year: command.year.unwrap_or_default(),
        consistency: Some(command.freshness.consistency(false)?),
    };
    let session = Session::open(global, Usual::Nobody)?;
    let response = session
        .client
        .get_statistics(session.node.as_deref(), request)
        .await?
        .answer;
    let statistics = Statistics::of(&response);
    let mut notes = format!(
        "Births, deaths and moves are those of {}.\n",
        statistics.year
    );
    if let Some(step) = statistics.rounded_to {
        notes += &format!(
            "Counts are rounded down to a multiple of {step}; smaller ones are suppressed.\n\
             Ratios of small counts are left out.\n"
        );
    }
    notes += &as_of::sentence(response.as_of.as_ref());
    if command.csv {
        put(&statistics.csv(command.table));
        note(&notes);
    } else {
        let text = || format!("{}\n\n{notes}", render(&response, command.table));
        global.output().answer(&statistics, text);
    }
    Ok(Exit::Done)
}

fn render(response: &v1::GetStatisticsResponse, which: Table) -> String {
    let mut statistics = Statistics::of(response);
    statistics.drop_coarse_ratios();
    let suppressed = || format!("<{}", statistics.rounded_to.unwrap_or_default());
    let count = |count: Option<u64>| count.map_or_else(suppressed, |it| it.to_string());
    let ratio = |ratio: Option<f64>| ratio.map_or_else(|| "-".to_owned(), |it| format!("{it:.1}"));
    let unit = |it: &Figures, name: &str| {
        [
            it.unit.clone(),
            if name.is_empty() {
                "(in no subunit)"
            } else {
                name
            }
            .to_owned(),
            count(it.population),
            ratio(it.sex_ratio),
            count(it.births),
            count(it.deaths),
            count(it.moved_in),
            count(it.moved_out),
            ratio(it.card_coverage),
            ratio(it.incomplete_share),
        ]
    };
    let (mut rows, text_columns) = match which {
        Table::Units => {
            let mut rows = table([
                "unit",
                "name",
                "population",
                "sex ratio",
                "births",
                "deaths",
                "moved in",
                "moved out",
                "cards %",
                "incomplete %",
            ]);
            let parts = statistics
                .parts
                .iter()
                .filter(|it| !it.is_empty_remainder());
            rows.add_rows(parts.map(|it| unit(it, &it.name)));
            let total = &statistics.total;
            rows.add_row(unit(total, format!("{} (total)", total.name).trim_start()));
            (rows, 2)
        }
        Table::Ages => {
            let mut rows = table(["age", "male", "female"]);
            rows.add_rows(
                statistics
                    .ages
                    .iter()
                    .map(|it| [it.label(), count(it.male), count(it.female)]),
            );
            (rows, 1)
        }
        Table::Flows => {
            let mut rows = table(["from", "to", "moves"]);
            for flow in &statistics.flows {
                rows.add_row([
                    &flow.origin_name,
                    &flow.destination_name,
                    &flow.moves.to_string(),
                ]);
            }
            (rows, 2)
        }
    };
    for column in rows.column_iter_mut().skip(text_columns) {
        column.set_cell_alignment(CellAlignment::Right);
    }
    text_of(&rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_omits_ratios_of_small_rounded_counts() {
        for (rounded_to, female, is_shown) in [(10, 20, false), (10, 200, true), (0, 20, true)] {
            let response = v1::GetStatisticsResponse {
                rounded_to,
                total: Some(v1::UnitFigures {
                    male: Some(female / 2 * 3),
                    female: Some(female),
                    ..Default::default()
                }),
                ..Default::default()
            };
            assert_eq!(render(&response, Table::Units).contains("150.0"), is_shown);
        }
    }
}
