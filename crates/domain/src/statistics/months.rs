//! The changes to each locality's population by month (feature level 3).
//!
//! Every change to where a person is counted is either one of these movements or retroactive. The
//! population at the end of a month is therefore today's, less all later movements.

use super::{Cell, Fact};
use crate::values::codes::coded;
use crate::{BirthDate, CalendarDate, LifeStatus, Locality, PersonVersion};

coded! {
    /// How a person enters or leaves the population of a locality.
    Movement {
        /// Born to its population.
        Birth = 1 "BIRTH",
        /// Died as a resident.
        Death = 2 "DEATH",
        /// Moved in from another commune or from abroad.
        Arrival = 3 "ARRIVAL",
        /// Moved to another commune or abroad.
        Departure = 4 "DEPARTURE",
    }
}

/// Where one version of a record counts the person, and since when.
#[derive(Debug, Clone, Copy)]
pub struct Home {
    /// `None` for an emigrant.
    locality: Option<Locality>,
    since: Option<CalendarDate>,
    /// The person has never had an address, and is counted where the birth was registered.
    is_assumed: bool,
}

impl Home {
    /// That of a version.
    #[must_use]
    pub fn of(version: &PersonVersion) -> Self {
        let data = &version.data;
        let locality = Locality::of(&data.permanent_residence, &data.birth_registration_place);
        Self {
            locality: (!version.is_emigrant()).then_some(locality),
            since: version.since,
            is_assumed: data.permanent_residence.is_empty() && version.residence.is_none(),
        }
    }

    /// The day of the move from `before`, unless this only corrects or completes that address.
    fn moved_from(self, before: Self) -> Option<CalendarDate> {
        let ward = |home: Self| home.locality?.ward;
        let stays = ward(self).is_some() && ward(self) == ward(before);
        self.since.filter(|_| !stays && !before.is_assumed)
    }
}

impl Fact {
    /// The movements of a record. `homes` are those of all its versions, newest first.
    #[must_use]
    pub fn of_months(newest: &PersonVersion, homes: &[Home]) -> Vec<Self> {
        let Some(first) = homes
            .last()
            .filter(|_| !newest.is_test() && !newest.is_closed())
        else {
            return Vec::new();
        };
        let mut periods = vec![(None, first.locality)];
        for pair in homes.windows(2).rev() {
            let (after, before) = (pair[0], pair[1]);
            if after.locality != before.locality {
                match (after.moved_from(before), periods.last_mut()) {
                    (None, Some((_, locality))) => *locality = after.locality,
                    (day, _) => periods.push((day, after.locality)),
                }
            }
        }
        let mut facts = Vec::new();
        let mut add = |locality: Option<Locality>, date: BirthDate, movement| {
            // A year alone counts in January.
            let cell = Cell::Monthly(date.day().map_or(1, CalendarDate::month), movement);
            facts.extend(locality.and_then(|it| Self::event(it, date.year(), cell)));
        };
        add(periods[0].1, newest.data.birth_date, Movement::Birth);
        for pair in periods.windows(2) {
            if let [(_, from), (Some(day), to)] = *pair {
                add(from, day.into(), Movement::Departure);
                add(to, day.into(), Movement::Arrival);
            }
        }
        if let Some(death) = &newest.death
            && newest.life_status() == LifeStatus::Deceased
        {
            add(Home::of(newest).locality, death.date, Movement::Death);
        }
        facts
    }

    /// Whether the step from one version to the next can change [`Self::of_months`].
    pub(crate) fn changes_months(before: &PersonVersion, after: &PersonVersion) -> bool {
        Home::of(before).locality != Home::of(after).locality
            || before.data.birth_date != after.data.birth_date
            || before.death != after.death
            || before.is_closed() != after.is_closed()
    }
}
