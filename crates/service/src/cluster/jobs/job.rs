//! The definition of a job.

use std::time::Duration;

use futures::future::BoxFuture;

use super::Placement;
use crate::Service;

const LIMIT_DEFAULT: Duration = Duration::from_secs(60);
const RETRY_DEFAULT: Duration = Duration::from_secs(300);

/// The result of one step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The run is complete.
    Done,
    /// The run continues with another step at once.
    More,
    /// Nothing was due or possible. This is neither a success nor a failure.
    Idle,
}

/// What a step may use.
#[derive(Clone, Copy)]
pub struct Run<'a> {
    /// The node's service.
    pub service: &'a Service,
    /// Whether an operator asked for this run.
    pub requested: bool,
}

/// A step in progress. Its error is shown to operators, so it must hold no personal data.
pub type Step<'a> = BoxFuture<'a, Result<Outcome, String>>;

type Wake = Box<dyn Fn() -> BoxFuture<'static, ()> + Send + Sync>;

/// Periodic work that [`Service::run_job`] schedules and reports.
pub struct Job {
    pub(super) name: String,
    pub(super) placement: Placement,
    pub(super) period: Duration,
    pub(super) poll: Option<Duration>,
    pub(super) first: Option<Duration>,
    pub(super) retry: Option<Duration>,
    pub(super) limit: Duration,
    pub(super) wake: Option<Wake>,
    pub(super) on_leave: fn(&Service),
    pub(super) has_own_condition: bool,
    pub(super) work: Box<dyn Work>,
}

pub(super) trait Work: Send {
    fn step<'a>(&'a mut self, run: Run<'a>) -> Step<'a>;
    fn reset(&mut self);
}

struct Stateful<S, I> {
    state: S,
    init: I,
    step: for<'a> fn(&'a mut S, Run<'a>) -> Step<'a>,
}

impl<S: Send, I: Fn() -> S + Send> Work for Stateful<S, I> {
    fn step<'a>(&'a mut self, run: Run<'a>) -> Step<'a> {
        (self.step)(&mut self.state, run)
    }

    fn reset(&mut self) {
        self.state = (self.init)();
    }
}

impl Job {
    /// A job that runs `step` every `period`, counted from the end of the previous run. Its state
    /// is made by `init`, and made again when the job leaves this node or a step times out.
    pub fn new<S: Send + 'static>(
        name: impl Into<String>,
        placement: Placement,
        period: Duration,
        init: impl Fn() -> S + Send + 'static,
        step: for<'a> fn(&'a mut S, Run<'a>) -> Step<'a>,
    ) -> Self {
        let state = init();
        Self {
            name: name.into(),
            placement,
            period,
            poll: None,
            first: None,
            retry: None,
            limit: LIMIT_DEFAULT,
            wake: None,
            on_leave: |_| {},
            has_own_condition: false,
            work: Box::new(Stateful { state, init, step }),
        }
    }

    /// Calls the step this often. The step then decides whether its period has passed.
    #[must_use]
    pub fn polled(mut self, every: Duration) -> Self {
        self.poll = Some(every);
        self
    }

    /// Sets the delay before the first run on a node. The default is the usual pause.
    #[must_use]
    pub fn first_after(mut self, delay: Duration) -> Self {
        self.first = Some(delay);
        self
    }

    /// Sets the pause after a failure. The default is the usual pause, up to five minutes.
    #[must_use]
    pub fn retry_after(mut self, delay: Duration) -> Self {
        self.retry = Some(delay);
        self
    }

    /// Sets the time after which a step is cancelled. The default is one minute.
    #[must_use]
    pub fn limited_to(mut self, limit: Duration) -> Self {
        self.limit = limit;
        self
    }

    /// Also runs the job whenever the future that `wake` returns resolves.
    #[must_use]
    pub fn woken_by(
        mut self,
        wake: impl Fn() -> BoxFuture<'static, ()> + Send + Sync + 'static,
    ) -> Self {
        self.wake = Some(Box::new(wake));
        self
    }

    /// Calls `clear` when the job moves to another node.
    #[must_use]
    pub(crate) fn on_leave(mut self, clear: fn(&Service)) -> Self {
        self.on_leave = clear;
        self
    }

    /// Keeps a failure out of `job_failing`, because another condition reports it.
    #[must_use]
    pub(crate) fn with_own_condition(mut self) -> Self {
        self.has_own_condition = true;
        self
    }

    pub(super) fn pause_after(&self, result: &Result<Outcome, String>) -> Duration {
        let usual = self.usual_pause();
        match result {
            Ok(Outcome::More) => Duration::ZERO,
            Ok(Outcome::Done) => usual,
            Ok(Outcome::Idle) => usual.min(RETRY_DEFAULT),
            Err(_) => self.retry.unwrap_or(usual.min(RETRY_DEFAULT)),
        }
    }

    pub(super) fn usual_pause(&self) -> Duration {
        self.poll.unwrap_or(self.period)
    }
}
