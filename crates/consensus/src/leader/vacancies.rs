//! The periods between a voter's last contact with a lost leader and its first with the next one.
//!
//! A planned transfer leaves none, because the old leader is heard until the end.

use std::ops::Range;
use std::time::Duration;

use openraft::{ServerState, async_runtime::watch::WatchReceiver as _, storage::RaftStateMachine};
use openraft_rt::{AsyncRuntime, Instant as _};

use crate::{Consensus, settings::Timing, types::TypeConfig};

/// Nobody may be collecting them.
const KEPT: usize = 16;

#[derive(Default)]
pub(crate) struct Vacancies {
    last: Option<Contact>,
    ended: Vec<Range<Duration>>,
}

/// What one look showed of the leader, in boot time.
#[derive(Clone, Copy)]
struct Contact {
    term: u64,
    heard: Duration,
    seen: Duration,
}

impl Vacancies {
    /// Looks are a heartbeat apart, or more on a busy machine.
    fn note(&mut self, contact: Contact, timing: Timing) {
        let Some(last) = self.last.replace(contact) else {
            return;
        };
        // No election starts sooner after the leader was heard, unless it asked for one.
        let wait = timing.lease().max(timing.election_min);
        let almost = wait
            .saturating_sub(timing.heartbeat)
            .max(2 * timing.heartbeat);
        let was_silent = last.seen >= last.heard + almost
            || contact.seen >= last.heard + wait + 2 * timing.heartbeat;
        if contact.term != last.term && was_silent && self.ended.len() < KEPT {
            self.ended.push(last.heard..contact.seen);
        }
    }
}

impl<R, SM> Consensus<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    pub(crate) fn look_for_vacancy(&self) {
        let (metrics, seen) = (self.raft().metrics(), self.boot_time());
        let metrics = metrics.borrow_watched();
        let silence = match (metrics.state, &metrics.last_leader_contact) {
            (ServerState::Leader, _) => Duration::ZERO,
            (_, Some(contact)) => contact.elapsed(),
            (_, None) => return,
        };
        let (term, heard) = (metrics.current_term, seen.saturating_sub(silence));
        drop(metrics);
        self.vacancies()
            .note(Contact { term, heard, seen }, self.timing());
    }

    /// The periods, in boot time, for which this voter had lost its leader until another was
    /// elected. Each is returned once.
    #[must_use]
    pub fn take_vacancies(&self) -> Vec<Range<Duration>> {
        std::mem::take(&mut self.vacancies().ended)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each look has the term, when the leader was heard, and its own time.
    fn found(looks: &[(u64, u64, u64)]) -> Vec<(u128, u128)> {
        let mut vacancies = Vacancies::default();
        for &(term, heard, seen) in looks {
            let [heard, seen] = [heard, seen].map(Duration::from_millis);
            vacancies.note(
                Contact { term, heard, seen },
                Timing::millis(100, 500, 1_000),
            );
        }
        let ended = vacancies.ended.iter();
        Vec::from_iter(ended.map(|it| (it.start.as_millis(), it.end.as_millis())))
    }

    #[test]
    fn only_an_election_after_a_silence_is_a_vacancy() {
        let lost = [(1, 100, 150), (1, 100, 550), (2, 640, 650)];
        assert_eq!(found(&lost), [(100, 650)]);
        let looked_late = [(1, 100, 150), (2, 850, 900)];
        assert_eq!(found(&looked_late), [(100, 900)]);
        let transferred = [(1, 100, 199), (2, 390, 400)];
        assert_eq!(found(&transferred), []);
        let came_back = [(1, 100, 550), (1, 600, 650), (2, 740, 750)];
        assert_eq!(found(&came_back), []);
    }
}
