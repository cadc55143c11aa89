//! Runs one job: waits until it is due here, bounds each step, and records the result.

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use banyan_wire::v1;
use futures::future::BoxFuture;
use tokio::time::{Instant, sleep_until, timeout};

use super::board::{FAILURE_GRACE, Slot, is_failing_here};
use super::{Job, Outcome, Placement, Run};
use crate::Service;
use crate::cluster::metrics::jobs::JobGauges;

/// The longest time between two evaluations of a placement.
const PLACEMENT_INTERVAL: Duration = Duration::from_millis(500);
/// The same at a province, where a placement changes only if the node is made a voter.
const PROVINCE_INTERVAL: Duration = Duration::from_secs(1);
/// A job that keeps failing is logged this often.
const LOG_INTERVAL: Duration = Duration::from_secs(60);

/// Frequent jobs wake together at multiples of this. Waking a thread costs more than an idle step.
const GRID: Duration = Duration::from_millis(100);

/// The end of a pause that starts now. One of up to a second ends early, on the grid.
fn after(pause: Duration) -> Instant {
    static ORIGIN: LazyLock<Instant> = LazyLock::new(Instant::now);
    let (origin, end) = (*ORIGIN, Instant::now() + pause);
    if !(GRID..=10 * GRID).contains(&pause) {
        return end;
    }
    end - Duration::from_nanos(((end - origin).as_nanos() % GRID.as_nanos()) as u64)
}

impl Service {
    /// Lists a job at once, and returns the future that runs it until it is dropped. Give each job
    /// its own task, so that none can delay another.
    pub fn run_job(&self, job: Job) -> BoxFuture<'static, ()> {
        let slot = self.jobs.register(v1::Job {
            name: job.name.clone(),
            placement: job.placement.name().to_owned(),
            period_ms: job.period.as_millis() as u64,
            ..Default::default()
        });
        let driver = Driver {
            gauges: self.metrics.jobs.of(&job.name),
            service: self.clone(),
            due: None,
            logged: None,
            slot,
            job,
        };
        Box::pin(driver.run())
    }
}

struct Driver {
    service: Service,
    job: Job,
    slot: Arc<Slot>,
    gauges: JobGauges,
    /// `None` until the job is first placed here.
    due: Option<Instant>,
    logged: Option<Instant>,
}

impl Driver {
    async fn run(mut self) {
        let mut requests = self.slot.requests.subscribe();
        loop {
            let active = self.follow_placement();
            let request = *requests.borrow_and_update();
            let requested = request > self.slot.status().served_request;
            let due = self.due.filter(|_| active);
            if requested || due.is_some_and(|due| due <= Instant::now()) {
                self.run_once(request, requested).await;
                continue;
            }
            let recheck = after(match self.service.consensus.is_province() {
                true => PROVINCE_INTERVAL,
                false => PLACEMENT_INTERVAL.min(self.job.usual_pause()),
            });
            let until = match due {
                Some(due) if self.job.placement == Placement::EveryNode => due,
                Some(due) => due.min(recheck),
                None => recheck,
            };
            let wake = self.job.wake.as_ref().map(|wake| wake());
            let wake = wake.unwrap_or_else(|| Box::pin(std::future::pending()));
            tokio::select! {
                () = sleep_until(until) => {}
                _ = requests.changed() => {}
                () = wake => self.due = Some(Instant::now()),
            }
        }
    }

    /// Returns whether this node is selected, and handles a change.
    fn follow_placement(&mut self) -> bool {
        let active = self.job.placement.selects(&self.service);
        if std::mem::replace(&mut self.slot.status().active, active) == active {
            return active;
        }
        if active {
            let first = self.job.first.unwrap_or(self.job.usual_pause());
            self.due = self.due.max(Some(Instant::now() + first));
        } else {
            self.job.work.reset();
            (self.job.on_leave)(&self.service);
        }
        self.slot.status().failing = false;
        self.gauges.failing.set(0);
        active
    }

    async fn run_once(&mut self, request: u64, requested: bool) {
        self.slot.status().running = true;
        let mut result = Ok(Outcome::More);
        while result == Ok(Outcome::More) {
            if !self.follow_placement() {
                result = match requested {
                    true => Err("the job moved to another node".to_owned()),
                    false => Ok(Outcome::Idle),
                };
                break;
            }
            let (service, limit) = (&self.service, self.job.limit);
            let step = timeout(limit, self.job.work.step(Run { service, requested })).await;
            result = step.unwrap_or_else(|_| {
                self.job.work.reset();
                Err(format!(
                    "cancelled after {}",
                    humantime::format_duration(limit)
                ))
            });
            tokio::task::yield_now().await;
        }
        self.due = Some(after(self.job.pause_after(&result)));
        self.record(request, result);
    }

    fn record(&mut self, request: u64, result: Result<Outcome, String>) {
        let (now, job) = (self.service.clock.now_ms(), self.job.name.as_str());
        let begins_failing = result.is_err() && !self.slot.status().failing;
        if begins_failing && !self.job.has_own_condition {
            let is_frequent = self.job.period < FAILURE_GRACE;
            let grace = if is_frequent {
                FAILURE_GRACE
            } else {
                Duration::ZERO
            };
            self.slot
                .reported_from
                .send_replace(Some(Instant::now() + grace));
        }
        let mut status = self.slot.status();
        (status.running, status.served_request) = (false, request);
        status.failing = result.is_err();
        self.gauges.failing.set(is_failing_here(&status).into());
        match result {
            Ok(Outcome::Idle | Outcome::More) => {}
            Ok(Outcome::Done) => {
                status.last_success_ms = now;
                self.gauges.last_success.set(now / 1_000);
            }
            Err(error) => {
                if self.logged.is_none_or(|at| at.elapsed() >= LOG_INTERVAL) {
                    self.logged = Some(Instant::now());
                    tracing::warn!(job, error, "a job failed");
                }
                (status.last_failure_ms, status.last_error) = (now, error);
                status.failures += 1;
                self.gauges.failures.inc();
                self.gauges.last_failure.set(now / 1_000);
            }
        }
    }
}
