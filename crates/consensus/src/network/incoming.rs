//! Connections of peers: accepted, shaken hands with, each handshake with a deadline, and so many at once.

use std::{io, sync::Arc, time::Duration};

use banyan_wire::identity::{Identity, Subject};
use futures::{Stream, StreamExt as _};
use openraft_rt::AsyncRuntime;
use tokio::{
    net::{TcpListener, TcpStream},
    sync::OwnedSemaphorePermit,
};
use tokio_rustls::{TlsAcceptor, server::TlsStream};

use crate::network::{
    Reloadable,
    accepted::Accepted,
    shares::Shares,
    tls::{PeerConfig, identity_of_certificate, rejects},
};

/// The longest that a handshake may take.
const HANDSHAKE_WITHIN: Duration = Duration::from_secs(5);
/// A peer that takes no data for this long is dropped, which frees the responses queued for it.
const STALL_MAX: Duration = Duration::from_secs(60);
/// Handshakes under way at one time; the next connection waits in the system's backlog.
const HANDSHAKES_MAX: usize = 256;
/// ... and with one address, which may be that of all nodes of a site: whoever connects and says nothing leaves room for others.
const HANDSHAKES_PER_ADDRESS_MAX: usize = 64;
/// Connections that one node may have: one for each purpose, and some that it has given up and this node has not yet. A learner that opens more
/// would take descriptors and memory from the voters.
const PER_NODE_MAX: usize = 32;
/// Pause after the system refused to accept (out of descriptors), so that the loop does not spin.
const ACCEPT_RETRY_PAUSE: Duration = Duration::from_millis(50);

/// Connections that peers may have with a node of a cluster of so many, those included that are not known yet.
#[must_use]
pub fn connections_max(nodes: usize) -> usize {
    HANDSHAKES_MAX + PER_NODE_MAX * (nodes + 1)
}

/// The connections that arrive on `listener` and show a certificate that `config` accepts. It never ends and never fails: what is refused is
/// logged and dropped. Peers of `cluster` have a share of their own, each.
pub(crate) fn connections<R: AsyncRuntime>(
    listener: TcpListener,
    config: Reloadable<PeerConfig>,
    cluster: String,
) -> impl Stream<Item = io::Result<Accepted<Info, OwnedSemaphorePermit>>> + Send {
    let trust = config.clone();
    let shares = Shares::new(PER_NODE_MAX);
    let addresses = Arc::new(Shares::new(HANDSHAKES_PER_ADDRESS_MAX));
    futures::stream::unfold(listener, |listener| async move {
        loop {
            match listener.accept().await {
                Ok((stream, from)) => return Some(((stream, from.ip()), listener)),
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a peer's connection");
                    R::sleep(ACCEPT_RETRY_PAUSE).await;
                }
            }
        }
    })
    .map(move |(stream, from)| {
        let place = addresses.of(from).try_acquire_owned();
        handshake::<R>(config.current().server().into(), stream, place.ok())
    })
    .buffer_unordered(HANDSHAKES_MAX)
    .filter_map(move |shaken| {
        let connection = shaken.and_then(|stream| {
            let revoked = trust.clone().until(rejects(stream.get_ref().1));
            Some(admitted(stream, &shares, &cluster)?.until(revoked))
        });
        std::future::ready(connection.map(Ok))
    })
}

/// What each call on a peer's connection carries: the identity in its certificate, if there is one.
#[derive(Clone, Debug)]
pub(crate) struct Info(pub(crate) Option<Arc<Identity>>);

/// The connection, if its node has a place for it: it counts among those of its node while it is open.
fn admitted(
    stream: TlsStream<TcpStream>,
    shares: &Shares<u64>,
    cluster: &str,
) -> Option<Accepted<Info, OwnedSemaphorePermit>> {
    let certificates = stream.get_ref().1.peer_certificates();
    let identity = certificates
        .and_then(|certificates| certificates.first())
        .and_then(|first| identity_of_certificate(first).ok());
    // Whoever is no peer is told so by the service.
    let ours = identity
        .as_ref()
        .filter(|identity| identity.cluster.as_str() == cluster);
    let node = match ours.map(|identity| &identity.subject) {
        Some(Subject::Peer { node, .. }) => node.get(),
        _ => 0,
    };
    let place = shares.of(node).try_acquire_owned();
    if place.is_err() {
        tracing::warn!(
            node,
            "a node has too many connections; a further one is closed"
        );
    }
    let info = Info(identity.map(Arc::new));
    Some(Accepted::new(stream, info, place.ok()?))
}

async fn handshake<R: AsyncRuntime>(
    acceptor: TlsAcceptor,
    stream: TcpStream,
    place: Option<OwnedSemaphorePermit>,
) -> Option<TlsStream<TcpStream>> {
    let Some(_place) = place else {
        tracing::debug!("too many handshakes with one address");
        return None;
    };
    // Appends and their answers are waited for: Nagle's delay would only add to them.
    let _ = stream.set_nodelay(true);
    banyan_io::progress::limit_unsent(&stream);
    banyan_io::progress::limit_stall(&stream, STALL_MAX);
    match R::timeout(HANDSHAKE_WITHIN, acceptor.accept(stream)).await {
        Ok(Ok(stream)) => Some(stream),
        Ok(Err(error)) => {
            tracing::debug!(%error, "handshake of a peer refused");
            None
        }
        Err(_elapsed) => {
            tracing::debug!("handshake of a peer took too long");
            None
        }
    }
}
