//! The life cycle of cards, the law on expiry and deadlines, and the effects of record changes.

mod biometrics;
mod holds;
mod import;
mod retention;
mod signers;

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::cards::*;
use banyan_domain::law::policy::Denial;
use banyan_domain::statistics::{Period, Report, RowKey};
use banyan_domain::*;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::fixtures::{self, NOON, actor, centre, day, envelope, person, province, registrar};

fn capture(round: u32) -> Capture {
    let images = ImagePosition::ALL
        .iter()
        .map(|position| (*position, [*position as u8; 32]));
    Capture {
        round,
        images: images.collect(),
        missing: BTreeMap::new(),
        features: None,
    }
}

/// The lease of a worker that names no signer.
fn unsigned_lease(seconds: u32) -> CardStep {
    CardStep::Lease {
        seconds,
        signer: None,
    }
}

/// From the application to the delivery.
fn life_cycle(ground: CardGround) -> [CardStep; 7] {
    use CardStep::*;
    [
        Apply(ground),
        Capture(capture(1)),
        Check,
        Approve,
        unsigned_lease(60),
        Produce([1; 32]),
        Deliver,
    ]
}

/// A registry with one resident of province 40.
struct Registry {
    view: MemoryView,
    now: Timestamp,
    sent: u64,
    pin: Pin,
}

impl Registry {
    fn new() -> Self {
        Self::with(FeatureLevel::LATEST, "1990-05-17", NOON)
    }

    fn with(level: FeatureLevel, born: &str, now: Timestamp) -> Self {
        let pin = Pin::parse("040190000001").unwrap();
        let mut registry = Self {
            view: MemoryView::at_level(level),
            now,
            sent: 0,
            pin,
        };
        registry.pin = registry.register(born);
        registry
    }

    fn register(&mut self, born: &str) -> Pin {
        let mut data = person("Trần Thị Lan", born, Sex::Female, &province("40"));
        data.current_residence = province("40");
        let accepted = self.send(centre(), fixtures::registration(0, 0, data).command);
        accepted.unwrap().version().unwrap().pin.unwrap()
    }

    /// Sends every command twice: the retry must give the same result and change no card.
    fn send(&mut self, actor: Actor, command: Command) -> Result<Accepted, Rejection> {
        self.sent += 1;
        let mut bits = [0; 10];
        bits[2..].copy_from_slice(&self.sent.to_be_bytes());
        let envelope = Envelope {
            actor,
            key: IdempotencyKey::new(self.now, bits),
            ..envelope(self.sent, self.sent, command)
        };
        let context = ApplyContext {
            time: self.now,
            ..fixtures::context(self.sent, 0)
        };
        fixtures::commit_and_retry(&mut self.view, &context, &envelope).result
    }

    /// Upgrades from level 4, one record at a time.
    fn upgrade(&mut self) {
        let level = FeatureLevel::RELEASE_0_5;
        for person in 1..self.view.counters().unwrap().next_person {
            self.sent += 1;
            let position = fixtures::context(self.sent, 0).position;
            let mutations = legacy::migrate_to(level, &self.view, position, person..person + 1);
            self.view.absorb(mutations.unwrap());
        }
        self.view.set_level(level);
    }

    /// The card holders of each province in a year, from the statistics.
    fn holders(&self, year: u16) -> [i64; 2] {
        let homes = ["40", "79"].map(|code| Locality::of(&province(code), &Place::default()));
        let report = Report::sum(Units::first_list(), None, year, homes, |scope| {
            let row = RowKey(scope, Period::Cohort(1990));
            Ok(vec![(row, self.view.statistics_row(&row)?)])
        });
        let parts = report.unwrap().parts;
        homes.map(|home| parts[&home.province.map(AreaCode::Province)].card_holders)
    }

    fn step_as(
        &mut self,
        actor: Actor,
        serial: Option<u64>,
        step: CardStep,
    ) -> Result<(), Rejection> {
        let command = CardCommand {
            pin: self.pin,
            card: None,
            expected_version: None,
            serial: serial.map(Serial),
            reason: None,
            objection: None,
            step,
        };
        self.send(actor, Command::Card(Box::new(command))).map(drop)
    }

