//! An agency's account as an OpenID Connect client.

use banyan_domain::sharing::directory::{Details, EntryKind};
use banyan_domain::{Role, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::v1::ErrorDetail;

use crate::Service;
use crate::pipeline::purposes::{Grant, current};

/// An active agency account that has redirect addresses.
#[derive(Debug, Clone)]
pub struct Client {
    /// The id of its organisation.
    pub organisation: String,
    /// The name that citizens see.
    pub organisation_title: String,
    /// The purposes that it may use and that need consent.
    pub purposes: Vec<ClientPurpose>,
    /// Where it gets codes. A request must repeat one exactly.
    pub redirect_uris: Vec<String>,
    /// The public keys of its assertions, each as a JSON Web Key.
    pub keys: Vec<String>,
}

/// A purpose that a client can name as its scope.
#[derive(Debug, Clone)]
pub struct ClientPurpose {
    /// Its id.
    pub id: String,
    /// The name that citizens see.
    pub title: String,
    /// The `acr` values that it accepts.
    pub assurance: Vec<String>,
}

impl Client {
    pub(super) fn of(view: &ReadView, id: &str) -> Result<Option<Self>, ViewFault> {
        let active = |kind, id: &str| {
            Ok::<_, ViewFault>(current(view, kind, id)?.filter(|found| !found.entry.suspended))
        };
        let account = active(EntryKind::Officer, id)?
            .filter(|account| !account.terms.redirect_uris.is_empty());
        let officer = account.as_ref().and_then(|account| account.entry.officer());
        let (Some(account), Some(officer)) = (
            &account,
            officer.filter(|officer| officer.role == Role::Agency),
        ) else {
            return Ok(None);
        };
        let organisation = active(EntryKind::Organisation, officer.organisation.as_str())?;
        let Some(Details::Organisation(organisation)) =
            organisation.map(|found| found.entry.details)
        else {
            return Ok(None);
        };
        let mut purposes = Vec::new();
        for granted in &organisation.purposes {
            if active(EntryKind::Purpose, granted.as_str())?.is_some()
                && let Some(purpose) = Grant::of_account(view, id, granted.as_str())?
                && purpose.needs_consent()
            {
                purposes.push(ClientPurpose {
                    id: granted.as_str().into(),
                    title: purpose.title.as_str().into(),
                    assurance: purpose
                        .terms
                        .assurance
                        .iter()
                        .map(|acr| acr.as_str().into())
                        .collect(),
                });
            }
        }
        Ok(Some(Self {
            organisation: officer.organisation.as_str().into(),
            organisation_title: organisation.title.as_str().into(),
            purposes,
            redirect_uris: account
                .terms
                .redirect_uris
                .iter()
                .map(|uri| uri.as_str().into())
                .collect(),
            keys: account
                .terms
                .client_keys
                .iter()
                .map(|key| key.as_str().into())
                .collect(),
        }))
    }
}

impl Service {
    /// A client as this node knows it. The leader checks it again.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn client(&self, client_id: &str) -> Result<Option<Client>, ErrorDetail> {
        self.read_local(|view| Client::of(view, client_id))
    }

    /// Sets the `iss` of ID tokens. Without one, nobody signs in with Banyan.
    pub fn set_issuer(&mut self, issuer: Option<String>) {
        self.issuer = issuer.map(Into::into);
    }

    /// The `iss` of ID tokens. A test restore has none.
    #[must_use]
    pub fn issuer(&self) -> Option<&str> {
        self.issuer.as_deref().filter(|_| !self.test_copy)
    }
}
