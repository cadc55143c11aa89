//! Formatting of values, and small shared components.

use axum::response::{IntoResponse as _, Redirect, Response};
use banyan_domain::units::NamedPlace;
use banyan_domain::{AreaCode, CalendarDate, Timestamp, UnitsOn};
use banyan_wire::person::{date_to_wire, place_from_wire};
use banyan_wire::v1;
use maud::{Html, ToHtml, html};

use crate::i18n::Language;
use crate::places::Naming;

/// Formats `dd/mm/yyyy`, or the year if nothing else is known.
pub(crate) fn date(date: Option<&v1::Date>) -> String {
    match date {
        None => String::new(),
        Some(date) if date.month == 0 => date.year.to_string(),
        Some(date) => format!("{:02}/{:02}/{}", date.day, date.month, date.year),
    }
}

/// Formats `dd/mm/yyyy hh:mm` in Viet Nam's time zone.
pub(crate) fn time(ms: i64) -> String {
    let day = CalendarDate::in_viet_nam(Timestamp(ms));
    let minutes = ms.saturating_sub(day.midnight_in_viet_nam().get()) / 60_000;
    format!(
        "{} {:02}:{:02}",
        date(Some(&date_to_wire(day))),
        minutes / 60,
        minutes % 60
    )
}

/// Formats `dd/mm/yyyy hh:mm:ss`.
pub(crate) fn exact_time(ms: i64) -> String {
    format!("{}:{:02}", time(ms), ms.rem_euclid(60_000) / 1000)
}

pub(crate) fn name(name: Option<&v1::PersonName>) -> String {
    name.map(|name| join(" ", [&name.family, &name.middle, &name.given]))
        .unwrap_or_default()
}

/// Joins the parts that are not empty.
pub(crate) fn join(separator: &str, parts: impl IntoIterator<Item = impl Into<String>>) -> String {
    let parts: Vec<String> = parts
        .into_iter()
        .map(Into::into)
        .filter(|part: &String| !part.is_empty())
        .collect();
    parts.join(separator)
}

/// Formats a place that was recorded on `day`. A split ward always keeps its recorded name, followed
/// by its successors.
pub(crate) fn place(
    language: Language,
    units: UnitsOn<'_>,
    place: &v1::Place,
    day: Option<CalendarDate>,
    naming: Naming,
) -> String {
    let parsed = place_from_wire(place, "").unwrap_or_default();
    let named = NamedPlace::of(units, &parsed, day);
    let written = &named.recorded;
    let codes = [&place.ward, &place.district, &place.province].map(String::as_str);
    let unknown = codes
        .into_iter()
        .filter(|code| written.iter().all(|(unit, _)| unit.as_str() != *code));
    let (unknown, names) = (join(", ", unknown), unit_names(written));
    let country = if parsed.is_abroad() {
        country(language, &place.country)
    } else {
        ""
    };
    let under = |units: &str| join(", ", [place.detail.as_str(), &unknown, units, country]);
    let today = named.now(language.t("shell.or"));
    if today.is_empty() || today == names {
        return under(&names);
    }
    if naming == Naming::Recorded || !named.successors.is_empty() {
        return language.tf("shell.now_in", &[&under(&names), &today]);
    }
    let kept = written.iter().rev().zip(named.certain.iter().rev());
    let kept = kept.take_while(|(then, now)| then == now).count();
    let former = unit_names(&written[..written.len() - kept]);
    // Without a ward, a former district is all that locates the address.
    let has_ward = matches!(named.certain.first(), Some((AreaCode::Ward(_), _)));
    if former.is_empty() || naming == Naming::Today && has_ward {
        under(&today)
    } else {
        language.tf("shell.formerly", &[&under(&today), &former])
    }
}

fn unit_names(units: &[(AreaCode, &str)]) -> String {
    join(", ", units.iter().map(|(_, name)| *name))
}

/// Each country's code and name.
pub(crate) fn countries(language: Language) -> impl Iterator<Item = (&'static str, &'static str)> {
    banyan_wire::text::country_names().map(move |(code, vietnamese, english)| match language {
        Language::English => (code, english),
        Language::Vietnamese => (code, vietnamese),
    })
}

