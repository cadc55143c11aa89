//! Carries an outbox from one data directory to another. The source is not changed.

use std::collections::BTreeMap;
use std::path::Path;

use banyan_domain::outbox::Queued;
use banyan_wire::record::outbox::{
    OutboxState, StoredOutboxItem, decode_queued, progress, salvaged,
};
use rocksdb::{DBRecoveryMode, Options};

use super::{
    OutboxStore, STORE, exists, failed, items_after, open_checked, open_read_only, unusable,
};
use crate::lock::Hold;
use crate::{Fault, IdentityError, OpenError, StoreOptions, encryption, identity};

/// A salvage gives up after this many unreadable sequence numbers in a row.
const GAP_MAX: u64 = 200_000;

/// All items of a stopped node of this cluster. The directory needs only its outbox and key ring,
/// and may be one that a node refuses to start on.
pub fn read(
    directory: &Path,
    cluster: &str,
    options: &StoreOptions,
) -> Result<Vec<StoredOutboxItem>, OpenError> {
    read_held(directory, cluster, options, hold(directory)?)
}

pub(crate) fn read_held(
    directory: &Path,
    cluster: &str,
    options: &StoreOptions,
    hold: Hold,
) -> Result<Vec<StoredOutboxItem>, OpenError> {
    unlocked(directory, cluster, options, hold, |options| {
        items_after(&open_checked(directory, &options)?, 0).collect()
    })
}

/// Like [`read`], but skips damage. Items may be missing, and none is sent without review.
pub fn salvage(
    directory: &Path,
    cluster: &str,
    options: &StoreOptions,
) -> Result<Vec<StoredOutboxItem>, OpenError> {
    let readable = |mut options: Options| {
        options.set_paranoid_checks(false);
        options.set_wal_recovery_mode(DBRecoveryMode::SkipAnyCorruptedRecord);
        let db = open_read_only(directory, &options)?;
        let (mut items, mut last, mut gap) = (Vec::new(), 0, 0);
        while gap < GAP_MAX {
            match items_after(&db, last + gap).next() {
                Some(Ok(item)) => {
                    (last, gap) = (item.sequence, 0);
                    items.push(salvaged(item));
                }
                Some(Err(_)) => gap += 1,
                None => break,
            }
        }
        Ok(items)
    };
    unlocked(directory, cluster, options, hold(directory)?, readable)
}

/// A mistyped path must not pass for an empty outbox.
fn hold(directory: &Path) -> Result<Hold, OpenError> {
    if !exists(directory) && !directory.join(identity::FILE).exists() {
        let path = directory.to_owned();
        return Err(IdentityError::NotFormed { path }.into());
    }
    Hold::take(directory)
}

fn unlocked(
    directory: &Path,
    cluster: &str,
    options: &StoreOptions,
    hold: Hold,
    read: impl FnOnce(Options) -> Result<Vec<StoredOutboxItem>, Fault>,
) -> Result<Vec<StoredOutboxItem>, OpenError> {
    if !exists(directory) {
        return Ok(Vec::new());
    }
    identity::check_cluster(directory, cluster)?;
    let files = encryption::for_reading(directory, options.master_key.as_ref())?;
    let shared = options.share(hold, files).map_err(failed("open"))?;
    read(options.outbox_database(&shared)).map_err(unusable(directory))
}

/// The command in an item, with the facts of its intake.
pub fn queued(item: &StoredOutboxItem) -> Result<Queued, Fault> {
    decode_queued(item)
        .ok_or_else(|| Fault::damage(STORE, format!("item {} is invalid", item.sequence)))
}

impl OutboxStore {
    /// Appends another outbox's items in one write, and returns those that were new or newer.
    /// Settled items come too, because a restore can undo them. No node may be using the store.
    pub fn adopt(&self, items: Vec<StoredOutboxItem>) -> Result<Vec<StoredOutboxItem>, Fault> {
        let own = self.after(0, usize::MAX)?;
        let mut last = own.last().map_or(0, |it| it.sequence);
        let mut known = BTreeMap::new();
        for item in own {
            let queued = queued(&item)?;
            let is_accepted = item.state() == OutboxState::Accepted;
            let replaceable = (!is_accepted).then(|| (item.sequence, progress(&item, &queued)));
            known.insert(queued.tracking(), replaceable);
        }
        let mut adopted = Vec::new();
        for mut item in items {
            let queued = queued(&item)?;
            item.sequence = match known.get(&queued.tracking()) {
                Some(Some((sequence, own))) if progress(&item, &queued) > *own => *sequence,
                Some(_) => continue,
                None => {
                    last += 1;
                    last
                }
            };
            // The source may be an old copy, or its node may run again.
            item.maybe_sent |= item.state() == OutboxState::Waiting;
            adopted.push(item);
        }
        self.write(&adopted, &[])?;
        Ok(adopted)
    }
}
