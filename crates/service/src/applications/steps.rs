//! Proposes the steps of an application. An approval is an ordinary command instead.

use banyan_domain::applications::{ApplicationAction, ApplicationId};
use banyan_domain::law::policy::Denial;
use banyan_domain::sharing::directory::{DirectoryValue, DirectoryView as _, EntryKind};
use banyan_domain::values::reasons;
use banyan_domain::{
    Actor, CommandName, Envelope, IdempotencyKey, Mutation, Office, Rejection, Timestamp,
    View as _, apply,
};
use banyan_wire::command::key_from_wire;
use banyan_wire::errors::{Code, fault_to_wire};
use banyan_wire::person::pin_to_wire;
use banyan_wire::v1::{self, ErrorDetail, command::Kind};
use bytes::Bytes;

use super::shown::Viewer;
use super::{Caller, parse_id};
use crate::cards::images::require_images;
use crate::cluster::upgrade::check_enabled;
use crate::pipeline::access_log::Logged;
use crate::pipeline::commands::batch::{authorise_at_key, parse};
use crate::pipeline::commands::submit::{next_place, propose};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::errors;
use crate::pipeline::validation::Faults;
use crate::registers::attachments::refused;
use crate::{CallContext, Service};

/// The office code and the document number of a step, unless the officer has an office code.
const ONLINE: &str = "online";

/// A step as one of the three operations states it.
struct Step<'a> {
    method: &'static str,
    key: &'a Bytes,
    step: v1::ApplicationStep,
    dry_run: bool,
}

/// The application after a step, and the token by which later reads see it.
struct Taken {
    application: Option<v1::Application>,
    token: Bytes,
}

pub(crate) async fn file_application(
    service: &Service,
    context: &CallContext,
    request: &v1::FileApplicationRequest,
) -> Result<Logged<v1::FileApplicationResponse>, ErrorDetail> {
    let key = key_of(service, &request.idempotency_key, request.dry_run)?;
    let step = Step {
        method: "FileApplication",
        key: &request.idempotency_key,
        step: v1::ApplicationStep {
            id: ApplicationId::of(&context.actor().principal, key).to_string(),
            action: ApplicationAction::File.code(),
            pin: request.pin.clone(),
            purpose: request.purpose.clone(),
            filing: request.filing.clone(),
            note: request.note.clone(),
            scans: request.scans.clone(),
            ..Default::default()
        },
        dry_run: request.dry_run,
    };
    let (
        logged,
        Taken {
            mut application,
            token,
        },
    ) = take(service, context, step).await?;
    if let Some(draft) = application.as_mut().filter(|_| request.dry_run) {
        draft.id.clear();
    }
    Ok(logged.with(v1::FileApplicationResponse { application, token }))
}

pub(crate) async fn answer_application(
    service: &Service,
    context: &CallContext,
    request: &v1::AnswerApplicationRequest,
) -> Result<Logged<v1::AnswerApplicationResponse>, ErrorDetail> {
    use ApplicationAction::{Agree, Decline, Supply, Withdraw};
    let step = Step {
        method: "AnswerApplication",
        key: &request.idempotency_key,
        step: v1::ApplicationStep {
            id: parse_id(&request.id)?.to_string(),
            action: one_of(request.action, [Agree, Decline, Supply, Withdraw])?,
            pin: request.pin.clone(),
            purpose: request.purpose.clone(),
            note: request.note.clone(),
            scans: request.scans.clone(),
            ..Default::default()
        },
        dry_run: false,
    };
    let (logged, Taken { application, token }) = take(service, context, step).await?;
    Ok(logged.with(v1::AnswerApplicationResponse { application, token }))
}

pub(crate) async fn decide_application(
    service: &Service,
    context: &CallContext,
    request: &v1::DecideApplicationRequest,
) -> Result<Logged<v1::DecideApplicationResponse>, ErrorDetail> {
    use ApplicationAction::{Ask, Invite, PaperConsent, Refuse};
    let step = Step {
        method: "DecideApplication",
        key: &request.idempotency_key,
        step: v1::ApplicationStep {
            id: parse_id(&request.id)?.to_string(),
            action: one_of(request.action, [Ask, Refuse, Invite, PaperConsent])?,
            note: request.note.clone(),
            expected_version: request.expected_version,
            party: request.party,
            ..Default::default()
        },
        dry_run: request.dry_run,
    };
    let (logged, Taken { application, token }) = take(service, context, step).await?;
    Ok(logged.with(v1::DecideApplicationResponse { application, token }))
}

fn one_of(action: i32, allowed: [ApplicationAction; 4]) -> Result<i32, ErrorDetail> {
    if allowed.iter().any(|allowed| allowed.code() == action) {
        return Ok(action);
    }
    let names = allowed.map(ApplicationAction::label).join(", ");
    Err(ErrorDetail::invalid_fields(&[reasons::ONE_OF
        .with(&[&names])
        .at("action")]))
}

pub(super) fn new_key(service: &Service) -> IdempotencyKey {
    let [random @ .., _, _, _, _, _, _] = service.scan_id().0;
    IdempotencyKey::new(Timestamp(service.clock.now_ms()), random)
}

