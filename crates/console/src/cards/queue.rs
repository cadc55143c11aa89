//! The queues of applications, earliest deadline first, and of cards that expire.

use banyan_wire::v1::{self, WorkQueue};
use maud::{Html, html};

use super::{OFFICES, decision, file, matching, steps};
use crate::queue::{self, PAGE_SIZE, parameter};
use crate::work::{self, CARDS, Work};
use crate::{Page, Reply, ui};

pub(super) async fn show(page: Page) -> Reply {
    page.require(OFFICES)?;
    let queue = work::chosen(&page, CARDS)?;
    // "Next" reads one file at a time, so that nobody else's log shows a read.
    if !parameter(&page, "next").is_empty() {
        for limit in [1, PAGE_SIZE] {
            if let Some(path) = first(&page, &Work::read(&page, queue, &[], limit).await?) {
                return Ok(ui::redirect(&path));
            }
        }
    }
    let work = Work::read(&page, queue, CARDS, PAGE_SIZE).await?;
    let date = match queue {
        WorkQueue::Expiring | WorkQueue::Expired => "cards.expires",
        _ => "cards.due",
    };
    let heads = [
        "field.name",
        "cards.file",
        "queue.office",
        "field.status",
        date,
        "tasks.action",
    ];
    let rows = work
        .items()
        .filter_map(|(holder, item)| row(&page, holder, item));
    let list = work
        .list(&page, &heads, rows.collect())
        .start(first(&page, &work));
    let body = html! {
        (tabs(&page))
        (queue::tabs(&page, "cards.queues", work.tabs(&page, CARDS)))
        (work.filters(&page))
        (decision::done(&page))
        (list.render(&page))
    };
    Ok(page.render(page.t("cards.title"), body))
}

pub(super) async fn reviews(page: Page) -> Reply {
    Ok(ui::redirect(&work::path(&page, WorkQueue::Review)))
}

/// The page of the first step that this officer can take.
fn first(page: &Page, work: &Work) -> Option<String> {
    let (_, path) = work
        .items()
        .find_map(|(_, item)| steps::next(page, item.card.as_ref()?))?;
    Some(work::filtered(
        page,
        &path,
        &[("done", &parameter(page, "done"))],
    ))
}

fn row(page: &Page, holder: &v1::PersonVersion, item: &v1::WorkItem) -> Option<Html> {
    let card = item.card.as_ref()?;
    let is_active = card.state() == v1::CardState::Active;
    let date = if is_active { card.expires } else { card.due };
    let seat = if card.area.is_empty() {
        "centre"
    } else {
        &card.area
    };
    Some(html! {
        (work::who(holder))
        td { div {
            a href=(file::path(card.card)) { (page.tf("cards.file_number", &[&card.card])) }
            @if !is_active { br; small.muted { (page.t(card.ground().as_str_name())) } }
        } }
        td { a href=(queue::address(page, &[("by", &card.office)])) { (page.office_name_in(seat, &card.office)) } }
        td { div {
            (file::tags(page, card)) " " (matching::tag(page, card))
            @for kind in std::collections::BTreeSet::from_iter(item.findings()) { br; small { (page.t(kind.as_str_name())) } }
        } }
        td { (ui::date(date.as_ref())) }
        td {
            @if let Some((label, path)) = steps::next(page, card) {
                a href=(work::filtered(page, &path, &[])) { (page.t(label)) }
            } @else if is_active {
                a href={ "/console/cards/apply?person=" (holder.person_id) } { (page.t("counter.apply_for_card")) }
            }
        }
    })
}

/// Links to the other card pages.
pub(super) fn tabs(page: &Page) -> Html {
    let others = [
        ("cards.queues", "/console/cards"),
        ("cards.campaign", "/console/cards/campaign"),
        ("biometrics.matcher", "/console/cards/matcher"),
    ];
    html! {
        .actions.card-pages {
            a.button.secondary href="/console/cards/apply" { (page.t("cards.apply")) }
            @for (label, path) in others { @if page.uri.path() != path { a href=(path) { (page.t(label)) } } }
        }
    }
}
