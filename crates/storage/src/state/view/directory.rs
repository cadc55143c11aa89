//! Range reads of the directory.

use banyan_domain::directory::{DirectoryKey, DirectoryValue, EntryKind, EntryVersion};
use banyan_domain::moves::MoveList;
use banyan_domain::{Locality, PersonId, Timestamp, ViewFault};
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

    /// Visits a list of move requests from a time and number on, until `visit` returns false. A
    /// request is visited once for each locality that lists it.
    ///
    /// # Errors
    /// A record cannot be read.
    pub fn visit_moves(
        &self,
        list: MoveList,
        from: Option<(Timestamp, u32)>,
        mut visit: impl FnMut(Timestamp, u32, Locality) -> bool,
    ) -> Result<(), ViewFault> {
        let (time, number) = from.unwrap_or_default();
        let first = DirectoryKey::ListedMove(list, time, number, 0);
        let [start, until] = [0, 1].map(|next| [directory::LISTED_MOVE, list as u8 + next]);
        let from = from.map_or(start.to_vec(), |_| directory::key(&first));
        self.records
            .scan(Family::Indexes, &from, &until, |key, value| {
                let value = decode_directory_value(&first, value).map_err(fault)?;
                match (directory::listed_move(list, key), value) {
                    (Some((time, number)), DirectoryValue::Locality(it)) => {
                        Ok(visit(time, number, it))
                    }
                    _ => Err(fault("a move list key does not parse")),
                }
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
