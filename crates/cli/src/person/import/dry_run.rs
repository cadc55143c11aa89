//! `banyan import --dry-run`: what an import would do, or without a cluster, what is wrong with the
//! file.

use std::time::Instant;

use banyan_client::{CallError, new_key};
use banyan_domain::person::{RowDoubt, RowKey};
use banyan_import::pipeline::{self, ImportError, Progress, Reject, importable};
use banyan_wire::json::AsOf;
use banyan_wire::{doubt_to_wire, row_of, v1};

use super::destination::Destination;
use super::rows::{Rows, unreadable};
use super::{
    ColumnReading, DRY_RUN_LISTED_MAX, Import, Listed, Shape, apply_pin_flags, print_notes,
};
use crate::person::import::checkpoint::Classes;
use crate::shell::as_of;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::session::{Session, Usual};

const NOT_CHECKED: &str = "the registry was not asked: who is already registered, whether a number \
    is taken and whether you may register these persons were not checked";

#[derive(Default)]
struct Found {
    progress: Progress,
    listed: Vec<Listed>,
    as_of: Option<v1::AsOf>,
}

impl Found {
    fn list(&mut self, rejects: &[Reject]) {
        let room = DRY_RUN_LISTED_MAX - self.listed.len();
        self.listed
            .extend(rejects.iter().take(room).map(Listed::from));
    }
}

pub(super) async fn run(
    global: &Global,
    import: &Import,
    mut reader: Rows,
) -> Result<Exit, Failure> {
    let (started, printed) = (Instant::now(), reader.notes());
    let session = connect(global, import).await?;
    let is_checked = session.is_ok();
    let (found, unchecked) = match session {
        Ok(session) => (ask(global, import, session, &mut reader).await?, None),
        Err(cause) => (
            check_file(&mut reader)?,
            Some(format!("{NOT_CHECKED} ({cause})")),
        ),
    };
    let (seconds, progress) = (started.elapsed().as_secs_f64(), found.progress);
    let mut notes = reader.notes();
    notes.extend(unchecked);
    print_notes(global, &notes, &printed);
    let columns = reader.columns().map(|(name, read_as)| ColumnReading {
        name: name.to_owned(),
        read_as,
    });
    let shape = Shape {
        dry_run: true,
        import_id: None,
        file: import.file.display().to_string(),
        rows: progress.settled,
        imported: 0,
        replayed: 0,
        rejected: progress.rejected,
        classes: is_checked.then(|| Classes::default().with(&progress)),
        resumed_from_row: 0,
        seconds,
        per_second: progress.settled as f64 / seconds.max(0.001),
        rejected_file: None,
        rejects: found.listed,
        blank: reader.blank_rows(),
        notes,
        corrections_file: None,
        columns: columns.collect(),
        as_of: found.as_of.as_ref().map(AsOf::of),
    };
    global
        .output()
        .answer(&shape, || text(&shape) + &freshness(found.as_of.as_ref()));
    Ok(if shape.rejected == 0 {
        Exit::Done
    } else {
        Exit::Partial
    })
}

/// Returns a session with a cluster that answers, or why there is none.
async fn connect(
    global: &Global,
    import: &Import,
) -> Result<Result<Session, &'static str>, Failure> {
    if import.offline.is_some() {
        return Ok(Err("an offline import has no dry run"));
    }
    let session = match Session::open(global, Usual::Nobody) {
        Ok(session) => session,
        Err(_) if global.principal.is_none() => return Ok(Err("give --as to ask it")),
        Err(failure) => return Err(failure),
    };
    match session
        .client
        .who_am_i(session.node.as_deref(), Default::default())
        .await
    {
        Ok(_) => Ok(Ok(session)),
        Err(error @ CallError::Refused { .. }) => Err(error.into()),
        Err(_) => Ok(Err("no node answered")),
    }
}

async fn ask(
    global: &Global,
    import: &Import,
    session: Session,
    reader: &mut Rows,
) -> Result<Found, Failure> {
    let destination = Destination::online(global, import, session);
    let (made, mut found) = (new_key().made(), Found::default());
    let rows = reader.map(|row| {
        let mut row = importable(row?, made);
        apply_pin_flags(import, &mut row);
        Ok(row)
    });
    let mut observe = |_: &Progress, rejects: &[Reject]| {
        found.list(rejects);
        Ok(())
    };
    let summary = pipeline::run(
        std::slice::from_ref(&destination.taker),
        rows,
        &destination.options,
        &mut observe,
        &mut |_, _| (),
    )
    .await;
    found.progress = summary.map_err(failure)?.progress;
    found.as_of = destination.stalest_dry_run();
    Ok(found)
}

/// The last line of a dry run that the registry has checked.
pub(super) fn freshness(state: Option<&v1::AsOf>) -> String {
    state.map_or_else(String::new, |it| format!("\n{}", as_of::sentence(Some(it))))
}

pub(super) fn failure(error: ImportError) -> Failure {
    match error {
        ImportError::Read { source, .. } => unreadable(source),
        ImportError::Submit { source, .. } => Failure::from(*source),
        other => Failure::because(Exit::Fault, &other),
    }
}

fn check_file(reader: &mut Rows) -> Result<Found, Failure> {
    let mut found = Found::default();
    for row in reader {
        let row = row.map_err(unreadable)?;
        found.progress.settled += 1;
        let reject = |field, reason, code| Reject {
            line: row.line,
            form: row.form_number.clone(),
            field,
            reason,
            code,
        };
        let rejects: Vec<_> = match &row.content {
            Err(faults) => (faults.iter())
                .map(|it| reject(it.column.clone(), it.reason.to_string(), String::new()))
                .collect(),
            Ok(command) => {
                let Some(key) = row_of(command).and_then(|it| RowKey::from_code(it.repeats)) else {
                    continue;
                };
                let refusal = doubt_to_wire(RowDoubt::Repeated, key, None);
                (refusal.faults.into_iter())
                    .map(|it| reject(it.field, it.message, refusal.code.clone()))
                    .collect()
            }
        };
        found.progress.rejected += 1;
        found.list(&rejects);
    }
    Ok(found)
}

fn text(shape: &Shape) -> String {
    let (rows, rejected, blank) = (shape.rows, shape.rejected, shape.blank);
    let mut text = match shape.classes {
        None => format!(
            "{rows} rows read, {rejected} of them invalid; {blank} blank. Nothing was sent."
        ),
        Some(classes) => format!(
            "{rows} rows read, {rejected} of them would be refused; {blank} blank. Nothing was \
             changed.\n{classes}"
        ),
    };
    for (position, ColumnReading { name, read_as }) in (1..).zip(&shape.columns) {
        if name != read_as && read_as != "-" {
            text += &format!("\n  column {position} ({name}) is read as {read_as}");
        }
    }
    for reject in &shape.rejects {
        text += &format!(
            "\n  line {}: {}: {}",
            reject.line, reject.field, reject.reason
        );
    }
    text
}
