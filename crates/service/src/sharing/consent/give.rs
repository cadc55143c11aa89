//! Records a citizen's consent, and issues the authorization code that goes with it.

use banyan_domain::engine::Feature;
use banyan_domain::law::policy::Denial;
use banyan_domain::person::read;
use banyan_domain::sharing::directory::EntryKind;
use banyan_domain::values::Fault;
use banyan_domain::{
    Authentication, FIELDS, FieldKind, PersonId, PersonVersion, Pin, Timestamp, View as _,
};
use banyan_wire::command::key_from_wire;
use banyan_wire::internal_v1::{FeedName, SignInChange, StoredCode, feed_update::Change};
use banyan_wire::person::pin_to_wire;
use banyan_wire::v1::call::Method;
use banyan_wire::v1::{self, ConsentMethod, ConsentState, ErrorDetail};

use super::gate::{Gate, new_consent};
use super::redeem::Code;
use super::{Client, Refusal, token};
use crate::cluster::upgrade::require_level;
use crate::documents::parents::{as_parent, may_see_places};
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::operation::{Operation, Row};
use crate::pipeline::purposes::{Grant, current, grants};
use crate::pipeline::redaction::denied;
use crate::pipeline::validation::Faults;
use crate::sharing::directory::query::{labels, relatives, release};
use crate::sharing::feed::update::{commit, open_at_leader};
use crate::{CallContext, Service};

/// The assurance level of a citizen's client certificate.
pub const CERTIFICATE: &str = "certificate";

const METHOD: &str = "GiveConsent";
const SIGN_IN_AGE_MAX_MS: u64 = 10 * 60_000;
const ADULT_MONTHS: u16 = 18 * 12;
const NONCE_BYTES_MAX: usize = 512;

/// A consent whose `assurance` and `signed_in_ms` the portal has taken from the provider's ID token.
/// An access token alone proves neither.
pub struct SignedIn<O>(pub O);

impl<O: Operation> Operation for SignedIn<O> {
    type Response = O::Response;

    fn row(&self) -> &'static Row {
        self.0.row()
    }

    fn execute(
        self,
        service: &Service,
        mut context: CallContext,
    ) -> impl Future<Output = Result<Self::Response, ErrorDetail>> + Send {
        context.has_signed_in = true;
        self.0.execute(service, context)
    }
}

fn has_certificate(context: &CallContext) -> bool {
    context.caller.authentication() == Some(Authentication::Certificate)
}

/// Runs on the node that a caller reaches first, so the leader can rely on a forwarded request.
pub(crate) fn require_sign_in(context: &CallContext, method: &Method) -> Result<(), ErrorDetail> {
    let is_proven = || context.forwarded || context.has_signed_in || has_certificate(context);
    match method {
        Method::GiveConsent(_) if !is_proven() => Err(Refusal::WeakSignIn.into()),
        _ => Ok(()),
    }
}

/// The person for whom a citizen acts.
pub(crate) struct Subject {
    pub(crate) person: PersonVersion,
    /// The caller, if the person is their child.
    pub(crate) parent: Option<PersonVersion>,
}

impl Subject {
    /// The caller, or the minor child with this PIN.
    pub(crate) fn of(
        reading: &ReadSnapshot,
        context: &CallContext,
        pin: &str,
    ) -> Result<Self, ErrorDetail> {
        let actor = context.actor();
        let own = actor.citizen().ok_or_else(|| denied(actor, Denial::Role))?;
        let pin = (!pin.is_empty()).then(|| Pin::parse(pin)).transpose();
        let pin = pin.map_err(|fault| ErrorDetail::invalid_fields(&[fault.at("pin")]))?;
        let person = reading
            .read(|view| pin.map_or_else(|| view.version(own), |pin| view.get_by_pin(&pin)))?;
        let person = person.ok_or(Refusal::NotForChild)?;
        if person.person == own {
            return Ok(Self {
                person,
                parent: None,
            });
        }
        let parent = reading.read(|view| as_parent(view, actor, &person, reading.day()))?;
        Ok(Self {
            person,
            parent: Some(parent.ok_or(Refusal::NotForChild)?),
        })
    }
}

