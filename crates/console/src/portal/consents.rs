//! The consents of a citizen and of their minor children, what was read under each, and withdrawal.

use std::collections::BTreeSet;

use axum::extract::Path;
use banyan_wire::person::date_from_wire;
use banyan_wire::v1::{self, Consent, ConsentMethod, ConsentState, ErrorDetail, MinorChild};
use maud::{Html, html};

use super::{CITIZENS, accesses, followers};
use crate::consent::scope;
use crate::failure::is_temporary;
use crate::{Failure, Input, Page, Reply, person, ui};

pub(super) const PATH: &str = "/console/me/consents";

/// An outdated consent can come back into force, so it can be withdrawn too.
fn is_open(consent: &Consent) -> bool {
    matches!(consent.state(), ConsentState::Live | ConsentState::Outdated)
}

async fn children(page: &Page) -> Result<Vec<MinorChild>, ErrorDetail> {
    let purpose = page.purpose();
    Ok(page
        .call(v1::ListChildrenRequest { purpose })
        .await?
        .children)
}

/// The PIN of the child whose record the request names. It is empty for the citizen's own.
async fn whose(page: &Page, input: &Input) -> Result<String, Failure> {
    let id: u64 = input.number("child");
    if id == 0 {
        return Ok(String::new());
    }
    let child = children(page)
        .await?
        .into_iter()
        .find(|it| it.person_id == id);
    Ok(child.ok_or(Failure::NotFound)?.pin)
}

/// For the portal's first page, which shows the rest even if this read fails.
pub(super) async fn reminder(page: &Page) -> Html {
    let request = v1::ListFollowersRequest {
        purpose: page.purpose(),
        ..Default::default()
    };
    let consents = page.call(request).await.unwrap_or_default().consents;
    let live = consents
        .iter()
        .filter(|it| it.state() == ConsentState::Live);
    let titles = BTreeSet::from_iter(live.map(|it| &it.organisation_title));
    html! {
        @if !titles.is_empty() {
            p.notice { (page.tf("consent.home", &[&ui::join("; ", titles)])) " " a href=(PATH) { (page.t("consent.home_link")) } }
        }
    }
}

pub(super) async fn show(page: Page, input: Input) -> Reply {
    page.require(CITIZENS)?;
    if input.posted {
        let request = v1::ChangeFollowerRequest {
            action: v1::FollowerAction::End.into(),
            organisation: input.get("organisation").to_owned(),
            purpose: input.get("purpose").to_owned(),
            pin: whose(&page, &input).await?,
        };
        let query = match page.call(request).await {
            Ok(response) if response.changed => "?withdrawn=1",
            Ok(_) => "",
            // Reloading an error page would not send the withdrawal again.
            Err(detail) if is_temporary(&detail) => "?unconfirmed=1",
            Err(detail) => return Err(detail.into()),
        };
        return Ok(ui::redirect(&format!("{PATH}{query}")));
    }
    let own = followers::read(&page, "").await?.consents;
    // A cut-off node cannot list them, and still shows the rest.
    let children = children(&page).await;
    let mut of_children = Vec::new();
    for child in children.iter().flatten() {
        let consents = followers::read(&page, &child.pin).await?.consents;
        of_children.extend((!consents.is_empty()).then_some((child, consents)));
    }
    let body = html! {
        .narrow {
            @if input.checked("withdrawn") { p.notice.good role="status" { (page.t("consent.withdrawn")) } }
            @if input.checked("unconfirmed") { p.notice.bad role="alert" { (page.t("consent.not_withdrawn")) } }
            p.lead { (page.t("consent.lead")) }
            @if own.is_empty() && of_children.is_empty() { p.empty { (page.t("consent.none")) } }
            (list(&page, &own, None))
            @if children.is_err() { p.notice.warn { (page.t("consent.children_unlisted")) } }
            @for (child, consents) in &of_children { (list(&page, consents, Some(child))) }
            p { a href="/console/me/accesses" { (page.t("consent.by_law")) } }
        }
    };
    Ok(page.render(page.t("consent.nav"), body))
}

