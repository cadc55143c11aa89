//! Narrows the bearers of a common name to those whom a row may describe. Rows with the same name
//! share one search and one reading of the bearers' histories.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::content::is_like;
use super::{Classifier, Row, RowContext};
use crate::{
    AreaCode, DocumentNumber, IdempotencyKey, PersonData, PersonId, PersonName, ViewFault,
};

/// Up to this many bearers of a name are compared in full.
const FEW: usize = 8;
/// Bounds the memory of a classifier. Further common names are read again for each row.
const NAMES_MAX: usize = 16;

/// The bearers of common names, by name and area.
pub(super) type CommonNames = BTreeMap<(PersonName, AreaCode), Vec<Bearer>>;

/// What can tie a record to a row.
pub(super) struct Bearer {
    person: PersonId,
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
        let is_close = |it: &Arc<PersonData>| {
            it.birth_date == data.birth_date || is_like(it, data, has_position)
        };
        self.key == row.sent.key || self.data.iter().any(is_close)
    }
}

impl<C: RowContext> Classifier<'_, C> {
    /// The records in an area that have the name of `data`, whatever their birth date. Some that
    /// cannot be its person are left out.
    pub(super) fn by_name(
        &self,
        row: &Row<'_>,
        data: &PersonData,
        area: AreaCode,
    ) -> Result<Vec<PersonId>, ViewFault> {
        let narrow = |bearers: &[Bearer]| {
            let concerned = bearers.iter().filter(|it| it.may_concern(row, data));
            Vec::from_iter(concerned.map(|it| it.person))
        };
        let (mut common, query) = (self.common_names.borrow_mut(), (data.name.clone(), area));
        if let Some(bearers) = common.get(&query) {
            return Ok(narrow(bearers));
        }
        let persons = self.context.search(&data.name, None, area)?;
        if persons.len() <= FEW {
            return Ok(persons);
        }
        let mut bearers = Vec::with_capacity(persons.len());
        for person in persons {
            bearers.extend(self.bearer(person)?);
        }
        let concerned = narrow(&bearers);
        if common.len() < NAMES_MAX {
            common.insert(query, bearers);
        }
        Ok(concerned)
    }

    fn bearer(&self, person: PersonId) -> Result<Option<Bearer>, ViewFault> {
        let versions = self.history(person)?;
        let mut data = Vec::from_iter(versions.iter().map(|it| Arc::clone(&it.data)));
        data.dedup();
        Ok(versions.first().map(|first| Bearer {
            person,
            key: first.key,
            number: first.provenance.document.number.clone(),
            data,
        }))
    }
}
