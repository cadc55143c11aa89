//! The check and the approval of a file. Each takes one page, which shows all that is decided on.

use axum::response::IntoResponse as _;
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, CardStep as Step, ErrorDetail, WorkQueue};
use maud::{Html, html};

use super::file::{self, File, path};
use super::{images, matching, preview, steps};
use crate::failure::{is_temporary, status};
use crate::form::Field;
use crate::queue::parameter;
use crate::{Input, Page, Reply, ui, work};

pub(super) async fn take(page: &Page, file: &File, step: Step, input: &Input) -> Reply {
    let card = &file.card;
    let mut failure = None;
    if input.posted {
        let taken = v1::CardCommand {
            pin: card.pin.clone(),
            step: step.into(),
            card: card.card,
            // Zero would skip the comparison.
            expected_version: input.number::<u32>("version").max(1),
            reason: input.get("reason").to_owned(),
            ..Default::default()
        };
        let queue = if step == Step::Check {
            WorkQueue::Check
        } else {
            WorkQueue::Approve
        };
        let command = steps::command(&page.office(), "", taken);
        match submit(page, input.get("key"), command).await {
            Ok(_) if input.checked("then") => {
                return Ok(ui::redirect(&format!(
                    "{}&next=1&done={}",
                    work::path(page, queue),
                    card.card
                )));
            }
            Ok(_) => return Ok(ui::redirect(&path(card.card))),
            Err(detail) => failure = Some(detail),
        }
    }
    let (key, version) = match &failure {
        Some(detail) if is_temporary(detail) => {
            (input.get("key").to_owned(), input.number("version"))
        }
        _ => (page.new_key(), card.version),
    };
    let [stay, go_on] = match step {
        Step::Check => ["cards.pass", "cards.pass_next"],
        _ => ["cards.approve", "cards.approve_next"],
    };
    let judged = steps::judge(page, card, step);
    let body = html! {
        (done(page))
        (file.subtitle(page))
        @if let Some(detail) = &failure {
            .notice.bad role="alert" tabindex="-1" autofocus {
                h2 { (page.t(if detail.outcome_unknown { "form.unknown" } else { "form.problem" })) }
                @if detail.faults.is_empty() { p { (page.error_text(detail)) } }
                @for fault in &detail.faults { p { (page.language.fault_text(detail, fault)) } }
            }
        }
        (matching::notice(page, card))
        .grid {
            div { (preview::render(page, file)) }
            .card { p { (file::tags(page, card)) " " (matching::tag(page, card)) } (file::facts(page, card)) }
        }
        @if images::are_visible(page, card) { .compact { (images::gallery(page, card)) } }
        @if judged.is_ok() {
            form.card method="post" autocomplete="off" {
                (ui::hidden("key", &key)) (ui::hidden("version", &version.to_string())) (crate::drafts::stamp(page))
                (Field::text("reason", "cards.note").optional().render(page, input, None))
                .actions {
                    button.button name="then" value="next" { (page.t(go_on)) }
                    button.button.secondary { (page.t(stay)) }
                    a href={ (path(card.card)) "/steps/return" } { (page.t("CARD_STEP_RETURN")) }
                }
            }
        } @else if let Err(Some(refusal)) = &judged {
            @if failure.is_none() && !matching::is_pending(card) { p.notice { (page.error_text(refusal)) } }
        } @else {
            p.notice { (page.t("cards.other_stage")) }
        }
    };
    let status = failure.as_ref().map(status).unwrap_or_default();
    Ok((status, page.render(page.t(step.as_str_name()), body)).into_response())
}

/// A page that is shown again only asks what became of its command.
async fn submit(page: &Page, key: &str, command: v1::Command) -> Result<v1::Accepted, ErrorDetail> {
    if !page.is_replay() {
        return page.submit(key, command).await;
    }
    let outcome = page.send(key, command, true).await?;
    let was_decided = outcome.replayed;
    let accepted = crate::page::accepted(outcome)?;
    was_decided.then_some(accepted).ok_or_else(|| ErrorDetail {
        outcome_unknown: true,
        ..ErrorDetail::new(Code::OutcomeUnknown, "the decision has not been committed")
    })
}

/// Confirms the decision that led to this page.
pub(super) fn done(page: &Page) -> Html {
    html! {
        @if let Ok(card) = parameter(page, "done").parse::<u64>() {
            p.notice.good role="status" { a href=(path(card)) { (page.tf("cards.decided", &[&card])) } }
        }
    }
}
