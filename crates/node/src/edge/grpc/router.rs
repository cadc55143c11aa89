//! Routes requests to the table's operations, the stream of calls, health or reflection.

use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};

use banyan_service::{MESSAGE_BYTES_MAX, Service, UPLOAD_BYTES_MAX};
use banyan_wire::coalesce::Coalesced;
use banyan_wire::codec::{MessageCodec, Outgoing};
use banyan_wire::compiled::Reader;
use banyan_wire::{bounded, errors, v1};
use bytes::Bytes;
use futures::future::{BoxFuture, Ready, ready};
use tonic::body::Body;
use tonic::codec::BufferSettings;
use tonic::server::{Grpc, StreamingService, UnaryService};
use tonic::service::Routes;
use tonic::{Request, Response, Status, Streaming};

use super::calls::Calls;
use super::unary::{ROUTES, Reply, Unary};
use crate::edge::gate::context_of;

/// A buffer starts with room for a usual record, and is sent once it has the larger size.
const BUFFER_BYTES: usize = 2 << 10;
const FRAME_BYTES: usize = 32 << 10;

#[derive(Clone)]
pub(super) struct Router {
    pub(super) service: Arc<Service>,
    pub(super) health: Routes,
}

impl tower::Service<http::Request<Body>> for Router {
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Self::Response, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        let handler = Handler(Arc::clone(&self.service));
        let path = request.uri().path();
        if let Some(route) = ROUTES.iter().find(|route| route.path == path) {
            let mut server = server::<Reply, Unary>(route.service, route.decode);
            Box::pin(async move { Ok(server.unary(handler, request).await) })
        } else if path == "/banyan.v1.Registry/Calls" {
            let mut server = server::<Vec<u8>, v1::Call>("Registry", |bytes| {
                bounded::decode(Reader::copying(&bytes))
            });
            Box::pin(async move { Ok(server.streaming(handler, request).await) })
        } else if path.starts_with("/grpc.reflection.") {
            Box::pin(tower::Service::call(&mut super::reflection(), request))
        } else {
            Box::pin(tower::Service::call(&mut self.health, request))
        }
    }
}

struct Handler(Arc<Service>);

impl UnaryService<Unary> for Handler {
    type Response = Reply;
    type Future = BoxFuture<'static, Result<Response<Reply>, Status>>;

    fn call(&mut self, request: Request<Unary>) -> Self::Future {
        let (service, context) = (Arc::clone(&self.0), context_of(request.extensions()));
        let request = request.into_inner();
        Box::pin(async move {
            let (context, _counted) = context?;
            let result = request.serve(service, context).await;
            result
                .map(Response::new)
                .map_err(|detail| errors::to_status(&detail))
        })
    }
}

impl StreamingService<v1::Call> for Handler {
    type Response = Vec<u8>;
    type ResponseStream = Coalesced<Calls>;
    type Future = Ready<Result<Response<Self::ResponseStream>, Status>>;

    fn call(&mut self, request: Request<Streaming<v1::Call>>) -> Self::Future {
        ready(Calls::of(Arc::clone(&self.0), request).map(|calls| calls.map(Coalesced::new)))
    }
}

/// A server with the size limits of a gRPC service.
fn server<T: Outgoing, U: Send + 'static>(
    service: &str,
    decode: fn(Bytes) -> Result<U, Status>,
) -> Grpc<MessageCodec<T, U>> {
    let request_bytes_max = match service {
        "Attachments" | "Cards" => UPLOAD_BYTES_MAX,
        _ => MESSAGE_BYTES_MAX,
    };
    let response_bytes_max = match service {
        "Registry" | "Cards" | "Directory" | "ClusterAdmin" => MESSAGE_BYTES_MAX,
        _ => usize::MAX,
    };
    let buffers = BufferSettings::new(BUFFER_BYTES, FRAME_BYTES);
    Grpc::new(MessageCodec::new(decode, buffers))
        .max_decoding_message_size(request_bytes_max)
        .max_encoding_message_size(response_bytes_max)
}
