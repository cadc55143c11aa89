//! Queued commands take effect at most once, and are judged by their intake time.

use banyan_domain::law::policy::authorise;
use banyan_domain::outbox::{self, Hold, Queued, Receipt, Tracking};
use banyan_domain::values::limits::KEYS_STORED_MAX;
use banyan_domain::{
    AbsenceCase, AnnulDeath, CalendarDate, Command, Counters, Duplicate, DuplicateStep, Envelope,
    FeatureLevel, Finding, IdempotencyKey, Mutation, NotifyStay, Outcome, PersonId, Pin, Reason,
    RegisterBirth, RegisterStay, Rejection, RelatedPerson, Sex, Timestamp, VersionNumber,
    View as _, VoidRecord, VoidStep, prefetch_keys,
};
use proptest::prelude::*;

use crate::fixtures::{
    NOON, actor, birth_of, centre, day, death_of, envelope, key, made, named, person, province,
    registrar, registration, today, units,
};
use crate::story::Registry;
use crate::words::place;

const DAY: i64 = 86_400_000;

const HOME: &str = "16663";
const HOST: &str = "16666";

#[derive(Clone, Copy, PartialEq)]
enum Entry {
    Residence,
    Absence,
    Notice,
}

/// A registry with one resident of province 40.
struct Office {
    registry: Registry,
    now: Timestamp,
    pin: Pin,
}

impl Office {
    fn new() -> Self {
        Self::at(FeatureLevel::LATEST)
    }

    fn at(level: FeatureLevel) -> Self {
        let mut registry = Registry::at(level);
        let mut data = person("Trần Thị Lan", "1990", Sex::Female, &province("40"));
        data.permanent_residence = province("40");
        registry.advance();
        let first = registry.decide(NOON, &registration(99, 7, data));
        let pin = made(&first.outcome).pin.unwrap();
        Self {
            registry,
            now: NOON,
            pin,
        }
    }

    fn send(&mut self, envelope: &Envelope) -> Outcome {
        self.registry.advance();
        self.registry.decide(self.now, envelope).outcome
    }

    #[track_caller]
    fn accepts(&mut self, envelope: &Envelope) -> Outcome {
        let outcome = self.send(envelope);
        assert!(outcome.result.is_ok(), "{outcome:?}");
        outcome
    }

    #[track_caller]
    fn rejects(&mut self, envelope: &Envelope) -> Rejection {
        let before = self.effects();
        let rejection = self.send(envelope).result.unwrap_err();
        assert_eq!(self.effects(), before);
        rejection
    }

    fn effects(&self) -> usize {
        self.registry.view.versions().count() + self.registry.view.short_stays().count() - 1
    }

    fn receipt(&self, direct: &Envelope) -> Option<Receipt> {
        outbox::receipt(
            &self.registry.view,
            Tracking::of(&direct.actor.principal, direct.key),
        )
        .unwrap()
    }

    /// A colleague's retry under a new key.
    fn retry(&self, direct: &Envelope, attempt: u8, seen: &[PersonId]) -> Envelope {
        Envelope {
            actor: actor("colleague", direct.actor.role),
            key: IdempotencyKey::new(self.now, [attempt; 10]),
            ..queued_with(direct, |it| {
                (it.attempt, it.seen) = (attempt.into(), seen.to_vec())
            })
        }
    }

    fn merge(&mut self, kept: Pin, closed: Pin) {
        for (number, step, by) in [
            (5, DuplicateStep::Report, "one"),
            (6, DuplicateStep::Merge, "two"),
        ] {
            let view = &self.registry.view;
            let version = |pin| {
                let person = view.person_by_pin(&pin).unwrap().unwrap();
                view.version(person).unwrap().unwrap().version
            };
            let pair = Duplicate {
                step,
                pin: kept,
                other: closed.into(),
                expected: Some([kept, closed].map(version)),
                reason: reason(),
                take: Vec::new(),
                keep: Vec::new(),
            };
            self.accepts(&Envelope {
                actor: actor(by, centre().role),
                ..envelope(number, 0, Command::Duplicate(pair.into()))
            });
        }
    }

