//! Notified stays of fewer than 30 days (Law 68/2020/QH14 Art. 30).
//!
//! They have records of their own: a night in an hotel makes no version of the guest's record, so
//! that nobody who may see that one has a newer version learns of it
//! (`docs/guides/registry.md#short-stays`).

use std::fmt;

use crate::engine::command::provenance::Provenance;
use crate::values::date::CalendarDate;
use crate::values::ids::{PersonId, StayId, Timestamp, VersionNumber};
use crate::values::places::Place;

/// One version of a short stay. Versions are added and never changed.
#[derive(Clone, PartialEq, Eq)]
pub struct ShortStay {
    /// Whose.
    pub person: PersonId,
    /// Which.
    pub stay: StayId,
    /// From 1.
    pub version: VersionNumber,
    /// Where; the same in all versions.
    pub place: Place,
    /// First day; the same in all versions.
    pub from: CalendarDate,
    /// Last day.
    pub until: CalendarDate,
    /// The office was told after the hour by which the law wants that.
    pub late: bool,
    /// There was none, or it was somebody else's.
    pub withdrawn: bool,
    /// Who entered that, when, and why the person stays there, or why it is otherwise than was said.
    pub provenance: Provenance,
    /// When a cut-off node took the command in, as that node claims. `None` unless it was queued.
    pub intake: Option<Timestamp>,
}

impl ShortStay {
    /// Whether the person stayed there on a day.
    #[must_use]
    pub fn was_on(&self, day: CalendarDate) -> bool {
        !self.withdrawn && self.from <= day && day <= self.until
    }

    /// What whoever has entered it is told.
    #[must_use]
    pub const fn made(&self) -> MadeStay {
        MadeStay {
            person: self.person,
            stay: self.stay,
            version: self.version,
            late: self.late,
        }
    }
}

impl fmt::Debug for ShortStay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<short stay {}>", self.stay)
    }
}

/// The version of a short stay that a command made.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MadeStay {
    /// Whose.
    pub person: PersonId,
    /// Which.
    pub stay: StayId,
    /// The version.
    pub version: VersionNumber,
    /// The office was told late.
    pub late: bool,
}
