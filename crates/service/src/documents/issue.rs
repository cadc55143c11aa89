//! Issues a document.

use banyan_document::words::Mark;
use banyan_document::{Claims, KEY_FILE, KINDS, Kind, Subject, digest};
use banyan_domain::applications::ApplicationRule;
use banyan_domain::engine::Feature;
use banyan_domain::law::policy::{Action, Denial, Fields, Resource, decide};
use banyan_domain::values::Fault;
use banyan_domain::{
    Actor, CalendarDate, PersonId, PersonRef, PersonVersion, Principal, Role, Timestamp, View as _,
    ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail};

use super::facts::{Stated, gather};
use super::keys::{Signer, unusable};
use super::parents::{as_parent, withheld};
use super::print;
use super::refusal::Refusal;
use crate::documents::confirmation::issue::sign_with_peer_key;
use crate::documents::confirmation::statement::Statement;
use crate::pipeline::access_log::{Access, Logged, Purpose};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::redaction::denied;
use crate::pipeline::validation::{Faults, incomplete};
use crate::registers::attachments::refused;
use crate::{CallContext, Service};

/// Younger persons are not offered a confirmation of their marital status.
const MARITAL_STATUS_AGE: u16 = 16;

/// Each kind that suits a person, with the facts that it would mark or the reason for refusing it.
type Offer = Vec<(&'static Kind, Result<Vec<Mark>, ErrorDetail>)>;

pub(crate) async fn issue_document(
    service: &Service,
    context: &CallContext,
    request: &v1::IssueDocumentRequest,
) -> Result<Logged<v1::IssueDocumentResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose).flatten();
    let whose = faults.take("pin", PersonRef::parse(&request.pin));
    let kind = KINDS.iter().find(|it| it.name == request.kind);
    if kind.is_none() {
        let names = Vec::from_iter(KINDS.iter().map(|it| it.name)).join(", ");
        faults
            .0
            .push(Fault::new("kind", format!("must be one of {names}")));
    }
    let asked = faults.none(kind.zip(whose))?;
    let (kind, whose) = asked.ok_or_else(|| incomplete("a kind and a pin are required"))?;
    let reading = service.open_reading(context, None).await;
    let reading = reading.map_err(|it| it.because("document.cut_off", &[]))?;
    let (actor, now) = (context.actor(), Timestamp(service.clock.now_ms()));
    let today = CalendarDate::in_viet_nam(now);
    let person = reading.read(|view| view.get_by(&whose))?;
    let mut access = Access::new(
        "IssueDocument",
        purpose,
        person.iter().map(|it| it.person).collect(),
    );
    let mut found = Err(ErrorDetail::new(
        Code::PersonNotFound,
        "no person has this number",
    ));
    if let Some(person) = &person {
        let stated = reading.read(|view| gather_for(view, actor, kind, person, today))?;
        let stated = stated.ok_or_else(|| denied(actor, Denial::OutsideArea))?;
        found = stated.map(|it| (person, it)).map_err(Refusal::detail);
    }
    let (person, stated) = match found {
        Ok(found) => found,
        Err(refusal) => {
            // The refusal reveals something about the record, so it is logged too.
            access.checked = vec![kind.name];
            service
                .record_access(context, access, reading.as_of())
                .await?;
            return Err(refusal);
        }
    };
    let issued = sign(
        service,
        context,
        &reading,
        (kind, person),
        (stated.facts, stated.has_marks),
        now,
    )
    .await?;
    access.released = vec![kind.name];
    access
        .case_number
        .extend(issued.document.iter().map(|it| it.number.as_str()));
    let response = |as_of| v1::IssueDocumentResponse { as_of, ..issued };
    service
        .disclose(context, reading, access.naming(stated.named), response)
        .await
}

