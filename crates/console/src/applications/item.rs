//! The page of one application, and the download of its scans.

use axum::extract::Path;
use banyan_domain::PersonId;
use banyan_domain::sharing::directory::EntryKind;
use banyan_wire::v1::{self, Agreement, ApplicationAction as Action, ApplicationState as State};
use maud::{Html, html};

use super::{
    PATH, approval, deadline, decision, is_pending, office, path, procedure, read, state, tracking,
};
use crate::counter::{OFFICES, entered, moves};
use crate::{Failure, Input, Page, Reply, attachments, documents, person, relation, ui};

pub(super) async fn show(page: Page, Path(id): Path<String>, input: Input) -> Reply {
    let application = read(&page, &id).await?;
    let help = format!("applications.next.{}", application.state().as_str_name());
    let applied = Box::pin(applied_for(&page, &application)).await;
    let body = html! {
        p.caption { (page.tf("applications.numbered", &[&application.id])) }
        h1 { (procedure(&page, &application)) }
        (ui::saved(&page, &input))
        p.lead { (state(&page, &application)) @if let Some(help) = page.language.find(&help) { " " (help) } }
        (actions(&page, &application))
        .split {
            div {
                section.card { h2 { (page.t("applications.applied_for")) } (applied) }
                (parties(&page, &application))
                (scans(&page, &application))
            }
            div {
                section.card { h2 { (page.t("applications.application")) } (facts(&page, &application)) }
                section.card { h2 { (page.t("counter.history")) } (history(&page, &application)) }
            }
        }
    };
    Ok(page.render_bare(procedure(&page, &application), body))
}

