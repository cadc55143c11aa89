//! The warning about a fact that is entered twice.

use banyan_domain::mistakes::repeats_entry;

use crate::reversals::{enter, with_pins};
use crate::story::Registry;

/// Enters a line, which gets a document number of its own, and returns whether it was a repeat.
fn repeats(registry: &mut Registry, line: &str) -> bool {
    let before = registry.view.clone();
    let transition = registry.send_line(&with_pins(line));
    assert!(transition.outcome.result.is_ok(), "{line}");
    repeats_entry(&before, &transition.mutations).unwrap()
}

fn with_man() -> Registry {
    let mut registry = Registry::default();
    enter(&mut registry, "RegisterPerson; pin: $man; $form");
    registry
}

#[test]
fn a_temporary_residence_is_repeated_but_its_renewal_is_not() {
    let mut registry = with_man();
    let stay = "RegisterStay; pin: $man; place: 01/001/00004/Số 1; from: 2026-10-01";
    let first = format!("{stay}; until: 2027-03-01");
    assert!(!repeats(&mut registry, &first));
    enter(&mut registry, &format!("{first} => change nothing"));
    assert!(!repeats(
        &mut registry,
        &format!("{stay}; until: 2027-06-01")
    ));
    assert!(repeats(&mut registry, &first));
}

#[test]
fn an_entry_that_was_taken_back_is_not_repeated() {
    let mut registry = with_man();
    let death = "RecordDeath; pin: $man; died: DECEASED 2026-10-01";
    assert!(!repeats(&mut registry, death));
    enter(
        &mut registry,
        "RevertEvent; pin: $man; event: RecordDeath; $second",
    );
    assert!(!repeats(&mut registry, death));
}

#[test]
fn a_short_stay_is_repeated_until_it_is_withdrawn() {
    let mut registry = with_man();
    let notice =
        "NotifyStay; pin: $man; place: 01/001/00004/Số 1; arrived: 2026-11-22; until: 2026-11-25";
    assert!(!repeats(&mut registry, notice));
    enter(&mut registry, "WithdrawStay; pin: $man; stay: 1");
    assert!(!repeats(&mut registry, notice));
    assert!(repeats(&mut registry, notice));
}
