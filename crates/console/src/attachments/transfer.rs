//! Uploads and downloads of scans. Both pass through the leader.

use std::time::Duration;

use axum::body::Bytes;
use axum::extract::{Multipart, Path};
use axum::http::StatusCode;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::IntoResponse as _;
use banyan_domain::registers::attachments::{AttachmentRule, BYTES_MAX, ScanFormat};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, Cause, ErrorDetail, LegalBasis, command::Kind};

use super::event::Event;
use super::path;
use crate::{Failure, Input, Page, Reply, ui};

/// Allows for a province's slow link to the centre.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) fn require_leader(page: &Page) -> Result<(), ErrorDetail> {
    let error = || ErrorDetail::new(Code::NoLeader, "no leader").because("attachment.offline", &[]);
    page.can_save().then_some(()).ok_or_else(error)
}

/// Attaches one file. Repeating this is harmless, since an event takes a file only once.
pub(super) async fn upload(
    page: Page,
    Path((id, version)): Path<(u64, u32)>,
    parts: Multipart,
) -> Reply {
    let event = Event::find(&page, id, version)?;
    // After a merge, the number leads to another record's versions.
    if event.subject(&page).await?.person_id != id {
        return Err(Failure::NotFound);
    }
    let (input, mut files) = Input::multipart(parts).await?;
    crate::drafts::require_current(&page, &input)?;
    let mut content = files.remove("file").unwrap_or_default();
    // The service refuses this size, and a larger file would not fit a message to the leader.
    content.truncate(BYTES_MAX + 1);
    require_leader(&page)?;
    let request = v1::PutAttachmentRequest {
        pin: event.pin.clone(),
        version,
        content,
        dry_run: false,
    };
    let kind = Kind::AttachScan(Box::new(v1::AttachScan {
        upload: page.call_within(TIMEOUT, request).await?.upload,
        pin: event.pin.clone(),
        description: input.get("description").into(),
    }));
    let command = event.command(&page, LegalBasis::Collection, kind);
    let repeated = Cause::of("attachment", &AttachmentRule::AlreadyAttached);
    match page.submit(&page.new_key(), command).await {
        Err(detail) if detail.causes.iter().all(|it| it.reason != repeated.reason) => {
            Err(detail.into())
        }
        _ if input.checked("script") => Ok(StatusCode::NO_CONTENT.into_response()),
        _ => Ok(ui::redirect(&path(id, version))),
    }
}

pub(super) async fn download(
    page: Page,
    Path((id, version)): Path<(u64, u32)>,
    input: Input,
) -> Reply {
    let request = v1::GetAttachmentRequest {
        pin: Event::find(&page, id, version)?.pin,
        id: input.get("scan").into(),
        purpose: page.purpose(),
    };
    require_leader(&page)?;
    let response = page.call_within(TIMEOUT, request).await?;
    let scan = response.attachment.unwrap_or_default();
    file(&scan.id, scan.media_type, response.content)
}

/// Always a download, so that no uploaded file becomes a document of the console's origin.
pub(crate) fn file(id: &str, media_type: String, content: Bytes) -> Reply {
    let format = ScanFormat::ALL
        .iter()
        .find(|it| it.media_type() == media_type);
    let extension = format.ok_or(Failure::NotFound)?.label();
    let disposition = format!("attachment; filename=\"scan-{id}.{extension}\"");
    let headers = [
        (CONTENT_TYPE, media_type),
        (CONTENT_DISPOSITION, disposition),
    ];
    Ok((headers, content).into_response())
}
