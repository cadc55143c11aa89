//! Cards that were issued before the registry.

use CardState::{Active, Held, Lost, Replaced, Revoked};

use super::*;

const DAYS: [&str; 3] = ["2016-03-01", "2021-04-15", "2024-08-20"];
const ORDERS: [[usize; 3]; 6] = [
    [0, 1, 2],
    [0, 2, 1],
    [1, 0, 2],
    [1, 2, 0],
    [2, 0, 1],
    [2, 1, 0],
];

pub(super) fn row(issued: &str, state: CardState) -> CardStep {
    row_with(issued, |it| it.state = state)
}

fn row_with(issued: &str, change: impl FnOnce(&mut ExistingCard)) -> CardStep {
    let mut card = ExistingCard::new(day(issued));
    change(&mut card);
    CardStep::Import(card.into())
}

fn removal(issued: &str) -> CardStep {
    CardStep::RemoveImport(day(issued))
}

impl Registry {
    fn files(&self) -> Vec<Card> {
        let total = self.view.card_number(&CardKey::Total).unwrap();
        (1..=total).map(|id| self.card(id)).collect()
    }

    /// The states of the delivered cards, in the order of issue.
    fn states(&self) -> Vec<CardState> {
        self.check_files();
        let mut files = self.files();
        files.sort_by_key(Card::issued);
        files
            .iter()
            .map(|it| it.state)
            .filter(|it| it.was_delivered())
            .collect()
    }

    /// Today's status of the card with an issue date.
    fn status(&self, issued: &str) -> CardValidity {
        let card = self
            .view
            .card_issued_on(&self.record(), day(issued))
            .unwrap()
            .unwrap();
        let (serial, today) = (card.serial().unwrap(), CalendarDate::in_viet_nam(self.now));
        self.view.card_validity(&card, serial, today).unwrap()
    }

    /// A current card is its holder's only one, and every file is linked, queued and counted.
    fn check_files(&self) {
        let files = self.files();
        for card in &files {
            let holder = self.view.person_by_pin(&card.pin).unwrap().unwrap();
            let holder = self.view.version(holder).unwrap().unwrap();
            assert!(self.view.files_of(&holder).unwrap().contains(card));
            if card.state.is_current() {
                assert_eq!(
                    self.view.delivered_card(holder.person).unwrap().as_ref(),
                    Some(card)
                );
            } else if card.state.is_open() {
                assert_eq!(
                    self.view.latest_card(holder.person).unwrap().as_ref(),
                    Some(card)
                );
            }
            for &state in CardState::ALL {
                let [key, _] = Card {
                    state,
                    ..card.clone()
                }
                .queue_keys();
                assert_eq!(
                    self.view.card_entry(&key).unwrap().is_some(),
                    state == card.state
                );
                let count = self
                    .view
                    .card_number(&CardKey::Count(card.province, state))
                    .unwrap();
                assert_eq!(
                    count as usize,
                    files.iter().filter(|it| it.state == state).count()
                );
            }
        }
        let current = files.iter().filter(|it| {
            it.state.is_current() && it.expires().is_none_or(|last| last.year() > 2026)
        });
        assert_eq!(self.holders(2026), [current.count() as i64, 0]);
    }
}

#[test]
fn only_the_newest_card_counts_in_any_order_and_removal_restores_the_one_before() {
    for order in ORDERS {
        for last in [Active, Held, Lost, Replaced, Revoked] {
            let mut registry = Registry::new();
            let rows = order.map(|at| row(DAYS[at], [Held, Active, last][at]));
            registry.steps(&rows);
            for again in rows {
                assert_eq!(registry.step(again), Err(CardRule::AlreadyImported));
            }
            assert_eq!(registry.states(), [Replaced, Replaced, last]);
            for (at, left) in [(2, &[Replaced, Active][..]), (1, &[Held]), (0, &[])] {
                registry.steps(&[removal(DAYS[at])]);
                assert_eq!(registry.states(), left);
            }
            assert_eq!(registry.validity(101), CardValidity::Unknown);
            assert_eq!(registry.step(removal(DAYS[0])), Err(CardRule::NotImported));
            registry.steps(&life_cycle(CardGround::FirstIssue));
        }
    }
}

