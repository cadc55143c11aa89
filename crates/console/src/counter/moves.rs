//! Move requests: the offices' lists, and the notice on a record.

mod request;

use banyan_domain::fold;
use banyan_wire::v1::{self, MoveList, MoveState};
use maud::{Html, html};

use super::OFFICES;
use crate::queue::{self, PAGE_SIZE, Queue};
use crate::{Failure, Input, Page, Reply, ui};
pub(super) use request::{answer, show};

/// Each list with its title and its address.
#[rustfmt::skip]
const LISTS: [(MoveList, &str, &str); 4] = [
    (MoveList::ToConfirm, "moves.to_confirm", "/console/counter/moves?list=confirm"),
    (MoveList::Waiting, "moves.waiting", "/console/counter/moves?list=waiting"),
    (MoveList::Answered, "moves.answered", "/console/counter/moves?list=answered"),
    (MoveList::Departed, "moves.departed", "/console/counter/moves?list=departed"),
];
const RECENT_DAYS: u32 = 7;
const OLDER_DAYS: u32 = 90;

async fn count(page: &Page, list: MoveList) -> Result<u64, Failure> {
    let query = v1::ListMovesRequest {
        list: list.into(),
        days: RECENT_DAYS,
        count_only: true,
        ..Default::default()
    };
    Ok(find(page, query).await?.total)
}

/// The title, address and length of each list.
pub(crate) async fn counts(page: &Page) -> Result<[(&'static str, &'static str, u64); 4], Failure> {
    let mut counts = LISTS.map(|(_, title, path)| (title, path, 0));
    for (row, (list, ..)) in counts.iter_mut().zip(LISTS) {
        row.2 = count(page, list).await?;
    }
    Ok(counts)
}

/// The same for the requests that this office must confirm.
pub(super) async fn to_confirm(page: &Page) -> Result<(&'static str, &'static str, u64), Failure> {
    let [(list, title, path), ..] = LISTS;
    Ok((title, path, count(page, list).await?))
}

pub(super) async fn list(page: Page, input: Input) -> Reply {
    page.require(OFFICES)?;
    let asked = format!("={}", input.get("list"));
    let (list, title, current) = LISTS
        .into_iter()
        .find(|it| it.2.ends_with(&asked))
        .unwrap_or(LISTS[0]);
    let (wanted, older) = (fold(&queue::query(&page)), input.checked("older"));
    let query = v1::ListMovesRequest {
        list: list.into(),
        days: if older { OLDER_DAYS } else { RECENT_DAYS },
        cursor: input.number("cursor"),
        // A search looks through the largest page.
        limit: if wanted.is_empty() {
            PAGE_SIZE.try_into().unwrap_or(0)
        } else {
            0
        },
        ..Default::default()
    };
    let mut found = find(&page, query).await?;
    found.moves.retain(|it| {
        it.movers
            .iter()
            .any(|it| fold(&named(it)).contains(&wanted))
    });
    let first = found
        .moves
        .first()
        .filter(|_| list == MoveList::ToConfirm)
        .map(|it| path(it.number));
    if let Some(first) = first.as_ref().filter(|_| input.checked("next")) {
        return Ok(ui::redirect(first));
    }
    let rows = found.moves.iter().map(|it| row(&page, it)).collect();
    let heads = [
        "moves.request",
        "moves.persons",
        "counter.new_address",
        "field.status",
    ];
    let cursor = match found.cursor {
        0 => String::new(),
        cursor => cursor.to_string(),
    };
    let longer = match list {
        MoveList::Answered => Some("moves.older"),
        MoveList::Departed => Some("moves.departed_older"),
        _ => None,
    };
    let title = longer.filter(|_| older).unwrap_or(title);
    let mut queue = Queue::new(title, &heads, rows)
        .next_page(&cursor)
        .start(first)
        .searchable();
    if wanted.is_empty() && !input.checked("cursor") {
        queue = queue.total(found.total, false);
    }
    let tabs = counts(&page).await?.map(|(title, path, count)| {
        (
            page.t(title),
            path.to_owned(),
            Some(page.number(count)),
            path == current,
        )
    });
    let body = html! {
        (queue::tabs(&page, "moves.title", tabs))
        @if list == MoveList::Departed { p.hint { (page.t("moves.departed_help")) } }
        (queue.render(&page))
        @if let Some(longer) = longer.filter(|_| !older) { p { a href={ (current) "&older=1" } { (page.t(longer)) } } }
    };
    Ok(page.render(page.t("moves.title"), body))
}

