//! Lists access records, newest first, through the index.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use banyan_domain::law::policy::Denial;
use banyan_domain::{PersonId, PersonVersion, Role, View as _, ViewFault};
use banyan_storage::{AccessTerm, ReadView};
use banyan_wire::internal_v1::{AccessSegment, StoredAccess};
use banyan_wire::record::access::ChainId;
use banyan_wire::v1::{AccessEntry, Consent, ErrorDetail, ListAccessRequest, ListAccessResponse};
use tokio::time::Instant;

use super::chains::Chains;
use super::citizen::{Citizen, NAMED_AS_RELATIVE};
use super::query::{self, LIMIT_DEFAULT, LIMIT_MAX, unreadable};
use super::relatives::is_subject;
use crate::documents::parents::as_parent;
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::errors;
use crate::pipeline::long_work::Size;
use crate::pipeline::redaction::denied;
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

const METHOD: &str = "ListAccess";
const PINS_MAX: usize = 10;
/// The methods that release and check as much of a relative as of their subject.
const SAME_FOR_RELATIVES: [&str; 5] = [
    "CheckRules",
    "DryRun",
    "GetAttachment",
    "GetPerson",
    "GetPersons",
];

/// The order of records, and the cursor: time, node, chain and sequence.
pub(super) type Key = [u64; 4];

struct Filter<'a> {
    request: &'a ListAccessRequest,
    /// A person's record and those merged into it; empty for everybody.
    persons: Vec<u64>,
    times: RangeInclusive<i64>,
    citizen: Option<Citizen<'a>>,
    /// A minor's consents, if the caller is a parent, who sees only the reads under them.
    consents: Option<Vec<Consent>>,
}

pub(crate) async fn list_access(
    service: &Service,
    context: &CallContext,
    request: &ListAccessRequest,
) -> Result<Logged<ListAccessResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose).flatten();
    let asked = query::parse_person(&mut faults, &request.pin);
    let times = query::parse_times(&mut faults, request.since_ms, request.until_ms);
    let before = query::parse_cursor(&mut faults, &request.cursor).unwrap_or([u64::MAX; 4]);
    let limit = faults.limit("limit", request.limit, LIMIT_DEFAULT, LIMIT_MAX);
    query::check_outcome(&mut faults, &request.outcome, &["answered", "refused"]);
    faults.none(())?;
    let (chains, actor) = (Chains(service), context.actor());
    if !service.consensus.leads() {
        return Err(errors::no_leader());
    }
    let _permit = query::admit(chains, context)?;
    let reading = service.open_reading(context, None).await?;
    let person = reading.read(|view| match (&asked, actor.citizen()) {
        (Some(asked), _) => view.get_by(asked),
        (None, own) => own.map_or(Ok(None), |own| view.version(own)),
    })?;
    let is_citizen = actor.role == Role::Citizen;
    let consents = match &person {
        _ if !is_citizen => None,
        Some(own) if Some(own.person) == actor.citizen() => None,
        other => Some(consents_of_child(&reading, context, other.as_ref())?),
    };
    if asked.is_some() && person.is_none() {
        service
            .disclose(
                context,
                reading,
                Access::new(METHOD, purpose, Vec::new()),
                drop,
            )
            .await?;
        return Err(query::not_found());
    }
    let mut shown = Vec::from_iter(person.iter().flat_map(|it| it.all_records()));
    let persons = shown.iter().map(|it| it.get()).collect();
    let filter = Filter {
        request,
        persons,
        times,
        consents,
        citizen: is_citizen.then(|| Citizen {
            principal: actor.principal.as_str(),
            wants_own: request.principal == actor.principal.as_str(),
            now_ms: service.clock.now_ms(),
            reading: &reading,
        }),
    };
    let unreported = chains.unreported().await.map_err(unreadable)?;
    let deadline = query::page_deadline(context);
    let (found, cursor) = filter.search(chains, before, limit, deadline).await?;
    let (mut records, size) = (Vec::new(), Size::Records(found.len()));
    let describe = || -> Result<(), ErrorDetail> {
        for (key, record) in found.into_iter().rev() {
            let site = chains
                .site_of(key[1])
                .filter(|_| record.method != NAMED_AS_RELATIVE);
            records.push(AccessEntry {
                site: site.unwrap_or_default(),
                ..reading.read(|view| filter.entry(view, key, record, &mut shown))?
            });
        }
        Ok(())
    };
    service.compute(actor, size, describe).await?;
    shown.sort_unstable();
    shown.dedup();
    let response = ListAccessResponse {
        records,
        cursor: cursor.map(query::format_cursor).unwrap_or_default(),
        unreported,
    };
    service
        .disclose(
            context,
            reading,
            Access::new(METHOD, purpose, shown),
            |_| response,
        )
        .await
}

