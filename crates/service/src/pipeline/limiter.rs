//! Concurrency limits that are shared fairly between callers.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use banyan_consensus::RetryHint;
use banyan_domain::Principal;

/// The hint follows the load at this pace.
const WINDOW: Duration = Duration::from_millis(100);
/// Without a refusal for this long the overload is over, and the hint starts anew.
const CALM: Duration = Duration::from_secs(2);

/// A bound on what there may be at one time, shared among those who ask.
///
/// Whoever asks gets a place as long as he has fewer of them than are free (Choudhury and Hahne, "Dynamic Queue Length Thresholds for
/// Shared-Memory Packet Switches", 1998): one who is alone may take half, and whatever he does leaves room for the next.
pub struct ConcurrencyLimiter<K: Ord = Principal> {
    count: usize,
    taken: Arc<Taken<K>>,
    refusals: Mutex<Refusals>,
}

struct Taken<K> {
    by: Mutex<Shares<K>>,
    /// Places given back since the start.
    ended: AtomicUsize,
}

struct Shares<K> {
    all: usize,
    /// Of those who have any.
    each: BTreeMap<K, usize>,
}

impl<K> Taken<K> {
    fn shares(&self) -> MutexGuard<'_, Shares<K>> {
        self.by.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[derive(Default)]
struct Refusals {
    hint: RetryHint,
    /// When the window began, and what happened before it.
    since: Option<Instant>,
    ended_before: usize,
    /// Refusals in it.
    count: usize,
}

/// A place that is taken, until this is dropped.
pub struct Permit<K: Ord = Principal> {
    taken: Arc<Taken<K>>,
    whose: K,
}

impl<K: Ord> Permit<K> {
    pub(crate) const fn owner(&self) -> &K {
        &self.whose
    }
}

impl<K: Ord> Drop for Permit<K> {
    fn drop(&mut self) {
        let mut shares = self.taken.shares();
        shares.all -= 1;
        if let Some(own) = shares.each.get_mut(&self.whose) {
            *own -= 1;
            if *own == 0 {
                shares.each.remove(&self.whose);
            }
        }
        drop(shares);
        self.taken.ended.fetch_add(1, Ordering::Relaxed);
    }
}

/// Counts what is under way. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct Counter(Arc<AtomicUsize>);

/// Something that is counted, until this is dropped.
#[derive(Debug)]
pub struct Counted(Counter);

impl Counter {
    /// Counts one more.
    #[must_use]
    pub fn count(&self) -> Counted {
        self.0.fetch_add(1, Ordering::AcqRel);
        Counted(self.clone())
    }

    /// How many there are.
    #[must_use]
    pub fn now(&self) -> usize {
        self.0.load(Ordering::Acquire)
    }
}

impl Drop for Counted {
    fn drop(&mut self) {
        self.0.0.fetch_sub(1, Ordering::AcqRel);
    }
}

impl<K: Ord + Clone> ConcurrencyLimiter<K> {
    /// So many at one time.
    #[must_use]
    pub fn new(count: usize) -> Self {
        Self {
            count,
            taken: Arc::new(Taken {
                by: Mutex::new(Shares {
                    all: 0,
                    each: BTreeMap::new(),
                }),
                ended: AtomicUsize::new(0),
            }),
            refusals: Mutex::default(),
        }
    }

    /// Takes a place for somebody, at once or not at all.
    ///
    /// # Errors
    /// After which time to come back, where none is free, or no more than he has.
    pub fn take(&self, whose: &K, now: Instant) -> Result<Permit<K>, Duration> {
        self.take_of(self.count, whose, now)
    }

    /// Like [`Self::take`], with a reserve of one eighth that other calls cannot use.
    pub(crate) fn take_reserved(&self, whose: &K, now: Instant) -> Result<Permit<K>, Duration> {
        self.take_of(self.count + self.count.div_ceil(8), whose, now)
    }

    /// The permits that a caller holds.
    pub(crate) fn held_by(&self, whose: &K) -> usize {
        self.taken
            .shares()
            .each
            .get(whose)
            .copied()
            .unwrap_or_default()
    }

