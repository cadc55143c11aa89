//! Keeps specimen cards out of real clusters.
//!
//! A cluster is a specimen if its document keys are. They are files of each node, so this is
//! checked before a command is proposed and when a card is read, and is not a replicated rule. The
//! files are read only for a card that is or may be a specimen.

use banyan_domain::cards::{CardStep, CardView as _};
use banyan_domain::engine::Feature;
use banyan_domain::{Command, Envelope, View as _, apply};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail};

use crate::Service;
use crate::pipeline::commands::submit::{is_new, next_place};

/// Whether a card is never valid here, given whether it is a specimen.
pub(crate) async fn is_barred(service: &Service, is_specimen: bool) -> Result<bool, ErrorDetail> {
    Ok(is_specimen && !Box::pin(service.has_specimen_keys()).await?)
}

/// Shows the signer of each barred card as revoked.
pub(crate) async fn mark_barred(
    service: &Service,
    cards: &mut [v1::Card],
) -> Result<(), ErrorDetail> {
    let has_specimen = cards.iter().any(|it| it.specimen);
    if is_barred(service, has_specimen).await? {
        for card in cards {
            card.signer_revoked |= card.specimen;
        }
    }
    Ok(())
}

/// In a real cluster, refuses to deliver a specimen, and any lease without a real signer.
/// A retry, or a step that is refused anyway, gets its usual outcome.
pub(crate) async fn require_real(
    service: &Service,
    envelope: &Envelope,
) -> Result<(), ErrorDetail> {
    let Command::Card(command) = &envelope.command else {
        return Ok(());
    };
    let may_be_specimen = service.read_local(|view| {
        let is_suspect = match &command.step {
            CardStep::Lease { signer, .. } => match signer.and_then(|signer| signer.specimen) {
                Some(is_specimen) => is_specimen,
                None => Feature::SpecimenCards.is_on(view.features()?),
            },
            CardStep::Deliver => match command.serial {
                Some(serial) => view.card(serial.card())?.is_some_and(|it| it.specimen),
                None => false,
            },
            _ => false,
        };
        Ok(is_suspect && is_new(&apply(view, &next_place(service, view)?, envelope)?.outcome))
    })?;
    if !is_barred(service, may_be_specimen).await? {
        return Ok(());
    }
    let refusal = |text: &str| ErrorDetail::new(Code::CardRefused, text.to_owned());
    Err(match command.step {
        CardStep::Lease { signer, .. } if signer.is_none_or(|signer| signer.specimen.is_none()) => {
            refusal("the lease does not say whether its signer is a specimen; upgrade the worker")
                .because("card.signer_unstated", &[])
        }
        _ => refusal("a real cluster accepts no specimen card; produce it with a real signer")
            .because("card.specimen", &[]),
    })
}
