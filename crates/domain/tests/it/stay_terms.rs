//! Each temporary residence holds for its own term. The stories play on 2026-11-22.

use banyan_domain::person::read;
use banyan_domain::{CalendarDate, PersonId, PersonVersion, TemporaryStay, View as _, true_on};

use crate::story::Registry;

const OK: &str = "outcome: accepted";
const SEN: &str = "place: 01/001/00004/Sen";
const CUC: &str = "place: 40/412/16666/Cúc";

/// A couple from ward 16663, who rent a room in ward 00004 until the end of the year.
fn tenants() -> Registry {
    let mut registry = Registry::default();
    for line in [
        "RegisterPerson; born: 1980; lives-at: 40/412/16663",
        "RegisterPerson; born: 1981; lives-at: 40/412/16663",
        "RegisterHousehold; pin: #1; members: #2 SPOUSE; place: 40/412/16663; on: 2020-01-01",
        &format!(
            "RequestMove; members: #1 HEAD, #2 HEAD; {SEN}; on: 2026-09-01; until: 2026-12-31; \
             called: Bà Sen"
        ),
    ] {
        registry.step(line, OK);
    }
    registry
}

fn record(registry: &Registry, person: u64) -> PersonVersion {
    registry.view.version(PersonId(person)).unwrap().unwrap()
}

fn terms(registry: &Registry, person: u64) -> Vec<String> {
    let days = |term: &TemporaryStay| format!("{} {}", term.from().unwrap(), term.until().unwrap());
    Vec::from_iter(record(registry, person).data.stay_terms().map(days))
}

fn day(text: &str) -> CalendarDate {
    CalendarDate::parse(text).unwrap()
}

#[test]
fn a_later_stay_leaves_todays_in_force_and_its_renewal_extends_its_own_term() {
    let mut registry = tenants();
    let later = format!("RegisterStay; pin: #1; {CUC}; from: 2027-02-01; until: 2027-08-01");
    registry.step(&later, OK);
    let reading = read(&registry.view, &record(&registry, 1), day("2026-11-22")).unwrap();
    let in_force = reading.record.data.temporary_residence.as_ref().unwrap();
    assert_eq!(in_force.until(), Some(day("2026-12-31")));
    assert_eq!(record(&registry, 1).tasks().len(), 2);

    let renewal = format!("RegisterStay; pin: #1; {SEN}; from: 2027-01-01; until: 2027-01-31");
    registry.step(&format!("{renewal}; as: registrar 00004"), OK);
    let expected = ["2026-09-01 2027-01-31", "2027-02-01 2027-08-01"];
    assert_eq!(terms(&registry, 1), expected);
    let renewed = record(&registry, 1);
    assert!(renewed.data.stay_terms().next().unwrap().host().is_some());
    assert_eq!(renewed.tasks().len(), 1);

    let end = "EndStay; pin: #1; from: 2027-02-01; as: registrar";
    registry.step(&format!("{end} 00004"), "outside the actor's area");
    registry.step(&format!("{end} 16666"), OK);
    assert_eq!(terms(&registry, 1), expected[..1]);
}

#[test]
fn a_renewal_with_another_host_leaves_the_earlier_days_to_theirs() {
    let mut registry = tenants();
    let renewal = format!("RegisterStay; pin: #1; {SEN}; from: 2027-01-01; until: 2027-01-20");
    registry.step(&format!("{renewal}; called: Ông Tư"), OK);
    let expected = ["2026-09-01 2026-12-31", "2027-01-01 2027-01-20"];
    assert_eq!(terms(&registry, 1), expected);
    let renewed = record(&registry, 1);
    let hosts = renewed.data.stay_terms().filter_map(TemporaryStay::host);
    let names = Vec::from_iter(hosts.map(|host| host.name.as_str()));
    assert_eq!(names, ["Bà Sen", "Ông Tư"]);
}

#[test]
fn a_stay_cuts_short_what_it_overlaps_and_the_terms_are_bounded() {
    let mut registry = tenants();
    let stay = |from: &str, until: &str| {
        format!("RegisterStay; pin: #1; {CUC}; from: {from}; until: {until}")
    };
    registry.step(&stay("2027-03-01", "2027-06-30"), OK);
    registry.step(&stay("2026-12-15", "2027-03-31"), OK);
    let expected = [
        "2026-09-01 2026-12-14",
        "2026-12-15 2027-03-31",
        "2027-04-01 2027-06-30",
    ];
    assert_eq!(terms(&registry, 1), expected);
    registry.step(
        &stay("2026-08-01", "2026-10-01"),
        "it began after that date",
    );
    for (year, outcome) in [(2028, OK), (2029, OK), (2030, OK), (2031, "at most 6")] {
        let (from, until) = (format!("{year}-01-01"), format!("{year}-06-01"));
        registry.step(&stay(&from, &until), outcome);
    }
}

#[test]
fn a_family_renews_after_the_lapse_without_a_confirmation() {
    let mut registry = tenants();
    let renewal = format!(
        "RequestMove; members: #1 HEAD, #2 HEAD; {SEN}; on: 2027-01-01; until: 2027-12-31; \
         today: 2027-01-20; as: registrar 00004"
    );
    registry.step(&renewal, OK);
    for person in [1, 2] {
        assert_eq!(terms(&registry, person), ["2026-09-01 2027-12-31"]);
    }
}

#[test]
fn a_familys_end_is_dated_and_taken_back_as_one_event() {
    let mut registry = tenants();
    registry.step("RegisterPerson; born: 1990; lives-at: 40/412/16663", OK);
    let end = "EndStay; pin: #1; until: 2026-11-10; members: #2 HEAD";
    registry.step(&format!("{end}, #3 HEAD"), "NOT_RESIDENT");
    assert_eq!(terms(&registry, 1).len(), 1);

    registry.step(&format!("{end}; as: registrar 00004"), OK);
    let versions = Vec::from_iter(registry.view.history(PersonId(2)).cloned());
    let stay_on = |text| {
        true_on(&versions, day(text))
            .unwrap()
            .data
            .temporary_residence
            .clone()
    };
    assert!(stay_on("2026-11-10").is_some() && stay_on("2026-11-11").is_none());

    registry.step("RevertEvent; pin: #1; event: EndStay", OK);
    for person in [1, 2] {
        assert_eq!(terms(&registry, person), ["2026-09-01 2026-12-31"]);
    }
}