    fn step(&mut self, step: CardStep) -> Result<(), CardRule> {
        let actor = match step.name().metadata().submitters {
            Submitters::Centre => centre(),
            _ => registrar("40"),
        };
        self.step_as(actor, None, step).map_err(rule)
    }

    fn steps(&mut self, steps: &[CardStep]) {
        for step in steps {
            assert_eq!(self.step(step.clone()), Ok(()), "{}", step.name());
        }
    }

    fn card(&self, id: u64) -> Card {
        self.view.referenced_card(CardId(id)).unwrap()
    }

    fn validity(&self, serial: u64) -> CardValidity {
        self.card(serial / 100)
            .validity(Serial(serial), CalendarDate::in_viet_nam(self.now))
    }

    fn record(&self) -> PersonVersion {
        self.view.version(PersonId(1)).unwrap().unwrap()
    }

    fn correct(&mut self, change: impl FnOnce(&mut PersonData)) {
        let PersonVersion {
            mut data, version, ..
        } = self.record();
        change(std::sync::Arc::make_mut(&mut data));
        let command = CorrectPerson {
            whose: self.pin.into(),
            expected_version: version,
            since: None,
            data,
            reason: reason(),
            confirm: Vec::new(),
            assumed: Vec::new(),
            to_head: None,
        };
        self.send(centre(), Command::CorrectPerson(Box::new(command)))
            .unwrap();
    }

    fn duplicate(
        &mut self,
        step: DuplicateStep,
        pin: Pin,
        other: PersonRef,
    ) -> Result<Accepted, Rejection> {
        let officer = match step {
            DuplicateStep::Merge => actor("reviewer@central", Role::Centre),
            _ => centre(),
        };
        let command = Duplicate {
            take: Vec::new(),
            keep: Vec::new(),
            step,
            pin,
            other,
            expected: None,
            reason: reason(),
        };
        self.send(officer, Command::Duplicate(Box::new(command)))
    }

    fn merge(&mut self, kept: Pin, closed: Pin) -> Result<Accepted, Rejection> {
        self.duplicate(DuplicateStep::Report, kept, closed.into())?;
        self.duplicate(DuplicateStep::Merge, kept, closed.into())
    }

    fn cause(&mut self, cause: CardCause) {
        let reviewer = actor("reviewer@central", Role::Centre);
        let pin = self.pin;
        let command = match cause {
            CardCause::DataChanged => {
                return self
                    .correct(|data| data.name = PersonName::parse("Trần Thị Loan").unwrap());
            }
            CardCause::NationalityLost => {
                return self.correct(|data| data.nationalities = nationality("FR"));
            }
            CardCause::Death => fixtures::death_of(pin, "2026-11-01", Place::default()),
            CardCause::NewPin => {
                self.correct(|data| data.sex = Sex::Male);
                Command::ReestablishPin(Box::new(ReestablishPin {
                    pin,
                    expected_version: self.record().version,
                    reason: reason(),
                }))
            }
            CardCause::Merged => {
                let kept = self.register("1990-05-17");
                self.merge(kept, pin).unwrap();
                return;
            }
        };
        self.send(reviewer, command).unwrap();
    }
}

fn reason() -> Reason {
    Reason::new("test").unwrap()
}

fn nationality(code: &str) -> Nationalities {
    Nationalities::new(vec![CountryCode::new(code).unwrap()]).unwrap()
}

fn rule(rejection: Rejection) -> CardRule {
    match rejection {
        Rejection::CardRefused { rule, .. } => rule,
        other => panic!("{other}"),
    }
}

