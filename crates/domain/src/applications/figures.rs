//! The monthly figures of one procedure in one locality.

use std::ops::AddAssign;

use crate::CalendarDate;

/// A month of the calendar.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Month {
    /// The year.
    pub year: u16,
    /// From 1.
    pub month: u8,
}

impl Month {
    /// The month of a day.
    #[must_use]
    pub const fn of(day: CalendarDate) -> Self {
        Self {
            year: day.year(),
            month: day.month(),
        }
    }
}

/// What happened in a month.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Figures {
    /// Applications that were filed.
    pub filed: u64,
    /// Those that were approved, refused or answered with an invitation.
    pub decided: u64,
    /// Those that were refused.
    pub refused: u64,
    /// Those that were decided after their deadline.
    pub late: u64,
    /// The working days that all decisions took together.
    pub working_days: u64,
    /// Registrations through every channel.
    pub registered: u64,
    /// Registrations that began as an application.
    pub registered_online: u64,
}

impl AddAssign for Figures {
    fn add_assign(&mut self, other: Self) {
        self.filed += other.filed;
        self.decided += other.decided;
        self.refused += other.refused;
        self.late += other.late;
        self.working_days += other.working_days;
        self.registered += other.registered;
        self.registered_online += other.registered_online;
    }
}
