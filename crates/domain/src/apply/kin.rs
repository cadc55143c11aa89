//! The items of a record that name kin, kept in step with its links: spouse and marital status, father, mother and legal representative.

use std::sync::Arc;

use super::work::Work;
use crate::internal::Feature;
use crate::persons::link::{Link, RelationshipRole};
use crate::persons::record::{PersonData, RelatedPerson};
use crate::persons::version::PersonVersion;
use crate::state::view::{View, ViewFault};
use crate::values::codes::{MaritalStatus, Sex};
use crate::values::date::CalendarDate;
use crate::values::ids::VersionNumber;
use crate::values::name::PersonName;

/// Writes down whom a new link leads to, where the record has an item for that.
pub(super) fn name(version: &mut PersonVersion, other: &PersonVersion, tie: RelationshipRole) {
    let named = Some(of(other));
    let first = spouses(version).filter(|link| link.holds()).count() < 2;
    let data = Arc::make_mut(&mut version.data);
    match tie {
        RelationshipRole::Spouse if first => {
            data.marital_status = Some(MaritalStatus::Married);
            data.spouse = named;
        }
        RelationshipRole::Parent => {
            if let Some(item) = parent(data, other.data.sex) {
                *item = named;
            }
        }
        RelationshipRole::Guardian => data.legal_representative = named,
        _ => {}
    }
}

/// Copies the item on which a link from forms rests into the record that takes over the link.
pub(super) fn copy_named(version: &mut PersonVersion, from: &PersonVersion, link: &Link) {
    let names = |item: &Option<RelatedPerson>| item.as_ref().is_some_and(|it| it.pin == link.pin);
    let is_first = spouses(version).filter(|link| link.holds()).count() < 2;
    let (data, from) = (Arc::make_mut(&mut version.data), &from.data);
    match link.tie {
        RelationshipRole::Spouse if is_first => {
            (data.marital_status, data.spouse) = (from.marital_status, from.spouse.clone());
        }
        RelationshipRole::Parent if names(&from.father) => data.father.clone_from(&from.father),
        RelationshipRole::Parent if names(&from.mother) => data.mother.clone_from(&from.mother),
        _ => {}
    }
}

