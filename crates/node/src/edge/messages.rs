//! The messages in the bodies of gRPC requests and responses.
//!
//! tonic's server is not used for the registry's operations: its encoder keeps a buffer of the
//! largest message for as long as a stream is open, outside the node's budget.

use std::pin::Pin;
use std::task::{Context, Poll};

use banyan_service::UPLOAD_BYTES_MAX;
use banyan_service::pipeline::admission::ResponsePermits;
use banyan_wire::codec::MessageCodec;
use banyan_wire::unsent::carrying;
use bytes::Bytes;
use futures::{Stream, StreamExt as _};
use http::{HeaderMap, Request, Response, header};
use hyper::body::Frame;
use tonic::body::Body;
use tonic::codec::BufferSettings;
use tonic::metadata::GRPC_CONTENT_TYPE;
use tonic::{Status, Streaming};

/// A flag byte and the length.
pub(super) const PREFIX_BYTES: usize = 5;
/// A request's buffer starts with room for a usual record.
const BUFFER_BYTES: usize = 2 << 10;
/// Ready messages share a frame until it has this size.
const FRAME_BYTES: usize = 32 << 10;

/// The messages of a request whose body is [metered](super::metered), which limits their size.
pub(super) fn incoming<U: Send + 'static>(
    request: Request<Body>,
    decode: fn(Bytes) -> Result<U, Status>,
) -> Result<Streaming<U>, Status> {
    let encoding = request.headers().get("grpc-encoding");
    if encoding.is_some_and(|it| it.as_bytes() != b"identity") {
        return Err(Status::unimplemented("compression is not supported"));
    }
    let buffers = BufferSettings::new(BUFFER_BYTES, FRAME_BYTES);
    let codec = MessageCodec::<Bytes, U>::new(decode, buffers);
    let body = request.into_body();
    Ok(Streaming::new_request(
        codec,
        body,
        None,
        Some(UPLOAD_BYTES_MAX),
    ))
}

/// The message of a unary request, once the request has ended.
pub(super) async fn only(request: Request<Body>) -> Result<Bytes, Status> {
    let mut messages = incoming::<Bytes>(request, Ok)?;
    let message = messages.message().await?;
    let message = message.ok_or_else(|| Status::internal("the request has no message"))?;
    while messages.message().await?.is_some() {}
    Ok(message)
}

/// An encoded message, and what it occupies until it has been sent.
pub(super) struct Message {
    pub(super) bytes: Vec<u8>,
    pub(super) permits: ResponsePermits,
}

/// A response with these messages. An error, or a message above `bytes_max`, ends it.
pub(super) fn response<S>(messages: S, bytes_max: usize) -> Response<Body>
where
    S: Stream<Item = Result<Message, Status>> + Unpin + Send + 'static,
{
    let mut response = Response::new(Body::new(Outgoing {
        messages,
        bytes_max,
        is_open: true,
        trailers: None,
    }));
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, GRPC_CONTENT_TYPE);
    response
}

struct Outgoing<S> {
    messages: S,
    bytes_max: usize,
    is_open: bool,
    /// From the end of the messages until they are sent.
    trailers: Option<HeaderMap>,
}

impl<S> Outgoing<S> {
    fn end(&mut self, status: &Status) {
        self.is_open = false;
        // Cannot fail: the text and the details are escaped.
        let _ = status.add_header(self.trailers.insert(HeaderMap::new()));
    }
}

impl<S: Stream<Item = Result<Message, Status>> + Unpin> hyper::body::Body for Outgoing<S> {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let this = self.get_mut();
        let (mut ready, mut size) = (Vec::new(), 0);
        while this.is_open && size < FRAME_BYTES {
            match this.messages.poll_next_unpin(context) {
                Poll::Pending => break,
                Poll::Ready(Some(Ok(message))) if message.bytes.len() <= this.bytes_max => {
                    size += PREFIX_BYTES + message.bytes.len();
                    ready.push(message);
                }
                Poll::Ready(Some(Ok(_))) => {
                    let text = format!("the response exceeds {} bytes", this.bytes_max);
                    this.end(&Status::out_of_range(text));
                }
                Poll::Ready(Some(Err(status))) => this.end(&status),
                Poll::Ready(None) => this.end(&Status::ok("")),
            }
        }
        if !ready.is_empty() {
            return Poll::Ready(Some(Ok(Frame::data(framed(ready, size)))));
        }
        if this.is_open {
            return Poll::Pending;
        }
        Poll::Ready(this.trailers.take().map(|it| Ok(Frame::trailers(it))))
    }
}

/// The messages with their prefixes, which have `size` bytes in all.
fn framed(mut messages: Vec<Message>, size: usize) -> Bytes {
    let mut frame = Vec::with_capacity(size);
    for message in &mut messages {
        let bytes = std::mem::take(&mut message.bytes);
        frame.push(0_u8);
        frame.extend_from_slice(&(bytes.len() as u32).to_be_bytes());
        frame.extend_from_slice(&bytes);
    }
    let permits = Vec::from_iter(messages.into_iter().map(|it| it.permits));
    carrying(frame, permits)
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use hyper::body::Body as _;

    use super::*;

    #[tokio::test]
    async fn ready_messages_share_a_frame_and_one_that_is_too_large_ends_the_response() {
        let messages = [&b"a"[..], b"bc", b"def", b"g"].map(|bytes| {
            Ok(Message {
                bytes: bytes.to_vec(),
                permits: ResponsePermits::default(),
            })
        });
        let mut body = response(futures::stream::iter(messages), 2).into_body();
        let mut frames = Vec::new();
        while let Some(frame) = poll_fn(|it| Pin::new(&mut body).poll_frame(it)).await {
            frames.push(frame.unwrap());
        }
        assert_eq!(frames.len(), 2);
        assert_eq!(frames[0].data_ref().unwrap(), "\0\0\0\0\x01a\0\0\0\0\x02bc");
        let status = Status::from_header_map(frames[1].trailers_ref().unwrap());
        assert_eq!(status.unwrap().code(), tonic::Code::OutOfRange);
    }
}
