//! Sends webhooks over HTTP to the destinations on the allow-list.

use std::error::Error;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use banyan_oidc::{ProviderError, http_client, parse_endpoint};
use banyan_service::pipeline::clock::{Clock as _, SystemClock};
use banyan_service::sharing::feed::{Failure, Post, Transport};
use futures::future::{BoxFuture, TryFutureExt as _};
use reqwest::{Client, Url};

const TIMEOUT: Duration = Duration::from_secs(10);
/// A response is read only so that its connection can be reused.
const RESPONSE_BYTES_MAX: usize = 16 << 10;

/// Neither client follows redirects or uses a proxy.
pub(crate) struct Sender {
    allow: Vec<Url>,
    https: Client,
    loopback: Client,
}

impl Sender {
    pub(crate) fn new(allow: Vec<Url>, ca_file: Option<&Path>) -> Result<Self, ProviderError> {
        Ok(Self {
            allow,
            https: http_client(ca_file, true)?,
            loopback: http_client(None, false)?,
        })
    }
}

impl Transport for Sender {
    fn check(&self, url: &str) -> Result<(), &'static str> {
        destination(&self.allow, url).map(drop)
    }

    fn post(&self, post: Post) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(self.deliver(post).map_err(|it| it.cause))
    }

    fn deliver(&self, post: Post) -> BoxFuture<'_, Result<(), Failure>> {
        Box::pin(async move {
            let url = destination(&self.allow, &post.url).map_err(String::from)?;
            let client = if url.scheme() == "https" {
                &self.https
            } else {
                &self.loopback
            };
            let mut request = client
                .post(url)
                .timeout(TIMEOUT)
                .header("content-type", "application/json");
            for (name, value) in post.headers {
                request = request.header(name, value);
            }
            let mut response = request
                .body(post.body)
                .send()
                .await
                .map_err(|it| root_cause(&it.without_url()))?;
            if !response.status().is_success() {
                return Err(Failure {
                    cause: format!("the subscriber responded with {}", response.status()),
                    status: Some(response.status().as_u16()),
                    retry_after: retry_after(response.headers(), SystemClock.now_ms()),
                });
            }
            let mut read = 0;
            while read < RESPONSE_BYTES_MAX
                && let Ok(Some(chunk)) = response.chunk().await
            {
                read += chunk.len();
            }
            Ok(())
        })
    }
}

/// `Retry-After` holds seconds or a date.
fn retry_after(headers: &http::HeaderMap, now_ms: i64) -> Option<Duration> {
    let text = headers.get("retry-after")?.to_str().ok()?.trim();
    text.parse().map(Duration::from_secs).ok().or_else(|| {
        let date = httpdate::parse_http_date(text)
            .ok()?
            .duration_since(UNIX_EPOCH)
            .ok()?;
        date.checked_sub(Duration::from_millis(now_ms.unsigned_abs()))
    })
}

fn root_cause(error: &(dyn Error + 'static)) -> String {
    error
        .source()
        .map_or_else(|| error.to_string().chars().take(200).collect(), root_cause)
}

/// Parses a destination or an entry of the allow-list.
pub(crate) fn parse_url(text: &str) -> Result<Url, &'static str> {
    let url = parse_endpoint(text)?;
    // Servers disagree on where a path with `%2f` or `;` leads.
    let is_plain = url
        .path()
        .bytes()
        .all(|it| it.is_ascii_alphanumeric() || b"/-._~".contains(&it));
    is_plain
        .then_some(url)
        .ok_or("must have only letters, digits and / - . _ ~ in its path")
}

fn destination(allow: &[Url], text: &str) -> Result<Url, &'static str> {
    let url = parse_url(text)?;
    let is_allowed = allow.iter().any(|entry| {
        let rest = url.path().strip_prefix(entry.path().trim_end_matches('/'));
        rest.is_some_and(|it| it.is_empty() || it.starts_with('/'))
            && entry.origin() == url.origin()
    });
    is_allowed
        .then_some(url)
        .ok_or("is not on the allow-list (webhooks.allow)")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_destination_needs_the_origin_and_path_of_an_entry() {
        let allow = [parse_url("https://tax.example/hooks").unwrap()];
        for (url, allowed) in [
            ("https://tax.example/hooks", true),
            ("https://TAX.example:443/hooks/deaths?v=1", true),
            ("http://tax.example/hooks", false),
            ("https://tax.example:444/hooks", false),
            ("https://tax.example.other.example/hooks", false),
            ("https://user@tax.example/hooks", false),
            ("https://tax.example/hooks2", false),
            ("https://tax.example/hooks/../other", false),
            ("https://tax.example/hooks/%2e%2e/other", false),
            ("https://tax.example/hooks/..%2fother", false),
            ("https://tax.example/hooks/..;/other", false),
            ("", false),
        ] {
            assert_eq!(destination(&allow, url).is_ok(), allowed, "{url}");
            assert!(destination(&[], url).is_err());
        }
    }
}
