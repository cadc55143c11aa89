//! What a command's idempotency key says before the command is decided: a retry gets the first outcome, a key that is too old,
//! too new or used for something else gets a refusal, and nothing is stored for any of them (ADR 0022).
//!
//! A retry is authorised again, for its actor may have another role or area by now: judged is what policy judged the first
//! time, so that an actor who was allowed then and is the same today gets the same answer for the whole window.

use super::work::Work;
use crate::applications::rules as applications;
use crate::cards::{CardView as _, rules as cards};
use crate::civil::rules::unregistered;
use crate::engine::command::Command;
use crate::engine::command::idempotency::KeyValidity;
use crate::engine::command::outcome::{
    Accepted, AuthorisedScope, MadeVersion, Outcome, StoredOutcome, Verdict,
};
use crate::engine::command::rejection::Rejection;
use crate::engine::gates::Feature;
use crate::engine::state::view::ViewFault;
use crate::law::policy::Resource;
use crate::mistakes::rules::annulment;
use crate::person::rules::findings;
use crate::person::told;
use crate::person::version::PersonVersion;
use crate::registers::rules::attachments;
use crate::residence::rules::{moves, notice, permanent, stay};
use crate::values::date::CalendarDate;
use crate::values::ids::VersionNumber;
use crate::values::limits::KEYS_STORED_MAX;

/// What a key says.
pub(crate) enum Known {
    /// Nothing was decided under it: decide, and keep the outcome.
    Nothing,
    /// It answers without a decision that is kept.
    Refused(Rejection),
    /// The first outcome.
    Decided(Outcome),
}

pub(crate) fn look_up(work: &Work<'_>) -> Result<Known, ViewFault> {
    let (principal, key) = (&work.envelope.actor.principal, &work.envelope.key);
    // By the key's own age, not by what is stored: how far dropping has come changes no answer.
    let (standing, guard) = (key.standing(work.time), work.features.time);
    match standing {
        KeyValidity::Expired => return Ok(Known::Refused(Rejection::KeyExpired)),
        // The key may have been used before the time was rewound.
        KeyValidity::Ahead if key.standing(guard.rewound_from) != KeyValidity::Ahead => {}
        KeyValidity::Ahead => return Ok(Known::Refused(Rejection::KeyAhead)),
        KeyValidity::Current => {}
    }
    let Some(stored) = work.view.outcome(principal, key)? else {
        return Ok(if standing == KeyValidity::Ahead {
            Known::Refused(Rejection::KeyAhead)
        } else if key.made() < guard.key_floor {
            Known::Refused(Rejection::KeyExpired)
        } else if work.counters.keys < KEYS_STORED_MAX {
            Known::Nothing
        } else {
            Known::Refused(Rejection::KeysFull)
        });
    };
    if stored.fingerprint != work.envelope.fingerprint {
        return Ok(Known::Refused(Rejection::IdempotencyKeyReused));
    }
    let (outcome, judged) = first_outcome(work, stored)?;
    // By the units of that day: an actor whose area has changed since gets the first answer all the same. By those of today, too: the area may have got more since. A reform that
    // was entered after it with an earlier day may still take the answer away.
    let then = Work {
        units: work.units.of_day(CalendarDate::in_viet_nam(outcome.time)),
        ..*work
    };
    let allowed = match allowed_again(&then, judged, &outcome)? {
        Ok(()) => Ok(()),
        Err(_) => allowed_again(work, judged, &outcome)?,
    };
    Ok(match allowed {
        Ok(()) => Known::Decided(outcome),
        // It was refused so the first time.
        Err(rejection) if outcome.result.as_ref().err() == Some(&rejection) => {
            Known::Decided(outcome)
        }
        Err(rejection) => Known::Refused(rejection),
    })
}

