//! Banyan's side of `make bench-duplicates`, which `duplicates/compare.py` drives.
//!
//! Records are tab-separated lines with a header: the model's fields, then any label columns.

use std::io::{self, BufWriter, Write};
use std::time::{Duration, Instant};

use anyhow::Result;
use banyan_matching::Comparator::{self, Code, Date, Number, Text};
use banyan_matching::Level::{Different, Exact, Partial, Reordered, Similar, Typo};
use banyan_matching::{Field, Model, Table, Term, find_duplicates, person};
use banyan_synth::duplicates::{self, matching_values};
use clap::{Parser, ValueEnum};
use nix::time::ClockId;
use serde_json::json;

/// The same allocator as `banyan`.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// FEBRL's Australian records have no families, so this is plain Fellegi-Sunter scoring.
static FEBRL: Model = Model {
    fields: &[
        field("given_name", Text),
        field("surname", Text),
        field("street_number", Number),
        field("address_1", Text),
        field("address_2", Text),
        field("suburb", Text),
        field("postcode", Number),
        field("state", Code),
        field("date_of_birth", Date),
        field("soc_sec_id", Number),
    ],
    keys: &[&[0], &[1], &[3], &[5], &[6], &[8], &[9]],
    small_table_keys: &[],
    relations: &[],
};

#[derive(Parser)]
enum Command {
    /// Writes labelled synthetic records.
    Generate { persons: u64, seed: u64 },
    /// Writes the letters and the diacritics of each value on standard input, without the header.
    Normalise,
    /// Finds the duplicates among the records on standard input and writes them as JSON.
    Find { dataset: Dataset, threshold: f64 },
}

#[derive(Clone, ValueEnum)]
enum Dataset {
    Febrl,
    Persons,
}

#[derive(Default)]
struct Stopwatch {
    wall: Duration,
    cpu: Duration,
}

impl Stopwatch {
    fn time<T>(&mut self, work: impl FnOnce() -> T) -> Result<T> {
        let clock = ClockId::CLOCK_PROCESS_CPUTIME_ID;
        let (wall, cpu) = (Instant::now(), clock.now()?);
        let result = work();
        self.wall += wall.elapsed();
        self.cpu += Duration::from(clock.now()? - cpu);
        Ok(result)
    }
}

fn main() -> Result<()> {
    let mut out = BufWriter::new(io::stdout().lock());
    match Command::parse() {
        Command::Generate { persons, seed } => generate(persons, seed, &mut out)?,
        Command::Normalise => normalise(&mut out)?,
        Command::Find { dataset, threshold } => {
            let model = match dataset {
                Dataset::Febrl => &FEBRL,
                Dataset::Persons => &person::MODEL,
            };
            find(model, threshold, &mut out)?;
        }
    }
    Ok(out.flush()?)
}

fn generate(persons: u64, seed: u64, out: &mut impl Write) -> io::Result<()> {
    for field in person::MODEL.fields {
        write!(out, "{}\t", field.name)?;
    }
    writeln!(out, "person\trelation\tresembles")?;
    duplicates::generate(persons, seed, |form, label| {
        let (relation, other) = label.resembles.unwrap_or(("", label.person));
        writeln!(
            out,
            "{}\t{}\t{relation}\t{other}",
            matching_values(form).join("\t"),
            label.person
        )
    })
}

fn normalise(out: &mut impl Write) -> io::Result<()> {
    for line in io::stdin().lines().skip(1) {
        let mut separator = "";
        for Term { plain, marks } in line?.split('\t').map(Term::new) {
            write!(out, "{separator}{plain}\t{marks}")?;
            separator = "\t";
        }
        writeln!(out)?;
    }
    Ok(())
}

/// Times normalisation, blocking, training and scoring, but not reading the input.
fn find(model: &'static Model, threshold: f64, out: &mut impl Write) -> Result<()> {
    let mut stopwatch = Stopwatch::default();
    let mut table = Table::new(model);
    let mut lines = io::stdin().lines().skip(1).peekable();
    while lines.peek().is_some() {
        let batch = lines.by_ref().take(1000).collect::<io::Result<Vec<_>>>()?;
        let rows: Vec<Vec<&str>> = batch
            .iter()
            .map(|line| line.split('\t').take(model.fields.len()).collect())
            .collect();
        stopwatch.time(|| rows.iter().for_each(|row| table.push(row)))?;
    }
    let found = stopwatch.time(|| find_duplicates(&table, threshold))?;
    let names = |key: &&[usize]| Vec::from_iter(key.iter().map(|&field| model.fields[field].name));
    let report = json!({
        "seconds": stopwatch.wall.as_secs_f64(),
        "cpu_seconds": stopwatch.cpu.as_secs_f64(),
        "peak_memory_mib": peak_memory_mib(),
        "compared": found.compared,
        "skipped_blocks": found.skipped.iter().map(|key| key.blocks).sum::<usize>(),
        "keys": Vec::from_iter(model.keys.iter().map(names)),
        "pairs": Vec::from_iter(found.pairs.iter().map(|pair| pair.records)),
    });
    Ok(serde_json::to_writer(out, &report)?)
}

/// Reads `/proc`, because `getrusage` includes the parent's memory from before `exec`.
fn peak_memory_mib() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let kib = status.split_once("VmHWM:")?.1.split_whitespace().next()?;
    Some(kib.parse::<u64>().ok()? / 1024)
}

/// A field with generic priors, which training replaces.
const fn field(name: &'static str, comparator: Comparator) -> Field {
    let priors = &[
        (Exact, 0.68, 1e-3),
        (Reordered, 0.01, 1e-3),
        (Partial, 0.01, 1e-3),
        (Typo, 0.1, 1e-3),
        (Similar, 0.1, 1e-3),
        (Different, 0.1, 0.995),
    ];
    Field {
        name,
        comparator,
        priors,
    }
}
