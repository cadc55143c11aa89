//! Integrity of the directory: complete histories, and indexes that match the entries.

use banyan_domain::registers::verify_registers;
use banyan_domain::sharing::directory::{DirectoryKey, DirectoryValue, EntryKind};
use banyan_domain::{VersionNumber, ViewFault};
use banyan_wire::record::encode_directory_value;

use super::expected::Sum;
use super::{Invariant, Run};
use crate::state::records::Records;
use crate::state::schema::Family;
use crate::state::schema::directory::{REPLACED, SUBJECT, key};
use crate::state::view::StateView;

impl<S: Records> StateView<S> {
    pub(super) fn examine_registers(&self, run: &mut Run<'_>) -> Result<(), ViewFault> {
        for (name, is_consistent) in verify_registers(self, || run.step())? {
            if !is_consistent && !run.stopped {
                let what = format!("the {name} differ from their indexes or their persons");
                run.found.breach(Invariant::DirectoryIsIndexed, None, what);
            }
        }
        Ok(())
    }

    pub(super) fn examine_directory(&self, run: &mut Run<'_>) -> Result<(), ViewFault> {
        let [mut expected, mut stored] = [Sum::default(); 2];
        for &kind in EntryKind::ALL {
            self.visit_directory(kind, "", |current| {
                let id = &current.entry.id;
                for version in (1..current.version.get()).map(VersionNumber) {
                    expected.add(
                        &key(&DirectoryKey::Entry(kind, id.clone(), Some(version))),
                        &[],
                    );
                }
                if let Some(subject) = current.entry.subject() {
                    let holder = encode_directory_value(&DirectoryValue::Officer(id.clone()));
                    expected.add(&key(&DirectoryKey::Subject(subject.clone())), &holder);
                }
                run.step()
            })?;
        }
        let visit = |found: &[u8], value: &[u8]| {
            stored.add(found, if found[0] == SUBJECT { value } else { &[] });
            Ok(run.step())
        };
        self.records
            .scan(Family::Indexes, &[REPLACED], &[SUBJECT + 1], visit)?;
        if stored != expected && !run.stopped {
            let what = "a history or a token subject differs";
            run.found.breach(Invariant::DirectoryIsIndexed, None, what);
        }
        Ok(())
    }
}
