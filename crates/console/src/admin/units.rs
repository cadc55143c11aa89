//! Administrative units: browsing them, the decisions on one unit, and the PIN prefixes of countries.

use axum::extract::Path;
use banyan_domain::{AreaCode, CommandName, UnitsOn, fold};
use banyan_wire::v1::{self, ReformUnits, UnitChange, command::Kind};
use maud::{Html, html};

use super::entry_form::Choices;
use super::{CENTRE, Decision, decided, frame, row};
use crate::form::Field;
use crate::queue::Queue;
use crate::{Failure, Input, Page, Reply, ui};

const NAMES_SHOWN: usize = 3;
const CODE: &str = "units[0].unit";
const NAME: &str = "units[0].name";

/// Edits a change that starts as “the unit continues”.
type Builder = fn(UnitsOn<'_>, AreaCode, &Input, &mut UnitChange) -> Vec<Field>;

const FORMS: &[(&str, Builder)] = &[
    ("rename", |_, _, _, _| {
        vec![Field::text(NAME, "admin.new_name")]
    }),
    ("merge", merge),
    ("split", split),
    ("move", reassign),
    ("abolish", |_, _, _, _| Vec::new()),
];

/// The direct subunits by name, or the provinces.
pub(super) fn below(units: UnitsOn<'_>, parent: Option<AreaCode>) -> Choices {
    let parts = units.all().filter(|unit| units.above(*unit) == parent);
    let mut parts: Choices = parts
        .filter_map(|unit| Some((unit.as_str().into(), units.name(unit)?.into())))
        .collect();
    parts.sort_by_cached_key(|(_, name)| fold(name));
    parts
}

fn full_name(units: UnitsOn<'_>, unit: AreaCode) -> String {
    let line = std::iter::successors(Some(unit), |unit| units.above(*unit));
    ui::join(", ", line.filter_map(|unit| units.name(unit)))
}

pub(super) async fn reforms(page: &Page) -> Result<Vec<v1::DecidedReform>, Failure> {
    let mut all = Vec::<v1::DecidedReform>::new();
    loop {
        let after = all.last().map_or(0, |it| it.number);
        let part = page
            .call(v1::ListReformsRequest {
                after,
                ..Default::default()
            })
            .await?;
        page.saw(part.as_of.as_ref());
        all.extend(part.reforms);
        if !part.more {
            return Ok(all);
        }
    }
}

fn names(page: &Page, reform: &ReformUnits) -> Vec<String> {
    let units = reform.units.iter().map(|it| {
        if it.name.is_empty() {
            page.unit_name(&it.unit)
        } else {
            it.name.clone()
        }
    });
    let ended = reform
        .ended
        .iter()
        .map(|it| page.tf("admin.abolished", &[&page.unit_name(it)]));
    let countries = reform
        .countries
        .iter()
        .map(|it| format!("{}: {}", page.country(&it.country), it.number));
    units.chain(ended).chain(countries).collect()
}

pub(super) fn describe(page: &Page, reform: &ReformUnits) -> String {
    let mut names = names(page, reform);
    if let ([it], [name]) = (&reform.units[..], &mut names[..]) {
        let others = it.heir_of.iter().filter(|unit| **unit != it.unit);
        for (key, units) in [
            ("admin.takes_in", Vec::from_iter(others)),
            ("admin.split_from", Vec::from_iter(&it.part_of)),
            ("admin.placed_under", vec![&it.above]),
        ] {
            let units = ui::join(", ", units.into_iter().map(|unit| page.unit_name(unit)));
            if !units.is_empty() {
                *name = page.tf(key, &[&*name, &units]);
            }
        }
    }
    let first = ui::join("; ", names.iter().take(NAMES_SHOWN));
    match names.len().saturating_sub(NAMES_SHOWN) {
        0 => first,
        more => page.tf("admin.and_more", &[&first, &more]),
    }
}

async fn decisions(page: &Page) -> Result<Html, Failure> {
    let rows = reforms(page).await?.into_iter().rev().map(|it| {
        let (reform, source) = (it.reform.unwrap_or_default(), decided(it.provenance.as_ref()));
        // A prefix applies at once, whatever date is stored with it.
        let is_dated = !reform.units.is_empty() || !reform.ended.is_empty();
        let cells = html! {
            td { (describe(page, &reform)) }
            td { @if is_dated { (ui::date(reform.since.as_ref())) } }
            td {
                (it.number) " · " (source)
                @if let Some(by) = &it.withdrawn {
                    br; span.tag.bad { (page.t("admin.reform_withdrawn")) } " " (decided(Some(by)))
                } @else if is_dated && can_withdraw(page, reform.since) {
                    br; a href={ "/console/admin/units/withdraw/" (it.number) } { (page.t("admin.units.withdraw")) }
                }
            }
        };
        (format!("{} {source}", names(page, &reform).join(" ")), cells)
    });
    let heads = ["admin.changed", "counter.effective", "admin.decision"];
    Ok(Queue::of_all(page, "admin.reforms", &heads, rows.collect())
        .empty("admin.none")
        .render(page))
}

pub(super) async fn show(page: Page, input: Input) -> Reply {
    page.require(CENTRE)?;
    let decisions = if input.checked("unit") {
        None
    } else {
        Some(decisions(&page).await?)
    };
    let known = page.service().units()?;
    let units = known.list();
    let unit = AreaCode::parse(input.get("unit"))
        .ok()
        .and_then(|it| units.today(it));
    let button = |action: &str| {
        html! {
            a.button.secondary href={ "/console/admin/units/" (action) @if let Some(unit) = unit { "?unit=" (unit.as_str()) } } { (page.label("admin.units", action)) }
        }
    };
    let parts = below(units, unit);
    let body = html! {
        @if let Some(unit) = unit {
            h2 { (full_name(units, unit)) " (" (unit.as_str()) ")" }
            .actions {
                @for (action, _) in FORMS {
                    @if units.above(unit).is_some() || !matches!(*action, "move" | "abolish") { (button(action)) }
                }
            }
        } @else {
            .actions { @for action in ["upload", "country"] { (button(action)) } }
        }
        @if !parts.is_empty() {
            section.card {
                p.muted { (page.t("admin.choose_unit")) }
                ul.unit-list { @for (code, name) in parts { li { a href={ "?unit=" (code) } { (name) } } } }
            }
        }
        @if let Some(decisions) = decisions { (decisions) }
    };
    Ok(frame(&page, &input, "admin.units", body))
}

pub(super) async fn change(page: Page, Path(action): Path<String>, mut input: Input) -> Reply {
    page.require(CENTRE)?;
    let (mut reform, mut about, mut fields) = (ReformUnits::default(), html! {}, Vec::new());
    if action == "country" {
        let [country, number] = ["countries[0].country", "countries[0].number"];
        input.suggest("since", ui::date(Some(&page.today())));
        fields.extend([
            Field::hidden("since"),
            Field::country(country, "admin.country"),
            Field::digits(number, "admin.prefix"),
        ]);
        reform.countries.push(v1::CountryChange {
            country: input.get(country).into(),
            number: input.digits(number),
        });
    } else {
        let (known, code) = (page.service().units()?, input.get("unit").to_owned());
        let unit = AreaCode::parse(&code)
            .ok()
            .filter(|it| known.list().knows(*it))
            .ok_or(Failure::NotFound)?;
        let mut change = UnitChange {
            unit: if input.checked(CODE) {
                input.digits(CODE)
            } else {
                code.clone()
            },
            name: input.get(NAME).into(),
            heir_of: vec![code.clone()],
            ..Default::default()
        };
        fields = row(FORMS, &action)?(known.list(), unit, &input, &mut change);
        fields.extend([
            Field::hidden("unit"),
            Field::date("since", "counter.effective").hint("admin.since_hint"),
        ]);
        about = html! { h2 { (full_name(known.list(), unit)) } };
        match action.as_str() {
            "abolish" => reform.ended.push(code),
            _ => reform.units.push(change),
        }
    }
    reform.since = input.date("since");
    let decision = Decision {
        title: format!("admin.units.{action}"),
        command: CommandName::ReformUnits,
        fields,
        about,
        kind: Kind::ReformUnits(reform.into()),
        then: "/console/admin/units?saved=1".into(),
    };
    decision.run(&page, &mut input).await
}

/// Whether to offer the withdrawal of a reform that takes effect on this day.
pub(super) fn can_withdraw(page: &Page, since: Option<v1::Date>) -> bool {
    let day = |it: v1::Date| (it.year, it.month, it.day);
    since.map(day) > Some(day(page.today())) && page.service().has_reversals()
}

pub(super) async fn withdraw(page: Page, Path(number): Path<u32>, mut input: Input) -> Reply {
    page.require(CENTRE)?;
    let found = reforms(&page)
        .await?
        .into_iter()
        .find(|it| it.number == number);
    let reform = found.and_then(|it| it.reform).ok_or(Failure::NotFound)?;
    let reason = input.get("reason").into();
    let decision = Decision {
        title: "admin.units.withdraw".into(),
        command: CommandName::WithdrawReform,
        fields: vec![Field::textarea("reason", "field.reason")],
        about: html! { h2 { (describe(&page, &reform)) " · " (ui::date(reform.since.as_ref())) } },
        kind: Kind::WithdrawReform(v1::WithdrawReform { number, reason }.into()),
        then: "/console/admin/units?saved=1".into(),
    };
    decision.run(&page, &mut input).await
}

fn merge(units: UnitsOn<'_>, unit: AreaCode, input: &Input, change: &mut UnitChange) -> Vec<Field> {
    let mut others = below(units, units.above(unit));
    others.retain(|(code, _)| code != unit.as_str() && code.len() == unit.as_str().len());
    change.heir_of.extend(input.ticked("units[0].heir_of"));
    vec![
        Field::checks("units[0].heir_of", "admin.merged_units", others).required(),
        Field::text(NAME, "admin.new_name").optional(),
        new_code(units, input, change).optional(),
    ]
}

fn split(units: UnitsOn<'_>, _: AreaCode, input: &Input, change: &mut UnitChange) -> Vec<Field> {
    change.part_of = std::mem::take(&mut change.heir_of);
    vec![
        Field::text(NAME, "admin.new_unit"),
        new_code(units, input, change),
    ]
}

/// A mistyped code must not redefine another unit. A repeated confirmation finds its own.
fn new_code(units: UnitsOn<'_>, input: &Input, change: &UnitChange) -> Field {
    let is_taken = AreaCode::parse(&change.unit).is_ok_and(|it| units.has(it))
        && !change.heir_of.contains(&change.unit);
    Field::digits(CODE, "admin.new_code")
        .refuse_if(is_taken && input.get("step") != "confirm", "admin.taken")
}

fn reassign(
    units: UnitsOn<'_>,
    unit: AreaCode,
    input: &Input,
    change: &mut UnitChange,
) -> Vec<Field> {
    let parents = units
        .all()
        .filter(|it| it.as_str().len() < unit.as_str().len());
    let parents = parents.map(|it| (it.as_str().to_owned(), full_name(units, it)));
    change.above = input.get("units[0].above").into();
    vec![Field::select(
        "units[0].above",
        "admin.new_parent",
        parents.collect(),
    )]
}
