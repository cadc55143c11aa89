//! The work queues, earliest deadline first.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::Role;
use banyan_wire::v1::{self, CardState as State, ErrorDetail};
use maud::{Markup, html};

use super::{file, matching};
use crate::{Failure, Input, Page, Reply, person, ui};

const PAGE_SIZE: u32 = 25;
const QUEUES: [(&str, &[State]); 6] = [
    ("open", &[]),
    ("capture", &[State::Received, State::Returned]),
    ("check", &[State::Captured]),
    ("approve", &[State::Checked]),
    ("produce", &[State::Approved, State::Printing]),
    ("deliver", &[State::Produced]),
];

pub(super) async fn show(page: Page, mut input: Input) -> Reply {
    input.suggest("queue", "open");
    let queue = QUEUES
        .into_iter()
        .find(|(name, _)| *name == input.get("queue"));
    let (queue, states) = queue.ok_or(Failure::NotFound)?;
    let request = v1::ListCardsRequest {
        states: states.iter().map(|state| i32::from(*state)).collect(),
        limit: PAGE_SIZE,
        cursor: input.get("cursor").to_owned(),
        purpose: page.purpose(),
        ..Default::default()
    };
    let listed = page.call(request).await?;
    page.saw(listed.as_of.as_ref());
    let names = names(&page, &listed.cards).await?;
    let heads = [
        "cards.file",
        "field.name",
        "field.pin",
        "cards.ground",
        "field.status",
        "cards.due",
    ];
    let rows = html! {
        @for card in &listed.cards {
            tr {
                td { a href=(file::path(card.card)) { (page.tf("cards.file_number", &[&card.card])) } }
                td { (names.get(&card.person_id).map_or("", String::as_str)) }
                td { (card.pin) }
                td { (page.t(card.ground().as_str_name())) }
                td { (file::tags(&page, card)) " " (matching::tag(&page, card)) }
                td { (ui::date(card.due.as_ref())) }
            }
        }
    };
    let body = html! {
        (tabs(&page, Some(queue)))
        @if !listed.cards.is_empty() {
            (ui::table(page.label("card_queue", queue), &heads.map(|key| page.t(key)), rows))
        } @else if listed.cursor.is_empty() {
            p.empty { (page.t("cards.empty")) }
        }
        .actions {
            a.button href="/console/cards/apply" { (page.t("cards.apply")) }
            @if !listed.cursor.is_empty() {
                a.button.secondary href={ "?queue=" (queue) "&cursor=" (listed.cursor) } { (page.t("cards.next")) }
            }
        }
    };
    Ok(page.render(page.t("cards.title"), body))
}

/// `current` is a queue's name, or `None` for the other pages.
pub(super) fn tabs(page: &Page, current: Option<&str>) -> Markup {
    let tab = |label: &str, path: &str| {
        html! {
            a href=(path) aria-current=[(page.uri.path() == path).then_some("page")] { (page.t(label)) }
        }
    };
    html! {
        nav.tabs aria-label=(page.t("cards.title")) {
            @for (name, _) in QUEUES {
                a href={ "/console/cards?queue=" (name) } aria-current=[(current == Some(name)).then_some("page")] {
                    (page.label("card_queue", name))
                }
            }
            @if page.actor().role == Role::Centre { (tab("biometrics.queue", "/console/cards/reviews")) }
            (tab("cards.campaign", "/console/cards/campaign"))
            (tab("biometrics.matcher", "/console/cards/matcher"))
        }
    }
}

pub(super) async fn names(
    page: &Page,
    cards: &[v1::Card],
) -> Result<BTreeMap<u64, String>, ErrorDetail> {
    let pins: BTreeSet<_> = cards.iter().map(|card| card.pin.clone()).collect();
    if pins.is_empty() {
        return Ok(BTreeMap::new());
    }
    let request = v1::GetPersonsRequest {
        pins: Vec::from_iter(pins),
        purpose: page.purpose(),
        consistency: None,
    };
    let persons = page
        .call(request)
        .await?
        .answers
        .into_iter()
        .filter_map(|it| it.person);
    Ok(persons
        .map(|it| (it.person_id, person::name(&it)))
        .collect())
}
