//! The working days that deadlines count.

use std::collections::BTreeSet;

use crate::CalendarDate;

/// The exceptions to a working week of Monday to Friday.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Calendar {
    /// Days off.
    pub holidays: BTreeSet<CalendarDate>,
    /// Weekend days that are worked in exchange for a day off.
    pub working_days: BTreeSet<CalendarDate>,
}

impl Calendar {
    pub(crate) fn is_working_day(&self, day: CalendarDate) -> bool {
        self.working_days.contains(&day) || !day.is_weekend() && !self.holidays.contains(&day)
    }

    /// The day on which a number of working days after `day` end.
    #[must_use]
    pub fn after(&self, mut day: CalendarDate, mut left: u8) -> CalendarDate {
        while left > 0 && day < CalendarDate::MAX {
            day = day.next();
            left -= u8::from(self.is_working_day(day));
        }
        day
    }

    /// The working days after `day`, through `last`.
    pub(crate) fn between(&self, mut day: CalendarDate, last: CalendarDate) -> u64 {
        let mut days = 0;
        while day < last {
            day = day.next();
            days += u64::from(self.is_working_day(day));
        }
        days
    }
}
