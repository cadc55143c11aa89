//! Proposes commands, or evaluates them on a snapshot for a dry run.

use std::time::Duration;

use banyan_consensus::ProposeError;
use banyan_domain::law::policy::Authorised;
use banyan_domain::sharing::directory::{
    DirectoryKey, DirectoryValue, DirectoryView as _, EntryId, EntryKind,
};
use banyan_domain::{
    ApplyContext, AreaCode, CalendarDate, Command, Envelope, IdempotencyKey, KeyValidity, Mutation,
    Numbering, Outcome, PersonId, Position, Rejection, Timestamp, VersionNumber, View as _,
    ViewFault, apply,
};
use banyan_storage::ReadView;
use banyan_wire::errors::Code;
use banyan_wire::outcome::outcome_to_wire;
use banyan_wire::v1::batch_answer::Answer;
use banyan_wire::v1::{
    self, AsOf, ErrorDetail, SubmitBatchRequest, SubmitBatchResponse, SubmitRequest, SubmitResponse,
};
use banyan_wire::v1::{call::Method, command::Kind};

use super::batch::{Batch, check, check_size, parse_import, prepare, prepare_import};
use super::derived_keys::stored_outcome;
use super::quota::{Registration, is_charged};
use super::{effects, strangers};
use crate::cards::{
    images::require_images, leases::require_signer, printable, specimens::require_real,
};
use crate::cluster::time::require_confirmed;
use crate::cluster::upgrade::{check_enabled, require_level};
use crate::person::{lists, new_pins};
use crate::pipeline::access_log::Access;
use crate::pipeline::errors;
use crate::pipeline::long_work::Size;
use crate::pipeline::operation::released_by;
use crate::pipeline::routing::is_transient;
use crate::sharing::directory::waiting;
use crate::sharing::feed::listings::require_period;
use crate::{CallContext, Service};

pub(crate) async fn submit(
    service: &Service,
    context: &CallContext,
    request: &SubmitRequest,
) -> Result<SubmitResponse, ErrorDetail> {
    let salt = service.salts(1).pop().unwrap_or_default();
    let units = service.units()?;
    let prepared = prepare(
        units.list(),
        &service.recorded_actor(context)?,
        request,
        salt,
        None,
    )?;
    let (mut alone, requests) = ([Ok(prepared)], std::slice::from_ref(request));
    Box::pin(new_pins::query(service, context, &mut alone, requests)).await?;
    let [prepared] = alone;
    let prepared = prepared?;
    require_acceptable(service, prepared.envelope.get()).await?;
    if prepared.dry_run {
        let (view, as_of) = service.dry_run_view()?;
        let judged = judge(service, &view, prepared.envelope.get(), true)?;
        record_dry_run(
            service,
            context,
            judged.persons,
            judged.strangers,
            judged.subjects,
            &as_of,
        )
        .await?;
        if let Some(v1::outcome::Result::Accepted(accepted)) = &judged.outcome.result
            && accepted.effects.iter().any(|it| it.visitor.is_some())
        {
            let access = Access::new("DryRun", None, Vec::new()).with_passports(true);
            service
                .record_access(context, access, &as_of)
                .await
                .map(drop)?;
        }
        return Ok(SubmitResponse {
            outcome: Some(judged.outcome),
            as_of: Some(as_of),
            queued: None,
        });
    }
    require_images(service, context, prepared.envelope.get()).await?;
    let mut outcomes = propose(service, context, vec![prepared.envelope]).await?;
    let decided = outcomes.pop();
    let mut outcome = decided
        .as_ref()
        .map(|it| outcome_with_token(service, it, request))
        .transpose()?;
    if let Some(decided) = &decided
        && let Some(v1::outcome::Result::Accepted(accepted)) =
            outcome.as_mut().and_then(|it| it.result.as_mut())
    {
        // The command has taken effect, so a failure here must not hide its outcome.
        accepted.candidates = Box::pin(disclose_candidates(service, context, decided))
            .await
            .unwrap_or_default();
    }
    Ok(SubmitResponse {
        outcome,
        as_of: None,
        queued: None,
    })
}

