//! `GetPerson` for adapters that send protobuf. An office's look-up of a current record by PIN is
//! most of a node's work, and is answered without decoding the record.

use banyan_domain::law::policy::{Action, Fields, Resource, decide};
use banyan_domain::units::may_be_unsettled_in;
use banyan_domain::{Actor, Pin, Role, Text, UnitsOn};
use banyan_wire::compiled::Compiled as _;
use banyan_wire::v1::call::Method;
use banyan_wire::v1::get_person_request::Number;
use banyan_wire::v1::{ErrorDetail, GetPersonRequest};
use prost::encoding;

use crate::person::reading::for_office;
use crate::pipeline::access_log::{Access, Logged, Purpose};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::operation::Operation as _;
use crate::pipeline::redaction::judge_look_up;
use crate::{CallContext, Service};

/// Field numbers of `GetPersonResponse`.
const PERSON: u32 = 1;
const AS_OF: u32 = 2;
const REPLACED: u32 = 3;
/// Room for the fields other than the person.
const REST_BYTES: usize = 128;

impl Service {
    /// Executes an admitted request and returns the encoded `GetPersonResponse`.
    ///
    /// # Errors
    /// The same as executing the request as an [`Operation`](crate::pipeline::operation::Operation).
    pub async fn get_person_encoded(
        &self,
        mut context: CallContext,
        request: GetPersonRequest,
    ) -> Result<Vec<u8>, ErrorDetail> {
        let Some((pin, purpose)) = plain_look_up(context.actor(), &request) else {
            return Ok(Box::pin(request.execute(self, context)).await?.encoded());
        };
        let (consistency, method) = (request.consistency.clone(), Method::GetPerson(request));
        context.freshness = method.row().freshness;
        let look_up = async {
            self.check_account(&mut context, &method)?;
            let reading = self.open_reading(&context, consistency.as_ref()).await?;
            let (access, mut response) = find(self, &reading, context.actor(), &pin, purpose)?;
            let complete = |as_of: Option<_>| {
                encoding::message::encode_repeated(AS_OF, as_of.as_slice(), &mut response);
                response
            };
            self.disclose(&context, reading, access, complete).await
        };
        let result = look_up.await;
        if let Err(detail) = &result {
            Box::pin(self.record_refusal(&context, &method, detail)).await;
        }
        result.map(Logged::release)
    }
}

/// The arguments of a valid request by an office, for the present, that is never forwarded.
fn plain_look_up(actor: &Actor, request: &GetPersonRequest) -> Option<(Pin, Purpose)> {
    let GetPersonRequest {
        number: Some(Number::Pin(pin)),
        known_at_ms: 0,
        true_on: None,
        place_dates: false,
        inferred: false,
        offers: false,
        consistency,
        purpose,
    } = request
    else {
        return None;
    };
    let is_office = matches!(actor.role, Role::Centre | Role::Registrar { .. });
    if !is_office || consistency.as_ref().is_some_and(|it| it.forward) {
        return None;
    }
    Some((Pin::parse(pin).ok()?, Text::optional(purpose).ok()?))
}

/// Whether the caller's rights may depend on when the home was recorded.
fn needs_history(units: UnitsOn<'_>, actor: &Actor, record: Resource<'_>) -> bool {
    match (record, actor.role.area()) {
        (
            Resource::RecordAddresses {
                places: [_, home, _],
                ..
            },
            Some(area),
        ) => may_be_unsettled_in(units, home, area),
        _ => false,
    }
}

/// The access record, and the response without `as_of`.
fn find(
    service: &Service,
    reading: &ReadSnapshot,
    actor: &Actor,
    pin: &Pin,
    purpose: Purpose,
) -> Result<(Access, Vec<u8>), ErrorDetail> {
    let Some(found) = reading.read(|view| view.cached_by_pin(pin))? else {
        return Ok((Access::new("GetPerson", purpose, Vec::new()), Vec::new()));
    };
    let (units, day) = (reading.units()?, reading.day());
    let copied = found.parts().and_then(|parts| {
        let allowed = |it: Resource<'_>| decide(units, actor, Action::ReadPerson, &it).ok();
        let fields = match allowed(Resource::UnreadRecord)? {
            Fields::All => Fields::All,
            Fields::Identity => {
                let addresses = parts.addresses()?;
                let record = addresses.on(day);
                allowed(record)
                    .filter(|it| *it == Fields::All || !needs_history(units, actor, record))?
            }
        };
        if fields == Fields::All {
            parts.reads_as_stored()?;
        }
        Some((fields, parts.pin() != pin.as_str(), parts.to_wire(fields)?))
    });
    let (fields, replaced, person) = match copied {
        Some(copied) => copied,
        // The record needs a reading, or the decoder and policy report what is wrong.
        None => {
            let whole = reading.read(|_| found.decode())?;
            let fields = judge_look_up(reading, actor, Action::ReadPerson, &whole)?;
            let today = service.reading_day(reading);
            let shown = reading.read(|view| for_office(view, &whole, fields, today))?;
            (fields, whole.pin != Some(*pin), shown.encoded())
        }
    };
    let access = Access::new("GetPerson", purpose, vec![found.person]);
    let mut access = access.identity_of((fields != Fields::All).then_some(found.person));
    access.named_pin = replaced.then_some(*pin);
    let mut response = Vec::with_capacity(person.len() + REST_BYTES);
    encoding::bytes::encode(PERSON, &person, &mut response);
    if replaced {
        encoding::bool::encode(REPLACED, &true, &mut response);
    }
    Ok((access, response))
}
