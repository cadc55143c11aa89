//! Instants, sleeps and timeouts on the virtual clock.

use std::ops::{Add, AddAssign, Sub, SubAssign};
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use super::executor::{self, TimerKey};

/// The instant at which a run starts. It is not zero, so that earlier instants exist.
const START: Duration = Duration::from_secs(1 << 32);

/// A point in virtual time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Instant(Duration);

impl openraft_rt::Instant for Instant {
    fn now() -> Self {
        Self(START + executor::now())
    }

    fn checked_add(&self, duration: Duration) -> Option<Self> {
        self.0.checked_add(duration).map(Self)
    }

    fn checked_sub(&self, duration: Duration) -> Option<Self> {
        self.0.checked_sub(duration).map(Self)
    }
}

impl Add<Duration> for Instant {
    type Output = Self;

    fn add(self, duration: Duration) -> Self {
        Self(self.0 + duration)
    }
}

impl Sub<Duration> for Instant {
    type Output = Self;

    fn sub(self, duration: Duration) -> Self {
        Self(self.0 - duration)
    }
}

impl Sub for Instant {
    type Output = Duration;

    /// Saturates at zero, like the standard library's instants.
    fn sub(self, earlier: Self) -> Duration {
        self.0.saturating_sub(earlier.0)
    }
}

impl AddAssign<Duration> for Instant {
    fn add_assign(&mut self, duration: Duration) {
        self.0 += duration;
    }
}

impl SubAssign<Duration> for Instant {
    fn sub_assign(&mut self, duration: Duration) {
        self.0 -= duration;
    }
}

/// A future that is ready once the virtual clock reaches a deadline.
#[derive(Debug)]
pub struct Sleep {
    /// Time since the start of the run.
    deadline: Duration,
    timer: Option<TimerKey>,
}

impl Sleep {
    pub(super) fn after(duration: Duration) -> Self {
        Self {
            deadline: executor::now().saturating_add(duration),
            timer: None,
        }
    }

    pub(super) fn until(deadline: Instant) -> Self {
        Self {
            deadline: deadline.0.saturating_sub(START),
            timer: None,
        }
    }

    /// Runs `future` until this sleep ends.
    pub(super) fn limit<F>(self, future: F) -> Timeout<F> {
        Timeout {
            future: Box::pin(future),
            sleep: self,
        }
    }
}

impl Future for Sleep {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        if executor::now() >= self.deadline {
            return Poll::Ready(());
        }
        let timer = executor::set_timer(self.timer, self.deadline, context.waker());
        self.timer = Some(timer);
        Poll::Pending
    }
}

impl Drop for Sleep {
    fn drop(&mut self) {
        if let Some(timer) = self.timer {
            executor::cancel_timer(timer);
        }
    }
}

/// The deadline of a [`Timeout`] passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the deadline has passed")]
pub struct Elapsed;

/// A future with a deadline. If both are ready, the future wins, as on tokio.
#[derive(Debug)]
pub struct Timeout<F> {
    future: Pin<Box<F>>,
    sleep: Sleep,
}

impl<F: Future> Future for Timeout<F> {
    type Output = Result<F::Output, Elapsed>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        if let Poll::Ready(output) = self.future.as_mut().poll(context) {
            return Poll::Ready(Ok(output));
        }
        let slept = Pin::new(&mut self.sleep).poll(context);
        slept.map(|()| Err(Elapsed))
    }
}
