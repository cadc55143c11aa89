//! PIN reservations, and the rules of drafts.

use banyan_domain::sharing::directory::EntryId;
use banyan_domain::sharing::drafts::{Draft, DraftKind, ReservePin};
use banyan_domain::{
    Command, Envelope, FeatureLevel, MemoryView, OverlayView, PersonData, Sex, VersionNumber,
    View as _, apply,
};

use crate::fixtures::{commit, context, envelope, made, person, province, registrar, registration};

fn upgraded() -> MemoryView {
    MemoryView::at_level(FeatureLevel::LATEST)
}

fn lan() -> PersonData {
    person("Trần Thị Lan", "1990", Sex::Female, &province("40"))
}

#[test]
fn a_reserved_pin_is_not_assigned_even_in_the_same_batch() {
    let (view, birth) = (upgraded(), registration(2, 7, lan()));
    let pin = made(&apply(&view, &context(1, 0), &birth).unwrap().outcome)
        .pin
        .unwrap();
    let reserve = ReservePin {
        id: EntryId::new("a").unwrap(),
        birth_date: lan().birth_date,
        sex: Sex::Female,
        place: province("40"),
    };
    // The same salt draws the same number.
    let reserve = envelope(1, 7, Command::ReservePin(Box::new(reserve)));
    assert!(
        apply(
            &MemoryView::at_level(FeatureLevel::FIRST),
            &context(1, 0),
            &reserve
        )
        .unwrap()
        .outcome
        .result
        .is_err()
    );
    let mut batch = OverlayView::new(&view);
    batch.absorb(apply(&batch, &context(1, 0), &reserve).unwrap().mutations);
    assert!(batch.is_reserved(&pin).unwrap());
    assert_ne!(
        made(&apply(&batch, &context(1, 1), &birth).unwrap().outcome).pin,
        Some(pin)
    );
}

#[test]
fn a_draft_stays_in_its_area_and_with_its_person() {
    let mut view = upgraded();
    let [one, two] = [1, 2].map(|number| {
        let form = registration(number, number, lan());
        made(&commit(&mut view, &context(number, 0), &form)).pin
    });
    let (denied, refused) = (Some("NOT_ALLOWED_AT_DECISION"), Some("DRAFT_REFUSED"));
    let steps = [
        ("40", DraftKind::Person, "a", 0, None, None),
        ("42", DraftKind::Person, "a", 1, None, denied),
        ("42", DraftKind::Person, "b", 0, one, denied),
        (
            "40",
            DraftKind::Person,
            "a",
            0,
            one,
            Some("VERSION_CONFLICT"),
        ),
        ("40", DraftKind::Person, "a", 1, one, None),
        ("40", DraftKind::Person, "a", 2, two, refused),
        ("40", DraftKind::Person, "a", 2, None, refused),
        ("40", DraftKind::Person, "b", 0, one, refused),
        ("40", DraftKind::Person, "R1", 0, two, refused),
        ("40", DraftKind::Person, "R2", 0, two, None),
        ("40", DraftKind::Enrollment, "b", 0, one, None),
        ("40", DraftKind::Pin, "c", 0, None, refused),
    ];
    for (number, (area, kind, id, version, pin, expected)) in (3..).zip(steps) {
        let draft = Draft {
            kind,
            id: EntryId::new(id).unwrap(),
            version: VersionNumber(version),
            pin,
            hidden: false,
            content: String::new(),
        };
        let save = Envelope {
            actor: registrar(area),
            ..envelope(number, 0, Command::SaveDraft(Box::new(draft)))
        };
        let outcome = commit(&mut view, &context(number, 0), &save);
        assert_eq!(
            outcome.result.err().map(|it| it.name()),
            expected,
            "step {number}"
        );
    }
}
