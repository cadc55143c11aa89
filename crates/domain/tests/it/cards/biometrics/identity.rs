//! A confirmed duplicate or mismatch belongs to the person, and stops all of their files.

use CardRule::{FindingUnresolved, NothingToResolve, ReviewOpen};
use CardStep::Produce;
use FindingKind::Mismatch;
use ReviewDecision::Resolved;

use super::*;

fn compared(round: u32, kind: FindingKind, (file, other_round): (u64, u32)) -> MatchResult {
    let other = Some(CaptureRef {
        card: CardId(file),
        round: other_round,
    });
    let findings = vec![BiometricFinding {
        other,
        ..kind.into()
    }];
    MatchResult { round, findings }
}

impl Registry {
    /// File 1 is another person's, whose PIN is returned. File 2 matches it, and is withdrawn.
    fn with_hit(level: FeatureLevel) -> (Self, Pin) {
        let mut registry = Self::with(level, "1990-05-17", NOON);
        registry.report_progress(0, 0);
        let other = registry.pin;
        registry.apply_and_pass();
        registry.pin = registry.register("1990-05-17");
        registry.steps(&life_cycle(CardGround::FirstIssue)[..3]);
        registry.steps(&[RecordScreening(compared(1, Hit, (1, 1))), Withdraw]);
        (registry, other)
    }

    fn apply_and_pass(&mut self) {
        self.steps(&life_cycle(CardGround::FirstIssue)[..3]);
        self.steps(&[RecordScreening(found(1, &[]))]);
    }

    fn late_hit(&mut self, file: u64, result: MatchResult) -> Result<(), CardRule> {
        let command = CardCommand {
            pin: self.pin,
            card: Some(CardId(file)),
            expected_version: None,
            serial: None,
            reason: None,
            objection: None,
            step: CardStep::RecordLateHits(result),
        };
        let sent = self.send(centre(), Command::Card(command.into()));
        sent.map(drop).map_err(rule)
    }

    fn set_matching(&mut self, mode: MatchingMode) {
        let settings = CardSettings {
            matching: Some(mode),
            ..Default::default()
        };
        self.send(centre(), Command::ConfigureCards(settings.into()))
            .unwrap();
    }

    fn applicant(&self) -> PersonVersion {
        let person = self.view.person_by_pin(&self.pin).unwrap().unwrap();
        self.view.version(person).unwrap().unwrap()
    }

    fn stop(&self) -> Option<BiometricStop> {
        BiometricStop::of(&self.view, &self.applicant()).unwrap()
    }

    fn earlier(&self, file: u64) -> Vec<(u64, u32)> {
        let earlier = earlier_captures(&self.view, &self.applicant(), &self.card(file)).unwrap();
        Vec::from_iter(earlier.iter().map(|(id, capture)| (id.0, capture.round)))
    }
}

#[test]
fn a_file_with_other_fingers_is_not_produced_after_a_withdrawn_duplicate_is_confirmed() {
    let (mut registry, _) = Registry::with_hit(FeatureLevel::LATEST);
    assert_eq!(
        registry.review(centre(), 2, Confirmed),
        Ok(CardState::Withdrawn)
    );
    // The new fingers match nobody, so the file has no finding of its own.
    registry.apply_and_pass();
    assert_eq!(registry.card(3).checks.findings, []);
    assert_eq!(registry.step(Approve), Err(FindingUnresolved));
    assert_eq!(registry.step(unsigned_lease(60)), Err(CardRule::State));
}

