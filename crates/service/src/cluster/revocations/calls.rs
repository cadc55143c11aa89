//! The operator's calls that add revocations and check where they are in force.

use banyan_domain::FeatureLevel;
use banyan_domain::engine::Feature;
use banyan_domain::values::Fault;
use banyan_io::revocation::CertificateId;
use banyan_wire::errors::Code;
use banyan_wire::revocations::PAGE_MAX;
use banyan_wire::v1::{self, ErrorDetail, Revocations};

use super::{includes, update_of};
use crate::cluster::upgrade::{check_enabled, confirmed_progress};
use crate::pipeline::errors;
use crate::{CallContext, Service};

const ISSUER_BYTES_MAX: usize = 1_000;
/// RFC 5280 allows serial numbers of 20 bytes, but some CAs exceed that.
const DIGITS_MAX: usize = 64;

pub(crate) async fn add_revocations(
    service: &Service,
    context: &CallContext,
    request: &v1::AddRevocationsRequest,
) -> Result<v1::AddRevocationsResponse, ErrorDetail> {
    let wanted = validated(request.revocations.as_ref())?;
    let level = confirmed_progress(service, context).await?.level;
    check_enabled(FeatureLevel(level), Feature::Revocations.level())?;
    let added = service.unrecorded_revocations(&wanted)?;
    if includes(&added, CertificateId::of(&context.caller.chain())) {
        let rule = "must not include the caller's own certificate; renew it first, or act as another operator";
        return Err(refusal(rule));
    }
    if !request.dry_run && !added.is_empty() {
        let proposed = service
            .consensus
            .propose_facts(update_of(added.clone()), context.remaining());
        Box::pin(proposed)
            .await
            .map_err(|error| errors::propose_detail(&error))?;
        tracing::warn!(
            operator = context.actor().principal.as_str(),
            certificates = added.certificates.len(),
            document_keys = added.document_keys.len(),
            "revocations were added"
        );
    }
    Ok(v1::AddRevocationsResponse { added: Some(added) })
}

pub(crate) async fn check_revocations(
    service: &Service,
    _: &CallContext,
    request: &v1::CheckRevocationsRequest,
) -> Result<v1::CheckRevocationsResponse, ErrorDetail> {
    let wanted = validated(request.revocations.as_ref())?;
    let enforced = &service.revocations;
    let own = enforced.certificates.as_ref().and_then(|it| it.own());
    Ok(v1::CheckRevocationsResponse {
        enforces_all: wanted.without(&enforced.known()).is_empty(),
        includes_own_certificate: includes(&wanted, own),
    })
}

/// Refuses entries that could never match, because they would look revoked and stay for good.
fn validated(given: Option<&Revocations>) -> Result<Revocations, ErrorDetail> {
    let given = given.cloned().unwrap_or_default();
    if given.len() > PAGE_MAX {
        let text = format!("a call takes at most {PAGE_MAX} revocations");
        return Err(ErrorDetail::new(Code::BatchSize, text));
    }
    let is_hex = |text: &str| {
        (1..=DIGITS_MAX).contains(&text.len())
            && text
                .bytes()
                .all(|it| matches!(it, b'0'..=b'9' | b'a'..=b'f'))
    };
    let is_certificate = |it: &v1::RevokedCertificate| {
        is_hex(&it.serial)
            && (it.serial == "0" || !it.serial.starts_with('0'))
            && it.issuer.len() <= ISSUER_BYTES_MAX
    };
    if given.certificates.iter().all(is_certificate)
        && given.document_keys.iter().all(|it| is_hex(&it.id))
    {
        return Ok(given);
    }
    Err(refusal(
        "must have serial numbers and key ids in lower-case hexadecimal, no leading zeros in a serial number, and issuers of at most 1,000 bytes",
    ))
}

fn refusal(rule: &'static str) -> ErrorDetail {
    ErrorDetail::invalid_fields(&[Fault::new("revocations", rule)])
}
