//! The place picker: a province, then one of its wards, grouped by district where there are any.

use std::collections::BTreeMap;

use axum::extract::Path;
use axum::response::Html;
use banyan_domain::{AreaCode, UnitsOn, fold};
use banyan_wire::v1;
use maud::{Markup, html};

use super::field::{Choices, options, options_keeping};
use crate::input::ABROAD;
use crate::{Failure, Input, Page, places, ui};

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
) -> Result<Html<String>, Failure> {
    let districts = page.uri.query() == Some("districts");
    Ok(Html(
        ward_options(
            &page,
            page.service().units()?.list(),
            &province,
            "",
            districts,
        )
        .into_string(),
    ))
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
pub(super) fn nationalities(page: &Page, name: &str, label: &str, value: &str) -> Markup {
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

pub(super) fn controls(page: &Page, input: &Input, name: &str, extent: Extent) -> Markup {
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
    let mut provinces: Choices = known
        .list()
        .provinces()
        .map(|(code, name)| (code.as_str().to_owned(), name.to_owned()))
        .collect();
    provinces.sort_by_cached_key(|(_, name)| fold(name));
    provinces.insert(0, (String::new(), "—".to_owned()));
    provinces.extend((!is_area).then(|| (ABROAD.to_owned(), page.t("form.abroad").to_owned())));
    let part = |part: &str| format!("{name}.{part}");
    let (detail, foreign) = (input.part(name, "detail"), countries(page).split_off(1));
    // A record keeps the units that it was written with, even after they are abolished.
    if provinces.iter().all(|(code, _)| code != province) {
        provinces.push((province.to_owned(), page.unit_name(province)));
    }
    html! {
        .picker {
            div {
                label for=(part("province")) { (page.t("field.province")) }
                select id=(part("province")) name=(part("province")) data-search data-province=(if is_area { "?districts" } else { "" }) {
                    (options(&provinces, province))
                }
            }
            .ward {
                label for=(part("ward")) { (page.t("field.ward")) }
                select id=(part("ward")) name=(part("ward")) data-search data-failed=(page.t("form.wards_failed")) {
                    (ward_options(page, known.list(), province, input.part(name, "ward"), is_area))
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

fn ward_options(
    page: &Page,
    units: UnitsOn<'_>,
    province: &str,
    value: &str,
    with_districts: bool,
) -> Markup {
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
    let listed = districts.values().flatten().any(|(code, _)| code == value);
    html! {
        option value="" { "—" }
        @if let Some((district, ward)) = value.split_once('.').filter(|_| !listed) {
            @let place = v1::Place { province: province.into(), district: district.into(), ward: ward.into(), ..Default::default() };
            option value=(value) selected { (ui::place(page.language, units, &place, None)) }
        }
        @for (district, wards) in &districts {
            @if district.is_empty() { (options(wards, value)) } @else { optgroup label=(district) { (options(wards, value)) } }
        }
    }
}