pub(crate) async fn give_consent(
    service: &Service,
    context: &CallContext,
    request: &v1::GiveConsentRequest,
) -> Result<Logged<v1::GiveConsentResponse>, ErrorDetail> {
    check_fields(request)?;
    require_level(service, context, Feature::Consent.level()).await?;
    let reading = open_at_leader(service, context).await?;
    let (now, today) = (
        Timestamp(service.clock.now_ms()),
        service.reading_day(&reading),
    );
    let (list, purpose) = asked_for(service, &reading, request)?;
    let (assurance, signed_in_ms) = sign_in(context, request, &purpose, now)?;
    let Subject { person, parent } = Subject::of(&reading, context, &request.pin)?;
    if let Some(parent) = &parent
        && releases_a_place(&purpose)
        && !reading.read(|view| may_see_places(view, parent, &person, today))?
    {
        return Err(Refusal::NotForChild.into());
    }
    if parent.is_none() && person.data.birth_date.latest().months_later(ADULT_MONTHS) > today {
        return Err(Refusal::UnderAge.into());
    }
    let facts = reading.read(|view| read(view, &person, today))?;
    if !reading.read(|view| token::has_subject(view, &facts))? {
        return Err(Refusal::NoPerson.into());
    }

    let name = [
        context.actor().principal.as_str().as_bytes(),
        &request.idempotency_key,
    ]
    .concat();
    let mut stored = new_consent(&list, &purpose, &person, &name, now);
    (stored.parent, stored.signed_in_ms) = (
        parent.as_ref().map_or(0, |parent| parent.person.get()),
        signed_in_ms,
    );
    let consent = stored.consent.get_or_insert_default();
    consent.assurance = assurance.into();
    consent.set_method(parent.map_or(ConsentMethod::SignedIn, |_| ConsentMethod::Parent));
    let organisation_title = service
        .directory_title(EntryKind::Organisation, &list.organisation)
        .unwrap_or_default();
    if request.dry_run {
        let (released, confirmed) = (
            release(&facts, &purpose.released),
            token::confirmed(&facts, &purpose.released),
        );
        let unconfirmed = token::unconfirmed(&facts, &(&purpose.released - &confirmed));
        let response = v1::GiveConsentResponse {
            consent: stored.consent.map(|consent| v1::Consent {
                id: String::new(),
                organisation_title,
                ..consent
            }),
            code: String::new(),
            pin: pin_to_wire(person.pin.as_ref()),
            data: released.data,
            life_status: released.life_status,
            unconfirmed,
        };
        let mut access = Access::new(METHOD, None, vec![person.person])
            .naming(relatives(&facts, &purpose.released));
        access.released = labels(&purpose.released);
        return service
            .disclose(context, reading, access, |_| response)
            .await;
    }
    if request.purpose_version != purpose.version.get() {
        return Err(Refusal::Changed.into());
    }
    drop(reading);
    let own = context.actor().citizen().unwrap_or(person.person);
    service
        .rates
        .admit_write(own, &request.idempotency_key, now.get())?;

    let id = stored.consent().id.clone();
    let code = request.authorization.as_ref().map(|authorization| {
        let code = Code::new(service, now);
        let row = StoredCode {
            authorization: Some(authorization.clone()),
            list: Some(list.clone()),
            person: stored.person,
            consent: id.clone(),
            ..code.row()
        };
        (code.text(), row)
    });
    let plan = |reading: &ReadSnapshot| {
        let mut change = SignInChange {
            time_ms: now.get(),
            ..Default::default()
        };
        match reading.read(|view| view.consent(person.person, &id))? {
            Some(known) if known.consent().state() != ConsentState::Live => {
                return Err(Refusal::Ended.into());
            }
            Some(_) => {}
            None => {
                let earlier = reading.read(|view| {
                    Gate {
                        view,
                        purpose: &purpose,
                        today,
                    }
                    .live(&list, &person)
                })?;
                change
                    .consents
                    .push(banyan_wire::internal_v1::StoredConsent {
                        continues: earlier.is_some(),
                        ..stored.clone()
                    });
            }
        }
        if let Some((_, row)) = &code
            && reading
                .read(|view| view.code(row.expires_ms, &row.hash))?
                .is_none()
        {
            change.codes.push(row.clone());
            change.keys = service.token_keys.unpublished(reading, now.get())?;
        }
        Ok((change.consents.len() + change.codes.len() > 0).then_some(Change::SignIn(change)))
    };
    let (reading, _) = commit(service, context, (METHOD, &list.to_string()), &plan).await?;
    let given = reading.read(|view| view.consent(PersonId(stored.person), &id))?;
    Ok(Logged::NOTHING.with(v1::GiveConsentResponse {
        consent: given
            .and_then(|given| given.consent)
            .map(|consent| v1::Consent {
                organisation_title,
                ..consent
            }),
        code: code.map(|(text, _)| text).unwrap_or_default(),
        ..Default::default()
    }))
}

