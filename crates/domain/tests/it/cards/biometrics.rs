//! The biometric gate on approval and delivery, and the review of findings.

mod identity;

use CardStep::{Approve, Check, Deliver, RecordHolderCheck, RecordScreening, Return, Withdraw};
use FindingKind::{Duplicate as Hit, FewFingers, HolderMismatch, HolderUnverified, Portrait};
use ReviewDecision::{Cleared, Confirmed};

use super::*;

fn found(round: u32, kinds: &[FindingKind]) -> MatchResult {
    MatchResult {
        round,
        findings: kinds.iter().map(|kind| (*kind).into()).collect(),
    }
}

impl Registry {
    /// A registry that requires matching, with a checked first application.
    fn checked(born: &str) -> Self {
        let mut registry = Self::with(FeatureLevel::LATEST, born, NOON);
        registry.report_progress(0, 0);
        registry.steps(&life_cycle(CardGround::FirstIssue)[..3]);
        registry
    }

    fn report_progress(&mut self, from: u64, enrolled: u64) {
        let enrolment = Some((
            from,
            EnrolmentProgress {
                enrolled,
                ..Default::default()
            },
        ));
        let settings = CardSettings {
            enrolment,
            ..Default::default()
        };
        self.send(centre(), Command::ConfigureCards(settings.into()))
            .unwrap();
    }

    pub(super) fn review(
        &mut self,
        officer: Actor,
        file: u64,
        decision: ReviewDecision,
    ) -> Result<CardState, CardRule> {
        let command = CardCommand {
            pin: self.pin,
            card: Some(CardId(file)),
            expected_version: None,
            serial: None,
            reason: Some(reason()),
            objection: None,
            step: CardStep::Review(decision),
        };
        self.send(officer, Command::Card(command.into()))
            .map_err(rule)?;
        Ok(self.card(file).state)
    }
}

#[test]
fn a_result_counts_once_and_only_for_its_own_capture() {
    let mut registry = Registry::checked("1990-05-17");
    assert_eq!(registry.step(Approve), Err(CardRule::MatcherPending));
    registry.steps(&[RecordScreening(found(1, &[]))]);
    assert_eq!(registry.card(1).version, VersionNumber(3));
    registry.steps(&[Approve, Return, CardStep::Capture(capture(2)), Check]);
    assert_eq!(
        registry.step(RecordScreening(found(1, &[]))),
        Err(CardRule::Round)
    );
    assert_eq!(registry.step(Approve), Err(CardRule::MatcherPending));
    registry.steps(&[RecordScreening(found(2, &[Hit]))]);
    assert_eq!(
        registry.step(RecordScreening(found(2, &[]))),
        Err(CardRule::State)
    );
    assert_eq!(
        registry.review(centre(), 1, Confirmed),
        Ok(CardState::Rejected)
    );
}

#[test]
fn a_hit_outlasts_a_new_capture_a_new_application_and_a_merge() {
    let mut registry = Registry::checked("1990-05-17");
    registry.steps(&[RecordScreening(found(1, &[Hit, Portrait])), Return]);
    registry
        .step_as(registrar("40"), None, CardStep::Capture(capture(2)))
        .unwrap();
    registry.steps(&[RecordScreening(found(2, &[])), Check]);
    assert_eq!(
        Vec::from_iter(registry.card(1).checks.open().map(|it| it.kind)),
        [Hit]
    );
    assert_eq!(registry.step(Approve), Err(CardRule::ReviewOpen));
    let reapply = |registry: &mut Registry| {
        registry.steps(&life_cycle(CardGround::FirstIssue)[..3]);
        registry.steps(&[RecordScreening(found(1, &[]))]);
        assert_eq!(registry.step(Approve), Err(CardRule::ReviewOpen));
    };
    registry.steps(&[Withdraw]);
    reapply(&mut registry);
    registry.cause(CardCause::Merged);
    reapply(&mut registry);
    assert_eq!(
        registry.review(centre(), 3, Cleared),
        Err(CardRule::NoFindings)
    );
    assert_eq!(
        registry.review(centre(), 1, Cleared),
        Ok(CardState::Withdrawn)
    );
    registry.steps(&[Approve]);
}

