//! The state of the matcher, and of a file's biometric checks.

use banyan_domain::Role;
use banyan_wire::v1::{self, MatchingMode, Screening};
use maud::{Html, html};

use super::file::path;
use super::queue::tabs;
use crate::{Page, Reply, ui};

pub(super) async fn status(page: Page) -> Reply {
    let status = page.call(v1::GetMatchingStatusRequest {}).await?;
    let (tone, state) = match status.mode() {
        MatchingMode::Unspecified if status.problem.is_empty() => ("warn", "off"),
        MatchingMode::Suspended => ("bad", "suspended"),
        _ if status.ready => ("good", "ready"),
        _ if status.reachable => ("warn", "behind"),
        _ => ("bad", "down"),
    };
    let faces = match status.faces {
        Some(true) => "biometrics.on",
        Some(false) => "biometrics.off",
        None => "biometrics.unknown",
    };
    let rows = [
        ("biometrics.waiting", page.number(status.waiting)),
        ("biometrics.in_review", page.number(status.in_review)),
        (
            "biometrics.enrolled",
            [status.enrolled, status.captures]
                .map(|it| page.number(it))
                .join(" / "),
        ),
        ("biometrics.skipped", page.number(status.skipped)),
        ("biometrics.faces", page.t(faces).to_owned()),
    ];
    let body = html! {
        (tabs(&page))
        .notice.(tone) role="status" {
            h2 { (page.label("matcher_state", state)) }
            p { (page.label("matcher_effect", state)) }
            @if !status.problem.is_empty() {
                details { summary { (page.t("cards.for_operator")) } p lang="en" { code { (status.problem) } } }
            }
        }
        .card { (ui::summary(rows.map(|(label, value)| (page.t(label), value)))) }
    };
    Ok(page.render(page.t("biometrics.matcher"), body))
}

pub(super) fn tag(page: &Page, card: &v1::Card) -> Html {
    let state = card.screening();
    html! {
        @if state == Screening::Review && card.stop_confirmed {
            span.tag.bad { (page.t("biometrics.stopped")) }
        } @else if state != Screening::Unspecified {
            span.tag.good[state == Screening::Passed].warn[state == Screening::Review] { (page.t(state.as_str_name())) }
        }
    }
}

/// Whether the file waits for the matcher or a reviewer, which [`notice`] explains.
pub(super) fn is_pending(card: &v1::Card) -> bool {
    matches!(card.screening(), Screening::Waiting | Screening::Review)
}

/// Explains why a file cannot advance.
pub(super) fn notice(page: &Page, card: &v1::Card) -> Html {
    html! {
        @if card.screening() == Screening::Waiting {
            p.notice { (page.t("biometrics.file_waits")) " " a href="/console/cards/matcher" { (page.t("biometrics.matcher_status")) } }
        }
        @if card.stopped_by != 0 {
            .notice.warn {
                @if card.stop_confirmed {
                    p { (page.tf("biometrics.stop_confirmed", &[&card.stopped_by])) }
                } @else if card.stopped_by == card.card {
                    p { (page.t("biometrics.file_in_review")) }
                } @else {
                    p { (page.tf("biometrics.stop_open", &[&card.stopped_by])) }
                }
                @for kind in card.retake() { p { strong { (page.t(kind.as_str_name())) "." } " " (page.t("biometrics.retake")) } }
                @if page.actor().role == Role::Centre { a.button href={ (path(card.stopped_by)) "/review" } { (page.t("biometrics.open")) } }
            }
        }
    }
}
