//! An officer's first page: search, the commonest jobs, what waits and what they entered last.

use banyan_wire::v1::{self, WorkQueue};
use maud::{Html, html};

use super::{CARDS, RECENT_HEADS, RECORDS, Tab, Work, path, recent};
use crate::counter::{OFFICES, jobs, search, tasks};
use crate::{Page, Reply, applications, drafts, import, outbox, ui};

const RECENT_SHOWN: usize = 5;

pub(super) async fn show(page: Page) -> Reply {
    page.require(OFFICES)?;
    // Every open file is also in the queue of its stage.
    let counted = [RECORDS, &CARDS[1..]].concat();
    let (queues, entries) = match Work::read(&page, WorkQueue::Recent, &counted, RECENT_SHOWN).await
    {
        Ok(work) => (queues(&page, &work).await, entries(&page, &work)),
        Err(detail) => (
            html! { p.notice.warn { (page.error_text(&detail)) } },
            html! {},
        ),
    };
    let body = html! {
        p.caption { (ui::date(Some(&page.today()))) }
        h1 { (page.t("start.title")) }
        (search::form(&page, "", None))
        (jobs::short_menu(&page))
        (outbox::away_notice(&page).unwrap_or_default())
        @if let Some(tabs) = outbox::open_tabs(&page) { .grid.today { (counts(&page, "outbox.title", tabs.into())) } }
        @if page.actor().role.area().is_none() { p { a href=(outbox::PATH) { (page.t("outbox.nodes")) } } }
        (queues)
        (drafts::list(&page).await)
        (entries)
    };
    Ok(page.render_bare(page.t("start.title"), body))
}

async fn queues(page: &Page, work: &Work) -> Html {
    let (moves, quality) = (tasks::moves(page).await, quality(page).await);
    let applications = Box::pin(applications::urgent(page)).await;
    let referrals = Vec::from_iter(Box::pin(import::referrals_tab(page)).await);
    let groups = [
        (
            "start.records",
            [work.tabs(page, RECORDS), referrals, quality].concat(),
        ),
        ("start.moves", moves),
        ("cards.title", work.tabs(page, CARDS)),
    ];
    let [waiting, empty] = [false, true].map(|is_empty| {
        html! {
            @for (title, tabs) in &groups {
                @let tabs = Vec::from_iter(tabs.iter().filter(|it| (it.2.as_deref() == Some("0")) == is_empty).cloned());
                @if !tabs.is_empty() { (counts(page, title, tabs)) }
            }
        }
    });
    html! {
        (applications)
        @if !ui::is_empty(&waiting) {
            .grid.today { (waiting) }
        } @else if ui::is_empty(&applications) {
            p.muted { (page.t("start.nothing")) }
        }
        @if !ui::is_empty(&empty) { details { summary { (page.t("start.empty_queues")) } .grid.today { (empty) } } }
    }
}

fn entries(page: &Page, work: &Work) -> Html {
    let rows =
        html! { @for (subject, item) in work.items() { tr { (recent(page, subject, item)) } } };
    html! {
        .queue-head {
            h2 { (page.t("WORK_QUEUE_RECENT")) }
            @if !work.found.cursor.is_empty() { a href=(path(page, WorkQueue::Recent)) { (page.t("start.all_recent")) } }
        }
        @if !work.found.items.is_empty() {
            (ui::table(page.t("WORK_QUEUE_RECENT"), &RECENT_HEADS.map(|key| page.t(key)), rows))
        } @else if work.found.cursor.is_empty() {
            p.empty { (page.t("start.no_recent")) }
        }
    }
}

fn counts(page: &Page, title: &str, tabs: Vec<Tab>) -> Html {
    html! {
        section.card {
            h2 { (page.t(title)) }
            ul.menu {
                @for (text, path, count, _) in tabs {
                    li { a href=(path) { span { (text) } @if let Some(count) = count { " " span.count.none[count == "0"] { (count) } } } }
                }
            }
        }
    }
}

/// Without counts until the upgrade that introduces them is finalized.
async fn quality(page: &Page) -> Vec<Tab> {
    let request = v1::CountResidentsRequest {
        quality: true,
        ..Default::default()
    };
    let counts = page.call(request).await.unwrap_or_default();
    let own = counts.quality.first();
    let tabs = [
        (
            "tasks.incomplete",
            "incomplete",
            own.map(|it| it.incomplete),
        ),
        ("tasks.findings", "findings", own.map(|it| it.with_findings)),
    ];
    Vec::from(tabs.map(|(label, list, count)| {
        (
            page.t(label),
            format!("/console/lists/{list}"),
            count.map(|it| page.number(it)),
            false,
        )
    }))
}
