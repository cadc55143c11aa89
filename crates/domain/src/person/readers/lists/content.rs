//! Finds the person of a row whose PIN is missing or not registered.

use std::sync::Arc;

use super::age::{is_from_list, is_outdated};
use super::likeness::{
    has_day, is_identical, is_same_name, is_same_text, is_similar, lacks_only_day,
};
use super::overlay::{Overlay, is_stated, real_number};
use super::precision::is_vaguer_household;
use super::{
    Classifier, RIVALS_MAX, Record, Row, RowClass, RowContext, RowDoubt, RowKey, RowVerdict,
};
use crate::civil::entered::{as_entered, household_number};
use crate::indexes::{Term, rows};
use crate::person::timeline::Item;
use crate::units::Area;
use crate::values::address::streets_agree;
use crate::{
    AreaCode, CommandHead, DocumentKind, FormKey, Household, Locality, PersonData, PersonField,
    PersonId, PersonName, PersonVersion, Place, RegisterPerson, RelatedPerson, Sex, Text,
    ViewFault,
};

/// What tells namesakes apart.
const DISTINGUISHING: [PersonField; 5] = [
    PersonField::PermanentResidence,
    PersonField::Father,
    PersonField::Mother,
    PersonField::Household,
    PersonField::Cmnd,
];

/// How a row agrees with a version in the distinguishing fields. Better agreement sorts first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Agreement {
    /// A street, a parent or a head is the same, and nothing differs.
    Confirmed,
    /// Nothing differs.
    Silent,
    /// The row states more.
    Adds,
    Differs,
    /// Other parents, or in a list without form numbers, another head.
    OtherFamily,
}

/// What a record is to a row that has no number of it.
enum Fit {
    Certain,
    /// The same person, with other distinguishing values.
    Probable,
    Doubtful,
    None,
}

/// Whether another row of the list has a version's name and birth date.
pub(super) fn has_rival(row: &Row<'_>, version: &PersonVersion) -> bool {
    let (stored, mut rivals) = (&version.data, row.terms.rivals.iter());
    rivals.any(|(name, born)| *born == stored.birth_date && is_same_name(name, &stored.name))
}

/// Whether a row that [`RIVALS_MAX`] has left out could have a version's name and birth date.
fn may_have_rival(row: &Row<'_>, version: &PersonVersion) -> bool {
    row.terms.rivals.len() >= RIVALS_MAX && !is_identical(&version.data, &row.form.data)
}

fn head(data: &PersonData) -> Option<&RelatedPerson> {
    data.household.as_ref()?.head()
}

/// Whether both name a head, and not the same one.
pub(super) fn has_other_head(stored: &PersonData, row: &PersonData) -> bool {
    head(stored).zip(head(row)).is_some_and(|(old, new)| {
        is_other_relative((old, new)) || old.pin.zip(new.pin).is_some_and(|(old, new)| old != new)
    })
}

fn is_other_relative((one, other): (&RelatedPerson, &RelatedPerson)) -> bool {
    (one.pin.is_none() || one.pin != other.pin) && one.name.folded() != other.name.folded()
}

/// Whether two persons have one name in one family, or one telephone.
fn is_namesake_at_home(stored: &PersonData, row: &PersonData) -> bool {
    let pairs = [
        head(stored).zip(head(row)),
        stored.father.as_ref().zip(row.father.as_ref()),
        stored.mother.as_ref().zip(row.mother.as_ref()),
    ];
    let mobile = &stored.contact.mobile;
    (pairs.into_iter().flatten().any(|it| !is_other_relative(it))
        || mobile.is_some() && *mobile == row.contact.mobile)
        && stored.name.folded() == row.name.folded()
}

/// Whether a row that lacks the day of birth describes a version. A name and a year are common in
/// one ward, but not in one family.
fn is_found_by_year(row: &Row<'_>, version: &PersonVersion) -> bool {
    let (stored, data) = (&*version.data, &*row.form.data);
    lacks_only_day(stored, data)
        && is_namesake_at_home(stored, data)
        && !has_other_head(stored, data)
        && !has_other_parents(stored, data)
        && streets_agree(&stored.permanent_residence, &data.permanent_residence)
        && !may_have_rival(row, version)
}

