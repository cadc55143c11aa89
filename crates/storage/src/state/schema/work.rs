//! Keys of the work index, from feature level 4.
//!
//! | tag | key after the tag | value |
//! |---|---|---|
//! | 0xd0 | locality 6, queue 1, day 4, kind of task 1, record or card file 8 | empty |
//! | 0xd1 | queue 1, day 4, kind of task 1 | the country's items 8 |
//!
//! The locality comes first, so that one pass over an area serves all its queues.

use banyan_domain::registers::{WorkEntry, WorkItem, WorkQueue};
use banyan_domain::{CalendarDate, TaskKind};

use super::tags::{WORK, WORK_COUNT};
use super::{day_bytes, locality_bytes};

pub(in crate::state) fn queue_byte(queue: WorkQueue) -> u8 {
    match queue {
        WorkQueue::Tasks => 1,
        WorkQueue::Pins => 2,
        WorkQueue::Corrections => 3,
        WorkQueue::Reviews => 4,
        WorkQueue::Cards(state) => 0x80 + state as u8,
    }
}

pub(in crate::state) fn key((locality, item): &WorkEntry) -> Vec<u8> {
    [
        &[WORK][..],
        &locality_bytes(locality),
        &[queue_byte(item.queue)],
        &item_bytes(item),
    ]
    .concat()
}

pub(in crate::state) fn count_key(item: &WorkItem) -> Vec<u8> {
    [&[WORK_COUNT, queue_byte(item.queue)][..], &class(item)].concat()
}

/// What follows the queue in an item's key.
pub(in crate::state) fn item_bytes(item: &WorkItem) -> Vec<u8> {
    [&class(item)[..], &item.id.to_be_bytes()].concat()
}

fn class(item: &WorkItem) -> [u8; 5] {
    let [high, low, month, day] = day_bytes(item.day);
    [high, low, month, day, item.kind.map_or(0, |it| it as u8)]
}

/// Parses what follows the queue in a key. The item of a count has the id 0.
pub(in crate::state) fn parse(queue: WorkQueue, rest: &[u8]) -> Option<WorkItem> {
    let (&[high, low, month, day, kind], id) = rest.split_first_chunk()?;
    let year = u16::from_be_bytes([high, low]);
    let day = (year != 0).then(|| CalendarDate::new(year, month, day));
    Some(WorkItem {
        queue,
        day: day.transpose().ok()?,
        kind: TaskKind::from_code(kind.into()),
        id: id.first_chunk().map_or(0, |it| u64::from_be_bytes(*it)),
    })
}
