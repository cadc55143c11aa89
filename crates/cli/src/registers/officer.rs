//! `banyan officer`: which of the persons on record acts in the registry, and under which name.

use banyan_wire::identity::principal_of;
use banyan_wire::v1::{self, DocumentKind, LegalBasis, command::Kind};
use clap::{Args, Subcommand};

use crate::shell::decision::Decision;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, pin};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Link a person to a principal, barring it from deciding on that person's record or those of
    /// close relatives
    Name(Name),
    /// Record that a person is no longer an officer
    End(Decision),
}

#[derive(Debug, Args)]
pub(crate) struct Name {
    /// Principal in the officer's certificate, for example registrar@nghe-an
    #[arg(long = "principal", value_name = "NAME", value_parser = acts_as)]
    acts_as: String,
    #[command(flatten)]
    officer: Decision,
}

/// A name as certificates have them: under any other nobody acts. An empty one would end the office.
fn acts_as(text: &str) -> Result<String, String> {
    let name = principal_of(text).map_err(|fault| fault.to_string())?;
    Ok(name.as_str().to_owned())
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    match command {
        Command::Name(name) => send(global, &name.officer, name.acts_as.clone()).await,
        Command::End(officer) => send(global, &officer, String::new()).await,
    }
}

async fn send(global: &Global, officer: &Decision, principal: String) -> Result<Exit, Failure> {
    let named = Kind::NameOfficer(Box::new(v1::NameOfficer {
        pin: pin(&officer.pin)?,
        expected_version: officer.expected_version,
        principal,
        reason: officer.reason.clone(),
    }));
    let faults = Faults::default();
    let paper = (LegalBasis::LocalGovernment, DocumentKind::AuthorityDecision);
    officer.filing.send(global, paper, named, faults).await
}
