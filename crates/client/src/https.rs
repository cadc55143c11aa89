//! What an HTTP client needs to reach a node's HTTPS port with a context.

use std::io;

use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ClientConfig, RootCertStore};
use tonic::Status;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_client::HealthClient;

use crate::client::read_error;
use crate::link::timed;
use crate::{CallError, Client, Context};

impl Client {
    /// Asks a node for the origin of its HTTP API and console, `https://host:port`.
    ///
    /// # Errors
    /// The node is unreachable, is not ready, or runs a release without a console.
    pub async fn https_origin(&self, endpoint: &str) -> Result<String, CallError> {
        let url = self.target(endpoint)?.url;
        let mut journey = self.read_journey(Some(endpoint))?;
        let port = journey
            .run(|link, time| async move {
                let request = timed(HealthCheckRequest::default(), time);
                let response = HealthClient::new(link.channel()).check(request).await?;
                if response.get_ref().status() != ServingStatus::Serving {
                    return Err(Status::unavailable("the node is not ready"));
                }
                let port = response.metadata().get("banyan-https-port");
                port.and_then(|port| port.to_str().ok()?.parse::<u16>().ok())
                    .ok_or_else(|| Status::unavailable("the node's release has no console"))
            })
            .await;
        let port = port.map_err(|end| read_error(end, journey.stats()))?;
        Ok(format!(
            "{}{port}",
            url.trim_end_matches(|it: char| it.is_ascii_digit())
        ))
    }
}

impl Context {
    /// TLS settings that trust the cluster's server CA. With `identify`, they also present the
    /// context's certificate, if it has one.
    ///
    /// # Errors
    /// The certificate or its key is unusable.
    pub fn tls_config(&self, identify: bool) -> io::Result<ClientConfig> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(
            CertificateDer::pem_slice_iter(self.authority_pem()).map_while(Result::ok),
        );
        let builder = ClientConfig::builder_with_provider(banyan_io::tls::provider())
            .with_safe_default_protocol_versions()
            .map_err(io::Error::other)?
            .with_root_certificates(roots);
        if !identify || self.token().is_some() {
            return Ok(builder.with_no_client_auth());
        }
        let chain = CertificateDer::pem_slice_iter(self.certificate_pem()).map_while(Result::ok);
        let key = PrivateKeyDer::from_pem_slice(self.key_pem()).map_err(io::Error::other)?;
        builder
            .with_client_auth_cert(chain.collect(), key)
            .map_err(io::Error::other)
    }
}
