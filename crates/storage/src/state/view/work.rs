//! Reads of the work index. Each makes one pass over an area, however many queues it reads.

use std::collections::BTreeSet;

use banyan_domain::engine::Feature;
use banyan_domain::registers::{WorkItem, WorkQueue};
use banyan_domain::units::Area;
use banyan_domain::{CalendarDate, Locality, View as _, ViewFault};

use super::localities::Next;
use super::{StateView, fault};
use crate::state::records::{Records, Step};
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

    /// Returns up to `limit` of an area's items by day and id, from the given ones on. Not for
    /// tasks.
    pub fn first(
        &self,
        view: &StateView<impl Records>,
        area: &Area<'_>,
        (day, id): (Option<CalendarDate>, u64),
        limit: usize,
    ) -> Result<BTreeSet<(Option<CalendarDate>, u64)>, ViewFault> {
        let mut spans = Vec::from_iter(self.spans(0));
        for span in &mut spans {
            let from = work::item_bytes(&WorkItem {
                queue: span.queue,
                day,
                kind: None,
                id,
            });
            span.from = span.from.clone().max([vec![span.byte], from].concat());
        }
        let mut found = BTreeSet::new();
        view.scan_spans(Some(area), &spans, |_, item, _| {
            found.insert((item.day, item.id));
            Ok(found.len() <= limit || found.pop_last() != Some((item.day, item.id)))
        })?;
        Ok(found)
    }

    fn spans(&self, range: usize) -> impl Iterator<Item = Span> + '_ {
        let end = self.before.map_or([u8::MAX; 4], |it| day_bytes(Some(it)));
        self.queues.iter().map(move |&queue| {
            let byte = work::queue_byte(queue);
            let [from, until] = [day_bytes(self.from), end].map(|day| [&[byte][..], &day].concat());
            Span {
                range,
                queue,
                byte,
                from,
                until,
            }
        })
    }
}

/// The keys of one queue of a range. The bounds are suffixes, which begin with the queue's `byte`.
struct Span {
    /// The position of the range among those that are read together.
    range: usize,
    queue: WorkQueue,
    byte: u8,
    from: Vec<u8>,
    until: Vec<u8>,
}

impl Span {
    fn contains(&self, suffix: &[u8]) -> bool {
        suffix.first() == Some(&self.byte)
            && self.from.as_slice() <= suffix
            && suffix < self.until.as_slice()
    }
}

impl<S: Records> StateView<S> {
    /// Whether the work index and the indexes by office are complete.
    pub fn has_work_index(&self) -> Result<bool, ViewFault> {
        Ok(Feature::WorkIndex.is_on(self.features()?))
    }

    /// Counts the items of each range in an area or, with `None`, in the country. `wanted` gets the
    /// position of a range and an item, of which it may use only the day and kind.
    pub fn count_work(
        &self,
        area: Option<&Area<'_>>,
        ranges: &[WorkRange],
        wanted: impl Fn(usize, &WorkItem) -> bool,
    ) -> Result<Vec<u64>, ViewFault> {
        let numbered = ranges.iter().enumerate();
        let spans = Vec::from_iter(numbered.flat_map(|(at, range)| range.spans(at)));
        let (mut counts, mut applications) = (vec![0_u64; ranges.len()], BTreeSet::new());
        self.scan_spans(area, &spans, |range, item, value| {
            counts[range] += match item.queue {
                _ if !wanted(range, &item) => 0,
                _ if area.is_none() => decode_count(value)?,
                WorkQueue::Cards(state) if state.is_open() => {
                    u64::from(applications.insert((range, item.id)))
                }
                _ => 1,
            };
            Ok(true)
        })?;
        Ok(counts)
    }

    /// Visits an area's items or the country's counts, once for each span that has them. If `visit`
    /// returns false, the scan may skip the rest of that span in that locality.
    fn scan_spans(
        &self,
        area: Option<&Area<'_>>,
        spans: &[Span],
        mut visit: impl FnMut(usize, WorkItem, &[u8]) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        let mut offer = |suffix: &[u8], value: &[u8]| -> Result<Next, ViewFault> {
            let mut wants_more = false;
            for span in spans.iter().filter(|span| span.contains(suffix)) {
                let item = work::parse(span.queue, &suffix[1..])
                    .ok_or_else(|| fault("a WORK key does not parse"))?;
                wants_more |= visit(span.range, item, value)?;
            }
            if wants_more {
                return Ok(Next::Key);
            }
            let starts = spans.iter().map(|span| span.from.as_slice());
            let next = starts.filter(|start| *start > suffix).min();
            Ok(next.map_or(Next::Locality, |start| Next::Suffix(start.to_vec())))
        };
        if let Some(area) = area {
            let first = Locality::default();
            return self.scan_area(&[tags::WORK], area, first, |_, suffix, value| {
                offer(suffix, value)
            });
        }
        let (tag, until) = ([tags::WORK_COUNT], [tags::WORK_COUNT + 1]);
        self.records
            .skip_scan(Family::Indexes, &tag, &until, |key, value| {
                Ok(match offer(&key[1..], value)? {
                    Next::Key => Step::Next,
                    Next::Suffix(suffix) => Step::Seek([&tag[..], &suffix].concat()),
                    Next::Locality | Next::Stop => Step::Stop,
                })
            })
    }
}
