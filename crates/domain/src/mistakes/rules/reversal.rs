//! Takes back an event, or corrects its date (ADR 0074).
//!
//! A reversal restores the facts that the event entered, in every record that it touched. Families
//! are then derived as after any command. Each new version names the one that it amends, so that
//! timelines and counts can skip or move the event.

mod authority;
mod death;
pub(crate) mod document;
mod event;
pub(crate) mod exactness;
mod fields;
mod links;
mod parting;
mod registered;
mod reinstatement;
mod residence;
mod stays;

pub(crate) use parting::part;

use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::mistakes::revision::{Amendment, EventEffect, Standing};
use crate::sharing::rules::two_officers;
use crate::{
    CalendarDate, Command, CommandName, DeathDate, Duplicate, DuplicateStep, EntryRef, Envelope,
    EventKind, PersonRef, PersonVersion, Rejection, RelationshipRole, Reversal, RevertEvent,
    RevertRule, RevertStep, ViewFault, VoidRecord, VoidStep,
};
use event::Event;

/// The event that a change amends.
pub(crate) struct Amends {
    /// The version that it made in the first record.
    pub(crate) event: PersonVersion,
    /// Its right date, or `None` if it is taken back.
    pub(crate) date: Option<DeathDate>,
}

/// Why a reversal does not proceed.
#[derive(Debug, thiserror::Error)]
enum Stop {
    #[error(transparent)]
    Refused(#[from] Rejection),
    #[error(transparent)]
    Fault(#[from] ViewFault),
}

impl From<RevertRule> for Stop {
    fn from(rule: RevertRule) -> Self {
        Self::Refused(Rejection::RevertRefused { rule, entry: None })
    }
}

fn separate<T>(result: Result<T, Stop>) -> Result<Result<T, Rejection>, ViewFault> {
    match result {
        Ok(value) => Ok(Ok(value)),
        Err(Stop::Refused(rejection)) => Ok(Err(rejection)),
        Err(Stop::Fault(fault)) => Err(fault),
    }
}

fn naming(rule: RevertRule, event: &PersonVersion) -> Stop {
    let entry = Some(EntryRef::Event {
        person: event.person,
        version: event.version,
        command: event.provenance.command,
        entered: event.day_entered(),
    });
    Rejection::RevertRefused { rule, entry }.into()
}

/// Refuses the reversal if there is a later event that depends on it.
fn blocked_by(later: Option<&PersonVersion>) -> Result<(), Stop> {
    later.map_or(Ok(()), |it| {
        // Merging the records again would not undo a parting.
        let is_final = it.revision.amends.is_some()
            || it.provenance.command == CommandName::PartRecords
            || matches!(
                it.provenance.command.metadata().reversal,
                Reversal::Never(_)
            );
        let rule = if is_final {
            RevertRule::HasFinalDependent
        } else {
            RevertRule::HasDependent
        };
        Err(naming(rule, it))
    })
}

pub(crate) fn decide(work: &Work<'_>, command: &RevertEvent) -> Decided {
    let mut decided = separate(take_step(work, command))?;
    // The later event may be in a history that the actor cannot read.
    if let Err(Rejection::RevertRefused {
        rule: RevertRule::HasDependent | RevertRule::HasFinalDependent,
        entry,
    }) = &mut decided
        && let Some(EntryRef::Event { person, .. }) = *entry
        && !work.may_see_all(&work.record(person)?)
    {
        *entry = None;
    }
    Ok(decided)
}

/// Authorises a retry against the record as the first try found it.
pub(crate) fn may_repeat(
    work: &Work<'_>,
    command: &RevertEvent,
    judged: &PersonVersion,
    day: CalendarDate,
) -> Result<Result<(), Rejection>, ViewFault> {
    separate(authority::of_office(work, command, judged, day))
}

/// Whether the command has the PIN of a merged record, and that record has another event under
/// the same version number. The officer may have read the number before the merge.
fn may_mean_closed(
    work: &Work<'_>,
    command: &RevertEvent,
    kept: &PersonVersion,
) -> Result<bool, ViewFault> {
    let pin = command.whose.pin().copied();
    for tie in kept.closed_records().filter(|_| pin.is_some()) {
        let theirs = work.history(tie.person)?;
        if theirs.iter().any(|it| it.pin == pin)
            && let Some(meant) = theirs.iter().find(|it| it.version == command.event)
        {
            let ours = work.view.version_at(kept.person, command.event)?;
            return Ok(ours.is_none_or(|it| {
                it.revision.entered_under != pin && !event::is_part_of(&it, meant)
            }));
        }
    }
    Ok(false)
}

/// Returns the refusal for a PIN or record number that leads to no history.
fn not_found(work: &Work<'_>, whose: PersonRef) -> Result<Stop, ViewFault> {
    if let PersonRef::Record(person) = whose
        && let Some(kept) = work.view.version(person)?.and_then(|it| it.merged_into())
        && work.may_see_all(&work.record(kept)?)
    {
        return Ok(RevertRule::Merged.into());
    }
    Ok(Rejection::PersonNotFound.into())
}

fn take_step(work: &Work<'_>, command: &RevertEvent) -> Result<Change, Stop> {
    let Some(current) = work.named(&command.whose)? else {
        return Err(not_found(work, command.whose)?);
    };
    authority::of_office(work, command, &current, work.today())?;
    if may_mean_closed(work, command, &current)? {
        return Err(RevertRule::Merged.into());
    }
    let (asked, open) = (
        Amendment {
            event: command.event,
            date: command.date,
        },
        current.revision.request,
    );
    let mut noted = work.successor(&current);
    noted.revision.request = match command.step {
        RevertStep::Withdraw if open.is_some_and(|it| it.0.event == asked.event) => None,
        RevertStep::Withdraw => return Err(RevertRule::NotRequested.into()),
        RevertStep::Request if open.is_some() => return Err(RevertRule::AlreadyRequested.into()),
        RevertStep::Request => {
            amend(
                work,
                Event::read(work, current.person, asked.event)?,
                asked.date,
            )?;
            Some((asked, noted.version))
        }
        RevertStep::Revert => {
            let event = Event::read(work, current.person, asked.event)?;
            authority::of_officer(work, command, &event)?;
            let reversal = event.subject().made.provenance.command.metadata().reversal;
            let change = amend(work, event, asked.date)?;
            if matches!(reversal, Reversal::RevertByTwo(_)) {
                let (_, request) = open
                    .filter(|it| it.0 == asked)
                    .ok_or(RevertRule::NeedsRequest)?;
                let first = work.version_at(current.person, request)?.provenance.actor;
                two_officers::may_follow(work, &first.principal)??;
            }
            return Ok(change);
        }
    };
    Ok(Change::new(
        Vec::new(),
        Some(&current),
        noted,
        EventKind::PersonCorrected,
    ))
}

/// Returns the change that takes an event back, or gives it a `date`. Authority is not checked.
fn amend(work: &Work<'_>, event: Event, date: Option<DeathDate>) -> Result<Change, Stop> {
    let (subject, effect) = (event.subject(), event.effect);
    if effect != EventEffect::Void {
        event.own().try_for_each(|it| blocked_by(it.closed_by()))?;
    }
    let Some(date) = date else {
        if !matches!(effect, EventEffect::Void | EventEffect::Death) {
            event
                .own()
                .try_for_each(|it| blocked_by(it.hindered_merge(work)?))?;
        }
        return match effect {
            EventEffect::Death => death::revert(work, &event),
            EventEffect::Link => links::revert(work, event),
            EventEffect::LinkEnd => links::reopen(work, event),
            EventEffect::Fields => fields::revert(work, registered::restore(work, event)?),
            EventEffect::Residence => residence::revert(work, event, true),
            EventEffect::Head => residence::revert_head(work, event),
            EventEffect::Void => reinstatement::revert(work, event),
        };
    };
    if !effect.is_dated(&subject.made) {
        return Err(RevertRule::Undated.into());
    }
    // Only a stay is registered ahead.
    if date.certainly_after(subject.made.day_entered()) && fields::stay_begun(subject).is_none() {
        return Err(RevertRule::AfterEntry.into());
    }
    if effect == EventEffect::Death {
        return death::redate(work, event, date);
    }
    let day = date.day().ok_or(RevertRule::NeedsDay)?;
    if event
        .own()
        .any(|it| it.next.data.birth_date.certainly_after(day))
    {
        return Err(Rejection::DateBeforeBirth {
            field: String::from("date"),
        }
        .into());
    }
    match effect {
        EventEffect::Link => links::redate(work, event, day),
        _ if subject.date() == Some(day) => Err(RevertRule::SameDate.into()),
        EventEffect::LinkEnd => links::redate_end(event, day),
        EventEffect::Fields => fields::redate(work, event, day),
        _ => residence::redate(work, event, day),
    }
}

/// Returns one person to the residence before the registration that an office annuls. `None` if
/// that is impossible, because a merge brought the registration or the earlier household is full.
pub(crate) fn annul_residence(
    work: &Work<'_>,
    current: &PersonVersion,
) -> Result<Option<Change>, ViewFault> {
    let Some(made) = event::last_move(&work.history(current.person)?)
        .filter(|it| it.household() == current.household())
        .map(|it| it.version)
    else {
        return Ok(None);
    };
    let change = Event::read(work, current.person, made).and_then(|mut event| {
        if event.own().count() > 1 {
            event.parties.truncate(1);
        }
        residence::revert(work, event, false)
    });
    Ok(separate(change)?.ok())
}

/// Returns the command that stands for the reversal of a registration, a merge or a report of one.
pub(crate) fn delegate(work: &Work<'_>) -> Result<Option<Envelope>, ViewFault> {
    let Command::RevertEvent(command) = &work.envelope.command else {
        return Ok(None);
    };
    let current = work
        .named(&command.whose)?
        .filter(|it| command.date.is_none() && work.may_see_all(it));
    let Some(current) = current else {
        return Ok(None);
    };
    if may_mean_closed(work, command, &current)? {
        return Ok(None);
    }
    let (whose, reason) = (command.whose, command.reason.clone());
    let withdraws_date = command.step == RevertStep::Withdraw
        && current
            .revision
            .request
            .is_some_and(|it| it.0.event == command.event);
    // Only the latest tie between two records can still hold.
    let mut ties = current.links.iter().filter(|it| it.tie.is_of_records());
    let tie = ties
        .find(|it| it.recorded == command.event)
        .filter(|tie| ties.all(|it| it.person != tie.person));
    let command = match (tie, current.pin, command.step) {
        (.., step) if command.event.get() == 1 && !withdraws_date => {
            let step = match step {
                RevertStep::Request => VoidStep::Request,
                RevertStep::Revert => VoidStep::Confirm,
                RevertStep::Withdraw => VoidStep::Withdraw,
            };
            Command::VoidRecord(Box::new(VoidRecord {
                step,
                whose,
                import: None,
                reason,
            }))
        }
        (Some(tie), Some(pin), RevertStep::Revert) => Command::Duplicate(Box::new(Duplicate {
            step: if tie.tie == RelationshipRole::MayBeSame {
                DuplicateStep::Dismiss
            } else {
                DuplicateStep::Part
            },
            pin,
            other: tie
                .pin
                .map_or(PersonRef::Record(tie.person), PersonRef::Pin),
            expected: None,
            reason,
            take: Vec::new(),
            keep: Vec::new(),
        })),
        _ => return Ok(None),
    };
    Ok(Some(Envelope {
        command,
        ..work.envelope.clone()
    }))
}

/// Sets the [`Revision`](crate::mistakes::revision::Revision) of each version that a command makes.
pub(crate) fn mark(work: &Work<'_>, change: &mut Change) -> Result<(), ViewFault> {
    if !work.has(Feature::Reversals) {
        return Ok(());
    }
    for staged in &mut change.records {
        let (after, follows) = (&mut staged.after, staged.event == EventKind::KinChanged);
        if let Command::VoidRecord(void) = &work.envelope.command
            && after.is_voided()
            && !follows
        {
            after.revision.releases_pin = void.import.is_some();
            after.revision.request = None;
        }
        if after.closed_records().next().is_some() {
            after.revision.entered_under = parting::other_pin(work, after)?;
        }
        let Some(amends) = &change.amends else {
            continue;
        };
        if follows && after.provenance.command == CommandName::RevertEvent {
            // The reason is about another person, whose record a reader may not see.
            after.provenance.reason = None;
            after.entered_mut().is_derived = true;
        }
        let versions = work.history(after.person)?;
        let Some(at) = versions
            .iter()
            .position(|it| event::is_part_of(it, &amends.event))
        else {
            continue;
        };
        // An annulment leaves the others who moved with the person where they are. A fellow
        // tenant from another household keeps the stay, too.
        let stays = follows
            && match EventEffect::of(versions.get(at + 1), &versions[at]) {
                Some(EventEffect::Residence) => true,
                Some(EventEffect::Fields) => stays::is_joint(work, &amends.event),
                _ => false,
            };
        if !stays && Standing::of(&versions[at], &versions) != Standing::Reverted {
            let done = Amendment {
                event: versions[at].version,
                date: amends.date,
            };
            after.revision.amends = Some(done);
            after
                .revision
                .request
                .take_if(|it| it.0 == done || it.0.event == done.event && done.date.is_none());
        }
    }
    Ok(())
}
