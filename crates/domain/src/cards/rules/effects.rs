//! The effects of a change to a person's record on their cards.
//!
//! They follow from comparing record versions, so no command can bypass them, and they are written
//! in the same batch as the change.

use super::writer::Writer;
use crate::cards::has_revoked_signer;
use crate::cards::have_images_expired;
use crate::cards::{Card, CardCause, CardEvent, CardKey, CardState, CardValue, CardView as _};
use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::person::state::reading::card_residence;
use crate::registers::rules::Changed;
use crate::{
    CountryCode, Mutation, PersonData, PersonField, PersonId, PersonVersion, VersionNumber,
    ViewFault,
};

/// Returns the card mutations that follow from new record versions.
pub(super) fn follow_records(
    work: &Work<'_>,
    changed: &Changed<'_>,
) -> Result<Vec<Mutation>, ViewFault> {
    if !work.has(Feature::CardsFollowRecords) {
        return Ok(Vec::new());
    }
    let mut writer = Writer::new(work);
    let displaced = displaced_card(work, changed)?;
    if let Some(card) = &displaced {
        let revoked = Card {
            state: CardState::Revoked,
            ..card.clone()
        };
        writer.update(card, revoked, Some(CardCause::Merged));
    }
    let is_current = |card: &Card| card.state.is_current() && Some(card) != displaced.as_ref();
    for &(_, after) in changed {
        let latest = work.view.latest_card(after.person)?;
        if latest.is_none() && after.closed_records().next().is_none() {
            continue;
        }
        let before = work.record(after.person)?;
        let has_moved = work.has(Feature::CardNeedsAddress)
            && latest.iter().filter(|it| it.state.is_open()).any(|it| {
                let day = it.issued().unwrap_or(work.today());
                card_residence(&before.data, day) != card_residence(&after.data, day)
            });
        // Screening depends on which captures are the person's own.
        let rescreens = work.has(Feature::FindingsFollowPerson)
            && !before.all_records().eq(after.all_records());
        if let Some(kept) = before
            .merged_into()
            .filter(|_| work.has(Feature::MergeKeepsData) && !after.is_closed())
        {
            reopen(work, &mut writer, &before, kept)?;
        } else if let Some(cause) =
            cause(&before, after).or(has_moved.then_some(CardCause::DataChanged))
        {
            follow_application(&mut writer, latest, after, cause, rescreens);
            follow_card(work, &mut writer, after, cause, is_current)?;
        } else if let Some(latest) = latest.filter(|it| rescreens && it.state.is_open()) {
            let mut card = latest.clone();
            card.checks.screened = false;
            writer.store(Some(&latest), card);
        }
    }
    writer.finish()
}

/// The kept record's card, if a merge brings a card that takes its place.
fn displaced_card(work: &Work<'_>, changed: &Changed<'_>) -> Result<Option<Card>, ViewFault> {
    for (_, closed) in changed {
        if let Some(kept) = closed
            .merged_into()
            .filter(|_| work.has(Feature::MergeKeepsData))
            && let Some(other) = work.view.delivered_card(closed.person)?
            && closed.all_records().any(|record| record == other.person)
            && let Some(own) = work.view.delivered_card(kept)?
            && own.state.is_current()
        {
            let is_usable =
                other.state.is_current() && !has_lapsed(work, &other)? && !supersedes(&own, &other);
            if supersedes(&other, &own) || is_usable && has_lapsed(work, &own)? {
                return Ok(Some(own));
            }
        }
    }
    Ok(None)
}

/// An imported card gives way to a newer card in any state, as it does at its import.
fn supersedes(newer: &Card, card: &Card) -> bool {
    card.imported && newer.state.was_delivered() && card.issued() < newer.issued()
}

/// Whether a card has expired, or its signer has been revoked.
fn has_lapsed(work: &Work<'_>, card: &Card) -> Result<bool, ViewFault> {
    Ok(card.expires().is_some_and(|last| last < work.today())
        || has_revoked_signer(work.view, card)?)
}

/// A void stores no cause: the file's history names the command that voided the record.
fn stored_cause(cause: CardCause, after: &PersonVersion) -> Option<CardCause> {
    (!after.is_voided()).then_some(cause)
}

fn follow_application(
    writer: &mut Writer<'_>,
    latest: Option<Card>,
    after: &PersonVersion,
    cause: CardCause,
    rescreens: bool,
) {
    if let Some(latest) = latest.filter(|card| card.state.is_open()) {
        let mut card = application_after(&latest, after, cause);
        card.checks.screened &= !rescreens;
        if card != latest {
            writer.update(&latest, card, stored_cause(cause, after));
        }
    }
}

