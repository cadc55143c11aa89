//! Access records of refused calls, bounded so that a refused caller cannot fill the journal.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use banyan_consensus::DiskSpace;
use banyan_domain::sharing::directory::{DirectoryView as _, EntryKind};
use banyan_domain::{Actor, PersonRef, Role, Text};
use banyan_storage::{AppendError, Pending};
use banyan_wire::errors::{Code, Kind};
use banyan_wire::internal_v1::StoredAccess;
use banyan_wire::v1::call::Method;
use banyan_wire::v1::get_person_request::Number;
use banyan_wire::v1::{ErrorDetail, IdentifyRequest};
use prost::Message as _;

use crate::cards::identification::search::CaseNumber;
use crate::pipeline::access_log::Access;
use crate::pipeline::operation::{Operation as _, subject_of};
use crate::{CallContext, Service, ServiceParts};

const WINDOW_MS: i64 = 60_000;
/// Per caller and window. Further refusals are only counted, in one summary record.
const RECORDS_MAX: u32 = 300;
/// Callers beyond this number share one allowance and one summary.
const CALLERS_MAX: usize = 1_000;
const OTHER_CALLERS: &str = "*";
const UNKNOWN_CALLER: &str = "?";

/// The log of the calls that a node has refused.
pub struct Refusals {
    parts: Arc<ServiceParts>,
    window: Mutex<(i64, BTreeMap<String, Caller>)>,
}

#[derive(Default)]
struct Caller {
    recorded: u32,
    /// The first suppressed refusal, with the count of all.
    summary: Option<StoredAccess>,
}

impl Service {
    /// The refusal log, which the node's gate shares.
    #[must_use]
    pub fn refusals(&self) -> Arc<Refusals> {
        Arc::clone(&self.refusals)
    }

    /// Records a call that this node has refused, if the error is a denial.
    pub(crate) async fn record_refusal(
        &self,
        context: &CallContext,
        method: &Method,
        error: &ErrorDetail,
    ) {
        let case = search(method).and_then(|it| CaseNumber::new(&it.case_number).ok());
        // The handler of agency queries records both causes of `NotReleased` itself.
        if error.known_code() != Some(Code::NotReleased)
            && let Some(synced) = self.refusals.record_case(
                context.actor(),
                method.row().name,
                subject(method),
                case,
                error,
            )
        {
            #[expect(
                clippy::let_underscore_must_use,
                reason = "the request is refused either way"
            )]
            let _ = synced.await;
        }
    }
}

impl Refusals {
    pub(crate) fn new(parts: &Arc<ServiceParts>) -> Arc<Self> {
        Arc::new(Self {
            parts: Arc::clone(parts),
            window: Mutex::default(),
        })
    }

    /// Queues the record of a denial. It is written even if the result is dropped.
    pub(crate) fn record(
        &self,
        actor: &Actor,
        method: &'static str,
        subject: (&str, &str),
        error: &ErrorDetail,
    ) -> Option<Pending<u64, AppendError>> {
        self.record_case(actor, method, subject, None, error)
    }

