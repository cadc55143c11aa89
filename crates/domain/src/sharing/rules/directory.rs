//! Changes to organisations, officers and purposes, and approvals of searches.

use super::two_officers;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::law::policy::Resource;
use crate::sharing::directory::{
    ApprovalCommand, Details, DirectoryChange, DirectoryKey, DirectoryRule, DirectoryValue,
    DirectoryView as _, Entry, EntryKind, EntryVersion, Terms,
};
use crate::{Accepted, Command, Mutation, Rejection, VersionNumber, ViewFault};

pub(crate) fn decide(work: &Work<'_>, command: &DirectoryChange, terms: Option<&Terms>) -> Decided {
    if let Err(rejection) = enabled(work).and_then(|()| work.allowed(&Resource::Units)) {
        return Ok(Err(rejection));
    }
    let entry = &command.entry;
    let before = work.view.entry(entry.kind(), &entry.id)?;
    let current = before.as_ref().map_or(VersionNumber(0), |it| it.version);
    if current != command.expected_version {
        return Ok(Err(Rejection::VersionConflict { current }));
    }
    let number = current.0.saturating_add(1);
    let terms = terms.or(before.as_ref().map(|it| &it.terms));
    let mut version = EntryVersion {
        entry: entry.clone(),
        version: VersionNumber(number),
        provenance: work.provenance(),
        terms: terms.cloned().unwrap_or_default(),
        pending: None,
        sponsor: None,
        grantor: None,
    };
    let approves = |before| two_officers::approves(before, &version);
    if let Some(rule) = broken_rule(work, entry, before.as_ref().is_some_and(approves))? {
        return Ok(Err(Rejection::DirectoryRefused { rule }));
    }
    if work.has(Feature::AccountApproval) {
        let may_vouch = !(entry.suspended && work.has(Feature::Grantors));
        two_officers::await_approval(before.as_ref(), &mut version, may_vouch);
    }
    if work.has(Feature::Grantors) {
        version.grantor = version.next_grantor(before.as_ref());
    }
    let entry = &version.entry.clone();
    let put = |at, version| {
        let key = DirectoryKey::Entry(entry.kind(), entry.id.clone(), at);
        Mutation::SetDirectory(key, Some(DirectoryValue::Entry(Box::new(version))))
    };
    let bind = |entry: &Entry, holder| {
        let key = DirectoryKey::Subject(entry.subject()?.clone());
        Some(Mutation::SetDirectory(key, holder))
    };
    let mut mutations = Vec::new();
    if let Some(before) = before {
        if before.entry.subject() != entry.subject() {
            mutations.extend(bind(&before.entry, None));
        }
        mutations.push(put(Some(current), before));
    }
    mutations.extend(bind(entry, Some(DirectoryValue::Officer(entry.id.clone()))));
    mutations.push(put(None, version));
    let accepted = Accepted::Recorded(None, number);
    Ok(Ok(Change::without_version(accepted, mutations)))
}

pub(crate) fn decide_approval(work: &Work<'_>, command: &ApprovalCommand) -> Decided {
    if let Err(rejection) = enabled(work).and_then(|()| work.allowed(&Resource::Units)) {
        return Ok(Err(rejection));
    }
    let submitter = &work.envelope.actor.principal;
    let unused = match command.decide(work.view, submitter, work.time)? {
        Ok((_, unused)) => unused,
        Err(rule) => return Ok(Err(Rejection::DirectoryRefused { rule })),
    };
    let key = DirectoryKey::Approvals(command.officer.as_ref().unwrap_or(submitter).clone());
    let value = (!unused.is_empty()).then_some(DirectoryValue::Approvals(unused));
    Ok(Ok(Change::without_version(
        Accepted::Recorded(None, 1),
        vec![Mutation::SetDirectory(key, value)],
    )))
}

/// Refuses an office code that contradicts the actor's entry.
pub(crate) fn at_own_office(work: &Work<'_>) -> Result<Result<(), Rejection>, ViewFault> {
    let envelope = work.envelope;
    // The service writes the office code of a search approval. A retried queued command keeps the
    // office that took it in, wherever its reviewer sits.
    if !work.has(Feature::OfficeCodes)
        || matches!(envelope.command, Command::Approval(_))
        || work.queued().is_some_and(|it| it.attempt > 1)
    {
        return Ok(Ok(()));
    }
    let entry = work
        .view
        .entry(EntryKind::Officer, &envelope.actor.principal)?;
    Ok(match entry.and_then(|it| it.terms.office) {
        Some(office) if office != envelope.head.office => Err(Rejection::DirectoryRefused {
            rule: DirectoryRule::OtherOffice,
        }),
        _ => Ok(()),
    })
}

pub(crate) fn enabled(work: &Work<'_>) -> Result<(), Rejection> {
    if work.features.level < work.envelope.command.required_level() {
        let rule = DirectoryRule::NotEnabled;
        return Err(Rejection::DirectoryRefused { rule });
    }
    Ok(())
}

fn broken_rule(
    work: &Work<'_>,
    entry: &Entry,
    is_approval: bool,
) -> Result<Option<DirectoryRule>, ViewFault> {
    let (view, actor) = (work.view, &work.envelope.actor.principal);
    Ok(match &entry.details {
        Details::Purpose(_) => None,
        Details::Organisation(organisation) => {
            for purpose in &organisation.purposes {
                if view.entry(EntryKind::Purpose, purpose)?.is_none() {
                    return Ok(Some(DirectoryRule::PurposeUnknown));
                }
            }
            let own = view.entry(EntryKind::Officer, actor)?;
            let own = own.as_ref().and_then(|own| own.entry.officer());
            let is_own = own.is_some_and(|own| own.organisation == entry.id);
            (entry.suspended && is_own).then_some(DirectoryRule::OwnEntry)
        }
        Details::Officer(_) if entry.id == *actor && !is_approval => Some(DirectoryRule::OwnEntry),
        Details::Officer(officer) => {
            if view
                .entry(EntryKind::Organisation, &officer.organisation)?
                .is_none()
            {
                return Ok(Some(DirectoryRule::OrganisationUnknown));
            }
            let holder = entry
                .subject()
                .map_or(Ok(None), |it| view.subject_holder(it))?;
            let is_taken = holder.is_some_and(|holder| holder != entry.id);
            is_taken.then_some(DirectoryRule::SubjectTaken)
        }
    })
}
