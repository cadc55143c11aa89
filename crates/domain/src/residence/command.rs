//! Commands about where somebody lives (Law 68/2020/QH14).

use crate::engine::command::provenance::Reason;
use crate::person::pin::Pin;
use crate::person::record::Host;
use crate::residence::guest::StayGuest;
use crate::residence::household::{AbsenceCase, RelationToHead, ResidenceEnding};
use crate::residence::number::HouseholdNumber;
use crate::values::date::CalendarDate;
use crate::values::ids::{StayId, Timestamp};
use crate::values::places::Place;

/// Somebody who is registered in a household beside its head.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewMember {
    /// Who.
    pub pin: Pin,
    /// What the person is to the head.
    pub to_head: RelationToHead,
}

/// Registers persons as a household of their own, at their permanent residence: a new one, a family that moves, or a part of a household that goes its own way.
/// Without a place it names another head, and what everybody is to that one (Law 68/2020/QH14 Art. 10, 20, 25 and 26).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RegisterHousehold {
    /// The head.
    pub pin: Pin,
    /// Where they live from now on. None: where the head is registered already, in the same household.
    pub place: Option<Place>,
    /// The others; at most [`HOUSEHOLD_MEMBERS_MAX`](crate::values::limits::HOUSEHOLD_MEMBERS_MAX) with the head.
    pub members: Vec<NewMember>,
    /// Since when.
    pub date: CalendarDate,
    /// Whoever the law asks has consented: the owner of the dwelling, the head of a household that somebody leaves, the parents of a child without them.
    pub consented: bool,
    /// The number that the office gives the household (feature level 5).
    pub number: Option<HouseholdNumber>,
}

/// Registers somebody in a household that there is, at its place.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JoinHousehold {
    /// Who.
    pub pin: Pin,
    /// Any member of the household.
    pub with: Pin,
    /// What the person is to the head.
    pub to_head: RelationToHead,
    /// Since when.
    pub date: CalendarDate,
    /// As for [`RegisterHousehold::consented`].
    pub consented: bool,
}

/// Takes a permanent residence off the record, without another one in its place (Law 68/2020/QH14 Art. 24).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndResidence {
    /// Whose.
    pub pin: Pin,
    /// Why.
    pub how: ResidenceEnding,
    /// Since when.
    pub date: CalendarDate,
}

/// Registers or renews a temporary residence, or a declared absence (Law 68/2020/QH14 Art. 27, 28 and 31).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RegisterStay {
    /// Whose.
    pub pin: Pin,
    /// Why an absence has to be declared; none for a residence.
    pub absence: Option<AbsenceCase>,
    /// Where the person stays; of an absence, as far as known.
    pub place: Place,
    /// First day.
    pub from: CalendarDate,
    /// Last day.
    pub until: CalendarDate,
    /// The host of a residence. A renewal without one keeps it.
    pub host: Option<Host>,
}

/// Takes a temporary residence or a declared absence off the record: it is over (Law 68/2020/QH14 Art. 29).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndStay {
    /// Whose.
    pub pin: Pin,
    /// The absence, and not the residence.
    pub absence: bool,
    /// The persons whose residence at the same address ends too.
    pub others: Vec<Pin>,
    /// The first day of the residence to end. None: the one in force, or else the latest.
    pub from: Option<CalendarDate>,
    /// The day on which they left. None: the residence no longer holds today.
    pub last_day: Option<CalendarDate>,
}

impl EndStay {
    /// Ends one person's stay today.
    #[must_use]
    pub const fn new(pin: Pin, absence: bool) -> Self {
        Self {
            pin,
            absence,
            others: Vec::new(),
            from: None,
            last_day: None,
        }
    }

    /// The first day on which the stay no longer holds.
    pub(crate) fn since(&self, today: CalendarDate) -> CalendarDate {
        self.last_day.map_or(today, CalendarDate::next)
    }
}

/// Enters that an office was told of a stay of fewer than 30 days (Law 68/2020/QH14 Art. 30).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NotifyStay {
    /// Who stays there: at least one guest, and none twice.
    pub guests: Vec<StayGuest>,
    /// Who lodges them, if stated.
    pub host: Option<Host>,
    /// Where.
    pub place: Place,
    /// When the person came; its day in Viet Nam is the first one.
    pub arrived: Timestamp,
    /// Last day.
    pub until: CalendarDate,
    /// When the office was told. None: now.
    pub told: Option<Timestamp>,
    /// Why the person stays there.
    pub reason: Reason,
}

impl NotifyStay {
    /// The PIN of the only guest, if that guest has a record.
    #[must_use]
    pub fn sole_pin(&self) -> Option<&Pin> {
        match self.guests.as_slice() {
            [only] => only.pin(),
            _ => None,
        }
    }

    /// The PINs of the guests who have a record, each with its row.
    pub fn pins(&self) -> impl Iterator<Item = (usize, &Pin)> {
        let rows = self.guests.iter().enumerate();
        rows.filter_map(|(row, guest)| Some((row, guest.pin()?)))
    }
}

/// Says that a short stay on record is longer or shorter than the office was told, or that there was none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AmendStay {
    /// Whose. `None` for a guest who has no record.
    pub pin: Option<Pin>,
    /// Which, as the answer to [`NotifyStay`] has named it.
    pub stay: StayId,
    /// Last day. None: there was none, or it was somebody else's.
    pub until: Option<CalendarDate>,
    /// Why.
    pub reason: Reason,
}
