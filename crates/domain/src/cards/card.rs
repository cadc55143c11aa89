//! A card file, from the application to the end of the card's validity.

use std::fmt;

use super::{Capture, CardGround, CardObjection, Checks, Hash};
use crate::cards::signer::SignerId;
use crate::values::codes::coded;
use crate::values::ids::number;
use crate::{
    AreaCode, CalendarDate, Office, PersonId, Pin, Principal, Provenance, ProvinceCode, Timestamp,
    VersionNumber,
};

number! {
    /// The number of a card file, from 1.
    CardId(u64)
}
number! {
    /// The serial of a physical card: the file number, then two digits that count its prints.
    Serial(u64)
}

impl Serial {
    /// The number of serials that one file can use.
    pub const PRINTS_MAX: u32 = 99;

    /// The file that the serial belongs to.
    #[must_use]
    pub const fn card(self) -> CardId {
        CardId(self.0 / 100)
    }
}

coded! {
    /// The state of a card file. The first seven states are open.
    CardState {
        /// The application is taken; images are needed.
        Received = 1 "RECEIVED",
        /// Images are stored; the file awaits its check.
        Captured = 2 "CAPTURED",
        /// Returned to the office for correction.
        Returned = 3 "RETURNED",
        /// Awaiting the centre's approval.
        Checked = 4 "CHECKED",
        /// Awaiting production.
        Approved = 5 "APPROVED",
        /// Leased by a production worker.
        Printing = 6 "PRINTING",
        /// Awaiting delivery.
        Produced = 7 "PRODUCED",
        /// Delivered, and valid until it expires.
        Active = 8 "ACTIVE",
        /// Temporarily withheld from its holder.
        Held = 9 "HELD",
        /// A newer card was delivered.
        Replaced = 10 "REPLACED",
        /// Reported lost.
        Lost = 11 "LOST",
        /// Revoked by decision or by a change to the holder's record.
        Revoked = 12 "REVOKED",
        /// The centre rejected the application.
        Rejected = 13 "REJECTED",
        /// The applicant withdrew.
        Withdrawn = 14 "WITHDRAWN",
        /// The applicant is no longer eligible, or the import was removed.
        Cancelled = 15 "CANCELLED",
    }
}

impl CardState {
    /// Whether the application is still being processed.
    #[must_use]
    pub fn is_open(self) -> bool {
        self <= Self::Produced
    }

    /// Whether this is the holder's current card, expired or not.
    #[must_use]
    pub fn is_current(self) -> bool {
        matches!(self, Self::Active | Self::Held)
    }

    /// Whether the card was ever delivered.
    #[must_use]
    pub fn was_delivered(self) -> bool {
        (Self::Active..=Self::Revoked).contains(&self)
    }
}

coded! {
    /// A change to a person's record that affects their card.
    CardCause {
        /// The person died or was declared missing.
        Death = 1 "DEATH",
        /// The person is no longer a Vietnamese national.
        NationalityLost = 2 "NATIONALITY_LOST",
        /// The PIN was re-established.
        NewPin = 3 "NEW_PIN",
        /// The record was merged into another.
        Merged = 4 "MERGED",
        /// Data on the card or its chip changed.
        DataChanged = 5 "DATA_CHANGED",
    }
}

coded! {
    /// The status of one physical card.
    CardValidity {
        /// The card is valid.
        Valid = 1 "VALID",
        /// No such card was issued.
        Unknown = 2 "UNKNOWN",
        /// The expiry date has passed.
        Expired = 3 "EXPIRED",
        /// In production or awaiting delivery.
        NotDelivered = 4 "NOT_DELIVERED",
        /// Abandoned before delivery; never valid.
        Spoiled = 5 "SPOILED",
        /// A newer card was delivered.
        Replaced = 6 "REPLACED",
        /// Reported lost.
        Lost = 7 "LOST",
        /// Temporarily withheld from its holder.
        Held = 8 "HELD",
        /// Revoked.
        Revoked = 9 "REVOKED",
        /// Not valid, for a reason that the caller may not see.
        NotValid = 10 "NOT_VALID",
    }
}

/// The terms fixed by an approval.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Approval {
    /// The issue date, which is the day of the approval.
    pub issued: CalendarDate,
    /// The last day of validity; `None` if the card never expires.
    pub expires: Option<CalendarDate>,
    /// The version of the person's record that is printed.
    pub person_version: VersionNumber,
}

