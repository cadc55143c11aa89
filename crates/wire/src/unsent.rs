//! Ties what a response occupies to its bytes.
//!
//! A client may leave a response unread, and it then stays in this node's memory. Permits that
//! bound responses must therefore be held by the bytes, not by the handler that made them.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::Bytes;
use http::Response;
use http_body::{Frame, SizeHint};
use tonic::Status;
use tonic::body::Body;

/// Bytes that keep `permits` until they have been written, or dropped with their connection.
pub fn carrying(bytes: impl AsRef<[u8]> + Send + 'static, permits: impl Send + 'static) -> Bytes {
    Bytes::from_owner(Carrying {
        bytes,
        _permits: permits,
    })
}

struct Carrying<B, P> {
    bytes: B,
    _permits: P,
}

impl<B: AsRef<[u8]>, P> AsRef<[u8]> for Carrying<B, P> {
    fn as_ref(&self) -> &[u8] {
        self.bytes.as_ref()
    }
}

/// The permits of a response that tonic encodes. [`hold`] finds them in its extensions.
#[derive(Clone, Default)]
pub struct Unsent(Vec<Arc<dyn Send + Sync>>);

impl Unsent {
    /// Adds a permit.
    #[must_use]
    pub fn with(mut self, permit: impl Send + Sync + 'static) -> Self {
        self.0.push(Arc::new(permit));
        self
    }
}

/// Moves a response's [`Unsent`], if it has one, to its bytes.
#[must_use]
pub fn hold(mut response: Response<Body>) -> Response<Body> {
    match response.extensions_mut().remove::<Unsent>() {
        Some(unsent) => response.map(|body| Body::new(Holding { body, unsent })),
        None => response,
    }
}

struct Holding {
    body: Body,
    unsent: Unsent,
}

impl http_body::Body for Holding {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let this = self.get_mut();
        let polled = Pin::new(&mut this.body).poll_frame(context);
        polled.map_ok(|frame| frame.map_data(|bytes| carrying(bytes, this.unsent.clone())))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
