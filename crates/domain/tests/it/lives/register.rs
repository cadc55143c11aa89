//! The laws of the register of temporary residents, and of the current address.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::mistakes::Standing;
use banyan_domain::person::{Stays, read};
use banyan_domain::{
    CalendarDate, Command, CommandName, FindingCode, MemoryView, PersonId, PersonVersion, Place,
    TemporaryStay,
};

use super::Verdict;
use super::town::{Town, is_dead};

enum Note {
    /// A registration from `from`. A renewal continues the term that began on `first`.
    Begins {
        place: Place,
        first: CalendarDate,
        from: CalendarDate,
        until: CalendarDate,
    },
    /// From `since`, the person is not at `place` on the days up to `until`. `None` means all.
    Ends {
        place: Option<Place>,
        since: CalendarDate,
        until: Option<CalendarDate>,
    },
}

/// A clerk's notes of the accepted commands, each with the version that it made.
#[derive(Default)]
pub(super) struct Recount {
    notes: BTreeMap<PersonId, Vec<(PersonVersion, Note)>>,
    /// Persons whose stays a form, a correction, a new date or a merge has decided.
    rewritten: BTreeSet<PersonId>,
}

fn terms(version: &PersonVersion) -> impl Iterator<Item = &TemporaryStay> {
    let stay = version.data.temporary_residence.iter();
    stay.flat_map(|it| it.terms())
}

fn term_on(version: &PersonVersion, day: CalendarDate) -> Option<&TemporaryStay> {
    version.data.temporary_residence.as_ref()?.on(day)
}

impl Recount {
    pub(super) fn note(
        &mut self,
        command: Option<&Command>,
        view: &MemoryView,
        [before, town]: [&Town; 2],
    ) {
        for (at, new) in town.records.iter().enumerate() {
            let known = before.records.get(at).map_or(0, |it| it.version.get());
            if known == new.version.get() {
                continue;
            }
            let all = Vec::from_iter(view.history(new.person));
            if known == 0 && terms(all[0]).next().is_some() {
                self.rewritten.insert(new.person);
            }
            for pair in all[known.max(1) as usize - 1..].windows(2) {
                self.note_version(command, town, pair[0], pair[1]);
            }
        }
    }

    fn note_version(
        &mut self,
        command: Option<&Command>,
        town: &Town,
        old: &PersonVersion,
        new: &PersonVersion,
    ) {
        use CommandName::*;
        let notes = self.notes.entry(new.person).or_default();
        let has_changed = old.data.temporary_residence != new.data.temporary_residence;
        let has_moved = old.residence != new.residence
            || old.data.permanent_residence != new.data.permanent_residence;
        let mut added = Vec::new();
        let mut is_rewritten = false;
        match (new.provenance.command, new.since) {
            (MergeRecords | PartRecords, _) => is_rewritten = true,
            _ if new.revision.amends.is_some() => {
                // A stay that returns may have been replaced by one that has ended since.
                let mut codes = new.findings.iter().map(|it| it.code);
                let has_task = codes.any(|it| it == FindingCode::ReversalToCheck);
                is_rewritten = new.revision.amends.is_some_and(|it| it.date.is_some())
                    || has_changed && has_moved && has_task;
            }
            (RegisterHousehold | JoinHousehold | RequestMove | ConfirmMove, Some(since))
                if has_moved =>
            {
                let home = town.ward(&new.data.permanent_residence);
                for (_, note) in notes.iter() {
                    if let Note::Begins { place, .. } = note
                        && town.ward(place) == home
                    {
                        added.push(Note::Ends {
                            place: Some(place.clone()),
                            since,
                            until: None,
                        });
                    }
                }
            }
            _ if !has_changed => {}
            (RegisterStay | RequestMove | ConfirmMove, Some(from)) => {
                let term = term_on(new, from).unwrap();
                let (place, until) = match command {
                    Some(Command::RegisterStay(it)) => (&it.place, it.until),
                    _ => (term.place(), term.until().unwrap()),
                };
                added.push(Note::Begins {
                    place: place.clone(),
                    first: term.from().unwrap_or(from),
                    from,
                    until,
                });
            }
            (EndStay, Some(since)) => {
                let is_gone = |it: &&TemporaryStay| terms(new).all(|now| now.from() != it.from());
                let ended = terms(old).filter(is_gone).last();
                let ended = ended.filter(|_| terms(new).next().is_some());
                let first = ended.and_then(TemporaryStay::from);
                added.push(Note::Ends {
                    place: ended.map(|it| it.place().clone()),
                    since: first.map_or(since, |first| first.max(since)),
                    until: ended.and_then(TemporaryStay::until),
                });
            }
            _ => is_rewritten = true,
        }
        notes.extend(added.into_iter().map(|note| (new.clone(), note)));
        self.rewritten.extend(is_rewritten.then_some(new.person));
    }

    pub(super) fn check(
        &self,
        view: &MemoryView,
        town: &Town,
        today: CalendarDate,
        verdict: &mut Verdict,
    ) {
        for person in town.open() {
            let (id, stays) = (person.person, Stays::of(view, person).unwrap());
            let notes = self.notes.get(&id).into_iter().flatten();
            let standing = Vec::from_iter(
                notes
                    .filter(|(made, _)| Standing::of(made, view.history(id)) != Standing::Reverted)
                    .map(|(_, note)| note),
            );
            let mut days = BTreeSet::from([today]);
            for note in &standing {
                match note {
                    Note::Begins { from, until, .. } => days.extend([*from, *until, until.next()]),
                    Note::Ends { since, .. } => days.extend([*since]),
                }
            }
            let died = person.death_date().filter(|_| is_dead(person));
            // A year alone leaves the last day open.
            let is_known =
                !self.rewritten.contains(&id) && died.is_none_or(|it| it.day().is_some());
            for day in days.into_iter().filter(|_| is_known) {
                let is_alive = died.is_none_or(|it| day < it.latest());
                verdict.subject(format!("person {id} on {day}"));
                verdict.law(
                    "the register of a day equals a recount",
                    stays.on(day).map(|it| &it.place)
                        == recount(&standing, day).filter(|_| is_alive),
                );
            }
            verdict.about(id);
            let reading = read(view, person, today).unwrap();
            if is_dead(person) {
                verdict.law(
                    "the dead have no stay in force",
                    reading.record.data.temporary_residence.is_none(),
                );
                continue;
            }
            let listed = stays.on(today).map(|it| &it.place);
            verdict.law(
                "the register lists the stay that a record has in force",
                term_on(person, today).is_none_or(|it| Some(it.place()) == listed),
            );
            verdict.law(
                "the current address follows the stay in force",
                listed.is_none_or(|it| *it == reading.record.data.current_residence),
            );
        }
    }
}

/// Where the notes put a person on one day.
fn recount<'a>(notes: &[&'a Note], day: CalendarDate) -> Option<&'a Place> {
    let mut found: Option<(&Place, CalendarDate)> = None;
    for &note in notes {
        found = match note {
            Note::Begins { from, .. } if day < *from => found,
            Note::Begins {
                place,
                first,
                until,
                ..
            } if day <= *until => Some((place, *first)),
            // Only a term that begins later goes on after the new one.
            Note::Begins { first, until, .. } => found
                .filter(|(_, began)| began > first)
                .map(|(place, began)| (place, began.max(until.next()))),
            Note::Ends {
                place,
                since,
                until,
            } => found.filter(|(there, _)| {
                day < *since
                    || until.is_some_and(|until| until < day)
                    || place.as_ref().is_some_and(|place| place != *there)
            }),
        };
    }
    found.map(|(place, _)| place)
}
