//! Who may amend an event and when that is refused. The random histories check the results.

use banyan_domain::law::denial_of_request;
use banyan_domain::{
    CommandName, LifeStatus, PersonId, PersonVersion, Pin, Reversal, TaskKind, View as _,
};

use crate::fixtures::{centre, registrar};
use crate::story::Registry;
use crate::words::{Given, TODAY, fields, noon};

const PINS: [(&str, &str); 4] = [
    ("$man", "040060700201"),
    ("$wife", "040162700202"),
    ("$twin", "040060700203"),
    ("$other", "040061700204"),
];
const MAN: &str = "name: Tạ Văn Giáp; born: 1960-02-01; sex: MALE; lives-at: 40/412/16663";
const SECOND: &str = "as: centre named second@central";

/// Replaces the words that stand for PINs, the man's form and the second officer.
pub(crate) fn with_pins(lines: &str) -> String {
    PINS.iter().fold(
        lines.replace("$second", SECOND).replace("$form", MAN),
        |text, (word, pin)| text.replace(word, pin),
    )
}

/// Applies each line. One that ends in ` => TEXT` must be refused with that text.
#[track_caller]
pub(crate) fn enter(registry: &mut Registry, lines: &str) {
    for line in with_pins(lines).lines().map(str::trim) {
        let (block, refusal) = line.split_once(" => ").unwrap_or((line, "accepted"));
        let (time, envelope) = registry.next(&Given(&fields(block)));
        // The retry must get the same answer.
        let [first, retry] = [(); 2].map(|()| registry.decide(time, &envelope).outcome.result);
        assert_eq!(first, retry, "{line}");
        let answer = first.map_or_else(|it| format!("{}: {it}", it.name()), |_| "accepted".into());
        assert!(answer.contains(refusal), "{line}\n{answer}");
    }
}

