//! Connections to peers, over mutual TLS: one for each peer and purpose, opened when first used.

use std::{
    collections::BTreeMap,
    fmt,
    sync::{Arc, Mutex, OnceLock, PoisonError},
    time::Duration,
};

use banyan_wire::internal_v1::peer_client;
use tonic::transport::{Channel, Endpoint};

use crate::network::{
    CONNECTION_WINDOW_BYTES, FRAME_BYTES_MAX, STREAM_WINDOW_BYTES,
    tls::{self, PeerTls, PeerVerifier, TlsError},
};

/// The generated client over one connection.
pub(crate) type Client = peer_client::PeerClient<Channel>;

/// What a connection is for. Each has its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Purpose {
    /// Replication, votes, transfers.
    Log,
    /// Heartbeats and read barriers: small, and not to queue behind bulk data.
    Heartbeat,
    /// Checkpoint files.
    Snapshot,
    /// Calls of clients.
    Forward,
}

/// The connections of one node.
pub(crate) struct Connections {
    cluster: String,
    tls: PeerTls,
    channels: Mutex<BTreeMap<(u64, Purpose), (String, Channel)>>,
    pub(super) fence: OnceLock<Arc<super::fence::Fence>>,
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
            tls,
            channels: Mutex::default(),
            fence: OnceLock::new(),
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
        if let Some((known, channel)) = channels.get(&(target, purpose))
            && known == endpoint
        {
            return Ok(channel.clone());
        }
        let channel = self.open(target, endpoint)?;
        channels.insert((target, purpose), (endpoint.to_owned(), channel.clone()));
        Ok(channel)
    }

    fn open(&self, target: u64, endpoint: &str) -> Result<Channel, AddressError> {
        let uri = format!("https://{endpoint}");
        let builder = Endpoint::from_shared(uri).map_err(AddressError::Endpoint)?;
        let agent = self.fence.get().map(|fence| fence.user_agent());
        let builder = builder.user_agent(agent.unwrap_or_else(|| "banyan".into()));
        let builder = builder.map_err(AddressError::Endpoint)?;
        let host = builder
            .uri()
            .host()
            .unwrap_or_default()
            .trim_matches(['[', ']'])
            .to_owned();
        let verifier = PeerVerifier::new(&self.tls, &self.cluster, target)?;
        let builder = builder
            .tcp_nodelay(true)
            .connect_timeout(Duration::from_secs(2))
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
            .http2_keep_alive_interval(Duration::from_secs(5))
            .keep_alive_timeout(Duration::from_secs(10))
            .keep_alive_while_idle(true)
            .tls_config_with_verifier(tls::client_config(&self.tls, &host), Arc::new(verifier))
            .map_err(AddressError::Endpoint)?;
        Ok(builder.connect_lazy())
    }
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum AddressError {
    #[error("the endpoint cannot be used")]
    Endpoint(#[source] tonic::transport::Error),
    #[error(transparent)]
    Tls(#[from] TlsError),
}
