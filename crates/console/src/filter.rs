//! A page of results under a row of filters. Filters are posted, to keep personal data out of URLs.

use axum::response::{IntoResponse as _, Response};
use banyan_domain::CalendarDate;
use banyan_domain::values::Fault;
use banyan_import::values;
use banyan_wire::person::date_from_wire;
use banyan_wire::v1::ErrorDetail;
use maud::{Html, html};

use crate::failure::status;
use crate::form::Field;
use crate::{Input, Page, ui};

pub(crate) enum Output {
    Shown(Html),
    File(Response),
}

pub(crate) struct Filter {
    pub(crate) title: &'static str,
    pub(crate) tabs: Html,
    pub(crate) fields: Vec<Field>,
    /// The first one submits the form.
    pub(crate) buttons: Html,
}

impl Filter {
    pub(crate) fn render(
        self,
        page: &Page,
        input: &Input,
        result: Result<Output, ErrorDetail>,
    ) -> Response {
        let (shown, failure) = match result {
            Ok(Output::File(file)) => return file,
            Ok(Output::Shown(shown)) => (shown, None),
            Err(detail) => (html! {}, Some(detail)),
        };
        let error = |field: &Field| {
            let detail = failure.as_ref()?;
            let fault = detail
                .faults
                .iter()
                .find(|it| it.field.starts_with(&field.name))?;
            Some(page.language.fault_text(detail, fault))
        };
        let body = html! {
            (self.tabs)
            form.card.filters id="filters" method="post" action=(page.uri.path()) autocomplete="off" {
                .grid { @for field in &self.fields { (field.render(page, input, error(field).as_deref())) } }
                .actions { (self.buttons) }
            }
            @if let Some(detail) = &failure {
                p.notice.bad role="alert" {
                    @if self.fields.iter().any(|it| error(it).is_some()) { (page.t("report.bad_filter")) } @else { (page.error_text(detail)) }
                }
            }
            (shown)
        };
        let code = failure.as_ref().map(status).unwrap_or_default();
        (code, page.render(page.t(self.title), body)).into_response()
    }
}

/// A button that posts the same filters with a cursor, and the number of rows before it.
pub(crate) fn next_page(
    page: &Page,
    input: &Input,
    label: &str,
    cursor: &str,
    seen: usize,
) -> Html {
    let kept = input
        .all()
        .iter()
        .filter(|(name, _)| !["cursor", "seen", "view", "lang"].contains(&name.as_str()));
    html! {
        @if !cursor.is_empty() {
            form.actions method="post" action=(page.uri.path()) {
                @for (name, value) in kept { (ui::hidden(name, value)) }
                (ui::hidden("seen", &seen.to_string()))
                button.button.secondary name="cursor" value=(cursor) { (page.t(label)) }
            }
        }
    }
}

/// A fault of one filter, explained by the message `cause.{reason}`.
pub(crate) fn invalid(name: &str, reason: &str) -> ErrorDetail {
    ErrorDetail::invalid_fields(&[Fault::new(name, reason)]).because(reason, &[])
}

pub(crate) fn day(input: &Input, name: &str) -> Result<Option<CalendarDate>, ErrorDetail> {
    if !input.checked(name) {
        return Ok(None);
    }
    let date = values::date(input.get(name))
        .ok()
        .and_then(|it| date_from_wire(&it, name).ok());
    date.map(Some).ok_or_else(|| invalid(name, "filter_day"))
}
