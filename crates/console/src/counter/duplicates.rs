//! Side-by-side review of two records, and the forms that report, merge or dismiss the pair.

pub(super) mod choices;

use axum::extract::Path;
use banyan_domain::{CommandName, Role};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, CardState, command::Kind};
use maud::{Html, html};

use super::events::Draft;
use super::{OFFICES, history, record};
use crate::form::Field;
use crate::places::Naming;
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
                let cards = [cards(&page, &one).await?, cards(&page, &other).await?];
                let cards = html! { tr { th scope="row" { (page.t("comparison.cards")) } @for side in cards { td { (side) } } } };
                let decisions = Box::pin(decisions(&page, &one, &other)).await;
                html! { (table(&page, &one, &other, &cards)) (decisions) }
            }
            Err(Failure::NotFound) => {
                html! { p.notice { (page.t("counter.duplicate_elsewhere")) } }
            }
            Err(failure) => return Err(failure),
        },
    };
    let reason = reason(&page, &one).await?;
    Ok(page.render_bare(
        page.t("TIE_MAY_BE_SAME"),
        html! { (record::header(&page, &one, "/duplicate")) (reason) (content) },
    ))
}

/// Who reported the pair, and why.
async fn reason(page: &Page, subject: &v1::PersonVersion) -> Result<Html, Failure> {
    let report = match open_report(subject) {
        Some(link) => history::read(
            page,
            &person::number(subject),
            link.recorded.saturating_sub(1),
            1,
        )
        .await?
        .pop(),
        None if candidate(subject).is_none() => return Ok(html! {}),
        None => None,
    };
    let source = report
        .as_ref()
        .filter(|it| it.version > 1)
        .and_then(|it| it.provenance.as_ref());
    let reason = source
        .map(|it| it.reason.as_str())
        .filter(|it| !it.is_empty());
    Ok(html! {
        .notice {
            h2 { (page.t("comparison.why")) }
            p { (reason.unwrap_or_else(|| page.t("comparison.automatic"))) }
            @if let Some(report) = &report { p.muted { (history::source_line(page, report)) } }
        }
    })
}

async fn cards(page: &Page, holder: &v1::PersonVersion) -> Result<Html, Failure> {
    let mut cards = Vec::new();
    if !holder.pin.is_empty() {
        let request = v1::GetCardsRequest {
            pin: holder.pin.clone(),
            purpose: page.purpose(),
            ..Default::default()
        };
        match page.call(request).await {
            Err(detail) if detail.known_code() == Some(Code::FeatureNotEnabled) => {}
            found => cards = found?.cards,
        }
    }
    Ok(html! {
        @if cards.is_empty() { (page.t("comparison.no_card")) }
        @for card in &cards {
            @let state = match card.state() {
                CardState::Active if card.on_hold => CardState::Held.as_str_name(),
                CardState::Active if card.expired => "comparison.expired",
                state => state.as_str_name(),
            };
            div {
                span.tag.good[state == CardState::Active.as_str_name()] { (page.t(state)) } " "
                (page.tf("comparison.card", &[&card.card])) " "
                @let is_current = matches!(card.state(), CardState::Active | CardState::Held);
                (person::period(page, card.issued.as_ref(), card.expires.as_ref().filter(|_| is_current)))
            }
        }
    })
}

pub(crate) fn side_by_side(
    page: &Page,
    one: &v1::PersonVersion,
    other: &v1::PersonVersion,
) -> Html {
    table(page, one, other, &html! {})
}

fn table(page: &Page, one: &v1::PersonVersion, other: &v1::PersonVersion, first: &Html) -> Html {
    let pairs = person::rows_as(Naming::Both, page, one)
        .into_iter()
        .zip(person::rows_as(Naming::Both, page, other));
    let rows = html! {
        (first)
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

async fn decisions(page: &Page, one: &v1::PersonVersion, other: &v1::PersonVersion) -> Html {
    let is_centre = page.actor().role == Role::Centre;
    let denial = if is_centre && open_report(one).is_some() {
        let records = v1::Duplicate {
            pin: person::number(one),
            other_pin: person::number(other),
            expected_version: one.version,
            other_version: other.version,
            reason: String::new(),
        };
        choices::denial(page, records).await
    } else {
        None
    };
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
    html! {
        .actions {
            @if open_report(one).is_none() {
                (start("duplicate", "counter.report", one, other))
            } @else if let Some(denial) = &denial {
                p.notice { strong { (page.t("comparison.another_officer")) } " " (page.error_text(denial)) }
            } @else if is_centre {
                (start("merge", "counter.keep_this", one, other))
                (start("merge", "counter.keep_other", other, one))
            } @else {
                p.notice { (page.t("counter.awaits_centre")) }
            }
            @if is_centre && denial.is_none() { (start("dismiss", "counter.dismiss", one, other)) }
        }
    }
}

/// Whether the form has the two records and their versions from a comparison.
fn is_compared(input: &Input) -> bool {
    ["pin", "other_pin", "expected_version", "other_version"]
        .into_iter()
        .all(|name| input.checked(name))
}

/// Leads to the comparison if the merge form was opened without the records that it supplies.
pub(super) fn require_comparison(
    page: &Page,
    name: CommandName,
    input: &Input,
) -> Result<(), Failure> {
    if name != CommandName::MergeRecords || is_compared(input) {
        return Ok(());
    }
    let body = html! {
        p.notice.narrow { (page.t("comparison.needed")) }
        .actions {
            a.button href="/console/lists/duplicates" { (page.t("map.open_duplicates")) }
            a.button.secondary href="/console/counter" { (page.t("counter.find")) }
            a.button.secondary href="/console/counter/duplicate" { (page.t("command.ReportDuplicate")) }
        }
    };
    Err(page.render(page.t("command.MergeRecords"), body).into())
}

pub(super) fn report(_: &Page, input: &mut Input) -> Draft {
    pair(
        input,
        ["field.pin", "counter.other_pin"],
        Kind::ReportDuplicate,
    )
}

pub(super) fn merge(page: &Page, input: &mut Input) -> Draft {
    let mut fields = pair_fields(input, ["counter.kept_pin", "counter.closed_pin"]);
    fields.extend(choices::fields(page, input));
    (fields, choices::chosen(input))
}

pub(super) fn dismiss(_: &Page, input: &mut Input) -> Draft {
    pair(
        input,
        ["field.pin", "counter.other_pin"],
        Kind::DismissDuplicate,
    )
}

fn pair(input: &Input, labels: [&str; 2], kind: fn(Box<v1::Duplicate>) -> Kind) -> Draft {
    (pair_fields(input, labels), kind(records(input).into()))
}

fn pair_fields(input: &Input, labels: [&str; 2]) -> Vec<Field> {
    // The versions are those of the compared records, and mean nothing for any others.
    let record = if is_compared(input) {
        Field::fixed_person
    } else {
        Field::person
    };
    vec![
        Field::hidden("expected_version"),
        Field::hidden("other_version"),
        record("pin", labels[0]),
        record("other_pin", labels[1]),
        Field::textarea("reason", "field.reason"),
    ]
}

fn records(input: &Input) -> v1::Duplicate {
    v1::Duplicate {
        pin: input.digits("pin"),
        other_pin: input.digits("other_pin"),
        expected_version: input.number("expected_version"),
        other_version: input.number("other_version"),
        reason: input.get("reason").to_owned(),
    }
}
