//! An agency's query of one person under a purpose.

use std::collections::BTreeSet;
use std::sync::Arc;

use banyan_domain::cards::{CardValidity, CardView as _, Serial};
use banyan_domain::person::{Reading, read};
use banyan_domain::sharing::directory::SharedField;
use banyan_domain::{CalendarDate, Cmnd, PersonId, PersonVersion, Pin, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::directory::entry_id;
use banyan_wire::errors::Code;
use banyan_wire::person::{
    birth_date_to_wire, date_from_wire, date_to_wire, person_data_to_wire, select,
};
use banyan_wire::v1::{ErrorDetail, QueryPersonRequest, QueryPersonResponse};

use super::claims::{Claims, Rules, unsettled};
use super::identity::{Identity, forbid, not_released};
use super::usage::Used;
use crate::cards::specimens;
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::purposes::granted;
use crate::pipeline::validation::Faults;
use crate::sharing::feed::listings::unless_refused;
use crate::{CallContext, Service};

const METHOD: &str = "QueryPerson";

pub(crate) async fn query_person(
    service: &Service,
    context: &CallContext,
    request: &QueryPersonRequest,
) -> Result<Logged<QueryPersonResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let id = faults.take("purpose", entry_id(&request.purpose));
    let stated = id.and_then(|id| faults.purpose(id.as_str())).flatten();
    let identity = Identity::parse(
        (&request.pin, &request.cmnd),
        request.name.as_ref(),
        request.birth_date.as_ref(),
        &mut faults,
    );
    let fields = request.fields.iter().map(|it| SharedField::parse(it));
    let fields: BTreeSet<_> = faults.take("fields", fields.collect()).unwrap_or_default();
    let claims = Claims::parse(request, &mut faults);
    let issued = request.card.and_then(|it| it.issued);
    let issued = issued.and_then(|it| faults.take_all(date_from_wire(&it, "card.issued")));
    faults.none(())?;

    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let purpose = granted(&reading, context, &request.purpose)?.filter(|it| {
        let covers = |field| it.released.contains(field) || it.verified.contains(field);
        identity.is_allowed(it)
            && (request.card.is_none() || it.terms.card_status)
            && (request.only_fields || fields.is_subset(&it.released))
            && claims.0.iter().all(|(field, _)| covers(field))
    });
    let Some(purpose) = purpose else {
        return Err(forbid(service, context, METHOD, (&request.pin, &request.purpose)).await);
    };
    let (holder, found) = identity.find(&reading, &purpose)?;
    let mut access = Access::new(METHOD, stated, holder);
    access.checked = identity.checked();
    service
        .charge(context, &reading, &purpose, Used::query(found.is_some()))
        .await?;
    let Some(person) = unless_refused(&reading, context, &purpose, found)? else {
        let access = access.refused(Code::NotReleased);
        service.disclose(context, reading, access, drop).await?;
        return Err(not_released());
    };

    let today = service.reading_day(&reading);
    let mut facts = reading.read(|view| read(view, &person, today))?;
    let mut fields = if fields.is_empty() && !request.only_fields {
        purpose.released.clone()
    } else {
        &fields & &purpose.released
    };
    let mut response = release(&facts, &fields);
    access.released = labels(&fields);
    response.current_pin = identity.current_pin(&person);
    if !response.current_pin.is_empty() {
        response.replaced = request.cmnd.is_empty();
        access.released.push("pin");
    }
    let current_pins = reading.read(|view| claimed_numbers(view, request, &mut facts.record))?;
    let units = reading.units()?;
    let doubts = reading.read(|view| unsettled(view, units, &facts.record, request))?;
    facts.doubts.extend(doubts);
    let rules = Rules {
        facts: &facts,
        units,
        current_pins: &current_pins,
        fold_names: purpose.terms.fold_names,
    };
    for (field, check) in &claims.0 {
        let is_doubted = facts.doubts(field.label());
        if !is_doubted && check(&facts.record, rules) {
            response.matched.push(field.label().into());
        } else {
            response.mismatched.push(field.label().into());
        }
        if !access.checked.contains(&field.label()) {
            access.checked.push(field.label());
        }
        fields.insert(*field);
    }
    if let Some(claim) = request.card {
        let (mut validity, mut expires, is_specimen) =
            reading.read(|view| card(view, &person, claim.serial, issued, today))?;
        if specimens::is_barred(service, is_specimen).await? {
            (validity, expires) = (CardValidity::NotValid, None);
        }
        (response.card, response.card_expires) = (validity.code(), expires.map(date_to_wire));
        access.released.push("card_status");
    }
    response.under_review = facts.under_review([labels(&fields), identity.checked()].concat());
    let access = access.naming(relatives(&facts, &fields));
    let response = |as_of| QueryPersonResponse { as_of, ..response };
    service.disclose(context, reading, access, response).await
}

