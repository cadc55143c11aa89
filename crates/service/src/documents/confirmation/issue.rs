//! Issues a confirmation. It is a logged read; nothing is stored.

use banyan_domain::law::policy::{Action, Denial, Fields};
use banyan_domain::{CalendarDate, Pin, Timestamp};
use banyan_wire::confirmation::Claim;
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail};

use super::signer::unusable;
use super::statement::{Statement, dated};
use crate::documents::print;
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::redaction::{denied, judge};
use crate::pipeline::validation::{Faults, incomplete};
use crate::{CallContext, Service};

pub(crate) async fn issue_confirmation(
    service: &Service,
    context: &CallContext,
    request: &v1::IssueConfirmationRequest,
) -> Result<Logged<v1::IssueConfirmationResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose).flatten();
    let pin = faults.take("pin", Pin::parse(&request.pin));
    let pin = faults
        .none(pin)?
        .ok_or_else(|| incomplete("a pin is required"))?;
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let (actor, issued) = (context.actor(), Timestamp(service.clock.now_ms()));
    let today = CalendarDate::in_viet_nam(issued);
    let person = reading.read(|view| view.get_by_pin(&pin))?;
    let mut statement = None;
    if let Some(person) = &person {
        if judge(
            reading.units()?,
            actor,
            Action::ReadPerson,
            person,
            reading.day(),
        )? != Fields::All
        {
            return Err(denied(actor, Denial::OutsideArea));
        }
        statement = reading.read(|view| Statement::of(view, person, today, today))?;
    }
    let person = person.map(|person| person.person);
    let access = |persons| Access::new("IssueConfirmation", purpose, persons).only_about(person);
    let Some(statement) = statement else {
        // The refusal reveals something about the record, so it is logged too.
        service
            .record_access(context, access(Vec::from_iter(person)), reading.as_of())
            .await?;
        let text = "no living person with a registered residence has this PIN";
        return Err(ErrorDetail::new(Code::ConfirmationRefused, text));
    };
    let signed = sign_with_peer_key(service, context, &reading, &statement, issued).await?;
    let response = |as_of| v1::IssueConfirmationResponse {
        statement: Some(statement.content),
        code: signed.code,
        pdf: signed.pdf,
        as_of,
    };
    service
        .disclose(context, reading, access(statement.persons), response)
        .await
}

pub(crate) async fn sign_with_peer_key(
    service: &Service,
    context: &CallContext,
    reading: &ReadSnapshot,
    statement: &Statement,
    issued: Timestamp,
) -> Result<v1::IssueDocumentResponse, ErrorDetail> {
    let claim = Claim {
        person: statement.persons[0],
        issued,
        statement_hash: statement.hash(),
    };
    let message = claim.message(service.facts.topology.cluster());
    let signature = service
        .signer
        .as_ref()
        .and_then(|it| it.sign(&message, issued.get()));
    let code = claim.encode(&signature.ok_or_else(unusable)?);
    let today = CalendarDate::in_viet_nam(issued);
    let mut document = dated(
        print::letterhead(service, context, reading, "CT", today)?,
        today,
    );
    document.facts = statement.facts();
    document.specimen = service.has_specimen_keys().await?;
    Ok(v1::IssueDocumentResponse {
        pdf: print::pdf(service, context, &document, None, &code).await?,
        document: Some(document),
        code,
        as_of: None,
    })
}
