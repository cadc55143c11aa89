//! `banyan-bench campaign`: how many persons a second get a personal identification number who were registered without, each by a command of its own.
//!
//! The registry begins with millions of numbers. Nearly all of one bucket are given out, so that a free one there is looked for long, and a tenth of those who wait
//! need one of it.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use anyhow::{Context as _, ensure};
use banyan_client::{Client, Submission, new_key};
use banyan_wire::v1::{self, command::Kind};
use clap::Args;
use serde_json::{Map, Value};

use crate::folder;
use crate::load::{self, Failure, Target};
use crate::peers::say;
use crate::persons::Persons;
use crate::results::write_json;
use crate::scale::beginning;
use crate::systems::banyan::{BATCH, VOTERS, submit_all};

/// Calls under way at once.
const CALLERS: usize = 4;
/// Share of the crowded bucket that is given out, in numbers of its million.
const CROWD: u64 = 950_000;
/// Of so many persons who wait one needs a number of that bucket.
const CROWDED_EACH: u64 = 10;

/// How many there are, and who waits.
#[derive(Args)]
pub(crate) struct Campaign {
    /// Folder of the cluster, deleted at the end
    #[arg(long, value_name = "FOLDER", default_value = "target/bench/campaign")]
    out: PathBuf,
    /// Where the figure is added
    #[arg(
        long,
        value_name = "FILE",
        default_value = "target/bench/registry.json"
    )]
    report: PathBuf,
    /// Numbers that are given out before
    #[arg(long, value_name = "COUNT", default_value_t = 5_000_000)]
    persons: u64,
    /// Persons who get one
    #[arg(long, value_name = "COUNT", default_value_t = 200_000)]
    waiting: u64,
}

/// Who waits, registered or given a number, [`BATCH`] a call.
struct Waiting {
    clients: Vec<Client>,
    persons: Arc<Persons>,
    /// Number of the next person.
    next: AtomicU64,
    /// Registered so far: now they get their numbers.
    allots: bool,
}

impl Target for Waiting {
    type Request = Vec<Submission>;

    fn request(&self, _slot: usize) -> Self::Request {
        let first = self.next.fetch_add(BATCH as u64, Ordering::Relaxed);
        let numbers = first..first + BATCH as u64;
        let submission = |number: u64| Submission {
            key: new_key(),
            command: match self.allots {
                // Records have their keys in their order, from 1.
                true => allotment(number + 1),
                false => {
                    let crowded = number.is_multiple_of(CROWDED_EACH);
                    self.persons.waiting(number, crowded)
                }
            },
        };
        numbers.map(submission).collect()
    }

    async fn call(&self, slot: usize, submissions: Self::Request) -> Result<u64, Failure> {
        submit_all(&self.clients[slot % self.clients.len()], submissions).await
    }
}

fn allotment(person_id: u64) -> v1::Command {
    v1::Command {
        office: "C06".to_owned(),
        legal_basis: v1::LegalBasis::Collection.into(),
        document: Some(v1::SourceDocument {
            kind: v1::DocumentKind::AuthorityDecision.into(),
            number: "QD-1".to_owned(),
            issued: None,
        }),
        // The crowded bucket is full of namesakes with one birth date.
        kind: Some(Kind::AllotPin(Box::new(v1::AllotPin {
            person_id,
            distinct: true,
            ..Default::default()
        }))),
    }
}

/// Begins with a population, registers others without numbers, and gives them some.
///
/// # Errors
/// That the cluster cannot be started, or that somebody gets no number.
pub(crate) async fn run(arguments: &Campaign) -> anyhow::Result<()> {
    let Campaign {
        persons: count,
        waiting,
        ..
    } = *arguments;
    ensure!(
        count >= CROWD && waiting > 0 && waiting / CROWDED_EACH < 1_000_000 - CROWD,
        "--persons are at least {CROWD}, and --waiting at most {}",
        (1_000_000 - CROWD) * CROWDED_EACH
    );
    let (_, data) = folder::of_run(&arguments.out, false)?;
    let persons = Arc::new(Persons::new()?);
    let forms = |path: &Path| persons.write_crowded_forms(path, CROWD, count);
    let mut banyan = beginning::with(data.path(), count, 1, forms).await?;
    let voters = VOTERS.map(str::to_owned);
    let batches = waiting.div_ceil(BATCH as u64);
    let mut seconds = 0.0;
    for allots in [false, true] {
        let target = Arc::new(Waiting {
            clients: banyan.streams(CALLERS)?,
            persons: Arc::clone(&persons),
            next: AtomicU64::new(count),
            allots,
        });
        let begun = Instant::now();
        let settled = load::drain(&target, CALLERS, batches).await;
        settled.map_err(|failure| anyhow::anyhow!("a command was not accepted: {failure}"))?;
        seconds = begun.elapsed().as_secs_f64();
        banyan
            .cluster
            .wait_caught_up(&voters, crate::systems::banyan::READY_WITHIN)
            .await?;
    }
    let per_second = ((batches * BATCH as u64) as f64 / seconds).round();
    add(&arguments.report, "pin_campaign_per_s", per_second)?;
    say(&format!(
        "{per_second} numbers a second, where {count} were given out before"
    ));
    Ok(())
}

/// Adds a figure to those of the country that lives.
fn add(report: &Path, name: &str, figure: f64) -> anyhow::Result<()> {
    let mut figures: Map<String, Value> = match std::fs::read(report) {
        Ok(text) => serde_json::from_slice(&text)
            .with_context(|| format!("{} holds no figures", report.display()))?,
        Err(_) => Map::new(),
    };
    figures.insert(name.to_owned(), figure.into());
    if let Some(folder) = report.parent() {
        std::fs::create_dir_all(folder)?;
    }
    write_json(report, &figures)
}
