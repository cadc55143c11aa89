//! A stand-in for a vendor's ABIS. It offers only OSIA, delays every response, and passes everyone.
//! A search finds the capture whose first image is that of the probe.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use axum::http::{Method, StatusCode, Uri};
use bytes::Bytes;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::net::TcpSocket;
use tokio::task::JoinSet;

#[derive(Default)]
pub(super) struct Vendor {
    enrolled: Mutex<BTreeSet<String>>,
    /// The id of each capture, by the hash of its first image.
    index: Mutex<BTreeMap<u64, String>>,
    pub(super) calls: AtomicU64,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Pair {
    biometric_data2: [Image; 1],
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Image {
    biometric_sub_type: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Capture<'a> {
    #[serde(borrow)]
    biometric_data: Vec<Content<'a>>,
}

#[derive(Deserialize)]
struct Content<'a> {
    image: &'a str,
}

fn first_image_hash(body: &[u8]) -> Option<u64> {
    let capture: Capture<'_> = serde_json::from_slice(body).ok()?;
    let mut hasher = DefaultHasher::new();
    capture.biometric_data.first()?.image.hash(&mut hasher);
    Some(hasher.finish())
}

impl Vendor {
    /// Accepts connections until the returned set is dropped.
    pub(super) fn serve(
        self: Arc<Self>,
        address: SocketAddr,
        delay: Duration,
    ) -> std::io::Result<JoinSet<std::io::Result<()>>> {
        crate::process::raise_open_files()?;
        let socket = TcpSocket::new_v4()?;
        socket.set_reuseaddr(true)?;
        socket.bind(address)?;
        let respond = move |method: Method, uri: Uri, body: Bytes| {
            let answer = self.answer(&method, uri.path(), &body);
            async move {
                tokio::time::sleep(delay).await;
                answer.ok_or(StatusCode::NOT_FOUND)
            }
        };
        let mut server = JoinSet::new();
        server.spawn(
            axum::serve(socket.listen(4_096)?, axum::Router::new().fallback(respond)).into_future(),
        );
        Ok(server)
    }

    fn answer(&self, method: &Method, path: &str, body: &[u8]) -> Option<String> {
        const MATCH: &str = r#"{"decision":true}"#;
        self.calls.fetch_add(1, Ordering::Relaxed);
        let enrolled = || self.enrolled.lock().unwrap_or_else(PoisonError::into_inner);
        let index = || self.index.lock().unwrap_or_else(PoisonError::into_inner);
        let answer = match Vec::from_iter(path.strip_prefix("/v1/")?.split('/'))[..] {
            ["galleries"] => Some("[]"),
            ["identify", _] => {
                let hash = first_image_hash(body)?;
                let id = index().get(&hash).cloned();
                let hit = id.map(|id| json!({"personId": id, "rank": 1, "score": 100}));
                return Some(Value::from_iter(hit).to_string());
            }
            ["persons", id, .., "templates"] => enrolled().contains(id).then_some("[]"),
            ["persons", id, ..] if method == Method::POST => {
                let hash = first_image_hash(body)?;
                index().insert(hash, id.to_owned());
                enrolled().insert(id.to_owned());
                Some(r#"{"personId":"","encounterId":""}"#)
            }
            ["verify", _, _] => Some(MATCH),
            ["verify"] => {
                // A finger matches its flat image, and no other finger.
                let [reference] = serde_json::from_slice::<Pair>(body).ok()?.biometric_data2;
                let is_flat = reference.biometric_sub_type.starts_with("PLAIN");
                Some(if is_flat {
                    MATCH
                } else {
                    r#"{"decision":false}"#
                })
            }
            _ => None,
        };
        answer.map(str::to_owned)
    }
}
