//! Commands that link persons who are on record.

use banyan_domain::{
    CalendarDate, Command, DocumentKind, EndLink, Envelope, LegalBasis, LinkEnding, LinkPersons,
    RelatedPerson, RelationshipKind, View as _,
};
use rand::RngExt as _;

use super::Workload;

impl Workload {
    /// Somebody on record, who is linked if the sex is right.
    pub(super) fn parent(&mut self) -> Option<RelatedPerson> {
        let pin = self.some_pin().filter(|_| !self.imports_only)?;
        let person = self.model.person_by_pin(&pin).unwrap().unwrap();
        let known = self.model.version(person).unwrap().unwrap();
        Some(RelatedPerson {
            name: known.data.name.clone(),
            pin: Some(pin),
            cmnd: None,
            nationality: None,
        })
    }

    /// Two are linked, or parted if they are linked so.
    pub(super) fn link(&mut self) -> Envelope {
        let (Some(pin), Some(other)) = (self.some_pin(), self.some_pin()) else {
            return self.registration();
        };
        let bond = RelationshipKind::ALL[self.rng.random_range(0..RelationshipKind::ALL.len())];
        let person = self.model.person_by_pin(&pin).unwrap().unwrap();
        let links = self.model.version(person).unwrap().unwrap().links;
        let held = links
            .iter()
            .find(|link| link.tie == bond.tie() && link.holds());
        let ways = LinkEnding::ALL.iter().copied();
        let how = ways.rev().find(|how| bond.ends_by(*how)).unwrap();
        let date = CalendarDate::new(2025, 12, 2).unwrap();
        let command = match held {
            Some(link) => Command::EndLink(Box::new(EndLink {
                bond,
                pin,
                other: link.pin.unwrap(),
                how,
                date,
            })),
            None => Command::LinkPersons(Box::new(LinkPersons {
                bond,
                pin,
                other,
                date,
                place: self.place(),
                parents_consent: true,
                child_consents: true,
            })),
        };
        let paper = DocumentKind::CourtDecision;
        self.seal(LegalBasis::CourtDecision, paper, command)
    }
}