/// Whether a record names that person where a link of that tie would.
pub(super) fn names<V: View>(
    work: &Work<'_, V>,
    version: &PersonVersion,
    other: &PersonVersion,
    tie: RelationshipRole,
) -> Result<bool, ViewFault> {
    let data = &version.data;
    let items = match tie {
        RelationshipRole::Spouse => [&data.spouse, &None],
        RelationshipRole::Guardian => [&data.legal_representative, &None],
        RelationshipRole::Parent => [&data.father, &data.mother],
        _ => return Ok(false),
    };
    for item in items.into_iter().flatten() {
        if means(work, item, other)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Takes away whom a link has led to that holds no more, unless the record names somebody else by now.
pub(super) fn forget<V: View>(
    work: &Work<'_, V>,
    version: &mut PersonVersion,
    other: &PersonVersion,
    tie: RelationshipRole,
) -> Result<(), ViewFault> {
    if tie == RelationshipRole::Parent {
        // Whose sex was corrected since stands where the link was made.
        for sex in [Sex::Male, Sex::Female] {
            let Some(item) = parent(Arc::make_mut(&mut version.data), sex) else {
                continue;
            };
            if let Some(named) = item
                && means(work, named, other)?
            {
                *item = None;
            }
        }
        return Ok(());
    }
    let data = &version.data;
    let item = match tie {
        RelationshipRole::Spouse => &data.spouse,
        RelationshipRole::Guardian => &data.legal_representative,
        _ => return Ok(()),
    };
    if let Some(item) = item
        && !means(work, item, other)?
    {
        return Ok(());
    }
    if tie == RelationshipRole::Spouse {
        let married = marriage(work, version)?;
        let data = Arc::make_mut(&mut version.data);
        (data.marital_status, data.spouse) = married;
    } else {
        // Of a couple the other one goes on as guardian.
        let mut held = version.links.iter().rev();
        let next = held.find(|link| link.tie == tie && link.holds());
        let next = next.map(|link| work.record(link.person)).transpose()?;
        Arc::make_mut(&mut version.data).legal_representative = next.as_ref().map(of);
    }
    Ok(())
}

/// What a record says of its marriage after one has ended: another that holds, by a link or by the form; or that one has ended; or, where a court found that there
/// has been none, what stood there before, unless that was the same one.
fn marriage<V: View>(
    work: &Work<'_, V>,
    version: &PersonVersion,
) -> Result<(Option<MaritalStatus>, Option<RelatedPerson>), ViewFault> {
    if let Some(link) = spouses(version).find(|link| link.holds()) {
        let spouse = work.record(link.person)?;
        return Ok((Some(MaritalStatus::Married), Some(of(&spouse))));
    }
    let over = (Some(MaritalStatus::DivorcedOrWidowed), None);
    let has_been = spouses(version).any(|link| !link.is_void());
    let first = spouses(version).map(|link| link.recorded.get()).min();
    let Some(before) = first
        .and_then(|first| first.checked_sub(1))
        .filter(|one| *one > 0)
    else {
        return Ok(if has_been { over } else { (None, None) });
    };
    let before = work.version_at(version.person, VersionNumber(before))?;
    // Somebody whom the form named, and whom no marriage on record is with.
    let mut another = before.data.spouse.is_some();
    if let Some(named) = &before.data.spouse {
        for link in spouses(version) {
            another &= !means(work, named, &work.record(link.person)?)?;
        }
    }
    // An older marriage that is entered late does not end the one that a form told of.
    let written = CalendarDate::in_viet_nam(before.provenance.time);
    let newer = spouses(version).any(|link| !link.is_void() && link.since >= written);
    Ok(if has_been && (newer || !another) {
        over
    } else if another || before.data.spouse.is_none() {
        (before.data.marital_status, before.data.spouse.clone())
    } else {
        (None, None)
    })
}

fn spouses(version: &PersonVersion) -> impl Iterator<Item = &Link> {
    version
        .links
        .iter()
        .filter(|link| link.tie == RelationshipRole::Spouse)
}

/// The item for a father or a mother. None for a parent who is on record as neither: the link alone tells of that one.
pub(super) fn parent(data: &mut PersonData, sex: Sex) -> Option<&mut Option<RelatedPerson>> {
    match sex {
        Sex::Male => Some(&mut data.father),
        Sex::Female => Some(&mut data.mother),
        Sex::Unknown => None,
    }
}

/// A person as another record names it.
pub(super) fn of(person: &PersonVersion) -> RelatedPerson {
    let data = &person.data;
    RelatedPerson {
        name: data.name.clone(),
        pin: person.pin,
        // The number says who it is; who reads this record may not see all of the other one.
        cmnd: None,
        nationality: data.nationalities.codes().first().copied(),
    }
}

/// Whether an item can mean that person: by number, and where it has none, by name.
pub(super) fn means<V: View>(
    work: &Work<'_, V>,
    item: &RelatedPerson,
    person: &PersonVersion,
) -> Result<bool, ViewFault> {
    match &item.pin {
        Some(pin) => {
            Ok(Some(*pin) == person.pin || work.view.person_by_pin(pin)? == Some(person.person))
        }
        None => Ok(same_name(work, item, person)),
    }
}

/// Whether two forms give the same name. A name typed without diacritics agrees with any spelling.
pub(super) fn names_agree(one: &PersonName, other: &PersonName) -> bool {
    one.matches(other, Feature::FamiliesFromForms.level())
        || (one.full().is_ascii() || other.full().is_ascii()) && one.folded() == other.folded()
}

/// Whether they are called alike.
pub(super) fn same_name<V>(
    work: &Work<'_, V>,
    item: &RelatedPerson,
    person: &PersonVersion,
) -> bool {
    item.name.matches(&person.data.name, work.features.level)
}