    /// Switches to a resident of [`HOME`] who is absent to [`HOST`], so both may enter a stay.
    fn with_two_wards(mut self) -> Self {
        let mut data = person("Lò Văn Sơn", "1991", Sex::Male, &province("40"));
        data.permanent_residence = place(&format!("40/412/{HOME}"));
        self.pin = made(&self.accepts(&registration(98, 8, data))).pin.unwrap();
        self.accepts(&self.at_host(97, "40", Entry::Absence));
        self
    }

    /// An entry for a house in [`HOST`] that differs with each `number`.
    fn at_host(&self, number: u64, area: &str, entry: Entry) -> Envelope {
        let house = place(&format!("40/412/{HOST}/Số {number}"));
        let mut command = match entry {
            Entry::Residence => self.stay(number, "40", None),
            Entry::Absence => self.stay(number, "40", Some(AbsenceCase::Measure)),
            Entry::Notice => self.notice(),
        }
        .command;
        match &mut command {
            Command::RegisterStay(it) => it.place = house,
            Command::NotifyStay(it) => it.place = house,
            _ => unreachable!(),
        }
        request(number, area, command)
    }

    fn notice(&self) -> Envelope {
        let notice = NotifyStay {
            guests: vec![banyan_domain::StayGuest::Pin(self.pin)],
            host: None,
            place: province("40"),
            arrived: NOON,
            until: today().days_later(2),
            told: None,
            reason: reason(),
        };
        request(1, "40", Command::NotifyStay(notice.into()))
    }

    fn death(&self, number: u64) -> Envelope {
        request(number, "40", death_of(self.pin, "2026", province("40")))
    }

    fn stay(&self, number: u64, to: &str, absence: Option<AbsenceCase>) -> Envelope {
        let stay = RegisterStay {
            pin: self.pin,
            absence,
            place: province(to),
            from: today(),
            until: today().days_later(40),
            host: None,
        };
        let stay = request(number, "40", Command::RegisterStay(stay.into()));
        Envelope {
            actor: centre(),
            ..stay
        }
    }
}

fn reason() -> Reason {
    Reason::new("theo hồ sơ").unwrap()
}

pub(crate) fn request(number: u64, area: &str, command: Command) -> Envelope {
    Envelope {
        actor: registrar(area),
        ..envelope(number, number, command)
    }
}

fn birth(number: u64, area: &str, name: &str) -> Envelope {
    let child = person(name, "2026", Sex::Female, &province(area));
    let birth = RegisterBirth {
        mother: Some(named("Lê Thị Hoa", None)),
        ..birth_of(child, today())
    };
    request(number, area, Command::RegisterBirth(birth.into()))
}

fn child(number: u64, name: &str, born: CalendarDate, mother: RelatedPerson) -> Envelope {
    let birth = RegisterBirth {
        mother: Some(mother),
        ..birth_of(person(name, "2026", Sex::Female, &province("40")), born)
    };
    request(number, "40", Command::RegisterBirth(birth.into()))
}

fn duplicates(outcome: &Outcome) -> Vec<PersonId> {
    let findings = made(outcome).findings.iter();
    findings.filter_map(Finding::duplicate).collect()
}

fn queued_with(direct: &Envelope, change: impl FnOnce(&mut Queued)) -> Envelope {
    let mut queued = Queued::first(direct, NOON);
    change(&mut queued);
    queued.wrap(direct.clone())
}

fn queued(direct: &Envelope) -> Envelope {
    queued_with(direct, |_| {})
}

fn held(direct: &Envelope, hold: Hold) -> Envelope {
    queued_with(direct, |it| it.hold = Some(hold))
}

/// Each queueable command, under a UUIDv7 and under a UUIDv4.
fn requests() -> Vec<Envelope> {
    let it = Office::new();
    let dated = [
        birth(1, "40", "Lê Thị Thúy"),
        it.death(1),
        it.notice(),
        it.stay(1, "01", None),
        it.stay(1, "01", Some(AbsenceCase::Measure)),
    ];
    let mut random = [0x84; 16];
    random[6] = 0x44;
    let key = IdempotencyKey::parse_any(&random).unwrap();
    [dated.clone(), dated.map(|it| Envelope { key, ..it })].concat()
}

