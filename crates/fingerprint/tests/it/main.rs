//! Tests of WSQ decoding and the capture check.

#![expect(clippy::unwrap_used, reason = "test helpers")]

mod capture;
mod wsq;
