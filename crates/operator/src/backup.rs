//! The operator's side of backups: jobs on running nodes, and `banyand backup` for the rest.

use std::collections::BTreeMap;
use std::error::Error;

use banyan_client::Client;
use banyan_wire::backup::{Action, BackupError, Source};
use banyan_wire::v1::{BackupSummary, RunBackupRequest, RunBackupResponse, StatusResponse};
use futures::future::join_all;
use schemars::JsonSchema;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::cluster::{access, find_banyand};

/// A new backup.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Created {
    #[serde(flatten)]
    pub backup: BackupSummary,
    pub repository: String,
    /// One line for each member whose archive is not up to date.
    pub warnings: Vec<String>,
}

/// The nodes that take part in a backup.
pub struct Participants {
    /// The node that uploads the state.
    pub source: String,
    /// The URL of the repository in use, if a voter reports one.
    pub repository: Option<String>,
    /// Each member, and why it cannot take part.
    members: BTreeMap<String, Option<&'static str>>,
}

impl Participants {
    /// Returns `None` if no voter responds. The choice of source is stable, because only backups
    /// from one node share files.
    pub async fn find(operator: &Client, nodes: &[String]) -> Option<Self> {
        let answers = access::status_of_all(operator, nodes).await.into_values();
        let answers: Vec<StatusResponse> = answers.flatten().collect();
        let newest = answers.iter().max_by_key(|status| status.applied_index)?;
        let voters = answers
            .iter()
            .filter(|status| matches!(&*status.role, "follower" | "leader"));
        let source =
            voters.max_by_key(|status| (status.term, status.role == "follower", status.node_id))?;
        let members = newest
            .members
            .iter()
            .map(|member| (member.node.clone(), absence(&member.node, nodes, &answers)));
        let mut urls = [source]
            .into_iter()
            .chain(&answers)
            .map(|it| &it.backup_repository);
        Some(Self {
            source: source.node.clone(),
            repository: urls.find(|it| !it.is_empty()).cloned(),
            members: members.collect(),
        })
    }

    /// Takes a backup on the source, then brings every member's archive up to date. Also returns
    /// the source's response.
    ///
    /// # Errors
    /// The source could not complete the backup.
    pub async fn create(
        &self,
        operator: &Client,
        mut request: RunBackupRequest,
    ) -> Result<(Created, RunBackupResponse), BackupError> {
        let snapshot = RunBackupRequest {
            snapshot: true,
            ..request.clone()
        };
        let response = run_job(operator, &self.source, snapshot).await?;
        let (Some(backup), Some(target)) = (response.backup.clone(), response.target.clone())
        else {
            return Err(BackupError::Invalid("name the repository with --to".into()));
        };
        let repository = target.url.clone();
        request.target = request
            .target
            .filter(|it| !it.url.is_empty())
            .or(Some(target));
        let request = &request;
        let others = self
            .members
            .iter()
            .filter(|(node, _)| **node != self.source);
        let jobs = others.map(|(node, absence)| async move {
            if let Some(cause) = absence {
                return Some(format!("{node}: {cause}"));
            }
            let result = run_job(operator, node, request.clone()).await;
            result.err().map(|error| error.to_string())
        });
        let warnings = join_all(jobs).await.into_iter().flatten().collect();
        let created = Created {
            backup,
            repository,
            warnings,
        };
        Ok((created, response))
    }
}

fn absence(member: &str, listed: &[String], answers: &[StatusResponse]) -> Option<&'static str> {
    if answers.iter().any(|status| status.node == member) {
        None
    } else if listed.iter().any(|node| node == member) {
        Some("unreachable")
    } else {
        Some("not named in the contexts file")
    }
}

/// Runs a job on one node to its end.
///
/// # Errors
/// The node is unreachable, or the job failed.
pub async fn run_job(
    operator: &Client,
    node: &str,
    mut request: RunBackupRequest,
) -> Result<RunBackupResponse, BackupError> {
    request.job = rand::random_range(1..u64::MAX);
    loop {
        let unreachable =
            |error| BackupError::Unavailable(format!("{node}: {}", access::reason(&error)));
        let response = Box::pin(operator.run_backup(node, &request))
            .await
            .map_err(unreachable)?
            .answer;
        match response.failure.as_str() {
            "" if response.finished => return Ok(response),
            "" => {}
            cause if response.invalid => {
                return Err(BackupError::Invalid(format!("{node}: {cause}")));
            }
            cause => return Err(BackupError::Unavailable(format!("{node}: {cause}"))),
        }
    }
}

/// Runs an action in `banyand`, which has the storage engine.
///
/// # Errors
/// [`BackupError`].
pub async fn execute<T: DeserializeOwned>(
    source: &Source,
    action: Action,
) -> Result<T, BackupError> {
    let request = serde_json::to_string(&(source, action)).map_err(local)?;
    let mut command = tokio::process::Command::new(find_banyand(None).map_err(local)?);
    command.args(["backup", &request]).kill_on_drop(true);
    let output = command.output().await.map_err(local)?;
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| {
        let (status, text) = (output.status, String::from_utf8_lossy(&output.stderr));
        Err(BackupError::Local(format!(
            "banyand ended with {status}: {}",
            text.trim()
        )))
    })
}

/// Wraps an error of this machine.
pub fn local(error: impl Error) -> BackupError {
    BackupError::Local(access::reason(&error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_that_was_not_asked_is_not_called_unreachable() {
        let listed = ["up", "down"].map(String::from);
        let answers = [StatusResponse {
            node: "up".into(),
            ..Default::default()
        }];
        assert_eq!(
            ["up", "down", "new"].map(|it| absence(it, &listed, &answers)),
            [
                None,
                Some("unreachable"),
                Some("not named in the contexts file")
            ]
        );
    }
}
