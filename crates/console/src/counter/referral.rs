//! The page that replaces a higher office's form, and says how to pass the case on.

use axum::http::StatusCode;
use axum::response::IntoResponse as _;
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, Tie};
use maud::{Html, html};

use super::jobs::{Job, Offers};
use super::subject;
use crate::{Failure, Input, Page, ui};

const REQUEST: &str = "request-correction";

/// Refuses a form that the caller's role can never save.
pub(super) async fn require_office(page: &Page, job: &Job, input: &Input) -> Result<(), Failure> {
    let Some(office) = Offers::to_role(page).referral(job.path) else {
        return Ok(());
    };
    let read = match input.checked("person") {
        true => Offers::by_key(page, input.number("person")).await.ok(),
        false => None,
    };
    let record = read.as_ref().map(|(person, offers)| (&**person, offers));
    Err(instead_of_form(page, job, office, record))
}

/// `office` is the key of the sentence that says who decides.
pub(super) fn instead_of_form(
    page: &Page,
    job: &Job,
    office: &str,
    record: Option<(&v1::PersonVersion, &Offers)>,
) -> Failure {
    let body = html! {
        (subject::help(page, job))
        p.notice.narrow { strong { (page.t(office)) } }
        @match record {
            Some((person, offers)) if !offers.allows(REQUEST) => (without_request(page, person, offers)),
            _ => {
                p.narrow { (page.t("job.refer_help")) }
                a.button href={ "/console/counter/" (REQUEST) @if let Some((person, _)) = record { "?person=" (person.person_id) } } { (page.t("job.refer")) }
            },
        }
    };
    let response = page.render(page.t(&job.title(page)), body);
    (StatusCode::FORBIDDEN, response).into_response().into()
}

/// The way on for a record that takes no correction request.
fn without_request(page: &Page, person: &v1::PersonVersion, offers: &Offers) -> Html {
    let mut links = person.links.iter();
    let kept = links.find(|link| link.tie() == Tie::KeptRecord && link.ended.is_none());
    let text = match offers.refusal(REQUEST) {
        Some(refusal) if refusal.known_code() == Some(Code::CorrectionPending) => {
            page.t("job.refer_open").to_owned()
        }
        Some(refusal) => page.error_text(&refusal),
        None if kept.is_some() => page.t("job.refer_kept").to_owned(),
        None if offers.allows("allot-pin") => page.t("job.refer_needs_pin").to_owned(),
        None => page.tf("job.refer_directly", &[&person.person_id]),
    };
    let record = kept.map_or(person.person_id, |link| link.person_id);
    html! {
        p.narrow { (text) }
        a.button href=(ui::person_path(record)) { (page.t("referral.record")) }
    }
}
