//! The access log: personal data leaves the node only after its access record is on disk.
//!
//! The operation table requires a [`Logged`] response from each handler of personal data, and only
//! this module can create one.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use banyan_consensus::DiskSpace;
use banyan_domain::values::limits::PURPOSE_CHARS_MAX;
use banyan_domain::{Actor, PersonId, Pin, Text, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::StoredAccess;
use banyan_wire::v1::{AsOf, ErrorDetail, PersonVersion};
use prost::Message as _;

use super::consistency::ReadSnapshot;
use super::{errors, purposes, request_id};
use crate::access::anchors::counts_as_query;
use crate::pipeline::operation::released_by;
use crate::sharing::directory::identity::own_record;
use crate::{CallContext, Service};

/// The principal and role in the record of a caller without an account.
pub(crate) const PUBLIC: &str = "public";

pub(crate) type Purpose = Option<Text<PURPOSE_CHARS_MAX>>;

/// The content of an access record, apart from the caller and the time.
pub(crate) struct Access {
    method: &'static str,
    purpose: Purpose,
    persons: Vec<PersonId>,
    /// The count of numbers requested, for methods that take several.
    pub(crate) asked: u32,
    refusal: Option<Code>,
    pub(crate) case_number: String,
    /// Who approved a search, or for whom it was approved.
    pub(crate) other_officer: String,
    /// A biometric verification answered no.
    pub(crate) mismatch: bool,
    /// The caller has no account.
    pub(crate) is_public: bool,
    /// The fields, or the kind of data, that the caller received.
    pub(crate) released: Vec<&'static str>,
    /// What was compared with the caller's input.
    pub(crate) checked: Vec<&'static str>,
    /// The PIN by which the caller named the subject, if it may not be the current one.
    pub(crate) named_pin: Option<Pin>,
    /// How long citizens do not see it, if not as the caller's own purpose says.
    pub(crate) delay_ms: Option<i64>,
    identity_only: Vec<PersonId>,
    relatives: Vec<PersonId>,
}

/// What is released of guests who have no record.
const PASSPORTS: &str = "passports";

impl Access {
    pub(crate) fn new(method: &'static str, purpose: Purpose, persons: Vec<PersonId>) -> Self {
        Self {
            method,
            purpose,
            released: Vec::from_iter(released_by(method).filter(|_| !persons.is_empty())),
            checked: Vec::new(),
            named_pin: None,
            delay_ms: None,
            identity_only: Vec::new(),
            relatives: Vec::new(),
            persons,
            asked: 0,
            refusal: None,
            case_number: String::new(),
            other_officer: String::new(),
            mismatch: false,
            is_public: false,
        }
    }

    /// A look-up that was made but not answered. `asked` tells it from a refusal before the look-up.
    pub(crate) fn refused(self, code: Code) -> Self {
        Self {
            asked: 1,
            refusal: Some(code),
            ..self
        }
    }

    /// Adds the person whom the request turned out to be about.
    pub(crate) fn about(mut self, person: Option<PersonId>) -> Self {
        self.persons.extend(person);
        self
    }

    /// Notes the persons of whom only identity fields were released.
    pub(crate) fn identity_of(mut self, persons: impl IntoIterator<Item = PersonId>) -> Self {
        self.identity_only.extend(persons);
        self
    }

    /// [`Self::identity_of`] for the redacted ones among these records.
    pub(crate) fn showing<'a>(self, shown: impl IntoIterator<Item = &'a PersonVersion>) -> Self {
        let redacted = shown.into_iter().filter(|it| !it.withheld.is_empty());
        self.identity_of(redacted.map(|it| PersonId(it.person_id)))
    }

    /// Notes whether the response shows passports of guests, whom no record's key can name.
    pub(crate) fn with_passports(mut self, are_shown: bool) -> Self {
        self.released.extend(are_shown.then_some(PASSPORTS));
        self
    }

    /// Adds the persons whom the response names as relatives or members of a household.
    pub(crate) fn naming(mut self, relatives: impl IntoIterator<Item = PersonId>) -> Self {
        for person in relatives {
            if !self.persons.contains(&person) {
                self.persons.push(person);
                self.relatives.push(person);
            }
        }
        self
    }

    /// Marks everybody but `subjects` as only named in another person's matter.
    pub(crate) fn only_about(mut self, subjects: impl IntoIterator<Item = PersonId>) -> Self {
        let subjects = BTreeSet::from_iter(subjects);
        self.relatives.clone_from(&self.persons);
        self.relatives.retain(|it| !subjects.contains(it));
        self
    }

    /// The record with its purpose's delay, and whether the caller is forbidden that purpose.
    pub(crate) fn stored(
        mut self,
        view: &ReadView,
        actor: &Actor,
        organisation: &str,
        time_ms: i64,
    ) -> Result<(StoredAccess, bool), ViewFault> {
        // If a merge is parted, the person whom the caller meant must still see this read.
        if let Some(pin) = &self.named_pin
            && let Some(holder) = view.get_by_pin(pin)?
            && self.persons.contains(&holder.person)
            && !self.relatives.contains(&holder.person)
            && let own = own_record(view, &holder, pin)?
            && !self.persons.contains(&own)
        {
            self.persons.push(own);
            if self.identity_only.contains(&holder.person) {
                self.identity_only.push(own);
            }
        }
        let ids = |persons: &[PersonId]| persons.iter().map(|it| it.get()).collect();
        let mut record = StoredAccess {
            time_ms,
            principal: actor.principal.as_str().to_owned(),
            role: if self.is_public {
                PUBLIC
            } else {
                actor.role.word()
            }
            .to_owned(),
            area: actor
                .role
                .area()
                .map_or_else(String::new, |area| area.as_str().to_owned()),
            organisation: organisation.to_owned(),
            method: self.method.to_owned(),
            person_ids: ids(&self.persons),
            identity_ids: ids(&self.identity_only),
            relative_ids: ids(&self.relatives),
            released: self.released.into_iter().map(String::from).collect(),
            checked: self.checked.into_iter().map(String::from).collect(),
            purpose: self
                .purpose
                .map_or_else(String::new, |purpose| purpose.as_str().to_owned()),
            asked: self.asked,
            case_number: self.case_number,
            other_officer: self.other_officer,
            mismatch: self.mismatch,
            outcome: self.refusal.map_or("", Code::label).to_owned(),
            disclosure_resolved: true,
            request_id: request_id::current(),
            ..StoredAccess::default()
        };
        let purpose = purposes::resolve(view, &record)?;
        record.hidden_until_ms = self
            .delay_ms
            .map_or(purpose.hidden_until_ms, |it| time_ms.saturating_add(it));
        Ok((record, purpose.is_forbidden))
    }
}