    fn take_of(&self, count: usize, whose: &K, now: Instant) -> Result<Permit<K>, Duration> {
        let mut shares = self.taken.shares();
        let own = shares.each.get(whose).copied().unwrap_or_default();
        let free = count.saturating_sub(shares.all);
        if own >= free {
            drop(shares);
            let ended = self.taken.ended.load(Ordering::Relaxed);
            let mut refusals = self.refusals.lock().unwrap_or_else(PoisonError::into_inner);
            return Err(refusals.next(now, ended));
        }
        shares.all += 1;
        match shares.each.get_mut(whose) {
            Some(own) => *own += 1,
            None => drop(shares.each.insert(whose.clone(), 1)),
        }
        drop(shares);
        Ok(Permit {
            taken: Arc::clone(&self.taken),
            whose: whose.clone(),
        })
    }
}

impl Refusals {
    fn next(&mut self, now: Instant, ended: usize) -> Duration {
        let lasted = self
            .since
            .map_or(CALM, |since| now.saturating_duration_since(since));
        if lasted >= WINDOW {
            if lasted >= CALM {
                self.hint = RetryHint::default();
            } else {
                let answered = ended.saturating_sub(self.ended_before);
                self.hint.adjust(self.count, answered);
            }
            self.since = Some(now);
            self.ended_before = ended;
            self.count = 0;
        }
        self.count += 1;
        self.hint.draw()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn principal(name: &str) -> Principal {
        Principal::new(name).unwrap()
    }

    #[test]
    fn nobody_takes_more_than_he_leaves() {
        let places = ConcurrencyLimiter::new(12);
        let now = Instant::now();
        let take_all = |name: &str| -> Vec<Permit> {
            std::iter::from_fn(|| places.take(&principal(name), now).ok()).collect()
        };
        let first = take_all("one@somewhere");
        let second = take_all("two@somewhere");
        let third = take_all("three@somewhere");
        assert_eq!([first.len(), second.len(), third.len()], [6, 3, 2]);
        drop(first);
        assert_eq!(take_all("three@somewhere").len(), 3, "what is free counts");
        drop((second, third));
        assert_eq!(places.taken.shares().each.len(), 0, "nobody is remembered");
    }

    fn is_within(hint: Duration, bounds: [Duration; 2]) -> bool {
        (bounds[0]..=bounds[1]).contains(&hint)
    }

    #[test]
    fn place_that_is_given_back_is_free_again() {
        let anyone = principal("somebody@somewhere");
        let places = ConcurrencyLimiter::new(1);
        let now = Instant::now();
        let first = places.take(&anyone, now).unwrap();
        let hint = places.take(&anyone, now).err().unwrap();
        let [min, _] = RetryHint::BOUNDS;
        assert!(is_within(hint, [min, min * 2]), "{hint:?}");
        drop(first);
        assert!(places.take(&anyone, now).is_ok());
    }

    #[test]
    fn counter_counts_what_is_under_way() {
        let counter = Counter::default();
        let first = counter.count();
        let _second = counter.count();
        assert_eq!(counter.now(), 2);
        drop(first);
        assert_eq!(counter.now(), 1);
    }

    #[test]
    fn hint_grows_with_the_load_up_to_a_bound_and_starts_anew_after_it() {
        let anyone = principal("somebody@somewhere");
        let [min, max] = RetryHint::BOUNDS;
        let places = ConcurrencyLimiter::new(1);
        let place = places.take(&anyone, Instant::now()).unwrap();
        let start = Instant::now();
        let at = |window: u32| start + WINDOW * window;
        let refused = |now: Instant| places.take(&anyone, now).err().unwrap();
        let mut last = Duration::ZERO;
        for window in 0..20 {
            for _ in 0..50 {
                last = refused(at(window));
            }
        }
        assert!(is_within(last, [max / 2, max]), "{last:?}");
        let calm = refused(at(19) + CALM);
        assert!(is_within(calm, [min, min * 2]), "{calm:?}");
        drop(place);
    }

    #[test]
    fn hint_stays_short_while_more_are_answered_than_refused() {
        let anyone = principal("somebody@somewhere");
        let [min, _] = RetryHint::BOUNDS;
        let places = ConcurrencyLimiter::new(1);
        let start = Instant::now();
        for window in 0..50 {
            let now = start + WINDOW * window;
            for _ in 0..10 {
                drop(places.take(&anyone, now).unwrap());
            }
            let place = places.take(&anyone, now).unwrap();
            let hint = places.take(&anyone, now).err().unwrap();
            assert!(is_within(hint, [min, min * 2]), "{hint:?}");
            drop(place);
        }
    }
}
