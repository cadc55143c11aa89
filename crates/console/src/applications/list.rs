//! An office's lists of applications, and what the start page and a record show of them.

use banyan_domain::AreaCode;
use banyan_wire::v1::{self, ApplicationList as List, ErrorDetail};
use maud::{Html, html};

use super::{PATH, deadline, is_enabled, is_pending, office, path, procedure, state};
use crate::counter::{OFFICES, requests};
use crate::queue::{self, PAGE_SIZE, Queue, parameter};
use crate::{Failure, Page, Reply, ui, work};

/// Each list with its name in the address, and its title.
const LISTS: [(List, &str, &str); 4] = [
    (List::Queue, "", "applications.queue"),
    (List::Overdue, "overdue", "applications.overdue"),
    (List::Waiting, "waiting", "applications.waiting"),
    (List::Closed, "closed", "applications.closed"),
];
const URGENT_SHOWN: u32 = 5;
/// The service stops counting here.
const COUNTED_MAX: u64 = 10_000;

async fn read(
    page: &Page,
    mut request: v1::ListApplicationsRequest,
) -> Result<v1::ListApplicationsResponse, ErrorDetail> {
    request.purpose = page.purpose();
    let found = page.call(request).await?;
    page.saw(found.as_of.as_ref());
    Ok(found)
}

fn count(page: &Page, total: u64) -> String {
    queue::count(page, total, total >= COUNTED_MAX)
}

pub(super) async fn show(page: Page) -> Reply {
    page.require(OFFICES)?;
    let title = page.t("applications.title");
    if !is_enabled(&page) {
        let body = html! {
            p.notice.warn { (page.t("FEATURE_NOT_ENABLED")) }
            p { a href="/console/tasks/requests" { (page.t("WORK_QUEUE_CORRECTIONS")) } }
        };
        return Ok(page.render(title, body));
    }
    let [name, unit, cursor] = ["list", "unit", "cursor"].map(|it| parameter(&page, it));
    let shown = LISTS.into_iter().find(|it| it.1 == name);
    let (list, _, heading) = shown.ok_or(Failure::NotFound)?;
    let is_first_page = cursor.is_empty();
    let request = v1::ListApplicationsRequest {
        list: list.into(),
        unit: unit.clone(),
        cursor,
        limit: PAGE_SIZE as u32,
        ..Default::default()
    };
    let found = read(&page, request).await?;
    let first = found.applications.first().map(link);
    let first = first.filter(|_| matches!(list, List::Queue | List::Overdue));
    if let Some(first) = first
        .as_ref()
        .filter(|_| !parameter(&page, "next").is_empty())
    {
        return Ok(ui::redirect(first));
    }
    let heads = heads(&page, list);
    let rows = found.applications.iter().map(|it| row(&page, list, it));
    let mut queue = Queue::new(heading, &heads, rows.collect())
        .next_page(&found.cursor)
        .start(first);
    if is_first_page {
        queue = queue.total(found.total, found.total >= COUNTED_MAX);
    }
    let total = is_first_page.then_some(found.total);
    let body = html! {
        (Box::pin(tabs(&page, list, total, &unit)).await?)
        @if !unit.is_empty() {
            p.notice {
                (page.tf("queue.only", &[&page.unit_name(&unit)])) " "
                a href=(queue::address(&page, &[("unit", "")])) { (page.t("queue.no_filter")) }
            }
        }
        @if list == List::Closed { p.hint { (page.t("applications.closed_help")) } }
        (queue.render(&page))
    };
    Ok(page.render(title, body))
}

