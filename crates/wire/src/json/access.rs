//! The access log and the audit trail.

use schemars::JsonSchema;
use serde::Serialize;

use super::{Document, timestamp};
use crate::cards::given;
use crate::v1;

#[derive(Serialize, JsonSchema)]
pub struct AccessPage {
    records: Vec<AccessRecord>,
    cursor: Option<String>,
    unreported: Vec<UnreportedSite>,
}

#[derive(Serialize, JsonSchema)]
struct AccessRecord {
    id: Option<String>,
    time: Option<String>,
    principal: String,
    role: String,
    area: Option<String>,
    organisation: Option<String>,
    operation: String,
    purpose: Option<String>,
    /// `answered`, or an error code.
    outcome: String,
    site: Option<String>,
    pins: Vec<String>,
    persons: u32,
    hidden_until: Option<String>,
    suppressed: u64,
    case_number: Option<String>,
    other_officer: Option<String>,
    mismatch: bool,
    /// The fields, or the kind of data, that the caller received.
    released: Vec<String>,
    /// The fields that were compared with a claim, or `rules`.
    checked: Vec<String>,
    /// The call's `X-Request-Id`.
    #[serde(skip_serializing_if = "Option::is_none")]
    request_id: Option<String>,
}

#[derive(Serialize, JsonSchema)]
struct UnreportedSite {
    site: String,
    title: String,
    province: Option<String>,
    reported_until: Option<String>,
}

impl From<v1::ListAccessResponse> for AccessPage {
    fn from(page: v1::ListAccessResponse) -> Self {
        let records = page.records.into_iter().map(|it| AccessRecord {
            id: given(it.id),
            time: timestamp(it.time_ms),
            principal: it.principal,
            role: it.role,
            area: given(it.area),
            organisation: given(it.organisation),
            operation: it.operation,
            purpose: given(it.purpose),
            outcome: it.outcome,
            site: given(it.site),
            pins: it.pins,
            persons: it.persons,
            hidden_until: timestamp(it.hidden_until_ms),
            suppressed: it.suppressed,
            case_number: given(it.case_number),
            other_officer: given(it.other_officer),
            mismatch: it.mismatch,
            released: it.released,
            checked: it.checked,
            request_id: given(it.request_id),
        });
        let unreported = page.unreported.into_iter().map(|it| UnreportedSite {
            site: it.site,
            title: it.title,
            province: given(it.province),
            reported_until: timestamp(it.reported_until_ms),
        });
        Self {
            records: records.collect(),
            cursor: given(page.cursor),
            unreported: unreported.collect(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct AuditPage {
    records: Vec<AuditRecord>,
    cursor: Option<String>,
}

#[derive(Serialize, JsonSchema)]
struct AuditRecord {
    position: u64,
    time: Option<String>,
    principal: String,
    role: String,
    office: String,
    command: String,
    decision: String,
    pin: Option<String>,
    version: Option<u32>,
    /// `certificate` or `token`.
    authentication: Option<String>,
    /// For an accepted change of the directory.
    #[serde(skip_serializing_if = "Option::is_none")]
    entry: Option<v1::ChangedEntry>,
    /// For an accepted answer to a move, step of a correction request, withdrawal of a short stay
    /// or change of the card settings.
    #[serde(skip_serializing_if = "Option::is_none")]
    document: Option<Document>,
}

impl From<v1::ListAuditResponse> for AuditPage {
    fn from(page: v1::ListAuditResponse) -> Self {
        let records = page.records.into_iter().map(|it| AuditRecord {
            position: it.position,
            time: timestamp(it.time_ms),
            principal: it.principal,
            role: it.role,
            office: it.office,
            command: it.command,
            decision: it.decision,
            pin: given(it.pin),
            version: given(it.version),
            authentication: given(it.authentication),
            entry: it.entry,
            document: it.document.as_ref().map(Document::of),
        });
        Self {
            records: records.collect(),
            cursor: given(page.cursor),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct AccessVerification {
    node: String,
    records: u64,
    unanchored: u64,
    violations: Vec<AccessViolation>,
    cursor: Option<String>,
}

#[derive(Serialize, JsonSchema)]
struct AccessViolation {
    chain: String,
    first: u64,
    last: u64,
    problem: String,
}

impl From<v1::VerifyAccessResponse> for AccessVerification {
    fn from(page: v1::VerifyAccessResponse) -> Self {
        let violations = page.violations.into_iter().map(|it| AccessViolation {
            chain: it.chain,
            first: it.first,
            last: it.last,
            problem: it.problem,
        });
        Self {
            node: page.node,
            records: page.records,
            unanchored: page.unanchored,
            violations: violations.collect(),
            cursor: given(page.cursor),
        }
    }
}
