//! `banyan card import`: loads the cards that were issued before the registry.
//!
//! The registry knows a card by its PIN and issue date, so a repeated run needs no saved progress.

use std::collections::HashSet;
use std::fs::File;
use std::io::{self, BufReader, Write as _};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use anyhow::anyhow;
use banyan_client::{Submission, SubmitOptions, new_key};
use banyan_domain::cards::CardRule;
use banyan_import::forms::{Format, OpenFault, cards};
use banyan_import::pipeline::{self, Fault, ImportError, Reject, Row};
use banyan_import::table::write_workbook;
use banyan_issuance::requests;
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, CardStep};
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use super::ledger::beside;
use super::rows::unreadable;
use super::{
    ColumnReading, DRY_RUN_LISTED_MAX, FormatArgument, Input, PATIENCE, TableFlags, cannot_read,
    from_pipe, print_notes, undo, workbooks,
};
use crate::person::import::rejects::{RejectsFile, field_name};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::new_file::{create_numbered, numbered, require_absent};
use crate::shell::progress::ImportBar;
use crate::shell::session::{Session, Usual};
use crate::shell::write;

const BATCH_ROWS: usize = 500;

#[derive(Debug, Args)]
pub(crate) struct Import {
    /// List of cards (.xlsx, .xls, .ods, CSV or JSON Lines) with the columns pin, issued, and
    /// full_name or birth_date, and optionally expires and state; `-` is standard input
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// File format [default: inferred from the file name, otherwise csv]
    #[arg(long, value_enum)]
    format: Option<FormatArgument>,
    /// New file for rejected rows [default: FILE.rejected.csv]
    #[arg(long, value_name = "FILE")]
    rejected: Option<PathBuf>,
    /// Check each row against the registry without changing it or writing any file
    #[arg(long)]
    dry_run: bool,
    /// Read a column, given by name or position, as another column; TARGET `-` ignores it
    #[arg(long, value_name = "SOURCE=TARGET")]
    map: Vec<cards::Mapping>,
    /// Import hidden and struck-out rows instead of refusing them
    #[arg(long)]
    include_hidden: bool,
    #[command(flatten)]
    table: TableFlags,
    /// Code of the office making the entry [default: yours in the directory]
    #[arg(long, value_name = "CODE", env = "BANYAN_OFFICE")]
    office: Option<String>,
    /// Number of the list; each card's history records NUMBER/LINE
    #[arg(long, value_name = "NUMBER", default_value = "card list")]
    document: String,
    /// Remove the listed cards, which were imported by mistake
    #[arg(long, requires = "reason")]
    remove: bool,
    /// Reason, kept in each card's history
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
}

impl Import {
    fn open(&self) -> Result<cards::Reader<Input>, Failure> {
        let input: Input = if from_pipe(&self.file) {
            Box::new(BufReader::new(io::stdin()))
        } else {
            let file = File::open(&self.file).map_err(|error| cannot_read(&self.file, &error))?;
            Box::new(BufReader::new(file))
        };
        let settings = cards::Settings {
            table: self.table.options(),
            map: self.map.clone(),
            include_hidden: self.include_hidden,
            remove: self.remove,
        };
        let format = self
            .format
            .map(Format::from)
            .or_else(|| Format::of_path(&self.file));
        cards::Reader::open(input, format.unwrap_or(Format::Csv), &settings).map_err(|error| {
            let failure = Failure::because(Exit::Usage, &error);
            match error {
                OpenFault::Header(_) => failure.with_advice(
                    "Assign a column with --map 3=issued, or ignore it with --map 3=-.",
                ),
                _ => failure,
            }
        })
    }

    fn importable(&self, row: cards::Row) -> Row {
        let form = format!("{}/{}", self.document, row.line);
        let content = match row.content {
            Ok(mut step) => {
                step.reason = self.reason.clone().unwrap_or_default();
                if self.remove {
                    step.set_step(CardStep::RemoveImport);
                    step.existing = step.existing.map(|it| v1::ExistingCard {
                        issued: it.issued,
                        ..Default::default()
                    });
                }
                Ok(requests::command(
                    self.office.as_deref().unwrap_or_default(),
                    &form,
                    step,
                ))
            }
            Err(faults) => Err(faults
                .into_iter()
                .map(|it| Fault {
                    field: it.column,
                    message: it.reason.to_string(),
                })
                .collect()),
        };
        Row {
            line: row.line,
            end_offset: row.end_offset,
            form,
            key: new_key(),
            content,
        }
    }
}

#[derive(Default, Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    file: String,
    rows: u64,
    imported: u64,
    removed: u64,
    unchanged: u64,
    rejected: u64,
    blank: u64,
    notes: Vec<String>,
    columns: Vec<ColumnReading>,
    /// The first 20 faults.
    rejects: Vec<super::Listed>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rejected_file: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    corrections_file: Option<String>,
}

