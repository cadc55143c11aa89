//! `banyan backup restore`.

use banyan_operator::backup::execute;
use banyan_wire::backup::{Action, RestoreOptions, Restored, Until};
use banyan_wire::succession;
use clap::Args;

use super::Access;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::moment;

#[derive(Debug, Args)]
pub(crate) struct Restore {
    #[command(flatten)]
    access: Access,
    /// Restore writes up to this time: RFC 3339, or "2026-11-22 21:30" in Viet Nam [default: all]
    #[arg(long, value_name = "TIME", value_parser = moment::parse_minute)]
    until: Option<i64>,
    /// Start from this backup; without --until or --replay, replay no log
    #[arg(long, value_name = "ID")]
    backup: Option<String>,
    /// Replay the log after --backup to its end
    #[arg(long, requires = "backup")]
    replay: bool,
    /// Work around damage with spare copies, or with an older backup and the log; loses nothing
    #[arg(long)]
    fall_back: bool,
    /// Restore although the cluster is alive or a follower's disk is newer; later writes are lost
    #[arg(long, conflicts_with = "test")]
    force: bool,
    /// Also read this surviving data directory, or that of the node with this configuration file
    #[arg(long, value_name = "PATH")]
    disk: Vec<std::path::PathBuf>,
    /// Make a copy that never archives, sends no webhooks and cannot stop production's nodes
    #[arg(long)]
    test: bool,
    /// Move existing data aside; takes the full cluster name
    #[arg(long, value_name = "CLUSTER")]
    confirm: Option<String>,
    /// As --fall-back, and skip what stays damaged: access records or the end of the log
    #[arg(long)]
    allow_incomplete: bool,
    /// Restore even if a node's outbox cannot be kept; it stays with the previous data
    #[arg(long)]
    ignore_outbox: bool,
    /// Take the members from the topology, even if it lists removed nodes or lacks learners
    #[arg(long)]
    use_topology: bool,
    /// Restore into a temporary directory, report the result and discard it
    #[arg(long)]
    dry_run: bool,
}

pub(super) async fn run(global: &Global, arguments: Restore) -> Result<Exit, Failure> {
    let next_step = if arguments.test {
        "Start the nodes. This is a test copy: it takes no backups and sends no webhooks."
    } else if arguments.force {
        "Restore any other nodes, then start them all. If the old cluster was still running, resume archiving with `banyan backup create --take-over`."
    } else {
        "Restore any other nodes, then start them all. Archiving resumes by itself."
    };
    let options = RestoreOptions {
        backup: arguments.backup,
        until: arguments.until.map_or(Until::End, Until::Time),
        confirm: arguments.confirm,
        allow_incomplete: arguments.allow_incomplete,
        dry_run: arguments.dry_run,
        replay: arguments.replay,
        fall_back: arguments.fall_back,
        force: arguments.force,
        test: arguments.test,
        ignore_outbox: arguments.ignore_outbox,
        disks: arguments.disk,
        use_topology: arguments.use_topology,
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
    global
        .output()
        .answer(&restored, || describe(&restored, next_step));
    Ok(if restored.skipped.is_empty() {
        Exit::Done
    } else {
        Exit::Partial
    })
}

fn membership(restored: &Restored) -> Vec<String> {
    let (first, members) = (&restored.first_voter, restored.members.join(", "));
    let mut lines = vec![format!("First voter: {first}. Members: {members}.")];
    if restored.outdated_topology {
        lines.push("These are the backup's members, because this node's topology predates a change of members. Update the file, or repeat with --use-topology to restore its members instead.".into());
    }
    if !restored.omitted_members.is_empty() {
        let omitted = restored.omitted_members.join(", ");
        lines.push(format!("No longer members: {omitted}."));
    }
    lines
}

fn describe(restored: &Restored, next_step: &str) -> String {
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
    let (nodes, first) = (restored.nodes.join(", "), &restored.first_voter);
    let mut lines = vec![format!(
        "{verb} {nodes} from backup {backup}, with {access_records} access records."
    )];
    lines.extend(match &restored.state {
        Some(state) => succession::describe(state),
        None if restored.joins_running_cluster => {
            vec!["The records will come from the restored cluster, which already runs.".into()]
        }
        None if restored.first_voter_restored => {
            vec![format!(
                "The records will come from {first}, which is restored."
            )]
        }
        None => vec![format!(
            "This node has no records. They will come from {first}, which must be restored too."
        )],
    });
    lines.extend(membership(restored));
    lines.push(
        "Offices that queued items since then must run `banyan outbox retry --all --undone`."
            .into(),
    );
    if let items @ 1.. = restored.outbox_items {
        lines.push(format!("Open outbox items kept: {items}."));
    }
    if let deferred @ 1.. = restored.access_records_deferred {
        lines.push(format!(
            "{deferred} access records follow once the nodes run."
        ));
    }
    if restored.images_deferred {
        lines.push("Images are read from the repository until the job `image-restore` has refilled the store.".into());
    }
    lines.extend(
        restored
            .recovered
            .iter()
            .map(|cause| format!("Worked around: {cause}")),
    );
    lines.extend(
        restored
            .report
            .iter()
            .map(|path| format!("Report: {}", path.display())),
    );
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
        lines.push(match restored.joins_running_cluster {
            true => "Start the nodes.".into(),
            false => next_step.into(),
        });
    }
    lines.join("\n")
}
