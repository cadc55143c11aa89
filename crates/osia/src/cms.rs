//! Credential Services over the card life cycle. See `docs/integrate/osia-enrollment.md`.

pub(crate) mod biometrics;
mod credentials;
mod requests;

use banyan_wire::v1;

use crate::error::{Error, Result};
use crate::request::Request;
use crate::routes::{Route, routes};
use credentials::{find, profiles, read, revoke, set_status, suspend, unsuspend, update};
use requests::{cancel_request, create_request, read_request, update_request};

pub(crate) const ROUTES: &[Route] = routes! { "cms":
    POST "/v1/credentialRequests/{id}" "createCredentialRequest" "cms.request.write"
        OFFICES Writes create_request;
    GET "/v1/credentialRequests/{id}" "readCredentialRequest" "cms.request.read"
        OFFICES Reads read_request;
    PUT "/v1/credentialRequests/{id}" "updateCredentialRequest" "cms.request.write"
        OFFICES Writes update_request;
    POST "/v1/credentialRequests/{id}/cancel" "cancelCredentialRequest" "cms.request.write"
        OFFICES Writes cancel_request;
    POST "/v1/credentials" "findCredentials" "cms.credential.read" OFFICES Reads find;
    GET "/v1/credentials/{id}" "readCredential" "cms.credential.read" OFFICES Reads read;
    PUT "/v1/credentials/{id}" "updateCredential" "cms.credential.write" OFFICES Writes update;
    POST "/v1/credentials/{id}/suspend" "suspendCredential" "cms.credential.write"
        OFFICES Writes suspend;
    POST "/v1/credentials/{id}/unsuspend" "unsuspendCredential" "cms.credential.write"
        OFFICES Writes unsuspend;
    POST "/v1/credentials/{id}/revoke" "revokeCredential" "cms.credential.write"
        OFFICES Writes revoke;
    POST "/v1/credentials/{id}/status" "setCredentialStatus" "cms.credential.write"
        OFFICES Writes set_status;
    POST "/v1/credentialProfiles" "findCredentialProfiles" "cms.profile.read"
        OFFICES Reads profiles;
};

/// The only credential profile.
const PROFILE: &str = "id-card";

/// A card file and its holder's alias.
struct File {
    card: v1::Card,
    person_id: String,
}

impl File {
    /// The files with this PIN or this number, unless their holder has been deleted.
    async fn find(request: &Request, pin: &str, card: u64) -> Result<Vec<Self>> {
        let mut files = Vec::new();
        if pin.is_empty() && card == 0 {
            return Ok(files);
        }
        let query = v1::GetCardsRequest {
            pin: pin.into(),
            card,
            consistency: request.consistency(),
            purpose: request.purpose(),
            ..Default::default()
        };
        for card in request.call(query).await?.cards {
            files.extend(
                request
                    .alias(card.person_id)?
                    .map(|person_id| Self { card, person_id }),
            );
        }
        Ok(files)
    }

    async fn load(request: &Request, card: u64) -> Result<Self> {
        Self::find(request, "", card)
            .await?
            .pop()
            .ok_or_else(|| Error::not_found("card"))
    }

    /// Every serial that the file has used.
    fn serials(&self) -> impl Iterator<Item = u64> {
        (1..=self.card.prints).map(|print| self.card.card * 100 + u64::from(print))
    }

    fn step(&self, step: v1::CardStep) -> v1::CardCommand {
        v1::CardCommand {
            pin: self.card.pin.clone(),
            card: self.card.card,
            step: step.into(),
            ..Default::default()
        }
    }
}

async fn submit(request: &Request, name: &str, step: v1::CardCommand) -> Result<v1::CardOutcome> {
    let command = request.command(
        v1::LegalBasis::IdentityCard,
        v1::command::Kind::Card(Box::new(step)),
    )?;
    Ok(request
        .submit(name, command)
        .await?
        .card
        .unwrap_or_default())
}
