//! Consents, codes and keys among a workload's commands.

use std::collections::BTreeMap;

use banyan_domain::{FeatureLevel, PersonId};
use banyan_storage::{Applied, EntryKind, StateEntry, StateView, UpgradeStep};
use banyan_wire::record::feed::{
    Change, CustomerChange, FeedName, FeedUpdate, SignInChange, StoredCode, StoredConsent,
    StoredTokenKey, Succession,
};
use banyan_wire::v1::{self, ConsentMethod, ConsentState};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use crate::memory::Memory;
use crate::workload::Workload;

const CONSENT_TAG: u8 = 0x7d;
const LISTING_TAG: u8 = 0x7c;

struct Log {
    workload: Workload,
    memory: Memory,
    applied: Option<Applied>,
}

impl Log {
    /// A state with some persons.
    fn at(target: FeatureLevel) -> Self {
        let mut log = Self {
            workload: Workload::new(1),
            memory: Memory::default(),
            applied: None,
        };
        log.apply(EntryKind::Upgrade(UpgradeStep { target, records: 0 }));
        log.workload.model.set_level(target);
        for _ in 0..8 {
            log.memory.apply(&mut log.applied, log.workload.entry(6).0);
        }
        log
    }

    fn view(&self) -> StateView<Memory> {
        StateView::over(self.memory.clone())
    }

    fn apply(&mut self, kind: EntryKind) {
        let entry = StateEntry {
            kind,
            ..self.workload.entry(0).0
        };
        self.memory.apply(&mut self.applied, entry);
    }

    /// Applies a change twice, as after a retry.
    fn change(&mut self, change: Change) {
        let update = FeedUpdate {
            revision: self.view().feed_revision().unwrap(),
            change: Some(change),
            ..Default::default()
        };
        self.apply(EntryKind::Feed(Box::new(update.clone())));
        self.apply(EntryKind::Feed(Box::new(update)));
    }
}

fn list() -> FeedName {
    FeedName {
        organisation: "bank".into(),
        id: "loan".into(),
    }
}

fn consent(person: u64, id: i64, method: ConsentMethod) -> StoredConsent {
    let consent = v1::Consent {
        id: id.to_string(),
        organisation: list().organisation,
        purpose: list().id,
        method: method.into(),
        given_ms: id,
        state: ConsentState::Live.into(),
        ..Default::default()
    };
    StoredConsent {
        consent: Some(consent),
        person,
        ..Default::default()
    }
}

#[test]
fn the_evidence_records_how_each_consent_ended_and_the_integrity_check_covers_it() {
    let (mut log, mut rng) = (Log::at(FeatureLevel::LATEST), ChaCha8Rng::seed_from_u64(1));
    // For each person, the states of their consents, and whether they refuse paper ones.
    let mut model = BTreeMap::<u64, (Vec<ConsentState>, bool)>::new();
    for time_ms in 1..=200 {
        let person = rng.random_range(1..=4);
        let (states, refuses) = model.entry(person).or_default();
        let mut change = CustomerChange {
            list: Some(list()),
            time_ms,
            ..Default::default()
        };
        let mut online = Vec::new();
        let end = match rng.random_range(0..6) {
            0 => {
                online.push(consent(person, time_ms, ConsentMethod::SignedIn));
                *refuses = false;
                Some(ConsentState::Replaced)
            }
            1 => {
                change
                    .consents
                    .push(consent(person, time_ms, ConsentMethod::Paper));
                (!*refuses).then_some(ConsentState::Replaced)
            }
            2 => {
                (change.refuse, *refuses) = (vec![person], true);
                Some(ConsentState::Withdrawn)
            }
            3 => {
                (change.allow, *refuses) = (vec![person], false);
                None
            }
            4 => {
                change.expire.push(person);
                Some(ConsentState::Expired)
            }
            _ => {
                change.remove.push(person);
                Some(ConsentState::Removed)
            }
        };
        if let Some(end) = end {
            if let Some(live @ ConsentState::Live) = states.last_mut() {
                *live = end;
            }
            states.extend((end == ConsentState::Replaced).then_some(ConsentState::Live));
        }
        log.change(match online.is_empty() {
            true => Change::Customers(change),
            false => Change::SignIn(SignInChange {
                time_ms,
                consents: online,
                ..Default::default()
            }),
        });

        let mut stored = log.view().consents(PersonId(person)).unwrap();
        stored.sort_by_key(|stored| stored.consent().given_ms);
        assert_eq!(
            Vec::from_iter(stored.iter().map(|stored| stored.consent().state())),
            *states
        );
        if time_ms % 20 == 0 {
            log.memory.apply(&mut log.applied, log.workload.entry(6).0);
            assert_eq!(log.view().examine(1, |_| true).unwrap().breaches, []);
        }
    }

    let consents = vec![consent(1, 999, ConsentMethod::SignedIn)];
    log.change(Change::SignIn(SignInChange {
        consents,
        ..Default::default()
    }));
    for tag in [CONSENT_TAG, LISTING_TAG] {
        let mut damaged = log.memory.clone();
        for (key, _) in log.memory.0.range(vec![tag]..vec![tag + 1]) {
            damaged.remove(key);
        }
        let examined = StateView::over(damaged).examine(1, |_| true).unwrap();
        assert_ne!(examined.breaches, [], "{tag:x}");
    }
}

#[test]
fn codes_and_keys_need_level_five_and_expire_and_no_code_survives_a_new_history() {
    let code = |expires_ms, authorization| StoredCode {
        expires_ms,
        hash: vec![1].into(),
        authorization,
        ..Default::default()
    };
    let issued = Change::SignIn(SignInChange {
        time_ms: 1,
        consents: vec![consent(1, 1, ConsentMethod::SignedIn)],
        // The last one is a used client assertion.
        codes: vec![
            code(10, Some(Default::default())),
            code(30, Some(Default::default())),
            code(40, None),
        ],
        keys: [10, 30]
            .map(|expires_ms| StoredTokenKey {
                expires_ms,
                ..Default::default()
            })
            .into(),
    });
    let held = |log: &Log| {
        let view = log.view();
        let codes = [10, 30, 40].map(|expires_ms| view.code(expires_ms, &[1]).unwrap().is_some());
        (
            codes,
            view.token_keys().unwrap().len(),
            view.consents(PersonId(1)).unwrap().len(),
        )
    };
    let mut log = Log::at(FeatureLevel::RELEASE_0_4);
    log.change(issued.clone());
    assert_eq!(held(&log), ([false; 3], 0, 0));

    let mut log = Log::at(FeatureLevel::LATEST);
    log.change(issued);
    assert_eq!(held(&log), ([true; 3], 2, 1));
    log.change(Change::SignIn(SignInChange {
        time_ms: 20,
        ..Default::default()
    }));
    assert_eq!(held(&log), ([false, true, true], 1, 1));
    let succession = Succession {
        drop_approvals: true,
        ..Default::default()
    };
    log.apply(EntryKind::Feed(Box::new(FeedUpdate {
        succession: Some(Box::new(succession)),
        ..Default::default()
    })));
    assert_eq!(held(&log), ([false, false, true], 1, 1));
}
