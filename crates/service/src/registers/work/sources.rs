//! Reads each queue from its index, a chunk at a time.

use banyan_domain::cards::{Backlog, Card, CardId, CardView as _};
use banyan_domain::indexes::Term;
use banyan_domain::law::policy::{Action, Fields};
use banyan_domain::registers::WorkQueue;
use banyan_domain::units::Area;
use banyan_domain::{
    AreaCode, AuditRecord, CalendarDate, CommandName, Decision, DocumentKind, DocumentNumber,
    Domicile, HouseholdKey, Locality, PersonId, PersonVersion, SourceDocument, Task, TaskKind,
    UnitsOn, VersionNumber, View as _,
};
use banyan_storage::ReadView;
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, ErrorDetail, WorkQueue as Queue};

use super::cursor::Cursor;
use super::query::Query;
use super::{Walk, recent};
use crate::cards::biometrics::gallery::kept_record;
use crate::cards::queues;
use crate::cards::viewer::Viewer;
use crate::pipeline::redaction::judge;
use crate::sharing::directory::corrections;

pub(super) const CHUNK: usize = 100;
/// A log entry has up to 1,000 commands.
const CHUNK_LOG_ENTRIES: u64 = 4;
const RECENT_DAYS: u16 = 7;

pub(super) struct Entry {
    pub(super) person: PersonVersion,
    pub(super) card: Option<Card>,
    pub(super) details: v1::WorkItem,
}

fn entry(person: PersonVersion, details: v1::WorkItem) -> Box<Entry> {
    Box::new(Entry {
        person,
        card: None,
        details,
    })
}

/// Index positions in order, each with its entry if the caller's queue has it. Empty at the end.
type Chunk = Result<Vec<(Cursor, Option<Box<Entry>>)>, ErrorDetail>;

pub(super) struct Source<'a> {
    walk: &'a Walk,
    viewer: &'a Viewer,
    query: &'a Query,
    queue: Queue,
    units: UnitsOn<'a>,
    area: Area<'a>,
    /// The localities of the list of residents.
    places: Vec<Locality>,
    /// The most positions in the next chunk.
    pub(super) size: usize,
}

impl<'a> Source<'a> {
    pub(super) fn new(walk: &'a Walk, queue: Queue, size: usize) -> Result<Self, ErrorDetail> {
        let Walk { viewer, query, .. } = walk;
        let (units, mut places) = (viewer.reading.units()?, Vec::new());
        let area = Area::new(units, walk.area_of(&walk.range(queue))?);
        if queue == Queue::Residents {
            let counts = viewer.reading.read(|view| view.resident_counts(&area))?;
            places.extend(counts.into_iter().map(|it| it.0));
        }
        Ok(Self {
            walk,
            viewer,
            query,
            queue,
            units,
            area,
            places,
            size,
        })
    }

    pub(super) fn after(&self, after: Option<Cursor>) -> Chunk {
        if matches!(self.queue, Queue::Tasks | Queue::Duplicates | Queue::Voids) {
            return self.tasks(after);
        }
        if let Some(found) = self
            .walk
            .indexed_after(self.queue, &self.area, after, self.size)?
        {
            return found
                .into_iter()
                .map(|it| Ok((it, self.indexed(it.id)?)))
                .collect();
        }
        let id = after.map_or(0, |it| it.id);
        match self.queue {
            // The outbox is not part of the replicated state.
            Queue::Unspecified | Queue::Outbox => Ok(Vec::new()),
            Queue::Corrections => self.corrections(id),
            Queue::Pins | Queue::Residents => self.records(after),
            Queue::Registered => self.registered(id),
            Queue::Recent => self.recent(after),
            Queue::Review => {
                let files = self
                    .viewer
                    .reading
                    .read(|view| view.card_backlog(Backlog::Review, CardId(id), self.size))?;
                self.files(files.into_iter().map(|it| Cursor::at(it.0)))
            }
            _ => self.cards(after),
        }
    }

    fn indexed(&self, id: u64) -> Result<Option<Box<Entry>>, ErrorDetail> {
        match self.queue {
            Queue::Corrections => self.correction(PersonId(id)),
            Queue::Pins => {
                let person = self.person(PersonId(id))?;
                Ok(self
                    .may_read(&person)
                    .then(|| entry(person, Default::default())))
            }
            _ => self.file(CardId(id), None),
        }
    }

    fn covers(&self, place: Locality) -> bool {
        self.walk
            .area()
            .is_none_or(|area| place.lies_in(self.units, area))
    }

    fn may_read(&self, person: &PersonVersion) -> bool {
        let Viewer { actor, reading, .. } = self.viewer;
        judge(self.units, actor, Action::ReadPerson, person, reading.day()) == Ok(Fields::All)
    }