#[test]
fn a_confirmed_duplicate_stops_a_later_file_until_the_centre_resolves_it() {
    let (mut registry, other) = Registry::with_hit(FeatureLevel::LATEST);
    registry.apply_and_pass();
    assert_eq!(registry.stop(), Some(BiometricStop::Review(CardId(2))));
    assert_eq!(
        registry.review(centre(), 2, Resolved),
        Err(NothingToResolve)
    );
    registry.review(centre(), 2, Confirmed).unwrap();
    assert_eq!(registry.stop(), Some(BiometricStop::Confirmed(CardId(2))));
    assert_eq!(registry.step(Approve), Err(FindingUnresolved));
    assert_eq!(
        registry.review(centre(), 2, Cleared),
        Err(CardRule::NoFindings)
    );

    // Neither suspended checks nor the expiry of the images lift it.
    registry.set_matching(MatchingMode::Suspended);
    retention::keep_for(&mut registry, 1).unwrap();
    registry.now.0 += 2 * 86_400_000;
    registry.register("1991-01-01");
    assert!(have_images_expired(&registry.view, &registry.card(2)).unwrap());
    assert_eq!(registry.step(Approve), Err(FindingUnresolved));

    // The person who was matched is not stopped.
    let applicant = std::mem::replace(&mut registry.pin, other);
    registry.steps(&[Approve]);
    registry.pin = applicant;
    assert_eq!(
        registry.review(centre(), 2, Resolved),
        Ok(CardState::Withdrawn)
    );
    registry.steps(&life_cycle(CardGround::FirstIssue)[3..]);
}

#[test]
fn a_duplicate_confirmed_at_level_four_stops_production_and_delivery_after_the_upgrade() {
    let steps = [
        Approve,
        unsigned_lease(60),
        Produce([1; 32]),
        RecordHolderCheck(found(1, &[])),
        Deliver,
    ];
    for done in [0, 1, 2, 4] {
        let (mut registry, _) = Registry::with_hit(FeatureLevel::RELEASE_0_4);
        registry.review(centre(), 2, Confirmed).unwrap();
        registry.apply_and_pass();
        registry.steps(&steps[..done]);
        registry.view.set_level(FeatureLevel::LATEST);
        assert_eq!(registry.step(steps[done].clone()), Err(FindingUnresolved));
        registry.review(centre(), 2, Resolved).unwrap();
        registry.steps(&steps[done..]);
    }
}

#[test]
fn a_merge_explains_a_duplicate_until_the_records_are_parted() {
    let (mut registry, other) = Registry::with_hit(FeatureLevel::LATEST);
    registry.review(centre(), 2, Confirmed).unwrap();
    registry.apply_and_pass();
    registry.merge(registry.pin, other).unwrap();
    assert_eq!(registry.stop(), None);
    // The file was not compared with the captures that are now the person's own.
    assert_eq!(registry.step(Approve), Err(CardRule::MatcherPending));
    assert_eq!(registry.earlier(3), [(1, 1), (2, 1)]);
    registry.steps(&[RecordScreening(found(1, &[])), Approve]);

    let closed = PersonRef::Record(PersonId(1));
    registry
        .duplicate(DuplicateStep::Part, registry.pin, closed)
        .unwrap();
    assert_eq!(registry.step(unsigned_lease(60)), Err(FindingUnresolved));
    assert!(registry.card(1).awaits_screening() && registry.card(3).awaits_screening());
}

#[test]
fn a_merge_with_a_third_record_carries_the_stop() {
    let (mut registry, _) = Registry::with_hit(FeatureLevel::LATEST);
    registry.review(centre(), 2, Confirmed).unwrap();
    let third = registry.register("1990-05-17");
    registry.merge(third, registry.pin).unwrap();
    registry.pin = third;
    registry.apply_and_pass();
    assert_eq!(registry.step(Approve), Err(FindingUnresolved));
    registry.review(centre(), 2, Resolved).unwrap();
    registry.steps(&[Approve]);
}

#[test]
fn voiding_the_other_record_explains_a_duplicate() {
    let (mut registry, other) = Registry::with_hit(FeatureLevel::LATEST);
    registry.review(centre(), 2, Confirmed).unwrap();
    registry.apply_and_pass();
    for (officer, step) in [
        (centre(), VoidStep::Request),
        (actor("reviewer@central", Role::Centre), VoidStep::Confirm),
    ] {
        assert_eq!(registry.step(Approve), Err(FindingUnresolved));
        let void = VoidRecord {
            step,
            whose: other.into(),
            import: None,
            reason: reason(),
        };
        registry
            .send(officer, Command::VoidRecord(void.into()))
            .unwrap();
    }
    registry.steps(&[Approve]);
}

