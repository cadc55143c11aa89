//! Errors of starting the service and of requests.

use std::fmt::Display;
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

use axum::http::StatusCode;
use banyan_card::image::DecoderUnavailable;

/// Why the service cannot start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error("invalid configuration in {path}: {cause}")]
    Config { path: PathBuf, cause: String },
    #[error(transparent)]
    Models(#[from] banyan_biometrics::face::ModelError),
    #[error("cannot use the data directory {path}")]
    Data { path: PathBuf, source: io::Error },
    #[error("cannot listen on {address}")]
    Listen {
        address: SocketAddr,
        source: io::Error,
    },
    #[error(transparent)]
    Tls(#[from] banyan_abis_client::SetupError),
    #[error(transparent)]
    Keys(#[from] banyan_objects::OpenError),
}

/// A failed request. The message never quotes the request.
#[derive(Debug)]
pub(crate) struct Failure {
    pub(crate) status: StatusCode,
    pub(crate) message: String,
}

impl Failure {
    pub(crate) fn new(status: StatusCode, message: impl Display) -> Self {
        Self {
            status,
            message: message.to_string(),
        }
    }

    pub(crate) fn invalid(message: impl Display) -> Self {
        Self::new(StatusCode::BAD_REQUEST, message)
    }

    pub(crate) fn not_found(what: &str) -> Self {
        Self::new(StatusCode::NOT_FOUND, format!("no such {what}"))
    }

    pub(crate) fn unavailable(message: impl Display) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, message)
    }

    pub(crate) fn internal(error: impl Display) -> Self {
        tracing::error!(%error, "operation failed");
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, error)
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self::internal(format!("cannot use the data directory: {error}"))
    }
}

impl From<DecoderUnavailable> for Failure {
    fn from(error: DecoderUnavailable) -> Self {
        tracing::error!(%error, "cannot decode an image");
        Self::unavailable(error)
    }
}