/// The current state of a card file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Card {
    /// The file number.
    pub id: CardId,
    /// The applicant.
    pub person: PersonId,
    /// The PIN on the card.
    pub pin: Pin,
    /// Counts the file's changes, from 1.
    pub version: VersionNumber,
    /// The state.
    pub state: CardState,
    /// The change to the person's record that caused the latest version, if any.
    pub cause: Option<CardCause>,
    /// The legal ground.
    pub ground: CardGround,
    /// The office that took the application.
    pub office: Office,
    /// That office's area; `None` for the centre.
    pub area: Option<AreaCode>,
    /// The province under which the file is listed and counted: the office's, and from delivery
    /// the holder's home.
    pub province: Option<ProvinceCode>,
    /// The day of the application.
    pub applied: CalendarDate,
    /// The legal deadline for delivery.
    pub due: CalendarDate,
    /// The person's previous file.
    pub previous: Option<CardId>,
    /// The last card delivered to the person before this application.
    pub replaces: Option<CardId>,
    /// The latest capture.
    pub capture: Option<Capture>,
    /// The officer who made it.
    pub captured_by: Option<Principal>,
    /// The approval in force.
    pub approval: Option<Approval>,
    /// The number of serials used.
    pub prints: u32,
    /// When the production lease expires.
    pub lease_until: Option<Timestamp>,
    /// The SHA-256 hash of the produced package's `EF.SOD`.
    pub digest: Option<Hash>,
    /// The name, birth date or sex on the card no longer matches the record.
    pub outdated: bool,
    /// The biometric checks.
    pub checks: Checks,
    /// The card was issued before the registry. It has no capture or package, its serial is not
    /// printed on it, and `applied` and `due` are its issue date.
    pub imported: bool,
    /// The latest print names places by the dates of their entry, as from feature level 4.
    pub has_dated_places: bool,
    /// The signer of the current serial, if its lease named one. Not part of the stable API.
    pub signer: Option<SignerId>,
    /// The lease of the current serial named a specimen signer.
    pub specimen: bool,
    /// What the officer who returned or rejected the file told the applicant.
    pub objection: Option<CardObjection>,
}

impl Card {
    /// The only serial of this file that is, was or can become valid.
    #[must_use]
    pub fn serial(&self) -> Option<Serial> {
        let printed = (CardState::Printing..=CardState::Revoked).contains(&self.state);
        printed.then(|| Serial(self.id.0 * 100 + u64::from(self.prints)))
    }

    /// The issue date, if the card is approved.
    #[must_use]
    pub fn issued(&self) -> Option<CalendarDate> {
        Some(self.approval?.issued)
    }

    /// Whether this is a delivered card that bears the PIN and the issue date.
    #[must_use]
    pub fn bears(&self, pin: Pin, issued: CalendarDate) -> bool {
        self.state.was_delivered() && self.pin == pin && self.issued() == Some(issued)
    }

    /// Whether the file came from an import that was removed as mistaken.
    #[must_use]
    pub fn is_removed(&self) -> bool {
        self.imported && self.state == CardState::Cancelled
    }

    /// The last day of validity, if the card is approved and expires.
    #[must_use]
    pub fn expires(&self) -> Option<CalendarDate> {
        self.approval?.expires
    }

    /// The area of the office that is still processing the application.
    #[must_use]
    pub fn processed_in(&self) -> Option<AreaCode> {
        self.area.filter(|_| self.state.is_open())
    }

    /// The round of the next capture, if the state allows one.
    #[must_use]
    pub fn next_round(&self) -> Option<u32> {
        (self.state <= CardState::Returned).then(|| self.round().saturating_add(1))
    }

    /// The round of the latest capture; 0 before the first.
    #[must_use]
    pub fn round(&self) -> u32 {
        self.capture.as_ref().map_or(0, |capture| capture.round)
    }

    /// The status of one of this file's physical cards on a day.
    #[must_use]
    pub fn validity(&self, serial: Serial, day: CalendarDate) -> CardValidity {
        if serial.card() != self.id || !(1..=self.prints.into()).contains(&(serial.0 % 100)) {
            return CardValidity::Unknown;
        }
        match self.state {
            _ if self.serial() != Some(serial) => CardValidity::Spoiled,
            CardState::Active if self.expires().is_some_and(|last| last < day) => {
                CardValidity::Expired
            }
            CardState::Active => CardValidity::Valid,
            CardState::Held => CardValidity::Held,
            CardState::Replaced => CardValidity::Replaced,
            CardState::Lost => CardValidity::Lost,
            CardState::Revoked => CardValidity::Revoked,
            _ => CardValidity::NotDelivered,
        }
    }
}

/// One entry of a file's history.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CardEvent {
    /// The state after the change.
    pub state: CardState,
    /// The change to the person's record that caused it, if any.
    pub cause: Option<CardCause>,
    /// The serial that this change spoiled.
    pub spoiled: Option<Serial>,
    /// The capture that this change replaced. Its images are kept.
    pub superseded: Option<Capture>,
    /// The command, actor and time.
    pub provenance: Provenance,
}

/// The result of an accepted card command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MadeCard {
    /// The applicant.
    pub person: PersonId,
    /// The file.
    pub card: CardId,
    /// Its new version.
    pub version: VersionNumber,
    /// Its new state.
    pub state: CardState,
    /// Its serial, from the lease on.
    pub serial: Option<Serial>,
}

impl MadeCard {
    pub(crate) fn of(card: &Card) -> Self {
        Self {
            person: card.person,
            card: card.id,
            version: card.version,
            state: card.state,
            serial: card.serial(),
        }
    }
}
