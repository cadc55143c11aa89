//! The interface through which the node lends its key and its trusted CAs.

use std::sync::Arc;

use banyan_wire::confirmation::Signature;
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;

use crate::Service;

/// Signs as this node, and verifies what any node of the cluster signed.
pub trait NodeSigner: Send + Sync {
    /// Returns `None` if the key is unusable or its certificate is not valid at `now_ms`.
    fn sign(&self, message: &[u8], now_ms: i64) -> Option<Signature>;

    /// Whether the signature is from a certificate that was valid at `signed_ms` and is not revoked.
    fn verify(&self, message: &[u8], signature: &Signature, signed_ms: i64) -> bool;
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
