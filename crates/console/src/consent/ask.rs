//! The page that asks a signed-in citizen for their consent, and its answer.

use std::sync::Arc;

use axum::Extension;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use banyan_domain::FIELDS;
use banyan_service::sharing::consent::SignedIn;
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail};
use maud::{Html, html};

use super::{ANSWER_PATH, Authorization, PATH, frame, notice, scope, stop};
use crate::audit::words;
use crate::failure::{is_temporary, status};
use crate::i18n::Language;
use crate::{Failure, Input, Page, Reply, person, ui};

/// A request, and the sign-in that was made for it.
pub(crate) struct Asking {
    asked: Authorization,
    acr: String,
    signed_in_ms: i64,
}

impl Asking {
    pub(crate) fn new(asked: Authorization, acr: &str, signed_in_ms: i64) -> Arc<Self> {
        Arc::new(Self {
            asked,
            acr: acr.to_owned(),
            signed_in_ms,
        })
    }
}

/// Marks the response that ends a request, with the address at which the agency gets its answer.
#[derive(Clone)]
pub(crate) struct Answered(pub(crate) String);

pub(super) async fn respond(
    mut page: Page,
    asking: Option<Extension<Arc<Asking>>>,
    input: Input,
) -> Reply {
    let Extension(asking) = asking.ok_or(Failure::NotFound)?;
    let asked = &asking.asked;
    page.language = asked.language;
    let answer = if input.posted {
        input.get("answer")
    } else {
        ""
    };
    if answer == "decline" {
        return Ok(leave(asked.declined()));
    }
    let detail = match Box::pin(ask(&page, &asking, &input, answer == "agree")).await {
        Ok(response) => return Ok(response),
        Err(detail) => detail,
    };
    let reason = match detail.known_code() {
        Some(Code::ForwarderNotTrusted) => page.t("consent.at_province").to_owned(),
        _ => page.error_text(&detail),
    };
    let (status, reason) = (status(&detail), Some(reason));
    if !is_temporary(&detail) {
        return Ok(refuse(asked, status, reason));
    }
    // The same key again, because the consent may have been recorded.
    let actions = html! {
        form.decision method="post" action=(address(ANSWER_PATH, asked, page.language, &input)) {
            @for name in ["key", "version"] { (ui::hidden(name, input.get(name))) }
            button.button name="answer" value=(answer) { (page.t("consent.again")) }
            button.button name="answer" value="decline" { (page.t("consent.decline")) }
        }
    };
    let reason = match detail.outcome_unknown && answer == "agree" {
        true => Some(page.t("consent.unknown").to_owned()),
        false => reason,
    };
    Ok(notice(
        page.language,
        status,
        "failure.unavailable",
        reason,
        actions,
    ))
}

fn leave(address: String) -> Response {
    (Extension(Answered(address.clone())), ui::redirect(&address)).into_response()
}

fn refuse(asked: &Authorization, status: StatusCode, reason: Option<String>) -> Response {
    let page = stop(asked, status, "consent.refused", reason);
    (Extension(Answered(asked.declined())), page).into_response()
}

/// An address of this request that keeps the chosen child.
fn address(path: &str, asked: &Authorization, language: Language, input: &Input) -> String {
    let child = match input.number::<u64>("child") {
        0 => String::new(),
        id => format!("&child={id}"),
    };
    format!("{path}?{}{child}", asked.query_in(language))
}

async fn ask(
    page: &Page,
    asking: &Asking,
    input: &Input,
    agrees: bool,
) -> Result<Response, ErrorDetail> {
    let asked = &asking.asked;
    let mut child = None;
    if asked.is_for_child {
        let purpose = page.purpose();
        let children = page
            .call(v1::ListChildrenRequest { purpose })
            .await?
            .children;
        let chosen: u64 = input.number("child");
        child = children.iter().find(|it| it.person_id == chosen).cloned();
        if child.is_none() {
            return Ok(choose_child(page, asked, &children));
        }
    }
    let request = v1::GiveConsentRequest {
        organisation: asked.organisation.clone(),
        purpose: asked.purpose.clone(),
        pin: child.as_ref().map(|it| it.pin.clone()).unwrap_or_default(),
        assurance: asking.acr.clone(),
        signed_in_ms: asking.signed_in_ms,
        ..Default::default()
    };
    if agrees {
        let agreed = v1::GiveConsentRequest {
            idempotency_key: hex::decode(input.get("key")).unwrap_or_default().into(),
            purpose_version: input.number("version"),
            authorization: Some(asked.binding.clone()),
            ..request.clone()
        };
        match page.call(SignedIn(agreed)).await {
            Ok(given) => return Ok(leave(asked.agency.address(&[("code", &given.code)]))),
            Err(detail)
                if detail
                    .causes
                    .iter()
                    .any(|it| it.reason == "consent.changed") => {}
            Err(detail) => return Err(detail),
        }
    }
    let dry_run = v1::GiveConsentRequest {
        dry_run: true,
        ..request
    };
    let preview = page.call(SignedIn(dry_run)).await?;
    let body = html! {
        @if agrees { p.notice.warn role="alert" { (page.t("consent.read_again")) } }
        (question(page, asked, child.as_ref(), &preview, input))
    };
    let translation = address(PATH, asked, page.language.other(), input);
    Ok(frame(
        page.language,
        "consent.title",
        Some(translation),
        body,
    ))
}

