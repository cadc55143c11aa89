//! Order, lost replies, the quota and the leader's checks.

use banyan_domain::outbox::Queued;
use banyan_wire::command::envelope_to_wire;
use banyan_wire::internal_v1::VouchedItem;

use super::*;
use crate::delivery::QUOTA_PROBE_MS;

fn failed(outcome_unknown: bool) -> VouchReply {
    let mut error = ErrorDetail::new(Code::NoQuorum, "no quorum");
    error.outcome_unknown = outcome_unknown;
    VouchReply {
        error: Some(error),
        ..VouchReply::default()
    }
}

#[test]
fn items_drain_in_order_with_two_syncs_per_batch() {
    let mut world = World::with((1..=1_001).map(birth));
    world.restart();
    world.drain().unwrap();
    assert_eq!(world.store.writes(), 1_001 + 2 * 3);
    let stored = world.store.after(0, usize::MAX).unwrap().into_iter();
    assert!(stored.map(|it| it.outcome.unwrap().position).is_sorted());
}

#[test]
fn only_a_definite_failure_of_every_send_allows_a_withdrawal() {
    for unknown in [
        failed(true),
        reply(Vec::new()),
        reply(vec![VouchResult::default()]),
    ] {
        let mut world = World::with([birth(1)]);
        assert_eq!(world.answer(unknown), 0);
        world.enqueue(birth(2)).unwrap();
        assert_eq!(world.answer(failed(false)), 0);
        world.restart();
        assert_eq!(refusal(world.withdraw(1)), Refusal::MaybeSent);
        world.withdraw(2).unwrap();
    }
}

#[test]
fn a_late_reply_is_ignored() {
    let mut world = World::with([birth(1)]);
    let late = world.batch().unwrap().unwrap();
    world.drain().unwrap();
    world.outbox.settle(late, failed(false), START).unwrap();
    assert_eq!(world.states(), [Accepted]);
}

#[test]
fn the_quota_pauses_only_the_births_of_one_area() {
    let mut world = World::with([birth(1), birth(2)]);
    world.answer(reply(vec![vouch::over_quota(); 2]));
    for envelope in [birth(3), death(4), request(5, "01", &form(5, "01"))] {
        world.enqueue(envelope).unwrap();
    }
    world.withdraw(2).unwrap();
    world.drain().unwrap();
    assert_eq!(
        world.states(),
        [Waiting, Withdrawn, Waiting, NeedsReview, Accepted]
    );
    assert_eq!(world.item(3).reason(), OutboxReason::Quota);

    world.now.0 += QUOTA_PROBE_MS.cast_signed();
    assert_eq!(world.batch().unwrap().unwrap().request().items.len(), 1);
    world.drain().unwrap();
    assert_eq!(world.persons(), 3);
}

#[test]
fn the_leader_admits_only_what_an_outbox_sends() {
    let admit = |envelope: Envelope| {
        let item = VouchedItem {
            envelope: Some(envelope_to_wire(&envelope)),
            ..VouchedItem::default()
        };
        vouch::admit(&item, 7).ok().map(|it| it.salt)
    };
    assert_eq!(
        admit(Queued::first(&birth(1), START).wrap(birth(1))),
        Some(7)
    );
    assert_eq!(admit(birth(1)), None);
    let changes: [fn(&mut Queued); 5] = [
        |it| it.attempt = 0,
        |it| it.hold = Some(Hold::ProbableDuplicate),
        |it| it.key = key(START, 2),
        |it| it.officer = registrar("other", "40"),
        |it| (it.attempt, it.officer.role) = (2, Role::Centre),
    ];
    for change in changes {
        let mut queued = Queued::first(&birth(1), START);
        change(&mut queued);
        assert_eq!(admit(queued.wrap(birth(1))), None);
    }
}
