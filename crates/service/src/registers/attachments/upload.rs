//! Stores a scan for the command that will attach it.

use banyan_card::image::check_paper;
use banyan_card::image::paper::{Format, Refusal};
use banyan_domain::law::policy::{Action, decide};
use banyan_domain::registers::attachments::{
    AttachmentRule, AttachmentView as _, BYTES_MAX, Hour, ScanFile, ScanFormat, Upload, obstacle,
    resource,
};
use banyan_domain::values::Fault;
use banyan_domain::{CommandName, FeatureLevel, Rejection, Timestamp, VersionNumber, View as _};
use banyan_wire::attachments::object_name;
use banyan_wire::cards::given;
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail};

use super::{record, refused};
use crate::cards::images::{decoder_error, run_decoder, store_error, store_for_upload};
use crate::cluster::upgrade::require_level;
use crate::pipeline::redaction::denied;
use crate::{CallContext, Service};

pub(crate) async fn put_attachment(
    service: &Service,
    context: &CallContext,
    request: &v1::PutAttachmentRequest,
) -> Result<v1::PutAttachmentResponse, ErrorDetail> {
    check_size(&request.content)?;
    require_level(service, context, FeatureLevel::RELEASE_0_3).await?;
    let reading = service.open_reading(context, None).await?;
    let current = record(&reading, context, &request.pin)?;
    if current.is_closed() {
        return Err(refused(Rejection::PersonNotFound));
    }
    let (person, version) = (
        current.person,
        given(request.version).map_or(current.version, VersionNumber),
    );
    let event = reading.read(|view| view.version_at(person, version))?;
    let event = event.ok_or_else(|| refused(AttachmentRule::NoEvent))?;
    let (actor, action) = (context.actor(), Action::Submit(CommandName::AttachScan));
    let judged = resource(&current, &event.provenance, reading.day());
    decide(reading.units()?, actor, action, &judged).map_err(|it| denied(actor, it))?;
    let scans = reading.read(|view| view.attachments(person))?;
    let replicated = reading.read(|view| view.counters())?.last_time;
    drop(reading);

    let store = store_for_upload(service).await?;
    let file = inspect(request.content.clone()).await?;
    let mut of_event = scans.iter().filter(|it| it.supports(person, version));
    // A retry must build the same command. Storing the file again also replaces a lost one.
    let upload = if let Some(same) = of_event.find(|it| it.upload.file == file) {
        Upload {
            version,
            ..same.upload
        }
    } else if let Some(rule) = obstacle(&scans, (person, version), &file) {
        return Err(refused(rule));
    } else {
        let hour = Hour::of(Timestamp(service.clock.now_ms()).max(replicated));
        Upload::new(hour, (person, version), file, &scans)
    };
    if !request.dry_run {
        let stored = store.put(&object_name(upload.id), &request.content).await;
        stored.map_err(|error| store_error("cannot store the scan", &error))?;
    }
    Ok(v1::PutAttachmentResponse {
        upload: upload.to_string(),
        id: upload.id.to_string(),
        version: version.0,
    })
}

pub(crate) fn check_size(content: &[u8]) -> Result<(), ErrorDetail> {
    if content.len() > BYTES_MAX {
        let text = format!(
            "a scan has at most {} MiB; scan at a lower resolution, or split the file",
            BYTES_MAX >> 20
        );
        return Err(
            ErrorDetail::new(Code::MessageTooLarge, text).because("attachment.too_large", &[])
        );
    }
    Ok(())
}

/// Checks that a file is a harmless scan, and describes it.
pub(crate) async fn inspect(content: bytes::Bytes) -> Result<ScanFile, ErrorDetail> {
    let file = run_decoder(move || describe(&content)).await;
    file.ok_or_else(|| unusable(Refusal::Damaged))?
}

fn describe(content: &[u8]) -> Result<ScanFile, ErrorDetail> {
    let checked = check_paper(content).map_err(decoder_error)?;
    let format = match checked.map_err(unusable)? {
        Format::Jpeg => ScanFormat::Jpeg,
        Format::Png => ScanFormat::Png,
        Format::Pdf => ScanFormat::Pdf,
    };
    Ok(ScanFile::of(format, content))
}

fn unusable(refusal: Refusal) -> ErrorDetail {
    let reason = match refusal {
        Refusal::Empty => "attachment.empty",
        Refusal::Format => "attachment.format",
        Refusal::Damaged => "attachment.damaged",
        Refusal::Dimensions => "attachment.dimensions",
        Refusal::Encrypted => "attachment.encrypted",
        Refusal::Active => "attachment.active",
    };
    ErrorDetail::invalid_fields(&[Fault::new("content", refusal.to_string())]).because(reason, &[])
}
