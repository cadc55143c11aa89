//! `banyan_http` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    http::Api::new(service::Service, std::sync::Arc<service::pipeline::admission::Gate>) ->
    http::Api; http::Api::respond(&http::Api, Result<std::sync::Arc<service::Authenticated>,
    wire::v1::ErrorDetail>, _) -> std::pin::Pin<Box<_>>; http::parse(&str, &[u8]) ->
    Result<wire::v1::call::Method, wire::v1::ErrorDetail>;
}

implements! {
    [Send + Sync] http::Api;
}

items! {
    http::PREFIX: &str;
}

paths! {
    http { Api, PREFIX, parse }
}
