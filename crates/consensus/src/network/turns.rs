//! The schedule of appends to provinces, which yields when the leader is short of CPU (ADR 0070).
//!
//! A turn that starts late shows that heartbeats are waiting too. All later turns are then
//! postponed, instead of being made up in a burst.

use std::time::Duration;

/// The interval between two turns.
const TURN: Duration = Duration::from_millis(1);
/// A timer may be this late on a healthy machine.
const TOLERANCE: Duration = Duration::from_millis(5);
/// A late turn is followed by a pause of its lateness for each of these that wait to be sent.
const ROUND_BYTES: f64 = (1 << 20) as f64;
/// The longest pause, so that provinces always make progress.
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// A pause of this length means congestion, which ends [`PAUSE_MAX`] after the pause does.
const CONGESTION: Duration = Duration::from_millis(50);

#[derive(Default)]
pub(super) struct Turns {
    pub(super) provinces: u32,
    /// The size of the latest append with entries.
    pub(super) append_bytes: usize,
    next: Duration,
    /// The sum of all postponements.
    postponed: Duration,
    paused_until: Duration,
    congested_until: Duration,
}

/// A place in the schedule.
pub(super) struct Turn {
    pub(super) due: Duration,
    /// Whether its holder has waited for nothing else, so that any lateness is the leader's.
    pub(super) awaited: bool,
    postponed: Duration,
}

impl Turns {
    pub(super) fn reserve(&mut self, now: Duration) -> Turn {
        let due = self.next.clamp(now, self.latest(now));
        self.next = due + TURN;
        Turn {
            due,
            awaited: true,
            postponed: self.postponed,
        }
    }

    /// Takes a turn whose timer has fired. Returns false if it is now due later.
    pub(super) fn take(&mut self, turn: &mut Turn, now: Duration) -> bool {
        let moved = self.postponed.saturating_sub(turn.postponed);
        turn.due = (turn.due + moved).min(self.latest(now));
        turn.postponed = self.postponed;
        if !moved.is_zero() && turn.due > now {
            return false;
        }
        let late = now.saturating_sub(turn.due);
        if turn.awaited && late > TOLERANCE {
            let waiting = self.next.saturating_sub(turn.due).div_duration_f64(TURN);
            let round = self.append_bytes as f64 * waiting.min(self.provinces.into()) / ROUND_BYTES;
            let pause = late.saturating_sub(TOLERANCE).mul_f64(round).min(PAUSE_MAX);
            self.postponed += late + pause;
            self.next += late + pause;
            self.paused_until = self.paused_until.max(now + pause);
            if pause >= CONGESTION {
                self.congested_until = self.paused_until + PAUSE_MAX;
            }
        }
        true
    }

    /// Whether appends out of turn must wait too.
    pub(super) fn is_congested(&self, now: Duration) -> bool {
        now < self.congested_until
    }

    /// This cap discards the turns of streams that ended while they waited.
    fn latest(&self, now: Duration) -> Duration {
        now.max(self.paused_until) + TURN * self.provinces
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn turns(provinces: u32, append_bytes: usize) -> Turns {
        Turns {
            provinces,
            append_bytes,
            ..Turns::default()
        }
    }

    #[test]
    fn turns_are_evenly_spaced_and_at_most_one_round_away() {
        let mut turns = turns(3, 0);
        let due = [0, 0, 0, 0, 0, 9].map(|now| turns.reserve(TURN * now).due.as_millis());
        assert_eq!(due, [0, 1, 2, 3, 3, 9]);
    }

    #[test]
    fn a_late_turn_postpones_the_next_in_proportion_to_the_volume() {
        for (waiting, bytes, late, pause, congested) in [
            (64, 500, 25, 0, false),
            (2, 256 << 10, 25, 10, false),
            (64, 256 << 10, 25, 320, true),
            (64, 1 << 20, 60_000, 1_000, true),
        ] {
            let (mut turns, now) = (turns(64, bytes), TURN * late);
            let [mut first, mut second] = [Duration::ZERO; 2].map(|now| turns.reserve(now));
            for _ in 2..waiting {
                turns.reserve(Duration::ZERO);
            }
            assert!(turns.take(&mut first, now) && !turns.take(&mut second, now));
            let due = second.due;
            assert_eq!(due.as_millis(), u128::from(late + pause + 1));
            assert_eq!(turns.reserve(now).due, due + TURN * (waiting - 1));
            assert!(turns.take(&mut second, due));
            assert_eq!(turns.is_congested(due), congested);
            assert!(!turns.is_congested(due + PAUSE_MAX));
        }
    }

    #[test]
    fn timer_jitter_and_a_slow_province_postpone_nothing() {
        for (now, awaited) in [(TOLERANCE, true), (PAUSE_MAX, false)] {
            let mut turns = turns(64, 1 << 20);
            let mut turn = Turn {
                awaited,
                ..turns.reserve(Duration::ZERO)
            };
            assert!(turns.take(&mut turn, now));
            assert_eq!(turns.reserve(now).due, now);
        }
    }
}
