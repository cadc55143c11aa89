//! An agency's changes to its list of customers. Each row has its own result.

mod paper;

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::engine::Feature;
use banyan_domain::law::policy::is_at_home;
use banyan_domain::sharing::directory::SharedField;
use banyan_domain::sharing::drafts::DraftView as _;
use banyan_domain::values::Fault;
use banyan_domain::{
    CalendarDate, EventKind, LifeStatus, PersonId, PersonVersion, Pin, Text, Timestamp, View,
};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::{
    CustomerChange, FeedName, StoredConsent, StoredListing, feed_update::Change,
};
use banyan_wire::v1::{self, CustomerResult, ErrorDetail};
use futures::future::try_join_all;

use super::listings::{Term, own_list, versions_while_listed};
use super::update::{Plan, commit, open_at_leader};
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::purposes::Grant;
use crate::pipeline::validation::Faults;
use crate::sharing::directory::identity::{Identity, own_record};
use crate::sharing::directory::usage::Used;
use crate::{CallContext, Service};

const CHANGES_MAX: usize = 100;

pub(crate) async fn change_customers(
    service: &Service,
    context: &CallContext,
    request: &v1::ChangeCustomersRequest,
) -> Result<Logged<v1::ChangeCustomersResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    for (field, count) in [("add", request.add.len()), ("remove", request.remove.len())] {
        let rule = || Fault::new(field, format!("must have at most {CHANGES_MAX} elements"));
        faults.0.extend((count > CHANGES_MAX).then(rule));
    }
    faults.none(())?;
    let rows = Vec::from_iter(request.add.iter().enumerate().map(parse));
    let reading = open_at_leader(service, context).await?;
    let (purpose, list) = own_list(&reading, context, &request.purpose)?;
    let mut batch = Batch {
        service,
        context,
        reading: &reading,
        purpose,
        list,
        now: Timestamp(reading.as_of().commit_time_ms.max(service.clock.now_ms())),
        add: BTreeSet::new(),
        remove: BTreeSet::new(),
        consents: BTreeMap::new(),
        accesses: Vec::new(),
    };
    let (mut added, mut removed) = (Vec::new(), Vec::new());
    for (row, sent) in rows.into_iter().zip(&request.add) {
        added.push(match row {
            Ok(identity) if batch.purpose.needs_consent() || !sent.consent_form.is_empty() => {
                batch.add_on_paper(&identity, &sent.consent_form).await?
            }
            Ok(identity) => batch.add(&identity).await?,
            Err(error) => Err(("invalid", error)),
        });
    }
    for (at, pin) in request.remove.iter().enumerate() {
        removed.push(match Pin::parse(pin) {
            Ok(pin) => Ok(batch.remove(pin)?),
            Err(it) => Err((
                "invalid",
                ErrorDetail::invalid_fields(&[it.at(format!("remove[{at}]"))]),
            )),
        });
    }
    // A call in which no row could be tried fails as a whole, with its status and retry hint.
    let all = || added.iter().chain(&removed);
    if let Some(Err((_, error))) = all().next().filter(|_| all().all(Result::is_err)) {
        return Err(error.clone());
    }
    let accesses = std::mem::take(&mut batch.accesses).into_iter();
    try_join_all(accesses.map(|it| service.record_access(context, it, reading.as_of()))).await?;
    let subject = ("ChangeCustomers", request.purpose.as_str());
    commit(service, context, subject, &|it| batch.plan(it)).await?;

    let is_listed = |it: &Row| it.as_ref().is_ok_and(|it| it.is_listed);
    let unlisted = (0..).zip(&added).filter(|it| !is_listed(it.1));
    Ok(Logged::NOTHING.with(v1::ChangeCustomersResponse {
        unmatched: unlisted.map(|it| it.0).collect(),
        results: added.into_iter().map(result).collect(),
        removals: removed.into_iter().map(result).collect(),
    }))
}

