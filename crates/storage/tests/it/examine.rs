//! A state agrees with itself, and each way in which it may not is found.

use banyan_domain::{
    CalendarDate, CommandName, Death, DeathKind, Finding, FindingCode, HouseholdId,
    HouseholdVersion, LifeStatus, Link, PersonId, PersonVersion, Place, RelationToHead,
    RelationshipRole, Residence, VersionNumber, View,
};
use banyan_storage::{IntegrityReport, Invariant, StateView, Violation, schema};
use banyan_wire::record;

use crate::histories::{history, somebody};
use crate::memory::Memory;

impl Memory {
    /// After some hundred commands of every kind.
    fn filled() -> Self {
        let (_, entries) = history(48, (120, 6), |model| {
            somebody(model, is_married).is_some() && of_several(model).is_some()
        });
        Self::after(entries)
    }

    fn examine(&self) -> IntegrityReport {
        let view = StateView::over(self.clone());
        let examined = view.examine(1, |_| true).unwrap();
        assert!(examined.finished);
        assert_eq!(view.examine(3, |_| true).unwrap(), examined);
        examined
    }

    /// Some key with a tag.
    pub(crate) fn key(&self, tag: u8) -> Vec<u8> {
        let keys = self.0.range(vec![tag]..vec![tag + 1]);
        keys.take(4).last().unwrap().0.clone()
    }

    /// Somebody who is married, and whose spouse lives.
    fn married(&self) -> PersonVersion {
        self.somebody(is_married)
    }

    /// Somebody who is registered in a household.
    fn at_home(&self) -> PersonVersion {
        self.somebody(|person| matches!(person.residence, Some(Residence::Registered { .. })))
    }

    fn somebody(&self, fits: impl Fn(&PersonVersion) -> bool) -> PersonVersion {
        somebody(&StateView::over(self.clone()), fits).unwrap()
    }

    fn put_version(&mut self, version: &PersonVersion) {
        let key = schema::version_key(version.person, version.version);
        self.put(&key, &record::encode_version(version));
    }
}

fn is_married(person: &PersonVersion) -> bool {
    let mut links = person.links.iter();
    links.any(|link| link.tie == RelationshipRole::Spouse && link.holds())
}

/// A household in which several are registered.
fn of_several(view: &impl View) -> Option<HouseholdVersion> {
    let households = view.counters().unwrap().next_household;
    let mut newest = (1..households).map(|id| view.household(HouseholdId(id)).unwrap().unwrap());
    newest.find(|household| household.living().count() > 1)
}

#[test]
fn a_state_agrees_with_itself_after_commands_of_every_kind() {
    let memory = Memory::filled();
    let mut told = 0;
    let view = StateView::over(memory);
    let examined = view.examine(1, |_| {
        told += 1;
        true
    });
    let examined = examined.unwrap();
    assert_eq!(examined.breaches, []);
    assert!(examined.finished && told > 0);
    assert!(examined.versions > examined.persons && examined.persons > 100);
    let stopped = view.examine(2, |_| false).unwrap();
    assert!(stopped.persons <= examined.persons);
}

#[test]
fn an_interrupted_examination_goes_on_where_it_was() {
    let folder = tempfile::tempdir().unwrap();
    let notes = folder.path().join("notes");
    let mut memory = Memory::filled();
    let whole = memory.examine();
    let interrupted =
        StateView::over(memory.clone())
            .examine_noting(2, Some(&notes), &mut |found| found.persons == 0);
    assert!(!interrupted.unwrap().finished);
    // Whoever is not looked at again can have any record.
    let mut person = memory.married();
    let married = person.clone();
    person.links.clear();
    memory.put_version(&person);
    let again = |memory: &Memory| {
        let view = StateView::over(memory.clone());
        view.examine_noting(2, Some(&notes), &mut |_| true).unwrap()
    };
    let resumed = again(&memory);
    assert_eq!(resumed.seen_before, whole.persons);
    let seen_before = whole.persons;
    assert_eq!(
        resumed,
        IntegrityReport {
            seen_before,
            ..whole.clone()
        }
    );
    // That one is finished, and so the next begins anew.
    assert!(!notes.exists());
    assert!(again(&memory).breaches_total > 0);
    memory.put_version(&married);
    assert_eq!(again(&memory), whole);
}

