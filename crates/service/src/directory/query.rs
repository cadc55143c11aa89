//! An agency's query of one person under a purpose.

use std::collections::BTreeSet;
use std::sync::Arc;

use banyan_domain::cards::{CardValidity, CardView as _, Serial};
use banyan_domain::directory::SharedField;
use banyan_domain::drafts::DraftView as _;
use banyan_domain::{
    CalendarDate, Cmnd, FIELDS, FieldValue, PersonId, PersonVersion, Pin, RelatedPerson,
    RelationshipRole, Timestamp, View as _, ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::directory::entry_id;
use banyan_wire::errors::Code;
use banyan_wire::person::{
    date_from_wire, date_to_wire, name_from_wire, person_data_to_wire, select,
};
use banyan_wire::v1::{ErrorDetail, QueryPersonRequest, QueryPersonResponse};

use super::claims::{Claims, Rules};
use super::identity::{Identity, forbid, names_match, not_released};
use super::usage::Used;
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::purposes::granted;
use crate::pipeline::validation::Faults;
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
    let purpose = reading
        .read(|view| granted(view, context, &request.purpose))?
        .filter(|it| {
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
    let Some(mut person) = found else {
        let access = access.refused(Code::NotReleased);
        service.disclose(context, reading, access, drop).await?;
        return Err(not_released());
    };

    let now = service.clock.now_ms();
    keep_current_stay(&mut person, now);
    reading.read(|view| update_relatives(view, &mut person))?;
    let mut fields = if fields.is_empty() && !request.only_fields {
        purpose.released.clone()
    } else {
        &fields & &purpose.released
    };
    let mut response = release(&person, &fields);
    access.released = labels(&fields);
    response.current_pin = identity.current_pin(&person);
    if !response.current_pin.is_empty() {
        response.replaced = request.cmnd.is_empty();
        access.released.push("pin");
    }
    let current_pins = reading.read(|view| claimed_numbers(view, request, &mut person))?;
    reading.read(|view| claimed_relatives(view, request, &mut person, purpose.terms.fold_names))?;
    let rules = Rules {
        units: reading.units()?,
        current_pins: &current_pins,
        fold_names: purpose.terms.fold_names,
    };
    for (field, check) in &claims.0 {
        if check(&person, rules) {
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
        let today = CalendarDate::in_viet_nam(Timestamp(now)).max(reading.day());
        let (validity, expires) =
            reading.read(|view| card(view, &person, claim.serial, issued, today))?;
        (response.card, response.card_expires) = (validity.code(), expires.map(date_to_wire));
        access.released.push("card_status");
    }
    let access = access.naming(reading.read(|view| relatives(view, &person, &fields))?);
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

/// Makes a linked relative's name and numbers verify, where `person` has earlier ones or none.
fn claimed_relatives(
    view: &ReadView,
    request: &QueryPersonRequest,
    person: &mut PersonVersion,
    fold: bool,
) -> Result<(), ViewFault> {
    let Some(claimed) = &request.claimed else {
        return Ok(());
    };
    let held = Arc::make_mut(&mut person.data);
    let mut links = person.links.iter();
    let spouse = links.find(|it| it.tie == RelationshipRole::Spouse && it.holds());
    for (held, claimed, link) in [
        (&mut held.father, &claimed.father, None),
        (&mut held.mother, &claimed.mother, None),
        (&mut held.spouse, &claimed.spouse, spouse),
        (
            &mut held.legal_representative,
            &claimed.legal_representative,
            None,
        ),
    ] {
        let (Some(held), Some(claimed)) = (held, claimed) else {
            continue;
        };
        let relative = match link {
            // A marriage from forms needs only one of the two PINs.
            Some(link) if held.pin.is_none() && link.from_forms => view.version(link.person)?,
            _ => holder(view, held)?,
        };
        if let Some(relative) = relative
            && person
                .links
                .iter()
                .any(|it| it.person == relative.person && !it.is_void())
            && !view.is_withdrawn(&relative)?
        {
            let name = claimed
                .name
                .as_ref()
                .and_then(|it| name_from_wire(it, "").ok());
            if name.is_some_and(|it| names_match(&relative.data.name, &it, fold)) {
                held.name = relative.data.name.clone();
            }
            held.pin = relative.pin.or(held.pin);
            held.cmnd = held.cmnd.or(relative.data.cmnd);
        }
    }
    Ok(())
}

fn holder(view: &ReadView, relative: &RelatedPerson) -> Result<Option<PersonVersion>, ViewFault> {
    match (&relative.pin, &relative.cmnd) {
        (Some(pin), _) => view.get_by_pin(pin),
        (None, cmnd) => cmnd.map_or(Ok(None), |it| view.get_by_cmnd(&it)),
    }
}

/// Gives each relative their current PIN, and removes the numbers of deleted and voided ones.
pub(crate) fn update_relatives(
    view: &ReadView,
    person: &mut PersonVersion,
) -> Result<(), ViewFault> {
    let it = Arc::make_mut(&mut person.data);
    let relatives = [
        &mut it.father,
        &mut it.mother,
        &mut it.spouse,
        &mut it.legal_representative,
    ];
    for relative in relatives.into_iter().flatten() {
        match holder(view, relative)? {
            Some(holder) if view.is_withdrawn(&holder)? => {
                (relative.pin, relative.cmnd) = (None, None)
            }
            Some(holder) if relative.pin.is_some() => relative.pin = holder.pin.or(relative.pin),
            _ => {}
        }
    }
    Ok(())
}

/// The status and expiry of the person's card with this serial and issue date, where given.
fn card(
    view: &ReadView,
    person: &PersonVersion,
    serial: u64,
    issued: Option<CalendarDate>,
    today: CalendarDate,
) -> Result<(CardValidity, Option<CalendarDate>), ViewFault> {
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
        None => (CardValidity::Unknown, None),
        Some((validity @ (CardValidity::Valid | CardValidity::Expired), it)) => {
            (validity, it.expires())
        }
        Some((validity @ (CardValidity::Unknown | CardValidity::Replaced), _)) => (validity, None),
        // A hold would reveal that the person is in custody.
        Some(_) => (CardValidity::NotValid, None),
    })
}

pub(crate) fn labels(fields: &BTreeSet<SharedField>) -> Vec<&'static str> {
    fields.iter().map(|it| it.label()).collect()
}

/// The persons whom these fields of a record name by PIN or CMND.
pub(crate) fn relatives(
    view: &ReadView,
    person: &PersonVersion,
    fields: &BTreeSet<SharedField>,
) -> Result<Vec<PersonId>, ViewFault> {
    let mut found = Vec::new();
    for info in FIELDS
        .iter()
        .filter(|it| it.shared.is_some_and(|it| fields.contains(&it)))
    {
        if let FieldValue::Relative(Some(relative)) = person.data.value(info.field) {
            found.extend(match (&relative.pin, &relative.cmnd) {
                (Some(pin), _) => view.person_by_pin(pin)?,
                (None, cmnd) => cmnd.map_or(Ok(None), |it| view.person_by_cmnd(&it))?,
            });
        }
    }
    Ok(found)
}

/// Removes a temporary residence that has ended or not begun.
pub(crate) fn keep_current_stay(person: &mut PersonVersion, now_ms: i64) {
    let today = CalendarDate::in_viet_nam(Timestamp(now_ms));
    let stay = &mut Arc::make_mut(&mut person.data).temporary_residence;
    stay.take_if(|stay| stay.is_over(today) || stay.from().is_some_and(|from| from > today));
}

/// Copies the given fields only, so that a field added to the record later is withheld.
pub(crate) fn release(
    person: &PersonVersion,
    fields: &BTreeSet<SharedField>,
) -> QueryPersonResponse {
    let is_released = |code| fields.contains(&code);
    let data = select(person_data_to_wire(&person.data), |info| {
        info.shared.is_some_and(is_released)
    });
    let life_status = is_released(SharedField::LifeStatus).then(|| person.life_status().code());
    QueryPersonResponse {
        data: Some(data),
        life_status: life_status.unwrap_or_default(),
        ..Default::default()
    }
}
