//! Reads stored data at a limited rate, to find damage before a request or a backup does.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use rocksdb::{DB, DEFAULT_COLUMN_FAMILY_NAME, ReadOptions};

use crate::{Fault, Stores};

/// The rate is enforced, and cancellation noticed, after this many bytes.
const SLICE_BYTES: u64 = 64 << 10;
/// An iterator keeps replaced tables on disk, so it is renewed after this many bytes.
const ITERATOR_BYTES: u64 = 64 << 20;

/// Why a scrub did not finish.
#[derive(Debug, thiserror::Error)]
pub enum ScrubError {
    /// Stored content is damaged. The caller decides whether to stop the node.
    #[error(transparent)]
    Damaged(Fault),
    /// It was cancelled, or failed for a reason other than damage.
    #[error("{0}")]
    Failed(String),
}

impl From<Fault> for ScrubError {
    fn from(fault: Fault) -> Self {
        if fault.damaged {
            Self::Damaged(fault)
        } else {
            Self::Failed(fault.to_string())
        }
    }
}

/// The rate limit of one scrub.
#[derive(Debug)]
pub struct Pace {
    rate: u64,
    unpaid: u64,
    resumed: Instant,
    cancelled: Arc<AtomicBool>,
}

struct Cancel(Arc<AtomicBool>);

impl Drop for Cancel {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

impl Pace {
    /// Runs `scrub` on a thread of low priority, at `rate` bytes per second. Dropping the future
    /// cancels it.
    ///
    /// # Errors
    /// Those of `scrub`.
    pub async fn run(
        rate: u64,
        scrub: impl FnOnce(&mut Self) -> Result<(), ScrubError> + Send + 'static,
    ) -> Result<(), ScrubError> {
        let cancel = Cancel(Arc::default());
        let mut pace = Self {
            rate,
            unpaid: 0,
            resumed: Instant::now(),
            cancelled: Arc::clone(&cancel.0),
        };
        let (sender, result) = tokio::sync::oneshot::channel();
        let thread = std::thread::Builder::new().name("scrub".to_owned());
        let started = thread.spawn(move || {
            let _ = rustix::process::nice(crate::state::NICE);
            let _ = sender.send(scrub(&mut pace));
        });
        started.map_err(|error| ScrubError::Failed(error.to_string()))?;
        let panicked = |_| ScrubError::Failed("the scrub ended without a result".to_owned());
        result.await.map_err(panicked)?
    }

    /// Counts bytes that were read, and sleeps as the rate requires. Lost time is not made up.
    pub(crate) fn spend(&mut self, bytes: usize) -> Result<(), ScrubError> {
        self.unpaid += bytes as u64;
        if self.unpaid < SLICE_BYTES {
            return Ok(());
        }
        let due = Duration::from_secs_f64(self.unpaid as f64 / self.rate as f64);
        std::thread::sleep(due.saturating_sub(self.resumed.elapsed()));
        (self.unpaid, self.resumed) = (0, Instant::now());
        if self.cancelled.load(Ordering::Relaxed) {
            return Err(ScrubError::Failed("the scrub was cancelled".to_owned()));
        }
        Ok(())
    }
}

impl Stores {
    /// Mends the key ring, and reads the log, the journal, the outbox and the access store. Blocks.
    ///
    /// # Errors
    /// [`ScrubError`].
    pub fn scrub_local(&self, pace: &mut Pace) -> Result<(), ScrubError> {
        self.repair_key_ring().map_err(ScrubError::Failed)?;
        let default = [DEFAULT_COLUMN_FAMILY_NAME];
        database("log", self.log.database(), &default, pace)?;
        self.journal.scrub(pace)?;
        self.outbox().scrub(pace)?;
        self.access.scrub(pace)
    }
}

/// Reads every record, which makes RocksDB check the checksum of every block.
pub(crate) fn database(
    store: &'static str,
    db: &DB,
    families: &[&str],
    pace: &mut Pace,
) -> Result<(), ScrubError> {
    for family in families {
        let mut from = Some(Vec::new());
        while let Some(start) = from.take() {
            let mut options = ReadOptions::default();
            options.fill_cache(false);
            let mut iterator = match db.cf_handle(family) {
                Some(family) => db.raw_iterator_cf_opt(family, options),
                None => db.raw_iterator_opt(options),
            };
            iterator.seek(start);
            let mut read = 0;
            while let Some((key, value)) = iterator.item() {
                if read >= ITERATOR_BYTES {
                    from = Some(key.to_vec());
                    break;
                }
                read += (key.len() + value.len()) as u64;
                pace.spend(key.len() + value.len())?;
                iterator.next();
            }
            let status = iterator.status();
            status.map_err(|error| Fault::of_rocksdb(store, "scrub", &error))?;
        }
    }
    Ok(())
}
