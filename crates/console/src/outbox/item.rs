//! One queued command: its state, its slip, and its outcome with the documents.

use axum::extract::Path;
use axum::http::StatusCode;
use axum::response::IntoResponse as _;
use banyan_document::{SLIP, tracking_number};
use banyan_domain::CommandName;
use banyan_wire::v1::{self, OutboxState as State};
use maud::{Html, html};

use super::{PATH, heading, path, read, review};
use crate::counter::{OFFICES, newborn, queued};
use crate::page::accepted;
use crate::{Input, Page, Reply, attachments, documents, effects, person, ui};

pub(super) async fn show(page: Page, Path(tracking): Path<String>, input: Input) -> Reply {
    let mut problem = None;
    if input.posted {
        match Box::pin(review::act(&page, &tracking, &input)).await {
            Ok(next) => return Ok(ui::redirect(&next)),
            Err(text) => problem = Some(text),
        }
    }
    let item = read(&page, &tracking).await?;
    let (state, is_office) = (item.state(), page.require(OFFICES).is_ok());
    let is_cancelled =
        tracking_number(&item.tracking).map_or(Ok(false), |it| page.service().is_cancelled(it))?;
    let ((key, tone), words) = (
        heading(state, is_cancelled),
        documents::wording(page.language),
    );
    let title = words.label(key);
    let next = match state {
        _ if is_cancelled => html! { p.lead { (words.label("cancelled.help")) } },
        _ if !is_office => html! {},
        State::Accepted => Box::pin(outcome(&page, &item)).await,
        _ => {
            html! { (newborn::of_item(&page, &item, None)) (review::choices(&page, &item, &input)) }
        }
    };
    let body = html! {
        @if let Some(problem) = &problem { p.notice.bad role="alert" tabindex="-1" autofocus { (problem) } }
        div class={ "notice outbox-state " (tone) } {
            p { (ui::join(" · ", [page.label("command", &item.kind), &item.person_name])) }
            h1 { (title) }
            p { (page.t("outbox.tracking")) ": " strong id="tracking" { (item.tracking) } }
            @if state == State::Waiting && is_office && !item.is_given_up() {
                p.no-print { (page.t("outbox.waiting.help")) }
                .actions { (slip_button(&page, &item)) }
            }
        }
        @if state == State::Accepted && !item.note.is_empty() { p.notice.warn { (page.t("outbox.too_late")) } }
        (Box::pin(review::cause(&page, &item)).await)
        (next)
        .grid.outbox-details {
            @if let Some(command) = &item.command {
                section.card { h2 { (page.t("outbox.entered")) } (person::recorded(queued::rows(&page, command))) }
            }
            section.card { h2 { (page.t("outbox.handling")) } (handling(&page, &item)) }
        }
        .actions {
            a.button.secondary href=(PATH) { (page.t("outbox.back")) }
            @if is_office { a.button.secondary href="/console/counter" { (page.t("counter.back")) } }
            @if is_office && state == State::NeedsReview { (slip_button(&page, &item)) }
            button.button.secondary type="button" data-print { (page.t("saved.print")) }
        }
    };
    let status = problem.map_or(StatusCode::OK, |_| StatusCode::UNPROCESSABLE_ENTITY);
    Ok((status, page.render_bare(title, body)).into_response())
}

fn slip_button(page: &Page, item: &v1::OutboxItem) -> Html {
    html! {
        a.button.secondary[item.state() != State::Waiting] href={ (path(&item.tracking)) "/slip" } data-document=(SLIP.name) { (page.t("outbox.print")) }
    }
}

fn handling(page: &Page, item: &v1::OutboxItem) -> Html {
    let settled = (item.settled_ms > 0).then(|| ui::time(item.settled_ms));
    let rows = [
        ("outbox.intake", ui::time(item.intake_ms)),
        ("saved.officer", item.officer.clone()),
        ("form.office", page.office_name_in(&item.area, &item.office)),
        ("outbox.settled", settled.unwrap_or_default()),
        ("outbox.reviewer", item.reviewed_by.clone()),
        ("outbox.reason", item.note.clone()),
        ("outbox.discarded", item.discarded_pins.join(", ")),
    ];
    person::recorded(rows.map(|(key, value)| (page.t(key), value)).into())
}

async fn outcome(page: &Page, item: &v1::OutboxItem) -> Html {
    let outcome = item.outcome.clone().unwrap_or_default();
    let accepted = accepted(outcome).unwrap_or_default();
    // The PIN is the current one, so it also finds the record after a merge.
    let subject = match page.holder(&accepted.pin).await {
        None => Box::pin(page.person(accepted.person_id)).await.ok(),
        found => found,
    };
    let command = CommandName::ALL.iter().find(|it| it.label() == item.kind);
    let next = page.language.find(&format!("next.{}", item.kind));
    html! {
        (effects::warnings(page, &accepted))
        @if accepted.late { p.notice.warn { (page.t("job.late")) } }
        section.card {
            h2 { (page.t("saved.next")) }
            @if !accepted.pin.is_empty() {
                p { (page.t("field.pin")) ": " strong id="pin" { (accepted.pin) } " " @if let Some(it) = &subject { (person::status(page, it)) } }
            }
            p { (next.unwrap_or(page.t("saved.file"))) }
            @if let (Some(command), Some(it)) = (command, &subject) {
                (documents::for_command(page, *command, it.person_id))
                @if *command == CommandName::RegisterBirth { (newborn::of_item(page, item, Some(it))) }
                .actions {
                    @if it.withheld.is_empty() { a.button.secondary href=(ui::person_path(it.person_id)) { (page.t("counter.open_record")) } }
                    (attachments::offer(page, &accepted))
                }
            }
        }
    }
}

pub(super) async fn slip(page: Page, Path(tracking): Path<String>) -> Reply {
    let found = page
        .call(v1::GetOutboxItemRequest {
            tracking,
            slip: true,
        })
        .await?;
    Ok(documents::pdf(
        &found.item.unwrap_or_default().tracking,
        found.slip_pdf,
    ))
}
