//! The gRPC edge: the registry's services behind the gate, on TLS connections with an identity.

mod calls;
mod connections;
mod pacing;
mod router;
mod unary;

use std::sync::{Arc, LazyLock};

pub use banyan_service::MESSAGE_BYTES_MAX;
use banyan_service::Service;
use banyan_service::pipeline::admission::Gate;
use prost::Message as _;
use prost_types::FileDescriptorSet;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;
use tonic::service::{LayerExt as _, Routes};
use tonic_health::pb::health_server::{Health, HealthServer};
use tonic_reflection::server::Builder;
use tower::util::MapResponseLayer;

use super::acceptor::Connection;
use super::callers::Tokens;
use super::gate::Shared;

/// What the edge serves.
pub struct GrpcParts<H: Health> {
    /// The registry and its cluster.
    pub service: Service,
    /// Health, as gRPC clients and load balancers ask for it.
    pub health: HealthServer<H>,
    /// What stands before all of them.
    pub gate: Arc<Gate>,
}

/// Serves connections until `stop`, then lets running requests end.
pub(crate) async fn serve<H: Health>(
    parts: GrpcParts<H>,
    tokens: Option<Arc<Tokens>>,
    connections: mpsc::Receiver<Connection>,
    stop: CancellationToken,
) {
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
    let health = Routes::new(health.named_layer(parts.health)).prepare();
    let service = Arc::new(parts.service);
    let shared = Shared {
        gate: parts.gate,
        tokens,
        handler: Arc::new(router::Router { service, health }),
    };
    connections::serve(shared, connections, stop).await;
}

/// Both versions of reflection. Built at the first call, because building them slows the start.
fn reflection() -> Routes {
    const VALID: &str = "the embedded descriptors are valid";
    static ROUTES: LazyLock<Routes> = LazyLock::new(|| {
        let public = public_descriptors().expect(VALID);
        let builder = || Builder::configure().register_file_descriptor_set(public.clone());
        Routes::new(builder().build_v1().expect(VALID))
            .add_service(builder().build_v1alpha().expect(VALID))
            .prepare()
    });
    ROUTES.clone()
}

/// The descriptors that operators may see: those of the public packages, and of health. Peers' messages stay out.
fn public_descriptors() -> Result<FileDescriptorSet, prost::DecodeError> {
    let mut set = FileDescriptorSet::decode(banyan_wire::FILE_DESCRIPTOR_SET)?;
    set.file.retain(|file| file.package() == "banyan.v1");
    let health = FileDescriptorSet::decode(tonic_health::pb::FILE_DESCRIPTOR_SET)?;
    set.file.extend(health.file);
    Ok(set)
}
