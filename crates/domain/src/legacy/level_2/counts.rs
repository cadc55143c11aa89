//! The counts of feature levels 2 and 3, which take versions in their order of entry.

use crate::engine::gates::Feature;
use crate::statistics::counts::locality;
use crate::statistics::{Cell, Census, Fact, Movement};
use crate::{BirthDate, CalendarDate, LifeStatus, Locality, PersonVersion};

/// The death, flows and monthly movements of a record. `versions` is oldest first.
pub(crate) fn facts(census: Census, versions: &[&PersonVersion]) -> Vec<Fact> {
    let Some(newest) = versions.last() else {
        return Vec::new();
    };
    let moves = versions
        .windows(2)
        .filter_map(|pair| Fact::of_move(pair[0], pair[1]));
    let mut facts = Vec::from_iter(moves.flatten().chain(death(newest)));
    if census.has(Feature::MonthlyCounts) {
        let homes = Vec::from_iter(versions.iter().rev().copied().map(Home::of));
        facts.extend(Fact::of_months(newest, &homes));
    }
    facts
}

fn death(version: &PersonVersion) -> Option<Fact> {
    let counts =
        version.life_status() == LifeStatus::Deceased && !version.is_test() && !version.is_closed();
    let death = version.death.as_ref().filter(|_| counts)?;
    Fact::event(Home::of(version).locality?, death.date.year(), Cell::Deaths)
}

/// Where one version of a record counts the person, and since when.
#[derive(Debug, Clone, Copy)]
struct Home {
    /// `None` for an emigrant.
    locality: Option<Locality>,
    since: Option<CalendarDate>,
    /// The person has never had an address, and is counted where the birth was registered.
    is_assumed: bool,
}

impl Home {
    /// That of a version.
    fn of(version: &PersonVersion) -> Self {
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
    /// The departure and the arrival below feature level 4, if `after` moves the permanent
    /// residence to another province. A correction has no effective date and is not a move.
    fn of_move(before: &PersonVersion, after: &PersonVersion) -> Option<[Self; 2]> {
        let [from, to] = [before, after].map(|it| locality(&it.data.permanent_residence));
        Self::flow(from, to, after.since?.year()).filter(|_| !after.is_test())
    }

    /// A record's movements at feature level 3. `homes` are those of its versions, newest first.
    fn of_months(newest: &PersonVersion, homes: &[Home]) -> Vec<Self> {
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
}
