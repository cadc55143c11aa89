//! Random commands that meet each other.

use banyan_domain::{
    AbsenceCase, AllotPin, AmendStay, AnnulDeath, BirthDate, CalendarDate, Cmnd, Command,
    CorrectPerson, CountryCode, Death, DeathKind, DocumentKind, DocumentNumber, Duplicate,
    DuplicateStep, EmailAddress, EndLink, EndResidence, EndStay, Envelope, Fingerprint,
    JoinHousehold, LegalBasis, LinkEnding, LinkPersons, MaritalStatus, MemoryView, NewMember,
    NotifyStay, Numbering, PersonData, PersonId, PersonRef, PersonVersion, Pin, Place,
    ProvinceCode, RecordDeath, ReestablishPin, RegisterHousehold, RegisterPerson, RegisterStay,
    Relation, RelationToHead, RelationshipKind, RelationshipRole, ResidenceEnding, Role, Sex,
    StayId, Text, VersionNumber, View as _, WardCode,
};
use proptest::prelude::*;

use crate::fixtures::{NOON, actor, birth_of, day, envelope, person, province, registrar, today};

/// A command before the numbers that it needs are known. Few values each, so that commands meet.
#[derive(Debug, Clone)]
pub(crate) struct Plan {
    kind: u8,
    who: u8,
    key: u64,
    fingerprint: u8,
    salt: u64,
    form: u8,
    name: u8,
    born: u8,
    female: bool,
    place: u8,
    cmnd: u8,
    pin: u8,
    target: u64,
    stale: bool,
    death: u8,
    basis: u8,
    pub(crate) hours: i64,
}

pub(crate) fn plan() -> impl Strategy<Value = Plan> {
    let request = (0..19_u8, 0..6_u8, 0..60_u64, 0..8_u8, 0..3_u64, 0..40_u8);
    let data = (0..4_u8, 0..5_u8, any::<bool>(), 0..7_u8, 0..12_u8);
    let more = (
        0..12_u8,
        0..20_u64,
        prop::bool::weighted(0.2),
        0..5_u8,
        0..16_u8,
        -48..48_i64,
    );
    (request, data, more).prop_map(|(request, data, more)| {
        let (kind, who, key, fingerprint, salt, form) = request;
        let (name, born, female, place, cmnd) = data;
        let (pin, target, stale, death, basis, hours) = more;
        Plan {
            kind,
            who,
            key,
            fingerprint,
            salt,
            form,
            name,
            born,
            female,
            place,
            cmnd,
            pin,
            target,
            stale,
            death,
            basis,
            hours,
        }
    })
}

fn a_place(choice: u8) -> Place {
    match choice {
        0..=2 => province("40"),
        3 => province("42"),
        4 => Place {
            ward: Some(WardCode::new("16669").unwrap()),
            ..Place::default()
        },
        5 => Place {
            province: Some(ProvinceCode::new("03").unwrap()),
            ..Place::default()
        },
        _ => Place {
            country: Some(CountryCode::new("FR").unwrap()),
            ..Place::default()
        },
    }
}

fn a_death(choice: u8) -> Death {
    let date = ["2026-11-21", "1975", "2026-11-23", "2020", "1950-02-01"][usize::from(choice)];
    let kind = if choice == 3 {
        DeathKind::Missing
    } else {
        DeathKind::Deceased
    };
    Death {
        kind,
        date: BirthDate::parse(date).unwrap(),
        place: a_place(choice),
    }
}

