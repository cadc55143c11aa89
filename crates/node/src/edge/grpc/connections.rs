//! Serves HTTP/2 connections. Unlike tonic's server, this can pace a connection, and it leaves
//! deadlines to the gate.

use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use banyan_consensus::network::PENDING_RESETS_MAX;
use futures::future::BoxFuture;
use hyper::body::Incoming;
use hyper::server::conn::http2::Builder;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use tonic::body::Body;

use super::pacing::Pacer;
use crate::edge::acceptor::Connection;
use crate::edge::backlog::{Backlog, STALL_MAX, Watched};
use crate::edge::gate::{Gated, Shared};

/// Requests that one connection may have open.
const STREAMS_PER_CONNECTION_MAX: u32 = 256;
/// All headers of a request together, in bytes.
const HEADER_BYTES_MAX: u32 = 16 << 10;
/// Window of one stream and of one connection, in bytes: a batch travels without waiting for window updates.
const STREAM_WINDOW_BYTES: u32 = 1 << 20;
const CONNECTION_WINDOW_BYTES: u32 = 4 << 20;
/// A connection whose peer is gone is found by unanswered pings.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(20);
/// On a slow line, a ping waits behind a large response.
const KEEPALIVE_TIMEOUT: Duration = STALL_MAX;

/// Serves connections until `stop`, then waits for their requests.
pub(super) async fn serve(
    shared: Shared,
    mut connections: mpsc::Receiver<Connection>,
    stop: CancellationToken,
) {
    let (mut open, stop) = (JoinSet::new(), stop.child_token());
    while let Some(Some(connection)) = stop.run_until_cancelled(connections.recv()).await {
        while open.try_join_next().is_some() {}
        // A token of its own, because each poll locks it.
        open.spawn(serve_one(shared.clone(), connection, stop.child_token()));
    }
    drop(connections);
    stop.cancel();
    while open.join_next().await.is_some() {}
}

async fn serve_one(shared: Shared, connection: Connection, stop: CancellationToken) {
    let (pacer, backlog) = (Pacer::default(), Backlog::default());
    let service = Requests {
        gated: Arc::new(Gated::new(shared, connection.info())),
        pacer: pacer.clone(),
        backlog: backlog.clone(),
    };
    let mut serving =
        Box::pin(settings(pacer.clone()).serve_connection(TokioIo::new(connection), service));
    let running = async {
        let mut ended = stop.run_until_cancelled(pacer.drive(&mut serving)).await;
        if ended.is_none() {
            serving.as_mut().graceful_shutdown();
            ended = Some(serving.await);
        }
        if let Some(Err(error)) = ended {
            tracing::debug!(%error, "a gRPC connection failed");
        }
    };
    backlog.until_stalled(pin!(running)).await;
}

/// The service of one connection.
struct Requests {
    gated: Arc<Gated>,
    pacer: Pacer,
    backlog: Backlog,
}

impl hyper::service::Service<http::Request<Incoming>> for Requests {
    type Response = http::Response<Watched<Body>>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Self::Response, Infallible>>;

    fn call(&self, request: http::Request<Incoming>) -> Self::Future {
        let (gated, pacer) = (Arc::clone(&self.gated), self.pacer.clone());
        let (backlog, request) = (self.backlog.clone(), request.map(Body::new));
        Box::pin(async move {
            let response = gated.serve(request).await;
            pacer.observe(response.headers());
            Ok(backlog.watch(response))
        })
    }
}

fn settings(pacer: Pacer) -> Builder<Pacer> {
    let mut builder = Builder::new(pacer);
    builder
        .timer(TokioTimer::new())
        .auto_date_header(false)
        .initial_stream_window_size(STREAM_WINDOW_BYTES)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
        .max_concurrent_streams(STREAMS_PER_CONNECTION_MAX)
        .max_pending_accept_reset_streams(PENDING_RESETS_MAX)
        // The late body of a refused request can count as such an error.
        .max_local_error_reset_streams(None)
        .max_header_list_size(HEADER_BYTES_MAX)
        .keep_alive_interval(KEEPALIVE_INTERVAL)
        .keep_alive_timeout(KEEPALIVE_TIMEOUT);
    builder
}
