//! How a committed command changes the registry: pure and total.
//!
//! `apply` runs on every node for every committed command and must give the same bytes on each. It reads nothing but the
//! view, the context and the envelope; it never panics on any of them; a business "no" is a [`Rejection`] inside the
//! outcome; the only error is that the state could not be read, and then the node stops.
//!
//! This module dispatches. The rule of each command is in its subject's `rules`.

pub(crate) mod candidates;
pub(crate) mod change;
mod concerned;
mod expiry;
pub(crate) mod nested;
pub(crate) mod no_effect;
mod prefetch;
pub(crate) mod reads;
pub(crate) mod retries;
mod undated_keys;
pub(crate) mod work;
mod writes;

pub use concerned::persons_concerned;
pub use expiry::expire;
pub use prefetch::{LookUp, prefetch_keys};
pub use undated_keys::dated_key;

use std::borrow::Cow;

use banyan_seeded_bugs::{SeededBug, planted};

use crate::applications::rules::{self as applications, approval};
use crate::cards::rules as cards;
use crate::civil::link::LinkEnding;
use crate::civil::rules::{birth, death, families, link, unregistered};
use crate::engine::audit::{AuditRecord, Decision};
use crate::engine::command::idempotency::IdempotencyKey;
use crate::engine::command::outcome::{Accepted, AuthorisedScope, Outcome, StoredOutcome, Verdict};
use crate::engine::command::provenance::{DocumentKind, FormKey, SourceDocument};
use crate::engine::command::rejection::Rejection;
use crate::engine::command::{Command, Envelope};
use crate::engine::gates::Feature;
use crate::engine::state::transition::{Mutation, Transition};
use crate::engine::state::view::{Counters, Opening, View, ViewFault};
use crate::mistakes::rules::{annulment, duplicate, reversal, void};
use crate::outbox::rules::Tracked;
use crate::outbox::{Hold, rules as queued};
use crate::person::person_ref::PersonRef;
use crate::person::rules::{
    correction, deferred_pin, earlier_record, reestablishment, registration,
};
use crate::registers::rules::{attachments, correction_request, officer, parent_bar};
use crate::residence::rules::{moves, notice, permanent, stay, stay_end};
use crate::sharing::rules::{directory, drafts, two_officers};
use crate::units::{Units, rules as reform};
use crate::values::date::CalendarDate;
use crate::values::ids::{PersonId, Position, Timestamp, VersionNumber};
use change::Change;
use reads::Reads;
use retries::Known;
use work::Work;

/// Where in the log a command stands, and when its leader proposed it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ApplyContext {
    /// Position of the entry.
    pub position: Position,
    /// Place in the entry's batch, from 0.
    pub ordinal: u32,
    /// The leader's stamp. The later of it and the newest decision's time counts, so that time never goes back.
    pub time: Timestamp,
}

/// What one committed command does to the state, as mutations for the store to carry out; nothing is changed here. Pure and total: every
/// node gets the same bytes, no command makes it panic, and a business "no" is a [`Rejection`] inside the outcome.
///
/// # Errors
/// The state could not be read; the node must stop.
pub fn apply(
    view: &dyn View,
    context: &ApplyContext,
    envelope: &Envelope,
) -> Result<Transition, ViewFault> {
    if envelope.key.is_dated() {
        apply_dated(view, context, envelope, envelope.key, None)
    } else {
        undated_keys::apply(view, context, envelope)
    }
}

