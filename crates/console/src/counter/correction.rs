//! The correction form. It first asks which items to change.
//!
//! The command replaces the whole record, and names the version that it expects. So the form applies
//! only the edited items to the latest version, and shows what others have changed meanwhile.

pub(crate) mod linked_name;
mod registered;

use axum::extract::Path;
use axum::response::Response;
use banyan_domain::engine::Feature;
use banyan_domain::{
    CommandName, DocumentKind, FIELDS, FieldInfo, FindingCode, PersonField, PersonId,
};
use banyan_wire::errors::Code;
use banyan_wire::person::{Entry, person_data_from_wire};
use banyan_wire::v1::{self, command::Kind};
use maud::{Html, html};

use self::registered::Chosen;
use super::{OFFICES, events, history, person_form, relatives, requests};
use crate::failure::is_temporary;
use crate::form::{Field, Form, is_confirmed, source_fields};
use crate::{Failure, Input, Page, Reply, effects, person, ui};

const TITLE: &str = "command.CorrectPerson";
/// The choice by which the home office closes a task without changing any item.
const REVIEWED: &str = "reviewed";

/// The box by which the officer confirms the chosen items as they are shown.
const CONFIRMS: &str = "confirms_values";

/// The version that the form was opened on.
const OPENED: &str = "opened_version";
/// The version that the answers are applied to.
const EXPECTED: &str = "expected_version";

pub(super) async fn form(page: Page, Path(id): Path<u64>, mut input: Input) -> Reply {
    page.require(OFFICES)?;
    let mut before = match input.is_new() {
        true => Box::new(page.person(id).await?),
        false => version(&page, id, &input, input.number(EXPECTED)).await?,
    };
    let opened = match input.number::<u32>(OPENED) {
        first if first == 0 || first >= before.version || input.is_new() => before.clone(),
        first => version(&page, id, &input, first).await?,
    };
    let about = html! {
        p.lead { (person::identity(&before)) }
        (requests::notice(&page, &before.pin).await)
    };
    let ticked = input.ticked("change");
    let is_ticked = |name| ticked.iter().any(|it| it == name);
    let entries: Vec<_> = items(&opened)
        .filter(|it| is_ticked(it.name))
        .flat_map(Entry::of)
        .collect();
    // The queue also links here for tasks that the record's findings do not show.
    let is_review = is_ticked(REVIEWED);
    let chosen = Chosen::of(&input);
    if entries.is_empty() && chosen.is_empty() && !is_review {
        let person = PersonId(before.person_id);
        let fixed = page.service().uncorrectable_fields(page.actor(), person);
        let open = items(&before).filter(|item| !fixed.contains(&item.field));
        let mut offered = Vec::from_iter(open.map(|item| (item.name, label(&page, item))));
        offered.extend(Box::pin(registered::offered(&page, &before, &fixed)).await?);
        return Ok(choose(&page, &input, &before, offered, about));
    }
    let mut parents = registered::linked_parents(&opened, &entries);
    parents.retain(|_| registered::is_enabled(&page));
    if input.is_new() {
        input = filled(&before);
        Box::pin(chosen.suggest(&page, &before, &mut input)).await?;
        if !parents.is_empty() {
            input.suggest("document.kind", DocumentKind::BirthCertificate.code());
        }
        input.suggest("pin", person::number(&before));
        input.suggest(EXPECTED, before.version);
        input.suggest("document.kind", DocumentKind::UpdateForm.code());
    } else if let Some(latest) = Box::pin(newer(&page, &input, &before, &entries, chosen)).await? {
        rebase(&mut input, &before, &latest, &entries);
        // Under the old key, the registry can only refuse the old version.
        input.set("key", page.new_key());
        input.clear("unconfirmed");
        before = latest;
    }
    input.set(OPENED, opened.version.to_string());
    for parent in &parents {
        registered::drop_replaced(&mut input, &filled(&opened), parent);
    }
    Box::pin(relatives::look_up(&page, &mut input, false)).await?;
    let after = corrected(&before, &input, &entries, chosen);
    let mut fields = Vec::from(["pin", OPENED, EXPECTED, relatives::FOUND].map(Field::hidden));
    fields.extend(
        entries
            .iter()
            .map(|it| person_form::control(&page, &input, *it)),
    );
    fields.extend(chosen.fields(&page));
    let confirms = Field::check(CONFIRMS, "civil.confirms").hint("civil.confirms_hint");
    fields.extend((!entries.is_empty()).then_some(confirms));
    fields.extend([
        Field::heading("counter.about_change"),
        Field::textarea("reason", "field.reason"),
        Field::date("since", "counter.effective")
            .optional()
            .hint("counter.since_hint"),
    ]);
    fields.extend(source_fields(&page, CommandName::CorrectPerson, &mut input));
    let meanwhile = meanwhile(&page, &opened, &before, &after);
    let head = Box::pin(chosen.notice(&page, &before)).await;
    // Until the upgrade is finalized, the registry accepts a correction that changes nothing.
    let is_empty = !(page.service().enables(Feature::EffectRequired) || is_review)
        && !input.checked(CONFIRMS)
        && is_same(&before, &after);
    let form = Form::new(TITLE, fields)
        .refuse_if(is_empty, Code::NothingToChange.name())
        .intro(html! { (about) (head) (meanwhile) @if !parents.is_empty() { p.notice { (page.t("civil.wrong_parent")) } } p { a href={ (ui::person_path(id)) "/correct" } { (page.t("civil.other_items")) } } })
        .review_note(person_form::name_warnings(&page, &input));
    let command = command(&input, &after, &entries, chosen);
    let accepted = Box::pin(form.run(&page, &input, command)).await?;
    let is_check = entries.is_empty() && chosen.is_empty();
    let done = if is_check { "civil.check" } else { TITLE };
    Ok(Box::pin(events::saved(&page, &input, done, &accepted)).await)
}

