//! The importer: rows of a file become commands, batches of commands go through the replicated path, many at once.
//!
//! Every row has an idempotency key that depends on the run's start and the row alone, so a run that was broken off, and a batch whose answer was
//! lost, are sent again without a second effect. Progress is told in the order of the file: everything up to
//! [`Progress::end_offset`] is settled, and a later run may start there.

mod loader;
mod reject;
mod window;

use std::collections::VecDeque;
use std::io;
use std::iter::Peekable;
use std::num::NonZeroU64;
use std::time::{Duration, Instant, SystemTime};

use banyan_client::{CallError, Client, Submission, SubmitOptions, new_key};
use banyan_domain::values::limits::KEY_WINDOW_MS;
use banyan_domain::{IdempotencyKey, ImportId, Timestamp};
use banyan_wire::{household_of_row, v1};
use futures::future::{BoxFuture, FutureExt as _, TryFutureExt as _, ready};
use tokio::task::JoinHandle;

use crate::{extends_batch, forms};

pub use loader::{Loader, LoaderError, Loading};
pub use reject::Reject;
use reject::{RowMark, refused, settle_outcome, unreadable};
use window::Window;

/// Rows in one call at most: the protocol's bound.
pub const BATCH_ROWS_MAX: usize = 1000;
/// Calls that may be under way at once.
pub const IN_FLIGHT_MAX: usize = 128;

/// One row of a file, read or unreadable.
#[derive(Debug, Clone)]
pub struct Row {
    /// From 1, as an editor counts.
    pub line: u64,
    /// Bytes of the file up to the end of this row.
    pub end_offset: u64,
    /// The form's number, or empty.
    pub form: String,
    /// The same whenever this row of this file is sent.
    pub key: IdempotencyKey,
    pub content: Result<v1::Command, Vec<Fault>>,
}

/// What is wrong with one field of a row.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fault {
    pub field: String,
    pub message: String,
}

/// Who takes the rows.
#[derive(Debug, Clone)]
pub enum Taker {
    /// A registry that runs.
    Registry(Client),
    /// The program that fills one before it ever ran.
    Loader(Loader),
}

impl Taker {
    /// The same taker, marking every registration as part of an import.
    #[must_use]
    pub fn for_import(mut self, import: ImportId) -> Self {
        match &mut self {
            Self::Registry(client) => *client = client.for_import(import),
            Self::Loader(loader) => loader.1 = Some(import),
        }
        self
    }
}

/// The id of the import of some content, such as a file's hash, under keys made at a time. A run
/// that resumes or repeats an import has the same id.
pub fn import_id(content: &[u8], made: Timestamp) -> ImportId {
    let hash = blake3::Hasher::new()
        .update(content)
        .update(&made.get().to_be_bytes())
        .finalize();
    let number = u64::from_be_bytes(std::array::from_fn(|at| hash.as_bytes()[at]));
    ImportId(NonZeroU64::new(number).unwrap_or(NonZeroU64::MIN))
}

impl From<Client> for Taker {
    fn from(client: Client) -> Self {
        Self::Registry(client)
    }
}

impl From<Loader> for Taker {
    fn from(loader: Loader) -> Self {
        Self::Loader(loader)
    }
}

/// How far an import is.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Progress {
    /// Rows with a definite outcome.
    pub settled: u64,
    /// Rows that are in the registry now.
    pub imported: u64,
    /// Of those, rows that were in it before this run sent them.
    pub replayed: u64,
    /// Rows that were refused or could not be read.
    pub rejected: u64,
    /// Of the imported rows, those that were registered before the import and have not changed.
    pub same: u64,
    /// Of the imported rows, those that differ only in what has changed since they were written.
    pub stale: u64,
    /// Rows with new values for a registered person, whether entered or refused.
    pub changed: u64,
    /// Of the rejected rows, those that an officer must decide on.
    pub ambiguous: u64,
    /// Of the ambiguous rows, the new ones that may be of a person anywhere in the country.
    pub queried: u64,
    /// Rows that wait for the centre. They are neither imported nor rejected.
    pub referred: u64,
    /// The last settled row's line.
    pub line: u64,
    /// Everything up to this byte of the file is settled.
    pub end_offset: u64,
}

