//! The leader's side of shipping: stores what members send, and tracks what each has reported.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use banyan_consensus::{Member, Role, Status};
use banyan_domain::NodeId;
use banyan_storage::ChainError;
use banyan_wire::internal_v1::{AccessSegment, ChainHead, ShipReply, ShipRequest};
use banyan_wire::record::access::{ChainId, Heads};
use banyan_wire::v1::UnreportedSite;
use futures::future::BoxFuture;
use prost::Message as _;

use super::chains::Chains;
use crate::Service;

/// A member that has been silent for longer counts as not reported.
const REPORT_AGE_MAX: Duration = Duration::from_secs(5);
/// Every restore or new data directory starts a chain.
const CHAINS_PER_NODE_MAX: usize = 256;
const JOURNAL_BYTES_MAX: usize = 2 << 20;

/// The in-memory state of shipping on one node.
#[derive(Default)]
pub(crate) struct Shipping {
    /// The journal sequence of the latest record that counts towards a daily limit.
    pub(crate) last_query: AtomicU64,
    /// An anchor is wanted before the next regular one.
    pub(super) urgent: AtomicBool,
    pub(super) logged_minute: AtomicI64,
    reports: Mutex<BTreeMap<NodeId, Report>>,
}

#[derive(Default)]
struct Report {
    /// A voter's heads, with the term and time at which they arrived.
    heads: Option<(u64, Instant, Heads)>,
    /// When this store last had the member's whole journal, by both clocks.
    complete: Option<(Instant, i64)>,
}

/// The other voters, with their heads if they have reported recently.
pub(super) type Copies = Vec<(Member, Option<Heads>)>;

impl Service {
    /// Serves a member's shipment.
    pub fn receive_access(
        &self,
        from: NodeId,
        request: ShipRequest,
    ) -> BoxFuture<'_, Result<ShipReply, String>> {
        Box::pin(async move {
            Chains(self)
                .receive(from, request)
                .await
                .map_err(|error| error.to_string())
        })
    }
}

impl<'a> Chains<'a> {
    async fn receive(
        self,
        from: NodeId,
        mut request: ShipRequest,
    ) -> Result<ShipReply, ChainError> {
        let (service, status) = (self.0, self.0.consensus.status());
        let (now, now_ms) = (service.clock.monotonic(), service.clock.now_ms());
        let (Some(member), Role::Leader, true) =
            (status.members.get(&from), status.role, self.enabled()?)
        else {
            return Err(ChainError::store(
                "only the leader of an upgraded cluster takes its members' access records",
            ));
        };
        if let Some(charge) = request.charge {
            let charged = service.count_for_member(charge);
            return Ok(ShipReply {
                charged: Some(charged.map_err(|it| ChainError::store(it.message))?),
                ..Default::default()
            });
        }
        let replicates = (member.votes || member.member.voter) && from != status.node;
        let theirs = Heads::from_iter(request.heads);
        if replicates {
            self.reports().entry(from).or_default().heads =
                Some((status.term, now, theirs.clone()));
        } else {
            request.segments.clear();
        }
        let mut ours = self.append(request.segments).await?;
        check_journal(from, &request.journal, &ours)?;
        if let Some(segment) = request.journal.first_mut() {
            // A branch starts without a hash. Any other gap is a loss, which verification reports.
            let is_final = || {
                segment.previous.is_empty()
                    || !may_have_more(&self.copies(&status), &ours, segment.id())
            };
            if segment.first == request.journal_first && is_final() {
                segment.lost = segment.first.saturating_sub(ours.of(segment.id()).next);
            }
            ours = self.append(request.journal).await?;
        }
        if request
            .journal_end
            .is_some_and(|end| end.next <= ours.of(end.id()).next)
        {
            self.reports().entry(from).or_default().complete = Some((now, now_ms));
        }
        service
            .shipping
            .urgent
            .fetch_or(request.urgent, Ordering::Relaxed);
        let mut segments = Vec::new();
        if replicates {
            segments = self.lacking(&ours, &theirs).await;
        }
        let mut archived = Vec::new();
        if let Some(backups) = &service.backups {
            let is_ahead =
                |head: &&ChainHead| head.node == from.get() && head.next > ours.of(head.id()).next;
            archived.extend(
                backups
                    .archived_chains()
                    .await
                    .iter()
                    .filter(is_ahead)
                    .cloned(),
            );
        }
        let heads = ours
            .0
            .into_values()
            .filter(|head| replicates || head.node == from.get());
        Ok(ShipReply {
            heads: heads.collect(),
            segments,
            charged: None,
            archived,
        })
    }