fn filled(version: &v1::PersonVersion) -> Input {
    person_form::filled(version.data.clone().unwrap_or_default())
}

fn corrected(
    before: &v1::PersonVersion,
    input: &Input,
    entries: &[Entry],
    chosen: Chosen,
) -> Box<v1::PersonVersion> {
    let mut after = Box::new(before.clone());
    let data = after.data.get_or_insert_default();
    person_form::apply_edits(data, input, entries.iter().copied());
    relatives::fill_in(data, input);
    chosen.apply(data, input);
    after
}

fn command(
    input: &Input,
    after: &v1::PersonVersion,
    entries: &[Entry],
    chosen: Chosen,
) -> v1::Command {
    let to_head = chosen.relation(input);
    let confirmed = entries.iter().filter(|_| input.checked(CONFIRMS));
    let mut confirmed = Vec::from_iter(confirmed.map(|it| it.field));
    confirmed.dedup();
    let correction = v1::CorrectPerson {
        pin: input.digits("pin"),
        expected_version: input.number(EXPECTED),
        data: after.data.clone(),
        reason: input.get("reason").to_owned(),
        since: input.date("since"),
        confirm: banyan_wire::field_names(&confirmed),
        assumed: Vec::new(),
        relation: to_head.as_ref().map_or(0, |it| it.relation),
        relation_text: to_head.map(|it| it.text).unwrap_or_default(),
    };
    input.command(Kind::CorrectPerson(correction.into()))
}

/// The latest version, if the record has changed and this form has not been saved.
async fn newer(
    page: &Page,
    input: &Input,
    before: &v1::PersonVersion,
    entries: &[Entry],
    chosen: Chosen,
) -> Result<Option<Box<v1::PersonVersion>>, Failure> {
    if is_confirmed(page, input) {
        effects::try_to_catch_up(page).await;
    }
    let latest = page.person(before.person_id).await.ok();
    let latest = latest.filter(|it| it.version > before.version && !person::is_closed(it));
    let Some(latest) = latest.map(|it| it.version) else {
        return Ok(None);
    };
    let after = corrected(before, input, entries, chosen);
    let sent = command(input, &after, entries, chosen);
    match page.dry_run(input.get("key"), sent).await {
        // Only the repetition of a saved command passes with an old version.
        Ok(_) => Ok(None),
        Err(detail) if is_temporary(&detail) => Ok(None),
        Err(_) => version(page, before.person_id, input, latest)
            .await
            .map(Some),
    }
}

/// Moves the answers to a later version. An item that the officer has not edited follows it.
fn rebase(input: &mut Input, old: &v1::PersonVersion, new: &v1::PersonVersion, entries: &[Entry]) {
    input.set(EXPECTED, new.version.to_string());
    let (old, new) = (filled(old), filled(new));
    for path in entries.iter().map(|it| it.path()) {
        if input.under(&path).eq(old.under(&path)) {
            input.clear(&path);
            for (name, value) in new.under(&path) {
                input.set(name, value);
            }
        }
    }
}

