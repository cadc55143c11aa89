//! The leader's adapter for calls that other nodes forward.
//!
//! The leader verifies the caller's certificate or token itself and runs the call through the same
//! pipeline. It trusts the forwarding node only for proof that the caller held a certificate's key.
//! A provincial node may forward only for its own registrars, for citizens with a token, and for
//! agencies that redeem an authorization code. It may not forward a citizen's consent.

use std::sync::Arc;
use std::time::Duration;

use banyan_consensus::ClockVerdict;
use banyan_consensus::network::{CountResponse, ForwardHandler};
use banyan_domain::{NodeId, Principal, Role};
use banyan_oidc::issuer::assertion;
use banyan_oidc::{TokenError, forwarded_token};
use banyan_service::pipeline::admission::{Arrival, FORWARDED, Gate};
use banyan_service::pipeline::bodies::BodyBudget;
use banyan_service::pipeline::errors;
use banyan_service::pipeline::operation::{Effect, Operation as _};
use banyan_service::pipeline::trust::speaks_for;
use banyan_service::{Authenticated, CallContext, Service};
use banyan_wire::compiled::Compiled as _;
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::{
    CardTask, CardTaskResult, ExchangeReply, ExchangeRequest, ShipReply, ShipRequest, VouchReply,
    VouchRequest,
};
use banyan_wire::unsent::Unsent;
use banyan_wire::v1::call::Method;
use banyan_wire::v1::call_answer::Answer;
use banyan_wire::v1::{Call, CallAnswer, ErrorDetail};
use bytes::Bytes;
use futures::future::BoxFuture;
use futures::{FutureExt as _, TryFutureExt as _};
use tokio::runtime::Handle;
use tokio_util::task::AbortOnDropHandle;

use super::authority::{Authorities, IdentityFault};
use super::gate::{identity_detail, unknown_method};

/// The leader's side: serves what other nodes forward.
pub struct Forwarded {
    /// The services.
    pub service: Service,
    /// The gate that direct callers pass, too.
    pub gate: Arc<Gate>,
    /// Who may be behind a certificate.
    pub authorities: Arc<Authorities>,
    /// The runtime of the edges: clients' work must not run beside Raft.
    pub runtime: Handle,
}

impl ForwardHandler for Forwarded {
    fn serve(
        &self,
        from: NodeId,
        certificate: Bytes,
        call: Call,
    ) -> BoxFuture<'static, (CallAnswer, Unsent)> {
        let (service, gate) = (self.service.clone(), Arc::clone(&self.gate));
        let authorities = Arc::clone(&self.authorities);
        let serving = self.runtime.spawn(async move {
            let refuse = |detail| gate.refuse(FORWARDED, detail);
            let mut method = call.method.ok_or_else(unknown_method).map_err(refuse)?;
            let caller = authenticate(&service, &authorities, from, &certificate, &mut method)
                .await
                .map_err(refuse)?;
            let timeout = Some(Duration::from_millis(call.timeout_ms.into()));
            let admitted = gate.admit(method.row(), caller, timeout, Arrival::Forwarded(from))?;
            let serve = |context: CallContext| method.execute(&service, context).map_ok(answered);
            let (result, permits) =
                Box::pin(admitted.respond(serve, CallAnswer::encoded_size)).await;
            Ok::<_, ErrorDetail>((result?, Unsent::default().with(permits)))
        });
        serving
            .map(|joined| {
                let result = joined.unwrap_or_else(|error| {
                    tracing::error!(%error, "a forwarded call ended without an answer");
                    let text = "internal error at the leader";
                    Err(ErrorDetail::new(Code::OutcomeUnknown, text))
                });
                result.unwrap_or_else(|detail| (answered(Answer::Error(detail)), Unsent::default()))
            })
            .boxed()
    }

    fn admit_relayed(&self, origin: NodeId, call: &Call) -> Result<CountResponse, ErrorDetail> {
        // The leader may know a method that this release does not.
        let effect = (call.method.as_ref()).map_or(Effect::Writes, |it| it.row().effect);
        count_for_node(self.gate.bodies.clone(), origin, effect)
    }

    fn vouch(
        &self,
        from: NodeId,
        request: VouchRequest,
    ) -> BoxFuture<'static, Result<VouchReply, String>> {
        let service = self.service.clone();
        let share = self.gate.forwarded.take(&from, service.clock.monotonic());
        let deciding = self.runtime.spawn(async move {
            let _share = share.map_err(|_| "concurrency limit for the forwarding node reached")?;
            Ok(service.receive_outbox(from, request).await)
        });
        deciding
            .map(|reply| reply.unwrap_or_else(|_| Err("internal error at the leader".to_owned())))
            .boxed()
    }

    fn run_task(&self, task: CardTask) -> BoxFuture<'static, Result<CardTaskResult, String>> {
        let running = self.service.clone().run_for_leader(task);
        AbortOnDropHandle::new(self.runtime.spawn(running))
            .map(|result| result.unwrap_or_else(|_| Err("internal error".to_owned())))
            .boxed()
    }

    fn exchange(&self, from: NodeId, request: ExchangeRequest) -> Option<ExchangeReply> {
        Some(self.service.answer_probe(from, request))
    }

    fn ship(
        &self,
        from: NodeId,
        request: ShipRequest,
    ) -> BoxFuture<'static, Result<ShipReply, String>> {
        let service = self.service.clone();
        let receiving = self
            .runtime
            .spawn(async move { service.receive_access(from, request).await });
        receiving
            .map(|reply| reply.unwrap_or_else(|error| Err(error.to_string())))
            .boxed()
    }
}

