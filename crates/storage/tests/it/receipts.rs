//! The stored form and the integrity check of outbox receipts.

use banyan_domain::outbox::{self, Hold, Receipt, Tracking};
use banyan_domain::sharing::directory::{DirectoryKey, DirectoryValue};
use banyan_domain::{
    AuthorisedScope, CommandName, Fingerprint, Rejection, StoredOutcome, Timestamp, Verdict,
    VersionNumber,
};
use banyan_storage::{Invariant, StateView, schema};
use banyan_wire::record::encode_directory_value;

use crate::histories::somebody;
use crate::memory::Memory;
use crate::workload::Workload;

#[test]
fn a_receipt_is_read_back_and_must_lead_to_its_effect() {
    let memory = Memory::after(vec![Workload::import(1).entry(3).0]);
    let imported = somebody(&StateView::over(memory.clone()), |_| true).unwrap();
    let (from, tracking) = (imported.provenance, Tracking::from_bytes([7; 10]));
    let held = Verdict::Rejected {
        rejection: Rejection::Held {
            hold: Hold::ProbableDuplicate,
        },
        judged: AuthorisedScope::Nothing,
        position: from.position,
        time: from.time,
    };
    let accepted = |version| Verdict::Accepted {
        person: imported.person,
        version: VersionNumber(version),
        other: None,
    };
    let breach = Some(Invariant::DirectoryIsIndexed);
    // Version 1 is not a birth, and version 99 does not exist.
    for (verdict, expected) in [(held, None), (accepted(1), breach), (accepted(99), breach)] {
        let receipt = Receipt {
            kind: CommandName::RegisterBirth,
            officer: from.actor.clone(),
            office: from.office.clone(),
            intake: Timestamp(5),
            attempt: 2,
            reviewed_by: Some(from.actor.principal.clone()),
            candidates: vec![imported.person],
            stored: StoredOutcome {
                fingerprint: Fingerprint([1; 16]),
                verdict,
            },
        };
        let mut state = memory.clone();
        state.put(
            &schema::directory::key(&DirectoryKey::Receipt(tracking)),
            &encode_directory_value(&DirectoryValue::Receipt(receipt.clone().into())),
        );
        let view = StateView::over(state);
        assert_eq!(outbox::receipt(&view, tracking).unwrap(), Some(receipt));
        let breaches = view.examine(1, |_| true).unwrap().breaches;
        assert_eq!(breaches.first().map(|it| it.promise), expected);
    }
}
