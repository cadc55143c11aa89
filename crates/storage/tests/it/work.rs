//! The work index and the indexes by office: migration, verification and a ward's read cost.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::sync::Arc;

use banyan_domain::registers::WorkQueue;
use banyan_domain::units::Area;
use banyan_domain::{
    AreaCode, CalendarDate, Command, FeatureLevel, Numbering, PersonId, Place, Principal,
    ProvinceCode, Role, Units, View as _, ViewFault, WardCode,
};
use banyan_storage::schema::{Family, task_key};
use banyan_storage::{Applied, EntryKind, Records, StateEntry, StateView, UpgradeStep, WorkRange};

use crate::memory::Memory;
use crate::workload::Workload;

#[derive(Default)]
struct State(Memory, Option<Applied>);

impl State {
    fn apply(&mut self, kind: EntryKind) {
        let mut position = self.1.map(|it| it.position).unwrap_or_default();
        position.index += 1;
        self.0.apply(&mut self.1, StateEntry { position, kind });
    }

    fn upgrade(&mut self, target: FeatureLevel, records: u32) {
        self.apply(EntryKind::Upgrade(UpgradeStep { target, records }));
    }

    fn view(&self) -> StateView<Memory> {
        StateView::over(self.0.clone())
    }

    /// One officer registers a person without a PIN in each of these wards.
    fn register(&mut self, workload: &mut Workload, officer: &str, wards: &[WardCode]) {
        let mut kind = workload.entry(wards.len()).0.kind;
        if let EntryKind::Commands {
            envelopes, records, ..
        } = &mut kind
        {
            records.clear();
            for (envelope, ward) in envelopes.iter_mut().zip(wards) {
                (envelope.actor.principal, envelope.actor.role) =
                    (Principal::new(officer).unwrap(), Role::Centre);
                if let Command::RegisterPerson(it) = &mut envelope.command {
                    it.number = Numbering::Later;
                    Arc::make_mut(&mut it.data).permanent_residence = Place {
                        ward: Some(*ward),
                        ..Place::default()
                    };
                }
            }
        }
        self.apply(kind);
    }
}

/// Counts look-ups, seeks and the keys that scans pass.
struct Counted<'a>(&'a Memory, &'a Cell<usize>);

impl Records for Counted<'_> {
    fn get<T>(
        &self,
        family: Family,
        key: &[u8],
        decode: impl FnOnce(&[u8]) -> Result<T, ViewFault>,
    ) -> Result<Option<T>, ViewFault> {
        self.1.update(|it| it + 1);
        self.0.get(family, key, decode)
    }

    fn scan(
        &self,
        family: Family,
        from: &[u8],
        until: &[u8],
        mut visit: impl FnMut(&[u8], &[u8]) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        self.1.update(|it| it + 1);
        self.0.scan(family, from, until, |key, value| {
            self.1.update(|it| it + 1);
            visit(key, value)
        })
    }
}

#[test]
fn a_ward_reads_no_more_keys_when_the_nation_grows_tenfold() {
    let (units, own) = (Units::first_list(), WardCode::new("16681").unwrap());
    let others = Vec::from_iter(units.all().filter_map(|it| match it {
        AreaCode::Ward(ward) if ward != own => Some(ward),
        _ => None,
    }));
    let [small, large] = [200, 20].map(|step| {
        let (mut state, mut workload) = (State::default(), Workload::import(1));
        state.upgrade(FeatureLevel::LATEST, 0);
        state.register(&mut workload, "lan", &[own; 5]);
        let ours = state.view().count_persons().unwrap();
        assert!(ours > 0);
        state.register(
            &mut workload,
            "lan-anh",
            &Vec::from_iter(others.iter().copied().step_by(step)),
        );
        let reads = Cell::new(0);
        let (view, pins) = (
            StateView::over(Counted(&state.0, &reads)),
            WorkRange::of(WorkQueue::Pins),
        );
        let area = Area::new(units, Some(AreaCode::Ward(own)));
        let ranges = std::slice::from_ref(&pins);
        assert_eq!(
            view.count_work(Some(&area), ranges, |_, _| true),
            Ok(vec![ours])
        );
        assert_eq!(
            view.count_work(None, ranges, |_, _| true),
            Ok(vec![view.count_persons().unwrap()])
        );
        assert!(
            pins.first(&view, &area, (None, 0), 25)
                .unwrap()
                .iter()
                .map(|it| it.1)
                .eq(1..=ours)
        );
        assert_eq!(view.last_entry_by("lan", u64::MAX), Ok(Some(2)));
        reads.get()
    });
    assert_eq!(small, large);
}

#[test]
fn counting_more_queues_reads_no_more_keys() {
    let (units, province) = (Units::first_list(), ProvinceCode::new("40").unwrap());
    let ours = units.wards().filter(|(_, _, above)| *above == province);
    let wards = Vec::from_iter(ours.map(|(ward, ..)| ward).take(40));
    let (mut state, mut workload) = (State::default(), Workload::import(1));
    state.upgrade(FeatureLevel::LATEST, 0);
    state.register(&mut workload, "lan", &wards);
    let persons = state.view().count_persons().unwrap();
    assert!(persons > 1);
    let area = Area::new(units, Some(AreaCode::Province(province)));
    let count = |queues: &[WorkQueue]| {
        let reads = Cell::new(0);
        let ranges = Vec::from_iter(queues.iter().copied().map(WorkRange::of));
        let view = StateView::over(Counted(&state.0, &reads));
        let counts = view.count_work(Some(&area), &ranges, |_, _| true);
        (counts.unwrap(), reads.get())
    };
    let (counts, reads) = count(&[WorkQueue::Pins]);
    assert_eq!(counts, [persons]);
    let more = [
        WorkQueue::Reviews,
        WorkQueue::Pins,
        WorkQueue::Corrections,
        WorkQueue::Pins,
    ];
    assert_eq!(count(&more), (vec![0, persons, 0, persons], reads));
}

