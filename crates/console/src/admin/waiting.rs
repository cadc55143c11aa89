//! The notice about grants that wait for a second officer.

use banyan_wire::v1::WaitingGrant;
use maud::{Html, html};

use crate::{Page, ui};

pub(crate) fn notice(page: &Page, waiting: &[WaitingGrant]) -> Html {
    html! {
        @if !waiting.is_empty() {
            .notice.warn.narrow {
                p { (page.t("admin.waiting_help")) }
                ul {
                    @for it in waiting {
                        li {
                            a href={ "/console/admin/officers/entry?id=" (it.account) } { (it.account) }
                            ": " (effect(page, it))
                        }
                    }
                }
            }
        }
    }
}

fn effect(page: &Page, grant: &WaitingGrant) -> String {
    if grant.settings.is_empty() {
        return page.tf("admin.waiting_purpose", &[&grant.purpose]);
    }
    let labels = grant.settings.iter().map(|name| match name.as_str() {
        "disclosure_delay_days" => page.t("admin.delay"),
        "max_staleness_seconds" => page.t("admin.staleness"),
        "legal_basis" => page.t("field.legal_basis"),
        "event_area" => page.t("admin.feed_area"),
        "event_limit" => page.t("admin.feed_limit"),
        name => page.label("admin", name),
    });
    page.tf(
        "admin.waiting_settings",
        &[&grant.purpose, &ui::join("; ", labels)],
    )
}
