//! Non-generic entry points for the production runtime.
//!
//! Generic and async code is compiled in the crate that calls it. These functions return boxed
//! futures, so openraft and the peer server are compiled once, here, and not in every caller.

use std::sync::Arc;

use futures::future::BoxFuture;
use tokio::net::TcpListener;

use crate::{
    Consensus, StartError, StartOptions,
    network::{ForwardHandler, ServeError},
};

/// [`Consensus::start`] on tokio.
#[inline(never)]
pub fn start(options: StartOptions) -> BoxFuture<'static, Result<Consensus, StartError>> {
    Box::pin(Consensus::start(options))
}

/// [`Consensus::serve_peers`] on tokio.
#[inline(never)]
pub fn serve_peers(
    consensus: Consensus,
    listener: TcpListener,
    forwarded: Option<Arc<dyn ForwardHandler>>,
    stop: BoxFuture<'static, ()>,
) -> BoxFuture<'static, Result<(), ServeError>> {
    Box::pin(async move { consensus.serve_peers(listener, forwarded, stop).await })
}
