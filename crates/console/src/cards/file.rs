//! One card file: its progress, preview, next steps and history.

use axum::extract::Path;
use banyan_wire::cards::given;
use banyan_wire::v1::{self, CardState as State};
use maud::{Html, html};

use super::{OFFICES, images, matching, preview, steps};
use crate::{Failure, Page, Reply, person, ui};

const STAGES: [&str; 6] = [
    "applied",
    "captured",
    "checked",
    "approved",
    "printed",
    "delivered",
];

pub(super) struct File {
    pub(super) card: v1::Card,
    pub(super) holder: v1::PersonVersion,
}

impl File {
    pub(super) async fn read(page: &Page, card: u64) -> Result<Self, Failure> {
        page.require(OFFICES)?;
        let request = v1::GetCardsRequest {
            card,
            history: true,
            printed: true,
            purpose: page.purpose(),
            ..Default::default()
        };
        let mut found = page.call(request).await?;
        page.saw(found.as_of.as_ref());
        let card = found.cards.pop().ok_or(Failure::NotFound)?;
        let holder = page.look_up(&card.pin).await?.ok_or(Failure::NotFound)?;
        Ok(Self { card, holder })
    }

    /// Names the file and its holder on the pages below it.
    pub(super) fn subtitle(&self, page: &Page) -> Html {
        html! {
            p.lead {
                a href=(path(self.card.card)) { (page.tf("cards.file_number", &[&self.card.card])) }
                " · " (person::identity(&self.holder))
            }
        }
    }
}

pub(crate) async fn holder(page: &Page, card: u64) -> Option<v1::PersonVersion> {
    Some(File::read(page, card).await.ok()?.holder)
}

pub(crate) fn path(card: u64) -> String {
    format!("/console/cards/{card}")
}

pub(super) async fn show(page: Page, Path(id): Path<u64>) -> Reply {
    let file = File::read(&page, id).await?;
    let card = &file.card;
    let body = html! {
        p.lead { (person::link(&file.holder)) " " (tags(&page, card)) " " (matching::tag(&page, card)) }
        (progress(&page, card))
        (matching::notice(&page, card))
        (steps::obstacle(&page, card))
        .actions {
            (steps::buttons(&page, card))
            @if stages_done(card).is_some() { (crate::documents::button(&page, "card-receipt", file.holder.person_id)) }
        }
        .split {
            section.card {
                @if card.imported {
                    h2 { (page.t("cards.imported")) }
                } @else {
                    h2 { (page.t("cards.preview")) }
                    (preview::render(&page, &file))
                }
                (facts(&page, card))
                @if card.serial != 0 && !card.imported {
                    p.hint {
                        @if card.signer.is_empty() { (page.t("cards.no_signer")) }
                        @else { (page.t("cards.signer")) ": " code { (card.signer) } }
                    }
                }
                @if images::are_visible(&page, card) { a href={ (path(id)) "/images" } { (page.t("cards.images")) } }
            }
            section.card {
                h2 { (page.t("cards.history")) }
                ol.timeline { @for entry in card.history.iter().rev() { (event(&page, entry)) } }
            }
        }
    };
    Ok(page.render(&page.tf("cards.file_number", &[&id]), body))
}

pub(crate) fn tags(page: &Page, card: &v1::Card) -> Html {
    let state = card.state();
    let active = state == State::Active;
    html! {
        @if active && card.expired {
            span.tag.bad { (page.t("cards.expired")) }
        } @else if card.imported && state == State::Cancelled {
            span.tag { (page.t("card_event.RemoveImportedCard")) }
        } @else if !(active && card.on_hold) {
            span.tag.good[active].warn[matches!(state, State::Returned | State::Held)]
                .bad[matches!(state, State::Lost | State::Revoked | State::Rejected)] { (page.t(state.as_str_name())) }
        }
        @if card.on_hold && state != State::Held { " " span.tag.warn { (page.t("cards.still_held")) } }
        @if card.imported { " " span.tag { (page.t("cards.imported")) } }
        @if card.specimen { " " span.tag.warn { (page.t("cards.specimen")) } }
        @if card.signer_revoked { " " span.tag.bad { (page.t("cards.signer_revoked")) } }
        @if card.overdue { " " span.tag.bad { (page.t("cards.overdue")) } }
        @if active && card.outdated { " " span.tag.warn { (page.t("cards.outdated")) } }
    }
}

