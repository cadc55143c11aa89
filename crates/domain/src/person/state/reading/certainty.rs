//! How well the registry knows each value of a record.
//!
//! A household list is the only source of links that nobody has stated. Lists link nobody below
//! feature level 4, and the upgrade gives a version to each record that one links.

use super::{Reading, marriage, names};
use crate::RelationshipRole::{AdoptiveParent, Parent, Spouse};
use crate::person::state::history;
use crate::{
    CalendarDate, FieldValue, Link, LinkEnd, LinkEnding, MaritalStatus, PersonField, PersonVersion,
    RelatedPerson, View, ViewFault,
};

/// How a value is known. Any value can also be in [doubt](Reading::doubts).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Certainty {
    /// A form, a cell of a list, an office or a court has given it.
    Stated,
    /// No source has given it.
    Inferred(Inference),
    /// The record has no value.
    Unknown,
}

/// What a value was inferred from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Inference {
    /// A member's relation to the head in a household list.
    ListedRelation,
    /// An import's flag, a list's heading or a default.
    Assumed,
}

impl Reading {
    /// How the value of a field is known.
    #[must_use]
    pub fn certainty(&self, field: PersonField) -> Certainty {
        if self.record.data.value(field).is_empty() {
            return Certainty::Unknown;
        }
        let field = match field {
            PersonField::CurrentResidence => self.current_source,
            other => other,
        };
        let inferred = self.inferred.iter().find(|(other, _)| *other == field);
        inferred.map_or(Certainty::Stated, |&(_, from)| Certainty::Inferred(from))
    }

    /// Whether a field has a value that no source has stated.
    #[must_use]
    pub fn is_inferred(&self, field: PersonField) -> bool {
        matches!(self.certainty(field), Certainty::Inferred(_))
    }

    /// Whether a source has stated a field's value, and nothing on record contradicts it.
    #[must_use]
    pub fn vouches_for(&self, field: PersonField) -> bool {
        self.certainty(field) == Certainty::Stated && !self.doubts(field.info().name)
    }

    /// [`Self::marriage_end`], unless only a household list supports the marriage that ended, or
    /// it had ended before the death that now links the two forms.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn stated_marriage_end(&self, view: &dyn View) -> Result<Option<&LinkEnd>, ViewFault> {
        match self.marriage_end.as_ref().zip(self.marriage()) {
            Some((end, link)) if !is_only_listed(view, &self.record, link)? => {
                let may_be_divorced = link.from_forms && was_over_before(view, &self.record, end)?;
                Ok((!may_be_divorced).then_some(end))
            }
            _ => Ok(None),
        }
    }
}

/// Whether a record already said "divorced or widowed" when the spouse died.
fn was_over_before(
    view: &dyn View,
    person: &PersonVersion,
    end: &LinkEnd,
) -> Result<bool, ViewFault> {
    if end.how != LinkEnding::Death {
        return Ok(false);
    }
    let versions = history(view, person.person)?;
    let is_earlier = |it: &&PersonVersion| {
        end.date
            .certainly_after(CalendarDate::in_viet_nam(it.received()))
    };
    Ok(versions.iter().find(is_earlier).is_some_and(|it| {
        it.stating(PersonField::MaritalStatus).marital_status
            == Some(MaritalStatus::DivorcedOrWidowed)
    }))
}

/// Returns the fields of a stored version whose values no source has stated, in the table's order.
///
/// # Errors
/// The state cannot be read.
pub fn inferred(
    view: &dyn View,
    stored: &PersonVersion,
) -> Result<Vec<(PersonField, Inference)>, ViewFault> {
    let Some(entered) = &stored.entered else {
        return Ok(Vec::new());
    };
    let mut inferred = Vec::new();
    for &field in &entered.assumed {
        if !is_replaced(view, stored, field)? {
            inferred.push((field, Inference::Assumed));
        }
    }
    let mut listed = listed_marriage(view, stored)?;
    for field in [PersonField::Father, PersonField::Mother] {
        listed.extend(is_listed_parent(view, stored, field)?.then_some(field));
    }
    inferred.extend(listed.into_iter().map(|it| (it, Inference::ListedRelation)));
    inferred.retain(|(field, _)| !stored.data.value(*field).is_empty());
    inferred.sort_by_key(|(field, _)| *field);
    inferred.dedup_by_key(|(field, _)| *field);
    Ok(inferred)
}

/// Whether the record shows something that a source has stated in place of an assumed value.
fn is_replaced(
    view: &dyn View,
    stored: &PersonVersion,
    field: PersonField,
) -> Result<bool, ViewFault> {
    match field {
        PersonField::MaritalStatus => match marriage::latest(stored) {
            Some(link) => Ok(!is_only_listed(view, stored, link)?),
            None => Ok(false),
        },
        PersonField::PermanentResidence => Ok(stored.official_residence().is_some()),
        _ => Ok(false),
    }
}

