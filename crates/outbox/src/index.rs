//! What the outbox keeps in memory. It is rebuilt from the store at startup.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::indexes::{Term, book_year};
use banyan_domain::outbox::Tracking;
use banyan_domain::{AreaCode, CalendarDate, Command, PersonRef, Pin, Timestamp};
use banyan_wire::record::outbox::is_open;
use banyan_wire::v1::{OutboxState, OutboxStatus};

use crate::Item;

/// What makes two waiting commands the same event.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Event {
    Birth(AreaCode, Term, Option<u16>),
    Death(PersonRef),
    /// The command's fingerprint, because one paper may list several guests or stays.
    Notice([u8; 16]),
}

impl Event {
    fn of(item: &Item) -> Self {
        let head = &item.envelope.head;
        match &item.envelope.command {
            Command::RegisterBirth(_) | Command::BirthWithPin(..) => {
                let year = book_year(
                    &head.document,
                    CalendarDate::in_viet_nam(item.queued.intake),
                );
                Self::Birth(
                    item.area(),
                    Term::of_document(&head.office, &head.document),
                    year,
                )
            }
            Command::RecordDeath(death) => Self::Death(death.whose),
            _ => Self::Notice(item.envelope.fingerprint.0),
        }
    }
}

/// A person, and whether the stay is an absence. A record holds one stay of each kind.
type Stay = (Pin, bool);

fn stay_of(item: &Item) -> Option<Stay> {
    match &item.envelope.command {
        Command::RegisterStay(it) => Some((it.pin, it.absence.is_some())),
        _ => None,
    }
}

pub(crate) struct Entry {
    pub(crate) state: OutboxState,
    pub(crate) area: AreaCode,
    pub(crate) needs_quota: bool,
    pub(crate) tracking: Tracking,
    pub(crate) is_open: bool,
    pub(crate) exported: bool,
    held_for: u64,
    intake: Timestamp,
    /// Set while the item waits.
    event: Option<Box<Event>>,
    stay: Option<Stay>,
}

/// The open items of one area.
#[derive(Default)]
struct Open {
    all: BTreeSet<(Timestamp, u64)>,
    waiting: BTreeSet<(Timestamp, u64)>,
    needs_review: BTreeSet<u64>,
}

#[derive(Default)]
pub(crate) struct Index {
    entries: BTreeMap<u64, Entry>,
    sequences: BTreeMap<Tracking, u64>,
    events: BTreeMap<Event, u64>,
    /// The waiting stays, with their sequence numbers.
    stays: BTreeSet<(Stay, u64)>,
    areas: BTreeMap<AreaCode, Open>,
    pending: BTreeSet<u64>,
    /// Imported items: the node whose file had them, and their sequence numbers here.
    held: BTreeSet<(u64, u64)>,
    last: u64,
}

impl Index {
    pub(crate) fn put(&mut self, item: &Item) {
        let (sequence, tracking) = (item.stored.sequence, item.tracking());
        self.remove(sequence);
        let mut entry = Entry {
            state: item.state(),
            area: item.area(),
            needs_quota: item.needs_quota(),
            tracking,
            is_open: is_open(&item.stored),
            exported: item.stored.exported,
            held_for: item.stored.held_for,
            intake: item.queued.intake,
            event: None,
            stay: stay_of(item),
        };
        let open = self.areas.entry(entry.area).or_default();
        open.all
            .extend(entry.is_open.then_some((entry.intake, sequence)));
        if entry.state == OutboxState::Waiting {
            open.waiting.insert((entry.intake, sequence));
        } else if entry.state == OutboxState::NeedsReview {
            open.needs_review.insert(sequence);
        }
        if item.awaits_effect() {
            let event = Event::of(item);
            self.events.insert(event.clone(), sequence);
            self.stays.extend(entry.stay.map(|it| (it, sequence)));
            entry.event = Some(Box::new(event));
        }
        if entry.held_for != 0 {
            self.held.insert((entry.held_for, sequence));
        }
        if item.is_pending() {
            self.pending.insert(sequence);
        }
        self.sequences.insert(tracking, sequence);
        self.entries.insert(sequence, entry);
        self.last = self.last.max(sequence);
    }

    pub(crate) fn remove(&mut self, sequence: u64) {
        let Some(entry) = self.entries.remove(&sequence) else {
            return;
        };
        self.sequences.remove(&entry.tracking);
        self.pending.remove(&sequence);
        self.held.remove(&(entry.held_for, sequence));
        if let Some(event) = entry.event {
            self.events.remove(&event);
        }
        if let Some(stay) = entry.stay {
            self.stays.remove(&(stay, sequence));
        }
        if let Some(open) = self.areas.get_mut(&entry.area) {
            open.all.remove(&(entry.intake, sequence));
            open.waiting.remove(&(entry.intake, sequence));
            open.needs_review.remove(&sequence);
        }
    }

