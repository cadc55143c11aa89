//! Works out what a row adds to its record, replaces in it and confirms.

use std::sync::Arc;

use super::likeness::is_same_name;
use super::overlay::{Overlay, is_stated};
use super::precision::Precision;
use super::{Classifier, Record, Row, RowContext, age};
use crate::civil::entered::as_entered;
use crate::person::state::reading::certainty::inferred;
use crate::person::timeline::Item;
use crate::{
    CorrectPerson, FieldValue, PersonData, PersonField, PersonVersion, Place, Sex, ViewFault,
};

/// A record's data with a row's values, and the fields of each kind.
pub(super) struct Changes {
    pub(super) data: PersonData,
    pub(super) changed: Vec<&'static str>,
    pub(super) replaced: Vec<&'static str>,
    pub(super) outdated: Vec<&'static str>,
    pub(super) confirmed: Vec<PersonField>,
    /// The empty fields that a flag, a heading or a default has filled.
    assumed: Vec<PersonField>,
}

const fn field_of(item: Item) -> PersonField {
    match item {
        Item::Field(field) => field,
        Item::Mobile | Item::Email => PersonField::Contact,
    }
}

/// Whether no cell states the row's value. A value that this registry has exported as inferred
/// differs from the record's only if somebody has edited it.
fn is_assumed(row: &Row<'_>, record: &Record, field: PersonField) -> bool {
    let terms = row.terms;
    let is_exported = |it: &PersonVersion| {
        terms.exported_version == Some(it.version)
            && terms.exported_time == Some(it.provenance.time)
    };
    terms.assumed.contains(&field)
        || terms.inferred.contains(&field) && !record.versions.iter().any(is_exported)
}

/// Returns the record's data with an assumed value, if the record lacks one.
fn filled(item: Item, row: &PersonData, stored: &PersonVersion) -> Option<PersonData> {
    let old = &*stored.data;
    let is_empty = match item {
        Item::Field(PersonField::Sex) => old.sex == Sex::Unknown,
        // An office has registered or ended the residence.
        Item::Field(PersonField::PermanentResidence) if stored.official_residence().is_some() => {
            return None;
        }
        _ => !is_stated(item, old),
    };
    if !is_stated(item, row) || item.value(row) == item.value(old) {
        return None;
    }
    let (mut new, home) = (old.clone(), &old.permanent_residence);
    item.copy(row, &mut new);
    let street_only = Place {
        detail: home.detail.clone(),
        ..Place::default()
    };
    if !is_empty && field_of(item) == PersonField::PermanentResidence && *home == street_only {
        new.permanent_residence.detail = street_only.detail;
        return (new != *old).then_some(new);
    }
    is_empty.then_some(new)
}