/// How to import.
#[derive(Debug, Clone)]
pub struct Options {
    /// Rows in one call, 1 to 1000. A call also takes the rest of its last household.
    pub batch_rows: usize,
    /// The most calls in flight. Fewer are sent while the registry answers slowly.
    pub in_flight: usize,
    /// How long one batch is tried again before the import gives up.
    pub patience: Duration,
    /// The node to which batches go first; `None`: to the one that led last.
    pub first: Option<String>,
    /// Keep the number of every so-manieth imported person, for those who read some of them afterwards; 0: of none.
    pub sample_every: u64,
    /// Ask what would happen, and write nothing.
    pub dry_run: bool,
}

impl Default for Options {
    fn default() -> Self {
        Options {
            batch_rows: 500,
            in_flight: 8,
            patience: Duration::from_secs(120),
            first: None,
            sample_every: 0,
            dry_run: false,
        }
    }
}

impl Options {
    /// For `banyand load`, which answers many batches at a time.
    pub fn offline() -> Options {
        Options {
            batch_rows: BATCH_ROWS_MAX,
            in_flight: IN_FLIGHT_MAX,
            ..Options::default()
        }
    }
}

/// What an import did.
#[derive(Debug, Clone)]
pub struct Summary {
    pub progress: Progress,
    pub elapsed: Duration,
    /// Numbers of some imported persons, see [`Options::sample_every`].
    pub sample: Vec<Pin>,
}

impl Summary {
    /// Rows imported for each second of the run.
    pub fn imported_per_second(&self) -> f64 {
        self.progress.imported as f64 / self.elapsed.as_secs_f64().max(0.001)
    }
}

/// Why an import stopped. What is settled stays settled; the next run goes on from there.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    #[error(
        "batches hold 1 to {BATCH_ROWS_MAX} rows, not {rows}, and 1 to {IN_FLIGHT_MAX} are in flight at once, not {in_flight}"
    )]
    Options { rows: usize, in_flight: usize },
    #[error("cannot read past line {line}")]
    Read {
        line: u64,
        #[source]
        source: io::Error,
    },
    #[error("cannot save the progress at line {line}")]
    Observe {
        line: u64,
        #[source]
        source: io::Error,
    },
    #[error("rows {from} to {to} could not be processed")]
    Submit {
        from: u64,
        to: u64,
        #[source]
        source: Box<CallError>,
    },
    #[error("rows {from} to {to} could not be loaded")]
    Load {
        from: u64,
        to: u64,
        #[source]
        source: LoaderError,
    },
    #[error("the task that sent rows {from} to {to} was lost")]
    Lost { from: u64, to: u64 },
    #[error("the row receiver has stopped")]
    NoTaker,
}

/// When the keys of a file's rows are said to be made: when the file was last changed, so that the same file gives the same keys
/// again, or now, where that is unknown or so long ago that keys might expire while the import goes on.
pub fn keys_made(changed: Option<SystemTime>) -> Timestamp {
    let changed = changed
        .and_then(|changed| changed.duration_since(SystemTime::UNIX_EPOCH).ok())
        .and_then(|since| i64::try_from(since.as_millis()).ok());
    still_good(changed.map(Timestamp), new_key().made())
}

/// The time, unless half the window of keys has passed since, or it is yet to come.
pub fn still_good(made: Option<Timestamp>, now: Timestamp) -> Timestamp {
    made.filter(|made| (now.get() - KEY_WINDOW_MS / 2..=now.get()).contains(&made.get()))
        .unwrap_or(now)
}

