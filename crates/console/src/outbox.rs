//! The outbox: what an office has queued while cut off, and the notices that say what can be queued.

mod item;
mod list;
mod nodes;
mod review;

use axum::Router;
use banyan_document::{slip_number, tracking_number};
use banyan_domain::IdempotencyKey;
use banyan_domain::outbox::Tracking;
use banyan_wire::v1::{self, ErrorDetail, OutboxState as State};
use maud::{Html, html};

use crate::route::{get, get_post};
use crate::{Group, Link, Page};
pub(crate) use list::{away_notice, open_tabs};

pub(crate) const PATH: &str = "/console/outbox";

pub(crate) const GROUP: Group = Group {
    routes: || {
        Router::new()
            .route(PATH, get_post(list::show))
            .route("/console/outbox/{tracking}", get_post(item::show))
            .route("/console/outbox/{tracking}/slip", get(item::slip))
    },
    messages: include_str!("outbox/messages.txt"),
    style: include_str!("outbox/style.css"),
    navigation: &[Link {
        label: "outbox.title",
        path: PATH,
        roles: &["registrar"],
    }],
    ..Group::EMPTY
};

pub(crate) fn path(tracking: &str) -> String {
    format!("{PATH}/{tracking}")
}

/// The page of a typed tracking number or a scanned slip. It shows only what the registry holds, so
/// the slip's signature does not matter.
pub(crate) fn find(text: &str) -> Option<String> {
    let tracking = tracking_number(text).or_else(|| slip_number(text))?;
    Some(path(&tracking.to_string()))
}

pub(crate) async fn read(page: &Page, tracking: &str) -> Result<Box<v1::OutboxItem>, ErrorDetail> {
    let request = v1::GetOutboxItemRequest {
        tracking: tracking.to_owned(),
        slip: false,
    };
    Ok(page.call(request).await?.item.unwrap_or_default().into())
}

/// The tracking number that the user's form has if it is queued under this key.
pub(crate) fn tracking(page: &Page, key: &str) -> Option<Tracking> {
    let key = IdempotencyKey::parse(&hex::decode(key).ok()?).ok()?;
    Some(Tracking::of(&page.actor().principal, key))
}

/// Whether the user has already queued a form under this key.
pub(crate) fn has_key(page: &Page, key: &str) -> Result<bool, ErrorDetail> {
    tracking(page, key).map_or(Ok(false), |it| page.service().knows_tracking(it))
}

/// The key of a state in the wording of documents, and its colour.
fn heading(state: State, is_cancelled: bool) -> (&'static str, &'static str) {
    let tone = match state {
        _ if is_cancelled => return ("cancelled", "bad"),
        State::Accepted => "good",
        State::Waiting | State::Unspecified => "warn",
        State::NeedsReview => "bad",
        State::Withdrawn => "",
    };
    (state.as_str_name(), tone)
}

/// An item's state as its slip's holder reads it.
pub(crate) fn verdict(
    language: crate::i18n::Language,
    response: &v1::VerifyDocumentResponse,
) -> Html {
    let words = crate::documents::wording(language);
    let (key, tone) = heading(response.outbox_state(), response.reason == "cancelled");
    html! {
        div class={ "notice document-verdict " (tone) } role="alert" {
            h2 { (words.label(key)) }
            p { (words.label(&format!("{key}.help"))) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::i18n::Language;

    #[test]
    fn every_notice_of_a_cut_off_server_names_the_outbox() {
        for (language, outbox) in [
            (Language::English, "outbox"),
            (Language::Vietnamese, "hàng chờ"),
        ] {
            for key in [
                "outbox.cut_off.help",
                "outbox.cut_off.others",
                "cluster.cut_off",
            ] {
                assert!(language.t(key).contains(outbox), "{key}");
            }
        }
    }

    #[test]
    fn every_reason_has_a_label_and_advice() {
        for reason in (1..).map_while(|code| v1::OutboxReason::try_from(code).ok()) {
            for key in ["", ".help"].map(|end| format!("{}{end}", reason.as_str_name())) {
                assert!(Language::Vietnamese.find(&key).is_some(), "{key}");
            }
        }
    }
}
