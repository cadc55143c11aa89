//! Items that reach the centre in a file, by the link, or both.

use super::*;

const PROVINCE: u64 = 6;

fn empty() -> Outbox<MemoryStore> {
    Outbox::open(MemoryStore::default(), OPEN_ITEMS_MAX).unwrap()
}

fn states(items: &[Item]) -> Vec<OutboxState> {
    items.iter().map(Item::state).collect()
}

fn stored(items: &[Item]) -> Vec<banyan_wire::internal_v1::StoredOutboxItem> {
    items.iter().map(|it| it.stored.clone()).collect()
}

impl World {
    fn export(&mut self) -> Vec<Item> {
        self.outbox.export(0, usize::MAX).unwrap().items
    }

    fn import(&mut self, file: &[Item]) -> Vec<Item> {
        let mut import = Import::new(file.to_vec(), &self.centre, self.now).unwrap();
        let reply = self.vouch(import.request());
        import.settle(reply.results, self.now);
        import.into_items()
    }
}

#[test]
fn every_order_of_files_and_link_registers_once_and_keeps_a_withdrawal() {
    const STEPS: usize = 5;
    for order in 0..STEPS.pow(6) {
        let mut world = World::with([birth(1)]);
        let (mut files, mut was_withdrawn) = (Vec::new(), false);
        for step in (0..6).map(|place| order / STEPS.pow(place) % STEPS) {
            match step {
                0 => files.push(world.export()),
                1 => drop(files.first().map(|it| world.import(it))),
                2 => drop(files.last().map(|it| world.import(it))),
                3 => drop(world.withdraw(1)),
                _ => world.drain().unwrap(),
            }
            world.restart();
            was_withdrawn |= world.states() == [Withdrawn];
        }
        world.drain().unwrap();
        files.iter().for_each(|it| drop(world.import(it)));
        let is_accepted = world.states() == [Accepted];
        assert!(is_accepted || world.states() == [Withdrawn], "{order}");
        assert_eq!(world.persons(), usize::from(is_accepted), "{order}");
        assert!(!(was_withdrawn && is_accepted), "{order}");
    }
}

#[test]
fn an_exported_item_can_be_corrected_and_only_one_of_the_two_takes_effect() {
    for (is_file_first, expected) in [
        (false, [Withdrawn, Accepted]),
        (true, [Accepted, NeedsReview]),
    ] {
        let mut world = World::with([birth(1)]);
        let file = world.export();
        let requested = world.withdraw(1).unwrap().to_wire();
        assert_eq!(requested.state(), Waiting);
        assert_eq!(requested.reason(), OutboxReason::WithdrawalRequested);
        world.enqueue(request(2, "40", &form(1, "40"))).unwrap();
        if is_file_first {
            world.import(&file);
        }
        world.drain().unwrap();
        world.import(&file);
        assert_eq!(world.states(), expected);
        assert_eq!(world.persons(), 1);
    }
}

#[test]
fn a_deferred_batch_keeps_the_mark_of_an_export_during_its_flight() {
    let mut world = World::with([birth(1)]);
    let batch = world.batch().unwrap().unwrap();
    world.export();
    let deferred = reply(vec![vouch::deferred()]);
    world.outbox.settle(batch, deferred, START).unwrap();
    assert_eq!(world.withdraw(1).unwrap().state(), Waiting);
}

#[test]
fn an_item_that_took_effect_directly_gets_its_receipt_from_a_file() {
    let mut world = World::with([birth(1)]);
    world.apply(&birth(1));
    let file = world.export();
    assert_eq!(states(&world.import(&file)), [Accepted]);
    assert!(receipt(&world.centre, tracking(1)).unwrap().is_some());
    assert_eq!(world.persons(), 1);
}

#[test]
fn an_import_does_not_send_what_needs_review() {
    let mut world = World::with([birth(1)]);
    world.drain().unwrap();
    world.restore();
    world.reconcile().unwrap();
    let file = world.export();
    assert_eq!(states(&world.import(&file)), [NeedsReview]);
    assert_eq!(world.persons(), 0);
}

#[test]
fn a_replacement_gets_the_results_from_the_voter_and_can_review_them() {
    let mut world = World::with([birth(1), death(2), birth(3)]);
    world.withdraw(3).unwrap();
    let file = world.export();
    let mut voter = empty();
    for _ in 0..2 {
        voter.adopt(world.import(&file), PROVINCE).unwrap();
    }
    assert_eq!(voter.summary().held_for, [PROVINCE]);
    let held = voter.held_for(PROVINCE, usize::MAX).unwrap();
    world.outbox = empty();
    world.outbox.adopt(held.clone(), 0).unwrap();
    voter.release(&stored(&held)).unwrap();
    assert_eq!(voter.summary().held_for, [0; 0]);
    assert_eq!(world.states(), [Accepted, NeedsReview, Withdrawn]);
    world.withdraw(2).unwrap();
    // A second hand-over of the older copies changes nothing.
    world.outbox.adopt(held, 0).unwrap();
    world.drain().unwrap();
    assert_eq!(world.states(), [Accepted, Withdrawn, Withdrawn]);
}

#[test]
fn two_voters_that_hand_an_item_to_each_other_keep_it() {
    let file = World::with([birth(1)]).export();
    let mut voters = [empty(), empty()];
    let held = voters.each_mut().map(|voter| {
        voter.adopt(file.clone(), PROVINCE).unwrap();
        voter.held_for(PROVINCE, 1).unwrap()
    });
    for (at, voter) in voters.iter_mut().enumerate() {
        voter.adopt(held[1 - at].clone(), 0).unwrap();
        voter.release(&stored(&held[at])).unwrap();
        assert!(voter.get(tracking(1)).unwrap().is_some());
    }
}

#[test]
fn only_a_change_of_content_outdates_a_copy() {
    let mut world = World::with([birth(1), birth(2)]);
    assert_eq!(world.outbox.take_changed(), Some(1));
    let page = world.outbox.export(0, 1).unwrap();
    assert!(page.has_more && !world.outbox.export(1, 1).unwrap().has_more);
    assert_eq!(world.outbox.take_changed(), None);
    world.withdraw(2).unwrap();
    assert_eq!(world.outbox.take_changed(), Some(2));
}
