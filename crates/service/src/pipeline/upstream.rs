//! The way from this node to the leader: directly, or through another voter while that link is down.

use std::time::Duration;

use banyan_consensus::Member;
use banyan_consensus::network::ForwardError;
use banyan_domain::NodeId;
use banyan_wire::internal_v1::relay_reply::Kind as Reply;
use banyan_wire::internal_v1::relay_request::Kind as Request;
use banyan_wire::internal_v1::{ForwardedCall, ShipReply, ShipRequest, VouchReply, VouchRequest};
use banyan_wire::v1::{Call, CallAnswer};
use bytes::Bytes;

use crate::Service;

/// The next hop.
pub(crate) struct Upstream {
    /// The leader, or the voter that relays.
    pub(crate) member: Member,
    pub(crate) is_relay: bool,
    /// The leader that this node knew when it chose the hop.
    leader: Option<NodeId>,
}

impl Service {
    /// `None` if no leader is known.
    pub(crate) fn upstream(&self) -> Option<Upstream> {
        let (detour, leader) = (self.detour(), self.consensus.leader());
        Some(Upstream {
            is_relay: detour.is_some(),
            leader: leader.as_ref().map(|it| it.node),
            member: detour.or(leader)?,
        })
    }

    /// Whether this node's writes reach the leader through another voter. Its own copy then stays
    /// stale.
    #[must_use]
    pub fn is_relaying(&self) -> bool {
        self.findings.detour.borrow().is_some()
    }
}

impl Upstream {
    pub(crate) fn is_here(&self, service: &Service) -> bool {
        self.member.node == service.facts.id
    }

    /// Resolves when another leader is known or, with `by_detour`, another way to it.
    pub(crate) async fn superseded(&self, service: &Service, within: Duration, by_detour: bool) {
        let asked = self.member.node;
        let mut detour = service.findings.detour.subscribe();
        let moved = async {
            let relay = self.is_relay.then_some(asked);
            // A voter that is no longer needed as a relay still delivers what it was given.
            let is_new = |it: &Option<Member>| it.as_ref().is_some_and(|it| Some(it.node) != relay);
            detour.wait_for(is_new).await.is_ok()
        };
        // A relay may have gone silent together with its leader.
        let known = self.leader;
        let elected = service
            .consensus
            .wait_for_leader(within, move |leader| leader.is_some() && leader != known);
        tokio::select! {
            true = moved, if by_detour => {}
            true = elected, if known.is_some() => {}
            else => std::future::pending().await,
        }
    }

    pub(crate) async fn forward(
        &self,
        service: &Service,
        certificate: Bytes,
        call: Call,
        within: Duration,
    ) -> Result<CallAnswer, ForwardError> {
        if !self.is_relay {
            return service
                .consensus
                .forward(&self.member, certificate, call, within)
                .await;
        }
        let call = Some(call);
        let request = Request::Call(ForwardedCall { certificate, call });
        match service
            .consensus
            .relay(&self.member, request, within)
            .await?
        {
            Some(Reply::Call(reply)) => reply.answer.ok_or_else(|| self.mismatched()),
            _ => Err(self.mismatched()),
        }
    }

    pub(crate) async fn vouch(
        &self,
        service: &Service,
        request: VouchRequest,
        within: Duration,
    ) -> Result<VouchReply, ForwardError> {
        if !self.is_relay {
            return service.consensus.vouch(&self.member, request, within).await;
        }
        match service
            .consensus
            .relay(&self.member, Request::Vouch(request), within)
            .await?
        {
            Some(Reply::Vouch(reply)) => Ok(reply),
            _ => Err(self.mismatched()),
        }
    }

    pub(crate) async fn ship(
        &self,
        service: &Service,
        request: ShipRequest,
        within: Duration,
    ) -> Result<ShipReply, String> {
        if !self.is_relay {
            return service.consensus.ship(&self.member, request, within).await;
        }
        match service
            .consensus
            .relay(&self.member, Request::Ship(request), within)
            .await
        {
            Ok(Some(Reply::Ship(reply))) => Ok(reply),
            other => Err(other.err().unwrap_or_else(|| self.mismatched()).reason),
        }
    }

    fn mismatched(&self) -> ForwardError {
        ForwardError {
            to: self.member.node,
            maybe_received: true,
            reason: "the response is for another request".to_owned(),
        }
    }
}
