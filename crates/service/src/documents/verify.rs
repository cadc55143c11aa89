//! Verifies a document's code against the keys and the registry.
//!
//! An office sees all facts of a document that matches. Anybody else sees only what the code holds.

use std::time::Duration;

use banyan_document::{Invalid, KeySet, Subject, Verified, bare_code, is_legacy, tracking_number};
use banyan_domain::{CalendarDate, PersonId, PersonRef, PersonVersion, Role, Timestamp, View as _};
use banyan_wire::confirmation::Claim;
use banyan_wire::v1::{self, ConfirmationValidity, DocumentValidity as Validity, ErrorDetail};

use super::earlier::{undo_additions, unrefine_status, without_details};
use super::facts::{Stated, gather};
use super::slip::track;
use crate::documents::confirmation::{statement, verify as legacy};
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::validation::Faults;
use crate::units::places::Places;
use crate::{CallContext, Service};

/// How long a check waits for the leader before it falls back on this node's copy.
const LEADER_WAIT: Duration = Duration::from_secs(3);
pub(super) const METHOD: &str = "VerifyDocument";

/// A code whose signature matches.
pub(crate) enum Signed {
    Document(Box<Verified>),
    /// A residence confirmation in the format of release 0.2.0.
    Legacy(Claim),
}

pub(crate) struct Assessment {
    pub(crate) validity: Validity,
    pub(crate) person: Option<PersonId>,
    /// What the code holds, without the specimen mark.
    document: v1::IssuedDocument,
    /// If the registry agrees: all printed facts, and the persons whom they name.
    confirmed: Option<(Vec<v1::DocumentFact>, Vec<PersonId>)>,
}

pub(crate) async fn verify_document(
    service: &Service,
    context: &CallContext,
    request: &v1::VerifyDocumentRequest,
) -> Result<Logged<v1::VerifyDocumentResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose).flatten();
    let access = Access::new(METHOD, faults.none(purpose)?, Vec::new());
    match authenticate(service, &request.code).await? {
        Ok(signed) => check(service, context, &signed, access).await,
        Err(cause) => {
            let number = tracking_number(&request.code);
            let response = number.map_or_else(|| Ok(invalid(cause)), |it| track(service, it))?;
            let reading = service.open_unconfirmed(context).await?;
            service
                .disclose(context, reading, access, |_| response)
                .await
        }
    }
}

pub(super) fn invalid(cause: Invalid) -> v1::VerifyDocumentResponse {
    v1::VerifyDocumentResponse {
        validity: Validity::Invalid.into(),
        reason: cause.word().into(),
        ..Default::default()
    }
}

/// Checks the signature of a code of either format.
pub(crate) async fn authenticate(
    service: &Service,
    scanned: &str,
) -> Result<Result<Signed, Invalid>, ErrorDetail> {
    if is_legacy(scanned) {
        return Ok(legacy::authenticate(service, &bare_code(scanned))?.map(Signed::Legacy));
    }
    // Other text is invalid whether or not this node has keys.
    if KeySet::default().verify(scanned).err() == Some(Invalid::Malformed) {
        return Ok(Err(Invalid::Malformed));
    }
    let verified = service.document_key_set().await?.verify(scanned);
    Ok(verified.map(|it| Signed::Document(Box::new(it))))
}

pub(super) async fn check(
    service: &Service,
    context: &CallContext,
    signed: &Signed,
    mut access: Access,
) -> Result<Logged<v1::VerifyDocumentResponse>, ErrorDetail> {
    if let Signed::Document(slip) = signed
        && slip.kind.subject == Subject::Intake
    {
        return check_slip(service, context, slip, access).await;
    }
    let is_specimen = service.has_specimen_keys().await?;
    let brief = context.within(LEADER_WAIT.min(context.remaining() / 2));
    let (reading, is_current) = match service.open_reading(&brief, None).await {
        Ok(reading) => (reading, !service.test_copy),
        Err(_) => (service.open_unconfirmed(context).await?, false),
    };
    let Assessment {
        validity,
        person,
        mut document,
        confirmed,
    } = assess(service, &reading, signed)?;
    document.specimen = is_specimen;
    let (kind, issued, is_key_revoked) = match signed {
        // The time of issue is rounded down to a second.
        Signed::Document(it) => (
            it.kind.name,
            it.claims.issued().get().saturating_add(1_000),
            it.is_key_revoked,
        ),
        Signed::Legacy(it) => (statement::KIND, it.issued.get(), false),
    };
    // A copy that predates the document may differ because of a change that it has not applied.
    let has_reached = || {
        issued < service.clock.now_ms()
            && service.check_reached(&reading, Timestamp(issued)).is_ok()
    };
    let validity = match validity {
        Validity::Valid if !is_current => Validity::Authentic,
        Validity::Outdated if !is_current && !has_reached() => Validity::Authentic,
        validity => validity,
    };
    access = access.about(person);
    (access.checked, access.case_number) = (vec![kind], document.number.clone());
    let is_office = matches!(context.actor().role, Role::Registrar { .. } | Role::Centre);
    if let Some((facts, named)) = confirmed.filter(|_| is_office) {
        (document.facts, access.released) = (facts, vec![kind]);
        access = access.naming(named);
    }
    let response = |as_of| match validity {
        Validity::Invalid => invalid(Invalid::RevokedKey),
        _ => v1::VerifyDocumentResponse {
            validity: validity.into(),
            reason: if is_key_revoked {
                Invalid::RevokedKey.word()
            } else {
                ""
            }
            .into(),
            document: Some(document),
            as_of,
            outbox_state: None,
        },
    };
    service.disclose(context, reading, access, response).await
}

