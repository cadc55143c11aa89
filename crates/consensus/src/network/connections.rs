//! Connections to peers, over mutual TLS: one for each peer and purpose, opened when first used.

use std::{
    collections::BTreeMap,
    fmt, io,
    net::SocketAddr,
    sync::{Arc, Mutex, OnceLock, PoisonError},
    time::Duration,
    vec,
};

use banyan_io::progress::{KEEP_ALIVE_TIMEOUT, Progress, Watched};
use banyan_wire::internal_v1::peer_client;
use futures::{TryFutureExt as _, future::select_ok};
use hyper_util::client::legacy::connect::{HttpConnector, dns::Name};
use hyper_util::rt::TokioIo;
use rustls::pki_types::ServerName;
use tokio_rustls::{TlsConnector, client::TlsStream};
use tonic::transport::{Channel, Endpoint, Uri};
use tower::{BoxError, ServiceExt as _};

use crate::network::{
    Accepted, CONNECTION_WINDOW_BYTES, FRAME_BYTES_MAX, Reloadable, STREAM_WINDOW_BYTES,
    tls::{self, PeerConfig, PeerTls, TlsError},
};

const TCP_TIMEOUT: Duration = Duration::from_secs(2);
/// Includes the TLS handshake.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// A connection that neither receives nor moves an upload for this long is closed.
pub(super) const SILENCE_MAX: Duration = Duration::from_secs(15);

/// The generated client over one connection.
pub(crate) type Client = peer_client::PeerClient<Channel>;

/// What a connection is for. Each has its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Purpose {
    /// Replication, votes, transfers.
    Log,
    /// Heartbeats and read barriers: small, and not to queue behind bulk data.
    Heartbeat,
    /// Checkpoint files and large forwarded calls.
    Snapshot,
    /// Calls of clients.
    Forward,
    /// Probes of the link, whose full packets must not block anything else.
    Probe,
}

struct Open {
    endpoint: String,
    channel: Channel,
    progress: Progress,
}

/// The connections of one node.
pub(crate) struct Connections {
    cluster: String,
    pub(crate) tls: Result<Reloadable<PeerConfig>, TlsError>,
    channels: Mutex<BTreeMap<(u64, Purpose), Open>>,
    pub(crate) fence: OnceLock<Arc<super::fence::Fence>>,
    /// Peer endpoints that are tried beside those of the membership.
    pub(crate) alternatives: Arc<OnceLock<BTreeMap<u64, String>>>,
}

impl fmt::Debug for Connections {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Connections")
            .field("cluster", &self.cluster)
            .finish_non_exhaustive()
    }
}

/// A client on a connection, for messages of the size that peers send.
pub(crate) fn sized(channel: Channel) -> Client {
    peer_client::PeerClient::new(channel)
        .max_decoding_message_size(FRAME_BYTES_MAX)
        .max_encoding_message_size(FRAME_BYTES_MAX)
}

impl Connections {
    pub(crate) fn new(cluster: String, tls: PeerTls) -> Self {
        Self {
            cluster,
            tls: PeerConfig::new(&tls).map(Reloadable::from),
            channels: Mutex::default(),
            fence: OnceLock::new(),
            alternatives: Arc::default(),
        }
    }

    /// The connection to a peer for this purpose.
    ///
    /// # Errors
    /// An address that cannot be used.
    pub(crate) fn channel(
        &self,
        target: u64,
        endpoint: &str,
        purpose: Purpose,
    ) -> Result<Channel, AddressError> {
        let mut channels = self.channels.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = channels.get(&(target, purpose))
            && known.endpoint == endpoint
        {
            return Ok(known.channel.clone());
        }
        let progress = Progress::default();
        let channel = self.open(target, endpoint, progress.clone())?;
        let open = Open {
            endpoint: endpoint.to_owned(),
            channel: channel.clone(),
            progress,
        };
        channels.insert((target, purpose), open);
        Ok(channel)
    }

    /// The progress of uploads on a connection.
    pub(crate) fn progress(&self, target: u64, purpose: Purpose) -> Progress {
        let channels = self.channels.lock().unwrap_or_else(PoisonError::into_inner);
        let known = channels.get(&(target, purpose));
        known.map(|it| it.progress.clone()).unwrap_or_default()
    }

    /// Makes the next call open a new connection.
    pub(crate) fn forget(&self, target: u64, purpose: Purpose) {
        let mut channels = self.channels.lock().unwrap_or_else(PoisonError::into_inner);
        channels.remove(&(target, purpose));
    }

    fn open(
        &self,
        target: u64,
        endpoint: &str,
        progress: Progress,
    ) -> Result<Channel, AddressError> {
        let agent = self.fence.get().map(|fence| fence.user_agent());
        let url = |scheme| {
            Endpoint::from_shared(format!("{scheme}://{endpoint}")).map_err(AddressError::Endpoint)
        };
        // `connect` does the TLS, because tonic's cannot be reloaded. Given an `https` URL, tonic
        // would add its own on top.
        let builder = url("http")?
            .origin(url("https")?.uri().clone())
            .connect_timeout(CONNECT_TIMEOUT)
            .user_agent(agent.unwrap_or_else(|| "banyan".into()))
            .map_err(AddressError::Endpoint)?
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
            .http2_keep_alive_interval(Duration::from_secs(5))
            .keep_alive_timeout(KEEP_ALIVE_TIMEOUT)
            .keep_alive_while_idle(true);
        let (tls, cluster) = (self.tls.clone()?, self.cluster.clone());
        let alternatives = Arc::clone(&self.alternatives);
        let connector = move |uri: Uri| {
            let other = alternatives.get().and_then(|it| it.get(&target));
            let other = other.and_then(|it| format!("http://{it}").parse::<Uri>().ok());
            let other = other.filter(|other| other.authority() != uri.authority());
            let attempt = |uri| {
                let (tls, cluster, progress) = (tls.clone(), cluster.clone(), progress.clone());
                Box::pin(connect(uri, tls, cluster, target, progress))
            };
            // The handshake checks the node's id, so whichever completes first is the right peer.
            select_ok([uri].into_iter().chain(other).map(attempt)).map_ok(|(first, _)| first)
        };
        Ok(builder.connect_with_connector_lazy(tower::service_fn(connector)))
    }
}

async fn connect(
    uri: Uri,
    tls: Reloadable<PeerConfig>,
    cluster: String,
    target: u64,
    progress: Progress,
) -> Result<TokioIo<Accepted<(), (), TlsStream<Watched>>>, BoxError> {
    let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
    let host = ServerName::try_from(host.to_owned())?;
    let mut tcp = HttpConnector::new_with_resolver(tower::service_fn(resolve));
    tcp.set_nodelay(true);
    tcp.set_connect_timeout(Some(TCP_TIMEOUT));
    let stream = Watched::new(tcp.oneshot(uri).await?.into_inner(), SILENCE_MAX, progress);
    let config = Arc::new(tls.current().client(&cluster, target)?);
    let stream = TlsConnector::from(config).connect(host, stream).await?;
    let revoked = tls.until(tls::rejects(stream.get_ref().1));
    Ok(TokioIo::new(Accepted::new(stream, (), ()).until(revoked)))
}

async fn resolve(name: Name) -> io::Result<vec::IntoIter<SocketAddr>> {
    banyan_io::dns::resolve(name.as_str().to_owned()).await
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum AddressError {
    #[error("the endpoint cannot be used")]
    Endpoint(#[source] tonic::transport::Error),
    #[error(transparent)]
    Tls(#[from] TlsError),
}
