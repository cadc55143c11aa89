//! The office and document under which an update is recorded.
//!
//! A row's own office and form number only lead to its record: in an export, they are the office
//! that last changed the record, and the record's number.

use super::{Row, RowTerms};
use crate::{CommandHead, DocumentNumber, PersonRef, Provenance};

/// The document number of an export that the officer has given none.
const UNNUMBERED: &str = "unnumbered";

impl RowTerms {
    /// The head of the correction that follows from a row with this head.
    #[must_use]
    pub fn source(&self, row: &CommandHead) -> CommandHead {
        let mut head = row.clone();
        if let Some(office) = &self.office {
            head.office.clone_from(office);
        }
        let named = PersonRef::parse(row.document.number.as_str());
        let unnumbered = DocumentNumber::new(UNNUMBERED).ok();
        let unnumbered = unnumbered.filter(|_| matches!(named, Ok(PersonRef::Record(_))));
        if let Some(number) = self.list_number.clone().or(unnumbered) {
            head.document.number = number;
        }
        head
    }
}

/// Whether a correction was recorded under the same list or form as the row's would be.
pub(super) fn has_same_source(recorded: &Provenance, row: &Row<'_>) -> bool {
    let own = row.terms.source(&row.sent.head);
    let [one, other] = [&recorded.document, &own.document].map(|it| it.number.as_str());
    let [one_list, other_list] = [one, other].map(|it| it.rsplit_once('/').map(|it| it.0));
    let is_listed = row.terms.is_numbered_by_position || row.terms.list_number.is_some();
    recorded.office == own.office
        && (one == other || is_listed && one_list.is_some() && one_list == other_list)
}
