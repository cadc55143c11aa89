//! A guardianship that began in childhood ends at 18 (Civil Code 2015 Art. 62). No command records
//! that day, so the stored link stays open.

use std::sync::Arc;

use super::{authority, holder};
use crate::RelationshipRole::{Guardian, Ward};
use crate::engine::gates::Feature;
use crate::{
    CalendarDate, CommandName, CorrectPerson, Link, LinkEnd, LinkEnding, PersonVersion,
    RelatedPerson, VersionNumber, View, ViewFault,
};

const ADULT_MONTHS: u16 = 18 * 12;

/// Whether [`lapse`] can change the record.
pub(super) fn concerns(record: &PersonVersion) -> bool {
    record.data.legal_representative.is_some()
        || record
            .links
            .iter()
            .any(|it| matches!(it.tie, Guardian | Ward))
}

/// The person's 18th birthday, if they had reached it by `day`. A year alone counts from 1 January.
pub(crate) fn came_of_age(person: &PersonVersion, day: CalendarDate) -> Option<CalendarDate> {
    let birthday = person.data.birth_date.earliest().months_later(ADULT_MONTHS);
    let died_young = person.life_status() == crate::LifeStatus::Deceased
        && person
            .death
            .iter()
            .any(|it| it.date.certainly_before(birthday.into()));
    (birthday <= day && !died_young).then_some(birthday)
}

/// Ends the guardianships whose ward has come of age by `day`, on either side.
pub(crate) fn lapse(
    view: &dyn View,
    record: &mut PersonVersion,
    day: CalendarDate,
) -> Result<(), ViewFault> {
    let (adult, mut former) = (came_of_age(record, day), Vec::new());
    for link in record.links.iter_mut().filter(|it| !it.is_void()) {
        let birthday = match link.tie {
            Guardian => adult,
            Ward => view
                .version(link.person)?
                .and_then(|it| came_of_age(&it, day)),
            _ => None,
        };
        if let Some(birthday) = birthday
            && link.since < birthday
            && link
                .ended
                .iter()
                .all(|it| it.date.certainly_after(birthday))
        {
            former.extend((link.tie == Guardian && link.holds()).then_some(link.person));
            link.ended = Some(LinkEnd {
                how: LinkEnding::Termination,
                date: birthday.into(),
                recorded: link.recorded,
            });
        }
    }
    let (Some(birthday), Some(named)) = (adult, &record.data.legal_representative) else {
        return Ok(());
    };
    let id = holder(view, named)?.map(|it| it.person);
    let guardians = || {
        record
            .links
            .iter()
            .filter(|it| it.tie == Guardian && !it.is_void())
    };
    let of_adult =
        |link: &&Link| link.since >= birthday && (link.holds() || record.death.is_some());
    if guardians().filter(of_adult).any(|it| Some(it.person) == id) {
        return Ok(());
    }
    if id.is_some_and(|id| former.contains(&id)) || was_named_before(view, record, named, birthday)?
    {
        let next = guardians().rfind(|it| it.holds());
        let next = next.map_or(Ok(None), |it| view.version(it.person))?;
        Arc::make_mut(&mut record.data).legal_representative = next.map(|it| RelatedPerson {
            name: it.data.name.clone(),
            pin: it.pin,
            cmnd: None,
            nationality: it.data.nationalities.codes().first().copied(),
        });
    }
    Ok(())
}

/// Whether the paper that introduced a representative is about a time before `day`.
pub(super) fn was_named_before(
    view: &dyn View,
    record: &PersonVersion,
    named: &RelatedPerson,
    day: CalendarDate,
) -> Result<bool, ViewFault> {
    let is_same = |it: &RelatedPerson| match it.pin.zip(named.pin) {
        Some((one, other)) if one == other => true,
        _ => it.name.folded() == named.name.folded(),
    };
    let mut first = None;
    for number in (1..=record.version.get()).rev() {
        let version = view.version_at(record.person, VersionNumber(number))?;
        match version.filter(|it| it.data.legal_representative.iter().any(is_same)) {
            None if first.is_some() => break,
            found => first = found,
        }
    }
    Ok(first.is_some_and(|it| {
        let stated = it.since.or(it.provenance.document.issued);
        it.provenance.command == CommandName::RegisterBirth
            || stated.unwrap_or_else(|| CalendarDate::in_viet_nam(it.received())) < day
    }))
}

/// The correction with the stored representative, if it only repeats what a reader is shown.
pub(crate) fn as_stored(
    view: &dyn View,
    stored: &PersonVersion,
    command: &CorrectPerson,
    day: CalendarDate,
) -> Result<Option<CorrectPerson>, ViewFault> {
    let sent = &command.data.legal_representative;
    if *sent == stored.data.legal_representative {
        return Ok(None);
    }
    let mut shown = stored.clone();
    lapse(view, &mut shown, day)?;
    if *sent != shown.data.legal_representative && Feature::EndedAuthority.is_on(view.features()?) {
        authority::end(view, &mut shown, day)?;
    }
    Ok((*sent == shown.data.legal_representative).then(|| {
        let mut command = command.clone();
        let data = Arc::make_mut(&mut command.data);
        data.legal_representative
            .clone_from(&stored.data.legal_representative);
        command
    }))
}