#[track_caller]
fn story(lines: &str) -> Registry {
    let mut registry = Registry::default();
    enter(&mut registry,
        "RegisterPerson; pin: $man; $form; import: 7; household: HK1001 HEAD
        RegisterPerson; pin: $wife; name: Lê Thị Ất; born: 1962-03-02; lives-at: 40/412/16663; household: HK1001 SPOUSE; head: Tạ Văn Giáp $man
        RegisterPerson; pin: $other; name: Hồ Văn Bính; born: 1961-02-01; sex: MALE; lives-at: 40/412/16666; household: HK1002 HEAD");
    enter(&mut registry, lines);
    registry
}

fn record(registry: &Registry, person: u64) -> PersonVersion {
    registry.view.version(PersonId(person)).unwrap().unwrap()
}

pub(crate) fn has_task(registry: &Registry, kind: TaskKind) -> bool {
    registry.view.tasks().iter().any(|it| it.0.kind == kind)
}

#[test]
fn a_request_tells_who_cannot_confirm_it() {
    let registry = story(
        "RecordDeath; pin: $man; died: DECEASED 2026-10-01
        RequestRevert; pin: $man; event: RecordDeath; on: 2026-01-10",
    );
    let stored = record(&registry, 1);
    let is_denied = |actor| {
        let denial = denial_of_request(&registry.view, &actor, &stored, noon(TODAY));
        denial.unwrap().is_some()
    };
    assert!(is_denied(centre()), "the officer who entered the death");
    assert!(is_denied(registrar("16663")), "the home ward");
    assert!(!is_denied(registrar("40")));
}

#[test]
fn a_reversal_is_open_to_no_more_roles_than_its_event() {
    for name in CommandName::ALL {
        if let Reversal::Revert(other) | Reversal::RevertByTwo(other) = name.metadata().reversal {
            assert_eq!(
                name.metadata().submitters,
                other.metadata().submitters,
                "{name}"
            );
        }
    }
}

#[test]
fn a_ward_asks_the_province_to_correct_a_date_of_death() {
    let mut registry = story(
        "RecordDeath; pin: $man; died: DECEASED 2026-10-01; as: registrar 16663
        RevertEvent; pin: $man; event: RecordDeath; on: 2026-01-10; as: registrar 16663 named colleague => above ward level
        RevertEvent; pin: $man; event: 99; as: registrar 01 => outside the actor's area
        RequestRevert; pin: $man; event: RecordDeath; on: 1950-01-10; as: registrar 16663 => DEATH_BEFORE_BIRTH
        RequestRevert; pin: $man; event: RecordDeath; on: 2026-01-10; as: registrar 16663");
    assert!(has_task(&registry, TaskKind::RevertRequested));
    enter(&mut registry,
        "RevertEvent; pin: $man; event: RecordDeath; on: 2026-01-10; document: OTHER 1 => DOCUMENT_INSUFFICIENT
        RevertEvent; pin: $man; event: RecordDeath; on: 2026-01-10; as: registrar 40 named province");
    assert!(!has_task(&registry, TaskKind::RevertRequested));
    let widowed = record(&registry, 2).links[0].ended.clone().unwrap();
    assert_eq!(widowed.date.to_string(), "2026-01-10");
}

#[test]
fn whoever_entered_an_event_can_request_its_reversal_from_another_area() {
    let mut registry = story(
        "RegisterPerson; pin: 040163700205; name: Vi Thị Đinh; born: 1963-03-02; lives-at: 01/001/00004
        RegisterMarriage; pin: $other; with: 040163700205; on: 2026-06-01; as: registrar 01
        RequestRevert; pin: $other; event: RegisterMarriage; as: registrar 01 named colleague => outside the actor's area
        RequestRevert; pin: $other; event: RegisterMarriage; as: registrar 16666 named home
        WithdrawRevert; pin: $other; event: RegisterMarriage; as: registrar 01 => outside the actor's area
        WithdrawRevert; pin: $other; event: RegisterMarriage; as: registrar 16666 named home
        RequestRevert; pin: $other; event: RegisterMarriage; as: registrar 01");
    assert!(has_task(&registry, TaskKind::RevertRequested));
    enter(
        &mut registry,
        "WithdrawRevert; pin: $other; event: RegisterMarriage; as: registrar 01",
    );
    assert!(!has_task(&registry, TaskKind::RevertRequested));
}

#[test]
fn a_refusal_names_the_event_that_depends_on_the_mistake() {
    let registry = story(
        "RecordDeath; pin: $man; died: DECEASED 2026-01-10
        RegisterMarriage; pin: $wife; with: $other; on: 2026-06-01
        JoinHousehold; pin: $wife; with: $other; relation: SPOUSE
        RevertEvent; pin: $man; event: RecordDeath => who recorded it
        RevertEvent; pin: $man; event: RecordDeath; $second => RegisterMarriage, version 3 of record R2
        RevertEvent; pin: $man; event: RecordDeath; on: 2026-07-01; $second => RegisterMarriage, version 3
        RevertEvent; pin: $wife; event: 2 => a relative's history
        RevertEvent; pin: $wife; event: 3 => JoinHousehold, version 4
        RevertEvent; pin: $wife; event: 4
        RevertEvent; pin: $wife; event: 4 => already been taken back
        RevertEvent; pin: $wife; event: 5 => enter the event again
        RevertEvent; pin: $other; event: RegisterMarriage
        RevertEvent; pin: $man; event: RecordDeath; $second");
    let first = registry.view.history(PersonId(2)).next().unwrap();
    assert_eq!(record(&registry, 2).data, first.data);
}

/// The records that have the task of checking a reversal.
fn to_check(registry: &Registry) -> Vec<u64> {
    let tasks = registry.view.tasks().iter();
    let tasks = tasks.filter(|(task, _)| task.kind == TaskKind::ReversalToCheck);
    let mut persons = Vec::from_iter(tasks.map(|(_, person)| person.get()));
    persons.sort_unstable();
    persons
}

#[test]
fn an_everyday_reversal_is_exact_and_gives_no_task() {
    for (mistake, event) in [
        (
            "CorrectPerson; pin: $man; name: Tạ Văn Sai",
            "CorrectPerson",
        ),
        (
            "RecordDeath; pin: $man; died: DECEASED 2026-01-10",
            "RecordDeath",
        ),
        (
            "RegisterHousehold; pin: $man; place: 40/412/16669",
            "RegisterHousehold",
        ),
        (
            "EndMarriage; pin: $man; with: $wife; on: 2026-02-01",
            "EndMarriage; document: COURT_DECISION 1",
        ),
    ] {
        let registry = story(&format!(
            "{mistake}
            CorrectPerson; pin: $other; name: Hồ Văn Đinh
            CorrectPerson; pin: $wife; called: Tí
            RevertEvent; pin: $man; event: {event}; $second"
        ));
        assert_eq!(to_check(&registry), [0; 0], "{mistake}");
        let before = story("CorrectPerson; pin: $wife; called: Tí");
        for person in [1, 2] {
            assert_eq!(record(&registry, person).data, record(&before, person).data);
        }
    }
}

#[test]
fn a_reversal_after_a_relatives_event_gives_tasks_until_they_are_reviewed() {
    let mut registry = story(
        "CorrectPerson; pin: $man; name: Tạ Văn Sai
        RecordDeath; pin: $wife; died: DECEASED 2026-01-10
        RevertEvent; pin: $man; event: CorrectPerson",
    );
    assert_eq!(to_check(&registry), [1, 2]);
    enter(
        &mut registry,
        "CorrectPerson; pin: $man; called: Tèo
        CorrectPerson; pin: $wife",
    );
    assert_eq!(to_check(&registry), [1]);
}

#[test]
fn a_reversal_reopens_the_task_that_its_event_closed() {
    let mut registry = story(
        "RecordDeath; pin: $other; died: DECEASED 2026-01-10 at 01/001/00004; as: registrar 01",
    );
    let tasks =
        |registry: &Registry| Vec::from_iter(registry.view.tasks().iter().map(|it| it.0.kind));
    let open = tasks(&registry);
    enter(&mut registry, "CorrectPerson; pin: $other; called: Tí");
    assert_ne!(tasks(&registry), open);
    enter(
        &mut registry,
        "RevertEvent; pin: $other; event: CorrectPerson",
    );
    assert_eq!(tasks(&registry), open);
}

#[test]
fn a_refusal_never_advises_taking_back_a_reversal() {
    story(
        "EndMarriage; pin: $wife; with: $man; on: 2026-02-01
        RegisterMarriage; pin: $wife; with: $other; on: 2026-06-01
        EndMarriage; pin: $wife; with: $other; how: ANNULMENT
        RevertEvent; pin: $man; event: EndMarriage; document: COURT_DECISION 1
        RevertEvent; pin: $other; event: EndMarriage; document: COURT_DECISION 2 => new event: RevertEvent",
    );
}

#[test]
fn a_wrong_address_leaves_the_past_of_a_member_who_has_moved_out() {
    use banyan_domain::person::Past;
    use banyan_domain::{CalendarDate, Timestamp};
    for leaves in [
        "RegisterHousehold; pin: $wife; place: 40/412/16669",
        "EndResidence; pin: $wife; how: SETTLED_ABROAD",
    ] {
        let registry = story(&format!(
            "CorrectPerson; pin: $man; lives-at: 01/001/00004
            {leaves}; on: 2026-11-22
            RevertEvent; pin: $man; event: CorrectPerson"
        ));
        let past = Past {
            view: &registry.view,
            day: CalendarDate::parse("2026-09-01").unwrap(),
            known_at: Timestamp(i64::MAX),
        };
        let then = past.person(PersonId(2)).unwrap().unwrap();
        let home = &record(&registry, 1).data.permanent_residence;
        assert_eq!(then.data.permanent_residence, *home, "{leaves}");
        assert_ne!(record(&registry, 2).data.permanent_residence, *home);
    }
}

#[test]
fn annulling_a_move_returns_only_that_person() {
    let registry = story(
        "RegisterHousehold; pin: $man; members: $wife SPOUSE, $other CO_TENANT; place: 40/412/16669
        EndResidence; pin: $other; how: ANNULLED",
    );
    let households = [1, 2, 3].map(|it| {
        record(&registry, it)
            .residence
            .unwrap()
            .household()
            .unwrap()
            .0
    });
    assert_eq!(households, [3, 3, 2]);
}

#[test]
fn a_confirmed_move_is_taken_back_by_two_officers() {
    story(
        "RequestMove; pin: $other; members: $other HEAD; place: 40/412/16669; as: registrar 16669
        ConfirmMove; pin: $other; number: 1; as: registrar 16666
        RevertEvent; pin: $other; event: ConfirmMove => needs two officers
        RequestRevert; pin: $other; event: ConfirmMove
        RevertEvent; pin: $other; event: ConfirmMove => who recorded it
        RevertEvent; pin: $other; event: ConfirmMove; on: 2026-11-01; $second => needs two officers
        RevertEvent; pin: $other; event: ConfirmMove; $second",
    );
}

#[test]
fn a_voided_record_returns_with_two_officers() {
    let registry = story(
        "RequestRevert; pin: $man; event: 1; basis: CORRECTION
        RevertEvent; pin: $man; event: 1; $second
        RegisterPerson; pin: $man; $form => PIN_ALREADY_REGISTERED
        RevertEvent; pin: $man; event: VoidRecord => needs two officers
        RequestRevert; pin: $man; event: VoidRecord; as: registrar 16663
        RevertEvent; pin: $man; event: VoidRecord; as: registrar 40 named province => the role
        RevertEvent; pin: $man; event: VoidRecord",
    );
    assert_eq!(record(&registry, 1).life_status(), LifeStatus::Alive);
    assert!(record(&registry, 2).links[0].holds());
}

#[test]
fn an_undone_import_returns_a_pin_only_to_the_same_person() {
    let registry = story(
        "RequestVoid; pin: $man; import: 7
        RegisterPerson; pin: $man; $form => PIN_ALREADY_REGISTERED
        VoidRecord; pin: $man; import: 7
        RegisterPerson; pin: $man; name: Tạ Văn Giáp; born: 1960-02-02; sex: MALE => PIN_ALREADY_REGISTERED
        RegisterPerson; pin: $man; name: Tạ Văn Đinh; born: 1960-02-01; sex: MALE => PIN_ALREADY_REGISTERED
        RegisterPerson; pin: $man; $form; household: HK1001 HEAD
        RegisterPerson; pin: $man; $form => PIN_ALREADY_REGISTERED
        RequestRevert; pin: record 1; event: VoidRecord => PERSON_NOT_FOUND");
    assert_eq!(
        registry.view.person_by_pin(&Pin::parse(PINS[0].1).unwrap()),
        Ok(Some(PersonId(4)))
    );
    assert_eq!(
        record(&registry, 2).residence.unwrap().household(),
        record(&registry, 4).residence.unwrap().household()
    );
}

#[test]
fn a_parting_gives_events_to_their_pin_or_to_an_officer() {
    let merge = "RegisterPerson; pin: $twin; $form
        ReportDuplicate; pin: $man; with: $twin
        MergeRecords; pin: $man; with: $twin; as: centre named merger";
    let mut registry = story(merge);
    enter(
        &mut registry,
        "JoinHousehold; pin: $twin; with: $other; relation: CO_TENANT; on: 2026-09-01
        RecordDeath; pin: $twin; died: DECEASED 2026-10-01; document: DEATH_CERTIFICATE KT-9
        RevertEvent; pin: $man; event: 4; $second",
    );
    let [man, wife, other, twin] = [1, 2, 3, 4].map(|it| record(&registry, it));
    assert!(man.death.is_none() && wife.links[0].holds() && twin.death.is_some());
    assert_eq!(twin.provenance.document.number.as_str(), "KT-9");
    assert_eq!(
        [man, twin].map(|it| it.data.permanent_residence.ward),
        [wife, other].map(|it| it.data.permanent_residence.ward)
    );
    assert!(!has_task(&registry, TaskKind::EventsToAssign));

    let mut registry = story(merge);
    enter(
        &mut registry,
        "RecordDeath; pin: $man; died: DECEASED 2026-10-01\nPartRecords; pin: $man; with: $twin; $second",
    );
    assert!(record(&registry, 1).death.is_some() && has_task(&registry, TaskKind::EventsToAssign));
    enter(&mut registry, "CorrectPerson; pin: $man");
    assert!(!has_task(&registry, TaskKind::EventsToAssign));
}

/// `$man` is the closed record, with a wife and a household.
fn merged_into_twin(before: &str, during: &str) -> Registry {
    story(&format!(
        "RegisterPerson; pin: $twin; name: Tạ Văn Giáp; born: 1960-02-01; sex: MALE
        {before}
        ReportDuplicate; pin: $twin; with: $man
        MergeRecords; pin: $twin; with: $man; as: centre named merger
        {during}
        PartRecords; pin: $twin; with: $man; $second"
    ))
}

const NOTHING: &str = "CorrectPerson; pin: $other; called: Tí";

#[test]
fn a_parting_hands_over_a_death_that_later_events_depend_on() {
    let head = "ChangeHead; pin: $wife; on: 2026-02-01";
    let remarriage = "RegisterMarriage; pin: $wife; with: $other; on: 2026-06-01";
    for later in [head, remarriage, &format!("{head}\n{remarriage}")] {
        let death = "RecordDeath; pin: $man; died: DECEASED 2026-01-10";
        let registry = merged_into_twin(NOTHING, &format!("{death}\n{later}"));
        let [man, wife, twin] = [1, 2, 4].map(|it| record(&registry, it));
        assert!(man.death.is_some() && twin.death.is_none(), "{later}");
        let home = wife.residence.unwrap().household().unwrap();
        let heads = registry.view.household(home).unwrap().unwrap().head() == Some(wife.person);
        let spouses = wife.links.iter().filter(|it| it.holds()).count();
        assert_eq!(
            (heads, spouses == 1),
            (later.contains(head), later.contains(remarriage))
        );
    }
}

#[test]
fn a_divorce_can_be_amended_after_a_remarriage_and_a_parting() {
    for pair in ["pin: $wife; with: $other", "pin: $twin; with: 040163700206"] {
        let mut registry = merged_into_twin(
            "RegisterPerson; pin: 040163700206; name: Lê Thị Mậu; born: 1963-03-02",
            &format!(
                "EndMarriage; pin: $twin; with: $wife; on: 2026-02-01
                RegisterMarriage; {pair}; on: 2026-06-01"
            ),
        );
        enter(
            &mut registry,
            "RevertEvent; pin: $man; event: EndMarriage; on: 2026-03-01; document: COURT_DECISION 1",
        );
    }
}

#[test]
fn a_parting_hands_over_the_end_of_a_stay() {
    let registry = merged_into_twin(
        "RegisterStay; pin: $man; place: 01/001/00004; from: 2026-10-01; until: 2027-10-01",
        "CorrectPerson; pin: $man; called: Tí\nEndStay; pin: $man",
    );
    let [man, twin] = [1, 4].map(|it| record(&registry, it).data);
    assert!(man.temporary_residence.is_none() && twin.temporary_residence.is_none());
    assert!(man.other_name.is_some() && twin.other_name.is_none());
}

#[test]
fn a_member_keeps_their_relation_when_a_parted_move_is_taken_back() {
    let mut registry = merged_into_twin(
        "RegisterHousehold; pin: $man; members: $wife SPOUSE, $other CO_TENANT; place: 40/412/16666",
        "RegisterHousehold; pin: $twin; members: $other CO_TENANT; place: 40/412/16669",
    );
    enter(
        &mut registry,
        "RevertEvent; pin: $twin; event: RegisterHousehold",
    );
    let home = record(&registry, 1).residence.unwrap().household().unwrap();
    let members = registry.view.household(home).unwrap().unwrap().members;
    let seat = members.iter().find(|it| it.person == PersonId(3)).unwrap();
    assert_eq!(seat.to_head.relation(), banyan_domain::Relation::CoTenant);
}

#[test]
fn a_parting_hands_over_a_change_of_head() {
    let registry = story(
        "RegisterPerson; pin: $twin; $form
        ReportDuplicate; pin: $man; with: $twin
        MergeRecords; pin: $man; with: $twin; as: centre named merger
        JoinHousehold; pin: $twin; with: $other; relation: CO_TENANT; on: 2026-09-01
        ChangeHead; pin: $twin; members: $other CO_TENANT; on: 2026-10-01
        PartRecords; pin: $man; with: $twin; $second",
    );
    let head_of = |person| {
        let id = record(&registry, person)
            .residence
            .unwrap()
            .household()
            .unwrap();
        registry.view.household(id).unwrap().unwrap().head()
    };
    assert_eq!([2, 3].map(head_of), [1, 4].map(|it| Some(PersonId(it))));
    assert!(!has_task(&registry, TaskKind::EventsToAssign));
}

#[test]
fn a_parted_person_has_the_relation_that_a_new_head_entered() {
    let join = "JoinHousehold; pin: $other; with: $man; relation: CO_TENANT; on: 2026-01-05";
    for named in ["$man", "$twin"] {
        let head = format!("ChangeHead; pin: $other; members: {named} CO_TENANT, $wife CO_TENANT");
        let registry = merged_into_twin(join, &head);
        let [man, twin] = [1, 4].map(|it| record(&registry, it));
        let home = man.residence.unwrap().household().unwrap();
        let members = registry.view.household(home).unwrap().unwrap().members;
        let relations = Vec::from_iter(members.iter().map(|it| it.to_head.relation()));
        use banyan_domain::Relation::{CoTenant, Head};
        assert_eq!(relations, [CoTenant, CoTenant, Head], "{named}");
        assert_eq!(man.data.household.as_ref().unwrap().relation(), CoTenant);
        assert!(twin.residence.is_none() && twin.data.household.is_none());
    }
}

#[test]
fn a_parting_divides_a_correction_of_the_address_and_other_fields() {
    let mut registry = merged_into_twin(
        NOTHING,
        "CorrectPerson; pin: $twin; lives-at: 40/412/16669; called: Tèo",
    );
    let [man, wife, twin] = [1, 2, 4].map(|it| record(&registry, it));
    assert!(twin.residence.is_none() && twin.data.permanent_residence.is_empty());
    assert!(twin.data.other_name.is_some() && man.data.other_name.is_none());
    for it in [&man, &wife] {
        let ward = it.data.permanent_residence.ward.unwrap();
        assert_eq!(ward.to_string(), "16669");
    }
    enter(
        &mut registry,
        "RevertEvent; pin: $twin; event: CorrectPerson\nRevertEvent; pin: $man; event: CorrectPerson",
    );
    assert!(record(&registry, 4).data.other_name.is_none());
    let ward = record(&registry, 2).data.permanent_residence.ward.unwrap();
    assert_eq!(ward.to_string(), "16663");
}

#[test]
fn a_parting_hands_over_the_corrected_address_of_a_member() {
    let registry = story(
        "RegisterPerson; pin: $twin; name: Lê Thị Ất; born: 1962-03-02
        ReportDuplicate; pin: $twin; with: $wife
        MergeRecords; pin: $twin; with: $wife; as: centre named merger
        CorrectPerson; pin: $twin; lives-at: 40/412/16669
        PartRecords; pin: $twin; with: $wife; $second"
            .replace("$twin", "040162700207")
            .as_str(),
    );
    let [wife, twin] = [2, 4].map(|it| record(&registry, it).data);
    assert!(twin.household.is_none() && twin.permanent_residence.is_empty());
    assert_eq!(wife.permanent_residence.ward.unwrap().to_string(), "16669");
}

#[test]
fn two_members_of_one_household_are_parted_without_a_trace() {
    let mut registry = story(
        "RegisterPerson; pin: $twin; $form; household: HK1001 SIBLING; head: Tạ Văn Giáp $man
        ReportDuplicate; pin: $twin; with: $man
        MergeRecords; pin: $twin; with: $man; as: centre named merger
        RecordDeath; pin: $wife; died: DECEASED 2017-01-01
        PartRecords; pin: $twin; with: $man; $second",
    );
    let [man, wife] = [1, 2].map(|it| record(&registry, it));
    let form = wife.data.household.as_ref().unwrap();
    assert_eq!(form.head().unwrap().pin, man.pin);

    enter(
        &mut registry,
        "RecordDeath; pin: $man; died: DECEASED 2018-01-01\nChangeHead; pin: $twin; on: 2020-01-01",
    );
    let past = banyan_domain::person::Past {
        view: &registry.view,
        day: banyan_domain::CalendarDate::parse("2022-01-01").unwrap(),
        known_at: banyan_domain::Timestamp(i64::MAX),
    };
    let home = man.residence.unwrap().household().unwrap();
    let head = past.household(home).unwrap().unwrap().head();
    assert_eq!(head, Some(PersonId(4)));
}

#[test]
fn only_merged_records_are_parted() {
    let mut registry =
        merged_into_twin(NOTHING, "PartRecords; pin: $man; with: $twin => NOT_LINKED");
    enter(
        &mut registry,
        "PartRecords; pin: $twin; with: $man => NOT_LINKED
        PartRecords; pin: $man; with: $other => NOT_LINKED",
    );
}

#[test]
fn a_version_number_under_a_merged_pin_never_reaches_the_other_record() {
    let registry = story(
        "RegisterPerson; pin: $twin; $form
        CorrectPerson; pin: $man; called: Tí
        CorrectPerson; pin: $twin; called: Tèo
        CorrectPerson; pin: $twin; religion: 01
        ReportDuplicate; pin: $man; with: $twin
        MergeRecords; pin: $man; with: $twin; as: centre named merger
        RevertEvent; pin: $twin; event: 3 => was merged
        RequestRevert; pin: $twin; event: 1; basis: CORRECTION => was merged
        RevertEvent; pin: record 4; event: 2 => was merged
        RevertEvent; pin: record 4; event: 2; as: registrar 01 => PERSON_NOT_FOUND
        CorrectPerson; pin: $twin; ethnicity: 02
        RevertEvent; pin: $twin; event: 6
        RevertEvent; pin: $twin; event: 5; $second
        RevertEvent; pin: $twin; event: 3",
    );
    assert!(record(&registry, 1).data.other_name.is_some());
    assert_ne!(
        record(&registry, 4).data.religion,
        Some(banyan_domain::Religion::new("01").unwrap())
    );
}

#[test]
fn a_parting_leaves_the_kept_person_their_own_past() {
    let registry = story(
        "CorrectPerson; pin: $man; religion: 01
        ChangePerson; pin: $man; religion: 02; on: 2015-01-01
        RegisterPerson; pin: $twin; $form; religion: 01; called: Tí
        ReportDuplicate; pin: $man; with: $twin
        MergeRecords; pin: $man; with: $twin; take: religion; as: centre named merger
        ChangePerson; pin: $man; called: Tèo; on: 2020-01-01
        PartRecords; pin: $man; with: $twin; $second",
    );
    let versions = Vec::from_iter(registry.view.history(PersonId(1)).cloned());
    let day = banyan_domain::CalendarDate::parse("2010-01-01").unwrap();
    let then = banyan_domain::true_on(&versions, day).unwrap().data;
    assert_eq!(then.religion, record(&registry, 4).data.religion);
    assert!(then.other_name.is_none());
}

#[test]
fn a_name_that_was_taken_back_links_no_form() {
    let child = "RegisterPerson; pin: 040090700205; name: Lý Văn Cún; born: 1990-07-01; sex: MALE; father: Lý Văn Chín $other";
    let rename = "ChangePerson; pin: $other; name: Lý Văn Chín; on: 2020-01-01";
    let again = "ChangePerson; pin: $other; name: Hồ Văn Mười; on: 2021-01-01";
    let revert = "RevertEvent; pin: $other; event: 2";
    let has_father = |lines: &[&str]| {
        let registry = story(&lines.join("\n"));
        let child = record(&registry, 4);
        assert_eq!(
            banyan_domain::legacy::has_drifted(&registry.view, &child),
            Ok(false)
        );
        child.links.iter().any(|it| it.holds())
    };
    assert!(has_father(&[child, rename, again]));
    let last = "ChangePerson; pin: $other; name: Hồ Văn Một; on: 2022-01-01";
    assert!(has_father(&[child, again, rename, revert, last]));
    assert!(!has_father(&[child, rename, revert]));
    assert!(!has_father(&[rename, revert, child]));
    assert!(!has_father(&[child, rename, again, revert]));
}

#[test]
fn a_guardianship_cannot_begin_during_another_one() {
    story(
        "RegisterPerson; pin: 040215700205; name: Lý Văn Cún; born: 2015-07-01; sex: MALE
        AppointGuardian; pin: 040215700205; with: $man; on: 2020-01-01
        EndGuardianship; pin: 040215700205; with: $man; on: 2021-12-01
        AppointGuardian; pin: 040215700205; with: $other; on: 2021-01-01 => one guardian
        AppointGuardian; pin: 040215700205; with: $other; on: 2019-01-01 => one guardian
        AppointGuardian; pin: 040215700205; with: $other; on: 2022-01-01
        RevertEvent; pin: 040215700205; event: AppointGuardian; on: 2019-01-01 => one guardian
        RevertEvent; pin: 040215700205; event: AppointGuardian; on: 2021-01-01 => one guardian
        RevertEvent; pin: 040215700205; event: AppointGuardian; on: 2021-12-01",
    );
}

#[test]
fn a_reform_is_withdrawn_until_it_is_in_force() {
    story(
        "ReformUnits; since: 2027-10-01; units: 16700 Phường Mới in 412 <- + 16669
        ReformUnits; since: 2027-11-01; units: 16700 Phường Khác in 412 <- 16700
        ReformUnits; since: 2026-11-22; countries: FR=150
        WithdrawReform; number: 1 => first: reform 2
        WithdrawReform; number: 2; as: registrar 40 => the role
        WithdrawReform; number: 2
        WithdrawReform; number: 2 => already been taken back
        WithdrawReform; number: 9 => no such
        WithdrawReform; number: 1
        ReformUnits; since: 2026-10-01; units: 16700 Phường Mới in 412 <- + 16669
        WithdrawReform; number: 4 => is in force",
    );
}

#[test]
fn a_request_shows_that_its_move_was_taken_back() {
    use banyan_domain::mistakes::is_move_taken_back;
    use banyan_domain::residence::moves::MoveView as _;
    let registry = story(
        "RequestMove; members: $other HEAD; place: 40/412/16669
        RevertEvent; pin: $other; event: RequestMove
        RequestMove; members: $other HEAD; place: 40/412/16669; today: 2026-11-23",
    );
    let taken_back = [1, 2].map(|number| {
        let request = registry.view.move_request(number).unwrap().unwrap();
        is_move_taken_back(&registry.view, &request, PersonId(3)).unwrap()
    });
    assert_eq!(taken_back, [true, false]);
}

#[test]
fn a_feed_of_deaths_stops_following_a_person_whose_death_is_annulled() {
    use banyan_domain::sharing::{Coverage, Step, Subscriber};
    let registry = story(
        "RecordDeath; pin: $other; died: DECEASED 2026-01-10
        RevertEvent; pin: $other; event: RecordDeath; $second
        RegisterHousehold; pin: $other; place: 40/412/16669; on: 2026-05-01
        RecordDeath; pin: $other; died: DECEASED 2026-10-10",
    );
    let view = &registry.view;
    let subscriber = Subscriber {
        view,
        units: banyan_domain::Units::first_list(),
        areas: &[],
        kinds: &[banyan_domain::EventKind::DeathRecorded].into(),
        declined: &[].into(),
        released: &banyan_domain::sharing::directory::SharedField::ALL
            .iter()
            .copied()
            .collect(),
        customers: None,
    };
    let steps = view
        .events()
        .iter()
        .map(|it| Step::read(view, *it).unwrap());
    let heard = steps.filter_map(|it| subscriber.hear(&it).unwrap());
    let died = ("DeathRecorded", None);
    assert_eq!(
        Vec::from_iter(heard.map(|it| (it.kind, it.coverage))),
        [died, ("DeathAnnulled", Some(Coverage::Left)), died]
    );
}
