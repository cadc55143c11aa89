//! Who may amend an event: an office that could annul it, with a document that could.

use super::event::Event;
use super::{Stop, stays};
use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::law::policy::{self, Action, Denial, Resource};
use crate::mistakes::revision::EventEffect;
use crate::mistakes::rules::annulment;
use crate::person::rules::registered;
use crate::registers::rules::officer;
use crate::residence::rules::stay_end::with_only;
use crate::sharing::rules::two_officers;
use crate::{
    CalendarDate, Command, CommandName, CountryCode, DocumentKind, Envelope, PersonData,
    PersonVersion, Rejection, Reversal, RevertEvent, RevertStep, VersionNumber, ViewFault,
};

/// Returns the command whose authority a reversal needs.
fn annulling(effect: EventEffect, made: &PersonVersion) -> CommandName {
    match (effect, made.provenance.command.metadata().reversal) {
        (EventEffect::Death, _) => CommandName::AnnulDeath,
        // A move request can also register a temporary residence.
        (
            EventEffect::Fields,
            Reversal::Revert(CommandName::EndResidence) | Reversal::RevertByTwo(_),
        ) => CommandName::EndStay,
        (_, Reversal::Revert(command) | Reversal::RevertByTwo(command)) => command,
        (_, Reversal::By(_) | Reversal::Never(_)) => made.provenance.command,
    }
}

/// Checks the actor's role and area. Other areas learn nothing about the history.
pub(super) fn of_office(
    work: &Work<'_>,
    command: &RevertEvent,
    current: &PersonVersion,
    day: CalendarDate,
) -> Result<(), Stop> {
    let record = |data| Resource::Record { data, day };
    let reads = work.allowed(&record(&current.data));
    let read = |number| work.view.version_at(current.person, VersionNumber(number));
    let (before, made) = (
        read(command.event.get().saturating_sub(1))?,
        read(command.event.get())?,
    );
    let effect = made
        .as_ref()
        .and_then(|it| EventEffect::of(before.as_ref(), it));
    if let (Some(made), Some(_)) = (&made, effect)
        && is_authors_request(work, command.step, current, made)?
    {
        return Ok(());
    }
    let (Some(made), Some(effect), RevertStep::Revert) = (&made, effect, command.step) else {
        return Ok(reads?);
    };
    let (name, actor) = (annulling(effect, made), &work.envelope.actor);
    let may = |resource: Resource<'_>| {
        policy::decide_with(
            work.features,
            work.units,
            actor,
            Action::Submit(name),
            &resource,
        )
        .map(drop)
    };
    let before = before.as_ref().unwrap_or(made);
    let allowed = if effect == EventEffect::Death {
        may(annulment::judged(current, Some(made), day))
    } else if name.is_of_links() {
        let link = made
            .link_made()
            .or(made.link_ended())
            .map(|at| &made.links[at]);
        let nationality = before.data.spouse.as_ref().and_then(|it| it.nationality);
        let is_foreign =
            made.provenance.command != name || nationality.is_some_and(|it| it != CountryCode::VN);
        may(Resource::Couple {
            one: &current.data,
            other: &work
                .record(link.map_or(current.person, |it| it.person))?
                .data,
            abroad: link.map_or(is_foreign, |it| it.place.is_abroad()),
            day,
        })
    } else if matches!(
        made.provenance.command,
        CommandName::EndResidence | CommandName::EndStay
    ) && made.data.permanent_residence == current.data.permanent_residence
    {
        // The mistake may have taken the record out of the office's area.
        may(record(&before.data))
    } else if name == CommandName::CorrectPerson
        && registered::moves(work, &current.data, &restored(current, before, made), day)
    {
        Err(Denial::HomeElsewhere)
    } else if let Some(&place) = registered::struck_out(made).first() {
        let parent = work.record(made.links[place].person)?;
        registered::may_end_parentage(work, current, &parent, day)
    } else {
        may(record(&current.data))
    };
    // Of several terms, an office answers only for those in its area.
    let has_terms = [before, made, current]
        .iter()
        .any(|version| version.data.stay_terms().count() > 1);
    let allowed = match stays::term(before, made) {
        Some(term) if has_terms && name == CommandName::EndStay => {
            let data = &with_only(&current.data, term);
            let (action, resource) = (Action::Submit(name), Resource::Record { data, day });
            policy::decide_with(work.features, work.units, actor, action, &resource).map(drop)
        }
        _ => allowed,
    };
    if let Err(denial) = allowed {
        reads?;
        return Err(Rejection::NotAllowed { denial }.into());
    }
    Ok(())
}

/// Whether the officer who entered `made` asks to amend it, or withdraws their own request. They
/// must still have the role and area in which they entered it.
fn is_authors_request(
    work: &Work<'_>,
    step: RevertStep,
    current: &PersonVersion,
    made: &PersonVersion,
) -> Result<bool, ViewFault> {
    let actor = &work.envelope.actor;
    let is_own = |version: &PersonVersion| {
        let author = &version.provenance.actor;
        author.principal == actor.principal && author.role == actor.role
    };
    if !work.has(Feature::AuthorRequestsReversal) || !is_own(made) {
        return Ok(false);
    }
    Ok(match (step, current.revision.request) {
        (RevertStep::Request, _) => true,
        (RevertStep::Withdraw, Some((_, asked))) => {
            is_own(&work.version_at(current.person, asked)?)
        }
        (RevertStep::Withdraw, None) | (RevertStep::Revert, _) => false,
    })
}

/// Returns the current data without the changes that `made` entered.
fn restored(current: &PersonVersion, before: &PersonVersion, made: &PersonVersion) -> PersonData {
    let mut data = PersonData::clone(&current.data);
    let changed = crate::FIELDS
        .iter()
        .filter(|it| before.data.value(it.field) != made.data.value(it.field));
    changed.for_each(|it| data.copy_field(it.field, &before.data));
    data
}

/// Checks the document, and the officer's relation to the event and its persons.
pub(super) fn of_officer(
    work: &Work<'_>,
    command: &RevertEvent,
    event: &Event,
) -> Result<(), Stop> {
    let (made, document) = (&event.subject().made, work.envelope.head.document.kind);
    let name = annulling(event.effect, made);
    let is_death = event.effect == EventEffect::Death;
    let is_enough = document == DocumentKind::CourtDecision
        || document.carries(name)
            && !annulment::declared_by_court(made)
            && (registered::struck_out(made).is_empty() || registered::proves_parent(document))
            && (!is_death || document.annuls_death(false));
    if !is_enough {
        return Err(Rejection::DocumentInsufficient {
            document,
            command: CommandName::RevertEvent,
        }
        .into());
    }
    if is_death {
        two_officers::may_follow(work, &made.provenance.actor.principal)??;
    }
    let others = event.parties.iter().skip(1);
    for other in others.filter(|it| it.is_own || !registered::struck_out(&it.made).is_empty()) {
        let command = RevertEvent {
            whose: other.next.whose(),
            ..command.clone()
        };
        let envelope = &Envelope {
            command: Command::RevertEvent(Box::new(command)),
            ..work.envelope.clone()
        };
        officer::may_decide(&Work { envelope, ..*work })??;
    }
    Ok(())
}