#[test]
fn expiry_follows_the_renewal_ages_and_the_two_year_rule() {
    for (born, issued, expected) in [
        ("2000-06-15", "2023-06-14", Some("2025-06-15")),
        ("2000-06-15", "2023-06-15", Some("2040-06-15")),
        ("1986-03-01", "2026-03-01", Some("2046-03-01")),
        ("1968-03-01", "2026-02-28", Some("2028-03-01")),
        ("1968-03-01", "2026-03-01", None),
        ("2004-02-29", "2027-02-27", Some("2029-02-28")),
        ("2004-02-29", "2027-02-28", Some("2044-02-29")),
        ("2004-02-29", "2042-02-28", Some("2064-02-29")),
        ("1990", "2027-12-31", Some("2030-01-01")),
        ("1990", "2028-01-01", Some("2050-01-01")),
        ("2020-01-10", "2024-06-30", Some("2045-01-10")),
        ("2020-01-10", "2024-07-01", Some("2034-01-10")),
        ("2012-01-10", "2024-07-01", Some("2037-01-10")),
    ] {
        let expires = expiry(BirthDate::parse(born).unwrap(), day(issued));
        assert_eq!(
            expires.map(|day| day.to_string()).as_deref(),
            expected,
            "{born} {issued}"
        );
    }
}

#[test]
fn deadlines_count_working_days() {
    let due = |ground, applied| deadline(ground, day(applied), &BTreeSet::new()).to_string();
    assert_eq!(due(CardGround::FirstIssue, "2026-12-25"), "2027-01-05");
    assert_eq!(due(CardGround::Lost, "2024-06-28"), "2024-07-19");
    assert_eq!(due(CardGround::Lost, "2024-07-01"), "2024-07-10");

    let mut registry = Registry::new();
    registry.now = day("2026-12-25").midnight_in_viet_nam();
    let holidays = [(2027, [day("2027-01-01"), day("2027-01-02")].into())].into();
    let settings = Command::ConfigureCards(Box::new(CardSettings {
        holidays,
        ..Default::default()
    }));
    assert!(registry.send(registrar("40"), settings.clone()).is_err());
    registry.send(centre(), settings).unwrap();
    registry.steps(&[CardStep::Apply(CardGround::FirstIssue)]);
    assert_eq!(registry.card(1).due.to_string(), "2027-01-06");
}

#[test]
fn the_shipped_calendar_applies_from_level_three_until_the_centre_replaces_it() {
    let own = |worked: &[&str]| CardSettings {
        holidays: [(2027, [day("2027-02-05")].into())].into(),
        working_days: worked.iter().map(|it| (2027, [day(it)].into())).collect(),
        ..Default::default()
    };
    for (level, settings, applied, due) in [
        (2, vec![], "2027-02-03", "2027-02-12"),
        (3, vec![], "2027-02-03", "2027-02-19"),
        (3, vec![], "2026-08-17", "2026-08-25"),
        (3, vec![own(&["2027-02-06"])], "2027-02-03", "2027-02-12"),
        (
            3,
            vec![own(&["2027-02-06"]), own(&[])],
            "2027-02-03",
            "2027-02-15",
        ),
    ] {
        let mut registry = Registry::with(
            FeatureLevel(level),
            "1990",
            day(applied).midnight_in_viet_nam(),
        );
        for one in settings {
            registry
                .send(centre(), Command::ConfigureCards(one.into()))
                .unwrap();
        }
        registry.steps(&[CardStep::Apply(CardGround::FirstIssue)]);
        assert_eq!(registry.card(1).due.to_string(), due);
    }
    let shipped = Calendar::from_year(&Registry::new().view, 2026).unwrap();
    assert_eq!(
        (shipped.holidays.len(), shipped.working_days.len()),
        (30, 2)
    );
}

#[test]
fn the_chip_size_can_be_set_from_level_three() {
    for (level, bytes) in [(2, CHIP_BYTES_DEFAULT), (3, 40_000)] {
        let mut registry = Registry::with(FeatureLevel(level), "1990", NOON);
        let settings = CardSettings {
            chip_bytes: Some(40_000),
            ..Default::default()
        };
        let result = registry.send(centre(), Command::ConfigureCards(settings.into()));
        assert_eq!(
            (result.is_ok(), registry.view.chip_bytes().unwrap()),
            (level == 3, bytes)
        );
    }
}

