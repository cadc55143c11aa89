//! A seeded log of commands of every kind, valid and not, with what the domain's reference model makes of it.

use banyan_domain::{
    Accepted, ApplyContext, BirthDate, CalendarDate, Cmnd, Command, CommandHead, Contact,
    CountryCode, DocumentKind, DocumentNumber, Envelope, Fingerprint, Household, IdempotencyKey,
    LegalBasis, MemoryView, Nationalities, Numbering, Office, Outcome, PersonData, PersonName, Pin,
    PinBucket, Place, Position, ProvinceCode, Reform, RegisterBirth, RegisterPerson, Relation, Sex,
    SourceDocument, Text, Timestamp, WardCode, apply, expire,
};
use banyan_storage::{EntryKind, StateEntry};
use banyan_wire::record::encode_data;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

#[path = "workload/actors.rs"]
mod actors;
#[path = "workload/applications.rs"]
mod applications;
#[path = "workload/corrections.rs"]
mod corrections;
#[path = "workload/links.rs"]
mod links;
#[path = "workload/records.rs"]
mod records;
#[path = "workload/residence.rs"]
mod residence;
#[path = "workload/units.rs"]
mod units;

/// 2026-01-01 00:00 UTC.
const START_MS: i64 = 1_767_225_600_000;

const FAMILIES: [&str; 6] = ["Nguyễn", "Trần", "Lê", "Phạm", "Hoàng", "Võ"];
const MIDDLES: [&str; 5] = ["Văn", "Thị", "Hữu", "Ngọc", ""];
const GIVENS: [&str; 8] = ["An", "Bình", "Châu", "Dũng", "Hạnh", "Lan", "Minh", "Tuấn"];
const WARDS: [&str; 3] = ["00001", "16669", "26734"];
const PROVINCES: [&str; 4] = ["01", "40", "48", "79"];

/// Makes entries one after the other.
pub(crate) struct Workload {
    rng: ChaCha8Rng,
    /// What the reference model holds after all entries so far.
    pub(crate) model: MemoryView,
    pins: Vec<Pin>,
    sent: Vec<Envelope>,
    serial: u64,
    index: u64,
    time: i64,
    /// Only new persons: what an import is.
    imports_only: bool,
}

impl Workload {
    pub(crate) fn new(seed: u64) -> Self {
        Self {
            rng: ChaCha8Rng::seed_from_u64(seed),
            model: MemoryView::new(),
            pins: Vec::new(),
            sent: Vec::new(),
            serial: 0,
            index: 0,
            time: START_MS,
            imports_only: false,
        }
    }

    /// Registrations only, and no model: for measuring.
    pub(crate) fn import(seed: u64) -> Self {
        Self {
            imports_only: true,
            ..Self::new(seed)
        }
    }

    /// The next entry, with the outcomes that the model gives.
    pub(crate) fn entry(&mut self, commands: usize) -> (StateEntry, Vec<Outcome>) {
        self.entry_with(commands, |it, _| it.envelope())
    }

    /// An entry of the commands that are rare otherwise: deaths, annulments, merges and moves.
    pub(crate) fn entry_of_life_events(&mut self) -> StateEntry {
        let kinds = [Self::death, Self::duplicate, Self::residence_of_somebody];
        self.entry_with(12, |it, at| kinds[at % kinds.len()](it)).0
    }

    /// An entry with this reform, which takes effect after all earlier ones.
    pub(crate) fn entry_of_reform(
        &mut self,
        reform: impl Fn(CalendarDate) -> Reform,
    ) -> StateEntry {
        loop {
            let (entry, outcomes) = self.entry_with(1, |it, _| {
                let since = CalendarDate::in_viet_nam(Timestamp(it.time)).days_later(8);
                let command = Command::ReformUnits(Box::new(reform(since)));
                it.seal(
                    LegalBasis::LocalGovernment,
                    DocumentKind::AuthorityDecision,
                    command,
                )
            });
            if let [outcome] = &outcomes[..] {
                assert!(outcome.result.is_ok(), "{:?}", outcome.result);
                return entry;
            }
        }
    }

    fn entry_with(
        &mut self,
        commands: usize,
        draw: impl Fn(&mut Self, usize) -> Envelope,
    ) -> (StateEntry, Vec<Outcome>) {
        self.index += 1;
        let position = Position {
            term: 1 + self.index / 50,
            index: self.index,
        };
        let roll = self.rng.random_range(0..20);
        if !self.imports_only && roll < 3 {
            let kind = match roll {
                0 => EntryKind::Blank,
                1 => EntryKind::DigestMark,
                _ => EntryKind::Membership(format!("membership {}", self.index).into()),
            };
            return (StateEntry { position, kind }, Vec::new());
        }
        // Leaders' clocks differ: the stamp sometimes goes back.
        self.time += self.rng.random_range(-200..1_000);
        // Now and then half a month goes by, so that keys expire.
        if !self.imports_only && self.rng.random_range(0..12) == 0 {
            self.time += 16 * 24 * 60 * 60 * 1_000;
        }
        let time = Timestamp(self.time);
        let mut outcomes = Vec::new();
        let mut envelopes = Vec::with_capacity(commands);
        if !self.imports_only {
            let dropped = expire(&self.model, time, commands).unwrap();
            self.model.absorb(dropped);
        }
        for ordinal in 0..commands {
            let envelope = draw(self, ordinal);
            if !self.imports_only {
                let context = ApplyContext {
                    position,
                    ordinal: u32::try_from(ordinal).unwrap(),
                    time,
                };
                let transition = apply(&self.model, &context, &envelope).unwrap();
                let accepted = transition.outcome.result.as_ref().ok();
                let made = accepted.and_then(Accepted::version);
                self.pins.extend(made.and_then(|made| made.pin));
                self.model.absorb(transition.mutations);
                outcomes.push(transition.outcome);
                self.sent.push(envelope.clone());
            }
            envelopes.push(envelope);
        }
        (
            StateEntry {
                position,
                kind: of_commands(time, envelopes),
            },
            outcomes,
        )
    }

