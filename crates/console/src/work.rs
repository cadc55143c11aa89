//! The start page, and the table of work queues that it shares with the task and card pages.

mod start;

use axum::Router;
use banyan_domain::{CommandName, Role};
use banyan_wire::v1::{self, ErrorDetail, WorkQueue};
use maud::{Html, html};

use crate::counter::{OFFICES, reversal};
use crate::queue::{self, Queue, parameter};
use crate::route::{get, post};
use crate::{Failure, Group, Link, Page, documents, person, ui};

pub(crate) const GROUP: Group = Group {
    routes: || {
        Router::new()
            .route("/console/start", get(start::show))
            .route("/console/search", post(queue::search))
    },
    messages: include_str!("work/messages.txt"),
    style: include_str!("work/style.css"),
    navigation: &[Link {
        label: "start.nav",
        path: "/console/start",
        roles: OFFICES,
    }],
    ..Group::EMPTY
};

#[rustfmt::skip]
pub(crate) const RECORDS: &[WorkQueue] = {
    use WorkQueue::*;
    &[Tasks, Corrections, Duplicates, Voids, Pins]
};
#[rustfmt::skip]
pub(crate) const CARDS: &[WorkQueue] = {
    use WorkQueue::*;
    &[Open, Capture, Check, Review, Approve, Produce, Deliver, Overdue, Expiring, Expired]
};

/// A link's text, path and count, and whether it leads to the page shown.
pub(crate) type Tab = (&'static str, String, Option<String>, bool);

pub(crate) fn word(queue: WorkQueue) -> String {
    banyan_wire::json::word(queue.as_str_name(), "WORK_QUEUE_")
}

/// The queue that the address names, or else the first.
pub(crate) fn chosen(page: &Page, queues: &[WorkQueue]) -> Result<WorkQueue, Failure> {
    let name = parameter(page, "queue");
    let found = queues
        .iter()
        .find(|it| name.is_empty() || word(**it) == name);
    found.copied().ok_or(Failure::NotFound)
}

/// Adds parameters, and the page's own filters, to a path.
pub(crate) fn filtered(page: &Page, path: &str, more: &[(&str, &str)]) -> String {
    let filters = ["unit", "by"].map(|name| (name, parameter(page, name)));
    let query = form_urlencoded::Serializer::new(String::new())
        .extend_pairs(more.iter().filter(|it| !it.1.is_empty()))
        .extend_pairs(filters.iter().filter(|it| !it.1.is_empty()))
        .finish();
    ui::join("?", [path, &query])
}

pub(crate) fn path(page: &Page, queue: WorkQueue) -> String {
    let path = if CARDS.contains(&queue) {
        "/console/cards"
    } else {
        "/console/tasks"
    };
    filtered(page, path, &[("queue", &word(queue))])
}

/// A page of one queue, with the counts of its siblings.
pub(crate) struct Work {
    queue: WorkQueue,
    pub(crate) found: v1::ListWorkResponse,
}

impl Work {
    /// Applies the filters, search and cursor of the page's address.
    pub(crate) async fn read(
        page: &Page,
        queue: WorkQueue,
        counted: &[WorkQueue],
        limit: usize,
    ) -> Result<Self, ErrorDetail> {
        let is_centre = page.actor().role == Role::Centre;
        let counted = counted
            .iter()
            .filter(|it| is_centre || **it != WorkQueue::Review);
        let request = v1::ListWorkRequest {
            queue: queue.into(),
            count: counted.map(|it| i32::from(*it)).collect(),
            unit: parameter(page, "unit"),
            office: parameter(page, "by"),
            search: queue::query(page),
            cursor: parameter(page, "cursor"),
            limit: limit as u32,
            purpose: page.purpose(),
            ..Default::default()
        };
        let found = page.call(request).await?;
        page.saw(found.as_of.as_ref());
        Ok(Self { queue, found })
    }

    fn count(&self, queue: WorkQueue) -> Option<&v1::WorkCount> {
        self.found.counts.iter().find(|it| it.queue() == queue)
    }

    pub(crate) fn tabs(&self, page: &Page, queues: &[WorkQueue]) -> Vec<Tab> {
        let tab = |&queue: &WorkQueue| {
            let count = self.count(queue)?;
            let count = queue::count(page, count.items, count.at_least);
            Some((
                page.t(queue.as_str_name()),
                path(page, queue),
                Some(count),
                queue == self.queue,
            ))
        };
        queues.iter().filter_map(tab).collect()
    }

    pub(crate) fn items(&self) -> impl Iterator<Item = (&v1::PersonVersion, &v1::WorkItem)> {
        self.found
            .items
            .iter()
            .filter_map(|it| Some((it.person.as_ref()?, it)))
    }

    pub(crate) fn list<'a>(&self, page: &Page, heads: &'a [&'a str], rows: Vec<Html>) -> Queue<'a> {
        let list = Queue::new(self.queue.as_str_name(), heads, rows)
            .next_page(&self.found.cursor)
            .searchable();
        match self.count(self.queue) {
            Some(count) if queue::query(page).is_empty() => list.total(count.items, count.at_least),
            _ => list,
        }
    }

    /// Narrows the queues to a province, for the centre, and card queues to an office.
    pub(crate) fn filters(&self, page: &Page) -> Html {
        let (unit, office) = (parameter(page, "unit"), parameter(page, "by"));
        let units = page
            .service()
            .units()
            .ok()
            .filter(|_| page.actor().role == Role::Centre);
        let has_offices = CARDS.contains(&self.queue);
        let applied = ui::join(" · ", [page.unit_name(&unit), page.office_name(&office)]);
        html! {
            @if !applied.is_empty() {
                p.notice {
                    (page.tf("queue.only", &[&applied])) " "
                    a href=(queue::address(page, &[("unit", ""), ("by", "")])) { (page.t("queue.no_filter")) }
                }
            }
            @if units.is_some() || has_offices {
                details.queue-filters {
                    summary { (page.t("queue.filter")) }
                    form {
                        (ui::hidden("queue", &word(self.queue)))
                        @if let Some(units) = &units {
                            label {
                                (page.t("field.province"))
                                select name="unit" {
                                    option value="" { (page.t("tasks.country")) }
                                    @for (code, name) in units.list().provinces() { option value=(code) selected[code.as_str() == unit] { (name) } }
                                }
                            }
                        }
                        @if has_offices { label { (page.t("queue.office_code")) input name="by" value=(office) maxlength="35"; } }
                        button.button.secondary { (page.t("queue.apply")) }
                    }
                }
            }
        }
    }
}

/// The cell that names a row's person.
pub(crate) fn who(subject: &v1::PersonVersion) -> Html {
    html! { td { div { (person::link(subject)) br; small.muted { (person::number(subject)) " · " (person::birth_date(subject)) } } } }
}

pub(crate) const RECENT_HEADS: [&str; 3] = ["field.name", "start.entry", "start.time"];

pub(crate) fn recent(page: &Page, subject: &v1::PersonVersion, item: &v1::WorkItem) -> Html {
    // A record outside the officer's area has no page from which to print the extract again.
    let command = CommandName::ALL
        .iter()
        .find(|name| name.label() == item.command);
    let printed = command.filter(|_| !subject.withheld.is_empty());
    html! {
        (who(subject))
        td.recent-entry {
            (page.label("command", &item.command))
            @if let Some(command) = printed { (documents::for_command(page, *command, subject.person_id)) }
            (reversal::of_recent(page, subject, item))
        }
        td { (ui::time(item.time_ms)) }
    }
}
