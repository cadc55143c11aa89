//! Records as offices and citizens are shown them. Histories show what is stored instead.

use banyan_domain::law::policy::Fields;
use banyan_domain::person::{current_address, inferred, read, read_for_office};
use banyan_domain::{CalendarDate, LinkEnd, PersonVersion, Timestamp, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::person::{place_to_wire, with_fields};
use banyan_wire::v1;

use crate::Service;
use crate::pipeline::consistency::ReadSnapshot;

impl Service {
    /// The day on which records are read. It advances even if nothing is committed.
    pub(crate) fn reading_day(&self, snapshot: &ReadSnapshot) -> CalendarDate {
        CalendarDate::in_viet_nam(Timestamp(self.clock.now_ms())).max(snapshot.day())
    }
}

pub(crate) fn for_office(
    view: &ReadView,
    stored: &PersonVersion,
    fields: Fields,
    day: CalendarDate,
) -> Result<v1::PersonVersion, ViewFault> {
    if fields != Fields::All {
        return Ok(with_fields(stored, fields));
    }
    let mut record = stored.clone();
    let end = read_for_office(view, &mut record, day)?;
    Ok(to_wire(&record, end))
}

/// A citizen's own record.
pub(crate) fn for_citizen(
    view: &ReadView,
    stored: &PersonVersion,
    day: CalendarDate,
) -> Result<v1::PersonVersion, ViewFault> {
    let facts = read(view, stored, day)?.with_later_stay();
    Ok(to_wire(&facts.record, facts.marriage_end))
}

/// The names of the fields whose values no source has stated.
pub(super) fn inferred_fields(
    view: &ReadView,
    stored: &PersonVersion,
) -> Result<Vec<String>, ViewFault> {
    let fields = inferred(view, stored)?.into_iter();
    Ok(fields.map(|(field, _)| field.info().name.into()).collect())
}

/// The derived current address, which is empty if it is unknown. An office gets it beside the
/// stored data, which it may send back in a correction.
pub(crate) fn current_to_wire(
    view: &ReadView,
    stored: &PersonVersion,
    day: CalendarDate,
) -> Result<Box<v1::Place>, ViewFault> {
    let (place, _) = current_address(view, stored, day)?;
    Ok(Box::new(place_to_wire(&place).unwrap_or_default()))
}

/// Adds what a request's `inferred` asks for, to a record of which nothing is withheld.
pub(super) fn add_inferred(
    view: &ReadView,
    stored: &PersonVersion,
    day: CalendarDate,
    shown: &mut v1::PersonVersion,
) -> Result<(), ViewFault> {
    shown.inferred = inferred_fields(view, stored)?;
    shown.current_address = Some(current_to_wire(view, stored, day)?);
    Ok(())
}

fn to_wire(record: &PersonVersion, marriage_end: Option<LinkEnd>) -> v1::PersonVersion {
    v1::PersonVersion {
        marriage_ended: marriage_end.map_or(0, |it| it.how.code()),
        ..with_fields(record, Fields::All)
    }
}
