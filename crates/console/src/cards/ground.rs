//! The legal ground that a person's last card suggests for a new application.

use banyan_wire::v1::{self, CardCause, CardGround as Ground, CardValidity as Validity};

use crate::Page;

/// An open application does not change the answer, so a retry builds the same command.
pub(super) async fn suggested(page: &Page, pin: String) -> Option<Ground> {
    banyan_domain::Pin::parse(&pin).ok()?;
    let request = v1::GetCardStatusRequest {
        pin,
        purpose: page.purpose(),
        ..Default::default()
    };
    let (last, today) = (page.call(request).await.ok()?, page.today());
    let ends_soon =
        |it: v1::Date| (it.year, it.month, it.day) <= (today.year + 2, today.month, today.day);
    Some(match last.validity() {
        Validity::Unknown => Ground::FirstIssue,
        // Outside its area, an office is not told why a card is invalid. A loss is the usual cause.
        Validity::Lost | Validity::NotValid => Ground::Lost,
        Validity::Revoked | Validity::Replaced => {
            let request = v1::GetCardsRequest {
                card: last.serial / 100,
                purpose: page.purpose(),
                ..Default::default()
            };
            match page
                .call(request)
                .await
                .unwrap_or_default()
                .cards
                .first()
                .map(v1::Card::cause)
            {
                Some(CardCause::NewPin) => Ground::NewPin,
                Some(CardCause::NationalityLost) => Ground::NationalityRestored,
                _ => Ground::AfterRevocation,
            }
        }
        _ if last.outdated => Ground::IdentityChanged,
        _ if last.expires.is_some_and(ends_soon) => Ground::RenewalAge,
        _ => Ground::Request,
    })
}
