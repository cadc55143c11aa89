//! Which office may enter an event, by the day and the feature level.

use banyan_domain::{FeatureLevel, FindingCode, PersonId, View as _};

use crate::reversals::enter;
use crate::story::Registry;

const WARD: &str = "as: registrar 16663";
const ELSEWHERE: &str = "lives-at: 40/412/16666";

/// Runs a story at levels 3 and 4. A line that ends in ` ~> TEXT` is refused only at level 3.
#[track_caller]
fn from_level_four(lines: &str) -> Registry {
    let lines = lines.replace("$ward", WARD).replace("$away", ELSEWHERE);
    let mut old = Registry::at(FeatureLevel::RELEASE_0_3);
    enter(&mut old, &lines.replace(" ~> ", " => "));
    let accepted = lines.lines().filter_map(|it| it.split(" ~> ").next());
    let mut new = Registry::default();
    enter(&mut new, &Vec::from_iter(accepted).join("\n"));
    new
}

#[test]
fn a_ward_registers_foreign_events_from_july_2025_but_no_foreign_adoption() {
    from_level_four(
        "RegisterPerson; pin: $man; $form; today: 2025-06-01
        RegisterPerson; pin: $wife; name: Kim Su A; born: 1962-03-02; nationality: KR; today: 2025-06-01
        RegisterPerson; name: Hồ Thị Bé; born: 2024-01-02; lives-at: 40/412/16663; today: 2025-06-01
        RegisterMarriage; pin: $man; foreigner: Park Ji A; $ward; today: 2025-06-30; on: 2025-06-30 => above ward level
        RegisterMarriage; pin: $man; foreigner: Park Ji A; $ward; today: 2025-07-01; on: 2025-06-30 ~> above ward level
        RecogniseParent; pin: of person 3; foreigner: Park Min; $ward ~> above ward level
        RegisterAdoption; pin: of person 3; with: $wife; $ward => above ward level",
    );
}

#[test]
fn only_the_childs_province_registers_an_adoption_by_a_foreigner() {
    enter(
        &mut Registry::default(),
        "RegisterPerson; pin: $wife; name: Kim Su A; born: 1962-03-02; nationality: KR; lives-at: 01/001/00004
        RegisterPerson; name: Hồ Thị Bé; born: 2024-01-02; lives-at: 40/412/16663
        RegisterAdoption; pin: of person 2; with: $wife; as: registrar 412 => above ward level
        RegisterAdoption; pin: of person 2; with: $wife; as: registrar 01 => outside
        RegisterAdoption; pin: of person 2; with: $wife; as: registrar 40",
    );
}

#[test]
fn a_ward_registers_the_events_of_temporary_residents_while_they_stay() {
    from_level_four(
        "RegisterPerson; pin: $other; name: Hồ Văn Bính; born: 1961-02-01; sex: MALE; $away
        RegisterPerson; pin: $wife; name: Lê Thị Ất; born: 1962-03-02; $away
        RegisterStay; pin: $wife; place: 40/412/16663; from: 2026-11-23; until: 2027-01-31
        RegisterMarriage; pin: $other; with: $wife; $ward => outside
        RegisterMarriage; pin: $other; with: $wife; $ward; today: 2026-11-23 ~> outside
        RecordDeath; pin: $wife; died: DECEASED 2026-11-24 at 42; $ward; today: 2026-11-25 ~> outside
        EndMarriage; pin: $other; with: $wife; $ward; today: 2027-02-01 => outside",
    );
}

#[test]
fn a_newborn_joins_a_parent_through_any_member_but_no_other_household() {
    from_level_four(
        "RegisterPerson; pin: $man; $form; household: HK1 HEAD
        RegisterPerson; pin: $other; name: Hồ Văn Bính; born: 1961-02-01; sex: MALE; lives-at: 40/412/16663; household: HK2 HEAD
        RegisterPerson; name: Tạ Thị Mai; born: 1995-03-02; lives-at: 40/412/16663; household: HK1 CHILD; head: Tạ Văn Giáp $man
        RegisterBirth; registered-at: 42; mother: Tạ Thị Mai of person 3
        JoinHousehold; pin: of person 4; with: $other; relation: GRANDCHILD; $ward => another area
        JoinHousehold; pin: of person 4; with: $man; relation: GRANDCHILD; $ward ~> another area",
    );
}

#[test]
fn only_a_decision_of_the_centre_enters_a_misissued_pin() {
    let mut registry = from_level_four(
        "RegisterPerson; pin: $other; $form => birth year
        RegisterPerson; pin: $other; $form; document: AUTHORITY_DECISION 1; as: registrar 40 => birth year
        RegisterPerson; pin: 003060700201; $form; document: AUTHORITY_DECISION 1 => place code
        RegisterPerson; pin: $other; $form; document: AUTHORITY_DECISION 1 ~> birth year",
    );
    let record = registry.view.version(PersonId(1)).unwrap().unwrap();
    let mut codes = record.findings.iter().map(|it| it.code);
    assert!(codes.any(|it| it == FindingCode::PinReestablishmentDue));
    enter(
        &mut registry,
        "ReestablishPin; pin: $other; as: centre => cannot decide
        ReestablishPin; pin: $other",
    );
}
