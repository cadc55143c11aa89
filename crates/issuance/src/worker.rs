//! The production worker: leases approved files, writes their packages and records them.
//!
//! Each lease has a new serial, and the registry accepts a package only for the latest. The worker
//! can therefore be killed or paused at any point without causing a second valid card.

use std::error::Error as _;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use banyan_card::image::check_decoder;
use banyan_card::{Package, ProduceError, ProduceOptions, Signer, TrustError};
use banyan_client::{CallError, Client, Submission, new_key};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, CardState, CardStep};
use futures::future::{BoxFuture, join_all};
use schemars::JsonSchema;
use serde::Serialize;
use time::OffsetDateTime;
use tokio::task::JoinSet;

use crate::job::{Job, PURPOSE, full, read_card};
use crate::requests::{self, CARD_FILE};
use crate::revocation::Standing;
use crate::spoiled::{self, Sweeper};
use crate::spool::Spool;

/// Threads that render, sign and sync packages.
const THREADS: usize = 8;
/// Problems listed in one report. Further ones are only counted.
const PROBLEMS_MAX: usize = 100;

/// The settings of a worker.
#[derive(Debug, Clone)]
pub struct Options {
    /// Receives one directory per card, named by its serial.
    pub out: PathBuf,
    /// The code of the production office.
    pub office: String,
    /// Only this province's files; empty for all.
    pub province: String,
    /// Files leased together.
    pub batch: u32,
    /// The time after which another worker may take over a file.
    pub lease_seconds: u32,
}

/// The result of one pass over the queue.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct Report {
    /// Packages published.
    pub produced: u64,
    /// Packages deleted because their serial was spoiled or their file closed.
    pub discarded: u64,
    /// Files skipped because a lease on them has not expired.
    pub leased: u64,
    /// Files skipped because a biometric finding stops them.
    pub stopped: u64,
    /// Files that could not be produced.
    pub failed: u64,
    /// The first of those.
    pub problems: Vec<Problem>,
}

/// Why one file was not produced.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Problem {
    /// The file number.
    pub card: u64,
    /// The cause, without personal data.
    pub message: String,
}

impl Report {
    pub(crate) fn fail(&mut self, card: u64, message: String) {
        self.failed += 1;
        if self.problems.len() < PROBLEMS_MAX {
            self.problems.push(Problem { card, message });
        }
    }
}