pub(crate) async fn submit_batch(
    service: &Service,
    context: &CallContext,
    request: &SubmitBatchRequest,
) -> Result<SubmitBatchResponse, ErrorDetail> {
    let submissions = &request.submissions;
    check_size(request)?;
    if submissions.iter().any(|it| lists::row_in(it).is_some()) {
        return Box::pin(lists::submit(service, context, request)).await;
    }
    let mut batch = Batch::default();
    let (mut dry, mut sent) = (Vec::new(), Vec::new());
    let actor = service.recorded_actor(context)?;
    let salts = service.salts(submissions.len());
    let units = service.units()?;
    // `prepare_import` refuses every submission if the id is invalid.
    let update = parse_import(&request.import_id).ok().flatten();
    let has_ids = update.is_some() && service.gives_updates_ids()?;
    let update = update.filter(|_| has_ids);
    let parse = || {
        let prepared = prepare_import(units.list(), &actor, submissions, salts, &request.import_id);
        Vec::from_iter(prepared.map(|it| it?.undoing(units.list(), update)))
    };
    let size = Size::Records(submissions.len());
    let mut prepared = service.compute(&actor, size, parse).await;
    Box::pin(new_pins::query(
        service,
        context,
        &mut prepared,
        submissions,
    ))
    .await?;
    for (prepared, submission) in prepared.into_iter().zip(submissions) {
        let text = match &prepared {
            Ok(it) => require_acceptable(service, it.envelope.get()).await,
            Err(_) => Ok(()),
        };
        if let Err(detail) = &text
            && is_transient(detail)
        {
            return Err(detail.clone());
        }
        match text.and(prepared) {
            Err(detail) => batch.answer(Answer::Error(detail)),
            Ok(prepared) if prepared.dry_run => dry.push((batch.reserve(), prepared.envelope)),
            Ok(prepared) => match require_images(service, context, prepared.envelope.get()).await {
                Ok(()) => {
                    batch.propose(prepared.envelope);
                    sent.push(submission);
                }
                Err(detail) if is_transient(&detail) => return Err(detail),
                Err(detail) => batch.answer(Answer::Error(detail)),
            },
        }
    }
    // Before anything is proposed: what fails here must not hide what became of the commands.
    let as_of = match dry.is_empty() {
        true => None,
        false => Some(Box::pin(answer_dry_runs(service, context, &dry, &mut batch)).await?),
    };
    let outcomes = propose(service, context, std::mem::take(&mut batch.proposed)).await?;
    record_duplicates(service, context, &outcomes).await;
    Ok(SubmitBatchResponse {
        answers: batch.answers(outcomes.iter().zip(sent).map(|(outcome, request)| {
            outcome_with_token(service, outcome, request)
                .map_or_else(Answer::Error, Answer::Outcome)
        })),
        as_of,
    })
}

/// Judges and logs a batch's dry runs on one state, and puts each answer in its reserved place.
async fn answer_dry_runs(
    service: &Service,
    context: &CallContext,
    dry: &[(usize, Authorised<Envelope>)],
    batch: &mut Batch,
) -> Result<AsOf, ErrorDetail> {
    let (view, as_of) = service.dry_run_view()?;
    let (mut seen, mut strangers, mut subjects) = (Vec::new(), Vec::new(), Vec::new());
    let size = Size::of_commands(dry.iter().map(|(_, envelope)| envelope.get()));
    let judge_all = || -> Result<(), ErrorDetail> {
        for (at, envelope) in dry {
            let judged = judge(service, &view, envelope.get(), false)?;
            seen.extend(judged.persons);
            strangers.extend(judged.strangers);
            subjects.extend(judged.subjects);
            batch.answer_at(*at, Answer::Outcome(judged.outcome));
        }
        Ok(())
    };
    service.compute(context.actor(), size, judge_all).await?;
    record_dry_run(service, context, seen, strangers, subjects, &as_of).await?;
    Ok(as_of)
}

