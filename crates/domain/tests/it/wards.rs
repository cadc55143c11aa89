//! A guardian's wards do not use up the links of the guardian's own family.

use banyan_domain::legacy::has_drifted;
use banyan_domain::values::limits::{LINKS_MAX, WARDS_MAX};
use banyan_domain::{FeatureLevel, PersonId, Rejection};

use crate::story::Registry;

const WEDDING: &str = "RegisterMarriage; pin: of person 1; with: of person 2";

fn send(registry: &mut Registry, line: &str) -> Result<(), Rejection> {
    registry.send_line(line).outcome.result.map(drop)
}

/// Registers a child as the next person, and appoints person 1 as the guardian.
fn appoint(registry: &mut Registry, person: usize) -> Result<(), Rejection> {
    send(
        registry,
        &format!("RegisterPerson; born: 2015; salt: {person}"),
    )?;
    let couple = format!("pin: of person {person}; with: of person 1");
    send(
        registry,
        &format!("AppointGuardian; {couple}; on: 2020-01-01"),
    )
}

#[test]
fn the_upgrade_gives_wards_a_limit_of_their_own() {
    let mut registry = Registry::at(FeatureLevel::RELEASE_0_4);
    for form in [
        "RegisterPerson; name: Tạ Thị Giáp; born: 1960",
        "RegisterPerson; name: Vũ Văn Hai; born: 1960; sex: MALE",
    ] {
        send(&mut registry, form).unwrap();
    }
    let mut persons = 3..;
    for person in persons.by_ref().take(LINKS_MAX) {
        appoint(&mut registry, person).unwrap();
        let end = format!("EndGuardianship; pin: of person {person}; with: of person 1");
        send(&mut registry, &end).unwrap();
    }
    let full = Err(Rejection::LinksFull);
    assert_eq!(appoint(&mut registry, persons.next().unwrap()), full);
    assert_eq!(send(&mut registry, WEDDING), full);
    let daughter = persons.next().unwrap() as u64;
    let form = "RegisterPerson; name: Tạ Thị An; born: 1990; mother: Tạ Thị Giáp of person 1";
    send(&mut registry, form).unwrap();
    assert!(registry.record(daughter).links.is_empty());

    registry.tell(&[("given", "an upgrade")]);
    let daughter = registry.record(daughter);
    assert_eq!(daughter.links[0].person, PersonId(1));
    assert_eq!(has_drifted(&registry.view, &daughter), Ok(false));
    for person in persons.by_ref().take(WARDS_MAX - LINKS_MAX) {
        appoint(&mut registry, person).unwrap();
    }
    assert_eq!(appoint(&mut registry, persons.next().unwrap()), full);
    assert_eq!(send(&mut registry, WEDDING), Ok(()));
}
