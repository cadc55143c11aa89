//! The JSON form of the cluster overview.

use banyan_wire::cards::given;
use banyan_wire::forecast::{forecast_json, loss_json};
use banyan_wire::json::timestamp;
use banyan_wire::v1::{self, ErrorDetail};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Json, Sent, list};

shapes! {
    it, sent;
    GetOverviewResponse => Overview {
        status: NodeStatus = it.status.unwrap_or_default().json(sent)?,
        certificates: Vec<CertificateExpiry> = list(it.certificates, sent)?,
        last_backup: Option<String> = timestamp(it.last_backup_ms),
        backup_failure: Option<String> = given(it.backup_failure),
        drills: Vec<DrillSummary> = list(it.drills, sent)?,
        drills_failure: Option<String> = given(it.drills_failure),
        jobs: Vec<Job> = list(it.jobs, sent)?,
        loss: Option<serde_json::Value> = it.loss.as_ref().map(loss_json),
    }
    Job => Job {
        name: String = it.name,
        placement: String = it.placement,
        period_ms: u64 = it.period_ms,
        active: bool = it.active,
        failing: bool = it.failing,
        last_success: Option<String> = timestamp(it.last_success_ms),
        last_failure: Option<String> = timestamp(it.last_failure_ms),
        last_error: Option<String> = given(it.last_error),
    }
    StatusResponse => NodeStatus {
        node: String = it.node,
        role: String = it.role,
        leader_id: Option<u64> = given(it.leader_id),
        committed_index: u64 = it.committed_index,
        survival_goal: String = it.survival_goal,
        survival_now: String = it.survival_now,
        conditions: Vec<String> = it.conditions.into_iter().map(|one| one.name).collect(),
        forecast: Option<serde_json::Value> = it.forecast.as_ref().map(forecast_json),
        members: Vec<MemberStatus> = list(it.members, sent)?,
    }
    MemberStatus => MemberStatus {
        node_id: u64 = it.node_id,
        node: String = it.node,
        site: String = it.site,
        membership: String = it.membership,
        matched_index: Option<u64> = it.matched_known.then_some(it.matched_index),
        acknowledged_ms_ago: Option<u64> = it.acknowledged_known.then_some(it.acknowledged_ms_ago),
    }
    CertificateExpiry => CertificateExpiry {
        file: String = it.file,
        expires: Option<String> = timestamp(it.expires_ms),
    }
    DrillSummary => DrillSummary {
        folder: String = it.folder,
        scenario: Option<String> = given(it.scenario),
        began: Option<String> = timestamp(it.began_ms),
        passed: bool = it.passed,
        recovery_ms: Option<u64> = it.recovery_ms,
        acknowledged_writes: Option<u64> = it.acknowledged_writes,
        lost_writes: Option<u64> = it.lost_writes,
        violations: Vec<String> = it.violations,
    }
}