/// The number of finished stages, or `None` if the application is closed.
pub(crate) fn stages_done(card: &v1::Card) -> Option<usize> {
    match card.state() {
        State::Received | State::Returned => Some(1),
        State::Captured => Some(2),
        State::Checked => Some(3),
        State::Approved | State::Printing => Some(4),
        State::Produced => Some(5),
        _ => None,
    }
}

pub(crate) fn progress(page: &Page, card: &v1::Card) -> Html {
    html! {
        @if let Some(done) = stages_done(card) {
            ol.stages aria-label=(page.t("cards.progress")) {
                @for (at, stage) in STAGES.into_iter().enumerate() {
                    li.done[at < done] aria-current=[(at == done).then_some("step")] { (page.label("card_stage", stage)) }
                }
            }
        }
    }
}

pub(super) fn expiry(page: &Page, card: &v1::Card) -> String {
    match (card.issued, card.expires) {
        (Some(_), None) => page.t("cards.no_expiry").to_owned(),
        (_, expires) => ui::date(expires.as_ref()),
    }
}

pub(crate) fn facts(page: &Page, card: &v1::Card) -> Html {
    let ended = stages_done(card).is_none() && !matches!(card.state(), State::Active | State::Held);
    let expires = if ended {
        String::new()
    } else {
        expiry(page, card)
    };
    if card.imported {
        return person::recorded(vec![
            (page.t("cards.issued"), ui::date(card.issued.as_ref())),
            (page.t("cards.expires"), expires),
        ]);
    }
    person::recorded(vec![
        (
            page.t("cards.ground"),
            page.t(card.ground().as_str_name()).to_owned(),
        ),
        (
            page.t("cards.applied"),
            ui::join(
                " · ",
                [ui::date(card.applied.as_ref()), page.unit_name(&card.area)],
            ),
        ),
        (
            page.t("cards.objection"),
            given(card.objection())
                .map(|it| page.t(it.as_str_name()).to_owned())
                .unwrap_or_default(),
        ),
        (
            page.t("cards.due"),
            ui::date(stages_done(card).and(card.due.as_ref())),
        ),
        (page.t("cards.issued"), ui::date(card.issued.as_ref())),
        (page.t("cards.expires"), expires),
        (
            page.t("cards.serial"),
            given(card.serial)
                .map(|it| format!("{it:011}"))
                .unwrap_or_default(),
        ),
        (
            page.t("cards.features"),
            card.capture
                .as_ref()
                .map(|it| it.features.clone())
                .unwrap_or_default(),
        ),
    ])
}

pub(super) fn event(page: &Page, event: &v1::CardEvent) -> Html {
    // Biometric steps mostly leave the state as it is, so they have titles of their own.
    let title = event
        .provenance
        .as_ref()
        // A removal also changes the state of the card that the import had displaced.
        .filter(|it| it.command != "RemoveImportedCard" || event.state() == State::Cancelled)
        .and_then(|it| page.language.find(&format!("card_event.{}", it.command)));
    html! {
        li {
            h3 { (title.unwrap_or_else(|| page.t(event.state().as_str_name()))) }
            @if event.cause != 0 { p { (page.t(event.cause().as_str_name())) } }
            @if let Some(source) = &event.provenance {
                @if !source.reason.is_empty() { p { (source.reason) } }
                p.hint { (ui::time(source.time_ms)) " · " (source.principal) }
            }
        }
    }
}
