//! An S3 client that uses only the configured credentials and contacts only its endpoint.

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use std::{fmt, fs};

use banyan_io::blocking::Resource;
use banyan_io::{https, pem};
use futures::future::BoxFuture;
use object_store::aws::{AmazonS3, AmazonS3Builder, AwsCredential, Checksum};
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpService,
};
use object_store::{BackoffConfig, ClientOptions, CredentialProvider, RetryConfig};
use reqwest::Url;
use rustls::RootCertStore;

use crate::name::is_segment;

/// Replaces the default connector, which follows redirects and reads proxy variables.
#[derive(Debug)]
struct Connector(reqwest::Client);

impl HttpConnector for Connector {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(Self(self.0.clone())))
    }
}

/// Keeps a refused certificate from being retried like other connection errors.
impl HttpService for Connector {
    fn call<'a, 'b>(
        &'a self,
        request: HttpRequest,
    ) -> BoxFuture<'b, Result<HttpResponse, HttpError>>
    where
        'a: 'b,
    {
        Box::pin(async move {
            let response = HttpService::call(&self.0, request).await;
            response.map_err(|error| match is_bad_certificate(&error) {
                true => HttpError::new(HttpErrorKind::Unknown, error),
                false => error,
            })
        })
    }
}

fn is_bad_certificate(error: &(dyn std::error::Error + 'static)) -> bool {
    // An I/O error does not return the error that it wraps as its source.
    let inner = match error.downcast_ref::<std::io::Error>() {
        Some(error) => error.get_ref().map(|it| it as _),
        None => error.source(),
    };
    matches!(
        error.downcast_ref(),
        Some(rustls::Error::InvalidCertificate(_))
    ) || inner.is_some_and(is_bad_certificate)
}

/// Validates an S3 endpoint without contacting it.
pub fn parse_endpoint(endpoint: &str) -> Result<Url, String> {
    let url = Url::parse(endpoint).map_err(|error| format!("invalid endpoint: {error}"))?;
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    let loopback = host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
    if !matches!((url.scheme(), loopback), ("https", _) | ("http", true)) {
        return Err("the endpoint must use https, or http on loopback".into());
    }
    if url.as_str().contains(['@', '?', '#']) {
        return Err("the endpoint must not contain credentials, a query or a fragment".into());
    }
    Ok(url)
}

/// How a site's client treats the endpoint.
#[derive(Clone, Copy, Default)]
pub(crate) struct Options<'a> {
    /// The CAs to trust instead of the system's.
    pub(crate) ca_file: Option<&'a Path>,
    /// Whether to retry for [`PATIENCE`], because no other site has the data.
    pub(crate) is_patient: bool,
}

/// How long a patient client retries a request that is throttled or finds no server.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);

/// Leaves most of a request's time for an attempt with the last credentials.
const CREDENTIALS_TIMEOUT: Duration = Duration::from_secs(1);

/// Reads the credentials for every request, so that a rotation needs no restart.
struct Credentials {
    file: PathBuf,
    /// Used while the file is unreadable, hung or half written.
    last: Mutex<Arc<AwsCredential>>,
}

impl fmt::Debug for Credentials {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.file.fmt(formatter)
    }
}

impl CredentialProvider for Credentials {
    type Credential = AwsCredential;

    fn get_credential<'a, 'b>(&'a self) -> BoxFuture<'b, object_store::Result<Arc<AwsCredential>>>
    where
        'a: 'b,
    {
        let file = self.file.clone();
        let resource = Resource::new(format!("credentials file {}", file.display()), 2);
        Box::pin(async move {
            let read = move || read_credentials(&file);
            let read = resource.run_within(CREDENTIALS_TIMEOUT, read).await;
            let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
            // The file may be half written. If the last credentials have expired, the request fails.
            if let Ok(Ok(current)) = read {
                *last = current;
            }
            Ok(Arc::clone(&last))
        })
    }
}

#[expect(
    clippy::disallowed_methods,
    reason = "runs at the start, or on a `Resource`"
)]
fn read_credentials(path: &Path) -> Result<Arc<AwsCredential>, String> {
    let file = path.display();
    let text = fs::read_to_string(path).map_err(|error| format!("cannot read {file}: {error}"))?;
    let text = text.trim_start_matches('\u{feff}').replace('\r', "\n");
    let required = |key| {
        let found = value(&text, key).map(String::from);
        found.ok_or_else(|| format!("{file} needs exactly one line `{key} = VALUE`"))
    };
    let is_token = |line: &str| line.trim_start().starts_with("aws_session_token");
    let token = text
        .lines()
        .any(is_token)
        .then(|| required("aws_session_token"));
    Ok(Arc::new(AwsCredential {
        token: token.transpose()?,
        key_id: required("aws_access_key_id")?,
        secret_key: required("aws_secret_access_key")?,
    }))
}

pub(crate) fn open(
    endpoint: &Url,
    (bucket, region): (&str, &str),
    credentials_file: &Path,
    options: Options<'_>,
) -> Result<AmazonS3, String> {
    if !is_segment(bucket) || !is_segment(region) {
        return Err("invalid bucket or region name".into());
    }
    let credentials = Credentials {
        last: Mutex::new(read_credentials(credentials_file)?),
        file: credentials_file.to_owned(),
    };
    let retry = RetryConfig {
        // One retry covers a stale pooled connection. After that, another site is a better choice.
        max_retries: if options.is_patient { 1_000 } else { 1 },
        retry_timeout: PATIENCE,
        backoff: BackoffConfig {
            max_backoff: Duration::from_secs(5),
            ..BackoffConfig::default()
        },
    };
    AmazonS3Builder::new()
        .with_endpoint(endpoint.as_str())
        .with_bucket_name(bucket)
        .with_region(region)
        .with_credentials(Arc::new(credentials))
        .with_http_connector(Connector(client(endpoint, options.ca_file)?))
        .with_retry(retry)
        .with_disable_bulk_delete(true)
        // Buckets with Object Lock refuse uploads without a checksum.
        .with_checksum_algorithm(Checksum::SHA256)
        .build()
        .map_err(|error| error.to_string())
}

/// Returns the value of `key` if it is set once and can be sent in an HTTP header.
fn value<'a>(text: &'a str, key: &str) -> Option<&'a str> {
    let pairs = text.lines().filter_map(|line| line.split_once('='));
    let mut matching = pairs.filter(|(name, _)| name.trim() == key);
    let value = matching.next()?.1.trim().trim_matches('"');
    let valid = !value.is_empty() && value.bytes().all(|byte| byte.is_ascii_graphic());
    (valid && matching.next().is_none()).then_some(value)
}

#[expect(
    clippy::disallowed_methods,
    reason = "runs at the start, or on a `Resource`"
)]
fn client(endpoint: &Url, ca_file: Option<&Path>) -> Result<reqwest::Client, String> {
    let roots = match (ca_file, endpoint.scheme()) {
        (Some(file), _) => pem::roots(file).map_err(|error| error.to_string())?,
        (None, "https") => https::system_roots(),
        (None, _) => RootCertStore::empty(),
    };
    let tls = https::tls().with_root_certificates(roots);
    https::client(tls.with_no_client_auth())
        .build()
        .map_err(|error| error.to_string())
}
