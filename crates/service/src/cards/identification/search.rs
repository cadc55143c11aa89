//! A police search for the owner of fingerprints, and its approval by a second officer.

use std::sync::PoisonError;

use banyan_domain::cards::Hash;
use banyan_domain::person::read;
use banyan_domain::sharing::directory::{Approval, ApprovalCommand};
use banyan_domain::sharing::drafts::DraftView as _;
use banyan_domain::{IdempotencyKey, PersonId, Principal, Text, Timestamp, View as _};
use banyan_wire::cards::image_hash;
use banyan_wire::command::key_from_wire;
use banyan_wire::directory::entry_id;
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail, IdentifyRequest};

use super::approval;
use crate::cards::biometrics;
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::commands::derived_keys::stored_outcome;
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::purposes::{Grant, granted};
use crate::pipeline::validation::{Faults, incomplete};
use crate::sharing::directory::query::{labels, relatives, release};
use crate::sharing::directory::usage::Used;
use crate::{CallContext, Service};

const CANDIDATES_MAX: usize = 10;

pub(crate) type CaseNumber = Text<80>;

/// A request that the caller's purpose allows, with the latest state.
struct Search<'a> {
    request: &'a IdentifyRequest,
    case: CaseNumber,
    purpose: Grant,
    reading: ReadSnapshot,
}

impl<'a> Search<'a> {
    async fn open(
        service: &Service,
        context: &CallContext,
        request: &'a IdentifyRequest,
    ) -> Result<Self, ErrorDetail> {
        let mut faults = Faults::default();
        faults.take("purpose", entry_id(&request.purpose));
        let case = faults.take("case_number", CaseNumber::new(&request.case_number));
        let case = faults
            .none(case)?
            .ok_or_else(|| incomplete("a case number is required"))?;
        let reading = service.open_reading(context, None).await?;
        let purpose = granted(&reading, context, &request.purpose)?;
        let forbidden = || {
            ErrorDetail::new(
                Code::NotAuthorised,
                "the purpose is not granted, or does not allow identification",
            )
        };
        let purpose = purpose
            .filter(|it| it.biometric_identify)
            .ok_or_else(forbidden)?;
        Ok(Self {
            request,
            case,
            purpose,
            reading,
        })
    }

    /// Covers everything that an officer approves.
    fn hash(&self) -> Hash {
        let mut hasher = blake3::Hasher::new_derive_key("banyan biometric search");
        for text in [self.request.purpose.as_str(), self.case.as_str()] {
            hasher.update(blake3::hash(text.as_bytes()).as_bytes());
        }
        let mut images: Vec<_> = self
            .request
            .images
            .iter()
            .map(|it| (it.position, image_hash(&it.content)))
            .collect();
        images.sort_unstable();
        for (position, hash) in images {
            hasher.update(&position.to_be_bytes()).update(&hash);
        }
        hasher.finalize().into()
    }

    fn access(
        &self,
        method: &'static str,
        other_officer: &Principal,
        persons: Vec<PersonId>,
    ) -> Access {
        // `open` has checked that the purpose is a directory id, which fits.
        let mut access = Access::new(method, Text::new(&self.request.purpose).ok(), persons);
        access.case_number = self.case.as_str().into();
        access.other_officer = other_officer.as_str().into();
        access
    }
}

pub(crate) async fn approve_identification(
    service: &Service,
    context: &CallContext,
    request: &v1::ApproveIdentificationRequest,
) -> Result<Logged<v1::ApproveIdentificationResponse>, ErrorDetail> {
    let invalid = |fault| ErrorDetail::invalid_fields(&[fault]);
    let key = key_from_wire(&request.idempotency_key).map_err(invalid)?;
    let officer = entry_id(&request.officer).map_err(|fault| invalid(fault.at("officer")))?;
    let wanted = request
        .search
        .as_ref()
        .ok_or_else(|| incomplete("a search is required"))?;
    let search = Search::open(service, context, wanted).await?;
    let access = search.access("ApproveIdentification", &officer, Vec::new());
    let command = ApprovalCommand {
        search: search.hash(),
        officer: Some(officer),
    };
    // A retry gets its first outcome, even if the approval has been used since.
    if search
        .reading
        .read(|view| stored_outcome(view, &context.actor().principal, key))?
        .is_none()
    {
        approval::check(service, context, &search.reading, &command)?;
        biometrics::probe(&wanted.images).await?;
    }
    let expires_ms = approval::commit(service, context, key, &command)
        .await?
        .get()
        + Approval::VALID_MS;
    let logged = service.disclose(context, search.reading, access, |_| {
        v1::ApproveIdentificationResponse { expires_ms }
    });
    logged.await.map_err(ErrorDetail::with_outcome_unknown)
}

pub(crate) async fn identify(
    service: &Service,
    context: &CallContext,
    request: &IdentifyRequest,
) -> Result<Logged<v1::IdentifyResponse>, ErrorDetail> {
    let search = Search::open(service, context, request).await?;
    let command = ApprovalCommand {
        search: search.hash(),
        officer: None,
    };
    approval::check(service, context, &search.reading, &command)?;
    service
        .charge(context, &search.reading, &search.purpose, Used::default())
        .await?;
    drop(search);
    let probe = biometrics::probe(&request.images).await?;
    let hits = biometrics::identify(service, &probe, CANDIDATES_MAX).await?;

    // Matching is slow, so the purpose, the approval and the records are read again.
    let search = Search::open(service, context, request).await?;
    let approver = approval::check(service, context, &search.reading, &command)?.approver;
    let (mut persons, mut named, mut candidates) = (Vec::new(), Vec::new(), Vec::new());
    for (id, score) in hits {
        let (is_hidden, person) = search
            .reading
            .read(|view| Ok((view.has_withdrawn(id)?, view.version(id)?)))?;
        let Some(person) = person.filter(|_| !is_hidden) else {
            continue;
        };
        let today = service.reading_day(&search.reading);
        let facts = search.reading.read(|view| read(view, &person, today))?;
        let v1::QueryPersonResponse {
            data,
            life_status,
            under_review,
            death_date,
            ..
        } = release(&facts, &search.purpose.released);
        candidates.push(v1::IdentifiedPerson {
            pin: person.whose().text(),
            score,
            data,
            life_status,
            under_review,
            death_date,
        });
        persons.push(id);
        named.extend(relatives(&facts, &search.purpose.released));
    }
    service
        .charge(context, &search.reading, &search.purpose, Used::query(true))
        .await?;
    // The approval is used last, so that a failed matcher does not waste it. The key is new, so
    // only one of several concurrent calls is accepted.
    let mut random = [0; 10];
    service
        .randomness
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .fill_bytes(&mut random);
    let key = IdempotencyKey::new(Timestamp(service.clock.now_ms()), random);
    approval::commit(service, context, key, &command).await?;
    let mut access = search.access("Identify", &approver, persons).naming(named);
    access.released = [vec!["pin"], labels(&search.purpose.released)].concat();
    access.checked = vec!["fingerprints"];
    let response = |_| v1::IdentifyResponse {
        candidates,
        approved_by: approver.as_str().into(),
    };
    service
        .disclose(context, search.reading, access, response)
        .await
}
