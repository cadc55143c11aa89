//! The centre's calendar of a year, or else the shipped one.

use crate::cards::{Calendar, CardKey, CardValue};
use crate::engine::gates::Feature;
use crate::{CalendarDate, View, ViewFault};

/// Part of feature level 3. Further years need a new level.
const SHIPPED: &str = include_str!("../../../data/holidays.csv");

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
}
