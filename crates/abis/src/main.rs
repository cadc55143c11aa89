//! `banyan-abis`: runs the biometric matching service, or checks its configuration.

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use banyan_abis::{Config, Server, StartError};
use banyan_io::output;
use clap::{CommandFactory as _, Parser, Subcommand};
use nix::sys::resource::{Resource, setrlimit};
use tokio::signal::unix::{SignalKind, signal};

const EXIT_CODES: &str = "\
Exit codes:
  0  clean shutdown, or the check passed
  1  other failure
  2  invalid command line
  3  invalid configuration or face models
  4  unusable data directory: locked, or wrong key, cluster or format
  5  cannot listen on an address
  6  unusable certificates or keys";

/// Match fingerprints and faces for a Banyan registry, through the OSIA ABIS interface.
#[derive(Parser)]
#[command(name = "banyan-abis", version, after_help = EXIT_CODES, args_conflicts_with_subcommands = true)]
struct Arguments {
    /// The configuration file
    #[arg(long, value_name = "FILE", required = true)]
    config: Option<PathBuf>,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Subcommand)]
enum Command {
    /// Validate a configuration file with its certificates, keys and face models
    Check { file: PathBuf },
    /// Print a completion script for a shell
    Completions { shell: clap_complete::Shell },
    /// Write the man pages into a directory
    #[command(hide = true)]
    Manual { directory: PathBuf },
}

fn main() -> ExitCode {
    banyan_card::image::isolate_images();
    let result = run(Arguments::parse());
    if let Err(error) = &result {
        output::print(format_args!("banyan-abis: {error:#}"));
    }
    output::flush();
    let Err(error) = result else {
        return ExitCode::SUCCESS;
    };
    ExitCode::from(match error.downcast_ref() {
        Some(StartError::Config { .. } | StartError::Models(_)) => 3,
        Some(StartError::Data { .. }) => 4,
        Some(StartError::Listen { .. }) => 5,
        Some(StartError::Tls(_) | StartError::Keys(_)) => 6,
        None => 1,
    })
}

#[expect(clippy::disallowed_methods, reason = "prints only when not serving")]
fn run(arguments: Arguments) -> anyhow::Result<()> {
    let mut output = Vec::new();
    match arguments.command {
        Some(Command::Check { file }) => {
            let faces = Server::check(&Config::load(&file)?)?;
            writeln!(
                output,
                "The configuration is valid. Face matching: {}",
                faces.as_deref().unwrap_or("off")
            )?;
        }
        Some(Command::Completions { shell }) => {
            clap_complete::generate(shell, &mut Arguments::command(), "banyan-abis", &mut output)
        }
        Some(Command::Manual { directory }) => {
            clap_mangen::generate_to(Arguments::command(), directory)?
        }
        None => serve(&arguments.config.unwrap_or_default())?,
    }
    Ok(io::stdout().write_all(&output)?)
}

#[tokio::main]
async fn serve(config: &Path) -> anyhow::Result<()> {
    // A core file would hold the keys and all templates.
    setrlimit(Resource::RLIMIT_CORE, 0, 0)?;
    nix::sys::prctl::set_dumpable(false)?;
    tracing_subscriber::fmt()
        .json()
        .flatten_event(true)
        .with_writer(output::Stderr::default)
        .init();
    let (mut terminate, mut interrupt) = (
        signal(SignalKind::terminate())?,
        signal(SignalKind::interrupt())?,
    );
    let server = Server::start(Config::load(config)?).await?;
    tokio::select! {
        _ = terminate.recv() => {}
        _ = interrupt.recv() => {}
    }
    server.stop().await;
    tracing::info!("stopped");
    Ok(())
}