/// A relaying voter does not authenticate callers, so those of one node count as one.
fn count_for_node(
    bodies: BodyBudget,
    origin: NodeId,
    effect: Effect,
) -> Result<CountResponse, ErrorDetail> {
    let caller = Principal::new(&format!("node {origin}")).expect("it is short and ASCII");
    if effect == Effect::Writes {
        bodies.check_overdraft(&caller)?;
    }
    Ok(Box::new(move |bytes| {
        let memory = bodies.respond(&caller, bytes, effect)?;
        Ok(Unsent::default().with(memory))
    }))
}

fn answered(answer: Answer) -> CallAnswer {
    CallAnswer {
        id: 0,
        answer: Some(answer),
    }
}

/// What is said of a forwarded certificate that was not accepted. A node whose clock the other voters contradict cannot tell whether it is valid now.
/// The call is refused all the same, but so that it is tried again: leadership is about to go elsewhere.
fn not_accepted(fault: IdentityFault, clock: ClockVerdict) -> ErrorDetail {
    match (fault, clock) {
        (IdentityFault::NotValid, ClockVerdict::Doubtful | ClockVerdict::Outvoted) => {
            let text = "the clock of this leader is far from other voters' clocks: it cannot tell whether the credential is valid now";
            ErrorDetail::new(Code::ClockSkewed, text)
        }
        _ => identity_detail(fault),
    }
}

async fn authenticate(
    parts: &Service,
    authorities: &Authorities,
    from: NodeId,
    credential: &Bytes,
    method: &mut Method,
) -> Result<Arc<Authenticated>, ErrorDetail> {
    let token = forwarded_token(credential);
    let clock = parts.consensus.clock_verdict();
    let caller = if let Some(signed) = assertion::forwarded(credential) {
        let Method::RedeemCode(request) = method else {
            let text = "a client assertion only redeems a code";
            return Err(ErrorDetail::new(Code::AccessTokenInvalid, text));
        };
        assertion::authenticate(parts, signed, from, request)?
    } else if let Some(token) = token {
        let providers = authorities.providers.get().ok_or(TokenError::OtherParty)?;
        let account = providers
            .account(token)
            .await
            .map_err(|error| match (error, clock) {
                (
                    TokenError::NotValidNow | TokenError::Lifetime,
                    ClockVerdict::Doubtful | ClockVerdict::Outvoted,
                ) => not_accepted(IdentityFault::NotValid, clock),
                _ => error.into(),
            })?;
        account.caller(parts, from)?
    } else {
        let caller =
            authorities.authenticate_forwarded(credential, from, parts.clock.now_ms() / 1000);
        Arc::new(caller.map_err(|fault| not_accepted(fault, clock))?)
    };
    // Citizens use any node. A token, unlike a certificate, is secret, so it shows that they did.
    // It does not show how or when they signed in, which is what a consent rests on.
    let is_citizen = token.is_some()
        && caller.actor.citizen().is_some()
        && !matches!(method, Method::GiveConsent(_));
    // So do agencies that redeem a code, which takes two secrets: the code and its verifier.
    let is_redeeming = caller.actor.role == Role::Agency && matches!(method, Method::RedeemCode(_));
    if !is_citizen
        && !is_redeeming
        && !speaks_for(parts, parts.units()?.list(), from, &caller.actor)
    {
        tracing::warn!(
            node = from.get(),
            principal = caller.actor.principal.as_str(),
            "a node forwards for an actor whom it may not speak for"
        );
        let text = format!("node {from} may not forward requests for this principal");
        return Err(match parts.consensus.leader() {
            Some(leader) => ErrorDetail::new(Code::ForwarderNotTrusted, text)
                .with_leader(errors::client_url(&leader)),
            None => ErrorDetail::new(Code::ForwarderNotTrusted, text),
        });
    }
    Ok(caller)
}

#[cfg(test)]
mod tests;
