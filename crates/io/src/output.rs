//! Standard error for a server. One thread writes it, so a full pipe or a hung log file blocks no
//! other. Lines that do not fit in its queue are dropped and counted.

use std::io::{self, Write};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::mpsc::{self, Receiver, Sender, SyncSender};
use std::thread;
use std::time::Duration;

use crate::blocking::Resource;

const QUEUED_LINES_MAX: usize = 16_384;
const FLUSH_TIMEOUT: Duration = Duration::from_secs(3);

static DROPPED: AtomicU64 = AtomicU64::new(0);
static QUEUE: LazyLock<SyncSender<Message>> = LazyLock::new(|| {
    let (sender, queue) = mpsc::sync_channel(QUEUED_LINES_MAX);
    let thread = thread::Builder::new().name("stderr".to_owned());
    // A panic here would recurse, because the panic hook writes to this queue.
    if let Err(error) = thread.spawn(move || drain(&queue)) {
        let _ = writeln!(io::stderr(), "cannot start the thread for the log: {error}");
    }
    sender
});

enum Message {
    Line(Vec<u8>),
    Flush(Sender<()>),
}

/// Queues each write as a whole, and never blocks or fails.
#[derive(Debug, Default)]
pub struct Stderr;

impl Write for Stderr {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        if QUEUE.try_send(Message::Line(line.to_vec())).is_err() {
            DROPPED.fetch_add(1, Relaxed);
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Queues one line of text.
pub fn print(line: impl std::fmt::Display) {
    let _ = Stderr.write(format!("{line}\n").as_bytes());
}

/// Waits a few seconds at most for the queued lines to be written. Call it before the process ends.
pub fn flush() {
    let (sender, flushed) = mpsc::channel();
    let _ = QUEUE.try_send(Message::Flush(sender));
    let _ = flushed.recv_timeout(FLUSH_TIMEOUT);
}

fn drain(queue: &Receiver<Message>) {
    let resource = Resource::new("standard error", 1);
    // Reports only when the queue is empty, so that the report is not dropped too.
    let report_and_wait = |_| {
        let lines = DROPPED.swap(0, Relaxed);
        if lines > 0 {
            tracing::error!(lines, "dropped log lines while standard error was blocked");
        }
        queue.recv()
    };
    while let Ok(message) = queue.try_recv().or_else(report_and_wait) {
        match message {
            Message::Line(line) => drop(resource.watch(|| io::stderr().write_all(&line))),
            Message::Flush(flushed) => {
                let _ = flushed.send(());
            }
        }
    }
}
