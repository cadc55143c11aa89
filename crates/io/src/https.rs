//! The client for outgoing HTTPS: identity providers, webhooks, S3, matchers and consoles.

use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use rustls::{ClientConfig, ConfigBuilder, RootCertStore, WantsVerifier};

/// Replaces the default resolver, which uses the runtime's blocking pool.
struct Resolver;

impl Resolve for Resolver {
    fn resolve(&self, name: Name) -> Resolving {
        let found = crate::dns::resolve(name.as_str().to_owned());
        Box::pin(async move { Ok(Box::new(found.await?) as Addrs) })
    }
}

/// Starts a client that contacts only the host it is given: it ignores proxy variables and follows
/// no redirect, either of which could send credentials or personal data elsewhere.
pub fn client(tls: ClientConfig) -> reqwest::ClientBuilder {
    reqwest::Client::builder()
        .tls_backend_preconfigured(tls)
        // Common firewall rules block requests without one.
        .user_agent(concat!("banyan/", env!("CARGO_PKG_VERSION")))
        .dns_resolver(Resolver)
        .no_proxy()
        .redirect(reqwest::redirect::Policy::none())
}

/// Starts a TLS configuration with the `ring` provider and the default protocol versions.
#[must_use]
pub fn tls() -> ConfigBuilder<ClientConfig, WantsVerifier> {
    ClientConfig::builder_with_provider(crate::tls::provider())
        .with_safe_default_protocol_versions()
        .expect("ring supports the default protocol versions")
}

/// Reads the system's trust store, skipping certificates that cannot be parsed.
#[must_use]
pub fn system_roots() -> RootCertStore {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    roots
}
