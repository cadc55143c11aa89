//! The only entry to the code that parses image files. That code runs in a child process with
//! limits if the program has called [`isolate_images`], and otherwise in the calling thread.
//!
//! The request is a [`Task`] as JSON, and the file. The reply is the result as JSON, followed by the
//! pixels and the JPEG of a [`Picture`].

mod refusal;

use std::sync::OnceLock;
use std::time::Duration;
use std::{io, panic};

use banyan_child::{CallError, Job, Limits, Message, Pool, serve_if_child};
use serde::{Deserialize, Serialize};

use self::refusal::Refusal;
use super::{ImageError, Info, Kind, paper, portrait};

/// Bounds the CPU and memory that one program takes for decoding.
pub const DECODERS_MAX: usize = 4;
const MEMORY_BYTES_MAX: u64 = 384 << 20;
const CPU_TIME_MAX: Duration = Duration::from_secs(30);
const TOO_COSTLY: ImageError = ImageError::Unsupported(
    "a file that decodes within the memory and time limits; save it again as JPEG or PNG",
);

static JOB: Job = Job {
    argument: "--internal-decode-images",
    // The largest reply holds the pixels of a fingerprint.
    reply_bytes_max: 2 * super::PIXELS_MAX as usize,
    wait_max: Duration::from_secs(5 * 60),
};
static POOL: OnceLock<Pool> = OnceLock::new();

/// The decoder failed for a reason other than the file. The same call may succeed later.
#[derive(Debug, thiserror::Error)]
#[error("the image decoder is unavailable: {0}")]
pub struct DecoderUnavailable(io::Error);

/// The inner result is the verdict on the file. The outer error means that there is none.
pub type Verdict<T, E = ImageError> = Result<Result<T, E>, DecoderUnavailable>;

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) enum Task {
    /// Grey pixels at the file's resolution.
    Fingerprint,
    /// The RGB pixels and the JPEG of a photo, cropped for a card at this position.
    Portrait(u8),
    /// The RGB pixels of a whole photo, reduced.
    Photo,
    /// The format of a scan. It has no [`Picture`].
    Paper,
}

/// What is kept of a decoded file.
#[derive(Serialize, Deserialize)]
pub(crate) struct Picture {
    pub(super) info: Info,
    /// The upright width and height before cropping.
    pub(super) uncropped: [usize; 2],
    /// The width and height of `pixels`.
    pub(super) size: [usize; 2],
    #[serde(skip)]
    pub(super) pixels: Vec<u8>,
    #[serde(skip)]
    pub(super) jpeg: Vec<u8>,
}

/// Why parsing stopped.
#[derive(Debug, thiserror::Error)]
pub(super) enum Failure {
    #[error(transparent)]
    File(#[from] ImageError),
    #[error(transparent)]
    System(io::Error),
}

/// Makes this program decode images in up to [`DECODERS_MAX`] child processes.
///
/// Call it first in `main`: the child is this program, and there the call does not return.
pub fn isolate_images() {
    serve_if_child(&JOB, answer);
    POOL.get_or_init(|| Pool::new(&JOB, DECODERS_MAX));
}

/// Checks that a decoder starts and answers.
pub fn check_decoder() -> Result<(), DecoderUnavailable> {
    check_paper(&[]).map(drop)
}

/// See [`paper::check`].
pub fn check_paper(file: &[u8]) -> Verdict<paper::Format, paper::Refusal> {
    let read = |reply: Result<Message, ImageError>| match reply.as_deref() {
        Ok([result]) => Ok(serde_json::from_slice(result)?),
        Ok(_) => Err(io::ErrorKind::InvalidData.into()),
        Err(_) => Ok(Err(paper::Refusal::Damaged)),
    };
    call(Task::Paper, file)
        .and_then(read)
        .map_err(DecoderUnavailable)
}

pub(super) fn picture(task: Task, file: &[u8]) -> Verdict<Picture> {
    let read = |reply: Result<Message, ImageError>| match reply.map(<[Vec<u8>; 3]>::try_from) {
        Ok(Ok([result, pixels, jpeg])) => {
            let result: Result<Picture, Refusal> = serde_json::from_slice(&result)?;
            Ok(result
                .map(|it| Picture { pixels, jpeg, ..it })
                .map_err(|it| it.0))
        }
        Ok(Err(_)) => Err(io::ErrorKind::InvalidData.into()),
        Err(error) => Ok(Err(error)),
    };
    call(task, file).and_then(read).map_err(DecoderUnavailable)
}

/// The inner error means that the file ended the decoder.
fn call(task: Task, file: &[u8]) -> io::Result<Result<Message, ImageError>> {
    let reply = match POOL.get() {
        Some(pool) => pool.call(&[&serde_json::to_vec(&task)?, file]),
        None => panic::catch_unwind(|| perform(task, file).map_err(CallError::Process))
            .unwrap_or(Err(CallError::Panicked)),
    };
    match reply {
        Ok(reply) => Ok(Ok(reply)),
        Err(CallError::Panicked) => Ok(Err(ImageError::Corrupt)),
        Err(CallError::MemoryLimit | CallError::CpuLimit | CallError::ReplyLimit) => {
            Ok(Err(TOO_COSTLY))
        }
        Err(CallError::Abandoned) => Err(io::ErrorKind::TimedOut.into()),
        Err(CallError::Process(error)) => Err(error),
    }
}

fn answer(request: Message, limits: &Limits) -> io::Result<Message> {
    limits.allow_memory(MEMORY_BYTES_MAX)?;
    limits.allow_cpu(CPU_TIME_MAX)?;
    perform(serde_json::from_slice(&request[0])?, &request[1])
}

fn perform(task: Task, file: &[u8]) -> io::Result<Message> {
    let decode = |kind| super::formats::decode(kind, file);
    let result = match task {
        Task::Fingerprint => decode(Kind::Fingerprint).map(super::finger::to_grey),
        Task::Portrait(at) => {
            decode(Kind::Portrait).and_then(|it| Ok(portrait::crop(it, file, at)?))
        }
        Task::Photo => decode(Kind::Portrait).map(|it| portrait::shrink(it, file)),
        Task::Paper => return Ok(vec![serde_json::to_vec(&paper::parse(file))?]),
    };
    let result = match result {
        Ok(picture) => Ok(picture),
        Err(Failure::File(error)) => Err(Refusal(error)),
        Err(Failure::System(error)) => return Err(error),
    };
    let json = serde_json::to_vec(&result)?;
    let (pixels, jpeg) = result.map(|it| (it.pixels, it.jpeg)).unwrap_or_default();
    Ok(vec![json, pixels, jpeg])
}
