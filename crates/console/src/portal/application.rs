//! The page of one application, for its applicant or for somebody who is asked to agree.

use axum::extract::Path;
use banyan_wire::v1::{self, ApplicationAction as Action, ApplicationState as State};
use maud::{Html, html};

use super::answer::ANSWERS;
use super::own::Own;
use super::{APPLICATIONS, CITIZENS, filing};
use crate::{Failure, Input, Page, Reply, attachments, documents, person, ui};

pub(super) fn path(id: &str) -> String {
    format!("{APPLICATIONS}/{id}")
}

pub(super) async fn read(page: &Page, id: &str) -> Result<Box<v1::Application>, Failure> {
    page.require(CITIZENS)?;
    let request = v1::GetApplicationRequest {
        id: id.to_owned(),
        purpose: page.purpose(),
        ..Default::default()
    };
    let found = page.call(request).await?;
    page.saw(found.as_of.as_ref());
    Ok(found.application.ok_or(Failure::NotFound)?.into())
}

pub(super) fn is_open(it: &v1::Application) -> bool {
    it.state() < State::Approved
}

/// Whether the reader was asked to agree, and has neither agreed nor declined.
pub(super) fn needs_answer(it: &v1::Application) -> bool {
    let is_silent = |party: &v1::ApplicationParty| party.agreement() == v1::Agreement::Waiting;
    it.actions().any(|action| action == Action::Agree) && it.parties.iter().any(is_silent)
}

pub(super) fn title(page: &Page, it: &v1::Application) -> &'static str {
    let procedure = it.filing.as_ref().map(|it| it.procedure());
    page.t(procedure.unwrap_or_default().as_str_name())
}

pub(super) fn tag(page: &Page, it: &v1::Application) -> Html {
    let tone = match it.state() {
        State::Approved if it.taken_back => "bad",
        State::Approved | State::Received => "good",
        State::Refused | State::Lapsed => "bad",
        State::Withdrawn => "",
        _ => "warn",
    };
    html! { span.tag.(tone) { (page.t(it.state().as_str_name())) } }
}

/// Says who acts next, and by when.
pub(super) fn next_step(page: &Page, it: &v1::Application) -> String {
    let (name, lapses) = (
        ui::name(it.applicant_name.as_ref()),
        ui::date(it.lapses.as_ref()),
    );
    match it.state() {
        _ if needs_answer(it) => {
            let by = it.lapses.map(|_| page.tf("portal.answer_by", &[&lapses]));
            ui::join(
                " ",
                [page.tf("portal.asks_you", &[&name]), by.unwrap_or_default()],
            )
        }
        state if !it.is_applicant && state != State::Invited => {
            page.tf("portal.filed_by", &[&name])
        }
        State::Submitted if it.overdue => page.tf("portal.overdue", &[&ui::date(it.due.as_ref())]),
        State::Submitted => page.tf(&advice(State::Submitted), &[&ui::date(it.due.as_ref())]),
        State::Approved if it.taken_back => page.t("applications.taken_back").to_owned(),
        State::Approved if !it.document.is_empty() => page.t("portal.document_ready").to_owned(),
        state => page.tf(&advice(state), &[&lapses]),
    }
}

fn advice(state: State) -> String {
    format!("state_advice.{}", state.as_str_name())
}

/// Who has to agree. `with_answers` adds what each has said.
pub(super) fn parties(page: &Page, own: &Own, it: &v1::Application, with_answers: bool) -> Html {
    let rows = it.parties.iter().map(|party| {
        // For a head, the PIN is that of any member of the household.
        let who = match party.role() {
            _ if party.is_caller && party.pin.is_empty() => own.name(),
            v1::PartyRole::Head => String::new(),
            _ => own.name_of(&party.pin),
        };
        let answer = match with_answers {
            true => page.t(party.agreement().as_str_name()),
            false => page.t("portal.is_asked"),
        };
        (
            page.t(party.role().as_str_name()),
            ui::join(" · ", [who.as_str(), answer]),
        )
    });
    html! { @if !it.parties.is_empty() { h2 { (page.t("portal.must_agree")) } (ui::summary(rows)) } }
}

/// What the office last wrote, if that explains the present state.
pub(super) fn message(page: &Page, it: &v1::Application) -> Html {
    let action = match it.state() {
        State::MoreAsked => Action::Ask,
        State::Invited => Action::Invite,
        State::Refused => Action::Refuse,
        _ => return html! {},
    };
    let entry = it.history.iter().rfind(|entry| entry.action() == action);
    html! {
        @if let Some(entry) = entry.filter(|entry| !entry.note.is_empty()) {
            p { (page.t("portal.office_wrote")) " " strong { (entry.note) } }
        }
    }
}