    fn person(&self, record: PersonId) -> Result<PersonVersion, ErrorDetail> {
        self.viewer.reading.read(|view| kept_record(view, record))
    }

    fn tasks(&self, after: Option<Cursor>) -> Chunk {
        let after = after.and_then(|it| {
            let kind = TaskKind::from_code(it.rank.cast_signed())?;
            Some((
                Task {
                    locality: it.locality,
                    day: it.day,
                    kind,
                },
                PersonId(it.id),
            ))
        });
        let by = self.walk.tasks_by(self.queue);
        let mut chunk = Vec::new();
        self.viewer.reading.read(|view| {
            view.visit_all_tasks(&self.area, by, after, |task, person| {
                let cursor = Cursor {
                    locality: task.locality,
                    day: task.day,
                    rank: task.kind.code().cast_unsigned(),
                    id: person.get(),
                };
                let mut found = None;
                if self.walk.has_task(self.queue, task.kind, task.day) {
                    let details = v1::WorkItem {
                        task: Some(v1::Task {
                            kind: task.kind.code(),
                            by: task.day.map(date_to_wire),
                            ..Default::default()
                        }),
                        ..Default::default()
                    };
                    found = Some(entry(view.existing(person)?, details));
                }
                chunk.push((cursor, found));
                Ok(chunk.len() < self.size)
            })
        })?;
        Ok(chunk)
    }

    fn records(&self, after: Option<Cursor>) -> Chunk {
        let mut chunk = Vec::new();
        let mut add = |cursor, person: PersonVersion| {
            let is_ours =
                self.covers(Domicile::of(&person.data).locality) && self.may_read(&person);
            chunk.push((cursor, is_ours.then(|| entry(person, Default::default()))));
            chunk.len() < self.size
        };
        let after = after.map(
            |Cursor {
                 locality, rank, id, ..
             }| {
                (
                    Domicile {
                        locality,
                        household: HouseholdKey(rank),
                    },
                    PersonId(id),
                )
            },
        );
        self.viewer.reading.read(|view| match self.queue {
            Queue::Pins => view.visit_due(after.map(|it| it.1), |it| {
                add(Cursor::at(it.person.get()), it)
            }),
            _ => view.visit_residents(&self.places, None, after.as_ref(), |(home, id), person| {
                add(
                    Cursor {
                        locality: home.locality,
                        rank: home.household.0,
                        ..Cursor::at(id.get())
                    },
                    person,
                )
            }),
        })?;
        Ok(chunk)
    }

    fn registered(&self, after: u64) -> Chunk {
        let (Some(office), Ok(number)) =
            (&self.query.office, DocumentNumber::new(&self.query.search))
        else {
            return Ok(Vec::new());
        };
        let (reading, mut records) = (&self.viewer.reading, Vec::new());
        for &kind in DocumentKind::ALL {
            let document = SourceDocument {
                kind,
                number: number.clone(),
                issued: None,
            };
            let term = Term::of_document(office, &document);
            records.extend(reading.read(|view| view.first_by_term(&term))?);
            records.extend(reading.read(|view| view.others_by_term(&term, usize::MAX))?);
        }
        records.sort_unstable();
        let mut chunk = Vec::new();
        for record in records.into_iter().filter(|it| it.get() > after) {
            let person = self.person(record)?;
            if self.may_read(&person) {
                chunk.push((
                    Cursor::at(record.get()),
                    Some(entry(person, Default::default())),
                ));
            }
            if chunk.len() == CHUNK {
                break;
            }
        }
        Ok(chunk)
    }

    fn corrections(&self, after: u64) -> Chunk {
        let (reading, mut records, mut examined) = (&self.viewer.reading, Vec::new(), 0_usize);
        reading.read(|view| {
            view.visit_open_corrections(PersonId(after + 1), |record, home| {
                // Requests from elsewhere cost no read, so only some count towards the budget.
                examined += 1;
                let is_ours = self.covers(home);
                if is_ours || examined.is_multiple_of(CHUNK) {
                    records.push((record, is_ours));
                }
                records.len() < self.size
            })
        })?;
        let read = |(record, is_ours): (PersonId, bool)| {
            Ok((
                Cursor::at(record.get()),
                self.correction(record)?.filter(|_| is_ours),
            ))
        };
        records.into_iter().map(read).collect()
    }

    fn correction(&self, record: PersonId) -> Result<Option<Box<Entry>>, ErrorDetail> {
        let (reading, person) = (&self.viewer.reading, self.person(record)?);
        let oldest = corrections::answerable(reading, &person)?
            .into_iter()
            .next();
        let request = oldest
            .filter(|(first, _)| *first == record)
            .map(|(_, request)| request);
        let is_listed = self.may_read(&person) && request.is_some();
        let details = v1::WorkItem {
            correction: request.map(|it| corrections::show(&person, &it)),
            ..Default::default()
        };
        Ok(is_listed.then(|| entry(person, details)))
    }

