//! Commands about where persons on record live.

use banyan_domain::{
    AbsenceCase, AmendStay, CalendarDate, Command, DocumentKind, EndResidence, EndStay, Envelope,
    JoinHousehold, LegalBasis, NewMember, NotifyStay, RegisterHousehold, RegisterStay, Relation,
    RelationToHead, ResidenceEnding, StayId, Text, Timestamp,
};
use rand::Rng as _;

use super::Workload;

impl Workload {
    /// Somebody is registered, alone or with others, for good or for a time, or is no more.
    pub(super) fn residence_of_somebody(&mut self) -> Envelope {
        let (Some(pin), Some(other)) = (self.some_pin(), self.some_pin()) else {
            return self.registration();
        };
        let date = CalendarDate::new(2025, 12, 2).unwrap();
        let to_head = RelationToHead::new(Relation::Child, None).unwrap();
        let command = match self.rng.random_range(0..10) {
            8 => Command::NotifyStay(Box::new(NotifyStay {
                pin,
                place: self.residence(),
                arrived: Timestamp(self.time - self.rng.random_range(0..100_000_000)),
                until: CalendarDate::in_viet_nam(Timestamp(self.time + 800_000_000)),
                told: None,
                reason: Text::new("thăm người thân").unwrap(),
            })),
            9 => Command::AmendStay(Box::new(AmendStay {
                pin,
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