#[test]
fn an_early_renewal_has_its_own_rule_from_level_three() {
    for level in [2, 3] {
        let mut registry = Registry::with(FeatureLevel(level), "1990-05-17", NOON);
        registry.steps(&life_cycle(CardGround::FirstIssue));
        let renew = CardStep::Apply(CardGround::RenewalAge);
        registry.now = day("2028-05-16").midnight_in_viet_nam();
        let error = registry.step_as(centre(), None, renew.clone()).unwrap_err();
        let expected = if level == 3 {
            CardRule::RenewalTooEarly
        } else {
            CardRule::Ground
        };
        assert_eq!(rule(error), expected);
        registry.now = day("2028-05-17").midnight_in_viet_nam();
        registry.steps(&[renew]);
    }
}

#[test]
fn a_card_is_valid_from_its_delivery_until_it_expires_or_is_replaced() {
    let mut registry = Registry::new();
    registry.steps(&life_cycle(CardGround::FirstIssue));
    for ground in [CardGround::FirstIssue, CardGround::Lost, CardGround::NewPin] {
        assert_eq!(
            registry.step(CardStep::Apply(ground)),
            Err(CardRule::Ground)
        );
    }
    registry.now = day("2030-05-17").midnight_in_viet_nam();
    registry.steps(&life_cycle(CardGround::RenewalAge)[..6]);
    assert_eq!(
        registry.step(CardStep::Apply(CardGround::Damaged)),
        Err(CardRule::ApplicationOpen)
    );
    assert_eq!(
        [101, 201, 202].map(|serial| registry.validity(serial)),
        [
            CardValidity::Valid,
            CardValidity::NotDelivered,
            CardValidity::Unknown
        ]
    );
    registry.now = day("2030-05-18").midnight_in_viet_nam();
    assert_eq!(registry.validity(101), CardValidity::Expired);
    registry.steps(&[CardStep::Hold]);
    assert_eq!(registry.step(CardStep::Deliver), Err(CardRule::CardHeld));
    registry.steps(&[CardStep::Release, CardStep::Deliver]);
    assert_eq!(
        [101, 201].map(|serial| registry.validity(serial)),
        [CardValidity::Replaced, CardValidity::Valid]
    );
    registry.steps(&[CardStep::ReportLost]);
    registry.steps(&life_cycle(CardGround::Lost));
    assert_eq!(
        [201, 301].map(|serial| registry.validity(serial)),
        [CardValidity::Lost, CardValidity::Valid]
    );
}

#[test]
fn no_step_can_be_skipped() {
    let steps = life_cycle(CardGround::FirstIssue);
    let mut registry = Registry::new();
    for done in 0..5 {
        registry.steps(&steps[done..=done]);
        for early in &steps[done + 2..] {
            assert_eq!(registry.step(early.clone()), Err(CardRule::State));
        }
    }
}

#[test]
fn the_capturing_officer_cannot_approve_and_earlier_captures_are_kept() {
    let mut registry = Registry::new();
    registry.steps(&life_cycle(CardGround::FirstIssue)[..3]);
    registry.steps(&[CardStep::Return]);
    assert_eq!(
        registry.step(CardStep::Capture(capture(1))),
        Err(CardRule::Round)
    );
    registry
        .step_as(centre(), None, CardStep::Capture(capture(2)))
        .unwrap();
    let event = registry
        .view
        .card_event(CardId(1), VersionNumber(5))
        .unwrap();
    assert_eq!(event.superseded, Some(capture(1)));
    registry.steps(&[CardStep::Check]);
    assert_eq!(registry.step(CardStep::Approve), Err(CardRule::OwnCapture));
}

