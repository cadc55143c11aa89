//! The page of one event's scans, and the form that withdraws one.

use axum::extract::Path;
use banyan_domain::registers::attachments::{BYTES_MAX, PER_EVENT_MAX};
use banyan_domain::{PersonId, Provenance, VersionNumber};
use banyan_wire::person::document_to_wire;
use banyan_wire::v1::{self, LegalBasis, command::Kind};
use maud::{Html, html};

use super::{list, path};
use crate::counter::OFFICES;
use crate::form::{Field, Form};
use crate::{Failure, Input, Page, Reply, person, ui};

pub(super) struct Event {
    /// The number under which the person is requested.
    pub(super) pin: String,
    source: Provenance,
    may_attach: bool,
}

impl Event {
    pub(super) fn find(page: &Page, id: u64, version: u32) -> Result<Self, Failure> {
        page.require(OFFICES)?;
        let found =
            page.service()
                .event_reference(page.actor(), PersonId(id), VersionNumber(version))?;
        let (whose, source, may_attach) = found.ok_or(Failure::NotFound)?;
        Ok(Self {
            pin: whose.text(),
            source,
            may_attach,
        })
    }

    /// A command that cites the event's own document.
    pub(super) fn command(&self, page: &Page, basis: LegalBasis, kind: Kind) -> v1::Command {
        v1::Command {
            office: page.office(),
            legal_basis: basis.into(),
            document: Some(document_to_wire(&self.source.document)),
            kind: Some(kind),
        }
    }

    pub(super) async fn subject(&self, page: &Page) -> Result<v1::PersonVersion, Failure> {
        page.look_up(&self.pin).await?.ok_or(Failure::NotFound)
    }

    fn heading(&self, page: &Page, subject: &v1::PersonVersion) -> Html {
        let command = page.label("command", self.source.command.label());
        html! { p.lead { strong { (person::identity(subject)) } br; (command) " · " (ui::time(self.source.time.get())) } }
    }
}

pub(super) async fn show(page: Page, Path((id, version)): Path<(u64, u32)>, input: Input) -> Reply {
    let event = Event::find(&page, id, version)?;
    let subject = event.subject(&page).await?;
    let all = list::read(&page, event.pin.clone()).await?;
    let scans = Vec::from_iter(
        all.iter()
            .filter(|it| (it.person_id, it.version) == (id, version)),
    );
    let shown = scans.iter().find(|it| it.id == input.get("scan"));
    let body = html! {
        (event.heading(&page, &subject))
        div id="scans" {
            @if scans.is_empty() { p.empty { (page.t("scans.none")) } } @else { (list::table(&page, &scans)) }
        }
        @if let Some(scan) = shown { (picture(&page, scan)) }
        @if !event.may_attach {
            p.notice { (page.t("scans.elsewhere")) }
        } @else if page.service().lacks_image_store() {
            p.notice { (page.t("cause.images.not_configured")) }
        } @else if subject.person_id == id && !person::is_closed(&subject) { (upload_form(&page, &path(id, version))) }
        @if subject.withheld.is_empty() {
            .actions { a.button.secondary href={ (ui::person_path(subject.person_id)) "/history" } { (page.t("scans.history")) } }
        }
    };
    Ok(page.render(page.t("scans.title"), body))
}

fn picture(page: &Page, scan: &v1::Attachment) -> Html {
    html! {
        @if scan.readable && list::is_image(scan) {
            .card.scan-picture id="scan" {
                @if page.can_save() { img src=(list::file_path(scan)) alt=(list::title(page, scan)); } @else { (page.t("cause.attachment.offline")) }
            }
        }
    }
}

fn upload_form(page: &Page, event: &str) -> Html {
    let field = |field: Field| field.render(page, &Input::default(), None);
    html! {
        form.card.no-print id="attach" method="post" action={ (event) "/add" } enctype="multipart/form-data" autocomplete="off"
            data-bytes-max=(BYTES_MAX) data-too-large=(page.t("cause.attachment.too_large"))
            data-sending=(page.t("scans.sending")) data-done=(page.t("scans.done")) data-failed=(page.t("scans.failed")) {
            h2 { (page.t("scans.attach")) }
            (page.upgrade_notice()) (crate::drafts::stamp(page))
            p.muted { (page.tf("scans.limits", &[&(BYTES_MAX >> 20), &PER_EVENT_MAX])) }
            (field(Field::file("file", "scans.file")))
            (field(Field::text("description", "scans.description").optional().hint("scans.description_hint")))
            .actions { button.button { (page.t("scans.send")) } }
            div id="attach-results" aria-live="polite" {}
        }
    }
}

pub(super) async fn withdraw(
    page: Page,
    Path((id, version, scan)): Path<(u64, u32, String)>,
    input: Input,
) -> Reply {
    let event = Event::find(&page, id, version)?;
    let subject = event.subject(&page).await?;
    let all = list::read(&page, event.pin.clone()).await?;
    let scan = all
        .iter()
        .find(|it| it.id == scan)
        .ok_or(Failure::NotFound)?;
    let intro = html! {
        (event.heading(&page, &subject))
        p { strong { (list::title(&page, scan)) } " · " (list::size(&page, &scan.media_type, scan.size_bytes)) }
        p { (page.t("scans.withdraw_lead")) }
    };
    let kind = Kind::WithdrawScan(Box::new(v1::WithdrawScan {
        pin: event.pin.clone(),
        id: scan.id.clone(),
        reason: input.get("reason").into(),
    }));
    let form = Form::new(
        "scans.withdraw_title",
        vec![Field::text("reason", "field.reason")],
    )
    .intro(intro)
    .review_note(picture(&page, scan));
    form.run(
        &page,
        &input,
        event.command(&page, LegalBasis::Correction, kind),
    )
    .await?;
    Ok(ui::redirect(&path(id, version)))
}
