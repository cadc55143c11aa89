//! Lists the audit trail, newest first.
//!
//! The trail is ordered by log position. Times are found by bisection, and a person's commands
//! through their versions and an index. An officer's have an index from feature level 4. Anything
//! else is scanned for a bounded time per page.

use std::ops::{Range, RangeInclusive};

use banyan_domain::{AuditRecord, Decision, PersonId, VersionNumber, View as _, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::person::document_to_wire;
use banyan_wire::v1::{AuditEntry, ErrorDetail, ListAuditRequest, ListAuditResponse};
use tokio::time::Instant;

use super::changed_entries::ChangedEntries;
use super::query::{self, LIMIT_DEFAULT, LIMIT_MAX};
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

const METHOD: &str = "ListAudit";
/// Log entries per step. An entry has up to 1,000 commands.
const STEP_ENTRIES: u64 = 32;

struct Scan {
    persons: Vec<PersonId>,
    principal: String,
    outcome: String,
    command: String,
    times: RangeInclusive<i64>,
    /// Log index and ordinal.
    before: (u64, u32),
    limit: usize,
    deadline: Instant,
}

pub(crate) async fn list_audit(
    service: &Service,
    context: &CallContext,
    request: &ListAuditRequest,
) -> Result<Logged<ListAuditResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose).flatten();
    let asked = query::parse_person(&mut faults, &request.pin);
    let times = query::parse_times(&mut faults, request.since_ms, request.until_ms);
    let [index, ordinal] =
        query::parse_cursor(&mut faults, &request.cursor).unwrap_or([u64::MAX, 0]);
    let limit = faults.limit("limit", request.limit, LIMIT_DEFAULT, LIMIT_MAX);
    query::check_outcome(
        &mut faults,
        &request.outcome,
        &["accepted", "replayed", "refused"],
    );
    faults.none(())?;
    let reading = service.open_reading(context, None).await?;
    let person = reading.read(|view| asked.map_or(Ok(None), |it| view.get_by(&it)))?;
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
    let scan = Scan {
        persons: person.iter().flat_map(|it| it.all_records()).collect(),
        principal: request.principal.clone(),
        outcome: request.outcome.clone(),
        command: request.command.clone(),
        times,
        before: (index, ordinal as u32).min((reading.as_of().position + 1, 0)),
        limit,
        deadline: query::page_deadline(context),
    };
    let subjects = scan.persons.clone();
    let read = move || Ok((reading.read(|view| scan.page(view))?, reading));
    let ((response, mut shown), reading) = service.read_apart(context, read).await?;
    shown.sort_unstable();
    shown.dedup();
    service
        .disclose(
            context,
            reading,
            Access::new(METHOD, purpose, shown).only_about(subjects),
            |_| response,
        )
        .await
}

impl Scan {
    fn page(&self, view: &ReadView) -> Result<(ListAuditResponse, Vec<PersonId>), ViewFault> {
        let (found, cursor) = self.records(view)?;
        let shown = found.iter().filter_map(|it| it.person).collect();
        let changes = ChangedEntries::of(view, &found)?;
        let records = found.into_iter().map(|it| entry(view, &changes, it));
        let records = records.collect::<Result<_, _>>()?;
        Ok((ListAuditResponse { records, cursor }, shown))
    }

    /// The records of the page, and its cursor.
    fn records(&self, view: &ReadView) -> Result<(Vec<AuditRecord>, String), ViewFault> {
        let (mut found, mut cursor) = (Vec::new(), String::new());
        let versions = self.versions(view)?;
        let indexed_from = view.counters()?.opening.map(|it| it.log_index);
        let indexed_from = indexed_from.filter(|_| !self.persons.is_empty());
        let indexes = self.indexes(view)?;
        let floor = indexes
            .start
            .max(versions.first().map_or(0, |it| it.position.index));
        let mut before = self.before.min((indexes.end, 0));
        while before > (floor, 0) && cursor.is_empty() {
            let last = before.0 - u64::from(before.1 == 0);
            let from = match indexed_from.filter(|first| last >= *first) {
                Some(first) => {
                    let mut latest = versions
                        .iter()
                        .map(|it| it.position.index)
                        .rfind(|it| *it <= last);
                    for person in &self.persons {
                        latest = latest.max(view.audited_at(*person, last)?);
                    }
                    let latest = latest.unwrap_or(0).max(first);
                    before = before.min((latest + 1, 0));
                    latest
                }
                None if self.persons.is_empty()
                    && !self.principal.is_empty()
                    && view.has_work_index()? =>
                {
                    let Some(latest) = view.last_entry_by(&self.principal, last)? else {
                        break;
                    };
                    before = before.min((latest + 1, 0));
                    latest
                }
                None => before.0.saturating_sub(STEP_ENTRIES),
            };
            let from = (from.max(floor), 0).min(before);
            for record in decided(view, from..before, &versions)?
                .into_iter()
                .rev()
                .filter(|it| self.matches(it))
            {
                if found.len() == self.limit {
                    cursor = query::format_cursor([
                        record.position.index,
                        u64::from(record.ordinal) + 1,
                    ]);
                    return Ok((found, cursor));
                }
                found.push(record);
            }
            before = from;
            if Instant::now() > self.deadline {
                cursor = query::format_cursor([before.0, 0]);
            }
        }
        Ok((found, cursor))
    }

