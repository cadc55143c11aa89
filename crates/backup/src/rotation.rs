//! Spreads a check of everything over a period.

use std::time::Duration;

/// With no more items than this, every run checks all of them.
const ALWAYS: u64 = 100;

/// The part of a period that one run covers.
#[derive(Clone, Copy, Debug)]
pub struct Rotation {
    now_ms: u64,
    elapsed_ms: u64,
    period_ms: u64,
}

impl Rotation {
    /// The run at `now_ms` that follows one at `last_ms`.
    #[must_use]
    pub fn new(last_ms: i64, now_ms: i64, period: Duration) -> Self {
        Self {
            now_ms: now_ms.unsigned_abs(),
            elapsed_ms: now_ms.abs_diff(last_ms),
            period_ms: (period.as_millis() as u64).max(1),
        }
    }

    /// Whether this run checks the item `key`, one of `count`. Each item has a fixed time in the
    /// period, so new items do not make runs skip old ones.
    #[must_use]
    pub fn is_due(self, key: u64, count: u64) -> bool {
        let mut hash = [0; 8];
        hash.copy_from_slice(&blake3::hash(&key.to_be_bytes()).as_bytes()[..8]);
        let phase = u64::from_be_bytes(hash) % self.period_ms;
        let age = (self.now_ms + self.period_ms - phase) % self.period_ms;
        age < self.elapsed_ms.max(self.period_ms * ALWAYS / count.max(1))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn uneven_runs_over_a_growing_set_cover_it_in_one_period_at_a_proportional_cost() {
        const DAY: i64 = 86_400_000;
        let period = Duration::from_millis(30 * DAY as u64);
        let (mut seen, mut last, mut count) = (BTreeSet::new(), 20_000 * DAY, 9_000);
        for days in [1, 3, 1, 5, 2, 1, 7, 4, 6] {
            let rotation = Rotation::new(last, last + days * DAY, period);
            let due = Vec::from_iter((0..count).filter(|it| rotation.is_due(*it, count)));
            assert!(
                due.len() as u64 <= count * days as u64 / 25,
                "{}",
                due.len()
            );
            seen.extend(due);
            (last, count) = (last + days * DAY, count + 100);
        }
        assert!((0..9_000).all(|it| seen.contains(&it)));
        assert!((0..100).all(|it| Rotation::new(last, last, period).is_due(it, 100)));
    }
}
