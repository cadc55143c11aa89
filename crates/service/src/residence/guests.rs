//! The scope of those who stay in an area: temporary residents, or guests on short stays.

mod visitors;

use std::ops::RangeInclusive;
use std::sync::OnceLock;

use banyan_domain::units::Area;
use banyan_domain::values::{Fault, reasons};
use banyan_domain::{
    AreaCode, CalendarDate, Locality, PersonVersion, UnitsOn, View as _, ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::person::date_from_wire;
use banyan_wire::v1::ScanPersonsRequest;

use crate::person::scope::{Stand, found};
use crate::pipeline::validation::Faults;

pub(crate) struct Guests {
    pub(crate) area: AreaCode,
    /// The days that a short stay must overlap. `None` lists temporary residents.
    days: Option<RangeInclusive<CalendarDate>>,
    places: OnceLock<Vec<Locality>>,
}

impl Guests {
    pub(crate) fn parse(request: &ScanPersonsRequest, faults: &mut Faults) -> Option<Self> {
        let others = [&request.province, &request.household, &request.import_id];
        if request.due || others.iter().any(|it| !it.is_empty()) {
            faults
                .0
                .push(Fault::new("only", "cannot be combined with another scope"));
        }
        let area = faults.take("unit", AreaCode::parse(&request.unit))?;
        let mut days = None;
        if request.only == "short_stays" {
            let [from, until] = [
                (request.stays_from, "stays_from"),
                (request.stays_until, "stays_until"),
            ]
            .map(|(day, field)| {
                let day = faults.take(field, day.ok_or(reasons::REQUIRED))?;
                faults.take_all(date_from_wire(&day, field))
            });
            if from? > until? {
                faults.0.push(Fault::new(
                    "stays_until",
                    "must not be before the first day",
                ));
            }
            days = Some(from?..=until?);
        }
        Some(Self {
            area,
            days,
            places: OnceLock::new(),
        })
    }

    pub(crate) fn visit(
        &self,
        view: &ReadView,
        units: UnitsOn<'_>,
        after: Option<Stand>,
        mut visit: impl FnMut(Stand, PersonVersion, bool) -> bool,
    ) -> Result<(), ViewFault> {
        let after = match after {
            Some(Stand::Guest(guest)) => Some(guest),
            _ => None,
        };
        // Guests without a record follow all the others.
        if after.is_some_and(|guest| guest.is_visitor()) {
            return Ok(());
        }
        let places = found(&self.places, || {
            view.guest_localities(&Area::new(units, Some(self.area)))
        })?;
        let began = self.days.as_ref().map(visitors::first_days);
        view.visit_guests(places, began.as_ref(), after, |guest| {
            let Some(mut person) = view.version(guest.person())? else {
                return Ok(true);
            };
            let stays = match guest.stay().zip(self.days.as_ref()) {
                Some((stay, days)) => {
                    if let Some(kept) = person.merged_into() {
                        person = view.version(kept)?.unwrap_or(person);
                    }
                    view.short_stay(guest.person(), stay)?
                        .is_some_and(|it| !it.withdrawn && it.until >= *days.start())
                }
                // The register decides whom it lists on its day.
                None => {
                    if let Some(kept) = person.merged_into() {
                        person = view.version(kept)?.unwrap_or(person);
                    }
                    !person.is_closed()
                }
            };
            let belongs = stays && !person.is_voided() && !person.is_test();
            Ok(visit(Stand::Guest(guest), person, belongs))
        })
    }
}