/// A slip is never `VALID`, so that no program takes it for a registration.
async fn check_slip(
    service: &Service,
    context: &CallContext,
    slip: &Verified,
    mut access: Access,
) -> Result<Logged<v1::VerifyDocumentResponse>, ErrorDetail> {
    let reading = service.open_unconfirmed(context).await?;
    let found = match tracking_number(&slip.claims.sub) {
        // The registry cannot confirm the name on a slip. Its typed number still gives the state.
        _ if slip.is_key_revoked => invalid(Invalid::RevokedKey),
        None => invalid(Invalid::Malformed),
        Some(tracking) => {
            (access.checked, access.case_number) = (vec![slip.kind.name], tracking.to_string());
            v1::VerifyDocumentResponse {
                validity: Validity::Authentic.into(),
                document: Some(slip.document(service.has_specimen_keys().await?)),
                ..track(service, tracking)?
            }
        }
    };
    let response = |as_of| v1::VerifyDocumentResponse { as_of, ..found };
    service.disclose(context, reading, access, response).await
}

/// Compares a code with one snapshot, however old.
pub(crate) fn assess(
    service: &Service,
    reading: &ReadSnapshot,
    signed: &Signed,
) -> Result<Assessment, ErrorDetail> {
    let now = Timestamp(service.clock.now_ms().max(reading.as_of().commit_time_ms));
    let verified = match signed {
        Signed::Document(verified) => verified,
        Signed::Legacy(claim) => {
            let (validity, found) = legacy::assess(service, reading, claim)?;
            return Ok(Assessment {
                validity: match validity {
                    ConfirmationValidity::Valid => Validity::Valid,
                    ConfirmationValidity::Expired => Validity::Expired,
                    _ => Validity::Outdated,
                },
                person: Some(claim.person),
                document: statement::dated(
                    v1::IssuedDocument::default(),
                    CalendarDate::in_viet_nam(claim.issued),
                ),
                confirmed: found.map(|it| (it.facts(), it.persons)),
            });
        }
    };
    let (claims, kind) = (&verified.claims, verified.kind);
    let person = reading.read(|view| match PersonRef::parse(&claims.sub) {
        Ok(PersonRef::Record(id)) => view.version(id),
        Ok(whose) => view.get_by(&whose),
        Err(_) => Ok(None),
    })?;
    let [issued, today] = [claims.issued(), now].map(CalendarDate::in_viet_nam);
    let mut stated = None;
    if let Some(person) = person.as_ref().filter(|_| !claims.is_expired(now)) {
        stated = reading.read(|view| {
            let Ok(mut now) = gather(view, kind, person, issued, today, claims.has_marks)? else {
                return Ok(None);
            };
            let places = Places::of(view, view.units()?.on(issued), person);
            let confirm = |now: &Stated| {
                let older = Stated {
                    facts: places.undated(&now.facts),
                    ..now.clone()
                };
                [now.clone(), older]
                    .into_iter()
                    .flat_map(without_details)
                    .find_map(|it| confirming(verified, person, it))
            };
            if let Some(stated) = confirm(&now) {
                return Ok(Some(stated));
            }
            if unrefine_status(kind, person, &mut now.facts)
                && let Some(stated) = confirm(&now)
            {
                return Ok(Some(stated));
            }
            // An extract that names no adoptive parents is still true.
            now.facts.retain(|it| it.name != "adoptive_parents");
            undo_additions(view, kind, person.person, &mut now.facts)?;
            Ok(confirm(&now))
        })?;
    }
    Ok(Assessment {
        validity: match stated {
            Some(_) => Validity::Valid,
            None if verified.is_key_revoked => Validity::Invalid,
            None if claims.is_expired(now) => Validity::Expired,
            None => Validity::Outdated,
        },
        person: person.map(|it| it.person),
        document: claims.document(kind),
        confirmed: stated.map(|it| (it.facts, it.named)),
    })
}

/// The current facts, if they confirm the document.
fn confirming(verified: &Verified, person: &PersonVersion, mut stated: Stated) -> Option<Stated> {
    let (claims, kind) = (&verified.claims, verified.kind);
    // Forms may put a person into a household later, which falsifies nothing that was printed.
    if !claims.states(&stated.facts)
        && kind.subject == Subject::Residence
        && person.has_residence_from_form()
    {
        stated
            .facts
            .retain(|it| it.name != "head_pin" && !it.name.starts_with("member"));
        stated.named.clear();
    }
    // A newborn's notice is printed before the first residence is registered.
    if !claims.states(&stated.facts)
        && kind.subject == Subject::Pin
        && let Some(home) = stated
            .facts
            .iter_mut()
            .find(|it| it.name == "permanent_residence")
    {
        let home = std::mem::take(&mut home.value);
        // The registration also makes the home the current address.
        if !claims.states(&stated.facts) {
            stated
                .facts
                .retain(|it| it.name != "current_residence" || it.value != home);
        }
    }
    verified.is_confirmed_by(&stated.facts).then_some(stated)
}