/// Whether a record could be a row's person, mistyped. `has_position`: it was registered from the
/// row's position in a list.
pub(super) fn is_like(stored: &PersonData, row: &PersonData, has_position: bool) -> bool {
    is_similar(stored, row)
        || is_namesake_at_home(stored, row)
        || has_position && stored.name.folded() == row.name.folded()
}

fn home(data: &PersonData) -> Place {
    Locality::of(&data.permanent_residence, &data.birth_registration_place).place()
}

fn has_other_parents(stored: &PersonData, row: &PersonData) -> bool {
    let fathers = stored.father.iter().zip(&row.father);
    fathers
        .chain(stored.mother.iter().zip(&row.mother))
        .any(is_other_relative)
}

/// The row without the relatives' PINs that a record lacks. A list that brings a person's PIN also
/// brings those of their family, which are no difference between the two.
fn without_new_pins(row: &PersonData, stored: &PersonData) -> PersonData {
    let strip = |new: Option<&RelatedPerson>, old: Option<&RelatedPerson>| {
        new.map(|new| RelatedPerson {
            pin: new.pin.filter(|_| old.is_none_or(|it| it.pin.is_some())),
            ..new.clone()
        })
    };
    let household = row.household.as_ref().and_then(|it| {
        let (number, text) = (it.number().cloned(), it.relation_text().cloned());
        let named = strip(it.head(), head(stored));
        Household::new(number, it.relation(), text, named, it.members().to_vec()).ok()
    });
    PersonData {
        father: strip(row.father.as_ref(), stored.father.as_ref()),
        mother: strip(row.mother.as_ref(), stored.mother.as_ref()),
        household,
        ..row.clone()
    }
}

