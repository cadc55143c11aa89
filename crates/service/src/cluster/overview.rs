//! One node's status together with its certificates, last backup, jobs and drill reports.

use std::path::Path;
use std::sync::Arc;

use banyan_domain::NodeId;
use banyan_wire::v1::{self, ErrorDetail};

use super::{admin, drill_reports, history};
use crate::{CallContext, Service};

impl Service {
    /// Sets the directory in which drills file their reports.
    #[must_use]
    pub fn with_drill_reports(mut self, directory: Option<&Path>) -> Self {
        self.drill_reports = directory.map(Arc::from);
        self
    }
}

pub(crate) async fn get_overview(
    service: &Service,
    context: &CallContext,
    request: &v1::GetOverviewRequest,
) -> Result<v1::GetOverviewResponse, ErrorDetail> {
    let mut overview = v1::GetOverviewResponse::default();
    for (file, seconds) in &service.observations().certificates {
        let (file, expires_ms) = (file.clone(), seconds.saturating_mul(1000));
        overview
            .certificates
            .push(v1::CertificateExpiry { file, expires_ms });
    }
    match &service.backups {
        Some(agent) => match agent.last_backup_ms().await {
            Ok(time) => overview.last_backup_ms = time.unwrap_or(0),
            Err(cause) => overview.backup_failure = cause,
        },
        None if service.test_copy => overview.backup_failure = "this is a test restore".into(),
        None => overview.backup_failure = "the node has no [backup] configuration".into(),
    }
    match service.drill_reports.clone() {
        _ if !request.drills => {}
        Some(directory) => match drill_reports::list(directory).await {
            Ok(drills) => overview.drills = drills,
            Err(error) => overview.drills_failure = format!("drills.reports_dir: {error}"),
        },
        None => overview.drills_failure = "drills.reports_dir is not set".into(),
    }
    if request.drills {
        overview.programme = service.drill_programme().map(Box::new);
    }
    if request.history {
        overview.events = Box::pin(history::list(service, context)).await;
    }
    if !request.lost_node_ids.is_empty() {
        let lost = request.lost_node_ids.iter().copied().map(NodeId).collect();
        let unheard = service.unheard_voters(context.remaining() / 2).await;
        let assessment = service.assessment(&service.consensus.status());
        overview.loss = assessment.map(|it| v1::Loss {
            stops: it.table.without(&unheard).stops(&lost, None),
            ..Default::default()
        });
    }
    overview.writes_stopped = service.writes_stopped().unwrap_or_default().to_owned();
    overview.disk_available_bytes = service.observations().disk.available_bytes;
    overview.outbox_open_items = service.stores.outbox().open_items();
    overview.jobs = service.jobs.list();
    overview.status = Some(admin::status(service, context, &v1::StatusRequest {}).await?);
    Ok(overview)
}
