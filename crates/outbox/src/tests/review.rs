//! Retries, withdrawals and the comparison with receipts.

use super::*;

#[test]
fn after_31_days_only_an_unsent_item_needs_a_retry() {
    let mut world = World::with([birth(1)]);
    world.lose_reply().unwrap();
    world.apply(&birth(2));
    world.enqueue(birth(2)).unwrap();
    world.enqueue(birth(3)).unwrap();
    world.wait_days(31);
    world.drain().unwrap();
    assert_eq!(world.states(), [Accepted, Accepted, NeedsReview]);
    assert_eq!(world.item(3).reason(), OutboxReason::KeyExpired);

    world.retry(3, 0).unwrap();
    world.drain().unwrap();
    let item = world.item(3);
    assert_eq!((&*item.officer, &*item.reviewed_by), ("clerk", "head"));
    assert_eq!((item.intake_ms, world.persons()), (START.get(), 3));
    assert_eq!(refusal(world.withdraw(3)), Refusal::Accepted);
}

#[test]
fn a_repeated_retry_does_nothing() {
    let mut world = World::with([death(1)]);
    assert_eq!(refusal(world.retry(1, 1)), Refusal::NotInReview);
    for _ in 0..2 {
        world.drain().unwrap();
        assert_eq!(world.retry(1, 1).unwrap().queued.attempt, 2);
    }
    assert_eq!(world.states(), [NeedsReview]);
    assert_eq!(refusal(world.retry(1, 3)), Refusal::UnknownAttempt(2));
    assert_eq!(refusal(world.retry(2, 1)), Refusal::NotFound);
}

#[test]
fn a_probable_duplicate_must_be_dismissed() {
    let mut second = form(2, "40");
    second.kind = form(1, "40").kind;
    let mut world = World::with([birth(1), request(2, "40", &second)]);
    world.drain().unwrap();
    assert_eq!(refusal(world.retry(2, 1)), Refusal::ProbableDuplicate);
    assert_eq!(world.item(2).outcome, None);
    let receipt = receipt(&world.centre, tracking(2)).unwrap().unwrap();
    let (reviewer, dismissed) = (world.reviewer(), Some(&receipt.candidates[..]));
    let outbox = &mut world.outbox;
    outbox.retry(tracking(2), reviewer, 1, dismissed).unwrap();
    world.drain().unwrap();
    assert_eq!(world.persons(), 2);
}

#[test]
fn a_withdrawal_yields_to_an_acceptance_or_a_suspension() {
    let mut world = World::with([birth(1), birth(2)]);
    world.apply(&birth(1));
    world.withdraw(1).unwrap();
    world.withdraw(2).unwrap();
    world.suspended = true;
    world.drain().unwrap();
    assert_eq!(world.states(), [Accepted, NeedsReview]);
    world.suspended = false;
    world.retry(2, 1).unwrap();
    world.drain().unwrap();
    assert_eq!(world.persons(), 2);
}

#[test]
fn an_item_that_the_centre_cannot_record_can_be_withdrawn() {
    let refused = || reply(vec![vouch::refused(Refusal::Role.into())]);
    let mut world = World::with([birth(1)]);
    world.answer(refused());
    assert_eq!(world.item(1).reason(), OutboxReason::Refused);
    world.withdraw(1).unwrap();
    world.answer(refused());

    // The same keys were used for another command, and in another province.
    let mut other = World::with([birth(2), request(3, "01", &form(3, "01"))]);
    world.decide(&other.batch().unwrap().unwrap());
    world.enqueue(death(2)).unwrap();
    world.withdraw(2).unwrap();
    world.enqueue(request(3, "40", &form(3, "01"))).unwrap();
    world.withdraw(3).unwrap();
    world.drain().unwrap();
    world.reconcile().unwrap();
    assert_eq!(world.states(), [Withdrawn; 3]);
    assert!(!world.outbox.summary().has_pending());
}

#[test]
fn a_refusal_does_not_hide_an_earlier_acceptance() {
    let mut world = World::with([birth(1)]);
    world.lose_reply().unwrap();
    world.apply(&birth(2));
    world.enqueue(birth(2)).unwrap();
    world.answer(reply(vec![vouch::refused(Refusal::Role.into()); 2]));
    world.reconcile().unwrap();
    assert_eq!(world.states(), [Accepted; 2]);
}

#[test]
fn a_decision_made_through_another_node_closes_the_task() {
    let mut world = World::with([death(1)]);
    world.drain().unwrap();
    let mut other = World::with([death(1)]);
    other.withdraw(1).unwrap();
    world.decide(&other.batch().unwrap().unwrap());
    world.reconcile().unwrap();
    assert_eq!(world.states(), [Withdrawn]);

    // This node never withdrew it, so it has no withdrawal to send again.
    world.restore();
    world.reconcile().unwrap();
    assert_eq!(world.states(), [NeedsReview]);
}

#[test]
fn pruning_spares_open_and_undone_items_and_distrusts_the_clock() {
    let mut world = World::with([birth(1), death(2)]);
    world.drain().unwrap();
    world.enqueue(birth(3)).unwrap();
    let writes = world.store.writes();
    world.now.0 += 2 * RETENTION_MS;
    world.reconcile().unwrap();
    assert_eq!(world.store.writes(), writes);

    world.restore();
    world.wait_days(1);
    world.reconcile().unwrap();
    assert_eq!(world.states(), [NeedsReview, NeedsReview, Waiting]);
    let item = world.item(1);
    assert_eq!((item.reason(), item.outcome), (OutboxReason::Undone, None));
}