#[test]
fn an_import_never_displaces_the_registrys_own_card() {
    for done in 1..=7 {
        let (mut registry, steps) = (Registry::new(), life_cycle(CardGround::FirstIssue));
        registry.steps(&steps[..done]);
        registry.steps(&[row(DAYS[1], Active)]);
        assert_eq!(registry.states()[0] == Active, done < 7);
        registry.steps(&steps[done..]);
        assert_eq!(registry.states(), [Replaced, Active]);
        let today = CalendarDate::in_viet_nam(NOON).to_string();
        assert_eq!(
            registry.step(row(&today, Active)),
            Err(CardRule::IssuedHere)
        );
        assert_eq!(registry.step(removal(&today)), Err(CardRule::NotImported));
    }
}

#[test]
fn a_hold_outlasts_a_newer_import_until_its_release() {
    let newer = || row(DAYS[2], Active);
    let revoked = row_with(DAYS[1], |it| (it.state, it.on_hold) = (Revoked, true));
    for steps in [
        vec![row(DAYS[1], Held), newer()],
        vec![newer(), row(DAYS[1], Held)],
        vec![row(DAYS[1], Active), CardStep::Hold, newer()],
        vec![revoked, newer()],
    ] {
        let mut registry = Registry::new();
        registry.steps(&steps);
        assert_eq!(registry.status(DAYS[2]), CardValidity::Held);
        let apply = CardStep::Apply(CardGround::Damaged);
        assert_eq!(registry.step(apply.clone()), Err(CardRule::CardHeld));
        if steps.contains(&CardStep::Hold) {
            assert_eq!(registry.step(removal(DAYS[1])), Err(CardRule::CardHeld));
        }
        registry.steps(&[CardStep::Release, apply]);
        assert_eq!(registry.status(DAYS[2]), CardValidity::Valid);
        assert!(!registry.states()[0].is_current());
    }
}

#[test]
fn a_loss_or_revocation_reaches_the_cards_issued_before_it() {
    for (step, state) in [(CardStep::ReportLost, Lost), (CardStep::Revoke, Revoked)] {
        for order in [[1, 2], [2, 1]] {
            let mut registry = Registry::new();
            registry.steps(&[row(DAYS[0], Active), step.clone()]);
            registry.steps(&order.map(|at| row(DAYS[at], Active)));
            assert_eq!(
                registry.step(row(DAYS[2], Active)),
                Err(CardRule::AlreadyImported)
            );
            let later = CalendarDate::in_viet_nam(NOON).next();
            registry.now = later.midnight_in_viet_nam();
            registry.steps(&[row(&later.to_string(), Active)]);
            assert_eq!(registry.states(), [state, state, state, Active]);
        }
    }
}

#[test]
fn a_lost_or_revoked_import_can_be_removed_but_no_card_becomes_valid() {
    for (step, state) in [(CardStep::ReportLost, Lost), (CardStep::Revoke, Revoked)] {
        let mut registry = Registry::new();
        registry.steps(&[row(DAYS[0], Active), row(DAYS[2], Active), step]);
        registry.steps(&[removal(DAYS[2])]);
        for issued in &DAYS[1..] {
            registry.steps(&[row(issued, Active)]);
            assert_eq!(registry.states(), [state, state]);
            registry.steps(&[removal(issued)]);
        }
        registry.steps(&[removal(DAYS[0])]);
        registry.steps(&life_cycle(CardGround::FirstIssue));
        assert_eq!(registry.states(), [Active]);
    }
}

#[test]
fn a_card_issued_after_a_death_is_imported_only_as_not_valid() {
    let mut registry = Registry::new();
    registry.cause(CardCause::Death);
    assert_eq!(
        registry.step(row("2026-11-02", Active)),
        Err(CardRule::IssuedAfterDeath)
    );
    registry.steps(&[row("2026-11-01", Active), row("2026-11-02", Revoked)]);
}

#[test]
fn the_law_dates_a_card_that_is_listed_as_expired() {
    let mut registry = Registry::with(FeatureLevel::LATEST, "1999-05-17", NOON);
    let expired = |at: usize| row_with(DAYS[at], |it| it.expiry = StatedExpiry::Passed);
    registry.steps(&[expired(1)]);
    assert_eq!(registry.card(1).expires(), Some(day("2024-05-17")));
    assert_eq!(registry.step(expired(1)), Err(CardRule::AlreadyImported));
    assert_eq!(registry.step(expired(2)), Err(CardRule::NotExpired));
    registry.steps(&[row(DAYS[2], Active)]);
    assert_eq!(registry.step(expired(2)), Err(CardRule::ImportDiffers));
}