#[test]
fn a_worker_that_lost_its_lease_cannot_record_its_card() {
    let mut registry = Registry::new();
    registry.steps(&life_cycle(CardGround::FirstIssue)[..5]);
    registry.now.0 += 59_999;
    assert_eq!(registry.step(unsigned_lease(60)), Err(CardRule::Leased));
    registry.now.0 += 1;
    registry.steps(&[unsigned_lease(60)]);
    for step in [CardStep::Produce([2; 32]), CardStep::Deliver] {
        assert_eq!(
            registry
                .step_as(centre(), Some(101), step.clone())
                .map_err(rule),
            Err(CardRule::Serial)
        );
        registry.step_as(centre(), Some(102), step).unwrap();
    }
    assert_eq!(
        [101, 102].map(|serial| registry.validity(serial)),
        [CardValidity::Spoiled, CardValidity::Valid]
    );
    let event = registry
        .view
        .card_event(CardId(1), VersionNumber(6))
        .unwrap();
    assert_eq!(event.spoiled, Some(Serial(101)));
}

#[test]
fn serials_never_run_into_the_next_file() {
    let mut registry = Registry::new();
    registry.steps(&life_cycle(CardGround::FirstIssue)[..4]);
    for _ in 0..99 {
        registry.steps(&[unsigned_lease(1), CardStep::Spoil]);
    }
    assert_eq!(
        registry.step(unsigned_lease(1)),
        Err(CardRule::PrintsExhausted)
    );
}

#[test]
fn each_change_to_the_record_has_its_effect_at_every_stage() {
    for &cause in CardCause::ALL {
        for done in 1..=6 {
            let mut registry = Registry::new();
            registry.steps(&life_cycle(CardGround::FirstIssue));
            registry.steps(&life_cycle(CardGround::Damaged)[..done]);
            registry.cause(cause);
            let reopened = if done == 1 {
                CardState::Received
            } else {
                CardState::Captured
            };
            let expected = match cause {
                CardCause::DataChanged => [CardState::Active, reopened],
                CardCause::NewPin => [CardState::Revoked, reopened],
                // The kept record has no card of its own.
                CardCause::Merged => [CardState::Active, CardState::Cancelled],
                _ => [CardState::Revoked, CardState::Cancelled],
            };
            let (held, open) = (registry.card(1), registry.card(2));
            assert_eq!(
                [held.state, open.state],
                expected,
                "{cause:?} after {done} steps"
            );
            let cause_held = Some(cause).filter(|it| *it != CardCause::Merged);
            assert_eq!((held.cause, held.pin), (cause_held, registry.pin));
            assert_eq!(
                (open.approval, Some(open.pin)),
                (None, registry.record().pin)
            );
            assert_eq!(registry.validity(201) == CardValidity::Spoiled, done >= 5);
        }
    }
}

#[test]
fn a_merge_keeps_the_only_card_and_parting_returns_it() {
    let mut registry = Registry::new();
    registry.steps(&life_cycle(CardGround::FirstIssue));
    let holder = registry.record().person;
    registry.cause(CardCause::Merged);
    assert_eq!(registry.validity(101), CardValidity::Valid);
    registry
        .duplicate(DuplicateStep::Part, registry.pin, PersonRef::Record(holder))
        .unwrap();
    assert_eq!(
        (registry.validity(101), registry.card(1).person),
        (CardValidity::Valid, holder)
    );
    assert_eq!(registry.holders(2026), [1, 0]);
}

#[test]
fn only_identity_changes_flag_a_card_and_only_printed_changes_undo_an_approval() {
    let mut registry = Registry::new();
    registry.steps(&life_cycle(CardGround::FirstIssue));
    registry.steps(&life_cycle(CardGround::Request)[..4]);
    let seen = |registry: &Registry| (registry.card(1).outdated, registry.card(2).state);
    registry.correct(|data| data.blood_group = BloodGroup::from_code(1));
    assert_eq!(seen(&registry), (false, CardState::Approved));
    registry.correct(|data| data.permanent_residence = province("01"));
    assert_eq!(seen(&registry), (false, CardState::Captured));
    registry.cause(CardCause::DataChanged);
    assert_eq!(seen(&registry), (true, CardState::Captured));
}

