//! The child's side: it sets its own limits and answers requests.

use std::convert::Infallible;
use std::io::{self, Write as _};
use std::os::fd::AsFd as _;
use std::os::unix::net::UnixStream;
use std::time::Duration;
use std::{env, fs, panic, process};

use nix::sys::prctl;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::sys::signal::Signal;
use nix::time::{ClockId, clock_gettime};

use crate::child::Job;
use crate::message::{self, Message};

/// The child's exit code after a panic in any thread.
pub(crate) const PANICKED: i32 = 70;

/// Answers a request. It must set both limits before it parses a file. An error ends the child and
/// may be logged, so a refusal of the file belongs in the reply.
type Handler = fn(Message, &Limits) -> io::Result<Message>;

/// The limits of the current process. Exceeding one ends it.
pub struct Limits {
    /// The allocator's arenas and stacks at the start, which depend on the machine.
    initial_bytes: u64,
}

impl Limits {
    /// Limits the memory, including the request and whatever earlier requests left allocated.
    pub fn allow_memory(&self, bytes: u64) -> io::Result<()> {
        limit(Resource::RLIMIT_DATA, self.initial_bytes + bytes)
    }

    /// Limits the CPU time from now on. Waiting for a busy machine does not count.
    pub fn allow_cpu(&self, time: Duration) -> io::Result<()> {
        let used = Duration::from(clock_gettime(ClockId::CLOCK_PROCESS_CPUTIME_ID)?);
        limit(Resource::RLIMIT_CPU, (used + time).as_secs() + 1)
    }
}

/// Returns only if this process was not started as a child for `job`.
pub fn serve_if_child(job: &Job, handler: Handler) {
    if env::args_os().nth(1).is_some_and(|it| it == job.argument) {
        // The message of a panic may quote the file.
        panic::set_hook(Box::new(|_| process::exit(PANICKED)));
        let Err(error) = serve(handler);
        let _ = write!(io::stderr(), "{error}");
        process::exit(1);
    }
}

fn serve(handler: Handler) -> io::Result<Infallible> {
    // If the parent has already ended, the closed socket ends the loop below.
    prctl::set_pdeathsig(Signal::SIGKILL)?;
    prctl::set_name(c"banyan-child")?;
    // If the machine runs out of memory, the kernel should choose this process. The file belongs to
    // root unless the process is dumpable. Some containers forbid the write.
    prctl::set_dumpable(true)?;
    let _ = fs::write("/proc/self/oom_score_adj", "1000");
    // From here on, a core dump would hold personal data.
    prctl::set_dumpable(false)?;
    let socket = UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?);
    let limits = Limits {
        initial_bytes: data_bytes()?,
    };
    loop {
        let request = message::read(&socket, usize::MAX)?;
        message::write(&socket, &handler(request, &limits)?)?;
    }
}

/// Returns what already counts against `RLIMIT_DATA`.
fn data_bytes() -> io::Result<u64> {
    let status = fs::read_to_string("/proc/self/status")?;
    let mut words = status.split_whitespace().skip_while(|it| *it != "VmData:");
    let kib = words.nth(1).and_then(|it| it.parse::<u64>().ok());
    Ok(kib.ok_or(io::ErrorKind::InvalidData)? << 10)
}

/// Sets only the soft limit, so that a later step can raise it.
fn limit(resource: Resource, value: u64) -> io::Result<()> {
    let (_, hard) = getrlimit(resource)?;
    Ok(setrlimit(resource, value.min(hard), hard)?)
}
