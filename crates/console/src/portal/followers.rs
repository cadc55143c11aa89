//! The organisations that are told of changes to a citizen's record.

use std::time::Duration;

use axum::extract::Path;
use banyan_wire::v1::{self, FollowerAction};
use maud::{Html, html};

use super::CITIZENS;
use crate::audit::words::data;
use crate::form::{Field, Form};
use crate::{Failure, Input, Page, Reply, person, ui};

pub(super) const PATH: &str = "/console/me/followers";
/// After this, the local state answers: a node takes a while to notice that it is cut off.
const LEADER_TIMEOUT: Duration = Duration::from_secs(3);

/// The listings and consents of the citizen, or with a `pin` those of their child.
pub(super) async fn read(page: &Page, pin: &str) -> Result<v1::ListFollowersResponse, Failure> {
    page.require(CITIZENS)?;
    // The citizen's own change is made at the leader, and must show at once.
    let request = |level| v1::ListFollowersRequest {
        pin: pin.to_owned(),
        purpose: page.purpose(),
        consistency: level,
    };
    let latest = v1::Consistency {
        level: Some(v1::consistency::Level::Linearizable(v1::Linearizable {})),
        forward: false,
    };
    let listed = match page.service().is_cut_off() {
        true => page.call(request(None)).await?,
        false => match page
            .call_within(LEADER_TIMEOUT, request(Some(latest)))
            .await
        {
            Ok(listed) => listed,
            Err(_) => page.call(request(None)).await?,
        },
    };
    page.saw(listed.as_of.as_ref());
    Ok(listed)
}

pub(super) async fn show(page: Page) -> Reply {
    let all = read(&page, "").await?.followers;
    let body = html! {
        .narrow {
            p.lead { (page.t("portal.followers_lead")) }
            @if all.is_empty() { p.empty { (page.t("portal.no_followers")) } }
            @for it in &all {
                section.card {
                    (summary(&page, it))
                    @let action = if it.listing.is_some() { "end" } else { "allow" };
                    .actions {
                        a.button.secondary href={ (PATH) "/" (action) "?organisation=" (it.organisation) "&purpose=" (it.purpose) } { (page.label("follower_action", action)) }
                    }
                }
            }
        }
    };
    Ok(page.render(page.t("portal.followers"), body))
}

fn summary(page: &Page, it: &v1::Follower) -> Html {
    let kinds = it
        .kinds
        .iter()
        .map(|it| page.t(&format!("admin.event.{it}")).to_owned());
    let fields = it.released.iter().filter_map(|it| data(page.language, it));
    let listing = it.listing.as_ref();
    html! {
        h2 { (it.organisation_title) @if listing.is_none() { " " span.tag { (page.t("portal.ended")) } } }
        (person::recorded(vec![
            (page.t("audit.purpose"), it.purpose_title.clone()),
            (page.t("portal.told_of"), ui::join("; ", kinds)),
            (page.t("portal.receives"), ui::join("; ", fields)),
            (page.t("portal.followed_since"), listing.map(|it| ui::time(it.listed_ms)).unwrap_or_default()),
            (page.t("portal.followed_until"), ui::date(listing.and_then(|it| it.last_day.as_ref()))),
        ]))
    }
}

pub(super) async fn change(page: Page, Path(path): Path<String>, input: Input) -> Reply {
    let action = match path.as_str() {
        "end" => FollowerAction::End,
        "allow" => FollowerAction::Allow,
        _ => return Err(Failure::NotFound),
    };
    let [organisation, purpose] = ["organisation", "purpose"].map(|it| input.get(it).to_owned());
    let all = read(&page, "").await?.followers;
    let is_meant = |it: &&v1::Follower| it.organisation == organisation && it.purpose == purpose;
    let Some(follower) = all.iter().find(is_meant) else {
        return Ok(ui::redirect(PATH));
    };
    let title = format!("follower_action.{path}");
    let fields = ["organisation", "purpose"].map(Field::hidden).into();
    let form = Form::new(&title, fields).intro(html! {
        section.card { (summary(&page, follower)) }
        p.lead { (page.t(&format!("{title}.help"))) }
    });
    form.confirm(&page, &input).await?;
    let request = v1::ChangeFollowerRequest {
        action: action.into(),
        organisation,
        purpose,
        pin: String::new(),
    };
    Ok(match page.call(request).await {
        Ok(_) => ui::redirect(PATH),
        Err(detail) => form.refused(&page, &input, &detail).await,
    })
}