    pub(crate) fn next_sequence(&self) -> u64 {
        self.last + 1
    }

    pub(crate) fn sequence(&self, tracking: Tracking) -> Option<u64> {
        self.sequences.get(&tracking).copied()
    }

    pub(crate) fn entry(&self, sequence: u64) -> Option<&Entry> {
        self.entries.get(&sequence)
    }

    /// The sequence numbers of the items that are held for a node.
    pub(crate) fn held_for(&self, node: u64) -> impl Iterator<Item = u64> {
        let held = self.held.range((node, 0)..=(node, u64::MAX));
        held.map(|(_, sequence)| *sequence)
    }

    fn held_nodes(&self) -> Vec<u64> {
        let first_from = |node: u64| self.held.range((node, 0)..).next().map(|(node, _)| *node);
        std::iter::successors(first_from(0), |node| first_from(node.checked_add(1)?)).collect()
    }

    /// The waiting item that records the same event as `item`.
    pub(crate) fn same_event(&self, item: &Item) -> Option<&Entry> {
        self.entries.get(self.events.get(&Event::of(item))?)
    }

    /// The waiting stays that `item` would replace.
    pub(crate) fn replaced_by(&self, item: &Item) -> impl Iterator<Item = &Entry> {
        let stay = stay_of(item).into_iter();
        let waiting = stay.flat_map(|it| self.stays.range((it, 0)..=(it, u64::MAX)));
        waiting.filter_map(|(_, sequence)| self.entries.get(sequence))
    }

    pub(crate) fn after(&self, sequence: u64) -> impl Iterator<Item = (u64, &Entry)> {
        let entries = self.entries.range(sequence.saturating_add(1)..);
        entries.map(|(sequence, entry)| (*sequence, entry))
    }

    /// The items to send, in intake order.
    pub(crate) fn pending(&self) -> impl Iterator<Item = (u64, &Entry)> {
        let pending = self.pending.iter();
        pending.filter_map(|sequence| Some((*sequence, self.entries.get(sequence)?)))
    }

    pub(crate) fn open_items(&self) -> usize {
        let count = |open: &Open| open.waiting.len() + open.needs_review.len();
        self.areas.values().map(count).sum()
    }

    pub(crate) fn summary(&self, limit: usize) -> Summary {
        let counts = self.areas.iter().map(|(area, open)| Counts {
            area: *area,
            waiting: open.waiting.len() as u64,
            needs_review: open.needs_review.len() as u64,
            oldest: open.waiting.first().map(|(intake, _)| *intake),
            open: open.all.len() as u64,
            oldest_open: open.all.first().map(|(intake, _)| *intake),
        });
        Summary {
            areas: counts.collect(),
            has_pending: !self.pending.is_empty(),
            limit: limit as u64,
            held_for: self.held_nodes(),
            adoptions: 0,
        }
    }
}

#[derive(Debug, Clone)]
struct Counts {
    area: AreaCode,
    waiting: u64,
    needs_review: u64,
    oldest: Option<Timestamp>,
    open: u64,
    oldest_open: Option<Timestamp>,
}

/// A copy of the counts, which can be read while the outbox is busy syncing.
#[derive(Debug, Clone, Default)]
pub struct Summary {
    areas: Vec<Counts>,
    pub(crate) has_pending: bool,
    limit: u64,
    /// The nodes for which this one holds imported items.
    pub held_for: Vec<u64>,
    /// How often items have been adopted since the outbox was opened.
    pub adoptions: u64,
}

impl Summary {
    /// The totals of the visible areas. The caller sets `cut_off` and `node`.
    pub fn status(&self, visible: impl Fn(AreaCode) -> bool) -> OutboxStatus {
        let areas = Vec::from_iter(self.areas.iter().filter(|it| visible(it.area)));
        let oldest = areas.iter().filter_map(|it| it.oldest).min();
        let oldest_open = areas.iter().filter_map(|it| it.oldest_open).min();
        OutboxStatus {
            open: areas.iter().map(|it| it.open).sum(),
            oldest_open_ms: oldest_open.map_or(0, Timestamp::get),
            waiting: areas.iter().map(|it| it.waiting).sum(),
            needs_review: areas.iter().map(|it| it.needs_review).sum(),
            oldest_waiting_ms: oldest.map_or(0, Timestamp::get),
            limit: self.limit,
            ..OutboxStatus::default()
        }
    }

    /// Whether a command or a withdrawal remains to be sent.
    #[must_use]
    pub fn has_pending(&self) -> bool {
        self.has_pending
    }
}
