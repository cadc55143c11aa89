//! The place picker: a province, then one of its wards, grouped by district where there are any.
//! A unit is also found by its former names. The place of a past event may be a former unit.

use std::collections::{BTreeMap, BTreeSet};

use axum::extract::Path;
use banyan_domain::{AreaCode, CalendarDate, UnitsOn, fold};
use banyan_wire::person::date_to_wire;
use banyan_wire::v1;
use maud::{Html, html};

use super::field::{Choices, options_keeping};
use super::former::{self, Former};
use crate::input::ABROAD;
use crate::{Failure, Input, Page, places, ui};

/// Queries for the options that a picker offers besides today's wards.
const DISTRICTS: &str = "districts";
const FORMER: &str = "former";

/// What a place picker asks for.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Extent {
    Address,
    /// No street.
    Unit,
    /// No street and no other country, but also a whole district.
    Area,
}

/// Serves the options that the script loads when a province is chosen.
pub(crate) async fn wards(
    page: Page,
    Path(province): Path<String>,
) -> Result<axum::response::Html<String>, Failure> {
    let (known, query) = (
        page.service().units()?,
        page.uri.query().unwrap_or_default(),
    );
    let options = ward_options(
        &page,
        known.list(),
        &known.reform_eves(),
        &province,
        "",
        query,
    );
    Ok(axum::response::Html(options.into_string()))
}

/// The caller's area as a place.
pub(crate) fn own_place(page: &Page) -> Option<v1::Place> {
    let known = page.service().units().ok()?;
    let units = known.list();
    let own = units.today(page.actor().role.area()?);
    Some(places::in_units(std::iter::successors(own, |it| {
        units.above(*it)
    })))
}

/// Viet Nam, then the other countries by name.
pub(super) fn countries(page: &Page) -> Choices {
    let all = ui::countries(page.language);
    let mut all: Choices = all.map(|(code, name)| (code.into(), name.into())).collect();
    all.sort_by_cached_key(|(code, name)| (code != "VN", fold(name)));
    all
}

/// A list for each chosen country, and one to add another.
pub(super) fn nationalities(page: &Page, name: &str, label: &str, value: &str) -> Html {
    const LISTS_MAX: usize = 16;
    let (all, mut codes) = (countries(page), banyan_wire::text::countries(value));
    codes.resize((codes.len() + 1).clamp(2, LISTS_MAX), String::new());
    html! {
        .picker {
            @for (at, code) in codes.iter().enumerate() {
                @let label = page.t(if at == 0 { label } else { "form.another_country" });
                select name={ (name) "[]" } aria-label=(label) data-search=(label) {
                    option value="" { "—" }
                    (options_keeping(page, &all, code))
                }
            }
        }
    }
}

pub(super) fn controls(
    page: &Page,
    input: &Input,
    name: &str,
    extent: Extent,
    is_past: bool,
) -> Html {
    let is_area = extent == Extent::Area;
    let known = match page.service().units() {
        Ok(known) => known,
        Err(detail) => {
            return html! {
                p.error { (page.error_text(&detail)) }
                @for (name, value) in input.under(name) { (ui::hidden(name, value)) }
            };
        }
    };
    let province = input.part(name, "province");
    let (list, eves) = (known.list(), known.reform_eves());
    let query = match is_area {
        true => DISTRICTS,
        false if is_past => FORMER,
        false => "",
    };
    let part = |part: &str| format!("{name}.{part}");
    let (detail, foreign) = (input.part(name, "detail"), countries(page).split_off(1));
    html! {
        .picker {
            div {
                label for=(part("province")) { (page.t("field.province")) }
                select id=(part("province")) name=(part("province")) data-search data-province=(query) data-alias=(page.t("form.alias")) {
                    (province_options(page, list, &eves, province, query))
                }
            }
            .ward {
                label for=(part("ward")) { (page.t("field.ward")) }
                select id=(part("ward")) name=(part("ward")) data-search data-alias=(page.t("form.alias")) data-failed=(page.t("form.wards_failed")) {
                    (ward_options(page, list, &eves, province, input.part(name, "ward"), query))
                }
            }
            @if !is_area {
                .country {
                    label for=(part("country")) { (page.t("form.country")) }
                    select id=(part("country")) name=(part("country")) data-search {
                        option value="" { "—" }
                        (options_keeping(page, &foreign, input.part(name, "country")))
                    }
                }
            }
            @if extent == Extent::Address || !detail.is_empty() {
                label { (page.t("field.detail")) input type="text" name=(part("detail")) value=(detail); }
            }
            noscript { button.button.secondary name="step" value="edit" { (page.t("form.load_wards")) } }
        }
    }
}

