//! Files generated from the command grammar: shell completions and man pages.

use std::path::Path;

use clap::{Args, CommandFactory};
use clap_complete::Shell;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::put;

#[derive(Debug, Args)]
pub(crate) struct Completions {
    /// Shell to generate completions for
    #[arg(value_enum)]
    shell: Shell,
}

pub(crate) fn run(global: &Global, completions: &Completions) -> Result<Exit, Failure> {
    if global.json {
        return Err(Failure::usage(
            "completion scripts are not available as JSON: omit --json",
        ));
    }
    let mut script = Vec::new();
    clap_complete::generate(
        completions.shell,
        &mut crate::Cli::command(),
        "banyan",
        &mut script,
    );
    put(&String::from_utf8_lossy(&script));
    Ok(Exit::Done)
}

pub(crate) fn manual(directory: &Path) -> Result<Exit, Failure> {
    clap_mangen::generate_to(crate::Cli::command(), directory).map_err(|error| {
        Failure::new(
            Exit::Fault,
            format!("cannot write to {}: {error}", directory.display()),
        )
    })?;
    Ok(Exit::Done)
}
