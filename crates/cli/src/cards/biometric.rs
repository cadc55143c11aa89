//! `banyan biometric`: fingerprint checks.

mod agency;
pub(crate) mod fingers;
mod review;
mod status;

use banyan_wire::v1::{self, CardStep, MatchingMode};
use clap::Subcommand;

use super::steps::configure;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::write::Filing;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Show the state of the matcher and how many files wait; exits with 5 if checks are failing
    Status,
    /// List the card files that need a review, or show one person's findings (centre)
    Review(review::Show),
    /// Dismiss a file's findings, so that it can proceed (centre)
    Clear(review::Decide),
    /// Uphold a file's findings, which rejects the application or refuses the delivery (centre)
    Confirm(review::Decide),
    /// Let a person's files proceed despite a confirmed duplicate or mismatch (centre)
    Resolve(review::Decide),
    /// Turn the checks on, and compare the matcher's gallery with the registry (centre)
    Require(Filing),
    /// Turn the checks off, so that cards are issued without them (centre)
    Suspend(Filing),
    #[command(flatten)]
    Agency(agency::Command),
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let setting = |mode: MatchingMode| v1::ConfigureCards {
        matching: mode.into(),
        ..Default::default()
    };
    match command {
        Command::Status => status::run(global).await,
        Command::Review(it) => review::show(global, &it).await,
        Command::Clear(it) => review::decide(global, &it, CardStep::Clear).await,
        Command::Confirm(it) => review::decide(global, &it, CardStep::Confirm).await,
        Command::Resolve(it) => review::decide(global, &it, CardStep::Resolve).await,
        Command::Require(it) => configure(global, &it, setting(MatchingMode::Required)).await,
        Command::Suspend(it) => configure(global, &it, setting(MatchingMode::Suspended)).await,
        Command::Agency(it) => agency::run(global, it).await,
    }
}
