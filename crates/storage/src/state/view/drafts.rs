//! Range reads of drafts.

use banyan_domain::ViewFault;
use banyan_domain::sharing::drafts::{DraftKind, DraftVersion};
use banyan_wire::record::decode_draft;

use super::{StateView, fault};
use crate::state::records::Records;
use crate::state::schema::Family;
use crate::state::schema::directory::DRAFT;

impl<S: Records> StateView<S> {
    /// Visits the current drafts of a kind by id, starting at `from`, until `visit` returns false.
    ///
    /// # Errors
    /// A record cannot be read.
    pub fn visit_drafts(
        &self,
        kind: DraftKind,
        from: &str,
        mut visit: impl FnMut(DraftVersion) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        let from = [&[DRAFT, kind as u8], from.as_bytes()].concat();
        self.records
            .scan(Family::Indexes, &from, &[DRAFT, kind as u8 + 1], |_, it| {
                visit(decode_draft(it).map_err(fault)?)
            })
    }
}
