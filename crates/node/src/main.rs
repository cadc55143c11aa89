//! `banyand`: runs one registry node, or checks and shows its configuration.

#![expect(
    clippy::disallowed_methods,
    reason = "runs only in a command, not while serving"
)]

mod load;
mod outbox;
mod recover;
mod verify;

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use banyan_node::config::{Loaded, NodeConfig, check_file, check_keys};
use banyan_node::program::{self, exit};
use clap::{CommandFactory as _, Parser, Subcommand};
use serde::Serialize;

/// For Rust's code and RocksDB's alike. With glibc's, malloc and free took a sixth of a node's CPU under load: what one thread allocates,
/// another frees.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

const EXIT_CODES: &str = "\
Exit codes:
    0  clean shutdown, or the check passed
    1  other failure
    2  invalid command line
    3  invalid configuration, or the check failed
    4  unusable data directory: uninitialised, locked, damaged, or wrong cluster, node or format
    5  cannot listen on an address
    6  unusable certificates or keys
    7  the key of the data directory is wrong or not configured (BNY-0505)
   10  fatal runtime error: read the log before restarting
  130  a second signal forced an immediate exit";

/// Run a Banyan registry node.
#[derive(Parser)]
#[command(name = "banyand", version, after_help = EXIT_CODES, args_conflicts_with_subcommands = true)]
#[command(long_version = banyan_domain::VERSION_TEXT.as_str())]
struct Arguments {
    /// The node's configuration file
    #[arg(long, value_name = "FILE", required = true)]
    config: Option<PathBuf>,
    /// Initialise an empty data directory; use only for the first start of a new node
    ///
    /// A node that loses its data directory loses its votes and acknowledged log entries, and must
    /// not rejoin under its old ID. Without this flag, a node therefore refuses to start on an
    /// uninitialised directory. An initialised directory is opened unchanged, so a failed first
    /// start can be retried. Remove `--first-start` from the service definition afterwards.
    #[arg(long)]
    first_start: bool,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Subcommand)]
enum Command {
    /// Validate configuration files or show the effective configuration
    #[command(subcommand)]
    Config(ConfigCommand),
    /// Load a new cluster's first voter before its first start; used by `banyan import --offline`
    Load(load::Load),
    /// Work on a backup repository; used by `banyan backup`
    #[command(hide = true)]
    Backup { request: String },
    /// Create the master key that the configuration names, in a file or a PKCS#11 token
    NewKey {
        /// The node's configuration file
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Count a stopped node's queued commands, or take over those of a replaced node
    #[command(subcommand)]
    Outbox(outbox::Command),
    /// Recover from permanent quorum loss (last resort)
    Recover(recover::Recover),
    /// Check the integrity of a stopped node's data; use `banyan verify` for a running node
    Verify(verify::Verify),
    /// Print a completion script for a shell
    Completions { shell: clap_complete::Shell },
    /// Write the man pages into a directory
    #[command(hide = true)]
    Manual { directory: PathBuf },
}

#[derive(Subcommand)]
enum ConfigCommand {
    /// Validate configuration and topology files, certificates and keys, reporting all errors
    Check {
        /// Files to check
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
        /// Print the result as one JSON object
        #[arg(long)]
        json: bool,
    },
    /// Show the effective configuration, including defaults, with secrets hidden
    Show {
        /// The node's configuration file
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// Print the result as one JSON object
        #[arg(long)]
        json: bool,
    },
}

fn main() -> ExitCode {
    banyan_console::isolate_workbooks();
    banyan_service::isolate_images();
    if let Err(error) = banyan_node::hardening::forbid_core_dumps() {
        return program::exit_code("banyand", Err(error.into()));
    }
    program::hide_files();
    let arguments = Arguments::parse();
    let ended = match (arguments.command, arguments.config) {
        (Some(Command::Config(ConfigCommand::Check { files, json })), _) => check(&files, json),
        (Some(Command::Config(ConfigCommand::Show { config, json })), _) => show(&config, json),
        (Some(Command::Backup { request }), _) => backup(&request),
        (Some(Command::Load(arguments)), _) => load::run(&arguments),
        (Some(Command::NewKey { config }), _) => new_key(&config),
        (Some(Command::Outbox(command)), _) => outbox::run(&command),
        (Some(Command::Recover(arguments)), _) => recover::run(&arguments),
        (Some(Command::Verify(arguments)), _) => verify::run(&arguments),
        (Some(Command::Completions { shell }), _) => completions(shell),
        (Some(Command::Manual { directory }), _) => manual(&directory),
        (None, Some(config)) => {
            let first_start = program::first_start(arguments.first_start);
            // A cancelled job may still be reading table files. Returning from `main` would destroy
            // RocksDB's static objects under it.
            program::run(&config, first_start).map(|_| signal_hook::low_level::exit(0))
        }
        // clap has refused this already.
        (None, None) => Ok(ExitCode::from(2)),
    };
    program::exit_code("banyand", ended)
}

/// What a check found in one file. The shape of `--json`, documented in `docs/operate/configuration.md`: it only grows.
#[derive(Serialize)]
struct Checked {
    file: String,
    /// Absent where the file cannot be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    kind: Option<&'static str>,
    faults: Vec<String>,
    warnings: Vec<String>,
}

impl Checked {
    fn of(file: &Path) -> Self {
        let (kind, faults) = match check_file(file) {
            Ok(report) => (Some(report.kind), report.faults),
            Err(error) => (None, vec![format!("{:#}", anyhow::Error::new(error))]),
        };
        let keys = NodeConfig::load(file).map(|loaded| check_keys(&loaded.config));
        let keys = keys.unwrap_or_default();
        Self {
            file: file.display().to_string(),
            kind,
            faults: [faults, keys.faults].concat(),
            warnings: keys.warnings,
        }
    }

