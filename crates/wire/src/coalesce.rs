//! Lets the messages of a gRPC stream share a frame, a TLS record and a system call.
//!
//! Tokio runs a woken task right after the task that woke it. A stream that many tasks feed would
//! therefore write each message before the next one is produced.

use std::pin::Pin;
use std::task::{Context, Poll};

use futures::{Stream, StreamExt as _};

/// Holds back the first message of a burst until the other runnable tasks have had their turn.
/// It uses no timer, so an idle runtime sends the message at once.
pub struct Coalesced<S: Stream> {
    stream: S,
    held: Option<S::Item>,
    in_burst: bool,
}

impl<S: Stream> Coalesced<S> {
    /// Wraps a stream of outgoing messages.
    pub fn new(stream: S) -> Self {
        Self {
            stream,
            held: None,
            in_burst: false,
        }
    }
}

impl<S: Stream<Item: Unpin> + Unpin> Stream for Coalesced<S> {
    type Item = S::Item;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<S::Item>> {
        if self.held.is_some() {
            return Poll::Ready(self.held.take());
        }
        let polled = self.stream.poll_next_unpin(context);
        let was_in_burst = std::mem::replace(&mut self.in_burst, polled.is_ready());
        match polled {
            Poll::Ready(Some(first)) if !was_in_burst => {
                self.held = Some(first);
                // A task that wakes itself goes to the back of the run queue.
                context.waker().wake_by_ref();
                Poll::Pending
            }
            polled => polled,
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[test]
    fn only_the_first_message_of_each_burst_waits_for_a_turn() {
        let (sender, receiver) = futures::channel::mpsc::unbounded();
        let mut frames = Coalesced::new(receiver).ready_chunks(9);
        for first in [1, 3] {
            sender.unbounded_send(first).unwrap();
            assert_eq!(frames.next().now_or_never(), None);
            sender.unbounded_send(first + 1).unwrap();
            assert_eq!(
                frames.next().now_or_never(),
                Some(Some(vec![first, first + 1]))
            );
        }
        drop(sender);
        assert_eq!(frames.next().now_or_never(), Some(None));
    }
}
