//! The list of imports.

use banyan_domain::directory::DirectoryKey;
use banyan_domain::{AreaCode, PersonId, ViewFault};

use super::{StateView, fault};
use crate::state::records::Records;
use crate::state::schema::Family;
use crate::state::schema::directory::{IMPORT, key};

impl<S: Records> StateView<S> {
    /// Visits each import's first record and its importer's area, from the record `newest` back,
    /// until `visit` returns false.
    pub fn visit_imports(
        &self,
        newest: PersonId,
        mut visit: impl FnMut(PersonId, Option<AreaCode>) -> bool,
    ) -> Result<(), ViewFault> {
        let from = key(&DirectoryKey::Import(newest, None));
        self.records
            .scan(Family::Indexes, &from, &[IMPORT + 1], |found, _| {
                let Some((person, area)) = found[1..].split_first_chunk() else {
                    return Err(fault("the key of an import does not parse"));
                };
                let area = AreaCode::parse(&String::from_utf8_lossy(area)).ok();
                Ok(visit(PersonId(!u64::from_be_bytes(*person)), area))
            })
    }
}
