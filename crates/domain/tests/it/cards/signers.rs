//! The signers of cards, and their revocation.

use banyan_domain::cards::{SignerId, card_queue_keys};
use banyan_domain::registers::restrictions;

use super::*;

pub(super) fn revoke(registry: &mut Registry, id: u64) -> Result<Accepted, Rejection> {
    let settings = CardSettings {
        revoked_signers: [SignerId(id)].into(),
        ..Default::default()
    };
    registry.send(centre(), Command::ConfigureCards(Box::new(settings)))
}

pub(super) fn lease(id: u64) -> CardStep {
    stated_lease(id, None, None)
}

fn keyed_lease(id: u64, key: u64) -> CardStep {
    stated_lease(id, Some(key), Some(false))
}

fn stated_lease(id: u64, key: Option<u64>, specimen: Option<bool>) -> CardStep {
    CardStep::Lease {
        seconds: 60,
        signer: Some(LeaseSigner {
            id: SignerId(id),
            key: key.map(SignerId),
            specimen,
        }),
    }
}

#[test]
fn a_revoked_signers_card_is_neither_produced_nor_delivered() {
    use CardStep::{Deliver, Produce, Spoil};
    let mut registry = Registry::new();
    registry.steps(&life_cycle(CardGround::FirstIssue)[..4]);
    registry.steps(&[lease(1), Produce([1; 32])]);
    let listed = card_queue_keys(&registry.card(1)).remove(2);
    assert!(registry.view.card_entry(&listed).unwrap().is_some());
    revoke(&mut registry, 1).unwrap();
    assert_eq!(registry.step(Deliver), Err(CardRule::SignatureRevoked));
    registry.steps(&[Spoil, lease(2)]);
    assert_eq!(registry.view.card_entry(&listed).unwrap(), None);
    revoke(&mut registry, 2).unwrap();
    assert_eq!(
        registry.step(Produce([2; 32])),
        Err(CardRule::SignatureRevoked)
    );
    registry.steps(&[Spoil]);
    assert_eq!(registry.step(lease(1)), Err(CardRule::SignerRevoked));
    registry.steps(&[lease(3), Produce([3; 32]), Deliver]);
    assert_eq!(registry.card(1).signer, Some(SignerId(3)));
}

#[test]
fn a_serial_is_marked_as_a_specimen_from_level_5() {
    let specimen = || stated_lease(1, None, Some(true));
    let mut registry = Registry::with(FeatureLevel::RELEASE_0_4, "1990-05-17", NOON);
    registry.steps(&life_cycle(CardGround::FirstIssue)[..4]);
    registry.step_as(centre(), None, specimen()).unwrap_err();

    let mut registry = Registry::new();
    registry.steps(&life_cycle(CardGround::FirstIssue)[..4]);
    registry.steps(&[specimen(), CardStep::Produce([1; 32])]);
    assert!(registry.card(1).specimen);
    registry.steps(&[CardStep::Spoil]);
    assert!(!registry.card(1).specimen);
}

#[test]
fn signers_need_level_4() {
    let mut registry = Registry::with(FeatureLevel::RELEASE_0_3, "1990-05-17", NOON);
    registry.steps(&life_cycle(CardGround::FirstIssue)[..4]);
    revoke(&mut registry, 1).unwrap_err();
    registry.step_as(centre(), None, lease(1)).unwrap_err();
}

#[test]
fn a_revocation_in_a_discarded_history_is_carried_forward() {
    let [mut own, mut later] = [Registry::new(), Registry::new()];
    for registry in [&mut own, &mut later] {
        registry.steps(&life_cycle(CardGround::FirstIssue)[..4]);
        registry.steps(&[lease(1), CardStep::Produce([1; 32])]);
        revoke(registry, 2).unwrap();
    }
    revoke(&mut later, 1).unwrap();
    let find = |own: &Registry| restrictions(&own.view, &later.view, NOON).unwrap();
    let mut lines = Vec::new();
    // Two discarded histories can hold the same revocation.
    for restriction in [find(&own), find(&own)].into_iter().flatten() {
        for carried in restriction(&own.view).unwrap() {
            lines.push(carried.line);
            own.send(centre(), carried.command).unwrap();
        }
    }
    assert_eq!(lines, ["card signer 0000000000000001: revoked"]);
    assert_eq!(own.step(CardStep::Deliver), Err(CardRule::SignatureRevoked));
    assert!(find(&own).is_empty());
}

