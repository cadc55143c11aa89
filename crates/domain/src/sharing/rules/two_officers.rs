//! Decisions that need two people: which accounts count as one, and how accounts are approved.

use crate::cards::{CardStep, CardView as _};
use crate::engine::rules::work::Work;
use crate::law::policy::Denial;
use crate::sharing::directory::{Details, DirectoryView as _, EntryVersion, Officer};
use crate::{Command, Principal, Rejection, Role, ViewFault};

/// Refuses the actor as the second officer of a step that `first` took.
pub(crate) fn may_follow(
    work: &Work<'_>,
    first: &Principal,
) -> Result<Result<(), Rejection>, ViewFault> {
    let actor = &work.envelope.actor.principal;
    let denial = if first == actor {
        Denial::OwnRecord
    } else if work.view.may_be_one_person(first, actor)? {
        Denial::SameSponsor
    } else {
        return Ok(Ok(()));
    };
    Ok(Err(Rejection::NotAllowed { denial }))
}

/// Applies [`may_follow`] to the approval or review of a card file.
pub(crate) fn may_pass_card(work: &Work<'_>) -> Result<Result<(), Rejection>, ViewFault> {
    let Command::Card(command) = &work.envelope.command else {
        return Ok(Ok(()));
    };
    let is_review = command.step.name().is_review();
    let file = match command.card {
        _ if !is_review && command.step != CardStep::Approve => None,
        Some(id) => work.view.card(id)?,
        None => match work.view.person_by_pin(&command.pin)? {
            Some(person) => work.view.latest_card(person)?,
            None => None,
        },
    };
    for file in file.iter() {
        let checks = match command.step {
            CardStep::Review(decision) => file.checks.covered_by(decision),
            _ => Vec::new(),
        };
        let officers = checks.into_iter().flat_map(|it| &it.officer);
        for first in officers.chain(&file.captured_by) {
            if let Err(rejection) = may_follow(work, first)? {
                return Ok(Err(rejection));
            }
        }
    }
    Ok(Ok(()))
}

/// Whether `new` approves the change that another officer proposed in `before`, and does no more.
pub(crate) fn approves(before: &EntryVersion, new: &EntryVersion) -> bool {
    before.pending.is_some()
        && before.pending.as_ref() == new.entry.officer()
        && before.provenance.actor.principal != new.provenance.actor.principal
        && (before.entry.suspended, &before.terms) == (new.entry.suspended, &new.terms)
}

/// Holds back the part of a new version that needs a second officer, and sets its sponsor.
/// With `may_vouch`, another officer approves an account by submitting it unchanged.
pub(crate) fn await_approval(
    before: Option<&EntryVersion>,
    new: &mut EntryVersion,
    may_vouch: bool,
) {
    if before.is_some_and(|before| approves(before, new)) {
        return;
    }
    let author = &new.provenance.actor.principal;
    new.sponsor = before.and_then(|before| {
        let vouches = may_vouch && new.repeats(before);
        before.sponsor.clone().filter(|it| it == author || !vouches)
    });
    let Details::Officer(officer) = &mut new.entry.details else {
        return;
    };
    let is_privileged = matches!(officer.role, Role::Centre | Role::Auditor);
    let in_force = match before.and_then(|it| it.entry.officer()) {
        _ if officer.subject.is_none() => return,
        Some(old) if old.subject != officer.subject => old.clone(),
        Some(old) if is_privileged && old.role != officer.role => old.clone(),
        Some(_) => return,
        None if is_privileged => Officer {
            subject: None,
            ..officer.clone()
        },
        None => {
            new.sponsor = Some(author.clone());
            return;
        }
    };
    new.pending = Some(std::mem::replace(officer, in_force));
}
