//! The list of imports.

use banyan_domain::sharing::directory::DirectoryKey;
use banyan_domain::{AreaCode, PersonId, ViewFault};

use super::{StateView, fault};
use crate::state::records::Records;
use crate::state::schema::Family;
use crate::state::schema::directory::{IMPORT, import, key};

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
                let (person, area) =
                    import(found).ok_or_else(|| fault("the key of an import does not parse"))?;
                Ok(visit(person, area))
            })
    }
}
