//! Why an item was not accepted, and what an office can do: retry, withdraw or enter it again.

use banyan_wire::errors::Code;
use banyan_wire::v1::{self, OutboxReason as Reason, OutboxState as State};
use maud::{Html, html};

use super::path;
use crate::counter::queued;
use crate::form::Field;
use crate::page::accepted;
use crate::{Input, Page, effects, failure, ui};

pub(super) async fn cause(page: &Page, item: &v1::OutboxItem) -> Html {
    let (reason, mut problems) = (item.reason(), Vec::new());
    let detail = match reason {
        _ if !matches!(item.state(), State::Waiting | State::NeedsReview) => return html! {},
        Reason::Unspecified => return html! {},
        Reason::Rejected => item.outcome.clone().and_then(|it| accepted(it).err()),
        Reason::Refused => item.error.clone(),
        _ => None,
    };
    let code = detail.as_ref().and_then(v1::ErrorDetail::known_code);
    let help = match code {
        Some(Code::NotAllowedAtDecision) => "outbox.not_allowed.help".to_owned(),
        Some(Code::PersonNotFound) => "outbox.not_found.help".to_owned(),
        _ => format!("{}.help", reason.as_str_name()),
    };
    if code == Some(Code::VersionConflict) {
        problems.push((String::new(), page.t("outbox.conflict").to_owned()));
    } else if let Some(detail) = detail {
        problems =
            failure::problems(page, &item.command.clone().unwrap_or_default(), &detail).await;
    }
    html! {
        section.card {
            h2 { (page.t(reason.as_str_name())) }
            @for (_, text) in problems { p { strong { (text) } } }
            p { (page.t(&help)) }
            @if let Some(number) = item.command.as_ref().and_then(queued::subject) {
                form method="post" action="/console/counter" { button.link name="query" value=(number) { (page.t("counter.open_record")) } }
            }
            @if !item.candidates.is_empty() { .notice.warn.candidates { (effects::candidate_list(page, &item.candidates)) } }
        }
    }
}

pub(super) fn choices(page: &Page, item: &v1::OutboxItem, input: &Input) -> Html {
    // Document numbers are unique only within an office.
    let office = html! {
        @if item.office != page.office() { p.notice.warn { (page.tf("outbox.other_office", &[&item.office, &page.office()])) } }
    };
    let withdraw = html! {
        form method="post" action=(path(&item.tracking)) autocomplete="off" {
            p { (page.t("outbox.withdraw.help")) }
            @if item.exported { p.notice { (page.t("outbox.exported")) } }
            (office)
            (Field::textarea("reason", "outbox.reason").render(page, input, None))
            .actions {
                button.button.secondary name="do" value="correct" { (page.t("outbox.correct")) }
                button.button.danger name="do" value="withdraw" { (page.t("outbox.withdraw")) }
            }
        }
    };
    html! {
        @match item.state() {
            _ if item.is_given_up() => @if let Some(form) = queued::form_path(item).filter(|_| item.command.is_some()) {
                (office)
                .actions { a.button.secondary href=(form) { (page.t("outbox.again")) } }
            },
            _ if item.command.is_none() || page.actor().role.area().is_none() => p.notice { (page.tf("outbox.elsewhere", &[&item.node])) },
            State::NeedsReview => .grid.outbox-details.no-print {
                form.card method="post" action=(path(&item.tracking)) {
                    h2 { (page.t("outbox.retry.title")) }
                    p { (page.t("outbox.retry.help")) }
                    (ui::hidden("attempt", &item.attempt.to_string()))
                    @if item.reason() == Reason::ProbableDuplicate {
                        label.choice { input type="checkbox" name="not_duplicate" required; (page.t("effects.acknowledge")) }
                    }
                    .actions { button.button name="do" value="retry" { (page.t("outbox.retry")) } }
                }
                section.card { h2 { (page.t("outbox.withdraw.title")) } (withdraw) }
            },
            _ if item.maybe_sent => p.notice.no-print { (page.t("cause.outbox.maybe_sent")) },
            _ => details.card.no-print open[input.posted] { summary { (page.t("outbox.withdraw.title")) } (withdraw) },
        }
    }
}

/// Carries out a choice. Returns the next page, or a sentence that says why nothing happened.
pub(super) async fn act(page: &Page, tracking: &str, input: &Input) -> Result<String, String> {
    let (tracking, reason) = (tracking.to_owned(), input.get("reason").to_owned());
    let item = match input.get("do") {
        "retry" => {
            let request = v1::RetryOutboxItemRequest {
                tracking,
                attempt: input.number::<u32>("attempt").max(1),
                not_duplicate: input.checked("not_duplicate"),
            };
            page.call(request).await.map(|it| it.item)
        }
        "withdraw" | "correct" if !reason.is_empty() => {
            let request = v1::WithdrawOutboxItemRequest { tracking, reason };
            page.call(request).await.map(|it| it.item)
        }
        _ => return Err(page.t("outbox.no_reason").to_owned()),
    };
    let item = item.map_err(|it| page.error_text(&it))?.unwrap_or_default();
    let form = queued::form_path(&item).filter(|_| input.get("do") == "correct");
    Ok(form.unwrap_or_else(|| path(&item.tracking)))
}
