//! `banyan backup restore`.

use banyan_drill::backup::execute;
use banyan_wire::backup::{Action, RestoreOptions, Restored, Until};
use clap::Args;

use super::Access;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::global::Global;
use crate::moment;

#[derive(Debug, Args)]
pub(crate) struct Restore {
    #[command(flatten)]
    access: Access,
    /// Restore writes up to this time: RFC 3339, or "2026-11-22 21:30" in Viet Nam [default: all]
    #[arg(long, value_name = "TIME", value_parser = moment::parse_minute)]
    until: Option<i64>,
    /// Start from this backup; without --until, replay no log
    #[arg(long, value_name = "ID")]
    backup: Option<String>,
    /// Move existing data aside; takes the full cluster name
    #[arg(long, value_name = "CLUSTER")]
    confirm: Option<String>,
    /// Skip damaged images, access records and later history, whose PINs may then be reissued
    #[arg(long)]
    allow_incomplete: bool,
    /// Restore into a temporary directory, report the result and discard it
    #[arg(long)]
    dry_run: bool,
}

pub(super) async fn run(global: &Global, arguments: Restore) -> Result<Exit, Failure> {
    let options = RestoreOptions {
        backup: arguments.backup,
        until: arguments.until.map_or(Until::End, Until::Time),
        confirm: arguments.confirm,
        allow_incomplete: arguments.allow_incomplete,
        dry_run: arguments.dry_run,
    };
    let source = arguments.access.source(global);
    let restored = match arguments.access.cluster(global) {
        Some(mut cluster) => cluster.restore_backup(source, options).await?,
        None if source.configs.is_empty() => {
            return Err(Failure::usage(
                "name a node with --config, or an existing local cluster with --dir",
            )
            .with_next("banyan cluster prepare --dir DIRECTORY"));
        }
        None => execute(&source, Action::Restore(options)).await?,
    };
    global.output().answer(&restored, || describe(&restored));
    Ok(if restored.skipped.is_empty() {
        Exit::Done
    } else {
        Exit::Partial
    })
}

fn describe(restored: &Restored) -> String {
    let verb = if restored.dry_run {
        "Would restore"
    } else {
        "Restored"
    };
    let Restored {
        backup,
        access_records,
        ..
    } = restored;
    let nodes = restored.nodes.join(", ");
    let mut lines = vec![format!(
        "{verb} {nodes} from backup {backup}, with {access_records} access records."
    )];
    lines.push(match &restored.state {
        Some(state) => format!(
            "{} persons at position {}; last write: {}.\n{} later PINs and {} later card serials are reserved.",
            state.persons, state.position, state.last_write.as_deref().unwrap_or("none"), state.reserved_pins, state.reserved_serials
        ),
        None => "The records will come from the topology's first voter: restore it too.".into(),
    });
    lines.extend(
        restored
            .skipped
            .iter()
            .map(|cause| format!("Skipped: {cause}")),
    );
    lines.extend(
        restored
            .replaced
            .iter()
            .map(|path| format!("Previous data: {}", path.display())),
    );
    if !restored.dry_run {
        lines.push("Start the nodes, then run `banyan backup create` to resume archiving.".into());
    }
    lines.join("\n")
}
