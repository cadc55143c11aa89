//! The portal's first page, and the list of a citizen's applications.

use banyan_wire::v1::{self, ApplicationState as State, ErrorDetail};
use maud::{Html, html};

use super::forms::{self, FORMS};
use super::own::Own;
use super::{APPLICATIONS, CITIZENS, HOME, application, card, consents, corrections};
use crate::group::navigation;
use crate::{Page, Reply, drafts, ui};

/// The first page shows an application for this long after it was filed, or while it is open.
const RECENT_MS: i64 = 30 * 24 * 60 * 60 * 1000;
/// It shows at most this many of those that are closed.
const RECENT_MAX: usize = 3;

/// Newest first. Below feature level 5 there are only correction requests.
async fn read(page: &Page) -> Result<Vec<v1::Application>, ErrorDetail> {
    let purpose = page.purpose();
    if forms::are_offered(page) {
        let request = v1::ListApplicationsRequest {
            purpose,
            ..Default::default()
        };
        let listed = page.call(request).await?;
        page.saw(listed.as_of.as_ref());
        return Ok(listed.applications);
    }
    let request = v1::ListCorrectionsRequest {
        purpose,
        ..Default::default()
    };
    let listed = page.call(request).await?;
    page.saw(listed.as_of.as_ref());
    let wrap = |it: v1::Correction| v1::Application {
        state: if it.resolved_ms == 0 {
            State::Submitted
        } else {
            State::Approved
        }
        .into(),
        filed_ms: it.requested_ms,
        is_applicant: true,
        correction: Some(it),
        ..Default::default()
    };
    Ok(listed.corrections.into_iter().map(wrap).collect())
}

fn waits_for_citizen(it: &v1::Application) -> bool {
    match it.state() {
        State::Invited => true,
        State::MoreAsked if it.is_applicant => true,
        _ => application::needs_answer(it),
    }
}

pub(super) async fn show(page: Page) -> Reply {
    let own = Own::read(&page).await?;
    // Cards are not enabled until an upgrade is finalized.
    let cards = card::read(&page, own.pin()).await.unwrap_or_default();
    let listed = Box::pin(read(&page)).await;
    let (waiting, others): (Vec<_>, Vec<_>) = listed
        .iter()
        .flatten()
        .partition(|it| waits_for_citizen(it));
    let others = others.into_iter().filter(|it| it.is_applicant);
    let (mut latest, closed): (Vec<_>, Vec<_>) = others.partition(|it| application::is_open(it));
    let is_recent = |it: &&v1::Application| page.now_ms() - it.filed_ms < RECENT_MS;
    latest.extend(closed.into_iter().filter(is_recent).take(RECENT_MAX));
    let consents = Box::pin(consents::reminder(&page)).await;
    let drafts = Box::pin(drafts::list(&page)).await;
    let body = html! {
        .narrow {
            h1 { (own.name()) }
            @for ready in cards.iter().filter(|it| card::is_ready(it)) { (card::collection(&page, ready)) }
            @if let Err(detail) = &listed { p.notice.warn { (page.t("portal.unlisted")) " " (page.error_text(detail)) } }
            (section(&page, "portal.waits_for_you", &waiting))
            (section(&page, "portal.yours", &latest))
            (consents)
            (menu(&page, &own))
            (drafts)
        }
    };
    Ok(page.render_bare(page.t("portal.home"), body))
}

pub(super) async fn list(page: Page) -> Reply {
    page.require(CITIZENS)?;
    let listed = Box::pin(read(&page)).await?;
    let (waiting, others): (Vec<_>, Vec<_>) = listed.iter().partition(|it| waits_for_citizen(it));
    let (open, closed): (Vec<_>, Vec<_>) =
        others.into_iter().partition(|it| application::is_open(it));
    let body = html! {
        .narrow {
            @if listed.is_empty() { p.empty { (page.t("portal.no_applications")) } }
            (section(&page, "portal.waits_for_you", &waiting))
            (section(&page, "portal.open", &open))
            (section(&page, "portal.closed", &closed))
            .actions {
                @if forms::are_offered(&page) { a.button href={ (HOME) "#apply" } { (page.t("portal.start")) } }
                a.button.secondary href="/console/me/corrections/new" { (page.t("portal.request")) }
            }
        }
    };
    Ok(page.render(page.t("portal.applications"), body))
}

fn section(page: &Page, heading: &str, all: &[&v1::Application]) -> Html {
    html! {
        @if !all.is_empty() {
            h2 { (page.t(heading)) }
            ul.filed {
                @for it in all {
                    @if let Some(correction) = &it.correction { (corrections::summary(page, correction)) } @else {
                        li.card {
                            h3 { a href=(application::path(&it.id)) { (application::title(page, it)) } " " (application::tag(page, it)) }
                            p { (application::next_step(page, it)) }
                            p.hint { (it.id) " · " (ui::time(it.filed_ms)) }
                        }
                    }
                }
            }
        }
    }
}

/// Everything that the citizen can do.
fn menu(page: &Page, own: &Own) -> Html {
    let offered = FORMS
        .iter()
        .filter(|it| forms::are_offered(page) && (it.fits)(own));
    let offered = Vec::from_iter(offered);
    let pages = navigation(&page.actor().role).filter(|it| it.path != HOME);
    html! {
        h2 #apply { (page.t("portal.what")) }
        @for group in offered.chunk_by(|one, next| one.group == next.group) {
            section.card {
                h3 { (page.t(group[0].group)) }
                ul.menu { @for form in group { li { a href={ (APPLICATIONS) "/new/" (form.path) } { (page.t(form.title)) } } } }
            }
        }
        section.card {
            h3 { (page.t("portal.your_data")) }
            ul.menu {
                li { a href="/console/me/documents" { (page.t("portal.get_confirmation")) } }
                li { a href="/console/me/corrections/new" { (page.t("portal.request")) } }
                @for link in pages { li { a href=(link.path) { (page.t(link.label)) } } }
            }
        }
    }
}
