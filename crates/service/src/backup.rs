//! Passes backup jobs to the node's agent.

use std::sync::Arc;

use banyan_backup::Agent;
use banyan_wire::v1::{ErrorDetail, RunBackupRequest, RunBackupResponse};

use crate::{CallContext, Service};

impl Service {
    /// Sets the backup agent. Without one, the node refuses backup jobs.
    #[must_use]
    pub fn with_backups(mut self, agent: Option<Arc<Agent>>) -> Self {
        self.backups = agent;
        self
    }
}

pub(crate) async fn run_backup(
    service: &Service,
    _: &CallContext,
    request: &RunBackupRequest,
) -> Result<RunBackupResponse, ErrorDetail> {
    Ok(match &service.backups {
        Some(agent) => agent.poll(request).await,
        None => RunBackupResponse {
            finished: true,
            failure: "the node's configuration has no backup.key_file; see docs/backup.md".into(),
            invalid: true,
            ..Default::default()
        },
    })
}