#[test]
fn an_officer_cannot_review_their_own_capture_even_after_another() {
    let mut registry = Registry::checked("1990-05-17");
    registry.steps(&[Return]);
    registry
        .step_as(centre(), None, CardStep::Capture(capture(2)))
        .unwrap();
    registry.steps(&[
        RecordScreening(found(2, &[Hit])),
        CardStep::Capture(capture(3)),
        Check,
    ]);
    assert_eq!(
        registry.review(centre(), 1, Cleared),
        Err(CardRule::OwnFinding)
    );
    registry
        .review(actor("reviewer@central", Role::Centre), 1, Cleared)
        .unwrap();
    assert_eq!(registry.step(Approve), Err(CardRule::MatcherPending));
}

#[test]
fn an_officer_cannot_approve_their_own_images_that_a_colleague_has_kept() {
    for (level, kept, expected) in [
        (FeatureLevel::LATEST, 13, Err(CardRule::OwnCapture)),
        (FeatureLevel::LATEST, 0, Ok(())),
        (FeatureLevel::RELEASE_0_4, 13, Ok(())),
    ] {
        let mut registry = Registry::with(level, "1990-05-17", NOON);
        registry.steps(&[CardStep::Apply(CardGround::FirstIssue)]);
        registry
            .step_as(centre(), None, CardStep::Capture(capture(1)))
            .unwrap();
        let mut next = capture(2);
        for hash in next.images.values_mut().skip(kept) {
            hash[0] = 0;
        }
        registry.steps(&[Return, CardStep::Capture(next), Check]);
        let (card, names) = (registry.card(1), [CommandName::ApproveCard]);
        let offers = law::offers_on_card(&registry.view, &centre(), &card, &names, registry.now);
        assert_eq!(
            offers.unwrap()[0].1 == law::Offer::Allowed,
            expected.is_ok()
        );
        assert_eq!(registry.step(Approve), expected);
    }
}

#[test]
fn the_applicant_is_told_the_stated_objection_or_the_one_that_findings_imply() {
    let object = |registry: &mut Registry, step: CardStep| {
        let command = CardCommand {
            pin: registry.pin,
            card: None,
            expected_version: None,
            serial: None,
            reason: Some(reason()),
            objection: Some(CardObjection::Documents),
            step,
        };
        let sent = registry.send(centre(), Command::Card(command.into()));
        sent.map(drop).map_err(rule)
    };
    let told = |registry: &Registry, file: u64| registry.card(file).objection_for_applicant();
    let mut registry = Registry::checked("1990-05-17");
    object(&mut registry, Return).unwrap();
    assert_eq!(told(&registry, 1), Some(CardObjection::Documents));
    registry.steps(&[Check, RecordScreening(found(1, &[Hit, Portrait]))]);
    assert_eq!(told(&registry, 1), None);
    // An open hit is not disclosed.
    registry.steps(&[Return]);
    assert_eq!(told(&registry, 1), Some(CardObjection::Portrait));
    registry.steps(&[Check]);
    object(&mut registry, Return).unwrap();
    registry.review(centre(), 1, Confirmed).unwrap();
    assert_eq!(told(&registry, 1), Some(CardObjection::Identity));

    registry.steps(&[CardStep::Apply(CardGround::FirstIssue)]);
    object(&mut registry, CardStep::Reject).unwrap();
    assert_eq!(told(&registry, 2), Some(CardObjection::Documents));

    let mut earlier = Registry::with(FeatureLevel::RELEASE_0_4, "1990-05-17", NOON);
    earlier.steps(&life_cycle(CardGround::FirstIssue)[..3]);
    assert_eq!(object(&mut earlier, Return), Err(CardRule::NotEnabled));
}

