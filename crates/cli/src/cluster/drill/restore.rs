//! `drill run restore`.

use std::path::{Path, PathBuf};
use std::time::Duration;

use banyan_drill::rehearsal::restore;
use banyan_drill::reports::restore_report::RestoreReport;
use banyan_operator::deploy::backup_key;
use banyan_wire::v1::DrillResult;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use super::lease::Lease;
use super::{Listed, attach, filed, run};
use crate::cluster::backup::Repository;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;

pub(super) const LISTED: Listed = Listed {
    scenario: RestoreReport::SCENARIO,
    rehearses: "restore from a backup into a scratch cluster",
};

#[derive(Debug, Args)]
pub(crate) struct Restore {
    #[command(flatten)]
    repository: Repository,
    /// Directory of `deploy` or `cluster up`
    #[arg(long, value_name = "DIRECTORY", default_value = crate::shell::session::usual_directory())]
    dir: PathBuf,
    /// Only show what would be done, like `drill plan`
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Planned {
    dry_run: bool,
    scenario: &'static str,
    stops_writes: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape<'a> {
    #[serde(flatten)]
    result: &'a RestoreReport,
    report: &'a str,
}

pub(super) async fn rehearse(
    global: &Global,
    arguments: &Restore,
    only_plan: bool,
) -> Result<Exit, Failure> {
    let cluster = attach(&arguments.dir)?;
    if only_plan || arguments.dry_run {
        let plan = Planned {
            dry_run: true,
            scenario: LISTED.scenario,
            stops_writes: false,
        };
        global.output().answer(&plan, || {
            format!("Would {}. No live node is stopped.", LISTED.rehearses)
        });
        return Ok(Exit::Done);
    }
    let mut source = arguments.repository.source(Vec::new());
    let deployed = || backup_key(&cluster.layout().directory).filter(|_| cluster.is_remote());
    let own = Some(cluster.layout().backup_key()).filter(|it| it.is_file());
    source.key_file = source.key_file.or(own).or_else(deployed);
    if !source.key_file.as_deref().is_some_and(Path::is_file) {
        let advice = "Name the file with --key-file.";
        return Err(Failure::usage("the backup key was not found").with_advice(advice));
    }
    let mut lease = Lease::take(&cluster, global.json).await?;
    let ended = Box::pin(async {
        lease.begin(LISTED.scenario, Duration::ZERO, false).await?;
        let drill = Box::pin(async { Ok(restore::run(&cluster, source).await) });
        let report = run::until_interrupted(drill, &lease).await??;
        let folder = report
            .file(&cluster)
            .map_err(|error| filed::failure(&error))?;
        let result = DrillResult {
            scenario: report.scenario.clone(),
            began: report.began.clone(),
            passed: report.passed,
            broken: report.broken.clone(),
            ..DrillResult::default()
        };
        lease
            .record(&cluster, result, &folder.join(RestoreReport::FILE))
            .await;
        Ok(show(global, &report, &folder))
    })
    .await;
    lease.end(ended).await
}

pub(super) fn show(global: &Global, report: &RestoreReport, folder: &Path) -> Exit {
    let path = folder.join(RestoreReport::FILE).display().to_string();
    let shape = Shape {
        result: report,
        report: &path,
    };
    global.output().answer(&shape, || {
        let mut lines = Vec::from_iter(report.broken.iter().map(|it| format!("BROKEN: {it}")));
        if let (true, Some(seconds)) = (report.passed, report.ready_seconds) {
            let RestoreReport {
                repository,
                position,
                ..
            } = report;
            lines.push(format!(
                "Restored a scratch cluster from {repository} in {seconds:.1} s."
            ));
            lines.push(format!(
                "Its digest equals the live cluster's at position {position}."
            ));
        }
        if report.temporary_backup {
            lines.push("This cluster has no backups: the drill used a temporary one.".into());
        }
        format!("{}\nReport: {path}", lines.join("\n"))
    });
    if report.passed {
        Exit::Done
    } else {
        Exit::Fault
    }
}
