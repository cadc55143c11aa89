//! Revoked certificates and document keys: a replicated set that only grows.
//!
//! Operators and the voters' files add to the set, which is one of the cluster's facts. Each node
//! enforces what it knows of the set, and its own files in addition.

pub(crate) mod calls;
pub(crate) mod files;
pub(crate) mod following;

use std::sync::atomic::AtomicUsize;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use banyan_io::revocation::{CertificateId, CertificateIds};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::ClusterFacts;
use banyan_wire::revocations::SET_MAX;
use banyan_wire::v1::{ErrorDetail, Revocations, RevokedCertificate, RevokedDocumentKey};

use crate::Service;

/// The certificates in one reply to a peer. They take about 3 s at 128 kbit/s.
const PEER_PAGE: usize = 500;

/// The certificates of a node, which its transport owns.
pub trait NodeCertificates: Send + Sync {
    /// Refuses these certificates from now on, and closes their connections.
    ///
    /// # Errors
    /// The TLS configuration could not be replaced.
    fn refuse(&self, revoked: CertificateIds) -> Result<(), String>;

    /// The certificates that the loaded `crl.pem` revokes for good.
    fn listed(&self) -> CertificateIds;

    /// The node's peer certificate.
    fn own(&self) -> Option<CertificateId>;
}

/// What this node enforces of the replicated set.
#[derive(Default)]
pub(crate) struct Enforced {
    certificates: Option<Arc<dyn NodeCertificates>>,
    known: Mutex<Arc<Revocations>>,
    /// The facts that were last looked at.
    seen: Mutex<Arc<ClusterFacts>>,
    /// How many certificates of the set this process has fetched from voters.
    fetched: AtomicUsize,
    /// How many of the known entries are in the data directory.
    saved: AtomicUsize,
    /// Held while `known` is being replaced.
    turn: Mutex<()>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Enforced {
    fn known(&self) -> Arc<Revocations> {
        Arc::clone(&lock(&self.known))
    }

    pub(crate) fn document_keys(&self) -> Vec<RevokedDocumentKey> {
        self.known().document_keys.clone()
    }

    /// Enforces further entries of the set.
    fn learn(&self, more: &Revocations) -> Result<(), String> {
        let _turn = lock(&self.turn);
        let mut known = self.known();
        let new = more.without(&known);
        if new.is_empty() {
            return Ok(());
        }
        Arc::make_mut(&mut known).add(&new);
        if let Some(certificates) = &self.certificates {
            certificates.refuse(Arc::new(known.certificates.iter().map(id_of).collect()))?;
        }
        *lock(&self.known) = known;
        let (certificates, document_keys) = (new.certificates.len(), new.document_keys.len());
        tracing::info!(certificates, document_keys, "enforcing further revocations");
        Ok(())
    }
}

fn id_of(certificate: &RevokedCertificate) -> CertificateId {
    let RevokedCertificate { issuer, serial } = certificate.clone();
    CertificateId { serial, issuer }
}

fn includes(revocations: &Revocations, id: Option<CertificateId>) -> bool {
    id.is_some_and(|id| revocations.certificates.iter().any(|it| id_of(it) == id))
}

impl Service {
    /// Sets the certificates that revocations apply to.
    #[must_use]
    pub fn with_certificates(mut self, certificates: Arc<impl NodeCertificates + 'static>) -> Self {
        self.revocations = Arc::new(Enforced {
            certificates: Some(certificates),
            ..Enforced::default()
        });
        self
    }

    /// The reply to a peer that has the first `from` certificates of the set.
    pub(crate) fn revocations_from(&self, from: u64) -> Option<Revocations> {
        let facts = self.consensus.facts();
        let recorded = facts.revoked.as_ref()?;
        let rest = recorded.certificates.iter().skip(from as usize);
        Some(Revocations {
            certificates: rest.take(PEER_PAGE).cloned().collect(),
            document_keys: recorded.document_keys.clone(),
        })
    }

    /// The entries that the set lacks, as far as this node has applied the log.
    fn unrecorded_revocations(&self, wanted: &Revocations) -> Result<Revocations, ErrorDetail> {
        let (facts, none) = (self.consensus.facts(), Revocations::default());
        let recorded = facts.revoked.as_ref().unwrap_or(&none);
        let new = wanted.without(recorded);
        if !new.is_empty() && recorded.len() + new.len() > SET_MAX {
            let text = format!(
                "the cluster records at most {SET_MAX} revocations; copy crl.pem to every node instead"
            );
            return Err(ErrorDetail::new(Code::InvalidFields, text));
        }
        Ok(new)
    }
}

fn update_of(revoked: Revocations) -> ClusterFacts {
    ClusterFacts {
        revoked: Some(revoked),
        ..ClusterFacts::default()
    }
}
