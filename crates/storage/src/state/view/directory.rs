//! Range reads of the directory.

use banyan_domain::sharing::directory::{DirectoryKey, DirectoryValue, EntryKind, EntryVersion};
use banyan_domain::{Locality, PersonId, ViewFault};
use banyan_wire::record::{decode_directory_entry, decode_directory_value};

use super::{StateView, fault};
use crate::state::records::Records;
use crate::state::schema::{Family, directory};

impl<S: Records> StateView<S> {
    /// Visits the current entries of a kind by id, starting at `from`, until `visit` returns false.
    ///
    /// # Errors
    /// A record cannot be read.
    pub fn visit_directory(
        &self,
        kind: EntryKind,
        from: &str,
        mut visit: impl FnMut(EntryVersion) -> bool,
    ) -> Result<(), ViewFault> {
        let from = [&[directory::CURRENT, kind as u8], from.as_bytes()].concat();
        let until = [directory::CURRENT, kind as u8 + 1];
        self.records.scan(Family::Indexes, &from, &until, |_, it| {
            decode_directory_entry(it).map(&mut visit).map_err(fault)
        })
    }

    /// Visits the records with an open correction request, until `visit` returns false.
    ///
    /// # Errors
    /// A record cannot be read.
    pub fn visit_open_corrections(
        &self,
        from: PersonId,
        mut visit: impl FnMut(PersonId, Locality) -> bool,
    ) -> Result<(), ViewFault> {
        let first = DirectoryKey::OpenCorrection(from);
        let (from, until) = (directory::key(&first), [directory::OPEN + 1]);
        self.records
            .scan(Family::Indexes, &from, &until, |key, value| {
                match (
                    directory::person(key),
                    decode_directory_value(&first, value).map_err(fault)?,
                ) {
                    (Some(person), DirectoryValue::Locality(place)) => Ok(visit(person, place)),
                    _ => Err(fault("a correction queue key does not parse")),
                }
            })
    }
}
