//! The state that handlers share, and the entry point for calls.

use std::ops::Deref;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use banyan_consensus::Consensus;
use banyan_domain::{Actor, CalendarDate, NodeId, Position, Timestamp, Units, UnitsOn};
use banyan_objects::Objects;
use banyan_storage::{ReadView, Stores};
use banyan_topology::Topology;
use banyan_wire::cursor::ScanId;
use banyan_wire::errors::Code;
use banyan_wire::token::Token;
use banyan_wire::v1::{AsOf, ErrorDetail};
use bytes::Bytes;
use rand::Rng;

use crate::access::{receiver::Shipping, refusals::Refusals};
use crate::cluster::drills::Drills;
use crate::cluster::health::{Findings, Observations, Waivers};
use crate::cluster::metrics::Metrics;
use crate::cluster::verification::Verifications;
use crate::person::scan::HeldScans;
use crate::pipeline::admission::{Arrival, Gate};
use crate::pipeline::bodies::{BUDGET_BYTES_DEFAULT, BodyBudget, Reservation};
use crate::pipeline::caller::{Authenticated, CallContext};
use crate::pipeline::clock::SharedClock;
use crate::pipeline::commands::quota::RegistrationQuota;
use crate::pipeline::errors;
use crate::pipeline::limiter::ConcurrencyLimiter;
use crate::pipeline::long_work::{LongWork, Size};
use crate::pipeline::operation::Operation;
use crate::sharing::directory::limits::Rates;
use crate::sharing::directory::usage::Usage;

/// While all threads for long reads are taken: about what one of them takes.
const BUSY_RETRY: Duration = Duration::from_millis(50);

/// Who this node is.
#[derive(Debug, Clone)]
pub struct NodeFacts {
    /// Its id.
    pub id: NodeId,
    /// Its name, for instance `nghe-an-1`.
    pub name: String,
    /// Its site, for instance `nghe-an`.
    pub site: String,
    /// The sites and nodes that the cluster was planned with.
    pub topology: Topology,
}

/// What the services need of the node.
pub struct ServiceParts {
    /// Who this node is.
    pub facts: NodeFacts,
    /// For proposals and for the cluster's status.
    pub consensus: Consensus,
    /// For reads and for access records.
    pub stores: Stores,
    /// For access records' times, and for uptime.
    pub clock: SharedClock,
    /// Where access records are counted.
    pub metrics: Arc<Metrics>,
    /// Salts of commands and the ids of scans come from here.
    pub randomness: Mutex<Box<dyn Rng + Send>>,
    /// Numbers that areas got today.
    pub allotments: RegistrationQuota,
    /// Limits the long reads that are waiting or running.
    pub long_reads: ConcurrencyLimiter,
    /// The threads for long work.
    pub long_work: LongWork,
    /// Scans that wait for their next page.
    pub scans: HeldScans,
    /// The running or latest integrity check.
    pub verifications: Verifications,
    /// What drills may do to this node.
    pub drills: Drills,
    /// When the node started.
    pub started: std::time::Instant,
}