/// The probable duplicates of a person who was just registered, with their access record.
async fn disclose_candidates(
    service: &Service,
    context: &CallContext,
    outcome: &Outcome,
) -> Result<Vec<v1::PersonVersion>, ErrorDetail> {
    if effects::duplicates(outcome).next().is_none() {
        return Ok(Vec::new());
    }
    let view = service.view()?;
    let candidates = effects::candidates(&view, context.actor(), outcome)
        .map_err(|fault| errors::view_detail(&service.stores.fault(), fault))?;
    let persons = candidates.iter().map(|it| PersonId(it.person_id)).collect();
    let access = Access::new("FindPersons", None, persons).showing(&candidates);
    let logged = service
        .record_access(context, access, &service.as_of(&view)?)
        .await?;
    Ok(logged.with(candidates).release())
}

/// Logs the records outside a registrar's area that findings point to. The commands have taken
/// effect, so a failure is reported in the node's log and does not hide their outcomes.
pub(crate) async fn record_duplicates(
    service: &Service,
    context: &CallContext,
    outcomes: &[Outcome],
) {
    if let Err(error) = try_record_duplicates(service, context, outcomes).await {
        tracing::error!(
            code = error.code,
            "cannot write the access record of a duplicate check"
        );
    }
}

async fn try_record_duplicates(
    service: &Service,
    context: &CallContext,
    outcomes: &[Outcome],
) -> Result<(), ErrorDetail> {
    let mut strangers = Vec::new();
    if context.actor().role.area().is_some() {
        service.read_local(|view| {
            for outcome in outcomes {
                let shown = effects::candidates(view, context.actor(), outcome)?;
                let redacted = shown.iter().filter(|it| !it.withheld.is_empty());
                strangers.extend(redacted.map(|it| PersonId(it.person_id)));
            }
            Ok(())
        })?;
    }
    record_check(service, context, strangers.clone(), strangers).await
}

/// Logs that commands are judged against records which the caller may not read.
pub(crate) async fn record_check(
    service: &Service,
    context: &CallContext,
    mut strangers: Vec<PersonId>,
    subjects: Vec<PersonId>,
) -> Result<(), ErrorDetail> {
    if strangers.is_empty() {
        return Ok(());
    }
    strangers.sort_unstable();
    strangers.dedup();
    let mut access = Access::new("CheckRules", None, strangers).only_about(subjects);
    access.checked = vec!["rules"];
    let as_of = service.as_of(&*service.view()?)?;
    service
        .record_access(context, access, &as_of)
        .await
        .map(drop)
}

/// What this node alone can say against a write: faults of the request, and policy. Faults of single commands of a batch are told with
/// the answers to the others.
pub(crate) fn check_write(
    service: &Service,
    context: &CallContext,
    method: &Method,
) -> Result<(), ErrorDetail> {
    match method {
        Method::Submit(request) => {
            let level = service.read_local(|view| view.features())?.level;
            check(service.units()?.list(), level, context.actor(), request)
        }
        Method::SubmitBatch(request) => check_size(request),
        _ => Ok(()),
    }
}

/// A dry run says what stands in the registry (whether a number is taken, which version is the newest): it is an access like a read.
pub(crate) async fn record_dry_run(
    service: &Service,
    context: &CallContext,
    mut persons: Vec<PersonId>,
    strangers: Vec<PersonId>,
    subjects: Vec<PersonId>,
    as_of: &AsOf,
) -> Result<(), ErrorDetail> {
    let mut known = std::collections::BTreeSet::new();
    persons.retain(|it| known.insert(*it));
    // The response shows nothing of the others, not even who they are.
    let (strangers, others): (Vec<_>, _) = strangers.into_iter().partition(|it| known.contains(it));
    record_check(service, context, others, subjects.clone()).await?;
    let mut access = Access::new("DryRun", None, persons)
        .identity_of(strangers)
        .only_about(subjects);
    access
        .released
        .extend(released_by("Submit").filter(|_| !known.is_empty()));
    access.checked = vec!["rules"];
    service
        .record_access(context, access, as_of)
        .await
        .map(drop)
}

