//! A month's applications, online share and days taken. Small counts follow the rule of statistics.

use std::collections::BTreeMap;

use banyan_domain::applications::{Figures, Month, Procedure};
use banyan_domain::units::Area;
use banyan_domain::{AreaCode, CalendarDate, CommandName, View};
use banyan_wire::applications::figures_to_wire;
use banyan_wire::v1::{self, ErrorDetail};

use crate::cluster::upgrade::check_enabled;
use crate::pipeline::validation::Faults;
use crate::statistics::{Precision, unit_in_force};
use crate::{CallContext, Service};

pub(crate) async fn get_application_report(
    service: &Service,
    context: &CallContext,
    request: &v1::GetApplicationReportRequest,
) -> Result<v1::GetApplicationReportResponse, ErrorDetail> {
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    check_enabled(
        reading.read(View::features)?.level,
        CommandName::FileApplication.metadata().level,
    )?;
    let (units, actor, mut faults) = (reading.units()?, context.actor(), Faults::default());
    let area = faults
        .take("unit", unit_in_force(units, &request.unit))
        .flatten()
        .or(actor.role.area());
    let today = service.reading_day(&reading);
    let day = match (request.year, request.month) {
        (0, 0) => None,
        (year, month) => {
            let year = if year == 0 {
                today.year()
            } else {
                u16::try_from(year).unwrap_or(u16::MAX)
            };
            faults.take(
                "month",
                CalendarDate::new(year, u8::try_from(month).unwrap_or(0), 1),
            )
        }
    };
    let month = Month::of(faults.none(day.unwrap_or(today))?);
    let mut totals: BTreeMap<Procedure, Figures> = BTreeMap::new();
    let mut parts: BTreeMap<(Option<AreaCode>, Procedure), Figures> = BTreeMap::new();
    let sum = || {
        reading.read(|view| {
            view.visit_application_figures(
                &Area::new(units, area),
                month,
                |locality, procedure, figures| {
                    *totals.entry(procedure).or_default() += figures;
                    *parts
                        .entry((locality.part_of(units, area), procedure))
                        .or_default() += figures;
                },
            )
        })
    };
    service.read_apart(context, sum).await?;
    let precision = Precision::of(units, actor, area);
    let row = |unit: Option<AreaCode>, procedure: Procedure, figures: Figures| {
        let publish = |count| precision.publish(count).unwrap_or(0);
        let figures = Figures {
            filed: publish(figures.filed),
            decided: publish(figures.decided),
            refused: publish(figures.refused),
            late: publish(figures.late),
            working_days: publish(figures.working_days),
            registered: publish(figures.registered),
            registered_online: publish(figures.registered_online),
        };
        // An empty row would tell a small count from none.
        (figures != Figures::default()).then(|| v1::ApplicationFigures {
            unit: unit.as_ref().map_or("", |unit| unit.as_str()).into(),
            procedure: procedure.code(),
            ..figures_to_wire(&figures)
        })
    };
    Ok(v1::GetApplicationReportResponse {
        totals: totals
            .into_iter()
            .filter_map(|(procedure, figures)| row(None, procedure, figures))
            .collect(),
        parts: parts
            .into_iter()
            .filter_map(|((unit, procedure), figures)| row(unit, procedure, figures))
            .collect(),
        year: month.year.into(),
        month: month.month.into(),
        rounded_to: precision.rounded_to(),
        as_of: Some(service.close_reading(reading)?),
    })
}
