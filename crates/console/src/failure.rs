//! Early returns from a handler, and the error pages.

use axum::Extension;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use banyan_domain::Role;
use banyan_wire::command::command_from_wire;
use banyan_wire::errors::Kind;
use banyan_wire::v1::{self, ErrorDetail};
use maud::html;

use crate::{Page, person};

pub(crate) type Reply = Result<Response, Failure>;

pub(crate) enum Failure {
    NotFound,
    Service(Box<ErrorDetail>),
    /// A finished page, such as a form that needs more input.
    Page(Box<Response>),
}

impl From<ErrorDetail> for Failure {
    fn from(detail: ErrorDetail) -> Self {
        Self::Service(Box::new(detail))
    }
}

impl From<Response> for Failure {
    fn from(response: Response) -> Self {
        Self::Page(Box::new(response))
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        match self {
            Self::NotFound => StatusCode::NOT_FOUND.into_response(),
            Self::Service(detail) => (status(&detail), Extension(*detail)).into_response(),
            Self::Page(response) => *response,
        }
    }
}

pub(crate) fn status(detail: &ErrorDetail) -> StatusCode {
    let status = detail
        .known_code()
        .and_then(|code| StatusCode::from_u16(code.row().http).ok());
    status.unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
}

/// Whether the same request may succeed later.
pub(crate) fn is_temporary(detail: &ErrorDetail) -> bool {
    detail.outcome_unknown
        || detail
            .known_code()
            .is_none_or(|code| matches!(code.kind(), Kind::Unavailable | Kind::Fault))
}

/// What is wrong with a command: the path of a field, if any, and a sentence that names the persons.
pub(crate) async fn problems(
    page: &Page,
    command: &v1::Command,
    detail: &ErrorDetail,
) -> Vec<(String, String)> {
    let detail = &page.with_unit_names(detail);
    if detail.causes.is_empty() && detail.faults.is_empty() {
        return vec![(String::new(), page.error_text(detail))];
    }
    if detail.causes.is_empty() || detail.faults.len() > 1 {
        let faults = detail.faults.iter();
        return faults
            .map(|it| (it.field.clone(), page.language.fault_text(detail, it)))
            .collect();
    }
    let parties = command_from_wire(command)
        .map(|(_, it)| it.parties())
        .unwrap_or_default();
    let field = detail.faults.first().map_or("", |it| &it.field);
    let mut problems = Vec::new();
    for cause in &detail.causes {
        let mut names = Vec::new();
        let is_named = |path| cause.persons.contains(path) && page.actor().role != Role::Citizen;
        for (path, whose) in &parties {
            // Errors carry no personal data, so the name comes from an ordinary, logged read.
            if is_named(path)
                && let Ok(Some(found)) = page.relative(&whose.text()).await
            {
                names.push(format!("{} ({})", person::name(&found), whose.text()));
            }
        }
        if let Some(v1::command::Kind::ConfirmMove(it)) = &command.kind {
            names.extend(crate::counter::moves::name_at(page, it.number, field).await);
        }
        names.dedup();
        let text = page.language.explain(detail, Some(cause));
        problems.push((
            field.to_owned(),
            crate::ui::join(": ", [names.join(", "), text]),
        ));
    }
    problems
}

/// Replaces an error response that is not HTML, including axum's own, with an error page.
pub(crate) fn render(page: &Page, response: Response) -> Response {
    let status = response.status();
    let media_type = response.headers().get(header::CONTENT_TYPE);
    if status.as_u16() < 400 || media_type.is_some_and(|it| it.as_bytes().starts_with(b"text/html"))
    {
        return response;
    }
    let detail = response.extensions().get::<ErrorDetail>();
    let title = match status.as_u16() {
        401 | 403 => "failure.denied",
        404 => "failure.not_found",
        429 | 500.. => "failure.unavailable",
        _ => "failure.invalid",
    };
    let body = html! {
        .narrow {
            @if let Some(detail) = detail {
                p.lead { (page.error_text(detail)) }
                @if is_temporary(detail) { p { (page.t("failure.reload")) } }
                @if page.actor().role == Role::Operator { p.muted { (page.tf("failure.code", &[&detail.code])) } }
            } @else {
                p.lead { (page.t(if status.is_server_error() { "failure.retry" } else { "failure.check_address" })) }
            }
            a.button.secondary href="/console" { (page.t("failure.home")) }
        }
    };
    (status, page.render(page.t(title), body)).into_response()
}
