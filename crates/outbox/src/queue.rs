//! Intake, look-up and review. The caller authorises each of them.

use std::collections::BTreeMap;

use banyan_domain::outbox::Tracking;
use banyan_domain::{AreaCode, Envelope, PersonId, Reason, Timestamp};
use banyan_seeded_bugs::{SeededBug, planted};
use banyan_wire::v1::{OutboxReason, OutboxState};

use crate::index::Index;
use crate::store::PAGE;
use crate::{Error, Intake, Item, Refusal, Reviewer, Store, Summary};

/// The most items that may wait or need review on one node.
pub const OPEN_ITEMS_MAX: usize = 100_000;

/// One node's queue. Every change is synced before it is reported.
pub struct Outbox<S> {
    store: S,
    limit: usize,
    pub(crate) index: Index,
    /// A write that failed, and so may or may not be on the disk. It is repeated before the next
    /// change, which keeps the index and the disk in agreement.
    unfinished: Option<(Vec<Item>, Vec<u64>)>,
    /// When each area last found its quota spent.
    pub(crate) paused: BTreeMap<AreaCode, Timestamp>,
    /// The number of the latest batch.
    pub(crate) batch: u64,
    pub(crate) adoptions: u64,
    /// The lowest sequence number written since [`Self::take_changed`].
    pub(crate) changed: Option<u64>,
}

impl<S: Store> Outbox<S> {
    /// Reads the store and builds the index. `limit` bounds the open items.
    pub fn open(store: S, limit: usize) -> Result<Self, Error<S::Error>> {
        let mut outbox = Self {
            store,
            limit,
            index: Index::default(),
            unfinished: None,
            paused: BTreeMap::new(),
            batch: 0,
            adoptions: 0,
            changed: None,
        };
        let mut page = outbox.page(0)?;
        while let Some(last) = page.last() {
            for item in &page {
                if !(planted(SeededBug::SentItemForgotten) && item.stored.maybe_sent) {
                    outbox.index.put(item);
                }
            }
            page = outbox.page(last.stored.sequence)?;
        }
        Ok(outbox)
    }

    /// The current counts.
    pub fn summary(&self) -> Summary {
        let mut summary = self.index.summary(self.limit);
        summary.has_pending |= self.unfinished.is_some();
        summary.adoptions = self.adoptions;
        summary
    }

    /// The item with this tracking number.
    pub fn get(&self, tracking: Tracking) -> Result<Option<Item>, Error<S::Error>> {
        let sequence = self.index.sequence(tracking);
        sequence.map(|it| self.shown(it)).transpose()
    }

    /// The item queued under the envelope's key. A different command is refused.
    pub fn find(&self, envelope: &Envelope) -> Result<Option<Item>, Error<S::Error>> {
        match self.get(Tracking::of(&envelope.actor.principal, envelope.key))? {
            Some(item) if item.envelope.fingerprint != envelope.fingerprint => {
                Err(Refusal::KeyReused.into())
            }
            found => Ok(found),
        }
    }

    /// A page in intake order, and the `after` of the next page or 0. Without `states`, it lists
    /// the open items.
    pub fn list(
        &self,
        states: &[OutboxState],
        after: u64,
        limit: usize,
        visible: impl Fn(AreaCode) -> bool,
    ) -> Result<(Vec<Item>, u64), Error<S::Error>> {
        let states = match states {
            [] => &[OutboxState::Waiting, OutboxState::NeedsReview],
            states => states,
        };
        let entries = self.index.after(after);
        let mut found = entries.filter(|(_, it)| states.contains(&it.state) && visible(it.area));
        let page = found.by_ref().take(limit).map(|(at, _)| self.shown(at));
        let items: Vec<Item> = page.collect::<Result<_, _>>()?;
        let last = found.next().and(items.last());
        let next = last.map_or(0, |item| item.stored.sequence);
        Ok((items, next))
    }

    /// Queues a command. A repeated request returns the existing item.
    pub fn enqueue(
        &mut self,
        intake: Intake,
        visible: impl Fn(AreaCode) -> bool,
    ) -> Result<Item, Error<S::Error>> {
        self.finish_write()?;
        if let Some(item) = self.find(&intake.envelope)? {
            return Ok(item);
        }
        self.save(self.check(intake, visible)?)
    }

