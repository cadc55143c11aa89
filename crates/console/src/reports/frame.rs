//! What lists and reports share: the choice of unit, tabs, and the heading of a printout.

use std::iter::successors;

use banyan_domain::AreaCode;
use banyan_domain::statistics::FIRST_YEAR;
use banyan_wire::v1::{self, ErrorDetail};
use maud::{Html, html};

use crate::form::Field;
use crate::{Failure, Input, Page, filter, ui};

pub(super) const REPORTS: [(&str, &str); 4] = [
    ("report.monthly", "/console/reports"),
    ("report.applications", "/console/reports/applications"),
    ("report.quality", "/console/reports/quality"),
    ("report.scan", "/console/reports/duplicates"),
];

/// [`unit_choice`] on a page that is only for offices.
pub(super) fn unit_field(page: &Page, input: &mut Input) -> Result<Field, Failure> {
    page.require(super::OFFICES)?;
    unit_choice(page, input)
}

/// Sets `unit` to a unit in force, by default the officer's own, and returns its control. The
/// centre is offered every province, and the subunits of the chosen one.
pub(super) fn unit_choice(page: &Page, input: &mut Input) -> Result<Field, Failure> {
    let known = page.service().units()?;
    let units = known.list();
    let own = page
        .actor()
        .role
        .area()
        .map(|it| units.today(it).unwrap_or(it));
    let chosen = match input.get("unit") {
        "" => own,
        code => Some(
            AreaCode::parse(code)
                .ok()
                .and_then(|it| units.today(it))
                .ok_or(Failure::NotFound)?,
        ),
    };
    input.set("unit", chosen.as_ref().map_or("", AreaCode::as_str));
    let upwards = |unit| successors(Some(unit), |it| units.above(*it));
    let root = own.or_else(|| upwards(chosen?).last());
    let offered = units.all().filter(|unit| {
        own.is_none() && units.above(*unit).is_none() || upwards(*unit).any(|it| Some(it) == root)
    });
    let choices = offered.map(|unit| {
        (
            unit.to_string(),
            ui::join(
                ", ",
                upwards(unit)
                    .take(if own == Some(unit) { 1 } else { 2 })
                    .filter_map(|it| units.name(it)),
            ),
        )
    });
    Ok(Field::select("unit", "map.unit", choices.collect()))
}

/// The control for a report's month, by default the present one.
pub(super) fn month_field(page: &Page, input: &mut Input) -> Field {
    let today = page.today();
    input.suggest("month", format!("{:02}/{}", today.month, today.year));
    Field::text("month", "report.month")
}

/// The year and month in [`month_field`].
pub(super) fn month(page: &Page, input: &Input) -> Result<(u32, u32), ErrorDetail> {
    let current = (page.today().year, page.today().month);
    banyan_reports::parse_month(input.get("month"))
        .ok()
        .filter(|it| (1..=12).contains(&it.1) && ((FIRST_YEAR.into(), 1)..=current).contains(it))
        .ok_or_else(|| filter::invalid("month", "filter_bad_month"))
}

/// Tabs that keep the unit, from message keys and paths.
pub(super) fn tabs<'a>(
    page: &Page,
    input: &Input,
    label: &str,
    tabs: impl IntoIterator<Item = (&'a str, impl AsRef<str>)>,
) -> Html {
    html! {
        nav.tabs aria-label=(page.t(label)) {
            @for (key, path) in tabs {
                @let path = path.as_ref();
                a href={ (path) "?unit=" (input.get("unit")) } aria-current=[(page.uri.path() == path).then_some("page")] { (page.t(key)) }
            }
        }
    }
}

pub(super) fn unit_title(page: &Page, unit: &str) -> String {
    if unit.is_empty() {
        page.t("map.country").to_owned()
    } else {
        page.unit_name(unit)
    }
}

/// Names the unit, the subject, the officer and the time.
pub(super) fn heading(page: &Page, unit: &str, subject: &str, printable: bool) -> Html {
    html! {
        .report-heading {
            div {
                h2 { (ui::join(" · ", [&unit_title(page, unit), subject])) }
                p.muted { (page.tf("report.made", &[&page.actor().principal.as_str(), &ui::time(page.now_ms())])) }
            }
            @if printable { button.button.secondary.no-print type="button" data-print { (page.t("report.print")) } }
        }
    }
}

/// The quality counts of a unit, followed by those of its subunits.
pub(super) async fn counts(page: &Page, unit: &str) -> Result<Vec<v1::UnitQuality>, ErrorDetail> {
    let counted = page
        .call(v1::CountResidentsRequest {
            unit: unit.to_owned(),
            quality: true,
            consistency: None,
        })
        .await?;
    page.saw(counted.as_of.as_ref());
    Ok(counted.quality)
}

/// Names a missing item or a finding.
pub(super) fn measure<'a>(page: &Page, name: &'a str) -> &'a str {
    page.label("finding", page.label("missing", name))
}