    pub(super) fn copies(self, status: &Status) -> Copies {
        let (reports, now) = (self.reports(), self.0.clock.monotonic());
        let heads = |node: &NodeId| {
            let (term, at, heads) = reports.get(node)?.heads.as_ref()?;
            (*term == status.term && now - *at <= REPORT_AGE_MAX).then(|| heads.clone())
        };
        let others = status
            .members
            .iter()
            .filter(|(node, it)| it.votes && **node != status.node);
        others
            .map(|(node, it)| (it.member.clone(), heads(node)))
            .collect()
    }

    /// The sites of which this store may lack records.
    pub(super) async fn unreported(self) -> Result<Vec<UnreportedSite>, ChainError> {
        let (status, now) = (self.0.consensus.status(), self.0.clock.monotonic());
        let (copies, anchors, ours) = (self.copies(&status), self.anchors()?, self.heads().await?);
        let mut sites = BTreeMap::new();
        for (node, it) in &status.members {
            let complete = self.reports().get(node).and_then(|it| it.complete);
            if complete.is_none_or(|(at, _)| now - at > REPORT_AGE_MAX) {
                let until = sites.entry(it.member.site.clone()).or_insert(i64::MAX);
                *until = complete.map_or(0, |it| it.1).min(*until);
            }
        }
        // A new leader may still be fetching older chains, including those of removed nodes.
        for (id, head) in copies
            .iter()
            .filter_map(|it| it.1.as_ref())
            .chain([&anchors])
            .flat_map(|it| &it.0)
        {
            if head.next > ours.of(*id).next && may_have_more(&copies, &ours, *id) {
                sites.insert(
                    self.site_of(id.node)
                        .unwrap_or_else(|| self.0.facts.site.clone()),
                    0,
                );
            }
        }
        let describe = |(site, reported_until_ms): (String, i64)| UnreportedSite {
            title: self.0.site_title(&site),
            province: self.0.site_named(&site).unwrap_or_default().province,
            site,
            reported_until_ms,
        };
        Ok(sites.into_iter().map(describe).collect())
    }

    pub(super) fn site_of(self, node: u64) -> Option<String> {
        self.0.site_of_node(NodeId(node)).map(|it| it.site)
    }

    fn reports(self) -> MutexGuard<'a, BTreeMap<NodeId, Report>> {
        self.0
            .shipping
            .reports
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

fn may_have_more(copies: &Copies, ours: &Heads, id: ChainId) -> bool {
    copies.iter().any(|(_, heads)| {
        heads
            .as_ref()
            .is_none_or(|it| it.of(id).next > ours.of(id).next)
    })
}

/// A member may extend only its own chains.
fn check_journal(from: NodeId, segments: &[AccessSegment], ours: &Heads) -> Result<(), ChainError> {
    let Some(id) = segments.first().map(AccessSegment::id) else {
        return Ok(());
    };
    let others = ours.0.keys().filter(|it| it.node == id.node && **it != id);
    let cause = if id.node != from.get() || segments.iter().any(|it| it.id() != id || it.lost > 0) {
        "records that are not from its journal"
    } else if segments.iter().map(|it| it.encoded_len()).sum::<usize>() > JOURNAL_BYTES_MAX {
        "too many records at once"
    } else if others.count() >= CHAINS_PER_NODE_MAX {
        "too many chains"
    } else {
        return Ok(());
    };
    Err(ChainError::store(format!("node {from} sent {cause}")))
}
