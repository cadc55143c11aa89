//! Keeps the removal of a member from abandoning its outbox.

use std::time::Duration;

use banyan_consensus::Member;
use banyan_domain::{FeatureLevel, NodeId};
use banyan_topology::SiteRole;
use banyan_wire::errors::Code;
use banyan_wire::operations::Rpc as _;
use banyan_wire::v1::{Call, ErrorDetail, GetOverviewRequest};

use super::sites::role_of;
use super::upgrade::local_progress;
use crate::{CallContext, Service};

const PEER_TIMEOUT: Duration = Duration::from_secs(3);
const ADVICE: &str = "carry its outbox to another node before erasing its data \
    (docs/runbooks/machine-replaced.md#the-outbox)";

/// Refuses the removal, or returns a warning that may be empty.
///
/// A silent provincial node is probably queueing at this moment. Any other silent node only gets the
/// warning, because replacing a lost voter is urgent and erases nothing.
pub(super) async fn check_outbox(
    service: &Service,
    context: &CallContext,
    node: NodeId,
    ignore: bool,
) -> Result<String, ErrorDetail> {
    let can_queue = local_progress(service)?.level >= FeatureLevel::RELEASE_0_3.0;
    let seen = service.consensus.status().members.remove(&node);
    let Some(member) = seen.map(|it| it.member).filter(|_| can_queue) else {
        return Ok(String::new());
    };
    if !service.consensus.leads() {
        // Callers see this only if the node is elected during the call.
        return Err(ErrorDetail::new(
            Code::MembersNotChanged,
            "the leader has just changed",
        ));
    }
    let site = service.site_of(&member).as_ref().and_then(role_of);
    let (finding, refuses) = match open_items(service, context, &member).await {
        Some(0) => return Ok(String::new()),
        Some(count) => (format!("has open outbox items ({count})"), true),
        None => (
            "does not respond, and may have open outbox items".to_owned(),
            site.map_or(!member.voter, |role| role == SiteRole::Province),
        ),
    };
    let text = format!("{} {finding}; {ADVICE}", member.name);
    if refuses && !ignore {
        return Err(ErrorDetail::new(Code::OutboxNotEmpty, text));
    }
    Ok(text)
}

async fn open_items(service: &Service, context: &CallContext, member: &Member) -> Option<u64> {
    if member.node == service.facts.id {
        return Some(service.stores.outbox().open_items());
    }
    let within = PEER_TIMEOUT.min(context.remaining() / 2);
    let call = Call {
        id: 0,
        timeout_ms: within.as_millis() as u32,
        method: Some(GetOverviewRequest::default().into_method()),
    };
    let credential = context.caller.certificate.clone();
    let reply = service.consensus.forward(member, credential, call, within);
    // The caller reports a member that does not respond.
    Some(GetOverviewRequest::response(reply.await.ok()?.answer?)?.outbox_open_items)
}