/// Today's units. The script also matches the names in `data-also`.
fn current_options(choices: &Choices, aliases: &BTreeMap<String, String>, value: &str) -> Html {
    html! {
        @for (code, name) in choices {
            option value=(code) selected[code == value] data-also=[code.rsplit('.').next().and_then(|it| aliases.get(it))] { (name) }
        }
    }
}

fn former_option(page: &Page, unit: &Former<'_>, code: &str, value: &str) -> Html {
    let last_day = ui::date(Some(&date_to_wire(unit.last_day)));
    html! {
        option value=(code) selected[code == value] data-former=(unit.names[0]) { (page.tf("form.former", &[&unit.names[0], &last_day])) }
    }
}

fn province_options(
    page: &Page,
    units: UnitsOn<'_>,
    eves: &[CalendarDate],
    value: &str,
    query: &str,
) -> Html {
    let provinces = units.provinces();
    let mut provinces =
        Choices::from_iter(provinces.map(|(code, name)| (code.as_str().into(), name.into())));
    provinces.sort_by_cached_key(|(_, name)| fold(name));
    provinces.insert(0, (String::new(), "—".to_owned()));
    provinces.extend((query != DISTRICTS).then(|| (ABROAD.into(), page.t("form.abroad").into())));
    let mut former = former::units(units, eves, None);
    let aliases = former::aliases(units, &former);
    let mut listed = BTreeSet::from_iter(provinces.iter().map(|it| it.0.clone()));
    former.retain(|it| query == FORMER && listed.insert(it.place.province.clone()));
    former.sort_by_cached_key(|it| fold(it.names[0]));
    html! {
        (current_options(&provinces, &aliases, value))
        @for unit in &former { (former_option(page, unit, &unit.place.province, value)) }
        // A record keeps the units that it was written with, even after they are abolished.
        @if !listed.contains(value) { option value=(value) selected { (page.unit_name(value)) } }
    }
}

fn ward_options(
    page: &Page,
    units: UnitsOn<'_>,
    eves: &[CalendarDate],
    province: &str,
    value: &str,
    query: &str,
) -> Html {
    let code = |it: &Former<'_>| format!("{}.{}", it.place.district, it.place.ward);
    let districts = current_wards(units, province, query == DISTRICTS);
    let area = AreaCode::parse(province).ok();
    let mut former = area.map_or(Vec::new(), |_| former::units(units, eves, area));
    let aliases = former::aliases(units, &former);
    let mut listed = BTreeSet::from_iter(districts.values().flatten().map(|it| it.0.clone()));
    former.retain(|it| query == FORMER && it.place.province == province && listed.insert(code(it)));
    former.sort_by_cached_key(|it| (it.names.get(1).map(|it| fold(it)), fold(it.names[0])));
    html! {
        option value="" { "—" }
        @if let Some((district, ward)) = value.split_once('.').filter(|_| !listed.contains(value)) {
            @let place = v1::Place { province: province.into(), district: district.into(), ward: ward.into(), ..Default::default() };
            option value=(value) selected { (ui::place(page.language, units, &place, None, places::Naming::Recorded)) }
        }
        @for (district, wards) in &districts {
            @let wards = current_options(wards, &aliases, value);
            @if district.is_empty() { (wards) } @else { optgroup label=(district) { (wards) } }
        }
        @for group in former.chunk_by(|one, next| one.names[1..] == next.names[1..]) {
            optgroup label=(group[0].names[1..].join(", ")) { @for unit in group { (former_option(page, unit, &code(unit), value)) } }
        }
    }
}

/// A province's wards by the names of their districts.
fn current_wards<'a>(
    units: UnitsOn<'a>,
    province: &str,
    with_districts: bool,
) -> BTreeMap<&'a str, Choices> {
    let name = |unit| units.name(unit).unwrap_or_default();
    let mut districts: BTreeMap<&str, Choices> = BTreeMap::new();
    if let Ok(province) = AreaCode::parse(province) {
        for unit in units
            .all()
            .filter(|unit| with_districts && matches!(unit, AreaCode::District(_)))
        {
            if units.above(unit) == Some(province) {
                let whole = (format!("{}.", unit.as_str()), name(unit).to_owned());
                districts.entry("").or_default().push(whole);
            }
        }
        for ward in units.all().filter(|unit| matches!(unit, AreaCode::Ward(_))) {
            let district = units
                .above(ward)
                .filter(|unit| matches!(unit, AreaCode::District(_)));
            if units.above(district.unwrap_or(ward)) == Some(province) {
                let code = format!(
                    "{}.{}",
                    district.as_ref().map_or("", AreaCode::as_str),
                    ward.as_str()
                );
                districts
                    .entry(district.map_or("", name))
                    .or_default()
                    .push((code, name(ward).to_owned()));
            }
        }
    }
    for wards in districts.values_mut() {
        wards.sort_by_cached_key(|(_, name)| fold(name));
    }
    districts
}