/// Whether a refusal only says that the step has been taken before.
fn is_done(causes: &[v1::Cause]) -> bool {
    let done = [CardRule::AlreadyImported, CardRule::NotImported]
        .map(|it| v1::Cause::of("card", &it).reason);
    causes.iter().any(|it| done.contains(&it.reason))
}

impl Shape {
    /// Counts the refusals of whole rows, and returns those that are not on the `done` lines.
    fn count(&mut self, rejects: &[Reject], done: &HashSet<u64>) -> Vec<Reject> {
        let faults = rejects.iter().filter(|it| !done.contains(&it.line));
        let faults = Vec::from_iter(faults.cloned());
        self.unchanged += done.len() as u64;
        self.rejected += faults.chunk_by(|one, next| one.line == next.line).count() as u64;
        let listed = faults.iter().take(DRY_RUN_LISTED_MAX - self.rejects.len());
        self.rejects.extend(listed.map(|it| super::Listed {
            line: it.line,
            form_number: it.form.clone(),
            field: field_name(it),
            reason: it.reason.clone(),
            code: it.code.clone(),
        }));
        faults
    }

    fn text(&self, remove: bool) -> String {
        let done = if remove {
            format!(
                "{} removed, {} not in the registry",
                self.removed, self.unchanged
            )
        } else {
            format!(
                "{} imported, {} already present",
                self.imported, self.unchanged
            )
        };
        let mut lines = vec![format!(
            "{} rows: {done}, {} refused; {} blank.",
            self.rows, self.rejected, self.blank
        )];
        if self.dry_run {
            lines.push("This was a dry run: nothing was written.".to_owned());
            for (position, ColumnReading { name, read_as }) in (1..).zip(&self.columns) {
                if name != read_as && read_as != "-" {
                    lines.push(format!("  column {position} ({name}) is read as {read_as}"));
                }
            }
        }
        lines.extend(
            self.rejects
                .iter()
                .map(|it| format!("  line {}: {}: {}", it.line, it.field, it.reason)),
        );
        lines.extend(
            self.rejected_file
                .iter()
                .map(|it| format!("refused rows, with line, field and reason: {it}")),
        );
        lines.extend(
            self.corrections_file
                .iter()
                .map(|it| format!("refused rows to correct and import: {it}")),
        );
        lines.join("\n")
    }
}

pub(crate) async fn run(global: &Global, import: &Import) -> Result<Exit, Failure> {
    let mut reader = import.open()?;
    if !from_pipe(&import.file) && import.file.is_file() {
        import.open()?.check_footers().map_err(unreadable)?;
    }
    let columns = reader.columns().map(|(name, read_as)| ColumnReading {
        name: name.to_owned(),
        read_as: read_as.to_owned(),
    });
    let mut shape = Shape {
        dry_run: import.dry_run,
        file: import.file.display().to_string(),
        columns: columns.collect(),
        ..Shape::default()
    };
    let printed = reader.notes().to_vec();
    print_notes(global, &printed, &[]);
    let session = Session::open(global, Usual::Nobody)?;
    let mut rows = reader
        .by_ref()
        .map(|row| row.map(|it| import.importable(it)));
    let mut batch = next_batch(&mut rows)?;
    if let Some(command) = batch.iter().find_map(|it| it.content.as_ref().ok()) {
        try_first(&session, command.clone()).await?;
    }
    if import.dry_run {
        while !batch.is_empty() {
            shape.rows += batch.len() as u64;
            let (rejects, done) = check(&session, batch).await?;
            shape.count(&rejects, &done);
            batch = next_batch(&mut rows)?;
        }
    } else {
        send(
            global,
            import,
            session,
            batch.into_iter().map(Ok).chain(rows),
            &mut shape,
        )
        .await?;
    }
    let done = shape.rows - shape.unchanged - shape.rejected;
    (shape.imported, shape.removed) = if import.remove { (0, done) } else { (done, 0) };
    shape.blank = reader.blank_rows();
    shape.notes.extend_from_slice(reader.notes());
    print_notes(global, &shape.notes, &printed);
    global.output().answer(&shape, || shape.text(import.remove));
    Ok(if shape.rejected == 0 {
        Exit::Done
    } else {
        Exit::Partial
    })
}

fn next_batch(rows: &mut impl Iterator<Item = io::Result<Row>>) -> Result<Vec<Row>, Failure> {
    rows.take(BATCH_ROWS)
        .collect::<io::Result<_>>()
        .map_err(unreadable)
}

/// Fails once, instead of for every row, on a wrong flag, role or feature level.
async fn try_first(session: &Session, command: v1::Command) -> Result<(), Failure> {
    write::check(&command, Vec::new())?;
    let options = SubmitOptions {
        dry_run: true,
        first: session.node.clone(),
        deadline: None,
    };
    let batch = session
        .client
        .submit_batch_with(
            vec![Submission {
                key: new_key(),
                command,
            }],
            &options,
        )
        .await?;
    for answer in batch.answers {
        if let Some(v1::outcome::Result::Rejected(rejected)) = answer?.result
            && rejected.code == Code::NotAllowedAtDecision.label()
        {
            return Err(Failure::rejected(&rejected));
        }
    }
    Ok(())
}

