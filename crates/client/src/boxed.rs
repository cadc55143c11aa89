//! The two busiest calls, with responses that are decoded into a box.
//!
//! A response with room for a person takes 2.7 kB, and would be copied at each of a dozen layers
//! between the decoder and the caller.

use std::marker::PhantomData;

use banyan_wire::bounded::BoundedCodec;
use banyan_wire::v1;
use futures::Stream;
use prost::Message;
use prost::bytes::Buf as _;
use tonic::client::Grpc;
use tonic::codec::{Codec, DecodeBuf, Decoder};
use tonic::codegen::http::uri::PathAndQuery;
use tonic::{Request, Status, Streaming};

use crate::channels::Channel;
use crate::link::ANSWER_BYTES_MAX;

pub(crate) async fn get_person(
    channel: Channel,
    request: Request<v1::GetPersonRequest>,
) -> Result<Box<v1::GetPersonResponse>, Status> {
    let path = PathAndQuery::from_static("/banyan.v1.Registry/GetPerson");
    let mut client = ready(channel).await?;
    Ok(client
        .unary(request, path, Boxed(PhantomData))
        .await?
        .into_inner())
}

pub(crate) async fn calls(
    channel: Channel,
    calls: impl Stream<Item = v1::Call> + Send + 'static,
) -> Result<Streaming<Box<v1::CallAnswer>>, Status> {
    let path = PathAndQuery::from_static("/banyan.v1.Registry/Calls");
    let mut client = ready(channel).await?;
    Ok(client
        .streaming(Request::new(calls), path, Boxed(PhantomData))
        .await?
        .into_inner())
}

pub(crate) async fn ready(channel: Channel) -> Result<Grpc<Channel>, Status> {
    let mut client = Grpc::new(channel).max_decoding_message_size(ANSWER_BYTES_MAX);
    client
        .ready()
        .await
        .map_err(|error| Status::unknown(format!("the connection is not ready: {error}")))?;
    Ok(client)
}

struct Boxed<T, U>(PhantomData<(T, U)>);

impl<T: Message + 'static, U: Message + Default + 'static> Codec for Boxed<T, U> {
    type Encode = T;
    type Decode = Box<U>;
    type Encoder = <BoundedCodec<T, ()> as Codec>::Encoder;
    type Decoder = Self;

    fn encoder(&mut self) -> Self::Encoder {
        BoundedCodec::<T, ()>::default().encoder()
    }

    fn decoder(&mut self) -> Self {
        Self(PhantomData)
    }
}

impl<T, U: Message + Default> Decoder for Boxed<T, U> {
    type Item = Box<U>;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Box<U>>, Status> {
        // prost reads a slice faster than tonic's buffer.
        let (bytes, mut message) = (
            buffer.copy_to_bytes(buffer.remaining()),
            Box::<U>::default(),
        );
        message
            .merge(&bytes[..])
            .map_err(|error| Status::internal(error.to_string()))?;
        Ok(Some(message))
    }
}
