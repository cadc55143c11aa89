//! Sends a sample's call over gRPC or HTTP, to the console, or through the command line.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fmt, fs};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use banyan_drill::cluster::LocalCluster;
use banyan_wire::codec::MessageCodec;
use banyan_wire::compiled::{Compiled as _, Reader};
use banyan_wire::v1::{self, batch_answer::Answer};
use bytes::Bytes;
use http::uri::PathAndQuery;
use serde::Serialize;
use serde_json::Value;
use tonic::client::Grpc;
use tonic::codec::BufferSettings;
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Endpoint, Identity};

use crate::access::http_client;
use crate::cli;
use crate::systems::banyan::{self, VOTERS};

/// The target of a command.
pub(super) const CLI: &str = "banyan";
const CALL_WITHIN: Duration = Duration::from_secs(600);
const REDIRECTS_MAX: usize = 4;
const BOUNDARY: &str = "banyan-bench-boundary";

#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Transport {
    Grpc,
    Http,
    Console,
    Cli,
}

struct Operation {
    name: &'static str,
    request: &'static str,
    grpc: &'static str,
    http: Option<&'static str>,
}

macro_rules! list {
    (routed { $($service:ident { $(
        #[$doc:meta] $name:ident($request:ident) -> $response:ident
            = $handler:ident in $($module:ident)::+:
            $access:ident, $effect:ident, $route:ident, $data:ident,
            $path:literal, $client:ident, $subject:ident, $releases:tt, $freshness:ident;
    )+ })+ } administration { $($admin:ident { $(
        $a_name:ident($a_request:ident) -> $a_response:ident
            = $a_handler:ident in $($a_module:ident)::+: $a_access:ident, $a_effect:ident;
    )+ })+ }) => {
        const OPERATIONS: &[Operation] = &[
            $($(operation!($service, $name, $request, Some($path)),)+)+
            $($(operation!($admin, $a_name, $a_request, None),)+)+
        ];
    };
}

macro_rules! operation {
    ($service:ident, $name:ident, $request:ident, $http:expr) => {
        Operation {
            name: stringify!($name),
            request: stringify!($request),
            grpc: concat!("/banyan.v1.", stringify!($service), "/", stringify!($name)),
            http: $http,
        }
    };
}

banyan_wire::operations!(list);

fn find(name: &str) -> Option<&'static Operation> {
    OPERATIONS.iter().find(|it| it.name == name)
}

/// The transports on which a target is measured.
pub(super) fn transports(target: &str) -> &'static [Transport] {
    match find(target) {
        Some(Operation { http: Some(_), .. }) => &[Transport::Grpc, Transport::Http],
        Some(_) => &[Transport::Grpc],
        None if target == CLI => &[Transport::Cli],
        None => &[Transport::Console],
    }
}

/// The caller has reached a limit that passes with time.
#[derive(Debug)]
pub(super) struct Overloaded;

impl fmt::Display for Overloaded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("refused by a rate limit or for overload")
    }
}

impl std::error::Error for Overloaded {}

/// A line of the table with its templates filled in.
pub(super) struct Call {
    pub(super) caller: String,
    pub(super) target: String,
    pub(super) input: String,
    /// Whether a batch over HTTP succeeds although some of its commands are rejected.
    pub(super) allows_rejections: bool,
}

/// One principal's connections to its node.
#[derive(Clone)]
struct Caller {
    origin: String,
    http: reqwest::Client,
    grpc: Channel,
}

pub(super) struct Callers {
    pub(super) cluster: LocalCluster,
    folder: PathBuf,
    connected: BTreeMap<String, Caller>,
}

impl Callers {
    pub(super) fn new(cluster: LocalCluster, folder: &Path) -> Self {
        Self {
            cluster,
            folder: folder.to_owned(),
            connected: BTreeMap::new(),
        }
    }

    /// Returns the text of a successful response, or `None` over gRPC. `transport` only matters
    /// for an operation that has two.
    pub(super) async fn send(
        &mut self,
        call: &Call,
        transport: Transport,
    ) -> Result<Option<String>> {
        let sending = async {
            if call.target == CLI {
                return Box::pin(self.command(call)).await.map(Some);
            }
            let caller = self.caller(&call.caller)?;
            let Some(operation) = find(&call.target) else {
                return Box::pin(caller.page(call, &self.folder)).await.map(Some);
            };
            match operation.http.filter(|_| transport != Transport::Grpc) {
                Some(path) => Box::pin(caller.json(path, call)).await.map(Some),
                None => Box::pin(caller.unary(operation, &call.input))
                    .await
                    .map(|()| None),
            }
        };
        tokio::time::timeout(CALL_WITHIN, sending).await?
    }

    async fn command(&self, call: &Call) -> Result<String> {
        let arguments = match call.caller.as_str() {
            "-" => call.input.clone(),
            name => format!(
                "--contexts cluster/pki/contexts.toml --as {name} {}",
                call.input
            ),
        };
        Ok(cli::run(&self.folder, &arguments).await?.output.to_string())
    }

