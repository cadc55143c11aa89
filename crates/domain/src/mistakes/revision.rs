//! What a version says about mistakes in a history, and which of its events still count.

use crate::{
    CalendarDate, CommandName, DeathDate, ImportId, Link, LinkEnding, PersonVersion, Pin,
    RelationshipRole, VersionNumber,
};

/// The facts that reversals need. They are empty below feature level 4.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Revision {
    /// The earlier version that this one takes back or gives another date.
    pub amends: Option<Amendment>,
    /// The open request, and the version that made it. Later versions inherit it.
    pub request: Option<(Amendment, VersionNumber)>,
    /// The PIN by which the command named a merged person, unless it is this record's own.
    pub entered_under: Option<Pin>,
    /// The request to void, or the voiding, undoes the record's import. Once the record is void,
    /// the same person may be registered under its PIN again. Later versions inherit it.
    pub releases_pin: bool,
    /// The update from a list whose correction, or whose undo, made this version. Relatives'
    /// versions that only follow it have the same mark. From feature level 5.
    pub update: Option<UpdateMark>,
    /// The earlier version whose source document is rightly this version's. From feature level 5.
    pub corrects_document: Option<VersionNumber>,
}

/// Ties a version to an update from a list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UpdateMark {
    /// The update.
    pub id: ImportId,
    /// The sequence of the command's first event. It orders the commands of one log entry.
    pub sequence: u64,
}

/// A change to an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Amendment {
    /// The version that the event made.
    pub event: VersionNumber,
    /// Its right date, or `None` if it is taken back.
    pub date: Option<DeathDate>,
}

/// What has become of an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Standing {
    /// It counts from this day, or for all time.
    Since(Option<CalendarDate>),
    /// It was taken back.
    Reverted,
}

impl Standing {
    /// Returns the standing of `event` among a record's versions, which may come in any order.
    pub fn of<'a>(
        event: &PersonVersion,
        versions: impl IntoIterator<Item = &'a PersonVersion>,
    ) -> Self {
        let amendments = versions
            .into_iter()
            .filter_map(|it| Some((it.version, it.revision.amends?)));
        match amendments
            .filter(|it| it.1.event == event.version)
            .max_by_key(|it| it.0)
        {
            None => Self::Since(event.since),
            Some((_, Amendment { date: None, .. })) => Self::Reverted,
            Some((
                _,
                Amendment {
                    date: Some(date), ..
                },
            )) => Self::Since(Some(
                date.day()
                    .unwrap_or_else(|| date.latest_by(event.day_entered())),
            )),
        }
    }

    /// Returns the event's date, if it has one and still counts.
    #[must_use]
    pub const fn date(self) -> Option<CalendarDate> {
        match self {
            Self::Since(day) => day,
            Self::Reverted => None,
        }
    }
}

/// What an event entered into a record. This decides how it is taken back.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EventEffect {
    /// A death or disappearance. Of one that came with the registration, only the date can change.
    Death,
    /// A link.
    Link,
    /// The end of a link.
    LinkEnd,
    /// Values of the record's own fields.
    Fields,
    /// A permanent residence, or its end.
    Residence,
    /// The head of a household.
    Head,
    /// The voiding of the record.
    Void,
}

impl EventEffect {
    /// Returns what `made` entered, unless it only follows another record or has another reversal.
    #[must_use]
    pub fn of(before: Option<&PersonVersion>, made: &PersonVersion) -> Option<Self> {
        use CommandName::*;
        let records_death = made.death_recorded == Some(made.version);
        let Some(before) = before else {
            return records_death.then_some(Self::Death);
        };
        let changes_data =
            before.data != made.data || made.late_change.is_some() || made.is_confirmation();
        Some(match made.provenance.command {
            _ if !made.is_entry() || made.is_upgrade() => return None,
            RecordDeath if records_death => Self::Death,
            RegisterMarriage | RecogniseParent | RegisterAdoption | AppointGuardian
                if made.link_made().is_some() =>
            {
                Self::Link
            }
            EndMarriage | EndParentage | EndAdoption | EndGuardianship
                if made.link_ended().is_some() =>
            {
                Self::LinkEnd
            }
            RegisterHousehold | JoinHousehold | RequestMove | ConfirmMove | EndResidence
                if before.official_residence() != made.official_residence() =>
            {
                Self::Residence
            }
            ChangeHead if made.household().is_some() => Self::Head,
            VoidRecord if made.is_voided() => Self::Void,
            CorrectPerson | ChangePerson | RegisterMarriage | RecogniseParent | EndMarriage
            | RegisterStay | DeclareAbsence | EndStay | EndAbsence | RequestMove | ConfirmMove
                if changes_data =>
            {
                Self::Fields
            }
            _ => return None,
        })
    }

    /// Whether the event has a date that can be corrected.
    #[must_use]
    pub fn is_dated(self, made: &PersonVersion) -> bool {
        let annuls_link = made.link_ended().is_some_and(|at| made.links[at].is_void());
        let annuls_residence =
            made.residence.and_then(|it| it.ending()) == Some(crate::ResidenceEnding::Annulled);
        match self {
            Self::Death => true,
            Self::LinkEnd => !annuls_link,
            Self::Residence => !annuls_residence,
            _ => made.since.is_some(),
        }
    }
}

impl PersonVersion {
    /// Whether this version neither amends an event nor only follows another record.
    pub(crate) fn is_entry(&self) -> bool {
        self.revision.amends.is_none()
            && self.provenance.command != CommandName::RevertEvent
            && !self.entered.iter().any(|it| it.is_derived)
    }

    /// Returns this version with its source document as last corrected among the record's
    /// `versions`, which may come in any order.
    #[must_use]
    pub fn with_right_document<'a>(&self, versions: impl IntoIterator<Item = &'a Self>) -> Self {
        let correction = versions
            .into_iter()
            .filter(|it| it.revision.corrects_document == Some(self.version))
            .max_by_key(|it| it.version);
        let mut right = self.clone();
        if let Some(correction) = correction {
            right.provenance.document = correction.provenance.document.clone();
        }
        right
    }

    pub(crate) fn is_confirmation(&self) -> bool {
        self.entered.iter().any(|it| it.is_confirmation)
    }

    /// The update that entered this version's own change.
    #[must_use]
    pub fn entering_update(&self) -> Option<UpdateMark> {
        self.revision.update.filter(|_| self.is_entry())
    }

    pub(crate) fn day_entered(&self) -> CalendarDate {
        CalendarDate::in_viet_nam(self.received())
    }

    /// Returns the place of the link that an office entered with this version.
    pub(crate) fn link_made(&self) -> Option<usize> {
        self.links
            .iter()
            .position(|it| it.recorded == self.version && !it.from_forms)
    }

    /// Returns the place of the link that a ruling ended with this version.
    pub(crate) fn link_ended(&self) -> Option<usize> {
        let ends_now = |it: &Link| it.ended.iter().any(|end| end.recorded == self.version);
        // Annulling an adoption also ends a guardianship that somebody has taken over since.
        let only_follows = |it: &Link| {
            self.provenance.command == CommandName::EndAdoption
                && matches!(it.tie, RelationshipRole::Guardian | RelationshipRole::Ward)
        };
        self.links
            .iter()
            .position(|it| it.is_ruled() && ends_now(it) && !only_follows(it))
    }
}

impl Link {
    /// Whether an office's link was taken back, or lost one of its records to a void.
    pub(crate) fn is_struck_out(&self) -> bool {
        !self.from_forms && self.ending() == Some(LinkEnding::Corrected)
    }
}
