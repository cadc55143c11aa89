//! The retention of the images of rejected and withdrawn applications.

use banyan_domain::cards::have_images_expired;

use super::*;

const DAY_MS: i64 = 86_400_000;

pub(super) fn keep_for(registry: &mut Registry, days: u32) -> Result<Accepted, Rejection> {
    let settings = CardSettings {
        image_retention_days: Some(days),
        ..Default::default()
    };
    registry.send(centre(), Command::ConfigureCards(Box::new(settings)))
}

#[test]
fn only_abandoned_applications_expire_and_a_longer_period_brings_nothing_back() {
    let mut registry = Registry::new();
    let captured = &life_cycle(CardGround::FirstIssue)[..2];
    for _ in 0..2 {
        registry.steps(captured);
        registry.steps(&[CardStep::Withdraw]);
        registry.now.0 += 10 * DAY_MS;
    }
    registry.steps(captured);
    let expired = |registry: &Registry| {
        [1, 2, 3].map(|id| have_images_expired(&registry.view, &registry.card(id)).unwrap())
    };
    assert_eq!(expired(&registry), [false; 3]);
    for days in [15, 100, 0] {
        keep_for(&mut registry, days).unwrap();
        assert_eq!(expired(&registry), [true, false, false], "{days}");
    }
    keep_for(&mut registry, 15).unwrap();
    registry.now.0 += 400 * DAY_MS;
    registry.register("1991-01-01");
    assert_eq!(expired(&registry), [true, true, false]);
}

#[test]
fn a_period_needs_level_4() {
    let mut registry = Registry::with(FeatureLevel::RELEASE_0_3, "1990-05-17", NOON);
    keep_for(&mut registry, 15).unwrap_err();
}

#[test]
fn a_cancelled_application_expires_and_a_parting_then_leaves_it_closed() {
    for (days, state) in [(10, CardState::Captured), (20, CardState::Cancelled)] {
        let mut registry = Registry::new();
        registry.steps(&life_cycle(CardGround::FirstIssue)[..2]);
        let holder = PersonRef::Record(registry.record().person);
        registry.cause(CardCause::Merged);
        registry.now.0 += days * DAY_MS;
        keep_for(&mut registry, 15).unwrap();
        registry
            .duplicate(DuplicateStep::Part, registry.pin, holder)
            .unwrap();
        let card = registry.card(1);
        let expired = have_images_expired(&registry.view, &card).unwrap();
        assert_eq!((card.state, expired), (state, days > 15));
    }
}

impl Registry {
    /// A registry that keeps images for a day, with a withdrawn application.
    fn withdrawn(level: FeatureLevel) -> Self {
        let mut registry = Self::with(level, "1990-05-17", NOON);
        keep_for(&mut registry, 1).unwrap();
        registry.steps(&life_cycle(CardGround::FirstIssue)[..2]);
        registry.steps(&[CardStep::Withdraw]);
        registry
    }

    /// A new person applies with the fingers of the first file.
    fn apply_as_duplicate(&mut self, born: &str) -> Pin {
        self.pin = self.register(born);
        self.steps(&life_cycle(CardGround::FirstIssue)[..2]);
        let finding = BiometricFinding {
            other: Some(self.card(1).latest_capture()),
            ..FindingKind::Duplicate.into()
        };
        let findings = vec![finding];
        self.steps(&[CardStep::RecordScreening(MatchResult {
            round: 1,
            findings,
        })]);
        self.pin
    }

    fn pass_days(&mut self, days: i64) {
        self.now.0 += days * DAY_MS;
        self.register(&format!("{}-01-01", 1930 + self.sent));
    }

    fn has_expired(&self, file: u64) -> bool {
        have_images_expired(&self.view, &self.card(file)).unwrap()
    }
}

#[test]
fn the_evidence_of_open_reviews_is_kept_until_the_last_decision() {
    for level in [FeatureLevel::RELEASE_0_4, FeatureLevel::RELEASE_0_5] {
        let mut registry = Registry::withdrawn(level);
        let pins = ["1991-02-03", "1992-04-05"].map(|born| registry.apply_as_duplicate(born));
        registry.steps(&[CardStep::Withdraw]);
        if level == FeatureLevel::RELEASE_0_4 {
            registry.upgrade();
        }
        for (file, pin) in (2..).zip(pins) {
            registry.pass_days(3);
            assert_eq!([1, 3].map(|it| registry.has_expired(it)), [false; 2]);
            registry.pin = pin;
            registry
                .review(centre(), file, ReviewDecision::Cleared)
                .unwrap();
        }
        // Backups and collection look for periods that began since the cutoff that they last saw.
        let start = retained_from(&registry.view, &registry.card(1)).unwrap();
        assert_eq!(start, Some(image_cutoff(&registry.view).unwrap()));
        registry.now.0 += 1;
        registry.pass_days(0);
        assert_eq!([1, 3].map(|it| registry.has_expired(it)), [true; 2]);
    }
}

#[test]
fn a_review_neither_shortens_the_period_nor_brings_images_back() {
    for days in [0, 3] {
        let mut registry = Registry::withdrawn(FeatureLevel::LATEST);
        registry.pass_days(days);
        registry.apply_as_duplicate("1991-02-03");
        assert_eq!(registry.has_expired(1), days > 0);
        registry
            .review(centre(), 2, ReviewDecision::Cleared)
            .unwrap();
        registry.now.0 += 1;
        registry.pass_days(0);
        assert_eq!(registry.has_expired(1), days > 0);
    }
}
