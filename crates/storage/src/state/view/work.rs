//! Reads of the work index. Each reads only the keys of the localities that it is given.

use std::collections::BTreeSet;

use banyan_domain::engine::Feature;
use banyan_domain::registers::{WorkItem, WorkQueue, task_entry};
use banyan_domain::units::Area;
use banyan_domain::{CalendarDate, Locality, PersonId, PersonVersion, Task, View as _, ViewFault};

use super::{ReadView, StateView, fault};
use crate::state::records::Records;
use crate::state::schema::{Family, day_bytes, tags, work};
use crate::state::work::decode_count;

/// The items of some queues that are due in a period. Undated items precede all others.
#[derive(Debug, Clone, Default)]
pub struct WorkRange {
    /// The queues.
    pub queues: Vec<WorkQueue>,
    /// The first day, if there is a bound.
    pub from: Option<CalendarDate>,
    /// The day after the last, if there is a bound.
    pub before: Option<CalendarDate>,
}

impl WorkRange {
    /// Selects all items of one queue.
    #[must_use]
    pub fn of(queue: WorkQueue) -> Self {
        Self {
            queues: vec![queue],
            ..Self::default()
        }
    }

    /// Counts the `wanted` items of some localities or, with `None`, of the country. `wanted` may
    /// use only an item's day and kind.
    pub fn count(
        &self,
        view: &StateView<impl Records>,
        places: Option<&[Locality]>,
        wanted: impl Fn(&WorkItem) -> bool,
    ) -> Result<u64, ViewFault> {
        let places = places.map_or(vec![None], |it| it.iter().map(Some).collect());
        let (mut count, mut applications) = (0, BTreeSet::new());
        for &queue in &self.queues {
            for &place in &places {
                self.visit(view, place, queue, Vec::new(), |item, value| {
                    count += match queue {
                        _ if !wanted(&item) => 0,
                        _ if place.is_none() => decode_count(value)?,
                        WorkQueue::Cards(state) if state.is_open() => {
                            u64::from(applications.insert(item.id))
                        }
                        _ => 1,
                    };
                    Ok(true)
                })?;
            }
        }
        Ok(count)
    }

    /// Returns up to `limit` items by day and id, from the given ones on. Not for tasks.
    pub fn first(
        &self,
        view: &StateView<impl Records>,
        places: &[Locality],
        (day, id): (Option<CalendarDate>, u64),
        limit: usize,
    ) -> Result<BTreeSet<(Option<CalendarDate>, u64)>, ViewFault> {
        let mut found = BTreeSet::new();
        for &queue in &self.queues {
            for place in places {
                let from = work::key(&(
                    *place,
                    WorkItem {
                        queue,
                        day,
                        kind: None,
                        id,
                    },
                ));
                self.visit(view, Some(place), queue, from, |item, _| {
                    found.insert((item.day, item.id));
                    Ok(found.len() <= limit || found.pop_last() != Some((item.day, item.id)))
                })?;
            }
        }
        Ok(found)
    }

    fn visit(
        &self,
        view: &StateView<impl Records>,
        place: Option<&Locality>,
        queue: WorkQueue,
        from: Vec<u8>,
        mut visit: impl FnMut(WorkItem, &[u8]) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        let prefix = work::prefix(place, queue);
        let end = self.before.map_or([u8::MAX; 4], |it| day_bytes(Some(it)));
        let [first, until] = [day_bytes(self.from), end].map(|day| [&prefix[..], &day].concat());
        let from = from.max(first);
        if from >= until {
            return Ok(());
        }
        view.records
            .scan(Family::Indexes, &from, &until, |key, value| {
                let item = work::parse(queue, &key[prefix.len()..]);
                visit(
                    item.ok_or_else(|| fault("a WORK key does not parse"))?,
                    value,
                )
            })
    }
}

impl<S: Records> StateView<S> {
    /// Whether the work index and the indexes by office are complete.
    pub fn has_work_index(&self) -> Result<bool, ViewFault> {
        Ok(Feature::WorkIndex.is_on(self.features()?))
    }

    /// Returns the localities of an area that have open work. Without the index, only tasks count.
    pub fn work_localities(&self, area: &Area<'_>) -> Result<Vec<Locality>, ViewFault> {
        self.localities(
            &[if self.has_work_index()? {
                tags::WORK
            } else {
                tags::TASK
            }],
            area,
        )
    }
}

impl ReadView {
    /// Like [`ReadView::visit_tasks`], but includes the registers' tasks once they are indexed.
    pub fn visit_all_tasks(
        &self,
        places: &[Locality],
        by: CalendarDate,
        after: Option<&(Task, PersonId)>,
        mut visit: impl FnMut(&(Task, PersonId), PersonVersion) -> bool,
    ) -> Result<(), ViewFault> {
        if !self.has_work_index()? {
            return self.visit_tasks(places, by, after, visit);
        }
        let range = WorkRange {
            before: Some(by.next()),
            ..WorkRange::default()
        };
        let from =
            after.map(|(task, person)| work::key(&task_entry(*task, PersonId(person.0 + 1))));
        let mut more = true;
        for &locality in places {
            range.visit(
                self,
                Some(&locality),
                WorkQueue::Tasks,
                from.clone().unwrap_or_default(),
                |WorkItem { day, kind, id, .. }, _| {
                    let kind = kind.ok_or_else(|| fault("a task has an unknown kind"))?;
                    more = visit(
                        &(
                            Task {
                                locality,
                                day,
                                kind,
                            },
                            PersonId(id),
                        ),
                        self.existing(PersonId(id))?,
                    );
                    Ok(more)
                },
            )?;
            if !more {
                break;
            }
        }
        Ok(())
    }
}