#[test]
fn a_lost_reply_is_answered_again_even_after_31_days() {
    for direct in requests() {
        for (first, days) in [(&direct, 0), (&direct, 31), (&queued(&direct), 31)] {
            let mut it = Office::new();
            let expected = Outcome {
                replayed: true,
                ..it.accepts(first)
            };
            it.now.0 += days * DAY;
            for again in [
                held(&direct, Hold::Withdrawn),
                queued(&direct),
                it.retry(&direct, 2, &[]),
            ] {
                assert_eq!(it.send(&again), expected);
            }
            assert_eq!(it.effects(), 1);
        }
    }
}

#[test]
fn every_order_of_arrival_has_one_final_outcome() {
    const STEPS: u32 = 7;
    let withdrawn = Err(Rejection::Held {
        hold: Hold::Withdrawn,
    });
    for direct in requests() {
        for order in 0..STEPS.pow(4) {
            let (mut it, mut settled) = (Office::new(), None);
            for step in (0..4).map(|at| order / STEPS.pow(at) % STEPS) {
                let next = match step {
                    0 => direct.clone(),
                    1 => queued(&direct),
                    2 | 3 => it.retry(&direct, step as u8, &[]),
                    4 => held(&direct, Hold::OfficerSuspended),
                    5 => held(&direct, Hold::Withdrawn),
                    _ => {
                        it.now.0 += 31 * DAY;
                        continue;
                    }
                };
                let result = it.send(&next).result;
                if result.is_ok() || result == withdrawn {
                    settled.get_or_insert(result.clone());
                }
                assert_eq!(
                    it.effects(),
                    usize::from(matches!(settled, Some(Ok(_)))),
                    "{order}"
                );
                assert!(settled.is_some() || ![2, 3, 5].contains(&step), "{order}");
                if step != 0 {
                    let receipt = it.receipt(&direct).unwrap();
                    assert_eq!(
                        receipt.outcome(&it.registry.view).unwrap().result,
                        result,
                        "{order}"
                    );
                    assert!(settled.as_ref().is_none_or(|it| *it == result), "{order}");
                }
            }
        }
    }
}

#[test]
fn only_a_retry_lifts_a_hold() {
    let hold = Hold::OfficerSuspended;
    for direct in requests() {
        let mut it = Office::new();
        for sent in [&held(&direct, hold), &queued(&direct), &direct] {
            assert_eq!(it.rejects(sent), Rejection::Held { hold });
        }
        let accepted = it.accepts(&it.retry(&direct, 2, &[]));
        assert_eq!(it.send(&direct).result, accepted.result);
        let receipt = it.receipt(&direct).unwrap();
        assert_eq!((receipt.attempt, &receipt.officer), (2, &direct.actor));
        assert_eq!(receipt.reviewed_by.unwrap().as_str(), "colleague");

        let mut transferred = direct;
        transferred.actor.role = registrar("79").role;
        assert!(matches!(
            it.rejects(&transferred),
            Rejection::NotAllowed { .. }
        ));
    }
}

#[test]
fn an_expired_key_needs_a_retry_which_keeps_the_intake_time() {
    let mut it = Office::new();
    let direct = it.notice();
    it.now.0 += 31 * DAY;
    assert_eq!(it.rejects(&queued(&direct)), Rejection::KeyExpired);
    it.accepts(&it.retry(&direct, 2, &[]));
    let stay = it.registry.view.short_stays().next().unwrap();
    assert_eq!(
        (stay.late, stay.intake, stay.provenance.time),
        (false, Some(NOON), it.now)
    );
}

