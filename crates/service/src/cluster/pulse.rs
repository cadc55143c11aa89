//! Finds the periods in which this process did not run although it was not stopped, as when it or
//! its machine is frozen.

use std::ops::Range;
use std::pin::pin;
use std::time::Duration;

use tokio::time::{Instant, timeout};

/// Signs of life. A gap between two of them is a pause.
#[derive(Default)]
pub(super) struct Pulse {
    last: Option<Instant>,
}

impl Pulse {
    /// Beats every `period` while `work` runs, so that a slow disk is not taken for a pause. Also
    /// returns the gaps longer than `patience` since the previous call.
    pub(super) async fn during<T>(
        &mut self,
        period: Duration,
        patience: Duration,
        work: impl Future<Output = T>,
    ) -> (T, Vec<Range<Instant>>) {
        let (mut work, mut pauses) = (pin!(work), Vec::new());
        pauses.extend(self.beat(patience));
        loop {
            let result = timeout(period, &mut work).await;
            pauses.extend(self.beat(patience));
            if let Ok(result) = result {
                return (result, pauses);
            }
        }
    }

    fn beat(&mut self, patience: Duration) -> Option<Range<Instant>> {
        let now = Instant::now();
        let last = self.last.replace(now)?;
        (now - last > patience).then_some(last..now)
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;
    use std::task::Poll;

    use super::*;

    const PERIOD: Duration = Duration::from_millis(1);

    #[tokio::test]
    async fn a_long_gap_between_two_steps_is_one_pause() {
        let patience = Duration::from_secs(10);
        let frozen_at = Instant::now() - 2 * patience;
        let mut pulse = Pulse {
            last: Some(frozen_at),
        };
        let ((), pauses) = pulse.during(PERIOD, patience, async {}).await;
        assert_eq!(
            Vec::from_iter(pauses.iter().map(|it| it.start)),
            [frozen_at]
        );
        let ((), pauses) = pulse.during(PERIOD, patience, async {}).await;
        assert!(pauses.is_empty());
    }

    #[tokio::test]
    async fn slow_work_does_not_stop_the_pulse() {
        let mut polls = 0;
        let slow = poll_fn(|_| {
            polls += 1;
            if polls < 10 {
                Poll::Pending
            } else {
                Poll::Ready(())
            }
        });
        // Without patience, every interval between two beats is returned.
        let ((), beats) = Pulse::default().during(PERIOD, Duration::ZERO, slow).await;
        assert!(beats.len() > 1);
    }
}