/// Applies a command under a dated `key`. With a `refusal`, the command is only audited.
fn apply_dated(
    view: &dyn View,
    context: &ApplyContext,
    sent: &Envelope,
    key: IdempotencyKey,
    refusal: Option<Rejection>,
) -> Result<Transition, ViewFault> {
    let envelope = &*unwrapped(sent, key);
    let (mut counters, features) = (view.counters()?, view.features()?);
    if counters.opening.is_none() && Feature::OpeningCounters.is_on(features) {
        counters.opening = Some(Opening::at(context.position, &counters, envelope));
    }
    let time = if planted(SeededBug::TimeGoesBack) {
        context.time
    } else {
        counters.last_time.max(context.time)
    };
    counters.last_time = time;
    let today = CalendarDate::in_viet_nam(time);
    let reads = Reads::default();
    let work = Work {
        view,
        reads: &reads,
        envelope,
        sent,
        position: context.position,
        time,
        counters,
        features,
        units: view.units()?.on(today),
        since: None,
    };
    let dated = with_dated_places(&work)?.or(reversal::delegate(&work)?);
    let work = Work {
        envelope: dated.as_ref().unwrap_or(envelope),
        since: envelope.command.since(work.day_received()),
        ..work
    };
    let by_key = || refusal.map_or_else(|| retries::look_up(&work), |it| Ok(Known::Refused(it)));
    let Some(tracked) = Tracked::of(&work)? else {
        return conclude(&work, context, by_key()?);
    };
    let known = tracked.look_up(&work)?.map_or_else(by_key, Ok)?;
    let mut transition = conclude(&work, context, known)?;
    tracked.record(&work, &mut transition)?;
    Ok(transition)
}

/// The envelope of the [plain](Command::plain) command under `key`.
fn unwrapped(sent: &Envelope, key: IdempotencyKey) -> Cow<'_, Envelope> {
    if key == sent.key && sent.command.queued().is_none() && sent.command.update().is_none() {
        return Cow::Borrowed(sent);
    }
    Cow::Owned(Envelope {
        key,
        actor: sent.actor.clone(),
        head: sent.head.clone(),
        command: sent.command.plain().clone(),
        ..*sent
    })
}

/// Decides a new command, or audits the answer to a known one.
fn conclude(
    work: &Work<'_>,
    context: &ApplyContext,
    known: Known,
) -> Result<Transition, ViewFault> {
    let (answer, decision) = match known {
        Known::Nothing => return decide_new(work, context),
        Known::Refused(rejection) => {
            let decision = Decision::Rejected(rejection.name().to_owned());
            (outcome(work, Err(rejection)), decision)
        }
        Known::Decided(first) => (first, Decision::Replayed),
    };
    let person = concerned(work, &answer)?;
    let audit = audit(context, work, decision, &answer, person, work.time);
    Ok(Transition {
        mutations: vec![audit, Mutation::PutCounters(work.counters)],
        outcome: answer,
    })
}

/// This rule starts with the migration, so that no migrated record gains a misread place.
fn with_dated_places(work: &Work<'_>) -> Result<Option<Envelope>, ViewFault> {
    if !work.has(Feature::DatedPlaces) {
        return Ok(None);
    }
    let written = work
        .envelope
        .head
        .document
        .issued
        .unwrap_or_else(|| work.day_received());
    let dated = work.envelope.with_dated_places(work.units, written, None);
    if let (Some(_), Command::CorrectPerson(command)) = (&dated, &work.envelope.command)
        && let Some(current) = work.named(&command.whose)?
    {
        return Ok(work
            .envelope
            .with_dated_places(work.units, written, Some(&current.data)));
    }
    Ok(dated)
}

