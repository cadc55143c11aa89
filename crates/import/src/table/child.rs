//! Reads workbooks in a child process, so that a crafted file cannot end or exhaust the program.
//!
//! The child is the running program, started again with [`ARGUMENT`]. It reads a [`Request`] line
//! and the file from standard input, and writes the sheets or a refusal to standard output.

use std::io::{self, BufRead as _, Read as _, Write as _};
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _, parent_id};
use std::process::{self, Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};
use std::{env, fs, panic, thread};

use nix::sys::prctl;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::sys::signal::Signal;
use serde::{Deserialize, Serialize};

use super::sheet::{Marks, Sheet};
use super::workbook::{self, BYTES_MAX, ReadError};

const ARGUMENT: &str = "--internal-read-workbook";
/// The child's exit code when its output is a refusal.
const REFUSED: i32 = 65;
/// The child's exit code after a panic.
const PANICKED: i32 = 70;

const MIB: u64 = 1 << 20;
const MEMORY_BYTES_MAX: u64 = 1536 * MIB;
/// The text of the sheets and their marks.
const OUTPUT_BYTES_MAX: u64 = 2 * BYTES_MAX as u64;
/// Ends a child that is stuck without using CPU time.
const WAIT_MAX: Duration = Duration::from_secs(15 * 60);
const STOP_CHECK_INTERVAL: Duration = Duration::from_millis(50);

static ENABLED: AtomicBool = AtomicBool::new(false);

/// Sent through the pipe, because other users can see arguments.
#[derive(Serialize, Deserialize)]
struct Request {
    parent: u32,
    sheet: Option<String>,
    file_bytes: usize,
}

/// Makes this program read every workbook in a child process with memory and time limits.
///
/// Call it first in `main`: the child is this program, and there the call does not return. Without
/// the call, workbooks are read in the calling thread, where a crafted file can cause a panic or
/// exhaust the memory.
pub fn isolate_workbooks() {
    if env::args_os().nth(1).is_none_or(|first| first != ARGUMENT) {
        ENABLED.store(true, Ordering::Relaxed);
        return;
    }
    panic::set_hook(Box::new(|_| process::exit(PANICKED)));
    let (output, code) = match serve() {
        Ok(sheets) => (sheets, 0),
        Err(error) => (error.to_string().into_bytes(), REFUSED),
    };
    let mut stdout = io::stdout();
    let written = stdout.write_all(&output).and_then(|()| stdout.flush());
    process::exit(written.map_or(1, |()| code));
}

/// [`workbook::read`], in a child if the program allows it. `stop` ends the child early.
pub(super) fn read(
    file: &[u8],
    sheet: Option<&str>,
    stop: &dyn Fn() -> bool,
) -> Result<Vec<Sheet>, ReadError> {
    if !ENABLED.load(Ordering::Relaxed) {
        return workbook::read(file, sheet);
    }
    let request = Request {
        parent: process::id(),
        sheet: sheet.map(str::to_owned),
        file_bytes: file.len(),
    };
    // Unlike the program's path, this link still leads to the running version after an upgrade.
    let mut child = Command::new("/proc/self/exe")
        .arg0(env::args_os().next().unwrap_or_default())
        .arg(ARGUMENT)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()?;
    let output = exchange(&mut child, &request, file, stop);
    let (status, output) = (child.wait()?, output?);
    if output.len() as u64 > OUTPUT_BYTES_MAX {
        return Err(ReadError::TooLarge);
    }
    let signal = status.signal().and_then(|it| Signal::try_from(it).ok());
    Err(match (status.code(), signal) {
        (Some(0), _) => return Ok(decode(&output)?),
        (Some(REFUSED), _) => ReadError::Refused(String::from_utf8_lossy(&output).into_owned()),
        (Some(PANICKED), _) => ReadError::Unreadable,
        // A failed allocation aborts.
        (_, Some(Signal::SIGABRT)) => ReadError::OutOfMemory,
        (_, Some(Signal::SIGXCPU)) => ReadError::TooSlow,
        _ => io::Error::other(status.to_string()).into(),
    })
}

