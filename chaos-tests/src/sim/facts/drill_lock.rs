//! Workstations that compete for the drill lock. They take, renew, release and abandon it, and
//! repeat calls. Each believes what a reply tells it, and no two may then believe at one moment.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use banyan_wire::internal_v1::{ClusterFacts, DrillStep};
use banyan_wire::v1::DrillLock;
use rand::RngExt as _;
use rand_chacha::ChaCha8Rng;

use crate::sim::{invariants::Invariant, observer::Observer, runtime::now};

const HOLD_MS: i64 = 6_000;

#[derive(Default)]
struct Workstation {
    /// Its latest call.
    wanted: DrillLock,
    is_granted: bool,
    believes_until_ms: i64,
    /// A forced recovery may lose the lock, like any other entry.
    incarnation: u64,
}

#[derive(Clone, Default)]
pub(in crate::sim) struct Workstations(Arc<Mutex<[Workstation; 2]>>);

fn now_ms() -> i64 {
    now().as_millis() as i64
}

impl Workstations {
    fn all(&self) -> MutexGuard<'_, [Workstation; 2]> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn next_step(&self, rng: &ChaCha8Rng) -> DrillStep {
        // A copy, so that the other draws of a seed do not depend on the lock.
        let (mut rng, now_ms) = (rng.clone(), now_ms());
        let own = &mut self.all()[rng.random_range(0..2)];
        match rng.random_range(0..6) {
            0 if own.wanted.sequence > 0 => {}
            1 if own.is_granted => {
                own.wanted.sequence += 1;
                own.wanted.scenario.clear();
                (own.wanted.until_ms, own.believes_until_ms, own.is_granted) = (0, 0, false);
            }
            2..5 if own.is_granted => {
                own.wanted.sequence += 1;
                own.wanted.until_ms = now_ms + HOLD_MS;
            }
            // A new process. The fault of an earlier one stays for as long as that believed.
            _ => {
                own.is_granted = false;
                own.wanted = DrillLock {
                    id: now().as_nanos().to_string(),
                    sequence: 1,
                    scenario: "site-down".into(),
                    until_ms: now_ms + HOLD_MS,
                    ..Default::default()
                };
            }
        }
        DrillStep {
            now_ms,
            lock: Some(own.wanted.clone()),
            record: None,
        }
    }

    /// Takes the reply to `step`, which the leader made from `facts`.
    pub(super) fn answered(
        &self,
        step: &DrillStep,
        facts: &ClusterFacts,
        incarnation: u64,
        observer: &Observer,
    ) {
        let (mut all, now_ms) = (self.all(), now_ms());
        let Some(index) = all
            .iter()
            .position(|it| step.lock.as_ref() == Some(&it.wanted))
        else {
            return;
        };
        let (wanted, ledger) = (all[index].wanted.clone(), facts.drills.as_ref());
        if ledger
            .and_then(|it| it.lock.as_ref())
            .is_none_or(|it| it.id != wanted.id)
        {
            return observer.sometimes("the drill lock was refused");
        }
        if wanted.until_ms <= now_ms {
            return;
        }
        let other = &all[1 - index];
        if other.believes_until_ms > now_ms
            && other.incarnation == incarnation
            && !observer.has_forked()
        {
            let what = format!("{} and {} hold the drill lock", wanted.id, other.wanted.id);
            observer.violated(Invariant::OneDrillAtATime, what);
        }
        all[index] = Workstation {
            believes_until_ms: wanted.until_ms,
            wanted,
            is_granted: true,
            incarnation,
        };
    }
}
