//! `banyan import --update`: has the registry correct records from the rows of a file.

use std::collections::BTreeSet;

use banyan_client::new_key;
use banyan_domain::{IdempotencyKey, Timestamp};
use banyan_import::forms::Row;
use banyan_import::pipeline::{
    self, BATCH_ROWS_MAX, ImportError, Options, Progress, Reject, Taker, import_id,
};
use banyan_import::{household_batches, reasons};
use banyan_wire::json::{AsOf, Effects};
use banyan_wire::{stages_of, v1};
use schemars::JsonSchema;
use serde::Serialize;

use super::destination::Destination;
use super::dry_run::{failure, freshness};
use super::rows::{Rows, unreadable};
use super::{Import, Listed, print_notes};
use crate::person::record::effects::{self, compared};
use crate::person::record::{Change, difference, places};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::session::{Session, Usual};
use crate::units::names::Named;

/// With `--update`.
#[derive(Default, Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    /// For `--undo`. Absent in a dry run, if nothing changed, and below feature level 5.
    #[serde(skip_serializing_if = "Option::is_none")]
    import_id: Option<String>,
    #[serde(skip)]
    is_undoable: bool,
    rows: u64,
    unchanged: u64,
    updated: Vec<Updated>,
    rejects: Vec<Listed>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    outdated: Vec<Outdated>,
    /// The lines of persons who are on record as dead or missing.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    deceased: Vec<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    as_of: Option<AsOf>,
}

/// A value that is skipped, because the registry has replaced it since.
#[derive(Serialize, JsonSchema)]
struct Outdated {
    line: u64,
    field: String,
}

#[derive(Serialize, JsonSchema)]
struct Updated {
    line: u64,
    pin: String,
    changes: Vec<Change>,
    /// The fields that lose a value. The other changes only add one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    replaced: Vec<String>,
    /// The fields whose inferred values the row states.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    confirmed: Vec<String>,
    #[serde(skip)]
    replacements: Vec<Change>,
    #[serde(skip)]
    additions: Vec<Change>,
    /// In a dry run, if the row changes findings, other records, households or cards.
    #[serde(skip_serializing_if = "Option::is_none")]
    effects: Option<Effects>,
    #[serde(skip)]
    effects_text: String,
}

impl Shape {
    fn add(&mut self, line: u64, outcome: &v1::Outcome, units: &Named) {
        let (Some(v1::outcome::Result::Accepted(accepted)), Some(row)) =
            (&outcome.result, &outcome.row)
        else {
            return;
        };
        self.deceased.extend(row.deceased.then_some(line));
        let outdated = row.outdated.iter().cloned();
        self.outdated
            .extend(outdated.map(|field| Outdated { line, field }));
        if row.class() != v1::RowClass::Changed {
            self.unchanged += 1;
            return;
        }
        self.is_undoable |= row.undoable;
        let [before, added, after] = stages_of(row).unwrap_or_default();
        let between = |old, new| difference(old, new, units);
        self.updated.push(Updated {
            line,
            pin: accepted.pin.clone(),
            changes: between(&before, &after),
            replaced: row.replaced.clone(),
            confirmed: row.confirmed.clone(),
            replacements: between(&added, &after),
            additions: between(&before, &added),
            effects: accepted.effects.as_ref().map(Effects::of),
            effects_text: (accepted.effects.as_ref())
                .map_or_else(String::new, |_| effects::text(accepted, units)),
        });
    }
}

/// The places of the records that rows change, before and afterwards.
fn places_in(outcomes: &[(u64, v1::Outcome)]) -> Vec<(v1::Place, Option<v1::Date>)> {
    let changes = (outcomes.iter()).filter_map(|(_, it)| it.row.as_ref()?.change.as_ref());
    let versions = changes.flat_map(|it| it.before.iter().chain(&it.after));
    versions.flat_map(|it| places(it, &[])).collect()
}

/// The rows of a file, and where they go.
struct Update {
    rows: Vec<Row>,
    made: Timestamp,
    taker: Taker,
    /// Names the units of places. JSON has their codes.
    session: Option<Session>,
}

impl Update {
    /// Sends the rows at these positions. Each answer comes with its row's position, also in the
    /// `line` of a reject.
    async fn send(
        &self,
        positions: &[usize],
        options: &Options,
        each: &mut (dyn FnMut(u64, &v1::Outcome) + Send),
    ) -> Result<Vec<Reject>, ImportError> {
        let rows = positions.iter().filter_map(|&at| {
            Some(Ok(pipeline::Row {
                line: at as u64,
                end_offset: 0,
                form: self.rows[at].form_number.clone(),
                key: IdempotencyKey::new(self.made, self.rows[at].key_bits),
                content: Ok(self.rows[at].command()?.clone()),
            }))
        });
        let mut rejects = Vec::new();
        let mut observe = |_: &Progress, refused: &[Reject]| {
            rejects.extend_from_slice(refused);
            Ok(())
        };
        let takers = std::slice::from_ref(&self.taker);
        pipeline::run(takers, rows, options, &mut observe, each).await?;
        Ok(rejects)
    }

