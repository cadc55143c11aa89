//! Every register against every life-cycle operation, and the tasks that registers raise.

mod office;
mod parent_access;

use banyan_domain::registers::{is_task_for, open_work, restrictions, verify_registers};
use banyan_domain::{AreaCode, FeatureLevel, MemoryView, Mutation, Rejection, TaskKind};

use crate::fixtures::today;
use office::Office;

const MOVE: &str = "RequestMove; members: #1 HEAD; as: registrar 00004; place: 01/001/00004";
const DEATH: &str = "RecordDeath; died: DECEASED 2026-11-22";
const VOID: &str = "RequestVoid\nVoidRecord";
const UNDO: &str = "RequestVoid; import: 7\nVoidRecord; import: 7";

/// A result is the rule that refuses the operation, or else the open work after it.
struct Row {
    register: &'static str,
    /// The step that gives record 1 an entry.
    enter: &'static str,
    /// The steps that a restore then discards.
    restrict: &'static str,
    entered: &'static str,
    /// Record 1 is merged into record 2.
    merge: &'static str,
    parting: &'static str,
    /// The entry is made while record 2 is merged into record 1, and they are then parted.
    while_merged: &'static str,
    death: &'static str,
    revival: &'static str,
    void: &'static str,
    reinstatement: &'static str,
    undo: &'static str,
    undo_at_level_3: &'static str,
    /// The effects in the restore's report.
    restore: &'static str,
}

const ROWS: &[Row] = &[
    Row {
        register: "cards",
        enter: "ApplyForCard",
        restrict: "RejectCard",
        entered: "1:Received",
        merge: "",
        parting: "1:Received",
        while_merged: "1:EventsToAssign 1:Received",
        death: "",
        revival: "",
        void: "",
        reinstatement: "",
        undo: "Touched",
        undo_at_level_3: "Touched",
        restore: "rejected",
    },
    Row {
        register: "correction requests",
        enter: "complain",
        restrict: "reply",
        entered: "1:Corrections",
        merge: "2:Corrections",
        parting: "1:Corrections",
        while_merged: "1:Corrections 1:EventsToAssign",
        death: "1:Corrections",
        revival: "1:Corrections",
        void: "CorrectionOpen",
        reinstatement: "CorrectionOpen",
        undo: "CorrectionOpen",
        undo_at_level_3: "CorrectionOpen",
        restore: "",
    },
    Row {
        register: "move requests",
        enter: MOVE,
        restrict: "RefuseMove; number: 1",
        entered: "1:MoveUnanswered",
        merge: "",
        parting: "",
        while_merged: "",
        death: "",
        revival: "",
        void: "",
        reinstatement: "",
        undo: "Touched",
        undo_at_level_3: "",
        restore: "",
    },
    Row {
        register: "short stays",
        enter: "NotifyStay; place: 01/001/00004; arrived: 2026-11-21; until: 2026-11-25",
        restrict: "WithdrawStay; stay: 1",
        entered: "",
        merge: "",
        parting: "",
        while_merged: "1:EventsToAssign",
        death: "",
        revival: "",
        void: "",
        reinstatement: "",
        undo: "Touched",
        undo_at_level_3: "",
        restore: "",
    },
    Row {
        register: "drafts",
        enter: "alias",
        restrict: "delete",
        entered: "",
        merge: "",
        parting: "",
        while_merged: "1:EventsToAssign",
        death: "",
        revival: "",
        void: "",
        reinstatement: "",
        undo: "Touched",
        undo_at_level_3: "",
        restore: "valid, with an open request to void; a second officer must run `person void` with --approve or --withdraw",
    },
    Row {
        register: "scans",
        enter: "attach",
        restrict: "detach",
        entered: "",
        merge: "",
        parting: "",
        while_merged: "1:EventsToAssign",
        death: "",
        revival: "",
        void: "",
        reinstatement: "",
        undo: "Touched",
        undo_at_level_3: "Touched",
        restore: "withdrawn",
    },
    Row {
        register: "officer links",
        enter: "NameOfficer; acts-as: lan@ward",
        restrict: "NameOfficer\nNameOfficer; pin: #2; acts-as: lan@ward",
        entered: "",
        merge: "[Officer]",
        parting: "[Officer]",
        while_merged: "1:EventsToAssign",
        death: "",
        revival: "",
        void: "Officer",
        reinstatement: "Officer",
        undo: "Touched",
        undo_at_level_3: "Touched",
        restore: "officer moved to another record, named as officer lan@ward",
    },
    Row {
        register: "parent bars",
        enter: "RegisterPerson; born: 1960-01-02; lives-at: 40/412/16663\n\
                RecogniseParent; with: #3; on: 2000-01-01\nBarParent; with: #3",
        restrict: "LiftParentBar; with: #3",
        entered: "",
        merge: "",
        parting: "",
        while_merged: "1:EventsToAssign",
        death: "",
        revival: "",
        void: "",
        reinstatement: "",
        undo: "Touched",
        undo_at_level_3: "NotEnabled",
        restore: "",
    },
    Row {
        register: "applications",
        enter: "FileApplication; by: #1; for: DeclareAbsence; place: 01/001/00004; \
                from: 2026-11-22; until: 2026-12-22; scans: 1",
        restrict: "AnswerApplication; by: #1; step: WITHDRAW",
        entered: "",
        merge: "",
        parting: "",
        while_merged: "1:EventsToAssign",
        death: "",
        revival: "",
        void: "",
        reinstatement: "",
        undo: "Touched",
        undo_at_level_3: "NotEnabled",
        restore: "closed",
    },
];

