//! Reads of whole tables, for restore and verify. Apply never scans a table.

use crate::cards::{CardId, CardState};
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::{PersonId, View, ViewFault};

/// A state whose tables can be listed. A visit ends when its visitor returns false.
pub trait Tables: View {
    /// Visits the values of the table that the key `like` belongs to.
    fn visit_table(
        &self,
        like: &DirectoryKey,
        visit: &mut dyn FnMut(DirectoryValue) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault>;

    /// Visits each record that has a correction request.
    fn visit_requesters(
        &self,
        visit: &mut dyn FnMut(PersonId) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault>;

    /// Visits the numbers of move requests, without those that a restore has reserved.
    fn visit_move_numbers(
        &self,
        visit: &mut dyn FnMut(u32) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault>;

    /// Returns the card files in one of these states that have changed from `since` on. The result
    /// may include other files in those states.
    fn card_files(
        &self,
        states: &[CardState],
        since: crate::Timestamp,
    ) -> Result<Vec<(CardState, CardId)>, ViewFault>;

    /// Returns the records that name an officer.
    fn officer_records(&self) -> Result<Vec<PersonId>, ViewFault>;
}
