//! Saves drafts and reserves PINs.

mod deletions;
mod register;

pub(crate) use register::Drafts;

use super::directory::enabled;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::law::policy::Resource;
use crate::person::rules::allotment::{allot_in, bucket_of};
use crate::sharing::directory::{DirectoryKey, DirectoryRule, DirectoryValue, DirectoryView as _};
use crate::sharing::drafts::is_deleted_for;
use crate::sharing::drafts::{
    Draft, DraftKind, DraftVersion, DraftView as _, ReservePin, record_of_alias,
};
use crate::{
    Accepted, AreaCode, CommandName, EventKind, LegalBasis, Mutation, PersonId, PersonRef,
    PersonVersion, Reason, Rejection, VersionNumber, ViewFault,
};

/// What a version takes beside its content.
const OVERHEAD_BYTES: u64 = 512;

pub(crate) fn save(work: &Work<'_>, draft: &Draft) -> Decided {
    if let Err(rejection) = enabled(work).and_then(|()| work.allowed(&Resource::UnreadRecord)) {
        return Ok(Err(rejection));
    }
    let holder = draft
        .pin
        .map(|pin| work.on_record(&PersonRef::Pin(pin)))
        .transpose()?;
    let mut person = match holder.transpose() {
        Ok(holder) => holder.map(|it| it.person),
        Err(rejection) => return Ok(Err(rejection)),
    };
    let before = work.view.draft(draft.kind, &draft.id, None)?;
    if let Some(before) = &before {
        let holder = before.draft.pin.map_or(Ok(None), |pin| work.person(&pin))?;
        if let Err(rejection) = work.allowed(&before.resource(holder.as_ref(), work.today())) {
            return Ok(Err(rejection));
        }
        person = before.person.or(person);
    }
    let old = before.as_ref().map(|it| &it.draft);
    let current = old.map_or(VersionNumber(0), |it| it.version);
    if current != draft.version {
        return Ok(Err(Rejection::VersionConflict { current }));
    }
    let is_alias = draft.kind == DraftKind::Person;
    let names_another =
        record_of_alias(&work.counters, draft.id.as_str()).is_some_and(|id| Some(id) != person);
    let is_rebound = old.is_some_and(|old| old.pin.is_some() && old.pin != draft.pin);
    if draft.kind == DraftKind::Pin || is_rebound || is_alias && names_another {
        return Ok(Err(Rejection::DraftRefused));
    }
    let mut index = None;
    let (mut was_hidden, mut record) = (old.is_some_and(|it| it.hidden), None);
    if let Some(person) = person.filter(|_| is_alias) {
        if work
            .view
            .alias(person)?
            .is_some_and(|(id, _)| id != draft.id)
        {
            return Ok(Err(Rejection::DraftRefused));
        }
        if Feature::DeletionIsRequest.indexes(work.features, person) {
            record = Some(work.record(person)?).filter(|it| !it.is_closed());
        }
        if record.is_some() {
            was_hidden = is_deleted_for(work.view, person, &work.envelope.actor.principal)?;
        }
        // Only the centre hides a registered person, or shows one again.
        if (draft.hidden || was_hidden)
            && let Err(rejection) = work.allowed(&Resource::Units)
        {
            return Ok(Err(rejection));
        }
        index = Some((
            DirectoryKey::Alias(person),
            DirectoryValue::Alias(draft.id.clone(), draft.hidden),
        ));
    }
    let subject = draft
        .pin
        .map_or(Ok(None), |pin| work.view.person_by_pin(&pin))?;
    // The quota must not keep a person from being deleted.
    let deletes = draft.hidden && !was_hidden && (old.is_some() || person.is_some());
    let usage = match charge(work, draft)? {
        Ok(usage) => usage,
        Err(_) if deletes => None,
        Err(rejection) => return Ok(Err(rejection)),
    };
    let mut change = store(work, draft.clone(), subject, before, index);
    change.then(usage);
    if let Some(record) = record.filter(|_| draft.hidden != was_hidden) {
        follow_deletion(work, &mut change, &record, draft.hidden)?;
    }
    Ok(Ok(change))
}

/// Repeats a deletion from before feature level 4, so that it becomes a request to void.
pub(crate) fn repeat_deletion(
    work: &Work<'_>,
    record: &PersonVersion,
    saved: DraftVersion,
) -> Result<Change, ViewFault> {
    let mut change = store(
        work,
        saved.draft.clone(),
        Some(record.person),
        Some(saved),
        None,
    );
    follow_deletion(work, &mut change, record, true)?;
    Ok(change)
}

