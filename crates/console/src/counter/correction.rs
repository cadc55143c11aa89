//! The correction form. It first asks which items to change. The command replaces the whole
//! record, so all other items are copied from the version that the form was opened on.

use axum::extract::Path;
use axum::response::Response;
use banyan_domain::{CommandName, DocumentKind, FIELDS, FieldInfo, FindingCode, PersonField};
use banyan_wire::errors::Code;
use banyan_wire::person::Entry;
use banyan_wire::v1::{self, command::Kind};
use maud::{Markup, html};

use super::{OFFICES, events, history, person_form, relatives, requests};
use crate::form::{Field, Form, source_fields};
use crate::{Failure, Input, Page, Reply, person, ui};

const TITLE: &str = "command.CorrectPerson";
/// The choice by which the home office closes a task without changing any item.
const REVIEWED: &str = "reviewed";

pub(super) async fn form(page: Page, Path(id): Path<u64>, mut input: Input) -> Reply {
    page.require(OFFICES)?;
    let before = Box::pin(opened_on(&page, id, &input)).await?;
    let about = html! {
        p.lead { (person::identity(&before)) }
        (requests::notice(&page, &before.pin).await)
    };
    let ticked = input.ticked("change");
    let is_ticked = |name| ticked.iter().any(|it| it == name);
    let entries: Vec<_> = items(&before)
        .filter(|it| is_ticked(it.name))
        .flat_map(Entry::of)
        .collect();
    // The queue also links here for tasks that the record's findings do not show.
    let is_review = is_ticked(REVIEWED);
    if entries.is_empty() && !is_review {
        return Ok(choose(&page, &input, &before, about));
    }
    let mut data = before.data.clone().unwrap_or_default();
    if input.is_new() {
        input = person_form::filled(data.clone());
        input.suggest("pin", person::number(&before));
        input.suggest("expected_version", before.version);
        input.suggest("document.kind", DocumentKind::UpdateForm.code());
    }
    Box::pin(relatives::look_up(&page, &mut input, false)).await?;
    person_form::apply_edits(&mut data, &input, entries.iter().copied());
    relatives::fill_in(&mut data, &input);
    let after = v1::PersonVersion {
        data: Some(data),
        ..before.clone()
    };
    let correction = v1::CorrectPerson {
        pin: input.digits("pin"),
        expected_version: input.number("expected_version"),
        data: after.data.clone(),
        reason: input.get("reason").to_owned(),
        since: input.date("since"),
    };
    let mut fields = Vec::from(["pin", "expected_version", relatives::FOUND].map(Field::hidden));
    fields.extend(
        entries
            .iter()
            .map(|it| person_form::control(&page, &input, *it)),
    );
    fields.extend([
        Field::heading("counter.about_change"),
        Field::textarea("reason", "field.reason"),
        Field::date("since", "counter.effective")
            .optional()
            .hint("counter.since_hint"),
    ]);
    fields.extend(source_fields(&page, CommandName::CorrectPerson, &mut input));
    let form = Form::new(TITLE, fields)
        .intro(html! { (about) p { a href={ (ui::person_path(id)) "/correct" } { (page.t("civil.other_items")) } } })
        .review_note(html! { (history::differences(&page, &before, &after)) (person_form::name_warnings(&page, &input)) })
        .refuse_if(!is_review && is_same(&before, &after), "civil.unchanged");
    let command = input.command(Kind::CorrectPerson(correction.into()));
    let accepted = Box::pin(form.run(&page, &input, command)).await?;
    Ok(Box::pin(events::saved(&page, &input, TITLE, &accepted)).await)
}

/// Compares the data as the registry would store it, whatever its Unicode form.
fn is_same(before: &v1::PersonVersion, after: &v1::PersonVersion) -> bool {
    let stored = |it: &v1::PersonVersion| {
        banyan_wire::person::person_data_from_wire(it.data.as_ref()?, "").ok()
    };
    stored(before) == stored(after)
}

async fn opened_on(page: &Page, id: u64, input: &Input) -> Result<v1::PersonVersion, Failure> {
    if input.is_new() {
        return page.person(id).await;
    }
    let after = input.number::<u32>("expected_version").saturating_sub(1);
    let version = history::read(page, input.get("pin"), after, 1).await?.pop();
    let stale = || v1::ErrorDetail::new(Code::TooStale, "this node does not have that version yet");
    Some(version.ok_or_else(stale)?)
        .filter(|it| it.withheld.is_empty())
        .ok_or(Failure::NotFound)
}

/// The items that a correction can change. A residence that an office registered is not one.
fn items(subject: &v1::PersonVersion) -> impl Iterator<Item = &'static FieldInfo> + use<> {
    let is_registered =
        subject.residence.is_some() && subject.data.iter().all(|it| it.household.is_none());
    FIELDS.iter().filter(move |it| {
        Entry::of(it).next().is_some()
            && !(is_registered && it.field == PersonField::PermanentResidence)
    })
}

/// The label of [`REVIEWED`], if the record has such a task.
fn due_review(subject: &v1::PersonVersion) -> Option<&'static str> {
    let has = |code: FindingCode| subject.findings.iter().any(|it| it.code == code.label());
    let death = has(FindingCode::DeathNotReviewed).then_some("civil.reviewed");
    death
        .or(has(FindingCode::CardStaysRevoked).then_some("civil.card_told"))
        .or(has(FindingCode::EventsToAssign).then_some("mistake.assigned"))
}

fn choose(page: &Page, input: &Input, subject: &v1::PersonVersion, about: Markup) -> Response {
    let label = |it: &FieldInfo| match it.field {
        PersonField::Contact => page.t("civil.contact"),
        _ => page.t(&format!("field.{}", it.name)),
    };
    let review = due_review(subject).map(|key| (REVIEWED, page.t(key)));
    let choices = review
        .into_iter()
        .chain(items(subject).map(|it| (it.name, label(it))));
    let choices = choices.map(|(value, label)| (value.to_owned(), label.to_owned()));
    let field = Field::checks("change", "civil.which", choices.collect()).hint("civil.which_hint");
    let error = input.checked("chosen").then(|| page.t("civil.choose_one"));
    let body = html! {
        (about)
        form.card method="get" {
            (field.render(page, input, error))
            .actions { button.button name="chosen" value="1" { (page.t("form.continue")) } }
        }
    };
    page.render(page.t(TITLE), body)
}
