//! The offices' lists of move requests, which are kept by locality.

use banyan_domain::directory::DirectoryKey;
use banyan_domain::moves::MoveList;
use banyan_domain::{Locality, Timestamp, ViewFault};
use rocksdb::ReadOptions;

use super::{ReadView, fault};
use crate::state::records::{open, unread};
use crate::state::schema::{directory, parse_locality};

impl ReadView {
    /// Visits the list of each locality that is `wanted`, from a time and number on, until `visit`
    /// returns false for it. Any other locality costs one seek, however long its list is.
    ///
    /// # Errors
    /// A record cannot be read.
    pub fn visit_moves(
        &self,
        list: MoveList,
        from: Option<(Timestamp, u32)>,
        mut wanted: impl FnMut(Locality) -> bool,
        mut visit: impl FnMut(Timestamp, u32) -> bool,
    ) -> Result<(), ViewFault> {
        let unparsed = || fault("a move list key does not parse");
        let (reader, mut options) = (self.reader(), ReadOptions::default());
        options.set_iterate_upper_bound([directory::LISTED_MOVE, list as u8 + 1]);
        let mut entries = reader.snapshot.raw_iterator_cf_opt(reader.indexes, options);
        entries.seek([directory::LISTED_MOVE, list as u8]);
        while let Some(key) = entries.key() {
            let prefix @ [_, _, locality @ ..] = *key.first_chunk::<8>().ok_or_else(unparsed)?;
            let locality = parse_locality(locality).ok_or_else(unparsed)?;
            if wanted(locality) {
                if let Some((time, number)) = from {
                    entries.seek(directory::key(&DirectoryKey::ListedMove(
                        list, locality, time, number,
                    )));
                }
                while let Some((key, value)) = entries.item().filter(|it| it.0.starts_with(&prefix))
                {
                    open(key, value)?;
                    let (time, number) = directory::listed_move(list, key).ok_or_else(unparsed)?;
                    if !visit(time, number) {
                        break;
                    }
                    entries.next();
                }
                // The next seek would clear an error.
                entries.status().map_err(|error| unread(&error))?;
            }
            entries.seek(u64::from_be_bytes(prefix).saturating_add(1).to_be_bytes());
        }
        entries.status().map_err(|error| unread(&error))
    }
}
