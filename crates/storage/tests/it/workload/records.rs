//! Commands about records as such: those without a number, and two of one person.

use banyan_domain::{
    AllotPin, AnnulDeath, Command, Death, DeathDate, DeathKind, DocumentKind, Duplicate,
    DuplicateStep, Envelope, LegalBasis, NameOfficer, Numbering, PersonData, PersonId,
    PersonVersion, Principal, RecordDeath, RegisterPerson, RelationshipRole, Text, VersionNumber,
    View as _,
};
use rand::RngExt as _;

use super::Workload;

impl Workload {
    /// Somebody dies, or did not.
    pub(super) fn death(&mut self) -> Envelope {
        let Some(pin) = self.some_pin() else {
            return self.registration();
        };
        let person = self.model.person_by_pin(&pin).unwrap().unwrap();
        let current = self.model.version(person).unwrap().unwrap();
        if current.death.is_some() {
            let command = AnnulDeath {
                whose: pin.into(),
                expected_version: current.version,
                reason: Text::new("người khác chết").unwrap(),
            };
            return self.seal(
                LegalBasis::CivilStatus,
                DocumentKind::AuthorityDecision,
                Command::AnnulDeath(Box::new(command)),
            );
        }
        let death = Death {
            kind: DeathKind::Deceased,
            date: DeathDate::parse("2025-12-01").unwrap(),
            place: self.place(),
        };
        let command = Command::RecordDeath(Box::new(RecordDeath {
            whose: pin.into(),
            death,
        }));
        self.seal(
            LegalBasis::CivilStatus,
            DocumentKind::DeathCertificate,
            command,
        )
    }

    /// A number for somebody, who may have one.
    pub(super) fn allotment(&mut self) -> Envelope {
        let persons = self.model.counters().unwrap().next_person;
        let person = PersonId(self.rng.random_range(1..=persons));
        let command = Command::AllotPin(AllotPin { person, pin: None });
        let paper = DocumentKind::AuthorityDecision;
        self.seal(LegalBasis::Collection, paper, command)
    }

    /// Somebody acts under a name, or no more.
    pub(super) fn officer(&mut self) -> Envelope {
        let Some(pin) = self.some_pin() else {
            return self.registration();
        };
        let person = self.model.person_by_pin(&pin).unwrap().unwrap();
        let name = format!("registrar-{}", self.rng.random_range(0..5));
        let named = self.rng.random_bool(0.7);
        let command = Command::NameOfficer(Box::new(NameOfficer {
            pin,
            expected_version: self.model.version(person).unwrap().unwrap().version,
            principal: named.then(|| Principal::new(&name).unwrap()),
            reason: Text::new("appointed").unwrap(),
        }));
        let paper = DocumentKind::AuthorityDecision;
        self.seal(LegalBasis::LocalGovernment, paper, command)
    }

    /// Somebody is registered a second time; both records are reported, merged and parted.
    pub(super) fn duplicate(&mut self) -> Envelope {
        let known = |person: PersonId| self.model.version(person).unwrap().unwrap();
        let persons = self.model.counters().unwrap().next_person;
        let first = persons.saturating_sub(60).max(1);
        let newest: Vec<PersonVersion> = (first..persons).map(|one| known(PersonId(one))).collect();
        let tied = |tie| {
            let mut links = newest.iter().flat_map(|one| {
                let links = one.links.iter().filter(|link| link.holds());
                links.map(move |link| (one, link))
            });
            let (one, link) = links.find(|(one, link)| link.tie == tie && one.pin.is_some())?;
            Some((one.person, link.person))
        };
        let alike = || {
            let open = newest
                .iter()
                .filter(|one| one.pin.is_some() && !one.is_closed());
            let mut pairs = open.flat_map(|one| newest.iter().map(move |other| (one, other)));
            let found = pairs.find(|(one, other)| {
                let (this, that) = (&one.data, &other.data);
                one.person != other.person && !other.is_closed() && this.name == that.name
            });
            found.map(|(one, other)| (one.person, other.person))
        };
        let (step, pair) = match (
            tied(RelationshipRole::MayBeSame),
            tied(RelationshipRole::ClosedRecord),
        ) {
            (Some(pair), _) => (DuplicateStep::Merge, pair),
            (None, Some(pair)) => (DuplicateStep::Part, pair),
            (None, None) => match alike() {
                Some(pair) => (DuplicateStep::Report, pair),
                None => return self.second_form(&newest),
            },
        };
        let pair = (known(pair.0), known(pair.1));
        let dismissed = step == DuplicateStep::Merge && self.rng.random_bool(0.2);
        let command = Command::Duplicate(Box::new(Duplicate {
            take: Vec::new(),
            keep: Vec::new(),
            step: if dismissed {
                DuplicateStep::Dismiss
            } else {
                step
            },
            pin: pair.0.pin.unwrap(),
            other: pair.1.whose(),
            expected: (step == DuplicateStep::Merge).then_some([pair.0.version, pair.1.version]),
            reason: Text::new("collected twice").unwrap(),
        }));
        self.seal(
            LegalBasis::Correction,
            DocumentKind::AuthorityDecision,
            command,
        )
    }

    fn second_form(&mut self, newest: &[PersonVersion]) -> Envelope {
        let first = newest.iter().find(|one| {
            one.pin.is_some()
                && !one.is_closed()
                && !one.is_test()
                && one.version > VersionNumber(1)
        });
        let Some(first) = first else {
            return self.registration();
        };
        let mut data = PersonData::clone(&first.data);
        data.cmnd = None;
        let command = Command::RegisterPerson(Box::new(RegisterPerson {
            data: data.into(),
            number: [Numbering::Now, Numbering::Later][usize::from(self.rng.random_bool(0.5))],
            death: first.death.clone(),
            assumed: Vec::new(),
        }));
        self.seal(
            LegalBasis::Collection,
            DocumentKind::CollectionForm,
            command,
        )
    }
}
