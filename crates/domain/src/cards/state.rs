//! The replicated state of the card system: one typed key space behind [`View::card_entry`].

mod holidays;
pub(super) mod identity;
pub(super) mod retention;
pub(super) mod revocation;
pub(super) mod tallies;

use std::collections::BTreeSet;

use super::{
    Backlog, CHIP_BYTES_DEFAULT, Capture, Card, CardEvent, CardId, CardState, CardValidity,
    Enrolment, EnrolmentProgress, MatchingField, MatchingMode, Serial, SubjectId,
};
use crate::cards::{SignerId, has_revoked_signer};
use crate::engine::gates::Feature;
use crate::{
    CalendarDate, CommandName, Office, PersonId, PersonVersion, ProvinceCode, VersionNumber, View,
    ViewFault,
};

/// A work queue. Each file is in its province's and in its office's.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Queue {
    /// The files of a province.
    Province(Option<ProvinceCode>),
    /// The files of an office.
    Office(Office),
    /// The files whose current serial has this signer.
    Signer(SignerId),
}

/// The key of an entry.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum CardKey {
    /// A file.
    Card(CardId),
    /// An entry of a file's history.
    Event(CardId, VersionNumber),
    /// The number of a person's latest file. Only that file can be open.
    Latest(PersonId),
    /// A file's place in a queue.
    Queued(Queue, CardState, CalendarDate, CardId),
    /// The number of a province's files in a state.
    Count(Option<ProvinceCode>, CardState),
    /// The number of files.
    Total,
    /// The holidays of a year.
    Holidays(u16),
    /// A province's campaign target.
    Target(ProvinceCode),
    /// The number of serials that a file number used in history that a restore discarded.
    ReservedPrints(CardId),
    /// A number in the state of matching.
    Matching(MatchingField),
    /// A capture, by enrolment number.
    Enrolment(u64),
    /// The enrolment number of an id that the matcher knows.
    Subject(SubjectId),
    /// A file's place in a backlog.
    Pending(Backlog, CardId),
    /// The length of a backlog.
    PendingCount(Backlog),
    /// The number of the card that a person holds under a record that was merged into theirs.
    Inherited(PersonId),
    /// The weekend days of a year that are worked.
    WorkingDays(u16),
    /// The room for a card's files on its chip.
    ChipBytes,
    /// The days for which a rejected, withdrawn or cancelled file keeps its images.
    ImageRetention,
    /// The time before which such applications had lost their images when that period last changed.
    ImagesExpired,
    /// The revoked certificates and keys of signers.
    RevokedSigners,
    /// The key of each certificate that a lease has named with one.
    SignerKeys,
    /// The number of a province's current cards under one certificate.
    Signed(SignerId, Option<ProvinceCode>),
    /// The number of files whose open review needs this file's images.
    Reviews(CardId),
    /// The time from which a file's retention period counts, if a review has postponed it.
    RetainedFrom(CardId),
}

/// The value of an entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CardValue {
    /// A file.
    Card(Box<Card>),
    /// A history entry.
    Event(Box<CardEvent>),
    /// A count or a file number; 0 for a queue entry.
    Number(u64),
    /// Holidays.
    Days(BTreeSet<CalendarDate>),
    /// A capture and its id at the matcher.
    Enrolment(Enrolment),
    /// Document signers.
    Signers(BTreeSet<SignerId>),
    /// Certificates of document signers, each with its key.
    SignerKeys(BTreeSet<(SignerId, SignerId)>),
}

impl Card {
    /// The backlogs that list the file.
    pub fn backlogs(&self) -> impl Iterator<Item = Backlog> {
        let screening = self.awaits_screening().then_some(Backlog::Screening);
        screening
            .into_iter()
            .chain(self.awaits_review().then_some(Backlog::Review))
    }

    /// The file's queue entries. Current cards are ordered by expiry and other files by deadline.
    #[must_use]
    pub fn queue_keys(&self) -> [CardKey; 2] {
        let day = self.queue_day();
        [
            Queue::Province(self.province),
            Queue::Office(self.office.clone()),
        ]
        .map(|queue| CardKey::Queued(queue, self.state, day, self.id))
    }

    pub(super) fn queue_day(&self) -> CalendarDate {
        if self.state.is_current() {
            self.expires().unwrap_or(CalendarDate::MAX)
        } else {
            self.due
        }
    }
}

