//! The register of an area's temporary residents on one day.

use banyan_domain::law::policy::Fields;
use banyan_domain::person::{HeldStay, StayFilter, Stays};
use banyan_domain::values::Fault;
use banyan_domain::{
    AreaCode, CalendarDate, CommandName, Locality, PersonVersion, Place, UnitsOn, ViewFault,
};
use banyan_storage::{Guest, ReadView};
use banyan_wire::person::{
    date_from_wire, date_to_wire, host_to_wire, place_to_wire, provenance_to_wire,
};
use banyan_wire::v1::{self, ScanPersonsRequest};

use crate::pipeline::validation::Faults;

pub(crate) struct Register {
    area: AreaCode,
    /// `None` is today.
    day: Option<CalendarDate>,
    filter: StayFilter,
}

impl Register {
    /// The stays in an area that have lapsed by today.
    pub(super) const fn lapsed(area: AreaCode) -> Self {
        Self {
            area,
            day: None,
            filter: StayFilter::Lapsed,
        }
    }

    /// Returns `None` for other scans. The scope reports a wrong unit.
    pub(crate) fn parse(request: &ScanPersonsRequest, faults: &mut Faults) -> Option<Self> {
        if request.only != "temporary" {
            for (field, is_given) in [
                ("stays_on", request.stays_on.is_some()),
                ("stays", request.stays != 0),
            ] {
                let rule = "requires `only` to be `temporary`";
                faults.0.extend(is_given.then(|| Fault::new(field, rule)));
            }
            return None;
        }
        let day = request.stays_on.as_ref();
        let day = day.and_then(|it| faults.take_all(date_from_wire(it, "stays_on")));
        let filter = match v1::StayFilter::try_from(request.stays) {
            Ok(v1::StayFilter::Unspecified) => StayFilter::InForce,
            Ok(v1::StayFilter::Ending) => StayFilter::Ending,
            Ok(v1::StayFilter::Lapsed) => StayFilter::Lapsed,
            Ok(v1::StayFilter::Coming) => StayFilter::Coming,
            Err(_) => {
                faults.0.push(Fault::new("stays", "must be a known filter"));
                return None;
            }
        };
        let area = AreaCode::parse(&request.unit).ok()?;
        Some(Self { area, day, filter })
    }

    /// The stay under which the register lists a person, if it belongs to this entry of the index.
    /// A person can have several entries, but the stay has only one.
    pub(crate) fn stay(
        &self,
        view: &ReadView,
        units: UnitsOn<'_>,
        today: CalendarDate,
        entry: Guest,
        person: &PersonVersion,
    ) -> Result<Option<HeldStay>, ViewFault> {
        let stay = self.listed(view, units, today, person)?;
        Ok(stay.filter(|it| Guest::of_residence(&it.place, it.record) == entry))
    }

    /// The stay under which the register lists a person.
    pub(super) fn listed(
        &self,
        view: &ReadView,
        units: UnitsOn<'_>,
        today: CalendarDate,
        person: &PersonVersion,
    ) -> Result<Option<HeldStay>, ViewFault> {
        let is_here =
            |place: &Place| Locality::of(place, &Place::default()).lies_in(units, self.area);
        let stays = Stays::of(view, person)?;
        Ok(stays
            .listed(self.day.unwrap_or(today), self.filter, is_here)
            .cloned())
    }
}

/// An office keeps its register's row after the record has closed to it. It then sees the source
/// only of a registration, because a form or a correction concerns the rest of the record too.
pub(crate) fn row(stay: &HeldStay, fields: Fields) -> v1::Stay {
    use CommandName::{ConfirmMove, RegisterStay, RequestMove};
    let is_shown = fields == Fields::All
        || [RegisterStay, RequestMove, ConfirmMove].contains(&stay.provenance.command);
    v1::Stay {
        place: place_to_wire(&stay.place),
        since: stay.from.map(date_to_wire),
        until: stay.until.map(date_to_wire),
        provenance: is_shown.then(|| provenance_to_wire(&stay.provenance)),
        host: stay.host.as_ref().map(host_to_wire),
        ..v1::Stay::default()
    }
}
