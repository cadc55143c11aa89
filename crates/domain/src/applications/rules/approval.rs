//! Closes an application in the log entry of the command that carries it out.

use banyan_seeded_bugs::{SeededBug, planted};

use super::{Stop, filing, of_office, require, settled, store, tally};
use crate::applications::{
    Agreement, Application, ApplicationAction as Action, ApplicationRule as Rule,
    ApplicationState as State, ApplicationView as _, Approval, Party, PartyRole, Procedure,
    speaks_for,
};
use crate::engine::gates::Feature;
use crate::engine::rules::nested;
use crate::engine::rules::work::Work;
use crate::registers::rules::Read;
use crate::registers::state::parents::kept_record;
use crate::residence::moves::{Move, MoveState};
use crate::residence::rules::permanent;
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::{Accepted, Command, Counters, JoinHousehold, Mutation, Rejection};

/// Checks that the command may approve the application that its head names, if it names one.
pub(crate) fn check(work: &Work<'_>) -> Read<Result<(), Rejection>> {
    let approval = work.envelope.head.approval.as_deref();
    settled(approval.map_or(Ok(()), |approval| may_approve(work, approval)))
}

fn may_approve(work: &Work<'_>, approval: &Approval) -> Result<(), Stop> {
    let application = of_office(work, approval.id)?;
    let (filing, command) = (&application.filing, &work.envelope.command);
    require(
        application.version() == approval.expected_version,
        Rule::Changed,
    )?;
    let is_ready = application.office_actions().contains(&Action::Approve);
    require(is_ready && work.queued().is_none(), Rule::NotNow)?;
    require(
        (filing.procedure.row().accepts)(command),
        Rule::OtherCommand,
    )?;
    let keeps_household = approval.household.as_ref().is_none_or(|approved| {
        filing
            .household
            .as_ref()
            .is_some_and(|filed| filed.with == approved.with)
    });
    require(
        command.named() == filing.command.named() && keeps_household,
        Rule::OtherPersons,
    )?;
    if filing.procedure.row().others == Some(PartyRole::Member) {
        require_authority(work, &application)?;
    }
    if filing.household.is_some() && approval.household.is_none() {
        return Ok(());
    }
    for party in &application.parties {
        if let (PartyRole::Head, Agreement::Agreed, Some(agreed)) =
            (party.role, party.agreement, party.person)
        {
            let head = work
                .person(&party.pin)?
                .map_or(Ok(None), |member| filing::head_of(work, &member))?;
            let agreed = kept_record(work.view, agreed)?.map(|person| person.person);
            require(head == agreed, Rule::HeadChanged)?;
        }
    }
    Ok(())
}

/// The applicant must still speak for each child who was not asked.
fn require_authority(work: &Work<'_>, application: &Application) -> Result<(), Stop> {
    let applicant = kept_record(work.view, application.applicant)?.ok_or(Rule::NotEntitled)?;
    for pin in application.filing.command.applied_for() {
        let is_asked = |party: &Party| party.role == PartyRole::Member && party.pin == pin;
        if !application.parties.iter().any(is_asked)
            && let Some(child) = work.person(&pin)?
        {
            require(
                speaks_for(work.view, &applicant, child.person, work.today())?,
                Rule::NotEntitled,
            )?;
        }
    }
    Ok(())
}

/// Adds what an accepted command means for applications. A refusal refuses the whole command.
pub(crate) fn follow(
    work: &Work<'_>,
    accepted: &Accepted,
    mutations: &mut Vec<Mutation>,
    counters: &mut Counters,
) -> Read<Result<(), Rejection>> {
    // Nearly all commands of an import are registrations, which concern no application.
    if !work.has(Feature::Applications) || work.envelope.command.registration().is_some() {
        return Ok(Ok(()));
    }
    let request = mutations.iter().filter_map(|mutation| match mutation {
        Mutation::SetDirectory(_, Some(DirectoryValue::Move(request))) => Some(&**request),
        _ => None,
    });
    let requests = Vec::from_iter(request.cloned());
    for request in &requests {
        mutations.extend(follow_move(work, request)?);
    }
    match work.envelope.head.approval.as_deref() {
        Some(approval) => {
            if let Err(rejection) = settled(approve(
                work, approval, accepted, &requests, mutations, counters,
            ))? {
                return Ok(Err(rejection));
            }
        }
        None => mutations.extend(follow_marriage(work)?),
    }
    tally::follow(work, accepted, mutations, counters).map(Ok)
}

fn approve(
    work: &Work<'_>,
    approval: &Approval,
    accepted: &Accepted,
    requests: &[Move],
    mutations: &mut Vec<Mutation>,
    counters: &mut Counters,
) -> Result<(), Stop> {
    if let Some(household) = &approval.household {
        let pin = accepted.version().and_then(|child| child.pin);
        let join = JoinHousehold {
            pin: pin.ok_or(Rejection::PersonNotFound)?,
            with: household.with,
            to_head: household.to_head.clone(),
            date: work.today(),
            consented: true,
        };
        let command = Command::JoinHousehold(Box::new(join.clone()));
        let joined = nested::run(work, mutations, counters, command, |work| {
            permanent::join(work, &join)
        })??;
        mutations.extend(joined);
    }
    if planted(SeededBug::ApprovalLeavesOpen) {
        return Ok(());
    }
    let before = of_office(work, approval.id)?;
    let mut after = before.clone();
    let opened = requests
        .iter()
        .find(|request| request.state == MoveState::Open);
    (after.result, after.move_number) = (accepted.person(), opened.map(|request| request.number));
    after.enter(work, opened.map_or(State::Approved, |_| State::Transferred))?;
    after.record(work, Action::Approve, None, None);
    mutations.extend(store(Some(&before), after));
    Ok(())
}

/// The end of a move request closes the application that opened it.
fn follow_move(work: &Work<'_>, request: &Move) -> Read<Vec<Mutation>> {
    // The reason of a refusal is written for the other ward, and may be about any of the persons.
    let (action, state) = match request.state {
        MoveState::Open => return Ok(Vec::new()),
        MoveState::Completed => (Action::Complete, State::Approved),
        MoveState::Refused | MoveState::Withdrawn => (Action::Refuse, State::Refused),
        MoveState::Lapsed => (Action::Lapse, State::Lapsed),
    };
    let Some(before) = work
        .view
        .applications(&DirectoryKey::ApplicationOfMove(request.number))?
        .pop()
    else {
        return Ok(Vec::new());
    };
    let mut after = before.clone();
    after.enter(work, state)?;
    after.record(work, action, None, None);
    Ok(store(Some(&before), after))
}

/// A marriage that is registered at the counter closes the couple's applications for it.
fn follow_marriage(work: &Work<'_>) -> Read<Vec<Mutation>> {
    let (command, mut mutations) = (&work.envelope.command, Vec::new());
    if !(Procedure::Marriage.row().accepts)(command) {
        return Ok(mutations);
    }
    let is_for_it = |application: &&Application| {
        application.filing.procedure == Procedure::Marriage
            && application.state.is_pending()
            && application.filing.command.named() == command.named()
    };
    for pin in command.applied_for() {
        let Some(spouse) = work.person(&pin)? else {
            continue;
        };
        for before in work.view.filed_by(&spouse)?.iter().filter(is_for_it) {
            let mut after = before.clone();
            after.result = Some(spouse.person);
            after.enter(work, State::Approved)?;
            after.record(work, Action::Complete, None, None);
            mutations.extend(store(Some(before), after));
        }
    }
    Ok(mutations)
}
