//! `banyan org`: organisations and their officers.

use std::path::PathBuf;

use banyan_wire::v1::{DirectoryEntry, DirectoryKind};
use clap::{Args, Subcommand};

use super::{Common, Target, client_keys, set};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::note;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Add an organisation
    #[command(mut_arg("title", |it| it.required(true)))]
    Add(Organisation),
    /// Change an organisation's title or purposes
    Update(Organisation),
    #[command(flatten)]
    Common(Common),
    /// The people and systems that act for organisations
    #[command(subcommand)]
    Officer(OfficerCommand),
}

#[derive(Debug, Subcommand)]
pub(crate) enum OfficerCommand {
    /// Add an officer or system to an organisation
    #[command(mut_arg("org", |it| it.required(true)), mut_arg("role", |it| it.required(true)))]
    Add(Officer),
    /// Change an officer's organisation, role or sign-in
    Update(Officer),
    /// Approve another officer's change to an account, as `list` shows it
    Approve {
        /// The version that you have checked
        #[arg(long, value_name = "NUMBER")]
        expected_version: u32,
        #[command(flatten)]
        target: Target,
    },
    #[command(flatten)]
    Common(Common),
}

#[derive(Debug, Args)]
pub(crate) struct Organisation {
    /// Name that citizens see in their access log
    #[arg(long, value_name = "TEXT")]
    title: Option<String>,
    /// All purposes that it may use, separated by commas; without a value, none
    #[arg(long, value_name = "ID", value_delimiter = ',', num_args = 0..=1)]
    purposes: Option<Vec<String>>,
    #[command(flatten)]
    target: Target,
}

#[derive(Debug, Args)]
pub(crate) struct Officer {
    /// The officer's organisation
    #[arg(long, value_name = "ID")]
    org: Option<String>,
    /// The officer's role; a certificate with more rights is refused
    #[arg(long, value_parser = ["registrar", "centre", "auditor", "planner", "agency"])]
    role: Option<String>,
    /// A registrar's province (2 digits), district (3) or ward (5)
    #[arg(long, value_name = "CODE")]
    area: Option<String>,
    /// The `sub` claim of the officer's tokens; empty for certificates only
    #[arg(long, value_name = "TEXT")]
    subject: Option<String>,
    /// The only office code under which the officer may make entries; empty for any
    #[arg(long, value_name = "CODE")]
    office_code: Option<String>,
    /// Where an agency gets the codes of "Sign in with Banyan"; repeat it to give all addresses; without a value, none
    #[arg(long, value_name = "URL", num_args = 0..=1)]
    redirect_uri: Option<Vec<String>>,
    /// A public JWK or JWK Set for `private_key_jwt`; repeat it to give all keys; without a value, none
    #[arg(long, value_name = "FILE", num_args = 0..=1)]
    client_key: Option<Vec<PathBuf>>,
    #[command(flatten)]
    target: Target,
}

impl Organisation {
    fn edit(&self, entry: &mut DirectoryEntry) {
        let it = entry.organisation.get_or_insert_default();
        set(&mut it.title, self.title.as_ref());
        set(&mut it.purposes, self.purposes.as_ref());
    }
}

impl Officer {
    fn keys(&self) -> Result<Option<Vec<String>>, Failure> {
        self.client_key
            .as_deref()
            .map(client_keys::read)
            .transpose()
    }

    fn edit(&self, keys: Option<&Vec<String>>, entry: &mut DirectoryEntry) {
        let it = entry.officer.get_or_insert_default();
        set(&mut it.organisation, self.org.as_ref());
        set(&mut it.role, self.role.as_ref());
        if it.role != "registrar" {
            it.area.clear();
        }
        set(&mut it.area, self.area.as_ref());
        set(&mut it.subject, self.subject.as_ref());
        if self.office_code.is_some() || self.redirect_uri.is_some() || keys.is_some() {
            let terms = entry.terms.get_or_insert_default();
            set(&mut terms.office, self.office_code.as_ref());
            set(&mut terms.redirect_uris, self.redirect_uri.as_ref());
            set(&mut terms.client_keys, keys);
        }
    }
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let kind = DirectoryKind::Organisation;
    match command {
        Command::Add(new) => new.target.create(global, &|it| new.edit(it)).await,
        Command::Update(new) => new.target.change(global, kind, &|it| new.edit(it)).await,
        Command::Common(common) => common.run(global, kind).await,
        Command::Officer(command) => officer(global, command).await,
    }
}

async fn officer(global: &Global, command: OfficerCommand) -> Result<Exit, Failure> {
    let kind = DirectoryKind::Officer;
    match command {
        OfficerCommand::Add(new) => {
            let keys = new.keys()?;
            let edit = |entry: &mut DirectoryEntry| new.edit(keys.as_ref(), entry);
            let exit = new.target.create(global, &edit).await?;
            if new.role.as_deref() == Some("agency") && new.subject.iter().any(|it| !it.is_empty())
            {
                note(
                    "this account can use no purpose until another centre officer runs `banyan org officer approve`",
                );
            }
            Ok(exit)
        }
        OfficerCommand::Update(new) => {
            let keys = new.keys()?;
            let edit = |entry: &mut DirectoryEntry| new.edit(keys.as_ref(), entry);
            new.target.change(global, kind, &edit).await
        }
        OfficerCommand::Approve {
            expected_version,
            target,
        } => target.approve(global, expected_version).await,
        OfficerCommand::Common(common) => common.run(global, kind).await,
    }
}
