//! A citizen's cards, and the report of a lost one.

use axum::extract::Path;
use banyan_wire::v1::{self, CardState, CardStep};
use maud::html;

use super::OFFICE;
use super::record::own_pin;
use crate::cards::{file, steps};
use crate::form::{Field, Form};
use crate::{Input, Page, Reply, ui};

pub(super) async fn show(page: Page) -> Reply {
    let pin = own_pin(&page).await?;
    let mut found = page
        .call(v1::GetCardsRequest {
            pin,
            purpose: page.purpose(),
            ..Default::default()
        })
        .await?;
    page.saw(found.as_of.as_ref());
    // A removed import was never this person's card.
    found
        .cards
        .retain(|it| !it.imported || it.state() != CardState::Cancelled);
    // The card in use may be under a merged record, whose files come last.
    found.cards.sort_by_key(|it| {
        let applied = it.applied.map(|day| (day.year, day.month, day.day));
        let has_ended = it.state() > CardState::Held;
        (has_ended, std::cmp::Reverse(applied))
    });
    let body = html! {
        @match found.cards.first().map(v1::Card::state) {
            None => p.empty.narrow { (page.t("portal.no_card")) },
            Some(CardState::Lost) => p.notice.warn.narrow role="status" { (page.t("portal.after_loss")) },
            Some(_) => {},
        }
        @for card in &found.cards {
            section.card.narrow {
                h2 { (page.tf("cards.file_number", &[&card.card])) " " (file::tags(&page, card)) }
                (file::progress(&page, card))
                (file::facts(&page, card))
                @if card.state() == CardState::Active {
                    .actions { a.button.danger href={ "/console/me/card/" (card.card) "/lost" } { (page.t("CARD_STEP_REPORT_LOST")) } }
                }
            }
        }
    };
    Ok(page.render(page.t("portal.card"), body))
}

pub(super) async fn report_lost(page: Page, Path(card): Path<u64>, input: Input) -> Reply {
    let (pin, reason) = (own_pin(&page).await?, input.get("reason").to_owned());
    let step = v1::CardCommand {
        pin,
        card,
        reason,
        step: CardStep::ReportLost.into(),
        ..Default::default()
    };
    let form = Form::new(
        "CARD_STEP_REPORT_LOST",
        vec![Field::textarea("reason", "portal.lost_how").optional()],
    );
    let form = form.intro(html! { p.notice.warn.narrow { (page.t("cards.final")) } });
    form.run(&page, &input, steps::command(OFFICE, "", step))
        .await?;
    Ok(ui::redirect("/console/me/card"))
}
