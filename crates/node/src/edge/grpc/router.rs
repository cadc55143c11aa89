//! Routes requests. The busiest methods bypass the generated servers, which cannot send a
//! response that is already encoded.

use std::convert::Infallible;
use std::marker::PhantomData;
use std::sync::Arc;
use std::task::{Context, Poll};

use banyan_service::pipeline::operation::Operation as _;
use banyan_service::{MESSAGE_BYTES_MAX, Service};
use banyan_wire::bounded;
use banyan_wire::coalesce::Coalesced;
use banyan_wire::{errors, v1};
use bytes::{Buf as _, BufMut as _};
use futures::future::{BoxFuture, Ready, ready};
use prost::{Message, Name};
use tonic::body::Body;
use tonic::codec::{BufferSettings, Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::server::{Grpc, StreamingService, UnaryService};
use tonic::service::Routes;
use tonic::{Request, Response, Status, Streaming};

use super::calls::Calls;
use crate::edge::gate::context_of;

/// A buffer starts with room for a usual record, and is sent once it has the larger size.
const BUFFER_BYTES: usize = 2 << 10;
const FRAME_BYTES: usize = 32 << 10;

#[derive(Clone)]
pub(super) struct Router {
    pub(super) service: Arc<Service>,
    pub(super) generated: Routes,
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
        match request.uri().path() {
            "/banyan.v1.Registry/GetPerson" => Box::pin(async move {
                Ok(server::<v1::GetPersonRequest>()
                    .unary(handler, request)
                    .await)
            }),
            "/banyan.v1.Registry/Submit" => {
                Box::pin(
                    async move { Ok(server::<v1::SubmitRequest>().unary(handler, request).await) },
                )
            }
            "/banyan.v1.Registry/Calls" => {
                Box::pin(async move { Ok(server::<v1::Call>().streaming(handler, request).await) })
            }
            _ => Box::pin(tower::Service::call(&mut self.generated, request)),
        }
    }
}

struct Handler(Arc<Service>);

impl UnaryService<v1::GetPersonRequest> for Handler {
    type Response = Vec<u8>;
    type Future = BoxFuture<'static, Result<Response<Vec<u8>>, Status>>;

    fn call(&mut self, request: Request<v1::GetPersonRequest>) -> Self::Future {
        let (service, context) = (Arc::clone(&self.0), context_of(request.extensions()));
        let request = request.into_inner();
        Box::pin(async move {
            let result = service.get_person_encoded(context?.0, request).await;
            result
                .map(Response::new)
                .map_err(|detail| errors::to_status(&detail))
        })
    }
}

impl UnaryService<v1::SubmitRequest> for Handler {
    type Response = Vec<u8>;
    type Future = BoxFuture<'static, Result<Response<Vec<u8>>, Status>>;

    fn call(&mut self, request: Request<v1::SubmitRequest>) -> Self::Future {
        let (service, context) = (Arc::clone(&self.0), context_of(request.extensions()));
        let request = request.into_inner();
        Box::pin(async move {
            let (context, _counted) = context?;
            match &request.execute(&service, context).await {
                Ok(response) => Ok(Response::new(response.encode_to_vec())),
                Err(detail) => Err(errors::to_status(detail)),
            }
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

fn server<R: Message + Name + Default + 'static>() -> Grpc<Encoded<R>> {
    Grpc::new(Encoded(PhantomData))
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX)
}

/// Decodes requests of type `R` within the usual bounds, and passes responses through.
struct Encoded<R>(PhantomData<R>);

impl<R: Message + Name + Default + 'static> Codec for Encoded<R> {
    type Encode = Vec<u8>;
    type Decode = R;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self(PhantomData)
    }

    fn decoder(&mut self) -> Self {
        Self(PhantomData)
    }
}

impl<R: Message + Name + Default> Decoder for Encoded<R> {
    type Item = R;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<R>, Status> {
        // prost reads a slice faster than tonic's buffer.
        let bytes = buffer.copy_to_bytes(buffer.remaining());
        if bytes.len() > bounded::WALKED_FROM_BYTES {
            bounded::check::<R>(&bytes)?;
        }
        R::decode(&bytes[..])
            .map(Some)
            .map_err(|error| Status::internal(error.to_string()))
    }

    fn buffer_settings(&self) -> BufferSettings {
        BufferSettings::new(BUFFER_BYTES, FRAME_BYTES)
    }
}

impl<R> Encoder for Encoded<R> {
    type Item = Vec<u8>;
    type Error = Status;

    fn encode(&mut self, response: Vec<u8>, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put_slice(&response);
        Ok(())
    }

    fn buffer_settings(&self) -> BufferSettings {
        BufferSettings::new(BUFFER_BYTES, FRAME_BYTES)
    }
}
