//! A node as a process: started from a configuration file, stopped by signals, ended by faults, known by its exit code. `banyand` is this and a
//! command line.

#![expect(
    clippy::disallowed_methods,
    reason = "runs before and after serving, or on a `Resource`"
)]

use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Command, ExitCode};
use std::sync::{Arc, mpsc};

use anyhow::Context as _;
use banyan_consensus::{StartError as ConsensusError, loading};
use banyan_io::blocking::{Resource, TIMEOUT};
use banyan_io::output;
use nix::sys::stat::{Mode, umask};

use crate::config::{LoadError, Loaded, NodeConfig};
use crate::node::remedy::{Next, Remedy};
use crate::node::{Ended, ExamineError, Listeners, LoadingError, Node, StartError, SurvivorError};
use crate::open_files::{self, OpenFilesError};
use crate::{hardening, logging};

pub use banyan_storage::FirstStart;

/// How the process ends, for a supervisor to tell apart.
pub mod exit {
    /// Something that has no code of its own.
    pub const FAILED: u8 = 1;
    /// The command line is wrong.
    pub const USAGE: u8 = 2;
    /// The configuration is wrong, or the system does not allow what it permits.
    pub const CONFIGURATION: u8 = 3;
    /// The data directory is not usable.
    pub const DATA_DIRECTORY: u8 = 4;
    /// An address cannot be listened on.
    pub const LISTEN: u8 = 5;
    /// Certificates or keys are not usable.
    pub const CERTIFICATES: u8 = 6;
    /// The key of the data directory is missing or wrong.
    pub const ENCRYPTION_KEY: u8 = 7;
    /// A fault while running.
    pub const FAULT: u8 = 10;
    /// A second signal ended the process.
    pub const SECOND_SIGNAL: u8 = 130;
}

/// Keeps what this process writes from everyone else: it holds personal data, or tells something about it.
pub fn hide_files() {
    umask(Mode::S_IRWXG | Mode::S_IRWXO);
}

/// Keeps what this process has in memory out of core files, and lets it open as many files as a node may need.
///
/// # Errors
/// The system does not allow it: the process must not go on.
pub fn harden(config: &NodeConfig) -> anyhow::Result<()> {
    hardening::forbid_core_dumps()?;
    open_files::allow(open_files::needed(config))?;
    Ok(())
}

/// Whether an empty data directory may be formed, from the word `--first-start`.
#[must_use]
pub fn first_start(given: bool) -> FirstStart {
    if given {
        FirstStart::Permitted
    } else {
        FirstStart::Refused
    }
}

/// The exit code of a program that has ended so; what failed is printed under the program's name.
pub fn exit_code(program: &str, ended: anyhow::Result<ExitCode>) -> ExitCode {
    let code = ended.unwrap_or_else(|error| {
        output::print(format_args!("{program}: {error:#}"));
        ExitCode::from(code_of(&error))
    });
    output::flush();
    code
}

/// The same for a thread beside others that cannot be waited for: prints what failed, and ends the process.
pub fn fail_at_once(program: &str, error: &anyhow::Error) -> ! {
    output::print(format_args!("{program}: {error:#}"));
    exit_at_once(code_of(error))
}

/// The exit code for an error, by the kind of what failed.
fn code_of(error: &anyhow::Error) -> u8 {
    if error.is::<LoadError>() || error.is::<OpenFilesError>() {
        return exit::CONFIGURATION;
    }
    if let Some(banyan_wire::backup::BackupError::Invalid(_)) = error.downcast_ref() {
        return exit::USAGE;
    }
    if error
        .chain()
        .any(|it| matches!(it.downcast_ref(), Some(banyan_storage::OpenError::Key(_))))
    {
        return exit::ENCRYPTION_KEY;
    }
    if let Some(ExamineError::Open(StartError::DataDirectory(_) | StartError::NotFormed { .. })) =
        error.downcast_ref()
    {
        return exit::DATA_DIRECTORY;
    }
    let start = match (error.downcast_ref(), error.downcast_ref()) {
        (Some(LoadingError::NotFirst { .. }), _) => return exit::USAGE,
        (Some(LoadingError::Load(loading::LoadError::Disk(_))), _) => return exit::FAILED,
        (Some(LoadingError::Load(_) | LoadingError::OtherContent), _) => {
            return exit::DATA_DIRECTORY;
        }
        (Some(LoadingError::Open(error)), _) | (_, Some(SurvivorError::Open(error))) => Some(error),
        _ => error.downcast_ref::<StartError>(),
    };
    match start {
        Some(StartError::Loaded(_)) => exit::DATA_DIRECTORY,
        Some(StartError::DataDirectory(_) | StartError::NotFormed { .. }) => exit::DATA_DIRECTORY,
        Some(StartError::Listen { .. }) => exit::LISTEN,
        Some(StartError::Certificates(_) | StartError::Images(_) | StartError::Oidc(_)) => {
            exit::CERTIFICATES
        }
        // Its log and its state cannot be recovered: another start would end as this one.
        Some(StartError::Consensus(ConsensusError::Recovery(_))) => exit::FAULT,
        _ => exit::FAILED,
    }
}

/// What the main thread waits for.
enum Wake {
    Signal,
    Reload,
    Ended(Ended),
}

