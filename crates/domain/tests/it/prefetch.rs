//! What is foreseen of a command is what it looks up.

use banyan_domain::{
    AllotPin, AreaCode, BirthDate, Cmnd, Command, Envelope, FeatureLevel, LookUp, MemoryView,
    Numbering, PersonId, Pin, PinBucket, ProvinceCode, Role, Sex, View as _, apply, prefetch_keys,
};

use crate::fixtures::{actor, birth_of, context, envelope, person, province, registration, today};
use crate::watched::Watched;

/// Both in the order of the look-ups, each named once.
fn foreseen_and_made(view: &MemoryView, envelope: &Envelope) -> [Vec<LookUp>; 2] {
    let mut foreseen = Vec::new();
    let record = view.version(PersonId(1)).unwrap();
    prefetch_keys(envelope, record.as_ref(), |look_up| foreseen.push(look_up));
    let watched = Watched::over(view);
    let outcome = apply(&watched, &context(1, 0), envelope).unwrap().outcome;
    assert!(outcome.result.is_ok(), "{:?}", outcome.result);
    [foreseen, watched.look_ups()].map(|mut look_ups| {
        look_ups.sort();
        look_ups.dedup();
        look_ups
    })
}

#[test]
fn a_first_registration_looks_up_what_was_foreseen_and_nothing_else() {
    let place = province("40");
    let mut data = person("Trần Thị Lan", "1990", Sex::Female, &place);
    let without_number = registration(1, 7, data.clone());

    data.cmnd = Some(Cmnd::parse("187654321").unwrap());
    let mut with_number = registration(2, 7, data);
    let Command::RegisterPerson(register) = &mut with_number.command else {
        unreachable!("it is a registration");
    };
    let born = BirthDate::parse("1990").unwrap();
    let bucket =
        PinBucket::for_person(ProvinceCode::new("40").unwrap(), born, Sex::Female).unwrap();
    register.number = Numbering::Issued(Pin::in_bucket(bucket, 123_456));

    let born_today = person("Trần Thị Mai", "2026", Sex::Female, &place);
    let birth = birth_of(born_today, today());
    let mut birth = envelope(3, 7, Command::RegisterBirth(Box::new(birth)));
    let area = AreaCode::parse("40").unwrap();
    birth.actor = actor("registrar@nghe-an", Role::Registrar { area });

    for envelope in [without_number, with_number, birth] {
        let [foreseen, made] =
            foreseen_and_made(&MemoryView::at_level(FeatureLevel::LATEST), &envelope);
        assert_eq!(foreseen, made, "{:?}", envelope.command.name());
    }
}

#[test]
fn an_allotment_looks_up_what_was_foreseen_from_its_record() {
    let data = person("Trần Thị Lan", "1990", Sex::Female, &province("40"));
    let mut waits = registration(1, 7, data);
    let Command::RegisterPerson(register) = &mut waits.command else {
        unreachable!("it is a registration");
    };
    register.number = Numbering::Later;
    let mut view = MemoryView::new();
    view.absorb(apply(&view, &context(1, 0), &waits).unwrap().mutations);
    let person = PersonId(1);
    let allot = envelope(2, 7, Command::AllotPin(AllotPin { person, pin: None }));
    let [foreseen, made] = foreseen_and_made(&view, &allot);
    assert_eq!(foreseen, made);
}
