//! Integration tests of the stores.
#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

mod access;
mod applications;
mod bulk;
mod cache;
mod compatibility;
mod consents;
mod console_drafts;
mod crash;
mod damage;
mod drafts;
mod encryption;
mod examine;
mod families;
mod fixture;
mod formats;
mod histories;
mod households;
mod identity;
mod install;
mod journal;
mod kinship;
mod log;
mod memory;
mod outbox;
mod pages;
mod receipts;
mod replay;
mod reservations;
mod residents;
mod state;
mod statistics;
mod tail;
mod taken_over;
mod time;
mod transitions;
mod upgrade;
#[path = "../../../domain/tests/it/upgrade_law.rs"]
mod upgrade_law;
mod work;
mod workload;
