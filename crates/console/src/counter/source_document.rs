//! Correcting the number of an entry's source document: the links to the form, and the form.

use axum::extract::Path;
use banyan_domain::{DocumentKind, LegalBasis, PersonId, VersionNumber};
use banyan_wire::v1::{self, command::Kind};
use maud::{Html, html};

use super::reversal::{ENTRY, describe_recent};
use super::{OFFICES, events, history};
use crate::form::{Field, Form};
use crate::{Failure, Input, Page, Reply, person, ui};

const TITLE: &str = "mistake.document";

pub(super) async fn form(
    page: Page,
    Path((id, version)): Path<(u64, u32)>,
    mut input: Input,
) -> Reply {
    page.require(OFFICES)?;
    let about = match Box::pin(prepare(&page, id, version, &mut input)).await {
        // An officer's recent entry can be about a record outside their area.
        Err(Failure::NotFound) if input.checked("pin") => {
            Box::pin(describe_recent(&page, &input)).await
        }
        about => about?,
    };
    input.suggest("document.kind", DocumentKind::Other.code());
    input.set("legal_basis", LegalBasis::Correction.code().to_string());
    input.set("office", page.office());
    let mut fields = Vec::from(["pin", ENTRY, "document.kind", "legal_basis"].map(Field::hidden));
    fields.extend([
        Field::text("document.number", "mistake.right_number"),
        Field::date("document.issued", "field.document_issued")
            .optional()
            .hint("mistake.issued_hint"),
        Field::textarea("reason", "field.reason"),
        Field::office(),
    ]);
    let kind = Kind::CorrectDocument(Box::new(v1::CorrectDocument {
        pin: input.digits("pin"),
        version,
        reason: input.get("reason").into(),
    }));
    let intro = html! { p.lead { (page.t("mistake_help.document")) } (about) };
    let form = Form::new(TITLE, fields).intro(intro);
    let accepted = Box::pin(form.run(&page, &input, input.command(kind))).await?;
    let done = "command.CorrectDocument";
    Ok(Box::pin(events::saved(&page, &input, done, &accepted)).await)
}

/// Fills in a new form, and returns the description of its entry.
async fn prepare(page: &Page, id: u64, version: u32, input: &mut Input) -> Result<Html, Failure> {
    let subject = page.person(id).await?;
    let number = person::number(&subject);
    let after = version.saturating_sub(1);
    let read = history::read(page, &number, after, history::VERSIONS_PER_PAGE).await?;
    let entry = read.first().filter(|it| it.version == version);
    let entry = entry.ok_or(Failure::NotFound)?;
    let source = entry.provenance.as_ref();
    if let Some(document) = source.and_then(|it| it.document.as_ref()) {
        input.suggest("document.kind", document.kind);
    }
    input.suggest("pin", number);
    Ok(html! {
        section.card {
            p { (person::link(&subject)) " · " (person::birth_date(&subject)) }
            (history::provenance(page, None, entry))
            (mark(page, version, &read))
        }
    })
}

/// Says which number the last of `versions` that corrects an entry's document has given it.
pub(super) fn mark(page: &Page, entry: u32, versions: &[v1::PersonVersion]) -> Html {
    let mut versions = versions.iter();
    let last = versions.rfind(|it| it.revision.iter().any(|it| it.corrects_document == entry));
    html! {
        @if let Some(last) = last {
            @let document = last.provenance.as_ref().and_then(|it| it.document.as_ref());
            @let number = document.map_or("", |it| &it.number);
            p { span.tag.warn { (page.tf("mistake.renumbered", &[&number, &last.version])) } }
        }
    }
}

/// The versions of a record whose document the officer can correct.
pub(super) struct Correctable(Vec<VersionNumber>);

impl Correctable {
    pub(super) fn of(page: &Page, subject: &v1::PersonVersion) -> Self {
        let person = PersonId(subject.person_id);
        Self(page.service().correctable_documents(page.actor(), person))
    }

    /// The form's address, if it is offered for this version.
    pub(super) fn path(&self, subject: &v1::PersonVersion, version: u32) -> Option<String> {
        let record = ui::person_path(subject.person_id);
        let is_offered = self.0.contains(&VersionNumber(version));
        is_offered.then(|| format!("{record}/document/{version}"))
    }
}
