//! The one resolver that names a place, for every page, document, card and export.

use std::borrow::Cow;

use super::UnitsOn;
use crate::{AreaCode, CalendarDate, Place};

/// A unit and its name.
type Named<'a> = (AreaCode, &'a str);

/// The units of a place when it was recorded, and after the reforms since.
#[derive(Default, PartialEq, Eq)]
pub struct NamedPlace<'a> {
    /// The units under their names at the time, smallest first.
    pub recorded: Vec<Named<'a>>,
    /// The units that certainly contain the place now, smallest first.
    pub certain: Vec<Named<'a>>,
    /// If its unit was split, those that may contain it. The first has most of the old area, and
    /// counts its residents until an office settles the address.
    pub successors: Vec<Named<'a>>,
}

impl UnitsOn<'_> {
    /// A place with the parent that it needs to keep its meaning, and the list it was written by.
    pub(super) fn as_written(
        self,
        place: &Place,
        day: Option<CalendarDate>,
    ) -> (Cow<'_, Place>, Self) {
        let dated = day.and_then(|day| self.disambiguated(place, day));
        let place = dated.map_or(Cow::Borrowed(place), Cow::Owned);
        // Codes that were not valid together on that day come from another list.
        let then = day.map(|day| self.of_day(day)).filter(|then| {
            let mut findings = Vec::new();
            then.findings(&place, "", &mut findings);
            findings.is_empty()
        });
        (place, then.unwrap_or(self))
    }
}

impl<'a> NamedPlace<'a> {
    /// Resolves a place that was recorded on `day`. Without a day, its codes have their newest
    /// meaning.
    #[must_use]
    pub fn of(list: UnitsOn<'a>, place: &Place, day: Option<CalendarDate>) -> Self {
        let (dated, then) = list.as_written(place, day);
        let place = &*dated;
        let mut recorded = then.written(place);
        recorded.reverse();
        let others = list.parts_since(place, then.now);
        let named = |unit| Some((unit, list.name(unit)?));
        let holds_all = |unit: &AreaCode| others.iter().all(|it| list.is_within(*it, *unit));
        let main = list.of(place).next().filter(|it| !holds_all(it));
        let successors = main.iter().flat_map(|it| [it].into_iter().chain(&others));
        Self {
            recorded,
            certain: list.of(place).filter(holds_all).filter_map(named).collect(),
            successors: successors.copied().filter_map(named).collect(),
        }
    }

    /// The units of a postal address: the current ones, or the recorded ones after a split.
    #[must_use]
    pub fn address(&self) -> &[Named<'a>] {
        if self.successors.is_empty() {
            &self.certain
        } else {
            &self.recorded
        }
    }

    /// The current units in words, with `or` between the successors of a split unit.
    #[must_use]
    pub fn now(&self, or: &str) -> String {
        let either = Vec::from_iter(self.successors.iter().map(|it| it.1)).join(&format!(" {or} "));
        let either = Some(either.as_str()).filter(|it| !it.is_empty());
        Vec::from_iter(either.into_iter().chain(self.certain.iter().map(|it| it.1))).join(", ")
    }

    /// Whether the place's unit was split, and one of the successors is in `area`.
    #[must_use]
    pub fn is_unsettled_in(&self, list: UnitsOn<'_>, area: AreaCode) -> bool {
        self.successors.iter().any(|it| list.is_within(it.0, area))
    }
}

/// Whether a place with these codes is [unsettled](NamedPlace::is_unsettled_in) in `area` if it
/// was recorded early enough. Narrows a search before any record is read.
#[must_use]
pub fn may_be_unsettled_in(list: UnitsOn<'_>, place: &Place, area: AreaCode) -> bool {
    let others = list.parts_ever(place);
    !others.is_empty()
        && (others.iter().any(|it| list.is_within(*it, area)) || list.lies_in(place, area))
}
