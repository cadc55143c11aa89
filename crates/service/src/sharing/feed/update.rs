//! Commits a change to subscriptions or topics by compare-and-set.

use banyan_domain::values::limits::PURPOSE_CHARS_MAX;
use banyan_domain::{FeatureLevel, Text};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::{FeedUpdate, feed_update::Change};
use banyan_wire::v1::ErrorDetail;

use crate::cluster::upgrade::require_level;
use crate::pipeline::access_log::Access;
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::errors;
use crate::{CallContext, Service};

/// The change that a request still needs, if any.
pub(crate) type Plan = Result<Option<Change>, ErrorDetail>;

pub(super) fn refused(text: impl Into<String>) -> ErrorDetail {
    ErrorDetail::new(Code::SubscriptionRefused, text.into())
}

pub(crate) async fn open_at_leader(
    service: &Service,
    context: &CallContext,
) -> Result<ReadSnapshot, ErrorDetail> {
    if !service.consensus.leads() {
        return Err(errors::no_leader());
    }
    require_level(service, context, FeatureLevel::RELEASE_0_2).await?;
    service.open_latest(context).await
}

/// Records the request in the access log, and proposes the plan until it needs no change. Returns
/// the final state and whether anything was proposed.
pub(crate) async fn commit(
    service: &Service,
    context: &CallContext,
    (method, subject): (&'static str, &str),
    plan: &(dyn Fn(&ReadSnapshot) -> Plan + Sync),
) -> Result<(ReadSnapshot, bool), ErrorDetail> {
    let _turn = service.feed.changes.lock().await;
    let mut reading = open_at_leader(service, context).await?;
    let mut change = plan(&reading)?;
    let subject: String = subject.trim().chars().take(PURPOSE_CHARS_MAX).collect();
    let access = Access::new(method, Text::new(&subject).ok(), Vec::new());
    service
        .record_access(context, access, reading.as_of())
        .await?;
    let changed = change.is_some();
    while change.is_some() {
        let revision = reading.read(|view| view.feed_revision())?;
        let update = FeedUpdate {
            revision,
            change,
            ..Default::default()
        };
        let proposed = service
            .consensus
            .update_feed(update, context.remaining())
            .await;
        proposed.map_err(|error| errors::propose_detail(&error))?;
        // The entry of a call that timed out may have taken the revision first.
        reading = service
            .open_reading(context, None)
            .await
            .map_err(ErrorDetail::with_outcome_unknown)?;
        change = plan(&reading)?;
    }
    Ok((reading, changed))
}
