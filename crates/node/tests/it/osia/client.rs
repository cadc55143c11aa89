//! An OSIA client that keeps the responses from which `make test-osia` counts operations.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use banyan_wire::v1::drafts_client::DraftsClient;
use banyan_wire::v1::{self, consistency::Level, get_person_request::Number};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tonic::transport::Channel;

use crate::certificates::{CLUSTER, Leaf, Signer};
use crate::cluster::TestCluster;
use crate::http_edge::connect_to;

pub(super) const CENTRE: &str = "client/centre/centre/-";
pub(super) const HOME: &str = "client/home/registrar/01";
pub(super) const AWAY: &str = "client/away/registrar/40";
pub(super) const AGENCY: &str = "client/agency/agency/-";

const VERIFIED: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/osia");
const LATEST: Option<v1::Consistency> = Some(v1::Consistency {
    level: Some(Level::Linearizable(v1::Linearizable {})),
    forward: false,
});
static TRANSACTIONS: AtomicU64 = AtomicU64::new(0);

#[derive(Clone)]
pub(super) struct Osia<'a> {
    pub(super) cluster: &'a TestCluster,
    pub(super) node: usize,
    identity: String,
    headers: String,
    /// The successful responses, by operation.
    seen: Arc<Mutex<BTreeMap<&'static str, Vec<Value>>>>,
}

pub(super) struct Response {
    pub(super) status: u16,
    pub(super) head: String,
    pub(super) body: Vec<u8>,
}

impl Response {
    pub(super) fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_default()
    }
}

impl<'a> Osia<'a> {
    pub(super) fn new(cluster: &'a TestCluster, identity: &str) -> Self {
        let identity = format!("banyan://{CLUSTER}/{identity}");
        Self {
            cluster,
            node: 0,
            identity,
            headers: String::new(),
            seen: Arc::default(),
        }
    }

    pub(super) fn with(&self, header: &str, value: &str) -> Self {
        Self {
            headers: format!("{}{header}: {value}\r\n", self.headers),
            ..self.clone()
        }
    }

    pub(super) async fn ok(&self, line: &str, body: Value) -> Value {
        let response = self.send(line, body).await;
        assert!(
            response.status < 300,
            "{line}: {} {}",
            response.status,
            response.json()
        );
        response.json()
    }

    pub(super) async fn get(&self, path: &str) -> Value {
        self.ok(&format!("GET {path}"), Value::Null).await
    }

    /// Expects an error with this status and code.
    pub(super) async fn fails(&self, line: &str, body: Value, expected: (u16, u64)) {
        let response = self.send(line, body).await;
        let code = response.json()["code"].as_u64().unwrap_or_default();
        assert_eq!(
            (response.status, code),
            expected,
            "{line}: {}",
            response.json()
        );
    }

    pub(super) async fn send(&self, line: &str, body: Value) -> Response {
        let body = if body.is_null() {
            String::new()
        } else {
            body.to_string()
        };
        self.raw(line, "application/json", body.as_bytes()).await
    }

    /// `line` is a method and a path below `/osia`. Adds a `transactionId` where one is needed.
    pub(super) async fn raw(&self, line: &str, media_type: &str, body: &[u8]) -> Response {
        let (method, target) = line.split_once(' ').unwrap();
        let mut target = format!("/osia{target}");
        let operation = banyan_osia::operation_id(method, target.split('?').next().unwrap());
        if !["transactionId", "/notification/", "/dataaccess/"]
            .iter()
            .any(|it| line.contains(it))
        {
            let separator = if line.contains('?') { '&' } else { '?' };
            target += &format!(
                "{separator}transactionId={}",
                TRANSACTIONS.fetch_add(1, Ordering::Relaxed)
            );
        }
        let head = format!(
            "{method} {target} HTTP/1.1\r\nHost: node\r\nConnection: close\r\n{}\
             Content-Type: {media_type}\r\nContent-Length: {}\r\n\r\n",
            self.headers,
            body.len()
        );
        let mut stream =
            Box::pin(Box::pin(connect_to(self.cluster, self.node, Some(self.leaf()))).await);
        // A node may refuse a request, and close the connection, before it has read the body.
        let _ = stream.write_all(&[head.as_bytes(), body].concat()).await;
        let _ = stream.flush().await;
        let mut head = Vec::new();
        let _ = stream.read_to_end(&mut head).await;
        let body = head.split_off(
            head.windows(4)
                .position(|it| it == b"\r\n\r\n")
                .expect(line)
                + 4,
        );
        let head = String::from_utf8(head).unwrap();
        let response = Response {
            status: head[9..12].parse().unwrap(),
            head,
            body,
        };
        if let Some(operation) = operation.filter(|_| response.status < 300) {
            let kept =
                json!({"head": response.head, "body": String::from_utf8_lossy(&response.body)});
            self.seen
                .lock()
                .unwrap()
                .entry(operation)
                .or_default()
                .push(kept);
        }
        response
    }

    /// Counts operations as implemented. Call it after checking their results through gRPC.
    pub(super) fn verified(&self, operations: &[&str]) {
        std::fs::create_dir_all(VERIFIED).unwrap();
        for operation in operations {
            let responses = json!(self.seen.lock().unwrap().get(*operation).expect(operation));
            std::fs::write(
                format!("{VERIFIED}/{operation}.json"),
                responses.to_string(),
            )
            .unwrap();
        }
    }

    /// A gRPC channel with this client's identity.
    pub(super) async fn channel(&self) -> Channel {
        self.cluster
            .channel(self.node, self.cluster.pki.identity(&self.leaf()))
            .await
    }

    /// A draft, as the centre reads it through gRPC.
    pub(super) async fn draft(&self, kind: v1::DraftKind, id: &str) -> v1::Draft {
        self.drafts(kind, id, 0).await.pop().expect(id)
    }

    pub(super) async fn drafts(
        &self,
        kind: v1::DraftKind,
        id: &str,
        version: u32,
    ) -> Vec<v1::Draft> {
        let mut client = DraftsClient::new(
            self.cluster
                .channel(self.node, self.cluster.pki.centre())
                .await,
        );
        let request = v1::ListDraftsRequest {
            kind: kind.into(),
            id: id.into(),
            version,
            consistency: LATEST,
            ..Default::default()
        };
        client
            .list_drafts(request)
            .await
            .unwrap()
            .into_inner()
            .drafts
    }

    /// A record, as the centre reads it through gRPC.
    pub(super) async fn record(&self, pin: &str) -> v1::PersonVersion {
        let request = v1::GetPersonRequest {
            number: Some(Number::Pin(pin.into())),
            consistency: LATEST,
            ..Default::default()
        };
        let response = Box::pin(self.cluster.centre(self.node).await.get_person(request)).await;
        response.unwrap().into_inner().person.unwrap()
    }

    pub(super) fn leaf(&self) -> Leaf {
        Leaf::new(&[&self.identity], Signer::Client)
    }
}
