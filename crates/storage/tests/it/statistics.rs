//! The maintained statistics against a recount of every record.

use std::collections::BTreeSet;

use banyan_domain::indexes::Measure;
use banyan_domain::statistics::{Figures, Report};
use banyan_domain::{
    AreaCode, CalendarDate, CommandName, DeathKind, Domicile, FeatureLevel, Locality, PersonId,
    PersonVersion, Place, Reform, Sex, UnitChange, UnitsOn, VersionNumber, View,
};
use banyan_storage::schema::statistics::{COHORT, EVENTS};
use banyan_storage::{EntryKind, Invariant, StateEntry, StateView, UpgradeStep};

use crate::fixture::{open, run};
use crate::memory::Memory;
use crate::workload::Workload;

fn code(text: &str) -> AreaCode {
    AreaCode::parse(text).unwrap()
}

/// Every record's versions, oldest first.
fn histories(view: &impl View) -> Vec<Vec<PersonVersion>> {
    let records = (1..).map_while(|id| view.version(PersonId(id)).unwrap());
    let history = |it: PersonVersion| {
        let versions = (1..=it.version.get()).map(VersionNumber);
        versions
            .map(|at| view.version_at(it.person, at).unwrap().unwrap())
            .collect()
    };
    records.filter(|it| !it.is_test()).map(history).collect()
}

/// Follows the definitions in docs/guides/statistics.md, without the stored rows or their code.
fn recount(
    histories: &[Vec<PersonVersion>],
    units: UnitsOn<'_>,
    area: Option<AreaCode>,
    [year, this_year]: [u16; 2],
) -> Report {
    let mut report = Report::default();
    let mut count = |at: Locality, add: &dyn Fn(&mut Figures)| {
        let inside = area.is_none_or(|area| at.lies_in(units, area));
        if inside {
            add(&mut report.total);
            add(report.parts.entry(at.part_of(units, area)).or_default());
        }
        inside
    };
    let at = |place: &Place| Locality::of(place, &Place::default());
    for pair in histories.iter().flat_map(|versions| versions.windows(2)) {
        let [from, to] = [0, 1].map(|it| &pair[it].data.permanent_residence);
        let province = |place: &Place| units.today(AreaCode::Province(place.province?));
        if let Some(ends) = province(from).zip(province(to))
            && ends.0 != ends.1
            && pair[1].since.is_some_and(|day| day.year() == year)
            && count(at(from), &|it| it.moved_out += 1) | count(at(to), &|it| it.moved_in += 1)
        {
            *report.flows.entry(ends).or_default() += 1;
        }
    }
    for person in histories
        .iter()
        .filter_map(|it| it.last())
        .filter(|it| !it.is_closed())
    {
        let (data, home) = (&person.data, Domicile::of(&person.data).locality);
        let born = data.birth_date.year();
        count(at(&data.birth_registration_place), &|it| {
            it.births += i64::from(born == year)
        });
        if let Some(death) = person
            .death
            .as_ref()
            .filter(|it| it.kind == DeathKind::Deceased)
        {
            count(home, &|it| {
                it.deaths += i64::from(death.date.year() == year)
            });
            continue;
        }
        let (age, measures) = (usize::from(this_year - born), Measure::of(person).1);
        let inside = count(home, &|it| {
            it.population += 1;
            it.male += i64::from(data.sex == Sex::Male);
            it.female += i64::from(data.sex == Sex::Female);
            it.card_age += i64::from(age >= 14);
            it.incomplete += i64::from(measures.contains(&Measure::INCOMPLETE));
            it.with_findings += i64::from(!person.findings.is_empty());
            it.open_duplicates += i64::from(person.possible_duplicate().is_some());
        });
        if inside && data.sex != Sex::Unknown {
            report.ages[age.min(85) / 5][usize::from(data.sex == Sex::Female)] += 1;
        }
    }
    report
}

