//! A stream of calls: many at a time, without the cost of an HTTP/2 stream for each.
//!
//! A unary call pays for its headers, its own stream and its wake-ups on both sides; a call on a stream pays for its
//! message. Each call passes the gate for itself (role, validity of the certificate, bound on calls served at one time, time), is
//! counted in the metrics of its method, and fails alone.

use std::collections::VecDeque;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use banyan_service::pipeline::admission::{Arrival, Gate, ResponsePermits};
use banyan_service::pipeline::limiter::Permit;
use banyan_service::pipeline::operation::Operation;
use banyan_service::{CallContext, Service};
use banyan_wire::bounded;
use banyan_wire::compiled::Reader;
use banyan_wire::errors::{self, Code};
use banyan_wire::v1::call::Method;
use banyan_wire::v1::call_answer::Answer;
use banyan_wire::v1::{Call, ErrorDetail};
use futures::future::Either;
use futures::{FutureExt as _, Stream};
use prost::encoding;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinSet;
use tokio_util::sync::{PollSemaphore, WaitForCancellationFutureOwned};
use tonic::{Status, Streaming};

use crate::edge::callers::Credential;
use crate::edge::gate::{Entered, detail_of, unknown_method};
use crate::edge::messages::{self, Message};

/// Calls of one stream that are under way, from when they are read until their answers have been sent. Further ones stay in the stream's
/// flow-control window.
const CALLS_IN_FLIGHT_MAX: usize = 256;
/// Field numbers of `CallAnswer`.
const ID: u32 = 1;
const GET_PERSON: u32 = 12;
/// Room for the id, and for the answer's tag and length.
const FRAME_BYTES: usize = 16;

/// The answers to the calls of one stream. Each is encoded at once, because a decoded one takes
/// 2.7 kB that each hand-over would copy.
pub(super) struct Calls {
    service: Arc<Service>,
    gate: Arc<Gate>,
    credential: Credential,
    incoming: Streaming<Call>,
    /// Calls are still taken: the client has not closed its side, nothing failed, and the node is not stopping.
    open: bool,
    /// Why the calls ended, if not by the client's wish.
    failure: Option<Status>,
    stop: Pin<Box<WaitForCancellationFutureOwned>>,
    turns: PollSemaphore,
    /// Each on a task of its own, so that it ends at its deadline whether or not the client reads.
    running: JoinSet<Message>,
    /// Answers to calls that the gate did not let in: they need no task.
    refused: VecDeque<Message>,
    /// Of the stream itself.
    _place: Permit,
}

impl Calls {
    /// Over a request that has passed the gate.
    pub(super) fn of(service: Arc<Service>, call: Entered) -> Result<Self, ErrorDetail> {
        let incoming = messages::incoming::<Call>(call.request, |bytes| {
            bounded::decode(Reader::copying(&bytes))
        });
        let incoming = incoming.map_err(|status| detail_of(&status))?;
        let (gate, caller) = (call.gate, &call.context.actor().principal);
        let place = gate.streams.take(caller, gate.clock.monotonic());
        let place = place.map_err(|retry_after| {
            let text = "node or caller limit of open streams reached";
            ErrorDetail::new(Code::Overloaded, text).with_retry_after(retry_after)
        })?;
        Ok(Self {
            service,
            stop: Box::pin(gate.stop.clone().cancelled_owned()),
            gate,
            credential: call.credential,
            incoming,
            open: true,
            failure: None,
            turns: PollSemaphore::new(Arc::new(Semaphore::new(CALLS_IN_FLIGHT_MAX))),
            running: JoinSet::new(),
            refused: VecDeque::new(),
            _place: place,
        })
    }

    /// Begins the calls that have arrived, up to the bound.
    fn take_calls(&mut self, context: &mut Context<'_>) {
        if self.open && self.stop.as_mut().poll(context).is_ready() {
            self.open = false;
        }
        while self.open {
            let Poll::Ready(Some(turn)) = self.turns.poll_acquire(context) else {
                return;
            };
            match Pin::new(&mut self.incoming).poll_next(context) {
                Poll::Pending => return,
                Poll::Ready(Some(Ok(call))) => self.begin(call, turn),
                Poll::Ready(Some(Err(status))) => {
                    self.failure = Some(status);
                    self.open = false;
                }
                Poll::Ready(None) => self.open = false,
            }
        }
    }