/// Decides a command under a key that is not known yet, and keeps what was decided.
fn decide_new(work: &Work<'_>, context: &ApplyContext) -> Result<Transition, ViewFault> {
    let &Work {
        envelope,
        time,
        mut counters,
        ..
    } = work;
    let carried = carried(envelope, work.day_received())
        .and(work.within_own_record()?)
        .and(directory::at_own_office(work)?)
        .and(approval::check(work)?);
    let asked = carried.is_ok();
    let decided = match carried {
        Err(rejection) => Err(rejection),
        Ok(()) => match &envelope.command {
            Command::RegisterPerson(command) | Command::ImportPerson(command, _) => {
                registration::decide(work, command)?
            }
            Command::VoidRecord(command) => void::decide(work, command)?,
            Command::NameForeigner(command) => unregistered::name_foreigner(work, command)?,
            Command::EndNamedMarriage(command) => unregistered::end_marriage(work, command)?,
            Command::RecordUnidentifiedDeath(command) => unregistered::record_death(work, command)?,
            Command::RegisterBirth(command) => birth::decide(work, command, None)?,
            Command::BirthWithPin(command, pin) => birth::decide(work, command, Some(*pin))?,
            Command::CorrectPerson(command) => correction::decide(work, command)?,
            Command::RecordDeath(command) => death::decide(work, command)?,
            Command::AnnulDeath(command) => annulment::decide(work, command)?,
            Command::LinkPersons(command) => link::make(work, command)?,
            Command::EndLink(command) => link::end(work, command)?,
            Command::AllotPin(command) => deferred_pin::decide(work, command)?,
            Command::ReestablishPin(command) => reestablishment::decide(work, command)?,
            Command::RegisterHousehold(command) => permanent::register(work, command)?,
            Command::JoinHousehold(command) => permanent::join(work, command)?,
            Command::RequestMove(command) => moves::request(work, command)?,
            Command::AnswerMove(command) => moves::answer(work, command)?,
            Command::EndResidence(command) => permanent::end(work, command)?,
            Command::RegisterStay(command) => stay::register(work, command)?,
            Command::EndStay(command) => stay_end::decide(work, command)?,
            Command::NotifyStay(command) => notice::enter(work, command)?,
            Command::AmendStay(command) => notice::amend(work, command)?,
            Command::RevertEvent(command) => reversal::decide(work, command)?,
            Command::CorrectDocument(command) => reversal::document::decide(work, command)?,
            Command::WithdrawReform(command) => reform::withdraw(work, command)?,
            Command::ReformUnits(command) => reform::decide(work, command)?,
            Command::Duplicate(command)
                if command.step == crate::DuplicateStep::Part && work.has(Feature::Reversals) =>
            {
                reversal::part(work, command)?
            }
            Command::Duplicate(command) => duplicate::decide(work, command)?,
            Command::ParentBar(command) => parent_bar::decide(work, command)?,
            Command::NameOfficer(command) => officer::name(work, command)?,
            Command::Card(command) => cards::decide(work, command)?,
            Command::ConfigureCards(settings) => cards::configure(work, settings)?,
            Command::Directory(command) => directory::decide(work, command, None)?,
            Command::DirectoryWithTerms(command, terms) => {
                directory::decide(work, command, Some(terms))?
            }
            Command::CorrectionRequest(command) => correction_request::decide(work, command)?,
            Command::Attachment(command) => attachments::decide(work, command)?,
            Command::Application(command) => applications::decide(work, command)?,
            Command::SaveDraft(draft) => drafts::save(work, draft)?,
            Command::ReservePin(command) => drafts::reserve(work, command)?,
            Command::Approval(command) => directory::decide_approval(work, command)?,
            // Not reached, because `work.envelope` is unwrapped.
            Command::Queued(_) | Command::OfUpdate(..) => Err(Rejection::Held {
                hold: Hold::Refused,
            }),
        },
    };
    let mut finished = finish(work, decided, &mut counters)?;
    if let Ok((accepted, mutations)) = &mut finished
        && let Err(rejection) = approval::follow(work, accepted, mutations, &mut counters)?
    {
        (finished, counters) = (Err(rejection), work.counters);
    }
    let (mut mutations, outcome, decision) = match finished {
        Err(rejection) => {
            let decision = Decision::Rejected(rejection.name().to_owned());
            (
                Vec::with_capacity(3),
                outcome(work, Err(rejection)),
                decision,
            )
        }
        Ok((accepted, mutations)) => (mutations, outcome(work, Ok(accepted)), Decision::Accepted),
    };
    let person = concerned(work, &outcome)?;
    mutations.push(audit(context, work, decision, &outcome, person, time));
    mutations.push(Mutation::PutOutcome {
        principal: envelope.actor.principal.clone(),
        key: envelope.key,
        stored: Box::new(StoredOutcome {
            fingerprint: envelope.fingerprint,
            verdict: verdict(work, &outcome, asked)?,
        }),
    });
    counters.keys += 1;
    counters.first_key = Some(
        counters
            .first_key
            .map_or(envelope.key, |first| first.min(envelope.key)),
    );
    mutations.push(Mutation::PutCounters(counters));
    Ok(Transition { mutations, outcome })
}