#[test]
fn dates_are_judged_at_intake_which_is_never_after_the_decision() {
    let mut it = Office::new();
    it.now.0 += 3 * DAY;
    it.accepts(&queued_with(&it.notice(), |it| {
        it.intake = Timestamp(i64::MAX)
    }));
    let stay = it.registry.view.short_stays().next().unwrap();
    assert_eq!((stay.late, stay.intake), (true, Some(it.now)));

    let unborn = queued_with(&birth(2, "40", "Lê Thị Thúy"), |it| it.intake.0 -= DAY);
    assert!(matches!(
        it.rejects(&unborn),
        Rejection::DateInFuture { .. }
    ));

    // Only the year of this death is known, so it counts from the day it was reported.
    it.accepts(&queued(&it.death(3)));
    let version = it.registry.record(1);
    assert_eq!((version.since, version.intake), (Some(today()), Some(NOON)));
}

#[test]
fn another_command_under_the_key_never_gets_or_changes_the_outcome() {
    let notice = Office::new().notice();
    let other = Envelope {
        key: notice.key,
        ..Office::new().death(2)
    };
    for first in [queued(&notice), notice] {
        let mut it = Office::new();
        let accepted = it.accepts(&first);
        for sent in [&queued(&other), &other] {
            assert_eq!(it.rejects(sent), Rejection::IdempotencyKeyReused);
        }
        assert_eq!(it.send(&first).result, accepted.result);
    }
}

#[test]
fn a_full_key_table_decides_nothing() {
    let mut it = Office::new();
    let counters = it.registry.view.counters().unwrap();
    it.registry.view.absorb([Mutation::PutCounters(Counters {
        keys: KEYS_STORED_MAX,
        ..counters
    })]);
    assert_eq!(it.rejects(&queued(&it.notice())), Rejection::KeysFull);
    it.registry.view.absorb([Mutation::PutCounters(counters)]);
    it.accepts(&queued(&it.notice()));
}

#[test]
fn a_birth_from_two_provinces_gets_one_pin_but_twins_get_two() {
    let mut it = Office::new();
    let first = made(&it.accepts(&birth(1, "01", "Lê Thị Thúy"))).clone();
    it.accepts(&queued(&birth(2, "40", "Lê Thị Thủy")));
    it.accepts(&queued(&birth(3, "40", "Lê Thị Mai")));

    let (again, hold) = (birth(4, "40", "Lê Thị Thúy"), Hold::ProbableDuplicate);
    for sent in [&queued(&again), &again, &it.retry(&again, 2, &[])] {
        assert_eq!(it.rejects(sent), Rejection::Held { hold });
        assert_eq!(it.receipt(&again).unwrap().candidates, [first.person]);
    }
    let dismissed = it.accepts(&it.retry(&again, 3, &[first.person]));
    assert_eq!(duplicates(&dismissed), [first.person]);

    // The officer was wrong. After the merge, the tracking number leads to the kept record.
    it.merge(first.pin.unwrap(), made(&dismissed).pin.unwrap());
    let kept = it
        .receipt(&again)
        .unwrap()
        .person(&it.registry.view)
        .unwrap();
    assert_eq!(kept.unwrap().pin, first.pin);
}

#[test]
fn a_birth_with_a_similar_date_is_held_but_twins_and_later_siblings_are_not() {
    const NAME: &str = "Lê Thị Thúy";
    let (hold, unregistered) = (Hold::ProbableDuplicate, Pin::parse("040190000001").ok());
    let own = Some(Office::new().pin);
    for pins in [
        [own, own],
        [own, None],
        [None, own],
        [None, None],
        [unregistered; 2],
    ] {
        let [known, given] = pins.map(|pin| named("Trần Thị Lan", pin));
        let mut it = Office::new();
        it.accepts(&child(1, NAME, day("2025-03-04"), known.clone()));
        for (number, name, born) in [
            (2, "Lê Thị Thủy", "2025-03-05"),
            (3, "Lê Thị Mai", "2025-03-04"),
            (4, NAME, "2026-06-20"),
        ] {
            let sibling = child(number, name, day(born), given.clone());
            assert!(duplicates(&it.accepts(&queued(&sibling))).is_empty());
        }
        for born in ["2025-03-05", "2025-02-26", "2025-04-03", "2026-03-04"] {
            let mut it = Office::new();
            let first = it.accepts(&child(1, NAME, day("2025-03-04"), known.clone()));
            let first = made(&first).person;
            let again = child(5, NAME, day(born), given.clone());
            assert_eq!(it.rejects(&queued(&again)), Rejection::Held { hold });
            assert_eq!(it.receipt(&again).unwrap().candidates, [first]);
            it.accepts(&it.retry(&again, 2, &[first]));
        }
    }
}

