//! Officers as persons on record, and that they decide on nobody close to them.

mod register;

pub(crate) use register::OfficerLinks;

use crate::civil::link::{Link, LinkEnding};
use crate::civil::rules::kinship::{Line, kinship};
use crate::engine::command::Command;
use crate::engine::command::rejection::Rejection;
use crate::engine::event::EventKind;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::engine::state::view::ViewFault;
use crate::law::policy::Denial;
use crate::person::person_ref::PersonRef;
use crate::person::version::PersonVersion;
use crate::registers::officer::NameOfficer;
use crate::residence::moves::MoveView as _;

pub(crate) fn name(work: &Work<'_>, command: &NameOfficer) -> Decided {
    let current = match work.on_record(&command.pin.into())? {
        Ok(current) => current,
        Err(rejection) => return Ok(Err(rejection)),
    };
    if current.version != command.expected_version {
        let current = current.version;
        return Ok(Err(Rejection::VersionConflict { current }));
    }
    let mut version = work.successor(&current);
    if let Some(principal) = &command.principal {
        // Whoever could say whose name the own one is could say that it is a stranger's.
        if *principal == work.envelope.actor.principal {
            let denial = Denial::OwnAffair;
            return Ok(Err(Rejection::NotAllowed { denial }));
        }
        let holder = work.view.officer(principal)?;
        if holder.is_some_and(|holder| holder != current.person) {
            return Ok(Err(Rejection::OfficerNamed));
        }
    }
    version.officer.clone_from(&command.principal);
    let event = EventKind::OfficerNamed;
    Ok(Ok(Change::new(Vec::new(), Some(&current), version, event)))
}

/// Whether the actor may decide on those whom the command is about: not on the own record, nor on that of a spouse, parent, child, brother or sister, or of whoever is
/// under the own guardianship, as far as they are linked (Law 36/2018/QH14 Art. 20 and 23). Who has no record here is not known to be related to anybody.
pub(crate) fn may_decide(work: &Work<'_>) -> Result<Result<(), Rejection>, ViewFault> {
    let command = &work.envelope.command;
    let mut named = Vec::new();
    let subject = command.subject();
    let mut whose: Vec<_> = subject.into_iter().chain(command.judged_with()).collect();
    whose.extend(command.others().map(|pin| PersonRef::Pin(*pin)));
    whose.extend(crate::applications::rules::applicant(work)?.map(PersonRef::Pin));
    if let Command::AnswerMove(answer) = command
        && let Some(open) = work.view.move_request(answer.number)?
    {
        whose.extend(open.request.members.iter().map(|it| PersonRef::Pin(it.pin)));
    }
    if let Command::CorrectPerson(command) = command {
        // Whoever is to name the officer as kin from now on is close, too.
        let data = &command.data;
        let kin = [
            &data.father,
            &data.mother,
            &data.spouse,
            &data.legal_representative,
        ];
        let pins = kin.into_iter().flatten().filter_map(|kin| kin.pin);
        named.extend(pins);
    }
    if whose.is_empty() {
        return Ok(Ok(()));
    }
    let Some(officer) = work.view.officer(&work.envelope.actor.principal)? else {
        return Ok(Ok(()));
    };
    let officer = work.record(officer)?;
    let mut own = false;
    for pin in named {
        own |= work.view.person_by_pin(&pin)? == Some(officer.person);
    }
    if own {
        let denial = Denial::OwnAffair;
        return Ok(Err(Rejection::NotAllowed { denial }));
    }

    for whose in whose {
        if let Some(person) = work.named(&whose)?
            && is_close(work, &officer, &person)?
        {
            let denial = Denial::OwnAffair;
            return Ok(Err(Rejection::NotAllowed { denial }));
        }
    }
    Ok(Ok(()))
}

/// Whether [`may_decide`] refuses the actor every command about this person.
pub(crate) fn is_own_affair(work: &Work<'_>, person: &PersonVersion) -> Result<bool, ViewFault> {
    match work.view.officer(&work.envelope.actor.principal)? {
        Some(officer) => is_close(work, &work.record(officer)?, person),
        None => Ok(false),
    }
}

fn is_close(
    work: &Work<'_>,
    officer: &PersonVersion,
    person: &PersonVersion,
) -> Result<bool, ViewFault> {
    // A spouse or ward stays close after a death.
    let is_tie = |it: &Link| {
        it.person == person.person && it.ending().is_none_or(|how| how == LinkEnding::Death)
    };
    let is_wider = work.has(Feature::OneKinship);
    let [ours, theirs] = [officer, person].map(|it| {
        let household = it.household().map(|it| work.household(it)).transpose()?;
        Line::new(it, [], is_wider).listed(work, household.as_ref())
    });
    let kin = kinship(&ours?, &theirs?);
    Ok(officer.person == person.person
        || officer.links.iter().any(is_tie)
        || kin.is_sibling
        || is_wider && (kin.is_immediate || kin.is_step))
}
