//! A notice enters all of its guests or none, and a passport makes no record.

use banyan_domain::{
    Accepted, AmendStay, Command, CountryCode, Envelope, FeatureLevel, MadeStay, NotifyStay,
    Outcome, Passport, Pin, Rejection, Sex, ShortStay, StayGuest, StayId, Text,
};

use crate::fixtures::{NOON, made, person, province, registration, today};
use crate::outbox::request;
use crate::story::Registry;

fn send(registry: &mut Registry, envelope: &Envelope) -> Outcome {
    registry.advance();
    registry.decide(NOON, envelope).outcome
}

fn with_resident() -> (Registry, StayGuest) {
    let mut registry = Registry::at(FeatureLevel::LATEST);
    let data = person("Trần Thị Lan", "1990", Sex::Female, &province("40"));
    let registered = send(&mut registry, &registration(99, 7, data));
    (registry, StayGuest::Pin(made(&registered).pin.unwrap()))
}

fn visitor() -> StayGuest {
    StayGuest::Passport(Passport {
        number: Passport::parse_number("19ab 12345").unwrap(),
        country: CountryCode::new("FR").unwrap(),
        name: Text::new("Camille Roux").unwrap(),
        birth_date: None,
    })
}

fn notice(number: u64, guests: Vec<StayGuest>) -> Envelope {
    let notice = NotifyStay {
        guests,
        host: None,
        place: province("01"),
        arrived: NOON,
        until: today().days_later(2),
        told: None,
        reason: Text::new("tourism").unwrap(),
    };
    request(number, "01", Command::NotifyStay(notice.into()))
}

fn stayed(outcome: &Outcome) -> MadeStay {
    match outcome.result {
        Ok(Accepted::Stay(made)) => made,
        _ => panic!("{outcome:?}"),
    }
}

#[test]
fn all_guests_get_a_stay_or_none_does() {
    let (mut registry, resident) = with_resident();
    let unknown = StayGuest::Pin(Pin::parse("001090000001").unwrap());
    let refused = notice(1, vec![visitor(), resident.clone(), unknown]);
    let field = "guests[2].pin".to_owned();
    let outcome = send(&mut registry, &refused);
    assert_eq!(outcome.result, Err(Rejection::MemberNotFound { field }));
    assert_eq!(registry.view.short_stays().count(), 0);

    let both = notice(2, vec![visitor(), resident.clone()]);
    assert_eq!(both.feature_level(), FeatureLevel::RELEASE_0_5);
    let first = stayed(&send(&mut registry, &both));
    assert_eq!(Vec::from_iter(first.stays()), [StayId(1), StayId(2)]);
    assert_eq!(stayed(&send(&mut registry, &both)), first);
    assert_eq!(registry.view.short_stays().count(), 2);
    assert_eq!(registry.view.versions().count(), 1);

    let one = notice(3, vec![resident]);
    assert!(one.feature_level() < FeatureLevel::RELEASE_0_5);
    assert_eq!(stayed(&send(&mut registry, &one)).stay, StayId(3));
}

#[test]
fn only_the_office_of_the_place_withdraws_the_stay_of_a_visitor() {
    let (mut registry, resident) = with_resident();
    send(&mut registry, &notice(1, vec![visitor(), resident]));
    let withdraw = |number, area, stay| {
        let change = AmendStay {
            pin: None,
            stay: StayId(stay),
            until: None,
            reason: Text::new("did not arrive").unwrap(),
        };
        request(number, area, Command::AmendStay(change.into()))
    };
    // Another office, a registered guest's stay and an unused number all get the same answer.
    for refused in [
        withdraw(2, "40", 1),
        withdraw(3, "01", 2),
        withdraw(4, "01", 9),
    ] {
        assert_eq!(
            send(&mut registry, &refused).result,
            Err(Rejection::NotResident)
        );
    }
    let withdrawal = withdraw(5, "01", 1);
    let made = stayed(&send(&mut registry, &withdrawal));
    assert_eq!((made.person, made.version.get()), (ShortStay::NO_RECORD, 2));
    assert_eq!(stayed(&send(&mut registry, &withdrawal)), made);
}
