//! Where a person lives, as people read it on a terminal.

use banyan_domain::FindingCode;
use banyan_wire::v1;

use super::{Rows, called, changed};
use crate::shell::output::{table, text_of};
use crate::units::names::Named;
use banyan_wire::json::{date, full_name, word};

/// Short stays on a card.
const STAYS_SHOWN: usize = 20;

/// Where, since when, with whom, and from which papers.
pub(crate) fn card(residence: &v1::PersonResidence, units: &Named) -> String {
    let mut rows = Rows::new(units);
    rows.row("number (PIN)", &residence.pin);
    let status = word(residence.life_status().as_str_name(), "LIFE_STATUS_");
    if status != "alive" {
        rows.row("life status", &status);
    }
    stay_rows(
        &mut rows,
        "permanent residence",
        residence.permanent.as_ref(),
    );
    if residence.ended.is_some() {
        let how = word(residence.ended_by().as_str_name(), "RESIDENCE_ENDING_");
        let since = residence.ended.as_ref().map(date).unwrap_or_default();
        let told = format!("none since {since} ({})", how.replace('_', " "));
        rows.row("permanent residence", &told);
    }
    household_rows(&mut rows, residence);
    // A node of release 0.4.0 sends only `temporary`.
    let only = residence
        .temporary
        .iter()
        .filter(|_| residence.stays.is_empty());
    for stay in residence.stays.iter().chain(only) {
        stay_rows(&mut rows, "temporary residence", Some(stay));
        let is_shared = residence.temporary.as_ref() == Some(stay);
        for lodger in residence.lodged_with.iter().filter(|_| is_shared) {
            let name = lodger.name.as_ref().map(full_name);
            rows.row(
                "  with",
                &format!("{} {}", lodger.pin, name.unwrap_or_default()),
            );
        }
    }
    stay_rows(&mut rows, "declared absent, to", residence.absence.as_ref());
    rows.place("lives at", residence.current.as_ref());
    for stay in residence.short_stays.iter().take(STAYS_SHOWN) {
        rows.place(&format!("short stay {}", stay.stay), stay.place.as_ref());
        rows.row("  from, until", &days(stay));
        if let Some(host) = &stay.host {
            rows.row("  host", &host.name);
        }
        if let Some(from) = &stay.provenance {
            rows.row("  reason", &from.reason);
            rows.row("  known from", &paper(from));
        }
    }
    let more = residence.short_stays.len().saturating_sub(STAYS_SHOWN);
    if more > 0 {
        rows.row("earlier short stays", &format!("{more}: with --json"));
    }
    rows.text()
}

/// The places that are told of, each with the day on which it was put on record.
pub(crate) fn places(
    residence: &v1::PersonResidence,
) -> impl Iterator<Item = (v1::Place, Option<v1::Date>)> {
    let stays = [
        &residence.permanent,
        &residence.temporary,
        &residence.absence,
    ];
    let stays = stays.into_iter().flatten().chain(&residence.stays);
    let places = stays.filter_map(|stay| {
        let written = stay.provenance.as_ref().map(super::written);
        Some((stay.place.clone()?, written))
    });
    let current = residence.current.clone().map(|place| (place, None));
    let short = residence.short_stays.clone().into_iter();
    let short =
        short.filter_map(|told| Some((told.place?, told.provenance.as_ref().map(super::written))));
    places
        .collect::<Vec<_>>()
        .into_iter()
        .chain(current)
        .chain(short)
}

/// From when until when, and whether the office was told too late.
fn days(stay: &v1::ShortStay) -> String {
    let [from, until] =
        [&stay.from, &stay.until].map(|day| day.as_ref().map(date).unwrap_or_default());
    let late = if stay.late { " (reported late)" } else { "" };
    let dead = if stay.after_death {
        " (after the death on record)"
    } else {
        ""
    };
    format!("{from}, {until}{late}{dead}")
}

fn stay_rows(rows: &mut Rows<'_>, label: &str, stay: Option<&v1::Stay>) {
    let Some(stay) = stay else { return };
    match &stay.place {
        Some(_) => rows.place(label, stay.place.as_ref()),
        None => rows.row(label, "not said"),
    }
    if let Some(since) = &stay.since {
        rows.row("  since", &date(since));
    }
    if let Some(until) = &stay.until {
        rows.row("  until", &date(until));
    }
    if let Some(host) = &stay.host {
        rows.row("  host", format!("{} {}", host.name, host.pin).trim_end());
    }
    let case = word(stay.absence().as_str_name(), "ABSENCE_CASE_");
    rows.row("  declared as", &case.replace('_', " "));
    if let Some(from) = &stay.provenance {
        rows.row("  known from", &paper(from));
    }
}

/// A relation to the head, in the form's own words if it has any.
pub(crate) fn relation(relation: v1::Relation, words: &str) -> String {
    match words {
        "" => word(relation.as_str_name(), "RELATION_").replace('_', " "),
        words => words.to_owned(),
    }
}

fn household_rows(rows: &mut Rows<'_>, residence: &v1::PersonResidence) {
    if let Some(household) = &residence.household {
        rows.row("household", &household.household_id.to_string());
        rows.row("household number", &household.number);
        for member in &household.members {
            let relation = relation(member.relation(), &member.relation_text);
            let name = member.name.as_ref().map(full_name).unwrap_or_default();
            let source = if member.from_form {
                ", according to forms"
            } else {
                ""
            };
            rows.row(
                &format!("  {relation}"),
                &format!("{name}, PIN {}{source}", member.pin),
            );
        }
        let has_head = household
            .members
            .iter()
            .any(|member| member.relation() == v1::Relation::Head);
        if !has_head {
            rows.row("  head", "none: its members must appoint one");
        }
        if let Some(from) = &household.provenance {
            rows.row("  changed", &changed(from));
        }
    } else if let Some(household) = &residence.on_form {
        rows.row("household on the form", &household.number);
        let relation = word(household.relation().as_str_name(), "RELATION_");
        rows.row("  relation to head", &relation.replace('_', " "));
        rows.related("  head on the form", household.head.as_ref());
        for member in &household.members {
            rows.related("  member", Some(member));
        }
    }
}

/// The document and the office from which something is known.
fn paper(from: &v1::Provenance) -> String {
    let document = from.document.as_ref();
    let document = document.map_or_else(String::new, |document| {
        let kind = word(document.kind().as_str_name(), "DOCUMENT_KIND_");
        format!("{} {}, ", kind.replace('_', " "), document.number)
    });
    format!("{document}{}", changed(from))
}

/// What is to be looked at, one line each.
pub(crate) fn tasks(tasks: &[v1::Task], persons: &[v1::PersonVersion]) -> String {
    let mut table = table(["what", "by", "number (PIN)", "name", "compare with"]);
    for (task, person) in tasks.iter().zip(persons) {
        let name = person.data.as_ref().and_then(|data| data.name.as_ref());
        let mut what = word(task.kind().as_str_name(), "TASK_KIND_").replace('_', " ");
        for finding in person
            .findings
            .iter()
            .filter(|_| task.kind() == v1::TaskKind::FormsDisagree)
        {
            if FindingCode::ALL
                .iter()
                .any(|code| code.is_of_family() && code.label() == finding.code)
            {
                what += &format!("\n  {} in {}", finding.code, finding.field);
            }
        }
        table.add_row([
            what,
            task.by.as_ref().map_or_else(|| "now".to_owned(), date),
            called(person),
            name.map(full_name).unwrap_or_default(),
            task.other.clone(),
        ]);
    }
    text_of(&table)
}
