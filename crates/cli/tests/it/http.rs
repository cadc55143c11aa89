//! A blocking HTTP client, so that the tests of `make test` need no curl.

use banyan_client::Contexts;
use reqwest::header::HeaderMap;
use reqwest::{Client, RequestBuilder, redirect};
use serde_json::Value;
use tokio::runtime::Handle;

use crate::desk::Desk;

/// Returns a client that presents the certificate of the context `who`, or none if it is empty.
pub(crate) fn client(desk: &Desk, who: &str) -> Client {
    let contexts = Contexts::load(&desk.contexts).unwrap();
    let name = if who.is_empty() {
        "centre@central"
    } else {
        who
    };
    let tls = contexts.context(name).unwrap().tls_config(!who.is_empty());
    Client::builder()
        .tls_backend_preconfigured(tls.unwrap())
        .no_proxy()
        .redirect(redirect::Policy::none())
        .timeout(std::time::Duration::from_secs(60))
        .build()
        .unwrap()
}

pub(crate) fn with_json(request: RequestBuilder, body: &Value) -> RequestBuilder {
    let request = request.header("Content-Type", "application/json");
    request.body(body.to_string())
}

/// Returns the status, headers and body of the response.
pub(crate) fn send(request: RequestBuilder) -> (u16, HeaderMap, String) {
    let exchange = async {
        let response = request.send().await.unwrap();
        let (status, headers) = (response.status().as_u16(), response.headers().clone());
        let body = response.bytes().await.unwrap();
        (status, headers, String::from_utf8(body.into()).unwrap())
    };
    tokio::task::block_in_place(|| Handle::current().block_on(exchange))
}