#[test]
fn a_date_that_a_lost_card_shares_is_never_valid() {
    for states in [[Active, Lost], [Lost, Active]] {
        let mut registry = Registry::new();
        let pins = [registry.pin, registry.register("1990-05-17")];
        for (pin, state) in pins.into_iter().zip(states) {
            registry.pin = pin;
            registry.steps(&[row(DAYS[1], state)]);
        }
        registry.merge(pins[0], pins[1]).unwrap();
        assert_eq!(registry.status(DAYS[1]), CardValidity::Lost);
    }
}

#[test]
fn the_same_row_under_a_new_pin_does_not_end_a_hold() {
    let mut registry = Registry::new();
    registry.steps(&[row(DAYS[1], Active), CardStep::Hold]);
    registry.cause(CardCause::NewPin);
    registry.pin = registry.record().pin.unwrap();
    registry.steps(&[row(DAYS[1], Active)]);
    let status = registry
        .view
        .card_validity(&registry.card(2), Serial(201), day(DAYS[2]));
    assert_eq!(status.unwrap(), CardValidity::Held);
}

#[test]
fn a_record_change_has_the_same_effect_before_and_after_the_import() {
    for &cause in CardCause::ALL {
        let [before, after] = [true, false].map(|is_first| {
            let mut registry = Registry::new();
            if is_first {
                registry.cause(cause);
            }
            registry.steps(&[row_with(DAYS[1], |it| {
                it.name = PersonName::parse("TRAN THI LAN").ok()
            })]);
            if !is_first {
                registry.cause(cause);
            }
            let card = registry.card(1);
            let revoked_by = card.cause.filter(|_| card.state == Revoked);
            (
                registry.states(),
                revoked_by,
                card.outdated && card.state == Active,
                card.person,
            )
        });
        assert_eq!(before, after, "{cause:?}");
    }
}

#[test]
fn the_newer_card_of_merged_records_counts_in_any_order_and_parting_returns_both() {
    let expired = row_with(DAYS[2], |it| {
        it.expiry = StatedExpiry::On(day("2025-05-17"))
    });
    let rows = [Active, Held, Lost, Replaced, Revoked].map(|it| (row(DAYS[2], it), it));
    for (newer, state) in rows.into_iter().chain([(expired, Active)]) {
        for (order, kept) in ORDERS.into_iter().flat_map(|it| [(it, 0), (it, 1)]) {
            let mut registry = Registry::new();
            let pins = [registry.pin, registry.register("1990-05-17")];
            let rows = [row(DAYS[1], Active), newer.clone()];
            for at in order {
                if at == 2 {
                    registry.merge(pins[kept], pins[1 - kept]).unwrap();
                } else {
                    registry.pin = pins[at];
                    registry.steps(&rows[at..=at]);
                }
            }
            assert_eq!(registry.states(), [Revoked, state], "{order:?} {kept}");
            let last = registry.view.delivered_card(PersonId(kept as u64 + 1));
            assert_eq!(last.unwrap().unwrap().pin, pins[1]);
            registry
                .duplicate(DuplicateStep::Part, pins[kept], pins[1 - kept].into())
                .unwrap();
            assert_eq!(registry.states(), [Active, state], "{order:?} {kept}");
        }
    }
}

#[test]
fn parting_one_record_does_not_revive_a_card_older_than_anothers_lost_one() {
    let mut registry = Registry::new();
    let kept = registry.pin;
    registry.steps(&[row(DAYS[0], Active)]);
    let [second, third] = [1, 2].map(|at| {
        registry.pin = registry.register("1990-05-17");
        registry.steps(&[row(DAYS[at], Lost)]);
        registry.merge(kept, registry.pin).unwrap();
        registry.pin
    });
    for (pin, state) in [(third, Revoked), (second, Active)] {
        registry
            .duplicate(DuplicateStep::Part, kept, pin.into())
            .unwrap();
        assert_eq!(registry.states(), [state, Lost, Lost]);
    }
}

#[test]
fn parting_one_of_three_records_returns_the_newest_remaining_card() {
    for order in [[1, 2], [2, 1]] {
        let mut registry = Registry::new();
        let mut pins = [registry.pin; 3];
        registry.steps(&[row(DAYS[0], Active)]);
        for at in order {
            pins[at] = registry.register("1990-05-17");
            registry.pin = pins[at];
            registry.steps(&[row(DAYS[at], Active)]);
            registry.merge(pins[0], pins[at]).unwrap();
        }
        for (at, oldest) in [(order[1], Revoked), (order[0], Active)] {
            registry
                .duplicate(DuplicateStep::Part, pins[0], pins[at].into())
                .unwrap();
            assert_eq!(registry.states(), [oldest, Active, Active]);
        }
    }
}

