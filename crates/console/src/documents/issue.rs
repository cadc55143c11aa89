//! The links that issue a document, and its download.

use axum::body::Bytes;
use axum::extract::Path;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::{IntoResponse as _, Response};
use banyan_document::Kind;
use banyan_document::words::Mark;
use banyan_domain::{CommandName as Name, PersonId};
use banyan_wire::v1::{self, ErrorDetail};
use maud::{Html, html};

use super::{title, wording};
use crate::{Failure, Page, Reply, ui};

fn offer(page: &Page, person: u64) -> Vec<(&'static Kind, Result<Vec<Mark>, ErrorDetail>)> {
    let found = page.service().documents_for(page.actor(), PersonId(person));
    found.ok().flatten().map(|it| it.1).unwrap_or_default()
}

fn link(page: &Page, kind: &str, person: u64, is_button: bool) -> Html {
    let title = title(page.language, kind).unwrap_or_default();
    html! {
        a.button[is_button] href={ "/console/documents/" (person) "/" (kind) } data-document=(kind) {
            @if is_button { (page.tf("documents.print", &[&title])) } @else { (title) " (PDF)" }
        }
    }
}

/// A button for one kind, if it can be issued now.
pub(crate) fn button(page: &Page, kind: &str, person: u64) -> Html {
    buttons(page, &[kind], person)
}

fn buttons(page: &Page, kinds: &[&str], person: u64) -> Html {
    let mut offer = offer(page, person);
    offer.retain(|(kind, marks)| marks.is_ok() && kinds.contains(&kind.name));
    html! { @for (kind, _) in offer { (link(page, kind.name, person, true)) } }
}

/// Buttons for what the citizen takes home after a command.
pub(crate) fn for_command(page: &Page, command: Name, person: u64) -> Html {
    let kinds: &[&str] = match command {
        Name::RegisterBirth => &["pin-notice", "birth-extract"],
        Name::RecogniseParent => &["birth-extract"],
        Name::RecordDeath => &["death-extract"],
        Name::RegisterMarriage => &["marriage-extract"],
        Name::EndMarriage => &["marital-status"],
        Name::ApplyForCard => &["card-receipt"],
        Name::RegisterPerson
        | Name::CorrectPerson
        | Name::AllotPin
        | Name::ReestablishPin
        | Name::AnnulDeath
        | Name::MergeRecords => &["pin-notice"],
        Name::ConfirmMove
        | Name::RegisterHousehold
        | Name::JoinHousehold
        | Name::ChangeHead
        | Name::RegisterStay => &["residence"],
        _ => return html! {},
    };
    let buttons = buttons(page, kinds, person);
    html! { @if !ui::is_empty(&buttons) { .actions { (buttons) } } }
}

/// The documents of a record.
pub(crate) fn for_person(page: &Page, person: u64) -> Html {
    let list = list(page, person, false);
    html! { @if !ui::is_empty(&list) { section.card { h2 { (page.t("documents.issue")) } (list) } } }
}

fn list(page: &Page, person: u64, with_terms: bool) -> Html {
    let offer = offer(page, person);
    let term = |kind: &Kind| match kind.valid_days {
        Some(days) => page.tf("documents.valid_days", &[&days]),
        None => page.t("documents.valid_until_changed").into(),
    };
    html! {
        @if !offer.is_empty() {
            ul.documents {
                @for (kind, marks) in offer {
                    li {
                        @if let Err(refusal) = &marks {
                            (title(page.language, kind.name).unwrap_or_default())
                            p.hint { (page.error_text(refusal)) }
                        } @else {
                            (link(page, kind.name, person, false))
                            @if with_terms { p.hint { (term(kind)) } }
                        }
                        @for mark in marks.iter().flatten().filter(|_| !with_terms) {
                            p.hint { (wording(page.language).advice(mark)) }
                        }
                    }
                }
            }
        }
    }
}

pub(super) async fn own(page: Page) -> Reply {
    page.require(&["citizen"])?;
    let own = page.actor().citizen().ok_or(Failure::NotFound)?.get();
    page.person(own).await?;
    let purpose = page.purpose();
    let children = page
        .call(v1::ListChildrenRequest { purpose })
        .await?
        .children;
    let body = html! {
        .narrow {
            p.lead { (page.t("documents.own_lead")) }
            section.card {
                @if !children.is_empty() { h2 { (page.t("documents.own")) } }
                (list(&page, own, true))
            }
            @for child in &children {
                section.card {
                    h2 { (page.tf("documents.of_child", &[&ui::name(child.name.as_ref())])) }
                    (list(&page, child.person_id, true))
                }
            }
            p.hint { (page.t("documents.child_missing")) }
            p { (page.t("documents.own_share")) }
            p { a href="/console/verify" { (page.t("documents.verify")) } }
        }
    };
    Ok(page.render(page.t("documents.title"), body))
}

pub(super) async fn download(page: Page, Path((person, kind)): Path<(u64, String)>) -> Reply {
    Kind::find(&kind).ok_or(Failure::NotFound)?;
    let found = page
        .service()
        .documents_for(page.actor(), PersonId(person))?;
    let pin = found.ok_or(Failure::NotFound)?.0.text();
    let request = v1::IssueDocumentRequest {
        kind,
        pin,
        purpose: page.purpose(),
    };
    match page.call(request).await {
        Ok(issued) => Ok(pdf(&issued.document.unwrap_or_default().number, issued.pdf)),
        Err(detail) => Err(Box::pin(super::unprintable::explain(&page, person, detail)).await),
    }
}

pub(crate) fn pdf(number: &str, bytes: Bytes) -> Response {
    let file = format!("attachment; filename={number}.pdf");
    let headers = [
        (CONTENT_TYPE, "application/pdf"),
        (CONTENT_DISPOSITION, file.as_str()),
    ];
    (headers, bytes).into_response()
}
