//! `deploy schedule`: installs, shows and removes the timer that runs drills.

use banyan_operator::deploy::{Timer, Window};
use banyan_wire::json::timestamp;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;
use time::OffsetDateTime;

use super::Place;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;

#[derive(Debug, Args)]
pub(crate) struct Schedule {
    /// Days, hours and offset from UTC, such as "Sun 02:00-04:00 +07:00" [default: show the timer]
    #[arg(long, value_name = "WINDOW")]
    window: Option<Window>,
    /// Remove the timer; a drill that is running finishes
    #[arg(long, conflicts_with = "window")]
    remove: bool,
    #[command(flatten)]
    place: Place,
    /// Only show the units that would be installed, or the timer that would be removed
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    /// The name of the timer and its service, without a suffix.
    unit: String,
    window: String,
    /// Whether systemd will start the drills.
    active: bool,
    /// When the window opens next.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
    /// The service's file and the timer's, in a dry run.
    #[serde(skip_serializing_if = "Option::is_none")]
    units: Option<[String; 2]>,
}

pub(super) fn run(global: &Global, arguments: &Schedule) -> Result<Exit, Failure> {
    let Schedule {
        window: wanted,
        remove,
        dry_run,
        ..
    } = arguments;
    let timer = Timer::of(&arguments.place.dir)?;
    let window = match wanted {
        Some(window) => window.clone(),
        None => timer.installed()?.ok_or_else(|| {
            Failure::new(Exit::NotFound, "no drills are scheduled on this machine")
                .with_next("banyan deploy schedule --window 'Sun 02:00-04:00'")
        })?,
    };
    match (dry_run, remove, wanted) {
        (false, true, _) => timer.remove()?,
        (false, _, Some(_)) => timer.install(&window)?,
        _ => {}
    }
    let next = window.next(OffsetDateTime::now_utc().unix_timestamp());
    let shape = Shape {
        dry_run: *dry_run,
        unit: timer.name().to_owned(),
        window: window.to_string(),
        active: timer.is_active(),
        next: timestamp(next * 1000).filter(|_| !remove),
        units: wanted
            .as_ref()
            .filter(|_| *dry_run)
            .map(|it| timer.units(it)),
    };
    global.output().answer(&shape, || words(&shape, *remove));
    let is_idle = !shape.active && !remove && shape.units.is_none();
    Ok(if is_idle { Exit::Fault } else { Exit::Done })
}

fn words(shape: &Shape, remove: bool) -> String {
    let Shape { unit, window, .. } = shape;
    match &shape.units {
        Some([service, timer]) => format!(
            "Would install {unit}.service:\n\n{service}\nand {unit}.timer:\n\n{timer}\nNothing was done."
        ),
        None if remove && shape.dry_run => format!("Would remove {unit}.timer. Nothing was done."),
        None if remove => format!("Removed {unit}.timer."),
        None if shape.active => format!(
            "The drills that are due run in the window {window}, which opens next at {}.\n\
             Their log: journalctl -u {unit}",
            shape.next.as_deref().unwrap_or_default()
        ),
        None => format!(
            "{unit}.timer is NOT active, so no drills run. To start it:\n\
             banyan deploy schedule --window '{window}'"
        ),
    }
}