/// A row that was tried, or the outcome and the error of one that was not.
type Row = Result<Tried, (&'static str, ErrorDetail)>;

struct Tried {
    result: CustomerResult,
    is_listed: bool,
}

impl Tried {
    fn of(outcome: &str, is_listed: bool) -> Self {
        let result = CustomerResult {
            outcome: outcome.into(),
            ..Default::default()
        };
        Self { result, is_listed }
    }
}

fn result(row: Row) -> CustomerResult {
    row.map_or_else(
        |(outcome, error)| CustomerResult {
            error: format!("{}: {}", error.code, error.message),
            ..Tried::of(outcome, false).result
        },
        |it| it.result,
    )
}

fn parse((at, row): (usize, &v1::Customer)) -> Result<Identity, ErrorDetail> {
    let mut faults = Faults::default();
    let (name, mut born) = (row.name.as_ref(), row.birth_date.as_ref());
    // The HTTP API passes on a date that it cannot read as an empty one.
    if born.take_if(|it| **it == v1::Date::default()).is_some() {
        let rule = "must be a date that exists, as YYYY-MM-DD or YYYY";
        faults.0.push(Fault::new("birth_date", rule));
    }
    let identity = Identity::parse((&row.pin, ""), name, born, &mut faults);
    for fault in &mut faults.0 {
        fault.field = format!("add[{at}].{}", fault.field);
    }
    faults.none(identity)
}

struct Batch<'a> {
    service: &'a Service,
    context: &'a CallContext,
    reading: &'a ReadSnapshot,
    purpose: Grant,
    list: FeedName,
    now: Timestamp,
    add: BTreeSet<PersonId>,
    remove: BTreeSet<PersonId>,
    /// New paper consents, which take the place of `add` under a purpose that needs consent.
    consents: BTreeMap<PersonId, StoredConsent>,
    accesses: Vec<Access>,
}