#[test]
fn a_loss_from_before_a_merge_has_one_effect_whenever_the_other_card_is_imported() {
    for (issued, state) in [(DAYS[2], Active), (DAYS[1], Revoked)] {
        for merges_first in [true, false] {
            let mut registry = Registry::new();
            let kept = registry.pin;
            registry.steps(&[row(DAYS[1], Active), CardStep::ReportLost]);
            registry.pin = registry.register("1990-05-17");
            for merges in [merges_first, !merges_first] {
                if merges {
                    registry.merge(kept, registry.pin).unwrap();
                } else {
                    registry.steps(&[row(issued, Active)]);
                }
            }
            assert_eq!(registry.states(), [Lost, state]);
        }
    }
}

#[test]
fn a_loss_after_a_merge_reaches_the_other_records_card() {
    let mut registry = Registry::new();
    let other = registry.register("1990-05-17");
    registry.merge(registry.pin, other).unwrap();
    registry.steps(&[row(DAYS[1], Active), CardStep::ReportLost]);
    registry.pin = other;
    registry.steps(&[row(DAYS[2], Active)]);
    assert_eq!(registry.states(), [Lost, Lost]);
}

#[test]
fn implausible_rows_are_refused() {
    use CardRule::{ExpiryDate, ImportDiffers, IssueDate, NotEnabled, OtherHolder, TooYoung};
    let mut registry = Registry::with(FeatureLevel::LATEST, "2005-05-17", NOON);
    registry.steps(&[row(DAYS[2], Active)]);
    assert_eq!(registry.card(1).expires(), Some(day("2030-05-17")));
    let until = |at: usize, last| row_with(DAYS[at], |it| it.expiry = StatedExpiry::On(day(last)));
    for (step, rule) in [
        (row("2030-01-01", Active), IssueDate),
        (row("2011-12-31", Active), IssueDate),
        (row(DAYS[0], Active), TooYoung),
        (row(DAYS[2], Lost), ImportDiffers),
        (until(2, "2030-05-18"), ImportDiffers),
        (until(1, DAYS[1]), ExpiryDate),
        (until(1, "2050-05-17"), ExpiryDate),
        (
            row_with(DAYS[1], |it| it.expiry = StatedExpiry::Never),
            ExpiryDate,
        ),
        (
            row_with(DAYS[1], |it| {
                it.name = PersonName::parse("Vi Văn Khác").ok()
            }),
            OtherHolder,
        ),
        (
            row_with(DAYS[1], |it| it.birth_date = Some(day("2005-05-18").into())),
            OtherHolder,
        ),
    ] {
        assert_eq!(registry.step(step), Err(rule));
    }
    let mut old = Registry::with(FeatureLevel::RELEASE_0_2, "1990", NOON);
    assert_eq!(old.step(row(DAYS[1], Active)), Err(NotEnabled));
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::with_cases(96) })]

    #[test]
    fn imports_among_merges_and_renewals_leave_one_valid_card(
        choices in prop::collection::vec((0..3_usize, 0..12_usize, 0..3_usize), 30),
    ) {
        use CardGround::{Damaged, FirstIssue};
        use CardStep::{Hold, Release, ReportLost};
        let mut registry = Registry::new();
        let pins = [registry.pin, registry.register("1990-05-17"), registry.register("1990-05-17")];
        for (whose, action, at) in choices {
            let (pin, other) = (pins[whose], pins[at]);
            registry.pin = pin;
            let _ = match action {
                0..3 => registry.step(row(DAYS[at], Active)).is_ok(),
                3 => registry.step(row(DAYS[at], [Lost, Held, Revoked][whose])).is_ok(),
                4..7 => registry.step(removal(DAYS[at])).is_ok(),
                7 => registry.merge(pin, other).is_ok(),
                8 | 9 => registry.duplicate(DuplicateStep::Part, pin, other.into()).is_ok(),
                10 => registry.step([Hold, Release, ReportLost][at].clone()).is_ok(),
                _ => {
                    let steps = life_cycle([Damaged, FirstIssue, Damaged][at]);
                    let steps = steps.into_iter().skip(at / 2).take(6 + at);
                    steps.filter(|step| registry.step(step.clone()).is_ok()).count() > 0
                }
            };
            registry.check_files();
        }
    }
}