fn choose_child(page: &Page, asked: &Authorization, children: &[v1::MinorChild]) -> Response {
    if children.is_empty() {
        let reason = [
            page.t("consent.no_child"),
            page.t("documents.child_missing"),
        ];
        return refuse(asked, StatusCode::FORBIDDEN, Some(reason.join(" ")));
    }
    let body = html! {
        h1 { (page.t("consent.which_child")) }
        p.lead { (page.tf("consent.which_child.help", &[&asked.agency.title])) }
        .card {
            ul.menu {
                @for child in children {
                    li { a href={ (asked.address()) "&child=" (child.person_id) } { (ui::name(child.name.as_ref())) } }
                }
            }
        }
        p.hint { (page.t("documents.child_missing")) }
        form.decision method="post" action={ (ANSWER_PATH) "?" (asked.query_in(page.language)) } {
            button.button name="answer" value="decline" { (page.t("consent.decline")) }
        }
    };
    let translation = format!("{PATH}?{}", asked.query_in(page.language.other()));
    frame(
        page.language,
        "consent.which_child",
        Some(translation),
        body,
    )
}

fn question(
    page: &Page,
    asked: &Authorization,
    child: Option<&v1::MinorChild>,
    preview: &v1::GiveConsentResponse,
    input: &Input,
) -> Html {
    let consent = preview.consent.clone().unwrap_or_default();
    let (agency, allowed) = (&asked.agency.title, consent.scope.unwrap_or_default());
    let own = page.actor().citizen().map_or(0, |id| id.get());
    let record = v1::PersonVersion {
        person_id: child.map_or(own, |it| it.person_id),
        data: preview.data.clone(),
        ..Default::default()
    };
    let value = |name: &str| match FIELDS.iter().find(|info| info.name == name) {
        Some(info) => person::field(page, &record, info),
        None if name == "life_status" => person::word(page, preview.life_status().as_str_name()),
        None => String::new(),
    };
    let released = allowed.released.iter().map(|name| {
        let (label, value) = (words::data(page.language, name), value(name));
        let shown = html! {
            @if value.is_empty() { span.muted { (page.t("consent.not_recorded")) } } @else { (value) }
            @if preview.unconfirmed.contains(name) { " " span.tag.warn { (page.t("consent.unconfirmed")) } }
        };
        (label.unwrap_or(name), shown)
    });
    let pin = (page.t("field.pin"), html! { (preview.pin) });
    let last_day = ui::date(consent.last_day.as_ref());
    html! {
        @if let Some(child) = child {
            h1 { (page.tf("consent.asks_for_child", &[agency, &ui::name(child.name.as_ref())])) }
        } @else {
            h1 { (page.tf("consent.asks", &[agency])) }
        }
        p.lead { (page.t("audit.purpose")) ": " strong { (consent.purpose_title) } }
        section.card {
            h2 { (page.t("consent.receives")) }
            (ui::summary([pin].into_iter().chain(released)))
            @if !preview.unconfirmed.is_empty() { p.hint { (page.t("consent.unconfirmed.help")) } }
        }
        section.card {
            h2 { (page.tf("consent.until", &[&last_day])) }
            ul {
                li { (page.t("consent.may_read")) }
                @for line in scope::further(page, &allowed) { li { (line) } }
            }
            p { (page.t("consent.withdraw_any_time")) }
        }
        form.decision method="post" action=(address(ANSWER_PATH, asked, page.language, input)) {
            (ui::hidden("key", &page.new_key()))
            (ui::hidden("version", &consent.purpose_version.to_string()))
            button.button name="answer" value="agree" { (page.t("consent.agree")) }
            button.button name="answer" value="decline" { (page.t("consent.decline")) }
        }
    }
}
