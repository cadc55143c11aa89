//! Correction of a record, or a lawful change from a day on: a new version, while the old one stays.

use std::sync::Arc;

use banyan_seeded_bugs::{SeededBug, planted};

use super::{dated_change, findings, registered};
use crate::civil::link::RelationshipRole;
use crate::civil::rules::naming;
use crate::engine::command::CorrectPerson;
use crate::engine::command::provenance::DocumentKind;
use crate::engine::command::rejection::Rejection;
use crate::engine::event::EventKind;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::engine::state::view::ViewFault;
use crate::law::policy::{Denial, Resource};
use crate::mistakes::rules::duplicate::card_of_closed;
use crate::person::pin::Contradiction;
use crate::person::record::{PersonData, RelatedPerson};
use crate::person::state::reading::{current as address, guardianship};
use crate::person::version::PersonVersion;
use crate::{LinkEnding, MaritalStatus};

pub(crate) fn decide(work: &Work<'_>, command: &CorrectPerson) -> Decided {
    let Some(current) = work.named(&command.whose)? else {
        return Ok(Err(Rejection::PersonNotFound));
    };
    let restored = match work.has(Feature::GuardianshipLapses) {
        true => guardianship::as_stored(work.view, &current, command, work.today())?,
        false => None,
    };
    let command = restored.as_ref().unwrap_or(command);
    let restored = address::as_stored(work.view, &current, command, work.today())?;
    let command = restored.as_ref().unwrap_or(command);
    let completed = with_stored_terms(&current.data, command);
    let command = completed.as_ref().unwrap_or(command);
    if let Err(rejection) = allowed(work, command, &current)
        && !work.settles(&current)?
    {
        return Ok(Err(rejection));
    }
    if let Err(rejection) = fits(work, command, &current) {
        return Ok(Err(rejection));
    }
    if command.since.is_some()
        && let Some(field) = dated_change::unchangeable(&current.data, &command.data)
    {
        let field = format!("data.{field}");
        return Ok(Err(Rejection::NotChangeable { field }));
    }
    if let Some(field) = command.since.and(command.confirm.first()) {
        let field = format!("data.{}", field.info().name);
        return Ok(Err(Rejection::NotChangeable { field }));
    }
    let document = work.envelope.head.document.kind;
    if command.since.is_some()
        && document == DocumentKind::UpdateForm
        && !is_declared(&current.data, &command.data)
    {
        let command = work.envelope.command.name();
        return Ok(Err(Rejection::DocumentInsufficient { document, command }));
    }
    let corrected = match registered::decide(work, command, &current)? {
        Ok(corrected) => corrected,
        Err(rejection) => return Ok(Err(rejection)),
    };
    if let Some(field) = held(work, &current, &corrected.rest)? {
        let field = field.to_owned();
        return Ok(Err(Rejection::HeldByLink { field }));
    }
    if work.has(Feature::FamiliesFromForms)
        && let Some(field) = revived(work, &current, &command.data)?
    {
        let field = field.to_owned();
        return Ok(Err(Rejection::HeldByLink { field }));
    }
    let mut version = work.successor(&current);
    if !planted(SeededBug::CorrectionForgotten) {
        version.data = corrected.data;
    }
    if let Err(rejection) = dated_change::place(work, &current, &mut version)? {
        return Ok(Err(rejection));
    }
    let due = findings::due(work.units, &current, &version.data);
    if current.is_test() && !due.is_empty() {
        // Whoever does not exist gets no number of those who do.
        let what = Contradiction::PlaceCode;
        return Ok(Err(Rejection::PinContradictsRecord { what }));
    }
    let (before, after) = (&current.data, &command.data);
    if before.cmnd != after.cmnd
        && !current.is_test()
        && let Some(cmnd) = &after.cmnd
        && let Some(holder) = work.view.person_by_cmnd(cmnd)?
        && work.record(holder)?.merged_into() != Some(current.person)
    {
        return Ok(Err(Rejection::CmndAlreadyRegistered));
    }
    // The change is lawful, and the number stays until the agency has decided on a new one.
    version.findings.extend(due);
    let event = match command.since {
        None => EventKind::PersonCorrected,
        Some(_) => EventKind::PersonChanged,
    };
    let given_up = before.cmnd.filter(|_| before.cmnd != version.data.cmnd);
    let mut change = Change::new(Vec::new(), Some(&current), version, event);
    if let Some(cmnd) = given_up.filter(|_| !current.is_test()) {
        change.then(card_of_closed(work, &current, cmnd)?);
    }
    Ok(Ok(change))
}

/// Keeps the hosts and earlier terms that a list or an older client does not send back. A
/// correction without a stay removes the last term only.
fn with_stored_terms(stored: &PersonData, command: &CorrectPerson) -> Option<CorrectPerson> {
    let stored = stored.temporary_residence.as_ref();
    let stored = stored.filter(|stay| stay.has_extras())?;
    let mut command = command.clone();
    let stay = &mut Arc::make_mut(&mut command.data).temporary_residence;
    *stay = match stay.take() {
        Some(sent) => Some(sent.completed_from(stored)),
        None => stored.retain(|term| term.from() != stored.from()),
    };
    Some(command)
}

