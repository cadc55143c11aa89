//! Whether the registry has revoked a signer.
//!
//! No read returns the revoked signers. They show in a signer's cards, and in the refusal of a
//! lease, which a dry run obtains without using a serial.

use banyan_card::Signer;
use banyan_client::{CallError, Client, SubmitOptions, new_key};
use banyan_wire::v1::{self, CardState, CardStep};

use crate::job::PURPOSE;
use crate::requests::{self, CARD_FILE};

/// Approved files to try, because a hold or a finding may stop some.
const TRIALS_MAX: u32 = 10;

/// What the registry says of a signer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Standing {
    /// Neither its certificate nor its key is revoked.
    Clear,
    /// Its certificate or its key is revoked.
    Revoked,
    /// No file can be leased now, so the registry cannot say.
    Unknown,
}

/// Asks about a signer's certificate and key, and changes nothing.
///
/// # Errors
/// A call to the registry failed.
pub async fn signer_standing(
    client: &Client,
    signer: &Signer,
    office: &str,
) -> Result<Standing, CallError> {
    let list = |signer, states, limit| {
        let request = v1::ListCardsRequest {
            signer,
            states,
            limit,
            consistency: requests::linearizable(),
            purpose: PURPOSE.to_owned(),
            ..Default::default()
        };
        Box::pin(client.list_cards(None, request))
    };
    let signed = list(signer.id(), Vec::new(), 1).await?.answer;
    if !signed.records_signers {
        return Ok(Standing::Clear);
    }
    if signed.cards.iter().any(|card| card.signer_revoked) {
        return Ok(Standing::Revoked);
    }
    let approved = vec![CardState::Approved.into()];
    let page = list(String::new(), approved, TRIALS_MAX).await?.answer;
    let lease = |card: &v1::Card| v1::CardCommand {
        card: card.card,
        lease_seconds: 1,
        specimen: page.records_specimens.then(|| signer.is_specimen()),
        ..requests::step(&card.pin, CardStep::Lease)
    };
    let leases = Vec::from_iter(page.cards.iter().map(lease));
    match try_leases(client, office, &leases, &signer.id()).await? {
        Standing::Clear => try_leases(client, office, &leases, &signer.key_id()).await,
        standing => Ok(standing),
    }
}

/// Makes dry runs of `leases` under the id of a certificate or key, until one gives the answer.
pub(crate) async fn try_leases(
    client: &Client,
    office: &str,
    leases: &[v1::CardCommand],
    id: &str,
) -> Result<Standing, CallError> {
    let options = SubmitOptions {
        dry_run: true,
        ..Default::default()
    };
    for lease in leases {
        let lease = v1::CardCommand {
            signer: id.to_owned(),
            ..lease.clone()
        };
        let command = requests::command(office, CARD_FILE, lease);
        let tried = Box::pin(client.submit_with(new_key(), command, &options)).await?;
        match requests::accepted(tried.outcome) {
            Ok(_) => return Ok(Standing::Clear),
            Err(rejected) if is_signer_revoked(&rejected) => return Ok(Standing::Revoked),
            // This file cannot be leased to any signer.
            Err(_) => {}
        }
    }
    Ok(Standing::Unknown)
}

pub(crate) fn is_signer_revoked(rejected: &v1::Rejected) -> bool {
    let mut causes = rejected.causes.iter();
    causes.any(|it| it.reason == "card.signer_revoked")
}
