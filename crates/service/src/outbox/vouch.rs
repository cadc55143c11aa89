//! The leader's side: checks and proposes the commands that a node vouches for.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use banyan_consensus::BarrierError;
use banyan_domain::law::policy::authorise;
use banyan_domain::outbox::{Hold, Queued, receipt};
use banyan_domain::sharing::directory::{DirectoryView as _, EntryKind};
use banyan_domain::{
    Actor, AreaCode, CalendarDate, Command, Envelope, NodeId, Outcome, PersonId, Rejection,
    Timestamp,
};
use banyan_outbox::{BATCH_ITEMS_MAX, vouch};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::{VouchReply, VouchRequest, VouchResult, VouchedItem};
use banyan_wire::v1::ErrorDetail;
use bytes::Bytes;
use futures::future::{BoxFuture, join_all, try_join_all};
use tokio::time::Instant;

use super::{hand_over, require_enabled};
use crate::cluster::time::require_confirmed;
use crate::pipeline::commands::derived_keys::stored_outcome;
use crate::pipeline::commands::quota::Registration;
use crate::pipeline::commands::strangers;
use crate::pipeline::commands::submit::{
    is_hopeless, next_place, record_check, record_duplicates, refuses_key,
};
use crate::pipeline::consistency::barrier_detail;
use crate::pipeline::errors;
use crate::pipeline::long_work::Size;
use crate::pipeline::trust::speaks_for;
use crate::{Authenticated, CallContext, Deadline, KnownUnits, Service};

/// The longest time for one batch.
pub(super) const TIMEOUT: Duration = Duration::from_secs(20);
/// How far back a node may date an intake, or the showing of a certificate.
pub(super) const CLAIM_AGE_MAX_MS: i64 = 366 * 86_400_000;

/// Identifies a certificate chain that was shown at a time, in seconds since 1970, by the current
/// CAs and revocation lists.
pub(crate) type CertificateCheck = dyn Fn(&Bytes, i64) -> Result<Actor, ErrorDetail> + Send + Sync;

impl Service {
    /// Sets the check for the certificates of queued commands. It gets a chain and the time at which
    /// it was shown, in seconds since 1970.
    #[must_use]
    pub fn with_certificate_check(
        mut self,
        check: impl Fn(&Bytes, i64) -> Result<Actor, ErrorDetail> + Send + Sync + 'static,
    ) -> Self {
        self.certificate_check = Some(Arc::new(check));
        self
    }

    /// Decides a batch from the outbox of `from`, which the caller has authenticated, or adopts the
    /// items that it hands over.
    pub fn receive_outbox(&self, from: NodeId, request: VouchRequest) -> BoxFuture<'_, VouchReply> {
        Box::pin(async move {
            let results = match request.handed_over {
                Some(page) => hand_over::receive(self, from, page)
                    .await
                    .map(|()| Vec::new()),
                None => decide(self, from, &request).await,
            };
            match results {
                Ok(results) => VouchReply {
                    results,
                    error: None,
                },
                Err(error) => VouchReply {
                    results: Vec::new(),
                    error: Some(error),
                },
            }
        })
    }
}

pub(super) async fn decide(
    service: &Service,
    from: NodeId,
    request: &VouchRequest,
) -> Result<Vec<VouchResult>, ErrorDetail> {
    let within = TIMEOUT.min(Duration::from_millis(request.timeout_ms.into()));
    let deadline = Deadline(Instant::now() + within);
    require_ready(service, from, request, within).await?;
    let mut batch = Batch {
        service,
        from,
        deadline,
        units: service.units()?,
        officers: BTreeMap::new(),
        envelopes: Vec::new(),
        proposals: Vec::new(),
    };
    let items = &request.items;
    let add_all = || -> Result<Vec<_>, ErrorDetail> {
        let salted = items.iter().zip(service.salts(items.len()));
        salted.map(|(item, salt)| batch.add(item, salt)).collect()
    };
    // After an outage many provinces deliver at once, so they share one caller's threads.
    let size = Size::Records(items.len());
    let results = service.long_work.run("outboxes", size, add_all).await?;
    let mut decided = batch.propose().await?.into_iter();
    Ok(results
        .into_iter()
        .filter_map(|it| it.or_else(|| decided.next()))
        .collect())
}

/// The checks that fail a whole batch, whose items then keep waiting.
async fn require_ready(
    service: &Service,
    from: NodeId,
    request: &VouchRequest,
    within: Duration,
) -> Result<(), ErrorDetail> {
    let consensus = &service.consensus;
    if request.items.len() > BATCH_ITEMS_MAX {
        let text = format!("a batch holds at most {BATCH_ITEMS_MAX} queued commands");
        return Err(ErrorDetail::new(Code::BatchSize, text));
    }
    if !consensus.leads() {
        return Err(errors::no_leader());
    }
    if service.site_of_node(from).is_none() {
        let text = format!("the site of node {from} is unknown; run `banyan member update` for it");
        return Err(ErrorDetail::new(Code::ForwarderNotTrusted, text));
    }
    // A new leader may not have applied a suspension yet.
    let unconfirmed = |error: BarrierError| barrier_detail(&error);
    let barrier = consensus.barrier(within / 4).await.map_err(unconfirmed)?;
    consensus
        .reach(barrier, within / 4)
        .await
        .map_err(unconfirmed)?;
    require_enabled(service)?;
    service.recount_registrations(within / 4).await
}

