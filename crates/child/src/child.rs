//! The parent's side: starts a child, calls it, and finds out why it ended.

use std::io::{self, ErrorKind, Read, Write};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
use std::process::{self, Command, Stdio};
use std::sync::mpsc;
use std::time::{Duration, Instant};
use std::{env, thread};

use nix::sys::signal::Signal;

use crate::message::{self, Message};
use crate::serve::PANICKED;

const STOP_CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// A kind of work for children.
pub struct Job {
    /// The child's only argument. Requests use the socket, because other users can see arguments.
    pub argument: &'static str,
    pub reply_bytes_max: usize,
    /// Ends a child that is stuck without using CPU time.
    pub wait_max: Duration,
}

/// Why a child gave no reply.
#[derive(Debug)]
pub enum CallError {
    Panicked,
    MemoryLimit,
    CpuLimit,
    ReplyLimit,
    /// The caller stopped waiting. This says nothing about the file.
    Abandoned,
    /// The child could not start, or was ended from outside. This says nothing about the file.
    Process(io::Error),
}

/// A running child. It is killed when this is dropped, or when the program ends.
pub struct Child {
    job: &'static Job,
    process: process::Child,
    socket: UnixStream,
    /// Dropping this ends the thread that started the process.
    _keep_thread: mpsc::Sender<()>,
}

impl Child {
    /// Starts a child. The program's `main` must call `serve_if_child` for the job.
    pub fn start(job: &'static Job) -> io::Result<Self> {
        let (socket, other_end) = UnixStream::pair()?;
        socket.set_read_timeout(Some(STOP_CHECK_INTERVAL))?;
        socket.set_write_timeout(Some(STOP_CHECK_INTERVAL))?;
        let ((report, started), (keep_thread, dropped)) = (mpsc::channel(), mpsc::channel());
        // The kernel sends the death signal when the starting thread ends, and the caller's thread
        // may end long before the program does.
        let thread = thread::Builder::new().name("child-owner".to_owned());
        thread.spawn(move || {
            // Unlike the program's path, this link leads to the running version after an upgrade.
            let process = Command::new("/proc/self/exe")
                .arg0(env::args_os().next().unwrap_or_default())
                .arg(job.argument)
                .stdin(OwnedFd::from(other_end))
                .stdout(Stdio::null())
                .stderr(Stdio::piped())
                .spawn();
            let _ = report.send(process);
            let _ = dropped.recv();
        })?;
        Ok(Self {
            job,
            process: started.recv().map_err(io::Error::other)??,
            socket,
            _keep_thread: keep_thread,
        })
    }

    /// Returns the reply, and the child for another call. `stop` abandons the call.
    pub fn call(
        mut self,
        request: &[&[u8]],
        stop: &dyn Fn() -> bool,
    ) -> Result<(Message, Self), CallError> {
        let deadline = Instant::now() + self.job.wait_max;
        let mut socket = StoppableSocket {
            socket: &self.socket,
            stop: &|| stop() || Instant::now() > deadline,
        };
        let reply = message::write(&mut socket, request)
            .and_then(|()| message::read(&mut socket, self.job.reply_bytes_max));
        match reply.map_err(|error| error.kind()) {
            Ok(reply) => Ok((reply, self)),
            Err(ErrorKind::TimedOut) => Err(CallError::Abandoned),
            Err(ErrorKind::FileTooLarge) => Err(CallError::ReplyLimit),
            Err(_) => Err(self.exit_cause().unwrap_or_else(CallError::Process)),
        }
    }

    fn exit_cause(&mut self) -> io::Result<CallError> {
        let status = self.end()?;
        let signal = status.signal().and_then(|it| Signal::try_from(it).ok());
        Ok(match (status.code(), signal) {
            (Some(PANICKED), _) => CallError::Panicked,
            // A failed allocation aborts.
            (_, Some(Signal::SIGABRT)) => CallError::MemoryLimit,
            (_, Some(Signal::SIGXCPU)) => CallError::CpuLimit,
            _ => {
                let mut text = format!("{status}; ");
                if let Some(stderr) = self.process.stderr.take() {
                    stderr.take(256).read_to_string(&mut text)?;
                }
                CallError::Process(io::Error::other(text.trim_end_matches([';', ' ', '\n'])))
            }
        })
    }

    /// A child that closed its socket by exiting keeps its own status.
    fn end(&mut self) -> io::Result<process::ExitStatus> {
        self.process.kill()?;
        self.process.wait()
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        let _ = self.end();
    }
}

/// Blocks until the socket is ready, or fails with `TimedOut` once `stop` returns true.
struct StoppableSocket<'a> {
    socket: &'a UnixStream,
    stop: &'a dyn Fn() -> bool,
}

impl StoppableSocket<'_> {
    fn retry(&self, mut step: impl FnMut(&UnixStream) -> io::Result<usize>) -> io::Result<usize> {
        loop {
            match step(self.socket) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                result => return result,
            }
            if (self.stop)() {
                return Err(ErrorKind::TimedOut.into());
            }
        }
    }
}

impl Read for StoppableSocket<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.retry(|mut socket| socket.read(buffer))
    }
}

impl Write for StoppableSocket<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.retry(|mut socket| socket.write(bytes))
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