    /// Keeps each household in one batch. If there are several batches, a dry run finds them.
    async fn batches(&self, options: &Options) -> Result<Vec<Vec<usize>>, ImportError> {
        let mut households = vec![0; self.rows.len()];
        if self.rows.len() > options.batch_rows {
            let all = Vec::from_iter(0..self.rows.len());
            let dry = Options {
                dry_run: true,
                ..options.clone()
            };
            let mut learn = |at: u64, outcome: &v1::Outcome| {
                households[at as usize] = outcome.row.as_ref().map_or(0, |it| it.household_id);
            };
            self.send(&all, &dry, &mut learn).await?;
        }
        Ok(household_batches(&households, options.batch_rows))
    }

    /// Enters the rows, one batch at a time, because those of a family change each other's records.
    async fn enter(&self, options: &Options, shape: &mut Shape) -> Result<(), ImportError> {
        let whole = Options {
            batch_rows: BATCH_ROWS_MAX,
            ..options.clone()
        };
        for batch in self.batches(options).await? {
            let mut outcomes = Vec::new();
            let mut add = |at: u64, outcome: &v1::Outcome| {
                outcomes.push((self.rows[at as usize].line, outcome.clone()));
            };
            let rejects = self.send(&batch, &whole, &mut add).await;
            let units = match &self.session {
                Some(session) => Named::of_many(session, places_in(&outcomes)).await,
                None => Named::default(),
            };
            for (line, outcome) in &outcomes {
                shape.add(*line, outcome, &units);
            }
            for mut reject in rejects? {
                let row = &self.rows[reject.line as usize];
                reject.line = row.line;
                // A faulty row is listed with its own faults, not with the refusal of its stand-in.
                (shape.rejects).extend(row.content.is_ok().then(|| Listed::from(&reject)));
            }
        }
        for row in &self.rows {
            for fault in row.content.as_ref().err().into_iter().flatten() {
                shape.rejects.push(Listed::from(&Reject {
                    line: row.line,
                    form: row.form_number.clone(),
                    field: fault.column.clone(),
                    code: String::new(),
                    reason: fault.reason.to_string(),
                }));
            }
        }
        shape.updated.sort_by_key(|it| it.line);
        shape.outdated.sort_by_key(|it| it.line);
        shape.rejects.sort_by_key(|it| it.line);
        shape.deceased.sort_unstable();
        Ok(())
    }
}

pub(super) async fn run(
    global: &Global,
    import: &Import,
    mut reader: Rows,
) -> Result<Exit, Failure> {
    let destination = Destination::open(global, import, "").await?;
    let key = new_key();
    let id = import_id(key.as_bytes(), key.made());
    let rows: Result<Vec<_>, _> = reader.by_ref().collect();
    let update = Update {
        rows: rows.map_err(unreadable)?,
        made: key.made(),
        taker: destination.taker.clone().for_import(id),
        session: (!global.output().json)
            .then(|| Session::open(global, Usual::Nobody))
            .transpose()?,
    };
    let mut shape = Shape {
        dry_run: import.dry_run,
        rows: update.rows.len() as u64,
        ..Shape::default()
    };
    let entered = update.enter(&destination.options, &mut shape).await;
    shape.import_id = (shape.is_undoable && !import.dry_run).then(|| id.to_string());
    entered.map_err(|it| {
        failure(it).with_advice(
            "Run the same command again: what is done is not repeated. Each run has its own id in \
             `banyan import --list`.",
        )
    })?;
    // A default only fills an empty field, which the row's additions show.
    let notes = reader.notes_except(&[reasons::NOTE_NATIONALITY, reasons::NOTE_PROVINCE]);
    print_notes(global, &notes, &[]);
    let as_of = destination.stalest_dry_run().filter(|_| import.dry_run);
    shape.as_of = as_of.as_ref().map(AsOf::of);
    global
        .output()
        .answer(&shape, || text(&shape) + &freshness(as_of.as_ref()));
    Ok(if shape.rejects.is_empty() {
        Exit::Done
    } else {
        Exit::Partial
    })
}

fn text(shape: &Shape) -> String {
    let refused = BTreeSet::from_iter(shape.rejects.iter().map(|it| it.line)).len();
    let verb = if shape.dry_run {
        "would be corrected"
    } else {
        "corrected"
    };
    let mut text = String::new();
    for row in &shape.updated {
        let title = format!("line {}: PIN {}", row.line, row.pin);
        for (verb, changes) in [("replaces", &row.replacements), ("adds", &row.additions)] {
            text += &compared(&format!("{title}: {verb}"), ["registry", "file"], changes);
        }
        if !row.confirmed.is_empty() {
            text += &format!("\n\n{title}: confirms {}", row.confirmed.join(", "));
        }
        text += &row.effects_text;
    }
    for line in &shape.deceased {
        text += &format!("\nline {line}: this person is on record as dead or missing");
    }
    for Outdated { line, field } in &shape.outdated {
        text += &format!("\nline {line}: {field}: skipped, because a later entry replaced it");
    }
    if !shape.outdated.is_empty() {
        text += "\nTo enter a skipped value, edit a new export, or use `banyan person correct`.";
    }
    for reject in &shape.rejects {
        text += &format!(
            "\nline {}: {}: {}",
            reject.line, reject.field, reject.reason
        );
    }
    let Shape {
        rows, unchanged, ..
    } = shape;
    let id = (shape.import_id.as_ref()).map_or_else(String::new, |id| {
        format!("\nupdate id, for `person scan --import` and `import --undo`: {id}")
    });
    format!(
        "{text}\n\n{rows} rows: {} {verb}, {unchanged} unchanged, {refused} refused.{id}",
        shape.updated.len()
    )
    .trim_start()
    .to_owned()
}