/// `counted` is the length of the shown list, if that is known.
async fn tabs(
    page: &Page,
    shown: List,
    counted: Option<u64>,
    unit: &str,
) -> Result<Html, ErrorDetail> {
    let mut tabs = Vec::new();
    for (list, name, title) in LISTS {
        let request = v1::ListApplicationsRequest {
            list: list.into(),
            unit: unit.to_owned(),
            count_only: true,
            ..Default::default()
        };
        let total = match (list, counted) {
            (List::Closed, _) => None,
            (_, Some(total)) if list == shown => Some(count(page, total)),
            _ => Some(count(page, read(page, request).await?.total)),
        };
        let path = work::filtered(page, PATH, &[("list", name)]);
        tabs.push((page.t(title), path, total, list == shown));
    }
    Ok(queue::tabs(page, "applications.title", tabs))
}

/// The page on which to deal with an item.
fn link(application: &v1::Application) -> String {
    let correction = application.correction.as_ref();
    correction.map_or_else(|| path(&application.id), requests::path)
}

fn has_several_offices(page: &Page) -> bool {
    !matches!(page.actor().role.area(), Some(AreaCode::Ward(_)))
}

fn has_several_states(list: List) -> bool {
    matches!(list, List::Waiting | List::Closed)
}

fn heads(page: &Page, list: List) -> Vec<&'static str> {
    let mut heads = vec!["applications.application", "applications.applicant"];
    heads.extend(has_several_offices(page).then_some("applications.office"));
    heads.push("applications.filed");
    heads.extend(has_several_states(list).then_some("field.status"));
    heads.extend((list != List::Closed).then_some("tasks.due"));
    heads
}

fn row(page: &Page, list: List, application: &v1::Application) -> Html {
    let (unit, procedure) = (office(application), procedure(page, application));
    let name = LISTS.iter().find(|it| it.0 == list).map_or("", |it| it.1);
    html! {
        td { div {
            @if let Some(request) = &application.correction {
                a href=(link(application)) { (procedure) } br; small.muted { (request.text) }
            } @else {
                (procedure) br; a href=(link(application)) { (application.id) }
            }
        } }
        td { (ui::name(application.applicant_name.as_ref())) }
        @if has_several_offices(page) {
            td { @if !unit.is_empty() { a href={ (PATH) "?list=" (name) "&unit=" (unit) } { (page.unit_name(unit)) } } }
        }
        td { (ui::time(application.filed_ms)) }
        @if has_several_states(list) { td { (state(page, application)) } }
        @if list != List::Closed { td { (deadline(page, application)) } }
    }
}

/// The length of the queue and its first items, unless it is empty.
pub(crate) async fn urgent(page: &Page) -> Html {
    if !is_enabled(page) {
        return html! {};
    }
    let request = v1::ListApplicationsRequest {
        list: List::Queue.into(),
        limit: URGENT_SHOWN,
        ..Default::default()
    };
    let found = match read(page, request).await {
        Ok(found) => found,
        Err(detail) => return html! { p.notice.warn { (page.error_text(&detail)) } },
    };
    let heads = Vec::from_iter(heads(page, List::Queue).into_iter().map(|key| page.t(key)));
    let rows = html! { @for it in &found.applications { tr { (row(page, List::Queue, it)) } } };
    html! {
        @if !found.applications.is_empty() {
            .queue-head {
                h2 { (page.t("applications.to_decide")) " (" (count(page, found.total)) ")" }
                a href=(PATH) { (page.t("applications.all")) }
            }
            (ui::table(page.t("applications.to_decide"), &heads, rows))
        }
    }
}

/// Points to a person's open applications, so that the counter does not enter them a second time.
pub(crate) async fn notice(page: &Page, pin: &str) -> Html {
    if pin.is_empty() || !is_enabled(page) {
        return html! {};
    }
    let request = v1::ListApplicationsRequest {
        pin: pin.to_owned(),
        ..Default::default()
    };
    let found = read(page, request).await.unwrap_or_default();
    let open = found.applications.iter().filter(|it| is_pending(it));
    html! {
        @for it in open {
            p.notice.warn { (page.tf("applications.is_open", &[&procedure(page, it)])) " " a href=(link(it)) { (it.id) } }
        }
    }
}
