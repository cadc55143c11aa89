//! Reads each queue from its index, a chunk at a time.

use banyan_domain::cards::{Backlog, Card, CardId, CardState, CardView as _};
use banyan_domain::directory::DirectoryView as _;
use banyan_domain::indexes::Term;
use banyan_domain::limits::YEAR_MIN;
use banyan_domain::policy::{Action, Fields};
use banyan_domain::{
    AreaCode, CalendarDate, Decision, DocumentKind, DocumentNumber, Domicile, HouseholdKey,
    Locality, PersonId, PersonVersion, SourceDocument, Task, TaskKind, UnitsOn, View as _,
};
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, ErrorDetail, WorkQueue as Queue};

use super::cursor::Cursor;
use super::query::Query;
use crate::biometrics::gallery::kept_record;
use crate::cards::queues;
use crate::cards::viewer::Viewer;
use crate::directory::corrections;
use crate::pipeline::redaction::judge;

const CHUNK: usize = 100;
/// A log entry has up to 1,000 commands.
const CHUNK_LOG_ENTRIES: u64 = 4;
const TASK_NOTICE_DAYS: u16 = 15;
const EXPIRY_NOTICE_DAYS: u16 = 90;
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
    viewer: &'a Viewer,
    query: &'a Query,
    queue: Queue,
    units: UnitsOn<'a>,
    /// For the indexes that are ordered by locality.
    places: Vec<Locality>,
}

impl<'a> Source<'a> {
    pub(super) fn new(
        viewer: &'a Viewer,
        query: &'a Query,
        queue: Queue,
    ) -> Result<Self, ErrorDetail> {
        let mut places = Vec::new();
        match queue {
            Queue::Tasks | Queue::Duplicates | Queue::Voids => {
                places = viewer.reading.read(|view| view.places_with_tasks())?;
            }
            Queue::Residents => viewer
                .reading
                .read(|view| view.visit_counts(|place, _| places.push(place)))?,
            _ => {}
        }
        let source = Self {
            viewer,
            query,
            queue,
            units: viewer.reading.units()?,
            places: Vec::new(),
        };
        places.retain(|place| source.covers(*place));
        Ok(Self { places, ..source })
    }

    pub(super) fn after(&self, after: Option<Cursor>) -> Chunk {
        use CardState::{
            Active, Approved, Captured, Checked, Printing, Produced, Received, Returned,
        };
        let id = after.map_or(0, |it| it.id);
        match self.queue {
            // The outbox is not part of the replicated state.
            Queue::Unspecified | Queue::Outbox => Ok(Vec::new()),
            Queue::Tasks | Queue::Duplicates | Queue::Voids => self.tasks(after),
            Queue::Corrections => self.corrections(id),
            Queue::Pins | Queue::Residents => self.records(after),
            Queue::Registered => self.registered(id),
            Queue::Recent => self.recent(after),
            Queue::Open | Queue::Overdue => self.cards(after, CardState::is_open),
            Queue::Capture => self.cards(after, |it| matches!(it, Received | Returned)),
            Queue::Check => self.cards(after, |it| it == Captured),
            Queue::Approve => self.cards(after, |it| it == Checked),
            Queue::Produce => self.cards(after, |it| matches!(it, Approved | Printing)),
            Queue::Deliver => self.cards(after, |it| it == Produced),
            Queue::Expiring | Queue::Expired => self.cards(after, |it| it == Active),
            Queue::Review => {
                let files = self
                    .viewer
                    .reading
                    .read(|view| view.card_backlog(Backlog::Review, CardId(id), CHUNK))?;
                self.files(files.into_iter().map(|it| Cursor::at(it.0)))
            }
        }
    }

    fn covers(&self, place: Locality) -> bool {
        let area = self.query.unit.or(self.viewer.actor.role.area());
        area.is_none_or(|area| place.lies_in(self.units, area))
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
        // Duplicates and requests to void have no date, so their queues skip all dated tasks.
        let by = match CalendarDate::new(YEAR_MIN, 1, 1) {
            Ok(first) if self.queue != Queue::Tasks => first,
            _ => self.viewer.today.days_later(TASK_NOTICE_DAYS),
        };
        let mut chunk = Vec::new();
        let visit = |&(
            Task {
                locality,
                day,
                kind,
            },
            id,
        ): &(Task, PersonId),
                     person| {
            let queue = match kind {
                TaskKind::MayBeDuplicate => Queue::Duplicates,
                TaskKind::VoidRequested => Queue::Voids,
                _ => Queue::Tasks,
            };
            let task = Some(v1::Task {
                kind: kind.code(),
                by: day.map(date_to_wire),
                ..Default::default()
            });
            let cursor = Cursor {
                locality,
                day,
                rank: kind.code().cast_unsigned(),
                id: id.get(),
            };
            let details = v1::WorkItem {
                task,
                ..Default::default()
            };
            chunk.push((
                cursor,
                (queue == self.queue).then(|| entry(person, details)),
            ));
            chunk.len() < CHUNK
        };
        self.viewer
            .reading
            .read(|view| view.visit_tasks(&self.places, by, after.as_ref(), visit))?;
        Ok(chunk)
    }