/// Commands of every kind, with a migration that starts at entry `upgrade_at`, and at the end a
/// reform that merges two provinces and moves a ward to a third.
fn log(seed: u64, upgrade_at: usize) -> Vec<StateEntry> {
    let mut workload = Workload::new(seed);
    let mut log = Vec::new();
    for at in 0..60 {
        let entry = match at % 3 {
            2 => workload.entry_of_life_events(),
            _ => workload.entry(12).0,
        };
        if at >= upgrade_at {
            let kind = EntryKind::Upgrade(UpgradeStep {
                target: FeatureLevel::RELEASE_0_2,
                records: 30,
            });
            log.push(StateEntry { kind, ..entry });
        }
        log.push(entry);
    }
    let change = |unit, above: Option<&str>, heir_of: &[&str]| UnitChange {
        unit: code(unit),
        name: None,
        above: above.map(code),
        heir_of: heir_of.iter().copied().map(code).collect(),
        part_of: Vec::new(),
    };
    log.push(workload.entry_of_reform(|since| Reform {
        since,
        units: vec![
            change("40", None, &["40", "48"]),
            change("00001", Some("760"), &["00001"]),
        ],
        ended: Vec::new(),
        countries: Vec::new(),
    }));
    for (index, entry) in (1..).zip(&mut log) {
        entry.position.index = index;
    }
    log
}

#[test]
fn reports_equal_a_recount_after_a_migration_and_through_reforms() {
    let mut commands = BTreeSet::new();
    for (seed, upgrade_at) in [(1, 0), (2, 15), (3, 35)] {
        let directory = tempfile::tempdir().unwrap();
        let stores = open(directory.path());
        run(&stores, &log(seed, upgrade_at));
        let view = stores.state.view().unwrap();
        assert_eq!(view.features().unwrap().level, FeatureLevel::RELEASE_0_2);
        assert_eq!(view.examine(1, |_| true).unwrap().breaches, []);
        let histories = histories(&view);
        commands.extend(histories.iter().flatten().map(|it| it.provenance.command));
        // Before the reforms, and years after them.
        for (today, year) in [
            ("2025-12-31", 2025),
            ("2043-01-01", 2025),
            ("2044-01-01", 2026),
        ] {
            let today = CalendarDate::parse(today).unwrap();
            let units = view.units().unwrap().on(today);
            assert_eq!(units.has(code("48")), today.year() == 2025);
            for area in ["", "01", "40", "79", "412", "00001"].map(|it| AreaCode::parse(it).ok()) {
                let mut read = view.statistics(area, year, today).unwrap();
                let mut counted = recount(&histories, units, area, [year, today.year()]);
                for report in [&mut read, &mut counted] {
                    report
                        .parts
                        .retain(|_, figures| *figures != Figures::default());
                }
                assert_eq!(read, counted, "seed {seed}, {area:?} in {year}");
                let Figures {
                    births,
                    deaths,
                    moved_in,
                    ..
                } = read.total;
                assert!(area.is_some() || year != 2025 || births.min(deaths).min(moved_in) > 0);
            }
        }
    }
    for command in [
        CommandName::MergeRecords,
        CommandName::PartRecords,
        CommandName::AnnulDeath,
    ] {
        assert!(
            commands.contains(&command),
            "the workload has no {command:?}"
        );
    }
}

#[test]
fn counts_verify_at_each_step_to_the_latest_level_and_after_a_reform() {
    let (mut memory, mut applied) = (Memory::default(), None);
    let mut log = log(4, 0);
    let steps = log.iter_mut().filter_map(|entry| match &mut entry.kind {
        EntryKind::Upgrade(step) => Some(step),
        _ => None,
    });
    for (at, step) in steps.enumerate() {
        step.target = match at {
            ..30 => FeatureLevel::RELEASE_0_3,
            _ => FeatureLevel::LATEST,
        };
    }
    for entry in log {
        memory.apply(&mut applied, entry);
        let found = StateView::over(memory.clone()).examine(1, |_| true);
        assert_eq!(found.unwrap().breaches, [], "after {applied:?}");
    }
    let features = StateView::over(memory).features().unwrap();
    assert_eq!(features.level, FeatureLevel::LATEST);
}

#[test]
fn the_integrity_check_finds_a_wrong_or_unreadable_row() {
    let memory = Memory::after(log(1, 0));
    for tag in [COHORT, EVENTS] {
        for row in [&[][..], &[4, 0, 0, 0, 0, 1, 0], &[9]] {
            let mut damaged = memory.clone();
            damaged.put(&memory.key(tag), row);
            let breaches = StateView::over(damaged)
                .examine(1, |_| true)
                .unwrap()
                .breaches;
            assert_eq!(
                Vec::from_iter(breaches.iter().map(|it| it.promise)),
                [Invariant::CountsAreTrue]
            );
        }
    }
}
