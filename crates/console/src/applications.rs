//! Online applications as an office sees them: the queue, each application's page, and the
//! decisions. An approval happens in the counter's own form.

pub(crate) mod approval;
mod decision;
mod item;
mod list;

use axum::Router;
use banyan_domain::applications::ApplicationId;
use banyan_domain::engine::Feature;
use banyan_wire::v1::{self, ApplicationState as State};
use maud::{Html, html};

use crate::counter::OFFICES;
use crate::route::{get, get_post};
use crate::{Failure, Group, Link, Page};
pub(crate) use list::{notice, urgent};

pub(crate) const PATH: &str = "/console/applications";

pub(crate) const GROUP: Group = Group {
    routes: || {
        Router::new()
            .route(PATH, get(list::show))
            .route("/console/applications/{id}", get(item::show))
            .route("/console/applications/{id}/file", get(item::scan))
            .route(
                "/console/applications/{id}/{step}",
                get_post(decision::form),
            )
    },
    messages: include_str!("applications/messages.txt"),
    navigation: &[Link {
        label: "applications.nav",
        path: PATH,
        roles: OFFICES,
    }],
    ..Group::EMPTY
};

fn is_enabled(page: &Page) -> bool {
    page.service().enables(Feature::Applications)
}

/// A tracking number in its usual spelling. A typed one must have its prefix, which tells it from
/// that of the outbox.
fn tracking(text: &str) -> Option<String> {
    let rest = text.trim().strip_prefix(['A', 'a'])?;
    Some(ApplicationId::parse(&format!("A-{rest}")).ok()?.to_string())
}

fn path(id: &str) -> String {
    format!("{PATH}/{id}")
}

/// The page of a typed tracking number.
pub(crate) fn find(text: &str) -> Option<String> {
    // A name can also be an A and 16 more letters.
    let is_number = text.contains(|it: char| it.is_ascii_digit() || it == '-');
    tracking(text).filter(|_| is_number).map(|id| path(&id))
}

async fn read(page: &Page, id: &str) -> Result<Box<v1::Application>, Failure> {
    page.require(OFFICES)?;
    let request = v1::GetApplicationRequest {
        id: tracking(id).ok_or(Failure::NotFound)?,
        purpose: page.purpose(),
        ..Default::default()
    };
    let response = page.call(request).await?;
    page.saw(response.as_of.as_ref());
    Ok(response.application.ok_or(Failure::NotFound)?.into())
}

fn procedure(page: &Page, application: &v1::Application) -> &'static str {
    let procedure = application.filing.as_ref().map(v1::Filing::procedure);
    page.t(procedure.unwrap_or(v1::Procedure::Correction).as_str_name())
}

/// The code of the unit whose office decides.
fn office(application: &v1::Application) -> &str {
    let place = application.filing.iter().filter_map(|it| it.place.as_ref());
    let mut codes = place.flat_map(|it| [&it.ward, &it.district, &it.province]);
    codes.find(|it| !it.is_empty()).map_or("", String::as_str)
}

fn state(page: &Page, application: &v1::Application) -> Html {
    let tone = match application.state() {
        State::Approved | State::Received => "good",
        State::Refused => "bad",
        State::Withdrawn | State::Lapsed => "",
        _ => "warn",
    };
    html! { span.tag.(tone) { (page.t(application.state().as_str_name())) } }
}

/// Whether an office has yet to approve or refuse it.
fn is_pending(application: &v1::Application) -> bool {
    matches!(
        application.state(),
        State::AwaitingAgreement | State::Submitted | State::MoreAsked | State::Invited
    )
}

/// The last day for whoever has to act.
fn deadline(page: &Page, application: &v1::Application) -> Html {
    html! {
        (crate::ui::date(application.due.or(application.lapses).as_ref()))
        @if application.overdue { " " span.tag.bad { (page.t("applications.overdue")) } }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::i18n::Language;

    #[test]
    fn a_typed_tracking_number_is_found_but_no_name_or_outbox_item() {
        for text in [
            "A-7K3M-9XWD-2HRT-B5N0",
            " a 7k3m 9xwd 2hrt b5no",
            "A7K3M9XWD2HRTB5N0",
        ] {
            assert_eq!(find(text), Some(path("A-7K3M-9XWD-2HRT-B5N0")), "{text}");
        }
        for text in [
            "Q-7K3M-9XWD-2HRT-B5NC",
            "AK3M-9XWD-2HRT-B5NC",
            "A-7K3M-9XWD-2HRT-B5N",
            "A Vang Thi Minh Trang",
        ] {
            assert_eq!(find(text), None, "{text}");
        }
    }

    #[test]
    fn every_procedure_state_action_role_and_agreement_has_a_label() {
        fn keys<E: TryFrom<i32>>(key: fn(&E) -> &'static str) -> Vec<&'static str> {
            let values = (1..=100).filter_map(|code| E::try_from(code).ok());
            values.map(|it| key(&it)).collect()
        }
        let mut missing = [
            keys(v1::Procedure::as_str_name),
            keys(State::as_str_name),
            keys(v1::ApplicationAction::as_str_name),
            keys(v1::PartyRole::as_str_name),
            keys(v1::Agreement::as_str_name),
        ]
        .concat();
        missing.retain(|key| Language::Vietnamese.find(key).is_none());
        assert!(missing.is_empty(), "{missing:?}");
    }
}
