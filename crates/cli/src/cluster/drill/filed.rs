//! `drill report` and `drill verify`: what was filed, and whether it is as it was signed.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use banyan_drill::reports::demo_report;
use banyan_drill::reports::drill_report::{DrillReport, ReportError};
use banyan_drill::reports::objectives::Verdicts;
use banyan_drill::reports::outbox::QueuedBirths;
use banyan_drill::reports::restore_report::RestoreReport;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use super::attach;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{bare_table, text_of};

/// Which report is meant.
#[derive(Debug, Args)]
pub(crate) struct Filed {
    /// Report directory or file [default: the most recent drill's]
    #[arg(value_name = "PATH")]
    path: Option<PathBuf>,
    /// Directory of `deploy` or `cluster up`
    #[arg(long, value_name = "DIRECTORY", default_value = crate::shell::session::usual_directory())]
    dir: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct Verify {
    #[command(flatten)]
    report: Filed,
    /// CA certificate for operator certificates [default: the cluster's operator-ca.pem]
    #[arg(long, value_name = "FILE")]
    authority: Option<PathBuf>,
}

impl Filed {
    fn folder(&self) -> Result<PathBuf, Failure> {
        if let Some(path) = &self.path {
            if !path.is_file() {
                return Ok(path.clone());
            }
            // Any other file would appear verified because of the report beside it.
            let folder = path.with_file_name("");
            let page = path.ends_with("report.html") && DrillReport::read(&folder).is_ok();
            if !page && !path.ends_with("report.json") {
                let message = format!(
                    "{} is not a drill's report.json or report.html",
                    path.display()
                );
                return Err(Failure::usage(message));
            }
            return Ok(folder);
        }
        let cluster = attach(&self.dir)?;
        DrillReport::newest(cluster.layout()).map_err(|error| failure(&error))
    }
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape<'a> {
    /// Absent in reports from before release 0.5.
    #[serde(skip_serializing_if = "Option::is_none")]
    objectives: Option<Verdicts>,
    passed: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    goal_held: Option<bool>,
    drill: &'a demo_report::Drill,
    #[serde(skip_serializing_if = "Option::is_none")]
    outbox: Option<&'a QueuedBirths>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    absent: &'a [String],
    state_digest_equal: bool,
    broken: &'a [String],
    /// The path of the readable report. `report.json` beside it adds the plan and timeline.
    report: String,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Verified {
    signed_by: String,
    cluster: String,
    scenario: String,
    began: String,
    passed: bool,
}

impl Verified {
    fn of(folder: &Path, authority: &Path) -> Result<Self, ReportError> {
        if let Some(report) = RestoreReport::read(folder) {
            let signed_by = report.verify(folder, authority)?;
            let RestoreReport {
                cluster,
                scenario,
                began,
                passed,
                ..
            } = report;
            return Ok(Self {
                signed_by,
                cluster,
                scenario,
                began,
                passed,
            });
        }
        let (report, signed_by) = DrillReport::verify(folder, authority)?;
        Ok(Self {
            signed_by,
            cluster: report.cluster,
            scenario: report.plan.scenario,
            began: report.began,
            passed: report.passed,
        })
    }
}

pub(super) fn show(global: &Global, arguments: &Filed) -> Result<Exit, Failure> {
    let folder = arguments.folder()?;
    if let Some(report) = RestoreReport::read(&folder) {
        return Ok(super::restore::show(global, &report, &folder));
    }
    tell(global, &folder)
}

pub(super) fn verify(global: &Global, arguments: &Verify) -> Result<Exit, Failure> {
    let folder = arguments.report.folder()?;
    let authority = match &arguments.authority {
        Some(file) => file.clone(),
        None => {
            let cluster = attach(&arguments.report.dir)?;
            cluster.layout().operator_authority()
        }
    };
    let verified = Verified::of(&folder, &authority).map_err(|error| failure(&error))?;
    global.output().answer(&verified, || {
        let passed = if verified.passed {
            "passed"
        } else {
            "a guarantee or an objective was BROKEN"
        };
        format!(
            "Signed by {}, and not changed since: {} on {}, {}, {passed}.",
            verified.signed_by, verified.scenario, verified.cluster, verified.began
        )
    });
    Ok(Exit::Done)
}

/// Tells what a drill found and where that is filed.
pub(super) fn tell(global: &Global, folder: &Path) -> Result<Exit, Failure> {
    let report = DrillReport::read(folder).map_err(|error| failure(&error))?;
    let shape = Shape {
        objectives: report.objectives,
        passed: report.passed,
        goal_held: report.goal_held,
        drill: &report.drill,
        outbox: report.outbox.as_ref(),
        absent: &report.absent,
        state_digest_equal: report.state_digest_equal,
        broken: &report.broken,
        report: DrillReport::page_in(folder).display().to_string(),
    };
    global.output().answer(&shape, || words(&shape, &report));
    Ok(if shape.passed {
        Exit::Done
    } else {
        Exit::Fault
    })
}

pub(super) fn failure(error: &ReportError) -> Failure {
    let exit = match error {
        ReportError::None { .. } => Exit::NotFound,
        ReportError::File { source, .. } if source.kind() == ErrorKind::NotFound => Exit::NotFound,
        // Evidence that does not hold is a promise that does not.
        ReportError::Evidence(_)
        | ReportError::OtherPage { .. }
        | ReportError::Json { .. }
        | ReportError::File { .. }
        | ReportError::Picture { .. } => Exit::Fault,
    };
    Failure::because(exit, error)
}

fn words(shape: &Shape<'_>, report: &DrillReport) -> String {
    let mut rows = bare_table();
    for (label, value) in report.rows() {
        rows.add_row([label, value]);
    }
    rows.add_row([
        "states equal on all nodes",
        if shape.state_digest_equal {
            "yes"
        } else {
            "NOT confirmed"
        },
    ]);
    let mut text = String::from_iter(report.verdicts().into_iter().map(|it| it + "\n"));
    if !text.is_empty() {
        text.push('\n');
    }
    text.push_str(&text_of(&rows));
    if report.violations().is_empty() {
        text.push_str("\n\nNo acknowledged write was lost or applied twice.");
    }
    for promise in report.violations() {
        text.push_str(&format!("\nBROKEN: {promise}"));
    }
    text.push_str(&format!("\nReport and timeline: {}", shape.report));
    text
}
