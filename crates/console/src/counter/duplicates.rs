//! Side-by-side review of two records, and the forms that report, merge or dismiss the pair.

use axum::extract::Path;
use banyan_domain::{FIELDS, PersonField, Role};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, CardState, command::Kind};
use maud::{Markup, html};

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
                html! { (table(&page, &one, &other, &cards)) (decisions(&page, &one, &other)) }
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
async fn reason(page: &Page, subject: &v1::PersonVersion) -> Result<Markup, Failure> {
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

async fn cards(page: &Page, holder: &v1::PersonVersion) -> Result<Markup, Failure> {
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
) -> Markup {
    table(page, one, other, &html! {})
}

fn table(
    page: &Page,
    one: &v1::PersonVersion,
    other: &v1::PersonVersion,
    first: &Markup,
) -> Markup {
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

/// Passes the values that disagree to the merge form, which offers a choice between them.
fn conflicts(page: &Page, kept: &v1::PersonVersion, closed: &v1::PersonVersion) -> Markup {
    let pairs = person::rows_as(Naming::Both, page, kept)
        .into_iter()
        .zip(person::rows_as(Naming::Both, page, closed));
    let field = |label| {
        // Both CMND numbers go on leading to the person.
        let mut fields = FIELDS.iter().filter(|it| it.field != PersonField::Cmnd);
        fields.find(|it| page.language.find(&format!("field.{}", it.name)) == Some(label))
    };
    html! {
        @for ((label, ours), (_, theirs)) in pairs {
            @if let Some(info) = field(label).filter(|_| ours != theirs && !ours.is_empty() && !theirs.is_empty()) {
                (ui::hidden(&format!("keep.{}", info.name), &ours))
                (ui::hidden(&format!("take.{}", info.name), &theirs))
            }
        }
    }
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
                @if path == "merge" { (conflicts(page, kept, closed)) }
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

pub(super) fn merge(page: &Page, input: &mut Input) -> Draft {
    let (mut fields, kind) = pair(
        input,
        ["counter.kept_pin", "counter.closed_pin"],
        Kind::MergeRecords,
    );
    let names = FIELDS.iter().map(|it| it.name);
    let names = Vec::from_iter(names.filter(|name| !input.part("take", name).is_empty()));
    fields.extend((!names.is_empty()).then(|| Field::heading("comparison.choose")));
    for name in &names {
        let mut choices = Vec::new();
        for side in ["keep", "take"] {
            fields.push(Field::hidden(&format!("{side}.{name}")));
            choices.push((side.to_owned(), input.part(side, name).to_owned()));
        }
        choices.push((
            "later".to_owned(),
            page.t("comparison.undecided").to_owned(),
        ));
        input.suggest(&format!("data.{name}"), "later");
        fields.push(Field::radios(
            &format!("data.{name}"),
            &format!("field.{name}"),
            choices,
        ));
    }
    let [keep, take] = ["keep", "take"].map(|side| {
        let chosen = names.iter().filter(|name| input.part("data", name) == side);
        Vec::from_iter(chosen.map(|name| (*name).to_owned()))
    });
    match kind {
        Kind::MergeRecords(records) if !keep.is_empty() || !take.is_empty() => {
            let records = Some(*records);
            (
                fields,
                Kind::MergeWithChoices(
                    v1::MergeWithChoices {
                        records,
                        take,
                        keep,
                    }
                    .into(),
                ),
            )
        }
        kind => (fields, kind),
    }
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
