//! An agency's query of one person under a purpose.

use std::collections::BTreeSet;

use banyan_domain::cards::{CardValidity, CardView as _, Serial};
use banyan_domain::person::{Reading, read};
use banyan_domain::sharing::Comparer;
use banyan_domain::sharing::directory::SharedField;
use banyan_domain::values::Agreement;
use banyan_domain::{CalendarDate, PersonId, PersonVersion, Pin, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::directory::entry_id;
use banyan_wire::errors::Code;
use banyan_wire::person::{
    birth_date_to_wire, date_from_wire, date_to_wire, person_data_to_wire, select,
};
use banyan_wire::v1::{ErrorDetail, QueryPersonRequest, QueryPersonResponse};

use super::claims;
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
    let claims = claims::parse(request, &mut faults);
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
            && (claims.iter()).all(|(field, claim)| covers(field) || identity.includes(claim))
    });
    let Some(purpose) = purpose else {
        return Err(forbid(service, context, METHOD, (&request.pin, &request.purpose)).await);
    };
    let (holder, found) = identity.find(service, context, &reading, &purpose)?;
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
    let facts = reading.read(|view| read(view, &person, today))?;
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
    let outcomes = reading.read(|view| {
        let comparer = Comparer {
            view,
            facts: &facts,
            day: today,
            fold_names: purpose.terms.fold_names,
        };
        if let Some(comparison) = &context.comparison {
            comparison.for_agency(comparer, &fields)?;
        }
        let outcomes = claims.iter().map(|(field, claim)| {
            if purpose.released.contains(field) {
                comparer.compare(claim)
            } else {
                comparer.compare_withheld(claim)
            }
        });
        outcomes.collect::<Result<Vec<_>, _>>()
    })?;
    let mut undecided = BTreeSet::new();
    for ((field, _), outcome) in claims.iter().zip(outcomes) {
        match outcome {
            Agreement::Matches => response.matched.push(field.label().into()),
            _ => response.mismatched.push(field.label().into()),
        }
        undecided.extend((outcome == Agreement::Undecided).then(|| field.label().to_owned()));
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
    // One list for every cause, so that a purpose cannot tell a doubt from a missing value.
    undecided.extend(facts.under_review([labels(&fields), identity.checked()].concat()));
    response.under_review = undecided.into_iter().collect();
    let access = access.naming(relatives(&facts, &fields));
    let response = |as_of| QueryPersonResponse { as_of, ..response };
    service.disclose(context, reading, access, response).await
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
    // The document number is the end of the card's PIN, so the issue date tells which one is meant.
    let is_number_of = |pin: Pin| pin.as_str().get(3..) == Some(format!("{serial:09}").as_str());
    let files = match serial {
        0 => Vec::new(),
        _ => view.files_of(person)?,
    };
    let is_document_number =
        issued.is_some() && (files.iter()).any(|it| is_number_of(it.pin) && it.issued() == issued);
    let serial = (serial != 0 && !is_document_number).then_some(Serial(serial));
    let file = match (serial, issued) {
        (None, None) => view.delivered_card(person.person)?,
        (None, Some(issued)) => view.card_issued_on(person, issued)?,
        (Some(serial), _) => files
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
    let mut data = select(person_data_to_wire(&person.data), |info| {
        info.shared.is_some_and(is_released)
    });
    // The host is another person, whom no purpose covers.
    if let Some(stay) = &mut data.temporary_residence {
        stay.host = None;
    }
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
