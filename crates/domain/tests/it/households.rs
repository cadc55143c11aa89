//! What holds of all households, and who may register whom where.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::law::policy::{Action, Denial, Resource, decide};
use banyan_domain::{
    Actor, CalendarDate, CommandName, HouseholdVersion, MemoryView, PersonData, PersonId,
    PersonVersion, Place, Relation, Residence, ResidenceEnding, Sex, TemporaryStay, View as _,
};

use crate::fixtures::{
    centre, commit, context, person, province, registrar, registration, today, units,
};

/// Whoever names a household is a member of it, and lives where it is; nobody else is; and what is to be done follows from the records.
pub(crate) fn households_agree_with_records(view: &MemoryView) {
    // The newest comes last.
    let persons: BTreeMap<_, &PersonVersion> = view
        .versions()
        .map(|version| (version.person, version))
        .collect();
    let mut households: BTreeMap<_, &HouseholdVersion> = BTreeMap::new();
    for version in view.households() {
        let before = households.insert(version.household, version);
        let before = before.map_or(0, |before| before.version.get());
        assert_eq!(version.version.get(), before + 1);
    }
    let mut registered = BTreeSet::new();
    let mut tasks = BTreeSet::new();
    for person in persons.values() {
        if let Some(Residence::Registered { household, .. }) = person.residence {
            registered.insert((household, person.person));
            assert_eq!(
                person.data.permanent_residence,
                households[&household].place
            );
        }
        let listed = person.tasks().into_iter().map(|task| (task, person.person));
        tasks.extend(listed.filter(|_| !person.is_test()));
    }
    let mut members = BTreeSet::new();
    for household in households.values() {
        let here = household.members.iter().map(|member| member.person);
        members.extend(here.map(|person| (household.household, person)));
        let heads = household.living().map(|member| member.to_head.relation());
        assert!(heads.filter(|one| *one == Relation::Head).count() < 2);
        for member in &household.members {
            assert_eq!(member.gone, persons[&member.person].is_gone());
        }
        let is_listed = |person| !persons[&person].is_test();
        tasks.extend(household.task().filter(|(_, person)| is_listed(*person)));
    }
    assert_eq!(members, registered);
    assert_eq!(*view.tasks(), tasks);
}

/// A record without links, as it stands.
fn record(data: PersonData) -> PersonVersion {
    let mut view = MemoryView::new();
    commit(&mut view, &context(1, 0), &registration(1, 1, data));
    view.version(PersonId(1)).unwrap().unwrap()
}

