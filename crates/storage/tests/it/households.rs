//! Households, and what offices have to look at, against the domain's reference model.

use banyan_domain::units::Area;
use banyan_domain::{CalendarDate, HouseholdVersion, MemoryView, ShortStay, Timestamp, View as _};
use banyan_storage::ReadView;

/// Each household as it is and as it was known at each moment, and all tasks, found in one piece and with a stop after each.
pub(crate) fn compare(view: &ReadView, model: &MemoryView) {
    let all: Vec<&HouseholdVersion> = model.households().collect();
    for versions in all.chunk_by(|one, next| one.household == next.household) {
        let household = versions[0].household;
        let newest = versions.last().copied();
        assert_eq!(view.household(household).unwrap().as_ref(), newest);
        let moments = versions.iter().map(|version| version.time.get());
        for moment in moments.flat_map(|time| [time - 1, time]).map(Timestamp) {
            let mut known = versions.iter().rev();
            let known = known.find(|version| version.time <= moment);
            let found = view.household_known_at(household, moment).unwrap();
            assert_eq!(found.as_ref(), known.copied());
        }
    }

    let all: Vec<&ShortStay> = model.short_stays().collect();
    for versions in all.chunk_by(|one, next| one.person == next.person) {
        let person = versions[0].person;
        let mut newest: Vec<ShortStay> = Vec::new();
        for version in versions.iter().copied().cloned() {
            newest.retain(|stay| stay.stay != version.stay);
            newest.insert(0, version);
        }
        for stay in &newest {
            let found = view.short_stay(person, stay.stay).unwrap();
            assert_eq!(found.as_ref(), Some(stay));
        }
        newest.sort_by_key(|stay| std::cmp::Reverse(stay.stay));
        newest.retain(|stay| !stay.withdrawn);
        let now = Timestamp(i64::MAX);
        assert_eq!(view.short_stays(person, now, None, 1_000).unwrap(), newest);
        let day = versions[0].from;
        newest.retain(|stay| stay.was_on(day));
        let then = view.short_stays(person, now, Some(day), 1_000);
        assert_eq!(then.unwrap(), newest);
    }

    let expected: Vec<_> = model.tasks().iter().copied().collect();
    let area = Area::country();
    let last = CalendarDate::new(2_398, 12, 31).unwrap();
    let mut found = Vec::new();
    loop {
        let (before, after) = (found.len(), found.last().copied());
        view.visit_tasks(&area, last, after, |task, person| {
            assert_eq!(view.existing(person)?.person, person);
            found.push((task, person));
            Ok(false)
        })
        .unwrap();
        if found.len() == before {
            break;
        }
    }
    assert_eq!(found, expected);
    for by in expected.iter().filter_map(|(task, _)| task.day) {
        let mut due = Vec::new();
        view.visit_tasks(&area, by, None, |task, person| {
            due.push((task, person));
            Ok(true)
        })
        .unwrap();
        let mut until = expected.clone();
        until.retain(|(task, _)| task.day.is_none_or(|day| day <= by));
        assert_eq!(due, until);
    }
}