/// Gets a row's line and outcome.
type Each<'a> = &'a mut (dyn FnMut(u64, &v1::Outcome) + Send);

/// Sends all rows, batch after batch, several at once and in turn to the takers given. In the order
/// of the file, `observe` gets the progress and the rejected rows, and `each` gets every outcome.
///
/// # Errors
/// [`ImportError`] for the first error. Batches in flight finish first, and those before the
/// failed one are reported.
pub async fn run(
    takers: &[Taker],
    rows: impl Iterator<Item = io::Result<Row>>,
    options: &Options,
    observe: &mut (dyn FnMut(&Progress, &[Reject]) -> io::Result<()> + Send),
    each: Each<'_>,
) -> Result<Summary, ImportError> {
    if !(1..=BATCH_ROWS_MAX).contains(&options.batch_rows)
        || !(1..=IN_FLIGHT_MAX).contains(&options.in_flight)
    {
        let (rows, in_flight) = (options.batch_rows, options.in_flight);
        return Err(ImportError::Options { rows, in_flight });
    }
    if takers.is_empty() {
        return Err(ImportError::NoTaker);
    }
    let start = Instant::now();
    let mut rows = rows.peekable();
    let mut progress = Progress::default();
    let mut sample = Sample {
        every: options.sample_every,
        pins: Vec::new(),
    };
    let mut under_way: VecDeque<Batch> = VecDeque::new();
    let mut sent = 0;
    let mut exhausted = false;
    let is_offline = matches!(takers[0], Taker::Loader(_));
    let mut window = Window::new(options.in_flight, !is_offline);
    loop {
        while !exhausted && under_way.len() < window.size() {
            let batch = gather(&mut rows, options.batch_rows, progress.line)?;
            exhausted = batch.len() < options.batch_rows;
            if !batch.is_empty() {
                let taker = takers[sent % takers.len()].clone();
                sent += 1;
                under_way.push_back(Batch::send(taker, batch, options));
            }
        }
        // The oldest first: progress is told in the order of the file.
        let Some(batch) = under_way.pop_front() else {
            break;
        };
        let sent_at = batch.sent_at;
        let rejects = batch.settle(&mut progress, &mut sample, each).await?;
        window.answered(sent_at.elapsed());
        observe(&progress, &rejects).map_err(|source| ImportError::Observe {
            line: progress.line,
            source,
        })?;
    }
    Ok(Summary {
        progress,
        elapsed: start.elapsed(),
        sample: sample.pins,
    })
}

fn gather(
    rows: &mut Peekable<impl Iterator<Item = io::Result<Row>>>,
    count: usize,
    line: u64,
) -> Result<Vec<Row>, ImportError> {
    let mut batch = Vec::with_capacity(count);
    for row in rows.by_ref().take(count) {
        batch.push(row.map_err(|source| ImportError::Read { line, source })?);
    }
    let has_households =
        (batch.iter().flat_map(|it| &it.content)).any(|it| household_of_row(it).is_some());
    while has_households && (count..BATCH_ROWS_MAX).contains(&batch.len()) {
        let extra = batch.len() - count;
        let follows = |row: &Row| extends_batch(row.content.as_ref().ok(), extra);
        match rows.next_if(|it| it.as_ref().is_ok_and(follows)) {
            Some(Ok(row)) => batch.push(row),
            _ => break,
        }
    }
    Ok(batch)
}

/// Numbers of some of the imported persons.
struct Sample {
    every: u64,
    pins: Vec<Pin>,
}

impl Sample {
    fn take(&mut self, outcome: &v1::Outcome, imported: u64) {
        if let Some(v1::outcome::Result::Accepted(accepted)) = &outcome.result
            && self.every > 0
            && imported.is_multiple_of(self.every)
        {
            self.pins.push(Pin(accepted.pin.clone()));
        }
    }
}

type Answers = Vec<Result<v1::Outcome, CallError>>;