    /// The versions of the persons, in log order, each as the record of a command of its own.
    fn versions(&self, view: &ReadView) -> Result<Vec<AuditRecord>, ViewFault> {
        let mut records = Vec::new();
        for person in &self.persons {
            view.visit_history(*person, VersionNumber(0), |it| {
                records.push(AuditRecord {
                    position: it.provenance.position,
                    // After every command of the entry.
                    ordinal: (1 << 31) + records.len() as u32,
                    actor: it.provenance.actor,
                    office: it.provenance.office,
                    document: None,
                    command: it.provenance.command,
                    decision: Decision::Accepted,
                    person: Some(it.person),
                    version: Some(it.version),
                    key: it.key,
                    time: it.provenance.time,
                });
                true
            })?;
        }
        records.sort_by_key(|it| it.position.index);
        Ok(records)
    }

    /// The log indexes that can hold commands in the time range.
    ///
    /// A rewind (ADR 0062) leaves commands out of order, and its position is not stored. None of
    /// them is later than `rewound_from`, so bisection is valid only from that time on.
    fn indexes(&self, view: &ReadView) -> Result<Range<u64>, ViewFault> {
        let rewound_from = view.features()?.time.rewound_from.get();
        let (since, until) = (*self.times.start(), *self.times.end());
        let start = if since > rewound_from {
            self.first_after(view, since - 1)?
        } else {
            0
        };
        Ok(start..self.first_after(view, until.max(rewound_from))?)
    }

    /// The log index from which all commands are later than `time`.
    fn first_after(&self, view: &ReadView, time: i64) -> Result<u64, ViewFault> {
        let (mut low, mut high) = (0_u64, self.before.0 + 1);
        while low < high {
            let middle = low.midpoint(high);
            match view.audit_from(middle, 0, 1)?.pop() {
                Some(record) if record.time.get() <= time => low = middle + 1,
                _ => high = middle,
            }
        }
        Ok(low)
    }

    fn matches(&self, record: &AuditRecord) -> bool {
        let outcome = match record.decision {
            Decision::Accepted => "accepted",
            Decision::Replayed => "replayed",
            Decision::Rejected(_) => "refused",
        };
        self.times.contains(&record.time.get())
            && (self.outcome.is_empty() || self.outcome == outcome)
            && (self.command.is_empty() || self.command == record.command.to_string())
            && (self.principal.is_empty() || self.principal == record.actor.principal.as_str())
            && (self.persons.is_empty()
                || record.person.is_some_and(|it| self.persons.contains(&it)))
    }
}

/// The records in a range. A command that made one of `versions` is shown under that version, even
/// if it named somebody else first. A version that a migration made has no other record.
fn decided(
    view: &ReadView,
    range: Range<(u64, u32)>,
    versions: &[AuditRecord],
) -> Result<Vec<AuditRecord>, ViewFault> {
    // The whole last entry is read, so that a version's command is found beyond a cursor too.
    let end = range.end.0 + u64::from(range.end.1 > 0);
    let mut records = view.audit_between(range.start..(end, 0))?;
    for made in versions
        .iter()
        .filter(|it| (range.start.0..end).contains(&it.position.index))
    {
        let identity = |it: &AuditRecord| (it.position.index, it.key, it.decision.clone());
        let command = records.iter_mut().find(|it| {
            identity(it) == identity(made) && it.actor.principal == made.actor.principal
        });
        match command {
            Some(command) => (command.person, command.version) = (made.person, made.version),
            None => records.push(made.clone()),
        }
    }
    records.retain(|it| range.contains(&(it.position.index, it.ordinal)));
    records.sort_by_key(|it| (it.position.index, it.ordinal));
    Ok(records)
}

fn entry(
    view: &ReadView,
    changes: &ChangedEntries,
    record: AuditRecord,
) -> Result<AuditEntry, ViewFault> {
    let made = record.person.zip(record.version);
    let made = made.map_or(Ok(None), |(person, version)| {
        view.version_at(person, version)
    })?;
    Ok(AuditEntry {
        entry: changes.get(view, &record)?,
        indirect: made.is_some_and(|it| match it.entered {
            Some(entered) => entered.is_derived,
            None => {
                record.command == banyan_domain::CommandName::RecordDeath
                    && it.death_recorded != Some(it.version)
            }
        }),
        time_ms: record.time.get(),
        principal: record.actor.principal.as_str().to_owned(),
        role: record.actor.role.word().to_owned(),
        office: record.office.as_str().to_owned(),
        document: record.document.as_ref().map(document_to_wire),
        command: record.command.to_string(),
        decision: match record.decision {
            Decision::Accepted => "accepted".to_owned(),
            Decision::Replayed => "replayed".to_owned(),
            Decision::Rejected(name) => name,
        },
        pin: record
            .person
            .map(|it| query::number_of(view, it))
            .transpose()?
            .unwrap_or_default(),
        version: record.version.map_or(0, VersionNumber::get),
        position: record.position.index,
        authentication: record
            .actor
            .authentication
            .map_or("", |it| it.label())
            .into(),
    })
}
