//! Bounded searches for the records that a row is compared with.
//!
//! A search lists up to [`LISTED_MAX`] records from an index. A cheap test narrows them to those
//! that the row may describe, and rows share the histories that it reads. Every limit is noted in
//! the row, so that its verdict cannot rest on an incomplete search.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::content::is_like;
use super::{Classifier, Record, Row, RowContext};
use crate::indexes::Term;
use crate::{
    AreaCode, BirthDate, DocumentNumber, IdempotencyKey, PersonData, PersonId, PersonName,
    ViewFault,
};

/// The records that one search lists, and the bearers that a classifier keeps.
const LISTED_MAX: usize = 10_000;
/// The records that are compared with a row in full.
const COMPARED_MAX: usize = 2_000;
/// So few records are not narrowed first.
const FEW: usize = 8;

/// The result of a search by name.
#[derive(Debug, Default)]
pub struct Namesakes {
    /// The records, best first.
    pub persons: Vec<PersonId>,
    /// The search stopped at a limit.
    pub is_partial: bool,
}

/// The bearers of common names that earlier rows have read.
pub(super) type Bearers = BTreeMap<PersonId, Bearer>;

/// What can tie a record to a row.
pub(super) struct Bearer {
    /// The key and the form number of the first version.
    key: IdempotencyKey,
    number: DocumentNumber,
    /// The data of all versions.
    data: Vec<Arc<PersonData>>,
}

impl Bearer {
    /// False only if no version can make the record a match or a doubt for `data`.
    fn may_concern(&self, row: &Row<'_>, data: &PersonData) -> bool {
        let has_position = self.number == row.sent.head.document.number;
        self.key == row.sent.key || self.data.iter().any(|it| is_like(it, data, has_position))
    }
}

impl Row<'_> {
    fn reach_limit(&self) {
        self.limits_reached.update(|it| it + 1);
    }

    fn limit(&self, persons: &mut Vec<PersonId>, max: usize) {
        if persons.len() > max {
            persons.truncate(max);
            self.reach_limit();
        }
    }
}

impl<C: RowContext> Classifier<'_, C> {
    pub(super) fn by_term(&self, row: &Row<'_>, term: &Term) -> Result<Vec<PersonId>, ViewFault> {
        let mut persons = Vec::new();
        if self.has_indexes
            && let Some(first) = self.view.first_by_term(term)?
        {
            persons.push(first);
            persons.extend(self.view.others_by_term(term, LISTED_MAX)?);
            row.limit(&mut persons, LISTED_MAX);
        }
        Ok(persons)
    }

    pub(super) fn by_name(
        &self,
        row: &Row<'_>,
        name: &PersonName,
        born: Option<BirthDate>,
        area: AreaCode,
    ) -> Result<Vec<PersonId>, ViewFault> {
        let found = self.context.search(name, born, area, LISTED_MAX)?;
        if found.is_partial {
            row.reach_limit();
        }
        Ok(found.persons)
    }

    /// Leaves out records that cannot be the person of `data`.
    pub(super) fn narrow(
        &self,
        row: &Row<'_>,
        data: &PersonData,
        mut persons: Vec<PersonId>,
    ) -> Result<Vec<PersonId>, ViewFault> {
        persons.sort_unstable();
        persons.dedup();
        if persons.len() <= FEW {
            return Ok(persons);
        }
        let (mut bearers, mut concerned) = (self.bearers.borrow_mut(), Vec::new());
        for person in persons {
            if let Some(known) = bearers.get(&person) {
                concerned.extend(known.may_concern(row, data).then_some(person));
            } else if let Some(read) = self.bearer(person)? {
                concerned.extend(read.may_concern(row, data).then_some(person));
                if bearers.len() < LISTED_MAX {
                    bearers.insert(person, read);
                }
            }
        }
        Ok(concerned)
    }

    /// Reads records for a full comparison.
    pub(super) fn records(
        &self,
        row: &Row<'_>,
        mut persons: Vec<PersonId>,
    ) -> Result<Vec<Record>, ViewFault> {
        persons.sort_unstable();
        persons.dedup();
        row.limit(&mut persons, COMPARED_MAX);
        persons.into_iter().map(|it| self.record(row, it)).collect()
    }

    fn bearer(&self, person: PersonId) -> Result<Option<Bearer>, ViewFault> {
        let versions = self.history(person)?;
        let mut data = Vec::from_iter(versions.iter().map(|it| Arc::clone(&it.data)));
        data.dedup();
        Ok(versions.first().map(|first| Bearer {
            key: first.key,
            number: first.provenance.document.number.clone(),
            data,
        }))
    }
}
