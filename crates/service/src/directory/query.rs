//! An agency's query of one person under a purpose.

use std::collections::BTreeSet;
use std::sync::Arc;

use banyan_domain::directory::SharedField;
use banyan_domain::{CalendarDate, PersonVersion, Timestamp};
use banyan_wire::directory::entry_id;
use banyan_wire::errors::Code;
use banyan_wire::person::{person_data_to_wire, select};
use banyan_wire::v1::{ErrorDetail, QueryPersonRequest, QueryPersonResponse};

use super::accounts::granted;
use super::claims::Claims;
use super::identity::{Identity, forbid, not_released};
use crate::access::anchors::used_today;
use crate::pipeline::access_log::{Access, Logged};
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
        &request.pin,
        request.name.as_ref(),
        request.birth_date.as_ref(),
        &mut faults,
    );
    let fields = request.fields.iter().map(|it| SharedField::parse(it));
    let fields: BTreeSet<_> = faults.take("fields", fields.collect()).unwrap_or_default();
    let claims = Claims::parse(request, &mut faults);
    faults.none(())?;

    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let purpose = reading
        .read(|view| granted(view, context, &request.purpose))?
        .filter(|it| {
            let covers = |field| it.released.contains(field) || it.verified.contains(field);
            identity.is_allowed(it)
                && fields.is_subset(&it.released)
                && claims.0.iter().all(|(field, _)| covers(field))
        });
    let Some(purpose) = purpose else {
        return Err(forbid(service, context, METHOD, (&request.pin, &request.purpose)).await);
    };
    let (holder, found) = identity.find(&reading, &purpose)?;
    let access = Access::new(METHOD, stated, holder).hidden_for(purpose.disclosure_delay_days);
    let (now, key) = (
        service.clock.now_ms(),
        (context.organisation(), request.purpose.as_str()),
    );
    let reported = reading.read(|view| used_today(view, key, now))?;
    service
        .usage
        .admit(key, &purpose, reported, Some(found.is_some()), now)?;
    let Some(mut person) = found else {
        let access = access.refused(Code::NotReleased);
        service.disclose(context, reading, access, drop).await?;
        return Err(not_released());
    };

    keep_current_stay(&mut person, now);
    let mut response = release(
        &person,
        if fields.is_empty() {
            &purpose.released
        } else {
            &fields
        },
    );
    for (field, check) in &claims.0 {
        if check(&person, reading.units()?) {
            response.matched.push(field.label().into());
        } else {
            response.mismatched.push(field.label().into());
        }
    }
    let response = |as_of| QueryPersonResponse { as_of, ..response };
    service.disclose(context, reading, access, response).await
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
