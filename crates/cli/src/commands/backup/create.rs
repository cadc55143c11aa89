//! `banyan backup create`.

use banyan_operator::backup::Participants;
use banyan_wire::v1::RunBackupRequest;
use clap::Args;
use indicatif::HumanBytes;

use super::S3;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::global::Global;
use crate::session::{Session, Usual};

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
    /// Take a one-off backup, without moving continuous archiving to this repository
    #[arg(long)]
    no_archive: bool,
    /// Use the repository for this cluster although it holds another history, or has vanished
    #[arg(long)]
    take_over: bool,
    /// Only show which node would take the backup
    #[arg(long)]
    dry_run: bool,
}

pub(super) async fn run(global: &Global, arguments: &Create) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Operator)?;
    let Some(mut nodes) = Participants::find(&session.client, &session.nodes).await else {
        // A single call reports the cause with its error code.
        session.client.status(session.any_node()?).await?;
        return Err(Failure::new(Exit::Unavailable, "no voter is reachable"));
    };
    nodes.source = session.node.unwrap_or(nodes.source);
    if arguments.dry_run {
        let plan = serde_json::json!({ "dry_run": true, "node": nodes.source });
        global
            .output()
            .answer(&plan, || format!("Would back up from {}.", nodes.source));
        return Ok(Exit::Done);
    }
    let request = RunBackupRequest {
        target: Some(arguments.s3.target(arguments.to.as_deref())),
        full: arguments.full,
        follow: !arguments.no_archive,
        take_over: arguments.take_over,
        ..Default::default()
    };
    let created = nodes.create(&session.client, request).await?;
    let (backup, missing) = (&created.backup, created.backup.images_missing);
    global.output().answer(&created, || {
        let mut text = format!(
            "Created backup {} in {} from {}: {} persons, {} images, {} uploaded.",
            backup.id,
            created.repository,
            backup.node,
            backup.persons,
            backup.image_count,
            HumanBytes(backup.uploaded_bytes)
        );
        if missing > 0 {
            text +=
                &format!("\nThe image store has lost {missing} images; see `banyan card collect`.");
        }
        for warning in &created.warnings {
            text += &format!("\nAccess records not archived: {warning}");
        }
        text
    });
    let complete = missing == 0 && created.warnings.is_empty();
    Ok(if complete { Exit::Done } else { Exit::Partial })
}