fn row(page: &Page, request: &v1::Move) -> Html {
    let asked = request.request.clone().unwrap_or_default();
    let time = request
        .closed
        .as_ref()
        .or(request.requested.as_ref())
        .map_or(0, |it| it.time_ms);
    let tone = match request.state() {
        MoveState::Completed => "good",
        MoveState::Open => "warn",
        _ => "bad",
    };
    html! {
        td { div { (link(page, request)) br; small.muted { (ui::time(time)) } } }
        td { div { @for mover in &request.movers { div { (named(mover)) } } } }
        td { div { (page.destination(request)) br; small.muted { (page.t(form_of(&asked).1)) } } }
        td { div { span.tag.(tone) { (page.t(request.state().as_str_name())) } div { (request.reason) } } }
    }
}

/// Points to the open request that a person is in.
pub(crate) async fn notice(page: &Page, pin: &str) -> Html {
    let query = v1::ListMovesRequest {
        pin: pin.to_owned(),
        ..Default::default()
    };
    html! {
        @for request in find(page, query).await.unwrap_or_default().moves {
            @let pending = if is_stay(&request) { "moves.stay_pending" } else { "moves.pending" };
            p.notice.warn { (page.tf(pending, &[&page.destination(&request)])) " " (link(page, &request)) }
        }
    }
}

/// The person at a path such as `members[1].pin` in a stored request.
pub(crate) async fn name_at(page: &Page, number: u32, field: &str) -> Option<String> {
    let at: usize = field
        .strip_prefix("members[")?
        .split_once(']')?
        .0
        .parse()
        .ok()?;
    read(page, number).await.ok()?.movers.get(at).map(named)
}

pub(super) async fn read(page: &Page, number: u32) -> Result<v1::Move, Failure> {
    let query = v1::ListMovesRequest {
        number,
        ..Default::default()
    };
    match number {
        0 => Err(Failure::NotFound),
        _ => find(page, query)
            .await?
            .moves
            .pop()
            .ok_or(Failure::NotFound),
    }
}

async fn find(
    page: &Page,
    mut query: v1::ListMovesRequest,
) -> Result<v1::ListMovesResponse, Failure> {
    query.purpose = page.purpose();
    let found = page.call(query).await?;
    page.saw(found.as_of.as_ref());
    Ok(found)
}

pub(crate) fn path(number: u32) -> String {
    format!("/console/counter/moves/view?number={number}")
}

fn link(page: &Page, request: &v1::Move) -> Html {
    html! { a href=(path(request.number)) { (title(page, request)) } }
}

fn title(page: &Page, request: &v1::Move) -> String {
    let key = match is_stay(request) {
        true => "moves.stay_numbered",
        false => "moves.numbered",
    };
    page.tf(key, &[&request.number])
}

fn is_stay(request: &v1::Move) -> bool {
    request.request.iter().any(|it| it.until.is_some())
}

fn named(mover: &v1::Mover) -> String {
    format!("{} ({})", ui::name(mover.name.as_ref()), mover.pin)
}

/// The path and title of the form that makes such a request.
pub(super) fn form_of(request: &v1::RequestMove) -> (&'static str, &'static str) {
    match request {
        _ if request.until.is_some() => ("stay", "command.RegisterStay"),
        _ if request.place.is_none() => ("join", "command.JoinHousehold"),
        _ => ("household", "command.RegisterHousehold"),
    }
}
