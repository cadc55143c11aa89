//! What happens to applications when records change. `registers.rs` has their row of the table.

use banyan_domain::applications::ApplicationRule::{NotEntitled, Unknown};
use banyan_domain::applications::ApplicationState::{
    Approved, AwaitingAgreement, Lapsed, Refused, Submitted, Withdrawn,
};
use banyan_domain::registers::{restrictions, verify_registers};
use banyan_domain::sharing::directory::{DirectoryKey, DirectoryValue};
use banyan_domain::{Mutation, PersonId, Rejection};

use super::town::{ABSENCE, JOIN, MARRIAGE, Town};
use crate::fixtures::{NOON, application_id, centre};

/// Merges a record into a new duplicate, record 8.
fn merge(town: &mut Town, person: u64) {
    let data = town.registry.record(person).data;
    let (name, sex, born) = (data.name.full(), data.sex.label(), data.birth_date);
    town.run(&format!(
        "RegisterPerson; name: {name}; sex: {sex}; born: {born}; salt: 99\n\
         ReportDuplicate; pin: #8; with: #{person}\n\
         MergeRecords; pin: #8; with: #{person}; as: centre named two"
    ));
}

#[test]
fn a_death_or_a_void_makes_the_applicants_applications_lapse_for_good() {
    for (end, undoing) in [
        (
            "RecordDeath; pin: #7; died: DECEASED 2026-11-22",
            "AnnulDeath; pin: #7; basis: COURT_DECISION; document: COURT_DECISION 1",
        ),
        (
            "RequestVoid; pin: #7\nVoidRecord; pin: #7",
            "RequestRevert; pin: #7; event: VoidRecord\n\
             RevertEvent; pin: #7; event: VoidRecord; as: centre named third",
        ),
    ] {
        let mut town = Town::new();
        town.file(7, JOIN);
        town.file(6, &format!("{MARRIAGE}; application: 2"));
        town.run(end);
        let states = |town: &Town| [1, 2].map(|it| town.application(it).state);
        assert_eq!(states(&town), [Lapsed, AwaitingAgreement], "{end}");
        let answer = town.send("AnswerApplication; by: #7; step: AGREE; application: 2");
        assert!(answer == Err(NotEntitled.into()) || answer == Err(Rejection::PersonNotFound));
        town.run(undoing);
        assert_eq!(states(&town), [Lapsed, AwaitingAgreement], "{undoing}");
    }
}

#[test]
fn an_application_follows_its_applicant_through_a_merge_and_a_parting() {
    let mut town = Town::new();
    town.file(7, JOIN);
    merge(&mut town, 7);
    let mut merged = town.clone();
    merged.answer(8, "WITHDRAW");
    assert_eq!(merged.state(), Withdrawn);
    let mut merged = town.clone();
    merged.run("RecordDeath; pin: #8; died: DECEASED 2026-11-22");
    assert_eq!(merged.state(), Lapsed);

    town.run("PartRecords; pin: #8; with: #7");
    town.refuses("AnswerApplication; by: #8; step: WITHDRAW", Unknown);
    town.answer(7, "WITHDRAW");
}

#[test]
fn a_head_whose_records_are_merged_is_still_the_one_who_agrees() {
    let mut town = Town::new();
    town.file(7, JOIN);
    merge(&mut town, 3);
    town.answer(8, "AGREE");
    town.run(&format!("{JOIN}; approves: 1"));
    assert_eq!(town.state(), Approved);
}

#[test]
fn a_restore_closes_what_somebody_has_said_no_to() {
    let agree = "AnswerApplication; by: #3; step: AGREE";
    let decline = "AnswerApplication; by: #3; step: DECLINE";
    for (kept, discarded, state) in [
        (agree, "AnswerApplication; by: #7; step: WITHDRAW", Refused),
        (agree, "DecideApplication; step: REFUSE", Refused),
        (agree, decline, Refused),
        // Closing it would tell the applicant of the decline.
        ("", decline, AwaitingAgreement),
        (agree, "DecideApplication; step: ASK", Submitted),
        (agree, &format!("{JOIN}; approves: 1"), Submitted),
    ] {
        let mut own = Town::new();
        own.file(7, JOIN);
        own.run(kept);
        let mut later = own.clone();
        later.run(discarded);
        for restriction in restrictions(&own.registry.view, &later.registry.view, NOON).unwrap() {
            for carried in restriction(&own.registry.view).unwrap() {
                own.registry.send(centre(), carried.command).unwrap();
            }
        }
        assert_eq!(own.state(), state, "{discarded}");
    }
}

#[test]
fn verify_finds_a_missing_or_stray_entry() {
    let mut town = Town::new();
    town.file(1, &format!("{ABSENCE}; scans: 1"));
    town.decide("ASK");
    let asked = town.application(1);
    let mut missing = Vec::from_iter(asked.index().into_iter().map(|(key, _)| key));
    missing.extend([
        DirectoryKey::Application(asked.id),
        DirectoryKey::FiledBy(PersonId(1)),
        DirectoryKey::Attachment(asked.scans[0].id),
    ]);
    let stray = DirectoryValue::Applications(vec![application_id(1)]);
    let damage = missing.into_iter().map(|key| (key, None));
    for (key, value) in damage.chain([(DirectoryKey::ApplicationOfMove(1), Some(stray))]) {
        let mut view = town.registry.view.clone();
        view.absorb([Mutation::SetDirectory(key.clone(), value)]);
        let found = verify_registers(&view, || true).unwrap();
        assert!(found.contains(&("applications", false)), "{key:?}");
    }
}
