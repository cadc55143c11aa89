//! `banyan_osia` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    osia::Osia::new(service::Service, std::sync::Arc<service::pipeline::admission::Gate>) ->
    osia::Osia; osia::Osia::respond(&osia::Osia, Result<std::sync::Arc<service::Authenticated>,
    wire::v1::ErrorDetail>, _) -> std::pin::Pin<Box<_>>; osia::operation_id(&str, &str) ->
    Option<&str>;
}

implements! {
    [Send + Sync] osia::Osia;
}

items! {
    osia::PREFIX: &str;
}

paths! {
    osia { Osia, PREFIX, operation_id }
}