/// A response whose access record is durable.
pub(crate) struct Logged<T>(T);

impl<T> Logged<T> {
    pub(crate) fn release(self) -> T {
        self.0
    }
}

impl Logged<()> {
    /// For a response that names nobody: counts of queues, or an empty page of the change feed.
    pub(crate) const NOTHING: Self = Self(());

    /// Attaches the response that the record covers.
    pub(crate) fn with<T>(self, response: T) -> Logged<T> {
        Logged(response)
    }
}

impl Service {
    /// Ends a read of personal data: logs it, rechecks the staleness bound and builds the response.
    ///
    /// The record is queued at once, so that a waiting read does not hold it.
    pub(crate) fn disclose<T>(
        &self,
        context: &CallContext,
        reading: ReadSnapshot,
        access: Access,
        response: impl FnOnce(Option<AsOf>) -> T,
    ) -> impl Future<Output = Result<Logged<T>, ErrorDetail>> {
        let closed = self.log_and_close(context, reading, access);
        async move { Ok(Logged(response(Some(closed.await?)))) }
    }

    /// The part of [`Self::disclose`] that is compiled once.
    fn log_and_close(
        &self,
        context: &CallContext,
        reading: ReadSnapshot,
        access: Access,
    ) -> impl Future<Output = Result<AsOf, ErrorDetail>> {
        let queued = self.queue_access(context, access, reading.as_of());
        async move {
            queued?.await?;
            self.close_reading(reading)
        }
    }

    /// Writes and syncs one access record. A look-up that found nobody is recorded too.
    pub(crate) async fn record_access(
        &self,
        context: &CallContext,
        access: Access,
        as_of: &AsOf,
    ) -> Result<Logged<()>, ErrorDetail> {
        self.queue_access(context, access, as_of)?.await
    }

    /// Hands a record to the journal. The future resolves once it is synced.
    fn queue_access<'a>(
        &'a self,
        context: &CallContext,
        mut access: Access,
        as_of: &AsOf,
    ) -> Result<impl Future<Output = Result<Logged<()>, ErrorDetail>> + use<'a>, ErrorDetail> {
        if self.consensus.disk_space() == DiskSpace::Full {
            let text = "this node has no disk space for access records";
            return Err(ErrorDetail::new(Code::DiskLow, text));
        }
        if self.consensus.is_rolled_back(self.facts.id) {
            let text = "this node's history does not match the cluster's, and it is stopping";
            return Err(ErrorDetail::new(Code::ShuttingDown, text));
        }
        let begun = self.clock.monotonic();
        if context.reads_relatives {
            access = access.only_about([]);
        }
        access.named_pin = access.named_pin.or(context.named_pin);
        // This view is at least as new as the handler's snapshot.
        let (mut record, is_forbidden) = self.read_local(|view| {
            access.stored(
                view,
                context.actor(),
                context.organisation(),
                self.clock.now_ms(),
            )
        })?;
        // In a record about nobody, the text can be something else, such as the name of a topic.
        let shows_passports = record.released.iter().any(|it| it == PASSPORTS);
        if is_forbidden && (shows_passports || !record.person_ids.is_empty()) {
            let text = "the purpose is suspended or not granted to the organisation, or the account awaits approval";
            return Err(ErrorDetail::new(Code::NotAuthorised, text));
        }
        record.position = as_of.position;
        let is_query = counts_as_query(&record);
        let synced = self.stores.journal.append_access(record.encode_to_vec());
        Ok(async move {
            let sequence = synced
                .await
                .map_err(|error| errors::append_detail(&error))?;
            if is_query {
                self.shipping
                    .last_query
                    .fetch_max(sequence, Ordering::Relaxed);
            }
            self.metrics
                .access_recorded(self.clock.monotonic().saturating_duration_since(begun));
            Ok(Logged(()))
        })
    }
}