/// The first outcome, put together from what is stored, and what policy judged then.
fn first_outcome(
    work: &Work<'_>,
    stored: StoredOutcome,
) -> Result<(Outcome, AuthorisedScope), ViewFault> {
    let replayed = |result, position, time| Outcome {
        result,
        position,
        time,
        replayed: true,
    };
    let scope = |judged: Option<_>| {
        judged.map_or(AuthorisedScope::Command, |(person, version)| {
            AuthorisedScope::Record {
                person,
                version,
                other: None,
            }
        })
    };
    match stored.verdict {
        Verdict::Rejected {
            rejection,
            judged,
            position,
            time,
        } => Ok((replayed(Err(rejection), position, time), judged)),
        Verdict::Stayed {
            made,
            judged,
            position,
            time,
        } => Ok((
            replayed(Ok(Accepted::Stay(made)), position, time),
            scope(judged),
        )),
        Verdict::Card {
            made,
            judged,
            position,
            time,
        } => {
            let accepted = made.map_or(Accepted::CardSettings, Accepted::Card);
            Ok((replayed(Ok(accepted), position, time), scope(judged)))
        }
        Verdict::Recorded {
            number,
            judged,
            position,
            time,
        } => {
            let accepted = Accepted::Recorded(judged.map(|(person, _)| person), number);
            Ok((replayed(Ok(accepted), position, time), scope(judged)))
        }
        Verdict::Reformed {
            reform,
            position,
            time,
        } => Ok((
            replayed(Ok(Accepted::Reform(reform)), position, time),
            scope(None),
        )),
        Verdict::Accepted {
            person,
            version,
            other,
        } => {
            let made = work.version_at(person, version)?;
            let envelope = work.envelope;
            if made.key != envelope.key
                || made.provenance.actor.principal != envelope.actor.principal
            {
                return Err(ViewFault::Unreadable(format!(
                    "a key leads to version {version} of record {person}, which another request made"
                )));
            }
            let judged = match version.get() {
                0 | 1 => AuthorisedScope::Command,
                later => AuthorisedScope::Record {
                    person,
                    version: VersionNumber(later - 1),
                    other,
                },
            };
            let mut findings = findings::told_to(&envelope.command, &made);
            // Otherwise the rerun of an undone import would report its rows as present.
            if work.has(Feature::UndoableImports)
                && version.get() == 1
                && work.record(person)?.is_voided()
            {
                findings.push(told::voided());
            }
            let outcome = Outcome {
                position: made.provenance.position,
                time: made.provenance.time,
                result: Ok(Accepted::Version(MadeVersion {
                    person,
                    pin: made.pin,
                    version,
                    findings,
                })),
                replayed: true,
            };
            Ok((outcome, judged))
        }
    }
}

/// Policy on the actor as it is now, and on what was judged the first time, on that day.
fn allowed_again(
    work: &Work<'_>,
    judged: AuthorisedScope,
    outcome: &Outcome,
) -> Result<Result<(), Rejection>, ViewFault> {
    let (judged, other) = match judged {
        AuthorisedScope::Nothing => return Ok(Ok(())),
        AuthorisedScope::Command => (None, None),
        AuthorisedScope::Record {
            person,
            version,
            other,
        } => {
            let other = other.map(|(person, version)| work.version_at(person, version));
            (Some(work.version_at(person, version)?), other.transpose()?)
        }
    };
    let day = CalendarDate::in_viet_nam(outcome.time);
    if let (Command::AnnulDeath(_), Some(judged)) = (&work.envelope.command, &judged) {
        let recorded = annulment::recorded(work, judged)?;
        return Ok(work.allowed(&annulment::judged(judged, recorded.as_ref(), day)));
    }
    let command = &work.envelope.command;
    let resource = match (command, &judged, &other) {
        (
            Command::LinkPersons(_) | Command::EndLink(_) | Command::Duplicate(_),
            Some(one),
            Some(other),
        ) => Resource::Couple {
            one: &one.data,
            other: &other.data,
            abroad: matches!(command, Command::LinkPersons(link) if link.place.is_abroad()),
            day,
        },
        (Command::JoinHousehold(_), Some(joins), Some(with)) => {
            permanent::joined(work, joins, with, day)?
        }
        (Command::RegisterStay(command), Some(judged), _) => stay::judged(command, judged, day),
        (Command::Card(command), Some(judged), _) => {
            let file = match &outcome.result {
                Ok(Accepted::Card(made)) => work.view.card(made.card)?,
                _ => work.view.latest_card(judged.person)?,
            };
            let filed_in = file.and_then(|file| file.area);
            return Ok(cards::authorise(work, command, judged, filed_in, day));
        }
        (Command::Attachment(command), Some(judged), _) => {
            return attachments::authorise(work, command, judged, day);
        }
        (Command::Application(command), ..) => return applications::authorise(work, command),
        (Command::RequestMove(_) | Command::AnswerMove(_), ..) => {
            return match (command, &outcome.result) {
                (_, Ok(Accepted::Recorded(_, number))) => moves::may_repeat(work, *number),
                (Command::RequestMove(command), _) => {
                    Ok(moves::may_request(work, command, other.as_ref()).map(|_| ()))
                }
                _ => Ok(work.allowed(&Resource::UnreadRecord)),
            };
        }
        (Command::RevertEvent(command), Some(judged), _) => {
            return crate::mistakes::rules::reversal::may_repeat(work, command, judged, day);
        }
        (Command::CorrectDocument(command), Some(judged), _) => {
            return crate::mistakes::rules::reversal::document::may_ask(work, command, judged);
        }
        (Command::NotifyStay(command), ..) => notice::told_of(&command.place, day),
        (Command::AmendStay(command), guest, _) if guest.is_some() || command.pin.is_none() => {
            return notice::may_amend(work, command, guest.as_ref(), day);
        }
        (_, Some(judged), _) if work.settles(judged)? => return Ok(Ok(())),
        _ => return Ok(work.allowed(&of_one(work, judged.as_ref(), day))),
    };
    Ok(work.allowed(&resource))
}