#[test]
fn notes_that_are_damaged_old_or_of_a_copy_vouch_for_nobody() {
    let [folder, copy] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let (notes, copied) = (folder.path().join("notes"), copy.path().join("notes"));
    let view = StateView::over(Memory::filled());
    let interrupted = view.examine_noting(2, Some(&notes), &mut |found| found.persons == 0);
    assert!(!interrupted.unwrap().finished);
    let sound = std::fs::read(&notes).unwrap();
    let seen_before = |path: &std::path::Path, bytes: &[u8], hours: u64| {
        std::fs::write(path, bytes).unwrap();
        let file = std::fs::File::open(path).unwrap();
        let written = file.metadata().unwrap().modified().unwrap();
        let age = std::time::Duration::from_hours(hours);
        file.set_modified(written - age).unwrap();
        let examined = view.examine_noting(2, Some(path), &mut |_| true).unwrap();
        assert_eq!(examined.breaches_total, 0);
        examined.seen_before
    };
    assert!(seen_before(&notes, &sound, 23) > 0);
    assert_eq!(seen_before(&notes, &sound, 25), 0);
    assert_eq!(seen_before(&copied, &sound, 0), 0);
    // The last digit counts the breaches.
    let mut damaged = sound;
    *damaged
        .iter_mut()
        .rfind(|one| one.is_ascii_digit())
        .unwrap() ^= 1;
    assert_eq!(seen_before(&notes, &damaged, 0), 0);
}

