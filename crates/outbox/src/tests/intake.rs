//! What enters the queue, and how it is listed.

use super::*;

#[test]
fn a_key_a_paper_and_a_death_wait_only_once() {
    let mut world = World::with([birth(1), death(2), birth(1)]);
    world.restart();
    assert_eq!(world.states(), [Waiting; 2]);
    assert_eq!(refusal(world.enqueue(birth(2))), Refusal::KeyReused);
    let mut retyped = form(1, "40");
    let document = retyped.document.as_mut().unwrap();
    document.number.make_ascii_lowercase();
    let same_paper = request(3, "40", &retyped);
    let waits = |number| Refusal::AlreadyWaiting(tracking(number));
    assert_eq!(refusal(world.enqueue(same_paper)), waits(1));
    assert_eq!(refusal(world.enqueue(death(3))), waits(2));

    // A rejected item can be entered again, but not also retried.
    world.drain().unwrap();
    world.enqueue(death(3)).unwrap();
    assert_eq!(refusal(world.retry(2, 1)), waits(3));
}

/// A stay of the person whose [`death`] is registered.
fn stay(number: u64, area: &str, absence: v1::AbsenceCase) -> Envelope {
    let mut command = form(number, "40");
    let day = command.document.as_ref().unwrap().issued;
    command.kind = Some(Kind::RegisterStay(Box::new(v1::RegisterStay {
        pin: "040226000001".into(),
        absence: absence.into(),
        place: Some(v1::Place {
            province: "01".into(),
            ..v1::Place::default()
        }),
        from: day,
        until: day,
        ..Default::default()
    })));
    request(number, area, &command)
}

#[test]
fn another_wards_item_is_neither_replaced_nor_named() {
    use v1::AbsenceCase::{Measure, Unspecified};
    let mut world = World::with([
        stay(1, "16663", Unspecified),
        stay(2, "16663", Unspecified),
        death(3),
    ]);
    world.restart();
    let mut same_death = death(4);
    same_death.actor = registrar("clerk", "16666");
    for second in [stay(5, "16666", Unspecified), same_death] {
        assert_eq!(refusal(world.enqueue(second)), Refusal::WaitingElsewhere);
    }
    world.enqueue(stay(6, "16666", Measure)).unwrap();

    world.withdraw(1).unwrap();
    assert!(world.enqueue(stay(5, "16666", Unspecified)).is_err());
    world.withdraw(2).unwrap();
    world.enqueue(stay(5, "16666", Unspecified)).unwrap();
}

#[test]
fn other_commands_and_roles_are_refused() {
    let mut world = World::with([]);
    let mut by_centre = birth(1);
    by_centre.actor.role = Role::Centre;
    assert_eq!(refusal(world.enqueue(by_centre)), Refusal::Role);
    let mut command = form(1, "40");
    command.kind = Some(Kind::AllotPin(Box::new(v1::AllotPin {
        person_id: 1,
        ..Default::default()
    })));
    let allotment = request(1, "40", &command);
    assert_eq!(refusal(world.enqueue(allotment)), Refusal::Kind);
}

#[test]
fn the_limit_counts_open_items() {
    let mut world = World::with([birth(1), death(2)]);
    world.outbox = Outbox::open(world.store.clone(), 2).unwrap();
    assert_eq!(refusal(world.enqueue(birth(3))), Refusal::Full(2));
    world.enqueue(birth(1)).unwrap();
    world.drain().unwrap();
    world.enqueue(birth(3)).unwrap();
    assert_eq!(refusal(world.enqueue(birth(4))), Refusal::Full(2));
    world.retry(2, 1).unwrap();
}

#[test]
fn lists_and_counts_cover_only_visible_areas() {
    let mut world = World::with([death(1)]);
    world.drain().unwrap();
    world.enqueue(request(2, "01", &form(2, "01"))).unwrap();
    world.now.0 += 5;
    let item = world.enqueue(birth(3)).unwrap();
    assert_eq!(item.to_wire().person_name, "");
    assert_ne!(item.to_wire_personal().person_name, "");

    let visible = |area| area == item.area();
    let status = world.outbox.summary().status(visible);
    assert_eq!((status.waiting, status.needs_review), (1, 1));
    assert_eq!(status.oldest_waiting_ms, world.now.get());
    let (first, next) = world.outbox.list(&[], 0, 1, visible).unwrap();
    let (second, end) = world.outbox.list(&[], next, 1, visible).unwrap();
    assert_eq!(first[0].tracking(), tracking(1));
    assert_eq!((second[0].tracking(), end), (tracking(3), 0));
}
