//! Compares a row's household number with that of a household which an office has registered.

use super::overlay::real_number;
use super::{Classifier, Record, Row, RowContext, RowDoubt};
use crate::civil::entered::household_number;
use crate::engine::gates::Feature;
use crate::residence::number::canonical;
use crate::{PersonField, PersonVersion, Text, ViewFault};

/// The number that a version shows, or else the one on its form, as in an export.
fn number_of(version: &PersonVersion) -> Option<&str> {
    let stated = version.stating(PersonField::Household).household.as_ref();
    household_number(version).or_else(|| real_number(stated?))
}

impl<C: RowContext> Classifier<'_, C> {
    /// An update cannot renumber such a household, so another number is in doubt. A former one is
    /// only added to `outdated`, unless the row was exported from the newest version.
    pub(super) fn doubt_about_number(
        &self,
        row: &Row<'_>,
        record: &Record,
        outdated: &mut Vec<&'static str>,
    ) -> Result<Option<(RowDoubt, Option<&'static str>)>, ViewFault> {
        let (newest, terms) = (&record.newest, row.terms);
        let given = row.form.data.household.as_ref().and_then(real_number);
        let Some((given, id)) = given.map(canonical).zip(newest.household()) else {
            return Ok(None);
        };
        if terms.update.is_none()
            || terms.assumed.contains(&PersonField::Household)
            || newest.official_residence().is_none()
            || newest.data.household.is_some()
            || !Feature::HouseholdNumbers.is_on(self.view.features()?)
        {
            return Ok(None);
        }
        let is_given = |number: Option<&str>| number.is_some_and(|it| canonical(it) == given);
        let stored = self.view.household(id)?.and_then(|it| it.number);
        if is_given(
            stored
                .as_ref()
                .map(Text::as_str)
                .or_else(|| number_of(newest)),
        ) {
            return Ok(None);
        }
        let is_former = record.versions.iter().map(number_of).any(is_given);
        if is_former && terms.exported_version != Some(newest.version) {
            outdated.push(PersonField::Household.info().name);
            return Ok(None);
        }
        Ok(Some((
            RowDoubt::RegisteredNumber,
            Some("data.household.number"),
        )))
    }
}
