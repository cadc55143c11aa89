//! `cluster cut` and `cluster heal`: lets people try a local cluster while a site is cut off.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use super::{attach, cluster_failure, drill};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;

/// The longest that nodes keep a link cut.
const CUT_FOR: Duration = Duration::from_secs(900);

#[derive(Debug, Args)]
pub(crate) struct Cut {
    /// Site to cut off; clients still reach its nodes. An earlier cut ends
    #[arg(value_name = "SITE")]
    site: String,
    #[command(flatten)]
    target: Heal,
}

#[derive(Debug, Args)]
pub(crate) struct Heal {
    /// Directory passed to `cluster up`
    #[arg(long, value_name = "DIRECTORY", default_value = "target/demo")]
    dir: PathBuf,
    /// Only show what would be done
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    /// The nodes that are cut off from the others afterwards.
    cut_off: Vec<String>,
}

impl Cut {
    pub(super) async fn run(self, global: &Global) -> Result<Exit, Failure> {
        let (cluster, dry_run) = (attach(&self.target.dir)?, self.target.dry_run);
        let cut_off = cluster
            .nodes_at(&self.site)
            .map_err(|it| cluster_failure(&it))?;
        if !dry_run {
            let _custody = drill::custody(&cluster)?;
            let cut = cluster.cut_off(&cut_off, CUT_FOR).await;
            cut.map_err(|error| {
                cluster_failure(&error)
                    .with_advice("Some links may be cut.")
                    .with_next("banyan cluster heal")
            })?;
        }
        let shape = Shape { dry_run, cut_off };
        global.output().answer(&shape, || {
            let verb = if dry_run { "Would cut" } else { "Cut" };
            let (nodes, minutes) = (shape.cut_off.join(", "), CUT_FOR.as_secs() / 60);
            format!("{verb} {nodes} off for {minutes} minutes, or until `banyan cluster heal`.")
        });
        Ok(Exit::Done)
    }
}

impl Heal {
    pub(super) async fn run(self, global: &Global) -> Result<Exit, Failure> {
        let (mut cluster, dry_run) = (attach(&self.dir)?, self.dry_run);
        if !dry_run {
            let _custody = drill::custody(&cluster)?;
            let running = cluster.running();
            cluster
                .heal(&running)
                .await
                .map_err(|it| cluster_failure(&it))?;
        }
        let cut_off = Vec::new();
        global.output().answer(&Shape { dry_run, cut_off }, || {
            let text = if dry_run {
                "Would reconnect all sites."
            } else {
                "No link is cut."
            };
            text.to_owned()
        });
        Ok(Exit::Done)
    }
}