/// Issues the document of an approved application, and returns it with its access record.
///
/// `reader` is the applicant, who gets what the portal would give them. It is `None` for the
/// informant of a death, whom the approval has entitled to the extract.
pub(crate) async fn issue_to_applicant(
    service: &Service,
    context: &CallContext,
    reading: &ReadSnapshot,
    (kind, person): (&'static Kind, &PersonVersion),
    reader: Option<&PersonVersion>,
    purpose: Purpose,
) -> Result<(v1::IssueDocumentResponse, Access), ErrorDetail> {
    let (mut actor, now) = (context.actor().clone(), Timestamp(service.clock.now_ms()));
    actor.role = reader.map_or(Role::Centre, |_| Role::Citizen);
    if let Some(reader) = reader {
        let name = Principal::new(&format!("{}{}", Actor::CITIZEN_PREFIX, reader.person.get()));
        actor.principal = name.map_err(|fault| incomplete(&fault.to_string()))?;
    }
    let today = CalendarDate::in_viet_nam(now);
    let stated = reading.read(|view| gather_for(view, &actor, kind, person, today))?;
    let stated = stated
        .ok_or_else(|| refused(ApplicationRule::NoFile))?
        .map_err(Refusal::detail)?;
    let facts = (stated.facts, stated.has_marks);
    let issued = sign(service, context, reading, (kind, person), facts, now).await?;
    let mut access = Access::new("GetApplicationFile", purpose, vec![person.person]);
    access.released = vec![kind.name];
    access.case_number.extend(
        issued
            .document
            .iter()
            .map(|document| document.number.as_str()),
    );
    Ok((issued, access.naming(stated.named)))
}

/// What a document would state to this caller. `None` if the caller may not ask for it.
fn gather_for(
    view: &ReadView,
    actor: &Actor,
    kind: &Kind,
    person: &PersonVersion,
    today: CalendarDate,
) -> Result<Option<Result<Stated, Refusal>>, ViewFault> {
    // A node of an earlier release would find a document with marks outdated.
    let has_marks = Feature::DocumentMarks.is_on(view.features()?);
    let stated = gather(view, kind, person, today, today, has_marks)?;
    if let Some(parent) = as_parent(view, actor, person, today)? {
        return Ok(Some(match withheld(view, kind, &parent, person, today)? {
            Some(refusal) if stated.is_ok() || refusal == Refusal::NOT_FOR_PARENTS => Err(refusal),
            _ => stated,
        }));
    }
    let handled_in = stated.as_ref().ok().and_then(|it| it.handled_in);
    let (units, record) = (
        view.units()?.on(today),
        Resource::record(actor, person, today),
    );
    let is_allowed = handled_in.is_some_and(|area| actor.role.area() == Some(area))
        || decide(units, actor, Action::ReadPerson, &record) == Ok(Fields::All);
    Ok(is_allowed.then_some(stated))
}

async fn sign(
    service: &Service,
    context: &CallContext,
    reading: &ReadSnapshot,
    (kind, person): (&Kind, &PersonVersion),
    (facts, has_marks): (Vec<v1::DocumentFact>, bool),
    now: Timestamp,
) -> Result<v1::IssueDocumentResponse, ErrorDetail> {
    let today = CalendarDate::in_viet_nam(now);
    let mut installed = None;
    if kind.subject == Subject::Residence && !service.test_copy {
        installed = service.installed_signer().await?;
        // The portal of an upgraded cluster keeps its confirmations until the key is installed.
        if installed.is_none()
            && let Some(statement) =
                reading.read(|view| Statement::of(view, person, today, today))?
        {
            return sign_with_peer_key(service, context, reading, &statement, now).await;
        }
    }
    let head = print::letterhead(service, context, reading, kind.prefix, today)?;
    let document = v1::IssuedDocument { facts, ..head };
    let signer = match installed {
        Some(signer) => signer,
        None => service.document_signer().await?,
    };
    let (document, claims, code) = seal(
        service,
        &signer,
        kind,
        person.whose().text(),
        document,
        has_marks,
        now,
    )?;
    Ok(v1::IssueDocumentResponse {
        pdf: print::pdf(service, context, &document, Some(&claims), &code).await?,
        document: Some(document),
        code,
        as_of: None,
    })
}

/// Signs a letterhead with its facts. Returns the whole document, its claims and its code.
pub(super) fn seal(
    service: &Service,
    signer: &Signer,
    kind: &Kind,
    sub: String,
    head: v1::IssuedDocument,
    has_marks: bool,
    now: Timestamp,
) -> Result<(v1::IssuedDocument, Claims, String), ErrorDetail> {
    let (settings, facts) = (&service.documents.settings, head.facts);
    let signed = facts.iter().filter(|it| kind.signs(&it.name));
    let mut claims = Claims {
        iss: service.facts.topology.cluster().to_owned(),
        sub,
        digest: digest(&head.number, &facts),
        jti: head.number,
        iat: now.get() / 1_000,
        exp: kind.expiry(now),
        kind: kind.name.into(),
        office: head.office,
        officer: head.officer,
        has_marks,
        facts: signed
            .map(|it| (it.name.clone(), it.value.clone()))
            .collect(),
    };
    let mut code = claims
        .sign(&signer.key)
        .map_err(|it| unusable(KEY_FILE, it))?;
    if let Some(url) = &settings.public_url {
        // Browsers do not send the fragment, so the facts reach no proxy's log.
        code = format!("{url}#{code}");
    }
    let document = v1::IssuedDocument {
        facts,
        specimen: signer.is_specimen,
        ..claims.document(kind)
    };
    Ok((document, claims, code))
}

impl Service {
    /// The number under which `actor` can request a record's documents, and the kinds to offer.
    ///
    /// This writes no access record. Show the result only beside a logged read or a command.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn documents_for(
        &self,
        actor: &Actor,
        id: PersonId,
    ) -> Result<Option<(PersonRef, Offer)>, ErrorDetail> {
        let today = CalendarDate::in_viet_nam(Timestamp(self.clock.now_ms()));
        self.read_local(|view| {
            let Some(person) = view.version(id)?.filter(|it| !it.is_closed()) else {
                return Ok(None);
            };
            let is_child = today.year() < person.data.birth_date.year() + MARITAL_STATUS_AGE;
            let (mut offer, mut is_allowed) = (Vec::new(), false);
            for kind in KINDS {
                let Some(stated) = gather_for(view, actor, kind, &person, today)? else {
                    continue;
                };
                is_allowed = true;
                match stated {
                    _ if is_child && kind.subject == Subject::MaritalStatus => {}
                    Err(Refusal::NO_MARRIAGE) if person.data.spouse.is_none() => {}
                    Err(
                        Refusal::NOT_FOR_PARENTS
                        | Refusal::NOT_LIVING
                        | Refusal::NO_DEATH
                        | Refusal::NO_APPLICATION,
                    ) => {}
                    Err(refusal) => offer.push((kind, Err(refusal.detail()))),
                    Ok(stated) => offer.push((kind, Ok(Mark::all(&stated.facts)))),
                }
            }
            Ok(is_allowed.then(|| (person.whose(), offer)))
        })
    }
}
