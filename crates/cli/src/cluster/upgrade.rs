//! `banyan upgrade`: shows and raises the cluster's feature level.

use banyan_client::CallError;
use banyan_wire::errors::Code;
use banyan_wire::v1;
use clap::{Args, Subcommand};
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{table, text_of};
use crate::shell::progress::CountBar;
use crate::shell::session::{Session, Usual};

/// Calls in a row whose outcome may be unknown before `finalize` gives up.
const ATTEMPTS_MAX: u32 = 3;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Show the cluster's feature level and the release of each member
    Status,
    /// Migrate the data and enable the latest feature level; this cannot be undone
    ///
    /// Reads and writes continue during the migration. If the command is interrupted, run it again
    /// to resume.
    Finalize(Finalize),
}

#[derive(Debug, Args)]
pub(crate) struct Finalize {
    /// Proceed without this learner, or the learners of this site; upgrade them before they return
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    exclude: Vec<String>,
    /// Check the members without changing anything
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize, JsonSchema)]
struct Progress {
    level: u32,
    latest_level: u32,
    records: u64,
    /// Present during a migration.
    #[serde(skip_serializing_if = "Option::is_none")]
    records_migrated: Option<u64>,
    /// What all upgrades of this registry have changed. Empty below feature level 5.
    repairs: Vec<Repair>,
}

#[derive(Serialize, JsonSchema)]
struct Repair {
    /// A stable name, listed in docs/changes.md.
    kind: String,
    /// The feature level whose migration makes the repair.
    level: u32,
    /// The records that it has changed.
    records: u64,
}

#[derive(Serialize, JsonSchema)]
struct Member {
    node: String,
    site: String,
    membership: &'static str,
    #[serde(flatten)]
    reply: Reply,
}

#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
enum Reply {
    Version {
        version: String,
        feature_level_max: u32,
    },
    Unreachable {
        error: String,
    },
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Status {
    #[serde(flatten)]
    progress: Progress,
    /// Every member supports the latest level.
    ready: bool,
    members: Vec<Member>,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Finalized {
    dry_run: bool,
    #[serde(flatten)]
    progress: Progress,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Operator)?;
    match command {
        Command::Status => status(global, &session).await,
        Command::Finalize(arguments) => finalize(global, &session, arguments).await,
    }
}

async fn status(global: &Global, session: &Session) -> Result<Exit, Failure> {
    let response = session.client.upgrade_status(session.any_node()?).await;
    let response = response.map_err(failure)?.answer;
    let mut progress = Progress::from(response.progress.clone().unwrap_or_default());
    // A leader that is not upgraded yet does not know the new level.
    progress.latest_level = progress.latest_level.max(highest_level(&response));
    let levels = response.members.iter().map(|it| it.feature_level_max);
    let lowest = levels.min().unwrap_or(0);
    let status = Status {
        ready: lowest >= progress.latest_level,
        progress,
        members: response.members.into_iter().map(Member::from).collect(),
    };
    global.output().answer(&status, || status.text());
    Ok(if lowest == 0 {
        Exit::Partial
    } else {
        Exit::Done
    })
}

async fn finalize(
    global: &Global,
    session: &Session,
    Finalize { exclude, dry_run }: Finalize,
) -> Result<Exit, Failure> {
    let (node, request) = (
        session.any_node()?,
        v1::FinalizeUpgradeRequest { exclude, dry_run },
    );
    let status = session.client.upgrade_status(node).await.map_err(failure)?;
    check_leader(&status.answer)?;
    let advance = async || {
        let mut attempts = 1;
        loop {
            match session.client.finalize_upgrade(node, &request).await {
                // A long migration outlasts leaders, and repeating a step is safe.
                Err(CallError::ChangeUnknown { .. }) if attempts < ATTEMPTS_MAX => attempts += 1,
                response => {
                    break response
                        .map(|it| Progress::from(it.answer))
                        .map_err(failure);
                }
            }
        }
    };
    let mut progress = advance().await?;
    let mut bar = CountBar::new(progress.records, "records migrated", global.json);
    while !dry_run && progress.level < progress.latest_level {
        bar.update(progress.records_migrated.unwrap_or(0));
        progress = advance().await?;
    }
    bar.clear();
    let summary = progress.summary(true);
    global
        .output()
        .answer(&Finalized { dry_run, progress }, || summary);
    Ok(Exit::Done)
}

fn highest_level(status: &v1::UpgradeStatusResponse) -> u32 {
    let levels = status.members.iter().map(|it| it.feature_level_max);
    levels.max().unwrap_or(0)
}

/// Refuses to start if the leader runs an older release than another member. It would report its
/// own latest level as the result.
fn check_leader(status: &v1::UpgradeStatusResponse) -> Result<(), Failure> {
    let (progress, highest) = (
        status.progress.clone().unwrap_or_default(),
        highest_level(status),
    );
    if progress.migrating || highest <= progress.latest_level {
        return Ok(());
    }
    let text = format!(
        "cannot enable feature level {highest}: the leader supports only level {}",
        progress.latest_level
    );
    let detail = v1::ErrorDetail::new(Code::UpgradeBlocked, text);
    Err(Failure::refused(&detail))
}

fn failure(error: CallError) -> Failure {
    let mut failure = Failure::from(error);
    if failure.exit == Exit::OutcomeUnknown {
        failure.next = vec!["banyan upgrade status".to_owned()];
        return failure.with_advice("It is safe to run the same command again.");
    }
    failure
}

impl From<v1::UpgradeProgress> for Progress {
    fn from(progress: v1::UpgradeProgress) -> Self {
        Self {
            level: progress.level,
            latest_level: progress.latest_level,
            records: progress.records,
            records_migrated: progress.migrating.then_some(progress.records_migrated),
            repairs: progress.repairs.into_iter().map(Repair::from).collect(),
        }
    }
}

impl From<v1::RepairCount> for Repair {
    fn from(count: v1::RepairCount) -> Self {
        Self {
            kind: count.kind,
            level: count.level,
            records: count.records,
        }
    }
}

impl From<v1::MemberVersion> for Member {
    fn from(member: v1::MemberVersion) -> Self {
        Self {
            node: member.node,
            site: member.site,
            membership: if member.voter { "voter" } else { "learner" },
            reply: match member.feature_level_max {
                0 => Reply::Unreachable {
                    error: member.error,
                },
                feature_level_max => Reply::Version {
                    version: member.version,
                    feature_level_max,
                },
            },
        }
    }
}

impl Progress {
    fn summary(&self, ready: bool) -> String {
        let (level, latest, records) = (self.level, self.latest_level, self.records);
        let next = match self.records_migrated {
            Some(done) => format!(
                "Migration to level {}: {done} of {records} records.\n\
                 If `banyan upgrade finalize` is not running, run it to resume.",
                level + 1
            ),
            None if level >= latest => {
                "This is the latest level that the leader supports.".to_owned()
            }
            None if ready => {
                format!("Ready to finalize level {latest}: {records} records to migrate.")
            }
            None => format!("Not every member is ready for level {latest}."),
        };
        let repairs = self.repairs();
        format!("The cluster is at feature level {level}. {next}{repairs}")
    }

