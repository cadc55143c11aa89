//! The scans of applications, and the signed documents of approved ones.

use banyan_domain::applications::{
    Applicant, Application, ApplicationRule, UPLOAD_MARK, speaks_for,
};
use banyan_domain::registers::attachments::{Hour, Upload};
use banyan_domain::{CommandName, PersonVersion, Timestamp, VersionNumber, View as _};
use banyan_wire::attachments::object_name;
use banyan_wire::v1::{self, ErrorDetail};

use super::shown::Viewer;
use super::{Caller, parse_id};
use crate::cards::images::{store, store_error, store_for_upload};
use crate::cluster::upgrade::require_level;
use crate::documents::issue::issue_to_applicant;
use crate::pipeline::access_log::Logged;
use crate::pipeline::validation::Faults;
use crate::registers::attachments::refused;
use crate::registers::attachments::upload::{check_size, inspect};
use crate::{CallContext, Service};

pub(crate) async fn put_application_scan(
    service: &Service,
    context: &CallContext,
    request: &v1::PutApplicationScanRequest,
) -> Result<v1::PutApplicationScanResponse, ErrorDetail> {
    check_size(&request.content)?;
    require_level(
        service,
        context,
        CommandName::FileApplication.metadata().level,
    )
    .await?;
    let reading = service.open_reading(context, None).await?;
    let citizen = Caller::of(&reading, context, &request.pin, &request.purpose)?
        .citizen()?
        .person;
    let now =
        Timestamp(service.clock.now_ms()).max(reading.read(|view| view.counters())?.last_time);
    drop(reading);
    if !service.rates.admit_upload(citizen, service.clock.now_ms()) {
        return Err(refused(ApplicationRule::TooManyUploads));
    }
    let store = store_for_upload(service).await?;
    let file = inspect(request.content.clone()).await?;
    // The random part lets one file support several applications, each with its own expiry.
    let nonce = VersionNumber(service.salts(1)[0] as u32 | UPLOAD_MARK);
    let upload = Upload::new(Hour::of(now), (citizen, nonce), file, &[]);
    let stored = store.put(&object_name(upload.id), &request.content).await;
    stored.map_err(|error| store_error("cannot store the scan", &error))?;
    Ok(v1::PutApplicationScanResponse {
        upload: upload.to_string(),
    })
}

pub(crate) async fn get_application_file(
    service: &Service,
    context: &CallContext,
    request: &v1::GetApplicationFileRequest,
) -> Result<Logged<v1::GetApplicationFileResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose).flatten();
    let (purpose, id) = (faults.none(purpose)?, parse_id(&request.id)?);
    let reading = service.open_reading(context, None).await?;
    let caller = Caller::of(&reading, context, &request.pin, &request.purpose)?;
    let mut viewer = Viewer::new(service, context, &reading, caller);
    let (application, shown) = viewer.get(id)?;
    let no_file = || refused(ApplicationRule::NoFile);
    let (access, response);
    if request.scan.is_empty() {
        let kind = banyan_document::KINDS
            .iter()
            .find(|kind| kind.name == shown.document)
            .ok_or_else(no_file)?;
        let applicant = viewer.person(application.applicant)?;
        let subject = subject(&viewer, &application, &applicant)?.ok_or_else(no_file)?;
        let is_informant = application.filing.procedure.row().applicant == Applicant::Informant;
        let reader = (!is_informant).then_some(&applicant);
        let issued;
        (issued, access) = Box::pin(issue_to_applicant(
            service,
            context,
            &reading,
            (kind, &subject),
            reader,
            purpose,
        ))
        .await?;
        response = v1::GetApplicationFileResponse {
            content: issued.pdf,
            media_type: "application/pdf".into(),
            code: issued.code,
            as_of: None,
        };
    } else {
        let at = shown.scans.iter().position(|scan| scan.id == request.scan);
        let scan = at
            .and_then(|at| application.scans.get(at))
            .ok_or_else(no_file)?;
        let _memory = service.reserve(context, scan.file.bytes as usize)?;
        let content = store(service)?.get(&object_name(scan.id)).await;
        let content = content.map_err(|error| store_error("cannot read the scan", &error))?;
        let mut read = viewer.access("GetApplicationFile", purpose);
        read.released = vec!["application"];
        access = read;
        response = v1::GetApplicationFileResponse {
            content: content.into(),
            media_type: scan.file.format.media_type().into(),
            ..Default::default()
        };
    }
    let response = |as_of| v1::GetApplicationFileResponse { as_of, ..response };
    service.disclose(context, reading, access, response).await
}

/// Whom the document is about: the newborn or the deceased; otherwise the applicant if the command
/// names them, or else the child for whom they applied.
fn subject(
    viewer: &Viewer<'_>,
    application: &Application,
    applicant: &PersonVersion,
) -> Result<Option<PersonVersion>, ErrorDetail> {
    let filing = &application.filing;
    if filing.command.birth().is_some() || filing.procedure.row().applicant == Applicant::Informant
    {
        return application
            .result
            .map(|record| viewer.person(record))
            .transpose();
    }
    viewer.reading.read(|view| {
        let mut own = Vec::new();
        for pin in filing.command.applied_for() {
            if let Some(person) = view.get_by_pin(&pin)?
                && speaks_for(view, applicant, person.person, viewer.today)?
            {
                own.push(person);
            }
        }
        Ok(own
            .into_iter()
            .min_by_key(|person| person.person != applicant.person))
    })
}