/// A country's name, or its code if it has none.
pub(crate) fn country(language: Language, code: &str) -> &str {
    let found = countries(language).find(|(known, _)| known.eq_ignore_ascii_case(code));
    found.map_or(code, |(_, name)| name)
}

/// Whether an address that came from a browser is safe to link or redirect to.
pub(crate) fn is_console_path(path: &str) -> bool {
    path.split(['/', '?']).take(2).eq(["", "console"])
        && path.bytes().all(|byte| byte.is_ascii_graphic())
}

pub(crate) fn with_query(path: &str, pairs: &str) -> String {
    join(if path.contains('?') { "&" } else { "?" }, [path, pairs])
}

pub(crate) fn person_path(person_id: u64) -> String {
    format!("/console/persons/{person_id}")
}

pub(crate) fn redirect(path: &str) -> Response {
    Redirect::to(path).into_response()
}

/// Confirms a save, on the page to which a form returns with `saved` in the query.
pub(crate) fn saved(page: &crate::Page, input: &crate::Input) -> Html {
    html! { @if input.checked("saved") { p.notice.good role="status" { (page.t("admin.saved")) } } }
}

pub(crate) fn hidden(name: &str, value: &str) -> Html {
    html! { input type="hidden" name=(name) value=(value); }
}

pub(crate) fn summary<'a>(rows: impl IntoIterator<Item = (&'a str, impl ToHtml)>) -> Html {
    html! { dl.summary { @for (label, value) in rows { div { dt { (label) } dd { (value) } } } } }
}

/// Links to sibling pages, given as message keys and paths.
pub(crate) fn page_tabs(page: &crate::Page, label: &str, tabs: &[(&str, &str)]) -> Html {
    html! {
        nav.tabs aria-label=(page.t(label)) {
            @for (key, path) in tabs {
                a href=(path) aria-current=[(page.uri.path() == *path).then_some("page")] { (page.t(key)) }
            }
        }
    }
}

/// A table. On a phone the script stacks its cells; without scripts it scrolls, also by keyboard.
pub(crate) fn table(caption: &str, heads: &[&str], rows: Html) -> Html {
    html! {
        .table role="group" aria-label=(caption) tabindex="0" {
            table {
                caption.visually-hidden { (caption) }
                thead { tr { @for head in heads { th scope="col" { (head) } } } }
                tbody { (rows) }
            }
        }
    }
}

pub(crate) fn is_empty(html: &Html) -> bool {
    html.clone().into_string().is_empty()
}

#[cfg(test)]
mod tests {
    use banyan_domain::Units;

    use super::*;

    #[test]
    fn only_the_consoles_own_addresses_are_followed() {
        assert!(is_console_path("/console") && is_console_path("/console/counter?view=1"));
        for path in ["", "//console", "/consoles", "a:/console", "/console/\n"] {
            assert!(!is_console_path(path), "{path}");
        }
    }

    #[test]
    fn countries_are_named_in_each_language() {
        let names = |code| [Language::English, Language::Vietnamese].map(|it| country(it, code));
        assert_eq!(names("LA"), ["Laos", "Lào"]);
        assert_eq!(names("SG"), ["Singapore"; 2]);
        assert_eq!(names("XX"), ["XX"; 2]);
    }

    #[test]
    fn times_are_day_first_in_viet_nam() {
        // 2024-02-29 17:05 UTC.
        assert_eq!(time(1_709_226_300_000), "01/03/2024 00:05");
    }

    #[test]
    fn an_address_keeps_codes_that_have_no_name() {
        let written = v1::Place {
            province: "40".into(),
            ward: "99998".into(),
            detail: "Xóm 3".into(),
            ..Default::default()
        };
        assert_eq!(
            place(
                Language::English,
                Units::first_list(),
                &written,
                None,
                Naming::Today
            ),
            "Xóm 3, 99998, Nghệ An"
        );
    }
}
