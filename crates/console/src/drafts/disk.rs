//! Copies drafts to the node's encrypted store, and reads them back after a restart.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use banyan_service::pipeline::erased::spawn_blocking;
use banyan_service::{DraftChanges, DraftStore};
use tokio::sync::OnceCell;

use super::store::View;
use crate::Console;

/// A slow disk delays a page by at most this. The work continues in the background.
const WAIT: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(crate) struct Disk {
    loaded: OnceCell<()>,
    /// Changes whose write has failed. The lock also keeps the writes in order.
    unwritten: Mutex<DraftChanges>,
}

/// Reads the stored drafts, once.
pub(super) async fn load(console: &Console) {
    let read = async || in_background(console, read).await;
    console.disk.loaded.get_or_init(read).await;
}

/// Stores the drafts that have changed.
pub(super) async fn save(console: &Console) {
    if console.views.iter().any(|it| it.has_changes()) {
        in_background(console, write).await;
    }
}

fn read(console: &Console, store: Option<DraftStore>) -> std::io::Result<()> {
    let values = store.map_or(Ok(Vec::new()), |it| it.read())?;
    for value in values {
        if let Ok(view) = serde_json::from_slice::<View>(&value) {
            let views = &console.views[usize::from(view.owner.starts_with("citizen "))];
            views.load(view, console.service.clock.now_ms());
        }
    }
    Ok(())
}

fn write(console: &Console, store: Option<DraftStore>) -> std::io::Result<()> {
    let unwritten = console.disk.unwritten.lock();
    let mut unwritten = unwritten.unwrap_or_else(PoisonError::into_inner);
    for (key, draft) in console.views.iter().flat_map(|it| it.take_changes()) {
        unwritten.insert(key, draft.map(|it| serde_json::to_vec(&it)).transpose()?);
    }
    if let Some(store) = store.filter(|_| !unwritten.is_empty()) {
        store.write(&unwritten)?;
    }
    unwritten.clear();
    Ok(())
}

async fn in_background(
    console: &Console,
    work: fn(&Console, Option<DraftStore>) -> std::io::Result<()>,
) {
    let console = console.clone();
    let task = spawn_blocking(move || {
        if let Err(error) = work(&console, console.service.stores.draft_store()) {
            tracing::warn!(%error, "the store of drafts failed; drafts stay in memory");
        }
    });
    let _ = tokio::time::timeout(WAIT, task).await;
}