fn result(level: FeatureLevel, steps: &[&str]) -> String {
    let mut office = Office::at(level);
    match office.run(&steps.join("\n")) {
        Ok(()) => office.work(),
        Err(Rejection::VoidRefused { rule }) => format!("{rule:?}"),
        Err(Rejection::DirectoryRefused { rule }) => format!("{rule:?}"),
        Err(Rejection::NotMergeable { obstacles }) => format!("{obstacles:?}"),
        Err(other) => panic!("{steps:?}: {other}"),
    }
}

/// Restores to the state after `kept`, and returns it with the effects that were carried forward.
fn restore(kept: &str, discarded: &str) -> (Office, String) {
    let [mut own, mut later] = [FeatureLevel::LATEST; 2].map(Office::at);
    own.run(kept)
        .and(later.run(kept))
        .and(later.run(discarded))
        .unwrap();
    let (since, mut effects) = (own.now(), Vec::new());
    let find =
        |own: &Office| restrictions(&own.registry.view, &later.registry.view, since).unwrap();
    // Two discarded histories with the same restriction apply it once.
    for restriction in [find(&own), find(&own)].into_iter().flatten() {
        for carried in restriction(&own.registry.view).unwrap() {
            own.send(carried.command, carried.author).unwrap();
            effects.push(carried.line.split_once(": ").unwrap().1.to_owned());
        }
    }
    assert!(find(&own).is_empty());
    (own, effects.join(", "))
}