fn list(page: &Page, consents: &[Consent], child: Option<&MinorChild>) -> Html {
    let (open, ended): (Vec<_>, Vec<_>) = consents.iter().partition(|it| is_open(it));
    let whose = child.map(|it| page.tf("consent.of_child", &[&ui::name(it.name.as_ref())]));
    let query = child
        .map(|it| format!("?child={}", it.person_id))
        .unwrap_or_default();
    let card = |consent: &Consent| {
        html! {
            section.card {
                @if let Some(whose) = &whose { p.caption { (whose) } }
                (summary(page, consent))
                form.actions method="post" action={ (PATH) (query) } {
                    @if is_open(consent) {
                        (ui::hidden("organisation", &consent.organisation))
                        (ui::hidden("purpose", &consent.purpose))
                        button.button { (page.t("consent.withdraw")) }
                    }
                    a.button.secondary href={ (PATH) "/" (consent.id) (query) } { (page.t("consent.reads")) }
                }
            }
        }
    };
    html! {
        @for consent in open { (card(consent)) }
        @if !ended.is_empty() {
            details {
                summary { @if let Some(whose) = &whose { (whose) ": " } (page.tf("consent.earlier", &[&ended.len()])) }
                @for consent in ended { (card(consent)) }
            }
        }
    }
}

fn summary(page: &Page, consent: &Consent) -> Html {
    let (state, allowed) = (consent.state(), consent.scope.clone().unwrap_or_default());
    let end = match consent.ended_ms {
        0 => (
            page.t("consent.last_day"),
            ui::date(consent.last_day.as_ref()),
        ),
        time => (page.t("consent.ended_at"), ui::time(time)),
    };
    html! {
        h2 { (consent.organisation_title) " " span.tag.good[state == ConsentState::Live] { (person::word(page, state.as_str_name())) } }
        (person::recorded(vec![
            (page.t("audit.purpose"), consent.purpose_title.clone()),
            (page.t("consent.given"), ui::time(consent.given_ms)),
            (page.t("consent.how"), scope::method(page, consent)),
            end,
            (page.t("consent.reads_fields"), scope::fields(page, &allowed.released)),
            (page.t("consent.further"), scope::further(page, &allowed).join("\n")),
        ]))
        @if state == ConsentState::Outdated { p.hint { (page.t("consent.outdated_help")) } }
        @if is_open(consent) && consent.method() == ConsentMethod::Paper { p.notice.warn { (page.t("consent.paper_help")) } }
    }
}

/// The organisation's reads for a consent's purpose while it lasted.
pub(super) async fn reads(page: Page, Path(id): Path<String>, input: Input) -> Reply {
    page.require(CITIZENS)?;
    let pin = whose(&page, &input).await?;
    let consents = followers::read(&page, &pin).await?.consents;
    let consent = consents
        .iter()
        .find(|it| it.id == id)
        .ok_or(Failure::NotFound)?;
    let last_day = consent
        .last_day
        .and_then(|day| date_from_wire(&day, "").ok());
    let expiry_ms = last_day.map(|day| day.next().midnight_in_viet_nam().get());
    let request = v1::ListAccessRequest {
        pin,
        organisation: consent.organisation.clone(),
        since_ms: consent.given_ms,
        until_ms: match consent.ended_ms {
            0 => expiry_ms.unwrap_or_default(),
            time => time,
        },
        cursor: input.get("cursor").to_owned(),
        purpose: page.purpose(),
        ..Default::default()
    };
    let mut listed = page.call(request).await?;
    listed
        .records
        .retain(|it| it.role == "agency" && it.purpose == consent.purpose);
    let kept = ui::hidden("child", input.get("child"));
    let body = html! {
        .narrow {
            section.card { (summary(&page, consent)) }
            (accesses::timeline(&page, &v1::PersonVersion::default(), &listed, "consent.no_reads", kept))
            a.back href=(PATH) { (page.t("consent.nav")) }
        }
    };
    Ok(page.render(page.t("consent.reads"), body))
}
