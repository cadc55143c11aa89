//! Reads each workbook in a new child process, so that a crafted file cannot end or exhaust the
//! program.
//!
//! The request is the sheet's name as JSON, and the file. The reply is each sheet's CSV, and then an
//! [`Outcome`] as JSON.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use banyan_child::{CallError, Child, Job, Limits, Message, serve_if_child};

use super::sheet::{Marks, Sheet};
use super::workbook::{self, BYTES_MAX, ReadError};

const MIB: u64 = 1 << 20;
const MEMORY_BYTES_MAX: u64 = 1536 * MIB;

static JOB: Job = Job {
    argument: "--internal-read-workbook",
    // The text of the sheets and their marks.
    reply_bytes_max: 2 * BYTES_MAX,
    wait_max: Duration::from_secs(15 * 60),
};
static ENABLED: AtomicBool = AtomicBool::new(false);

/// The marks of each sheet, or the refusal.
type Outcome = Result<Vec<Marks>, ReadError>;

/// Makes this program read every workbook in a child process with memory and time limits.
///
/// Call it first in `main`: the child is this program, and there the call does not return. Without
/// the call, workbooks are read in the calling thread, where a crafted file can cause a panic or
/// exhaust the memory.
pub fn isolate_workbooks() {
    serve_if_child(&JOB, answer);
    ENABLED.store(true, Ordering::Relaxed);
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
    let sheet = serde_json::to_vec(&sheet).map_err(io::Error::from)?;
    let called = Child::start(&JOB)?.call(&[&sheet, file], stop);
    let (mut reply, _) = called.map_err(|error| match error {
        CallError::Panicked => ReadError::Unreadable,
        CallError::MemoryLimit => ReadError::OutOfMemory,
        CallError::CpuLimit | CallError::Abandoned => ReadError::TooSlow,
        CallError::ReplyLimit => ReadError::TooLarge,
        CallError::Process(error) => error.into(),
    })?;
    let outcome: Outcome =
        serde_json::from_slice(&reply.pop().unwrap_or_default()).map_err(io::Error::from)?;
    let sheets = reply.into_iter().zip(outcome?);
    Ok(sheets.map(|(csv, marks)| Sheet { csv, marks }).collect())
}

fn answer(request: Message, limits: &Limits) -> io::Result<Message> {
    let sheet: Option<String> = serde_json::from_slice(&request[0])?;
    let (mut reply, outcome): (Message, Outcome) =
        match read_within(limits, &request[1], sheet.as_deref()) {
            Ok(sheets) => {
                let (texts, marks) = sheets.into_iter().map(|it| (it.csv, it.marks)).unzip();
                (texts, Ok(marks))
            }
            Err(error) => (Vec::new(), Err(error)),
        };
    reply.push(serde_json::to_vec(&outcome)?);
    Ok(reply)
}

fn read_within(limits: &Limits, file: &[u8], sheet: Option<&str>) -> Result<Vec<Sheet>, ReadError> {
    let allow_memory = |bytes: u64| limits.allow_memory(file.len() as u64 + bytes);
    let allow_time = |unpacked: u64| limits.allow_cpu(Duration::from_secs(5 + 5 * unpacked / MIB));

    allow_memory(MEMORY_BYTES_MAX)?;
    allow_time(BYTES_MAX as u64)?;
    let unpacked = workbook::check_size(file, BYTES_MAX)?;
    allow_time(unpacked)?;
    // Styles and shared strings need memory in proportion to their size. Cells may need far more,
    // because they repeat shared strings.
    allow_memory(128 * MIB + 8 * unpacked)?;
    let book = workbook::open(file)?;
    allow_memory(MEMORY_BYTES_MAX)?;
    workbook::convert(book, sheet)
}