impl<C: RowContext> Classifier<'_, C> {
    pub(super) fn by_content(&self, row: &Row<'_>) -> Result<RowVerdict, ViewFault> {
        let data = &*row.form.data;
        let has_pin = row.form.number.issued().is_some();
        // A form with its own number and PIN is registered, and flagged if it may be a duplicate.
        // In an update, it can only be of a record that waits for that PIN.
        let is_identified = has_pin && !row.is_numbered_by_position;
        if is_identified && (row.terms.update.is_none() || !self.takes_pins) {
            return self.new_person(row, false);
        }
        let is_eligible = |it: &Record| !is_identified || self.may_take_pin(row, it);
        let mut holders = self.records(row, self.form_holders(row, &row.sent.head)?)?;
        holders.retain(is_eligible);
        let is_taken = holders.iter().any(|it| !it.newest.is_voided());
        let mut hints = Vec::new();
        // Twins may have swapped their numbers, so the given name must agree.
        let fits = |it: &PersonVersion| {
            let [old, new] = [&it.data.name, &data.name].map(PersonName::given);
            is_similar(&it.data, data) && (is_same_text(old, new) || is_same_text(new, old))
        };
        for holder in holders {
            if !row.is_numbered_by_position
                && !holder.is_undone()
                && holder.versions.iter().any(fits)
                && holder
                    .versions
                    .last()
                    .is_some_and(|it| is_identical(&it.data, data) || !has_rival(row, it))
            {
                if holder
                    .versions
                    .last()
                    .is_some_and(|it| may_have_rival(row, it))
                {
                    return Ok(RowVerdict::too_many_candidates());
                }
                return self.compare(row, holder, RowKey::FormNumber);
            }
            hints.push(holder.newest.person);
        }
        let is_thorough = row.is_numbered_by_position;
        hints.extend(self.namesakes(row, data, is_thorough)?);
        let mut records = Vec::new();
        for record in self.records(row, hints)? {
            if record.is_from_run(row) {
                // After a restart, the reader no longer knows the rows that it has sent.
                let is_repeat =
                    is_thorough && !has_pin && as_entered(&record.first) == row.form.data;
                if is_repeat || record.is_from_row(row) {
                    return self.compare(row, record, RowKey::Content);
                }
            } else if !record.is_undone() && is_eligible(&record) {
                records.push(record);
            }
        }
        if let Some(verdict) = self.choose(row, records)? {
            return Ok(verdict);
        }
        match self.query_row(row)? {
            Some(verdict) => Ok(verdict),
            None => self.new_person(row, is_taken),
        }
    }

    /// Whether a record could take the row's PIN, if the row is its person's.
    fn may_take_pin(&self, row: &Row<'_>, record: &Record) -> bool {
        self.takes_pins
            && !row.terms.is_distinct
            && record.is_readable
            && record.newest.pin.is_none()
            && !record.newest.is_closed()
    }

    /// A record that fits must also pass `Bearer::may_concern`, or a common name hides it.
    fn fit(&self, row: &Row<'_>, record: &Record) -> Fit {
        let (data, is_listed) = (&*row.form.data, row.is_numbered_by_position);
        let (is_precise, has_pin) = (has_day(data.birth_date), row.form.number.issued().is_some());
        let takes_pin = has_pin && self.may_take_pin(row, record);
        let stripped = takes_pin.then(|| without_new_pins(data, &record.newest.data));
        let is_same_list = is_from_list(&record.first.provenance, row);
        let near = || {
            let versions = record.versions.iter();
            versions.filter(|it| is_same_list || self.is_same_home(&it.data, data))
        };
        let identical = near().filter(|it| is_identical(&it.data, data));
        let Some(agreement) = identical
            .map(|it| self.agreement(it, stripped.as_ref().unwrap_or(data), is_listed))
            .min()
        else {
            // The record's own row is elsewhere in the list, so this is another person.
            let is_other = !is_listed || record.versions.iter().any(|it| has_rival(row, it));
            let is_at_home = |it: &PersonVersion| is_found_by_year(row, it);
            if !is_other && !has_pin && !row.terms.is_distinct && near().any(is_at_home) {
                return Fit::Probable;
            }
            let has_position =
                record.first.provenance.document.number == row.sent.head.document.number;
            let resembles = |it: &PersonVersion| {
                !has_other_parents(&it.data, data) && is_like(&it.data, data, has_position)
            };
            // The office's address for the person has changed, or is now read differently.
            let is_misread = |it: &PersonData| {
                let (old, new) = (&it.permanent_residence, &data.permanent_residence);
                let mut streets = old.detail.iter().zip(&new.detail);
                streets.any(|(old, new)| old.as_str().len() > new.as_str().len())
                    && streets_agree(old, new)
            };
            let is_elsewhere = record.first.provenance.office == row.sent.head.office
                && record.versions.iter().any(|it| {
                    is_identical(&it.data, data)
                        && (is_precise || is_misread(&it.data))
                        && !has_other_parents(&it.data, data)
                });
            return if !is_other && (is_elsewhere || near().any(resembles)) {
                Fit::Doubtful
            } else {
                Fit::None
            };
        };
        // Of two rows that fit one record, only one that adds nothing is its own.
        let rivalled = record
            .versions
            .last()
            .filter(|it| has_rival(row, it) || may_have_rival(row, it));
        let is_beaten = rivalled.is_some_and(|it| {
            agreement > Agreement::Silent
                || it.data.birth_date != data.birth_date
                || !is_same_text(&it.data.name.full(), &data.name.full())
        });
        // Another address than any that the person had cannot be an outdated one.
        let has_moved = || {
            let item = Item::Field(PersonField::PermanentResidence);
            let overlay = Overlay::new(self.units, data);
            let is_known = record
                .versions
                .iter()
                .any(|it| overlay.repeats(item, &it.data));
            !is_known && (!record.is_readable || is_outdated(row, record, item, &overlay))
        };
        // Two hamlets of a ward can each have a person of one name and birth date.
        let is_tied = || {
            !is_listed
                || is_same_list
                || (record.versions.iter()).any(|it| is_namesake_at_home(&it.data, data))
        };
        match agreement {
            Agreement::OtherFamily if !is_listed => Fit::None,
            Agreement::Differs if !is_listed && !is_precise => Fit::None,
            // A PIN cannot be taken back, so no other row may fit the record that takes one.
            _ if is_beaten || has_pin && (!takes_pin || rivalled.is_some()) => Fit::Doubtful,
            Agreement::Confirmed => Fit::Certain,
            // A name and a year are common in one ward.
            Agreement::Silent if is_precise || is_same_list => Fit::Certain,
            Agreement::Adds if is_precise || is_same_list && !row.terms.is_distinct => {
                Fit::Probable
            }
            Agreement::Differs if is_precise && is_tied() && !has_moved() => Fit::Probable,
            _ => Fit::Doubtful,
        }
    }

    /// Decides between the records that have the row's name and birth date, or nearly.
    fn choose(&self, row: &Row<'_>, records: Vec<Record>) -> Result<Option<RowVerdict>, ViewFault> {
        let terms = row.terms;
        let (mut certain, mut possible, mut similar) = (Vec::new(), Vec::new(), None);
        for record in records {
            match self.fit(row, &record) {
                Fit::Certain => certain.push(record),
                Fit::Probable => possible.push(record),
                Fit::Doubtful => similar = Some(record),
                Fit::None => {}
            }
        }
        let is_certain = !certain.is_empty();
        let mut found = if is_certain { certain } else { possible };
        if found.iter().any(|it| !it.newest.is_closed()) {
            found.retain(|it| !it.newest.is_closed());
        }
        let doubt = |record: Record| {
            let class = match row.form.number.issued() {
                Some(_) if self.may_take_pin(row, &record) => {
                    RowClass::Ambiguous(RowDoubt::UnclaimedPin, Some("pin"))
                }
                Some(_) => RowClass::Ambiguous(RowDoubt::OtherPin, Some("pin")),
                None => RowClass::Ambiguous(RowDoubt::Similar, None),
            };
            (!terms.is_distinct).then(|| record.verdict(class, RowKey::Content))
        };
        let is_alone = found.len() == 1;
        let mut verdicts = Vec::new();
        for record in found {
            verdicts.push(self.compare(row, record, RowKey::Content)?);
        }
        let is_known = |it: &RowVerdict| matches!(it.class, RowClass::Same | RowClass::Stale);
        let is_decided = is_alone || verdicts.iter().all(is_known);
        Ok(match verdicts.into_iter().next() {
            Some(RowVerdict {
                class: RowClass::Ambiguous(RowDoubt::Voided, _),
                ..
            }) if terms.is_distinct => None,
            Some(verdict) if is_decided => Some(verdict),
            Some(_) if terms.is_distinct && !is_certain => None,
            Some(verdict) => Some(RowVerdict {
                class: match row.form.number.issued() {
                    Some(_) => RowClass::Ambiguous(RowDoubt::UnclaimedPin, Some("pin")),
                    None => RowClass::Ambiguous(RowDoubt::Similar, None),
                },
                allotment: None,
                ..verdict
            }),
            None => similar.and_then(doubt),
        })
    }

    fn is_same_home(&self, stored: &PersonData, row: &PersonData) -> bool {
        let has_no_ward = |it: &PersonData| it.permanent_residence.ward.is_none();
        let (one, other) = (home(stored), home(row));
        let has_parents = stored.father.is_some() && row.father.is_some()
            || stored.mother.is_some() && row.mother.is_some();
        self.units.is_same_commune(&one, &other)
            || self
                .units
                .or_in(&one, crate::Units::FIRST_DAY)
                .iter()
                .any(|it| self.units.lies_in(&other, *it))
            || (has_no_ward(stored) || has_no_ward(row))
                && self.units.province_of(&one) == self.units.province_of(&other)
            || has_parents && !has_other_parents(stored, row)
    }

    fn agreement(&self, version: &PersonVersion, row: &PersonData, is_listed: bool) -> Agreement {
        let (overlay, entered) = (Overlay::new(self.units, row), as_entered(version));
        let is_other = |it: &PersonData| {
            has_other_parents(it, row)
                || is_listed && head(it).zip(head(row)).is_some_and(is_other_relative)
        };
        if is_other(&version.data) && is_other(&entered) {
            return Agreement::OtherFamily;
        }
        let mut is_confirmed = false;
        let mut worst = Agreement::Silent;
        for field in DISTINGUISHING {
            let item = Item::Field(field);
            let is_telling = |data: &PersonData| match field {
                PersonField::PermanentResidence => data.permanent_residence.detail.is_some(),
                PersonField::Household => (data.household.iter())
                    .any(|it| it.head().is_some() || real_number(it).is_some()),
                _ => is_stated(item, data),
            };
            let agrees = |it: &PersonData| {
                (overlay.apply(item, it)).is_none_or(|new| {
                    field == PersonField::Household && is_vaguer_household(it, &new)
                })
            };
            let has_value = match field {
                PersonField::PermanentResidence => {
                    let (old, new) = (&entered.permanent_residence, &row.permanent_residence);
                    !streets_agree(old, new)
                        || !self.units.is_same_commune(&home(&entered), &home(row))
                }
                _ => is_stated(item, &entered),
            };
            if agrees(&version.data) || agrees(&entered) {
                is_confirmed |= is_telling(row);
            } else {
                worst = worst.max(if has_value {
                    Agreement::Differs
                } else {
                    Agreement::Adds
                });
            }
        }
        match worst {
            Agreement::Silent if is_confirmed => Agreement::Confirmed,
            worst => worst,
        }
    }

    /// The records that were registered from a form with this office and number.
    fn form_holders(&self, row: &Row<'_>, head: &CommandHead) -> Result<Vec<PersonId>, ViewFault> {
        let mut document = head.document.clone();
        if row.terms.update.is_some() {
            document.kind = DocumentKind::CollectionForm;
        }
        let mut persons = self.by_term(row, &Term::of_document(&head.office, &document))?;
        if !self.has_indexes {
            let key = FormKey::of(
                self.view.units()?,
                &row.sent.actor.role,
                &head.office,
                &document,
            );
            persons.extend(self.view.person_by_form(&key)?);
        }
        Ok(persons)
    }

    /// The records that have had this name and birth date in this ward or with these parents. If
    /// `is_thorough`, also those under the ward's former codes, and those with a typing error.
    fn namesakes(
        &self,
        row: &Row<'_>,
        data: &PersonData,
        is_thorough: bool,
    ) -> Result<Vec<PersonId>, ViewFault> {
        let mut persons = Vec::new();
        for term in Term::of_identity(data) {
            persons.extend(self.by_term(row, &term)?);
        }
        if is_thorough {
            persons.extend(self.near_namesakes(row, data)?);
        }
        self.narrow(row, data, persons)
    }

    fn near_namesakes(&self, row: &Row<'_>, data: &PersonData) -> Result<Vec<PersonId>, ViewFault> {
        let (home, list) = (home(data), &row.sent.head);
        let (name, born) = (&data.name, Some(data.birth_date));
        let of_row = |ward| rows::of_row(&list.office, &list.document, data, ward);
        let (mut terms, mut persons) = (of_row(home.ward), Vec::new());
        let [lives, registered] =
            [&home, &data.birth_registration_place].map(|it| self.units.province_of(it));
        for province in lives
            .into_iter()
            .chain(registered.filter(|it| Some(*it) != lives))
        {
            let area = AreaCode::Province(province);
            persons.extend(self.by_name(row, name, born, area)?);
            // Without a ward, no term leads to a form whose birth date has been corrected.
            if home.ward.is_none() {
                persons.extend(self.by_name(row, name, None, area)?);
            }
        }
        if let Some(ward @ AreaCode::Ward(_)) = self.units.of(&home).next() {
            let mut former = self.former_wards.borrow_mut();
            let codes = former
                .entry(ward)
                .or_insert_with(|| Area::new(self.units, Some(ward)).source_wards().collect());
            for code in codes.iter().filter(|it| Some(**it) != home.ward) {
                terms.push(Term::of_resident(data, *code));
                terms.extend(of_row(Some(*code)));
            }
            persons.extend(self.by_name(row, name, None, ward)?);
            if let Ok(given) = PersonName::new("", "", name.given()) {
                persons.extend(self.by_name(row, &given, born, ward)?);
            }
        }
        for term in terms {
            persons.extend(self.by_term(row, &term)?);
        }
        Ok(persons)
    }

    /// Whether somebody else in the record's province has this name and the record's birth date.
    /// Twins differ in little else, and often have consecutive PINs.
    pub(super) fn has_twin(
        &self,
        row: &Row<'_>,
        of: &PersonVersion,
        name: &PersonName,
    ) -> Result<bool, ViewFault> {
        let data = &of.data;
        let places = [&data.permanent_residence, &data.birth_registration_place];
        let provinces = places
            .into_iter()
            .filter_map(|it| self.units.province_of(it));
        for province in provinces.filter(|_| self.has_indexes) {
            let area = AreaCode::Province(province);
            for person in self.by_name(row, name, Some(data.birth_date), area)? {
                let is_twin = |it: &PersonVersion| {
                    it.person != of.person
                        && it.data.birth_date == data.birth_date
                        && is_same_name(&it.data.name, name)
                };
                if self.view.version(person)?.iter().any(is_twin) {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Registers the row. A position that another person had in an earlier state of the list gets
    /// a suffix, as in `DS-7/12.2`.
    fn new_person(&self, row: &Row<'_>, mut is_taken: bool) -> Result<RowVerdict, ViewFault> {
        let mut head = row.sent.head.clone();
        for suffix in 2.. {
            let number = Text::new(&format!(
                "{}.{suffix}",
                row.sent.head.document.number.as_str()
            ));
            let (true, Ok(number)) = (is_taken && row.is_numbered_by_position, number) else {
                break;
            };
            head.document.number = number;
            let holders = self.records(row, self.form_holders(row, &head)?)?;
            is_taken = holders.iter().any(|it| !it.newest.is_voided());
        }
        let sent = row.sent.command.registration().unwrap_or(row.form);
        let mut form = RegisterPerson::clone(sent);
        match self.registered_household(row)? {
            Ok(None) => {
                if let Some(household) = self.waiting_household(row)? {
                    Arc::make_mut(&mut form.data).household = Some(household);
                }
            }
            Ok(household) => Arc::make_mut(&mut form.data).household = household,
            Err(doubt) => {
                return Ok(RowVerdict::of(
                    RowClass::Ambiguous(doubt, None),
                    RowKey::Content,
                ));
            }
        }
        Ok(RowVerdict::of(RowClass::New(head, form), RowKey::Content))
    }

    /// The row's household with the PIN and number of its head's record, if the list has neither
    /// and an earlier import registered the head. A member waits while the head only resembles a
    /// record, because nothing would join the two later.
    fn registered_household(
        &self,
        row: &Row<'_>,
    ) -> Result<Result<Option<Household>, RowDoubt>, ViewFault> {
        let (data, born) = (&*row.form.data, row.terms.head_birth_date);
        let household = data
            .household
            .as_ref()
            .filter(|it| real_number(it).is_none());
        let named = household
            .and_then(Household::head)
            .filter(|it| it.pin.is_none());
        let (Some(household), Some(named), Some(born)) = (household, named, born) else {
            return Ok(Ok(None));
        };
        let head = PersonData {
            permanent_residence: data.permanent_residence.clone(),
            birth_registration_place: data.birth_registration_place.clone(),
            ..PersonData::new(
                named.name.clone(),
                born,
                Sex::Unknown,
                data.nationalities.clone(),
            )
        };
        let limits_reached = row.limits_reached.get();
        let mut records = self.records(row, self.namesakes(row, &head, true)?)?;
        if row.limits_reached.get() > limits_reached {
            return Ok(Ok(None));
        }
        records.retain(|it| it.is_readable && !it.newest.is_closed() && !it.is_from_run(row));
        let is_in_doubt = !row.terms.is_distinct
            && (records.iter().flat_map(|it| &it.versions))
                .any(|it| is_similar(&it.data, &head) && self.is_same_home(&it.data, &head));
        records.retain(|record| {
            let fits = |it: &PersonVersion| {
                is_identical(&it.data, &head)
                    && self.is_same_home(&it.data, &head)
                    && self.agreement(it, &head, true) < Agreement::Differs
            };
            record.versions.iter().any(fits)
        });
        let [Record { newest, .. }] = &records[..] else {
            return Ok(if is_in_doubt {
                Err(RowDoubt::SimilarHead)
            } else {
                Ok(None)
            });
        };
        let named = RelatedPerson {
            pin: newest.pin,
            ..named.clone()
        };
        let number = household_number(newest).and_then(|it| Text::new(it).ok());
        let (relation, text) = (household.relation(), household.relation_text().cloned());
        Ok(Ok(Household::new(
            number,
            relation,
            text,
            Some(named),
            household.members().to_vec(),
        )
        .ok()))
    }
}