#[test]
fn an_imported_card_does_not_lift_the_stop() {
    let (mut registry, _) = Registry::with_hit(FeatureLevel::LATEST);
    registry.review(centre(), 2, Confirmed).unwrap();
    registry.steps(&[import::row("2021-04-15", CardState::Active)]);
    registry.steps(&life_cycle(CardGround::Damaged)[..3]);
    registry.steps(&[RecordScreening(found(1, &[]))]);
    assert_eq!(registry.step(Approve), Err(FindingUnresolved));
}

#[test]
fn the_officer_who_took_the_prints_cannot_resolve_them() {
    let (mut registry, reviewer) = (Registry::new(), actor("reviewer@central", Role::Centre));
    registry.steps(&[CardStep::Apply(CardGround::FirstIssue)]);
    registry
        .step_as(centre(), None, CardStep::Capture(capture(1)))
        .unwrap();
    registry.steps(&[
        RecordScreening(found(1, &[Hit])),
        CardStep::Capture(capture(2)),
    ]);
    registry.review(reviewer.clone(), 1, Confirmed).unwrap();
    assert_eq!(
        registry.review(centre(), 1, Resolved),
        Err(CardRule::OwnFinding)
    );
    registry.review(reviewer, 1, Resolved).unwrap();
}

#[test]
fn a_capture_is_compared_with_the_earlier_ones_that_no_review_or_delivery_has_settled() {
    let mut registry = Registry::checked("1990-05-17");
    registry.steps(&[Return, CardStep::Capture(capture(2))]);
    assert_eq!(registry.earlier(1), [(1, 1)]);
    registry.steps(&[RecordScreening(compared(2, Mismatch, (1, 1)))]);
    registry.review(centre(), 1, Cleared).unwrap();
    registry.steps(&[Withdraw]);

    let captured = &life_cycle(CardGround::FirstIssue)[..3];
    registry.steps(captured);
    assert_eq!(registry.earlier(2), [(1, 2)]);
    registry.steps(&[RecordScreening(compared(1, Mismatch, (1, 2)))]);
    registry.review(centre(), 2, Confirmed).unwrap();
    registry.apply_and_pass();
    assert_eq!(registry.earlier(3), [(1, 2)]);
    assert_eq!(registry.step(Approve), Err(FindingUnresolved));
    registry.review(centre(), 2, Resolved).unwrap();

    registry.set_matching(MatchingMode::Suspended);
    registry.steps(&life_cycle(CardGround::FirstIssue)[3..]);
    registry.steps(&life_cycle(CardGround::Damaged)[..2]);
    assert_eq!(registry.earlier(4), []);
}

#[test]
fn a_late_hit_sends_a_file_in_any_state_to_review_once() {
    for (done, confirmed) in [(4, CardState::Rejected), (7, CardState::Active)] {
        let mut registry = Registry::with(FeatureLevel::RELEASE_0_4, "1990-05-17", NOON);
        registry.steps(&life_cycle(CardGround::FirstIssue));
        registry.pin = registry.register("1991-05-17");
        registry.steps(&life_cycle(CardGround::FirstIssue)[..done]);
        let hit = compared(1, Hit, (1, 1));
        assert_eq!(registry.late_hit(2, hit.clone()), Err(CardRule::NotEnabled));
        registry.view.set_level(FeatureLevel::LATEST);
        assert_eq!(
            registry.late_hit(2, compared(2, Hit, (1, 1))),
            Err(CardRule::Round)
        );
        registry.late_hit(2, hit.clone()).unwrap();
        if confirmed == CardState::Rejected {
            assert_eq!(registry.step(unsigned_lease(60)), Err(ReviewOpen));
        }
        assert_eq!(registry.review(centre(), 2, Confirmed), Ok(confirmed));
        registry.late_hit(2, hit).unwrap();
        assert_eq!(registry.stop(), Some(BiometricStop::Confirmed(CardId(2))));
    }
}

