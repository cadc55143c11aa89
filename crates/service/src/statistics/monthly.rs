//! The monthly report: a unit's opening count, births, deaths, moves and closing count.

use banyan_domain::law::policy::{Action, Resource, decide};
use banyan_domain::statistics::{FIRST_YEAR, Figures, Report};
use banyan_domain::values::{Fault, reasons};
use banyan_domain::{AreaCode, CalendarDate, FeatureLevel, Timestamp, UnitsOn, View};
use banyan_wire::v1::{
    ErrorDetail, GetMonthlyReportRequest, GetMonthlyReportResponse, MonthlyFigures,
};

use super::unit_in_force;
use crate::cluster::upgrade::check_enabled;
use crate::pipeline::redaction::denied;
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

/// The counts are exact and often small, so the caller must be able to list the persons counted.
pub(crate) async fn get_monthly_report(
    service: &Service,
    context: &CallContext,
    request: &GetMonthlyReportRequest,
) -> Result<GetMonthlyReportResponse, ErrorDetail> {
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    check_enabled(
        reading.read(View::features)?.level,
        FeatureLevel::RELEASE_0_3,
    )?;
    let today = CalendarDate::in_viet_nam(Timestamp(service.clock.now_ms())).max(reading.day());
    let mut faults = Faults::default();
    let area = faults
        .take("unit", unit_in_force(reading.units()?, &request.unit))
        .flatten();
    let months = (FIRST_YEAR.into(), 1)..=(today.year().into(), today.month().into());
    if !(1..=12).contains(&request.month) || !months.contains(&(request.year, request.month)) {
        let rule = reasons::REPORT_MONTH.with(&[&FIRST_YEAR]);
        faults.0.push(Fault::new("month", rule));
    }
    let (year, month) = faults.none((request.year as u16, request.month as usize))?;
    let scope = area.map_or(Resource::Scope(None), Resource::Residents);
    decide(
        reading.units()?,
        context.actor(),
        Action::ScanPersons,
        &scope,
    )
    .map_err(|denial| denied(context.actor(), denial))?;
    let sum = || {
        let years = (year..=today.year())
            .map(|year| reading.read(|view| view.statistics(area, year, today)));
        let years = years.collect::<Result<Vec<_>, _>>()?;
        Ok(tables(reading.units()?, area, &years, month))
    };
    let tables = service.read_apart(context, sum).await?;
    Ok(GetMonthlyReportResponse {
        as_of: Some(service.close_reading(reading)?),
        ..tables
    })
}

/// `years` holds a report for each year from the month's to the current one.
fn tables(
    units: UnitsOn<'_>,
    area: Option<AreaCode>,
    years: &[Report],
    month: usize,
) -> GetMonthlyReportResponse {
    let named = |unit: Option<AreaCode>, figures: MonthlyFigures| MonthlyFigures {
        unit: unit.map(|it| it.to_string()).unwrap_or_default(),
        name: unit
            .and_then(|it| units.name(it))
            .unwrap_or_default()
            .to_owned(),
        ..figures
    };
    let all = years
        .first()
        .into_iter()
        .flat_map(|report| report.parts.keys());
    let mut parts = Vec::from_iter(all.map(|unit| {
        named(
            *unit,
            row(
                years.iter().filter_map(|report| report.parts.get(unit)),
                month,
            ),
        )
    }));
    // The first row holds the addresses in no subunit. Without subunits it only repeats the total.
    let remainder = (!parts.is_empty()).then(|| parts.remove(0));
    parts.extend(remainder.filter(|it| !parts.is_empty() && *it != MonthlyFigures::default()));
    let total = row(years.iter().map(|report| &report.total), month);
    GetMonthlyReportResponse {
        total: Some(named(area, total)),
        parts,
        as_of: None,
    }
}

/// Counts back from today's population.
fn row<'a>(years: impl Iterator<Item = &'a Figures> + Clone, month: usize) -> MonthlyFigures {
    let growth =
        |[births, deaths, moved_in, moved_out]: [i64; 4]| births - deaths + moved_in - moved_out;
    let population = years.clone().next().map_or(0, |figures| figures.population);
    let mut months = years.flat_map(|figures| figures.months).skip(month - 1);
    let movements @ [births, deaths, moved_in, moved_out] = months.next().unwrap_or_default();
    let closing = population - months.map(growth).sum::<i64>();
    let opening = closing - growth(movements);
    MonthlyFigures {
        opening,
        births,
        deaths,
        moved_in,
        moved_out,
        closing,
        ..MonthlyFigures::default()
    }
}