/// An outcome with the token by which later reads see it. The same on every retry: it follows from the position of the decision.
pub(crate) fn outcome_with_token(
    service: &Service,
    outcome: &Outcome,
    request: &SubmitRequest,
) -> Result<v1::Outcome, ErrorDetail> {
    errors::settled(outcome)?;
    let mut wire = outcome_to_wire(outcome);
    wire.token = service.token(outcome.position);
    if let Some(v1::outcome::Result::Accepted(accepted)) = &mut wire.result
        && let Some(Kind::ChangeDirectory(change)) =
            request.command.as_ref().and_then(|it| it.kind.as_ref())
        && let Some(entry) = &change.entry
        && let Ok(id) = EntryId::new(&entry.id)
    {
        let kind = match (&entry.officer, &entry.organisation) {
            (Some(_), _) => EntryKind::Officer,
            (_, Some(_)) => EntryKind::Organisation,
            _ => EntryKind::Purpose,
        };
        let read = service.read_local(|view| {
            let replaced = view.entry_at(kind, &id, Some(VersionNumber(accepted.version)))?;
            if let Some(current) = view.entry(kind, &id)? {
                accepted.waiting = waiting::through(view, &current)?;
                accepted.pending = replaced.unwrap_or(current).pending.is_some();
            }
            Ok(())
        });
        read.map_err(ErrorDetail::with_outcome_unknown)?;
    }
    Ok(wire)
}

/// Where and when the next command would be decided.
pub(crate) fn next_place(service: &Service, view: &ReadView) -> Result<ApplyContext, ViewFault> {
    let last = view.applied()?.map(|it| it.position).unwrap_or_default();
    Ok(ApplyContext {
        position: Position {
            index: last.index + 1,
            ..last
        },
        ordinal: 0,
        time: Timestamp(service.clock.now_ms()),
    })
}

/// The checks that the leader makes before proposing, and that apply does not repeat.
async fn require_acceptable(service: &Service, envelope: &Envelope) -> Result<(), ErrorDetail> {
    require_printable(service, envelope)?;
    require_period(service, envelope)?;
    crate::sharing::consent::settings::require_valid(service, envelope)?;
    lists::referrals::require_unforged(envelope)?;
    require_signer(service, envelope)?;
    require_real(service, envelope).await
}

/// Refuses a card step that would be accepted although the card cannot be printed. A retry, or a
/// step that is refused anyway, gets its usual outcome and learns nothing about the record.
fn require_printable(service: &Service, envelope: &Envelope) -> Result<(), ErrorDetail> {
    let Command::Card(command) = &envelope.command else {
        return Ok(());
    };
    let fault = service.read_local(|view| {
        let place = next_place(service, view)?;
        match printable::fault(view, command, CalendarDate::in_viet_nam(place.time))? {
            Some(fault) if is_new(&apply(view, &place, envelope)?.outcome) => Ok(Some(fault)),
            _ => Ok(None),
        }
    })?;
    fault.map_or(Ok(()), |fault| {
        let rule = banyan_domain::cards::CardRule::Unprintable;
        let text = format!("{}: {fault}", Rejection::CardRefused { rule, state: None });
        Err(ErrorDetail::new(Code::CardRefused, text).because("card.unprintable", &[]))
    })
}

