//! An agency's check of fingerprints against one person's.

use banyan_wire::directory::entry_id;
use banyan_wire::errors::Code;
use banyan_wire::v1::{ErrorDetail, VerifyBiometricsRequest, VerifyBiometricsResponse};

use crate::cards::biometrics;
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::purposes::granted;
use crate::pipeline::validation::Faults;
use crate::sharing::directory::identity::{Identity, forbid, not_released};
use crate::sharing::directory::usage::Used;
use crate::sharing::feed::listings::unless_refused;
use crate::{CallContext, Service};

const METHOD: &str = "VerifyBiometrics";

pub(crate) async fn verify_biometrics(
    service: &Service,
    context: &CallContext,
    request: &VerifyBiometricsRequest,
) -> Result<Logged<VerifyBiometricsResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let id = faults.take("purpose", entry_id(&request.purpose));
    let stated = id.and_then(|id| faults.purpose(id.as_str())).flatten();
    let identity = Identity::parse(
        (&request.pin, ""),
        request.name.as_ref(),
        request.birth_date.as_ref(),
        &mut faults,
    );
    faults.none(())?;

    let reading = service.open_reading(context, None).await?;
    let purpose = granted(&reading, context, &request.purpose)?;
    let Some(purpose) = purpose.filter(|it| it.biometric_verify && identity.is_allowed(it)) else {
        return Err(forbid(service, context, METHOD, (&request.pin, &request.purpose)).await);
    };
    let admit = |wanted| service.charge(context, &reading, &purpose, wanted);
    admit(Used::default()).await?;
    let probe = biometrics::probe(&request.images).await?;
    let (holder, found) = identity.find(service, context, &reading, &purpose)?;
    let mut access = Access::new(METHOD, stated, holder);
    let Some(person) = unless_refused(&reading, context, &purpose, found)? else {
        admit(Used::query(false)).await?;
        service
            .disclose(context, reading, access.refused(Code::NotReleased), drop)
            .await?;
        return Err(not_released());
    };
    let matched = biometrics::verify(service, person.person, &probe).await?;
    // A "no" is a miss. Otherwise, trying one probe on many PINs would be an unapproved search.
    access.mismatch = matched == Some(false);
    admit(Used::query(!access.mismatch)).await?;
    access.checked = [identity.checked(), vec!["fingerprints"]].concat();
    let current_pin = identity.current_pin(&person);
    access
        .released
        .extend((!current_pin.is_empty()).then_some("pin"));
    let logged = service.disclose(context, reading, access, drop).await?;
    let text = "the registry has no prints of these fingers, or the comparison is inconclusive";
    let matched = matched.ok_or_else(|| ErrorDetail::new(Code::NotComparable, text))?;
    Ok(logged.with(VerifyBiometricsResponse {
        matched,
        current_pin,
    }))
}
