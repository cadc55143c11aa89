//! A few families under seeded commands of every kind: the state always agrees with itself.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use banyan_domain::cards::CardKey;
use banyan_domain::{
    Actor, AnnulDeath, BirthDate, CalendarDate, Command, CommandHead, CommandName, CorrectPerson,
    CountryCode, Death, DeathKind, DocumentNumber, Duplicate, DuplicateStep, EndLink, EndResidence,
    Envelope, FeatureLevel, Fingerprint, Household, IdempotencyKey, JoinHousehold, LinkEnding,
    LinkPersons, MaritalStatus, Nationalities, NodeId, Numbering, Office, PersonData, PersonField,
    PersonId, PersonName, PersonVersion, Pin, PinBucket, Place, Position, Principal, ProvinceCode,
    RecordDeath, RegisterHousehold, RegisterPerson, RelatedPerson, Relation, RelationToHead,
    RelationshipKind, ResidenceEnding, Role, Sex, SourceDocument, Text, Timestamp, View as _,
    ViewFault, VoidRecord, VoidStep, WardCode,
};
use banyan_storage::schema::{self, Family};
use banyan_storage::{Applied, EntryKind, Records, StateEntry, StateView, UpgradeStep};
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use crate::memory::Memory;

/// Each family is a father, a mother, a son and a daughter.
const FAMILIES: [&str; 2] = ["Cao", "Mai"];
const NAMES: [&str; 4] = ["Văn Ất", "Thị Bính", "Văn Đinh", "Thị Mậu"];
const PERSONS: usize = FAMILIES.len() * NAMES.len();
const NOW: Timestamp = Timestamp(1_790_000_000_000);

struct Town {
    rng: ChaCha8Rng,
    memory: Memory,
    applied: Option<Applied>,
    index: u64,
}

fn place(ward: &str) -> Place {
    Place {
        province: ProvinceCode::new("40").ok(),
        ward: WardCode::new(ward).ok(),
        ..Place::default()
    }
}

fn identity(who: usize) -> PersonData {
    let name = PersonName::parse(&format!("{} {}", FAMILIES[who / 4], NAMES[who % 4])).unwrap();
    let born = BirthDate::parse(["1960-01-02", "1990-03-04"][who % 4 / 2]).unwrap();
    let nationalities = Nationalities::new(vec![CountryCode::VN]).unwrap();
    let data = PersonData::new(name, born, [Sex::Male, Sex::Female][who % 2], nationalities);
    PersonData {
        birth_registration_place: place("16681"),
        ..data
    }
}

impl Town {
    /// A person has two PINs, as if collected twice.
    fn pin(&mut self, who: usize) -> Pin {
        let PersonData {
            birth_date, sex, ..
        } = identity(who);
        let bucket = PinBucket::for_person(ProvinceCode::new("40").unwrap(), birth_date, sex);
        let second = u32::from(self.rng.random_bool(0.25));
        Pin::in_bucket(bucket.unwrap(), u32::try_from(who).unwrap() * 2 + second)
    }

    fn anybody(&mut self) -> Pin {
        let who = self.rng.random_range(0..PERSONS);
        self.pin(who)
    }

    fn named(&mut self, who: usize) -> RelatedPerson {
        let pin = match self.rng.random_range(0..10) {
            0 => None,
            1 => Some(self.anybody()),
            _ => Some(self.pin(who)),
        };
        RelatedPerson {
            name: identity(who).name,
            pin,
            cmnd: None,
            nationality: None,
        }
    }

    fn home(&mut self) -> Place {
        place(["16681", "16690"][usize::from(self.rng.random_bool(0.15))])
    }

    /// A form that is mostly right.
    fn form(&mut self, who: usize) -> PersonData {
        let (mut data, father) = (identity(who), who / 4 * 4);
        data.permanent_residence = self.home();
        if self.rng.random_bool(0.15) {
            return data;
        }
        if who % 4 < 2 {
            (data.marital_status, data.spouse) =
                (Some(MaritalStatus::Married), Some(self.named(who ^ 1)));
        } else {
            (data.father, data.mother) = (Some(self.named(father)), Some(self.named(father + 1)));
        }
        let head = (who != father && self.rng.random_bool(0.9)).then(|| self.named(father));
        let relation = if head.is_some() {
            Relation::Child
        } else {
            Relation::Head
        };
        let number = Text::optional(FAMILIES[who / 4]).unwrap();
        data.household = Household::new(number, relation, None, head, Vec::new()).ok();
        data
    }

    fn records(&self) -> Vec<PersonVersion> {
        let view = StateView::over(self.memory.clone());
        (1..)
            .map_while(|id| view.version(PersonId(id)).unwrap())
            .collect()
    }

