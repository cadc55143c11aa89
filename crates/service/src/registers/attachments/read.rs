//! Lists and returns scans. Both are logged as reads of the person.

use banyan_domain::law::policy::{Action, Denial, Fields, decide};
use banyan_domain::registers::attachments::{
    Attachment, AttachmentId, AttachmentRule, AttachmentView as _, resource,
};
use banyan_domain::{Actor, CommandName, PersonVersion, Role, View as _};
use banyan_wire::attachments::object_name;
use banyan_wire::person::provenance_to_wire;
use banyan_wire::v1::{self, ErrorDetail};

use super::{record, refused};
use crate::cards::images::{store, store_error};
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::redaction::{denied, judge};
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

pub(crate) async fn list_attachments(
    service: &Service,
    context: &CallContext,
    request: &v1::ListAttachmentsRequest,
) -> Result<Logged<v1::ListAttachmentsResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose).flatten();
    faults.none(())?;
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let (person, actor) = (record(&reading, context, &request.pin)?, context.actor());
    let mut attachments = Vec::new();
    for id in person.all_records() {
        for scan in reading.read(|view| view.attachments(id))? {
            attachments.extend(show(&reading, actor, &person, &scan)?);
        }
    }
    let fields = judge(
        reading.units()?,
        actor,
        Action::ReadPerson,
        &person,
        reading.day(),
    )?;
    if attachments.is_empty() && fields != Fields::All {
        return Err(denied(actor, Denial::OutsideArea));
    }
    let access = Access::new("ListAttachments", purpose, vec![person.person]);
    let response = |as_of| v1::ListAttachmentsResponse { attachments, as_of };
    service.disclose(context, reading, access, response).await
}

pub(crate) async fn get_attachment(
    service: &Service,
    context: &CallContext,
    request: &v1::GetAttachmentRequest,
) -> Result<Logged<v1::GetAttachmentResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose);
    let (Some(id), Some(purpose)) = (faults.take("id", AttachmentId::parse(&request.id)), purpose)
    else {
        return Err(ErrorDetail::invalid_fields(&faults.0));
    };
    let reading = service.open_reading(context, None).await?;
    let (person, actor) = (record(&reading, context, &request.pin)?, context.actor());
    let scan = reading
        .read(|view| view.attachment(id))?
        .filter(|it| it.event_of(&person).is_some());
    let scan = scan.ok_or_else(|| refused(AttachmentRule::Unknown))?;
    let shown = show(&reading, actor, &person, &scan)?;
    let shown = shown.ok_or_else(|| denied(actor, Denial::OutsideArea))?;
    if !shown.readable {
        return Err(refused(AttachmentRule::Withdrawn));
    }
    let _memory = service.reserve(context, scan.upload.file.bytes as usize)?;
    // Decryption authenticates the name, which is derived from the hash.
    let content = store(service)?.get(&object_name(id)).await;
    let content = content.map_err(|error| store_error("cannot read the scan", &error))?;
    let persons = scan.events.iter().map(|it| it.0).collect();
    let access = Access::new("GetAttachment", purpose, persons).only_about(person.all_records());
    let response = |as_of| v1::GetAttachmentResponse {
        attachment: Some(shown),
        content: content.into(),
        as_of,
    };
    service.disclose(context, reading, access, response).await
}

/// Describes one of a person's scans, if the actor may know of it.
fn show(
    reading: &ReadSnapshot,
    actor: &Actor,
    person: &PersonVersion,
    scan: &Attachment,
) -> Result<Option<v1::Attachment>, ErrorDetail> {
    // After a merge, the record that stays open says where the person lives.
    let kept = reading.read(|view| person.merged_into().map_or(Ok(None), |it| view.version(it)))?;
    let (units, current) = (reading.units()?, kept.as_ref().unwrap_or(person));
    let judged = resource(current, &scan.attached, reading.day());
    let may_see = decide(units, actor, Action::ReadPerson, &judged) == Ok(Fields::All);
    let Some((record, version)) = scan.event_of(person).filter(|_| may_see) else {
        return Ok(None);
    };
    let event = reading.read(|view| view.version_at(record, version))?;
    let (file, withdraw) = (scan.upload.file, Action::Submit(CommandName::WithdrawScan));
    let stands = scan.withdrawn.is_none() && !current.is_voided();
    Ok(Some(v1::Attachment {
        id: scan.upload.id.to_string(),
        person_id: record.0,
        version: version.0,
        event: event.map_or("", |it| it.provenance.command.label()).into(),
        media_type: file.format.media_type().into(),
        size_bytes: file.bytes,
        blake3: file.hash.to_string(),
        attached: Some(provenance_to_wire(&scan.attached)),
        withdrawn: scan.withdrawn.as_ref().map(provenance_to_wire),
        readable: stands || actor.role == Role::Centre,
        withdrawable: stands
            && kept.is_none()
            && decide(units, actor, withdraw, &scan.owner()).is_ok(),
    }))
}
