//! The audit trail: accepted, replayed and rejected commands.

use banyan_service::pipeline::long_work::Size;
use banyan_wire::v1::{self, ErrorDetail};

use super::log::{Listing, Row};
use super::{period, words};
use crate::{Input, Page, ui};

pub(super) async fn list(
    page: &Page,
    input: &Input,
    cursor: &str,
    limit: u32,
) -> Result<Listing, ErrorDetail> {
    let (since_ms, until_ms) = period::of(input)?;
    let request = v1::ListAuditRequest {
        pin: input.digits("pin"),
        principal: input.get("principal").to_owned(),
        outcome: input.get("outcome").to_owned(),
        command: input.get("command").to_owned(),
        since_ms,
        until_ms,
        limit,
        cursor: cursor.to_owned(),
        purpose: page.purpose(),
    };
    let listed = page.call(request).await?;
    let size = Size::Records(listed.records.len());
    let describe = || Vec::from_iter(listed.records.into_iter().map(|it| row(page, it)));
    let rows = page.compute(size, describe).await;
    Ok(Listing {
        gap: String::new(),
        blank: row(page, v1::AuditEntry::default()),
        rows,
        cursor: listed.cursor,
    })
}

fn row(page: &Page, entry: v1::AuditEntry) -> Row {
    let (outcome, reason) = match entry.decision.as_str() {
        outcome @ ("accepted" | "replayed") => (outcome, String::new()),
        name => ("refused", words::refusal(page, name)),
    };
    let mut command = page.label("command", &entry.command).to_owned();
    if entry.indirect {
        command = page.tf("audit.indirect", &[&command]);
    }
    let changed = entry.entry.as_ref().map(|it| {
        let kind = page.label("audit_kind", &it.kind);
        format!(
            "{}: {kind} {}",
            page.label("audit_change", &it.change),
            it.id
        )
    });
    let document = entry.document.as_ref().map(|it| {
        let (kind, issued) = (
            page.t(it.kind().as_str_name()),
            ui::date(it.issued.as_ref()),
        );
        ui::join(" · ", [kind, it.number.as_str(), issued.as_str()])
    });
    let office = page.office_name_of(&entry.principal, &entry.office);
    Row {
        refused: outcome == "refused",
        groups: [
            vec![("audit.time", ui::exact_time(entry.time_ms))],
            vec![
                ("audit.account", entry.principal),
                ("audit.role", page.label("role", &entry.role).to_owned()),
            ],
            vec![
                ("audit.operation", command),
                ("audit.entry", changed.unwrap_or_default()),
                ("form.source", document.unwrap_or_default()),
            ],
            vec![("field.pin", entry.pin)],
            vec![("audit.office", office)],
            vec![
                ("audit.result", page.label("audit", outcome).to_owned()),
                ("field.reason", reason),
            ],
        ],
        codes: vec![
            ("audit.position", entry.position.to_string()),
            ("audit.operation_code", entry.command),
            ("audit.result_code", entry.decision),
        ],
    }
}
