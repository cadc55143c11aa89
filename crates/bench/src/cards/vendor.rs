//! A stand-in for a vendor's ABIS. It offers only OSIA, delays every response, and passes everyone.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use axum::http::{Method, StatusCode, Uri};
use bytes::Bytes;
use serde::Deserialize;
use tokio::net::TcpSocket;
use tokio::task::JoinSet;

#[derive(Default)]
pub(super) struct Vendor {
    enrolled: Mutex<BTreeSet<String>>,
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

    fn answer(&self, method: &Method, path: &str, body: &[u8]) -> Option<&'static str> {
        const MATCH: &str = r#"{"decision":true}"#;
        self.calls.fetch_add(1, Ordering::Relaxed);
        let enrolled = || self.enrolled.lock().unwrap_or_else(PoisonError::into_inner);
        match Vec::from_iter(path.strip_prefix("/v1/")?.split('/'))[..] {
            ["galleries"] | ["identify", _] => Some("[]"),
            ["persons", id, .., "templates"] => enrolled().contains(id).then_some("[]"),
            ["persons", id, ..] if method == Method::POST => {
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
        }
    }
}
