//! Integrity of scans: each record lists exactly the scans that name it.

use banyan_domain::attachments::Hour;
use banyan_domain::directory::{DirectoryKey, DirectoryValue};
use banyan_domain::{PersonId, ViewFault};
use banyan_wire::record::decode_directory_value;

use super::expected::Sum;
use super::{Invariant, Run};
use crate::state::records::Records;
use crate::state::schema::Family;
use crate::state::schema::directory::{ATTACHMENTS, key};
use crate::state::view::{StateView, fault};

impl<S: Records> StateView<S> {
    pub(super) fn examine_attachments(&self, run: &mut Run<'_>) -> Result<(), ViewFault> {
        let [mut expected, mut stored] = [Sum::default(); 2];
        self.visit_attachments(Hour(0), |scan| {
            for (person, _) in scan.events {
                expected.add(&key(&DirectoryKey::Attachments(person)), &scan.upload.id.0);
            }
            Ok(run.step())
        })?;
        let visit = |found: &[u8], value: &[u8]| {
            let list = decode_directory_value(&DirectoryKey::Attachments(PersonId(0)), value);
            if let DirectoryValue::Attachments(ids) = list.map_err(fault)? {
                for id in ids {
                    stored.add(found, &id.0);
                }
            }
            Ok(run.step())
        };
        self.records
            .scan(Family::Indexes, &[ATTACHMENTS], &[ATTACHMENTS + 1], visit)?;
        if stored != expected && !run.stopped {
            let what = "a record's list of scans differs from the scans";
            run.found.breach(Invariant::DirectoryIsIndexed, None, what);
        }
        Ok(())
    }
}
