//! Biometric checks of card files (ADR 0068). Voters call the matcher, and the leader proposes the
//! results; the rules that depend on them are in the domain.

mod enroller;
pub(crate) mod gallery;
pub(crate) mod holder;
mod late_hits;
pub(crate) mod matcher;
mod probes;
mod record;
pub(crate) mod reviews;
mod screening;
pub(crate) mod status;
pub(crate) mod tasks;
mod worker;

pub(crate) use matcher::Matcher;
pub(crate) use probes::{identify, probe, verify};
pub(crate) use record::require_matching;
pub(crate) use worker::jobs;
