//! `banyan import --update`: has the registry correct records from the rows of a file.

use std::collections::BTreeSet;

use banyan_client::new_key;
use banyan_import::pipeline::{self, Options, importable};
use banyan_import::reasons;
use banyan_wire::json::{AsOf, Effects};
use banyan_wire::v1;
use schemars::JsonSchema;
use serde::Serialize;

use super::destination::Destination;
use super::dry_run::{failure, freshness};
use super::rows::Rows;
use super::{Import, Listed, print_notes};
use crate::person::record::effects::{self, compared};
use crate::person::record::{Change, difference};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::units::names::Named;

/// With `--update`.
#[derive(Default, Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    rows: u64,
    unchanged: u64,
    updated: Vec<Updated>,
    rejects: Vec<Listed>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    outdated: Vec<Outdated>,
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
    /// In a dry run, if the row changes findings, other records, households or cards.
    #[serde(skip_serializing_if = "Option::is_none")]
    effects: Option<Effects>,
    #[serde(skip)]
    effects_text: String,
}

impl Shape {
    fn add(&mut self, line: u64, outcome: &v1::Outcome) {
        let (Some(v1::outcome::Result::Accepted(accepted)), Some(row)) =
            (&outcome.result, &outcome.row)
        else {
            return;
        };
        let outdated = row.outdated.iter().cloned();
        self.outdated
            .extend(outdated.map(|field| Outdated { line, field }));
        if row.class() != v1::RowClass::Changed {
            self.unchanged += 1;
            return;
        }
        let versions = row
            .change
            .iter()
            .flat_map(|it| it.before.iter().zip(&it.after));
        self.updated.push(Updated {
            line,
            pin: accepted.pin.clone(),
            changes: versions
                .flat_map(|(old, new)| difference(old, new, &Named::default()))
                .collect(),
            effects: accepted.effects.as_ref().map(Effects::of),
            effects_text: (accepted.effects.as_ref())
                .map_or_else(String::new, |_| effects::text(accepted)),
        });
    }
}

pub(super) async fn run(
    global: &Global,
    import: &Import,
    mut reader: Rows,
) -> Result<Exit, Failure> {
    let destination = Destination::open(global, import, "").await?;
    // Rows of one family correct each other's records, so their order must be that of the file.
    let options = Options {
        in_flight: 1,
        ..destination.options.clone()
    };
    let (made, mut rejects) = (new_key().made(), Vec::new());
    let mut shape = Shape {
        dry_run: import.dry_run,
        ..Shape::default()
    };
    let summary = pipeline::run(
        std::slice::from_ref(&destination.taker),
        reader.by_ref().map(|row| Ok(importable(row?, made))),
        &options,
        &mut |_, refused| {
            rejects.extend(refused.iter().map(Listed::from));
            Ok(())
        },
        &mut |line, outcome| shape.add(line, outcome),
    )
    .await
    .map_err(|it| {
        failure(it).with_advice("Run the same command again: what is done is not repeated.")
    })?;
    (shape.rows, shape.rejects) = (summary.progress.settled, rejects);
    // An update does not use the reader's defaults.
    let notes = reader.notes_except(&[reasons::NOTE_NATIONALITY, reasons::NOTE_PROVINCE]);
    print_notes(global, &notes, &[]);
    let as_of = destination.stalest_dry_run();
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
        text += &compared(
            &format!("line {}: PIN {}", row.line, row.pin),
            ["registry", "file"],
            &row.changes,
        );
        text += &row.effects_text;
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
    format!(
        "{text}\n\n{rows} rows: {} {verb}, {unchanged} unchanged, {refused} refused.",
        shape.updated.len()
    )
    .trim_start()
    .to_owned()
}
