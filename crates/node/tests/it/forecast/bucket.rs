//! An S3 endpoint on loopback that serves a directory, and misbehaves in a chosen way.

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use axum::body::Bytes;
use axum::response::{IntoResponse as _, Response};
use http::{Method, StatusCode, Uri};

pub(crate) const BUCKET: &str = "images";

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Defect {
    Hung,
    ReadOnly,
    RefusesDeletes,
}

/// Serves until the current runtime ends.
pub(crate) async fn serve(root: PathBuf, defect: Defect) -> SocketAddr {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let handler = move |method: Method, uri: Uri, body: Bytes| {
        let root = root.clone();
        async move {
            if defect == Defect::Hung {
                std::future::pending::<()>().await;
            }
            respond(&root, defect, (&method, &uri), &body)
        }
    };
    let router = axum::Router::new().fallback(handler);
    tokio::spawn(async move { axum::serve(listener, router).await });
    address
}

fn respond(root: &Path, defect: Defect, (method, uri): (&Method, &Uri), body: &[u8]) -> Response {
    let headers = [
        ("etag", "\"1\""),
        ("last-modified", "Thu, 01 Jan 2026 00:00:00 GMT"),
    ];
    // Nothing lists an image store while the tests run.
    let file = match uri.path().strip_prefix(&format!("/{BUCKET}/")) {
        Some(name) if root.exists() => root.join(name),
        _ => return StatusCode::SERVICE_UNAVAILABLE.into_response(),
    };
    match *method {
        Method::GET | Method::HEAD => match fs::read(file) {
            Ok(content) => (headers, content).into_response(),
            Err(_) => (StatusCode::NOT_FOUND, "<Code>NoSuchKey</Code>").into_response(),
        },
        Method::PUT if defect != Defect::ReadOnly => {
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            let staged = tempfile::NamedTempFile::new_in(root).unwrap();
            fs::write(&staged, body).unwrap();
            staged.persist(file).unwrap();
            headers.into_response()
        }
        _ => StatusCode::FORBIDDEN.into_response(),
    }
}
