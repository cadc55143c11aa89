//! A province that lacks everything comes back, and gets a snapshot.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use anyhow::anyhow;
use banyan_drill::cluster::{LocalCluster, wait_for};

use super::LEVEL_WITHIN;
use crate::figures::Figures;
use crate::folder::bytes;
use crate::load::{self, Window};
use crate::systems::banyan::{Banyan, Registrations, learner_site};

/// The shortest pause between two scans of the received files.
const LOOK_EVERY: Duration = Duration::from_millis(5);
/// The pause grows by `LOOK_EVERY` for each so many bytes received. Scans get slower with the
/// number of files, and must not take CPU time from the nodes that are measured.
const BYTES_PER_PAUSE: f64 = 100e6;
/// For the first byte to arrive.
const BEGUN_WITHIN: Duration = Duration::from_secs(60);

/// The node of the province.
pub(super) fn node() -> String {
    format!("{}-1", learner_site(0))
}

/// Where it receives checkpoints.
fn incoming(cluster: &LocalCluster, province: &str) -> PathBuf {
    cluster.layout().node(province).join("data/incoming")
}

/// Waits until something of a checkpoint has arrived there.
///
/// # Errors
/// That nothing does.
async fn begun(incoming: &Path) -> anyhow::Result<()> {
    wait_for::condition("a snapshot", BEGUN_WITHIN, async || match bytes(incoming) {
        0 => Err("nothing has arrived".to_owned()),
        _ => Ok(()),
    })
    .await?;
    Ok(())
}

/// How a snapshot came.
pub(crate) struct Arrival {
    bytes: u64,
    /// From the first to the last byte.
    sending: Duration,
    /// From then until the node was level: the files were verified, synced and opened, and the log behind them applied.
    pub(crate) installing: Duration,
}

impl Arrival {
    pub(crate) fn megabytes_per_second(&self) -> f64 {
        self.bytes as f64 / 1e6 / self.sending.as_secs_f64().max(1e-3)
    }
}

/// Starts an empty province. Times writes from the snapshot's first byte until it has caught up.
pub(crate) async fn join(
    banyan: &mut Banyan,
    province: &str,
    writes: &Arc<Registrations>,
    per_second: f64,
) -> anyhow::Result<(Option<Arrival>, Figures)> {
    let leader = banyan.leader().await?;
    let incoming = incoming(&banyan.cluster, province);
    let done = Arc::new(AtomicBool::new(false));
    let arriving = async {
        let arrival = arrive(&mut banyan.cluster, province, &leader).await;
        done.store(true, Ordering::Relaxed);
        arrival
    };
    let writing = async {
        begun(&incoming).await?;
        let window = Window {
            warm_up: Duration::ZERO,
            counted: LEVEL_WITHIN,
        };
        let slots = writes.clients.len();
        anyhow::Ok(load::open_until(writes, slots, per_second, window, Arc::clone(&done)).await)
    };
    let (arrival, figures) = tokio::join!(arriving, writing);
    Ok((arrival?, figures?))
}

/// Starts the node and waits until it has applied what the leader has. None if it came by the log.
///
/// # Errors
/// That it does not.
async fn arrive(
    cluster: &mut LocalCluster,
    province: &str,
    leader: &str,
) -> anyhow::Result<Option<Arrival>> {
    let looking = Looking::at(incoming(cluster, province));
    cluster.start_node(province)?;
    let both = [province.to_owned(), leader.to_owned()];
    let level = cluster.wait_caught_up(&both, LEVEL_WITHIN).await;
    let ended = Instant::now();
    let seen = looking.end()?;
    level?;
    Ok(seen.map(|seen| Arrival {
        bytes: seen.bytes,
        sending: seen.last - seen.first,
        installing: ended - seen.last,
    }))
}

/// Of a folder that grows.
#[derive(Debug, Clone, Copy)]
struct Seen {
    bytes: u64,
    first: Instant,
    /// When it was seen to have grown for the last time.
    last: Instant,
}

/// A thread that polls the size of the received files, because the node does not report it.
struct Looking {
    ends: Arc<AtomicBool>,
    thread: JoinHandle<Option<Seen>>,
}

impl Looking {
    fn at(folder: PathBuf) -> Looking {
        let ends = Arc::new(AtomicBool::new(false));
        let ended = Arc::clone(&ends);
        let thread = std::thread::spawn(move || {
            let mut seen: Option<Seen> = None;
            while !ended.load(Ordering::Relaxed) {
                let (bytes, now) = (bytes(&folder), Instant::now());
                if bytes > seen.map_or(0, |seen| seen.bytes) {
                    let first = seen.map_or(now, |seen| seen.first);
                    seen = Some(Seen {
                        bytes,
                        first,
                        last: now,
                    });
                }
                std::thread::sleep(LOOK_EVERY.mul_f64(1.0 + bytes as f64 / BYTES_PER_PAUSE));
            }
            seen
        });
        Looking { ends, thread }
    }

    fn end(self) -> anyhow::Result<Option<Seen>> {
        self.ends.store(true, Ordering::Relaxed);
        let seen = self.thread.join();
        seen.map_err(|_| anyhow!("looking at what arrives has failed"))
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn what_arrives_is_seen_until_it_has_been_put_in_its_place() {
        let data = tempfile::tempdir().unwrap();
        let incoming = data.path().join("incoming");
        let looking = Looking::at(incoming.clone());
        fs::create_dir_all(incoming.join("7")).unwrap();
        fs::write(incoming.join("7/table"), vec![7; 1_000]).unwrap();
        std::thread::sleep(20 * LOOK_EVERY);
        fs::rename(&incoming, data.path().join("state")).unwrap();
        let seen = looking.end().unwrap().unwrap();
        assert_eq!(seen.bytes, 1_000);
        assert!(seen.last >= seen.first);

        let nothing = Looking::at(incoming);
        assert!(nothing.end().unwrap().is_none());
    }
}