#[test]
fn a_direct_birth_with_a_similar_date_is_flagged_until_the_other_record_is_voided() {
    for level in [FeatureLevel::RELEASE_0_4, FeatureLevel::LATEST] {
        let mut it = Office::at(level);
        let mother = named("Trần Thị Lan", Some(it.pin));
        let [first, second] = [(1, "2025-03-04"), (2, "2025-04-12")].map(|(number, born)| {
            it.accepts(&child(number, "Lê Thị Thúy", day(born), mother.clone()))
        });
        let is_flagged = duplicates(&second) == [made(&first).person];
        assert_eq!(is_flagged, level == FeatureLevel::LATEST);
        for (number, step) in [(3, VoidStep::Request), (4, VoidStep::Confirm)] {
            let void = VoidRecord {
                step,
                whose: made(&first).pin.unwrap().into(),
                import: None,
                reason: reason(),
            };
            it.accepts(&envelope(number, 0, Command::VoidRecord(void.into())));
        }
        let second = it.registry.view.version(made(&second).person);
        assert_eq!(second.unwrap().unwrap().possible_duplicate(), None);
    }
}

/// Offices of one node queue entries about one person, which arrive in any order.
#[test]
fn no_item_is_accepted_over_one_that_its_officer_could_not_see() {
    use Entry::{Absence, Notice, Residence};
    // Each area, the areas whose items it sees, and what it may enter.
    const OFFICES: [(&str, &[&str], &[Entry]); 3] = [
        (HOME, &[HOME], &[Residence, Absence]),
        (HOST, &[HOST], &[Residence, Notice]),
        ("40", &[HOME, HOST, "40"], &[Residence, Absence, Notice]),
    ];
    let (mut held, mut followed) = (0, 0);
    for seed in 0..200_u64 {
        let mut draws = blake3::Hasher::new()
            .update(&seed.to_le_bytes())
            .finalize_xof();
        let mut below = |bound: usize| {
            let mut byte = [0];
            draws.fill(&mut byte);
            usize::from(byte[0]) % bound
        };
        let mut it = Office::new().with_two_wards();
        it.now.0 += DAY;
        let mut waiting = Vec::from_iter(1..=6_u8);
        let mut accepted: Vec<(u8, &str, Entry)> = Vec::new();
        while !waiting.is_empty() {
            let intake = waiting.remove(below(waiting.len()));
            let (area, sees, entries) = OFFICES[below(OFFICES.len())];
            let entry = entries[below(entries.len())];
            let direct = it.at_host(intake.into(), area, entry);
            let sent = queued_with(&direct, |it| it.intake.0 += i64::from(intake));
            let earlier = Vec::from_iter(accepted.iter().filter(|it| it.2 == entry));
            let saw_all = earlier
                .iter()
                .all(|it| it.0 < intake && sees.contains(&it.1));
            match it.send(&sent).result {
                Ok(_) if saw_all => {
                    followed += earlier.len();
                    accepted.push((intake, area, entry));
                }
                Err(Rejection::VersionConflict { .. }) if !saw_all => held += 1,
                other => panic!("seed {seed}, item {intake}: {other:?}"),
            }
        }
    }
    assert!(held > 0 && followed > 0);
}

#[test]
fn from_level_5_an_unseen_change_through_the_same_node_needs_review() {
    for level in [FeatureLevel::RELEASE_0_4, FeatureLevel::LATEST] {
        // Another ward's item, and a direct write that had not reached the replica.
        for (area, is_queued) in [(HOST, true), ("40", false)] {
            let mut it = Office::at(level).with_two_wards();
            it.now.0 += DAY;
            let first = it.at_host(1, HOME, Entry::Residence);
            it.accepts(&if is_queued { queued(&first) } else { first });
            let second = it.at_host(2, area, Entry::Residence);
            let result = it
                .send(&queued_with(&second, |it| it.intake.0 += DAY))
                .result;
            let conflicts = matches!(result, Err(Rejection::VersionConflict { .. }));
            assert_eq!(conflicts, level == FeatureLevel::LATEST, "{result:?}");
            it.accepts(&it.retry(&second, 2, &[]));
        }
    }
}

