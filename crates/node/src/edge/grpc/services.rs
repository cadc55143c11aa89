//! The gRPC services, generated from the operation table. They hold no logic.

use std::sync::Arc;

use banyan_service::Service;
use banyan_service::pipeline::operation::Operation;
use banyan_wire::v1::access_log_server::AccessLog;
use banyan_wire::v1::attachments_server::Attachments;
use banyan_wire::v1::cards_server::Cards;
use banyan_wire::v1::cluster_admin_server::ClusterAdmin;
use banyan_wire::v1::cluster_backup_server::ClusterBackup;
use banyan_wire::v1::cluster_jobs_server::ClusterJobs;
use banyan_wire::v1::cluster_keys_server::ClusterKeys;
use banyan_wire::v1::cluster_overview_server::ClusterOverview;
use banyan_wire::v1::cluster_time_server::ClusterTime;
use banyan_wire::v1::cluster_upgrade_server::ClusterUpgrade;
use banyan_wire::v1::confirmations_server::Confirmations;
use banyan_wire::v1::directory_server::Directory;
use banyan_wire::v1::documents_server::Documents;
use banyan_wire::v1::drafts_server::Drafts;
use banyan_wire::v1::feed_server::Feed;
use banyan_wire::v1::registry_server::Registry;
use banyan_wire::v1::statistics_server::Statistics;
use banyan_wire::{errors, v1};
use futures::stream::{BoxStream, StreamExt as _};
use prost::Message as _;
use tonic::{Request, Response, Status, Streaming};

use super::calls::Calls;
use crate::edge::gate::context_of;

/// The gRPC adapter for registry data.
#[derive(Clone)]
pub struct RegistryService(pub(super) Arc<Service>);

impl RegistryService {
    /// Wraps the service.
    #[must_use]
    pub fn new(service: Service) -> Self {
        Self(Arc::new(service))
    }

    pub(super) fn https_port(&self) -> Option<u16> {
        let facts = &self.0.facts;
        facts
            .topology
            .node(&facts.name)
            .map(|node| node.ports().http)
    }
}

/// The gRPC adapter for cluster administration.
#[derive(Clone)]
pub struct AdminService(Arc<Service>);

impl AdminService {
    /// Wraps the service.
    #[must_use]
    pub fn new(service: Service) -> Self {
        Self(Arc::new(service))
    }
}

async fn unary<O: Operation>(
    service: &Service,
    request: Request<O>,
) -> Result<Response<O::Response>, Status> {
    let (context, _counted) = context_of(request.extensions())?;
    let result = request.into_inner().execute(service, context).await;
    result
        .map(Response::new)
        .map_err(|detail| errors::to_status(&detail))
}

fn decoded(answer: Result<Vec<u8>, Status>) -> Result<v1::CallAnswer, Status> {
    v1::CallAnswer::decode(&answer?[..]).map_err(|error| Status::internal(error.to_string()))
}

macro_rules! adapt {
    (
        routed { $($service:ident $rows:tt)+ }
        administration { $($admin:ident $admin_rows:tt)+ }
    ) => {
        $(adapt!($service for RegistryService $rows);)+
        $(adapt!($admin for AdminService $admin_rows);)+
    };
    (Registry for $adapter:ident $rows:tt) => {
        adapt! {
            Registry for $adapter $rows

            type CallsStream = BoxStream<'static, Result<v1::CallAnswer, Status>>;

            // For other servers. The node's own router sends the answers as they are.
            async fn calls(
                &self,
                request: Request<Streaming<v1::Call>>,
            ) -> Result<Response<Self::CallsStream>, Status> {
                Ok(Calls::of(Arc::clone(&self.0), request)?.map(|calls| calls.map(decoded).boxed()))
            }
        }
    };
    ($service:ident for $adapter:ident { $(
        $(#[$doc:meta])? $name:ident($request:ident) -> $response:ident
            = $method:ident in $($module:ident)::+: $($column:tt),+;
    )+ } $($streaming:tt)*) => {
        #[tonic::async_trait]
        impl $service for $adapter {
            $(async fn $method(
                &self,
                request: Request<v1::$request>,
            ) -> Result<Response<v1::$response>, Status> {
                unary(&self.0, request).await
            })+
            $($streaming)*
        }
    };
}

banyan_wire::operations!(adapt);