/// The registry's operations on one node. Clones share their state.
#[derive(Clone)]
pub struct Service {
    parts: Arc<ServiceParts>,
    pub(crate) observations: Arc<Mutex<Observations>>,
    pub(crate) findings: Arc<Findings>,
    pub(crate) usage: Arc<Usage>,
    bodies: BodyBudget,
    pub(crate) rates: Arc<Rates>,
    pub(crate) issuer: Option<Arc<str>>,
    pub(crate) token_keys: Arc<crate::sharing::consent::keys::TokenKeys>,
    pub(crate) standings: Arc<crate::sharing::directory::standing::Standings>,
    pub(crate) feed: Arc<crate::sharing::feed::dispatcher::Shared>,
    pub(crate) webhooks: Option<Arc<crate::sharing::feed::Webhooks>>,
    pub(crate) matcher: Arc<crate::cards::biometrics::Matcher>,
    pub(crate) card_tasks: Arc<crate::cards::tasks::Delegated>,
    pub(crate) refusals: Arc<Refusals>,
    pub(crate) shipping: Arc<Shipping>,
    pub(crate) images: Option<Arc<Objects>>,
    pub(crate) signer: Option<Arc<dyn crate::documents::confirmation::NodeSigner>>,
    pub(crate) documents: Arc<crate::documents::Documents>,
    pub(crate) drill_reports: Option<Arc<std::path::Path>>,
    pub(crate) backups: Option<Arc<banyan_backup::Agent>>,
    pub(crate) jobs: Arc<crate::cluster::jobs::board::Board>,
    pub(crate) doubts: Arc<crate::outbox::doubts::Doubts>,
    pub(crate) claims: Arc<crate::person::lists::claims::Claims>,
    pub(crate) outbox: Arc<crate::outbox::queue::Queue>,
    pub(crate) outboxes: Arc<crate::outbox::members::Members>,
    pub(crate) certificate_check: Option<Arc<crate::outbox::vouch::CertificateCheck>>,
    pub(crate) revocations: Arc<crate::cluster::revocations::Enforced>,
    pub(crate) waivers: Waivers,
    /// Whether the data comes from `backup restore --test`.
    pub(crate) test_copy: bool,
    /// The time within which the copies of every image are checked.
    pub(crate) check_period: Duration,
}

impl Deref for Service {
    type Target = ServiceParts;

    fn deref(&self) -> &ServiceParts {
        &self.parts
    }
}

impl Service {
    /// Creates the service. Without an image store, a leader refuses operations on card images.
    #[must_use]
    pub fn new(parts: Arc<ServiceParts>, images: Option<Objects>) -> Self {
        Self {
            refusals: Refusals::new(&parts),
            shipping: Arc::default(),
            jobs: Arc::default(),
            outbox: Arc::new(crate::outbox::queue::Queue::open(&parts.stores)),
            outboxes: Arc::new(crate::outbox::members::Members::open(&parts.stores)),
            certificate_check: None,
            revocations: Arc::default(),
            doubts: Arc::default(),
            claims: Arc::default(),
            check_period: banyan_backup::Schedule::default().check_period,
            test_copy: parts.stores.is_test_copy(),
            usage: Arc::new(Usage::new(parts.stores.journal.sequences().end)),
            parts,
            observations: Arc::default(),
            findings: Arc::default(),
            bodies: BodyBudget::new(BUDGET_BYTES_DEFAULT),
            rates: Arc::default(),
            issuer: None,
            token_keys: Arc::default(),
            standings: Arc::default(),
            feed: Arc::default(),
            webhooks: None,
            matcher: Arc::default(),
            card_tasks: Arc::default(),
            images: images.map(Arc::new),
            backups: None,
            waivers: Waivers::default(),
            signer: None,
            documents: Arc::default(),
            drill_reports: None,
        }
    }

    /// Sets how many bytes of requests and unsent responses the node buffers at once.
    #[must_use]
    pub fn with_body_budget(mut self, bytes: usize) -> Self {
        self.bodies = BodyBudget::new(bytes);
        self
    }

    /// The budget of requests and unsent responses.
    #[must_use]
    pub const fn bodies(&self) -> &BodyBudget {
        &self.bodies
    }

    /// Counts a large response against its caller while a handler builds it, because many calls may
    /// be admitted before any of them has a response to count.
    pub(crate) fn reserve(
        &self,
        context: &CallContext,
        bytes: usize,
    ) -> Result<Reservation, ErrorDetail> {
        let mut reservation = self.bodies.open(&context.actor().principal);
        reservation.grow_to(bytes).map(|()| reservation)
    }

    /// Serves one request through the whole pipeline. An adapter that must admit a call before it
    /// reads the request, or hold permits until the response is sent, takes the same two steps.
    ///
    /// # Errors
    /// The public error, from any stage.
    pub async fn call<O: Operation>(
        &self,
        gate: &Arc<Gate>,
        caller: Arc<Authenticated>,
        timeout: Option<Duration>,
        arrival: Arrival,
        request: O,
    ) -> Result<O::Response, ErrorDetail> {
        let admitted = gate.admit(request.row(), caller, timeout, arrival)?;
        admitted.run(|context| request.execute(self, context)).await
    }
}

