//! Patches the fields that name relatives after each change to a link.

use std::sync::Arc;

use crate::civil::rules::death_links::{died, is_taken};
use crate::civil::rules::naming::{means, parent};
use crate::engine::rules::work::Work;
use crate::{
    CalendarDate, Link, LinkEnding, MaritalStatus, PersonVersion, RelatedPerson, RelationshipRole,
    Sex, VersionNumber, ViewFault,
};

/// Writes down whom a new link leads to, where the record has an item for that.
pub(crate) fn name(version: &mut PersonVersion, other: &PersonVersion, tie: RelationshipRole) {
    let named = Some(other.as_relative());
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
pub(crate) fn copy_named(version: &mut PersonVersion, from: &PersonVersion, link: &Link) {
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
pub(crate) fn names(
    work: &Work<'_>,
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
pub(crate) fn forget(
    work: &Work<'_>,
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
        Arc::make_mut(&mut version.data).legal_representative =
            next.as_ref().map(PersonVersion::as_relative);
    }
    Ok(())
}

/// What a record says of its marriage after one has ended: another that holds, by a link or by the form; or that one has ended; or, where a court found that there
/// has been none, what stood there before, unless that was the same one.
fn marriage(
    work: &Work<'_>,
    version: &PersonVersion,
) -> Result<(Option<MaritalStatus>, Option<RelatedPerson>), ViewFault> {
    if let Some(link) = spouses(version).find(|link| link.holds()) {
        let spouse = work.record(link.person)?;
        return Ok((Some(MaritalStatus::Married), Some(spouse.as_relative())));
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

/// Restores the spouse whom a form named, if only the voided record's death had removed them.
pub(crate) fn undo_widowhood(
    work: &Work<'_>,
    survivor: &mut PersonVersion,
    at: usize,
    voided: &PersonVersion,
) -> Result<(), ViewFault> {
    let link = &survivor.links[at];
    if let Some(end) = &link.ended
        && end.how == LinkEnding::Death
        && link.from_forms
        && survivor.data.spouse.is_none()
        && survivor.data.marital_status == Some(MaritalStatus::DivorcedOrWidowed)
        && !is_taken(survivor, link)
    {
        // A person registered after the death has no earlier status, and only gets the task.
        let before = VersionNumber(end.recorded.get().saturating_sub(1).max(1));
        let before = work.version_at(survivor.person, before)?.data;
        let data = Arc::make_mut(&mut survivor.data);
        data.marital_status = before.marital_status;
        data.spouse = before.spouse.clone().or_else(|| Some(voided.as_relative()));
    }
    Ok(())
}

/// Patches a record after an office has registered its link to `other`.
pub(crate) fn follow_new(
    work: &Work<'_>,
    version: &mut PersonVersion,
    other: &PersonVersion,
    tie: RelationshipRole,
    holds: bool,
) -> Result<(), ViewFault> {
    if holds {
        name(version, other, tie);
    } else if died(version).is_none() {
        forget(work, version, other, tie)?;
    }
    Ok(())
}