/// Applies the rules that hold for every command, and turns its change into mutations.
fn finish(
    work: &Work<'_>,
    decided: Result<Change, Rejection>,
    counters: &mut Counters,
) -> Result<no_effect::Finished, ViewFault> {
    // Last of all: who may not decide in any case learns of no kinship.
    let decided = match decided {
        Ok(change) => officer::may_decide(work)?
            .and(two_officers::may_pass_card(work)?)
            .and(queued::check_conflicts(work)?)
            .map(|()| change),
        refused => refused,
    };
    let decided = match decided {
        Ok(mut change) => families::follow(work, &mut change)?.map(|()| change),
        refused => refused,
    };
    match decided {
        Ok(change) => no_effect::finish(work, change, counters),
        Err(rejection) => Ok(Err(rejection)),
    }
}

/// An outcome decided here and now.
pub(crate) fn outcome(work: &Work<'_>, result: Result<Accepted, Rejection>) -> Outcome {
    Outcome {
        result,
        position: work.position,
        time: work.time,
        replayed: false,
    }
}

/// What is kept of an outcome. `asked`: law and document carried the command, so that policy was asked.
pub(crate) fn verdict(
    work: &Work<'_>,
    outcome: &Outcome,
    asked: bool,
) -> Result<Verdict, ViewFault> {
    let Outcome { position, time, .. } = *outcome;
    let rejection = match &outcome.result {
        Ok(Accepted::Version(made)) => {
            return Ok(Verdict::Accepted {
                person: made.person,
                version: made.version,
                other: judged_other(work)?,
            });
        }
        Ok(Accepted::Stay(made)) => {
            return Ok(Verdict::Stayed {
                made: *made,
                judged: judged_subject(work)?,
                position,
                time,
            });
        }
        Ok(Accepted::Card(made)) => {
            return Ok(Verdict::Card {
                made: Some(*made),
                judged: judged_subject(work)?,
                position,
                time,
            });
        }
        Ok(Accepted::Recorded(_, number)) => {
            return Ok(Verdict::Recorded {
                number: *number,
                judged: judged_subject(work)?,
                position,
                time,
            });
        }
        Ok(Accepted::CardSettings) => {
            return Ok(Verdict::Card {
                made: None,
                judged: None,
                position,
                time,
            });
        }
        Ok(Accepted::Reform(reform)) => {
            return Ok(Verdict::Reformed {
                reform: *reform,
                position: outcome.position,
                time: outcome.time,
            });
        }
        Err(rejection) => rejection.clone(),
    };
    let judged = match (work.envelope.command.subject(), &rejection) {
        (
            _,
            Rejection::NotAllowed { .. }
            | Rejection::PersonNotFound
            | Rejection::OtherPersonNotFound
            | Rejection::MemberNotFound { .. },
        ) => AuthorisedScope::Nothing,
        _ if !asked => AuthorisedScope::Nothing,
        (None, _) => AuthorisedScope::Command,
        (Some(whose), _) => match work.named(&whose)? {
            Some(current) => AuthorisedScope::Record {
                person: current.person,
                version: current.version,
                other: judged_other(work)?,
            },
            None => AuthorisedScope::Nothing,
        },
    };
    Ok(Verdict::Rejected {
        rejection,
        judged,
        position: outcome.position,
        time: outcome.time,
    })
}

/// The version of the subject's record that policy judged.
pub(crate) fn judged_subject(
    work: &Work<'_>,
) -> Result<Option<(PersonId, VersionNumber)>, ViewFault> {
    let subject = work.envelope.command.subject();
    let judged = subject.map(|subject| work.named(&subject)).transpose()?;
    Ok(judged
        .flatten()
        .map(|judged| (judged.person, judged.version)))
}

/// The record of the other one whom policy judges, too.
fn judged_other(work: &Work<'_>) -> Result<Option<(PersonId, VersionNumber)>, ViewFault> {
    let Some(whose) = work.envelope.command.judged_with() else {
        return Ok(None);
    };
    let other = work.named(&whose)?;
    Ok(other.map(|other| (other.person, other.version)))
}

