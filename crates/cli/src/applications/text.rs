//! Applications and their figures as tables.

use banyan_wire::json::applications::{Application, action, procedure, procedure_of, state};
use banyan_wire::json::{date, full_name, word};
use banyan_wire::v1;
use comfy_table::CellAlignment;
use serde_json::{Value, json};

use crate::shell::moment;
use crate::shell::output::{card_table, table, text_of};
use crate::shell::session::Session;
use crate::units::names::Named;

/// A value of the command that an application holds.
enum Cell {
    Text(String),
    Place(v1::Place),
}

pub(super) fn list(applications: &[v1::Application]) -> String {
    if applications.is_empty() {
        return "No applications.".to_owned();
    }
    let mut rows = table(["id", "procedure", "applicant", "state", "filed", "deadline"]);
    for it in applications {
        let id = match &it.correction {
            Some(request) => format!("{}, request {}", request.pin, request.number),
            None => it.id.clone(),
        };
        rows.add_row([
            id,
            procedure(procedure_of(it)),
            name(it.applicant_name.as_ref()),
            standing(it),
            moment::local(it.filed_ms),
            deadline(it),
        ]);
    }
    format!("{}\nApplications: {}.", text_of(&rows), applications.len())
}

pub(super) async fn card(session: &Session, it: &v1::Application) -> String {
    let number = |it: u32| {
        if it == 0 {
            String::new()
        } else {
            it.to_string()
        }
    };
    let applicant = format!("{} {}", it.applicant_pin, name(it.applicant_name.as_ref()));
    let mut rows = vec![
        ("application".to_owned(), it.id.clone()),
        ("state".into(), standing(it)),
        ("version".into(), number(it.version)),
        ("deadline".into(), deadline(it)),
        ("applicant".into(), applicant),
        ("filed through".into(), it.portal.clone()),
        ("procedure".into(), procedure(procedure_of(it))),
    ];
    rows.extend(applied_for(session, it).await);
    for (at, party) in it.parties.iter().enumerate() {
        let (role, agreement) = (party.role().as_str_name(), party.agreement().as_str_name());
        let (pin, named) = (&party.pin, name(party.name.as_ref()));
        let who = match party.role() {
            // The applicant names any member of the household.
            v1::PartyRole::Head => format!("head of the household of {pin}, {named}"),
            _ => format!("{} {pin} {named}", word(role, "PARTY_ROLE_")),
        };
        let who = who.trim_end_matches([' ', ',']);
        let text = format!("{who}: {}", word(agreement, "AGREEMENT_"));
        rows.push((format!("party {at}"), text));
    }
    for scan in &it.scans {
        let size = scan.size_bytes.div_ceil(1024);
        rows.push((
            "scan".into(),
            format!("{} ({}, {size} KiB)", scan.id, scan.media_type),
        ));
    }
    for entry in &it.history {
        let text = format!(
            "{} {}\n{}",
            moment::local(entry.time_ms),
            entry.by,
            entry.note
        );
        rows.push((action(entry.action()), text));
    }
    rows.extend([
        ("move request".into(), number(it.r#move)),
        ("document".into(), it.document.clone()),
        (
            "you can".into(),
            Vec::from_iter(it.actions().map(action)).join(", "),
        ),
    ]);
    rows.retain(|(_, text)| !text.trim().is_empty());
    let mut shown = card_table();
    shown.add_rows(
        rows.iter()
            .map(|(label, text)| [label.as_str(), text.trim()]),
    );
    text_of(&shown)
}

/// Every value of the filing, labelled as in its JSON form, so that no procedure needs a layout.
async fn applied_for(session: &Session, it: &v1::Application) -> Vec<(String, String)> {
    let (filing, mut cells) = (json!(Application::of(it))["filing"].take(), Vec::new());
    for (_, command) in filing["command"].as_object().into_iter().flatten() {
        flatten("", command, &mut cells);
    }
    flatten("household", &filing["household"], &mut cells);
    flatten("office of", &filing["place"], &mut cells);
    let places = cells.iter().filter_map(|(_, cell)| match cell {
        Cell::Place(place) => Some((place.clone(), None)),
        Cell::Text(_) => None,
    });
    let units = Named::of_many(session, places.collect()).await;
    let show = |(label, cell)| match cell {
        Cell::Place(place) => (label, units.describe(&place)),
        Cell::Text(text) => (label, text),
    };
    cells.into_iter().map(show).collect()
}

fn flatten(label: &str, value: &Value, cells: &mut Vec<(String, Cell)>) {
    let member = |name: &str| value[name].as_str().unwrap_or_default().to_owned();
    let cell = match value {
        Value::Null | Value::Bool(false) => return,
        Value::Array(items) => return items.iter().for_each(|it| flatten(label, it, cells)),
        Value::Object(_) if label.ends_with("name") => Cell::Text(member("full")),
        Value::Object(_) if label.ends_with("place") || label == "office of" => {
            Cell::Place(v1::Place {
                province: member("province"),
                district: member("district"),
                ward: member("ward"),
                detail: member("detail"),
                country: member("country"),
            })
        }
        Value::Object(members) => {
            for (name, it) in members {
                flatten(
                    format!("{label} {}", name.replace('_', " ")).trim(),
                    it,
                    cells,
                );
            }
            return;
        }
        Value::Number(time) if let Some(label) = label.strip_suffix(" ms") => {
            let time = moment::local(time.as_i64().unwrap_or_default());
            return cells.push((label.to_owned(), Cell::Text(time)));
        }
        Value::Number(number) => Cell::Text(number.to_string()),
        Value::Bool(true) => Cell::Text("yes".to_owned()),
        Value::String(text) => Cell::Text(text.clone()),
    };
    cells.push((label.to_owned(), cell));
}

pub(super) fn report(report: &v1::GetApplicationReportResponse) -> String {
    let mut rows = table([
        "unit",
        "procedure",
        "filed",
        "decided",
        "refused",
        "late",
        "mean days",
        "registered",
        "online",
    ]);
    let parts = report.parts.iter().map(|it| match it.unit.as_str() {
        "" => ("own office", it),
        unit => (unit, it),
    });
    for (unit, it) in parts.chain(report.totals.iter().map(|it| ("total", it))) {
        let ratio = |part: u64, all: u64| (all > 0).then(|| part as f64 / all as f64);
        let days = ratio(it.working_days, it.decided).map(|days| format!("{days:.1}"));
        let share = ratio(it.registered_online * 100, it.registered).map(|it| format!("{it:.0}%"));
        rows.add_row([
            unit.to_owned(),
            procedure(it.procedure()),
            it.filed.to_string(),
            it.decided.to_string(),
            it.refused.to_string(),
            it.late.to_string(),
            days.unwrap_or_default(),
            it.registered.to_string(),
            share.unwrap_or_default(),
        ]);
    }
    for column in rows.column_iter_mut().skip(2) {
        column.set_cell_alignment(CellAlignment::Right);
    }
    let (year, month) = (report.year, report.month);
    let rounding = match report.rounded_to {
        0 => String::new(),
        step => format!(" Figures are rounded down to multiples of {step}."),
    };
    format!(
        "{}\n\nApplications in {year}-{month:02}. Days are working days.{rounding}",
        text_of(&rows)
    )
}

fn name(name: Option<&v1::PersonName>) -> String {
    name.map(full_name).unwrap_or_default()
}

fn standing(it: &v1::Application) -> String {
    state(it.state())
        + if it.taken_back {
            ", later taken back"
        } else {
            ""
        }
}

fn deadline(it: &v1::Application) -> String {
    match (&it.due, &it.lapses) {
        (Some(due), _) if it.overdue => format!("{}, overdue", date(due)),
        (Some(due), _) => date(due),
        (None, Some(last)) => format!("lapses after {}", date(last)),
        (None, None) => String::new(),
    }
}
