//! The gRPC edge: the registry's services behind the gate, on TLS connections with an identity.

mod calls;
mod connections;
mod pacing;
mod router;
mod services;

use std::sync::Arc;

pub use banyan_service::MESSAGE_BYTES_MAX;
use banyan_service::pipeline::admission::Gate;
use banyan_wire::v1::access_log_server::AccessLogServer;
use banyan_wire::v1::attachments_server::AttachmentsServer;
use banyan_wire::v1::cards_server::CardsServer;
use banyan_wire::v1::cluster_admin_server::ClusterAdminServer;
use banyan_wire::v1::cluster_backup_server::ClusterBackupServer;
use banyan_wire::v1::cluster_jobs_server::ClusterJobsServer;
use banyan_wire::v1::cluster_keys_server::ClusterKeysServer;
use banyan_wire::v1::cluster_overview_server::ClusterOverviewServer;
use banyan_wire::v1::cluster_time_server::ClusterTimeServer;
use banyan_wire::v1::cluster_upgrade_server::ClusterUpgradeServer;
use banyan_wire::v1::confirmations_server::ConfirmationsServer;
use banyan_wire::v1::directory_server::DirectoryServer;
use banyan_wire::v1::documents_server::DocumentsServer;
use banyan_wire::v1::drafts_server::DraftsServer;
use banyan_wire::v1::feed_server::FeedServer;
use banyan_wire::v1::registry_server::RegistryServer;
use banyan_wire::v1::statistics_server::StatisticsServer;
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
pub use services::{AdminService, RegistryService};

/// What the edge serves.
pub struct GrpcParts<H: Health> {
    /// Persons.
    pub registry: RegistryService,
    /// The cluster.
    pub admin: AdminService,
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
    let https_port = parts.registry.https_port();
    let health = MapResponseLayer::new(move |mut response: http::Response<tonic::body::Body>| {
        if let Some(port) = https_port {
            response
                .headers_mut()
                .insert("banyan-https-port", port.into());
        }
        response
    });
    let service = Arc::clone(&parts.registry.0);
    let documents = DocumentsServer::new(parts.registry.clone());
    let confirmations = ConfirmationsServer::new(parts.registry.clone());
    let overview = ClusterOverviewServer::new(parts.registry.clone());
    let attachments = AttachmentsServer::new(parts.registry.clone())
        .max_decoding_message_size(banyan_service::UPLOAD_BYTES_MAX);
    let drafts = DraftsServer::new(parts.registry.clone());
    let statistics = StatisticsServer::new(parts.registry.clone());
    let feed = FeedServer::new(parts.registry.clone());
    let access_log = AccessLogServer::new(parts.registry.clone());
    let cards = CardsServer::new(parts.registry.clone())
        .max_decoding_message_size(banyan_service::UPLOAD_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX);
    let directory = DirectoryServer::new(parts.registry.clone())
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX);
    let registry = RegistryServer::new(parts.registry)
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX);
    let time = ClusterTimeServer::new(parts.admin.clone());
    let backup = ClusterBackupServer::new(parts.admin.clone());
    let jobs = ClusterJobsServer::new(parts.admin.clone());
    let keys = ClusterKeysServer::new(parts.admin.clone());
    let upgrade = ClusterUpgradeServer::new(parts.admin.clone());
    let admin = ClusterAdminServer::new(parts.admin)
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX);
    let public = public_descriptors()?;
    let reflection = tonic_reflection::server::Builder::configure()
        .register_file_descriptor_set(public.clone())
        .build_v1()?;
    let reflection_alpha = tonic_reflection::server::Builder::configure()
        .register_file_descriptor_set(public)
        .build_v1alpha()?;
    let generated = Routes::new(registry)
        .add_service(cards)
        .add_service(access_log)
        .add_service(feed)
        .add_service(directory)
        .add_service(drafts)
        .add_service(attachments)
        .add_service(statistics)
        .add_service(confirmations)
        .add_service(documents)
        .add_service(overview)
        .add_service(admin)
        .add_service(time)
        .add_service(upgrade)
        .add_service(backup)
        .add_service(jobs)
        .add_service(keys)
        .add_service(health.named_layer(parts.health))
        .add_service(reflection)
        .add_service(reflection_alpha)
        .prepare();
    let service = Gated::new(parts.gate, tokens, router::Router { service, generated });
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
