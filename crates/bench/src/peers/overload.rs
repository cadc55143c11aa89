//! Unary registrations at three times the cluster's capacity, against that capacity.
//!
//! Each call is sent once and retry hints are ignored. The generator must outrun the cluster, so it
//! has a core of its own and speaks HTTP/2 directly instead of through the client library.

use std::sync::Arc;

use anyhow::{Context as _, bail, ensure};
use banyan_client::{Context, new_key};
use banyan_wire::errors::{self, Code};
use banyan_wire::v1;
use bytes::{BufMut as _, Bytes};
use h2::client::SendRequest;
use http::{Request, Uri};
use prost::Message as _;
use rustls::pki_types::ServerName;
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio_rustls::TlsConnector;

use super::{Bench, say};
use crate::cores;
use crate::load::{self, Failure, Target};
use crate::rows::{Row, System};
use crate::systems::Source;
use crate::systems::banyan::{self, Banyan, Timing};

const CONNECTIONS: usize = 32;
/// Concurrent calls while the capacity is measured.
const OUTSTANDING: usize = 256;
const OVERLOAD: f64 = 3.0;
/// Below this share of the intended rate, the generator was the limit.
const SENT_SHARE_MIN: f64 = 0.95;
/// The compression flag and the length of a gRPC message.
const PREFIX_BYTES: usize = 5;

pub(super) async fn measure(bench: &mut Bench) -> anyhow::Result<()> {
    let count = std::thread::available_parallelism()?.get();
    ensure!(count > 1, "the generator needs a core of its own");
    let mut banyan = Banyan::start(&bench.folder.join("overload"), Timing::Local).await?;
    for state in banyan.cluster.status().await? {
        cores::keep_on(state.pid.context("a node has no process")?, 0..count - 1)?;
    }
    let own = i32::try_from(std::process::id())?;
    cores::keep_on(own, count - 1..count)?;
    let result = alternate(bench, &mut banyan).await;
    cores::keep_on(own, 0..count)?;
    result
}

async fn alternate(bench: &mut Bench, banyan: &mut Banyan) -> anyhow::Result<()> {
    let source = Source::new(Arc::clone(&bench.persons));
    let context = banyan.unary(1)?[0].context().clone();
    for alternation in 1..=bench.plan.alternations {
        banyan.caught_up().await?;
        let leader = banyan.leader().await?;
        let target = Arc::new(Flood::connect(&context, &leader, source.clone()).await?);
        let capacity = load::closed(&target, OUTSTANDING, bench.plan.window).await;
        let rate = capacity.per_second * OVERLOAD;
        bench
            .note(Row::Overload, System::Banyan, alternation, capacity)
            .await;
        let figures = load::open(&target, CONNECTIONS, rate, bench.plan.window).await;
        let sent = figures.sending.clone().unwrap_or_default();
        let refused = figures.refusals.clone().unwrap_or_default();
        say(&format!(
            "  sent {:.0} of {rate:.0}/s, late p99 {} us; refused {:.0}/s, p50 {} p99 {} us",
            sent.per_second, sent.late_p99_us, refused.per_second, refused.p50_us, refused.p99_us
        ));
        ensure!(
            bench.plan.quick || sent.per_second >= SENT_SHARE_MIN * rate,
            "the generator could not send {rate:.0} calls a second"
        );
        bench
            .note(
                Row::Overload,
                System::BanyanOverloaded,
                alternation,
                figures,
            )
            .await;
    }
    Ok(())
}

/// Registrations at one node.
struct Flood {
    uri: Uri,
    senders: Vec<SendRequest<Bytes>>,
    source: Source,
    _connections: JoinSet<Result<(), h2::Error>>,
}

impl Flood {
    async fn connect(context: &Context, node: &str, source: Source) -> anyhow::Result<Self> {
        let url = &context
            .target(node)
            .context("the leader has no endpoint")?
            .url;
        let uri: Uri = format!("{url}/banyan.v1.Registry/Submit").parse()?;
        let address = uri.authority().context("the endpoint has no host")?;
        let name = ServerName::try_from(address.host().to_owned())?;
        let mut tls = context.tls_config(true)?;
        tls.alpn_protocols = vec![b"h2".to_vec()];
        let tls = TlsConnector::from(Arc::new(tls));
        let (mut senders, mut connections) = (Vec::new(), JoinSet::new());
        for _ in 0..CONNECTIONS {
            let stream = TcpStream::connect(address.as_str()).await?;
            stream.set_nodelay(true)?;
            let stream = tls.connect(name.clone(), stream).await?;
            let (sender, connection) = h2::client::handshake(stream).await?;
            senders.push(sender);
            connections.spawn(connection);
        }
        Ok(Self {
            uri,
            senders,
            source,
            _connections: connections,
        })
    }

    /// The outer error is the transport's.
    async fn submit(&self, slot: usize, message: Bytes) -> anyhow::Result<Result<u64, Failure>> {
        let request = Request::post(self.uri.clone())
            .header("content-type", "application/grpc")
            .header("te", "trailers")
            .header("grpc-timeout", "5S")
            .body(())?;
        let mut sender = self.senders[slot % CONNECTIONS].clone().ready().await?;
        let (response, mut body) = sender.send_request(request, false)?;
        // A refusal may already have closed the stream. The response tells.
        let _ = body.send_data(message, true);
        let mut response = response.await?;
        if let Some(status) = tonic::Status::from_header_map(response.headers()) {
            let Some(detail) =
                errors::from_status(&status).filter(|it| it.known_code() == Some(Code::Overloaded))
            else {
                bail!("{}", status.message());
            };
            return Ok(Err(Failure::Refused {
                hint: detail.retry_after().is_some(),
            }));
        }
        let mut bytes = Vec::new();
        while let Some(chunk) = response.body_mut().data().await.transpose()? {
            response
                .body_mut()
                .flow_control()
                .release_capacity(chunk.len())?;
            bytes.extend_from_slice(&chunk);
        }
        let answer = v1::SubmitResponse::decode(bytes.get(PREFIX_BYTES..).unwrap_or_default())?;
        Ok(banyan::accepted(answer.outcome.unwrap_or_default())
            .map(|_| 1)
            .map_err(Failure::from))
    }
}

impl Target for Flood {
    type Request = Bytes;

    fn request(&self, _slot: usize) -> Bytes {
        let request = v1::SubmitRequest {
            idempotency_key: Bytes::copy_from_slice(new_key().as_bytes()),
            command: Some(self.source.next().command),
            dry_run: false,
            hint_leader: true,
            queue: false,
            sent_before: false,
        };
        let request = request.encode_to_vec();
        let mut message = Vec::with_capacity(PREFIX_BYTES + request.len());
        message.put_u8(0);
        message.put_u32(request.len() as u32);
        message.put_slice(&request);
        message.into()
    }

    async fn call(&self, slot: usize, message: Bytes) -> Result<u64, Failure> {
        self.submit(slot, message)
            .await
            .map_err(|error| error.to_string())?
    }
}
