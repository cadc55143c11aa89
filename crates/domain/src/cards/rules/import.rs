//! Imports the cards that were issued before the registry, and removes mistaken imports.
//!
//! A record's files are kept in the order of issue, whatever the order of the imports. Of all the
//! cards of a person, only the newest can be current.

use super::effects::{card_after, entered_state, revocation};
use super::writer::Writer;
use super::{new_file, refuse};
use crate::cards::{
    Approval, Card, CardCause, CardId, CardKey, CardRule, CardState, CardValue, CardView as _,
    ExistingCard, MadeCard,
};
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::person::state::history;
use crate::{
    Accepted, CalendarDate, CommandName, PersonId, PersonVersion, Pin, VersionNumber, ViewFault,
};

/// Bounds the work of one command. Removed imports count.
const IMPORTS_MAX: usize = 50;

pub(super) fn add(
    work: &Work<'_>,
    person: &PersonVersion,
    pin: Pin,
    existing: &ExistingCard,
) -> Decided {
    let mut stored = work.view.files_of(person)?;
    let Some(printed) = printed_version(work, person, pin, existing)? else {
        return refuse(CardRule::OtherHolder, None);
    };
    if let Some(rule) = conflict(work, person, &stored, pin, existing)? {
        return refuse(rule, None);
    }
    let expires = match existing.last_day(printed.data.birth_date, work.today()) {
        Ok(expires) => expires,
        Err(rule) => return refuse(rule, None),
    };
    let card = Card {
        person: printed.person,
        state: if existing.on_hold {
            CardState::Held
        } else {
            existing.state
        },
        approval: Some(Approval {
            issued: existing.issued,
            expires,
            person_version: printed.version,
        }),
        prints: 1,
        imported: true,
        ..new_file(work, person, pin, existing.issued)?
    };
    let card = card_after(work, &card, person, CardCause::DataChanged)?;
    let mut writer = Writer::new(work);
    // The first version records the row as it was given.
    let made = writer.create(card.clone());
    stored.push(card.clone());
    let mut files = Files::new(work, person, stored);
    if existing.state.is_current() {
        files.set_unless_invalidated(card)?;
    } else {
        files.set(Card {
            state: existing.state,
            ..card
        });
    }
    if files
        .newest(made.person)
        .is_some_and(|it| it.id == made.card)
    {
        let records = match work.view.delivered_card(person.person)? {
            Some(last) if !last.imported => vec![last.person, made.person],
            _ => person.all_records().collect(),
        };
        files.choose_current(&mut writer, &records)?;
    }
    files.write(writer, made.person, made.card)
}

pub(super) fn remove(
    work: &Work<'_>,
    person: &PersonVersion,
    pin: Pin,
    issued: CalendarDate,
) -> Decided {
    let stored = work.view.files_of(person)?;
    let Some(card) = stored
        .iter()
        .find(|it| it.imported && it.bears(pin, issued))
        .cloned()
    else {
        return refuse(CardRule::NotImported, None);
    };
    // A loss or revocation outlasts the file, but a hold would end with it.
    if work.view.is_on_hold(&card)? && was_held_by_officer(work, &card)? {
        return refuse(CardRule::CardHeld, None);
    }
    let (mut files, mut writer) = (Files::new(work, person, stored), Writer::new(work));
    let was_newest = files.newest(card.person).is_some_and(|it| it.id == card.id);
    files.set(Card {
        state: CardState::Cancelled,
        cause: None,
        prints: 0,
        ..card.clone()
    });
    if was_newest {
        let records = match work.view.delivered_card(person.person)? {
            Some(last) if last.id != card.id => vec![last.person, card.person],
            _ => person.all_records().collect(),
        };
        for record in &records {
            files.reinstate(*record)?;
        }
        files.choose_current(&mut writer, &records)?;
    }
    files.write(writer, card.person, card.id)
}