    fn begin(&mut self, call: Call, turn: OwnedSemaphorePermit) {
        let (id, timeout_ms) = (call.id, call.timeout_ms);
        let asked = (timeout_ms > 0).then(|| Duration::from_millis(timeout_ms.into()));
        let admitted = match call.method.as_ref().map(Operation::row) {
            Some(row) => match self.credential.caller() {
                Ok(caller) => self.gate.admit(row, caller, asked, Arrival::Direct),
                Err(detail) => Err(self.gate.refuse(row.name, detail)),
            },
            None => Err(self.gate.refuse("unknown", unknown_method())),
        };
        let turn = Some(turn);
        match admitted {
            Ok(admitted) => {
                let service = Arc::clone(&self.service);
                let handler = move |context: CallContext| serve(service, context, call);
                let run = admitted.respond(handler, Vec::<u8>::len);
                // Boxed, because spawning would copy its kilobytes several times.
                self.running
                    .spawn(Box::pin(run).map(move |(served, permits)| {
                        numbered(id, served, ResponsePermits { turn, ..permits })
                    }));
            }
            Err(detail) => {
                let permits = ResponsePermits {
                    turn,
                    ..ResponsePermits::default()
                };
                self.refused.push_back(numbered(id, Err(detail), permits));
            }
        }
    }
}

/// Serves a call that has passed the gate, and returns the `answer` field of its `CallAnswer`.
///
/// Not an `async fn`, whose future would have room for several copies of the largest request.
fn serve(
    service: Arc<Service>,
    context: CallContext,
    call: Call,
) -> impl Future<Output = Result<Vec<u8>, ErrorDetail>> + Send + 'static {
    match call.method {
        Some(Method::GetPerson(request)) => Either::Left(async move {
            let response = service.get_person_encoded(context, request).await?;
            let mut answer = Vec::with_capacity(response.len() + FRAME_BYTES);
            encoding::bytes::encode(GET_PERSON, &response, &mut answer);
            Ok(answer)
        }),
        method => Either::Right(async move {
            let method = method.ok_or_else(unknown_method)?;
            let answer = method.execute(&service, context).await?;
            Ok(answer.encoded(FRAME_BYTES))
        }),
    }
}

/// The encoded `CallAnswer` for the call of this number.
fn numbered(id: u64, served: Result<Vec<u8>, ErrorDetail>, permits: ResponsePermits) -> Message {
    let mut bytes = served.unwrap_or_else(|detail| Answer::Error(detail).encoded(FRAME_BYTES));
    encoding::uint64::encode(ID, &id, &mut bytes);
    Message { bytes, permits }
}

impl Stream for Calls {
    type Item = Result<Message, Status>;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let this = self.get_mut();
        if let Err(detail) = banyan_service::pipeline::panics::contain(|| this.take_calls(context))
        {
            (this.open, this.failure) = (false, Some(errors::to_status(&detail)));
        }
        let joined = this.running.poll_join_next(context);
        // Answers of calls that were served go first; there are fewer of them.
        if !matches!(joined, Poll::Ready(Some(_)))
            && let Some(answer) = this.refused.pop_front()
        {
            return Poll::Ready(Some(Ok(answer)));
        }
        match joined {
            Poll::Ready(Some(Ok(answer))) => Poll::Ready(Some(Ok(answer))),
            Poll::Ready(Some(Err(error))) => {
                // A defect; the panic itself is in the log. Whose call it was is not known any more, so the stream ends.
                tracing::error!(%error, "a call ended without an answer");
                this.open = false;
                this.running.abort_all();
                Poll::Ready(Some(Err(Status::internal(
                    "internal error while serving a call",
                ))))
            }
            Poll::Ready(None) if !this.open => Poll::Ready(this.failure.take().map(Err)),
            Poll::Ready(None) | Poll::Pending => Poll::Pending,
        }
    }
}
