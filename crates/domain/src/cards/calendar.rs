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
    pub(super) fn is_working_day(&self, day: CalendarDate) -> bool {
        self.working_days.contains(&day) || !day.is_weekend() && !self.holidays.contains(&day)
    }
}