/// Why a batch has no answers.
enum Unsettled {
    Call(CallError),
    Load(LoaderError),
}

struct Batch {
    sent_at: Instant,
    marks: Vec<RowMark>,
    answers: JoinHandle<Result<Answers, Unsettled>>,
}

impl Drop for Batch {
    fn drop(&mut self) {
        self.answers.abort();
    }
}

impl Batch {
    fn send(taker: Taker, rows: Vec<Row>, options: &Options) -> Batch {
        let mut marks = Vec::with_capacity(rows.len());
        let mut submissions = Vec::with_capacity(rows.len());
        for row in rows {
            let faults = match row.content {
                Ok(command) => {
                    submissions.push(Submission {
                        key: row.key,
                        command,
                    });
                    None
                }
                Err(faults) => Some(faults),
            };
            marks.push(RowMark {
                line: row.line,
                end_offset: row.end_offset,
                form: row.form,
                faults,
            });
        }
        let options = SubmitOptions {
            deadline: Some(options.patience),
            first: options.first.clone(),
            dry_run: options.dry_run,
        };
        #[expect(
            clippy::disallowed_methods,
            reason = "held by the batch: awaited in `settle`, aborted when the batch is dropped"
        )]
        let answers = tokio::spawn(settling(taker, submissions, options));
        Batch {
            sent_at: Instant::now(),
            marks,
            answers,
        }
    }

    fn failed(&self, source: Unsettled) -> ImportError {
        let (from, to) = self.lines();
        match source {
            Unsettled::Call(source) => {
                let source = Box::new(source);
                ImportError::Submit { from, to, source }
            }
            Unsettled::Load(source) => ImportError::Load { from, to, source },
        }
    }

    fn lines(&self) -> (u64, u64) {
        (
            self.marks.first().map_or(0, |mark| mark.line),
            self.marks.last().map_or(0, |mark| mark.line),
        )
    }

    async fn settle(
        mut self,
        progress: &mut Progress,
        sample: &mut Sample,
        each: Each<'_>,
    ) -> Result<Vec<Reject>, ImportError> {
        let answers = match (&mut self.answers).await {
            Ok(Ok(answers)) => answers,
            Ok(Err(error)) => return Err(self.failed(error)),
            Err(_) => {
                let (from, to) = self.lines();
                return Err(ImportError::Lost { from, to });
            }
        };
        let mut answers = answers.into_iter();
        let mut rejects = Vec::new();
        for mark in &self.marks {
            let before = rejects.len();
            match &mark.faults {
                Some(faults) => rejects.extend(unreadable(mark, faults)),
                None => match answers.next() {
                    Some(Ok(outcome)) => {
                        settle_outcome(mark, &outcome, progress, &mut rejects);
                        sample.take(&outcome, progress.imported);
                        each(mark.line, &outcome);
                    }
                    Some(Err(CallError::Refused { detail, .. })) => {
                        rejects.extend(refused(mark, &detail));
                    }
                    Some(Err(error)) => return Err(self.failed(Unsettled::Call(error))),
                    None => {
                        let (from, to) = self.lines();
                        return Err(ImportError::Lost { from, to });
                    }
                },
            }
            progress.rejected += u64::from(rejects.len() > before);
            progress.settled += 1;
            progress.line = mark.line;
            progress.end_offset = mark.end_offset;
        }
        Ok(rejects)
    }
}

/// Has a batch settled by whoever takes it. A loader gets it by the call itself: it has to apply batches in the order of the file.
fn settling(
    taker: Taker,
    submissions: Vec<Submission>,
    options: SubmitOptions,
) -> BoxFuture<'static, Result<Answers, Unsettled>> {
    match taker {
        _ if submissions.is_empty() => ready(Ok(Vec::new())).boxed(),
        Taker::Registry(client) => submit(client, submissions, options)
            .map_err(Unsettled::Call)
            .boxed(),
        Taker::Loader(loader) => loader.settle(submissions).map_err(Unsettled::Load).boxed(),
    }
}