#[test]
fn only_eligible_persons_can_apply() {
    let first = CardStep::Apply(CardGround::FirstIssue);
    assert_eq!(
        Registry::with(FeatureLevel::FIRST, "1990", NOON).step(first.clone()),
        Err(CardRule::NotEnabled)
    );
    let mut child = Registry::with(
        FeatureLevel::LATEST,
        "2012-01-10",
        day("2024-06-30").midnight_in_viet_nam(),
    );
    assert_eq!(child.step(first.clone()), Err(CardRule::TooYoung));
    child.now = day("2024-07-01").midnight_in_viet_nam();
    assert_eq!(child.step(first), Ok(()));

    let mut registry = Registry::new();
    registry.steps(&life_cycle(CardGround::FirstIssue));
    let again = CardStep::Apply(CardGround::NationalityRestored);
    registry.cause(CardCause::NationalityLost);
    assert_eq!(registry.step(again.clone()), Err(CardRule::NotNational));
    registry.correct(|data| data.nationalities = nationality("VN"));
    assert_eq!(registry.step(again.clone()), Ok(()));
    registry.cause(CardCause::Death);
    assert_eq!(registry.step(again), Err(CardRule::NotLiving));
}

#[test]
fn an_office_finishes_its_application_after_the_person_moves() {
    let mut registry = Registry::new();
    let outside = Err(Rejection::NotAllowed {
        denial: Denial::OutsideArea,
    });
    let steps = life_cycle(CardGround::FirstIssue);
    assert_eq!(
        registry.step_as(registrar("01"), None, steps[0].clone()),
        outside
    );
    registry.correct(|data| data.permanent_residence = province("01"));
    registry
        .step_as(registrar("01"), None, steps[0].clone())
        .unwrap();
    registry.correct(|data| data.permanent_residence = province("79"));
    registry.steps(&steps[1..6]);
    registry
        .step_as(registrar("01"), None, CardStep::Deliver)
        .unwrap();
    for step in [CardStep::Hold, CardStep::Check] {
        assert_eq!(registry.step_as(registrar("01"), None, step), outside);
    }
    assert_eq!(registry.card(1).province, province("79").province);
    registry.correct(|data| data.permanent_residence = province("48"));
    assert_eq!(
        registry.card(1).province,
        province("48").province,
        "the card follows its holder"
    );
}

#[test]
fn statistics_count_a_card_at_its_holders_home_while_it_is_current() {
    for cause in CardCause::ALL {
        let mut registry = Registry::new();
        for (ground, before) in [
            (CardGround::FirstIssue, 0),
            (CardGround::Damaged, 1),
            (CardGround::Lost, 0),
        ] {
            if ground == CardGround::Lost {
                registry.steps(&[CardStep::Hold, CardStep::Release, CardStep::ReportLost]);
            }
            registry.steps(&life_cycle(ground)[..6]);
            assert_eq!(registry.holders(2026), [before, 0]);
            registry.steps(&[CardStep::Deliver]);
            assert_eq!(registry.holders(2026), [1, 0]);
        }
        registry.correct(|data| data.permanent_residence = province("79"));
        assert_eq!(
            [2030, 2031].map(|year| registry.holders(year)),
            [[0, 1], [0, 0]]
        );
        registry.cause(*cause);
        assert_eq!(
            registry.holders(2026),
            [
                0,
                i64::from(matches!(cause, CardCause::DataChanged | CardCause::Merged))
            ],
            "{cause:?}"
        );
    }
}

