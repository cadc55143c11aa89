//! Closes a connection whose responses have stopped moving, however slow its line is.
//!
//! Progress is observed in the response bodies, not at the socket, because an HTTP/2 client can
//! answer pings while it withholds its flow-control window.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::{Buf, Bytes};
use http::Response;
use hyper::body::{Body, Frame, SizeHint};

/// How long responses may wait without moving. The buffers of TLS and TCP hide the progress of
/// about 100 kB, which takes 13 seconds on the slowest line.
pub(super) const STALL_MAX: Duration = Duration::from_secs(60);
const CHECKS: u32 = 6;

/// The response bytes of one connection. Clones share it.
#[derive(Clone, Default)]
pub(super) struct Backlog(Arc<Totals>);

#[derive(Default)]
struct Totals {
    queued: AtomicU64,
    /// Written, or dropped with their request.
    gone: AtomicU64,
}

/// What the earlier checks saw.
#[derive(Default)]
struct Seen {
    gone: u64,
    idle_checks: u32,
}

impl Backlog {
    /// Observes a response of this connection.
    pub(super) fn watch<B>(&self, response: Response<B>) -> Response<Watched<B>> {
        let backlog = self.clone();
        response.map(|body| Watched { body, backlog })
    }

    /// Runs a connection until it ends or stalls. The caller then drops it.
    pub(super) async fn until_stalled(&self, connection: impl Future<Output = ()>) {
        let stalled = async {
            let mut seen = Seen::default();
            while !self.is_stalled(&mut seen) {
                tokio::time::sleep(STALL_MAX / CHECKS).await;
            }
        };
        tokio::select! {
            biased;
            () = connection => {}
            () = stalled => tracing::info!("closing a connection that does not read its responses"),
        }
    }

    fn is_stalled(&self, seen: &mut Seen) -> bool {
        let gone = self.0.gone.load(Ordering::Relaxed);
        let is_idle = gone == seen.gone && self.0.queued.load(Ordering::Relaxed) > gone;
        seen.gone = gone;
        seen.idle_checks = if is_idle { seen.idle_checks + 1 } else { 0 };
        // The first idle check may come just after the bytes were queued.
        seen.idle_checks > CHECKS
    }

    fn queue(&self, bytes: Bytes) -> Chunk {
        self.0
            .queued
            .fetch_add(bytes.len() as u64, Ordering::Relaxed);
        Chunk {
            bytes,
            backlog: self.clone(),
        }
    }

    fn release(&self, count: usize) {
        self.0.gone.fetch_add(count as u64, Ordering::Relaxed);
    }
}

/// A body whose bytes are in the backlog from when hyper takes them until it writes them.
pub(super) struct Watched<B> {
    body: B,
    backlog: Backlog,
}

impl<B: Body<Data = Bytes> + Unpin> Body for Watched<B> {
    type Data = Chunk;
    type Error = B::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Chunk>, B::Error>>> {
        let this = self.get_mut();
        let polled = Pin::new(&mut this.body).poll_frame(context);
        polled.map_ok(|frame| frame.map_data(|bytes| this.backlog.queue(bytes)))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

/// The bytes of one frame.
pub(super) struct Chunk {
    bytes: Bytes,
    backlog: Backlog,
}

impl Buf for Chunk {
    fn remaining(&self) -> usize {
        self.bytes.len()
    }

    fn chunk(&self) -> &[u8] {
        &self.bytes
    }

    fn advance(&mut self, count: usize) {
        self.bytes.advance(count);
        self.backlog.release(count);
    }
}

impl Drop for Chunk {
    fn drop(&mut self) {
        self.backlog.release(self.bytes.len());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_bytes_that_wait_without_moving_stall_a_connection() {
        let (backlog, mut seen) = (Backlog::default(), Seen::default());
        let mut stalls_within = |checks| (0..checks).any(|_| backlog.is_stalled(&mut seen));
        assert!(!stalls_within(100), "an idle connection");
        drop(backlog.queue(Bytes::from_static(b"cancelled")));
        assert!(!stalls_within(100), "a cancelled response");
        let mut chunk = backlog.queue(Bytes::from_static(b"slow"));
        while chunk.has_remaining() {
            assert!(!stalls_within(CHECKS), "a slow reader");
            chunk.advance(1);
        }
        assert!(
            !stalls_within(100),
            "a response that is written but not yet dropped"
        );
        let _unread = backlog.queue(Bytes::from_static(b"unread"));
        assert!(stalls_within(CHECKS + 1));
    }
}