#[test]
fn delivery_needs_a_recent_check_of_the_holder_or_a_review() {
    let mut registry = Registry::checked("1990-05-17");
    let (steps, matched) = (
        life_cycle(CardGround::FirstIssue),
        RecordHolderCheck(found(1, &[])),
    );
    registry.steps(&[RecordScreening(found(1, &[]))]);
    registry.steps(&steps[3..6]);
    registry.steps(&[matched.clone(), CardStep::Spoil]);
    registry.steps(&steps[4..6]);
    assert_eq!(registry.step(Deliver), Err(CardRule::HolderUnverified));
    registry.step(matched.clone()).unwrap();
    registry.now.0 += 3_600_001;
    assert_eq!(registry.step(Deliver), Err(CardRule::HolderUnverified));
    registry.steps(&[RecordHolderCheck(found(1, &[HolderMismatch])), matched]);
    assert_eq!(registry.step(Deliver), Err(CardRule::ReviewOpen));
    assert_eq!(
        registry.review(centre(), 1, Confirmed),
        Ok(CardState::Produced)
    );
    assert_eq!(registry.step(Deliver), Err(CardRule::HolderUnverified));
    registry.steps(&[RecordHolderCheck(found(1, &[HolderUnverified]))]);
    registry.review(centre(), 1, Cleared).unwrap();
    assert_eq!(
        registry.view.reference_card(&registry.record()).unwrap(),
        None
    );
    registry.steps(&[Deliver]);
    assert_eq!(
        registry.view.reference_card(&registry.record()).unwrap(),
        Some(registry.card(1))
    );
}

#[test]
fn a_hold_and_not_the_missing_fingers_explains_why_delivery_is_not_offered() {
    let mut registry = Registry::new();
    registry.steps(&life_cycle(CardGround::FirstIssue));
    registry.report_progress(0, 0);
    let steps = life_cycle(CardGround::Damaged);
    registry.steps(&steps[..3]);
    registry.steps(&[RecordScreening(found(1, &[]))]);
    registry.steps(&steps[3..6]);
    let offer = |registry: &Registry| {
        let (card, names) = (registry.card(2), [CommandName::DeliverCard]);
        let offers = law::offers_on_card(&registry.view, &centre(), &card, &names, registry.now);
        offers.unwrap().remove(0).1
    };
    assert_eq!(offer(&registry), law::Offer::Allowed);
    registry.steps(&[CardStep::Hold]);
    let (rule, state) = (CardRule::CardHeld, None);
    let held = Rejection::CardRefused { rule, state };
    assert_eq!(offer(&registry), law::Offer::Refused(held));
}

#[test]
fn a_childs_exemption_does_not_survive_a_corrected_birth_date() {
    let mut registry = Registry::checked("2021-12-01");
    registry.now = day("2027-11-30").midnight_in_viet_nam();
    registry.steps(&[RecordScreening(found(1, &[FewFingers])), Approve]);
    registry.correct(|data| data.birth_date = BirthDate::parse("2021-11-30").unwrap());
    registry.steps(&[Check, RecordScreening(found(1, &[FewFingers]))]);
    assert_eq!(registry.step(Approve), Err(CardRule::ReviewOpen));
}

#[test]
fn a_childs_exemptions_are_judged_at_approval() {
    use CardRule::{NotEnabled, PortraitNeeded, PrintsNeeded};
    use MissingReason::{Injured, TooYoung};
    for (level, portrait, missing, matching, approved, expected) in [
        (3, false, TooYoung, true, "2027-11-30", Ok(())),
        (3, true, TooYoung, true, "2027-12-01", Err(PrintsNeeded)),
        (3, true, TooYoung, false, "2027-12-01", Err(PrintsNeeded)),
        (3, true, Injured, true, "2027-12-01", Err(PrintsNeeded)),
        (3, false, Injured, false, "2027-12-01", Err(PortraitNeeded)),
        (2, true, TooYoung, true, "2027-12-01", Ok(())),
        (2, false, TooYoung, true, "2027-11-30", Err(NotEnabled)),
    ] {
        let mut registry = Registry::with(FeatureLevel(level), "2021-12-01", NOON);
        let mut images = capture(1);
        images
            .images
            .retain(|it, _| portrait && *it == ImagePosition::Portrait);
        images
            .missing
            .extend(ImagePosition::ALL[..10].iter().map(|it| (*it, missing)));
        assert!(images.faults(false).is_empty());
        registry.steps(&[CardStep::Apply(CardGround::FirstIssue)]);
        let result = registry.step(CardStep::Capture(images)).and_then(|()| {
            if matching {
                registry.report_progress(0, 0);
                registry.steps(&[RecordScreening(found(1, &[FewFingers]))]);
            }
            registry.steps(&[Check]);
            registry.now = day(approved).midnight_in_viet_nam();
            registry.step(Approve)
        });
        assert_eq!(result, expected);
        if matches!(result, Err(PrintsNeeded | PortraitNeeded)) {
            let mut faceless = capture(2);
            faceless.images.remove(&ImagePosition::Portrait);
            registry.steps(&[Return]);
            assert_eq!(
                registry.step(CardStep::Capture(faceless)),
                Err(PortraitNeeded)
            );
            registry.steps(&[
                CardStep::Capture(capture(2)),
                RecordScreening(found(2, &[])),
                Check,
                Approve,
            ]);
        }
    }
}