impl Batch<'_> {
    fn access(&self, method: &'static str, persons: Vec<PersonId>, pin: Option<Pin>) -> Access {
        let mut access = Access::new(method, Text::new(&self.list.id).ok(), persons);
        access.named_pin = pin;
        access
    }

    fn listing(&self, record: PersonId) -> Result<Option<StoredListing>, ErrorDetail> {
        self.reading.read(|view| view.listing(&self.list, record))
    }

    async fn add(&mut self, identity: &Identity) -> Result<Row, ErrorDetail> {
        if !identity.is_allowed(&self.purpose) {
            let text = "the purpose does not allow a name or birth date to be checked";
            return Ok(Err((
                "invalid",
                ErrorDetail::new(Code::NotAuthorised, text),
            )));
        }
        if let Err(error) = identity.require_complete(&self.purpose) {
            return Ok(Err(("invalid", error)));
        }
        let (holder, person) = identity.find_to_list(self.reading, &self.purpose)?;
        let person = person.map_or_else(|| self.listed_as(identity), |it| Ok(Some(it)))?;
        let found = person.as_ref().zip(identity.pin.as_ref());
        let (record, outcome) = match found {
            Some((person, pin)) => {
                let record = self.record_to_list(person, pin)?;
                (Some(record), self.outcome(person, record)?)
            }
            None => (None, Outcome::Unmatched),
        };
        // This also checks the limits for a listed customer, or a blocked agency could still test
        // names against its own list.
        let wanted = match outcome {
            Outcome::AlreadyListed => Used::default(),
            _ => Used::query(record.is_some()),
        };
        let charged = self
            .service
            .charge(self.context, self.reading, &self.purpose, wanted);
        if let Err(error) = charged.await {
            return Ok(Err(("limit", error)));
        }
        let is_listed = !matches!(outcome, Outcome::Unmatched | Outcome::EndedByCitizen);
        let mut tried = Tried::of(outcome.label(), is_listed);
        if let Some(person) = person.filter(|_| is_listed) {
            tried.result.current_pin = identity.current_pin(&person);
            tried.result.life_status = self.life_status(&person)?.into();
        }
        let mut access = self.access("AddCustomer", holder, identity.pin);
        access.checked = identity.checked();
        access
            .released
            .extend((!tried.result.life_status.is_empty()).then_some("life_status"));
        match outcome {
            Outcome::AlreadyListed if access.released.is_empty() => return Ok(Ok(tried)),
            // This is no query, but it has told of a death.
            Outcome::AlreadyListed => {
                let released = access.released;
                access = self.access("ListCustomers", record.into_iter().collect(), None);
                access.released = released;
            }
            Outcome::Unmatched => access = access.refused(Code::NotReleased),
            Outcome::EndedByCitizen => {}
            Outcome::Listed | Outcome::Renewed => self.add.extend(record),
        }
        self.accesses.push(access);
        Ok(Ok(tried))
    }

    /// The customer who has had this identity while listed. The agency may not know of a
    /// correction, which must neither cost it a miss nor let the listing expire.
    fn listed_as(&self, identity: &Identity) -> Result<Option<PersonVersion>, ErrorDetail> {
        self.reading.read(|view| {
            let holder = identity.pin.map_or(Ok(None), |pin| view.get_by_pin(&pin))?;
            let Some(holder) = holder.filter(|it| it.pin.is_some()) else {
                return Ok(None);
            };
            let versions = versions_while_listed(view, &self.list, &holder)?;
            let is_known = identity.is_among(view, &versions, &self.purpose)?
                && !view.is_withdrawn(&holder)?;
            Ok(is_known.then_some(holder))
        })
    }

    /// A merge tells the agency to use the kept PIN, so that PIN stands for a record that is listed
    /// already. A second listing would follow a stranger if the records were parted.
    fn record_to_list(&self, person: &PersonVersion, pin: &Pin) -> Result<PersonId, ErrorDetail> {
        let own = self.reading.read(|view| own_record(view, person, pin))?;
        if own == person.person {
            for record in person.all_records() {
                if self.add.contains(&record)
                    || self.listing(record)?.is_some_and(|it| it.is_in_force())
                {
                    return Ok(record);
                }
            }
        }
        Ok(own)
    }

    fn outcome(&self, person: &PersonVersion, record: PersonId) -> Result<Outcome, ErrorDetail> {
        for it in person.all_records() {
            if self.listing(it)?.is_some_and(|it| it.refused) {
                return Ok(Outcome::EndedByCitizen);
            }
        }
        let term = self.listing(record)?.filter(StoredListing::is_in_force);
        let term = term.map(|it| self.reading.read(|view| Term::of(view, &it, &self.purpose)));
        let day = CalendarDate::in_viet_nam;
        Ok(match term.transpose()? {
            _ if self.add.contains(&record) => Outcome::AlreadyListed,
            None => Outcome::Listed,
            Some(it) if it.last_day.is_some() && day(it.renewed) < day(self.now) => {
                Outcome::Renewed
            }
            Some(_) => Outcome::AlreadyListed,
        })
    }

    /// A death from before the listing has no event, so the result names it.
    fn life_status(&self, person: &PersonVersion) -> Result<&'static str, ErrorDetail> {
        let (units, day) = (self.reading.units()?, self.reading.day());
        let is_shown = self.purpose.feed.iter().any(|it| {
            let may_know = it.kinds.contains(&EventKind::DeathRecorded)
                || self.purpose.released.contains(&SharedField::LifeStatus);
            may_know
                && it
                    .area
                    .is_none_or(|area| is_at_home(units, &person.data, area, day))
        });
        Ok(match person.life_status() {
            LifeStatus::Deceased if is_shown => "deceased",
            LifeStatus::Missing if is_shown => "missing",
            _ => "",
        })
    }

    fn remove(&mut self, pin: Pin) -> Result<Tried, ErrorDetail> {
        let holder = self.reading.read(|view| view.get_by_pin(&pin))?;
        let mut listed = Vec::new();
        for record in holder.iter().flat_map(PersonVersion::all_records) {
            let is_listed = self.listing(record)?.is_some_and(|it| it.is_in_force());
            let is_new = self.add.remove(&record) | self.consents.remove(&record).is_some();
            listed.extend((is_new || is_listed).then_some(record));
        }
        if listed.is_empty() {
            return Ok(Tried::of("not_listed", false));
        }
        self.remove.extend(&listed);
        self.accesses
            .push(self.access("RemoveCustomer", listed, None));
        Ok(Tried::of("removed", false))
    }

    fn plan(&self, reading: &ReadSnapshot) -> Plan {
        let is_dated = Feature::ListingsEnd.is_on(reading.read(View::features)?);
        let mut change = CustomerChange {
            list: Some(self.list.clone()),
            time_ms: if is_dated { self.now.get() } else { 0 },
            delay_ms: if is_dated { self.purpose.delay_ms() } else { 0 },
            ..Default::default()
        };
        reading.read(|view| {
            for record in &self.add {
                let is_done = view.listing(&self.list, *record)?.is_some_and(|it| {
                    it.refused
                        || it.is_in_force() && it.listed_ms.max(it.renewed_ms) >= change.time_ms
                });
                change.add.extend((!is_done).then_some(record.get()));
            }
            for (record, new) in &self.consents {
                let is_done = view.consent(*record, &new.consent().id)?.is_some()
                    || view
                        .listing(&self.list, *record)?
                        .is_some_and(|listing| listing.refused);
                change.consents.extend((!is_done).then(|| new.clone()));
            }
            for record in &self.remove {
                let is_listed = view.customer(&self.list, *record)?.is_some();
                change.remove.extend(is_listed.then_some(record.get()));
            }
            Ok(())
        })?;
        Ok(
            (change.add.len() + change.remove.len() + change.consents.len() > 0)
                .then_some(Change::Customers(change)),
        )
    }
}

#[derive(Clone, Copy)]
enum Outcome {
    Listed,
    Renewed,
    AlreadyListed,
    Unmatched,
    EndedByCitizen,
}

impl Outcome {
    const fn label(self) -> &'static str {
        match self {
            Self::Listed => "listed",
            Self::Renewed => "renewed",
            Self::AlreadyListed => "already_listed",
            Self::Unmatched => "unmatched",
            Self::EndedByCitizen => "ended_by_citizen",
        }
    }
}
