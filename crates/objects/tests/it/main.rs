//! Tests of the object store on directories and on SeaweedFS, which `tests/tools.sh` installs.

#![expect(
    clippy::disallowed_methods,
    reason = "tests use files and sockets directly"
)]
#![cfg(test)]

mod configuration;
mod fixture;
mod replication;
mod seaweed;