#[test]
fn a_stay_replaces_that_of_a_merged_record_only_after_review() {
    let mut it = Office::new();
    it.accepts(&it.stay(1, "79", None));
    let mut data = person("Trần Thị Lan", "1990", Sex::Female, &province("40"));
    data.permanent_residence = province("40");
    let kept = it.pin;
    it.pin = made(&it.accepts(&registration(2, 8, data))).pin.unwrap();
    it.now.0 += DAY;
    it.merge(kept, it.pin);
    let direct = it.stay(3, "01", None);
    assert!(matches!(
        it.rejects(&queued(&direct)),
        Rejection::VersionConflict { .. }
    ));
    it.accepts(&it.retry(&direct, 2, &[]));
}

#[test]
fn items_about_one_person_apply_in_order() {
    let mut it = Office::new();
    it.now.0 += DAY;
    for (ms, direct) in (0..).zip([it.stay(1, "01", None), it.stay(2, "79", None), it.death(3)]) {
        it.accepts(&queued_with(&direct, |it| it.intake.0 += ms));
    }
    assert_eq!(
        it.rejects(&queued(&it.death(4))),
        Rejection::PersonAlreadyDeceased
    );
}

#[test]
fn a_stay_replaces_a_later_one_only_after_review() {
    let absent = Some(AbsenceCase::Measure);
    for (same, other) in [(None, absent), (absent, None)] {
        let mut it = Office::new();
        let direct = it.stay(1, "01", same);
        let conflict = |at| Rejection::VersionConflict {
            current: VersionNumber(at),
        };
        it.now.0 += DAY;
        it.accepts(&it.stay(2, "79", same));
        it.rejects(&held(&direct, Hold::OfficerSuspended));
        assert_eq!(it.rejects(&it.retry(&direct, 2, &[])), conflict(2));
        it.accepts(&it.stay(3, "48", same));
        assert_eq!(it.rejects(&it.retry(&direct, 3, &[])), conflict(3));
        it.accepts(&it.stay(4, "48", other));
        it.accepts(&it.retry(&direct, 4, &[]));
    }
}

#[test]
fn no_retry_repeats_a_short_stay_that_was_entered_from_the_same_paper() {
    let mut it = Office::new();
    let notice = it.notice();
    let mut by_hand = notice.clone();
    by_hand.key = IdempotencyKey::new(it.now, [9; 10]);
    it.accepts(&by_hand);
    for sent in [queued(&notice), it.retry(&notice, 2, &[])] {
        assert_eq!(it.rejects(&sent), Rejection::FormAlreadyRegistered);
    }
}

#[test]
fn a_death_that_was_annulled_after_intake_needs_review() {
    let mut it = Office::new();
    it.now.0 += DAY;
    it.accepts(&queued(&it.death(1)));
    let annul = AnnulDeath {
        whose: it.pin.into(),
        expected_version: VersionNumber(2),
        reason: reason(),
    };
    it.accepts(&envelope(2, 0, Command::AnnulDeath(annul.into())));
    let current = VersionNumber(3);
    assert_eq!(
        it.rejects(&queued(&it.death(3))),
        Rejection::VersionConflict { current }
    );
}

#[test]
fn a_change_between_the_cut_and_the_intake_needs_review() {
    for (replica_days, is_accepted) in [(0, false), (1, true)] {
        let mut it = Office::new();
        let mut elsewhere = it.stay(2, "79", None);
        elsewhere.actor.admitted_by.0 += 1;
        it.now.0 += DAY;
        it.accepts(&elsewhere);
        it.now.0 += DAY;
        let sent = queued_with(&it.stay(1, "01", None), |it| {
            it.intake.0 += 2 * DAY;
            it.replica_time.0 += replica_days * DAY;
        });
        assert_eq!(it.send(&sent).result.is_ok(), is_accepted);
    }
}

