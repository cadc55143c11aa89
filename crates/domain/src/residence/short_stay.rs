//! Notified stays of fewer than 30 days (Law 68/2020/QH14 Art. 30).
//!
//! They have records of their own: a night in an hotel makes no version of the guest's record, so
//! that nobody who may see that one has a newer version learns of it
//! (`docs/guides/registry.md#short-stays`).

use std::fmt;

use crate::engine::command::provenance::Provenance;
use crate::person::record::Host;
use crate::residence::guest::Passport;
use crate::values::date::CalendarDate;
use crate::values::ids::{PersonId, StayId, Timestamp, VersionNumber};
use crate::values::places::Place;

/// One version of a short stay. Versions are added and never changed.
#[derive(Clone, PartialEq, Eq)]
pub struct ShortStay {
    /// Whose, or [`Self::NO_RECORD`].
    pub person: PersonId,
    /// The passport of a guest who has no record.
    pub passport: Option<Passport>,
    /// Who lodges the guest, if stated.
    pub host: Option<Host>,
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
    /// The key under which the stays of all guests without a record are kept. No person has it.
    pub const NO_RECORD: PersonId = PersonId(0);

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
            others: 0,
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
    /// Whose, or [`ShortStay::NO_RECORD`].
    pub person: PersonId,
    /// Which.
    pub stay: StayId,
    /// The version.
    pub version: VersionNumber,
    /// The office was told late.
    pub late: bool,
    /// The count of further guests in the notice. Their stays have the following numbers.
    pub others: u32,
}

impl MadeStay {
    /// The stays that a notice made, in the order of its guests. An amendment makes none.
    pub fn stays(self) -> impl Iterator<Item = StayId> {
        let count = match self.version.get() {
            1 => u64::from(self.others) + 1,
            _ => 0,
        };
        (0..count).map(move |row| StayId(self.stay.get().saturating_add(row)))
    }
}
