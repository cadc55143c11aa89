//! Commands about where persons on record live.

use banyan_domain::engine::Feature;
use banyan_domain::{
    AbsenceCase, AmendStay, CalendarDate, Command, CountryCode, DocumentKind, EndResidence,
    EndStay, Envelope, JoinHousehold, LegalBasis, NewMember, NotifyStay, Passport, Pin,
    RegisterHousehold, RegisterStay, Relation, RelationToHead, ResidenceEnding, StayGuest, StayId,
    Text, Timestamp,
};
use rand::RngExt as _;

use super::Workload;

/// One guest, or a list of both and a guest who has only a passport.
fn guests(pin: Pin, other: Pin, is_list: bool) -> Vec<StayGuest> {
    let visitor = StayGuest::Passport(Passport {
        number: Passport::parse_number("19AB12345").unwrap(),
        country: CountryCode::new("FR").unwrap(),
        name: Text::new("Camille Roux").unwrap(),
        birth_date: None,
    });
    let mut guests = vec![StayGuest::Pin(pin), visitor, StayGuest::Pin(other)];
    guests.truncate(if is_list { 3 } else { 1 });
    guests
}

impl Workload {
    /// Somebody is registered, alone or with others, for good or for a time, or is no more.
    pub(super) fn residence_of_somebody(&mut self) -> Envelope {
        let (Some(pin), Some(other)) = (self.some_pin(), self.some_pin()) else {
            return self.registration();
        };
        let date = CalendarDate::new(2025, 12, 2).unwrap();
        let to_head = RelationToHead::new(Relation::Child, None).unwrap();
        let features = banyan_domain::View::features(&self.model).unwrap();
        let is_list = Feature::GuestLists.is_on(features) && pin.as_str() < other.as_str();
        let command = match self.rng.random_range(0..10) {
            8 => Command::NotifyStay(Box::new(NotifyStay {
                guests: guests(pin, other, is_list),
                host: is_list.then(|| banyan_domain::Host {
                    name: Text::new("Nhà nghỉ Lam Giang").unwrap(),
                    pin: Some(other),
                }),
                place: self.residence(),
                arrived: Timestamp(self.time - self.rng.random_range(0..100_000_000)),
                until: CalendarDate::in_viet_nam(Timestamp(self.time + 800_000_000)),
                told: None,
                reason: Text::new("thăm người thân").unwrap(),
            })),
            9 => Command::AmendStay(Box::new(AmendStay {
                pin: (!is_list).then_some(pin),
                stay: StayId(self.rng.random_range(1..4)),
                until: self
                    .rng
                    .random_bool(0.5)
                    .then(|| CalendarDate::in_viet_nam(Timestamp(self.time + 900_000_000))),
                reason: Text::new("người khác").unwrap(),
            })),
            0..3 => Command::RegisterHousehold(Box::new(RegisterHousehold {
                pin,
                place: Some(self.residence()),
                number: None,
                members: vec![NewMember {
                    pin: other,
                    to_head,
                }],
                date,
                consented: true,
            })),
            3 => Command::RegisterHousehold(Box::new(RegisterHousehold {
                pin,
                place: None,
                number: None,
                members: Vec::new(),
                date,
                consented: true,
            })),
            4 | 5 => Command::JoinHousehold(Box::new(JoinHousehold {
                pin,
                with: other,
                to_head,
                date,
                consented: true,
            })),
            6 => Command::EndResidence(Box::new(EndResidence {
                pin,
                how: ResidenceEnding::DwellingGone,
                date,
            })),
            _ if self.rng.random_bool(0.3) => {
                Command::EndStay(Box::new(EndStay::new(pin, self.rng.random_bool(0.5))))
            }
            _ => Command::RegisterStay(Box::new(RegisterStay {
                pin,
                absence: self.rng.random_bool(0.5).then_some(AbsenceCase::Other),
                place: self.place(),
                from: date,
                until: date.months_later(self.rng.random_range(12..24)),
                host: None,
            })),
        };
        let paper = DocumentKind::ResidenceForm;
        self.seal(LegalBasis::Residence, paper, command)
    }
}