    fn command(&mut self) -> Option<Command> {
        let (records, who, roll) = (
            self.records(),
            self.rng.random_range(0..PERSONS),
            self.rng.random_range(0..20),
        );
        let (date, reason) = (CalendarDate::in_viet_nam(NOW), Text::new("test").unwrap());
        let own: Vec<_> = records
            .iter()
            .filter(|it| it.data.name == identity(who).name)
            .collect();
        let Some(&one) = own.choose(&mut self.rng).filter(|_| roll > 2) else {
            let (data, number) = (self.form(who).into(), Numbering::Issued(self.pin(who)));
            return Some(Command::RegisterPerson(Box::new(RegisterPerson {
                data,
                number,
                death: None,
                assumed: Vec::new(),
            })));
        };
        let (pin, whose, expected_version) = (one.pin?, one.whose(), one.version);
        let bond =
            *[RelationshipKind::Marriage, RelationshipKind::Parentage].choose(&mut self.rng)?;
        Some(match roll {
            3..6 => {
                let (mut data, fresh) = (Arc::clone(&one.data), self.form(who));
                let fields = [
                    PersonField::Father,
                    PersonField::Spouse,
                    PersonField::Household,
                    PersonField::PermanentResidence,
                ];
                Arc::make_mut(&mut data).copy_field(*fields.choose(&mut self.rng)?, &fresh);
                Command::CorrectPerson(Box::new(CorrectPerson {
                    whose,
                    expected_version,
                    since: None,
                    data,
                    reason,
                    confirm: Vec::new(),
                    assumed: Vec::new(),
                    to_head: None,
                }))
            }
            6 if one.death.is_some() => Command::AnnulDeath(Box::new(AnnulDeath {
                whose,
                expected_version,
                reason,
            })),
            6 => {
                let death = Death {
                    kind: DeathKind::Deceased,
                    date: date.into(),
                    place: Place::default(),
                };
                Command::RecordDeath(Box::new(RecordDeath { whose, death }))
            }
            7..13 => {
                let other = own.iter().find(|it| it.person != one.person)?;
                let link = one
                    .links
                    .iter()
                    .find(|it| it.person == other.person && it.holds());
                let step = match link {
                    None => DuplicateStep::Report,
                    Some(_) if other.is_closed() => DuplicateStep::Part,
                    Some(_) => DuplicateStep::Merge,
                };
                let takes = step == DuplicateStep::Merge && self.rng.random_bool(0.3);
                let take = Vec::from_iter(
                    [PersonField::Spouse, PersonField::Household]
                        .choose(&mut self.rng)
                        .copied()
                        .filter(|_| takes),
                );
                let expected = Some([expected_version, other.version]);
                Command::Duplicate(Box::new(Duplicate {
                    step,
                    pin,
                    other: other.whose(),
                    expected,
                    reason,
                    take,
                    keep: Vec::new(),
                }))
            }
            13 | 14 => {
                let step = *VoidStep::ALL.choose(&mut self.rng)?;
                Command::VoidRecord(Box::new(VoidRecord {
                    step,
                    whose,
                    import: None,
                    reason,
                }))
            }
            15 => {
                let (other, place) = (self.anybody(), Place::default());
                Command::LinkPersons(Box::new(LinkPersons {
                    bond,
                    pin,
                    other,
                    date,
                    place,
                    parents_consent: true,
                    child_consents: true,
                }))
            }
            16 => {
                let other = one
                    .links
                    .iter()
                    .find(|it| it.tie == bond.tie() && it.holds())?
                    .pin?;
                let how = *[LinkEnding::Divorce, LinkEnding::Annulment]
                    .choose(&mut self.rng)
                    .filter(|how| bond.ends_by(**how))?;
                Command::EndLink(Box::new(EndLink {
                    bond,
                    pin,
                    other,
                    how,
                    date,
                }))
            }
            17 => {
                let place = self.rng.random_bool(0.5).then(|| self.home());
                Command::RegisterHousehold(Box::new(RegisterHousehold {
                    pin,
                    place,
                    number: None,
                    members: Vec::new(),
                    date,
                    consented: true,
                }))
            }
            18 => {
                let (with, to_head) = (
                    self.anybody(),
                    RelationToHead::new(Relation::Child, None).ok()?,
                );
                Command::JoinHousehold(Box::new(JoinHousehold {
                    pin,
                    with,
                    to_head,
                    date,
                    consented: true,
                }))
            }
            _ => Command::EndResidence(Box::new(EndResidence {
                pin,
                how: ResidenceEnding::SettledAbroad,
                date,
            })),
        })
    }

    fn apply(&mut self, kind: EntryKind) {
        self.index += 1;
        let position = Position {
            term: 1,
            index: self.index,
        };
        self.memory
            .apply(&mut self.applied, StateEntry { position, kind });
    }