    /// An entry of forms with these numbers, of people born in that year.
    pub(crate) fn forms_with_numbers(
        &mut self,
        born: BirthDate,
        sex: Sex,
        pins: impl Iterator<Item = Pin>,
    ) -> (StateEntry, Vec<Outcome>) {
        self.index += 1;
        let position = Position {
            term: 1,
            index: self.index,
        };
        let time = Timestamp(self.time);
        let (mut envelopes, mut outcomes) = (Vec::new(), Vec::new());
        for (ordinal, pin) in (0..).zip(pins) {
            let mut data = self.data();
            (data.birth_date, data.sex) = (born, sex);
            let command = RegisterPerson {
                data: data.into(),
                number: Numbering::Issued(pin),
                death: None,
                assumed: Vec::new(),
            };
            let envelope = self.seal(
                LegalBasis::Collection,
                DocumentKind::CollectionForm,
                Command::RegisterPerson(Box::new(command)),
            );
            let context = ApplyContext {
                position,
                ordinal,
                time,
            };
            let transition = apply(&self.model, &context, &envelope).unwrap();
            self.model.absorb(transition.mutations);
            outcomes.push(transition.outcome);
            envelopes.push(envelope);
        }
        let kind = of_commands(time, envelopes);
        (StateEntry { position, kind }, outcomes)
    }

    fn envelope(&mut self) -> Envelope {
        if self.imports_only {
            return self.registration();
        }
        match self.rng.random_range(0..100) {
            // The same request again, or another one under its key.
            0..8 if !self.sent.is_empty() => {
                let mut again = self.sent[self.rng.random_range(0..self.sent.len())].clone();
                if self.rng.random_bool(0.3) {
                    again.fingerprint = Fingerprint(self.rng.random());
                }
                again
            }
            // The same form under a new key.
            8..12 if !self.sent.is_empty() => {
                let mut again = self.sent[self.rng.random_range(0..self.sent.len())].clone();
                again.key = self.key();
                again
            }
            12..43 => self.registration(),
            43..46 => self.of_registrar(),
            46..65 => self.birth(),
            65..79 => self.correction(),
            79 => self.change(),
            80..82 => self.reestablishment(),
            82..89 => self.link(),
            89..95 => self.residence_of_somebody(),
            95 => self.reform(),
            96 => self.allotment(),
            97 => self.duplicate(),
            98 => self.officer(),
            _ => self.death(),
        }
    }

    fn registration(&mut self) -> Envelope {
        let mut data = self.data();
        let bucket =
            PinBucket::for_person(ProvinceCode::new("40").unwrap(), data.birth_date, data.sex)
                .unwrap();
        let pin = if self.imports_only {
            // Numbers that were issued before: pseudo-random and distinct.
            (!self.serial.is_multiple_of(5)).then_some(Pin::in_bucket(
                bucket,
                u32::try_from(self.serial * 617_429 % 1_000_003 % 1_000_000).unwrap(),
            ))
        } else {
            self.rng
                .random_bool(0.4)
                .then(|| Pin::in_bucket(bucket, self.rng.random_range(0..200)))
        };
        if self.rng.random_bool(0.4) {
            let bound = if self.imports_only {
                1_000_000_000
            } else {
                300
            };
            data.cmnd =
                Some(Cmnd::parse(&format!("{:09}", self.rng.random_range(0..bound))).unwrap());
        }
        let command = RegisterPerson {
            data: data.into(),
            number: match pin {
                Some(pin) => Numbering::Issued(pin),
                // Some get it later, or never.
                None if !self.imports_only && self.serial.is_multiple_of(3) => Numbering::Later,
                None => Numbering::Now,
            },
            death: None,
            assumed: Vec::new(),
        };
        self.seal(
            LegalBasis::Collection,
            DocumentKind::CollectionForm,
            Command::RegisterPerson(Box::new(command)),
        )
    }