/// Whether law and document carry the command.
fn carried(envelope: &Envelope, today: CalendarDate) -> Result<(), Rejection> {
    carried_by_law(envelope)?;
    let document = &envelope.head.document;
    let (kind, command) = (document.kind, envelope.command.name());
    let death = match &envelope.command {
        Command::RegisterPerson(register) | Command::ImportPerson(register, _) => {
            register.death.as_ref()
        }
        Command::RecordDeath(record) => Some(&record.death),
        // A foreign certificate proves the death of a spouse who has no record.
        Command::EndNamedMarriage(end)
            if end.how == LinkEnding::Death && kind == DocumentKind::DeathCertificate =>
        {
            None
        }
        _ if !kind.carries(command) => {
            return Err(Rejection::DocumentInsufficient {
                document: kind,
                command,
            });
        }
        _ => None,
    };
    if let Some(death) = death
        && !kind.carries_death(death.kind, command)
    {
        return Err(Rejection::DocumentMismatch {
            document: kind,
            death: death.kind,
        });
    }
    match document.issued {
        Some(issued) if issued > today => Err(Rejection::DateInFuture {
            field: String::from("document.issued"),
        }),
        _ => Ok(()),
    }
}

fn carried_by_law(envelope: &Envelope) -> Result<(), Rejection> {
    let (basis, command) = (envelope.head.legal_basis, envelope.command.name());
    let carried = command.legal_bases().contains(&basis)
        && match &envelope.command {
            Command::RecordDeath(death) => basis.carries_death(death.death.kind),
            _ => true,
        };
    if carried {
        Ok(())
    } else {
        Err(Rejection::LegalBasisMismatch { basis, command })
    }
}

/// The person whom a command was about, refused or not: whose number it names, or who holds what it asks for.
fn concerned(work: &Work<'_>, outcome: &Outcome) -> Result<Option<PersonId>, ViewFault> {
    let &Work { view, envelope, .. } = work;
    let rejection = match &outcome.result {
        Ok(accepted) => return Ok(accepted.person()),
        Err(rejection) => rejection,
    };
    match envelope.command.subject() {
        Some(PersonRef::Pin(pin)) => return view.person_by_pin(&pin),
        // Also who has a number by now, and so was not found.
        Some(PersonRef::Record(person)) => {
            return Ok(view.version(person)?.map(|version| version.person));
        }
        None => {}
    }
    if let (Rejection::FormAlreadyRegistered, Some(birth)) = (rejection, envelope.command.birth()) {
        return earlier_record::of_document(work, &birth::record(birth));
    }
    let Some(register) = envelope.command.registration() else {
        return Ok(None);
    };
    match (rejection, register.number.issued(), &register.data.cmnd) {
        (Rejection::FormAlreadyRegistered, ..) => earlier_record::of_document(work, &register.data),
        (Rejection::PinAlreadyRegistered, Some(pin), _) => view.person_by_pin(pin),
        (Rejection::CmndAlreadyRegistered, _, Some(cmnd)) => view.person_by_cmnd(cmnd),
        _ => Ok(None),
    }
}

/// The key under which the document of a first registration is kept.
pub(crate) fn form_key(units: &Units, envelope: &Envelope) -> FormKey {
    let head = &envelope.head;
    FormKey::of(units, &envelope.actor.role, &head.office, &head.document)
}

/// The source document of an accepted command whose result has no provenance.
fn audited_document(work: &Work<'_>, decision: &Decision) -> Option<SourceDocument> {
    let lacks_provenance = match &work.envelope.command {
        Command::AnswerMove(_) | Command::CorrectionRequest(_) => true,
        // No read returns a withdrawn stay.
        Command::AmendStay(amendment) => amendment.until.is_none(),
        // The matcher reports its progress without a document of its own.
        Command::ConfigureCards(settings) => settings.enrolment.is_none(),
        _ => false,
    };
    (lacks_provenance && *decision == Decision::Accepted && work.has(Feature::AuditedDocuments))
        .then(|| work.envelope.head.document.clone())
}

pub(crate) fn audit(
    context: &ApplyContext,
    work: &Work<'_>,
    decision: Decision,
    outcome: &Outcome,
    person: Option<PersonId>,
    time: Timestamp,
) -> Mutation {
    let envelope = work.envelope;
    let made = outcome.result.as_ref().ok().and_then(Accepted::version);
    Mutation::AppendAudit(Box::new(AuditRecord {
        position: context.position,
        ordinal: context.ordinal,
        actor: envelope.actor.clone(),
        office: envelope.head.office.clone(),
        document: audited_document(work, &decision),
        command: envelope.command.name(),
        decision,
        person,
        version: made.map(|made| made.version),
        key: envelope.key,
        time,
    }))
}