/// Proposes what policy has allowed, and waits for the outcomes.
pub(crate) async fn propose(
    service: &Service,
    context: &CallContext,
    envelopes: Vec<Authorised<Envelope>>,
) -> Result<Vec<Outcome>, ErrorDetail> {
    if envelopes.is_empty() {
        return Ok(Vec::new());
    }
    let envelopes: Vec<_> = envelopes.into_iter().map(Authorised::into_inner).collect();
    let needed = envelopes.iter().map(Envelope::feature_level).max();
    require_level(service, context, needed.unwrap_or_default()).await?;
    require_confirmed(service, &envelopes)?;
    // Another node's leader counts there.
    let area = context.actor().role.area();
    let area = area.filter(|_| service.consensus.leads());
    let area = area
        .map(|area| Ok::<_, ErrorDetail>((service.units()?.list().province_around(area), area)));
    let area = area.transpose()?;
    let size = Size::of_commands(&envelopes);
    let mut strangers = vec![Vec::new(); envelopes.len()];
    if context.actor().role.area().is_some() {
        let mut subjects = Vec::new();
        let check = |view: &ReadView| -> Result<(), ViewFault> {
            let place = next_place(service, view)?;
            for (found, envelope) in strangers.iter_mut().zip(&envelopes) {
                *found = strangers::of(view, &place, envelope)?;
                if !found.is_empty() {
                    subjects.extend(strangers::subjects(view, envelope, found)?);
                }
            }
            Ok(())
        };
        let check = || service.read_local(check);
        service.compute(context.actor(), size, check).await?;
        record_check(service, context, strangers.concat(), subjects).await?;
    }
    let taken = match area {
        Some(area) if envelopes.iter().any(|it| is_charged(&it.command)) => {
            Box::pin(service.recount_registrations(context.remaining())).await?;
            let take = || take_numbers(service, area, &envelopes, context.remaining());
            service.compute(context.actor(), size, take).await?
        }
        _ => Vec::new(),
    };
    let mut outcomes = service
        .consensus
        .propose(envelopes, context.remaining())
        .await
        .map_err(|error| match error {
            ProposeError::NoQuorum { .. } if !service.consensus.status().initialized => {
                errors::not_formed()
            }
            error => errors::propose_detail(&error),
        });
    // Without an outcome it stays counted: another try of the same command may have come through, or may yet.
    let decided = outcomes.as_deref().unwrap_or_default();
    for (at, registration) in taken {
        let result = decided.get(at).map(|one| &one.result);
        if let (Some(area), Some(Err(rejection))) = (area, result)
            && !refuses_key(rejection)
        {
            service.allotments.release(area, registration);
        }
    }
    for (outcome, strangers) in outcomes.iter_mut().flatten().zip(strangers) {
        if !strangers.is_empty() {
            strangers::withhold_rules(outcome);
        }
    }
    outcomes
}

/// Counts the persons whom these commands of an area's registrar would register, before they are. Gives their places in the batch. `within`: a
/// command that is not taken by then is given up.
fn take_numbers(
    service: &Service,
    (province, area): (AreaCode, AreaCode),
    envelopes: &[Envelope],
    within: Duration,
) -> Result<Vec<(usize, Registration)>, ErrorDetail> {
    let mut taken = Vec::new();
    let view = service.view()?;
    let unread = |fault| errors::view_detail(&service.stores.fault(), fault);
    let now = Timestamp(service.clock.now_ms());
    let time = view.applied().map_err(unread)?;
    let time = time.map_or(now, |applied| applied.time.max(now));
    for (at, envelope) in envelopes.iter().enumerate() {
        if !is_charged(&envelope.command) || is_hopeless(&envelope.key, time, within) {
            continue;
        }
        // One that was decided is answered with what it got then.
        let known = stored_outcome(&*view, &envelope.actor.principal, envelope.key);
        if known.map_err(unread)?.is_none() {
            taken.push((at, service.allotments.registration(envelope)));
        }
    }
    let registrations: Vec<_> = taken.iter().map(|(_, one)| *one).collect();
    service
        .allotments
        .take(province, area, &registrations, now)
        .map_err(|spent| {
            tracing::warn!(area = area.as_str(), "{spent}");
            ErrorDetail::new(Code::AllotmentSpent, spent.to_string())
        })?;
    Ok(taken)
}