/// Sends one batch until every row has a definite answer or patience ends.
async fn submit(
    client: Client,
    submissions: Vec<Submission>,
    options: SubmitOptions,
) -> Result<Answers, CallError> {
    let first_sent = new_key().made();
    let batch = client
        .submit_batch_with(submissions.clone(), &options)
        .await?;
    let is_retried = batch.stats.retries() > 0 || batch.answers.iter().any(is_open);
    let mut answers = settle_stragglers(&client, &submissions, batch.answers, options).await?;
    if is_retried {
        clear_own_replays(&mut answers, first_sent);
    }
    Ok(answers)
}

fn is_open(answer: &Result<v1::Outcome, CallError>) -> bool {
    answer.as_ref().is_err_and(CallError::is_retryable)
}

/// Counts a row as new if an unanswered attempt of this batch registered it.
///
/// An earlier run used the same keys, so only the time of the decision tells the two apart. Clock
/// skew between this machine and the leader can therefore miscount the rows of a retried batch.
fn clear_own_replays(answers: &mut Answers, first_sent: Timestamp) {
    for outcome in answers.iter_mut().flatten() {
        outcome.replayed &= outcome.time_ms < first_sent.get();
    }
}

/// Rows whose answer was not definite, in a batch whose others were: sent again with their keys, until they are.
async fn settle_stragglers(
    client: &Client,
    submissions: &[Submission],
    mut answers: Answers,
    mut options: SubmitOptions,
) -> Result<Answers, CallError> {
    let end = Instant::now() + options.deadline.unwrap_or_default();
    loop {
        let open: Vec<usize> = answers
            .iter()
            .enumerate()
            .filter(|(_, answer)| is_open(answer))
            .map(|(index, _)| index)
            .collect();
        if open.is_empty() || Instant::now() >= end {
            return Ok(answers);
        }
        let again = open
            .iter()
            .map(|index| submissions[*index].clone())
            .collect();
        options.deadline = Some(end.saturating_duration_since(Instant::now()));
        let settled = client.submit_batch_with(again, &options).await?.answers;
        for (index, answer) in open.into_iter().zip(settled) {
            answers[index] = answer;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// A personal identification number as the registry told it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Pin(pub String);

impl std::fmt::Debug for Pin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Pin(…)")
    }
}

/// A row of forms as the importer takes it, under a key made at a time.
pub fn importable(row: forms::Row, made: Timestamp) -> Row {
    Row {
        line: row.line,
        end_offset: row.end_offset,
        form: row.form_number,
        key: IdempotencyKey::new(made, row.key_bits),
        content: row.content.map_err(|faults| {
            faults
                .into_iter()
                .map(|fault| Fault {
                    field: fault.column,
                    message: fault.reason.to_string(),
                })
                .collect()
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_retried_row_was_present_only_if_decided_before_its_batch_was_sent() {
        // A row that matches another list's record has no decision, and so the time 0.
        for (time_ms, was_present) in [(0, true), (999, true), (1_000, false), (9_000, false)] {
            let mut answers = vec![Ok(v1::Outcome {
                replayed: true,
                time_ms,
                ..Default::default()
            })];
            clear_own_replays(&mut answers, Timestamp(1_000));
            assert_eq!(answers[0].as_ref().unwrap().replayed, was_present);
        }
    }

    #[test]
    fn keys_are_of_the_time_of_a_young_file_and_else_of_now() {
        let now = Timestamp(1_790_000_000_000);
        let ago = |ms: i64| Timestamp(now.get() - ms);
        let half = KEY_WINDOW_MS / 2;
        assert_eq!(still_good(Some(ago(half)), now), ago(half));
        for none in [None, Some(ago(half + 1)), Some(ago(-1))] {
            assert_eq!(still_good(none, now), now);
        }
    }
}
