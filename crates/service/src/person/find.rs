//! Finds persons: exact matches nationwide, and approximate ones within the caller's area.

use banyan_domain::indexes::NameForm;
use banyan_domain::law::policy::{Action, Fields};
use banyan_domain::values::limits::FIND_LIMIT_MAX;
use banyan_domain::{
    Actor, BirthDate, CalendarDate, Cmnd, FeatureLevel, PersonName, PersonVersion, Pin, View,
    ViewFault,
};
use banyan_storage::{Likeness, NameQuery, ReadView};
use banyan_wire::person;
use banyan_wire::v1::{self, ErrorDetail, FindPersonsRequest, FindPersonsResponse};

use crate::cluster::upgrade::check_enabled;
use crate::person::reading::{current_to_wire, for_office};
use crate::pipeline::access_log::{Access, Logged, Purpose};
use crate::pipeline::long_work::Size;
use crate::pipeline::redaction::{is_successor, judge, judge_look_up};
use crate::pipeline::validation::{Faults, incomplete};
use crate::{CallContext, Service};

const FIND_LIMIT_DEFAULT: usize = 20;
/// Every page ranks this many matches, so that all pages agree on the order.
const PAGED_MAX: usize = 1_000;

/// The results, and whether there may be more.
type Matches = (Vec<(Likeness, PersonVersion)>, bool);

pub(crate) async fn find_persons(
    service: &Service,
    context: &CallContext,
    request: &FindPersonsRequest,
) -> Result<Logged<FindPersonsResponse>, ErrorDetail> {
    let mut query = Query::parse(request)?;
    let purpose = query.purpose.take();
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let enabled = check_enabled(
        reading.read(View::features)?.level,
        FeatureLevel::RELEASE_0_2,
    );
    let approximate = request.approximate && !query.has_number() && enabled.is_ok();
    if !query.has_number() && query.birth_date.is_none() {
        enabled?;
    }
    let (is_paged, page_size) = (approximate && request.page > 0, query.limit);
    if is_paged {
        query.limit = PAGED_MAX;
    }
    let ((mut found, more), reading) = if approximate {
        let actor = context.actor().clone();
        let search = move || {
            Ok((
                reading.read(|view| query.approximate(view, &actor, reading.day()))?,
                reading,
            ))
        };
        service.read_apart(context, search).await?
    } else {
        (reading.read(|view| query.exact(view))?, reading)
    };
    let mut response = FindPersonsResponse {
        more,
        approximate,
        ..FindPersonsResponse::default()
    };
    if is_paged && !found.is_empty() {
        response.total = found.len() as u32;
        // A page past the end is the last one, so that a total always comes with an access record.
        let skipped = (request.page as usize - 1).min((found.len() - 1) / page_size);
        found.drain(..skipped * page_size);
        found.truncate(page_size);
    }
    let today = service.reading_day(&reading);
    for (Likeness { form, how }, person) in &found {
        let fields = judge_look_up(&reading, context.actor(), Action::FindPersons, person)?;
        let mut shown = reading.read(|view| for_office(view, person, fields, today))?;
        if fields == Fields::All {
            let place = reading.read(|view| current_to_wire(view, person, today))?;
            shown.current_address = Some(place);
        }
        response.persons.push(shown);
        response
            .matches
            .extend(approximate.then_some(v1::NameMatch {
                spelling: how.spelling,
                given_name: how.given_name,
                former_name: how.former_name,
                birth_year: how.birth_year,
                partial_name: *form == NameForm::Partial,
                other_name: *form == NameForm::Other,
            }));
    }
    if let Some(comparison) = &context.comparison {
        let compare = || {
            found.iter().try_for_each(|(_, person)| {
                let fields = judge_look_up(&reading, context.actor(), Action::FindPersons, person)?;
                // A search also finds a record by a value that is in doubt.
                reading.read(|view| comparison.for_office(view, person, fields, today, false))
            })
        };
        let size = Size::Records(found.len() * comparison.claims.len());
        service.compute(context.actor(), size, compare).await?;
    }
    let persons = found.iter().map(|(_, person)| person.person).collect();
    let access = Access::new("FindPersons", purpose, persons).showing(&response.persons);
    let response = |as_of| FindPersonsResponse { as_of, ..response };
    service.disclose(context, reading, access, response).await
}

/// What to search by: a number, a name, a birth date; each that is given must fit.
struct Query {
    pin: Option<Pin>,
    cmnd: Option<Cmnd>,
    name: Option<PersonName>,
    birth_date: Option<BirthDate>,
    limit: usize,
    purpose: Purpose,
}