#[test]
fn a_page_of_the_countrys_tasks_reads_only_its_own_keys() {
    let (mut state, mut workload) = (State::default(), Workload::new(5));
    state.upgrade(FeatureLevel::LATEST, 0);
    for _ in 0..50 {
        state.apply(workload.entry(8).0.kind);
        state.apply(workload.entry_of_life_events().kind);
    }
    let by = CalendarDate::new(2_398, 12, 31).unwrap();
    let page = |after, limit: usize| {
        let (reads, mut found) = (Cell::new(0), Vec::new());
        let view = StateView::over(Counted(&state.0, &reads));
        view.visit_all_tasks(&Area::country(), by, after, |task, person| {
            found.push((task, person));
            Ok(found.len() < limit)
        })
        .unwrap();
        (found, reads.get())
    };
    let (all, _) = page(None, usize::MAX);
    assert!(all.len() > 1);
    for pair in all.windows(2) {
        let (found, reads) = page(Some(pair[0]), 1);
        assert_eq!(found, pair[1..]);
        let [(one, _), (next, _)] = [pair[0], pair[1]];
        // Each locality in between costs a seek and a key.
        let [from, until] = [one, next].map(|task| task_key(&task, PersonId(0))[1..7].to_vec());
        let keys = state.0.0.keys().filter(|key| key[0] == 0xd0);
        let localities = keys.map(|key| key[1..7].to_vec());
        let passed = BTreeSet::from_iter(localities.filter(|it| (&from..&until).contains(&it)));
        assert!(reads <= 5 + 2 * passed.len(), "{reads} reads");
    }
}

#[test]
fn registrars_registrations_are_found_without_reading_the_centres() {
    let (mut state, mut workload) = (State::default(), Workload::import(1));
    let area = AreaCode::Ward(WardCode::new("16681").unwrap());
    let mut register = |state: &mut State| {
        state.apply(workload.entry(100).0.kind);
        let mut kind = workload.entry(3).0.kind;
        if let EntryKind::Commands {
            envelopes, records, ..
        } = &mut kind
        {
            records.clear();
            envelopes[1].actor.role = Role::Registrar { area };
            if let Command::RegisterPerson(it) = &mut envelopes[1].command {
                it.number = Numbering::Later;
                let data = Arc::make_mut(&mut it.data);
                data.permanent_residence = Place {
                    province: ProvinceCode::new("40").ok(),
                    ward: WardCode::new(area.as_str()).ok(),
                    ..Place::default()
                };
                data.birth_registration_place = data.permanent_residence.clone();
            }
        }
        state.apply(kind);
        (area, state.1.unwrap().position.index)
    };
    let find = |state: &State, from| {
        let (reads, mut found) = (Cell::new(0), Vec::new());
        let view = StateView::over(Counted(&state.0, &reads));
        view.visit_registrations(from, |area, it| found.push((area, it.position.index)))
            .unwrap();
        (found, reads.get() < 20)
    };
    state.upgrade(FeatureLevel::RELEASE_0_3, 0);
    let old = register(&mut state);
    assert_eq!(find(&state, 0), (vec![old], false));
    while !state.view().has_work_index().unwrap() {
        state.upgrade(FeatureLevel::RELEASE_0_4, u32::MAX);
    }
    let new = register(&mut state);
    assert_eq!(find(&state, 0), (vec![old, new], true));
    assert_eq!(find(&state, old.1 + 1), (vec![new], true));
    assert_eq!(state.view().examine(1, |_| true).unwrap().breaches, []);
}

#[test]
fn the_migration_builds_the_indexes_between_writes_and_verify_checks_them() {
    // With 16 records, a step indexes only part of the audit trail.
    for records in [16, u32::MAX] {
        let (mut state, mut workload) = (State::default(), Workload::new(5));
        state.upgrade(FeatureLevel::RELEASE_0_3, 0);
        for _ in 0..50 {
            state.apply(workload.entry(8).0.kind);
        }
        assert_eq!(state.0.0.range(vec![0xd0]..).count(), 0);
        while !state.view().has_work_index().unwrap() {
            state.upgrade(FeatureLevel::RELEASE_0_4, records);
            state.apply(workload.entry_of_life_events().kind);
            assert_eq!(state.view().examine(1, |_| true).unwrap().breaches, []);
        }
        let view = state.view();
        assert_eq!(view.features().unwrap().migration, None);
        for record in view.audit_from(0, 0, usize::MAX).unwrap() {
            let index = record.position.index;
            assert_eq!(
                view.last_entry_by(record.actor.principal.as_str(), index),
                Ok(Some(index))
            );
        }
        for tag in 0xd0..=0xd2 {
            let mut damaged = state.0.clone();
            damaged.remove(state.0.0.keys().find(|it| it[0] == tag).unwrap());
            let found = StateView::over(damaged).examine(1, |_| true).unwrap();
            assert_eq!(found.breaches.len(), 1, "{tag:#x}");
        }
    }
}
