//! Appends on one long stream: many requests under way, answers in order, and silence noticed.

use std::{
    collections::VecDeque,
    pin::pin,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use banyan_io::progress::Progress;
use banyan_wire::internal_v1 as wire;
use futures::{
    FutureExt as _, Stream, StreamExt as _,
    channel::mpsc,
    future::{self, BoxFuture, Either, Fuse},
};
use openraft::{
    EntryPayload,
    base::BoxStream,
    errors::RPCError,
    network::RPCOption,
    raft::{AppendEntriesRequest, AppendResult},
};
use openraft_rt::AsyncRuntime;
use prost::Message as _;
use tokio::sync::Semaphore;
use tonic::{Status, Streaming};

use crate::{
    network::{
        client::{refused, unreachable, within},
        compression::{self, Compressor},
        connections::{Client, SILENCE_MAX},
        messages,
        span::Span,
    },
    settings::Timing,
    types::TypeConfig,
};

type Answer<R> = Result<AppendResult<TypeConfig<R>>, RPCError<TypeConfig<R>>>;

/// Unanswered appends on one stream. Further entries wait in the log and then share an append. A
/// receiver syncs a limited number of appends at a time, so a queue of small ones would only grow.
const IN_FLIGHT_MAX: usize = 32;

/// A first append above this size waits one round trip for the stream to open. It can then be
/// compressed, and is not bound by the time allowed for opening.
const OPENING_BYTES_MAX: usize = 16 << 10;

/// How long an append may stay unanswered. TCP loses nothing, so a new stream would only queue the
/// same entries again behind those that a slow peer has yet to read.
#[derive(Clone)]
pub(crate) struct Patience {
    silence: Duration,
    progress: Progress,
}

impl Patience {
    pub(crate) fn new(timing: Timing, option: &RPCOption, progress: Progress) -> Self {
        let silence = option.soft_ttl().max(timing.election_max);
        Self {
            silence: silence.max(Duration::from_secs(5)),
            progress,
        }
    }

    /// Whether a slow line is still carrying appends, or may be emptying its queues.
    fn is_sending(&self) -> bool {
        self.progress.moved_within(SILENCE_MAX)
    }
}

/// What all of a node's streams share.
#[derive(Default)]
pub(crate) struct Traffic {
    compressor: Compressor,
    pub(crate) to_voters: AtomicU64,
    pub(crate) to_provinces: AtomicU64,
}

impl Traffic {
    fn counted(&self, request: wire::AppendRequest, votes: bool) -> wire::AppendRequest {
        let bytes = if votes {
            &self.to_voters
        } else {
            &self.to_provinces
        };
        bytes.fetch_add(request.encoded_len() as u64, Ordering::Relaxed);
        request
    }
}

type Asked = Arc<Mutex<VecDeque<Span>>>;

/// Where one pipelined stream stands.
///
/// openraft's streams of requests to one peer share what is to be sent, behind a lock that they hold while they wait. The transport goes on
/// drawing requests after nobody reads their answers any more, and stops in the middle when the peer takes no bytes: whatever it drew would be
/// missing from the next stream, and whatever it left half drawn would hold the next one up. So the requests are drawn here, two at most ahead
/// of the transport, and go when the answers go.
struct Pipeline {
    replies: Streaming<wire::AppendReply>,
    /// Draws the requests and hands them to the transport.
    requests: Fuse<BoxFuture<'static, ()>>,
    /// Requests drawn, and so handed to the transport as soon as it takes them.
    sent: Arc<AtomicU64>,
    /// What they are about, those without an answer only.
    asked: Asked,
    /// Whether the peer may vote.
    votes: bool,
    /// Room for further requests.
    window: Arc<Semaphore>,
    /// Answers received.
    answered: u64,
    /// `sent` as it was when the current wait began: an answer to the last of them is overdue when the wait ends.
    sent_before: u64,
    patience: Patience,
}

/// Where a stream stands between two answers.
enum Stage<S> {
    /// Nothing was sent yet.
    Fresh {
        client: Client,
        input: S,
        traffic: Arc<Traffic>,
        patience: Patience,
    },
    /// The peer answers.
    Open(Box<Pipeline>),
    /// An error or a refusal ended it.
    Over,
}

/// The answers of a stream that is opened with its first request.
///
/// openraft keeps its pause after an error inside the stream of requests. A connection tried before the first request is
/// there would never see that pause, and a leader would call a dead peer thousands of times a second.
pub(crate) fn open<R, S>(
    client: Client,
    input: S,
    patience: Patience,
    votes: bool,
    traffic: Arc<Traffic>,
) -> BoxStream<'static, Answer<R>>
where
    R: AsyncRuntime,
    S: Stream<Item = AppendEntriesRequest<TypeConfig<R>>> + Send + Unpin + 'static,
{
    Box::pin(futures::stream::unfold(
        Stage::Fresh {
            client,
            input,
            traffic,
            patience,
        },
        move |stage| async move {
            let mut pipeline = match stage {
                Stage::Over => return None,
                Stage::Open(pipeline) => pipeline,
                Stage::Fresh {
                    client,
                    mut input,
                    traffic,
                    patience,
                } => {
                    let first = input.next().await?;
                    match connect::<R, S>(client, first, input, patience, votes, traffic).await {
                        Ok(pipeline) => Box::new(pipeline),
                        Err(error) => return Some((Err(error), Stage::Over)),
                    }
                }
            };
            let answer = pipeline.next::<R>().await?;
            let stage = if matches!(answer, Ok(Ok(_))) {
                Stage::Open(pipeline)
            } else {
                Stage::Over
            };
            Some((answer, stage))
        },
    ))
}

async fn connect<R, S>(
    mut client: Client,
    first: AppendEntriesRequest<TypeConfig<R>>,
    rest: S,
    patience: Patience,
    votes: bool,
    traffic: Arc<Traffic>,
) -> Result<Pipeline, RPCError<TypeConfig<R>>>
where
    R: AsyncRuntime,
    S: Stream<Item = AppendEntriesRequest<TypeConfig<R>>> + Send + Unpin + 'static,
{
    let sizes = first.entries.iter().map(|entry| match &entry.payload {
        EntryPayload::Normal(payload) => payload.bytes().len(),
        EntryPayload::Blank | EntryPayload::Membership(_) => 0,
    });
    let (opening, deferred) = match sizes.sum::<usize>() {
        ..=OPENING_BYTES_MAX => (Some(first), None),
        _ => (None, Some(first)),
    };
    let opened = usize::from(opening.is_some());
    let asked = Asked::new(Mutex::new(opening.iter().map(Span::of::<R>).collect()));
    let (handed, requests) = mpsc::channel(0);
    let opening = opening.map(|it| traffic.counted(messages::append_to_wire(it), votes));
    let call = client.append_stream(futures::stream::iter(opening).chain(requests));
    let response = within::<R, _>(patience.silence, call).await?;
    let sent = Arc::new(AtomicU64::new(opened as u64));
    let (count, spans) = (Arc::clone(&sent), Arc::clone(&asked));
    let window = Arc::new(Semaphore::new(IN_FLIGHT_MAX - opened));
    let rest = futures::stream::iter(deferred).chain(rest);
    let rest = futures::stream::unfold(
        (rest, Arc::clone(&window)),
        |(mut rest, window)| async move {
            window.acquire().await.ok()?.forget();
            Some((rest.next().await?, (rest, window)))
        },
    );
    // Commits wait for voters, so their entries are not delayed by compression.
    let compresses = !votes && compression::is_announced(response.metadata());
    let rest = rest.then(move |request| {
        count.fetch_add(1, Ordering::Relaxed);
        let mut spans = spans.lock().unwrap_or_else(PoisonError::into_inner);
        spans.push_back(Span::of::<R>(&request));
        let (mut request, traffic) = (messages::append_to_wire(request), Arc::clone(&traffic));
        async move {
            if compresses {
                traffic.compressor.compress::<R>(&mut request).await;
            }
            Ok(traffic.counted(request, votes))
        }
    });
    // It fails when the transport has ended the stream, which the answers say as well, and with a reason.
    let requests = rest.forward(handed).map(|_| ()).boxed().fuse();
    Ok(Pipeline {
        replies: response.into_inner(),
        requests,
        sent,
        asked,
        votes,
        window,
        answered: 0,
        sent_before: 0,
        patience,
    })
}

impl Pipeline {
    async fn next<R: AsyncRuntime>(&mut self) -> Option<Answer<R>> {
        loop {
            match self.reply::<R>().await {
                Some(Ok(Some(reply))) => {
                    self.answered += 1;
                    self.window.add_permits(1);
                    self.sent_before = self.sent.load(Ordering::Relaxed);
                    let Some(asked) = self.oldest() else {
                        return Some(Err(unreachable(
                            "the peer responded to a request that was not sent",
                        )));
                    };
                    let answer = messages::append_result_from_wire(reply, asked, self.votes);
                    return Some(answer.map_err(unreachable));
                }
                Some(Ok(None)) => return None,
                Some(Err(status)) => return Some(Err(refused(&status))),
                // Nothing is awaited, or what is awaited was sent while we waited: wait once more.
                None if self.sent_before <= self.answered => {
                    self.sent_before = self.sent.load(Ordering::Relaxed);
                }
                None if self.patience.is_sending() => {}
                None => {
                    return Some(Err(unreachable(format!(
                        "an append stayed unanswered for {:?}",
                        self.patience.silence
                    ))));
                }
            }
        }
    }

    /// What the next answer is about.
    fn oldest(&self) -> Option<Span> {
        let mut asked = self.asked.lock().unwrap_or_else(PoisonError::into_inner);
        asked.pop_front()
    }

    /// What comes next from the peer, while requests go to it; nothing after a silence.
    async fn reply<R: AsyncRuntime>(
        &mut self,
    ) -> Option<Result<Option<wire::AppendReply>, Status>> {
        let reply = pin!(R::timeout(self.patience.silence, self.replies.message()));
        match future::select(reply, &mut self.requests).await {
            Either::Left((reply, _)) => reply.ok(),
            // No more requests: the answers to those under way are awaited.
            Either::Right(((), reply)) => reply.await.ok(),
        }
    }
}
