//! Maps the API's queues to the work index. Below feature level 4, and for one office's card files,
//! the older indexes are used instead.

use std::cell::OnceCell;

use banyan_domain::cards::CardState;
use banyan_domain::registers::{WorkItem, WorkQueue, is_task_for};
use banyan_domain::units::Area;
use banyan_domain::values::limits::YEAR_MIN;
use banyan_domain::{AreaCode, CalendarDate, Locality, TaskKind};
use banyan_storage::{ReadView, WorkRange};
use banyan_wire::v1::{ErrorDetail, WorkQueue as Queue};

use super::Walk;
use super::cursor::Cursor;

const TASK_NOTICE_DAYS: u16 = 15;
const EXPIRY_NOTICE_DAYS: u16 = 90;

/// The localities of the request's area, found once.
#[derive(Default)]
pub(super) struct Places {
    own: OnceCell<Vec<Locality>>,
    /// For card queues, if their area is larger.
    wider: OnceCell<Vec<Locality>>,
}

impl Walk {
    /// Returns the last due date that a queue of tasks shows.
    pub(super) fn tasks_by(&self, queue: Queue) -> CalendarDate {
        // Duplicates and requests to void have no date, so their queues skip all dated tasks.
        match CalendarDate::new(YEAR_MIN, 1, 1) {
            Ok(first) if queue != Queue::Tasks => first,
            _ => self.viewer.today.days_later(TASK_NOTICE_DAYS),
        }
    }

    pub(super) fn has_task(&self, queue: Queue, kind: TaskKind, due: Option<CalendarDate>) -> bool {
        let own = match kind {
            TaskKind::MayBeDuplicate => Queue::Duplicates,
            TaskKind::VoidRequested => Queue::Voids,
            _ => Queue::Tasks,
        };
        own == queue && is_task_for(kind, due, self.viewer.actor.role.area(), self.viewer.today)
    }

    /// Returns a queue's part of the index, which is empty if it holds no open work.
    pub(super) fn range(&self, queue: Queue) -> WorkRange {
        use CardState::{
            Active, Approved, Captured, Checked, Printing, Produced, Received, Returned,
        };
        let today = self.viewer.today;
        let cards = |wanted: fn(CardState) -> bool| WorkRange {
            queues: CardState::ALL
                .iter()
                .copied()
                .filter(|it| wanted(*it))
                .map(WorkQueue::Cards)
                .collect(),
            from: (queue == Queue::Expiring).then_some(today),
            before: match queue {
                Queue::Overdue | Queue::Expired => Some(today),
                Queue::Expiring => Some(today.days_later(EXPIRY_NOTICE_DAYS + 1)),
                _ => None,
            },
        };
        match queue {
            Queue::Unspecified
            | Queue::Outbox
            | Queue::Residents
            | Queue::Registered
            | Queue::Recent => WorkRange::default(),
            Queue::Tasks | Queue::Duplicates | Queue::Voids => WorkRange {
                before: Some(self.tasks_by(queue).next()),
                ..WorkRange::of(WorkQueue::Tasks)
            },
            Queue::Corrections => WorkRange::of(WorkQueue::Corrections),
            Queue::Pins => WorkRange::of(WorkQueue::Pins),
            Queue::Review => WorkRange::of(WorkQueue::Reviews),
            Queue::Open | Queue::Overdue => cards(CardState::is_open),
            Queue::Capture => cards(|it| matches!(it, Received | Returned)),
            Queue::Check => cards(|it| it == Captured),
            Queue::Approve => cards(|it| it == Checked),
            Queue::Produce => cards(|it| matches!(it, Approved | Printing)),
            Queue::Deliver => cards(|it| it == Produced),
            Queue::Expiring | Queue::Expired => cards(|it| it == Active),
        }
    }

    pub(super) fn area(&self) -> Option<AreaCode> {
        self.query.unit.or(self.viewer.actor.role.area())
    }

    /// Card queues ignore a unit below the province.
    pub(super) fn places(&self, range: &WorkRange) -> Result<&[Locality], ErrorDetail> {
        let (reading, own) = (&self.viewer.reading, self.viewer.actor.role.area());
        let (units, mut area) = (reading.units()?, self.area());
        if is_of_cards(range) {
            area = own.or(area.map(|it| units.province_around(it)));
        }
        let known = if area == self.area() {
            &self.places.own
        } else {
            &self.places.wider
        };
        if let Some(places) = known.get() {
            return Ok(places);
        }
        let places = reading.read(|view| view.work_localities(&Area::new(units, area)))?;
        Ok(known.get_or_init(|| places))
    }

    fn is_indexed(&self, range: &WorkRange) -> Result<bool, ErrorDetail> {
        let is_of_office = is_of_cards(range) && self.query.office.is_some();
        Ok(!range.queues.is_empty()
            && !is_of_office
            && self.viewer.reading.read(ReadView::has_work_index)?)
    }

    /// Returns the length of a queue, if the index has it. Reads no record.
    pub(super) fn indexed_count(&self, queue: Queue) -> Result<Option<u64>, ErrorDetail> {
        let range = self.range(queue);
        if !self.is_indexed(&range)? {
            return Ok(None);
        }
        let places = self.area().map(|_| self.places(&range)).transpose()?;
        let wanted = |it: &WorkItem| {
            it.kind
                .is_none_or(|kind| self.has_task(queue, kind, it.day))
        };
        self.viewer
            .reading
            .read(|view| range.count(view, places, wanted))
            .map(Some)
    }

    /// Returns the next positions in an area's queue, if the index has it. The national indexes
    /// already list the whole country in the same order.
    pub(super) fn indexed_after(
        &self,
        queue: Queue,
        after: Option<Cursor>,
        limit: usize,
    ) -> Result<Option<Vec<Cursor>>, ErrorDetail> {
        let range = self.range(queue);
        if self.area().is_none() || !self.is_indexed(&range)? {
            return Ok(None);
        }
        let (places, from) = (
            self.places(&range)?,
            after.map_or((None, 0), |it| (it.day, it.id + 1)),
        );
        let found = self
            .viewer
            .reading
            .read(|view| range.first(view, places, from, limit))?;
        Ok(Some(
            found
                .into_iter()
                .map(|(day, id)| Cursor {
                    day,
                    ..Cursor::at(id)
                })
                .collect(),
        ))
    }
}

fn is_of_cards(range: &WorkRange) -> bool {
    matches!(
        range.queues[..],
        [WorkQueue::Cards(_) | WorkQueue::Reviews, ..]
    )
}