/// Runs a node until a signal asks it to stop or a fault ends it. Blocks.
///
/// # Errors
/// That it does not start; [`exit_code`] tells the kinds apart.
pub fn run(file: &Path, first_start: FirstStart) -> anyhow::Result<ExitCode> {
    let Loaded {
        config,
        unknown_keys,
    } = NodeConfig::load(file)?;
    harden(&config)?;
    logging::start(config.log()).context("cannot start logging")?;
    banyan_service::pipeline::panics::abort_outside_requests();
    let (wake, woken) = mpsc::channel();
    // Before the stores are opened: a signal during a long recovery is then not lost.
    watch_signals(wake.clone())?;
    let remedy = Remedy::of(&config);
    // Reloads are for a running node, which reads its files when it starts.
    let stop_asked = || woken.try_iter().any(|wake| matches!(wake, Wake::Signal));
    let prepared = remedy.prepare(&stop_asked);
    if prepared
        .as_ref()
        .is_err_and(|error| Remedy::is_lack_of_space(&logging::chain(error)))
    {
        restart(&remedy, &stop_asked);
    }
    match prepared? {
        Next::Start => {}
        Next::Restart => restart(&remedy, &stop_asked),
        Next::Stop => exit_at_once(0),
    }
    let listeners = Listeners::bind(&config)?;
    let starts_damaged = banyan_storage::is_repair_deferred(config.data_dir());
    let mut faults = banyan_storage::FaultCell::default();
    let started = Node::start_observed(config, listeners, unknown_keys, first_start, &mut faults);
    if started
        .as_ref()
        .is_err_and(|error| remedy.cures_start(error, &faults))
    {
        restart(&remedy, &stop_asked);
    }
    let (node, since) = (started?, std::time::Instant::now());
    node.on_ended(move |ended| {
        let _ = wake.send(Wake::Ended(ended));
    });
    loop {
        match woken
            .recv()
            .context("nothing is left that could end the process")?
        {
            Wake::Reload => reload(file, &node),
            Wake::Signal => {
                if !node.stop() {
                    exit_at_once(0);
                }
                output::flush();
                return Ok(ExitCode::SUCCESS);
            }
            Wake::Ended(ended) => {
                if remedy.cures(&ended.cause, faults.get().as_ref()) {
                    if starts_damaged {
                        remedy.note_end_on_damage(&ended.cause, since.elapsed());
                    }
                    restart(&remedy, &stop_asked);
                }
                // Everything durable is durable already, and a faulty store is not to be touched again.
                output::print(format_args!("stopped by a fault: {ended}"));
                exit_at_once(exit::FAULT);
            }
        }
    }
}

/// Replaces this process with a new one under the same id. Returns only if that fails.
fn restart(remedy: &Remedy, stop_asked: &dyn Fn() -> bool) {
    remedy.pause_before_restart();
    if stop_asked() {
        exit_at_once(0);
    }
    tracing::warn!("restarting to recover");
    output::flush();
    // The file is gone if the package was upgraded meanwhile.
    let installed = std::env::current_exe().ok().filter(|path| path.exists());
    let mut arguments = std::env::args_os();
    let error = Command::new(installed.unwrap_or_else(|| "/proc/self/exe".into()))
        .arg0(arguments.next().unwrap_or_default())
        .args(arguments)
        .exec();
    tracing::error!(%error, "cannot restart");
}

/// Reloads the log level and the certificates. Other settings need a restart.
fn reload(file: &Path, node: &Node) {
    let files = Resource::new(format!("reload of {}", file.display()), 1);
    let (file, certificates) = (file.to_owned(), Arc::clone(node.certificates()));
    // The calling thread also handles SIGTERM and faults.
    let reloaded = files.run_blocking(TIMEOUT, move || {
        match NodeConfig::load(&file) {
            Ok(loaded) => logging::set_level(loaded.config.log().level()),
            Err(error) => tracing::error!(
                error = logging::chain(&error),
                "keeping the previous log level"
            ),
        }
        let _logged = certificates.reload();
    });
    if let Err(error) = reloaded {
        tracing::error!(%error, "cannot reload");
    }
    if let Some(service) = node.service() {
        node.certificates().report_expiries(service);
    }
}

/// Ends the process without running anything more. An ordinary exit would tear RocksDB down while other threads are in it, and the process
/// would die of that, under another exit code.
fn exit_at_once(code: u8) -> ! {
    output::flush();
    signal_hook::low_level::exit(i32::from(code))
}

/// The first SIGTERM or SIGINT asks for an orderly stop; the second ends the process at once.
/// SIGHUP asks for a reload.
fn watch_signals(wake: mpsc::Sender<Wake>) -> anyhow::Result<()> {
    use tokio::signal::unix::{SignalKind, signal};

    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_io()
        .build()
        .context("cannot make the runtime for signals")?;
    let (mut terminate, mut interrupt, mut hangup) = {
        let _in_runtime = runtime.enter();
        (
            signal(SignalKind::terminate()).context("cannot watch SIGTERM")?,
            signal(SignalKind::interrupt()).context("cannot watch SIGINT")?,
            signal(SignalKind::hangup()).context("cannot watch SIGHUP")?,
        )
    };
    std::thread::Builder::new()
        .name("signals".to_owned())
        .spawn(move || {
            runtime.block_on(async move {
                let mut stopping = false;
                loop {
                    tokio::select! {
                        _ = terminate.recv() => {}
                        _ = interrupt.recv() => {}
                        _ = hangup.recv() => {
                            let _ = wake.send(Wake::Reload);
                            continue;
                        }
                    }
                    if std::mem::replace(&mut stopping, true) {
                        exit_at_once(exit::SECOND_SIGNAL);
                    }
                    let _ = wake.send(Wake::Signal);
                }
            });
        })
        .context("cannot start the thread for signals")?;
    Ok(())
}
