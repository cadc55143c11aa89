//! Migration to a higher feature level: between writes, across crashes and through snapshots.

use std::path::Path;
use std::sync::Arc;

use banyan_domain::units::Area;
use banyan_domain::{
    CalendarDate, Command, FeatureLevel, Features, Locality, PersonId, PersonName, Place,
    Timestamp, View as _, WardCode,
};
use banyan_storage::{EntryKind, Guest, ReadView, StateEntry, StoreOptions, Stores, UpgradeStep};

use crate::fixture::{append, open, open_with, options, run};
use crate::install::{install, transfer};
use crate::workload::Workload;

/// The first upgrade step of [`log`], and an entry in the middle of its migration.
const FIRST_STEP: usize = 60;
const MIDWAY: usize = 70;

fn respelt(name: &PersonName, from: char, to: &str) -> PersonName {
    PersonName::parse(&name.full().replace(from, to)).unwrap()
}

fn reused_ward() -> Place {
    Place {
        ward: WardCode::new("00118").ok(),
        ..Place::default()
    }
}

/// Mixed commands with many eths and reused ward codes, and upgrade steps between the later ones.
fn log() -> Vec<StateEntry> {
    let mut workload = Workload::new(11);
    let mut entries = Vec::new();
    for at in 0..140 {
        let mut entry = workload.entry(8).0;
        if let EntryKind::Commands { envelopes, .. } = &mut entry.kind {
            for envelope in envelopes {
                if let Command::RegisterPerson(it) = &mut envelope.command
                    && at % 3 == 0
                {
                    envelope.head.document.issued = CalendarDate::parse("2025-03-04").ok();
                    Arc::make_mut(&mut it.data).permanent_residence = reused_ward();
                }
                let name = match &mut envelope.command {
                    Command::RegisterPerson(it) => &mut Arc::make_mut(&mut it.data).name,
                    Command::CorrectPerson(it) => &mut Arc::make_mut(&mut it.data).name,
                    _ => continue,
                };
                *name = respelt(name, 'T', "\u{d0}");
            }
        }
        if at >= FIRST_STEP {
            let step = UpgradeStep {
                target: FeatureLevel::RELEASE_0_2,
                records: 10,
            };
            let kind = EntryKind::Upgrade(step);
            entries.push(StateEntry { kind, ..entry });
        }
        entries.push(entry);
    }
    for (index, entry) in (1..).zip(&mut entries) {
        entry.position.index = index;
    }
    entries
}

fn features(stores: &Stores) -> Features {
    stores.state.view().unwrap().features().unwrap()
}

fn format(directory: &Path) -> u64 {
    let identity = std::fs::read(directory.join("identity.json")).unwrap();
    let identity: serde_json::Value = serde_json::from_slice(&identity).unwrap();
    identity["format"].as_u64().unwrap()
}

/// Applies the rest of the log and compares the result with one uninterrupted run.
fn assert_finishes(stores: &Stores, log: &[StateEntry]) {
    let applied = stores.state.applied().map_or(0, |it| it.position.index);
    stores
        .state
        .apply(log[applied as usize..].to_vec())
        .wait()
        .unwrap();
    let directory = tempfile::tempdir().unwrap();
    let reference = open(directory.path());
    run(&reference, log);
    assert_eq!(features(stores).level, FeatureLevel::RELEASE_0_2);
    assert_eq!(
        stores.state.digest_now().unwrap(),
        reference.state.digest_now().unwrap()
    );
}

#[test]
fn indexes_are_consistent_after_every_entry_and_search_changes_at_one_position() {
    let (directory, log) = (tempfile::tempdir().unwrap(), log());
    let stores = open(directory.path());
    run(&stores, &log[..FIRST_STEP]);
    assert_eq!(format(directory.path()), 11);
    assert_eq!(
        stores.state.checkpoint().wait().unwrap().manifest().format,
        11
    );
    let locality = Locality::of(&reused_ward(), &Place::default());
    let misplaced = || stores.state.view().unwrap().residents(&locality).unwrap();
    assert!(misplaced() > 10);
    let mut searches = [0, 0];
    for entry in log[FIRST_STEP..].chunks(1) {
        run(&stores, entry);
        assert_eq!(format(directory.path()), 12);
        let view = stores.state.view().unwrap();
        let breaches = view.examine(1, |_| true).unwrap().breaches;
        assert!(breaches.is_empty(), "{breaches:?}");
        let enabled = features(&stores).level == FeatureLevel::RELEASE_0_2;
        for person in (1..).map_while(|id| view.version(PersonId(id)).unwrap()) {
            let name = &person.data.name;
            if person.is_test() || person.is_closed() || !name.full().contains('\u{d0}') {
                continue;
            }
            let hits = |name| {
                let found = view.find(name, person.data.birth_date, 100).unwrap();
                found.persons.iter().filter(|it| **it == person).count()
            };
            assert_eq!(hits(name), 1);
            assert_eq!(hits(&respelt(name, '\u{d0}', "Đ")), usize::from(enabled));
            searches[usize::from(enabled)] += 1;
        }
    }
    assert_eq!(misplaced(), 0);
    assert!(searches.iter().all(|count| *count > 100), "{searches:?}");
    assert_finishes(&stores, &log);
}