    fn submit(&mut self, command: Command) {
        let metadata = command.name().metadata();
        let officer = ["centre@central", "centre@south", "centre@north"]
            .choose(&mut self.rng)
            .unwrap();
        let document = SourceDocument {
            kind: *metadata.documents.choose(&mut self.rng).unwrap(),
            number: DocumentNumber::new(&self.index.to_string()).unwrap(),
            issued: None,
        };
        let envelopes = vec![Envelope {
            actor: Actor {
                principal: Principal::new(officer).unwrap(),
                role: Role::Centre,
                admitted_by: NodeId(1),
                authentication: None,
            },
            key: IdempotencyKey::new(NOW, self.rng.random()),
            fingerprint: Fingerprint(self.rng.random()),
            salt: 7,
            head: CommandHead {
                approval: None,
                office: Office::new("G01").unwrap(),
                legal_basis: metadata.legal_bases[0],
                document,
            },
            command,
        }];
        self.apply(EntryKind::Commands {
            time: NOW,
            envelopes,
            records: Vec::new(),
        });
    }
}

#[test]
fn families_agree_with_themselves_before_during_and_after_an_upgrade() {
    let mut accepted = BTreeSet::new();
    for seed in 0..16 {
        let mut town = Town {
            rng: ChaCha8Rng::seed_from_u64(seed),
            memory: Memory::default(),
            applied: None,
            index: 0,
        };
        town.apply(EntryKind::Upgrade(UpgradeStep {
            target: FeatureLevel::RELEASE_0_2,
            records: 1,
        }));
        let upgrade = if seed % 2 == 0 { 0 } else { 50 };
        for step in 0..150 {
            if step >= upgrade && step % 3 == 0 {
                town.apply(EntryKind::Upgrade(UpgradeStep {
                    target: FeatureLevel::LATEST,
                    records: 2,
                }));
            }
            let Some(command) = town.command() else {
                continue;
            };
            let name = command.name();
            town.submit(command);
            let examined = StateView::over(town.memory.clone())
                .examine(1, |_| true)
                .unwrap();
            assert_eq!(examined.breaches, [], "seed {seed}, step {step}, {name}");
            accepted.extend(town.records().iter().map(|it| it.provenance.command));
        }
    }
    for name in [
        CommandName::MergeRecords,
        CommandName::PartRecords,
        CommandName::VoidRecord,
        CommandName::AnnulDeath,
        CommandName::EndMarriage,
    ] {
        assert!(accepted.contains(&name), "{name} was never accepted");
    }
}

/// Notes each key that is looked up or that a scan passes.
struct Noted<'a> {
    memory: &'a Memory,
    keys: &'a Mutex<Vec<Vec<u8>>>,
}

impl Records for Noted<'_> {
    fn get<T>(
        &self,
        family: Family,
        key: &[u8],
        decode: impl FnOnce(&[u8]) -> Result<T, ViewFault>,
    ) -> Result<Option<T>, ViewFault> {
        self.keys.lock().unwrap().push(key.to_vec());
        self.memory.get(family, key, decode)
    }

    fn scan(
        &self,
        family: Family,
        from: &[u8],
        until: &[u8],
        mut visit: impl FnMut(&[u8], &[u8]) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        self.memory.scan(family, from, until, |key, plain| {
            self.keys.lock().unwrap().push(key.to_vec());
            visit(key, plain)
        })
    }
}

#[test]
fn verify_reads_the_versions_and_pins_of_neighbouring_relatives_once() {
    let mut town = Town {
        rng: ChaCha8Rng::seed_from_u64(1),
        memory: Memory::default(),
        applied: None,
        index: 0,
    };
    town.apply(EntryKind::Upgrade(UpgradeStep {
        target: FeatureLevel::LATEST,
        records: 0,
    }));
    for who in (0..PERSONS).cycle().take(4 * PERSONS) {
        let (data, number) = (town.form(who).into(), Numbering::Issued(town.pin(who)));
        town.submit(Command::RegisterPerson(Box::new(RegisterPerson {
            data,
            number,
            death: None,
            assumed: Vec::new(),
        })));
    }
    assert!(town.records().iter().any(|it| !it.links.is_empty()));
    let keys = Mutex::default();
    let view = StateView::over(Noted {
        memory: &town.memory,
        keys: &keys,
    });
    assert_eq!(view.examine(1, |_| true).unwrap().breaches, []);
    let keys = keys.lock().unwrap();
    let reads = |key: &[u8]| keys.iter().filter(|it| it.as_slice() == key).count();
    for key in town.memory.0.keys() {
        if [schema::VERSION, schema::PIN].contains(&key[0]) {
            assert_eq!(reads(key), 1, "{key:?}");
        }
    }
    for record in town.records() {
        let card = schema::cards::key(&CardKey::Latest(record.person));
        assert_eq!(reads(&card), 0);
    }
}
