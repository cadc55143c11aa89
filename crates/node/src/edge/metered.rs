//! Counts gRPC bodies towards the node's budget, and ends a stalled upload.

use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use banyan_domain::Principal;
use banyan_service::pipeline::admission::ResponsePermits;
use banyan_service::pipeline::bodies::{BodyBudget, Reservation, check_size};
use banyan_service::pipeline::operation::Effect;
use banyan_wire::errors::{self, Code};
use banyan_wire::unsent::carrying;
use banyan_wire::v1::ErrorDetail;
use bytes::Bytes;
use hyper::body::Frame;
use tokio::time::{Instant, Sleep, sleep};
use tonic::Status;
use tonic::body::Body;

use super::messages::PREFIX_BYTES;

/// The decoder keeps its buffer, so the largest message so far counts until the request ends.
pub(super) struct Metered {
    body: Body,
    reservation: Reservation,
    bytes_max: usize,
    /// Of the current message.
    prefix: [u8; PREFIX_BYTES],
    arrived: usize,
}

impl Metered {
    pub(super) fn wrap(body: Body, reservation: Reservation, bytes_max: usize) -> Body {
        Body::new(Self {
            body,
            reservation,
            bytes_max,
            prefix: [0; PREFIX_BYTES],
            arrived: 0,
        })
    }

    fn count(&mut self, mut data: &[u8]) -> Result<(), ErrorDetail> {
        while let Some((first, rest)) = data.split_first() {
            if self.arrived < PREFIX_BYTES {
                self.prefix[self.arrived] = *first;
                (self.arrived, data) = (self.arrived + 1, rest);
                if self.arrived < PREFIX_BYTES {
                    continue;
                }
            }
            let [_, length @ ..] = self.prefix;
            let length = u32::from_be_bytes(length) as usize;
            check_size(length, self.bytes_max)?;
            let taken = data.len().min(PREFIX_BYTES + length - self.arrived);
            (self.arrived, data) = (self.arrived + taken, &data[taken..]);
            self.reservation.grow_to(self.arrived)?;
            self.arrived %= PREFIX_BYTES + length;
        }
        Ok(())
    }
}

impl hyper::body::Body for Metered {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let frame = ready!(Pin::new(&mut self.body).poll_frame(context));
        if let Some(data) = frame.iter().flatten().find_map(Frame::data_ref)
            && let Err(detail) = self.count(data)
        {
            return Poll::Ready(Some(Err(errors::to_status(&detail))));
        }
        Poll::Ready(frame)
    }
}

/// A response that a library encodes. Each frame counts until it has been sent.
pub(super) struct MeteredResponse {
    pub(super) body: Body,
    pub(super) budget: BodyBudget,
    pub(super) caller: Principal,
    /// They go with the first frame, because a stream may then be silent for hours.
    pub(super) permits: Option<ResponsePermits>,
}

impl hyper::body::Body for MeteredResponse {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let frame = match ready!(Pin::new(&mut self.body).poll_frame(context)) {
            Some(Ok(frame)) => frame,
            ended => return Poll::Ready(ended),
        };
        let size = frame.data_ref().map_or(0, Bytes::len);
        let counted = match self.budget.respond(&self.caller, size, Effect::Reads) {
            Ok(memory) => {
                let permits = (memory, self.permits.take());
                Ok(frame.map_data(|bytes| carrying(bytes, permits)))
            }
            Err(detail) => Err(errors::to_status(&detail)),
        };
        Poll::Ready(Some(counted))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }
}

/// An upload fails when nothing arrives for this long.
const STALL_MAX: Duration = Duration::from_secs(30);

/// The body of a transfer, which has no deadline while it moves.
pub(super) struct Moving {
    body: Body,
    stalled: Pin<Box<Sleep>>,
}

impl Moving {
    pub(super) fn wrap(body: Body) -> Body {
        let stalled = Box::pin(sleep(STALL_MAX));
        Body::new(Self { body, stalled })
    }
}

impl hyper::body::Body for Moving {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        if let frame @ Poll::Ready(_) = Pin::new(&mut self.body).poll_frame(context) {
            self.stalled.as_mut().reset(Instant::now() + STALL_MAX);
            return frame;
        }
        ready!(self.stalled.as_mut().poll(context));
        let text = format!("the upload made no progress for {STALL_MAX:?}");
        let detail = ErrorDetail::new(Code::DeadlineExceeded, text);
        Poll::Ready(Some(Err(errors::to_status(&detail))))
    }
}