#[test]
fn an_office_registers_whose_home_it_is_or_whom_that_one_has_let_go() {
    let at_home = |place: Place| {
        let mut data = person("Trần Thị Lan", "1975", Sex::Female, &province("42"));
        data.permanent_residence = place;
        data
    };
    let stay = |until: &str| {
        let until = Some(CalendarDate::parse(until).unwrap());
        Some(TemporaryStay::new(province("01"), None, until).unwrap())
    };
    let changed = |change: &dyn Fn(&mut PersonData)| {
        let mut data = at_home(province("40"));
        change(&mut data);
        record(data)
    };
    let elsewhere = Err(Denial::HomeElsewhere);
    let mut ended = record(at_home(Place::default()));
    ended.residence = Some(Residence::Ended {
        how: ResidenceEnding::DwellingGone,
        since: today(),
    });
    // Registered by the office of 01: in a household, and for a time. The last column: with a parent who is named at birth.
    let table = [
        (record(at_home(province("01"))), Ok(()), Ok(())),
        (record(at_home(province("40"))), elsewhere, elsewhere),
        // Born in 42, and of no other home.
        (record(at_home(Place::default())), elsewhere, Ok(())),
        (ended, Ok(()), Ok(())),
        (
            changed(&|data| data.temporary_absence = stay("2026-11-22")),
            Ok(()),
            Ok(()),
        ),
        (
            changed(&|data| data.temporary_absence = stay("2026-11-21")),
            elsewhere,
            elsewhere,
        ),
        // A stay is renewed for a while after its end.
        (
            changed(&|data| data.temporary_residence = stay("2026-09-22")),
            Ok(()),
            Ok(()),
        ),
        (
            changed(&|data| data.temporary_residence = stay("2026-09-21")),
            elsewhere,
            elsewhere,
        ),
        // What opens a record to an office does not make it the home's.
        (
            changed(&|data| data.current_residence = province("01")),
            elsewhere,
            elsewhere,
        ),
        (
            changed(&|data| data.birth_registration_place = province("01")),
            elsewhere,
            elsewhere,
        ),
    ];
    let may = |actor: &Actor, name, person, place: &Place, with_parent| {
        let resource = Resource::Residence {
            person,
            place,
            with_parent,
            day: today(),
        };
        decide(units(), actor, Action::Submit(name), &resource).map(|_| ())
    };
    let (here, there) = (registrar("01"), registrar("22"));
    for (at, (person, alone, with_parent)) in table.iter().enumerate() {
        for name in [
            CommandName::RegisterHousehold,
            CommandName::JoinHousehold,
            CommandName::RegisterStay,
        ] {
            let place = province("01");
            let told = format!("row {at}, {name}");
            assert_eq!(may(&here, name, person, &place, false), *alone, "{told}");
            assert_eq!(
                may(&here, name, person, &place, true),
                *with_parent,
                "{told}"
            );
            assert!(may(&centre(), name, person, &place, false).is_ok());
            let outside = Err(Denial::OutsideArea);
            assert_eq!(may(&there, name, person, &place, false), outside, "{told}");
        }
    }
    // The home's own office enters that somebody stays elsewhere, and registers nobody there.
    let (home, person) = (registrar("40"), record(at_home(province("40"))));
    for (name, expected) in [
        (CommandName::RegisterStay, Ok(())),
        (CommandName::RegisterHousehold, Err(Denial::OutsideArea)),
    ] {
        assert_eq!(may(&home, name, &person, &province("01"), false), expected);
    }
}

#[test]
fn a_short_stay_is_entered_where_it_is_and_put_right_at_home_too() {
    let mut data = person("Trần Thị Lan", "1975", Sex::Female, &province("42"));
    data.permanent_residence = province("40");
    let outside = Err(Denial::OutsideArea);
    for (name, guest, at_home) in [
        (CommandName::NotifyStay, None, outside),
        (CommandName::AmendStay, Some(&data), Ok(())),
        (CommandName::WithdrawStay, Some(&data), Ok(())),
    ] {
        for (area, expected) in [("01", Ok(())), ("40", at_home), ("42", outside)] {
            let resource = Resource::ShortStay {
                place: &province("01"),
                guest,
                day: today(),
            };
            let decided = decide(units(), &registrar(area), Action::Submit(name), &resource);
            assert_eq!(decided.map(|_| ()), expected, "{name} in {area}");
        }
    }
}

#[test]
fn whose_home_it_is_ends_a_residence_and_whose_stay_that() {
    let mut data = person("Trần Thị Lan", "1975", Sex::Female, &province("42"));
    data.permanent_residence = province("40");
    // Over since yesterday, and still to be taken off the record.
    let until = CalendarDate::parse("2026-11-21").ok();
    data.temporary_residence = TemporaryStay::new(province("01"), None, until).ok();
    let outside = Err(Denial::OutsideArea);
    for (name, there) in [
        (CommandName::ChangeHead, outside),
        (CommandName::EndResidence, outside),
        (CommandName::DeclareAbsence, outside),
        (CommandName::EndAbsence, outside),
        (CommandName::EndStay, Ok(())),
    ] {
        for (area, expected) in [("40", Ok(())), ("01", there), ("42", outside)] {
            let resource = Resource::Record {
                data: &data,
                day: today(),
            };
            let decided = decide(units(), &registrar(area), Action::Submit(name), &resource);
            assert_eq!(decided.map(|_| ()), expected, "{name} in {area}");
        }
    }
}
