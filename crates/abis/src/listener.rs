//! Accepts a bounded number of connections and serves HTTP/1.1 on them.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsAcceptor;

use crate::http::{Caller, respond};
use crate::server::Shared;

const CONNECTIONS_MAX: usize = 384;
const ADDRESS_CONNECTIONS_MAX: usize = 96;
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
const HEADER_TIMEOUT: Duration = Duration::from_secs(30);
const DRAIN_TIMEOUT: Duration = Duration::from_secs(10);
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(50);

#[derive(Clone, Copy)]
pub(crate) enum Port {
    Osia,
    Monitor,
}

/// Serves until the server stops, then lets running requests finish.
pub(crate) async fn accept(shared: Arc<Shared>, listener: TcpListener, port: Port) {
    let mut connections = JoinSet::new();
    // Each open connection holds a reference to its address's counter.
    let mut addresses = BTreeMap::<IpAddr, Arc<()>>::new();
    while let Some(accepted) = shared.stop.run_until_cancelled(listener.accept()).await {
        let Ok((stream, from)) = accepted else {
            sleep(ACCEPT_RETRY_DELAY).await;
            continue;
        };
        while connections.try_join_next().is_some() {}
        addresses.retain(|_, counter| Arc::strong_count(counter) > 1);
        let counter = addresses.entry(from.ip()).or_default();
        if connections.len() >= CONNECTIONS_MAX
            || Arc::strong_count(counter) > ADDRESS_CONNECTIONS_MAX
        {
            shared.metrics.connection_refused();
            continue;
        }
        let _ = stream.set_nodelay(true);
        let (shared, counter) = (shared.clone(), counter.clone());
        connections.spawn(async move {
            match port {
                Port::Osia => Box::pin(serve_tls(&shared, stream)).await,
                Port::Monitor => serve(&shared, Box::new(stream), Caller::Monitor).await,
            }
            drop(counter);
        });
    }
    drop(listener);
    let _ = timeout(DRAIN_TIMEOUT, async {
        while connections.join_next().await.is_some() {}
    })
    .await;
    connections.shutdown().await;
}

async fn serve_tls(shared: &Arc<Shared>, stream: TcpStream) {
    let acceptor = match shared.tls.current().await {
        Ok((config, _)) => TlsAcceptor::from(Arc::new(config)),
        Err(error) => return tracing::error!(%error, "cannot accept a connection"),
    };
    let Ok(Ok(stream)) = timeout(HANDSHAKE_TIMEOUT, acceptor.accept(stream)).await else {
        return shared.metrics.connection_refused();
    };
    let chain = stream
        .get_ref()
        .1
        .peer_certificates()
        .unwrap_or_default()
        .into();
    serve(shared, Box::new(stream), Caller::Peer(chain)).await;
}

async fn serve(shared: &Arc<Shared>, stream: impl AsyncRead + AsyncWrite + Unpin, caller: Caller) {
    let owned = shared.clone();
    let service = hyper::service::service_fn(move |request: hyper::Request<Incoming>| {
        let response = respond(owned.clone(), caller.clone(), request.map(Body::new));
        async move { Ok::<_, Infallible>(response.await) }
    });
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEADER_TIMEOUT)
        .serve_connection(TokioIo::new(stream), service);
    let mut connection = Box::pin(connection);
    if shared
        .stop
        .run_until_cancelled(&mut connection)
        .await
        .is_none()
    {
        connection.as_mut().graceful_shutdown();
        let _ = connection.await;
    }
}
