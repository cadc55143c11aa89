//! The law of upgrades: no field of any record changes, except by a repair that the changes page
//! names, and no repair makes a record say less.

use std::collections::BTreeMap;
use std::sync::Arc;

use banyan_domain::civil::household_number;
use banyan_domain::legacy::Repair;
use banyan_domain::{
    CommandName, FIELDS, FieldValue, Link, PersonData, PersonField, PersonId, PersonVersion,
    RelatedPerson, RelationshipRole, VersionNumber, View,
};

/// Compares two states of one registry. Returns how many records each repair has changed.
pub(crate) fn check(
    before: &impl View,
    after: &impl View,
) -> Result<BTreeMap<Repair, u64>, String> {
    let mut counts = BTreeMap::new();
    for person in (1..before.counters().unwrap().next_person).map(PersonId) {
        let Some(old) = before.version(person).unwrap() else {
            continue;
        };
        let new = after.version(person).unwrap().unwrap();
        let at = |number| {
            after
                .version_at(person, VersionNumber(number))
                .unwrap()
                .unwrap()
        };
        let fail = |what: String| Err(format!("person {person}: {what}"));
        for number in 1..=old.version.get() {
            if before.version_at(person, VersionNumber(number)).unwrap() != Some(at(number)) {
                return fail(format!("version {number} was rewritten"));
            }
        }
        let mut repairs = Vec::new();
        for number in old.version.get()..new.version.get() {
            let (from, to) = (at(number), at(number + 1));
            let Some(repair) = Repair::of(&to) else {
                return fail(format!("version {} is no repair", to.version));
            };
            if (from.pin, &from.death, &from.officer) != (to.pin, &to.death, &to.officer) {
                return fail(format!("{repair:?} changed more than the data"));
            }
            let mut fields = FIELDS.iter().map(|info| info.field);
            if let Some(field) =
                fields.find(|field| !may_change(repair, *field, &from.data, &to.data))
            {
                return fail(format!("{repair:?} changed {field:?}"));
            }
            repairs.push(repair);
        }
        let home = new.residence.and_then(|residence| residence.household());
        let home = home.and_then(|id| after.household(id).unwrap());
        let has_head = home.is_some_and(|household| household.head().is_some());
        let records = new.all_records().flat_map(|id| after.version(id).unwrap());
        let links = Vec::from_iter(records.flat_map(|record| record.links.to_vec()));
        let old = without_stale_pin(before, old);
        let is_lost = |field: &PersonField| is_poorer(*field, &old, &new, &links, has_head);
        if let Some(field) = FIELDS.iter().map(|info| info.field).find(is_lost) {
            return fail(format!("{field:?} says less than before"));
        }
        repairs.sort();
        repairs.dedup();
        for repair in repairs {
            *counts.entry(repair).or_default() += 1;
        }
    }
    Ok(counts)
}

/// Removes a spouse's PIN that no source has stated. Below level 4, a marriage or the annulment of
/// a death copied the PIN from the link, and it stayed when a parting or a void took the link back.
fn without_stale_pin(view: &impl View, mut record: PersonVersion) -> PersonVersion {
    let pin_in = |version: &PersonVersion| version.data.spouse.as_ref()?.pin;
    let Some(pin) = pin_in(&record) else {
        return record;
    };
    let first = (1..=record.version.get())
        .flat_map(|number| {
            view.version_at(record.person, VersionNumber(number))
                .unwrap()
        })
        .find(|version| pin_in(version) == Some(pin))
        .unwrap();
    let is_copied = first.entered.is_none()
        && matches!(
            first.provenance.command,
            CommandName::RegisterMarriage | CommandName::AnnulDeath
        );
    let holder = view.person_by_pin(&pin).unwrap();
    let is_to_holder = |link: &&Link| {
        link.tie == RelationshipRole::Spouse
            && (link.pin == Some(pin) || Some(link.person) == holder)
    };
    if is_copied && record.links.iter().filter(is_to_holder).all(Link::is_void) {
        Arc::make_mut(&mut record.data).spouse.as_mut().unwrap().pin = None;
    }
    record
}

/// What the changes page allows each repair.
fn may_change(repair: Repair, field: PersonField, from: &PersonData, to: &PersonData) -> bool {
    use PersonField::{CurrentResidence, Household, MaritalStatus, PermanentResidence};
    let (old, new) = (from.value(field), to.value(field));
    let is_family = matches!(old, FieldValue::Relative(_))
        || [
            MaritalStatus,
            Household,
            PermanentResidence,
            CurrentResidence,
        ]
        .contains(&field);
    old == new
        || match repair {
            Repair::WardQualified => matches!(old, FieldValue::Place(_) | FieldValue::Stay(_)),
            Repair::MergeCompleted | Repair::ChangeRestored => true,
            Repair::FamilyLinked
            | Repair::FamilyDerived
            | Repair::RelativeRelinked
            | Repair::LimitLifted
            | Repair::WaitingMemberSettled
            | Repair::FamilyRechecked => is_family,
            Repair::VoidRequested | Repair::HouseholdNumberRestored => false,
            Repair::HouseholdNumberKept => field == Household,
            Repair::RelativeRestored => match (old, new) {
                (FieldValue::Relative(Some(old)), FieldValue::Relative(Some(new))) => {
                    *old == RelatedPerson {
                        cmnd: old.cmnd.and(new.cmnd),
                        nationality: old.nationality.and(new.nationality),
                        ..new.clone()
                    }
                }
                _ => false,
            },
        }
}

/// Whether a field has lost its value or a detail, other than with one of the `links` of the
/// person's records that has ended.
fn is_poorer(
    field: PersonField,
    old: &PersonVersion,
    new: &PersonVersion,
    links: &[Link],
    has_head: bool,
) -> bool {
    let has_ended = |tie| links.iter().any(|link| link.tie == tie && !link.holds());
    match (old.data.value(field), new.data.value(field)) {
        (FieldValue::Relative(Some(old)), FieldValue::Relative(Some(new))) => {
            lacks_detail(old, new)
        }
        (FieldValue::Household(Some(old)), FieldValue::Household(Some(new))) => {
            old.number().is_some() && new.number().is_none()
                || old
                    .head()
                    .zip(new.head())
                    .is_some_and(|(old, new)| lacks_detail(old, new))
        }
        (before, after) if before.is_empty() || !after.is_empty() => false,
        _ => !match field {
            PersonField::Spouse | PersonField::MaritalStatus => has_ended(RelationshipRole::Spouse),
            PersonField::Father | PersonField::Mother => {
                has_ended(RelationshipRole::Parent) || has_ended(RelationshipRole::AdoptiveParent)
            }
            PersonField::LegalRepresentative => has_ended(RelationshipRole::Guardian),
            PersonField::Household => {
                !has_head && (household_number(old).is_none() || household_number(new).is_some())
            }
            _ => false,
        },
    }
}

fn lacks_detail(old: &RelatedPerson, new: &RelatedPerson) -> bool {
    let is_same = old.name == new.name || old.pin.is_some() && old.pin == new.pin;
    is_same
        && (old.pin.is_some() && new.pin.is_none()
            || old.cmnd.is_some() && new.cmnd.is_none()
            || old.nationality.is_some() && new.nationality.is_none())
}
