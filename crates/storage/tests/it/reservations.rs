//! PINs and numbers from history that a restore discards are never allotted again.

use banyan_domain::residence::moves::MoveView as _;
use banyan_domain::{Timestamp, View as _};
use banyan_storage::Series;

use crate::fixture::{open, run};
use crate::workload::Workload;

#[test]
fn the_same_commands_allot_other_pins_after_one_restore_or_two() {
    let root = tempfile::tempdir().unwrap();
    let [lost, once, twice] = ["a", "b", "c"].map(|name| open(&root.path().join(name)));
    let entries = [Workload::new(1).entry(60).0];
    let before = run(&lost, &entries).remove(0).outcomes;

    let reserved = once.state.reserve(&lost.state.view().unwrap()).unwrap();
    let inherited = twice.state.reserve(&once.state.view().unwrap()).unwrap();
    assert_eq!(inherited, reserved);
    let after = run(&twice, &entries).remove(0).outcomes;

    let view = twice.state.view().unwrap();
    let banyan_storage::EntryKind::Commands { envelopes, .. } = &entries[0].kind else {
        panic!("commands")
    };
    let mut births = 0;
    for (envelope, outcomes) in envelopes.iter().zip(before.into_iter().zip(after)) {
        let pins = [outcomes.0, outcomes.1].map(|it| it.result.ok()?.version()?.pin);
        if let (banyan_domain::Command::RegisterBirth(_), [Some(old), Some(new)]) =
            (&envelope.command, pins)
        {
            assert!(view.is_reserved(&old).unwrap() && !view.is_reserved(&new).unwrap());
            births += 1;
        }
    }
    assert!(births > 0);
    assert_eq!(view.examine(1, |_| true).unwrap().breaches, []);
}

#[test]
fn reserved_move_numbers_are_skipped_and_are_no_breach() {
    let root = tempfile::tempdir().unwrap();
    let stores = open(&root.path().join("a"));
    run(&stores, &[Workload::new(1).entry(5).0]);
    stores
        .state
        .skip_to(Series::Moves, 500, Timestamp(1))
        .unwrap();
    let view = stores.state.view().unwrap();
    assert_eq!(view.last_move().unwrap(), 499);
    assert_eq!(view.examine(1, |_| true).unwrap().breaches, []);
}
