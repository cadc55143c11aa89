//! The service and its client, over real connections, with synthetic fingerprints.

#![expect(
    clippy::disallowed_methods,
    reason = "tests use files and sockets directly"
)]
#![cfg(test)]

mod access;
mod captures;
mod client;
mod compatibility;
mod concurrency;
mod faces;
mod fixture;
mod osia;
mod program;
mod storage;