    fn print(&self, out: &mut impl io::Write) -> io::Result<()> {
        let kind = self.kind.unwrap_or("file");
        if self.faults.is_empty() {
            return writeln!(out, "{}: good {kind}", self.file);
        }
        let count = self.faults.len();
        writeln!(out, "{}: {kind} with {count} error(s)", self.file)?;
        self.faults
            .iter()
            .try_for_each(|fault| writeln!(out, "  {fault}"))
    }
}

fn check(files: &[PathBuf], json: bool) -> anyhow::Result<ExitCode> {
    let checked: Vec<Checked> = files.iter().map(|file| Checked::of(file)).collect();
    let good = checked.iter().all(|file| file.faults.is_empty());
    let mut out = io::stdout().lock();
    if json {
        let report = serde_json::json!({ "good": good, "files": checked });
        writeln!(out, "{}", serde_json::to_string_pretty(&report)?)?;
    } else {
        for file in &checked {
            file.print(&mut out)?;
            for warning in &file.warnings {
                writeln!(io::stderr(), "  warning: {warning}")?;
            }
        }
    }
    Ok(if good {
        ExitCode::SUCCESS
    } else {
        ExitCode::from(exit::CONFIGURATION)
    })
}

fn new_key(file: &Path) -> anyhow::Result<ExitCode> {
    let created = banyan_node::master_key::create(&NodeConfig::load(file)?.config);
    writeln!(
        io::stdout(),
        "created master key {}",
        created.map_err(anyhow::Error::msg)?
    )?;
    Ok(ExitCode::SUCCESS)
}

fn completions(shell: clap_complete::Shell) -> anyhow::Result<ExitCode> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut Arguments::command(), "banyand", &mut script);
    io::stdout().write_all(&script)?;
    Ok(ExitCode::SUCCESS)
}

fn manual(directory: &Path) -> anyhow::Result<ExitCode> {
    clap_mangen::generate_to(Arguments::command(), directory)?;
    Ok(ExitCode::SUCCESS)
}

fn backup(request: &str) -> anyhow::Result<ExitCode> {
    // A restore must not go on after the operator has stopped `banyan`.
    nix::sys::prctl::set_pdeathsig(nix::sys::signal::Signal::SIGKILL)?;
    serde_json::to_writer(io::stdout(), &banyan_node::node::run_backup_action(request))?;
    Ok(ExitCode::SUCCESS)
}

fn show(file: &Path, json: bool) -> anyhow::Result<ExitCode> {
    let Loaded {
        config,
        unknown_keys,
    } = NodeConfig::load(file)?;
    let mut out = io::stdout().lock();
    if json {
        let mut values = config.to_json();
        values["unknown_keys"] = unknown_keys.into();
        writeln!(out, "{}", serde_json::to_string_pretty(&values)?)?;
    } else {
        write!(out, "{}", config.to_lines())?;
        for key in unknown_keys {
            writeln!(out, "unknown: {key}")?;
        }
    }
    Ok(ExitCode::SUCCESS)
}
