//! A webhook subscriber on loopback, for tests and benchmarks.

use std::collections::BTreeMap;
use std::fs::OpenOptions;
use std::io::{self, Write as _};
use std::net::SocketAddr;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use axum::http::{HeaderMap, StatusCode, Uri};
use rand::RngExt as _;
use tokio::task::JoinSet;

use crate::cluster::wait_for;

/// The status for [`Receiver::respond`] that never responds.
pub const HANG: u16 = 0;

/// A request that was acknowledged.
#[derive(Clone)]
pub struct Received {
    pub headers: BTreeMap<String, String>,
    pub body: String,
}

impl Received {
    /// The body, or null if it is not JSON.
    pub fn json(&self) -> serde_json::Value {
        self.body.parse().unwrap_or_default()
    }
}

/// What one path has seen.
#[derive(Default)]
pub struct Inbox {
    pub acknowledged: Vec<Received>,
    /// All requests, acknowledged or not.
    pub attempts: usize,
    status: Option<u16>,
}

type Inboxes = Arc<Mutex<BTreeMap<String, Inbox>>>;

/// Serves every path, with 200 by default, until it is dropped.
pub struct Receiver {
    address: SocketAddr,
    inboxes: Inboxes,
    _server: JoinSet<io::Result<()>>,
}

impl Receiver {
    /// Listens on a free port.
    pub async fn start() -> io::Result<Self> {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
        let (address, inboxes) = (listener.local_addr()?, Inboxes::default());
        let shared = Arc::clone(&inboxes);
        let serve = move |uri: Uri, headers: HeaderMap, body: String| async move {
            let headers = headers
                .iter()
                .filter_map(|(name, it)| Some((name.to_string(), it.to_str().ok()?.to_owned())))
                .collect();
            let status = with_inbox(&shared, uri.path().trim_start_matches('/'), |inbox| {
                let status = inbox.status.unwrap_or(200);
                inbox.attempts += 1;
                inbox
                    .acknowledged
                    .extend((status == 200).then_some(Received { headers, body }));
                status
            });
            match StatusCode::from_u16(status) {
                Ok(status) => (status, [("location", "/redirected")]),
                Err(_) => std::future::pending().await,
            }
        };
        let mut server = JoinSet::new();
        server.spawn(axum::serve(listener, axum::Router::new().fallback(serve)).into_future());
        Ok(Self {
            address,
            inboxes,
            _server: server,
        })
    }

    /// Writes a new key into `folder`, and returns a node configuration that allows this receiver.
    pub fn config(&self, folder: &Path) -> io::Result<String> {
        let path = std::path::absolute(folder.join("webhooks.key"))?;
        let mut file = OpenOptions::new()
            .write(true)
            .create(true)
            .truncate(true)
            .mode(0o600)
            .open(&path)?;
        writeln!(
            file,
            "{}",
            hex::encode(rand::make_rng::<rand::rngs::StdRng>().random::<[u8; 32]>())
        )?;
        Ok(format!(
            "\n[webhooks]\nallow = [{:?}]\nkey_file = {path:?}\n",
            self.url("")
        ))
    }

    pub fn url(&self, path: &str) -> String {
        format!("http://{}/{path}", self.address)
    }

    /// Sets the status of a path's next responses. A redirect leads to the path `redirected`.
    pub fn respond(&self, path: &str, status: u16) {
        self.inbox(path, |inbox| inbox.status = Some(status));
    }

    pub fn inbox<T>(&self, path: &str, read: impl FnOnce(&mut Inbox) -> T) -> T {
        with_inbox(&self.inboxes, path, read)
    }

    /// Waits until a path has acknowledged at least `count` requests, and returns all of them.
    ///
    /// # Panics
    /// They do not arrive within two minutes.
    pub async fn wait(&self, path: &str, count: usize) -> Vec<Received> {
        let arrived = async || {
            self.inbox(path, |it| match it.acknowledged.len() {
                few if few < count => {
                    Err(format!("{few} of {count} after {} attempts", it.attempts))
                }
                _ => Ok(it.acknowledged.clone()),
            })
        };
        wait_for::condition("webhooks", Duration::from_secs(120), arrived)
            .await
            .expect(path)
    }
}

fn with_inbox<T>(inboxes: &Inboxes, path: &str, read: impl FnOnce(&mut Inbox) -> T) -> T {
    let mut inboxes = inboxes.lock().unwrap_or_else(PoisonError::into_inner);
    read(inboxes.entry(path.to_owned()).or_default())
}
