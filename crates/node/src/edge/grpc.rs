//! The gRPC edge: the registry's services behind the gate, on TLS connections with an identity.

mod calls;
mod connections;
mod pacing;
mod router;
mod unary;

use std::sync::Arc;

pub use banyan_service::MESSAGE_BYTES_MAX;
use banyan_service::Service;
use banyan_service::pipeline::admission::Gate;
use prost::Message as _;
use prost_types::FileDescriptorSet;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;
use tonic::service::{LayerExt as _, Routes};
use tonic_health::pb::health_server::{Health, HealthServer};
use tower::util::MapResponseLayer;

use super::acceptor::Connection;
use super::callers::Tokens;
use super::gate::Gated;

/// What the edge serves.
pub struct GrpcParts<H: Health> {
    /// The registry and its cluster.
    pub service: Service,
    /// Health, as gRPC clients and load balancers ask for it.
    pub health: HealthServer<H>,
    /// What stands before all of them.
    pub gate: Arc<Gate>,
}

/// Why the gRPC edge could not be set up or ended by itself.
#[derive(Debug, thiserror::Error)]
pub enum GrpcError {
    /// The descriptors for reflection are not usable: a fault of the build.
    #[error("cannot set up gRPC reflection")]
    Reflection(#[from] tonic_reflection::server::Error),
    /// The embedded descriptors do not decode: a fault of the build.
    #[error("cannot decode the descriptors of the services")]
    Descriptors(#[from] prost::DecodeError),
    /// The server ended by itself.
    #[error("the gRPC server ended")]
    Server(#[from] tonic::transport::Error),
}

/// Serves connections until `stop`, then lets running requests end.
///
/// # Errors
/// [`GrpcError`] when the services cannot be set up.
pub async fn serve<H: Health>(
    parts: GrpcParts<H>,
    connections: mpsc::Receiver<Connection>,
    stop: CancellationToken,
) -> Result<(), GrpcError> {
    serve_with(parts, None, connections, stop).await
}

/// [`serve`], also for callers with tokens.
pub(crate) async fn serve_with<H: Health>(
    parts: GrpcParts<H>,
    tokens: Option<Arc<Tokens>>,
    connections: mpsc::Receiver<Connection>,
    stop: CancellationToken,
) -> Result<(), GrpcError> {
    // Contexts list only gRPC endpoints, so health checks tell clients where the console is.
    let facts = &parts.service.facts;
    let node = facts.topology.node(&facts.name);
    let https_port = node.map(|node| node.ports().http);
    let health = MapResponseLayer::new(move |mut response: http::Response<tonic::body::Body>| {
        if let Some(port) = https_port {
            response
                .headers_mut()
                .insert("banyan-https-port", port.into());
        }
        response
    });
    let public = public_descriptors()?;
    let reflection = tonic_reflection::server::Builder::configure()
        .register_file_descriptor_set(public.clone())
        .build_v1()?;
    let reflection_alpha = tonic_reflection::server::Builder::configure()
        .register_file_descriptor_set(public)
        .build_v1alpha()?;
    let standard = Routes::new(health.named_layer(parts.health))
        .add_service(reflection)
        .add_service(reflection_alpha)
        .prepare();
    let service = Arc::new(parts.service);
    let service = Gated::new(parts.gate, tokens, router::Router { service, standard });
    connections::serve(service, connections, stop).await;
    Ok(())
}

/// The descriptors that operators may see: those of the public packages, and of health. Peers' messages stay out.
fn public_descriptors() -> Result<FileDescriptorSet, prost::DecodeError> {
    let mut set = FileDescriptorSet::decode(banyan_wire::FILE_DESCRIPTOR_SET)?;
    set.file.retain(|file| file.package() == "banyan.v1");
    let health = FileDescriptorSet::decode(tonic_health::pb::FILE_DESCRIPTOR_SET)?;
    set.file.extend(health.file);
    Ok(set)
}
