//! `banyand outbox`: the queued commands of a stopped node.

use std::io::{self, Write as _};
use std::path::PathBuf;
use std::process::ExitCode;

use banyan_node::config::NodeConfig;
use banyan_node::node::outbox::{adopt, read};
use banyan_storage::outbox::is_open;
use banyan_wire::internal_v1::StoredOutboxItem;
use clap::Subcommand;

#[derive(Subcommand)]
pub(crate) enum Command {
    /// Count the items, also of a node that refuses to start; exits with 1 if any is open
    Status {
        /// The node's configuration file; the node must be stopped
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Copy another data directory's items into this node's outbox; safe to repeat
    Adopt {
        /// The receiving node's configuration file; the node must be stopped
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// The old data directory; configure its master key as `encryption.previous`
        #[arg(long, value_name = "DIRECTORY")]
        from: PathBuf,
        /// Take what is readable from a damaged outbox
        #[arg(long)]
        salvage: bool,
    },
}

pub(crate) fn run(command: &Command) -> anyhow::Result<ExitCode> {
    let (Command::Status { config } | Command::Adopt { config, .. }) = command;
    let config = NodeConfig::load(config)?.config;
    let Command::Adopt { from, salvage, .. } = command else {
        let items = read(&config, config.data_dir(), false)?;
        print_counts("Found", &items)?;
        return Ok(u8::from(items.iter().any(is_open)).into());
    };
    let items = read(&config, from, *salvage)?;
    print_counts("Found", &items)?;
    print_counts("Adopted", &adopt(&config, items)?)?;
    if *salvage {
        let warning = "Items may be missing, and those that were waiting now need review.";
        writeln!(io::stdout(), "{warning}")?;
    }
    Ok(ExitCode::SUCCESS)
}

fn print_counts(label: &str, items: &[StoredOutboxItem]) -> io::Result<()> {
    let open = items.iter().filter(|it| is_open(it)).count();
    let settled = items.len() - open;
    writeln!(io::stdout(), "{label}: {open} open, {settled} settled.")
}
