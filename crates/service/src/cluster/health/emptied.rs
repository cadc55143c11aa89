//! Finds an image store that has lost its objects, and remembers that until every image has been
//! repaired.
//!
//! Each store holds a marker, and each voter records in which stores it has seen one. Both the
//! finding and the means to make it therefore outlast a restart of every voter.

use std::collections::BTreeSet;
use std::io;

use banyan_objects::{Error, Store};
use banyan_storage::Setting;

use super::evidence::State;
use super::probe_objects::read_time;
use crate::Service;
use crate::pipeline::erased::spawn_blocking;

/// Holds the time at which the store was found emptied, or zero.
const MARKER: &str = "probes/emptied";
const FILE: &str = "image-stores.json";

/// Returns when the store was last found emptied, or zero if it has been repaired since, and keeps
/// that time in the marker. A missing marker counts as a finding at `missing_ms`.
pub(super) async fn reconcile(
    store: &Store,
    known_ms: i64,
    missing_ms: i64,
    repaired_ms: i64,
) -> Result<i64, Error> {
    let stored_ms = read_time(store, MARKER).await?;
    let latest_ms = stored_ms.unwrap_or(missing_ms).max(known_ms);
    let emptied_ms = if latest_ms > repaired_ms {
        latest_ms
    } else {
        0
    };
    if stored_ms != Some(emptied_ms) {
        store.put(MARKER, &emptied_ms.to_be_bytes()).await?;
    }
    Ok(emptied_ms)
}

/// Whether a store can be read and has not been emptied.
pub(super) async fn is_intact(store: &Store) -> bool {
    store.get(MARKER).await.is_ok_and(|it| it == [0; 8])
}

/// The sites in whose store this voter has seen a marker.
pub(super) async fn marked_sites(service: &Service) -> BTreeSet<String> {
    let file = Setting::at(service.stores.directory(), FILE);
    let read = spawn_blocking(move || file.read()).await;
    let read = read.map_err(io::Error::other).flatten();
    read.unwrap_or_else(|error| {
        tracing::warn!(%error, "cannot tell whether an image store was emptied while the node was down");
        BTreeSet::new()
    })
}

pub(super) async fn save_marked_sites(
    service: &Service,
    sites: BTreeSet<String>,
) -> io::Result<()> {
    let file = Setting::at(service.stores.directory(), FILE);
    spawn_blocking(move || file.write(&sites)).await?
}

/// When the latest complete repair of the images began, as far as this voter knows.
pub(super) fn repaired_ms(state: &State) -> i64 {
    let reported = state.reports.values();
    let reported = reported.map(|report| report.evidence.images_repaired_ms);
    reported.fold(state.own.images_repaired_ms, i64::max)
}

/// A repair that a client requests page by page. All pages before `next` have been repaired at
/// every site since `began_ms`.
pub(super) struct Repair {
    began_ms: i64,
    next: u64,
}

/// Returns when the repair began, if this page completes it.
fn advance(repair: &mut Option<Repair>, page: u64, next: Option<u64>, now_ms: i64) -> Option<i64> {
    if page == 0 {
        *repair = Some(Repair {
            began_ms: now_ms,
            next: 0,
        });
    }
    let repair = repair.as_mut().filter(|it| page <= it.next)?;
    repair.next = repair.next.max(next.unwrap_or(0));
    next.is_none().then_some(repair.began_ms)
}

impl Service {
    pub(crate) fn has_emptied_store(&self) -> bool {
        let own = self.evidence();
        own.image_stores.iter().any(|it| it.emptied_ms > 0)
    }

    /// Records that a page, begun at `began_ms`, was repaired at every site.
    pub(crate) fn note_page_repaired(&self, page: u64, next: Option<u64>, began_ms: i64) {
        let complete = advance(&mut self.findings().repair, page, next, began_ms);
        if let Some(began_ms) = complete {
            self.note_images_repaired(began_ms);
        }
    }

    /// Records a complete repair. A store that was emptied after it began needs another.
    pub(crate) fn note_images_repaired(&self, began_ms: i64) {
        self.findings().update(|own| {
            own.images_repaired_ms = own.images_repaired_ms.max(began_ms);
            for store in &mut own.image_stores {
                if store.emptied_ms <= began_ms {
                    store.emptied_ms = 0;
                }
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::health::probe_objects::tests::store;

    #[tokio::test]
    async fn an_emptied_store_is_remembered_until_a_later_repair() {
        let (store, _root) = store();
        let steps = [
            ("the store is new", 0, 0, 0, 0),
            ("nothing has happened", 0, 10, 0, 0),
            ("a voter finds it emptied", 50, 50, 0, 50),
            ("the voter has restarted", 0, 55, 0, 50),
            ("a repair began earlier", 0, 56, 40, 50),
            ("a repair ends", 50, 61, 60, 0),
            ("the voters have restarted", 0, 70, 0, 0),
        ];
        for (step, known_ms, missing_ms, repaired_ms, expected) in steps {
            let emptied = reconcile(&store, known_ms, missing_ms, repaired_ms).await;
            assert_eq!(emptied, Ok(expected), "{step}");
            assert_eq!(is_intact(&store).await, expected == 0, "{step}");
        }
        // The store is emptied while every voter is down.
        store.delete(MARKER).await.unwrap();
        assert_eq!(reconcile(&store, 0, 80, 0).await, Ok(80));
    }

    #[test]
    fn a_repair_is_complete_only_if_no_page_was_missed() {
        let next = |page| [1, 7].into_iter().find(|it| *it > page);
        for (pages, expected) in [
            (&[0, 1, 7][..], Some(0)),
            (&[0, 1, 1, 7], Some(0)),
            (&[0, 7, 0, 1, 7], Some(2)),
            (&[0, 7], None),
            (&[1, 7], None),
            (&[0, 1, 0, 7], None),
        ] {
            let mut repair = None;
            let steps = pages.iter().zip(0..);
            let mut ends = steps.map(|(page, now)| advance(&mut repair, *page, next(*page), now));
            assert_eq!(ends.find_map(|it| it), expected, "{pages:?}");
        }
    }
}
