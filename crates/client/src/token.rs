//! Bearer tokens: where they come from, and how they are added to requests.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use banyan_wire::errors::{self, Code};
use banyan_wire::v1::ErrorDetail;
use tonic::metadata::AsciiMetadataValue;
use tonic::service::Interceptor;
use tonic::{Request, Status};

use crate::context::read_bounded;

/// Supplies an OpenID Connect access token. It is asked for every request, so a renewed token
/// takes effect at once.
#[derive(Clone)]
pub struct TokenSource(Arc<dyn Fn() -> io::Result<String> + Send + Sync>);

impl TokenSource {
    /// Takes tokens from a function, which must return quickly.
    pub fn new(current: impl Fn() -> io::Result<String> + Send + Sync + 'static) -> Self {
        Self(Arc::new(current))
    }

    /// Takes tokens from a file.
    #[must_use]
    pub fn file(path: PathBuf) -> Self {
        Self::new(move || match read_bounded(&path) {
            Ok(bytes) => Ok(String::from_utf8_lossy(&bytes).into_owned()),
            Err(error) => Err(io::Error::other(format!(
                "cannot read {}: {error}",
                path.display()
            ))),
        })
    }

    /// The current token, without surrounding white space.
    ///
    /// # Errors
    /// The source failed, or returned something other than one token.
    pub fn current(&self) -> io::Result<String> {
        let text = (self.0)()?;
        let token = text.trim_start_matches('\u{feff}').trim();
        let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~+/=".contains(&byte);
        if token.is_empty() || !token.bytes().all(allowed) {
            return Err(io::Error::other(
                "expected one access token and nothing else",
            ));
        }
        Ok(token.to_owned())
    }

    fn header(&self) -> io::Result<AsciiMetadataValue> {
        let value = format!("Bearer {}", self.current()?).parse();
        let mut value: AsciiMetadataValue = value.map_err(io::Error::other)?;
        value.set_sensitive(true);
        Ok(value)
    }
}

/// Adds the context's token, if it has one, to each request.
#[derive(Clone)]
pub(crate) struct AddToken(pub(crate) Option<TokenSource>);

impl Interceptor for AddToken {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        if let Some(source) = &self.0 {
            let value = source.header().map_err(|error| {
                errors::to_status(&ErrorDetail::new(
                    Code::AccessTokenInvalid,
                    error.to_string(),
                ))
            })?;
            request.metadata_mut().insert("authorization", value);
        }
        Ok(request)
    }
}
