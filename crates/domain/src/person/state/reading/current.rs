//! The current address: where a person lives on a day (Law 68/2020/QH14 Art. 2(10)).

use std::sync::Arc;

use crate::engine::gates::Feature;
use crate::person::state::history;
use crate::person::state::stays::Stays;
use crate::{
    CalendarDate, CommandName, CorrectPerson, PersonField, PersonVersion, Place, View, ViewFault,
};

/// Returns a stored version's current address on `day`, and the field that gives it.
///
/// It is the temporary residence in force, else the destination of a declared absence in force,
/// else an address that a source has stated, else the permanent residence. An empty place means
/// that it is unknown.
///
/// # Errors
/// The state cannot be read.
pub fn current_address(
    view: &dyn View,
    stored: &PersonVersion,
    day: CalendarDate,
) -> Result<(Place, PersonField), ViewFault> {
    let data = &stored.data;
    if let Some(stay) = &data.temporary_residence {
        if let Some(term) = stay.on(day) {
            return Ok((term.place().clone(), PersonField::TemporaryResidence));
        }
        // Below feature level 5, a stay that has not begun erased the one in force.
        if stay.from() > Some(day)
            && let Some(erased) = Stays::of(view, stored)?.on(day)
        {
            return Ok((erased.place.clone(), PersonField::TemporaryResidence));
        }
    }
    let absence = data.temporary_absence.as_ref();
    let (place, field) = match absence.and_then(|it| it.on(day)) {
        Some(absence) => (absence.place(), PersonField::TemporaryAbsence),
        None if is_stated(view, stored, day)? => {
            (&data.current_residence, PersonField::CurrentResidence)
        }
        None => (&data.permanent_residence, PersonField::PermanentResidence),
    };
    Ok((place.clone(), field))
}

/// Whether the stored address is more than a copy of a home, or of a stay that is over.
fn is_stated(
    view: &dyn View,
    stored: &PersonVersion,
    day: CalendarDate,
) -> Result<bool, ViewFault> {
    let place = &stored.data.current_residence;
    if place.is_empty() || *place == stored.data.permanent_residence {
        return Ok(false);
    }
    let Some(source) = source(view, stored)? else {
        return Ok(true);
    };
    let units = view.units()?.on(day);
    let stays = [source.data.as_ref(), stored.data.as_ref()];
    let stays = stays.into_iter().flat_map(|it| &it.temporary_residence);
    let is_of_stay = stays.flat_map(|it| it.terms()).any(|term| {
        // An address that was entered after the stay's end is news. A form may be old, though.
        let is_later = source.version.get() > 1 && term.is_over(source.day_entered());
        let is_there = term.place() == place || units.is_same_commune(place, term.place());
        is_there && term.is_over(day) && !is_later
    });
    Ok(!is_of_stay && source.data.permanent_residence != *place)
}

/// The version that entered the stored address. A merge, parting or reversal only copies it.
fn source(view: &dyn View, stored: &PersonVersion) -> Result<Option<PersonVersion>, ViewFault> {
    let has = |it: &PersonVersion| it.data.current_residence == stored.data.current_residence;
    let copies = [CommandName::MergeRecords, CommandName::PartRecords];
    for record in stored.all_records() {
        let mut versions = history(view, record)?.into_iter().peekable();
        while let Some(version) = versions.next() {
            if has(&version)
                && !versions.peek().is_some_and(has)
                && (record != stored.person || version.version <= stored.version)
                && version.revision.amends.is_none()
                && !copies.contains(&version.provenance.command)
            {
                return Ok(Some(version));
            }
        }
    }
    Ok(None)
}

/// The correction with the stored address, if it only repeats the derived one.
pub(crate) fn as_stored(
    view: &dyn View,
    stored: &PersonVersion,
    command: &CorrectPerson,
    day: CalendarDate,
) -> Result<Option<CorrectPerson>, ViewFault> {
    let (sent, kept) = (
        &command.data.current_residence,
        &stored.data.current_residence,
    );
    // Clearing the field always counts, and so does a copy that follows a corrected home.
    let home = &command.data.permanent_residence;
    let follows_home = sent == home && *home != stored.data.permanent_residence;
    if sent == kept
        || sent.is_empty()
        || follows_home
        || !Feature::CurrentAddress.is_on(view.features()?)
        || current_address(view, stored, day)?.0 != *sent
    {
        return Ok(None);
    }
    let mut command = command.clone();
    Arc::make_mut(&mut command.data).current_residence = kept.clone();
    Ok(Some(command))
}