    fn repairs(&self) -> String {
        if self.repairs.is_empty() {
            return String::new();
        } else if self.repairs.iter().all(|repair| repair.records == 0) {
            return "\nNo upgrade has changed a record.".to_owned();
        }
        let mut table = table(["repair", "level", "records"]);
        for repair in self.repairs.iter().filter(|repair| repair.records > 0) {
            let (level, records) = (repair.level.to_string(), repair.records.to_string());
            table.add_row([repair.kind.escape_debug().to_string(), level, records]);
        }
        format!(
            "\n\nRecords that this and earlier upgrades have changed (see docs/changes.md):\n{}",
            text_of(&table)
        )
    }
}

impl Status {
    fn text(&self) -> String {
        let mut table = table(["node", "site", "membership", "version", "highest level"]);
        for member in &self.members {
            let (version, level) = match &member.reply {
                Reply::Version {
                    version,
                    feature_level_max,
                } => (
                    version.escape_debug().to_string(),
                    feature_level_max.to_string(),
                ),
                Reply::Unreachable { .. } => ("unreachable".to_owned(), "-".to_owned()),
            };
            table.add_row([
                member.node.as_str(),
                &member.site,
                member.membership,
                &version,
                &level,
            ]);
        }
        format!(
            "{}\n\n{}",
            text_of(&table),
            self.progress.summary(self.ready)
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leader_of_an_older_release_does_not_finalize() {
        let check = |latest_level, migrating| {
            let member = |feature_level_max| v1::MemberVersion {
                feature_level_max,
                ..Default::default()
            };
            check_leader(&v1::UpgradeStatusResponse {
                progress: Some(v1::UpgradeProgress {
                    latest_level,
                    migrating,
                    ..Default::default()
                }),
                members: vec![member(latest_level), member(3), member(0)],
            })
        };
        let refusal = check(2, false).unwrap_err();
        assert_eq!(refusal.code.as_deref(), Some("BNY-0120"));
        assert!(check(3, false).is_ok());
        assert!(check(2, true).is_ok(), "a started migration may finish");
    }
}