/// The newest version that the row describes, of the record that has or had the PIN.
fn printed_version(
    work: &Work<'_>,
    person: &PersonVersion,
    pin: Pin,
    existing: &ExistingCard,
) -> Result<Option<PersonVersion>, ViewFault> {
    let is_exact = |it: &PersonVersion| {
        let name = || it.data.name.full().to_lowercase();
        existing.describes(&it.data)
            && existing
                .name
                .iter()
                .all(|row| row.full().to_lowercase() == name())
    };
    if person.pin == Some(pin) && is_exact(person) {
        return Ok(Some(person.clone()));
    }
    for record in person.all_records() {
        let versions = history(work.view, record)?;
        if versions.iter().any(|it| it.pin == Some(pin)) {
            let described = versions.iter().find(|it| existing.describes(&it.data));
            let as_kept = versions
                .first()
                .filter(|_| existing.describes(&person.data));
            let exact = versions.iter().find(|it| is_exact(it));
            return Ok(exact.or(described).or(as_kept).cloned());
        }
    }
    Ok(None)
}

fn conflict(
    work: &Work<'_>,
    person: &PersonVersion,
    files: &[Card],
    pin: Pin,
    existing: &ExistingCard,
) -> Result<Option<CardRule>, ViewFault> {
    if let Some(same) = files
        .iter()
        .find(|it| it.imported && it.bears(pin, existing.issued))
    {
        let first = work.view.card_event(same.id, VersionNumber(1))?;
        let agrees = [first.state, same.state].contains(&existing.state)
            && (!existing.on_hold || first.state == CardState::Held)
            && existing.expiry.fits(same.expires(), work.today());
        return Ok(Some(if agrees {
            CardRule::AlreadyImported
        } else {
            CardRule::ImportDiffers
        }));
    }
    let is_earlier = |it: &Card| {
        !it.imported && it.state.was_delivered() && it.issued() <= Some(existing.issued)
    };
    let is_posthumous = person
        .death
        .iter()
        .any(|it| it.date.latest() < existing.issued);
    let rules = [
        (CardRule::State, !existing.state.was_delivered()),
        (CardRule::TestPerson, person.is_test()),
        (
            CardRule::IssuedAfterDeath,
            is_posthumous && existing.state.is_current(),
        ),
        (CardRule::IssuedHere, files.iter().any(is_earlier)),
        (
            CardRule::ImportsExhausted,
            files.iter().filter(|it| it.imported).count() >= IMPORTS_MAX,
        ),
    ];
    Ok(rules
        .into_iter()
        .find_map(|(rule, broken)| broken.then_some(rule)))
}

fn was_held_by_officer(work: &Work<'_>, card: &Card) -> Result<bool, ViewFault> {
    for version in (2..=card.version.get()).map(VersionNumber) {
        if work.view.card_event(card.id, version)?.provenance.command == CommandName::HoldCard {
            return Ok(true);
        }
    }
    Ok(false)
}

/// All files of a person, oldest first, each as stored and as the command leaves it.
struct Files<'a> {
    work: &'a Work<'a>,
    person: &'a PersonVersion,
    stored: Vec<Card>,
    after: Vec<Card>,
}

impl<'a> Files<'a> {
    fn new(work: &'a Work<'a>, person: &'a PersonVersion, mut stored: Vec<Card>) -> Self {
        // Of two imports of one day, the card with the person's present PIN is the newer.
        stored.sort_by_key(|it| {
            let import = (it.applied, Some(it.pin) == person.pin, it.pin);
            (!it.imported, it.imported.then_some(import), it.id)
        });
        Self {
            work,
            person,
            after: stored.clone(),
            stored,
        }
    }

    /// The last card delivered under a record.
    fn newest(&self, record: PersonId) -> Option<&Card> {
        self.after
            .iter()
            .rfind(|it| it.person == record && it.state.was_delivered())
    }

    fn set(&mut self, card: Card) {
        if let Some(file) = self.after.iter_mut().find(|it| it.id == card.id) {
            *file = card;
        }
    }

