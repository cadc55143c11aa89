//! A citizen's cards, and the report of a lost one.

use axum::extract::Path;
use banyan_domain::AreaCode;
use banyan_service::units::office_name;
use banyan_wire::v1::{self, CardState, CardStep, ErrorDetail};
use maud::{Html, html};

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
pub(super) fn collection(page: &Page, card: &v1::Card) -> Html {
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
        } @else if card.state() == CardState::Received {
            p.notice.warn.narrow { (page.tf("collect.incomplete", &[&office])) }
        } @else if matches!(card.state(), CardState::Returned | CardState::Rejected) {
            (objection(page, card, &office))
        } @else if file::stages_done(card).is_some() {
            p.notice.narrow { (page.tf("collect.later", &[&office])) }
        }
    }
}

/// Why the application was returned or rejected, and what to do.
fn objection(page: &Page, card: &v1::Card, office: &str) -> Html {
    let is_rejected = card.state() == CardState::Rejected;
    let heading = if is_rejected {
        "collect.rejected"
    } else {
        "collect.returned"
    };
    html! {
        .notice.warn.narrow role="status" {
            h2 { (page.tf(heading, &[&card.card])) }
            @if card.objection != 0 { p { (page.t(card.objection().as_str_name())) "." } }
            p {
                (page.tf(&advice(card.objection()), &[&office]))
                @if is_rejected { " " (page.t("collect.apply_again")) }
            }
        }
    }
}

fn advice(objection: v1::CardObjection) -> String {
    format!("objection_advice.{}", objection.as_str_name())
}

pub(super) fn is_ready(card: &v1::Card) -> bool {
    card.state() == CardState::Produced
        && !card.on_hold
        && !card.signer_revoked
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
    // A later application has answered an earlier rejection.
    let latest = cards
        .iter()
        .filter(|it| !it.imported)
        .map(|it| it.card)
        .max();
    let current = cards
        .iter()
        .filter(|it| it.state() != CardState::Rejected || Some(it.card) == latest);
    let body = html! {
        @for card in current { (collection(&page, card)) }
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::i18n::Language;

    #[test]
    fn every_objection_has_words_and_advice() {
        for objection in (0..).map_while(|code| v1::CardObjection::try_from(code).ok()) {
            let has = |key: &str| Language::Vietnamese.find(key).is_some();
            assert!(has(&advice(objection)));
            assert!(objection == v1::CardObjection::Unspecified || has(objection.as_str_name()));
        }
    }

    #[test]
    fn a_card_that_cannot_be_delivered_is_not_ready() {
        for (on_hold, signer_revoked) in [(false, false), (true, false), (false, true)] {
            let card = v1::Card {
                state: CardState::Produced.into(),
                on_hold,
                signer_revoked,
                ..Default::default()
            };
            assert_eq!(is_ready(&card), !on_hold && !signer_revoked);
        }
    }
}