/// A principal, its area and its certificate chain.
type OfficerKey = (String, Option<AreaCode>, Bytes);

struct Officer {
    context: CallContext,
    standing: Standing,
    /// The unreadable records that their commands are judged against.
    strangers: Vec<PersonId>,
    subjects: Vec<PersonId>,
    outcomes: Vec<Outcome>,
}

#[derive(Clone)]
enum Standing {
    Active,
    /// Their items are recorded for review.
    Suspended(ErrorDetail),
    /// The credential is not theirs, so nothing is recorded in their name.
    Unproven,
}

struct Proposal {
    officer: OfficerKey,
    /// Why the item is held.
    error: Option<ErrorDetail>,
    /// The province and area whose quota it took.
    quota: Option<((AreaCode, AreaCode), Registration)>,
}

struct Batch<'a> {
    service: &'a Service,
    from: NodeId,
    deadline: Deadline,
    units: KnownUnits,
    officers: BTreeMap<OfficerKey, Officer>,
    envelopes: Vec<Envelope>,
    proposals: Vec<Proposal>,
}

impl Batch<'_> {
    /// Adds an item to the proposal, or returns its result at once.
    fn add(&mut self, item: &VouchedItem, salt: u64) -> Result<Option<VouchResult>, ErrorDetail> {
        let mut envelope = match self.admit(item, salt) {
            Ok(envelope) => envelope,
            Err(error) => return Ok(Some(vouch::refused(error))),
        };
        let actor = &envelope.actor;
        let key = (
            actor.principal.as_str().to_owned(),
            actor.role.area(),
            item.certificate.clone(),
        );
        if !self.officers.contains_key(&key) {
            self.officers
                .insert(key.clone(), self.officer(actor, item)?);
        }
        let held = match self.officers[&key].standing.clone() {
            Standing::Unproven => return Ok(Some(vouch::refused(self.untrusted(actor)))),
            Standing::Suspended(error) => Some((Hold::OfficerSuspended, error)),
            Standing::Active => self.denial(&envelope).map(|it| (Hold::Refused, it)),
        };
        if let Some((hold, _)) = held {
            vouch::hold(&mut envelope, hold);
        }
        let (service, mut quota) = (self.service, None);
        if let Some(queued) = envelope.command.queued().filter(|it| it.hold.is_none()) {
            let now = Timestamp(service.clock.now_ms());
            if let Some(area) = key.1
                && self.registers(&envelope, queued, now)?
            {
                let province = self.units.list().province_around(area);
                let registration = service.allotments.registration(&envelope);
                if service
                    .allotments
                    .take(province, area, &[registration], now)
                    .is_err()
                {
                    return Ok(Some(vouch::over_quota()));
                }
                quota = Some(((province, area), registration));
            }
            let read = service
                .read_local(|view| strangers::of(view, &next_place(service, view)?, &envelope))?;
            let subjects =
                service.read_local(|view| strangers::subjects(view, &envelope, &read))?;
            self.officers.entry(key.clone()).and_modify(|it| {
                it.strangers.extend(read);
                it.subjects.extend(subjects);
            });
        }
        self.envelopes.push(envelope);
        self.proposals.push(Proposal {
            officer: key,
            error: held.map(|it| it.1),
            quota,
        });
        Ok(None)
    }

    /// Parses an item, and records the sender as the node that admitted its officers.
    fn admit(&self, item: &VouchedItem, salt: u64) -> Result<Envelope, ErrorDetail> {
        let mut envelope = vouch::admit(item, salt)?;
        if let Command::Queued(queued) = &mut envelope.command {
            for actor in [&mut envelope.actor, &mut queued.officer] {
                if !speaks_for(self.service, self.units.list(), self.from, actor) {
                    return Err(self.untrusted(actor));
                }
                actor.admitted_by = self.from;
            }
        }
        Ok(envelope)
    }

    fn untrusted(&self, actor: &Actor) -> ErrorDetail {
        let (node, principal) = (self.from.get(), actor.principal.as_str());
        tracing::warn!(
            node,
            principal,
            "a node vouches for an actor whom it may not speak for"
        );
        let text = format!("node {node} may not vouch for this officer");
        ErrorDetail::new(Code::ForwarderNotTrusted, text)
    }

    fn officer(&self, actor: &Actor, item: &VouchedItem) -> Result<Officer, ErrorDetail> {
        let mut context = CallContext {
            caller: Arc::new(Authenticated {
                actor: actor.clone(),
                not_after: 0,
                certificate: item.certificate.clone(),
            }),
            deadline: self.deadline,
            forwarded: true,
            organisation: None,
            office: None,
            reads_relatives: false,
            has_signed_in: false,
            comparison: None,
            named_pin: None,
            freshness: crate::pipeline::operation::Freshness::Current,
        };
        let refusal = self.service.look_up_account(&mut context)?;
        let standing = match self.credential(actor, item)? {
            Standing::Active => refusal.map_or(Standing::Active, Standing::Suspended),
            standing => standing,
        };
        Ok(Officer {
            context,
            standing,
            strangers: Vec::new(),
            subjects: Vec::new(),
            outcomes: Vec::new(),
        })
    }

    /// A credential that has merely expired since the intake is still good.
    fn credential(&self, actor: &Actor, item: &VouchedItem) -> Result<Standing, ErrorDetail> {
        if item.certificate.is_empty() {
            let found = self
                .service
                .read_local(|view| view.entry(EntryKind::Officer, &actor.principal))?;
            return Ok(match found.as_ref().and_then(|it| it.entry.officer()) {
                Some(it) if it.role == actor.role && it.subject.is_some() => Standing::Active,
                Some(_) => suspended("the officer's role or sign-in has changed"),
                None => Standing::Unproven,
            });
        }
        let missing =
            || ErrorDetail::new(Code::MethodUnknown, "this node cannot check certificates");
        let check = self
            .service
            .certificate_check
            .as_ref()
            .ok_or_else(missing)?;
        let shown_ms = item.shown_ms.max(self.earliest_claim());
        Ok(match check(&item.certificate, shown_ms / 1_000) {
            Ok(it) if it.principal == actor.principal && it.role == actor.role => Standing::Active,
            Ok(_) => Standing::Unproven,
            Err(error) => Standing::Suspended(error),
        })
    }

    fn earliest_claim(&self) -> i64 {
        self.service.clock.now_ms() - CLAIM_AGE_MAX_MS
    }

    /// Applies the policy by the units of today or of the day of the intake.
    fn denial(&self, envelope: &Envelope) -> Option<ErrorDetail> {
        let intake = envelope.command.queued()?.intake;
        if intake.get() < self.earliest_claim() {
            let text = "the item was taken in more than a year ago; withdraw it and enter it again";
            return Some(ErrorDetail::new(Code::NotQueueable, text).because("outbox.too_old", &[]));
        }
        let today = self.units.list();
        let then = today.of_day(CalendarDate::in_viet_nam(intake));
        authorise([today, then], envelope.clone())
            .err()
            .map(ErrorDetail::denied)
    }

    /// Whether an item could take a new PIN. One that is decided must not wait for the quota.
    fn registers(
        &self,
        envelope: &Envelope,
        queued: &Queued,
        now: Timestamp,
    ) -> Result<bool, ErrorDetail> {
        if !matches!(queued.command, Command::RegisterBirth(_)) {
            return Ok(false);
        }
        self.service.read_local(|view| {
            let time = view.applied()?.map_or(now, |it| it.time.max(now));
            let is_decided = receipt(view, queued.tracking())?
                .is_some_and(|it| it.is_accepted() || it.attempt >= queued.attempt)
                || stored_outcome(view, &envelope.actor.principal, envelope.key)?.is_some();
            Ok(!is_decided && !is_hopeless(&envelope.key, time, TIMEOUT))
        })
    }

    /// Logs the same reads as a direct write, and returns one result for each proposal.
    async fn propose(mut self) -> Result<Vec<VouchResult>, ErrorDetail> {
        let service = self.service;
        if self.envelopes.is_empty() {
            return Ok(Vec::new());
        }
        require_confirmed(service, &self.envelopes)?;
        let checks = self.officers.values().map(|it| {
            record_check(
                service,
                &it.context,
                it.strangers.clone(),
                it.subjects.clone(),
            )
        });
        try_join_all(Vec::from_iter(checks)).await?;
        let within = self.deadline.0.saturating_duration_since(Instant::now());
        let outcomes = service.consensus.propose(self.envelopes, within).await;
        let outcomes = outcomes.map_err(|error| errors::propose_detail(&error))?;
        let mut results = Vec::new();
        for (proposal, outcome) in self.proposals.into_iter().zip(outcomes) {
            if let (Some((area, registration)), Err(rejection)) = (proposal.quota, &outcome.result)
                && !refuses_key(rejection)
            {
                service.allotments.release(area, registration);
            }
            let mut result = vouch::decided(&outcome);
            if let Some(shown) = &mut result.outcome {
                shown.token = service.token(outcome.position);
            }
            if let Err(Rejection::Held {
                hold: Hold::OfficerSuspended | Hold::Refused,
            }) = outcome.result
            {
                result.error = proposal.error;
            }
            results.push(result);
            self.officers
                .entry(proposal.officer)
                .and_modify(|it| it.outcomes.push(outcome));
        }
        let found = self
            .officers
            .values()
            .map(|it| record_duplicates(service, &it.context, &it.outcomes));
        join_all(Vec::from_iter(found)).await;
        Ok(results)
    }
}

fn suspended(text: &str) -> Standing {
    Standing::Suspended(ErrorDetail::new(Code::Suspended, text))
}
