//! A person's path through the localities from birth to death, read from the address timeline.
//!
//! The path ends where the person is counted today, and its dates never decrease. The population
//! at the end of a month is therefore today's, less all later movements, and is never negative.

use crate::engine::gates::Feature;
use crate::person::state::merges;
use crate::person::timeline::merged::Life;
use crate::statistics::{Cell, Census, Fact, Movement};
use crate::units::may_be_unsettled_in;
use crate::{
    AreaCode, CalendarDate, LifeStatus, Locality, PersonVersion, Place, ReformNumber, Timestamp,
    UnitsOn, View, ViewFault,
};

/// A version's permanent residence, or the reason why it has none.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Address<'a> {
    place: &'a Place,
    is_ended: bool,
    is_abroad: bool,
}

impl<'a> Address<'a> {
    pub(crate) fn of(version: &'a PersonVersion) -> Self {
        Self {
            place: &version.data.permanent_residence,
            is_ended: version.is_deregistered(),
            is_abroad: version.is_emigrant(),
        }
    }

    fn names_unit(self) -> bool {
        Locality::of(self.place, self.place) != Locality::default()
    }

    /// Whether the place of birth registration stands in for it.
    fn is_unknown(self) -> bool {
        !self.is_ended && !self.is_abroad && !self.names_unit()
    }
}

/// The monthly movements, and the yearly deaths and flows. `versions` is oldest first.
pub(crate) fn facts(
    census: Census,
    view: &dyn View,
    versions: &[&PersonVersion],
) -> Result<Vec<Fact>, ViewFault> {
    let Some(newest) = versions
        .last()
        .filter(|it| !it.is_test() && !it.is_closed())
    else {
        return Ok(Vec::new());
    };
    let born = newest.data.birth_date.earliest();
    let died = newest.day_of_death(versions).map(|day| day.max(born));
    let died = died.filter(|_| newest.life_status() == LifeStatus::Deceased);

    // Each day on which the person came to a locality; `None` is abroad.
    let mut path: Vec<(CalendarDate, Option<Locality>)> = Vec::new();
    let kept = census.has(Feature::MergeKeepsDates).then_some(*newest);
    let merges = merges(view, kept, Timestamp(i64::MAX))?;
    let timeline = Life::new(versions, &merges).of_home(Address::of);
    let spans = timeline.since(born);
    for (at, span) in spans.iter().enumerate() {
        let (day, address) = (span.from.unwrap_or(born).max(born), span.value);
        if died.is_some_and(|died| died < day) {
            break;
        }
        let locality = (!address.is_abroad).then(|| {
            if address.is_unknown() {
                Locality::of(address.place, &newest.data.birth_registration_place)
            } else {
                census.locality(span.source)
            }
        });
        // A first address, or another one in the same commune, is no move.
        if let Some(((_, here), before)) = path.last_mut().zip(spans[..at].last())
            && (*here == locality
                || before.value.is_unknown() && address.names_unit()
                || stays(
                    units_known_to(view, span.source)?,
                    before.value.place,
                    address.place,
                ))
        {
            *here = locality;
        } else {
            path.push((day, locality));
        }
    }

    let monthly = |locality: Option<Locality>, day: CalendarDate, movement| {
        Fact::event(locality?, day.year(), Cell::Monthly(day.month(), movement))
    };
    let mut facts = Vec::from_iter(
        path.first()
            .and_then(|it| monthly(it.1, born, Movement::Birth)),
    );
    for pair in path.windows(2) {
        let ((_, from), (day, to)) = (pair[0], pair[1]);
        facts.extend(monthly(from, day, Movement::Departure));
        facts.extend(monthly(to, day, Movement::Arrival));
        let flow = from
            .zip(to)
            .and_then(|(from, to)| Fact::flow(from, to, day.year()));
        facts.extend(flow.into_iter().flatten());
    }
    if let (Some(day), Some(&(_, Some(last)))) = (died, path.last()) {
        facts.extend(monthly(Some(last), day, Movement::Death));
        facts.extend(Fact::event(last, day.year(), Cell::Deaths));
    }
    Ok(facts)
}

/// Whether a new address is in the same commune, or is the same house in a successor of a split one.
fn stays(units: UnitsOn<'_>, old: &Place, new: &Place) -> bool {
    let is_successor = |ward| may_be_unsettled_in(units, old, AreaCode::Ward(ward));
    units.is_same_commune(old, new)
        || old.detail.is_some() && old.detail == new.detail && new.ward.is_some_and(is_successor)
}

/// The units in force when a version was written. A reform that was entered later is left out,
/// even if it is backdated, because a reform rewrites no counts.
fn units_known_to<'a>(
    view: &'a dyn View,
    version: &PersonVersion,
) -> Result<UnitsOn<'a>, ViewFault> {
    let written = &version.provenance;
    let is_later = |reform: ReformNumber| {
        let entered = view.reform_index(reform)?;
        Ok::<_, ViewFault>(entered.is_none_or(|index| index >= written.position.index))
    };
    let mut units = view.units()?.on(CalendarDate::in_viet_nam(written.time));
    while let Some((reform, before)) = units.last_reform()
        && is_later(reform)?
    {
        units = before;
    }
    Ok(units)
}