/// Shows what others have changed, and which of it the answers would replace.
fn meanwhile(
    page: &Page,
    opened: &v1::PersonVersion,
    before: &v1::PersonVersion,
    after: &v1::PersonVersion,
) -> Html {
    let changes = history::differences(page, opened, before);
    let [first, theirs, ours] = [opened, before, after].map(filled);
    let is_replaced = |entry: Entry| {
        let path = entry.path();
        let differs = |other: &Input| theirs.under(&path).ne(other.under(&path));
        differs(&first) && differs(&ours)
    };
    let replaced = FIELDS.iter().filter(|it| Entry::of(it).any(is_replaced));
    let replaced = ui::join(", ", replaced.map(|it| label(page, it)));
    let source = before.provenance.clone().unwrap_or_default();
    html! {
        @if !ui::is_empty(&changes) {
            .notice.bad[!replaced.is_empty()] #meanwhile {
                h2 { (page.t("civil.meanwhile")) }
                p { (ui::join(" · ", [page.label("command", &source.command), &source.principal, &ui::time(source.time_ms)])) }
                (changes)
                p { @if replaced.is_empty() { (page.t("civil.meanwhile_kept")) } @else { strong { (page.tf("civil.meanwhile_replaced", &[&replaced])) } } }
            }
        }
    }
}

/// Compares the data as the registry would store it, whatever its Unicode form.
fn is_same(before: &v1::PersonVersion, after: &v1::PersonVersion) -> bool {
    let stored = |it: &v1::PersonVersion| person_data_from_wire(it.data.as_ref()?, "").ok();
    stored(before) == stored(after)
}

/// A version of the record with this key. After a merge, the form's number names another record.
async fn version(
    page: &Page,
    id: u64,
    input: &Input,
    number: u32,
) -> Result<Box<v1::PersonVersion>, Failure> {
    let read = Box::pin(history::read(
        page,
        input.get("pin"),
        number.saturating_sub(1),
        1,
    ));
    let stale = || v1::ErrorDetail::new(Code::TooStale, "this node does not have that version yet");
    Some(Box::new(read.await?.pop().ok_or_else(stale)?))
        .filter(|it| it.withheld.is_empty() && it.person_id == id)
        .ok_or(Failure::NotFound)
}

fn label(page: &Page, item: &FieldInfo) -> &'static str {
    match item.field {
        PersonField::Contact => page.t("civil.contact"),
        PersonField::Household => page.t("civil.form_household"),
        _ => page.t(&format!("field.{}", item.name)),
    }
}

/// The items that a correction can change. Of a registered residence, only the street address is.
fn items(subject: &v1::PersonVersion) -> impl Iterator<Item = &'static FieldInfo> + use<> {
    let is_registered = subject.residence.iter().any(|it| !it.from_forms);
    let is_stated = subject.data.iter().any(|it| it.household.is_some());
    FIELDS.iter().filter(move |it| match it.field {
        PersonField::PermanentResidence => !is_registered,
        PersonField::Household => is_stated && !is_registered,
        _ => Entry::of(it).next().is_some(),
    })
}

/// The label of [`REVIEWED`], if the record has such a task.
fn due_review(subject: &v1::PersonVersion) -> Option<&'static str> {
    let has = |code: FindingCode| subject.findings.iter().any(|it| it.code == code.label());
    let death = has(FindingCode::DeathNotReviewed).then_some("civil.reviewed");
    death
        .or(has(FindingCode::CardStaysRevoked).then_some("civil.card_told"))
        .or(has(FindingCode::EventsToAssign).then_some("mistake.assigned"))
        .or(has(FindingCode::ReversalToCheck).then_some("mistake.reversal_checked"))
        .or(has(FindingCode::TooManyCandidates).then_some("civil.matches_checked"))
}

fn choose(
    page: &Page,
    input: &Input,
    subject: &v1::PersonVersion,
    offered: Vec<(&'static str, &'static str)>,
    about: Html,
) -> Response {
    let review = due_review(subject).map(|key| (REVIEWED, page.t(key)));
    let choices = review.into_iter().chain(offered);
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
