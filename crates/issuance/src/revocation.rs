//! Whether the registry has revoked a signer.

use banyan_card::Signer;
use banyan_client::{CallError, Client};
use banyan_wire::v1;

use crate::job::PURPOSE;
use crate::requests;

/// What the registry says of a signer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Standing {
    /// Neither its certificate nor its key is revoked.
    Clear,
    /// Its certificate or its key is revoked.
    Revoked,
    /// A node of release 0.4.0 has answered, which does not list revocations.
    Unknown,
}

impl Standing {
    pub(crate) fn of(signer: &Signer, page: &v1::ListCardsResponse) -> Self {
        let own = [signer.id(), signer.key_id()];
        match &page.revoked_signers {
            Some(revoked) if revoked.ids.iter().any(|id| own.contains(id)) => Self::Revoked,
            None if page.records_signers => Self::Unknown,
            _ => Self::Clear,
        }
    }
}

/// Asks about a signer's certificate and key.
///
/// # Errors
/// The call to the registry failed.
pub async fn signer_standing(client: &Client, signer: &Signer) -> Result<Standing, CallError> {
    let request = v1::ListCardsRequest {
        signer: signer.id(),
        limit: 1,
        consistency: requests::linearizable(),
        purpose: PURPOSE.to_owned(),
        ..Default::default()
    };
    let page = Box::pin(client.list_cards(None, request)).await?.answer;
    // This is all that a node of release 0.4.0 can tell.
    if page.cards.iter().any(|card| card.signer_revoked) {
        return Ok(Standing::Revoked);
    }
    Ok(Standing::of(signer, &page))
}