/// Why a pass stopped. It is always safe to run the worker again.
#[derive(Debug, thiserror::Error)]
pub enum WorkerError {
    /// A call to the registry failed.
    #[error(transparent)]
    Call(#[from] CallError),
    /// The signer failed.
    #[error(transparent)]
    Signer(ProduceError),
    /// The output directory cannot be read or written.
    #[error("cannot use the output directory")]
    Output(#[from] io::Error),
}

/// A production worker with exclusive use of its output directory.
pub struct Worker {
    client: Client,
    signer: Arc<Signer>,
    spool: Arc<Spool>,
    options: Options,
    card_options: ProduceOptions,
    sweeper: Sweeper,
}

impl Worker {
    /// Creates and locks the output directory.
    ///
    /// # Errors
    /// The directory is unusable or another worker has it.
    pub fn open(client: Client, signer: Signer, options: Options) -> Result<Self, WorkerError> {
        let spool = Arc::new(Spool::open(&options.out)?);
        Ok(Self {
            client,
            signer: Arc::new(signer),
            spool,
            options,
            card_options: ProduceOptions::default(),
            sweeper: Sweeper::default(),
        })
    }

    /// Sets the options of every card, such as the printer's key.
    #[must_use]
    pub fn with_card_options(mut self, options: ProduceOptions) -> Self {
        self.card_options = options;
        self
    }

    /// Finishes what an earlier run left, removes spoiled packages, then produces every available
    /// file, earliest deadline first.
    ///
    /// # Errors
    /// See [`WorkerError`].
    pub fn pass(&mut self) -> BoxFuture<'_, Result<Report, WorkerError>> {
        Box::pin(async move {
            let mut report = Report::default();
            self.recover(&mut report).await?;
            self.sweeper
                .sweep(&self.client, &self.spool, &mut report)
                .await?;
            let mut request = v1::ListCardsRequest {
                states: vec![CardState::Approved.into(), CardState::Printing.into()],
                province: self.options.province.clone(),
                limit: self.options.batch,
                consistency: requests::linearizable(),
                purpose: PURPOSE.to_owned(),
                ..Default::default()
            };
            loop {
                let page = self.client.list_cards(None, request.clone()).await?.answer;
                for card in &page.cards {
                    spoiled::remove(card, &self.spool, &mut report);
                }
                let (standing, lease) =
                    (Standing::of(&self.signer, &page), self.lease_terms(&page));
                let jobs = self.fetch(page.cards, &mut report).await?;
                if !jobs.is_empty() {
                    // Below feature level 5, a lease cannot name the key.
                    if standing == Standing::Revoked {
                        return Err(signer_revoked());
                    }
                    self.check_signer().await?;
                    // Without a decoder, every lease would spoil a serial.
                    let checked = tokio::task::spawn_blocking(check_decoder).await;
                    if let Err(error) = checked.map_err(io::Error::other)? {
                        for job in jobs {
                            report.fail(job.card.card, error.to_string());
                        }
                        return Ok(report);
                    }
                }
                let leased = self.lease(jobs, &lease, &mut report).await?;
                let results = self.render(leased, &mut report).await?;
                self.record(results, &mut report).await?;
                self.recover(&mut report).await?;
                if page.cursor.is_empty() {
                    return Ok(report);
                }
                request.cursor = page.cursor;
            }
        })
    }

    /// Runs before each lease, so that an absent token or a revoked signer spoils no serials.
    async fn check_signer(&self) -> Result<(), WorkerError> {
        let signer = Arc::clone(&self.signer);
        let checked = tokio::task::spawn_blocking(move || signer.check()).await;
        checked
            .map_err(io::Error::other)?
            .map_err(|error| WorkerError::Signer(ProduceError::Signer(error)))
    }

    /// Runs before the lease, so that an unreachable image store spoils no serials.
    async fn fetch(
        &self,
        mut cards: Vec<v1::Card>,
        report: &mut Report,
    ) -> Result<Vec<Job>, WorkerError> {
        // These wait for the centre, and stay in the queue.
        report.stopped += cards.extract_if(.., |card| card.stopped_by != 0).count() as u64;
        let now_ms = OffsetDateTime::now_utc().unix_timestamp_nanos() / 1_000_000;
        report.leased += cards
            .extract_if(.., |card| i128::from(card.lease_until_ms) > now_ms)
            .count() as u64;
        // Such a file stays in the queue for a signer with a longer certificate.
        cards.retain(|card| {
            self.signer
                .check_card_expiry(card.expires.and_then(full))
                .map_err(|error| report.fail(card.card, error.to_string()))
                .is_ok()
        });
        let fetched = join_all(cards.iter().map(|card| Job::fetch(&self.client, card))).await;
        // If other files can be read, an unavailable one is no reason to stop.
        let store_works = fetched.iter().any(Result::is_ok);
        let mut jobs = Vec::new();
        for (card, job) in cards.iter().zip(fetched) {
            match job {
                Err(error)
                    if error.code() == Some(Code::ImageNotStored)
                        || store_works && error.code() == Some(Code::ImageStoreUnavailable) =>
                {
                    report.fail(card.card, error.to_string())
                }
                job => jobs.extend(job?),
            }
        }
        Ok(jobs)
    }

    /// A lease names the signer, because a worker with another one may recover the package. It
    /// states as much as the cluster's feature level records.
    fn lease_terms(&self, page: &v1::ListCardsResponse) -> v1::CardCommand {
        let mut terms = v1::CardCommand {
            lease_seconds: self.options.lease_seconds,
            ..requests::step("", CardStep::Lease)
        };
        if page.records_signers {
            terms.signer = self.signer.id();
        }
        if page.records_specimens {
            terms.specimen = Some(self.signer.is_specimen());
            terms.signer_key = self.signer.key_id();
        }
        terms
    }

    async fn lease(
        &self,
        jobs: Vec<Job>,
        terms: &v1::CardCommand,
        report: &mut Report,
    ) -> Result<Vec<(Job, u64)>, WorkerError> {
        let lease = |job: &Job| v1::CardCommand {
            pin: job.card.pin.clone(),
            card: job.card.card,
            expected_version: job.card.version,
            ..terms.clone()
        };
        let steps: Vec<_> = jobs.iter().map(lease).collect();
        let mut leased = Vec::new();
        for (job, outcome) in jobs.into_iter().zip(self.submit(&steps).await?) {
            match outcome {
                Ok(outcome) => leased.push((job, outcome.serial)),
                // Another worker was first, or the person's record changed.
                Err(rejected) if rejected.code == Code::VersionConflict.label() => {}
                Err(rejected) if is_signer_revoked(&rejected) => return Err(signer_revoked()),
                Err(rejected) => report.fail(job.card.card, rejected.message),
            }
        }
        Ok(leased)
    }

    /// Writes the packages and returns the step that reports each result.
    async fn render(
        &self,
        mut leased: Vec<(Job, u64)>,
        report: &mut Report,
    ) -> Result<Vec<v1::CardCommand>, WorkerError> {
        let mut threads = JoinSet::new();
        let share = leased.len().div_ceil(THREADS);
        while !leased.is_empty() {
            let jobs = leased.split_off(leased.len().saturating_sub(share));
            let (signer, spool) = (Arc::clone(&self.signer), Arc::clone(&self.spool));
            let options = self.card_options.clone();
            threads.spawn_blocking(move || {
                let (mut steps, mut undecoded) = (Vec::new(), Vec::new());
                for (job, serial) in jobs {
                    match job.produce(serial, &signer, &options) {
                        Ok(result) => steps.push(write_package(&job, serial, result, &spool)?),
                        // The file is not at fault. It is taken again when its lease expires.
                        Err(error) => undecoded.push((job.card.card, error)),
                    }
                }
                Ok::<_, WorkerError>((steps, undecoded))
            });
        }
        let mut all = Vec::new();
        for result in threads.join_all().await {
            let (steps, undecoded) = result?;
            all.extend(steps);
            for (card, error) in undecoded {
                report.fail(card, error.to_string());
            }
        }
        Ok(all)
    }

    /// Reports results and publishes the accepted packages. Rejected ones stay pending.
    async fn record(
        &self,
        steps: Vec<v1::CardCommand>,
        report: &mut Report,
    ) -> Result<(), WorkerError> {
        let outcomes = self.submit(&steps).await?;
        for (step, outcome) in steps.into_iter().zip(outcomes) {
            if step.step() == CardStep::Return {
                report.fail(step.card, step.reason);
            } else if let Err(rejected) = outcome {
                // A lost lease is routine: recovery discards the package.
                if rejected.code != Code::CardRefused.label() {
                    report.fail(step.card, rejected.message);
                }
            } else {
                self.spool.publish(step.serial)?;
                report.produced += 1;
            }
        }
        Ok(())
    }

    /// Reconciles the pending packages with the registry.
    async fn recover(&self, report: &mut Report) -> Result<(), WorkerError> {
        let mut unreported = Vec::new();
        for (serial, digest) in self.spool.pending()? {
            let foreign = || {
                io::Error::other(format!(
                    "pending package {serial} is not from this registry"
                ))
            };
            let card = read_card(&self.client, serial / 100)
                .await?
                .ok_or_else(foreign)?;
            match card.state() {
                _ if card.signer_revoked => {
                    self.spool.discard(serial)?;
                    report.discarded += 1;
                }
                CardState::Printing if card.serial == serial => unreported.push(v1::CardCommand {
                    digest: digest.into(),
                    ..step(&card, CardStep::Produce, serial)
                }),
                CardState::Produced | CardState::Active | CardState::Held
                    if card.digest == digest =>
                {
                    self.spool.publish(serial)?;
                    report.produced += 1;
                }
                _ => {
                    self.spool.discard(serial)?;
                    report.discarded += 1;
                }
            }
        }
        self.record(unreported, report).await
    }

    async fn submit(
        &self,
        steps: &[v1::CardCommand],
    ) -> Result<Vec<Result<v1::CardOutcome, v1::Rejected>>, CallError> {
        if steps.is_empty() {
            return Ok(Vec::new());
        }
        let submission = |step: &v1::CardCommand| Submission {
            key: new_key(),
            command: requests::command(&self.options.office, CARD_FILE, step.clone()),
        };
        let submissions = steps.iter().map(submission).collect();
        let answers = Box::pin(self.client.submit_batch(submissions))
            .await?
            .answers;
        answers
            .into_iter()
            .map(|answer| answer.map(requests::accepted))
            .collect()
    }
}

fn is_signer_revoked(rejected: &v1::Rejected) -> bool {
    let mut causes = rejected.causes.iter();
    causes.any(|it| it.reason == "card.signer_revoked")
}

fn signer_revoked() -> WorkerError {
    WorkerError::Signer(ProduceError::Signer(TrustError::Revoked.into()))
}

fn step(card: &v1::Card, step: CardStep, serial: u64) -> v1::CardCommand {
    v1::CardCommand {
        card: card.card,
        serial,
        ..requests::step(&card.pin, step)
    }
}

/// A file whose data cannot be printed goes back to its office.
fn write_package(
    job: &Job,
    serial: u64,
    produced: Result<Package, ProduceError>,
    spool: &Spool,
) -> Result<v1::CardCommand, WorkerError> {
    match produced {
        Ok(package) => {
            package
                .write(spool.path(serial))
                .map_err(io::Error::other)?;
            Ok(v1::CardCommand {
                digest: package.digest().to_vec().into(),
                ..step(&job.card, CardStep::Produce, serial)
            })
        }
        Err(error) if error.is_signer() => Err(WorkerError::Signer(error)),
        Err(error) => Ok(v1::CardCommand {
            reason: return_reason(&error),
            ..step(&job.card, CardStep::Return, serial)
        }),
    }
}

/// Includes the cause, which tells the office what to capture again.
fn return_reason(error: &ProduceError) -> String {
    match error.source() {
        Some(cause) => format!("returned by production: {error}: {cause}"),
        None => format!("returned by production: {error}"),
    }
}

#[cfg(test)]
mod tests {
    use banyan_card::image::ImageError;

    use super::*;

    #[test]
    fn a_returned_file_says_what_is_wrong_with_its_image() {
        let reason = return_reason(&ProduceError::Portrait(ImageError::BlankPortrait));
        assert!(reason.contains("portrait is blank"), "{reason}");
    }
}