/// What policy judges of a command about one person, or about several of whom the first says enough.
fn of_one<'a>(
    work: &Work<'a>,
    judged: Option<&'a PersonVersion>,
    day: CalendarDate,
) -> Resource<'a> {
    let data = judged.map(|judged| judged.data.as_ref());
    if let (Command::RegisterHousehold(command), Some(person)) = (&work.envelope.command, judged)
        && let Some(place) = &command.place
    {
        return Resource::Residence {
            person,
            place,
            with_parent: false,
            day,
        };
    }
    // No wildcard: a command missing here would skip the area check on retries.
    match &work.envelope.command {
        Command::RegisterPerson(command) | Command::ImportPerson(command, _) => {
            Resource::Registration {
                data: &command.data,
                pin: command.number.issued(),
            }
        }
        Command::RegisterBirth(command) | Command::BirthWithPin(command, _) => {
            Resource::BirthPlace(&command.birth_registration_place)
        }
        Command::ReformUnits(_)
        | Command::WithdrawReform(_)
        | Command::ConfigureCards(_)
        | Command::Directory(_)
        | Command::DirectoryWithTerms(..)
        | Command::Approval(_) => Resource::Units,
        Command::CorrectionRequest(_) => judged.map_or(Resource::UnreadRecord, |person| {
            Resource::record(&work.envelope.actor, person, day)
        }),
        Command::RecordUnidentifiedDeath(command) => Resource::BirthPlace(&command.place),
        Command::NameForeigner(_) | Command::EndNamedMarriage(_) => {
            let command = &work.envelope.command;
            data.map_or(Resource::UnreadRecord, |data| {
                unregistered::judged(command, data, day)
            })
        }
        Command::ReservePin(command) => Resource::BirthPlace(&command.place),
        Command::CorrectPerson(_)
        | Command::SaveDraft(_)
        | Command::AllotPin(_)
        | Command::ReestablishPin(_)
        | Command::NameOfficer(_)
        | Command::ParentBar(_)
        | Command::VoidRecord(_)
        | Command::RegisterHousehold(_)
        | Command::EndResidence(_)
        | Command::EndStay(_) => data.map_or(Resource::UnreadRecord, |data| Resource::Record {
            data,
            day,
        }),
        Command::RecordDeath(command) => {
            data.map_or(Resource::UnreadRecord, |data| Resource::Death {
                data,
                death: &command.death,
                document: work.envelope.head.document.kind,
                day,
            })
        }
        // `allowed_again` handles these, unless they were rejected before their records were read.
        Command::RevertEvent(_)
        | Command::CorrectDocument(_)
        | Command::AnnulDeath(_)
        | Command::LinkPersons(_)
        | Command::EndLink(_)
        | Command::Duplicate(_)
        | Command::RequestMove(_)
        | Command::AnswerMove(_)
        | Command::JoinHousehold(_)
        | Command::RegisterStay(_)
        | Command::NotifyStay(_)
        | Command::AmendStay(_)
        | Command::Attachment(_)
        | Command::Application(_)
        | Command::Card(_) => Resource::UnreadRecord,
        Command::Queued(_) | Command::OfUpdate(..) => Resource::UnreadRecord,
    }
}
