//! Decides the steps of applications, and follows the commands that affect them.

pub(crate) mod approval;
mod filing;
mod register;
mod steps;
mod tally;

pub(crate) use register::Applications;

use super::{
    ANSWER_DAYS, Application, ApplicationAction as Action, ApplicationCommand, ApplicationId,
    ApplicationRule, ApplicationState, ApplicationView as _, HistoryEntry, INVITATION_DAYS,
};
use crate::cards::Calendar;
use crate::engine::rules::change::Change;
use crate::engine::rules::judged_subject;
use crate::engine::rules::work::{Decided, Work};
use crate::law::policy::{self, Denial, Resource};
use crate::registers::rules::Read;
use crate::registers::state::parents::kept_record;
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::sharing::rules::directory::enabled;
use crate::{Accepted, Command, CommandName, Mutation, Pin, Reason, Rejection, Role};

/// From this hour on, "the same day" is the next working day.
const CLOSING_HOUR: i64 = 15;

/// Why a step ended early.
enum Stop {
    Refused(Rejection),
    Unreadable(crate::ViewFault),
}

impl<R: Into<Rejection>> From<R> for Stop {
    fn from(rejection: R) -> Self {
        Self::Refused(rejection.into())
    }
}

impl From<crate::ViewFault> for Stop {
    fn from(fault: crate::ViewFault) -> Self {
        Self::Unreadable(fault)
    }
}

/// Separates a refusal from a failure to read.
fn settled<T>(result: Result<T, Stop>) -> Read<Result<T, Rejection>> {
    match result {
        Ok(value) => Ok(Ok(value)),
        Err(Stop::Refused(rejection)) => Ok(Err(rejection)),
        Err(Stop::Unreadable(fault)) => Err(fault),
    }
}

fn require(holds: bool, rule: ApplicationRule) -> Result<(), Rejection> {
    holds.then_some(()).ok_or(rule.into())
}

pub(crate) fn decide(work: &Work<'_>, command: &ApplicationCommand) -> Decided {
    settled(step(work, command))
}

fn step(work: &Work<'_>, command: &ApplicationCommand) -> Result<Change, Stop> {
    enabled(work)?;
    authorise(work, command)??;
    let accepted = Accepted::Recorded(judged_subject(work)?.map(|(person, _)| person), 1);
    if command.action.name() == CommandName::DecideApplication {
        return Ok(Change::without_version(
            accepted,
            steps::by_office(work, command)?,
        ));
    }
    let citizen = command.citizen.map_or(Ok(None), |pin| work.person(&pin))?;
    let citizen = citizen.ok_or(Rejection::PersonNotFound)?;
    require(!citizen.is_gone(), ApplicationRule::NotEntitled)?;
    if command.action == Action::File {
        let mut counters = work.counters;
        let mutations = filing::file(work, command, &citizen, &mut counters)?;
        return Ok(Change::finished(accepted, mutations, counters));
    }
    Ok(Change::without_version(
        accepted,
        steps::by_citizen(work, command, &citizen)?,
    ))
}

/// Authorises a step or its retry. The engine has checked that a citizen acts for themselves.
pub(crate) fn authorise(
    work: &Work<'_>,
    command: &ApplicationCommand,
) -> Read<Result<(), Rejection>> {
    if command.action.name() == CommandName::DecideApplication {
        let allowed = work.allowed(&Resource::UnreadRecord);
        return Ok(allowed.and(settled(of_office(work, command.id))?.map(drop)));
    }
    if command.portal.is_some() != (work.envelope.actor.role == Role::Agency) {
        let denial = Denial::Role;
        return Ok(Err(Rejection::NotAllowed { denial }));
    }
    Ok(work.allowed(&Resource::Units))
}

/// Reads an application of the actor's area. Those of other areas look like none.
fn of_office(work: &Work<'_>, id: ApplicationId) -> Result<Application, Stop> {
    let decides = |application: &Application| {
        let action = policy::Action::Submit(CommandName::DecideApplication);
        let office = Resource::Address(&application.filing.place);
        policy::decide_with(
            work.features,
            work.units,
            &work.envelope.actor,
            action,
            &office,
        )
        .is_ok()
    };
    Ok(work
        .view
        .application(id)?
        .filter(decides)
        .ok_or(ApplicationRule::Unknown)?)
}

/// The applicant of the application that an officer decides, who must not be close to the officer.
pub(crate) fn applicant(work: &Work<'_>) -> Read<Option<Pin>> {
    let id = match (&work.envelope.command, &work.envelope.head.approval) {
        (_, Some(approval)) => approval.id,
        (Command::Application(step), _) if step.citizen.is_none() => step.id,
        _ => return Ok(None),
    };
    let Some(application) = work.view.application(id)? else {
        return Ok(None);
    };
    Ok(kept_record(work.view, application.applicant)?.and_then(|person| person.pin))
}

impl Application {
    /// Adds a step of the command's actor to the history.
    fn record(
        &mut self,
        work: &Work<'_>,
        action: Action,
        note: Option<Reason>,
        party: Option<u32>,
    ) {
        self.history.push(HistoryEntry {
            action,
            time: work.time,
            by: Some(work.envelope.actor.principal.clone()),
            note,
            party,
        });
    }

    /// Enters a state and starts its period, unless it is already in that state.
    fn enter(&mut self, work: &Work<'_>, state: ApplicationState) -> Read<()> {
        if self.state != state {
            self.start(work, state)?;
        }
        Ok(())
    }

    fn start(&mut self, work: &Work<'_>, state: ApplicationState) -> Read<()> {
        let today = work.today();
        let calendar = || Calendar::from_year(work.view, today.year());
        self.until = match state {
            ApplicationState::AwaitingAgreement | ApplicationState::MoreAsked => {
                calendar()?.after(today, ANSWER_DAYS)
            }
            ApplicationState::Invited => today.days_later(INVITATION_DAYS),
            ApplicationState::Submitted => {
                let calendar = calendar()?;
                let hour = (work.time.get() - today.midnight_in_viet_nam().get()) / 3_600_000;
                let is_shut = hour >= CLOSING_HOUR || !calendar.is_working_day(today);
                let days = self.filing.procedure.row().working_days;
                calendar.after(today, days.max(is_shut.into()))
            }
            _ => today,
        };
        (self.state, self.since) = (state, today);
        Ok(())
    }
}

/// The mutations that replace an application and its index entries.
fn store(before: Option<&Application>, after: Application) -> Vec<Mutation> {
    let (mut old, mut new) = (
        before.map(Application::index).unwrap_or_default(),
        after.index(),
    );
    old.retain(|entry| !new.contains(entry));
    let key = DirectoryKey::Application(after.id);
    new.push((key, DirectoryValue::Application(Box::new(after))));
    let removed = old
        .into_iter()
        .map(|(key, _)| Mutation::SetDirectory(key, None));
    removed
        .chain(new.into_iter().map(|(key, value)| set(key, value)))
        .collect()
}

const fn set(key: DirectoryKey, value: DirectoryValue) -> Mutation {
    Mutation::SetDirectory(key, Some(value))
}