    /// Sets a current card. A loss report or revocation means the card in the person's hands, so
    /// one that was entered on an older or a removed import since this card's issue applies to it.
    fn set_unless_invalidated(&mut self, mut card: Card) -> Result<(), ViewFault> {
        for file in self.after.iter().filter(|it| it.imported && card.imported) {
            if (file.is_removed() || file.applied <= card.applied)
                && let Some(event) = self.work.view.invalidation(file)?
                && card.applied <= CalendarDate::in_viet_nam(event.provenance.time)
            {
                // A report from before a merge was about its own record's card.
                let mut applies = true;
                for record in [file.person, card.person] {
                    let record = self.work.record(record)?;
                    applies &= file.person == card.person
                        || !record.is_closed()
                        || record.provenance.position <= event.provenance.position;
                }
                if applies {
                    card.state = event.state;
                }
            }
        }
        self.set(card);
        Ok(())
    }

    /// Makes a record's newest card current again if it only gave way to another card.
    fn reinstate(&mut self, record: PersonId) -> Result<(), ViewFault> {
        let Some(card) = self.newest(record) else {
            return Ok(());
        };
        let gave_way = match card.state {
            CardState::Replaced => {
                entered_state(self.work, card)?.provenance.command == CommandName::ImportCard
            }
            _ => card.cause == Some(CardCause::Merged),
        };
        if gave_way && let Some(state) = self.work.view.last_current_state(card)? {
            let card = card_after(self.work, card, self.person, CardCause::DataChanged)?;
            self.set_unless_invalidated(Card {
                state,
                cause: None,
                ..card
            })?;
        }
        Ok(())
    }

    /// Makes the newest card of these records the person's, and revokes those that cannot be valid.
    fn choose_current(
        &mut self,
        writer: &mut Writer<'_>,
        records: &[PersonId],
    ) -> Result<(), ViewFault> {
        let chosen = self
            .after
            .iter()
            .rfind(|it| records.contains(&it.person) && it.state.was_delivered());
        let key = CardKey::Inherited(self.person.person);
        if let Some(card) = chosen.filter(|it| it.person != self.person.person) {
            writer.put(key, CardValue::Number(card.id.0));
        } else if self.work.view.card_number(&key)? != 0 {
            writer.remove(key);
        }
        let chosen = chosen.map(|it| it.id);
        for record in records {
            let Some(card) = self.newest(*record).filter(|it| it.state.is_current()) else {
                continue;
            };
            let cause =
                revocation(card, &self.work.record(*record)?, self.person)
                    .or((Some(card.id) != chosen).then_some(CardCause::Merged));
            if cause.is_some() {
                self.set(Card {
                    state: CardState::Revoked,
                    cause,
                    ..card.clone()
                });
            }
        }
        Ok(())
    }

    /// Links the record's files in order, retires all but its newest card, and stores the changes.
    fn write(mut self, mut writer: Writer<'_>, record: PersonId, subject: CardId) -> Decided {
        let newest = self.newest(record).map(|it| it.id);
        let (mut previous, mut delivered) = (None, None);
        for card in self.after.iter_mut().filter(|it| it.person == record) {
            (card.previous, card.replaces) = (previous, delivered);
            previous = Some(card.id);
            if card.state.was_delivered() {
                delivered = Some(card.id);
            }
            if card.state.is_current() && Some(card.id) != newest {
                (card.state, card.cause) = (CardState::Replaced, None);
            }
        }
        writer.put(
            CardKey::Latest(record),
            CardValue::Number(previous.unwrap_or(subject).0),
        );
        let mut result = None;
        for (before, card) in self.stored.iter().zip(self.after) {
            let cause = card.cause;
            let made = if (card.state, cause, card.province)
                != (before.state, before.cause, before.province)
            {
                writer.update(before, card, cause)
            } else if card != *before {
                writer.store(Some(before), card)
            } else {
                MadeCard::of(&card)
            };
            result = result.or((made.card == subject).then_some(made));
        }
        let made = result
            .ok_or_else(|| ViewFault::Unreadable(format!("card file {subject} is missing")))?;
        Ok(Ok(Change::without_version(
            Accepted::Card(made),
            writer.finish()?,
        )))
    }
}
