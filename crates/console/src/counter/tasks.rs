//! The queues of records that need an officer.

use banyan_domain::Role;
use banyan_wire::v1::{self, TaskKind, WorkQueue};
use maud::{Html, html};

use super::OFFICES;
use crate::queue::{self, PAGE_SIZE, parameter};
use crate::work::{self, RECORDS, Tab, Work};
use crate::{Failure, Input, Page, Reply, person, ui};

pub(super) async fn list(page: Page) -> Reply {
    let queue = work::chosen(&page, &[RECORDS, &[WorkQueue::Recent]].concat())?;
    show(&page, queue).await
}

/// Moves posted filters into the address, where a queue reads them.
pub(super) async fn posted(page: Page, input: Input) -> Reply {
    page.require(OFFICES)?;
    let filters = ["queue", "unit", "cursor"].map(|name| (name, input.get(name)));
    Ok(ui::redirect(&queue::address(&page, &filters)))
}

pub(super) async fn requests(page: Page) -> Reply {
    if parameter(&page, "queue").is_empty() {
        return show(&page, WorkQueue::Corrections).await;
    }
    list(page).await
}

async fn show(page: &Page, queue: WorkQueue) -> Reply {
    page.require(OFFICES)?;
    let work = Work::read(page, queue, RECORDS, PAGE_SIZE).await?;
    let first = work
        .items()
        .flat_map(|(subject, item)| actions(page, subject, item))
        .next();
    let first = first.map(|it| it.1).filter(|_| queue != WorkQueue::Recent);
    if let Some(path) = first
        .as_ref()
        .filter(|_| !parameter(page, "next").is_empty())
    {
        return Ok(ui::redirect(path));
    }
    let heads: &[&str] = match queue {
        WorkQueue::Recent => &work::RECENT_HEADS,
        WorkQueue::Corrections => &[
            "field.name",
            "tasks.request",
            "tasks.received",
            "tasks.action",
        ],
        WorkQueue::Tasks => &["field.name", "tasks.task", "tasks.due", "tasks.action"],
        _ => &[
            "field.name",
            "tasks.task",
            "field.permanent_residence",
            "tasks.action",
        ],
    };
    let rows = work.items().map(|(subject, item)| match queue {
        WorkQueue::Recent => work::recent(page, subject, item),
        _ => row(page, queue, subject, item),
    });
    let list = work.list(page, heads, rows.collect()).start(first);
    let mut tabs = work.tabs(page, RECORDS);
    let to_confirm = super::moves::to_confirm(page).await;
    tabs.extend(move_tabs(page, to_confirm.map(|it| [it])));
    if let Some([(_, path, count, _), _]) = crate::outbox::open_tabs(page) {
        tabs.push((page.t("outbox.task"), path, count, false));
    }
    let body = html! {
        (queue::tabs(page, "tasks.title", tabs))
        @if !parameter(page, "replied").is_empty() { p.notice.good role="status" { (page.t("tasks.replied")) } }
        @if queue == WorkQueue::Recent {
            (list.empty("start.no_recent").render(page))
        } @else {
            (work.filters(page)) (list.render(page))
        }
    };
    Ok(page.render(page.t("tasks.title"), body))
}

/// The lists of move requests, beginning with those that this office must confirm.
pub(crate) async fn moves(page: &Page) -> Vec<Tab> {
    move_tabs(page, super::moves::counts(page).await)
}

fn move_tabs<const N: usize>(
    page: &Page,
    counts: Result<[(&'static str, &'static str, u64); N], Failure>,
) -> Vec<Tab> {
    const PATH: &str = "/console/counter/moves";
    match counts {
        Ok(lists) => Vec::from(lists.map(|(label, path, count)| {
            (
                page.t(label),
                path.to_owned(),
                Some(page.number(count)),
                false,
            )
        })),
        Err(_) => vec![(page.t("start.moves"), PATH.to_owned(), None, false)],
    }
}

