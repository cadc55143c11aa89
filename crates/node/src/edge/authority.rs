//! Turns a client's certificate chain into an authenticated caller.
//!
//! The certificate must carry exactly one `banyan://` URI, name this cluster, and be of a kind that
//! its CA may issue: the client CA cannot make an operator, nor the reverse.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use banyan_consensus::network::Reloadable;
use banyan_domain::{Actor, NodeId, Role};
pub use banyan_service::Authenticated;
use banyan_wire::identity::{Authority, Identity};
use banyan_wire::v1::ErrorDetail;
use bytes::Bytes;
use rustls_pki_types::{CertificateDer, UnixTime};
use x509_parser::prelude::{FromDer as _, GeneralName, X509Certificate};

use super::gate::identity_detail;
use super::issuers::Issuers;

/// Why a certificate that TLS accepted is not accepted here. Holds nothing of the certificate but its kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum IdentityFault {
    /// No certificate was shown.
    #[error("no client certificate was shown")]
    Missing,
    /// The certificate could not be parsed.
    #[error("the certificate cannot be parsed")]
    Malformed,
    /// The chain leads to neither CA.
    #[error("the certificate was not issued by the client CA or the operator CA")]
    UnknownAuthority,
    /// There is no `banyan://` URI, or more than one, or one that does not parse.
    #[error("the certificate does not carry exactly one well-formed banyan:// identity")]
    NoIdentity,
    /// The identity names another cluster.
    #[error("the identity belongs to another cluster")]
    OtherCluster,
    /// A forwarded certificate is not valid now, or not for clients.
    #[error("the certificate is not valid now, or not for clients")]
    NotValid,
    /// The authority that signed it may not issue this kind of identity.
    #[error("the authority that signed the certificate may not issue this kind of identity")]
    WrongAuthority,
    /// The certificate or an intermediate CA is on a revocation list.
    #[error("the certificate has been revoked")]
    Revoked,
}

impl IdentityFault {
    /// A word for metrics.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Missing => "no_certificate",
            Self::Malformed => "malformed",
            Self::UnknownAuthority => "unknown_authority",
            Self::NoIdentity => "no_identity",
            Self::OtherCluster => "other_cluster",
            Self::NotValid => "not_valid",
            Self::WrongAuthority => "wrong_authority",
            Self::Revoked => "revoked",
        }
    }
}

/// The roots of the client edge, the cluster that identities must name, and the node that admits them.
#[derive(Debug)]
pub struct Authorities {
    cluster: String,
    node: NodeId,
    pub(crate) issuers: Reloadable<Issuers>,
    /// For forwarded tokens. Set when the node starts.
    pub(crate) providers: OnceLock<banyan_oidc::Providers>,
}

impl Authorities {
    pub(super) fn new(cluster: String, node: NodeId, issuers: Arc<Issuers>) -> Arc<Self> {
        Arc::new(Self {
            cluster,
            node,
            issuers: issuers.into(),
            providers: OnceLock::new(),
        })
    }

    /// Resolves when a reload revokes this caller's certificate or removes its CA.
    pub(super) fn revoked(&self, caller: &Authenticated) -> impl Future<Output = ()> + use<> {
        let (chain, connected) = (caller.certificate.clone(), UnixTime::now());
        let authority = match caller.actor.role {
            Role::Operator => Authority::Operators,
            _ => Authority::Clients,
        };
        self.issuers
            .clone()
            .until(move |issuers| issuers.verify(&chain, connected) != Ok(authority))
    }

    /// The identity behind the leaf certificate of a connection. Costs one or two signature checks: once for a connection.
    ///
    /// # Errors
    /// [`IdentityFault`]; the connection then may ask for nothing that needs an identity.
    pub fn authenticate(
        &self,
        chain: Option<&[CertificateDer<'_>]>,
    ) -> Result<Authenticated, IdentityFault> {
        let chain = chain.unwrap_or_default().iter().flat_map(|der| der.iter());
        self.identify(chain.copied().collect(), self.node, UnixTime::now())
    }

    /// The identity behind a certificate that another node says that its caller has shown. That node's TLS has seen the proof that the caller
    /// holds the key; everything else is checked here once more. `now` is in seconds since 1970-01-01 UTC.
    ///
    /// # Errors
    /// As [`Authorities::authenticate`], and [`IdentityFault::NotValid`].
    pub fn authenticate_forwarded(
        &self,
        certificate: &Bytes,
        admitted_by: NodeId,
        now: i64,
    ) -> Result<Authenticated, IdentityFault> {
        let now = UnixTime::since_unix_epoch(Duration::from_secs(now.try_into().unwrap_or(0)));
        self.identify(certificate.clone(), admitted_by, now)
    }

    /// [`Self::authenticate_forwarded`] for the certificate that was shown when a command was queued.
    pub(crate) fn check_of_queued(
        self: &Arc<Self>,
    ) -> impl Fn(&Bytes, i64) -> Result<Actor, ErrorDetail> + use<> {
        let this = Arc::clone(self);
        move |chain, shown| {
            let caller = this.authenticate_forwarded(chain, this.node, shown);
            caller.map(|it| it.actor).map_err(identity_detail)
        }
    }

    /// `chain` is concatenated DER, leaf first.
    fn identify(
        &self,
        chain: Bytes,
        admitted_by: NodeId,
        now: UnixTime,
    ) -> Result<Authenticated, IdentityFault> {
        let authority = self.issuers.current().verify(&chain, now)?;
        let (_, certificate) =
            X509Certificate::from_der(&chain).map_err(|_| IdentityFault::Malformed)?;
        let identity = banyan_identity(&certificate)?;
        if identity.cluster.as_str() != self.cluster {
            return Err(IdentityFault::OtherCluster);
        }
        if identity.authority() != authority {
            return Err(IdentityFault::WrongAuthority);
        }
        // A peer's authority is not among the roots, so that every identity here has a principal.
        let (principal, role) = identity
            .principal_and_role()
            .ok_or(IdentityFault::WrongAuthority)?;
        let actor = Actor {
            principal: principal.clone(),
            role,
            admitted_by,
            authentication: None,
        };
        let not_after = certificate.validity().not_after.timestamp();
        Ok(Authenticated {
            actor,
            not_after,
            certificate: chain,
        })
    }
}

/// The one `banyan://` URI among the subject's alternative names.
fn banyan_identity(certificate: &X509Certificate<'_>) -> Result<Identity, IdentityFault> {
    let names = certificate
        .subject_alternative_name()
        .map_err(|_| IdentityFault::Malformed)?
        .ok_or(IdentityFault::NoIdentity)?;
    let uris = names
        .value
        .general_names
        .iter()
        .filter_map(|name| match name {
            GeneralName::URI(uri) => Some(*uri),
            _ => None,
        });
    Identity::of_uris(uris).map_err(|_| IdentityFault::NoIdentity)
}
