//! Reads of whole tables, for the registers' part in restore and verify.

use banyan_domain::cards::{CardId, CardState, CardView as _};
use banyan_domain::engine::Tables;
use banyan_domain::residence::moves::MoveView as _;
use banyan_domain::sharing::directory::{DirectoryKey, DirectoryValue};
use banyan_domain::{PersonId, Timestamp, ViewFault};
use banyan_wire::record::decode_directory_value;

use super::{StateView, decode_person, fault};
use crate::state::records::Records;
use crate::state::reservations::Series;
use crate::state::schema::{Family, directory, tags};

impl<S: Records> Tables for StateView<S> {
    fn visit_table(
        &self,
        like: &DirectoryKey,
        visit: &mut dyn FnMut(DirectoryValue) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        self.scan_tag(directory::key(like)[0], |_, value| {
            visit(decode_directory_value(like, value).map_err(fault)?)
        })
    }

    fn visit_requesters(
        &self,
        visit: &mut dyn FnMut(PersonId) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        self.scan_tag(tags::CORRECTION, |key, _| {
            let of_latest = directory::person(key).filter(|_| key.ends_with(&[0; 4]));
            of_latest.map_or(Ok(true), &mut *visit)
        })
    }

    fn visit_move_numbers(
        &self,
        visit: &mut dyn FnMut(u32) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        let reserved = self.reserved(Series::Moves)?;
        for number in reserved
            .used(self.last_move()?.into())
            .flat_map(u32::try_from)
        {
            if !visit(number)? {
                break;
            }
        }
        Ok(())
    }

    fn card_files(
        &self,
        states: &[CardState],
        since: Timestamp,
    ) -> Result<Vec<(CardState, CardId)>, ViewFault> {
        let mut files = Vec::new();
        for id in crate::state::changed::card_files_since(self, since)? {
            files.push((self.referenced_card(id)?.state, id));
        }
        files.retain(|it| states.contains(&it.0));
        files.sort_unstable();
        Ok(files)
    }

    fn officer_records(&self) -> Result<Vec<PersonId>, ViewFault> {
        let mut records = Vec::new();
        self.scan_tag(tags::OFFICER, |_, value| {
            records.push(decode_person(value)?);
            Ok(true)
        })?;
        Ok(records)
    }
}

impl<S: Records> StateView<S> {
    pub(in crate::state) fn scan_tag(
        &self,
        tag: u8,
        visit: impl FnMut(&[u8], &[u8]) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        self.records
            .scan(Family::Indexes, &[tag], &[tag + 1], visit)
    }
}