    fn record_case(
        &self,
        actor: &Actor,
        method: &'static str,
        (pin, purpose): (&str, &str),
        case: Option<CaseNumber>,
        error: &ErrorDetail,
    ) -> Option<Pending<u64, AppendError>> {
        // These tell an agency that the person whom it named exists.
        let discloses = |code| {
            actor.role == Role::Agency
                && matches!(code, Code::MatcherUnavailable | Code::MatchingOff)
        };
        let code = error
            .known_code()
            .filter(|code| code.kind() == Kind::Denied || discloses(*code))?;
        let unrecorded = |cause: &dyn std::fmt::Display| {
            tracing::error!(method, %cause, "cannot record a refused request");
        };
        let view = self.parts.view();
        let view = view.inspect_err(|it| unrecorded(&it.message)).ok()?;
        // A refusal is better recorded without its organisation, person or purpose than not at all.
        let officer = view
            .entry(EntryKind::Officer, &actor.principal)
            .ok()
            .flatten();
        let organisation = officer
            .as_ref()
            .and_then(|it| it.entry.officer())
            .map(|it| it.organisation.as_str());
        let person = PersonRef::parse(pin)
            .ok()
            .and_then(|it| view.get_by(&it).ok()?);
        let access = Access::new(
            method,
            Text::optional(purpose).unwrap_or_default(),
            person.iter().map(|it| it.person).collect(),
        );
        let (organisation, now) = (organisation.unwrap_or_default(), self.parts.clock.now_ms());
        let stored = access.stored(&view, actor, organisation, now);
        let (record, _) = stored.inspect_err(|it| unrecorded(it)).ok()?;
        let record = StoredAccess {
            outcome: code.label().to_owned(),
            released: Vec::new(),
            case_number: case.as_ref().map_or("", CaseNumber::as_str).to_owned(),
            ..record
        };

        let callers = &mut self.window.lock().unwrap_or_else(PoisonError::into_inner).1;
        let is_tracked = callers.len() < CALLERS_MAX || callers.contains_key(&record.principal);
        let principal = if is_tracked {
            actor.principal.as_str()
        } else {
            OTHER_CALLERS
        };
        let caller = callers.entry(principal.to_owned()).or_default();
        if caller.recorded < RECORDS_MAX && self.has_room() {
            caller.recorded += 1;
            return Some(
                self.parts
                    .stores
                    .journal
                    .append_access(record.encode_to_vec()),
            );
        }
        caller
            .summary
            .get_or_insert(StoredAccess {
                principal: principal.to_owned(),
                request_id: Default::default(),
                ..record
            })
            .suppressed += 1;
        self.parts.metrics.access.suppressed.inc();
        None
    }

    /// For each reason and window, records the first failure and counts the rest in one summary.
    /// `reason` must come from a fixed set of texts.
    pub(crate) fn record_unauthenticated(&self, code: Code, reason: &str) {
        let record = StoredAccess {
            time_ms: self.parts.clock.now_ms(),
            principal: UNKNOWN_CALLER.into(),
            method: "Authenticate".into(),
            purpose: reason.into(),
            outcome: code.label().into(),
            ..StoredAccess::default()
        };
        let callers = &mut self.window.lock().unwrap_or_else(PoisonError::into_inner).1;
        // No principal has a space.
        let caller = callers.entry(format!(" {reason}")).or_default();
        if caller.recorded == 0 && self.has_room() {
            caller.recorded = 1;
            drop(
                self.parts
                    .stores
                    .journal
                    .append_access(record.encode_to_vec()),
            );
        } else {
            caller.summary.get_or_insert(record).suppressed += 1;
        }
    }

    /// Writes the summaries of a window that has ended.
    pub(super) fn summarise(&self) {
        let number = self
            .parts
            .clock
            .monotonic()
            .duration_since(self.parts.started)
            .as_millis() as i64
            / WINDOW_MS;
        let mut window = self.window.lock().unwrap_or_else(PoisonError::into_inner);
        if window.0 != number && self.has_room() {
            let (_, callers) = std::mem::replace(&mut *window, (number, BTreeMap::new()));
            for summary in callers.into_values().filter_map(|it| it.summary) {
                drop(
                    self.parts
                        .stores
                        .journal
                        .append_access(summary.encode_to_vec()),
                );
            }
        }
    }

    /// The second half of the journal is reserved for answered reads.
    fn has_room(&self) -> bool {
        let journal = self.parts.stores.journal.metrics();
        journal.bytes < journal.budget_bytes / 2
            && self.parts.consensus.disk_space() != DiskSpace::Full
    }
}

/// The PIN and the purpose of a read about one person.
fn subject(method: &Method) -> (&str, &str) {
    match method {
        Method::GetPerson(it) => match &it.number {
            Some(Number::Pin(pin)) => (pin, &it.purpose),
            _ => ("", &it.purpose),
        },
        Method::VerifyCardHolder(it) => (&it.pin, ""),
        Method::VerifyDocument(it) => ("", &it.purpose),
        Method::ReadEvents(it) => ("", &it.purpose),
        Method::ChangeCustomers(it) => ("", &it.purpose),
        Method::ListCustomers(it) => ("", &it.purpose),
        Method::ChangeFollower(it) => ("", &it.purpose),
        _ => subject_of(method).unwrap_or(("", search(method).map_or("", |it| &it.purpose))),
    }
}

fn search(method: &Method) -> Option<&IdentifyRequest> {
    match method {
        Method::Identify(it) => Some(it),
        Method::ApproveIdentification(it) => it.search.as_ref(),
        _ => None,
    }
}
