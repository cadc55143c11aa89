//! Agencies' lists of customers, for auditors and the centre.

use banyan_domain::sharing::directory::EntryKind;
use banyan_wire::consent::needs_consent;
use banyan_wire::v1::{self, DirectoryKind};
use maud::html;

use super::directory::all;
use super::{OVERSEERS, frame};
use crate::consent::scope;
use crate::queue::Queue;
use crate::{Input, Page, Reply, ui};

const PATH: &str = "/console/admin/customers";

pub(super) async fn show(page: Page, input: Input) -> Reply {
    page.require(OVERSEERS)?;
    if input.get("organisation").is_empty() {
        return lists(&page, &input).await;
    }
    let [organisation, purpose, cursor] =
        ["organisation", "purpose", "cursor"].map(|it| input.get(it));
    let request = v1::ListCustomersRequest {
        organisation: organisation.into(),
        purpose: purpose.into(),
        cursor: cursor.into(),
    };
    let listed = page.call(request).await?;
    let rows = listed.pins.iter().zip(&listed.listings).map(|(pin, it)| {
        let cells = html! {
            td { (pin) }
            td { (ui::time(it.listed_ms)) @if let Some(consent) = &it.consent { p.hint { (scope::method(&page, consent)) } } }
            td { (ui::date(it.last_day.as_ref())) }
        };
        (pin.clone(), cells)
    });
    let heads = ["field.pin", "admin.customer_since", "admin.customer_until"];
    let body = html! {
        p.lead { (titles(&page, organisation, purpose).join(" · ")) }
        (Queue::of_all(&page, "admin.customers", &heads, rows.collect()).empty("admin.none").render(&page))
        @if !listed.cursor.is_empty() {
            form.actions {
                (ui::hidden("organisation", organisation)) (ui::hidden("purpose", purpose))
                button.button.secondary name="cursor" value=(listed.cursor) { (page.t("admin.customers_next")) }
            }
        }
    };
    Ok(frame(&page, &input, "admin.customers", body))
}

fn titles(page: &Page, organisation: &str, purpose: &str) -> [String; 2] {
    [
        (EntryKind::Organisation, organisation),
        (EntryKind::Purpose, purpose),
    ]
    .map(|(kind, id)| page.service().directory_title(kind, id).unwrap_or_default())
}

/// Lists each organisation's purposes that follow customers.
async fn lists(page: &Page, input: &Input) -> Reply {
    let with_list = all(page, DirectoryKind::Purpose, |_, it| {
        let is_listed = it.terms.iter().any(|terms| terms.customers_only);
        (is_listed || needs_consent(it)).then(|| it.id.clone())
    });
    let with_list = Vec::from_iter(with_list.await?.into_iter().flatten());
    let organisations = all(page, DirectoryKind::Organisation, |_, it| it.clone()).await?;
    let mut rows = Vec::new();
    for entry in &organisations {
        let purposes = entry.organisation.iter().flat_map(|it| &it.purposes);
        rows.extend(purposes.filter(|it| with_list.contains(it)).map(|id| {
            let [organisation, purpose] = titles(page, &entry.id, id);
            let cells = html! {
                td { a href={ (PATH) "?organisation=" (entry.id) "&purpose=" (id) } { (organisation) } }
                td { (purpose) }
            };
            (format!("{organisation} {purpose}"), cells)
        }));
    }
    let queue = Queue::of_all(
        page,
        "admin.customers",
        &["admin.organisation", "audit.purpose"],
        rows,
    );
    Ok(frame(
        page,
        input,
        "admin.customers",
        queue.empty("admin.none").render(page),
    ))
}