impl ServiceParts {
    pub(crate) fn view(&self) -> Result<Arc<ReadView>, ErrorDetail> {
        self.stores
            .state
            .shared_view()
            .map_err(|fault| errors::storage_detail(&fault))
    }

    /// Runs a computation of a request, off the request threads unless it is small.
    pub async fn compute<T>(&self, caller: &Actor, size: Size, work: impl FnOnce() -> T) -> T {
        let caller = caller.principal.as_str();
        self.long_work.run(caller, size, work).await
    }

    /// [`Self::compute`] for a long read, which is refused if too many are waiting.
    pub(crate) async fn read_apart<T>(
        &self,
        context: &CallContext,
        work: impl FnOnce() -> Result<T, ErrorDetail>,
    ) -> Result<T, ErrorDetail> {
        let principal = &context.actor().principal;
        let place = self.long_reads.take(principal, self.clock.monotonic());
        let _place = place.map_err(|_| {
            let text = "node or caller limit of concurrent long reads reached";
            ErrorDetail::new(Code::Overloaded, text).with_retry_after(BUSY_RETRY)
        })?;
        self.compute(context.actor(), Size::Large, work).await
    }

    /// Salts for `count` commands: chosen once, here, and carried inside the command from then on.
    pub(crate) fn salts(&self, count: usize) -> Vec<u64> {
        let mut randomness = self
            .randomness
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        (0..count).map(|_| randomness.next_u64()).collect()
    }

    /// What a scan is known by: 128 random bits, from a generator that the operating system has seeded.
    pub(crate) fn scan_id(&self) -> ScanId {
        let mut randomness = self
            .randomness
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let mut id = [0; 16];
        randomness.fill_bytes(&mut id);
        ScanId(id)
    }

    /// The administrative units, as this node knows them now, and the day.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn units(&self) -> Result<KnownUnits, ErrorDetail> {
        let view = self.view()?;
        let units = view.shared_units();
        let units = units.map_err(|fault| errors::view_detail(&self.stores.fault(), fault))?;
        Ok(KnownUnits {
            units: Arc::clone(units),
            day: CalendarDate::in_viet_nam(Timestamp(self.clock.now_ms())),
        })
    }

    /// What an answer from this view is based on.
    ///
    /// # Errors
    /// The view cannot be read.
    pub(crate) fn as_of(&self, view: &ReadView) -> Result<AsOf, ErrorDetail> {
        let applied = view
            .applied()
            .map_err(|fault| errors::view_detail(&self.stores.fault(), fault))?;
        let position = applied.map(|applied| applied.position).unwrap_or_default();
        Ok(AsOf {
            position: position.index,
            term: position.term,
            commit_time_ms: applied.map_or(0, |applied| applied.time.get()),
            node_id: self.facts.id.get(),
            node: self.facts.name.clone(),
            site: self.facts.site.clone(),
            staleness_ms: None,
            token: self.token(position),
        })
    }

    /// What a client carries to its next read, so that it sees everything up to here.
    pub(crate) fn token(&self, position: Position) -> Bytes {
        if position.index == 0 {
            return Bytes::new();
        }
        let token = Token {
            cluster: self.facts.topology.cluster().to_owned(),
            incarnation: self.consensus.incarnation(),
            position,
        };
        token.encode()
    }
}

/// Administrative units, and the day on which somebody asks.
pub struct KnownUnits {
    units: Arc<Units>,
    day: CalendarDate,
}

impl KnownUnits {
    pub fn list(&self) -> UnitsOn<'_> {
        self.units.on(self.day)
    }

    /// The day before each reform in force, newest first.
    #[must_use]
    pub fn reform_eves(&self) -> Vec<CalendarDate> {
        let mut days = Vec::from_iter(self.units.reforms().iter().filter(|it| **it <= self.day));
        days.dedup();
        let before = |day: &CalendarDate| {
            CalendarDate::in_viet_nam(Timestamp(day.midnight_in_viet_nam().get() - 1))
        };
        days.into_iter().rev().map(before).collect()
    }
}
