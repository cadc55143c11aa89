//! Side-by-side review of two records, and the forms that report, merge or dismiss the pair.

use axum::extract::Path;
use banyan_domain::Role;
use banyan_wire::v1::{self, command::Kind};
use maud::{Markup, html};

use super::events::Draft;
use super::{OFFICES, history, record};
use crate::form::Field;
use crate::{Failure, Input, Page, Reply, person, ui};

fn open_report(subject: &v1::PersonVersion) -> Option<&v1::Link> {
    subject
        .links
        .iter()
        .find(|link| link.tie() == v1::Tie::MayBeSame && link.ended.is_none())
}

/// The key of the record that was reported or flagged as a duplicate of this one.
pub(super) fn candidate(subject: &v1::PersonVersion) -> Option<u64> {
    let flagged = || {
        subject
            .findings
            .iter()
            .find_map(|finding| finding.field.strip_prefix("records.R")?.parse().ok())
    };
    open_report(subject)
        .map(|link| link.person_id)
        .or_else(flagged)
}

pub(super) async fn compare(page: Page, Path(id): Path<u64>) -> Reply {
    page.require(OFFICES)?;
    let one = page.person(id).await?;
    let content = match candidate(&one) {
        None => html! { p.empty { (page.t("counter.no_duplicate")) } },
        Some(other) => match page.person(other).await {
            Ok(other) => {
                html! { (side_by_side(&page, &one, &other)) (decisions(&page, &one, &other)) }
            }
            Err(Failure::NotFound) => {
                html! { p.notice { (page.t("counter.duplicate_elsewhere")) } }
            }
            Err(failure) => return Err(failure),
        },
    };
    Ok(page.render_bare(
        page.t("TIE_MAY_BE_SAME"),
        html! { (record::header(&page, &one, "/duplicate")) (content) },
    ))
}

pub(crate) fn side_by_side(
    page: &Page,
    one: &v1::PersonVersion,
    other: &v1::PersonVersion,
) -> Markup {
    let pairs = person::rows(page, one)
        .into_iter()
        .zip(person::rows(page, other));
    let rows = html! {
        @for ((label, left), (_, right)) in pairs.filter(|(left, right)| !left.1.is_empty() || !right.1.is_empty()) {
            tr.differs[left != right] {
                th scope="row" { (label) @if left != right { " " span.tag.warn { (page.t("counter.differs")) } } }
                @for value in [&left, &right] { td { @if value.is_empty() { "—" } @else { (value) } } }
            }
        }
        tr {
            th scope="row" { (page.t("counter.last_change")) }
            @for side in [one, other] {
                td { a href={ (ui::person_path(side.person_id)) "/history" } { (history::source_line(page, side)) } }
            }
        }
    };
    let heads = [
        "counter.item",
        "counter.this_record",
        "counter.other_record",
    ]
    .map(|key| page.t(key));
    html! { .comparison { (ui::table(page.t("TIE_MAY_BE_SAME"), &heads, rows)) } }
}

fn decisions(page: &Page, one: &v1::PersonVersion, other: &v1::PersonVersion) -> Markup {
    // The versions travel with the form, so the decision applies to what was compared.
    let start = |path: &str, label: &str, kept: &v1::PersonVersion, closed: &v1::PersonVersion| {
        html! {
            form method="post" action={ "/console/counter/" (path) } {
                (ui::hidden("pin", &person::number(kept)))
                (ui::hidden("other_pin", &person::number(closed)))
                (ui::hidden("expected_version", &kept.version.to_string()))
                (ui::hidden("other_version", &closed.version.to_string()))
                button.button.secondary { (page.t(label)) }
            }
        }
    };
    let is_centre = page.actor().role == Role::Centre;
    html! {
        .actions {
            @if open_report(one).is_none() {
                (start("duplicate", "counter.report", one, other))
            } @else if is_centre {
                (start("merge", "counter.keep_this", one, other))
                (start("merge", "counter.keep_other", other, one))
            } @else {
                p.notice { (page.t("counter.awaits_centre")) }
            }
            @if is_centre { (start("dismiss", "counter.dismiss", one, other)) }
        }
    }
}

pub(super) fn report(_: &Page, input: &mut Input) -> Draft {
    pair(
        input,
        ["field.pin", "counter.other_pin"],
        Kind::ReportDuplicate,
    )
}

pub(super) fn merge(_: &Page, input: &mut Input) -> Draft {
    pair(
        input,
        ["counter.kept_pin", "counter.closed_pin"],
        Kind::MergeRecords,
    )
}

pub(super) fn dismiss(_: &Page, input: &mut Input) -> Draft {
    pair(
        input,
        ["field.pin", "counter.other_pin"],
        Kind::DismissDuplicate,
    )
}

fn pair(input: &Input, labels: [&str; 2], kind: fn(Box<v1::Duplicate>) -> Kind) -> Draft {
    let fields = vec![
        Field::hidden("expected_version"),
        Field::hidden("other_version"),
        Field::person("pin", labels[0]),
        Field::person("other_pin", labels[1]),
        Field::textarea("reason", "field.reason"),
    ];
    let duplicate = v1::Duplicate {
        pin: input.digits("pin"),
        other_pin: input.digits("other_pin"),
        expected_version: input.number("expected_version"),
        other_version: input.number("other_version"),
        reason: input.get("reason").to_owned(),
    };
    (fields, kind(duplicate.into()))
}
