//! The effects of a change to a person's record on their cards.
//!
//! They follow from comparing record versions, so no command can bypass them, and they are written
//! in the same batch as the change.

use super::writer::Writer;
use crate::apply::work::Work;
use crate::cards::{Card, CardCause, CardState, CardView as _};
use crate::{CountryCode, FeatureLevel, Mutation, PersonData, PersonVersion, View, ViewFault};

/// Returns the card mutations that follow from the new record versions among `mutations`.
pub(in crate::apply) fn follow_records<V: View>(
    work: &Work<'_, V>,
    mutations: &[Mutation],
) -> Result<Vec<Mutation>, ViewFault> {
    if work.features.level < FeatureLevel::RELEASE_0_2 {
        return Ok(Vec::new());
    }
    let mut writer = Writer::new(work);
    for mutation in mutations {
        if let Mutation::PutVersion(after) = mutation
            && after.version.get() > 1
            && let Some(latest) = work.view.latest_card(after.person)?
            && let Some(cause) = cause(&work.record(after.person)?, after)
        {
            if latest.state.is_open() {
                let card = application_after(&latest, after, cause);
                if card != latest {
                    writer.update(&latest, card, Some(cause));
                }
            }
            if let Some(current) = work.view.delivered_card(after.person)?
                && current.state.is_current()
            {
                let card = card_after(work, &current, after, cause)?;
                if card != current {
                    writer.update(&current, card, Some(cause));
                }
            }
        }
    }
    writer.finish()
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
            printed(&before.data) != printed(&after.data) || after.awaits_number(),
        ),
    ];
    causes
        .into_iter()
        .find_map(|(cause, applies)| applies.then_some(cause))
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
fn card_after<V: View>(
    work: &Work<'_, V>,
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