fn follow_card(
    work: &Work<'_>,
    writer: &mut Writer<'_>,
    after: &PersonVersion,
    cause: CardCause,
    is_current: impl Fn(&Card) -> bool,
) -> Result<(), ViewFault> {
    let is_own = |card: &Card| after.all_records().any(|record| record == card.person);
    let delivered = work.view.delivered_card(after.person)?;
    let Some(last) = delivered.filter(is_own) else {
        return Ok(());
    };
    if let Some(kept) = after
        .merged_into()
        .filter(|_| work.has(Feature::MergeKeepsData))
        && inherits(work, kept, &last, &is_current)?
    {
        // The card keeps its state: its PIN leads to the kept record.
        writer.put(CardKey::Inherited(kept), CardValue::Number(last.id.0));
    } else if is_current(&last) {
        let card = card_after(work, &last, after, cause)?;
        if card != last {
            writer.update(&last, card, stored_cause(cause, after));
        }
    }
    Ok(())
}

/// Whether the last card of a record that is merged into `kept` becomes the person's last card.
fn inherits(
    work: &Work<'_>,
    kept: PersonId,
    card: &Card,
    is_current: impl Fn(&Card) -> bool,
) -> Result<bool, ViewFault> {
    let own = work.view.delivered_card(kept)?;
    if !is_current(card) {
        return Ok(own.map_or(card.imported, |own| supersedes(card, &own)));
    }
    let record = work.record(kept)?;
    // Of two imports of one day, the kept record's counts, as it does at an import.
    let ties = |own: &Card| {
        own.imported && card.imported && own.issued() == card.issued() && !own.state.is_current()
    };
    Ok(own.is_none_or(|own| !is_current(&own) && !ties(&own))
        && record.data.nationalities.codes().contains(&CountryCode::VN)
        && !work
            .view
            .files_of(&record)?
            .iter()
            .any(|it| supersedes(it, card)))
}

/// Gives a record that is parted from `kept` the card and the application that the merge took.
fn reopen(
    work: &Work<'_>,
    writer: &mut Writer<'_>,
    closed: &PersonVersion,
    kept: PersonId,
) -> Result<(), ViewFault> {
    if work
        .view
        .delivered_card(kept)?
        .is_some_and(|card| card.person == closed.person)
    {
        writer.remove(CardKey::Inherited(kept));
        choose_remaining(work, writer, closed, &work.record(kept)?)?;
    }
    let application = work
        .view
        .latest_card(closed.person)?
        .filter(|card| !card.state.was_delivered());
    for card in application
        .into_iter()
        .chain(work.view.own_delivered_card(closed.person)?)
    {
        if card.cause.is_some()
            && entered_state(work, &card)?.provenance.position >= closed.provenance.position
        {
            give_back(work, writer, &card, closed)?;
        }
    }
    Ok(())
}

/// Makes the newest card of the records that stay merged the person's. A merge or an import may
/// have revoked it in favour of the parted record's card.
fn choose_remaining(
    work: &Work<'_>,
    writer: &mut Writer<'_>,
    parted: &PersonVersion,
    kept: &PersonVersion,
) -> Result<(), ViewFault> {
    let mut cards = Vec::new();
    for record in kept.all_records() {
        if parted.all_records().all(|it| it != record) {
            cards.extend(work.view.own_delivered_card(record)?);
        }
    }
    let Some(card) = cards
        .iter()
        .max_by_key(|it| (it.issued(), it.person == kept.person))
    else {
        return Ok(());
    };
    if card.person != kept.person {
        writer.put(
            CardKey::Inherited(kept.person),
            CardValue::Number(card.id.0),
        );
    }
    if card.cause == Some(CardCause::Merged)
        && (card.imported || has_lapsed(work, card)?)
        && (!work.has(Feature::PartingOwnCards)
            || entered_state(work, card)?.provenance.position >= parted.provenance.position)
    {
        give_back(work, writer, card, kept)?;
    }
    Ok(())
}

