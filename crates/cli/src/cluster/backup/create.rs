//! `banyan backup create`.

use banyan_operator::backup::{Created, Participants, run_job};
use banyan_wire::backup::RestoredState;
use banyan_wire::succession::describe;
use banyan_wire::v1::RunBackupRequest;
use clap::Args;
use indicatif::HumanBytes;
use schemars::JsonSchema;
use serde::Serialize;

use super::S3;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::session::{Session, Usual};

#[derive(Debug, Args)]
pub(crate) struct Create {
    /// Repository: a path that all nodes share, or s3://BUCKET/PREFIX [default: the one in use]
    #[arg(long, value_name = "URL")]
    to: Option<String>,
    #[command(flatten)]
    s3: S3,
    /// Upload everything, even what the repository already has
    #[arg(long)]
    full: bool,
    /// Do not start continuous archiving, even if the cluster has no repository yet
    #[arg(long)]
    no_archive: bool,
    /// Move continuous archiving and the schedule from the repository in use to this one
    #[arg(long, requires = "to", conflicts_with = "no_archive")]
    move_archive: bool,
    /// Use the repository for this cluster although it holds another history, or has vanished
    #[arg(long)]
    take_over: bool,
    /// Count the backup as complete without the images that the image store has lost
    #[arg(long)]
    accept_lost_images: bool,
    /// Only show which node would take the backup, and what --take-over would discard
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Planned<'a> {
    dry_run: bool,
    node: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    state: Option<&'a RestoredState>,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape<'a> {
    #[serde(flatten)]
    created: &'a Created,
    #[serde(skip_serializing_if = "Option::is_none")]
    state: Option<&'a RestoredState>,
}

pub(super) async fn run(global: &Global, arguments: &Create) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Operator)?;
    let Some(mut nodes) = Participants::find(&session.client, &session.nodes).await else {
        // A single call reports the cause with its error code.
        session.client.status(session.any_node()?).await?;
        return Err(Failure::new(Exit::Unavailable, "no voter is reachable"));
    };
    nodes.source = session.node.unwrap_or(nodes.source);
    let target = arguments.s3.target(arguments.to.as_deref());
    let other = (nodes.repository.as_deref()).filter(|it| {
        !target.url.is_empty() && it.trim_end_matches('/') != target.url.trim_end_matches('/')
    });
    let archiving = other.map(|other| match arguments.move_archive {
        true => format!("Archiving moves here from {other}."),
        false => format!("Archiving stays in {other}; --move-archive moves it."),
    });
    let target = Some(target);
    if arguments.dry_run {
        let mut state = None;
        if arguments.take_over {
            let request = RunBackupRequest {
                target,
                plan_take_over: true,
                ..Default::default()
            };
            state = parse(
                &run_job(&session.client, &nodes.source, request)
                    .await?
                    .report,
            );
        }
        let plan = Planned {
            dry_run: true,
            node: &nodes.source,
            state: state.as_ref(),
        };
        global.output().answer(&plan, || {
            let first = format!("Would back up from {}.", nodes.source);
            let lines = [first].into_iter().chain(archiving.clone());
            text_of(lines.chain(state.iter().flat_map(describe)))
        });
        return Ok(Exit::Done);
    }
    let request = RunBackupRequest {
        target,
        full: arguments.full,
        // Nodes of release 0.4 follow wherever they are told to.
        follow: arguments.move_archive || !arguments.no_archive && other.is_none(),
        move_archive: arguments.move_archive,
        take_over: arguments.take_over,
        accept_lost_images: arguments.accept_lost_images,
        ..Default::default()
    };
    let (created, response) = nodes.create(&session.client, request).await?;
    let (backup, missing, state) = (
        &created.backup,
        created.backup.images_missing,
        parse(&response.report),
    );
    let shape = Shape {
        created: &created,
        state: state.as_ref(),
    };
    global.output().answer(&shape, || {
        let mut lines = Vec::from_iter(state.iter().flat_map(describe));
        let report = format!(
            "Report: take-over-report.json in the data directory of {}.",
            backup.node
        );
        lines.extend(state.as_ref().map(|_| report));
        lines.push(format!(
            "Created backup {} in {} from {}: {} persons, {} images, {} uploaded.",
            backup.id,
            created.repository,
            backup.node,
            backup.persons,
            backup.image_count,
            HumanBytes(backup.uploaded_bytes)
        ));
        lines.extend(archiving.clone());
        let lost = if response.losses_accepted {
            format!("It lacks {missing} images whose loss an operator has accepted.")
        } else {
            format!("The image store has lost {missing} images; see `banyan card collect`.")
        };
        lines.extend((missing > 0).then_some(lost));
        let warnings = created.warnings.iter();
        lines.extend(warnings.map(|it| format!("Access records not archived: {it}")));
        text_of(lines.into_iter())
    });
    let complete = (missing == 0 || response.losses_accepted) && created.warnings.is_empty();
    Ok(if complete { Exit::Done } else { Exit::Partial })
}

/// The report of a new history; `None` if none began.
fn parse(report: &str) -> Option<RestoredState> {
    serde_json::from_str(report).ok()
}

fn text_of(lines: impl Iterator<Item = String>) -> String {
    Vec::from_iter(lines).join("\n")
}
