//! Ties a subscription to the certificate with which its owner added or last resumed it.

use banyan_domain::View as _;
use banyan_domain::engine::Feature;
use banyan_wire::internal_v1::{FeedUpdate, StoredSubscription, feed_update::Change};
use banyan_wire::v1::ErrorDetail;

use super::dispatcher::PROPOSE_TIMEOUT;
use crate::pipeline::errors;
use crate::{CallContext, Service};

/// How long a subscription from before feature level 5 delivers without a recorded credential. A
/// revocation list has only serial numbers, so it cannot show whether such an owner is revoked.
const GRACE_MS: i64 = 14 * 86_400_000;

/// Makes the caller the owner. Repeating this with the same credential changes nothing.
pub(super) fn take_over(
    service: &Service,
    context: &CallContext,
    mut it: StoredSubscription,
) -> Result<StoredSubscription, ErrorDetail> {
    context.actor().principal.as_str().clone_into(&mut it.owner);
    let chain = context.caller.chain();
    if Feature::OwnerCertificates.is_on(service.read_local(|view| view.features())?)
        && (it.credential_ms == 0 || it.certificate != chain)
    {
        it.certificate = chain;
        it.credential_ms = service.clock.now_ms();
        it.resume_by_ms = 0;
    }
    Ok(it)
}

/// Why the owner must resume the subscription before it delivers again. A certificate that has
/// merely expired is still good.
pub(super) fn lapse(service: &Service, it: &StoredSubscription) -> Option<String> {
    let cause = if it.certificate.is_empty() {
        let is_late = (1..service.clock.now_ms()).contains(&it.resume_by_ms);
        is_late.then(|| "the owner's certificate was not recorded in time".to_owned())?
    } else {
        let check = service.certificate_check.as_ref()?;
        check(&it.certificate, it.credential_ms / 1_000)
            .err()?
            .message
    };
    Some(format!(
        "{cause}; resume the subscription with a valid credential"
    ))
}

/// Gives one subscription without a recorded credential its deadline.
pub(super) async fn set_deadline(service: &Service) -> Result<(), ErrorDetail> {
    // The next run tries again, so that progress never waits for a change.
    let Ok(_turn) = service.feed.changes.try_lock() else {
        return Ok(());
    };
    let (found, revision) = service.read_local(|view| {
        let is_on = Feature::OwnerCertificates.is_on(view.features()?);
        let mut all = view.subscriptions()?.into_iter();
        let found = all.find(|it| is_on && it.credential_ms == 0 && it.resume_by_ms == 0);
        Ok((found.map(Box::new), view.feed_revision()?))
    })?;
    let Some(mut it) = found else {
        return Ok(());
    };
    it.resume_by_ms = service.clock.now_ms() + GRACE_MS;
    let update = FeedUpdate {
        revision,
        change: Some(Change::PutSubscription(it)),
        ..Default::default()
    };
    let proposed = service.consensus.update_feed(update, PROPOSE_TIMEOUT).await;
    proposed.map_err(|error| errors::propose_detail(&error))
}