#[test]
fn each_breach_is_found_and_told_with_its_promise() {
    let whole = Memory::filled();
    // Where others break the same promise on the way, the words tell which one is meant.
    let plant_told = |promise: Invariant, words: &str, change: &dyn Fn(&mut Memory)| {
        let mut memory = whole.clone();
        change(&mut memory);
        let examined = memory.examine();
        let found = &examined.breaches;
        let told = |one: &Violation| one.promise == promise && one.what.contains(words);
        assert!(found.iter().any(told), "{promise:?} {words}: {found:?}");
        assert_eq!(examined.breaches_total, found.len() as u64);
    };
    let plant = |promise: Invariant, change: &dyn Fn(&mut Memory)| plant_told(promise, "", change);
    let remove = |tag: u8| {
        move |memory: &mut Memory| {
            let key = memory.key(tag);
            memory.remove(&key);
        }
    };
    plant(Invariant::HistoryIsGapless, &|memory| {
        let person = memory.married();
        let older = VersionNumber(person.version.get() - 1);
        memory.remove(&schema::version_key(person.person, older)[..]);
    });
    plant(Invariant::NumbersLeadHome, &|memory| {
        let key = memory.key(schema::PIN);
        memory.put(&key, &1_u64.to_be_bytes());
    });
    plant(Invariant::NumbersLeadHome, &remove(schema::PIN));
    plant_told(
        Invariant::NumbersLeadHome,
        "points to another record",
        &|memory| {
            // Two have the same number.
            let mut person = memory.somebody(|person| person.pin.is_none());
            person.pin = memory.somebody(|person| person.pin.is_some()).pin;
            memory.put_version(&person);
        },
    );
    plant_told(Invariant::NumbersLeadHome, "closed itself", &|memory| {
        // The first record was merged into the second, and that into the third.
        for id in [1, 2] {
            let mut person = memory.somebody(|person| person.person == PersonId(id));
            person.links = vec![Link {
                tie: RelationshipRole::KeptRecord,
                from_forms: false,
                person: PersonId(id + 1),
                pin: None,
                since: CalendarDate::new(2026, 1, 1).unwrap(),
                place: Place::default(),
                recorded: person.version,
                findings: Vec::new(),
                ended: None,
            }];
            memory.put_version(&person);
        }
    });
    plant(Invariant::NumbersChangeByDecision, &|memory| {
        let mut person = memory.somebody(|person| {
            person.provenance.command == CommandName::CorrectPerson && person.pin.is_some()
        });
        person.pin = None;
        memory.put_version(&person);
    });
    plant(Invariant::CardsLeadHome, &remove(schema::CMND));
    plant(Invariant::FormsLeadHome, &remove(schema::FORM));
    plant(Invariant::OfficersLeadHome, &remove(schema::OFFICER));
    plant(Invariant::NamesAreIndexed, &remove(schema::NAME));
    plant(Invariant::DomicilesAreIndexed, &remove(schema::DOMICILE));
    plant(Invariant::DueIsListed, &|memory| {
        let person = memory.somebody(|person| !person.awaits_number());
        memory.put(&schema::due_key(person.person), &[]);
    });
    plant(Invariant::NamesAreIndexed, &|memory| {
        // A name that nobody has any more.
        let mut key = memory.key(schema::NAME);
        key[3] ^= 1;
        memory.put(&key, &[]);
    });
    plant(Invariant::CountsAreTrue, &|memory| {
        let key = memory.key(schema::RESIDENTS);
        memory.put(&key, &7_777_u32.to_be_bytes());
    });
    plant(Invariant::CountsAreTrue, &remove(schema::PAGE));
    plant(Invariant::EventsAreWhole, &remove(schema::EVENT));
    plant(Invariant::LinksAreTwoSided, &|memory| {
        let mut person = memory.married();
        person.links.clear();
        memory.put_version(&person);
    });
    plant(Invariant::TasksAreListed, &remove(schema::TASK));
    plant(Invariant::HistoryIsGapless, &|memory| {
        let first = schema::household_key(HouseholdId(1), VersionNumber(1));
        memory.remove(&first[..]);
    });
    plant_told(Invariant::HistoryIsGapless, "short stay", &|memory| {
        let key = memory.key(schema::STAY);
        let (person, stay, _) = schema::parse_stay_key(&key).unwrap();
        let view = StateView::over(memory.clone());
        let mut stay = view.short_stay(person, stay).unwrap().unwrap();
        // The version between the two is missing.
        stay.version.0 += 2;
        let key = schema::stay_key(person, stay.stay, stay.version);
        memory.put(&key, &record::encode_short_stay(&stay));
    });
    plant_told(Invariant::HouseholdsAreWhole, "heads", &|memory| {
        let mut household = of_several(&StateView::over(memory.clone())).unwrap();
        for member in &mut household.members {
            member.to_head = RelationToHead::HEAD;
        }
        let key = schema::household_key(household.household, household.version);
        memory.put(&key, &record::encode_household(&household));
    });
    plant_told(Invariant::HouseholdsAreWhole, "as a member", &|memory| {
        let mut person = memory.at_home();
        if let Some(Residence::Registered { household, .. }) = &mut person.residence {
            // Another one.
            *household = HouseholdId(household.get() % 2 + 1);
        }
        memory.put_version(&person);
    });
    plant(Invariant::HouseholdsAreWhole, &|memory| {
        let mut person = memory.at_home();
        person.residence = None;
        memory.put_version(&person);
    });
    plant(Invariant::HouseholdsAreWhole, &|memory| {
        let mut person = memory.at_home();
        std::sync::Arc::make_mut(&mut person.data).permanent_residence = Place::default();
        memory.put_version(&person);
    });
    plant(Invariant::UnitsFollowReforms, &remove(schema::REFORM));
    plant(Invariant::UnitsFollowReforms, &|memory| {
        memory.remove(&schema::UNITS_KEY[..]);
    });
    plant(Invariant::LinksEndWithLife, &|memory| {
        let mut person = memory.married();
        person.death = Some(Death {
            kind: DeathKind::Deceased,
            date: banyan_domain::BirthDate::parse("2025").unwrap(),
            place: Place::default(),
        });
        assert_eq!(person.life_status(), LifeStatus::Deceased);
        memory.put_version(&person);
    });
}

#[test]
fn faults_of_families_are_reported_under_their_own_invariants() {
    let whole = Memory::filled();
    let voided = |mut person: PersonVersion| {
        person.findings.push(Finding {
            code: FindingCode::RecordVoided,
            field: "life_status".into(),
        });
        person
    };
    let mut unnamed = whole.married();
    unnamed.links.iter_mut().for_each(|it| it.from_forms = true);
    std::sync::Arc::make_mut(&mut unnamed.data).spouse = None;
    for (person, invariant) in [
        (unnamed, Invariant::FormLinksAreStated),
        (voided(whole.married()), Invariant::VoidRecordsHaveNoLinks),
        (
            voided(whole.at_home()),
            Invariant::VoidRecordsHaveNoHousehold,
        ),
    ] {
        let mut memory = whole.clone();
        memory.put_version(&person);
        let found = memory.examine().breaches;
        assert!(
            found.iter().any(|it| it.promise == invariant),
            "{invariant:?}: {found:?}"
        );
    }
}