impl Query {
    fn parse(request: &FindPersonsRequest) -> Result<Self, ErrorDetail> {
        let mut faults = Faults::default();
        let purpose = faults.purpose(&request.purpose);
        let optional = |text: &str| (!text.is_empty()).then(|| text.to_owned());
        let pin = optional(&request.pin).and_then(|text| faults.take("pin", Pin::parse(&text)));
        let cmnd = optional(&request.cmnd).and_then(|text| faults.take("cmnd", Cmnd::parse(&text)));
        let name = request
            .name
            .as_ref()
            .and_then(|name| faults.take_all(person::name_from_wire(name, "name")));
        let birth_date = request
            .birth_date
            .as_ref()
            .and_then(|date| faults.take_all(person::birth_date_from_wire(date, "birth_date")));
        let limit = faults.limit("limit", request.limit, FIND_LIMIT_DEFAULT, FIND_LIMIT_MAX);
        let query = Self {
            pin,
            cmnd,
            name,
            birth_date,
            limit,
            purpose: None,
        };
        let purpose = faults.none(purpose)?.flatten();
        let by_name = query.name.is_some() && (request.approximate || query.birth_date.is_some());
        if !query.has_number() && !by_name {
            return Err(incomplete(
                "give a number, or a name together with a birth date",
            ));
        }
        Ok(Self { purpose, ..query })
    }

    fn has_number(&self) -> bool {
        self.pin.is_some() || self.cmnd.is_some()
    }

    fn approximate(
        &self,
        view: &ReadView,
        actor: &Actor,
        today: CalendarDate,
    ) -> Result<Matches, ViewFault> {
        let (mut found, more) = self.exact(view)?;
        let Some(name) = &self.name else {
            return Ok((found, more));
        };
        // Namesakes elsewhere must not crowd out the caller's own area.
        let is_crowded = more && actor.role.area().is_some();
        let mut spare = if is_crowded {
            std::mem::take(&mut found)
        } else {
            Vec::new()
        };
        let query = NameQuery {
            name,
            born: self.birth_date,
            area: actor.role.area(),
            today,
            limit: self.limit - found.len(),
        };
        let units = view.units()?.on(today);
        let fault = std::cell::OnceCell::new();
        let may_settle = |person: &PersonVersion| {
            is_successor(view, units, actor, person).unwrap_or_else(|it| {
                fault.get_or_init(|| it);
                false
            })
        };
        let (others, more_here) = view.search_names(&query, |person| {
            found.iter().all(|(_, known)| known.person != person.person)
                && (judge(units, actor, Action::FindPersons, person, today) == Ok(Fields::All)
                    || may_settle(person))
        })?;
        fault.into_inner().map_or(Ok(()), Err)?;
        spare.retain(|(_, exact)| others.iter().all(|(_, it)| it.person != exact.person));
        found.extend(others.into_iter().chain(spare));
        let more = more || more_here || found.len() > self.limit;
        found.truncate(self.limit);
        found.sort_by_key(|(how, _)| *how);
        Ok((found, more))
    }

    fn exact(&self, view: &ReadView) -> Result<Matches, ViewFault> {
        let exact = |person| (Likeness::default(), person);
        let by_number = match (&self.pin, &self.cmnd) {
            (Some(pin), _) => Some(view.get_by_pin(pin)?),
            (None, Some(cmnd)) => Some(view.get_by_cmnd(cmnd)?),
            (None, None) => None,
        };
        if let Some(found) = by_number {
            let level = view.features()?.level;
            let fitting = found.filter(|person| self.fits(person, level));
            return Ok((fitting.into_iter().map(exact).collect(), false));
        }
        match (&self.name, self.birth_date) {
            (Some(name), Some(birth_date)) => {
                let found = view.find(name, birth_date, self.limit.min(FIND_LIMIT_MAX))?;
                Ok((found.persons.into_iter().map(exact).collect(), found.more))
            }
            _ => Ok((Vec::new(), false)),
        }
    }

    /// Whether a person found by number is the one that the rest of the query describes.
    fn fits(&self, person: &PersonVersion, level: FeatureLevel) -> bool {
        let data = &person.data;
        self.cmnd
            .as_ref()
            .is_none_or(|cmnd| data.cmnd.as_ref() == Some(cmnd))
            && self
                .name
                .as_ref()
                .is_none_or(|name| data.name.matches(name, level))
            && self.birth_date.is_none_or(|date| data.birth_date == date)
    }
}
