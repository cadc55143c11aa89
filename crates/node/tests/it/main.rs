//! Integration tests of a node: real clusters in this process, driven over TLS with generated clients.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

mod authorisation;
mod bad_input;
mod calls;
mod cards;
mod certificates;
mod cluster;
mod compatibility;
mod config;
mod connections;
mod consistency;
mod drills;
mod forwarding;
mod health;
mod http_edge;
mod intermediates;
mod keys;
mod lifecycle;
mod many;
mod members;
mod people;
mod privacy;
mod process;
mod raw_values;
mod reads;
mod residence;
mod residents;
mod rotation;
mod scan;
mod truth;
mod units;
mod waiting;
mod writes;
