//! What the centre does to admit the bank. Whatever exists is kept, so it is safe to repeat.

use banyan_client::{CallError, new_key};
use banyan_operator::cluster::LocalCluster;
use banyan_pki::identities::{Principal, PrincipalRole};
use banyan_pki::{Directory, PkiError, VALID_DAYS};
use banyan_wire::v1::{self, DirectoryEntry, DirectoryKind, command::Kind};

use super::{BANK, PURPOSE};
use crate::sharing::directory::{fetch, latest, purpose::Example};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::paper::RESOLUTION;
use crate::shell::session::Session;

pub(super) fn issue_certificate(cluster: &LocalCluster) -> Result<(), Failure> {
    let principal = Principal {
        name: BANK.into(),
        home: cluster.centre_site(),
        role: PrincipalRole::Agency,
    };
    let pki = Directory::open(&cluster.layout().pki(), false)?;
    match pki.issue(&principal, cluster.topology(), VALID_DAYS) {
        Ok(_) | Err(PkiError::NameTaken { .. }) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// Adds the purpose, the organisation and its account to the directory.
pub(super) async fn register(centre: &Session, redirect_uri: &str) -> Result<(), Failure> {
    change(centre, DirectoryKind::Purpose, PURPOSE, |entry| {
        if entry.purpose.is_none() {
            entry.purpose = Some(Example::BankAccount.purpose());
            entry.terms.get_or_insert_default().assurance = vec!["certificate".into()];
        }
    })
    .await?;
    change(centre, DirectoryKind::Organisation, BANK, |entry| {
        entry.organisation.get_or_insert_with(|| v1::Organisation {
            title: "Example Bank".into(),
            purposes: vec![PURPOSE.into()],
        });
    })
    .await?;
    change(centre, DirectoryKind::Officer, BANK, |entry| {
        entry.officer.get_or_insert_with(|| v1::Officer {
            organisation: BANK.into(),
            role: "agency".into(),
            ..Default::default()
        });
        entry.terms.get_or_insert_default().redirect_uris = vec![redirect_uri.into()];
    })
    .await
}

/// Edits the current entry or an empty one, and submits it if it differs.
async fn change(
    centre: &Session,
    kind: DirectoryKind,
    id: &str,
    edit: impl FnOnce(&mut DirectoryEntry),
) -> Result<(), Failure> {
    let current = match Box::pin(fetch(centre, kind, Some(id.into()), latest())).await {
        Ok(mut history) => history.entries.swap_remove(0),
        Err(failure) if failure.exit == Exit::NotFound => v1::DirectoryVersion::default(),
        Err(failure) => return Err(failure),
    };
    let mut entry = current.entry.clone().unwrap_or_default();
    edit(&mut entry);
    entry.id = id.into();
    if current.entry.as_ref() == Some(&entry) {
        return Ok(());
    }
    let (legal_basis, document) = RESOLUTION;
    let command = v1::Command {
        office: "C06".into(),
        legal_basis: legal_basis.into(),
        document: Some(v1::SourceDocument {
            kind: document.into(),
            number: "EXAMPLE".into(),
            issued: None,
        }),
        kind: Some(Kind::ChangeDirectory(Box::new(v1::ChangeDirectory {
            entry: Some(entry),
            expected_version: current.version,
            reason: "banyan example-bank".into(),
        }))),
    };
    let submitted = Box::pin(centre.client.submit(new_key(), command)).await?;
    match submitted.outcome.result {
        Some(v1::outcome::Result::Rejected(rejected)) => Err(Failure::rejected(&rejected)),
        _ => Ok(()),
    }
}

/// Fails at the terminal if the citizen could not consent in the browser.
pub(super) async fn check_citizen(citizen: &Session) -> Result<(), Failure> {
    let request = v1::GiveConsentRequest {
        organisation: BANK.into(),
        purpose: PURPOSE.into(),
        dry_run: true,
        ..Default::default()
    };
    match citizen.client.give_consent(None, request).await {
        Ok(_) => Ok(()),
        Err(error @ CallError::Refused { .. }) => Err(Failure::from(error)
            .with_advice("The citizen must be a living adult with a PIN. Import a population, or choose another --citizen.")),
        Err(error) => Err(error.into()),
    }
}