#[test]
fn a_finding_on_a_revoked_card_keeps_the_ground_of_the_next_application() {
    let mut registry = Registry::new();
    registry.steps(&life_cycle(CardGround::FirstIssue));
    registry.cause(CardCause::NewPin);
    registry.late_hit(1, found(1, &[Hit])).unwrap();
    registry.review(centre(), 1, Cleared).unwrap();
    registry.steps(&life_cycle(CardGround::NewPin));
}

/// A finding as the test remembers it. Persons are numbered from 0.
struct Remembered {
    file: u64,
    applicant: usize,
    other: usize,
    decision: Option<ReviewDecision>,
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::with_cases(32) })]

    /// Three persons apply. The second record may be merged into the first, and parted again.
    #[test]
    fn a_file_proceeds_exactly_if_no_duplicate_of_its_person_stands(
        choices in prop::collection::vec((0..3_usize, 0..12_usize, 0..60_u64), 60),
    ) {
        let mut registry = Registry::new();
        let pins = [registry.pin, registry.register("1990-05-17"), registry.register("1991-05-17")];
        for pin in pins {
            registry.pin = pin;
            registry.steps(&life_cycle(CardGround::FirstIssue)[..3]);
        }
        let (mut findings, mut is_merged) = (Vec::<Remembered>::new(), false);
        for (person, action, pick) in choices {
            let merged = is_merged;
            let kept = move |person: usize| if merged && person == 1 { 0 } else { person };
            let total = registry.view.card_number(&CardKey::Total).unwrap();
            let file = 1 + pick % total;
            let applicant = registry.card(file).person.0 as usize - 1;
            registry.pin = pins[kept(applicant)];
            match action {
                0 | 1 if findings.iter().all(|it| it.file != file) && applicant != person => {
                    registry.late_hit(file, compared(1, Hit, (person as u64 + 1, 1))).unwrap();
                    findings.push(Remembered { file, applicant, other: person, decision: None });
                }
                2..=4 if !findings.is_empty() => {
                    let at = pick as usize % findings.len();
                    let finding = &mut findings[at];
                    let decision = match finding.decision {
                        None if person == 0 => Cleared,
                        None => Confirmed,
                        Some(Confirmed) if person == 0 => Resolved,
                        Some(_) => continue,
                    };
                    registry.pin = pins[kept(finding.applicant)];
                    registry.review(centre(), finding.file, decision).unwrap();
                    finding.decision = Some(decision);
                }
                5 if merged => {
                    let closed = PersonRef::Record(PersonId(2));
                    is_merged = registry.duplicate(DuplicateStep::Part, pins[0], closed).is_err();
                }
                5 => is_merged = registry.merge(pins[0], pins[1]).is_ok(),
                _ => {
                    registry.pin = pins[kept(person)];
                    let own = findings.iter().filter(|it| kept(it.applicant) == kept(person));
                    let own = Vec::from_iter(own);
                    let stands = |it: &&Remembered| {
                        it.decision == Some(Confirmed) && kept(it.other) != kept(person)
                    };
                    let expected = if own.iter().any(|it| it.decision.is_none()) {
                        Err(ReviewOpen)
                    } else if own.iter().any(stands) {
                        Err(FindingUnresolved)
                    } else {
                        Ok(())
                    };
                    let record = registry.applicant().person;
                    let latest = registry.view.latest_card(record).unwrap().unwrap();
                    let step = match latest.state {
                        CardState::Checked => Approve,
                        CardState::Approved => unsigned_lease(60),
                        CardState::Printing => Produce([1; 32]),
                        CardState::Produced => Deliver,
                        CardState::Captured => {
                            registry.steps(&[Check]);
                            continue;
                        }
                        _ => {
                            let mut grounds = CardGround::ALL.iter().copied();
                            let mut applies = |it| registry.step(CardStep::Apply(it)).is_ok();
                            prop_assert!(grounds.any(&mut applies));
                            registry.steps(&[CardStep::Capture(capture(1)), Check]);
                            continue;
                        }
                    };
                    prop_assert_eq!(registry.step(step), expected);
                }
            }
        }
    }
}