fn row(page: &Page, queue: WorkQueue, subject: &v1::PersonVersion, item: &v1::WorkItem) -> Html {
    let actions = actions(page, subject, item);
    let day = |it: v1::Date| (it.year, it.month, it.day);
    html! {
        (work::who(subject))
        @if let Some(request) = &item.correction {
            td { (request.text) }
            td { (ui::time(request.requested_ms)) }
        } @else {
            td {
                @match &item.task {
                    Some(task) => {
                        (person::word(page, task.kind().as_str_name()))
                        @if !task.other.is_empty() { ": " (task.other) }
                    },
                    None => (page.t(if subject.pin.is_empty() { "finding.PIN_MISSING" } else { "finding.PIN_REESTABLISHMENT_DUE" })),
                }
            }
            td {
                @if let Some(last) = item.task.as_ref().and_then(|it| it.by) {
                    (ui::date(Some(&last)))
                    @if day(last) < day(page.today()) { " " span.tag.bad { (page.t("cards.overdue")) } }
                } @else if queue == WorkQueue::Tasks {
                    (page.t("tasks.now"))
                } @else {
                    (page.home(subject))
                }
            }
        }
        td {
            @if !actions.is_empty() {
                ul.task-actions { @for (label, path) in actions { li { a href=(path) { (page.t(label)) } } } }
            } @else if subject.withheld.is_empty() {
                @let is_reversal = item.task.iter().any(|it| it.kind() == TaskKind::RevertRequested);
                span.muted { (page.t(if is_reversal { "mistake.awaits_another" } else { "queue.for_centre" })) }
            } @else {
                // After a visitor's stay, the office can name them only by their number.
                form method="post" action="/console/counter/end-stay" {
                    button.link name="pin" value=(subject.pin) { (page.t("command.EndStay")) }
                    br;
                    button.link name="pin" value=(subject.pin) formaction="/console/counter/stay" { (page.t("command.RegisterStay")) }
                }
            }
        }
    }
}

/// What this officer can do about an item, as message keys and paths.
fn actions(
    page: &Page,
    subject: &v1::PersonVersion,
    item: &v1::WorkItem,
) -> Vec<(&'static str, String)> {
    let id = subject.person_id;
    let form = |label, name: &str| (label, format!("/console/counter/{name}?person={id}"));
    let tab = |label, name: &str| (label, format!("{}/{name}", ui::person_path(id)));
    let is_centre = page.actor().role == Role::Centre;
    if let Some(request) = &item.correction {
        return vec![(
            "tasks.reply",
            format!("/console/tasks/requests/{id}/{}", request.number),
        )];
    }
    match item.task.as_ref().map(v1::Task::kind) {
        _ if !subject.withheld.is_empty() => Vec::new(),
        Some(TaskKind::StayEnds) => vec![
            form("command.RegisterStay", "stay"),
            form("command.EndStay", "end-stay"),
        ],
        Some(TaskKind::AbsenceEnds) => vec![
            form("command.DeclareAbsence", "absence"),
            form("command.EndAbsence", "end-absence"),
        ],
        Some(TaskKind::HeadMissing) => vec![form("command.ChangeHead", "head")],
        Some(TaskKind::HeadNotFound) => vec![
            tab("tasks.review", "correct"),
            form("command.JoinHousehold", "join"),
        ],
        Some(TaskKind::MayBeDuplicate) => vec![tab("tasks.compare", "duplicate")],
        Some(TaskKind::VoidRequested) if is_centre => vec![form("tasks.void", "void")],
        None if subject.pin.is_empty() => vec![form("command.AllotPin", "allot-pin")],
        None if is_centre => vec![form("command.ReestablishPin", "replace-pin")],
        Some(TaskKind::VoidRequested) | None => Vec::new(),
        Some(TaskKind::DeathRecordedElsewhere | TaskKind::TooManyCandidates) => {
            vec![tab("tasks.review", "correct?change.reviewed=on")]
        }
        // A report needs the other record, which the service names only to the centre.
        Some(TaskKind::FingerprintDuplicate) if item.task.iter().any(|it| !it.other.is_empty()) => {
            vec![
                form("command.ReportDuplicate", "duplicate"),
                tab("tasks.review", "correct?change.reviewed=on"),
            ]
        }
        Some(TaskKind::FingerprintDuplicate) => Vec::new(),
        Some(TaskKind::MoveUnanswered) => {
            vec![("tasks.answer_move", "/console/counter/moves".to_owned())]
        }
        Some(TaskKind::CardStaysRevoked | TaskKind::PinReplaced) => {
            vec![tab("civil.mark_told", "correct?change.reviewed=on")]
        }
        Some(TaskKind::RevertRequested) if super::reversal::awaits_another(page, subject) => {
            Vec::new()
        }
        Some(TaskKind::RevertRequested) => super::reversal::answers(subject),
        Some(TaskKind::EventsToAssign | TaskKind::ReversalToCheck) => vec![
            tab("counter.history", "history"),
            tab("mistake.mark_checked", "correct?change.reviewed=on"),
        ],
        Some(_) => vec![tab("tasks.review", "correct")],
    }
}