/// What the service offers, and the way to the result.
fn actions(page: &Page, application: &v1::Application) -> Html {
    let (approval, steps) = (
        approval::form_path(application),
        decision::offered(application),
    );
    let (person, is_pending) = (application.result_person_id, is_pending(application));
    let command = approval::job(application)
        .filter(|_| application.state() == State::Approved && !application.taken_back);
    html! {
        @if is_pending && application.actions.is_empty() { p.notice { (page.t("applications.not_yours")) } }
        @if application.taken_back { p.notice { (page.t("applications.taken_back")) } }
        @if is_pending && lacks_host(application) { p.notice { (page.t("applications.no_host")) } }
        .actions {
            @if let Some(form) = approval { a.button href=(form) { (page.t("applications.approve")) } }
            @for (action, title, form) in steps { a.button.secondary[action != Action::Invite] href=(form) { (page.t(title)) } }
            @if application.r#move != 0 {
                a.button.secondary href=(moves::path(application.r#move)) { (page.tf("moves.numbered", &[&application.r#move])) }
            }
            @if is_readable(page, person) { a.button.secondary href=(ui::person_path(person)) { (page.t("counter.open_record")) } }
            @if !is_pending { a.button.secondary href={ (PATH) "?next=1" } { (page.t("queue.start")) } }
        }
        @if let Some(job) = command { (documents::for_command(page, job.command, person)) }
    }
}

/// Whether it is for a temporary residence, and no host was asked.
fn lacks_host(application: &v1::Application) -> bool {
    let procedure = application.filing.as_ref().map(v1::Filing::procedure);
    matches!(
        procedure,
        Some(v1::Procedure::TemporaryResidence | v1::Procedure::Renewal)
    ) && application
        .parties
        .iter()
        .all(|party| party.role() != v1::PartyRole::Host)
}

fn is_readable(page: &Page, person: u64) -> bool {
    let service = page.service();
    person != 0
        && matches!(
            service.person_reference(page.actor(), PersonId(person)),
            Ok(Some(_))
        )
}

/// A name, linked to the record if the officer may read it.
fn named(page: &Page, name: Option<&v1::PersonName>, person: u64) -> Html {
    html! { @if is_readable(page, person) { a href=(ui::person_path(person)) { (ui::name(name)) } } @else { (ui::name(name)) } }
}

async fn applied_for(page: &Page, application: &v1::Application) -> Html {
    let Some(kind) = approval::kind(application) else {
        return html! {};
    };
    // If this read fails, the persons are still identified by number.
    let known = person::read_all(page, entered::numbers(&kind))
        .await
        .unwrap_or_default();
    let mut rows = entered::rows(page, &kind, None, &known);
    if let Some(home) = application
        .filing
        .as_ref()
        .and_then(|it| it.household.as_ref())
    {
        let parent = entered::name(&known, &home.other_pin);
        let relation = relation::label(
            page,
            home.relation(),
            &home.relation_text,
            v1::Sex::Unspecified,
        );
        rows.push((page.t("moves.host"), parent));
        rows.push((page.t("field.relation"), relation));
    }
    person::recorded(rows)
}

fn facts(page: &Page, application: &v1::Application) -> Html {
    let portal = page
        .service()
        .directory_title(EntryKind::Organisation, &application.portal);
    let applicant = named(
        page,
        application.applicant_name.as_ref(),
        application.applicant_id,
    );
    let rows = [
        (
            "applications.applicant",
            html! { (applicant) br; (application.applicant_pin) },
        ),
        (
            "applications.office",
            html! { (page.unit_name(office(application))) },
        ),
        (
            "applications.filed",
            html! { (ui::time(application.filed_ms)) },
        ),
        (
            "applications.portal",
            html! { (portal.as_ref().unwrap_or(&application.portal)) },
        ),
        ("tasks.due", deadline(page, application)),
    ];
    let rows = rows.into_iter().filter(|(_, value)| !ui::is_empty(value));
    ui::summary(rows.map(|(key, value)| (page.t(key), value)))
}

/// A party's role, and their name or else the number that the applicant gave.
pub(super) fn party(page: &Page, party: &v1::ApplicationParty) -> String {
    let name = Some(ui::name(party.name.as_ref())).filter(|it| !it.is_empty());
    let role = person::word(page, party.role().as_str_name());
    ui::join(" · ", [role, name.unwrap_or_else(|| party.pin.clone())])
}

fn parties(page: &Page, application: &v1::Application) -> Html {
    let heads = [
        "applications.party",
        "applications.role",
        "applications.agreement",
    ];
    let rows = html! {
        @for it in &application.parties {
            @let tone = match it.agreement() {
                Agreement::Agreed | Agreement::OnPaper => "good",
                Agreement::Declined => "bad",
                _ => "warn",
            };
            tr {
                td { div {
                    @if it.name.is_some() { (named(page, it.name.as_ref(), it.person_id)) } @else { (it.pin) }
                    @if it.person_id == 0 && it.agreement() == Agreement::Waiting { br; small.muted { (page.t("applications.not_asked")) } }
                } }
                td { (person::word(page, it.role().as_str_name())) }
                td { span.tag.(tone) { (person::word(page, it.agreement().as_str_name())) } }
            }
        }
    };
    html! {
        @if !application.parties.is_empty() {
            h2 { (page.t("applications.parties")) }
            (ui::table(page.t("applications.parties"), &heads.map(|key| page.t(key)), rows))
        }
    }
}

fn scans(page: &Page, application: &v1::Application) -> Html {
    html! {
        @if !application.scans.is_empty() {
            section.card {
                h2 { (page.tf("scans.count", &[&application.scans.len()])) }
                @for (at, scan) in application.scans.iter().enumerate() {
                    @let title = page.tf("applications.scan", &[&(at + 1)]);
                    @let file = format!("{}/file?scan={}", path(&application.id), scan.id);
                    p { a href=(file) { (title) } " " span.muted { (attachments::size(page, &scan.media_type, scan.size_bytes)) } }
                    // The browser fetches an image only when it is unfolded.
                    @if scan.media_type.starts_with("image/") {
                        details.scan-picture { summary { (page.t("scans.view")) } img src=(file) alt=(title) loading="lazy"; }
                    }
                }
            }
        }
    }
}

fn history(page: &Page, application: &v1::Application) -> Html {
    html! {
        ol.timeline {
            @for entry in application.history.iter().rev() {
                li {
                    h3 { (person::word(page, entry.action().as_str_name())) }
                    @if let Some(it) = entry.party.and_then(|at| application.parties.get(at as usize)) { p { (party(page, it)) } }
                    @if !entry.note.is_empty() { p { "“" (entry.note) "”" } }
                    p.muted { (ui::join(" · ", [&ui::time(entry.time_ms), &entry.by])) }
                }
            }
        }
    }
}

pub(super) async fn scan(page: Page, Path(id): Path<String>, input: Input) -> Reply {
    page.require(OFFICES)?;
    // Without a scan, the call would issue the applicant's document.
    let id = tracking(&id).filter(|_| input.checked("scan"));
    let request = v1::GetApplicationFileRequest {
        id: id.ok_or(Failure::NotFound)?,
        scan: input.get("scan").to_owned(),
        purpose: page.purpose(),
        pin: String::new(),
    };
    attachments::require_leader(&page)?;
    let file = page.call_within(attachments::TIMEOUT, request).await?;
    attachments::file(input.get("scan"), file.media_type, file.content)
}