#[test]
fn every_register_answers_every_operation() {
    let registers = verify_registers(&MemoryView::new(), || true).unwrap();
    assert_eq!(
        Vec::from_iter(registers.iter().map(|it| it.0)),
        Vec::from_iter(ROWS.iter().map(|it| it.register))
    );
    let [[merge, part], [keep, release]] = ["pin: #2; with: #1", "with: #2"].map(|pair| {
        [
            format!("ReportDuplicate; {pair}\nMergeRecords; {pair}; as: centre named two"),
            format!("PartRecords; {pair}"),
        ]
    });
    let (latest, mut wrong) = (
        |steps: &[&str]| result(FeatureLevel::LATEST, steps),
        Vec::new(),
    );
    for row @ &Row {
        register, enter, ..
    } in ROWS
    {
        for (operation, expected, found) in [
            ("entered", row.entered, latest(&[enter])),
            ("merge", row.merge, latest(&[enter, &merge])),
            ("parting", row.parting, latest(&[enter, &merge, &part])),
            (
                "while merged",
                row.while_merged,
                latest(&[&keep, enter, &release]),
            ),
            ("death", row.death, latest(&[enter, DEATH])),
            ("revival", row.revival, latest(&[enter, DEATH, "revive"])),
            ("void", row.void, latest(&[enter, VOID])),
            (
                "reinstatement",
                row.reinstatement,
                latest(&[enter, VOID, "ask to reinstate", "reinstate"]),
            ),
            ("undo", row.undo, latest(&[enter, UNDO])),
            (
                "undo at level 3",
                row.undo_at_level_3,
                result(FeatureLevel::RELEASE_0_3, &[enter, UNDO]),
            ),
            ("restore", row.restore, restore(enter, row.restrict).1),
        ] {
            wrong.extend((found != expected).then(|| format!("{register}, {operation}: {found}")));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn the_audit_trail_keeps_the_documents_of_a_request_and_its_reply() {
    for (level, expected) in [(FeatureLevel::RELEASE_0_4, 0), (FeatureLevel::LATEST, 2)] {
        let mut office = Office::at(level);
        office.run("complain\nreply").unwrap();
        office.run("reply").unwrap_err();
        let trail = office.registry.view.audit().iter();
        assert_eq!(trail.filter(|it| it.document.is_some()).count(), expected);
    }
}

#[test]
fn verify_finds_a_missing_or_stray_index_entry() {
    use banyan_domain::sharing::directory::DirectoryKey::{
        Alias, Attachments, OpenCorrection, OpenMove,
    };
    use banyan_domain::{PersonId, View as _};
    for (enter, key) in [
        ("complain", OpenCorrection as fn(_) -> _),
        (MOVE, OpenMove),
        ("alias", Alias),
        ("attach", Attachments),
    ] {
        let mut office = Office::at(FeatureLevel::LATEST);
        office.run(enter).unwrap();
        let value = office
            .registry
            .view
            .directory_value(&key(PersonId(1)))
            .unwrap();
        for (id, value) in [(1, None), (2, value)] {
            let mut view = office.registry.view.clone();
            view.absorb([Mutation::SetDirectory(key(PersonId(id)), value)]);
            let found = verify_registers(&view, || true).unwrap();
            assert_eq!(found.iter().filter(|it| !it.1).count(), 1, "{enter}");
        }
    }
}

#[test]
fn a_restore_keeps_an_officers_bar_and_repeats_no_declined_deletion() {
    let (mut office, _) = restore("", "NameOfficer; acts-as: lan@ward");
    let own_affair = office.run("CorrectPerson; as: registrar 40 named lan@ward");
    assert!(matches!(own_affair, Err(Rejection::NotAllowed { .. })));
    assert_eq!(restore("alias", "delete\nWithdrawVoid").1, "");
    // Officers are named after their steps: `officer-4` deletes.
    let (mut office, report) = restore("alias", "attach\ndelete\nVoidRecord");
    assert_eq!(office.work(), "1:VoidRequested");
    assert!(report.starts_with("no longer void"), "{report}");
    let alone = office.run("VoidRecord; as: centre named officer-4");
    assert!(matches!(alone, Err(Rejection::NotAllowed { .. })));
    office.run("VoidRecord").unwrap();
}

#[test]
fn a_restore_holds_a_card_that_a_discarded_death_or_voiding_revoked() {
    for discarded in [DEATH, VOID] {
        let (_, report) = restore("import card", discarded);
        assert!(report.starts_with("held, because"), "{report}");
    }
}

#[test]
fn an_undo_leaves_other_requests_to_void_alone() {
    for request in [
        "RequestVoid",
        "alias\ndelete",
        "RequestVoid; import: 7\nWithdrawVoid\nRequestVoid",
    ] {
        for step in ["RequestVoid", "VoidRecord", "WithdrawVoid"] {
            let steps = [request, &format!("{step}; import: 7")];
            assert_eq!(result(FeatureLevel::LATEST, &steps), "Touched", "{steps:?}");
        }
    }
}

#[test]
fn a_new_pin_and_a_fingerprint_duplicate_are_tasks_until_the_ward_acts() {
    let replaced = "CorrectPerson; born: 1979\nReestablishPin";
    let matched = "ApplyForCard; pin: #2\nWithdrawCard; pin: #2\nApplyForCard\nCaptureCard\nmatch";
    let (other, report) = ("CorrectPerson; ethnicity: 02", "ReportDuplicate; with: #2");
    for (steps, expected) in [
        (&[replaced, other][..], "1:PinReplaced"),
        (&[replaced, "CorrectPerson"], ""),
        (&[replaced, "ApplyForCard"], "1:Received"),
        (&[replaced, DEATH], ""),
        (&[matched], "1:Captured 1:Reviews"),
        (&[matched, "confirm", other], "1:FingerprintDuplicate"),
        (&[matched, "confirm", "CorrectPerson"], ""),
        (
            &[matched, "confirm", report],
            "1:MayBeDuplicate 2:MayBeDuplicate",
        ),
    ] {
        // An earlier review closes no later task. Level 4 accepts one without any task.
        let mut office = Office::at(FeatureLevel::LATEST);
        office.registry.view.set_level(FeatureLevel::RELEASE_0_4);
        office.run("CorrectPerson").unwrap();
        office.registry.view.set_level(FeatureLevel::LATEST);
        office.run(&steps.join("\n")).unwrap();
        assert_eq!(office.work(), expected, "{steps:?}");
    }
}

#[test]
fn a_review_is_accepted_only_while_it_closes_a_task() {
    let mut office = Office::at(FeatureLevel::LATEST);
    let steps = "CorrectPerson; born: 1979\nReestablishPin\nCorrectPerson";
    office.run(steps).unwrap();
    assert_eq!(office.run("CorrectPerson"), Err(Rejection::NothingToChange));
}

#[test]
fn an_unanswered_move_goes_to_the_province_after_seven_days() {
    let mut office = Office::at(FeatureLevel::LATEST);
    office.run(MOVE).unwrap();
    let (_, task) = open_work(&office.registry.view, &office.record(1))
        .unwrap()
        .pop_first()
        .unwrap();
    for (area, days, is_shown) in [("40", 7, false), ("40", 8, true), ("16663", 8, false)] {
        let (area, day) = (AreaCode::parse(area).ok(), today().days_later(days));
        assert_eq!(
            is_task_for(TaskKind::MoveUnanswered, task.day, area, day),
            is_shown
        );
    }
    office
        .run("ConfirmMove; number: 1; as: registrar 40")
        .unwrap();
    assert_eq!(office.work(), "");
}
