//! An S3 client that uses only the configured credentials and contacts only its endpoint.

use std::fs;
use std::net::IpAddr;
use std::path::Path;

use banyan_io::https;
use object_store::aws::{AmazonS3, AmazonS3Builder, Checksum};
use object_store::client::{HttpClient, HttpConnector};
use object_store::{ClientOptions, RetryConfig};
use reqwest::Url;

use crate::name::is_segment;

/// Replaces the default connector, which follows redirects and reads proxy variables.
#[derive(Debug)]
struct Connector(reqwest::Client);

impl HttpConnector for Connector {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.0.clone()))
    }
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

pub(crate) fn open(
    endpoint: &Url,
    bucket: &str,
    region: &str,
    credentials_file: &Path,
) -> Result<AmazonS3, String> {
    if !is_segment(bucket) || !is_segment(region) {
        return Err("invalid bucket or region name".into());
    }
    let file = credentials_file.display();
    let text = fs::read_to_string(credentials_file)
        .map_err(|error| format!("cannot read {file}: {error}"))?;
    let credential = |key| {
        value(&text, key).ok_or_else(|| format!("{file} needs exactly one line `{key} = VALUE`"))
    };
    let mut builder = AmazonS3Builder::new();
    if text
        .lines()
        .any(|line| line.trim_start().starts_with("aws_session_token"))
    {
        builder = builder.with_token(credential("aws_session_token")?);
    }
    builder
        .with_endpoint(endpoint.as_str())
        .with_bucket_name(bucket)
        .with_region(region)
        .with_access_key_id(credential("aws_access_key_id")?)
        .with_secret_access_key(credential("aws_secret_access_key")?)
        .with_http_connector(Connector(client(endpoint)?))
        // One retry covers a stale pooled connection. After that, another site is a better choice.
        .with_retry(RetryConfig { max_retries: 1, ..RetryConfig::default() })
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

fn client(endpoint: &Url) -> Result<reqwest::Client, String> {
    let roots = match endpoint.scheme() {
        "https" => https::system_roots(),
        _ => rustls::RootCertStore::empty(),
    };
    let tls = https::tls().with_root_certificates(roots);
    https::client(tls.with_no_client_auth())
        .build()
        .map_err(|error| error.to_string())
}