    fn records(&self, after: Option<Cursor>) -> Chunk {
        let mut chunk = Vec::new();
        let mut add = |cursor, person: PersonVersion| {
            let is_ours =
                self.covers(Domicile::of(&person.data).locality) && self.may_read(&person);
            chunk.push((cursor, is_ours.then(|| entry(person, Default::default()))));
            chunk.len() < CHUNK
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
            records.extend(reading.read(|view| view.others_by_term(&term, CHUNK))?);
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
                records.len() < CHUNK
            })
        })?;
        let read = |(record, is_ours): (PersonId, bool)| {
            let person = self.person(record)?;
            let is_listed = is_ours
                && self.may_read(&person)
                && corrections::next_open(reading, &person)? == Some(record);
            let request = reading.read(|view| view.correction(record, None))?;
            let correction = request.map(|it| corrections::show(&person, &it));
            let details = v1::WorkItem {
                correction,
                ..Default::default()
            };
            Ok((
                Cursor::at(record.get()),
                is_listed.then(|| entry(person, details)),
            ))
        };
        records.into_iter().map(read).collect()
    }

    fn recent(&self, after: Option<Cursor>) -> Chunk {
        let Viewer {
            reading,
            actor,
            today,
            ..
        } = self.viewer;
        let end = (reading.as_of().position + 1, 0);
        let before = after.map_or(end, |it| (it.id, it.rank)).min(end);
        let from = before.0.saturating_sub(CHUNK_LOG_ENTRIES);
        let mut chunk = Vec::new();
        for record in reading
            .read(|view| view.audit_between((from, 0)..before))?
            .into_iter()
            .rev()
        {
            if CalendarDate::in_viet_nam(record.time).days_later(RECENT_DAYS) <= *today {
                return Ok(chunk);
            }
            let is_own =
                record.actor.principal == actor.principal && record.decision == Decision::Accepted;
            let person = record
                .person
                .filter(|_| is_own)
                .map(|it| self.person(it))
                .transpose()?;
            let details = || v1::WorkItem {
                command: record.command.to_string(),
                time_ms: record.time.get(),
                ..Default::default()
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

    fn cards(&self, after: Option<Cursor>, wanted: fn(CardState) -> bool) -> Chunk {
        let Viewer {
            reading,
            actor,
            today,
            ..
        } = self.viewer;
        let first = (self.queue == Queue::Expiring).then_some((*today, CardId(0)));
        let files = queues::Query {
            states: CardState::ALL
                .iter()
                .copied()
                .filter(|it| wanted(*it))
                .collect(),
            office: self.query.office.clone(),
            province: self.query.unit,
            before: match self.queue {
                Queue::Overdue | Queue::Expired => Some(*today),
                Queue::Expiring => Some(today.days_later(EXPIRY_NOTICE_DAYS + 1)),
                _ => None,
            },
            from: after
                .and_then(|it| Some((it.day?, CardId(it.id + 1))))
                .max(first),
            limit: CHUNK,
        };
        let files = reading.read(|view| files.entries(view, self.units, actor.role.area()))?;
        self.files(files.into_iter().take(CHUNK).map(|(day, id)| Cursor {
            day: Some(day),
            ..Cursor::at(id.0)
        }))
    }

    fn files(&self, files: impl Iterator<Item = Cursor>) -> Chunk {
        let around = |area| self.units.province_around(area);
        let read = |cursor: Cursor| {
            let card = self
                .viewer
                .reading
                .read(|view| view.referenced_card(CardId(cursor.id)))?;
            let province = card.province.map(AreaCode::Province).map(around);
            let is_listed = self.query.office.iter().all(|it| *it == card.office)
                && self
                    .query
                    .unit
                    .is_none_or(|it| province == Some(around(it)))
                && self.viewer.may_see(&card)?;
            if !is_listed {
                return Ok((cursor, None));
            }
            let mut entry = entry(self.person(card.person)?, Default::default());
            if self.queue == Queue::Review {
                entry.details.findings = card.checks.open().map(|it| it.kind.code()).collect();
            }
            entry.card = Some(card);
            Ok((cursor, Some(entry)))
        };
        files.map(read).collect()
    }
}
