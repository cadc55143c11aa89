//! One HTTP exchange with the ABIS, bounded in time and size.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use banyan_io::expansion;
use reqwest::{Method, StatusCode, Url};
use ring::rand::{SecureRandom as _, SystemRandom};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::sync::Semaphore;

use crate::body::Body;
use crate::{Error, Options, SetupError, check_id, parse_url};

/// The calls that one client has in flight, each on its own connection. Further calls wait.
pub const CALLS_MAX: usize = 1_024;
const RESPONSE_BYTES_MAX: usize = 4 << 20;
/// A gallery page of 10,000 encounters is charged 10 MiB.
const PARSED_BYTES_MAX: usize = 32 << 20;
const MESSAGE_CHARS_MAX: usize = 200;
const RELOAD_INTERVAL: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub(crate) struct Transport {
    pub(crate) base: Url,
    calls: Semaphore,
    options: Options,
    /// The HTTP client and when its credentials were read. A failure discards it, so that the
    /// retry uses a renewed certificate or token.
    http: Mutex<Option<(reqwest::Client, Instant)>>,
}

pub(crate) struct Reply {
    pub(crate) status: StatusCode,
    body: Vec<u8>,
}

impl Transport {
    pub(crate) fn new(options: Options) -> Result<Self, SetupError> {
        Ok(Self {
            base: parse_url(&options.url).map_err(SetupError::Url)?,
            http: Mutex::new(Some((options.http_client()?, Instant::now()))),
            calls: Semaphore::new(CALLS_MAX),
            options,
        })
    }

    pub(crate) async fn send(
        &self,
        method: Method,
        path: &[&str],
        query: &[(&str, usize)],
        body: Option<&Body<'_>>,
    ) -> Result<Reply, Error> {
        let _call = self.calls.acquire().await;
        let mut request = self
            .http()?
            .request(method, self.url(path, query)?)
            .header("accept", "application/json");
        if let Some(body) = body {
            request = request
                .header("content-type", "application/json")
                .body(body.encode());
        }
        let reply = Box::pin(exchange(request)).await;
        // A vendor may forbid paths outside OSIA, which says nothing about the credentials.
        if path != ["status"]
            && matches!(
                reply.as_ref().map(|it| it.status.as_u16()),
                Err(_) | Ok(401 | 403)
            )
        {
            *self.http.lock().unwrap_or_else(PoisonError::into_inner) = None;
        }
        reply
    }

    fn url(&self, path: &[&str], query: &[(&str, usize)]) -> Result<Url, Error> {
        path.iter()
            .try_for_each(|id| check_id(id))
            .map_err(|rule| Error::Refused(format!("an id {rule}")))?;
        let mut transaction = [0; 16];
        SystemRandom::new()
            .fill(&mut transaction)
            .map_err(|_| Error::Unavailable("the system has no random numbers".into()))?;
        let mut url = self.base.clone();
        url.set_path(&format!(
            "{}/{}",
            self.base.path().trim_end_matches('/'),
            path.join("/")
        ));
        url.query_pairs_mut()
            .append_pair("transactionId", &hex::encode(transaction))
            .extend_pairs(query.iter().map(|(name, value)| (name, value.to_string())));
        Ok(url)
    }

    fn http(&self) -> Result<reqwest::Client, Error> {
        let mut cached = self.http.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((client, read_at)) = &*cached
            && read_at.elapsed() < RELOAD_INTERVAL
        {
            return Ok(client.clone());
        }
        let client = self
            .options
            .http_client()
            .map_err(|it| Error::Unavailable(it.to_string()))?;
        *cached = Some((client.clone(), Instant::now()));
        Ok(client)
    }
}

impl Reply {
    /// Fails unless the operation is complete. A 202 only promises a callback.
    pub(crate) fn done(&self) -> Result<(), Error> {
        match self.status.as_u16() {
            200 | 201 | 204 => Ok(()),
            400 => Err(Error::Refused(self.message())),
            404 => Err(Error::NotFound),
            status => Err(Error::Unavailable(format!(
                "HTTP {status}: {}",
                self.message()
            ))),
        }
    }

    pub(crate) fn json<T: DeserializeOwned>(&self) -> Result<T, Error> {
        self.done()?;
        // The parser's message can quote the response.
        serde_json::from_slice(&self.body)
            .map_err(|_| Error::Unavailable("its response does not follow OSIA".into()))
    }

    fn message(&self) -> String {
        let error: Value = serde_json::from_slice(&self.body).unwrap_or_default();
        printable(error["message"].as_str().unwrap_or("no reason given"))
    }
}

async fn exchange(request: reqwest::RequestBuilder) -> Result<Reply, Error> {
    let failed = |error: reqwest::Error| Error::Unavailable(root_cause(&error.without_url()));
    let mut response = request.send().await.map_err(failed)?;
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(failed)? {
        if body.len() + chunk.len() > RESPONSE_BYTES_MAX {
            return Err(Error::Unavailable(format!(
                "its response exceeds {RESPONSE_BYTES_MAX} bytes"
            )));
        }
        body.extend_from_slice(&chunk);
    }
    expansion::check_json(&body, PARSED_BYTES_MAX)
        .map_err(|cause| Error::Unavailable(format!("its response has {cause}")))?;
    Ok(Reply {
        status: response.status(),
        body,
    })
}

fn root_cause(error: &(dyn std::error::Error + 'static)) -> String {
    error
        .source()
        .map_or_else(|| printable(&error.to_string()), root_cause)
}

/// Makes text from the ABIS safe for logs and terminals.
pub(crate) fn printable(text: &str) -> String {
    text.chars()
        .filter(|it| !it.is_control())
        .take(MESSAGE_CHARS_MAX)
        .collect()
}