/// Refuses any citizen but a parent who acts for this person.
fn consents_of_child(
    reading: &ReadSnapshot,
    context: &CallContext,
    child: Option<&PersonVersion>,
) -> Result<Vec<Consent>, ErrorDetail> {
    let actor = context.actor();
    let refusal = || denied(actor, Denial::Role);
    let child = child.ok_or_else(refusal)?;
    let parent = reading.read(|view| as_parent(view, actor, child, reading.day()))?;
    parent.ok_or_else(refusal)?;
    let mut all = Vec::new();
    for record in child.all_records() {
        let stored = reading.read(|view| view.consents(record))?;
        all.extend(stored.into_iter().filter_map(|stored| stored.consent));
    }
    Ok(all)
}

fn is_under(consent: &Consent, record: &StoredAccess) -> bool {
    record.role == "agency"
        && record.organisation == consent.organisation
        && record.purpose == consent.purpose
        && consent.given_ms <= record.time_ms
        && (consent.ended_ms == 0 || record.time_ms <= consent.ended_ms)
}

impl Filter<'_> {
    /// The newest matches before a key, and the cursor if there may be more.
    async fn search(
        &self,
        chains: Chains<'_>,
        before: Key,
        limit: usize,
        deadline: Instant,
    ) -> Result<(BTreeMap<Key, StoredAccess>, Option<Key>), ErrorDetail> {
        let (mut found, mut loaded) = (BTreeMap::new(), BTreeMap::<ChainId, AccessSegment>::new());
        let oldest = *self.times.start() as u64 / 1_000;
        let last = before[0].min(*self.times.end() as u64);
        let mut newest = self.citizen.as_ref().map_or(last, |it| it.horizon(last)) / 1_000;
        loop {
            let terms = self.terms();
            let Some(hits) = chains
                .blocking(move |stores| stores.access.latest(&terms, oldest..=newest))
                .await
                .map_err(unreadable)?
            else {
                break;
            };
            for (id, first) in hits.parts {
                let segment = loaded.entry(id).or_default();
                if !(segment.first..segment.next).contains(&first) {
                    *segment = chains.load(id, first).await.map_err(unreadable)?;
                }
                for (sequence, record) in segment.part(first) {
                    let key = [record.time_ms.max(0) as u64, id.node, id.chain, sequence];
                    if key[0] / 1_000 == hits.second {
                        found.extend(self.select(key, record)?.filter(|it| it.0 < before));
                    }
                    if found.len() > limit + 1 {
                        found.pop_first();
                    }
                }
            }
            // A relative's entry is dated before its record, so others may still precede it.
            let searched: Key = [hits.second * 1_000, 0, 0, 0];
            if hits.second == oldest || found.range(searched..).count() > limit {
                break;
            }
            newest = hits.second - 1;
            let cursor = match self.citizen {
                // The position of the search could reveal a hidden record.
                Some(_) => found.range(searched..).next().map(|it| *it.0),
                None => Some([newest * 1_000 + 999, u64::MAX, 0, 0]),
            };
            if cursor.is_some() && Instant::now() > deadline {
                return Ok((found.split_off(&searched), cursor));
            }
        }
        let mut cursor = None;
        if found.len() > limit {
            found.pop_first();
            cursor = found.keys().next().copied();
        }
        Ok((found, cursor))
    }

    /// The most selective index terms.
    fn terms(&self) -> Vec<AccessTerm> {
        match (
            &self.persons[..],
            &*self.request.principal,
            &*self.request.organisation,
        ) {
            ([], "", "") => vec![AccessTerm::ALL],
            ([], "", organisation) => vec![AccessTerm::organisation(organisation)],
            ([], principal, _) => vec![AccessTerm::principal(principal)],
            (persons, ..) if self.citizen.is_some() => {
                persons.iter().copied().map(AccessTerm::person).collect()
            }
            (persons, ..) => persons
                .iter()
                .flat_map(|id| [AccessTerm::person(*id), AccessTerm::mention(*id)])
                .collect(),
        }
    }

    /// What the caller may see of a record, if that matches.
    fn select(
        &self,
        key: Key,
        record: StoredAccess,
    ) -> Result<Option<(Key, StoredAccess)>, ErrorDetail> {
        let is_named = self.persons.iter().any(|it| record.person_ids.contains(it));
        let visible = match &self.citizen {
            _ if !is_named && !self.persons.is_empty() => None,
            Some(citizen) => citizen.view(&self.persons, key, record)?,
            None => Some((key, record)),
        };
        Ok(visible.filter(|it| self.matches(&it.1)))
    }

    fn matches(&self, record: &StoredAccess) -> bool {
        let equals = |wanted: &str, value: &str| wanted.is_empty() || wanted == value;
        let outcome = if record.outcome.is_empty() {
            "answered"
        } else {
            "refused"
        };
        self.times.contains(&record.time_ms)
            && equals(&self.request.outcome, outcome)
            && equals(&self.request.operation, &record.method)
            && equals(&self.request.principal, &record.principal)
            && equals(&self.request.organisation, &record.organisation)
            && self
                .consents
                .as_ref()
                .is_none_or(|all| all.iter().any(|consent| is_under(consent, record)))
    }

    /// Adds the persons that the entry names to `shown`.
    fn entry(
        &self,
        view: &ReadView,
        [_, node, chain, sequence]: Key,
        record: StoredAccess,
        shown: &mut Vec<PersonId>,
    ) -> Result<AccessEntry, ViewFault> {
        // What the record says about the person in the filter.
        let is_among = |ids: &[u64]| self.persons.iter().any(|it| ids.contains(it));
        let is_only_named = is_among(&record.relative_ids)
            && !self.persons.iter().any(|it| is_subject(&record, *it))
            && !SAME_FOR_RELATIVES.contains(&record.method.as_str());
        let (released, checked) = if is_only_named {
            (vec!["as_relative".into()], Vec::new())
        } else if is_among(&record.identity_ids)
            || !record.person_ids.is_empty() && record.identity_ids == record.person_ids
        {
            (vec!["identity".into()], record.checked)
        } else {
            (record.released, record.checked)
        };
        let mut entry = AccessEntry {
            released,
            checked,
            time_ms: record.time_ms,
            principal: record.principal,
            role: record.role,
            area: record.area,
            organisation: record.organisation,
            operation: record.method,
            purpose: record.purpose,
            case_number: record.case_number,
            outcome: if record.outcome.is_empty() {
                "answered".to_owned()
            } else {
                record.outcome
            },
            ..AccessEntry::default()
        };
        if self.citizen.is_none() {
            entry.id = format!("{}/{sequence}", ChainId { node, chain });
            (entry.other_officer, entry.mismatch) = (record.other_officer, record.mismatch);
            entry.request_id = crate::pipeline::request_id::text(&record.request_id);
            entry.persons = record.person_ids.len() as u32;
            (entry.hidden_until_ms, entry.suppressed) = (record.hidden_until_ms, record.suppressed);
            let wanted = |id: &u64| self.persons.is_empty() || self.persons.contains(id);
            for person in record
                .person_ids
                .into_iter()
                .filter(wanted)
                .take(PINS_MAX)
                .map(PersonId)
            {
                entry.pins.push(query::number_of(view, person)?);
                shown.push(person);
            }
        }
        Ok(entry)
    }
}
