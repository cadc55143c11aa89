//! The cryptography of every TLS connection.

use std::sync::Arc;

use rustls::crypto::CryptoProvider;

/// Returns the `ring` provider, which has no post-quantum key exchange.
#[must_use]
#[expect(
    deprecated,
    reason = "signatures and object storage use ring too, and aws-lc would be a second library"
)]
pub fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}
