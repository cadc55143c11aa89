//! Commands, the state that they change, and the dispatch to each subject's rules.

pub(crate) mod audit;
pub(crate) mod command;
pub(crate) mod event;
pub(crate) mod features;
pub(crate) mod gates;
pub mod rules;
pub(crate) mod state;
mod weight;

pub use gates::Feature;
pub use state::tables::Tables;
pub use weight::ENTRY_WEIGHT_MAX;