/// Makes earlier numbers verify: puts the claimed CMND of a merged record into `person`, and returns
/// each claimed relative's PIN with its holder's current one.
fn claimed_numbers(
    view: &ReadView,
    request: &QueryPersonRequest,
    person: &mut PersonVersion,
) -> Result<Vec<(Pin, Option<Pin>)>, ViewFault> {
    let Some(it) = &request.claimed else {
        return Ok(Vec::new());
    };
    if let Ok(cmnd) = Cmnd::parse(&it.cmnd)
        && view.get_by_cmnd(&cmnd)?.map(|it| it.person) == Some(person.person)
    {
        Arc::make_mut(&mut person.data).cmnd = Some(cmnd);
    }
    let relatives = [&it.father, &it.mother, &it.spouse, &it.legal_representative];
    let pins = relatives
        .into_iter()
        .flatten()
        .filter_map(|it| Pin::parse(&it.pin).ok());
    pins.map(|pin| Ok((pin, view.get_by_pin(&pin)?.and_then(|it| it.pin))))
        .collect()
}

/// The status and expiry of the person's card with this serial and issue date, where given, and
/// whether it is a specimen that would otherwise be valid or expired.
fn card(
    view: &ReadView,
    person: &PersonVersion,
    serial: u64,
    issued: Option<CalendarDate>,
    today: CalendarDate,
) -> Result<(CardValidity, Option<CalendarDate>, bool), ViewFault> {
    let serial = banyan_wire::cards::given(serial).map(Serial);
    let file = match (serial, issued) {
        (None, None) => view.delivered_card(person.person)?,
        (None, Some(issued)) => view.card_issued_on(person, issued)?,
        (Some(serial), _) => view
            .files_of(person)?
            .into_iter()
            .find(|it| serial.card() == it.id && (issued.is_none() || issued == it.issued())),
    };
    let status = match file.and_then(|it| Some((serial.or(it.serial())?, it))) {
        Some((serial, it)) => Some((view.card_validity(&it, serial, today)?, it)),
        None => None,
    };
    Ok(match status {
        None => (CardValidity::Unknown, None, false),
        Some((validity @ (CardValidity::Valid | CardValidity::Expired), it)) => {
            (validity, it.expires(), it.specimen)
        }
        Some((validity @ (CardValidity::Unknown | CardValidity::Replaced), _)) => {
            (validity, None, false)
        }
        // A hold would reveal that the person is in custody.
        Some(_) => (CardValidity::NotValid, None, false),
    })
}

pub(crate) fn labels(fields: &BTreeSet<SharedField>) -> Vec<&'static str> {
    fields.iter().map(|it| it.label()).collect()
}

/// The registered persons whom these fields name.
pub(crate) fn relatives(facts: &Reading, fields: &BTreeSet<SharedField>) -> Vec<PersonId> {
    let named = facts.relatives.iter().filter(|it| {
        it.field
            .info()
            .shared
            .is_some_and(|it| fields.contains(&it))
    });
    named.map(|it| it.record.person).collect()
}

/// Copies the given fields only, so that a field added to the record later is withheld.
pub(crate) fn release(facts: &Reading, fields: &BTreeSet<SharedField>) -> QueryPersonResponse {
    let person = &facts.record;
    let is_released = |code| fields.contains(&code);
    let data = select(person_data_to_wire(&person.data), |info| {
        info.shared.is_some_and(is_released)
    });
    let life_status = is_released(SharedField::LifeStatus).then(|| person.life_status().code());
    let death_date = person
        .death_date()
        .filter(|_| is_released(SharedField::DeathDate));
    QueryPersonResponse {
        data: Some(data),
        under_review: facts.under_review(labels(fields)),
        death_date: death_date.map(birth_date_to_wire),
        life_status: life_status.unwrap_or_default(),
        ..Default::default()
    }
}
