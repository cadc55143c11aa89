//! Compares a person who is about to get a new PIN with their namesakes in the whole country.
//!
//! A namesake has the same name, birth date and sex, and may be the same person unless stated
//! values tell the two apart. Either side may lack the diacritics or the day of birth. Nobody is
//! ever matched this way: an officer decides.

use std::collections::BTreeSet;

use super::content::has_rival;
use super::likeness::{has_day, is_identical, is_one_edit, is_same_name, is_same_sex};
use super::{Classifier, Row, RowClass, RowContext, RowDoubt, RowKey, RowVerdict};
use crate::person::inferred;
use crate::{
    AllotPin, AreaCode, BirthDate, Household, ImportId, LinkEnding, MaritalStatus, Numbering,
    PersonData, PersonField, PersonId, PersonName, PersonVersion, Place, RelatedPerson, Relation,
    RelationshipRole, UnitsOn, VersionNumber, ViewFault, fold,
};

/// The namesakes that are read for one person.
const NAMESAKES_MAX: usize = 2_000;

/// What a row or a record says about a person.
#[derive(Clone, Copy)]
pub struct Description<'a> {
    /// All values.
    pub data: &'a PersonData,
    /// The fields whose values no source has stated.
    pub inferred: &'a [PersonField],
}

impl<'a> Description<'a> {
    /// Whether stated values show that two namesakes are different persons.
    #[must_use]
    pub fn rules_out(self, other: Self, units: UnitsOn<'_>) -> bool {
        if self.states(PersonField::Sex)
            && other.states(PersonField::Sex)
            && !is_same_sex(self.data, other.data)
        {
            return true;
        }
        let parents = self.parents().into_iter().zip(other.parents());
        let parents = Vec::from_iter(parents.filter_map(|(ours, theirs)| ours.zip(theirs)));
        if parents.iter().any(|it| has_same_pin(*it)) {
            return false;
        }
        let mut births = self.birthplaces().into_iter().zip(other.birthplaces());
        // One form may name a step-parent, so a parent in common outweighs the other.
        !parents.is_empty() && parents.into_iter().all(are_different)
            || births.any(|(ours, theirs)| {
                ours.zip(theirs)
                    .is_some_and(|places| are_apart(units, places))
            })
            || self.has_other_household(other, units)
    }

    /// People move, and children are listed with the families of both parents, so another home or
    /// head proves nothing by itself. Another spouse does. A name with only a year is weak evidence,
    /// which any other household outweighs.
    fn has_other_household(self, other: Self, units: UnitsOn<'_>) -> bool {
        if let Some(spouses) = self.spouse().zip(other.spouse()) {
            return are_different(spouses);
        }
        let households = self.household().zip(other.household());
        let has_days = has_day(self.data.birth_date) && has_day(other.data.birth_date);
        let Some((ours, theirs)) = households.filter(|_| !has_days) else {
            return false;
        };
        let homes = (
            &self.data.permanent_residence,
            &other.data.permanent_residence,
        );
        let heads = ours.head().zip(theirs.head());
        heads.map_or_else(|| are_apart(units, homes), are_different)
    }

    fn states(self, field: PersonField) -> bool {
        !self.inferred.contains(&field)
    }

    fn parents(self) -> [Option<&'a RelatedPerson>; 2] {
        [
            (PersonField::Father, &self.data.father),
            (PersonField::Mother, &self.data.mother),
        ]
        .map(|(field, parent)| parent.as_ref().filter(|_| self.states(field)))
    }

    fn birthplaces(self) -> [Option<&'a Place>; 2] {
        let registered = &self.data.birth_registration_place;
        [
            (PersonField::BirthPlace, &self.data.birth_place),
            (PersonField::BirthRegistrationPlace, registered),
        ]
        .map(|(field, place)| self.states(field).then_some(place))
    }

    fn household(self) -> Option<&'a Household> {
        let household = self.data.household.as_ref();
        household.filter(|_| self.states(PersonField::Household))
    }

    /// The present spouse: the one who is named, or the head whose spouse the person is.
    fn spouse(self) -> Option<&'a RelatedPerson> {
        if self.data.marital_status == Some(MaritalStatus::DivorcedOrWidowed) {
            return None;
        }
        let named = self.data.spouse.as_ref();
        let married_in = (self.household()).filter(|it| it.relation() == Relation::Spouse);
        named
            .filter(|_| self.states(PersonField::Spouse))
            .or_else(|| married_in?.head())
    }
}

/// The name without its diacritics, if it has any.
fn without_diacritics(name: &PersonName) -> Option<PersonName> {
    if name.as_str().is_ascii() {
        return None;
    }
    let plain = |part: &str| Vec::from_iter(part.split(' ').map(fold)).join(" ");
    let [family, middle, given] = [name.family(), name.middle(), name.given()].map(plain);
    PersonName::new(&family, &middle, &given).ok()
}

fn has_same_pin((one, other): (&RelatedPerson, &RelatedPerson)) -> bool {
    one.pin.is_some() && one.pin == other.pin
}

/// Whether two relatives' names differ by more than a typing error. Different PINs prove nothing,
/// because one can be mistyped or replaced.
fn are_different((one, other): (&RelatedPerson, &RelatedPerson)) -> bool {
    !has_same_pin((one, other)) && !is_one_edit(&one.name.folded(), &other.name.folded())
}

