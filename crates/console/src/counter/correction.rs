//! The correction form. The command replaces the whole record, so every item that the officer did
//! not edit is copied from the version that the form was opened on.

use axum::extract::Path;
use banyan_domain::{CommandName, DocumentKind, Section};
use banyan_wire::errors::Code;
use banyan_wire::person::Entry;
use banyan_wire::v1::{self, command::Kind};
use maud::html;

use super::{OFFICES, events, history, person_form};
use crate::form::{Field, Form, source_fields};
use crate::{Failure, Input, Page, Reply, person};

pub(super) async fn form(page: Page, Path(id): Path<u64>, mut input: Input) -> Reply {
    page.require(OFFICES)?;
    let before = if input.is_new() {
        page.person(id).await?
    } else {
        let after = input.number::<u32>("expected_version").saturating_sub(1);
        let versions = history::read(&page, input.get("pin"), after, 1).await?;
        if versions.is_empty() {
            return Err(v1::ErrorDetail::new(
                Code::TooStale,
                "this node does not have that version yet",
            )
            .into());
        }
        versions
            .into_iter()
            .find(|it| it.withheld.is_empty())
            .ok_or(Failure::NotFound)?
    };
    let mut data = before.data.clone().unwrap_or_default();
    if input.is_new() {
        input = person_form::filled(data.clone());
        input.suggest("pin", person::number(&before));
        input.suggest("expected_version", before.version);
        input.suggest("document.kind", DocumentKind::UpdateForm.code());
    }
    person_form::apply_edits(&mut data, &input, Entry::all());
    let correction = v1::CorrectPerson {
        pin: input.digits("pin"),
        expected_version: input.number("expected_version"),
        data: Some(data.clone()),
        reason: input.get("reason").to_owned(),
        since: input.date("since"),
    };
    let intro = html! {
        p.lead { (person::identity(&before)) }
        .narrow { (history::differences(&page, &before, &v1::PersonVersion { data: Some(data), ..before.clone() })) }
    };
    let mut fields = fields(&page);
    fields.extend(source_fields(&page, CommandName::CorrectPerson, &mut input));
    let form = Form::new("command.CorrectPerson", fields).intro(intro);
    let accepted = Box::pin(form.run(
        &page,
        &input,
        input.command(Kind::CorrectPerson(correction.into())),
    ))
    .await?;
    Ok(events::saved(
        &page,
        &input,
        "command.CorrectPerson",
        &accepted,
    ))
}

fn fields(page: &Page) -> Vec<Field> {
    let mut fields = vec![Field::hidden("pin"), Field::hidden("expected_version")];
    for (heading, sections) in [
        ("counter.personal", &[Section::Personal][..]),
        ("counter.places", &[Section::Origin, Section::Residence]),
        ("counter.family", &[Section::Family]),
    ] {
        fields.push(Field::heading(heading));
        fields.extend(person_form::entries(sections).map(|it| person_form::control(page, it)));
    }
    fields.extend([
        Field::heading("counter.about_change"),
        Field::textarea("reason", "field.reason"),
        Field::date("since", "counter.effective")
            .optional()
            .hint("counter.since_hint"),
    ]);
    fields
}