/// Opens the request to void a deleted person, or withdraws the actor's own. A deletion is always
/// accepted: obstacles to voiding are checked when the second officer decides.
fn follow_deletion(
    work: &Work<'_>,
    change: &mut Change,
    record: &PersonVersion,
    deletes: bool,
) -> Result<(), ViewFault> {
    let request = record
        .void_request()
        .map(|it| work.version_at(record.person, it))
        .transpose()?;
    let mut version = work.successor(record);
    let (command, reason) = match request.map(|it| it.provenance.actor.principal) {
        None if deletes => {
            version.request_void();
            (
                CommandName::RequestVoid,
                crate::legacy::migration::Repair::VoidRequested.reason(),
            )
        }
        Some(author) if !deletes && author == work.envelope.actor.principal => {
            version.withdraw_void();
            (
                CommandName::WithdrawVoid,
                "no longer deleted by another system",
            )
        }
        _ => return Ok(()),
    };
    version.provenance.command = command;
    version.provenance.legal_basis = LegalBasis::Correction;
    version.provenance.reason = Reason::new(reason).ok();
    change.also(record, version, EventKind::PersonCorrected);
    Ok(())
}

/// Counts a version towards its author's daily quota.
fn charge(
    work: &Work<'_>,
    draft: &Draft,
) -> Result<Result<Option<Mutation>, Rejection>, ViewFault> {
    if !work.has(Feature::DraftQuota) {
        return Ok(Ok(None));
    }
    let actor = &work.envelope.actor;
    let key = DirectoryKey::DraftBytes(actor.principal.clone(), work.today());
    let used = work.view.number(&key)?.unwrap_or(0) + draft.content.len() as u64 + OVERHEAD_BYTES;
    let quota_mib = match actor.role.area() {
        Some(AreaCode::Ward(_)) => 8,
        Some(_) => 64,
        None => 256,
    };
    if used > quota_mib << 20 {
        let rule = DirectoryRule::DraftQuota;
        return Ok(Err(Rejection::DirectoryRefused { rule }));
    }
    let used = Some(DirectoryValue::Number(used));
    Ok(Ok(Some(Mutation::SetDirectory(key, used))))
}

pub(crate) fn reserve(work: &Work<'_>, command: &ReservePin) -> Decided {
    if let Err(rejection) =
        enabled(work).and_then(|()| work.allowed(&Resource::BirthPlace(&command.place)))
    {
        return Ok(Err(rejection));
    }
    if let Some(taken) = work.view.draft(DraftKind::Pin, &command.id, None)? {
        return Ok(Err(Rejection::VersionConflict {
            current: taken.draft.version,
        }));
    }
    if command.birth_date.certainly_after(work.today()) {
        return Ok(Err(Rejection::DateInFuture {
            field: "birth_date".into(),
        }));
    }
    let bucket = bucket_of(
        work.units,
        &command.place,
        command.birth_date,
        command.sex,
        false,
    );
    Ok(allot_in(work, bucket, "")?.map(|pin| {
        let content = format!("\"{}\"", pin.as_str());
        let draft = Draft {
            kind: DraftKind::Pin,
            id: command.id.clone(),
            version: VersionNumber(0),
            pin: None,
            hidden: false,
            content,
        };
        store(
            work,
            draft,
            None,
            None,
            Some((DirectoryKey::Reserved(pin), DirectoryValue::Reserved)),
        )
    }))
}

fn store(
    work: &Work<'_>,
    mut draft: Draft,
    subject: Option<PersonId>,
    before: Option<DraftVersion>,
    index: Option<(DirectoryKey, DirectoryValue)>,
) -> Change {
    draft.version.0 = draft.version.0.saturating_add(1);
    let accepted = Accepted::Recorded(subject, draft.version.0);
    let version = DraftVersion {
        draft,
        person: before.as_ref().and_then(|it| it.person).or(subject),
        creator: before
            .as_ref()
            .map_or(&work.envelope.actor, |it| &it.creator)
            .clone(),
        provenance: work.provenance(),
    };
    let entry = |at, it: DraftVersion| {
        (
            DirectoryKey::Draft(it.draft.kind, it.draft.id.clone(), at),
            DirectoryValue::Draft(Box::new(it)),
        )
    };
    let entries = [
        before.map(|it| entry(Some(it.draft.version), it)),
        Some(entry(None, version)),
        index,
    ];
    let mutations = entries
        .into_iter()
        .flatten()
        .map(|(key, value)| Mutation::SetDirectory(key, Some(value)));
    Change::without_version(accepted, mutations.collect())
}
