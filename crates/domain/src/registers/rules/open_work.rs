//! A person's open work, as a function of the state.
//!
//! The store indexes the difference that each command makes, and the migration and verify call the
//! same function. Its result is therefore part of the storage format.

use std::collections::BTreeSet;

use super::{Read, all};
use crate::cards::CardState;
use crate::{
    AreaCode, CalendarDate, CommandName, Locality, Mutation, PersonId, PersonVersion, Position,
    Task, TaskKind, VersionNumber, View,
};

/// A queue of the work index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum WorkQueue {
    /// Tasks of all kinds, by record.
    Tasks,
    /// Records that await a PIN.
    Pins,
    /// Records whose correction request is the person's next.
    Corrections,
    /// Card files with open biometric findings.
    Reviews,
    /// Open card files by deadline, and active cards by expiry.
    Cards(CardState),
}

/// What waits in a queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct WorkItem {
    /// The queue.
    pub queue: WorkQueue,
    /// The due date, if there is one.
    pub day: Option<CalendarDate>,
    /// The kind of a task.
    pub kind: Option<TaskKind>,
    /// The record or card file.
    pub id: u64,
}

/// An item in the queue of one locality. A card application can be in two.
pub type WorkEntry = (Locality, WorkItem);

impl WorkItem {
    pub(crate) const fn new(queue: WorkQueue, day: Option<CalendarDate>, id: u64) -> Self {
        Self {
            queue,
            day,
            kind: None,
            id,
        }
    }
}

/// Returns the entry of a task.
#[must_use]
pub const fn task_entry(task: Task, person: PersonId) -> WorkEntry {
    (
        task.locality,
        WorkItem {
            kind: Some(task.kind),
            ..WorkItem::new(WorkQueue::Tasks, task.day, person.0)
        },
    )
}

/// Returns the entry of a task that the home office has to do now.
pub(crate) fn home_task(kind: TaskKind, person: &PersonVersion) -> WorkEntry {
    task_entry(
        Task {
            locality: home(person),
            day: None,
            kind,
        },
        person.person,
    )
}

pub(crate) fn home(person: &PersonVersion) -> Locality {
    Locality::of(
        &person.data.permanent_residence,
        &person.data.birth_registration_place,
    )
}

/// Returns the locality under which the work of an office is listed.
#[must_use]
pub fn office_locality(area: AreaCode) -> Locality {
    let mut locality = Locality::default();
    match area {
        AreaCode::Province(code) => locality.province = Some(code),
        AreaCode::District(code) => locality.district = Some(code),
        AreaCode::Ward(code) => locality.ward = Some(code),
    }
    locality
}

/// Whether an officer of `area` has a task today. An unanswered move is only for the province and
/// the centre, and only after its due date.
#[must_use]
pub fn is_task_for(
    kind: TaskKind,
    due: Option<CalendarDate>,
    area: Option<AreaCode>,
    today: CalendarDate,
) -> bool {
    kind != TaskKind::MoveUnanswered
        || due < Some(today) && matches!(area, None | Some(AreaCode::Province(_)))
}

/// Returns the entries of a record's newest version, including those of records merged into it.
pub fn open_work(view: &dyn View, person: &PersonVersion) -> Read<BTreeSet<WorkEntry>> {
    let mut entries = BTreeSet::new();

    entries.extend(
        person
            .tasks()
            .into_iter()
            .map(|it| task_entry(it, person.person)),
    );
    if person.is_closed() {
        entries.retain(|_| !person.is_test());
        return Ok(entries);
    }
    if let Some(household) = person.household()
        && let Some((task, member)) = view.household(household)?.and_then(|it| it.task())
        && member == person.person
    {
        entries.insert(task_entry(task, member));
    }
    if person.awaits_number() {
        entries.insert((
            home(person),
            WorkItem::new(WorkQueue::Pins, None, person.person.0),
        ));
    }
    for register in all() {
        entries.extend(register.open_work(view, person)?);
    }
    if person.is_test() {
        entries.retain(|(_, it)| !matches!(it.queue, WorkQueue::Tasks | WorkQueue::Pins));
    }
    Ok(entries)
}

/// Returns the records whose open work may change with mutations that `view` does not show yet.
pub fn affected_records(view: &dyn View, mutations: &[Mutation]) -> Read<BTreeSet<PersonId>> {
    let mut records = BTreeSet::new();
    for mutation in mutations {
        match mutation {
            Mutation::ListDue { person }
            | Mutation::UnlistDue { person }
            | Mutation::ListTask { person, .. }
            | Mutation::UnlistTask { person, .. } => {
                records.insert(*person);
            }
            // A new record has only the work above.
            Mutation::PutVersion(after) if after.version.get() > 1 => {
                // Imports make many versions that only gain a relative.
                let is_relative = after.provenance.command == CommandName::RegisterPerson
                    && view.version(after.person)?.is_some_and(|it| {
                        home(&it) == home(after) && it.is_gone() == after.is_gone()
                    });
                records.extend((!is_relative).then_some(after.person));
            }
            Mutation::SetCardEntry(..) | Mutation::SetDirectory(..) | Mutation::PutShortStay(_) => {
                for record in all().iter().flat_map(|it| it.affected(mutation)) {
                    let kept = view.version(record)?.and_then(|it| it.merged_into());
                    records.insert(kept.unwrap_or(record));
                }
            }
            _ => {}
        }
    }
    Ok(records)
}

/// Whether an office has marked the record as reviewed, by a correction that changes nothing, under
/// its present PIN and from a position on.
pub(crate) fn is_reviewed(view: &dyn View, person: &PersonVersion, since: Position) -> Read<bool> {
    let mut after = person.clone();
    while after.provenance.position >= since
        && let Some(before) = view.version_at(
            person.person,
            VersionNumber(after.version.get().saturating_sub(1)),
        )?
        && before.pin == after.pin
    {
        if after.provenance.command == CommandName::CorrectPerson
            && after.entered.iter().all(|it| !it.is_derived)
            && before.data == after.data
        {
            return Ok(true);
        }
        after = before;
    }
    Ok(false)
}
