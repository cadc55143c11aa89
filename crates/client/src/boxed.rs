//! The two busiest calls, with responses that are decoded into a box.
//!
//! A response with room for a person takes 2.7 kB, and would be copied at each of a dozen layers
//! between the decoder and the caller.

use banyan_wire::codec::{MessageCodec, undecodable};
use banyan_wire::compiled::{Compiled, Reader};
use banyan_wire::v1;
use futures::{FutureExt as _, Stream};
use http_body_util::{BodyExt as _, Full};
use prost::bytes::Bytes;
use tonic::body::Body;
use tonic::client::Grpc;
use tonic::codec::BufferSettings;
use tonic::codegen::http::{self, uri::PathAndQuery};
use tonic::{Request, Status, Streaming};
use tower::util::MapRequest;

use crate::channels::Channel;
use crate::link::ANSWER_BYTES_MAX;

pub(crate) async fn get_person(
    channel: Channel,
    request: Request<v1::GetPersonRequest>,
) -> Result<Box<v1::GetPersonResponse>, Status> {
    let path = PathAndQuery::from_static("/banyan.v1.Registry/GetPerson");
    let mut client = ready(channel, whole).await?;
    Ok(client
        .unary(request, path, codec::<_, v1::GetPersonResponse>())
        .await?
        .into_inner())
}

pub(crate) async fn calls(
    channel: Channel,
    calls: impl Stream<Item = v1::Call> + Send + 'static,
) -> Result<Streaming<Box<v1::CallAnswer>>, Status> {
    let path = PathAndQuery::from_static("/banyan.v1.Registry/Calls");
    let mut client = ready(channel, std::convert::identity).await?;
    Ok(client
        .streaming(Request::new(calls), path, codec::<_, v1::CallAnswer>())
        .await?
        .into_inner())
}

/// Ends a unary request with its message. tonic would send an empty frame in a further write.
pub(crate) fn whole(request: http::Request<Body>) -> http::Request<Body> {
    let (parts, body) = request.into_parts();
    // The message is in memory. Encoding fails only above 4 GiB, and nodes refuse an empty body.
    let encoded = tokio::task::coop::unconstrained(body.collect()).now_or_never();
    let bytes = encoded.and_then(Result::ok).unwrap_or_default().to_bytes();
    http::Request::from_parts(parts, Body::new(Full::new(bytes)))
}

type Prepare = fn(http::Request<Body>) -> http::Request<Body>;

pub(crate) async fn ready(
    channel: Channel,
    prepare: Prepare,
) -> Result<Grpc<MapRequest<Channel, Prepare>>, Status> {
    let channel = MapRequest::new(channel, prepare);
    let mut client = Grpc::new(channel).max_decoding_message_size(ANSWER_BYTES_MAX);
    client
        .ready()
        .await
        .map_err(|error| Status::unknown(format!("the connection is not ready: {error}")))?;
    Ok(client)
}

fn codec<T, U: Compiled>() -> MessageCodec<T, Box<U>> {
    MessageCodec::new(decode::<U>, BufferSettings::default())
}

fn decode<U: Compiled>(bytes: Bytes) -> Result<Box<U>, Status> {
    let mut message = Box::<U>::default();
    U::merge_from(&mut message, Reader::copying(&bytes)).map_err(undecodable)?;
    Ok(message)
}
