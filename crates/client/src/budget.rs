//! Limits a client's retries after overload to what its successful calls have earned.
//!
//! Backoff alone does not: while calls arrive faster than they are served, ever more of them are
//! retrying. A call without budget waits instead of failing, so a slow cluster only slows an import.

use std::time::Duration;

use tokio::sync::{Mutex, Semaphore};

/// Retries that a client starts with, and can save up.
const SAVED_MAX: usize = 256;
/// Without budget, one call per interval retries to see whether the overload is over.
const PROBE_INTERVAL: Duration = Duration::from_millis(50);

pub(crate) struct RetryBudget {
    retries: Semaphore,
    /// Held by the call that has waited longest.
    first: Mutex<()>,
}

impl RetryBudget {
    pub(crate) fn new() -> Self {
        Self {
            retries: Semaphore::new(SAVED_MAX),
            first: Mutex::new(()),
        }
    }

    /// Credits an answer. A successful retry earns two, so that a backlog drains ever faster.
    pub(crate) fn earn(&self, retried: bool) {
        if self.retries.available_permits() < SAVED_MAX {
            self.retries.add_permits(1 + usize::from(retried));
        }
    }

    /// Waits until a call may retry. Calls take turns in order of arrival.
    pub(crate) async fn spend(&self) {
        let _first = self.first.lock().await;
        if let Ok(Ok(retry)) = tokio::time::timeout(PROBE_INTERVAL, self.retries.acquire()).await {
            retry.forget();
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;
    use tokio::task::unconstrained;

    use super::*;

    #[tokio::test]
    async fn retries_are_earned_up_to_a_bound_and_an_empty_budget_still_probes() {
        let budget = RetryBudget::new();
        let spend_all =
            || std::iter::from_fn(|| unconstrained(budget.spend()).now_or_never()).count();
        budget.earn(false);
        assert_eq!(spend_all(), SAVED_MAX);
        budget.spend().await;
        assert_eq!(spend_all(), 0);
        budget.earn(false);
        budget.earn(true);
        assert_eq!(spend_all(), 3);
    }
}