/// Typed reads of card entries. Each fails only if the state cannot be read.
pub trait CardView: View {
    /// A file by number.
    fn card(&self, id: CardId) -> Result<Option<Card>, ViewFault> {
        Ok(match self.card_entry(&CardKey::Card(id))? {
            Some(CardValue::Card(card)) => Some(*card),
            _ => None,
        })
    }

    /// A file that another entry refers to.
    fn referenced_card(&self, id: CardId) -> Result<Card, ViewFault> {
        self.card(id)?
            .ok_or_else(|| ViewFault::Unreadable(format!("card file {id} is missing")))
    }

    /// The history entry for one version of a file.
    fn card_event(&self, id: CardId, version: VersionNumber) -> Result<CardEvent, ViewFault> {
        match self.card_entry(&CardKey::Event(id, version))? {
            Some(CardValue::Event(event)) => Ok(*event),
            _ => Err(ViewFault::Unreadable(format!(
                "version {version} of card file {id} is missing"
            ))),
        }
    }

    /// Every capture of a file, including superseded ones.
    fn captures(&self, card: &Card) -> Result<Vec<Capture>, ViewFault> {
        let mut all = Vec::from_iter(card.capture.clone());
        if card.round() > 1 {
            for version in 1..=card.version.get() {
                all.extend(self.card_event(card.id, VersionNumber(version))?.superseded);
            }
        }
        Ok(all)
    }

    /// A person's latest file.
    fn latest_card(&self, person: PersonId) -> Result<Option<Card>, ViewFault> {
        let id = self.card_number(&CardKey::Latest(person))?;
        (id > 0)
            .then(|| self.referenced_card(CardId(id)))
            .transpose()
    }

    /// The last card delivered to a person. No other can be valid.
    fn delivered_card(&self, person: PersonId) -> Result<Option<Card>, ViewFault> {
        match self.card_number(&CardKey::Inherited(person))? {
            0 => self.own_delivered_card(person),
            id => self.referenced_card(CardId(id)).map(Some),
        }
    }

    /// The last card delivered under exactly this record.
    fn own_delivered_card(&self, person: PersonId) -> Result<Option<Card>, ViewFault> {
        match self.latest_card(person)? {
            Some(latest) if !latest.state.was_delivered() => latest
                .replaces
                .map(|id| self.referenced_card(id))
                .transpose(),
            latest => Ok(latest),
        }
    }

    /// All files of a person and of the records merged into theirs, oldest first.
    fn files_of(&self, person: &PersonVersion) -> Result<Vec<Card>, ViewFault> {
        let mut files = Vec::new();
        for record in person.all_records() {
            let mut next = self.latest_card(record)?;
            while let Some(card) = next {
                next = card
                    .previous
                    .map(|id| self.referenced_card(id))
                    .transpose()?;
                files.push(card);
            }
        }
        files.sort_by_key(|card| card.id);
        Ok(files)
    }

    /// The file that a person's fingers are compared with: the last delivered one with prints.
    fn reference_card(&self, person: &PersonVersion) -> Result<Option<Card>, ViewFault> {
        Ok(self.files_of(person)?.into_iter().rfind(|card| {
            card.state.was_delivered() && card.capture.iter().any(|it| it.finger_count() > 0)
        }))
    }

    /// Whether files need biometric checks; `None` if no leader has had a matcher.
    fn matching_mode(&self) -> Result<Option<MatchingMode>, ViewFault> {
        let code = self.card_number(&CardKey::Matching(MatchingField::Mode))?;
        Ok(MatchingMode::from_code(code as i32))
    }

    /// The number of captures ever made, which is the last enrolment number.
    fn capture_count(&self) -> Result<u64, ViewFault> {
        self.card_number(&CardKey::Matching(MatchingField::Captures))
    }

    /// A capture by enrolment number.
    fn enrolment(&self, number: u64) -> Result<Enrolment, ViewFault> {
        match self.card_entry(&CardKey::Enrolment(number))? {
            Some(CardValue::Enrolment(enrolment)) => Ok(enrolment),
            _ => Err(ViewFault::Unreadable(format!(
                "enrolment {number} is missing"
            ))),
        }
    }

    /// How many captures the matcher was last known to hold.
    fn enrolment_progress(&self) -> Result<EnrolmentProgress, ViewFault> {
        let number = |field| self.card_number(&CardKey::Matching(field));
        Ok(EnrolmentProgress {
            enrolled: number(MatchingField::Enrolled)?,
            anchor: number(MatchingField::Anchor)?,
            skipped: number(MatchingField::Skipped)?,
        })
    }

