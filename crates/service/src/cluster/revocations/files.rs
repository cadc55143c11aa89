//! Adds what a voter's `crl.pem` and `document-keys.json` revoke to the replicated set.
//!
//! A learner's files apply only there, so that a province cannot revoke others.

use std::sync::Arc;
use std::time::Duration;

use banyan_domain::View;
use banyan_domain::engine::Feature;
use banyan_io::revocation::{CertificateId, CertificateIds};
use banyan_wire::v1::{Revocations, RevokedCertificate, RevokedDocumentKey};

use super::update_of;
use crate::Service;
use crate::cluster::jobs::{Job, Outcome, Placement};

const PERIOD: Duration = Duration::from_secs(1);
const RECORD_TIMEOUT: Duration = Duration::from_secs(10);

pub(crate) fn job() -> Job {
    Job::new(
        "revocation-files",
        Placement::Voters,
        PERIOD,
        CertificateIds::default,
        |recorded, run| Box::pin(record(run.service, recorded)),
    )
}

/// `recorded` is the last list that the set was found to have in full.
async fn record(service: &Service, recorded: &mut CertificateIds) -> Result<Outcome, String> {
    let features = service
        .read_local(View::features)
        .map_err(|it| it.message)?;
    if !Feature::Revocations.is_on(features) || !service.is_fresh() {
        return Ok(Outcome::Idle);
    }
    let certificates = service.revocations.certificates.as_ref();
    let listed = certificates.map(|it| it.listed()).unwrap_or_default();
    let mut wanted = Revocations::default();
    if !Arc::ptr_eq(&listed, recorded) {
        for CertificateId { serial, issuer } in listed.iter().cloned() {
            wanted
                .certificates
                .push(RevokedCertificate { issuer, serial });
        }
    }
    // The probe of the document key reports unreadable files. They must not delay `crl.pem`, so
    // the wait for a directory that hangs is short.
    if let Ok(Ok(set)) = tokio::time::timeout(PERIOD, service.document_key_set()).await {
        for (id, seconds) in set.revocations() {
            wanted.document_keys.push(RevokedDocumentKey {
                id: id.to_owned(),
                revoked_ms: seconds.saturating_mul(1_000),
            });
        }
    }
    let new = service
        .unrecorded_revocations(&wanted)
        .map_err(|it| it.message)?;
    for page in new.pages() {
        service
            .consensus
            .record_facts(update_of(page), RECORD_TIMEOUT)
            .await?;
    }
    *recorded = listed;
    Ok(Outcome::Done)
}
