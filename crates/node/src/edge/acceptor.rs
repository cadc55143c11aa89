//! Accepts TLS connections: bounded in number, each handshake with a deadline, each identity found once.
//!
//! A handshake runs on a task of its own, so that a slow client delays nobody. A connection past a bound is closed
//! at once: a client that waits in a full backlog learns nothing. No address has more handshakes under way, and no principal more
//! connections open, than it leaves to others.
//!
//! Load balancers have no certificate, so browsers could use up their share. On the HTTP edge, a
//! connection past its share may therefore take a place in a reserve, for one health probe.

use std::io;
use std::net::IpAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use banyan_consensus::network::{Accepted, Reloadable};
use banyan_domain::Principal;
use banyan_service::pipeline::admission::Gate;
use banyan_service::pipeline::limiter::{ConcurrencyLimiter, Permit};
use banyan_service::pipeline::panics::contained;
use rustls::ServerConfig;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;

use super::authority::{Authenticated, Authorities, IdentityFault};

/// The longest that a handshake may take.
const HANDSHAKE_DEADLINE: Duration = Duration::from_secs(5);
/// Handshakes under way at one time.
pub const HANDSHAKES_MAX: usize = 512;
/// The HTTP edge's reserve of connections for health probes.
pub const PROBES_MAX: usize = 128;
/// Connections that have finished their handshake and wait to be served.
const READY_CONNECTIONS_MAX: usize = 64;
/// Pause after the system refused to accept (out of descriptors), so that the loop does not spin.
const ACCEPT_RETRY_PAUSE: Duration = Duration::from_millis(50);

/// Who is behind a connection: found once, at its start, and carried by each of its requests.
#[derive(Debug, Clone)]
pub struct Peer(pub Result<Arc<Authenticated>, IdentityFault>);

/// An accepted TLS connection.
pub type Connection = Accepted<Peer, Place>;

/// What a connection holds while it is open.
pub enum Place {
    /// Part of its owner's share.
    Share(Permit<Owner>),
    /// Part of the reserve for health probes, which addresses share.
    Probe(Permit<IpAddr>),
}

/// Whose a connection is; none if it shows no certificate that is accepted.
type Owner = Option<Principal>;

/// What an acceptor needs.
pub struct AcceptorOptions {
    /// The name of the edge in metrics and logs: `client` or `http`.
    pub edge: &'static str,
    /// Where connections arrive.
    pub listener: TcpListener,
    /// How they are encrypted.
    pub tls: Reloadable<ServerConfig>,
    /// Who may be behind them.
    pub authorities: Arc<Authorities>,
    /// Open connections at one time.
    pub connections_max: usize,
    /// Further connections, each for one health probe.
    pub probes_max: usize,
    /// Where refusals are counted and recorded.
    pub gate: Arc<Gate>,
}

/// The loop that accepts until `stop`, to be run on a task, and the connections that it hands out.
pub fn accept_connections(
    options: AcceptorOptions,
    stop: CancellationToken,
) -> (impl Future<Output = ()> + Send, mpsc::Receiver<Connection>) {
    let (ready, connections) = mpsc::channel(READY_CONNECTIONS_MAX);
    (accept_loop(options, stop, ready), connections)
}

async fn accept_loop(
    options: AcceptorOptions,
    stop: CancellationToken,
    ready: mpsc::Sender<Connection>,
) {
    let places = Arc::new(ConcurrencyLimiter::new(options.connections_max));
    let probes = Arc::new(ConcurrencyLimiter::new(options.probes_max));
    let turns = ConcurrencyLimiter::new(HANDSHAKES_MAX);
    // Those not done when the loop ends are dropped with it.
    let mut handshakes = JoinSet::new();
    loop {
        let accepted = tokio::select! {
            () = stop.cancelled() => return,
            Some(_) = handshakes.join_next() => continue,
            accepted = options.listener.accept() => accepted,
        };
        let (stream, from) = match accepted {
            Ok((stream, from)) => (stream, from.ip()),
            Err(error) => {
                tracing::warn!(edge = options.edge, %error, "cannot accept a connection");
                tokio::time::sleep(ACCEPT_RETRY_PAUSE).await;
                continue;
            }
        };
        let Ok(turn) = turns.take(&from, Instant::now()) else {
            options
                .gate
                .metrics
                .tls_refused(options.edge, "too_many_handshakes");
            continue;
        };
        let handshake = Handshake {
            edge: options.edge,
            acceptor: options.tls.current().into(),
            authorities: Arc::clone(&options.authorities),
            gate: Arc::clone(&options.gate),
            ready: ready.clone(),
            places: Arc::clone(&places),
            probes: Arc::clone(&probes),
            from,
            turn,
        };
        handshakes.spawn(async move { drop(contained(pin!(handshake.run(stream))).await) });
    }
}