/// Whether `states` holds for a record, or for one that was merged into it.
fn any_record(
    view: &dyn View,
    person: &PersonVersion,
    states: impl Fn(&PersonVersion) -> Result<bool, ViewFault>,
) -> Result<bool, ViewFault> {
    if states(person)? {
        return Ok(true);
    }
    for link in person.closed_records() {
        if let Some(closed) = view.version(link.person)?
            && states(&closed)?
        {
            return Ok(true);
        }
    }
    Ok(false)
}

fn relative(value: FieldValue<'_>) -> Option<&RelatedPerson> {
    match value {
        FieldValue::Relative(named) => named,
        _ => None,
    }
}

/// Whether what was entered in a field of any of a person's records names `other`.
fn has_named(
    view: &dyn View,
    person: &PersonVersion,
    field: PersonField,
    other: &PersonVersion,
) -> Result<bool, ViewFault> {
    any_record(view, person, |record| {
        let named = relative(record.stating(field).value(field));
        named.map_or(Ok(false), |it| names(view, it, other))
    })
}

/// Whether the father or mother whom a record shows is only the head under whom it was listed.
fn is_listed_parent(
    view: &dyn View,
    stored: &PersonVersion,
    field: PersonField,
) -> Result<bool, ViewFault> {
    let shown = relative(stored.data.value(field));
    let Some(shown) = shown.filter(|_| stored.stating(field).value(field).is_empty()) else {
        return Ok(false);
    };
    let parents = || {
        let links = stored.links.iter();
        links.filter(|it| matches!(it.tie, Parent | AdoptiveParent) && it.holds())
    };
    for link in parents().filter(|it| it.from_forms) {
        if let Some(parent) = view.version(link.person)?
            && names(view, shown, &parent)?
        {
            let is_registered = parents().any(|it| it.person == link.person && !it.from_forms);
            return Ok(!is_registered && !has_named(view, stored, field, &parent)?);
        }
    }
    Ok(false)
}

/// Whether `parent` is linked as a birth parent of `child`, and an office or the child's own form
/// says so. Nothing less gives a parent's authority.
pub(crate) fn is_stated_parent(
    view: &dyn View,
    child: &PersonVersion,
    parent: &PersonVersion,
) -> Result<bool, ViewFault> {
    let links = || {
        let links = child.links.iter();
        links.filter(|it| (it.tie, it.person) == (Parent, parent.person) && it.holds())
    };
    if links().all(|it| it.from_forms) {
        let is_named = |field: PersonField| -> Result<bool, ViewFault> {
            Ok(!child.assumed().contains(&field) && has_named(view, child, field, parent)?)
        };
        return Ok(links().next().is_some()
            && (is_named(PersonField::Father)? || is_named(PersonField::Mother)?));
    }
    Ok(true)
}

/// Whether no office or court has entered a marriage or its end, and neither spouse's form names
/// the other.
pub(crate) fn is_only_listed(
    view: &dyn View,
    stored: &PersonVersion,
    link: &Link,
) -> Result<bool, ViewFault> {
    // A merge can leave a link from forms beside a registered one.
    let is_decided = |it: &Link| {
        (it.tie, it.person) == (Spouse, link.person)
            && !it.is_void()
            && (!it.from_forms || it.is_ruled())
    };
    if stored.entered.is_none() || stored.links.iter().any(is_decided) {
        return Ok(false);
    }
    let Some(spouse) = view.version(link.person)? else {
        return Ok(false);
    };
    Ok(!has_named(view, stored, PersonField::Spouse, &spouse)?
        && !has_named(view, &spouse, PersonField::Spouse, stored)?)
}

/// Which of the marital status and the spouse follow from a marriage that is only listed.
fn listed_marriage(view: &dyn View, stored: &PersonVersion) -> Result<Vec<PersonField>, ViewFault> {
    // The dead keep the marriage that they died in.
    let lasts = |link: &&Link| {
        let is_own_death =
            |end: &LinkEnd| end.how == LinkEnding::Death && Some(end.date) == stored.death_date();
        link.tie == Spouse && link.ended.iter().all(is_own_death)
    };
    let lasting = stored.links.iter().filter(lasts);
    let lasting = lasting.min_by_key(|it| it.from_forms);
    match lasting.or_else(|| marriage::latest(stored)) {
        Some(link) if is_only_listed(view, stored, link)? => {}
        _ => return Ok(Vec::new()),
    }
    let is_status_stated = any_record(view, stored, |record| {
        Ok(record.stating(PersonField::MaritalStatus).marital_status == stored.data.marital_status)
    })?;
    let status = (!is_status_stated).then_some(PersonField::MaritalStatus);
    // After the marriage has ended, a record shows only a spouse whom it names itself.
    let spouse = lasting.map(|_| PersonField::Spouse);
    Ok(status.into_iter().chain(spouse).collect())
}
