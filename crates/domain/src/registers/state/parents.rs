//! Whether a parent has access to a minor child's documents.

use crate::engine::gates::Feature;
use crate::person::state::reading::authority::adopted;
use crate::person::state::reading::certainty::{is_only_listed, is_stated_parent};
use crate::person::state::reading::guardianship::came_of_age;
use crate::registers::ParentBar;
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::sharing::drafts::DraftView as _;
use crate::{CalendarDate, PersonId, PersonVersion, RelationshipRole as Tie, View, ViewFault};

/// The bars of one record, oldest first.
pub(crate) fn stored_bars(view: &dyn View, child: PersonId) -> Result<Vec<ParentBar>, ViewFault> {
    Ok(
        match view.directory_value(&DirectoryKey::ParentBars(child))? {
            Some(DirectoryValue::ParentBars(bars)) => bars,
            _ => Vec::new(),
        },
    )
}

/// The bars of all records of a child, including lifted ones.
///
/// # Errors
/// The state cannot be read.
pub fn parent_bars(view: &dyn View, child: &PersonVersion) -> Result<Vec<ParentBar>, ViewFault> {
    let all: Result<Vec<_>, _> = child
        .all_records()
        .map(|it| stored_bars(view, it))
        .collect();
    Ok(all?.concat())
}

/// The person of a record, which may have been merged into another.
///
/// # Errors
/// The state cannot be read.
pub fn kept_record(view: &dyn View, id: PersonId) -> Result<Option<PersonVersion>, ViewFault> {
    let record = view.version(id)?;
    let kept = record.as_ref().and_then(PersonVersion::merged_into);
    kept.map_or(Ok(record), |it| view.version(it))
}

/// The persons whose link to `child` is of this kind and holds.
pub(crate) fn holding(child: &PersonVersion, tie: Tie) -> Vec<PersonId> {
    let links = child.links.iter().filter(|it| it.tie == tie && it.holds());
    links.map(|it| it.person).collect()
}

/// Whether `parent` may obtain documents of `child` on `day`.
///
/// An adoption ends a birth parent's access, unless it is by that parent's spouse. So does another
/// person's guardianship, since a minor has a guardian only if no parent can act. A parentage or
/// marriage that only a household list suggests does not count.
///
/// # Errors
/// The state cannot be read.
pub fn has_parental_access(
    view: &dyn View,
    parent: &PersonVersion,
    child: &PersonVersion,
    day: CalendarDate,
) -> Result<bool, ViewFault> {
    let adopters = holding(child, Tie::AdoptiveParent);
    let mut is_displaced = !adopters.is_empty();
    for link in &parent.links {
        if link.tie == Tie::Spouse && !link.is_void() && adopters.contains(&link.person) {
            is_displaced &= is_only_listed(view, parent, link)?;
        }
    }
    let is_parent = adopters.contains(&parent.person)
        || !is_displaced && is_stated_parent(view, child, parent)?;
    let guardians = child
        .links
        .iter()
        .filter(|it| it.tie == Tie::Guardian && it.holds() && adopted(child, it, day).is_none());
    let guardians = Vec::from_iter(guardians.map(|it| it.person));
    // A bar names the parent by PIN, and needs the feature. Nobody has access who cannot be barred.
    let can_be_barred = parent.pin.is_some() && Feature::ParentBars.is_on(view.features()?);
    Ok(is_parent
        && can_be_barred
        && (guardians.is_empty() || guardians.contains(&parent.person))
        && came_of_age(child, day).is_none()
        && parent.death.is_none()
        && !(parent.is_closed() || child.is_closed())
        && !(view.is_withdrawn(parent)? || view.is_withdrawn(child)?)
        && !parent_bars(view, child)?.iter().any(|it| it.binds(parent)))
}