/// What would become of a command on this state. Nothing is proposed, and no number is allotted.
/// `in_full` adds the effects and the candidates, for which a batch has no room.
pub(crate) fn judge(
    service: &Service,
    view: &ReadView,
    envelope: &Envelope,
    in_full: bool,
) -> Result<Judged, ErrorDetail> {
    let unread = |fault| errors::view_detail(&service.stores.fault(), fault);
    let features = view.features().map_err(unread)?;
    check_enabled(features.level, envelope.feature_level())?;
    let apply_context = next_place(service, view).map_err(unread)?;
    let transition = apply(view, &apply_context, envelope).map_err(unread)?;
    let person = transition
        .mutations
        .iter()
        .find_map(|mutation| match mutation {
            Mutation::AppendAudit(record) => record.person,
            _ => None,
        });
    let entry = transition.mutations.iter().find_map(|it| match it {
        Mutation::SetDirectory(DirectoryKey::Entry(.., None), Some(DirectoryValue::Entry(it))) => {
            Some(it)
        }
        _ => None,
    });
    let pending = entry.is_some_and(|it| it.pending.is_some());
    let waiting = entry.map_or(Ok(Vec::new()), |it| waiting::through(view, it));
    let mut outcome = transition.outcome;
    let mut strangers = strangers::of(view, &apply_context, envelope).map_err(unread)?;
    if !strangers.is_empty() {
        strangers::withhold_rules(&mut outcome);
    }
    let duplicates =
        super::dry_run::withhold_findings(view, envelope, &transition.mutations, &mut outcome)
            .map_err(unread)?;
    errors::settled(&outcome)?;
    let replayed = outcome.replayed;
    let accepted = is_new(&outcome);
    let new = accepted && registers(&envelope.command);
    let (mut shown, mut candidates) = (None, Vec::new());
    if in_full && accepted {
        let day = CalendarDate::in_viet_nam(outcome.time);
        shown = Some(effects::of(view, envelope, day, &transition.mutations).map_err(unread)?);
        candidates = effects::candidates(view, &envelope.actor, &outcome).map_err(unread)?;
    }
    let (effects, affected) = shown.unzip();
    let redacted = candidates.iter().filter(|it| !it.withheld.is_empty());
    let redacted = Vec::from_iter(redacted.map(|it| PersonId(it.person_id)));
    let mut subjects = strangers::subjects(view, envelope, &strangers).map_err(unread)?;
    subjects.extend(duplicates.iter().chain(&redacted));
    strangers.extend(&redacted);
    let (mut outcome, result) = (outcome_to_wire(&outcome), outcome.result);
    if in_full
        && !replayed
        && let (Err(rejection), Some(v1::outcome::Result::Rejected(rejected))) =
            (&result, &mut outcome.result)
    {
        super::dry_run::name_persons(
            view,
            &apply_context,
            envelope,
            &strangers,
            rejection,
            rejected,
        )
        .map_err(unread)?;
    }
    if !replayed {
        outcome.position = 0;
        outcome.term = 0;
    }
    if accepted && let Some(v1::outcome::Result::Accepted(accepted)) = &mut outcome.result {
        // A dry run omits new identifiers because a real submission may get different ones.
        if new {
            accepted.person_id = 0;
        }
        if allots(&envelope.command) {
            accepted.pin.clear();
        }
        (accepted.effects, accepted.candidates) = (effects, candidates);
        (accepted.reform, accepted.pending) = (0, pending);
        accepted.waiting = waiting.map_err(unread)?;
        if let Some(card) = accepted.card.as_mut().filter(|card| card.version == 1) {
            card.card = 0;
        }
        if matches!(envelope.command, Command::NotifyStay(_)) {
            accepted.stay = 0;
            accepted.stays.clear();
        }
    }
    // One that would be new has no record to have been seen. The others have, whatever was said of them.
    let mut persons: Vec<PersonId> = person
        .filter(|_| !new)
        .into_iter()
        .chain(duplicates.iter().copied())
        .chain(redacted)
        .collect();
    for person in affected.into_iter().flatten() {
        if !persons.contains(&person) {
            persons.push(person);
        }
    }
    for pin in envelope.command.others() {
        let found = view.person_by_pin(pin);
        let found = found.map_err(unread)?;
        persons.extend(found.filter(|found| !persons.contains(found)));
    }
    Ok(Judged {
        outcome,
        persons,
        strangers,
        subjects,
    })
}

