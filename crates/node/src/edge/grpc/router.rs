//! Routes requests to the table's operations, the stream of calls, health or reflection.

use std::sync::Arc;

use banyan_service::{MESSAGE_BYTES_MAX, Service};
use banyan_wire::coalesce::Coalesced;
use banyan_wire::v1::ErrorDetail;
use futures::future::{BoxFuture, ready};
use tonic::service::Routes;

use super::calls::Calls;
use super::unary::ROUTES;
use crate::edge::gate::{Entered, Handler, Reply, error_of};
use crate::edge::messages;

pub(super) struct Router {
    pub(super) service: Arc<Service>,
    pub(super) health: Routes,
}

impl Handler for Router {
    fn serve(&self, call: Entered) -> BoxFuture<'_, Result<Reply, ErrorDetail>> {
        let path = call.row.path;
        if let Some(route) = ROUTES.iter().find(|route| route.path == path) {
            return Box::pin(route.serve(&self.service, call));
        }
        if path == "/banyan.v1.Registry/Calls" {
            let reply = Calls::of(Arc::clone(&self.service), call).map(|calls| {
                Reply::Calls(messages::response(Coalesced::new(calls), MESSAGE_BYTES_MAX))
            });
            return Box::pin(ready(reply));
        }
        let mut routes = if path.starts_with("/grpc.reflection.") {
            super::reflection()
        } else {
            self.health.clone()
        };
        // The routes are always ready.
        let responding = tower::Service::call(&mut routes, call.request);
        Box::pin(async move {
            let Ok(response) = responding.await;
            match error_of(&response) {
                Some(detail) => Err(detail),
                None => Ok(Reply::Library(response)),
            }
        })
    }
}