/// A dry run needs no key.
fn key_of(service: &Service, given: &[u8], dry_run: bool) -> Result<IdempotencyKey, ErrorDetail> {
    if dry_run && given.is_empty() {
        return Ok(new_key(service));
    }
    key_from_wire(given).map_err(|fault| ErrorDetail {
        faults: vec![fault_to_wire(&fault)],
        ..ErrorDetail::new(Code::IdempotencyKeyInvalid, fault.to_string())
    })
}

/// Parses a step into the command that the log will hold.
pub(super) fn envelope(
    actor: &Actor,
    office: Option<&str>,
    key: IdempotencyKey,
    step: v1::ApplicationStep,
) -> Result<Envelope, ErrorDetail> {
    let command = v1::Command {
        office: office.unwrap_or(ONLINE).into(),
        legal_basis: v1::LegalBasis::Collection.into(),
        document: Some(v1::SourceDocument {
            kind: v1::DocumentKind::Other.into(),
            number: ONLINE.into(),
            ..Default::default()
        }),
        kind: Some(Kind::ApplicationStep(Box::new(step))),
    };
    let request = v1::SubmitRequest {
        idempotency_key: Bytes::copy_from_slice(key.as_bytes()),
        command: Some(command),
        ..Default::default()
    };
    parse(actor, &request, 0)
}

/// The same under the caller's name and office code.
fn of_caller(
    service: &Service,
    context: &CallContext,
    reading: &ReadSnapshot,
    key: IdempotencyKey,
    step: v1::ApplicationStep,
) -> Result<Envelope, ErrorDetail> {
    let actor = service.recorded_actor(context)?;
    let account = reading.read(|view| view.entry(EntryKind::Officer, &actor.principal))?;
    let office = account.and_then(|account| account.terms.office);
    envelope(&actor, office.as_ref().map(Office::as_str), key, step)
}

/// Whether the officer is too close to the applicant to decide.
pub(super) fn is_own_affair(
    service: &Service,
    context: &CallContext,
    reading: &ReadSnapshot,
    shown: &v1::Application,
) -> Result<bool, ErrorDetail> {
    let refusal = v1::ApplicationStep {
        id: shown.id.clone(),
        action: ApplicationAction::Refuse.code(),
        note: ONLINE.into(),
        expected_version: shown.version,
        ..Default::default()
    };
    let envelope = of_caller(service, context, reading, new_key(service), refusal)?;
    let tried = reading.read(|view| apply(view, &next_place(service, view)?, &envelope))?;
    let denial = Denial::OwnAffair;
    Ok(tried.outcome.result == Err(Rejection::NotAllowed { denial }))
}

async fn take(
    service: &Service,
    context: &CallContext,
    given: Step<'_>,
) -> Result<(Logged<()>, Taken), ErrorDetail> {
    let Step {
        method,
        key,
        mut step,
        dry_run,
    } = given;
    let mut faults = Faults::default();
    let purpose = faults.purpose(&step.purpose).flatten();
    let (purpose, id) = (faults.none(purpose)?, parse_id(&step.id)?);
    let key = key_of(service, key, dry_run)?;
    let mut reading = service.open_reading(context, None).await?;
    let level = reading.read(|view| view.features())?.level;
    check_enabled(level, CommandName::FileApplication.metadata().level)?;
    let caller = Caller::of(&reading, context, &step.pin, &step.purpose)?;
    step.purpose.clear();
    if !matches!(caller, Caller::Office) {
        step.pin = pin_to_wire(caller.citizen()?.pin.as_ref());
    }
    if let Caller::Citizen(_, Some(portal)) = &caller {
        step.organisation = portal.organisation.as_str().into();
        step.purpose = portal.purpose.as_str().into();
    }
    let envelope = of_caller(service, context, &reading, key, step)?;
    let envelope = authorise_at_key(reading.units()?, envelope)?;
    let (mut token, mut draft) = (Bytes::new(), None);
    if dry_run {
        let transition =
            reading.read(|view| apply(view, &next_place(service, view)?, envelope.get()))?;
        transition.outcome.result.map_err(refused)?;
        draft = transition
            .mutations
            .into_iter()
            .find_map(|mutation| match mutation {
                Mutation::SetDirectory(_, Some(DirectoryValue::Application(draft))) => Some(draft),
                _ => None,
            });
    } else {
        drop(reading);
        if let Caller::Citizen(citizen, _) = &caller {
            service
                .rates
                .admit_write(citizen.person, key.as_bytes(), service.clock.now_ms())?;
        }
        require_images(service, context, envelope.get()).await?;
        for outcome in Box::pin(propose(service, context, vec![envelope])).await? {
            errors::settled(&outcome)?;
            token = service.token(outcome.position);
            outcome.result.map_err(refused)?;
        }
        reading = service
            .open_unconfirmed(context)
            .await
            .map_err(ErrorDetail::with_outcome_unknown)?;
    }
    let shown = async {
        let mut viewer = Viewer::new(service, context, &reading, caller);
        let application = match &draft {
            Some(draft) => viewer.show(draft)?,
            None => Some(viewer.get(id)?.1),
        };
        let access = viewer.access(method, purpose);
        let logged = service
            .record_access(context, access, reading.as_of())
            .await?;
        Ok((logged, Taken { application, token }))
    };
    // The step has been taken, so a failure must not look like a refusal.
    shown.await.map_err(|error: ErrorDetail| {
        if dry_run {
            error
        } else {
            error.with_outcome_unknown()
        }
    })
}
