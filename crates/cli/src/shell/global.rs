//! Arguments that every command takes.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use crate::shell::output::Output;

/// Options that may stand before or after any command.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Global options")]
pub(crate) struct Global {
    /// Act as this principal from the contexts file, for example registrar@nghe-an
    #[arg(
        long = "as",
        value_name = "PRINCIPAL",
        global = true,
        env = "BANYAN_AS"
    )]
    pub(crate) principal: Option<String>,

    /// Contexts file [default: ./target/demo/contexts.toml, ~/.config/banyan/contexts.toml or ./pki/contexts.toml]
    #[arg(long, value_name = "FILE", global = true, env = "BANYAN_CONTEXTS")]
    pub(crate) contexts: Option<PathBuf>,

    /// Send the request to this node; reads do not fail over to another
    #[arg(long, value_name = "NAME", global = true)]
    pub(crate) node: Option<String>,

    /// Print the result as one JSON document
    #[arg(long, global = true)]
    pub(crate) json: bool,

    /// Timeout in seconds [default: 30; for an import, its --patience]
    #[arg(long, value_name = "SECONDS", global = true, value_parser = clap::value_parser!(u64).range(1..=3600))]
    pub(crate) timeout: Option<u64>,
}

/// Seconds for a whole call, unless said otherwise.
const TIMEOUT: u64 = 30;

impl Global {
    /// Where and how to answer.
    pub(crate) fn output(&self) -> Output {
        Output { json: self.json }
    }

    /// Time for a whole call.
    pub(crate) fn deadline(&self) -> Duration {
        Duration::from_secs(self.timeout.unwrap_or(TIMEOUT))
    }
}
