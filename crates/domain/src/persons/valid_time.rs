//! Valid-time queries: a record as it was true on a given day.
//!
//! What was known on a day is a version. What was true on a day follows from all versions: an event changes an item from its day on, and a correction changes whatever
//! was wrong, however long ago. What a form says counts for all days on which nothing else is known.

mod kin;

use std::sync::Arc;

use crate::persons::fields::FIELDS;
use crate::persons::link::Link;
use crate::persons::record::TemporaryStay;
use crate::persons::version::PersonVersion;
use crate::values::date::{CalendarDate, DeathDate};
use crate::values::ids::VersionNumber;

/// What was true on a day, as far as these versions of one person tell, from the first one on. The number, the version and where it comes from are those of the last:
/// they say who it is and up to where it was looked. None: nobody had been born.
#[must_use]
pub fn true_on(versions: &[PersonVersion], day: CalendarDate) -> Option<PersonVersion> {
    let (first, last) = (versions.first()?, versions.last()?);
    let mut truth = first.clone();
    for pair in versions.windows(2) {
        if let [before, after] = pair {
            follow(&mut truth, before, after, day);
        }
    }
    if truth.data.birth_date.certainly_after(day) {
        return None;
    }
    let written = Written(versions);
    if let Some(death) = &truth.death
        && written.is_later(death.date, truth.death_recorded, day)
    {
        truth.death = None;
        truth.death_recorded = None;
    }
    let data = Arc::make_mut(&mut truth.data);
    for stay in [&mut data.temporary_residence, &mut data.temporary_absence] {
        if stay.as_ref().is_some_and(|stay| !was_on(stay, day)) {
            *stay = None;
        }
    }
    let links = written.links_on(&last.links, day);
    kin::follow(data, versions, &links, day);
    Some(PersonVersion {
        version: last.version,
        since: None,
        pin: last.pin,
        links,
        findings: last.findings.clone(),
        provenance: last.provenance.clone(),
        intake: last.intake,
        key: last.key,
        ..truth
    })
}

/// Applies a version's changes to what was true on `day`.
fn follow(
    truth: &mut PersonVersion,
    before: &PersonVersion,
    after: &PersonVersion,
    day: CalendarDate,
) {
    if after.since.is_some_and(|since| since > day) {
        return;
    }
    let happened = after.since.is_some();
    follow_value(&mut truth.death, &before.death, &after.death, happened);
    let recorded = (&before.death_recorded, &after.death_recorded);
    follow_value(&mut truth.death_recorded, recorded.0, recorded.1, happened);
    follow_value(
        &mut truth.residence,
        &before.residence,
        &after.residence,
        happened,
    );
    follow_value(
        &mut truth.officer,
        &before.officer,
        &after.officer,
        happened,
    );
    for info in FIELDS {
        let [known, old, new] = [&*truth, before, after].map(|it| it.data.value(info.field));
        if applies(&known, &old, &new, happened) {
            Arc::make_mut(&mut truth.data).copy_field(info.field, &after.data);
        }
    }
}

fn follow_value<T: Clone + PartialEq>(truth: &mut T, before: &T, after: &T, happened: bool) {
    if applies(truth, before, after, happened) {
        truth.clone_from(after);
    }
}

/// An event always applies. A correction replaces only the value that it found wrong.
fn applies<T: PartialEq>(truth: &T, before: &T, after: &T, happened: bool) -> bool {
    before != after && (happened || truth == before)
}

fn was_on(stay: &TemporaryStay, day: CalendarDate) -> bool {
    stay.from().is_none_or(|from| from <= day) && !stay.is_over(day)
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
fn at(versions: &[PersonVersion], number: VersionNumber) -> Option<&PersonVersion> {
    let first = versions.first()?.version.get();
    let place = number.get().checked_sub(first)?;
    versions.get(usize::try_from(place).ok()?)
}