#[test]
fn only_a_small_child_is_too_young_for_prints_at_the_counter() {
    let refused = Err(CardRule::OldEnoughForPrints);
    for (level, born, expected) in [
        (FeatureLevel::LATEST, "1976-05-17", refused),
        (FeatureLevel::LATEST, "2021-12-01", refused),
        (FeatureLevel::LATEST, "2021-12-02", Ok(())),
        (FeatureLevel::RELEASE_0_4, "1976-05-17", Ok(())),
    ] {
        let mut registry = Registry::with(level, born, NOON);
        registry.now = day("2027-12-01").midnight_in_viet_nam();
        let (mut images, finger) = (capture(1), ImagePosition::LeftRing);
        images.images.remove(&finger);
        images.missing.insert(finger, MissingReason::TooYoung);
        registry.steps(&[CardStep::Apply(CardGround::FirstIssue)]);
        assert_eq!(registry.step(CardStep::Capture(images)), expected, "{born}");
    }
}

#[test]
fn findings_within_a_capture_need_level_three_and_a_review() {
    for kind in [FindingKind::RepeatedFinger, FindingKind::SlapMismatch] {
        for level in [2, 3].map(FeatureLevel) {
            let mut registry = Registry::with(level, "1990", NOON);
            registry.steps(&life_cycle(CardGround::FirstIssue)[..3]);
            if level.0 == 2 {
                assert_eq!(
                    registry.step(RecordScreening(found(1, &[kind]))),
                    Err(CardRule::NotEnabled)
                );
            }
            registry.steps(&[RecordScreening(found(1, &[kind.at_level(level)]))]);
            assert_eq!(registry.step(Approve), Err(CardRule::ReviewOpen));
        }
    }
}

#[test]
fn an_imported_card_is_renewed_with_matching_on() {
    let mut registry = Registry::with(FeatureLevel::LATEST, "2002-05-17", NOON);
    registry.report_progress(0, 0);
    registry.steps(&[import::row("2021-04-15", CardState::Active)]);
    let steps = life_cycle(CardGround::RenewalAge);
    registry.steps(&steps[..3]);
    assert_eq!(
        registry.view.reference_card(&registry.record()).unwrap(),
        None
    );
    registry.steps(&[RecordScreening(found(1, &[]))]);
    registry.steps(&steps[3..6]);
    registry.steps(&[RecordHolderCheck(found(1, &[])), Deliver]);
    assert_eq!(
        [101, 201].map(|it| registry.validity(it)),
        [CardValidity::Replaced, CardValidity::Valid]
    );
}

#[test]
fn only_the_centre_suspends_matching_and_the_leader_does_not_resume_it() {
    let mut registry = Registry::checked("1990-05-17");
    let set = |mode| {
        Command::ConfigureCards(
            CardSettings {
                matching: Some(mode),
                ..Default::default()
            }
            .into(),
        )
    };
    registry.report_progress(0, 1);
    assert!(
        registry
            .send(registrar("40"), set(MatchingMode::Suspended))
            .is_err()
    );
    registry
        .send(centre(), set(MatchingMode::Suspended))
        .unwrap();
    registry.report_progress(1, 2);
    assert_eq!(registry.view.enrolment_progress().unwrap().enrolled, 0);
    registry.steps(&life_cycle(CardGround::FirstIssue)[3..6]);
    registry
        .send(centre(), set(MatchingMode::Required))
        .unwrap();
    assert_eq!(registry.step(Deliver), Err(CardRule::MatcherPending));
}

#[test]
fn histories_that_reuse_a_file_number_give_the_matcher_different_ids() {
    let [one, other] = [10, 20].map(|salt| {
        let mut registry = Registry::new();
        registry.sent = salt;
        registry.steps(&life_cycle(CardGround::FirstIssue)[..2]);
        registry.view.enrolment(1).unwrap()
    });
    assert_eq!(one.capture, other.capture);
    assert_ne!(one.subject, other.subject);
}
