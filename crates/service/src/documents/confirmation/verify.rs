//! Verifies a confirmation's code. Holding a valid code lets an office of any area read the
//! statement; any other result discloses no data.

use banyan_document::{Invalid, Subject};
use banyan_domain::{CalendarDate, PersonId, Timestamp, View as _};
use banyan_wire::confirmation::Claim;
use banyan_wire::v1::{self, ConfirmationValidity as Validity, ErrorDetail};

use super::signer::unusable;
use super::statement::{Statement, expiry};
use crate::documents::verify::{self as documents, Signed};
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

pub(crate) async fn verify_confirmation(
    service: &Service,
    context: &CallContext,
    request: &v1::VerifyConfirmationRequest,
) -> Result<Logged<v1::VerifyConfirmationResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose).flatten();
    faults.none(())?;
    let signed = documents::authenticate(service, &request.code).await?;
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let (validity, person, statement) = match &signed {
        Ok(signed) => judge(service, &reading, signed)?,
        Err(_) => (Validity::Invalid, None, None),
    };
    let (statement, persons) = statement.map(|it| (it.content, it.persons)).unzip();
    let persons = persons.unwrap_or_else(|| Vec::from_iter(person));
    let access = Access::new("VerifyConfirmation", purpose, persons).only_about(person);
    let response = |as_of| v1::VerifyConfirmationResponse {
        validity: validity.into(),
        statement,
        as_of,
    };
    service.disclose(context, reading, access, response).await
}

/// Judges a residence confirmation of either format, since the portal issues the newer one.
fn judge(
    service: &Service,
    reading: &ReadSnapshot,
    signed: &Signed,
) -> Result<(Validity, Option<PersonId>, Option<Statement>), ErrorDetail> {
    let (issued, person, (validity, statement)) = match signed {
        Signed::Legacy(claim) => (
            claim.issued,
            Some(claim.person),
            assess(service, reading, claim)?,
        ),
        Signed::Document(it) if it.kind.subject == Subject::Residence => {
            let (found, issued) = (
                documents::assess(service, reading, signed)?,
                it.claims.issued(),
            );
            let verdict = match (found.validity, found.person) {
                (v1::DocumentValidity::Valid, Some(person)) => {
                    (Validity::Valid, current(service, reading, person, issued)?)
                }
                (v1::DocumentValidity::Outdated, _) => (Validity::Outdated, None),
                (v1::DocumentValidity::Expired, _) => (Validity::Expired, None),
                _ => (Validity::Invalid, None),
            };
            (issued, found.person, verdict)
        }
        Signed::Document(_) => return Ok((Validity::Invalid, None, None)),
    };
    if validity == Validity::Outdated {
        // The difference may be a change that the issuer had applied and this node has not.
        service.check_reached(reading, issued)?;
    }
    Ok((validity, person, statement))
}

pub(crate) fn authenticate(
    service: &Service,
    code: &str,
) -> Result<Result<Claim, Invalid>, ErrorDetail> {
    let signer = service.signer.as_ref().ok_or_else(unusable)?;
    let Some((claim, signature)) = Claim::decode(code) else {
        return Ok(Err(Invalid::Malformed));
    };
    let message = claim.message(service.facts.topology.cluster());
    let is_signed = signer.verify(&message, &signature, claim.issued.get());
    Ok(is_signed.then_some(claim).ok_or(Invalid::UnknownKey))
}

fn today(service: &Service, reading: &ReadSnapshot) -> CalendarDate {
    CalendarDate::in_viet_nam(Timestamp(service.clock.now_ms())).max(reading.day())
}

fn current(
    service: &Service,
    reading: &ReadSnapshot,
    person: PersonId,
    issued: Timestamp,
) -> Result<Option<Statement>, ErrorDetail> {
    let (issued, today) = (CalendarDate::in_viet_nam(issued), today(service, reading));
    reading.read(|view| match view.version(person)? {
        Some(it) => Statement::of(view, &it, issued, today),
        None => Ok(None),
    })
}

pub(crate) fn assess(
    service: &Service,
    reading: &ReadSnapshot,
    claim: &Claim,
) -> Result<(Validity, Option<Statement>), ErrorDetail> {
    if today(service, reading) > expiry(CalendarDate::in_viet_nam(claim.issued)) {
        return Ok((Validity::Expired, None));
    }
    let statement = current(service, reading, claim.person, claim.issued)?;
    // This code does not say whether its statement had marks.
    let statement = statement
        .into_iter()
        .flat_map(|it| [it.clone(), it.unmarked()])
        .flat_map(|it| [Some(it.clone()), it.without_household()])
        .flatten()
        .find(|it| it.hash() == claim.statement_hash);
    if statement.is_some() {
        return Ok((Validity::Valid, statement));
    }
    Ok((Validity::Outdated, None))
}
