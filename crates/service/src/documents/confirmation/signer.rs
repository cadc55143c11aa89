//! The interface through which the node lends its key and its trusted CAs.

use std::sync::Arc;

use banyan_domain::NodeId;
use banyan_wire::confirmation::Signature;
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;

use crate::Service;

/// Signs as this node, and verifies what any node of the cluster signed.
pub trait NodeSigner: Send + Sync {
    /// Returns `None` if the key is unusable or its certificate is not valid at `now_ms`.
    fn sign(&self, message: &[u8], now_ms: i64) -> Option<Signature>;

    /// The node whose certificate, valid at `signed_ms`, made the signature.
    fn identify(&self, message: &[u8], signature: &Signature, signed_ms: i64) -> Option<SignedBy>;

    /// Whether the signature is from a certificate that was valid at `signed_ms` and is not revoked.
    fn verify(&self, message: &[u8], signature: &Signature, signed_ms: i64) -> bool {
        self.identify(message, signature, signed_ms)
            .is_some_and(|it| !it.is_revoked)
    }

    /// A secret that is derived from the key.
    fn secret_for(&self, purpose: &str) -> Option<Vec<u8>>;
}

/// The node that made a signature.
pub struct SignedBy {
    /// Its id.
    pub node: NodeId,
    /// Whether its certificate has been revoked since.
    pub is_revoked: bool,
}

impl Service {
    /// Sets the signer. Without one, the node refuses to issue or verify confirmations.
    #[must_use]
    pub fn with_signer(mut self, signer: Arc<impl NodeSigner + 'static>) -> Self {
        self.signer = Some(signer);
        self
    }
}

pub(super) fn unusable() -> ErrorDetail {
    ErrorDetail::new(
        Code::NodeFault,
        "this node has no valid certificate for confirmations",
    )
}
