//! `banyand load`: the end of `banyan import --offline` that writes. `docs/operate/offline-import.md` describes the procedure.
//!
//! Both ends speak in frames, each behind its length in four bytes. This one says first what the load is known by; then it answers every
//! `SubmitBatchRequest` with a `SubmitBatchResponse`, in order, once it is durable. An empty frame says that this was all, and is answered when the node may start.

use std::io::{self, Read, Write};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::mpsc::{Receiver, sync_channel};
use std::thread;

use anyhow::Context as _;
use banyan_node::config::NodeConfig;
use banyan_node::node::{Added, Loading};
use banyan_node::program::{self, exit};
use banyan_wire::LOAD_FRAME_BYTES_MAX;
use banyan_wire::compiled::{Compiled as _, Reader};
use banyan_wire::v1::SubmitBatchRequest;
use bytes::{Bytes, BytesMut};
use clap::Args;
use tokio_util::codec::{Decoder as _, Encoder as _, LengthDelimitedCodec};

/// Batches that are applied and not answered.
const UNANSWERED_MAX: usize = 256;
/// Bytes that are read at a time.
const READ_BYTES: usize = 256 << 10;

/// Reads batches from standard input; `banyan import --offline` sends them.
#[derive(Debug, Args)]
pub(crate) struct Load {
    /// The configuration file of the new cluster's first voter, which must never have run
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// The full cluster name, to confirm that none of its nodes has ever run
    #[arg(long, value_name = "CLUSTER")]
    confirm: String,
    /// Unique identifier of the data being loaded; use the same value to resume an interrupted load
    #[arg(long, value_name = "WORD", default_value = "unnamed")]
    content: String,
}

pub(crate) fn run(arguments: &Load) -> anyhow::Result<ExitCode> {
    let config = NodeConfig::load(&arguments.config)?.config;
    let cluster = config.topology().cluster();
    if arguments.confirm != cluster {
        writeln!(
            io::stderr(),
            "banyand: --confirm requires the full cluster name: {cluster}"
        )?;
        return Ok(ExitCode::from(exit::USAGE));
    }
    program::harden(&config)?;
    let mut loading = Loading::open(&config, &arguments.content)?;
    let loaded = load(&mut loading);
    let finished = loaded.and_then(|()| loading.finish().context("cannot finish the load"));
    loading.close();
    finished?;
    answer(&mut io::stdout().lock(), Bytes::new())?;
    Ok(ExitCode::SUCCESS)
}

/// Takes in batches until the other end says that this was all.
fn load(loading: &mut Loading) -> anyhow::Result<()> {
    answer(&mut io::stdout().lock(), loading.id().to_owned().into())?;
    let (added, adding) = sync_channel(UNANSWERED_MAX);
    thread::scope(|scope| {
        // Whoever answers ends when this does.
        let added = added;
        scope.spawn(move || {
            if let Err(error) = answer_all(&adding) {
                // The other thread waits for somebody who waits for an answer.
                program::fail_at_once("banyand", &error);
            }
        });
        let mut frames = Frames::of(io::stdin().lock());
        while let Some(frame) = frames.next()? {
            if frame.is_empty() {
                return Ok(());
            }
            let request = SubmitBatchRequest::decoded(Reader::sharing(&frame.freeze()));
            let request = request.context("a batch cannot be read")?;
            added.send(loading.add(&request)?)?;
        }
        anyhow::bail!("the input ended before the import was complete")
    })
}

/// Answers batches in order, each once it is durable.
fn answer_all(added: &Receiver<Added>) -> anyhow::Result<()> {
    let mut out = io::stdout().lock();
    for batch in added {
        let response = batch
            .settled()
            .context("the population cannot be applied")?;
        answer(&mut out, response.encoded().into())?;
    }
    Ok(())
}

fn answer(out: &mut impl Write, message: Bytes) -> io::Result<()> {
    let mut frame = BytesMut::new();
    codec().encode(message, &mut frame)?;
    out.write_all(&frame)?;
    out.flush()
}

fn codec() -> LengthDelimitedCodec {
    LengthDelimitedCodec::builder()
        .max_frame_length(LOAD_FRAME_BYTES_MAX)
        .new_codec()
}

/// The frames of a stream.
struct Frames<R> {
    input: R,
    codec: LengthDelimitedCodec,
    buffer: BytesMut,
    read: Vec<u8>,
}

impl<R: Read> Frames<R> {
    fn of(input: R) -> Self {
        Self {
            input,
            codec: codec(),
            buffer: BytesMut::new(),
            read: vec![0; READ_BYTES],
        }
    }

    /// The next one; none at the end of the stream.
    fn next(&mut self) -> io::Result<Option<BytesMut>> {
        loop {
            if let Some(frame) = self.codec.decode(&mut self.buffer)? {
                return Ok(Some(frame));
            }
            match self.input.read(&mut self.read)? {
                0 if self.buffer.is_empty() => return Ok(None),
                0 => return Err(io::ErrorKind::UnexpectedEof.into()),
                count => self.buffer.extend_from_slice(&self.read[..count]),
            }
        }
    }
}
