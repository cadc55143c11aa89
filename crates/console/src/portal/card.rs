//! A citizen's cards, and the report of a lost one.

use axum::extract::Path;
use banyan_domain::AreaCode;
use banyan_service::units::office_name;
use banyan_wire::v1::{self, CardState, CardStep, ErrorDetail};
use maud::{Markup, html};

use super::OFFICE;
use super::record::own_pin;
use crate::cards::{file, steps};
use crate::form::{Field, Form};
use crate::{Input, Page, Reply, ui};

pub(super) async fn read(page: &Page, pin: String) -> Result<Vec<v1::Card>, ErrorDetail> {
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
    Ok(found.cards)
}

/// Where, when and how to collect the card of an open application.
pub(super) fn collection(page: &Page, card: &v1::Card) -> Markup {
    let office = office(page, card);
    let has_prints = card.needs_holder_check;
    let has_old = card.replaces != 0 && card.ground() < v1::CardGround::Lost;
    html! {
        @if is_ready(card) {
            .notice.good.narrow role="status" {
                h2 { (page.t("collect.ready")) }
                p { (page.t("collect.where")) " " strong { (office) } }
                ul {
                    li { (page.t(if has_prints { "collect.prints" } else { "collect.in_person" })) }
                    li { (page.tf("collect.receipt", &[&card.card])) }
                    @if has_old { li { (page.t("collect.old_card")) } }
                }
            }
        } @else if matches!(card.state(), CardState::Received | CardState::Returned) {
            p.notice.warn.narrow { (page.tf("collect.incomplete", &[&office])) }
        } @else if file::stages_done(card).is_some() {
            p.notice.narrow { (page.tf("collect.later", &[&office])) }
        }
    }
}

pub(super) fn is_ready(card: &v1::Card) -> bool {
    card.state() == CardState::Produced
        && !matches!(
            card.screening(),
            v1::Screening::Waiting | v1::Screening::Review
        )
}

/// The office that took the application, named as on the receipt.
fn office(page: &Page, card: &v1::Card) -> String {
    let (area, units) = (AreaCode::parse(&card.area).ok(), page.service().units());
    units.map_or_else(|_| card.office.clone(), |it| office_name(it.list(), area))
}

pub(super) async fn show(page: Page) -> Reply {
    let pin = own_pin(&page).await?;
    let cards = read(&page, pin).await?;
    let body = html! {
        @for card in &cards { (collection(&page, card)) }
        @match cards.first().map(v1::Card::state) {
            None => p.empty.narrow { (page.t("portal.no_card")) },
            Some(CardState::Lost) => p.notice.warn.narrow role="status" { (page.t("portal.after_loss")) },
            Some(_) => {},
        }
        @for card in &cards {
            section.card.narrow {
                h2 { (page.tf("cards.file_number", &[&card.card])) " " (file::tags(&page, card)) }
                (file::progress(&page, card))
                (file::facts(&page, card))
                @if file::stages_done(card).is_some() { (crate::documents::button(&page, "card-receipt", card.person_id)) }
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