#[test]
fn a_merge_keeps_the_card_whose_signer_is_sound_and_parting_returns_both() {
    for (revoked, sound) in [(1, 2), (2, 1)] {
        let mut registry = Registry::new();
        let pins = [registry.pin, registry.register("1990-05-17")];
        for (signer, pin) in (1..).zip(pins) {
            registry.pin = pin;
            let mut steps = life_cycle(CardGround::FirstIssue);
            steps[4] = lease(signer);
            registry.steps(&steps);
        }
        let closed = PersonRef::Record(registry.card(2).person);
        revoke(&mut registry, revoked).unwrap();
        registry.merge(pins[0], pins[1]).unwrap();
        let states = |registry: &Registry| [sound, revoked].map(|it| registry.card(it).state);
        assert_eq!(states(&registry), [CardState::Active, CardState::Revoked]);
        registry
            .duplicate(DuplicateStep::Part, pins[0], closed)
            .unwrap();
        assert_eq!(states(&registry), [CardState::Active; 2]);
    }
}

impl Registry {
    /// Delivers a card to a new person.
    fn issue(&mut self, lease: CardStep) {
        self.pin = self.register(&format!("{}-05-17", 1950 + self.sent % 50));
        let mut steps = life_cycle(CardGround::FirstIssue);
        steps[4] = lease;
        self.steps(&steps);
    }

    fn is_valid(&self, file: u64) -> bool {
        let (card, today) = (self.card(file), CalendarDate::in_viet_nam(self.now));
        let validity = self
            .view
            .card_validity(&card, card.serial().unwrap(), today);
        validity.unwrap() == CardValidity::Valid
    }
}

#[test]
fn a_revocation_covers_every_certificate_of_the_key() {
    // The key 10 has the certificates 1 and 2.
    for revoked in [1, 2, 10] {
        let mut registry = Registry::with(FeatureLevel::RELEASE_0_4, "1990-05-17", NOON);
        let waiting = registry.pin;
        registry.issue(lease(1));
        registry.upgrade();
        for (id, key) in [(1, 10), (2, 10), (3, 30)] {
            registry.issue(keyed_lease(id, key));
        }
        revoke(&mut registry, revoked).unwrap();
        let valid = [1, 2, 3, 4].map(|file| registry.is_valid(file));
        assert_eq!(valid, [false, false, false, true], "{revoked}");
        registry.pin = waiting;
        registry.steps(&life_cycle(CardGround::FirstIssue)[..4]);
        for lease in [keyed_lease(4, 10), lease(2)] {
            assert_eq!(registry.step(lease), Err(CardRule::SignerRevoked));
        }
    }
}

#[test]
fn a_key_that_was_revoked_at_level_4_is_refused_from_level_5() {
    let mut registry = Registry::with(FeatureLevel::RELEASE_0_4, "1990-05-17", NOON);
    registry.steps(&life_cycle(CardGround::FirstIssue)[..4]);
    registry
        .step_as(centre(), None, stated_lease(1, Some(10), None))
        .unwrap_err();
    revoke(&mut registry, 10).unwrap();
    registry.upgrade();
    assert_eq!(
        registry.step(keyed_lease(1, 10)),
        Err(CardRule::SignerRevoked)
    );
}

#[test]
fn a_restore_revokes_a_certificate_whose_key_only_the_discarded_history_knew() {
    let at_level_4 = || Registry::with(FeatureLevel::RELEASE_0_4, "1990-05-17", NOON);
    let [mut own, mut later] = [at_level_4(), at_level_4()];
    own.issue(lease(1));
    later.issue(lease(1));
    later.upgrade();
    later.issue(keyed_lease(1, 10));
    revoke(&mut later, 10).unwrap();
    for restriction in restrictions(&own.view, &later.view, NOON).unwrap() {
        for carried in restriction(&own.view).unwrap() {
            own.send(centre(), carried.command).unwrap();
        }
    }
    assert!(!own.is_valid(1));
    assert_eq!(revoked_signers(&own.view), revoked_signers(&later.view));
}

#[test]
fn current_cards_are_counted_by_signer_from_the_upgrade() {
    let mut registry = Registry::with(FeatureLevel::RELEASE_0_4, "1990-05-17", NOON);
    registry.issue(lease(1));
    registry.issue(lease(1));
    let key = CardKey::Signed(SignerId(1), registry.card(1).province);
    let count = |registry: &Registry| registry.view.card_number(&key).unwrap();
    assert_eq!(count(&registry), 0);
    registry.upgrade();
    assert_eq!(count(&registry), 2);
    registry.steps(&[CardStep::ReportLost]);
    assert_eq!(count(&registry), 1);
    registry.issue(keyed_lease(1, 10));
    assert_eq!(count(&registry), 2);
}