impl<C: RowContext> Classifier<'_, C> {
    pub(super) fn merge(&self, row: &Row<'_>, record: &Record) -> Result<Changes, ViewFault> {
        let newest = &record.newest;
        let overlay = Overlay::new(self.units, &row.form.data);
        let mut changes = Changes {
            data: PersonData::clone(&newest.data),
            changed: Vec::new(),
            replaced: Vec::new(),
            outdated: Vec::new(),
            confirmed: Vec::new(),
            assumed: Vec::new(),
        };
        let (entered, unstated) = (as_entered(newest), self.confirmable(row, newest)?);
        for item in Item::all() {
            let (field, name) = (field_of(item), field_of(item).info().name);
            // An export shows the household that an office has registered, and a form does not.
            if field == PersonField::Household
                && newest.residence.is_some()
                && newest.data.household.is_none()
            {
                continue;
            }
            let is_outdated = || {
                age::is_outdated(row, record, item, &overlay)
                    || age::ends_with_death(row, record, item)
            };
            let is_update = row.terms.update.is_some();
            let new = if is_assumed(row, record, field) {
                let new = is_update.then(|| filled(item, &row.form.data, newest));
                let new = new.flatten().filter(|_| !is_outdated());
                let was_empty = field == PersonField::Sex || newest.data.value(field).is_empty();
                (changes.assumed).extend((new.is_some() && was_empty).then_some(field));
                new
            } else if overlay.apply(item, &newest.data).is_none() {
                if unstated.contains(&field) && self.confirms(item, &row.form.data, &newest.data) {
                    changes.confirmed.push(field);
                }
                let is_name = field == PersonField::Name && is_update;
                let name = is_name.then(|| overlay.polish_name(&newest.data));
                name.flatten().filter(|_| !is_outdated())
            } else if is_outdated() {
                changes.outdated.push(name);
                None
            } else {
                // The family that the registry derives may differ from the form's words.
                (overlay.apply(item, &entered)).and_then(|_| self.improved(row, item, newest))
            };
            if let Some(new) = new {
                item.copy(&new, &mut changes.data);
                changes.changed.push(name);
                let is_lost = Overlay::new(self.units, &newest.data).apply(item, &new);
                changes.replaced.extend(is_lost.map(|_| name));
            }
        }
        changes.changed.dedup();
        changes.replaced.dedup();
        changes.outdated.dedup();
        changes.confirmed.dedup();
        changes.assumed.dedup();
        Ok(changes)
    }

    /// Returns the data with a cell's value, unless that only says less than a stated one.
    fn improved(&self, row: &Row<'_>, item: Item, stored: &PersonVersion) -> Option<PersonData> {
        let (field, old) = (field_of(item), &*stored.data);
        let mut new = Overlay::new(self.units, &row.form.data).apply(item, old)?;
        if !stored.assumed().contains(&field) {
            Precision::new(self.units, row.terms, field).keep(old, &mut new);
        }
        (item.value(&new) != item.value(old)).then_some(new)
    }

    /// The record's inferred fields, if the row can confirm any.
    fn confirmable(
        &self,
        row: &Row<'_>,
        stored: &PersonVersion,
    ) -> Result<Vec<PersonField>, ViewFault> {
        let terms = row.terms;
        let is_exported = terms.is_exported || terms.exported_version.is_some();
        if !self.has_origins || terms.update.is_none() || is_exported {
            return Ok(Vec::new());
        }
        let fields = inferred(self.view, stored)?.into_iter();
        Ok(fields.map(|(field, _)| field).collect())
    }

    /// Whether a cell that agrees with a value says all of it. A name is enough for a relative.
    fn confirms(&self, item: Item, row: &PersonData, stored: &PersonData) -> bool {
        let field = field_of(item);
        match (row.value(field), stored.value(field)) {
            (FieldValue::Relative(Some(one)), FieldValue::Relative(Some(other))) => {
                is_same_name(&one.name, &other.name)
            }
            _ => {
                is_stated(item, row) && Overlay::new(self.units, stored).apply(item, row).is_none()
            }
        }
    }

    /// Other rows of the run may have changed the record, and even entered this row's values.
    pub(super) fn correction(
        &self,
        row: &Row<'_>,
        record: &Record,
        changes: &Changes,
    ) -> Result<Option<CorrectPerson>, ViewFault> {
        let Some(reason) = row.terms.update.clone() else {
            return Ok(None);
        };
        let (data, old) = (&changes.data, &record.newest.data);
        let latest = record.latest.as_ref().unwrap_or(&record.newest);
        let mut new = PersonData::clone(&latest.data);
        for item in Item::all().filter(|it| it.value(data) != it.value(old)) {
            if item.value(&latest.data) == item.value(old) {
                item.copy(data, &mut new);
            } else if !is_assumed(row, record, field_of(item))
                && let Some(merged) = self.improved(row, item, latest)
            {
                item.copy(&merged, &mut new);
            }
        }
        let mut confirm = changes.confirmed.clone();
        if record.latest.is_some() && !confirm.is_empty() {
            let open = self.confirmable(row, latest)?;
            confirm.retain(|it| open.contains(it));
        }
        let assumed = changes.assumed.iter().copied();
        let is_needed = new != *latest.data || !confirm.is_empty();
        Ok(is_needed.then(|| CorrectPerson {
            whose: latest.whose(),
            expected_version: latest.version,
            since: None,
            data: Arc::new(new),
            reason,
            confirm,
            assumed: assumed.filter(|_| self.has_origins).collect(),
            to_head: None,
        }))
    }
}
