//! `banyand load`: what takes the rows of a cluster that has never run.

use std::io;
use std::path::Path;
use std::process::Stdio;

use banyan_client::{CallError, Stats, Submission};
use banyan_domain::ImportId;
use banyan_wire::LOAD_FRAME_BYTES_MAX;
use banyan_wire::compiled::{Compiled as _, Reader};
use banyan_wire::v1::batch_answer::Answer;
use banyan_wire::v1::{self, SubmitBatchRequest, SubmitBatchResponse, SubmitRequest};
use bytes::Bytes;
use futures::{SinkExt as _, StreamExt as _};
use tokio::io::AsyncReadExt as _;
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::sync::{mpsc, oneshot};
use tokio_util::codec::{FramedRead, FramedWrite, LengthDelimitedCodec};

use super::Answers;

/// Why a population is not loaded.
#[derive(Debug, thiserror::Error)]
pub enum LoaderError {
    #[error("cannot start {program}")]
    Start {
        program: String,
        #[source]
        source: io::Error,
    },
    /// With its own words.
    #[error("{said}")]
    Ended {
        said: String,
        /// Its exit code, where it had one.
        code: Option<i32>,
    },
}

impl LoaderError {
    fn ended(said: impl Into<String>) -> Self {
        let (said, code) = (said.into(), None);
        Self::Ended { said, code }
    }
}

/// A frame on its way, and who waits for the one that answers it.
type Sent = (Bytes, oneshot::Sender<Bytes>);

/// `banyand load` at work. Clones are one.
#[derive(Debug, Clone)]
pub struct Loader(mpsc::UnboundedSender<Sent>, pub(super) Option<ImportId>);

/// The process behind it.
#[derive(Debug)]
pub struct Loading {
    process: Child,
    loader: Loader,
    /// What the load is known by, from its first try to its end.
    pub id: String,
}

impl Loading {
    /// Starts it on the configuration of a node that never ran. It ends with this value. `content`: what the file is known by.
    ///
    /// # Errors
    /// [`LoaderError`], with what the program says against it.
    pub async fn start(
        banyand: &Path,
        config: &Path,
        cluster: &str,
        content: &str,
    ) -> Result<Loading, LoaderError> {
        let mut process = Command::new(banyand)
            .arg("load")
            .arg("--config")
            .arg(config)
            .args(["--confirm", cluster, "--content", content])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .map_err(|source| LoaderError::Start {
                program: banyand.display().to_string(),
                source,
            })?;
        let (sender, sent) = mpsc::unbounded_channel();
        let (greeting, greeted) = oneshot::channel();
        if let (Some(stdin), Some(stdout)) = (process.stdin.take(), process.stdout.take()) {
            #[expect(
                clippy::disallowed_methods,
                reason = "ends with the process, whose pipes it holds: `finish` waits for that, and dropping kills it"
            )]
            drop(tokio::spawn(exchange(stdin, stdout, greeting, sent)));
        }
        let mut loading = Loading {
            process,
            loader: Loader(sender, None),
            id: String::new(),
        };
        match greeted.await {
            Ok(id) => loading.id = String::from_utf8_lossy(&id).into_owned(),
            Err(_) => return Err(loading.ended().await),
        }
        Ok(loading)
    }

    /// What takes the rows.
    #[must_use]
    pub fn loader(&self) -> Loader {
        self.loader.clone()
    }

    /// Says that this was all, and waits until the node may be started.
    ///
    /// # Errors
    /// [`LoaderError::Ended`]: the node is refused until the load is finished.
    pub async fn finish(mut self) -> Result<(), LoaderError> {
        let finished = self.loader.ask(Bytes::new()).await.is_ok();
        if finished && self.process.wait().await.is_ok_and(|ended| ended.success()) {
            return Ok(());
        }
        Err(self.ended().await)
    }

    /// What it said when it ended.
    pub async fn ended(&mut self) -> LoaderError {
        let mut said = String::new();
        if let Some(stderr) = &mut self.process.stderr {
            // What could be read is what there is to tell.
            let _ = stderr.read_to_string(&mut said).await;
        }
        let said = said.trim();
        let ended = self.process.wait().await;
        LoaderError::Ended {
            said: match &ended {
                Ok(status) if said.is_empty() => format!("banyand load ended with {status}"),
                _ => said.trim_start_matches("banyand: ").to_owned(),
            },
            code: ended.ok().and_then(|status| status.code()),
        }
    }
}

impl Loader {
    /// Has a batch applied. It is sent by the call itself: batches are applied in the order of the calls.
    ///
    /// # Errors
    /// [`LoaderError::Ended`]: it is not known what became of the batch.
    pub(super) fn settle(
        &self,
        submissions: Vec<Submission>,
    ) -> impl Future<Output = Result<Answers, LoaderError>> + Send + use<> {
        let request = SubmitBatchRequest {
            submissions: submissions
                .into_iter()
                .map(|submission| SubmitRequest {
                    idempotency_key: Bytes::copy_from_slice(submission.key.as_bytes()),
                    command: Some(submission.command),
                    ..SubmitRequest::default()
                })
                .collect(),
            import_id: self.1.map(|it| it.to_string()).unwrap_or_default(),
            ..SubmitBatchRequest::default()
        };
        let answered = self.ask(request.encoded().into());
        async move {
            let frame = answered.await?;
            let response = SubmitBatchResponse::decoded(Reader::sharing(&frame));
            let response = response.map_err(|error| LoaderError::ended(error.to_string()))?;
            Ok(response.answers.into_iter().map(answer).collect())
        }
    }

    fn ask(&self, frame: Bytes) -> impl Future<Output = Result<Bytes, LoaderError>> + Send + use<> {
        let (sender, answered) = oneshot::channel();
        // If it has ended, the sender goes with the frame.
        let _ = self.0.send((frame, sender));
        async move {
            let ended = |_| LoaderError::ended("banyand load has ended");
            answered.await.map_err(ended)
        }
    }
}

fn answer(answer: v1::BatchAnswer) -> Result<v1::Outcome, CallError> {
    match answer.answer {
        Some(Answer::Outcome(outcome)) => Ok(outcome),
        Some(Answer::Error(detail)) => Err(CallError::Refused {
            detail: Box::new(detail),
            stats: Stats::default(),
        }),
        None => Ok(v1::Outcome::default()),
    }
}

/// Sends frames, and hands each answer to whoever waits for it, until the process ends.
async fn exchange(
    stdin: ChildStdin,
    stdout: ChildStdout,
    greeting: oneshot::Sender<Bytes>,
    mut sent: mpsc::UnboundedReceiver<Sent>,
) {
    let codec = || {
        LengthDelimitedCodec::builder()
            .max_frame_length(LOAD_FRAME_BYTES_MAX)
            .new_codec()
    };
    let mut frames = FramedWrite::new(stdin, codec());
    let mut answers = FramedRead::new(stdout, codec());
    let (waiting, mut answered) = mpsc::unbounded_channel();
    let _ = waiting.send(greeting);
    let sending = async move {
        while let Some((frame, answer)) = sent.recv().await {
            let _ = waiting.send(answer);
            if frames.send(frame).await.is_err() {
                break;
            }
        }
    };
    let receiving = async move {
        while let Some(Ok(frame)) = answers.next().await {
            let Some(answer) = answered.recv().await else {
                break;
            };
            // Whoever asked may have stopped waiting.
            let _ = answer.send(frame.freeze());
        }
    };
    // Those who still wait learn that it has ended when both halves are gone.
    futures::future::select(Box::pin(receiving), Box::pin(sending)).await;
}
