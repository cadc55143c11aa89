//! Refuses a new PIN for a record that may be a second one of its person.
//!
//! Apply cannot search by name, so this runs before the command is proposed, as it does for rows.

use banyan_domain::person::{Classifier, RowDoubt, RowKey};
use banyan_domain::{AllotPin, CalendarDate, Command, PersonId, ViewFault, apply};
use banyan_storage::ReadView;
use banyan_wire::doubt_to_wire;
use banyan_wire::v1::{ErrorDetail, SubmitRequest, command::Kind};

use super::lists::plan::Caller;
use crate::pipeline::commands::batch::Prepared;
use crate::pipeline::commands::submit::{is_new, next_place, record_check};
use crate::pipeline::long_work::Size;
use crate::{CallContext, Service};

type Submission = Result<Prepared, ErrorDetail>;

/// The command, if it asks for a new PIN and no officer has confirmed that the person has none.
fn unconfirmed<'a>(prepared: &'a Prepared, request: &SubmitRequest) -> Option<&'a AllotPin> {
    let sent = request.command.as_ref()?.kind.as_ref()?;
    match (&prepared.envelope.get().command, sent) {
        (Command::AllotPin(it), Kind::AllotPin(sent)) if it.pin.is_none() && !sent.distinct => {
            Some(it)
        }
        _ => None,
    }
}

/// Replaces each submission on which an officer must decide with its refusal.
pub(crate) async fn query(
    service: &Service,
    context: &CallContext,
    submissions: &mut [Submission],
    requests: &[SubmitRequest],
) -> Result<(), ErrorDetail> {
    let is_unconfirmed = |(submission, request): &(&Submission, &SubmitRequest)| {
        submission
            .as_ref()
            .is_ok_and(|it| unconfirmed(it, request).is_some())
    };
    let open = Vec::from_iter(submissions.iter().zip(requests).filter(is_unconfirmed));
    if open.is_empty() {
        return Ok(());
    }
    if open.into_iter().any(|(_, request)| !request.dry_run) {
        drop(service.open_latest(context).await?);
    }
    let search =
        || service.read_local(|view| refuse(service, context, view, submissions, requests));
    let strangers = service
        .compute(context.actor(), Size::Large, search)
        .await?;
    record_check(service, context, strangers.clone(), strangers).await
}

/// Returns the possible matches that the caller may not read.
fn refuse(
    service: &Service,
    context: &CallContext,
    view: &ReadView,
    submissions: &mut [Submission],
    requests: &[SubmitRequest],
) -> Result<Vec<PersonId>, ViewFault> {
    let place = next_place(service, view)?;
    let today = CalendarDate::in_viet_nam(place.time);
    let classifier = Classifier::new(view, Caller::new(view, context.actor(), today)?, today)?;
    let mut strangers = Vec::new();
    for (submission, request) in submissions.iter_mut().zip(requests) {
        // A retry, or a command that is refused anyway, gets its usual outcome and learns nothing.
        if let Ok(prepared) = &*submission
            && let Some(command) = unconfirmed(prepared, request)
            && let Some(found) = classifier.query_allotment(command)?
            && is_new(&apply(view, &place, prepared.envelope.get())?.outcome)
        {
            strangers.extend(found.stranger);
            let refusal = doubt_to_wire(RowDoubt::Namesake, RowKey::Content, None);
            *submission = Err(ErrorDetail::rejected(refusal));
        }
    }
    Ok(strangers)
}