/// Whether two places are known to differ, at the precision that both have.
fn are_apart(units: UnitsOn<'_>, (one, other): (&Place, &Place)) -> bool {
    let provinces = [one, other].map(|it| units.province_of(it));
    if one.is_abroad() || other.is_abroad() {
        return one.country != other.country
            && (one.is_abroad() && other.is_abroad() || provinces.iter().any(Option::is_some));
    }
    let [ours, theirs] = [one, other].map(|it| units.possible_wards(it));
    if one.ward.is_some() && other.ward.is_some() && !ours.is_empty() && !theirs.is_empty() {
        return !ours.iter().any(|it| theirs.contains(it));
    }
    matches!(provinces, [Some(ours), Some(theirs)] if ours != theirs)
}

/// Why an officer must decide before a record gets a new PIN.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PossibleMatch {
    /// The other record, if the caller may not read it. Only the access log may name it.
    pub stranger: Option<PersonId>,
}

impl<C: RowContext> Classifier<'_, C> {
    /// The query of a new row that would get a new PIN at once, if it may be a registered person.
    pub(super) fn query_row(&self, row: &Row<'_>) -> Result<Option<RowVerdict>, ViewFault> {
        let (data, terms) = (&*row.form.data, row.terms);
        if row.form.number != Numbering::Now || terms.is_distinct || terms.update.is_some() {
            return Ok(None);
        }
        let own = Description {
            data,
            inferred: &terms.assumed,
        };
        let (namesakes, is_partial) = self.nationwide(data)?;
        for namesake in namesakes {
            // Another row of the list fits the record better.
            if !is_identical(&namesake.data, data) && has_rival(row, &namesake) {
                continue;
            }
            // What the row's own run has written must not count.
            if !row.has_made(&namesake) && !self.may_be(own, &namesake)? {
                continue;
            }
            let record = self.record(row, namesake.person)?;
            if !record.is_from_run(row) && self.may_be(own, &record.newest)? {
                return Ok(Some(record.doubt(RowDoubt::Namesake, RowKey::Content)));
            }
        }
        let class = RowClass::Ambiguous(RowDoubt::Namesake, None);
        Ok(is_partial.then(|| RowVerdict::of(class, RowKey::Content)))
    }

    /// Whether the record to which a command would give a new PIN may be a second one of its person.
    /// Records of its own import are other persons, and so are those that the centre has dismissed.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn query_allotment(&self, command: &AllotPin) -> Result<Option<PossibleMatch>, ViewFault> {
        let waiting = self.view.version(command.person)?;
        let Some(waiting) = waiting.filter(|it| it.pin.is_none() && command.pin.is_none()) else {
            return Ok(None);
        };
        let data = &*waiting.data;
        let own = Description {
            data,
            inferred: &self.inferred_fields(&waiting)?,
        };
        let is_dismissed = |other: PersonId| {
            let mut links = waiting.links.iter();
            links.any(|link| {
                link.tie == RelationshipRole::MayBeSame
                    && link.person == other
                    && link.ended.iter().any(|it| it.how == LinkEnding::Annulment)
            })
        };
        let (namesakes, is_partial) = self.nationwide(data)?;
        for namesake in namesakes {
            let other = namesake.person;
            if other == waiting.person || is_dismissed(other) || !self.may_be(own, &namesake)? {
                continue;
            }
            let import = self.import_of(waiting.person)?;
            if import.is_none() || import != self.import_of(other)? {
                let stranger = (!self.context.may_read(&namesake)?).then_some(other);
                return Ok(Some(PossibleMatch { stranger }));
            }
        }
        Ok(is_partial.then_some(PossibleMatch { stranger: None }))
    }

    /// The namesakes of a person, and whether there may be more.
    ///
    /// Records that say as much or less take a few exact look-ups. Only those that say more need a
    /// search of every province.
    fn nationwide(&self, data: &PersonData) -> Result<(Vec<PersonVersion>, bool), ViewFault> {
        let (name, born) = (&data.name, data.birth_date);
        let plain = without_diacritics(name);
        let year = born.day().map(|it| BirthDate::YearOnly(it.year()));
        let (mut found, mut is_partial) = (Vec::new(), false);
        for name in [name].into_iter().chain(&plain) {
            for born in [born].into_iter().chain(year) {
                let (records, has_more) = self.context.find(name, born, NAMESAKES_MAX)?;
                found.extend(records);
                is_partial |= has_more;
            }
        }
        if !self.has_indexes || plain.is_some() && year.is_some() {
            return Ok((found, is_partial));
        }
        let mut listed = BTreeSet::new();
        for (province, _) in self.units.provinces() {
            let area = AreaCode::Province(province);
            let bearers = self.context.search(name, Some(born), area, NAMESAKES_MAX)?;
            listed.extend(bearers.persons);
            if bearers.is_partial || listed.len() > NAMESAKES_MAX {
                return Ok((found, true));
            }
        }
        for known in &found {
            listed.remove(&known.person);
        }
        // The index also lists former names and other diacritics.
        for person in listed {
            let record = self.view.version(person)?;
            found.extend(record.filter(|it| is_same_name(&it.data.name, name)));
        }
        Ok((found, is_partial))
    }

    fn may_be(&self, own: Description<'_>, namesake: &PersonVersion) -> Result<bool, ViewFault> {
        if namesake.is_test() || namesake.is_closed() {
            return Ok(false);
        }
        let other = Description {
            data: &namesake.data,
            inferred: &self.inferred_fields(namesake)?,
        };
        Ok(!own.rules_out(other, self.units))
    }

    fn inferred_fields(&self, version: &PersonVersion) -> Result<Vec<PersonField>, ViewFault> {
        let fields = inferred(self.view, version)?.into_iter();
        Ok(fields.map(|(field, _)| field).collect())
    }

    fn import_of(&self, person: PersonId) -> Result<Option<ImportId>, ViewFault> {
        let first = self.view.version_at(person, VersionNumber(1))?;
        Ok(first.and_then(|it| ImportId::of(&it.provenance)))
    }
}