fn check_fields(request: &v1::GiveConsentRequest) -> Result<(), ErrorDetail> {
    let mut faults = Faults::default();
    if !request.dry_run {
        faults
            .0
            .extend(key_from_wire(&request.idempotency_key).err());
    }
    if let Some(authorization) = &request.authorization {
        let is_base64 = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
        let challenge = &authorization.code_challenge;
        if challenge.len() != 43 || !challenge.bytes().all(is_base64) {
            faults.0.push(Fault::new(
                "authorization.code_challenge",
                "must be a SHA-256 hash in base64url",
            ));
        }
        if authorization.nonce.len() > NONCE_BYTES_MAX {
            faults.0.push(Fault::new(
                "authorization.nonce",
                format!("must have at most {NONCE_BYTES_MAX} bytes"),
            ));
        }
    }
    faults.none(())
}

/// The list and the purpose that a request names, if its organisation and client may ask for them.
fn asked_for(
    service: &Service,
    reading: &ReadSnapshot,
    request: &v1::GiveConsentRequest,
) -> Result<(FeedName, Grant), ErrorDetail> {
    let (organisation, id) = (&request.organisation, &request.purpose);
    if let Some(authorization) = &request.authorization {
        service.issuer().ok_or(Refusal::NoIssuer)?;
        let client = reading.read(|view| Client::of(view, &authorization.client_id))?;
        let client = client.filter(|client| {
            client.organisation == *organisation
                && client.redirect_uris.contains(&authorization.redirect_uri)
        });
        if client
            .ok_or(Refusal::UnknownClient)?
            .purposes
            .iter()
            .all(|purpose| purpose.id != *id)
        {
            return Err(Refusal::NoPurpose.into());
        }
    }
    let purpose = reading.read(|view| {
        let is_active =
            |kind, id| Ok(current(view, kind, id)?.is_some_and(|found| !found.entry.suspended));
        let is_open = grants(view, organisation)?
            .iter()
            .any(|granted| granted.as_str() == id)
            && is_active(EntryKind::Organisation, organisation)?
            && is_active(EntryKind::Purpose, id)?;
        Ok(Grant::of(view, id)?.filter(|purpose| is_open && purpose.needs_consent()))
    })?;
    let list = FeedName {
        organisation: organisation.clone(),
        id: id.clone(),
    };
    Ok((list, purpose.ok_or(Refusal::NoPurpose)?))
}

/// The assurance level and the time of a sign-in that the purpose accepts.
fn sign_in<'a>(
    context: &CallContext,
    request: &'a v1::GiveConsentRequest,
    purpose: &Grant,
    now: Timestamp,
) -> Result<(&'a str, i64), Refusal> {
    let (assurance, time_ms) = match has_certificate(context) {
        true => (CERTIFICATE, now.get()),
        false if request.assurance == CERTIFICATE => return Err(Refusal::WeakSignIn),
        false => (request.assurance.as_str(), request.signed_in_ms),
    };
    let is_accepted = purpose
        .terms
        .assurance
        .iter()
        .any(|acr| acr.as_str() == assurance);
    let is_fresh = time_ms.abs_diff(now.get()) <= SIGN_IN_AGE_MAX_MS;
    (is_accepted && is_fresh)
        .then_some((assurance, time_ms))
        .ok_or(Refusal::WeakSignIn)
}

fn releases_a_place(purpose: &Grant) -> bool {
    let mut places = FIELDS
        .iter()
        .filter(|field| matches!(field.kind, FieldKind::Place | FieldKind::Stay));
    places.any(|field| {
        field
            .shared
            .is_some_and(|shared| purpose.released.contains(&shared))
    })
}
