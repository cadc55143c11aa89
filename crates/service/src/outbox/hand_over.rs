//! Passes imported items, with their results, to the node that exported them or its replacement.

use std::time::Duration;

use banyan_consensus::Member;
use banyan_domain::NodeId;
use banyan_outbox::Item;
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::{StoredOutboxItems, VouchRequest};
use banyan_wire::v1::ErrorDetail;
use futures::future::try_join_all;

use super::vouch::TIMEOUT;
use super::{queue, require_writable};
use crate::Service;
use crate::cluster::jobs::{Job, Outcome, Placement};

const PERIOD: Duration = Duration::from_secs(1);
/// They take about 6 s at 128 kbit/s.
const PAGE: usize = 50;

pub(crate) fn job() -> Job {
    let placement = Placement::Voters;
    Job::new(
        "outbox-hand-over",
        placement,
        PERIOD,
        || (),
        |(), run| {
            Box::pin(async move {
                let origins = run.service.outbox.summary().held_for.clone();
                let sent = try_join_all(origins.into_iter().map(|it| send(run.service, it))).await;
                let sent = sent.map_err(|it| format!("{}: {}", it.code, it.message))?;
                Ok(match sent.contains(&true) {
                    true => Outcome::More,
                    false => Outcome::Done,
                })
            })
        },
    )
}

/// The node itself while it is a member, and then another one of its site or province.
fn receiver(service: &Service, origin: NodeId) -> Option<Member> {
    service.consensus.member(origin).or_else(|| {
        let former = service.site_of_node(origin)?;
        let members = service.consensus.status().members.into_values();
        members.map(|it| it.member).find(|member| {
            let is_near = service.site_of(member).is_some_and(|it| {
                it.site == former.site || !it.province.is_empty() && it.province == former.province
            });
            is_near && member.node != service.facts.id && service.hears_outbox_of(member.node)
        })
    })
}

/// Returns whether a page was handed over. A receiver that is away is expected, and the items stay
/// visible here meanwhile.
async fn send(service: &Service, origin: u64) -> Result<bool, ErrorDetail> {
    let receiver = receiver(service, NodeId(origin));
    let Some(receiver) = receiver.filter(|it| service.hears_outbox_of(it.node)) else {
        return Ok(false);
    };
    let items = queue::with(service, move |it| it.held_for(origin, PAGE)).await?;
    let items = Vec::from_iter(items.into_iter().map(|it| it.stored));
    let request = VouchRequest {
        handed_over: Some(StoredOutboxItems {
            items: items.clone(),
        }),
        ..VouchRequest::default()
    };
    let Ok(reply) = service.consensus.vouch(&receiver, request, TIMEOUT).await else {
        return Ok(false);
    };
    if let Some(mut error) = reply.error {
        error.message = format!(
            "{} refuses imported items: {}",
            receiver.name, error.message
        );
        return Err(error);
    }
    queue::with(service, move |it| it.release(&items)).await?;
    Ok(true)
}

/// Adopts what a voter hands over.
pub(super) async fn receive(
    service: &Service,
    from: NodeId,
    page: StoredOutboxItems,
) -> Result<(), ErrorDetail> {
    if !service.consensus.member(from).is_some_and(|it| it.voter) {
        let text = format!("this node does not know node {from} as a voter");
        return Err(ErrorDetail::new(Code::ForwarderNotTrusted, text));
    }
    require_writable(service)?;
    let items: Option<_> = page.items.into_iter().map(Item::parse).collect();
    let items = items.ok_or_else(|| ErrorDetail::new(Code::DataCorrupt, "an item is invalid"))?;
    queue::with(service, move |it| it.adopt(items, 0)).await
}