    fn birth(&mut self) -> Envelope {
        let data = self.data();
        let command = RegisterBirth {
            name: data.name,
            birth_date: CalendarDate::new(
                2025,
                self.rng.random_range(1..=12),
                self.rng.random_range(1..=28),
            )
            .unwrap(),
            sex: data.sex,
            birth_registration_place: data.birth_registration_place,
            birth_place: data.birth_place,
            native_place: data.native_place,
            ethnicity: None,
            nationalities: data.nationalities,
            father: self.parent(),
            mother: self.parent(),
            legal_representative: None,
        };
        self.seal(
            LegalBasis::BirthRegistration,
            DocumentKind::BirthCertificate,
            Command::RegisterBirth(Box::new(command)),
        )
    }

    fn some_pin(&mut self) -> Option<Pin> {
        if self.pins.is_empty() {
            return None;
        }
        let index = self.rng.random_range(0..self.pins.len());
        self.pins.get(index).copied()
    }

    fn data(&mut self) -> PersonData {
        let pick =
            |rng: &mut ChaCha8Rng, from: &[&'static str]| from[rng.random_range(0..from.len())];
        let given = pick(&mut self.rng, &GIVENS);
        let name = PersonName::new(
            pick(&mut self.rng, &FAMILIES),
            pick(&mut self.rng, &MIDDLES),
            given,
        )
        .unwrap();
        let year = self.rng.random_range(1950..2020);
        let birth_date = if self.rng.random_bool(0.05) {
            BirthDate::year_only(year).unwrap()
        } else {
            BirthDate::Full(
                CalendarDate::new(
                    year,
                    self.rng.random_range(1..=12),
                    self.rng.random_range(1..=28),
                )
                .unwrap(),
            )
        };
        PersonData {
            name,
            birth_date,
            sex: if self.rng.random_bool(0.5) {
                Sex::Female
            } else {
                Sex::Male
            },
            birth_registration_place: self.place(),
            native_place: self.place(),
            ethnicity: None,
            religion: None,
            nationalities: Nationalities::new(vec![CountryCode::new("VN").unwrap()]).unwrap(),
            marital_status: None,
            permanent_residence: self.residence(),
            temporary_residence: None,
            temporary_absence: None,
            current_residence: self.place(),
            blood_group: None,
            father: None,
            mother: None,
            spouse: None,
            legal_representative: None,
            household: self.household(),
            cmnd: None,
            other_name: None,
            birth_place: if self.imports_only {
                Place::default()
            } else {
                self.place()
            },
            contact: Contact::default(),
        }
    }

    /// In a ward now and then, whether or not it is one of the province.
    fn residence(&mut self) -> Place {
        let place = self.place();
        let ward = (!self.imports_only).then(|| self.rng.random_range(0..2 * WARDS.len()));
        let ward = ward.and_then(|ward| WARDS.get(ward));
        Place {
            ward: ward.map(|code| WardCode::new(code).unwrap()),
            ..place
        }
    }

    fn household(&mut self) -> Option<Household> {
        if self.imports_only || self.rng.random_bool(0.5) {
            return None;
        }
        let number = format!("{}", self.rng.random_range(100..110));
        let number = Text::optional(&number).unwrap();
        Some(Household::new(number, Relation::Head, None, None, Vec::new()).unwrap())
    }

    fn place(&mut self) -> Place {
        let province = PROVINCES[self.rng.random_range(0..PROVINCES.len())];
        Place {
            province: Some(ProvinceCode::new(province).unwrap()),
            district: None,
            ward: None,
            detail: Text::optional(&format!(
                "Số {} đường Lê Lợi",
                self.rng.random_range(1..400)
            ))
            .unwrap(),
            country: None,
        }
    }

    fn key(&mut self) -> IdempotencyKey {
        self.serial += 1;
        // As a UUIDv7 has it: time first, then randomness.
        let mut random: [u8; 10] = self.rng.random();
        random[3..7].copy_from_slice(&self.serial.to_be_bytes()[4..]);
        IdempotencyKey::new(Timestamp(self.time), random)
    }

    fn seal(&mut self, legal_basis: LegalBasis, kind: DocumentKind, command: Command) -> Envelope {
        let key = self.key();
        Envelope {
            actor: actors::of_centre(&command),
            key,
            fingerprint: Fingerprint(self.rng.random()),
            salt: self.rng.random(),
            head: CommandHead {
                approval: None,
                office: Office::new("G01.001").unwrap(),
                legal_basis,
                document: SourceDocument {
                    kind,
                    number: DocumentNumber::new(&format!("{:08}", self.serial)).unwrap(),
                    issued: None,
                },
            },
            command,
        }
    }
}

fn of_commands(time: Timestamp, envelopes: Vec<Envelope>) -> EntryKind {
    EntryKind::Commands {
        time,
        envelopes,
        records: Vec::new(),
    }
}

/// The same entries as a node reads them out of its log: with the data of those who are registered, encoded.
pub(crate) fn as_read(mut entries: Vec<StateEntry>) -> Vec<StateEntry> {
    for entry in &mut entries {
        if let EntryKind::Commands {
            envelopes, records, ..
        } = &mut entry.kind
        {
            let record = |envelope: &Envelope| match &envelope.command {
                Command::RegisterPerson(register) => Some(encode_data(&register.data)),
                _ => None,
            };
            *records = envelopes.iter().map(record).collect();
        }
    }
    entries
}