#[test]
fn another_province_cannot_decide_an_item() {
    let own = birth(1, "40", "Lê Thị Thúy");
    let mut foreign = birth(1, "01", "Lê Thị Mai");
    foreign.actor.principal = own.actor.principal.clone();
    for first in [&held(&own, Hold::OfficerSuspended), &own] {
        let mut it = Office::new();
        it.send(first);
        let before = it.receipt(&own);
        for sent in [held(&foreign, Hold::Withdrawn), it.retry(&foreign, 2, &[])] {
            assert!(matches!(it.rejects(&sent), Rejection::NotAllowed { .. }));
        }
        assert_eq!(it.receipt(&own), before);
        it.accepts(&it.retry(&own, 2, &[]));
    }
}

#[test]
fn a_notice_that_was_also_entered_elsewhere_needs_review() {
    let mut it = Office::new();
    let direct = it.notice();
    it.now.0 += DAY;
    it.accepts(&envelope(2, 0, direct.command.clone()));
    assert!(matches!(
        it.rejects(&queued(&direct)),
        Rejection::VersionConflict { .. }
    ));
    it.accepts(&it.retry(&direct, 2, &[]));
}

#[test]
fn queuing_grants_nothing() {
    let mut it = Office::new();
    let elsewhere = Envelope {
        actor: registrar("01"),
        ..birth(1, "40", "Lê Thị Thúy")
    };
    let form = registration(
        2,
        0,
        person("Lê Thị Mai", "1980", Sex::Female, &province("40")),
    );
    for sent in [queued(&elsewhere), queued(&form)] {
        it.rejects(&sent);
        assert!(authorise([units()], sent).is_err());
    }
    assert!(authorise([units()], held(&elsewhere, Hold::Withdrawn)).is_ok());
}

#[test]
fn a_province_may_queue_a_test_birth_but_not_send_one_directly() {
    for (area, is_queued, is_allowed) in [
        ("40", true, true),
        ("40", false, false),
        ("412", true, false),
    ] {
        let mut sent = birth(1, "40", "Lê Thị Thúy");
        sent.actor = registrar(area);
        if let Command::RegisterBirth(it) = &mut sent.command {
            it.birth_registration_place = province("99");
        }
        let sent = if is_queued { queued(&sent) } else { sent };
        assert_eq!(Office::new().send(&sent).result.is_ok(), is_allowed);
        assert_eq!(authorise([units()], sent).is_ok(), is_allowed);
    }
}

#[test]
fn a_queued_command_needs_level_3_and_prefetches_like_a_direct_one() {
    for direct in requests() {
        assert_eq!(queued(&direct).feature_level(), FeatureLevel::RELEASE_0_3);
        let [wrapped, plain] = [queued(&direct), direct].map(|sent| {
            let mut keys = Vec::new();
            prefetch_keys(&sent, None, |key| keys.push(key));
            keys
        });
        assert_eq!(wrapped, plain);
    }
}

#[test]
fn tracking_numbers_depend_on_principal_and_key() {
    let of = |area, number| Tracking::of(&registrar(area).principal, key(number));
    assert_ne!(of("40", 1), of("40", 2));
    assert_ne!(of("40", 1), of("01", 1));
}

proptest! {
    #[test]
    fn a_tracking_number_is_read_as_people_type_it(bytes: [u8; 10], junk: String) {
        let tracking = Tracking::from_bytes(bytes);
        let text = tracking.to_string();
        let sloppy = text.to_lowercase().replace('0', "o").replace('1', "l").replace('-', " ");
        for typed in [&text, &text[2..], &sloppy, &text.replace('-', "")] {
            prop_assert_eq!(Tracking::parse(typed).unwrap(), tracking);
        }
        for wrong in [&text[..20], &format!("{text}0"), &format!("{}U", &text[..20])] {
            prop_assert!(Tracking::parse(wrong).is_err());
        }
        let _ = Tracking::parse(&junk);
    }
}