    /// The item that a new command would become. Nothing is stored. `visible` selects the areas
    /// whose items the officer may see.
    pub fn check(
        &self,
        intake: Intake,
        visible: impl Fn(AreaCode) -> bool,
    ) -> Result<Item, Refusal> {
        let item = Item::new(self.index.next_sequence(), intake)?;
        self.require_new_event(&item, &visible)?;
        if !self.index.replaced_by(&item).all(|it| visible(it.area)) {
            return Err(Refusal::WaitingElsewhere);
        }
        if self.index.open_items() >= self.limit {
            return Err(Refusal::Full(self.limit));
        }
        Ok(item)
    }

    /// Starts the next attempt, unless `attempt` was already retried; 0 means the latest attempt.
    /// A probable duplicate needs `dismissed`: the records that the reviewer ruled out.
    pub fn retry(
        &mut self,
        tracking: Tracking,
        reviewer: Reviewer,
        attempt: u32,
        dismissed: Option<&[PersonId]>,
    ) -> Result<Item, Error<S::Error>> {
        self.finish_write()?;
        let mut item = self.get(tracking)?.ok_or(Refusal::NotFound)?;
        let latest = item.queued.attempt;
        if (1..latest).contains(&attempt) {
            return Ok(item);
        }
        if attempt > latest {
            return Err(Refusal::UnknownAttempt(latest).into());
        }
        item.retry(reviewer, dismissed)?;
        self.require_new_event(&item, |area| area == item.area())?;
        self.save(item)
    }

    /// Withdraws an item that is unsent or needs review, or asks the centre to if it was exported.
    /// A repeated request changes nothing.
    pub fn withdraw(
        &mut self,
        tracking: Tracking,
        reviewer: Reviewer,
        reason: &Reason,
    ) -> Result<Item, Error<S::Error>> {
        self.finish_write()?;
        let mut item = self.get(tracking)?.ok_or(Refusal::NotFound)?;
        if item.state() == OutboxState::Withdrawn || item.stored.withdrawal_pending {
            return Ok(item);
        }
        item.withdraw(reviewer, reason)?;
        self.save(item)
    }

    fn require_new_event(
        &self,
        item: &Item,
        visible: impl Fn(AreaCode) -> bool,
    ) -> Result<(), Refusal> {
        match self.index.same_event(item) {
            None => Ok(()),
            Some(it) if visible(it.area) => Err(Refusal::AlreadyWaiting(it.tracking)),
            Some(_) => Err(Refusal::WaitingElsewhere),
        }
    }

    /// Loads an item and adds the quota pause, which is not stored.
    fn shown(&self, sequence: u64) -> Result<Item, Error<S::Error>> {
        let mut item = self.load(sequence)?;
        if item.needs_quota() && self.paused.contains_key(&item.area()) {
            item.stored.set_reason(OutboxReason::Quota);
        }
        Ok(item)
    }

    pub(crate) fn load(&self, sequence: u64) -> Result<Item, Error<S::Error>> {
        let stored = self.store.get(sequence).map_err(Error::Store)?;
        stored.and_then(Item::parse).ok_or(Error::Damaged(sequence))
    }

    pub(crate) fn page(&self, after: u64) -> Result<Vec<Item>, Error<S::Error>> {
        let page = self.store.after(after, PAGE).map_err(Error::Store)?;
        let items = page.into_iter().map(|stored| {
            let damaged = Error::Damaged(stored.sequence);
            Item::parse(stored).ok_or(damaged)
        });
        items.collect()
    }

    fn save(&mut self, item: Item) -> Result<Item, Error<S::Error>> {
        self.write(vec![item.clone()], Vec::new())?;
        Ok(item)
    }

    /// The caller must have called [`Self::finish_write`] before it read the items.
    pub(crate) fn write(
        &mut self,
        put: Vec<Item>,
        delete: Vec<u64>,
    ) -> Result<(), Error<S::Error>> {
        if put.is_empty() && delete.is_empty() {
            return Ok(());
        }
        let written = put.iter().map(|item| item.stored.sequence);
        self.changed = written.chain(self.changed).min();
        // First, so that the index never names an item that the store lacks.
        delete.iter().for_each(|it| self.index.remove(*it));
        self.unfinished = Some((put, delete));
        self.finish_write()
    }

    pub(crate) fn finish_write(&mut self) -> Result<(), Error<S::Error>> {
        if let Some((put, delete)) = &self.unfinished {
            let stored = Vec::from_iter(put.iter().map(|item| item.stored.clone()));
            self.store.write(&stored, delete).map_err(Error::Store)?;
            put.iter().for_each(|item| self.index.put(item));
            self.unfinished = None;
        }
        Ok(())
    }
}