/// What a dry run found.
pub(crate) struct Judged {
    pub(crate) outcome: v1::Outcome,
    /// The persons whose records were looked at.
    pub(crate) persons: Vec<PersonId>,
    /// Those among them, or beside them, whose records the caller may not read.
    pub(crate) strangers: Vec<PersonId>,
    /// Those who are not logged as relatives.
    pub(crate) subjects: Vec<PersonId>,
}

/// Whether the command was accepted just now, and not on an earlier try.
pub(crate) fn is_new(outcome: &Outcome) -> bool {
    outcome.result.is_ok() && !outcome.replayed
}

/// Whether the registry will refuse this key for its age, whenever within that time it decides: that of an office whose clock is off by its time zone,
/// for instance. `time` is the registry's.
pub(crate) fn is_hopeless(key: &IdempotencyKey, time: Timestamp, within: Duration) -> bool {
    /// What a leader's clock may be off, and more.
    const SPARE: Duration = Duration::from_secs(10);
    let latest = i64::try_from((within + SPARE).as_millis()).unwrap_or(i64::MAX);
    let latest = Timestamp(time.get().saturating_add(latest));
    key.is_dated()
        && (key.standing(time) == KeyValidity::Expired
            || key.standing(latest) == KeyValidity::Ahead)
}

/// Whether only the key was refused. Somebody may have been registered under it.
pub(crate) fn refuses_key(rejection: &Rejection) -> bool {
    matches!(
        rejection,
        Rejection::IdempotencyKeyReused
            | Rejection::KeyExpired
            | Rejection::KeyAhead
            | Rejection::KeysFull
    )
}

/// Whether the command is about somebody who has no record yet.
fn registers(command: &Command) -> bool {
    banyan_storage::registers(command.name())
}

/// Whether the command would be given a new number.
fn allots(command: &Command) -> bool {
    match command.plain() {
        Command::RegisterPerson(register) | Command::ImportPerson(register, _) => {
            register.number == Numbering::Now
        }
        Command::AllotPin(allot) => allot.pin.is_none(),
        Command::RegisterBirth(_) | Command::ReestablishPin(_) => true,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use banyan_domain::values::limits::{KEY_AHEAD_MAX_MS, KEY_WINDOW_MS};

    use super::*;

    #[test]
    fn a_key_is_hopeless_only_if_no_moment_of_the_request_would_take_it() {
        let time = Timestamp(1_800_000_000_000);
        let hopeless = |made_after_ms: i64| {
            let key = IdempotencyKey::new(Timestamp(time.get() + made_after_ms), [7; 10]);
            is_hopeless(&key, time, Duration::from_secs(30))
        };
        assert!(!hopeless(-KEY_WINDOW_MS) && hopeless(-KEY_WINDOW_MS - 1));
        assert!(!hopeless(0) && !hopeless(KEY_AHEAD_MAX_MS));
        assert!(!hopeless(KEY_AHEAD_MAX_MS + 40_000));
        assert!(hopeless(KEY_AHEAD_MAX_MS + 40_001));
    }

    #[test]
    fn somebody_may_have_been_registered_under_a_key_that_is_refused() {
        for rejection in [
            Rejection::IdempotencyKeyReused,
            Rejection::KeyExpired,
            Rejection::KeyAhead,
            Rejection::KeysFull,
        ] {
            assert!(refuses_key(&rejection), "{rejection:?}");
        }
        assert!(!refuses_key(&Rejection::FormAlreadyRegistered));
    }
}
