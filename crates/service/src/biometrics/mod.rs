//! Biometric checks of card files (ADR 0068). The leader calls the matcher and proposes the
//! results; the rules that depend on them are in the domain.

mod enroller;
pub(crate) mod gallery;
pub(crate) mod holder;
mod probes;
mod record;
pub(crate) mod reviews;
mod screening;
pub(crate) mod status;
mod worker;

pub(crate) use probes::{identify, probe, verify};
pub(crate) use record::require_matching;
pub(crate) use worker::{Matcher, jobs};
