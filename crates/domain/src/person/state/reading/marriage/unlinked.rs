//! A marriage with a spouse who has no record. No link holds its details, so the history does.

use crate::civil::entered::UnlinkedEvent;
use crate::mistakes::revision::{EventEffect, Standing};
use crate::person::state::{history, merges};
use crate::{
    CalendarDate, CommandName, FeatureLevel, LinkEnding, MaritalStatus, PersonVersion, Place,
    Provenance, RelatedPerson, Timestamp, VersionNumber, View, ViewFault,
};

/// What offices have entered about a marriage that has no link.
#[derive(Debug, Clone)]
pub struct UnlinkedMarriage {
    /// The spouse, as last named.
    pub spouse: RelatedPerson,
    /// `None` if only a form stated the marriage.
    pub wedding: Option<Wedding>,
    /// `None` while it lasts.
    pub end: Option<UnlinkedEnd>,
}

/// The registration of an [`UnlinkedMarriage`].
#[derive(Debug, Clone)]
pub struct Wedding {
    /// The date, as corrected.
    pub date: CalendarDate,
    /// `None` if it was entered below feature level 5.
    pub place: Option<Place>,
    /// The entry.
    pub source: Provenance,
    /// It was entered in a record that has been merged into this one.
    pub is_merged: bool,
}

/// The end of an [`UnlinkedMarriage`].
#[derive(Debug, Clone, Copy)]
pub struct UnlinkedEnd {
    /// `None` if it was entered below feature level 5.
    pub how: Option<LinkEnding>,
    /// The date, as corrected.
    pub date: CalendarDate,
    /// The version of this record that has it first.
    pub recorded: VersionNumber,
}

/// An entry that still counts.
struct Entry<'a> {
    before: &'a PersonVersion,
    made: &'a PersonVersion,
    date: Option<CalendarDate>,
    /// The merge that brought it, if any.
    merge: Option<VersionNumber>,
}

/// Returns the marriage without a link that gives a version its marital status on `day`.
///
/// # Errors
/// The state cannot be read.
pub fn unlinked_marriage(
    view: &dyn View,
    person: &PersonVersion,
    day: CalendarDate,
) -> Result<Option<UnlinkedMarriage>, ViewFault> {
    let spouse = person.data.spouse.as_ref();
    let is_over = match person.data.marital_status {
        _ if person.version.get() == 1 => return Ok(None),
        Some(MaritalStatus::DivorcedOrWidowed) => true,
        Some(MaritalStatus::Married) if spouse.is_some_and(|it| it.pin.is_none()) => false,
        _ => return Ok(None),
    };
    let mut own = history(view, person.person)?;
    own.retain(|it| it.version <= person.version);
    own.reverse();
    let merges = merges(view, Some(person), Timestamp(i64::MAX))?;
    let mut entries = Vec::new();
    for merge in &merges {
        entries.extend(standing(&merge.closed, Some(merge.version)));
    }
    entries.extend(standing(&own, None));
    entries.retain(|it| it.date <= Some(day) && it.made.provenance.time <= person.provenance.time);
    entries.sort_by_key(|it| it.made.provenance.time);
    let mut marriages = Vec::new();
    for entry in &entries {
        enter(&mut marriages, entry);
    }
    if !is_over {
        let current = spouse.and_then(|it| lasting(&marriages, it));
        return Ok(current.map(|at| marriages.swap_remove(at)));
    }
    let linked = super::latest(person).and_then(|it| it.ended.as_ref());
    let is_latest = |end: UnlinkedEnd| linked.is_none_or(|it| !it.date.certainly_after(end.date));
    marriages.retain(|it| it.end.is_some_and(is_latest));
    Ok(marriages
        .into_iter()
        .max_by_key(|it| it.end.map(|end| end.date)))
}

/// The entries into a record's own fields. `versions` is oldest first.
fn standing(
    versions: &[PersonVersion],
    merge: Option<VersionNumber>,
) -> impl Iterator<Item = Entry<'_>> {
    versions.windows(2).filter_map(move |pair| {
        let (before, made) = (&pair[0], &pair[1]);
        match (
            EventEffect::of(Some(before), made)?,
            Standing::of(made, versions),
        ) {
            (EventEffect::Fields, Standing::Since(date)) => Some(Entry {
                before,
                made,
                date,
                merge,
            }),
            _ => None,
        }
    })
}

/// The place of the latest marriage with this spouse that has not ended.
fn lasting(marriages: &[UnlinkedMarriage], spouse: &RelatedPerson) -> Option<usize> {
    marriages.iter().rposition(|it| {
        it.end.is_none() && it.spouse.name.matches(&spouse.name, FeatureLevel::LATEST)
    })
}

fn enter(marriages: &mut Vec<UnlinkedMarriage>, entry: &Entry<'_>) {
    let (old, new) = (&entry.before.data, &entry.made.data);
    let details = entry.made.entered.as_ref();
    let (place, how) = match details.and_then(|it| it.unlinked.as_deref()) {
        Some(UnlinkedEvent::Registered(place)) => (Some(place), None),
        Some(UnlinkedEvent::Ended(how)) => (None, Some(*how)),
        None => (None, None),
    };
    let earlier = old.spouse.as_ref().and_then(|it| lasting(marriages, it));
    match entry.made.provenance.command {
        CommandName::RegisterMarriage => {
            marriages.extend(new.spouse.clone().map(|spouse| UnlinkedMarriage {
                spouse,
                wedding: entry.date.map(|date| Wedding {
                    date,
                    place: place.cloned(),
                    source: entry.made.provenance.clone(),
                    is_merged: entry.merge.is_some(),
                }),
                end: None,
            }));
        }
        CommandName::EndMarriage => {
            let wedding = earlier.and_then(|at| marriages.remove(at).wedding);
            // An annulment has no date, and leaves no marriage.
            if let Some((spouse, date)) = old.spouse.clone().zip(entry.date) {
                let recorded = entry.merge.unwrap_or(entry.made.version);
                marriages.push(UnlinkedMarriage {
                    spouse,
                    wedding,
                    end: Some(UnlinkedEnd {
                        how,
                        date,
                        recorded,
                    }),
                });
            }
        }
        _ => match (earlier, &new.spouse) {
            (Some(at), Some(spouse)) => marriages[at].spouse.clone_from(spouse),
            (None, _) if old.marital_status == new.marital_status => {}
            // A correction has overruled what its record had before.
            _ if entry.merge.is_some() => {
                marriages.retain(|it| it.wedding.iter().any(|wedding| !wedding.is_merged));
            }
            _ => marriages.clear(),
        },
    }
}