struct Handshake {
    edge: &'static str,
    acceptor: TlsAcceptor,
    authorities: Arc<Authorities>,
    gate: Arc<Gate>,
    ready: mpsc::Sender<Connection>,
    places: Arc<ConcurrencyLimiter<Owner>>,
    probes: Arc<ConcurrencyLimiter<IpAddr>>,
    from: IpAddr,
    /// Among the handshakes under way.
    turn: Permit<IpAddr>,
}

impl Handshake {
    fn place(&self, owner: &Owner) -> Option<Place> {
        let now = Instant::now();
        if let Ok(permit) = self.places.take(owner, now) {
            return Some(Place::Share(permit));
        }
        self.gate
            .metrics
            .tls_refused(self.edge, "too_many_connections");
        self.probes.take(&self.from, now).ok().map(Place::Probe)
    }

    async fn run(self, stream: TcpStream) {
        // Answers are small and waited for: Nagle's delay would only add to them.
        let _ = stream.set_nodelay(true);
        banyan_io::progress::limit_unsent(&stream);
        let shaken = tokio::time::timeout(HANDSHAKE_DEADLINE, self.acceptor.accept(stream)).await;
        let stream = match shaken {
            Ok(Ok(stream)) => stream,
            Ok(Err(error)) => {
                let reason = refusal_reason(&error);
                self.gate.metrics.tls_refused(self.edge, reason);
                if let Some(cause) = certificate_fault(reason) {
                    self.gate.authentication_failed(cause);
                }
                tracing::debug!(edge = self.edge, reason, "TLS handshake refused");
                return;
            }
            Err(_) => {
                self.gate
                    .metrics
                    .tls_refused(self.edge, "handshake_deadline");
                return;
            }
        };
        let peer = self
            .authorities
            .authenticate(stream.get_ref().1.peer_certificates());
        if let Err(fault) = &peer
            && *fault != IdentityFault::Missing
        {
            // The connection stays: each request on it gets an answer that says why it is refused.
            self.gate.metrics.tls_refused(self.edge, fault.label());
            tracing::warn!(
                edge = self.edge,
                reason = fault.label(),
                "client certificate not accepted"
            );
        }
        let owner = peer.as_ref().ok().map(|peer| peer.actor.principal.clone());
        let Some(place) = self.place(&owner) else {
            return;
        };
        drop(self.turn);
        let revoked = peer
            .as_ref()
            .ok()
            .map(|peer| self.authorities.revoked(peer));
        let mut connection = Connection::new(stream, Peer(peer.map(Arc::new)), place);
        if let Some(revoked) = revoked {
            connection = connection.until(revoked);
        }
        // Closed only when the edge is stopping.
        let _ = self.ready.send(connection).await;
    }
}

/// What auditors are told of a refused handshake, if its cause was the certificate.
fn certificate_fault(reason: &str) -> Option<&'static str> {
    Some(match reason {
        "expired" => "sign_in.expired",
        "unknown_authority" => "sign_in.unknown_authority",
        "revoked" => "sign_in.revoked",
        "invalid_certificate" => "sign_in.invalid_certificate",
        "no_certificate" => "sign_in.no_certificate",
        _ => return None,
    })
}

/// A word for metrics: what kind of handshake failure it was.
fn refusal_reason(error: &io::Error) -> &'static str {
    let cause = error
        .get_ref()
        .and_then(|inner| inner.downcast_ref::<rustls::Error>());
    match cause {
        Some(rustls::Error::InvalidCertificate(rustls::CertificateError::Expired)) => "expired",
        Some(rustls::Error::InvalidCertificate(rustls::CertificateError::ExpiredContext {
            ..
        })) => "expired",
        Some(rustls::Error::InvalidCertificate(rustls::CertificateError::UnknownIssuer)) => {
            "unknown_authority"
        }
        Some(rustls::Error::InvalidCertificate(rustls::CertificateError::Revoked)) => "revoked",
        Some(rustls::Error::InvalidCertificate(_)) => "invalid_certificate",
        Some(rustls::Error::NoCertificatesPresented) => "no_certificate",
        Some(rustls::Error::PeerIncompatible(_)) => "incompatible",
        Some(_) => "protocol",
        None => "closed",
    }
}
