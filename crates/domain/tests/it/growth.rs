//! The versions that a command reads grow no faster than the family that it changes.

use banyan_domain::{
    ApplyContext, Mutation, OverlayView, PersonId, PersonVersion, Position, VersionNumber,
    View as _, apply,
};

use crate::story::Registry;
use crate::watched::Watched;
use crate::words::{Given, fields};

const HOME: &str = "lives-at: 40/412/16663/Số 5";

/// Applies a line, and returns how many versions it has read.
pub(crate) fn versions_read(registry: &mut Registry, line: &str) -> u32 {
    let (time, envelope) = registry.next(&Given(&fields(&line.replace('#', "of person "))));
    let context = ApplyContext {
        position: Position {
            term: 1,
            index: registry.advance(),
        },
        ordinal: 0,
        time,
    };
    let watched = Watched::over(&registry.view);
    let transition = apply(&watched, &context, &envelope).unwrap();
    let count = watched.versions_read.get();
    transition.outcome.result.expect(line);
    registry.view.absorb(transition.mutations);
    count
}

/// A children's home whose forms name its head without a PIN. She is the guardian of all
/// `residents`, and was that of twice as many others. Person 2 is a child without a guardian.
fn home(residents: u64) -> Registry {
    let mut registry = Registry::default();
    let mut enter = |line: &str| registry.step(line, "accepted");
    enter(&format!(
        "RegisterPerson; name: Tạ Thị Giáp; born: 1960; household: HK1 HEAD; {HOME}"
    ));
    enter("RegisterPerson; name: Vũ Thị Hai; born: 2015-01-02");
    for count in 0..3 * residents {
        let child = format!(
            "RegisterPerson; name: Lê Thị An; born: 2015-{:02}-{:02}",
            1 + count % 12,
            1 + count / 12
        );
        let couple = format!("pin: #{}; with: #1", count + 3);
        if count < residents {
            enter(&format!(
                "{child}; household: HK1 CO_TENANT; head: Tạ Thị Giáp; {HOME}"
            ));
        } else {
            enter(&child);
        }
        enter(&format!("AppointGuardian; {couple}; on: 2020-01-01"));
        if count >= residents {
            enter(&format!("EndGuardianship; {couple}; on: 2021-01-01"));
        }
    }
    registry
}

#[test]
fn five_times_the_family_takes_about_five_times_the_reads() {
    let mut homes = [4, 20].map(home);
    for line in [
        "CorrectPerson; pin: #1; name: Tạ Thị Mới",
        "CorrectPerson; pin: #3; ethnicity: 01",
        "RevertEvent; pin: #1; event: CorrectPerson",
        "CorrectPerson; pin: #1; name: Tạ Thị Sau",
        "CorrectPerson; pin: #1; lives-at: 40/412/16663/Số 7",
        "RecordDeath; pin: #1; died: DECEASED 2026-11-21",
        "AnnulDeath; pin: #1; basis: COURT_DECISION; document: COURT_DECISION 1",
        "RequestVoid; pin: #1",
        "VoidRecord; pin: #1",
    ] {
        let [small, large] = homes.each_mut().map(|it| versions_read(it, line));
        assert!(large <= 6 * small, "{line}: {small} and {large}");
    }
}

/// Person 1 heads a household. Person 2 has led `size` members away from it, and as many others
/// have then left one by one.
fn scattered(size: u64) -> Registry {
    let mut registry = Registry::default();
    let mut enter = |line: &str| registry.step(line, "accepted");
    let members = |first: u64, last: u64| {
        Vec::from_iter((first..=last).map(|it| format!("#{it} CO_TENANT"))).join(", ")
    };
    let last = 2 * size + 1;
    for born in (1940..).take(last as usize) {
        enter(&format!(
            "RegisterPerson; born: {born}; lives-at: 40/412/16663"
        ));
    }
    enter(&format!(
        "RegisterHousehold; pin: #1; members: {}; place: 40/412/16663; on: 2020-01-01",
        members(2, last)
    ));
    enter(&format!(
        "RegisterHousehold; pin: #2; members: {}; place: 40/412/16666; on: 2021-01-01",
        members(3, size + 1)
    ));
    for person in size + 2..=last {
        enter(&format!(
            "RegisterHousehold; pin: #{person}; place: 40/412/16669; on: 2022-01-01"
        ));
    }
    registry
}

#[test]
fn reversing_a_move_reads_the_households_past_once() {
    let line = "RevertEvent; pin: #2; event: RegisterHousehold";
    let [small, large] = [4, 20].map(|size| versions_read(&mut scattered(size), line));
    assert!(large <= 6 * small, "{small} and {large}");
}

#[test]
fn a_new_ward_costs_the_same_whatever_the_guardians_history() {
    let line = "AppointGuardian; pin: #2; with: #1; on: 2022-01-01";
    let [small, large] = [4, 20].map(|size| versions_read(&mut home(size), line));
    assert!(large < 2 * small, "{small} and {large}");
}

#[test]
fn a_batch_keeps_most_of_a_history_that_does_not_fit() {
    const VERSIONS: u32 = 300;
    let mut registry = Registry::default();
    registry.step("RegisterPerson; name: Tạ Thị Giáp; born: 1960", "accepted");
    let first = registry.record(1);
    registry.view.absorb((2..=VERSIONS).map(|number| {
        Mutation::PutVersion(Box::new(PersonVersion {
            version: VersionNumber(number),
            ..first.clone()
        }))
    }));
    let watched = Watched::over(&registry.view);
    let overlay = OverlayView::new(&watched);
    let [once, again] = [(); 2].map(|()| {
        overlay.version(PersonId(1)).unwrap();
        for number in (1..VERSIONS).rev() {
            overlay
                .version_at(PersonId(1), VersionNumber(number))
                .unwrap();
        }
        watched.versions_read.take()
    });
    assert!(again < once / 4, "{once} and {again}");
}