/// Sends the file and collects the output. The child has ended or been killed on return.
fn exchange(
    child: &mut Child,
    request: &Request,
    file: &[u8],
    stop: &dyn Fn() -> bool,
) -> Result<Vec<u8>, ReadError> {
    let pipes = child.stdin.take().zip(child.stdout.take());
    let transfer = || {
        let (mut input, output) = pipes.ok_or(io::ErrorKind::BrokenPipe)?;
        let line = serde_json::to_string(request)? + "\n";
        // If the child ends before it has read everything, its exit status says why.
        let _ = input
            .write_all(line.as_bytes())
            .and_then(|()| input.write_all(file));
        drop(input);
        let mut bytes = Vec::new();
        output.take(OUTPUT_BYTES_MAX + 1).read_to_end(&mut bytes)?;
        io::Result::Ok(bytes)
    };
    let (started, (sender, receiver)) = (Instant::now(), mpsc::channel());
    thread::scope(|scope| {
        let spawned = thread::Builder::new().spawn_scoped(scope, move || sender.send(transfer()));
        let output = spawned.map_err(ReadError::from).and_then(|_| {
            loop {
                match receiver.recv_timeout(STOP_CHECK_INTERVAL) {
                    Ok(output) => return Ok(output?),
                    Err(RecvTimeoutError::Timeout) if !stop() && started.elapsed() < WAIT_MAX => {}
                    Err(_) => return Err(ReadError::TooSlow),
                }
            }
        });
        // This releases the thread. A child that closed its output by exiting keeps its status.
        child.kill()?;
        output
    })
}

/// The child's work. It parses nothing unless its limits are in place.
fn serve() -> Result<Vec<u8>, ReadError> {
    // If the machine runs out of memory, the kernel should choose this process. Some containers
    // forbid the write.
    let _ = fs::write("/proc/self/oom_score_adj", "1000");
    // A core dump would hold personal data.
    prctl::set_dumpable(false).map_err(io::Error::from)?;
    prctl::set_pdeathsig(Signal::SIGKILL).map_err(io::Error::from)?;
    let (request, file) = receive()?;
    let used = data_bytes()?;
    let allow_memory = |bytes| limit(Resource::RLIMIT_DATA, used + bytes);
    let allow_time = |unpacked| limit(Resource::RLIMIT_CPU, 5 + 5 * unpacked / MIB);

    allow_memory(MEMORY_BYTES_MAX)?;
    allow_time(BYTES_MAX as u64)?;
    let unpacked = workbook::check_size(&file, BYTES_MAX)?;
    allow_time(unpacked)?;
    // Styles and shared strings need memory in proportion to their size. Cells may need far more,
    // because they repeat shared strings.
    allow_memory(128 * MIB + 8 * unpacked)?;
    let book = workbook::open(&file)?;
    allow_memory(MEMORY_BYTES_MAX)?;
    Ok(encode(&workbook::convert(book, request.sheet.as_deref())?)?)
}

/// Writes each sheet as a JSON line with the length of its CSV and its marks, and then the CSV.
fn encode(sheets: &[Sheet]) -> io::Result<Vec<u8>> {
    let mut output = Vec::new();
    for sheet in sheets {
        serde_json::to_writer(&mut output, &(sheet.csv.len(), &sheet.marks))?;
        output.push(b'\n');
        output.extend_from_slice(&sheet.csv);
    }
    Ok(output)
}

fn decode(mut output: &[u8]) -> io::Result<Vec<Sheet>> {
    let mut sheets = Vec::new();
    while !output.is_empty() {
        let mut line = String::new();
        output.read_line(&mut line)?;
        let (length, marks): (usize, Marks) = serde_json::from_str(&line)?;
        let csv;
        (csv, output) = output
            .split_at_checked(length)
            .ok_or(io::ErrorKind::UnexpectedEof)?;
        sheets.push(Sheet {
            csv: csv.to_vec(),
            marks,
        });
    }
    Ok(sheets)
}

fn receive() -> io::Result<(Request, Vec<u8>)> {
    let (mut input, mut line) = (io::stdin().lock(), String::new());
    input.read_line(&mut line)?;
    let request: Request = serde_json::from_str(&line)?;
    // The parent may have ended before the death signal was set.
    if request.parent != parent_id() {
        return Err(io::ErrorKind::BrokenPipe.into());
    }
    let mut file = vec![0; request.file_bytes];
    input.read_exact(&mut file)?;
    Ok((request, file))
}

/// What already counts against `RLIMIT_DATA`: the file, and the allocator's arenas and stacks.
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
