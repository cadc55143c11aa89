//! Valid-time queries: a record as it was true on a given day.
//!
//! What was known on a day is a version. What was true on a day is each item's value on its
//! [timeline](super::timeline). A form's data counts for all days on which nothing else is known.

mod named_relatives;

use std::sync::Arc;

use crate::civil::entered::Words;
use crate::civil::link::Link;
use crate::person::fields::PersonField;
use crate::person::record::{PersonData, TemporaryStay};
use crate::person::timeline::merged::{Life, Merge};
use crate::person::timeline::{Item, Timeline};
use crate::person::version::PersonVersion;
use crate::values::date::{CalendarDate, DeathDate};
use crate::values::ids::VersionNumber;

/// What was true on a day, as far as these versions of one person tell, from the first one on. The number, the version and where it comes from are those of the last:
/// they say who it is and up to where it was looked. None: nobody had been born.
/// [`Past`](crate::person::Past) also reads the records that were merged into this one.
#[must_use]
pub fn true_on(versions: &[PersonVersion], day: CalendarDate) -> Option<PersonVersion> {
    true_on_with(versions, &[], day)
}

/// Like [`true_on`], with the events of merged records.
pub(crate) fn true_on_with(
    versions: &[PersonVersion],
    merges: &[Merge],
    day: CalendarDate,
) -> Option<PersonVersion> {
    let last = versions.last()?;
    let all = &Vec::from_iter(versions);
    let life = Life::new(all, merges);
    let (death, death_recorded) = Timeline::of(all, |it| (&it.death, it.death_recorded))
        .on(day)?
        .value;
    let mut truth = PersonVersion {
        since: None,
        late_change: None,
        death: death.clone(),
        death_recorded,
        residence: life.of_home(|it| it.residence).on(day)?.value,
        officer: Timeline::of(all, |it| &it.officer).on(day)?.value.clone(),
        ..last.clone()
    };
    for item in Item::all() {
        let source = life.timeline(item).on(day)?.source;
        item.copy(item.stated_by(source), Arc::make_mut(&mut truth.data));
    }
    if truth.data.birth_date.certainly_after(day) {
        return None;
    }
    let written = Written(versions);
    if truth.day_of_death(all).is_some_and(|died| died > day) {
        truth.death = None;
        truth.death_recorded = None;
    }
    let data = Arc::make_mut(&mut truth.data);
    for stay in [&mut data.temporary_residence, &mut data.temporary_absence] {
        *stay = stay
            .take()
            .and_then(|it| it.on(day).map(TemporaryStay::alone));
    }
    let links = written.links_on(&last.links, day);
    let brings_events = |merge: &Merge| {
        at(versions, merge.version).is_some_and(|it| day < it.day_entered())
            && merge.closed.iter().skip(1).any(|it| it.since.is_some())
    };
    let is_mixed = merges.iter().any(brings_events);
    named_relatives::follow(data, versions, &links, day, is_mixed);
    if let Some(entered) = &mut truth.entered {
        // The entered household of that day tells whether an office had registered the residence.
        let closed = merges.iter().flat_map(|it| &it.closed);
        let then = closed
            .chain(versions)
            .rfind(|it| it.residence == truth.residence)?;
        let mut stated = PersonData::clone(&truth.data);
        stated.copy_field(PersonField::Household, then.stating(PersonField::Household));
        entered.words = Words::between(&stated, &truth.data);
    }
    Some(PersonVersion { links, ..truth })
}

/// The versions of one person, from the first one on, for when they were written.
struct Written<'a>(&'a [PersonVersion]);

impl Written<'_> {
    /// Whether a death that a version recorded was after a day. Of a year alone the last day counts that had come by then.
    fn is_later(
        &self,
        date: DeathDate,
        recorded: Option<VersionNumber>,
        day: CalendarDate,
    ) -> bool {
        let version = recorded.and_then(|recorded| at(self.0, recorded));
        let written = version.map(|version| CalendarDate::in_viet_nam(version.received()));
        written.map_or(date.latest(), |written| date.latest_by(written)) > day
    }

    /// The links that held on a day, and those that ended on it.
    fn links_on(&self, links: &[Link], day: CalendarDate) -> Vec<Link> {
        // A marriage known from forms began after every earlier one had ended.
        let is_early = |link: &Link| {
            let precedes = |other: &Link| {
                let lasted = other
                    .ended
                    .iter()
                    .any(|end| !end.date.certainly_before(day.into()));
                other.tie == link.tie && !other.is_void() && other.since < link.since && lasted
            };
            link.is_undated() && day < link.since && links.iter().any(precedes)
        };
        let held = links
            .iter()
            .filter(|link| link.held_on(day) && !is_early(link))
            .cloned();
        held.map(|mut link| {
            let ended = link.ended.take();
            link.ended = ended.filter(|end| !self.is_later(end.date, Some(end.recorded), day));
            link
        })
        .collect()
    }
}

/// A version by its number: they have no gap.
pub(crate) fn at(versions: &[PersonVersion], number: VersionNumber) -> Option<&PersonVersion> {
    let first = versions.first()?.version.get();
    let place = number.get().checked_sub(first)?;
    versions.get(usize::try_from(place).ok()?)
}
