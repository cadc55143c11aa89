//! `banyan upgrade`: shows and raises the cluster's feature level.

use banyan_client::CallError;
use banyan_wire::errors::Code;
use banyan_wire::v1;
use clap::{Args, Subcommand};
use serde::Serialize;

use crate::exit::Exit;
use crate::failure::Failure;
use crate::global::Global;
use crate::output::{table, text_of};
use crate::progress::CountBar;
use crate::session::{Session, Usual};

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

#[derive(Serialize)]
struct Progress {
    level: u32,
    latest_level: u32,
    records: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    records_migrated: Option<u64>,
}

#[derive(Serialize)]
struct Member {
    node: String,
    site: String,
    membership: &'static str,
    #[serde(flatten)]
    reply: Reply,
}

#[derive(Serialize)]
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

#[derive(Serialize)]
struct Status {
    #[serde(flatten)]
    progress: Progress,
    ready: bool,
    members: Vec<Member>,
}

#[derive(Serialize)]
struct Finalized {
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
    let progress = Progress::from(response.progress.unwrap_or_default());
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
    let advance = async || {
        let response = session.client.finalize_upgrade(node, &request).await;
        response
            .map(|it| Progress::from(it.answer))
            .map_err(failure)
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

fn failure(error: CallError) -> Failure {
    let mut failure = Failure::from(error);
    if failure.code.as_deref() == Some(Code::MethodUnknown.label()) {
        return failure.with_advice(
            "This node or the leader still runs the first release. Upgrade it first.",
        );
    }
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
                "Migration to level {latest}: {done} of {records} records.\n\
                 If `banyan upgrade finalize` is not running, run it to resume."
            ),
            None if level >= latest => "This is the latest level.".to_owned(),
            None if ready => {
                format!("Ready to finalize level {latest}: {records} records to migrate.")
            }
            None => format!("Not every member is ready for level {latest}."),
        };
        format!("The cluster is at feature level {level}. {next}")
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
