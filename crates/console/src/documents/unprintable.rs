//! Names the members of a household whose names keep a document from being printed.

use axum::response::IntoResponse as _;
use banyan_wire::v1::ErrorDetail;
use maud::html;

use crate::counter::households::read_members;
use crate::failure::status;
use crate::{Failure, Page, ui};

/// Errors carry no personal data, so the names come from an ordinary, logged read. Any other
/// refusal, and one whose household the user may not read, stays as it is.
pub(super) async fn explain(page: &Page, person: u64, detail: ErrorDetail) -> Failure {
    let mut causes = detail.causes.iter();
    if causes.any(|cause| cause.reason == "document.unprintable_member")
        && let Ok(subject) = page.person(person).await
        && let Ok(members) = read_members(page, &subject).await
    {
        let body = html! {
            .narrow {
                p.lead { (page.error_text(&detail)) }
                ul {
                    @for member in &members {
                        @let name = ui::name(member.name.as_ref());
                        @if banyan_card::unprintable_character(&name).is_some() {
                            li { (ui::join(" · ", [name.as_str(), member.pin.as_str()])) }
                        }
                    }
                }
                a.button.secondary href="/console" { (page.t("failure.home")) }
            }
        };
        let shown = page.render(page.t("failure.invalid"), body);
        return (status(&detail), shown).into_response().into();
    }
    detail.into()
}