    /// The number under a key; 0 if there is none.
    fn card_number(&self, key: &CardKey) -> Result<u64, ViewFault> {
        Ok(match self.card_entry(key)? {
            Some(CardValue::Number(number)) => number,
            _ => 0,
        })
    }

    /// The room for a card's files on its chip, in bytes.
    fn chip_bytes(&self) -> Result<u32, ViewFault> {
        Ok(match self.card_number(&CardKey::ChipBytes)? {
            0 => CHIP_BYTES_DEFAULT,
            bytes => bytes as u32,
        })
    }

    /// Whether a card was active or held when it was last current. A later release counts.
    fn last_current_state(&self, card: &Card) -> Result<Option<CardState>, ViewFault> {
        for version in (1..=card.version.get()).rev() {
            let event = self.card_event(card.id, VersionNumber(version))?;
            if event.provenance.command == CommandName::ReleaseCard {
                return Ok(Some(CardState::Active));
            }
            if event.state.is_current() {
                return Ok(Some(event.state));
            }
        }
        Ok(None)
    }

    /// The loss report or the officer's revocation in a file's history.
    fn invalidation(&self, card: &Card) -> Result<Option<CardEvent>, ViewFault> {
        for version in (2..=card.version.get()).rev() {
            let event = self.card_event(card.id, VersionNumber(version))?;
            if matches!(
                event.provenance.command,
                CommandName::ReportCardLost | CommandName::RevokeCard
            ) {
                return Ok(Some(event));
            }
        }
        Ok(None)
    }

    /// Whether a card has a hold that nobody has released. From feature level 3, a hold outlasts
    /// the card, unless an earlier level has since delivered another one.
    fn is_on_hold(&self, card: &Card) -> Result<bool, ViewFault> {
        let outlasts = match card.state {
            CardState::Held => return Ok(true),
            CardState::Replaced | CardState::Lost | CardState::Revoked if card.imported => true,
            CardState::Revoked => {
                Feature::HoldOutlastsRevocation.is_on(self.features()?)
                    && self
                        .own_delivered_card(card.person)?
                        .is_some_and(|it| it.id == card.id)
            }
            _ => false,
        };
        Ok(outlasts && self.last_current_state(card)? == Some(CardState::Held))
    }

    /// The cards on hold of a person and of the records merged into theirs.
    fn holds(&self, person: &PersonVersion) -> Result<Vec<Card>, ViewFault> {
        let mut holds = Vec::new();
        for record in person.all_records() {
            let mut next = self.own_delivered_card(record)?;
            while let Some(card) = next {
                next = card
                    .replaces
                    .map(|id| self.referenced_card(id))
                    .transpose()?;
                if self.is_on_hold(&card)? {
                    holds.push(card);
                }
            }
        }
        Ok(holds)
    }

    /// The person's delivered card with an issue date. The date cannot show which of two cards of
    /// one day is in hand, so an active card answers only if it is the only one.
    fn card_issued_on(
        &self,
        person: &PersonVersion,
        issued: CalendarDate,
    ) -> Result<Option<Card>, ViewFault> {
        let files = self.files_of(person)?.into_iter();
        Ok(files
            .filter(|it| it.state.was_delivered() && it.issued() == Some(issued))
            .min_by_key(|it| it.state == CardState::Active))
    }

    /// Like [`Card::validity`], but a revoked signer or a hold on the holder's other cards counts.
    fn card_validity(
        &self,
        card: &Card,
        serial: Serial,
        day: CalendarDate,
    ) -> Result<CardValidity, ViewFault> {
        let validity = card.validity(serial, day);
        if validity == CardValidity::NotDelivered && has_revoked_signer(self, card)? {
            return Ok(CardValidity::NotValid);
        }
        if validity != CardValidity::Valid {
            return Ok(validity);
        }
        let record = self.version(card.person)?;
        let holder = match record.as_ref().and_then(|it| it.merged_into()) {
            Some(kept) => self.version(kept)?,
            None => record,
        };
        Ok(match holder {
            Some(holder) if !self.holds(&holder)?.is_empty() => CardValidity::Held,
            _ if has_revoked_signer(self, card)? => CardValidity::NotValid,
            _ => validity,
        })
    }
}

impl<V: View + ?Sized> CardView for V {}
