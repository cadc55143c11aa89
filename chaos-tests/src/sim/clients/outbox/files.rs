//! Files that an office exports, a courier who has them imported late, twice and out of order, and
//! disks that are lost meanwhile.

use std::collections::BTreeSet;
use std::time::Duration;

use banyan_domain::outbox::Tracking;
use banyan_outbox::{Import, Item, MemoryStore, OPEN_ITEMS_MAX, Outbox};
use openraft_rt::AsyncRuntime as _;
use rand::RngExt as _;

use super::{Client, Failure, Office, Process, lock};
use crate::sim::clock::true_time;
use crate::sim::runtime::{Simulated, now};

/// The node id under which the centre holds an office's items.
const ORIGIN: u64 = 1;

#[derive(Default)]
pub(super) struct Files {
    pages: Vec<Vec<Item>>,
    /// The pages that no import has finished.
    undelivered: BTreeSet<usize>,
    exported: BTreeSet<Tracking>,
    /// The outbox of the voter that imports.
    voter: MemoryStore,
}

impl Files {
    fn voter(&self) -> Result<Outbox<MemoryStore>, Failure> {
        Outbox::open(self.voter.clone(), OPEN_ITEMS_MAX)
    }
}

impl Process<'_> {
    pub(super) fn export(&self, clerk: &mut Client) -> Result<(), Failure> {
        let items = lock(&self.outbox)
            .export(0, clerk.rng.random_range(1..20))?
            .items;
        let files = &mut *lock(&self.office.files);
        files.exported.extend(items.iter().map(Item::tracking));
        files.undelivered.insert(files.pages.len());
        files.pages.push(items);
        Ok(())
    }

    /// Takes over what the voter holds. Its confirmation may be lost.
    pub(super) fn receive(&self, courier: &mut Client) -> Result<(), Failure> {
        let mut voter = lock(&self.office.files).voter()?;
        let items = voter.held_for(ORIGIN, courier.rng.random_range(1..50))?;
        if items.is_empty() {
            return Ok(());
        }
        let stored = Vec::from_iter(items.iter().map(|it| it.stored.clone()));
        let adopted = Vec::from_iter(items.iter().map(Item::tracking));
        lock(&self.outbox).adopt(items, 0)?;
        let mut ledger = lock(&self.office.ledger);
        let queued = ledger.queued.entry(self.office.site).or_default();
        if adopted.iter().any(|it| !queued.contains(it)) {
            self.office.sometimes("an imported item reached a new disk");
        }
        queued.extend(adopted);
        match courier.rng.random_bool(0.85) {
            true => voter.release(&stored),
            false => Ok(()),
        }
    }
}

impl Office {
    /// Whether the office is open, or an exported item is still on its way back to it.
    pub(super) fn has_work(&self) -> bool {
        let files = lock(&self.files);
        let is_held = || {
            files
                .voter()
                .is_ok_and(|it| !it.summary().held_for.is_empty())
        };
        now() < self.until || !files.undelivered.is_empty() || is_held()
    }

    /// What is still on its way, for a report.
    pub(super) fn describe_files(&self) -> String {
        let files = lock(&self.files);
        let held = files.voter().and_then(|it| it.held_for(ORIGIN, usize::MAX));
        let (pages, held) = (files.undelivered.len(), held.map_or(0, |it| it.len()));
        format!("{pages} pages to import, {held} items at the voter")
    }

    /// The operator of a new disk imports every file again.
    pub(super) fn maybe_lose_disk(&self, client: &mut Client) {
        if now() < self.until && client.rng.random_bool(0.1) {
            self.store.erase();
            lock(&self.ledger).forget(self.site);
            let mut files = lock(&self.files);
            files.undelivered = (0..files.pages.len()).collect();
        }
    }

    pub(super) async fn carry_files(self, mut courier: Client) {
        while self.has_work() {
            let is_open = now() < self.until;
            let pause_ms = courier
                .rng
                .random_range(1..if is_open { 4_000 } else { 100 });
            Simulated::sleep(Duration::from_millis(pause_ms)).await;
            let page = match &*lock(&self.files) {
                files if now() < self.until && !files.pages.is_empty() => {
                    Some(courier.rng.random_range(0..files.pages.len()))
                }
                files => files.undelivered.first().copied(),
            };
            if let Some(page) = page {
                // The office must not stop while an import may still bring it items.
                lock(&self.files).undelivered.insert(page);
                self.report(self.import(&mut courier, page).await);
            }
        }
    }

    async fn import(&self, courier: &mut Client, page: usize) -> Result<(), Failure> {
        let Some((leader, _)) = self.nation.leader() else {
            return Ok(());
        };
        let (state, items) = (
            leader.machine.state(),
            lock(&self.files).pages[page].clone(),
        );
        if state.is_damaged() {
            return Ok(());
        }
        let mut import = Import::new(items, &state.view(), true_time(now()))?;
        let envelopes = self.admit(courier, &import.request());
        let reply = self.vouch(courier, leader.id(), envelopes).await;
        let Some(reply) = reply.filter(|it| it.error.is_none() && courier.rng.random_bool(0.85))
        else {
            return Ok(());
        };
        if import.settle(reply.results, true_time(now())) > 0 {
            self.sometimes("a file decided an item");
        }
        let mut files = lock(&self.files);
        files.voter()?.adopt(import.into_items(), ORIGIN)?;
        files.undelivered.remove(&page);
        Ok(())
    }

    /// Checks that the office has every exported item, so that its one decision is checked too.
    pub(super) fn check_exported(&self) {
        let queued = lock(&self.ledger).queued.get(self.site).cloned();
        let exported = lock(&self.files).exported.clone();
        for tracking in exported.difference(&queued.unwrap_or_default()) {
            self.violated(&format!(
                "{tracking} was exported, and its office never learned the result"
            ));
        }
    }
}