/// What a dry run refuses, and the lines that are done. The registry judges each row alone.
async fn check(session: &Session, batch: Vec<Row>) -> Result<(Vec<Reject>, HashSet<u64>), Failure> {
    let commands = Vec::from_iter(batch.iter().filter_map(|it| it.content.clone().ok()));
    let mut answers = undo::submit(session, true, commands).await?.into_iter();
    let (mut rejects, mut done) = (Vec::new(), HashSet::new());
    for Row {
        line,
        form,
        content,
        ..
    } in batch
    {
        let reject = |field, code, reason| Reject {
            line,
            form: form.clone(),
            field,
            code,
            reason,
        };
        match content {
            Ok(_) => match answers.next().flatten() {
                Some(it) if is_done(&it.causes) => _ = done.insert(line),
                refusal => {
                    rejects.extend(refusal.map(|it| reject(String::new(), it.code, it.message)))
                }
            },
            Err(faults) => rejects.extend(
                faults
                    .into_iter()
                    .map(|it| reject(it.field, String::new(), it.message)),
            ),
        }
    }
    Ok((rejects, done))
}

async fn send(
    global: &Global,
    import: &Import,
    session: Session,
    rows: impl Iterator<Item = io::Result<Row>>,
    shape: &mut Shape,
) -> Result<(), Failure> {
    let path = match &import.rejected {
        Some(path) => require_absent(path).map(|()| path.clone())?,
        None => beside(&import.file, "rejected.csv"),
    };
    let mut file = RejectsFile::fresh(&path).map_err(|error| {
        Failure::new(
            Exit::Fault,
            format!("cannot use {}: {error}", path.display()),
        )
    })?;
    let regular = import
        .file
        .metadata()
        .ok()
        .filter(|it| it.is_file() && !from_pipe(&import.file));
    let length = regular.map(|it| it.len());
    let mut bar = ImportBar::new(length, global.json);
    let options = pipeline::Options {
        patience: Duration::from_secs(global.timeout.unwrap_or(PATIENCE)),
        first: session.node,
        ..Default::default()
    };
    let done = Mutex::new(HashSet::new());
    let done = || done.lock().unwrap_or_else(PoisonError::into_inner);
    let ended = pipeline::run(
        &[session.client.into()],
        rows,
        &options,
        &mut |progress, rejects| {
            shape.rows = progress.settled;
            let faults = shape.count(rejects, &std::mem::take(&mut *done()));
            let shown = pipeline::Progress {
                imported: shape.rows - shape.rejected,
                rejected: shape.rejected,
                ..*progress
            };
            bar.update(
                length.map_or(progress.settled, |_| progress.end_offset),
                &shown,
            );
            file.append(&faults)
        },
        &mut |line, outcome| {
            if let Some(v1::outcome::Result::Rejected(rejected)) = &outcome.result
                && is_done(&rejected.causes)
            {
                done().insert(line);
            }
        },
    )
    .await;
    bar.clear();
    ended.map_err(|error| {
        let failure = match error {
            ImportError::Submit { source, .. } => Failure::from(*source),
            other => Failure::because(Exit::Fault, &other),
        };
        failure.with_advice("Run the same command again: what is done is not repeated.")
    })?;
    shape.rejected_file = file.path().map(|it| it.display().to_string());
    // Only a regular file can be read a second time.
    match length
        .and(file.path())
        .map(|it| write_corrections(import, it))
        .transpose()
    {
        Ok(path) => shape.corrections_file = path.map(|it| it.display().to_string()),
        Err(error) => shape.notes.push(format!(
            "no workbook of refused rows was written: {error:#}"
        )),
    }
    Ok(())
}

fn write_corrections(import: &Import, rejects: &Path) -> anyhow::Result<PathBuf> {
    let reasons = workbooks::reasons(rejects)?;
    let reader = import.open().map_err(|failure| anyhow!(failure.message))?;
    let names = reader.columns().map(|(name, _)| name).chain(["refusal"]);
    let (header, mut rows) = (Vec::from_iter(names.map(str::to_owned)), Vec::new());
    for row in reader {
        let cards::Row {
            line, mut cells, ..
        } = row?;
        if let Some(reasons) = reasons.get(&line) {
            cells.push(format!("line {line}: {}", reasons.join("; ")));
            rows.push(cells);
        }
    }
    let workbook = write_workbook(&header, &rows)?;
    let path = beside(&import.file, "corrections.xlsx");
    let (mut file, number) = create_numbered(&path)?;
    file.write_all(&workbook)?;
    Ok(numbered(&path, number))
}
