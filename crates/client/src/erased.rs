//! Calls without their message types, so that all operations share one compiled retry loop.

use banyan_wire::codec::undecodable;
use banyan_wire::compiled::{Compiled, Reader};
use banyan_wire::v1::CallAnswer;
use banyan_wire::v1::call::Method;
use banyan_wire::v1::call_answer::Answer;
use futures::future::BoxFuture;
use prost::bytes::Bytes;
use tonic::Status;

use crate::classify::Trouble;
use crate::client::change_error;
use crate::link::other_method;
use crate::retry::{End, Journey};
use crate::{CallError, Read};

/// The request of any operation.
pub(crate) struct Call {
    /// The gRPC path.
    pub(crate) path: &'static str,
    pub(crate) message: Bytes,
    /// The same message, if it may travel on the shared stream.
    pub(crate) streamed: Option<Method>,
}

/// The response of any operation.
pub(crate) enum Reply {
    Streamed(Box<CallAnswer>),
    Encoded(Bytes),
}

/// How a call ends if a node may have served it, but no response arrived.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum IfLost {
    Unavailable,
    ChangeUnknown,
}

/// Sends a call until it has a response or its journey ends.
pub(crate) fn send(
    mut journey: Journey<'_>,
    call: Call,
    if_lost: IfLost,
) -> BoxFuture<'_, Result<Read<Reply>, CallError>> {
    Box::pin(async move {
        let call = &call;
        let reply = journey.run(move |link, time| link.send(call, time)).await;
        let stats = journey.stats();
        let is_unknown = if_lost == IfLost::ChangeUnknown && journey.maybe_applied();
        match reply {
            Ok(answer) => Ok(Read { answer, stats }),
            Err(end) => Err(change_error(end, is_unknown, stats)),
        }
    })
}

/// Gives a response its type. One that cannot be read counts as lost.
pub(crate) fn typed<T: Compiled>(
    read: Read<Reply>,
    of_stream: fn(Answer) -> Option<T>,
    if_lost: IfLost,
) -> Result<Read<T>, CallError> {
    let Read { answer, stats } = read;
    let answer = match answer {
        Reply::Streamed(reply) => reply.answer.and_then(of_stream).ok_or_else(other_method),
        Reply::Encoded(bytes) => decode(bytes),
    };
    match answer {
        Ok(answer) => Ok(Read { answer, stats }),
        Err(status) => {
            let end = End::Expired(Some(Trouble::of_status(&status)));
            Err(change_error(end, if_lost == IfLost::ChangeUnknown, stats))
        }
    }
}

pub(crate) fn decode<T: Compiled>(bytes: Bytes) -> Result<T, Status> {
    T::decoded(Reader::sharing(&bytes)).map_err(undecodable)
}
