//! The file that holds a node's events. Its modification time is the node's last sign of life,
//! which dates a crash without periodic syncs. All functions block.

#![expect(clippy::disallowed_methods, reason = "in the data directory")]

use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};
use std::{fs, io};

use banyan_storage::Setting;
use banyan_wire::v1::ClusterEvent;

use crate::cluster::health::Check;
use crate::cluster::timeline::{Timeline, event};

pub(super) const FILE: &str = "history.json";

/// Kind, subject, start, end and term.
type Stored = Vec<(String, String, i64, i64, u64)>;

/// Records that the node, which has not started yet, was waiting for disk space.
pub fn note_full_disk(directory: &Path) {
    let (mut timeline, Some(alive_ms)) = read(directory) else {
        return;
    };
    let stopped = event("stopped", Check::DISK_FULL.name, alive_ms, 0);
    timeline.set_open(vec![stopped], alive_ms);
    if let Err(error) = save(directory, Some(timeline), alive_ms) {
        tracing::warn!(%error, "cannot write the cluster history");
    }
}

/// Reads the file, and adds the period for which the node did not run.
pub(super) fn load(directory: &Path, now_ms: i64) -> Timeline {
    let (mut timeline, alive_ms) = read(directory);
    if let Some(alive_ms) = alive_ms.map(|it| it.min(now_ms)) {
        let noted = timeline
            .0
            .iter()
            .find(|it| it.kind == "stopped" && it.ended_ms == 0);
        let stopped = noted
            .cloned()
            .unwrap_or_else(|| event("stopped", "", alive_ms, 0));
        timeline.set_open(vec![stopped], alive_ms);
        timeline.set_open(Vec::new(), now_ms);
    }
    timeline
}

/// The events, and the last sign of life unless the node has not run before.
fn read(directory: &Path) -> (Timeline, Option<i64>) {
    let stored = Setting::<Stored>::at(directory, FILE)
        .read()
        .unwrap_or_else(|error| {
            tracing::warn!(%error, "cannot read the cluster history; starting a new one");
            Vec::new()
        });
    let events = stored
        .into_iter()
        .map(|(kind, subject, began, ended, term)| ClusterEvent {
            term,
            ..event(&kind, &subject, began, ended)
        });
    let modified = fs::metadata(directory.join(FILE)).and_then(|it| it.modified());
    let alive = modified
        .ok()
        .and_then(|it| it.duration_since(UNIX_EPOCH).ok());
    (
        Timeline(events.collect()),
        alive.map(|it| it.as_millis() as i64),
    )
}

pub(super) fn save(directory: &Path, changed: Option<Timeline>, now_ms: i64) -> io::Result<()> {
    if let Some(Timeline(events)) = changed {
        let rows = events
            .into_iter()
            .map(|it| (it.kind, it.subject, it.began_ms, it.ended_ms, it.term));
        Setting::<Stored>::at(directory, FILE).write(&rows.collect())?;
    }
    let now = UNIX_EPOCH + Duration::from_millis(now_ms.unsigned_abs());
    fs::File::open(directory.join(FILE))?.set_modified(now)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_start_records_the_downtime_with_its_cause() {
        for cause in ["", "disk_full"] {
            let folder = tempfile::tempdir().unwrap();
            note_full_disk(folder.path());
            assert!(load(folder.path(), 1_000).0.is_empty(), "it has never run");
            let open = Timeline(vec![event("cut_off", "", 1_000, 0)]);
            save(folder.path(), Some(open), 2_000).unwrap();
            if !cause.is_empty() {
                note_full_disk(folder.path());
            }
            let expected = [
                event("cut_off", "", 1_000, 2_000),
                event("stopped", cause, 2_000, 9_000),
            ];
            assert_eq!(load(folder.path(), 9_000).0, expected);
        }
    }
}
