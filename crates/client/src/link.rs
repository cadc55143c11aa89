//! The connection that one attempt uses: the node's shared stream of calls, or unary calls.

use std::sync::Arc;
use std::time::Duration;

use banyan_wire::codec::MessageCodec;
use banyan_wire::operations::Rpc;
use banyan_wire::v1::call::Method;
use banyan_wire::v1::call_answer::Answer;
use banyan_wire::{transfers, v1};
use futures::future::BoxFuture;
use prost::bytes::Bytes;
use tonic::codec::BufferSettings;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::{Request, Status};

use crate::boxed;
use crate::channels::Channel;
use crate::erased::{Call, Reply, decode};
use crate::silence::Liveness;
use crate::streams::CallStream;

/// Answers larger than this are refused by the client. A history of 1000 versions fits.
pub(crate) const ANSWER_BYTES_MAX: usize = 16 * 1024 * 1024;

/// A connection, and the stream of calls on it where the client uses one.
pub(crate) struct Link {
    /// Shared, because cloning a channel allocates and a call on the stream needs none.
    pub(crate) channel: Arc<Channel>,
    pub(crate) stream: Option<Arc<CallStream>>,
    pub(crate) liveness: Arc<Liveness>,
    /// Whether a follower forwards a write. Otherwise it redirects the client to the leader.
    pub(crate) forwarding: bool,
}

impl Link {
    pub(crate) fn channel(&self) -> Channel {
        Channel::clone(&self.channel)
    }

    /// Sends a request on the shared stream if there is one. `time` is only passed to the node;
    /// the caller enforces it.
    pub(crate) async fn call<R: Rpc>(
        &self,
        request: R,
        time: Duration,
    ) -> Result<R::Response, Status> {
        let Some(stream) = &self.stream else {
            return self.unary(request, time).await;
        };
        let answer = stream.call(request.into_method(), time).await?;
        R::response(answer).ok_or_else(other_method)
    }

    /// Sends a request as a call of its own, so that a large message delays no other call.
    pub(crate) async fn unary<R: Rpc>(
        &self,
        request: R,
        time: Duration,
    ) -> Result<R::Response, Status> {
        let message = Bytes::from(request.encoded());
        decode(self.exchange(R::PATH, message, time).await?)
    }

    /// [`Link::call`] or [`Link::unary`] for any operation.
    pub(crate) async fn send(self, call: &Call, time: Duration) -> Result<Reply, Status> {
        if let (Some(stream), Some(method)) = (&self.stream, &call.streamed) {
            let answer = stream.call_boxed(method.clone(), time).await?;
            return Ok(Reply::Streamed(answer));
        }
        let bytes = self.exchange(call.path, call.message.clone(), time).await?;
        Ok(Reply::Encoded(bytes))
    }

    /// Boxed, so that calls on the stream do not carry tonic's 20 KiB future.
    fn exchange(
        &self,
        path: &'static str,
        message: Bytes,
        time: Duration,
    ) -> BoxFuture<'static, Result<Bytes, Status>> {
        let mut request = timed(message, time);
        if transfers::is_transfer(path)
            && let Some(time) = request.metadata_mut().remove("grpc-timeout")
        {
            request
                .metadata_mut()
                .insert(transfers::TIMEOUT_HEADER, time);
        }
        let (channel, path) = (self.channel(), PathAndQuery::from_static(path));
        Box::pin(async move {
            let mut client = boxed::ready(channel, boxed::whole).await?;
            let codec = MessageCodec::<Bytes, Bytes>::new(Ok, BufferSettings::default());
            Ok(client.unary(request, path, codec).await?.into_inner())
        })
    }

    pub(crate) async fn submit(
        &self,
        mut request: v1::SubmitRequest,
        time: Duration,
    ) -> Result<v1::SubmitResponse, Status> {
        request.hint_leader = !self.forwarding;
        self.call(request, time).await
    }

    pub(crate) async fn get_person(
        self,
        request: &v1::GetPersonRequest,
        time: Duration,
    ) -> Result<Box<v1::GetPersonResponse>, Status> {
        let Some(stream) = &self.stream else {
            return Box::pin(boxed::get_person(
                self.channel(),
                timed(request.clone(), time),
            ))
            .await;
        };
        match stream
            .call_boxed(Method::GetPerson(request.clone()), time)
            .await?
            .answer
        {
            Some(Answer::GetPerson(answer)) => Ok(Box::new(answer)),
            _ => Err(other_method()),
        }
    }
}

/// A request that tells the node how long the client waits.
pub(crate) fn timed<T>(message: T, time: Duration) -> Request<T> {
    let mut request = Request::new(message);
    request.set_timeout(time);
    request
}

pub(crate) fn other_method() -> Status {
    Status::unknown("the response is for another method")
}
