//! A crash or a failed write at every step of the items' lives.

use super::*;

type Step = fn(&mut World) -> Tried<()>;

/// Each step with the states that it leaves and the persons registered by then.
const STEPS: &[(Step, &[OutboxState], usize)] = &[
    (|it| it.enqueue(birth(1)).map(drop), &[Waiting], 0),
    (|it| it.enqueue(birth(2)).map(drop), &[Waiting; 2], 0),
    (|it| it.withdraw(2).map(drop), &[Waiting, Withdrawn], 0),
    (World::lose_reply, &[Waiting, Withdrawn], 1),
    (World::drain, &[Accepted, Withdrawn], 1),
    (restore, &[NeedsReview, Withdrawn], 0),
    (|it| it.retry(1, 1).map(drop), &[Waiting, Withdrawn], 0),
    (World::drain, &[Accepted, Withdrawn], 1),
    (prune, &[], 1),
    // Only the receipts remember them now.
    (|it| it.enqueue(birth(1)).map(drop), &[Waiting], 1),
    (|it| it.enqueue(birth(2)).map(drop), &[Waiting; 2], 1),
    (World::drain, &[Accepted, Withdrawn], 1),
];

fn restore(world: &mut World) -> Tried<()> {
    world.restore();
    world.reconcile()
}

fn prune(world: &mut World) -> Tried<()> {
    world.wait_days(91);
    world.reconcile()
}

/// Runs the steps and repeats any that fails. `between` follows every attempt. Returns the failures.
fn run(world: &mut World, between: fn(&mut World)) -> usize {
    let mut failures = 0;
    for (at, (step, states, persons)) in STEPS.iter().enumerate() {
        if let Err(error) = step(world) {
            assert!(matches!(error, Error::Store(_)), "step {at}: {error}");
            failures += 1;
            between(world);
            step(world).unwrap();
        }
        between(world);
        assert_eq!(world.states(), *states, "step {at}");
        assert_eq!(world.persons(), *persons, "step {at}");
    }
    assert!(!world.outbox.summary().has_pending());
    failures
}

#[test]
fn no_failed_write_or_crash_changes_the_result() {
    let mut healthy = World::with([]);
    assert_eq!(run(&mut healthy, World::restart), 0);
    for successes in 0..healthy.store.writes() {
        for failure in [WriteFailure::Lost, WriteFailure::Unconfirmed] {
            for between in [World::restart, |_: &mut World| ()] {
                let mut world = World::with([]);
                world.store.fail_after(successes, failure);
                assert_eq!(run(&mut world, between), 1);
            }
        }
    }
}

#[test]
fn a_failed_write_is_finished_before_the_next_change() {
    for failure in [WriteFailure::Lost, WriteFailure::Unconfirmed] {
        let mut world = World::with([]);
        world.store.fail_after(0, failure);
        assert!(world.enqueue(birth(1)).is_err());
        assert!(world.outbox.find(&birth(1)).unwrap().is_none());
        world.enqueue(birth(2)).unwrap();
        world.store.fail_after(0, failure);
        assert!(world.withdraw(2).is_err());
        world.drain().unwrap();
        world.restart();
        assert_eq!(world.states(), [Accepted, Withdrawn]);
    }
}

#[test]
fn a_damaged_item_is_not_skipped() {
    let store = World::with([birth(1), birth(2)]).store;
    let mut stored = store.get(2).unwrap().unwrap();
    stored.vouched = None;
    store.write(&[stored], &[]).unwrap();
    assert!(matches!(Outbox::open(store, 9), Err(Error::Damaged(2))));
}
