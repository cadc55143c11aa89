//! Forms that cannot be continued, because their subject may no longer be the same.
//!
//! A restore or a forced recovery discards history, so versions and request numbers can be given
//! out again. Every form therefore carries the incarnation of the cluster that showed it.

use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use maud::{Html, html};

use super::store::Stage;
use crate::{Failure, Input, Page, ui};

const STAMP: &str = "incarnation";

/// The hidden field that says in which incarnation a form was shown.
pub(crate) fn stamp(page: &Page) -> Html {
    ui::hidden(STAMP, &page.service().consensus.incarnation().to_string())
}

pub(super) fn is_form(values: &Input) -> bool {
    values.checked(STAMP)
}

pub(super) fn predates_restore(page: &Page, values: &Input) -> bool {
    is_form(values) && values.number::<u64>(STAMP) != page.service().consensus.incarnation()
}

/// Refuses an outdated form that is not kept as a draft, such as an upload.
pub(crate) fn require_current(page: &Page, values: &Input) -> Result<(), Failure> {
    if predates_restore(page, values) {
        return Err(notice(page, StatusCode::CONFLICT, "draft.restored").into());
    }
    Ok(())
}

/// Whether a form finds its subject by a number that the user did not type.
pub(super) fn has_numbered_subject(path: &str, values: &Input) -> bool {
    let is_number = |part: &str| part.parse::<u64>().is_ok();
    path.split(['/', '?', '&', '=']).any(is_number)
        || values
            .all()
            .keys()
            .any(|name| name == "sequence" || name.ends_with("version"))
}

/// Says why a form ends here. The explanation has the key `{key}.help`.
pub(super) fn notice(page: &Page, status: StatusCode, key: &str) -> Response {
    let view = page.visit.found.as_ref().filter(|it| !it.title.is_empty());
    let body = html! {
        @if let Some(view) = view { p.caption { (page.t(&view.title)) } }
        h1 { (page.t(key)) }
        p.notice.warn.narrow { (page.t(&format!("{key}.help"))) }
        .actions {
            a.button.secondary href="/console" { (page.t("failure.home")) }
            @if let Some(draft) = view.filter(|it| it.stage == Stage::Draft) { (super::discard_button(page, draft)) }
        }
    };
    (status, page.render_bare(page.t(key), body)).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_typed_subject_outlasts_a_restore() {
        for (path, values, expected) in [
            ("/console/counter/moves/confirm?number=3", "", true),
            ("/console/tasks/requests/12/1", "", true),
            ("/console/counter/void", "expected_version=2", true),
            ("/console/counter/death", "pin=001090123456", false),
        ] {
            assert_eq!(
                has_numbered_subject(path, &Input::parse(values)),
                expected,
                "{path}"
            );
        }
    }
}
