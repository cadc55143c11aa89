//! The integrity check of drafts.

use banyan_domain::sharing::directory::{DirectoryKey, DirectoryValue, EntryId};
use banyan_domain::sharing::drafts::{Draft, DraftKind, DraftVersion};
use banyan_domain::{Pin, VersionNumber};
use banyan_storage::{Invariant, StateView, schema};
use banyan_wire::record::encode_directory_value;

use crate::histories::somebody;
use crate::memory::Memory;
use crate::workload::Workload;

#[test]
fn the_integrity_check_finds_a_missing_version_alias_or_reservation() {
    let memory = Memory::after(vec![Workload::import(1).entry(3).0]);
    let person = somebody(&StateView::over(memory.clone()), |_| true).unwrap();
    let (id, pin) = (EntryId::new("a").unwrap(), "001099999999");
    let draft = |kind, version, at: Option<u32>| {
        let draft = Draft {
            kind,
            id: id.clone(),
            version: VersionNumber(version),
            pin: person.pin,
            hidden: false,
            content: format!("\"{pin}\""),
        };
        let provenance = person.provenance.clone();
        let stored = DraftVersion {
            draft,
            person: Some(person.person),
            creator: provenance.actor.clone(),
            provenance,
        };
        (
            DirectoryKey::Draft(kind, id.clone(), at.map(VersionNumber)),
            DirectoryValue::Draft(Box::new(stored)),
        )
    };
    let entries = [
        draft(DraftKind::Person, 1, Some(1)),
        draft(DraftKind::Person, 2, None),
        (
            DirectoryKey::Alias(person.person),
            DirectoryValue::Alias(id.clone(), false),
        ),
        (
            DirectoryKey::Reserved(Pin::parse(pin).unwrap()),
            DirectoryValue::Reserved,
        ),
        draft(DraftKind::Pin, 1, None),
    ];
    for missing in (0..4).map(Some).chain([None]) {
        let mut state = memory.clone();
        for (_, (key, value)) in entries
            .iter()
            .enumerate()
            .filter(|it| Some(it.0) != missing)
        {
            state.put(&schema::directory::key(key), &encode_directory_value(value));
        }
        let breaches = StateView::over(state)
            .examine(1, |_| true)
            .unwrap()
            .breaches;
        assert_eq!(
            breaches.first().map(|it| it.promise),
            missing.map(|_| Invariant::DirectoryIsIndexed),
            "{missing:?}"
        );
    }
}
