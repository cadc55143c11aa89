//! An area's tasks, by locality and then by day.

use banyan_domain::registers::{WorkQueue, task_entry};
use banyan_domain::units::Area;
use banyan_domain::{CalendarDate, PersonId, Task, ViewFault};

use super::localities::Next;
use super::{StateView, fault};
use crate::state::records::Records;
use crate::state::schema::{day_bytes, tags, work};

impl<S: Records> StateView<S> {
    /// Visits the records' tasks that are undated or due by a day, from the one that follows
    /// `after`, until `visit` returns false.
    pub fn visit_tasks(
        &self,
        area: &Area<'_>,
        by: CalendarDate,
        after: Option<(Task, PersonId)>,
        visit: impl FnMut(Task, PersonId) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        self.scan_tasks(tags::TASK, &[], area, by, after, visit)
    }

    /// Like [`Self::visit_tasks`], but includes the registers' tasks once they are indexed.
    pub fn visit_all_tasks(
        &self,
        area: &Area<'_>,
        by: CalendarDate,
        after: Option<(Task, PersonId)>,
        visit: impl FnMut(Task, PersonId) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        if !self.has_work_index()? {
            return self.visit_tasks(area, by, after, visit);
        }
        let queue = [work::queue_byte(WorkQueue::Tasks)];
        self.scan_tasks(tags::WORK, &queue, area, by, after, visit)
    }

    /// The keys of the two indexes differ only in `tag` and `queue`. In both, tasks are the first
    /// keys of a locality.
    fn scan_tasks(
        &self,
        tag: u8,
        queue: &[u8],
        area: &Area<'_>,
        by: CalendarDate,
        after: Option<(Task, PersonId)>,
        mut visit: impl FnMut(Task, PersonId) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        let until = [queue, &day_bytes(Some(by.next()))].concat();
        let (first, from) = after
            .map(|(task, person)| task_entry(task, PersonId(person.get() + 1)))
            .map(|(locality, item)| (locality, [queue, &work::item_bytes(&item)].concat()))
            .unwrap_or_default();
        self.scan_area(&[tag], area, first, |locality, suffix, _| {
            if suffix >= until.as_slice() {
                return Ok(Next::Locality);
            }
            if locality == first && suffix < from.as_slice() {
                return Ok(Next::Suffix(from.clone()));
            }
            let item = suffix
                .strip_prefix(queue)
                .and_then(|rest| work::parse(WorkQueue::Tasks, rest))
                .ok_or_else(|| fault("the key of a task does not parse"))?;
            let task = Task {
                locality,
                day: item.day,
                kind: item
                    .kind
                    .ok_or_else(|| fault("a task has an unknown kind"))?,
            };
            Ok(match visit(task, PersonId(item.id))? {
                true => Next::Key,
                false => Next::Stop,
            })
        })
    }
}
