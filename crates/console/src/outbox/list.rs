//! The items in each state, and the look-up by tracking number.

use banyan_wire::v1::{self, OutboxState as State};
use maud::{Html, html};

use super::{PATH, find, nodes, path};
use crate::form::Field;
use crate::queue::{self, PAGE_SIZE, Queue, parameter};
use crate::work::Tab;
use crate::{Failure, Input, Page, Reply, ui};

/// Each list's state, its name in the address, and its title.
const LISTS: [(State, &str, &str); 4] = [
    (State::NeedsReview, "review", "outbox.review"),
    (State::Waiting, "waiting", "outbox.waiting"),
    (State::Accepted, "accepted", "outbox.accepted"),
    (State::Withdrawn, "withdrawn", "outbox.withdrawn"),
];
const HEADS: &[&str] = &[
    "outbox.tracking",
    "start.entry",
    "outbox.intake",
    "outbox.result",
];

fn tabs(page: &Page, status: &v1::OutboxStatus, shown: State) -> [Tab; 4] {
    LISTS.map(|(state, name, title)| {
        let count = count(status, state).map(|it| page.number(it));
        (
            page.t(title),
            format!("{PATH}?state={name}"),
            count,
            state == shown,
        )
    })
}

const fn count(status: &v1::OutboxStatus, state: State) -> Option<u64> {
    match state {
        State::NeedsReview => Some(status.needs_review),
        State::Waiting => Some(status.waiting),
        _ => None,
    }
}

/// Says that the office's outbox is on a node that this one cannot ask.
pub(crate) fn away_notice(page: &Page) -> Option<Html> {
    let nodes = page.service().other_outboxes(page.actor());
    let text = page.tf(
        "outbox.away",
        &[&nodes.join(", "), &page.service().facts.name],
    );
    (!nodes.is_empty()).then(|| html! { p.notice.warn role="status" id="outbox-away" { (text) } })
}

/// Links to what needs review and to what waits, unless the outbox is not in use.
pub(crate) fn open_tabs(page: &Page) -> Option<[Tab; 2]> {
    let status = page.service().outbox_status(Some(page.actor()));
    let [review, waiting, ..] = tabs(page, &status, State::Unspecified);
    let is_used = status.waiting + status.needs_review > 0 || status.cut_off && page.can_queue();
    is_used.then_some([review, waiting])
}

pub(super) async fn show(page: Page, input: Input) -> Reply {
    page.require(&["registrar", "centre", "operator"])?;
    if let Some(path) = find(input.get("tracking")) {
        return Ok(ui::redirect(&path));
    }
    let status = page.service().outbox_status(Some(page.actor()));
    let (state, _, title) = match input.get("state") {
        "" => LISTS[usize::from(status.needs_review == 0)],
        name => *LISTS
            .iter()
            .find(|it| it.1 == name)
            .ok_or(Failure::NotFound)?,
    };
    let all_nodes = page.actor().role.area().is_none();
    let request = v1::ListOutboxRequest {
        all_nodes,
        states: vec![state.into()],
        limit: PAGE_SIZE as u32,
        after: parameter(&page, "cursor").parse().unwrap_or(0),
    };
    let found = page.call(request).await?;
    let status = found.status.unwrap_or(status);
    let rows = found.items.iter().map(|it| row(&page, it)).collect();
    let away = away_notice(&page);
    // A voter has an outbox too, but an empty one must not pass for the office's or the country's.
    let is_elsewhere = away.is_some() || !found.nodes.is_empty();
    let is_shown = !is_elsewhere || !found.items.is_empty() || status.open > 0;
    let mut list = Queue::new(title, HEADS, rows).empty("outbox.empty");
    if found.next > 0 {
        list = list.next_page(&found.next.to_string());
    }
    if let Some(count) = count(&status, state) {
        list = list.total(count, false);
    }
    let field = Field::text("tracking", "outbox.find").hint("outbox.find_hint");
    let body = html! {
        p.lead { (page.t(if all_nodes { "outbox.lead_all" } else { "outbox.lead" })) }
        (page.upgrade_notice())
        (away.unwrap_or_default())
        form.card.tracking method="post" action=(PATH) autocomplete="off" {
            (field.render(&page, &input, input.posted.then(|| page.t("outbox.bad_number"))))
            button.button { (page.t("counter.search")) }
        }
        @if all_nodes { (nodes::table(&page, found.nodes)) }
        @if is_shown {
            (queue::tabs(&page, "outbox.title", tabs(&page, &status, state)))
            (list.render(&page))
            p.hint { (page.tf("outbox.limits", &[&status.node, &page.number(status.limit)])) }
        }
    };
    Ok(page.render(page.t("outbox.title"), body))
}

fn row(page: &Page, item: &v1::OutboxItem) -> Html {
    let result = match item.outcome.as_ref().and_then(|it| it.result.as_ref()) {
        _ if item.state() == State::Withdrawn => &item.note,
        Some(v1::outcome::Result::Accepted(it)) if item.state() == State::Accepted => &it.pin,
        _ => page
            .language
            .find(item.reason().as_str_name())
            .unwrap_or_default(),
    };
    html! {
        th scope="row" { a href=(path(&item.tracking)) { (item.tracking) } }
        td { div { @if !item.person_name.is_empty() { (item.person_name) br; } small.muted { (page.label("command", &item.kind)) } } }
        td { div { (ui::time(item.intake_ms)) br; small.muted { (item.officer) } } }
        td { @if result.is_empty() { "—" } @else { (result) } }
    }
}
