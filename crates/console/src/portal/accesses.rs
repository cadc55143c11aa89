//! Who looked at a citizen's data, in plain words.

use std::collections::BTreeSet;

use banyan_domain::sharing::directory::EntryKind;
use banyan_domain::{Actor, CalendarDate, Timestamp};
use banyan_service::access::NAMED_AS_RELATIVE;
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, AccessEntry};
use maud::{Html, html};

use super::CITIZENS;
use crate::audit::reads::unreported;
use crate::audit::words;
use crate::{Input, Page, Reply, ui};

const PAGE_SIZE: u32 = 100;
/// Consecutive reads by one reader are shown as one visit unless they are this far apart.
const VISIT_GAP_MS: u64 = 10 * 60_000;
/// The operations that no citizen but a parent can call about somebody else.
const BY_PARENTS: [&str; 5] = [
    "ListChildren",
    "IssueDocument",
    "GiveConsent",
    "ListFollowers",
    "ListAccess",
];

pub(super) async fn show(page: Page, input: Input) -> Reply {
    page.require(CITIZENS)?;
    let request = v1::ListAccessRequest {
        limit: PAGE_SIZE,
        cursor: input.get("cursor").to_owned(),
        purpose: page.purpose(),
        ..Default::default()
    };
    let listed = page.call(request).await?;
    // The links of the own record name a parent who has looked.
    let mut own = Box::<v1::PersonVersion>::default();
    if let Some(id) = page.actor().citizen()
        && listed.records.iter().any(|it| it.role == "citizen")
    {
        *own = page.person(id.get()).await?;
    }
    let body = html! {
        .narrow {
            p.lead { (page.t("portal.accesses_lead")) }
            (timeline(&page, &own, &listed, "portal.no_accesses", html! {}))
        }
    };
    Ok(page.render(page.t("portal.accesses"), body))
}

/// One page of the log. `kept` has the hidden fields that the next page needs.
pub(super) fn timeline(
    page: &Page,
    own: &v1::PersonVersion,
    listed: &v1::ListAccessResponse,
    empty: &str,
    kept: Html,
) -> Html {
    html! {
        (unreported(page, &listed.unreported))
        @if listed.records.is_empty() {
            p.empty { (page.t(if listed.cursor.is_empty() { empty } else { "audit.none_here" })) }
        } @else {
            .card { ol.timeline.visits { @for reads in listed.records.chunk_by(is_same_visit) { (visit(page, own, reads)) } } }
        }
        @if !listed.cursor.is_empty() {
            form.actions { (kept) button.button.secondary name="cursor" value=(listed.cursor) { (page.t("portal.earlier")) } }
        }
    }
}

fn is_same_visit(a: &AccessEntry, b: &AccessEntry) -> bool {
    (&a.principal, &a.organisation, &a.case_number)
        == (&b.principal, &b.organisation, &b.case_number)
        && a.time_ms.abs_diff(b.time_ms) < VISIT_GAP_MS
}

/// Names the parent who signed in as `principal`.
fn parent(page: &Page, own: &v1::PersonVersion, principal: &str) -> String {
    let id = principal
        .strip_prefix(Actor::CITIZEN_PREFIX)
        .and_then(|it| it.parse::<u64>().ok());
    match own.links.iter().find(|it| Some(it.person_id) == id) {
        Some(link) => page.tf("portal.parent", &[&link.pin]),
        None => page.label("role", "citizen").to_owned(),
    }
}

/// Names the fields that an agency has received, or has had compared.
fn fields<'a>(page: &Page, label: &'static str, names: impl Iterator<Item = &'a String>) -> Html {
    let names: BTreeSet<_> = names
        .filter_map(|it| words::data(page.language, it))
        .collect();
    html! {
        @if !names.is_empty() { p { (page.t(label)) ": " (ui::join("; ", names)) } }
    }
}

fn visit(page: &Page, own: &v1::PersonVersion, reads: &[AccessEntry]) -> Html {
    let last = &reads[0];
    if last.operation == NAMED_AS_RELATIVE {
        let day = date_to_wire(CalendarDate::in_viet_nam(Timestamp(last.time_ms)));
        return html! {
            li {
                h2 { (page.t("portal.named")) }
                p.hint { (ui::date(Some(&day))) }
                p { (page.t("portal.named_detail")) }
            }
        };
    }
    let title = |kind, id: &str| page.service().directory_title(kind, id);
    let role = || {
        if last.role == "citizen"
            && reads
                .iter()
                .any(|it| BY_PARENTS.contains(&it.operation.as_str()))
        {
            return parent(page, own, &last.principal);
        }
        ui::join(
            " · ",
            [page.label("role", &last.role), &page.unit_name(&last.area)],
        )
    };
    // Only an agency's purpose is an entry of the directory. Others are free text.
    let purpose = |id: &str| {
        let title = title(EntryKind::Purpose, id).filter(|_| last.role == "agency");
        title.unwrap_or_else(|| page.label("read_for", id).to_owned())
    };
    let purposes: BTreeSet<_> = reads.iter().map(|it| it.purpose.as_str()).collect();
    let purpose = ui::join("; ", purposes.into_iter().map(purpose));
    let seen: BTreeSet<_> = reads
        .iter()
        .map(|it| {
            let operation = match it.operation.as_str() {
                "IssueDocument" if it.released.is_empty() => "RefusedDocument",
                operation => operation,
            };
            page.language
                .find(&format!("read_of.{operation}"))
                .unwrap_or(page.t("read_of.GetPerson"))
        })
        .collect();
    html! {
        li {
            h2 { (title(EntryKind::Organisation, &last.organisation).unwrap_or_else(role)) }
            p.hint { (ui::time(last.time_ms)) }
            p { (page.tf("portal.saw", &[&ui::join("; ", seen)])) }
            @if last.role == "agency" && !last.operation.ends_with("Document") {
                (fields(page, "audit.released", reads.iter().flat_map(|it| &it.released)))
                (fields(page, "audit.checked", reads.iter().flat_map(|it| &it.checked)))
            }
            @if last.operation.ends_with("Document") {
                @let kind = last.released.iter().chain(&last.checked).find_map(|it| crate::documents::title(page.language, it));
                p { (kind.unwrap_or_default()) " " (last.case_number) }
            } @else if !last.case_number.is_empty() { p { (page.tf("audit.case", &[&last.case_number])) } }
            @if last.role != "citizen" && !purpose.is_empty() {
                p { (page.t("audit.purpose")) ": " (purpose) }
            }
        }
    }
}
