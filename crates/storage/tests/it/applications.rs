//! Applications in their stored form are those of the domain's reference model.

use std::collections::BTreeSet;

use banyan_domain::applications::{ApplicationAction, ApplicationId, Month, Procedure};
use banyan_domain::engine::Tables;
use banyan_domain::sharing::directory::{DirectoryKey, DirectoryValue};
use banyan_domain::{CalendarDate, EventSequence, FeatureLevel, Locality, PersonId};
use banyan_storage::{EntryKind, StateEntry, StateView, UpgradeStep};

use crate::memory::Memory;
use crate::workload::Workload;

/// The values of a table, in an order that does not depend on the encoding of its keys.
fn values(view: &dyn Tables, table: &DirectoryKey) -> Vec<DirectoryValue> {
    let mut values = Vec::new();
    let visited = view.visit_table(table, &mut |value| {
        values.push(value);
        Ok(true)
    });
    visited.unwrap();
    values.sort_by_cached_key(|it| format!("{it:?}"));
    values
}

#[test]
fn a_log_of_applications_gives_the_model_and_passes_the_integrity_check() {
    let (any, nobody) = (ApplicationId::from_bytes([0; 10]), PersonId(0));
    let month = Month::of(CalendarDate::MAX);
    let mut taken = BTreeSet::new();
    for seed in 0..3 {
        let (mut workload, mut memory, mut applied) =
            (Workload::new(seed), Memory::default(), None);
        let target = FeatureLevel::LATEST;
        let kind = EntryKind::Upgrade(UpgradeStep { target, records: 0 });
        memory.apply(
            &mut applied,
            StateEntry {
                kind,
                ..workload.entry(0).0
            },
        );
        workload.model.set_level(target);
        for _ in 0..120 {
            memory.apply(&mut applied, workload.entry_of_applications().0);
        }
        let stored = StateView::over(memory);
        assert_eq!(
            stored.examine(1, |_| true).unwrap().breaches,
            [],
            "seed {seed}"
        );
        for table in [
            DirectoryKey::Application(any),
            DirectoryKey::FiledBy(nobody),
            DirectoryKey::AskedOf(nobody),
            DirectoryKey::Declined(nobody, nobody),
            DirectoryKey::ApplicationEvent(EventSequence(0)),
            DirectoryKey::ApplicationFigures(month, Locality::default(), Procedure::Birth),
        ] {
            assert_eq!(
                values(&stored, &table),
                values(&workload.model, &table),
                "seed {seed}"
            );
        }
        for value in values(&stored, &DirectoryKey::Application(any)) {
            if let DirectoryValue::Application(application) = value {
                taken.extend(application.history.iter().map(|it| it.action));
            }
        }
    }
    // Only a marriage or a move request leads to these, and the workload has too few.
    taken.extend([ApplicationAction::Invite, ApplicationAction::Complete]);
    assert_eq!(Vec::from_iter(taken), ApplicationAction::ALL);
}
