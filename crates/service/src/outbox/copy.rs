//! Keeps an export of the outbox current in a directory, such as one on a second disk.
//!
//! New items are appended. Any other change rewrites the file, which takes at most a tenth of the
//! time.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufReader, ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, anyhow, ensure};
use banyan_io::blocking::Resource;
use banyan_io::durable;
use banyan_wire::outbox::file::{FileError, MAGIC, Pages};
use banyan_wire::v1::{ErrorDetail, OutboxPageContent};
use tokio::time::Instant;

use super::sealing::{Reader, signer_id};
use super::{export, queue};
use crate::Service;
use crate::cluster::jobs::{Job, Outcome, Placement};

const PERIOD: Duration = Duration::from_millis(500);
const RETRY: Duration = Duration::from_secs(2);
const IO_TIMEOUT: Duration = Duration::from_secs(30);
const RUN_LIMIT: Duration = Duration::from_secs(900);
/// A file is compacted after this many appends, or after one for every so many of its items.
const APPENDS: u64 = 32;

#[derive(Clone)]
struct Target {
    path: PathBuf,
    /// One thread, so that a write that hangs cannot overtake a later one.
    disk: Resource,
}

/// What the file holds.
#[derive(Default)]
struct Written {
    bytes: u64,
    last: u64,
    items: u64,
    appends: u64,
    keys: (BTreeSet<Reader>, Option<Vec<u8>>),
    is_outdated: bool,
    rests_until: Option<Instant>,
}

impl Service {
    /// The job that keeps a copy of the open items in a directory, which must exist.
    #[must_use]
    pub fn outbox_copy_job(&self, directory: &Path) -> Job {
        let target = Target {
            path: directory.join(format!("{}.{}.outbox", self.facts.name, self.facts.id)),
            disk: Resource::new(format!("outbox copy in {}", directory.display()), 1),
        };
        let init = move || (target.clone(), None);
        Job::new(
            "outbox-copy",
            Placement::EveryNode,
            PERIOD,
            init,
            |(target, written), run| {
                Box::pin(async move {
                    // After a failure, nothing is assumed about the file.
                    let updated = target.update(run.service, written.take()).await;
                    *written =
                        updated.map_err(|it| format!("{}: {it:#}", target.path.display()))?;
                    Ok(written.as_ref().map_or(Outcome::Idle, |_| Outcome::Done))
                })
            },
        )
        .retry_after(RETRY)
        .limited_to(RUN_LIMIT)
    }
}

#[expect(clippy::needless_pass_by_value, reason = "for `map_err`")]
fn failure(detail: ErrorDetail) -> anyhow::Error {
    anyhow!("{}", detail.message)
}

#[expect(clippy::disallowed_methods, reason = "runs on a `Resource`")]
impl Target {
    async fn io<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let path = self.path.clone();
        self.disk
            .run_within(IO_TIMEOUT, move || work(&path))
            .await?
    }

    async fn update(
        &self,
        service: &Service,
        written: Option<Written>,
    ) -> anyhow::Result<Option<Written>> {
        let keys = (service.outbox_readers(), signer_id(service));
        if keys.0.is_empty() {
            ensure!(service.outbox_status(None).open == 0, export::NO_KEYS);
            return Ok(None);
        }
        let changed = queue::with(service, |it| Ok(it.take_changed()))
            .await
            .map_err(failure)?;
        // If it cannot be read, the rewrite says why.
        let length = self
            .io(|path| Ok(fs::metadata(path).ok().map(|it| it.len())))
            .await?;
        let Some(mut written) = written.filter(|it| Some(it.bytes) == length) else {
            self.set_aside_if_foreign(service).await?;
            return self.rewrite(service, keys).await.map(Some);
        };
        written.is_outdated |= changed.is_some_and(|it| it <= written.last)
            || written.keys != keys
            || written.appends > APPENDS.max(written.items / APPENDS);
        if written.is_outdated && written.rests_until < Some(Instant::now()) {
            return self.rewrite(service, keys).await.map(Some);
        }
        if changed.is_some() {
            self.append(service, &mut written).await?;
            written.appends += 1;
        }
        Ok(Some(written))
    }

    /// Renames a file with items that this outbox lacks, as after a new disk. It may be their only
    /// copy.
    async fn set_aside_if_foreign(&self, service: &Service) -> anyhow::Result<()> {
        let is_own = match self.io(read_witnesses).await.context("cannot read it")? {
            Some(pages) => {
                let check = queue::with(service, move |outbox| {
                    let witness = |sequence| outbox.tracking_at(sequence).map(export::witness);
                    Ok(pages
                        .iter()
                        .all(|it| witness(it.last).as_ref() == Some(&it.witness)))
                });
                check.await.map_err(failure)?
            }
            None => false,
        };
        if !is_own {
            let aside = self
                .path
                .with_extension(format!("{}.outbox", service.clock.now_ms()));
            let file = aside.display().to_string();
            self.io(move |path| durable::rename(path, &aside)).await?;
            tracing::warn!(
                file,
                "kept a copy of items that this outbox does not have; import it"
            );
        }
        Ok(())
    }

    async fn rewrite(
        &self,
        service: &Service,
        keys: (BTreeSet<Reader>, Option<Vec<u8>>),
    ) -> anyhow::Result<Written> {
        let began = Instant::now();
        let staged = Self {
            path: self.path.with_added_extension("new"),
            disk: self.disk.clone(),
        };
        staged
            .io(|path| durable::stage(path, 0o666, &[MAGIC]))
            .await
            .context("cannot write it")?;
        let mut written = Written {
            bytes: MAGIC.len() as u64,
            keys,
            ..Written::default()
        };
        staged.append(service, &mut written).await?;
        self.io(move |path| durable::rename(&staged.path, path))
            .await?;
        written.rests_until = Some(Instant::now() + began.elapsed() * 9);
        Ok(written)
    }

    /// Appends the open items that follow those in the file.
    async fn append(&self, service: &Service, written: &mut Written) -> anyhow::Result<()> {
        loop {
            let page = export::page(service, written.last).await.map_err(failure)?;
            let (content, frame) = (page.unverified().unwrap_or_default(), page.framed());
            written.bytes += frame.len() as u64;
            (written.last, written.items) =
                (content.last, written.items + u64::from(content.count));
            let write = self.io(move |path| {
                let mut file = File::options().append(true).open(path)?;
                file.write_all(&frame).and_then(|()| file.sync_data())
            });
            write.await.context("cannot write it")?;
            if !content.has_more {
                return Ok(());
            }
        }
    }
}

/// The pages that have items, without those. `None` if the file is damaged before its end.
#[expect(clippy::disallowed_methods, reason = "runs on a `Resource`")]
fn read_witnesses(path: &Path) -> io::Result<Option<Vec<OutboxPageContent>>> {
    let file = match File::open(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Some(Vec::new())),
        file => BufReader::new(file?),
    };
    let mut found = Vec::new();
    let read = Pages::open(file).and_then(|mut pages| {
        pages.try_for_each(|page| {
            let content = page?.content;
            found.extend((content.count > 0).then(|| OutboxPageContent {
                last: content.last,
                witness: content.witness.to_vec().into(),
                ..OutboxPageContent::default()
            }));
            Ok(())
        })
    });
    match read {
        // A crash can interrupt an append.
        Ok(()) | Err(FileError::Truncated) => Ok(Some(found)),
        Err(FileError::Format | FileError::Damaged) => Ok(None),
        Err(FileError::Io(error)) => Err(error),
    }
}
