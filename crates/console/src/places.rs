//! Names places on a page, each by the date on which it was recorded.

use banyan_domain::units::{NamedPlace, PlaceOf};
use banyan_domain::{AreaCode, CalendarDate, PersonField};
use banyan_wire::person::{date_from_wire, place_from_wire};
use banyan_wire::v1::{self, ErrorDetail};

use crate::{Page, ui};

/// Which units name a place that a reform has affected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Naming {
    /// Today's, in list rows and reviews.
    Today,
    /// Today's and then the former ones, on a record.
    Both,
    /// The recorded ones and then today's. Documents name a birth, an origin or a death this way.
    Recorded,
}

impl Naming {
    /// Only addresses follow reforms.
    pub(crate) const fn of(self, place: PlaceOf) -> Self {
        use PersonField::{
            CurrentResidence, PermanentResidence, TemporaryAbsence, TemporaryResidence,
        };
        match place {
            PlaceOf::Field(
                PermanentResidence | CurrentResidence | TemporaryResidence | TemporaryAbsence,
            ) => self,
            _ => Self::Recorded,
        }
    }
}

impl Page {
    /// Formats an address that belongs to no record.
    pub(crate) fn place(&self, place: Option<&v1::Place>) -> String {
        self.dated_place(place, None)
    }

    /// Formats an address as the registry will read it: by the units on the date of its document.
    pub(crate) fn dated_place(
        &self,
        place: Option<&v1::Place>,
        issued: Option<v1::Date>,
    ) -> String {
        self.dated_place_as(Naming::Today, place, issued)
    }

    /// [`Self::dated_place`] with a choice of units.
    pub(crate) fn dated_place_as(
        &self,
        naming: Naming,
        place: Option<&v1::Place>,
        issued: Option<v1::Date>,
    ) -> String {
        let day = issued.and_then(|it| date_from_wire(&it, "").ok());
        self.place_on(place, day, naming)
    }

    /// Formats the new address of a move request.
    pub(crate) fn destination(&self, request: &v1::Move) -> String {
        let time = request
            .requested
            .as_ref()
            .map(|it| banyan_domain::Timestamp(it.time_ms));
        self.place_on(
            request.place.as_ref(),
            time.map(CalendarDate::in_viet_nam),
            Naming::Today,
        )
    }

    /// Formats a place of a record.
    pub(crate) fn place_of(
        &self,
        person: &v1::PersonVersion,
        of: PlaceOf,
        place: Option<&v1::Place>,
    ) -> String {
        self.place_of_as(Naming::Today, person, of, place)
    }

    /// [`Self::place_of`] with a choice of units for an address.
    pub(crate) fn place_of_as(
        &self,
        naming: Naming,
        person: &v1::PersonVersion,
        of: PlaceOf,
        place: Option<&v1::Place>,
    ) -> String {
        let parsed = place.and_then(|it| place_from_wire(it, "").ok());
        match parsed.map_or(Ok(None), |it| self.service().place_date(person, of, &it)) {
            Ok(day) => self.place_on(place, day, naming.of(of)),
            Err(detail) => self.error_text(&detail),
        }
    }

    /// Formats a person's permanent residence.
    pub(crate) fn home(&self, person: &v1::PersonVersion) -> String {
        self.place_of(person, PlaceOf::HOME, home(person))
    }

    /// A record's place in the units that certainly contain it today, to fill in a new form.
    pub(crate) fn place_today(
        &self,
        person: &v1::PersonVersion,
        of: PlaceOf,
        place: &v1::Place,
    ) -> Result<v1::Place, ErrorDetail> {
        let units = self.resolve(person, of, place, |named| {
            Vec::from_iter(named.certain.iter().map(|it| it.0))
        })?;
        Ok(v1::Place {
            detail: place.detail.clone(),
            country: place.country.clone(),
            ..in_units(units)
        })
    }

    /// A person's home, if its ward was split and no office has said which successor has it.
    pub(crate) fn unsettled_home<'a>(
        &self,
        person: &'a v1::PersonVersion,
    ) -> Option<&'a v1::Place> {
        home(person).filter(|home| {
            self.resolve(person, PlaceOf::HOME, home, |it| it.successors.is_empty()) == Ok(false)
        })
    }

    fn resolve<T>(
        &self,
        person: &v1::PersonVersion,
        of: PlaceOf,
        place: &v1::Place,
        read: impl FnOnce(NamedPlace<'_>) -> T,
    ) -> Result<T, ErrorDetail> {
        let place = place_from_wire(place, "").unwrap_or_default();
        let day = self.service().place_date(person, of, &place)?;
        Ok(read(NamedPlace::of(
            self.service().units()?.list(),
            &place,
            day,
        )))
    }

    fn place_on(
        &self,
        place: Option<&v1::Place>,
        day: Option<CalendarDate>,
        naming: Naming,
    ) -> String {
        match (place, self.service().units()) {
            (Some(place), Ok(units)) => ui::place(self.language, units.list(), place, day, naming),
            (Some(_), Err(detail)) => self.error_text(&detail),
            (None, _) => String::new(),
        }
    }
}

fn home(person: &v1::PersonVersion) -> Option<&v1::Place> {
    person.data.as_ref()?.permanent_residence.as_ref()
}

/// The place that names these units.
pub(crate) fn in_units(units: impl IntoIterator<Item = AreaCode>) -> v1::Place {
    let mut place = v1::Place::default();
    for unit in units {
        let code = match unit {
            AreaCode::Province(_) => &mut place.province,
            AreaCode::District(_) => &mut place.district,
            AreaCode::Ward(_) => &mut place.ward,
        };
        code.push_str(unit.as_str());
    }
    place
}