/// Undoes a merge's effect on one file of `holder`.
fn give_back(
    work: &Work<'_>,
    writer: &mut Writer<'_>,
    card: &Card,
    holder: &PersonVersion,
) -> Result<(), ViewFault> {
    let record = work.record(card.person)?;
    let state = match card.state {
        CardState::Revoked if revocation(card, &record, holder).is_none() => {
            work.view.last_current_state(card)?.unwrap_or(card.state)
        }
        // An open file must have its images, so the person applies again.
        CardState::Cancelled if have_images_expired(work.view, card)? => return Ok(()),
        CardState::Cancelled if card.capture.is_some() => CardState::Captured,
        CardState::Cancelled => CardState::Received,
        _ => return Ok(()),
    };
    let mut restored = Card {
        state,
        ..card.clone()
    };
    // Captures that were made during the merge are now another person's.
    restored.checks.screened &= !(state.is_open() && work.has(Feature::FindingsFollowPerson));
    writer.update(card, restored, None);
    Ok(())
}

/// The history entry by which a file entered its present state.
pub(super) fn entered_state(work: &Work<'_>, card: &Card) -> Result<CardEvent, ViewFault> {
    let mut entered = work.view.card_event(card.id, card.version)?;
    for version in (1..card.version.get()).rev() {
        let event = work.view.card_event(card.id, VersionNumber(version))?;
        if event.state != card.state {
            break;
        }
        entered = event;
    }
    Ok(entered)
}

/// Why a card of `record`, which is `holder`'s or was merged into it, cannot be current.
pub(super) fn revocation(
    card: &Card,
    record: &PersonVersion,
    holder: &PersonVersion,
) -> Option<CardCause> {
    if holder.death.is_some() {
        Some(CardCause::Death)
    } else if !holder.data.nationalities.codes().contains(&CountryCode::VN) {
        Some(CardCause::NationalityLost)
    } else {
        (record.pin != Some(card.pin)).then_some(CardCause::NewPin)
    }
}

fn cause(before: &PersonVersion, after: &PersonVersion) -> Option<CardCause> {
    let causes = [
        (CardCause::Merged, after.is_closed()),
        (CardCause::Death, after.death.is_some()),
        (
            CardCause::NationalityLost,
            !after.data.nationalities.codes().contains(&CountryCode::VN),
        ),
        (CardCause::NewPin, before.pin != after.pin),
        (
            CardCause::DataChanged,
            is_misprinted(before, after) || after.awaits_number(),
        ),
    ];
    causes
        .into_iter()
        .find_map(|(cause, applies)| applies.then_some(cause))
}

/// Whether a card with the earlier data would be wrong. It is not if a relative has only become
/// known, as through the upgrade to feature level 4.
fn is_misprinted(before: &PersonVersion, after: &PersonVersion) -> bool {
    let mut data = PersonData::clone(&after.data);
    if after.entered.iter().any(|it| it.is_derived) {
        for field in [
            PersonField::Father,
            PersonField::Mother,
            PersonField::Spouse,
        ] {
            if before.data.value(field).is_empty() {
                data.copy_field(field, &before.data);
            }
        }
    }
    printed(&before.data) != printed(&data)
}

/// An application is cancelled, or goes back to be checked and approved with the new data.
fn application_after(card: &Card, person: &PersonVersion, cause: CardCause) -> Card {
    let state = match cause {
        CardCause::Merged | CardCause::Death | CardCause::NationalityLost => CardState::Cancelled,
        _ if card.state >= CardState::Checked => CardState::Captured,
        _ => card.state,
    };
    let mut checks = card.checks.clone();
    // The exemption depends on the birth date.
    if std::mem::take(&mut checks.exempt) {
        checks.screened = false;
    }
    Card {
        state,
        checks,
        pin: person.pin.unwrap_or(card.pin),
        ..card.clone()
    }
}

/// A delivered card is revoked, or stays valid and is flagged while its identity fields differ.
pub(super) fn card_after(
    work: &Work<'_>,
    card: &Card,
    person: &PersonVersion,
    cause: CardCause,
) -> Result<Card, ViewFault> {
    let mut card = card.clone();
    match (cause, card.approval) {
        (CardCause::DataChanged, Some(approval)) => {
            let on_card = work.version_at(card.person, approval.person_version)?;
            card.outdated = identity(&on_card.data) != identity(&person.data);
            card.province = super::province(work, None, person).or(card.province);
        }
        _ => card.state = CardState::Revoked,
    }
    Ok(card)
}

fn identity(data: &PersonData) -> impl PartialEq {
    (&data.name, data.birth_date, data.sex)
}

/// Everything on the card and its chip that comes from the record.
fn printed(data: &PersonData) -> impl PartialEq {
    let kin =
        [&data.father, &data.mother, &data.spouse].map(|kin| kin.as_ref().map(|kin| &kin.name));
    let places = (&data.native_place, &data.permanent_residence);
    (
        identity(data),
        places,
        kin,
        data.ethnicity,
        data.religion,
        data.cmnd,
    )
}