    fn recent(&self, after: Option<Cursor>) -> Chunk {
        let Viewer {
            reading,
            actor,
            today,
            ..
        } = self.viewer;
        let end = (reading.as_of().position + 1, 0);
        let mut before = after.map_or(end, |it| (it.id, it.rank)).min(end);
        let mut from = before.0.saturating_sub(CHUNK_LOG_ENTRIES);
        if reading.read(ReadView::has_work_index)? {
            let last = before.0.saturating_sub(u64::from(before.1 == 0));
            let Some(own) =
                reading.read(|view| view.last_entry_by(actor.principal.as_str(), last))?
            else {
                return Ok(Vec::new());
            };
            (from, before) = (own, before.min((own + 1, 0)));
        }
        let mut chunk = Vec::new();
        for record in reading
            .read(|view| view.audit_between((from, 0)..before))?
            .into_iter()
            .rev()
        {
            if CalendarDate::in_viet_nam(record.time).days_later(RECENT_DAYS) <= *today
                || chunk.len() == self.size
            {
                return Ok(chunk);
            }
            let is_own =
                record.actor.principal == actor.principal && record.decision == Decision::Accepted;
            let person = record
                .person
                .filter(|_| is_own)
                .map(|it| self.person(it))
                .transpose()?;
            let command = if is_own {
                self.command_of(&record)?
            } else {
                record.command
            };
            let steps = match &person {
                Some(person) => {
                    let is_readable = self.may_read(person);
                    reading.read(|view| recent::steps(view, &record, person, is_readable))?
                }
                None => v1::WorkItem::default(),
            };
            let details = || v1::WorkItem {
                command: command.to_string(),
                time_ms: record.time.get(),
                ..steps
            };
            let cursor = Cursor {
                rank: record.ordinal,
                ..Cursor::at(record.position.index)
            };
            chunk.push((cursor, person.map(|it| entry(it, details()))));
        }
        chunk.extend((from > 0).then(|| (Cursor::at(from), None)));
        Ok(chunk)
    }

    /// Names a saved draft after the request to void that it made or withdrew, if it did.
    fn command_of(&self, record: &AuditRecord) -> Result<CommandName, ErrorDetail> {
        let mut command = record.command;
        if let (CommandName::SaveDraft, Some(person)) = (command, record.person) {
            self.viewer.reading.read(|view| {
                view.visit_history(person, VersionNumber(0), |it| {
                    if (it.provenance.position, it.key) == (record.position, record.key) {
                        command = it.provenance.command;
                    }
                    true
                })
            })?;
        }
        Ok(command)
    }

    fn cards(&self, after: Option<Cursor>) -> Chunk {
        let Viewer { reading, actor, .. } = self.viewer;
        let range = self.walk.range(self.queue);
        let states = range.queues.iter().filter_map(|it| match it {
            WorkQueue::Cards(state) => Some(*state),
            _ => None,
        });
        let files = queues::Query {
            signer: Default::default(),
            states: states.collect(),
            office: self.query.office.clone(),
            province: self.query.unit,
            before: range.before,
            from: after
                .and_then(|it| Some((it.day?, CardId(it.id + 1))))
                .max(range.from.map(|day| (day, CardId(0)))),
            limit: self.size,
        };
        let files = reading.read(|view| files.entries(view, self.units, actor.role.area()))?;
        self.files(files.into_iter().take(self.size).map(|(day, id)| Cursor {
            day: Some(day),
            ..Cursor::at(id.0)
        }))
    }

    fn files(&self, files: impl Iterator<Item = Cursor>) -> Chunk {
        files
            .map(|it| Ok((it, self.file(CardId(it.id), self.query.unit)?)))
            .collect()
    }

    /// Returns a file that the caller may see, if it is in the province of `unit`.
    fn file(&self, id: CardId, unit: Option<AreaCode>) -> Result<Option<Box<Entry>>, ErrorDetail> {
        let around = |area| self.units.province_around(area);
        let card = self.viewer.reading.read(|view| view.referenced_card(id))?;
        let province = card.province.map(AreaCode::Province).map(around);
        let is_listed = self.query.office.iter().all(|it| *it == card.office)
            && unit.is_none_or(|it| province == Some(around(it)))
            && self.viewer.may_see(&card)?;
        if !is_listed {
            return Ok(None);
        }
        let mut entry = entry(self.person(card.person)?, Default::default());
        if self.queue == Queue::Review {
            entry.details.findings = card.checks.open().map(|it| it.kind.code()).collect();
        }
        entry.card = Some(card);
        Ok(Some(entry))
    }
}
