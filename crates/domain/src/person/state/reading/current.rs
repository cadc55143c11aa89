//! The current address: where a person lives on a day (Law 68/2020/QH14 Art. 2(10)).

use std::sync::Arc;

use crate::engine::gates::Feature;
use crate::person::state::stays::Stays;
use crate::person::state::versions_back;
use crate::{
    CalendarDate, CommandName, CorrectPerson, LifeStatus, PersonField, PersonVersion, Place,
    TemporaryStay, View, ViewFault,
};

/// Returns a stored version's current address on `day`, and the field that gives it.
///
/// It is the temporary residence in force, else the destination of a declared absence in force,
/// else an address that a source has stated, else the permanent residence. An empty place means
/// that it is unknown. A death ends a stay and an absence.
///
/// # Errors
/// The state cannot be read.
pub fn current_address(
    view: &dyn View,
    stored: &PersonVersion,
    day: CalendarDate,
) -> Result<(Place, PersonField), ViewFault> {
    if let Some(stay) = stay_in_force(view, stored, day)? {
        return Ok((stay.place().clone(), PersonField::TemporaryResidence));
    }
    let data = &stored.data;
    let absence = data.temporary_absence.as_ref();
    let absence = absence.filter(|_| !has_died(stored));
    let (place, field) = match absence.and_then(|it| it.on(day)) {
        Some(absence) => (absence.place(), PersonField::TemporaryAbsence),
        None if is_stated(view, stored, day)? => {
            (&data.current_residence, PersonField::CurrentResidence)
        }
        None => (&data.permanent_residence, PersonField::PermanentResidence),
    };
    Ok((place.clone(), field))
}

/// A version for a day before the death has none, so the date need not be compared.
pub(super) fn has_died(stored: &PersonVersion) -> bool {
    stored.life_status() == LifeStatus::Deceased
}

/// The temporary residence in force, including one that a coming stay erased below feature level 5.
pub(super) fn stay_in_force(
    view: &dyn View,
    stored: &PersonVersion,
    day: CalendarDate,
) -> Result<Option<TemporaryStay>, ViewFault> {
    let stay = stored.data.temporary_residence.as_ref();
    let Some(stay) = stay.filter(|_| !has_died(stored)) else {
        return Ok(None);
    };
    if let Some(term) = stay.on(day) {
        return Ok(Some(term.alone()));
    }
    if stay.has_begun(day) || !may_have_erased(view, stored, day)? {
        return Ok(None);
    }
    let stays = Stays::of(view, stored)?;
    Ok(stays.on(day).and_then(|erased| {
        TemporaryStay::new(erased.place.clone(), erased.from, erased.until).ok()
    }))
}

/// Whether a record's coming stay may have replaced one that holds on `day`. It reads only the
/// versions since that stay was entered, and leaves merges and corrections to [`Stays`].
fn may_have_erased(
    view: &dyn View,
    stored: &PersonVersion,
    day: CalendarDate,
) -> Result<bool, ViewFault> {
    let rewrites = [
        CommandName::CorrectPerson,
        CommandName::ChangePerson,
        CommandName::PartRecords,
    ];
    if stored.closed_records().next().is_some() {
        return Ok(true);
    }
    for version in versions_back(view, stored.person, stored.version) {
        let version = version?;
        let stay = version.data.temporary_residence.as_ref();
        if stay.is_some_and(|stay| stay.on(day).is_some()) || version.revision.amends.is_some() {
            return Ok(true);
        }
        if stay.is_none_or(|stay| stay.has_begun(day)) {
            break;
        }
        if rewrites.contains(&version.provenance.command) {
            return Ok(true);
        }
    }
    Ok(false)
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
        is_there && (term.is_over(day) || has_died(stored)) && !is_later
    });
    Ok(!is_of_stay && source.data.permanent_residence != *place)
}

/// The version that entered the stored address. A merge, parting or reversal only copies it.
fn source(view: &dyn View, stored: &PersonVersion) -> Result<Option<PersonVersion>, ViewFault> {
    let has = |it: &PersonVersion| it.data.current_residence == stored.data.current_residence;
    let copies = [CommandName::MergeRecords, CommandName::PartRecords];
    for record in stored.all_records() {
        let last = match record == stored.person {
            true => Some(stored.version),
            false => view.version(record)?.map(|closed| closed.version),
        };
        let Some(last) = last else { continue };
        let mut entered = None;
        for version in versions_back(view, record, last) {
            let version = version?;
            if entered.is_some() && !has(&version) {
                break;
            }
            let is_copy =
                version.revision.amends.is_some() || copies.contains(&version.provenance.command);
            entered = (has(&version) && !is_copy).then_some(version);
        }
        if entered.is_some() {
            return Ok(entered);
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
