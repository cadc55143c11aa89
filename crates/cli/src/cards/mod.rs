//! `banyan card`: ID cards.

pub(crate) mod biometric;
mod delivery;
pub(super) mod images;
pub(super) mod lookup;
mod production;
pub(super) mod queues;
mod revocation;
pub(super) mod signers;
pub(super) mod steps;

use banyan_wire::v1::CardStep;
use clap::Subcommand;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Take an application for a registered person
    Apply(steps::Apply),
    /// Upload the portrait and fingerprints
    Capture(images::Capture),
    /// Confirm that the file is complete and correct
    Check(steps::Step),
    /// Return the file to its office for correction; needs --reason
    Return(steps::Refusal),
    /// Withdraw the application
    Withdraw(steps::Step),
    /// Approve a checked application (centre; not the capturing officer)
    Approve(steps::Step),
    /// Reject the application (centre); needs --reason
    Reject(steps::Refusal),
    /// Write a signed package for each approved file (centre)
    Produce(production::Produce),
    /// Record a misprinted card and queue it again; needs --serial and --reason
    Spoil(steps::Step),
    /// Hand over a card, which makes it valid and retires the previous one; needs --serial
    Deliver(delivery::Deliver),
    /// Invalidate a lost card
    ReportLost(steps::Step),
    /// Suspend a card; needs --document and --reason
    Hold(steps::Step),
    /// End a suspension; needs --document
    Release(steps::Step),
    /// Revoke a card (centre); needs --document and --reason
    Revoke(steps::Step),
    /// Load a list of cards that were issued before the registry (centre)
    Import(crate::person::import::cards::Import),
    /// Remove a card that was imported by mistake (centre)
    RemoveImport(steps::RemoveImport),
    /// Show a person's applications and cards
    Get(lookup::Get),
    /// Check whether a card is valid; exits with 3 if it is not
    Status(lookup::Status),
    /// Check a package's certificate chain, signature, hashes and current status
    Verify(lookup::Verify),
    /// List a work queue, overdue files or cards about to expire
    List(queues::List),
    /// Count cards by province against the campaign targets
    Stats(crate::shell::read::Read),
    /// Set the public holidays of a year, for the deadlines of new applications (centre)
    Holidays(steps::Holidays),
    /// Set the chip size, or how long abandoned applications keep their images (centre)
    Configure(steps::Configure),
    /// Set campaign targets (centre)
    Target(steps::Target),
    /// Download a file's images; the access is logged
    Images(images::Download),
    /// Delete orphaned images and restore missing copies (centre)
    Collect(images::Collect),
    /// Issue a document signer under a development CSCA, creating the CSCA if needed
    NewSigner(signers::NewSigner),
    /// Write a certificate request for a signer key in an HSM, generating the key if needed
    RequestSigner(signers::RequestSigner),
    /// Record a signer's revocation, which invalidates its cards for good (centre)
    RevokeSigner(revocation::RevokeSigner),
    /// Write a set of generated images to try `card capture` with
    SampleImages(images::Sample),
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let (arguments, step) = match &command {
        Command::Check(step) => (step, CardStep::Check),
        Command::Return(arguments) => {
            return steps::refuse(global, arguments, CardStep::Return).await;
        }
        Command::Withdraw(step) => (step, CardStep::Withdraw),
        Command::Approve(step) => (step, CardStep::Approve),
        Command::Reject(arguments) => {
            return steps::refuse(global, arguments, CardStep::Reject).await;
        }
        Command::Spoil(step) => (step, CardStep::Spoil),
        Command::ReportLost(step) => (step, CardStep::ReportLost),
        Command::Hold(step) => (step, CardStep::Hold),
        Command::Release(step) => (step, CardStep::Release),
        Command::Revoke(step) => (step, CardStep::Revoke),
        Command::Apply(arguments) => return steps::apply(global, arguments).await,
        Command::Capture(arguments) => return images::capture(global, arguments).await,
        Command::Produce(arguments) => return production::produce(global, arguments).await,
        Command::Deliver(arguments) => return delivery::deliver(global, arguments).await,
        Command::Import(arguments) => {
            return crate::person::import::cards::run(global, arguments).await;
        }
        Command::RemoveImport(arguments) => return steps::remove_import(global, arguments).await,
        Command::Get(arguments) => return lookup::get(global, arguments).await,
        Command::Status(arguments) => return lookup::status(global, arguments).await,
        Command::Verify(arguments) => return lookup::verify(global, arguments).await,
        Command::List(arguments) => return queues::list(global, arguments).await,
        Command::Stats(arguments) => return queues::stats(global, arguments).await,
        Command::Holidays(arguments) => return steps::holidays(global, arguments).await,
        Command::Configure(arguments) => return steps::chip(global, arguments).await,
        Command::Target(arguments) => return steps::target(global, arguments).await,
        Command::Images(arguments) => return images::download(global, arguments).await,
        Command::Collect(arguments) => return images::collect(global, arguments).await,
        Command::NewSigner(arguments) => return signers::new_signer(global, arguments),
        Command::RequestSigner(arguments) => return signers::request_signer(global, arguments),
        Command::RevokeSigner(arguments) => return revocation::revoke(global, arguments).await,
        Command::SampleImages(arguments) => return images::sample(global, arguments),
    };
    steps::take(global, arguments, step).await
}

/// A label as typed on the command line: `FIRST_ISSUE` is `first-issue`.
fn word(label: &str) -> String {
    label.trim().to_lowercase().replace(['_', ' '], "-")
}

pub(super) fn find<T: Copy>(
    all: &[T],
    label: fn(T) -> &'static str,
    text: &str,
) -> Result<T, String> {
    let words: Vec<String> = all.iter().map(|value| word(label(*value))).collect();
    let at = words.iter().position(|known| *known == word(text));
    at.map(|at| all[at])
        .ok_or_else(|| format!("must be one of {}", words.join(", ")))
}

/// Parses a domain enumeration and lists its values in the help.
fn one_of<T: Copy + Send + Sync>(
    all: &'static [T],
    label: fn(T) -> &'static str,
) -> impl TypedValueParser<Value = T> {
    // clap needs static names, and the grammar lives as long as the process.
    let values = all
        .iter()
        .map(|value| PossibleValue::new(&*word(label(*value)).leak()).alias(label(*value)));
    PossibleValuesParser::new(values).try_map(move |text| find(all, label, &text))
}
