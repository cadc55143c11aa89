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