impl Plan {
    /// The envelope, with numbers of persons that are on record.
    pub(crate) fn envelope(&self, view: &MemoryView) -> Envelope {
        let born =
            ["1899", "1950", "1975-04-30", "2026-11-20", "2026-11-23"][usize::from(self.born)];
        let name = ["Nguyễn Văn An", "Trần Thị Lan", "Siu", "Lê Minh"][usize::from(self.name)];
        let sex = if self.female { Sex::Female } else { Sex::Male };
        let mut data = person(name, born, sex, &a_place(self.place));
        data.cmnd =
            (self.cmnd < 6).then(|| Cmnd::parse(&format!("18200000{}", self.cmnd)).unwrap());
        let persons = view.counters().unwrap().persons;
        let known = (persons > 0).then(|| {
            view.version(PersonId(1 + self.target % persons))
                .unwrap()
                .unwrap()
        });
        let nobody = Pin::parse("040175999999").unwrap();
        let whose = known.as_ref().map_or(nobody.into(), PersonVersion::whose);
        let target = whose.pin().copied().unwrap_or(nobody);
        let command = match self.kind {
            0 | 1 => {
                let given = Pin::parse(&format!("0401750000{:02}", self.pin)).unwrap();
                let number = match self.pin {
                    0..=2 => Numbering::Issued(given),
                    3 => Numbering::Issued(target),
                    4 => Numbering::Later,
                    _ => Numbering::Now,
                };
                let death = (self.death < 2 && self.stale).then(|| a_death(self.death));
                let data = data.into();
                Command::RegisterPerson(Box::new(RegisterPerson {
                    data,
                    number,
                    death,
                    assumed: Vec::new(),
                }))
            }
            2 | 3 => {
                let born = data.birth_date.day().unwrap_or_else(|| day("2026-11-01"));
                Command::RegisterBirth(Box::new(birth_of(data, born)))
            }
            4 => {
                let version = known.as_ref().map_or(1, |known| known.version.get());
                let corrected = match &known {
                    // Most corrections leave alone what the number says.
                    Some(known) if !self.stale => {
                        let mut corrected = PersonData::clone(&known.data);
                        corrected.name = data.name;
                        corrected.cmnd = data.cmnd;
                        if self.salt == 1 {
                            corrected.contact.email = EmailAddress::parse("lan@example.vn").ok();
                        }
                        if self.salt == 2 {
                            corrected.marital_status = Some(MaritalStatus::NeverMarried);
                        }
                        corrected.permanent_residence = data.birth_registration_place;
                        corrected
                    }
                    _ => data,
                };
                Command::CorrectPerson(Box::new(CorrectPerson {
                    whose,
                    expected_version: VersionNumber(
                        version + u32::from(self.stale && self.pin < 6),
                    ),
                    since: (self.death == 4).then(|| CalendarDate::new(2026, 11, 1).unwrap()),
                    data: corrected.into(),
                    reason: Text::new("wrongly entered").unwrap(),
                    confirm: Vec::new(),
                    assumed: Vec::new(),
                    to_head: None,
                }))
            }
            5 => Command::RecordDeath(Box::new(RecordDeath {
                whose,
                death: a_death(self.death),
            })),
            7..=9 => self.links(view, target, persons),
            11..=15 => self.residence(view, target, persons),
            16 => Command::AllotPin(AllotPin {
                pin: None,
                person: known.map_or(PersonId(0), |known| known.person),
            }),
            17 | 18 => self.duplicate(view),
            10 => {
                let version = known.as_ref().map_or(1, |known| known.version.get());
                Command::ReestablishPin(Box::new(ReestablishPin {
                    pin: target,
                    expected_version: VersionNumber(version),
                    reason: Text::new("another year of birth").unwrap(),
                }))
            }
            _ => {
                let version = known.as_ref().map_or(1, |known| known.version.get());
                Command::AnnulDeath(Box::new(AnnulDeath {
                    whose,
                    expected_version: VersionNumber(version + u32::from(self.stale)),
                    reason: Text::new("another person died").unwrap(),
                }))
            }
        };
        let mut envelope = envelope(self.key, self.salt, command);
        if let Command::LinkPersons(link) = &envelope.command {
            envelope.head.document.issued = Some(link.date);
        }
        envelope.fingerprint = Fingerprint([u8::from(self.fingerprint == 0); 16]);
        envelope.head.document.number = DocumentNumber::new(&format!("F{}", self.form)).unwrap();
        match self.basis {
            0 => envelope.head.legal_basis = LegalBasis::Collection,
            1..=3 => {
                envelope.head.legal_basis = LegalBasis::CourtDecision;
                if self.basis == 1 {
                    envelope.head.document.kind = DocumentKind::CourtDecision;
                }
            }
            _ => {}
        }
        envelope.actor = match self.who {
            0 => actor("operator@central", Role::Operator),
            1 => registrar("40"),
            2 => actor("centre@south", Role::Centre),
            _ => envelope.actor,
        };
        envelope
    }
}

impl Plan {
    /// Persons are registered together, alone, for a time, and no more.
    fn residence(&self, view: &MemoryView, pin: Pin, persons: u64) -> Command {
        let nobody = Pin::parse("040175999999").unwrap();
        let numbered = |person: u64| {
            let person = view.version(PersonId(1 + person % persons.max(1)));
            let pin = person.unwrap().and_then(|person| person.pin);
            pin.unwrap_or(nobody)
        };
        let other = numbered(self.target + u64::from(self.pin));
        let to_head = RelationToHead::new(Relation::Child, None).unwrap();
        let date = ["2026-11-22", "2026-11-21", "2019-05-01", "2026-11-23"];
        let date = CalendarDate::parse(date[usize::from(self.name)]).unwrap();
        let place = a_place(self.place);
        match self.kind {
            11 | 12 => {
                let members = (0..u64::from(self.death)).map(|more| NewMember {
                    pin: match self.cmnd {
                        11 => nobody,
                        _ => numbered(self.target + u64::from(self.pin) + more),
                    },
                    to_head: to_head.clone(),
                });
                Command::RegisterHousehold(Box::new(RegisterHousehold {
                    pin,
                    place: (!self.stale).then_some(place),
                    number: None,
                    members: members.collect(),
                    date,
                    consented: self.salt > 0,
                }))
            }
            13 => Command::JoinHousehold(Box::new(JoinHousehold {
                pin,
                with: other,
                to_head,
                date,
                consented: self.salt > 0,
            })),
            14 if self.female => Command::EndResidence(Box::new(EndResidence {
                pin,
                how: ResidenceEnding::DwellingGone,
                date,
            })),
            14 => Command::EndStay(Box::new(EndStay::new(pin, self.stale))),
            _ if self.death == 4 => Command::NotifyStay(Box::new(NotifyStay {
                guests: vec![banyan_domain::StayGuest::Pin(pin)],
                host: None,
                place,
                arrived: NOON,
                until: date,
                told: None,
                reason: Text::new("visits kin").unwrap(),
            })),
            _ if self.death == 3 && self.stale => Command::AmendStay(Box::new(AmendStay {
                pin: Some(pin),
                stay: StayId(1 + self.target % 4),
                until: self.female.then_some(date),
                reason: Text::new("somebody else").unwrap(),
            })),
            _ => Command::RegisterStay(Box::new(RegisterStay {
                pin,
                absence: self.stale.then_some(AbsenceCase::Other),
                place,
                from: date,
                until: date.months_later(6 * u16::from(self.death)),
                host: None,
            })),
        }
    }
}

