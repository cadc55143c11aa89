//! Serves a connection at intervals while its requests are being refused.
//!
//! Most of a refusal's cost is the wake-up, the read and the write. A caller that ignores retry
//! hints could use up the CPU that admitted requests need. At intervals, its requests share those
//! costs. Other connections are not delayed.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::Poll;
use std::time::Duration;

use futures::future::{BoxFuture, FutureExt as _};
use http::HeaderMap;
use hyper::rt::Executor;
use hyper_util::rt::TokioExecutor;

const INTERVAL: Duration = Duration::from_millis(10);
/// Pacing ends after this many intervals without a refusal.
const INTERVALS: u32 = 4;
const RESOURCE_EXHAUSTED: &str = "8";

/// The pacing of one connection, and the executor of its requests. Clones share their state.
#[derive(Clone, Default)]
pub(super) struct Pacer(Arc<State>);

#[derive(Default)]
struct State {
    intervals_left: AtomicU32,
    /// `Some` while an interval's requests are read.
    arrived: Mutex<Option<Vec<BoxFuture<'static, ()>>>>,
}

impl<F: Future<Output = ()> + Send + 'static> Executor<F> for Pacer {
    fn execute(&self, request: F) {
        match &mut *self.arrived() {
            Some(arrived) => arrived.push(Box::pin(request)),
            None => TokioExecutor::new().execute(request),
        }
    }
}

impl Pacer {
    /// Starts or extends pacing if these are the headers of a refusal.
    pub(super) fn observe(&self, response: &HeaderMap) {
        let status = response.get(tonic::Status::GRPC_STATUS);
        if status.is_some_and(|status| status == RESOURCE_EXHAUSTED) {
            self.0.intervals_left.store(INTERVALS, Ordering::Relaxed);
        }
    }

    /// Runs the connection to its end.
    pub(super) async fn drive<F: Future + Unpin>(&self, connection: &mut F) -> F::Output {
        loop {
            let until_paced = poll_fn(|context| match Pin::new(&mut *connection).poll(context) {
                Poll::Pending if self.take_interval() => Poll::Ready(None),
                polled => polled.map(Some),
            });
            if let Some(output) = until_paced.await {
                return output;
            }
            // One poll for each interval, so that responses and refusals share one write.
            loop {
                tokio::time::sleep(INTERVAL).await;
                *self.arrived() = Some(Vec::new());
                let polled = futures::poll!(&mut *connection);
                self.start_arrived();
                if let Poll::Ready(output) = polled {
                    return output;
                }
                if !self.take_interval() {
                    break;
                }
            }
        }
    }

    /// A refusal ends in its first poll. It needs no task, and the connection's next poll sends it.
    fn start_arrived(&self) {
        let arrived = self.arrived().take();
        for mut request in arrived.unwrap_or_default() {
            if (&mut request).now_or_never().is_none() {
                self.execute(request);
            }
        }
    }

    fn arrived(&self) -> MutexGuard<'_, Option<Vec<BoxFuture<'static, ()>>>> {
        self.0
            .arrived
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    fn take_interval(&self) -> bool {
        let left = &self.0.intervals_left;
        left.try_update(Ordering::Relaxed, Ordering::Relaxed, |left| {
            left.checked_sub(1)
        })
        .is_ok()
    }
}

#[cfg(test)]
mod tests {
    use banyan_wire::errors::{self, Code};

    use super::*;

    /// How often a connection is polled when it is woken 100 times before any timer fires.
    async fn polls_after(code: Code) -> u32 {
        let (pacer, polls) = (Pacer::default(), std::cell::Cell::new(0));
        pacer.observe(errors::status(code, "").into_http::<()>().headers());
        let mut connection = poll_fn(|context| {
            context.waker().wake_by_ref();
            if polls.replace(polls.get() + 1) < 100 {
                Poll::Pending
            } else {
                Poll::Ready(())
            }
        });
        let mut driving = std::pin::pin!(pacer.drive(&mut connection));
        for _ in 0..100 {
            assert!(futures::poll!(&mut driving).is_pending());
        }
        let early = polls.get();
        driving.await;
        assert!(!pacer.take_interval(), "pacing ends by itself");
        early
    }

    #[tokio::test]
    async fn a_request_that_waits_continues_on_a_task() {
        let pacer = Pacer::default();
        let (sender, mut steps) = tokio::sync::mpsc::channel(1);
        *pacer.arrived() = Some(Vec::new());
        pacer.execute(async move {
            sender.send(1).await.unwrap();
            sender.send(2).await.unwrap();
        });
        pacer.start_arrived();
        assert_eq!((steps.try_recv(), steps.recv().await), (Ok(1), Some(2)));
    }

    #[tokio::test]
    async fn a_paced_connection_is_polled_once_in_each_interval() {
        let (pacer, mut intervals_left) = (Pacer::default(), Vec::new());
        let refusal = errors::status(Code::Overloaded, "").into_http::<()>();
        pacer.observe(refusal.headers());
        let mut connection = poll_fn(|_| {
            if pacer.arrived().is_some() {
                intervals_left.push(pacer.0.intervals_left.load(Ordering::Relaxed));
            } else if !intervals_left.is_empty() {
                return Poll::Ready(());
            }
            Poll::Pending
        });
        pacer.drive(&mut connection).await;
        assert_eq!(intervals_left, [3, 2, 1, 0]);
    }

    #[tokio::test]
    async fn only_a_refused_connection_waits_for_its_interval() {
        assert_eq!(polls_after(Code::NotLeader).await, 100);
        assert_eq!(polls_after(Code::Overloaded).await, 1);
    }
}