pub(super) async fn show(page: Page, Path(id): Path<String>, input: Input) -> Reply {
    let it = Box::pin(read(&page, &id)).await?;
    let mut own = Own::read(&page).await?;
    let details = Box::pin(filing::describe(&page, &mut own, &it)).await;
    let (here, title) = (path(&it.id), title(&page, &it));
    let is_new = input.checked("sent") && it.is_applicant;
    let body = html! {
        .narrow {
            @if is_new {
                .panel.sent { h1 { (page.t("portal.was_sent")) } (title) br; (page.t("portal.tracking")) strong { (it.id) } }
            } @else {
                p.caption { (it.id) }
                h1 { (title) }
            }
            section.card {
                h2 { (page.t("portal.next")) " " (tag(&page, &it)) }
                p { (next_step(&page, &it)) }
                (message(&page, &it))
                @if let Some(kind) = documents::title(page.language, &it.document) {
                    a.button href={ (here) "/file" } data-document=(it.document) { (kind) " (PDF)" }
                }
                @if it.is_applicant { (buttons(&page, &it, |action| action == Action::Supply)) }
            }
            section.card {
                h2 { (page.t("portal.applied_for")) }
                (person::recorded(details))
                (parties(&page, &own, &it, true))
                (scans(&page, &it))
            }
            (buttons(&page, &it, |action| action != Action::Supply))
            (history(&page, &it))
        }
    };
    Ok(page.render_bare(title, body))
}

/// Those answers that the citizen can give now.
fn buttons(page: &Page, it: &v1::Application, is_here: fn(Action) -> bool) -> Html {
    let is_open = |action| is_here(action) && it.actions().any(|it| it == action);
    let open = Vec::from_iter(ANSWERS.iter().filter(|answer| is_open(answer.action)));
    html! {
        @if !open.is_empty() {
            .actions {
                @for answer in open {
                    @let is_main = answer.action == Action::Agree || answer.action == Action::Supply && it.state() == State::MoreAsked;
                    a.button.secondary[!is_main] href={ (path(&it.id)) "/" (answer.path) } { (page.t(answer.title)) }
                }
            }
        }
    }
}

fn scans(page: &Page, it: &v1::Application) -> Html {
    html! {
        @if !it.scans.is_empty() {
            h2 { (page.t("apply.files")) }
            ul.menu {
                @for (at, scan) in it.scans.iter().enumerate() {
                    li { a href={ (path(&it.id)) "/file?scan=" (scan.id) } {
                        (at + 1) ". " (attachments::size(page, &scan.media_type, scan.size_bytes))
                    } }
                }
            }
        }
    }
}

fn history(page: &Page, it: &v1::Application) -> Html {
    html! {
        @if !it.history.is_empty() {
            section.card {
                h2 { (page.t("portal.history")) }
                ol.timeline {
                    @for entry in it.history.iter().rev() {
                        @let party = entry.party.and_then(|at| it.parties.get(at as usize));
                        li {
                            h3 {
                                (page.t(entry.action().as_str_name()))
                                @if let Some(party) = party { " · " (page.t(party.role().as_str_name())) }
                            }
                            p.hint { (ui::time(entry.time_ms)) }
                            @if !entry.note.is_empty() { p { (entry.note) } }
                        }
                    }
                }
            }
        }
    }
}

/// Sends one of the application's scans, or else its signed document.
pub(super) async fn download(page: Page, Path(id): Path<String>, input: Input) -> Reply {
    page.require(CITIZENS)?;
    let scan = input.get("scan");
    let request = v1::GetApplicationFileRequest {
        id: id.clone(),
        scan: scan.to_owned(),
        purpose: page.purpose(),
        pin: String::new(),
    };
    let file = page.call_within(attachments::TIMEOUT, request).await?;
    match scan {
        "" => Ok(documents::pdf(&id, file.content)),
        _ => attachments::file(scan, file.media_type, file.content),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::i18n::Language;

    #[test]
    fn every_state_has_advice() {
        for state in (0..).map_while(|code| State::try_from(code).ok()) {
            assert!(
                Language::Vietnamese.find(&advice(state)).is_some(),
                "{state:?}"
            );
        }
    }
}