impl Plan {
    /// Two records are found to be of one person, and not to be: whoever was reported is decided on soon.
    fn duplicate(&self, view: &MemoryView) -> Command {
        let last = view.counters().unwrap().next_person;
        let all = (1..last).map(|one| view.version(PersonId(one)).unwrap().unwrap());
        let all: Vec<PersonVersion> = all.collect();
        let tied = |tie| {
            let mut pairs = all.iter().flat_map(|one| {
                let links = one.links.iter().filter(|link| link.holds());
                links.map(move |link| (one, link))
            });
            let found = pairs.find(|(one, link)| link.tie == tie && one.pin.is_some());
            found.map(|(one, link)| (one.person, link.person))
        };
        let alike = || {
            let same = |one: &PersonVersion, other: &PersonVersion| {
                let data = |one: &PersonVersion| (one.data.name.full(), one.data.birth_date);
                one.person != other.person
                    && !other.is_closed()
                    && data(one) == data(other)
                    && one.data.sex == other.data.sex
            };
            let open = all
                .iter()
                .filter(|one| one.pin.is_some() && !one.is_closed());
            let pairs = open.flat_map(|one| all.iter().map(move |other| (one, other)));
            let mut alike = pairs.filter(|(one, other)| same(one, other));
            let found = alike.nth(usize::from(self.name));
            found.map(|(one, other)| (one.person, other.person))
        };
        let (step, pair) = match (
            tied(RelationshipRole::MayBeSame),
            tied(RelationshipRole::ClosedRecord),
        ) {
            (Some(pair), _) if self.stale => (DuplicateStep::Dismiss, Some(pair)),
            (Some(pair), _) => (DuplicateStep::Merge, Some(pair)),
            (None, Some(pair)) if self.female => (DuplicateStep::Part, Some(pair)),
            _ => (DuplicateStep::Report, alike()),
        };
        let first = all.iter().find(|one| one.pin.is_some() && !one.is_test());
        if let (None, Some(first)) = (pair, first) {
            // A second form of the same person.
            let mut data = PersonData::clone(&first.data);
            data.cmnd = None;
            return Command::RegisterPerson(Box::new(RegisterPerson {
                data: data.into(),
                number: [Numbering::Now, Numbering::Later][usize::from(self.female)],
                death: None,
                assumed: Vec::new(),
            }));
        }
        let (one, other) = pair.unwrap_or((PersonId(1), PersonId(self.target)));
        let newest = |person| view.version(person).unwrap();
        let version = |person| newest(person).map_or(VersionNumber(1), |one| one.version);
        let nobody = Pin::parse("040175999999").unwrap();
        Command::Duplicate(Box::new(Duplicate {
            take: Vec::new(),
            keep: Vec::new(),
            step,
            pin: newest(one).and_then(|one| one.pin).unwrap_or(nobody),
            other: newest(other).map_or(PersonRef::Record(other), |one| one.whose()),
            expected: (step == DuplicateStep::Merge).then(|| [version(one), version(other)]),
            reason: Text::new("collected twice").unwrap(),
        }))
    }

    /// Two persons are linked or parted; few bonds each, so that they meet again.
    fn links(&self, view: &MemoryView, pin: Pin, persons: u64) -> Command {
        let other = 1 + (self.target + u64::from(self.pin)) % persons.max(1);
        let other = view.version(PersonId(other)).unwrap();
        let nobody = Pin::parse("040175999999").unwrap();
        let other = other.filter(|_| !self.stale);
        let other = other.and_then(|other| other.pin).unwrap_or(nobody);
        let bond = RelationshipKind::ALL[usize::from(self.name)];
        let date = ["2026-11-22", "1990-05-01", "2012-01-31"][usize::from(self.death % 3)];
        let date = CalendarDate::parse(date).unwrap();
        if self.kind == 9 {
            let how = LinkEnding::ALL[1..].iter().copied();
            let how = how.rev().find(|how| bond.ends_by(*how)).unwrap();
            return Command::EndLink(Box::new(EndLink {
                bond,
                pin,
                other,
                how,
                date: today(),
            }));
        }
        Command::LinkPersons(Box::new(LinkPersons {
            bond,
            pin,
            other,
            date,
            place: Place::default(),
            parents_consent: self.salt > 0,
            child_consents: true,
        }))
    }
}