#[test]
fn a_migration_resumes_after_a_restart() {
    let (directory, log) = (tempfile::tempdir().unwrap(), log());
    let stores = open(directory.path());
    append(&stores, &log);
    stores.state.apply(log[..MIDWAY].to_vec()).wait().unwrap();
    stores.state.flush().wait().unwrap();
    drop(stores);
    let stores = open(directory.path());
    assert_eq!(features(&stores).migration.unwrap().migrated, 50);
    assert_finishes(&stores, &log);
}

#[test]
fn a_snapshot_carries_an_unfinished_migration_and_its_format() {
    let ([one, two], log) = ([(); 2].map(|()| tempfile::tempdir().unwrap()), log());
    let sender = open(one.path());
    run(&sender, &log[..MIDWAY]);
    let checkpoint = sender.state.checkpoint().wait().unwrap();

    let receiver = open_with(two.path(), &capped()).unwrap();
    let error = receiver
        .state
        .begin_install(checkpoint.manifest().clone())
        .unwrap_err();
    assert!(
        error.to_string().contains("feature_level_max is 1"),
        "{error}"
    );
    drop(receiver);

    let receiver = open(two.path());
    append(&receiver, &log);
    install(&receiver, transfer(&receiver, &checkpoint)).unwrap();
    assert_eq!(format(two.path()), 12);
    assert_finishes(&receiver, &log);
}

fn capped() -> StoreOptions {
    StoreOptions {
        feature_level_max: FeatureLevel::FIRST,
        ..options()
    }
}

#[test]
fn a_capped_node_stops_before_the_first_step_and_continues_without_the_cap() {
    let (directory, log) = (tempfile::tempdir().unwrap(), log());
    let stores = open_with(directory.path(), &capped()).unwrap();
    append(&stores, &log);
    let fault = stores.state.apply(log.clone()).wait().unwrap_err();
    assert!(
        fault.to_string().contains("feature_level_max is 1"),
        "{fault}"
    );
    assert_eq!(
        stores.state.applied().unwrap().position,
        log[FIRST_STEP - 1].position
    );
    assert_eq!(format(directory.path()), 11);
    drop(stores);

    let stores = open(directory.path());
    assert_finishes(&stores, &log);
    stores.state.flush().wait().unwrap();
    drop(stores);
    let error = open_with(directory.path(), &capped()).unwrap_err();
    assert!(
        error.to_string().contains("requires feature level 2"),
        "{error}"
    );
}

/// Reads the index one entry at a time, and finds every stay from before and after the migration.
fn assert_guests_are_indexed(view: &ReadView) {
    let places = view.guest_localities(&Area::country()).unwrap();
    let [first, last] = [1970, 2300].map(|year| CalendarDate::new(year, 1, 1).unwrap());
    let [residents, guests] = [None, Some(first..=last)].map(|days| {
        let next = |after| {
            let mut found = None;
            view.visit_guests(&places, days.as_ref(), after, |it| {
                Ok(found.replace(it).is_some())
            })
            .unwrap();
            found
        };
        Vec::from_iter(std::iter::successors(next(None), |it| next(Some(*it))))
    });
    assert!(!residents.is_empty() && !guests.is_empty());
    for person in (1..view.counters().unwrap().next_person).map(PersonId) {
        let record = view.version(person).unwrap().unwrap();
        assert!(
            Guest::of_record(&record)
                .iter()
                .all(|it| residents.contains(it))
        );
        for stay in view
            .short_stays(person, Timestamp(i64::MAX), None, 100)
            .unwrap()
        {
            assert_eq!(
                guests
                    .iter()
                    .filter(|it| it.stay() == Some(stay.stay))
                    .count(),
                1
            );
        }
    }
}

#[test]
fn level_3_follows_level_2_and_does_not_repeat_its_migration() {
    let (directory, mut log) = (tempfile::tempdir().unwrap(), log());
    for entry in &mut log {
        if let EntryKind::Upgrade(step) = &mut entry.kind {
            (step.target, step.records) = (FeatureLevel::RELEASE_0_3, 40);
        }
    }
    let stores = open(directory.path());
    let mut levels = Vec::new();
    for entry in log.chunks(1) {
        run(&stores, entry);
        levels.push(features(&stores).level.0);
    }
    levels.dedup();
    assert_eq!(levels, [1, 2, 3]);
    let view = stores.state.view().unwrap();
    let breaches = view.examine(1, |_| true).unwrap().breaches;
    assert!(breaches.is_empty(), "{breaches:?}");
    assert_guests_are_indexed(&view);
    assert_eq!(format(directory.path()), 13);
    let checkpoint = stores.state.checkpoint().wait().unwrap();
    assert_eq!(checkpoint.manifest().format, 13);
}

#[test]
fn a_level_of_a_later_release_stops_the_node() {
    let directory = tempfile::tempdir().unwrap();
    let stores = open(directory.path());
    let mut entry = Workload::new(1).entry(0).0;
    let target = FeatureLevel(FeatureLevel::LATEST.0 + 1);
    entry.kind = EntryKind::Upgrade(UpgradeStep { target, records: 1 });
    let fault = stores.state.apply(vec![entry]).wait().unwrap_err();
    assert!(
        fault.to_string().contains("install a newer release"),
        "{fault}"
    );
}