    fn caller(&mut self, name: &str) -> Result<Caller> {
        if let Some(caller) = self.connected.get(name) {
            return Ok(caller.clone());
        }
        let node = match name.starts_with("province") {
            true => banyan::learner_site(0) + "-1",
            false => VOTERS[0].to_owned(),
        };
        let node = self
            .cluster
            .topology()
            .node(&node)
            .context("no such node")?;
        let layout = self.cluster.layout();
        let (certificate, key) = layout.client_files(name);
        let tls = ClientTlsConfig::new()
            .ca_certificate(Certificate::from_pem(fs::read(
                layout.pki().join("server-ca.pem"),
            )?))
            .identity(Identity::from_pem(fs::read(certificate)?, fs::read(key)?));
        let endpoint = Endpoint::from_shared(format!("https://{}", node.client_endpoint()))?;
        let caller = Caller {
            origin: format!("https://{}", node.http_endpoint()),
            http: http_client(&self.cluster, name)?,
            grpc: endpoint.tls_config(tls)?.tcp_nodelay(true).connect_lazy(),
        };
        self.connected.insert(name.to_owned(), caller.clone());
        Ok(caller)
    }
}

impl Caller {
    async fn unary(&self, operation: &Operation, json: &str) -> Result<()> {
        let message = banyan_http::translate(operation.request, json.as_bytes())
            .map_err(|detail| anyhow!("the sample is invalid: {}", detail.message))?;
        let mut client = Grpc::new(self.grpc.clone()).max_decoding_message_size(usize::MAX);
        client.ready().await?;
        let request = tonic::Request::new(Bytes::from(message));
        let codec = MessageCodec::<Bytes, Bytes>::new(Ok, BufferSettings::default());
        let path = PathAndQuery::from_static(operation.grpc);
        let response = match Box::pin(client.unary(request, path, codec)).await {
            Ok(response) => response.into_inner(),
            Err(status) if status.code() == tonic::Code::ResourceExhausted => {
                return Err(Overloaded.into());
            }
            Err(status) => bail!("{}: {}", operation.name, status.message()),
        };
        // Unlike HTTP, gRPC reports a rejected command in a successful response.
        let (reader, mut outcomes) = (Reader::sharing(&response), Vec::new());
        match operation.name {
            "Submit" => outcomes.extend(v1::SubmitResponse::decoded(reader)?.outcome),
            "SubmitBatch" => {
                for answer in v1::SubmitBatchResponse::decoded(reader)?.answers {
                    match answer.answer {
                        Some(Answer::Outcome(outcome)) => outcomes.push(outcome),
                        other => bail!("a command failed: {other:?}"),
                    }
                }
            }
            _ => {}
        }
        for outcome in outcomes {
            banyan::accepted(outcome).map_err(anyhow::Error::msg)?;
        }
        Ok(())
    }

    async fn json(&self, path: &str, call: &Call) -> Result<String> {
        let body: Value = serde_json::from_str(&call.input).context("the sample is invalid")?;
        let request = self
            .http
            .post(format!("{}{}{path}", self.origin, banyan_http::PREFIX))
            .header("content-type", "application/json")
            .header(
                "idempotency-key",
                body["idempotency_key"].as_str().unwrap_or("-"),
            )
            .body(call.input.clone());
        let text = successful(request.send().await?).await?;
        if call.target == "SubmitBatch" && !call.allows_rejections {
            let response: Value = serde_json::from_str(&text)?;
            let mut results = response["results"].as_array().into_iter().flatten();
            if let Some(error) = results.find_map(|it| it.get("error")) {
                bail!("a command failed: {error}");
            }
        }
        Ok(text)
    }

    /// Gets a page or posts a form, and follows redirects as a browser would.
    async fn page(&self, call: &Call, folder: &Path) -> Result<String> {
        let url = |path: &str| format!("{}{path}", self.origin);
        let mut request = self.http.get(url(&call.target));
        if !call.input.is_empty() {
            let (media_type, body) = form(&call.input, folder)?;
            let post = self
                .http
                .post(url(&call.target))
                .header("origin", &self.origin);
            request = post.header("content-type", media_type).body(body);
        }
        for _ in 0..REDIRECTS_MAX {
            let response = request.send().await?;
            match response.headers().get("location") {
                Some(path) if response.status().is_redirection() => {
                    request = self.http.get(url(path.to_str()?))
                }
                _ => return successful(response).await,
            }
        }
        bail!("too many redirects")
    }
}

async fn successful(response: reqwest::Response) -> Result<String> {
    let status = response.status();
    let text = response.text().await?;
    if status == http::StatusCode::TOO_MANY_REQUESTS {
        return Err(Overloaded.into());
    }
    ensure!(status.is_success(), "status {status}: {text:.300}");
    Ok(text)
}

/// Returns the media type and the body of a form.
fn form(fields: &str, folder: &Path) -> Result<(String, Vec<u8>)> {
    if !fields.contains("=@") {
        return Ok((
            "application/x-www-form-urlencoded".to_owned(),
            fields.into(),
        ));
    }
    let mut body = Vec::new();
    for (name, value) in fields.split('&').filter_map(|it| it.split_once('=')) {
        let (file_name, content) = match value.strip_prefix('@') {
            Some(file) => (
                format!("; filename=\"{file}\""),
                fs::read(folder.join(file))?,
            ),
            None => (String::new(), value.as_bytes().to_vec()),
        };
        let head = format!("Content-Disposition: form-data; name=\"{name}\"{file_name}");
        body.extend_from_slice(format!("--{BOUNDARY}\r\n{head}\r\n\r\n").as_bytes());
        body.extend_from_slice(&content);
        body.extend_from_slice(b"\r\n");
    }
    body.extend_from_slice(format!("--{BOUNDARY}--\r\n").as_bytes());
    Ok((format!("multipart/form-data; boundary={BOUNDARY}"), body))
}