#[test]
fn a_capture_accounts_for_every_finger() {
    use ImagePosition::*;
    let faulty = |capture: &Capture| {
        Vec::from_iter(capture.faults(true).into_iter().map(|fault| fault.field))
    };
    let mut capture = capture(1);
    capture
        .images
        .retain(|position, _| ![LeftThumb, Thumbs].contains(position));
    assert_eq!(faulty(&capture), ["left-thumb", "thumbs"]);
    capture.missing = [LeftThumb, RightThumb]
        .map(|finger| (finger, MissingReason::Absent))
        .into();
    assert_eq!(faulty(&capture), ["right-thumb"]);
    capture.images.remove(&RightThumb);
    assert!(faulty(&capture).is_empty());
    capture.images.insert(LeftRing, capture.images[&RightRing]);
    capture.missing.insert(Portrait, MissingReason::Injured);
    assert_eq!(faulty(&capture), ["left-ring", "portrait"]);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::with_cases(48) })]

    #[test]
    fn any_sequence_leaves_one_open_file_and_one_valid_card(
        choices in prop::collection::vec((0..12_usize, 1..12_usize, 0..8_usize, 4..16_usize), 40),
    ) {
        use CardStep::*;
        let mut registry = Registry::new();
        registry.steps(&life_cycle(CardGround::FirstIssue));
        let (mut revoked, mut signed_by) = (BTreeSet::new(), None);
        for (round, (ground, length, other, revoke_at)) in (0_u64..).zip(choices) {
            // A signer serves two rounds. In the third, an older worker names none.
            let signer = (round % 3 < 2).then_some(1 + round / 3);
            let others = [Return, Withdraw, Reject, Spoil, ReportLost, Hold, Release, Revoke];
            let steps = life_cycle(CardGround::ALL[ground]).into_iter().take(length);
            for (at, step) in steps.chain([others[other].clone()]).enumerate() {
                registry.now.0 += 25_000;
                if let Some(id) = signer.filter(|_| at == revoke_at) {
                    signers::revoke(&mut registry, id).unwrap();
                    revoked.insert(id);
                }
                let step = signer.filter(|_| step == unsigned_lease(60)).map_or(step, signers::lease);
                match registry.step(step.clone()).map(|()| step) {
                    Ok(Lease { .. }) => signed_by = signer,
                    Ok(Deliver) => prop_assert!(
                        signed_by.is_none_or(|id| !revoked.contains(&id)),
                        "a revoked signer's card was delivered"
                    ),
                    _ => {}
                }
                let total = registry.view.card_number(&CardKey::Total).unwrap();
                let states: Vec<_> = (1..=total).map(|id| registry.card(id).state).collect();
                prop_assert!(states.iter().filter(|state| state.is_open()).count() <= 1);
                prop_assert!(states.iter().filter(|state| state.is_current()).count() <= 1);
            }
        }
    }
}

#[test]
fn a_card_is_approved_only_with_an_address() {
    let steps = life_cycle(CardGround::FirstIssue);
    for (level, result) in [
        (FeatureLevel::RELEASE_0_3, Ok(())),
        (FeatureLevel::LATEST, Err(CardRule::NoAddress)),
    ] {
        let mut registry = Registry::with(level, "1990-05-17", NOON);
        registry.correct(|data| data.current_residence = Place::default());
        registry.steps(&steps[..3]);
        assert_eq!(registry.step(CardStep::Approve), result);
    }
    let mut registry = Registry::new();
    registry.steps(&steps[..4]);
    registry.correct(|data| data.current_residence = province("79"));
    assert_eq!(registry.card(1).state, CardState::Captured);
}

#[test]
fn a_step_is_offered_exactly_if_it_is_accepted() {
    use CardStep::*;
    let life = life_cycle(CardGround::FirstIssue);
    let steps = [
        Check, Approve, Deliver, Spoil, Return, Withdraw, Reject, ReportLost, Hold, Release, Revoke,
    ];
    for done in 1..=life.len() {
        for officer in [centre(), registrar("40"), registrar("79")] {
            for step in &steps {
                let mut registry = Registry::new();
                registry.steps(&life[..done]);
                let (card, name) = (registry.card(1), step.name());
                let offers =
                    law::offers_on_card(&registry.view, &officer, &card, &[name], registry.now);
                let (_, offer) = offers.unwrap().remove(0);
                let taken = registry.step_as(officer.clone(), None, step.clone());
                assert_eq!(offer == law::Offer::Allowed, taken.is_ok(), "{done} {name}");
            }
        }
    }
}
