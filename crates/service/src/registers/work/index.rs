//! Maps the API's queues to the work index. Below feature level 4, and for one office's card files,
//! the older indexes are used instead.

use std::collections::BTreeMap;

use banyan_domain::cards::CardState;
use banyan_domain::registers::{WorkItem, WorkQueue, is_task_for};
use banyan_domain::units::Area;
use banyan_domain::values::limits::YEAR_MIN;
use banyan_domain::{AreaCode, CalendarDate, TaskKind};
use banyan_storage::{ReadView, WorkRange};
use banyan_wire::v1::{ErrorDetail, WorkQueue as Queue};

use super::Walk;
use super::cursor::Cursor;

const TASK_NOTICE_DAYS: u16 = 15;
const EXPIRY_NOTICE_DAYS: u16 = 90;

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
    pub(super) fn area_of(&self, range: &WorkRange) -> Result<Option<AreaCode>, ErrorDetail> {
        if !is_of_cards(range) {
            return Ok(self.area());
        }
        let (units, own) = (self.viewer.reading.units()?, self.viewer.actor.role.area());
        Ok(own.or(self.query.unit.map(|it| units.province_around(it))))
    }

    fn is_indexed(&self, range: &WorkRange) -> Result<bool, ErrorDetail> {
        let is_of_office = is_of_cards(range) && self.query.office.is_some();
        Ok(!range.queues.is_empty()
            && !is_of_office
            && self.viewer.reading.read(ReadView::has_work_index)?)
    }

    /// Returns the lengths of the counted queues that the index has. Reads no record.
    pub(super) fn indexed_counts(&self) -> Result<BTreeMap<Queue, u64>, ErrorDetail> {
        let mut by_area = BTreeMap::<Option<AreaCode>, Vec<Queue>>::new();
        for &queue in &self.query.counted {
            let range = self.range(queue);
            if self.is_indexed(&range)? {
                by_area
                    .entry(self.area_of(&range)?)
                    .or_default()
                    .push(queue);
            }
        }
        let (reading, mut counts) = (&self.viewer.reading, BTreeMap::new());
        let units = reading.units()?;
        for (code, queues) in by_area {
            let area = code.map(|code| Area::new(units, Some(code)));
            let ranges = Vec::from_iter(queues.iter().map(|queue| self.range(*queue)));
            let wanted = |at: usize, item: &WorkItem| {
                item.kind
                    .is_none_or(|kind| self.has_task(queues[at], kind, item.day))
            };
            let found = reading.read(|view| view.count_work(area.as_ref(), &ranges, wanted))?;
            counts.extend(queues.into_iter().zip(found));
        }
        Ok(counts)
    }

    /// Returns the next positions in an area's queue, if the index has it. The national indexes
    /// already list the whole country in the same order.
    pub(super) fn indexed_after(
        &self,
        queue: Queue,
        area: &Area<'_>,
        after: Option<Cursor>,
        limit: usize,
    ) -> Result<Option<Vec<Cursor>>, ErrorDetail> {
        let range = self.range(queue);
        if self.area().is_none() || !self.is_indexed(&range)? {
            return Ok(None);
        }
        let from = after.map_or((None, 0), |it| (it.day, it.id + 1));
        let found = self
            .viewer
            .reading
            .read(|view| range.first(view, area, from, limit))?;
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
