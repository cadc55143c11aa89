//! Compares a row's household with one that an office has registered.

use std::collections::BTreeSet;

use super::overlay::real_number;
use super::precision::repeats_relation;
use super::{Classifier, Record, Row, RowContext, RowDoubt};
use crate::civil::entered::household_number;
use crate::engine::gates::Feature;
use crate::residence::number::canonical;
use crate::{
    Household, HouseholdVersion, PersonField, PersonId, PersonVersion, RelatedPerson, Relation,
    RelationToHead, Text, VersionNumber, ViewFault,
};

/// How a value of a row compares with the registry's.
#[derive(Clone, Copy, PartialEq)]
enum Standing {
    Current,
    Former,
    Other,
}

/// The number that a version shows, or else the one on its form, as in an export.
fn number_of(version: &PersonVersion) -> Option<&str> {
    let stated = version.stating(PersonField::Household).household.as_ref();
    household_number(version).or_else(|| real_number(stated?))
}

fn standing_of_number(given: &Household, record: &Record, stored: &HouseholdVersion) -> Standing {
    let Some(given) = real_number(given).map(canonical) else {
        return Standing::Current;
    };
    let is_given = |number: Option<&str>| number.is_some_and(|it| canonical(it) == given);
    let number = stored.number.as_ref().map(Text::as_str);
    if is_given(number.or_else(|| number_of(&record.newest))) {
        Standing::Current
    } else if record.versions.iter().map(number_of).any(is_given) {
        Standing::Former
    } else {
        Standing::Other
    }
}

impl<C: RowContext> Classifier<'_, C> {
    /// An update cannot change such a household, so another number, head or relation is in doubt.
    /// A former one is only added to `outdated`, except for a number in an export of the newest
    /// version.
    pub(super) fn doubt_about_household(
        &self,
        row: &Row<'_>,
        record: &Record,
        outdated: &mut Vec<&'static str>,
    ) -> Result<Option<(RowDoubt, Option<&'static str>)>, ViewFault> {
        let (newest, terms) = (&record.newest, row.terms);
        let Some((given, id)) = row.form.data.household.as_ref().zip(newest.household()) else {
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
        let Some(stored) = self.view.household(id)? else {
            return Ok(None);
        };
        let of_number = standing_of_number(given, record, &stored);
        let of_relation = self.standing_of_relation(given, record, &stored)?;
        // A change of head need not give the other members' records a new version, so a former
        // relation can be in an export of the newest one.
        let is_fresh = terms.exported_version == Some(newest.version);
        if of_number == Standing::Other || of_number == Standing::Former && is_fresh {
            let field = Some("data.household.number");
            return Ok(Some((RowDoubt::RegisteredNumber, field)));
        }
        if of_relation == Standing::Other {
            let field = Some("data.household.relation");
            return Ok(Some((RowDoubt::RegisteredRelation, field)));
        }
        let field = PersonField::Household.info().name;
        if [of_number, of_relation].contains(&Standing::Former) && !outdated.contains(&field) {
            outdated.push(field);
        }
        Ok(None)
    }

    fn standing_of_relation(
        &self,
        given: &Household,
        record: &Record,
        stored: &HouseholdVersion,
    ) -> Result<Standing, ViewFault> {
        let person = record.newest.person;
        if self.has_relation(stored, person, given)? {
            return Ok(Standing::Current);
        }
        let mut forms = (record.versions.iter())
            .flat_map(|it| [&*it.data, it.stating(PersonField::Household)])
            .filter_map(|it| it.household.as_ref());
        if forms.any(|it| repeats_relation(it, given)) {
            return Ok(Standing::Former);
        }
        for id in BTreeSet::from_iter(record.versions.iter().filter_map(PersonVersion::household)) {
            let newest = self.view.household(id)?.map_or(0, |it| it.version.get());
            for number in 1..=newest {
                if let Some(former) = self.view.household_at(id, VersionNumber(number))?
                    && self.has_relation(&former, person, given)?
                {
                    return Ok(Standing::Former);
                }
            }
        }
        Ok(Standing::Other)
    }

    /// Whether a version of a household gives a person the head and relation that a row does.
    fn has_relation(
        &self,
        household: &HouseholdVersion,
        person: PersonId,
        given: &Household,
    ) -> Result<bool, ViewFault> {
        let Some(member) = household.members.iter().find(|it| it.person == person) else {
            return Ok(false);
        };
        let head = (household.last_head()).map_or(Ok(None), |it| self.view.version(it))?;
        let head = head.map(|it| RelatedPerson {
            name: it.data.name.clone(),
            pin: it.pin,
            cmnd: None,
            nationality: None,
        });
        // If the registry knows of no head, the row cannot name another.
        let head = head.or_else(|| given.head().cloned());
        let is_repeated = |to_head: &RelationToHead| {
            let (relation, words) = (to_head.relation(), to_head.words().cloned());
            let head = head.clone().filter(|_| relation != Relation::Head);
            Household::new(None, relation, words, head, Vec::new())
                .is_ok_and(|it| repeats_relation(&it, given))
        };
        Ok(is_repeated(&member.to_head) || is_repeated(member.entered()))
    }
}
