//! The working days that deadlines count: the centre's calendar of a year, or else the shipped one.

use std::collections::BTreeSet;

use super::{CardKey, CardValue};
use crate::engine::gates::Feature;
use crate::{CalendarDate, View, ViewFault};

/// Part of feature level 3. Further years need a new level.
const SHIPPED: &str = include_str!("../../data/holidays.csv");

/// The exceptions to a working week of Monday to Friday.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Calendar {
    /// Days off.
    pub holidays: BTreeSet<CalendarDate>,
    /// Weekend days that are worked in exchange for a day off.
    pub working_days: BTreeSet<CalendarDate>,
}

impl Calendar {
    /// The calendar of a year and the next.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn from_year(view: &dyn View, year: u16) -> Result<Self, ViewFault> {
        let mut calendar = Self::default();
        for year in [year, year + 1] {
            if let Some(CardValue::Days(days)) = view.card_entry(&CardKey::Holidays(year))? {
                calendar.holidays.extend(days);
                if let Some(CardValue::Days(days)) = view.card_entry(&CardKey::WorkingDays(year))? {
                    calendar.working_days.extend(days);
                }
            } else if Feature::ShippedHolidays.is_on(view.features()?) {
                calendar.add_shipped(year);
            }
        }
        Ok(calendar)
    }

    fn add_shipped(&mut self, year: u16) {
        for (day, kind) in SHIPPED
            .lines()
            .skip(1)
            .filter_map(|row| row.split_once(','))
        {
            let day = CalendarDate::parse(day).ok().filter(|it| it.year() == year);
            if kind.starts_with("working") {
                self.working_days.extend(day);
            } else {
                self.holidays.extend(day);
            }
        }
    }

    pub(super) fn is_working_day(&self, day: CalendarDate) -> bool {
        self.working_days.contains(&day) || !day.is_weekend() && !self.holidays.contains(&day)
    }
}
