//! Keeps a household together when a list without numbers is imported again with its head mended.
//!
//! The number that the reader generates differs between runs. A new row therefore takes the one
//! under which an earlier run has left the rest of its household waiting.

use super::overlay::real_number;
use super::{Classifier, Record, Row, RowContext};
use crate::civil::entered::as_entered;
use crate::indexes::Term;
use crate::values::address::streets_agree;
use crate::values::limits::{HOUSEHOLD_MEMBERS_MAX, HOUSEHOLD_NUMBER_CHARS_MAX};
use crate::{FindingCode, Household, SourceDocument, Text, ViewFault};

/// A waiting member who may be of a row's household.
struct Waiting {
    /// The lines between the member's row and where it would be expected; zero if unknown.
    distance: usize,
    number: Text<HOUSEHOLD_NUMBER_CHARS_MAX>,
}

/// The line in a form number such as `DS-7/12` or `DS-7/12.2`.
fn line(document: &SourceDocument) -> Option<usize> {
    let (_, position) = document.number.as_str().rsplit_once('/')?;
    position.split('.').next()?.parse().ok()
}

impl<C: RowContext> Classifier<'_, C> {
    /// The row's household under the generated number of the members who wait for its head. If
    /// several households wait for a head of that name and address, the nearest in the list counts.
    pub(super) fn waiting_household(&self, row: &Row<'_>) -> Result<Option<Household>, ViewFault> {
        let data = &*row.form.data;
        let lacks_number = |it: &&Household| {
            row.terms.is_head_inferred
                && real_number(it).is_none()
                && it.head().is_none_or(|head| head.pin.is_none())
        };
        let Some(household) = data.household.as_ref().filter(lacks_number) else {
            return Ok(None);
        };
        let head = household.head().map_or(&data.name, |head| &head.name);
        let Some(term) = Term::of_unnumbered(data, head) else {
            return Ok(None);
        };
        // Members follow their head.
        let expected = line(&row.sent.head.document)
            .filter(|_| row.is_numbered_by_position)
            .map(|own| own.saturating_add(usize::from(household.head().is_none())));
        let records = self.records(row, self.by_term(row, &term)?)?;
        let mut found = Vec::from_iter(records.iter().filter_map(|it| waiting(row, it, expected)));
        found.sort_by_key(|it| it.distance);
        let Some(nearest) = found.first() else {
            return Ok(None);
        };
        let is_rival =
            |it: &Waiting| it.distance == nearest.distance && it.number != nearest.number;
        if nearest.distance > HOUSEHOLD_MEMBERS_MAX || found.iter().any(is_rival) {
            return Ok(None);
        }
        Ok(Household::new(
            Some(nearest.number.clone()),
            household.relation(),
            household.relation_text().cloned(),
            household.head().cloned(),
            household.members().to_vec(),
        )
        .ok())
    }
}

/// Describes a record that an earlier list of the row's office has left waiting at its address.
fn waiting(row: &Row<'_>, record: &Record, expected: Option<usize>) -> Option<Waiting> {
    let (data, source) = (as_entered(&record.newest), &record.first.provenance);
    let household = data.household.as_ref()?;
    let number = household.number()?.clone();
    let fits = record.is_readable
        && !record.is_from_run(row)
        && record.newest.has_finding(FindingCode::HeadNotFound)
        && source.office == row.sent.head.office
        && real_number(household).is_none()
        && streets_agree(
            &data.permanent_residence,
            &row.form.data.permanent_residence,
        );
    let lines = expected.zip(line(&source.document));
    let distance = lines.map_or(0, |(expected, found)| expected.abs_diff(found));
    fits.then_some(Waiting { distance, number })
}