fn allowed(
    work: &Work<'_>,
    command: &CorrectPerson,
    current: &PersonVersion,
) -> Result<(), Rejection> {
    work.allowed(&Resource::Record {
        data: &current.data,
        day: work.today(),
    })?;
    if registered::moves(work, &current.data, &command.data, work.today()) {
        let denial = Denial::HomeElsewhere;
        return Err(Rejection::NotAllowed { denial });
    }
    Ok(())
}

fn fits(
    work: &Work<'_>,
    command: &CorrectPerson,
    current: &PersonVersion,
) -> Result<(), Rejection> {
    if current.version != command.expected_version && !planted(SeededBug::VersionNotCompared) {
        return Err(Rejection::VersionConflict {
            current: current.version,
        });
    }
    work.listed(Some(&current.data), &command.data)?;
    if command.since.is_some_and(|since| since > work.today()) {
        return Err(Rejection::DateInFuture {
            field: String::from("since"),
        });
    }
    if command.data.birth_date.certainly_after(work.today()) {
        return Err(Rejection::DateInFuture {
            field: String::from("data.birth_date"),
        });
    }
    if current
        .death
        .as_ref()
        .is_some_and(|death| death.date.certainly_before(command.data.birth_date))
    {
        return Err(Rejection::DeathBeforeBirth);
    }
    Ok(())
}

/// Whether nothing changes but what a person may declare: religion, and how somebody is called and reached. On name, sex, nationality and ethnicity an office or a court
/// has decided, and its paper says so (Law 60/2014/QH13 Art. 3).
fn is_declared(before: &PersonData, after: &PersonData) -> bool {
    before.name == after.name
        && before.sex == after.sex
        && before.nationalities == after.nationalities
        && before.ethnicity == after.ethnicity
}

/// What a correction would change that follows from the links of the record, or from a registered residence. How kin is called may be corrected, and not who it is.
/// Links and households from forms follow the correction instead.
pub(crate) fn held(
    work: &Work<'_>,
    current: &PersonVersion,
    after: &PersonData,
) -> Result<Option<&'static str>, ViewFault> {
    let before = &current.data;
    if current.official_residence().is_some() {
        if before.permanent_residence != after.permanent_residence {
            return Ok(Some("data.permanent_residence"));
        }
        if before.household != after.household {
            return Ok(Some("data.household"));
        }
    }
    let links = || {
        current
            .links
            .iter()
            .filter(|link| link.holds() && !link.from_forms)
    };
    let married = links().any(|link| link.tie == RelationshipRole::Spouse);
    if married && before.marital_status != after.marital_status {
        return Ok(Some("data.marital_status"));
    }
    let items = [
        (
            "data.spouse",
            RelationshipRole::Spouse,
            &before.spouse,
            &after.spouse,
        ),
        (
            "data.father",
            RelationshipRole::Parent,
            &before.father,
            &after.father,
        ),
        (
            "data.mother",
            RelationshipRole::Parent,
            &before.mother,
            &after.mother,
        ),
        (
            "data.legal_representative",
            RelationshipRole::Guardian,
            &before.legal_representative,
            &after.legal_representative,
        ),
    ];
    // Somebody may have been given another number since: it is the person that counts.
    let named = |item: &Option<RelatedPerson>| {
        let pin = item.as_ref().and_then(|item| item.pin);
        pin.map_or(Ok(None), |pin| work.view.person_by_pin(&pin))
    };
    for (field, tie, before, after) in items {
        let who = named(before)?;
        let linked = links().any(|link| link.tie == tie && Some(link.person) == who);
        if linked && named(after)? != who {
            return Ok(Some(field));
        }
    }
    Ok(None)
}

/// The field in which a correction would deny that a divorce or a death has ended a marriage.
fn revived(
    work: &Work<'_>,
    current: &PersonVersion,
    after: &PersonData,
) -> Result<Option<&'static str>, ViewFault> {
    if current.data.marital_status != Some(MaritalStatus::DivorcedOrWidowed)
        || after.marital_status == current.data.marital_status
    {
        return Ok(None);
    }
    for link in current
        .links
        .iter()
        .filter(|link| link.tie == RelationshipRole::Spouse)
    {
        if link.ended.iter().any(|end| {
            matches!(
                end.how,
                LinkEnding::Divorce | LinkEnding::Death | LinkEnding::Remarriage
            )
        }) {
            // The only other truth is a later marriage with somebody else.
            let is_later = match (after.marital_status, &after.spouse) {
                (Some(MaritalStatus::Married), Some(spouse)) => {
                    !naming::means(work, spouse, &work.record(link.person)?)?
                }
                _ => false,
            };
            if !is_later {
                return Ok(Some("data.marital_status"));
            }
        }
    }
    Ok(None)
}
