//! One node put together: start-up order, what it watches, orderly stop.

mod assembly;
mod backups;
mod error;
pub(crate) mod examining;
mod listeners;
mod loading;
mod monitor;
mod opening;
pub mod outbox;
mod readings;
pub(crate) mod recovering;
pub(crate) mod remedy;
mod repair;
mod repository;
mod restart;
mod sign_in;
mod time;
mod watch;

pub use assembly::Node;
pub use banyan_service::cluster::plan::planned_members;
pub use error::{Ended, StartError};
pub use examining::{ExamineError, verify};
pub use listeners::Listeners;
pub use loading::{Added, Loading, LoadingError};
pub(crate) use opening::store_options;
pub use recovering::{RecoveryOptions, Survivor, SurvivorError};
pub use repository::run_backup_action;
