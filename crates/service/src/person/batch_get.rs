//! Batch get: many persons from one snapshot, with one access record.

use std::collections::BTreeMap;

use banyan_domain::law::policy::{Action, Fields};
use banyan_domain::values::Fault;
use banyan_domain::values::limits::GET_PERSONS_MAX;
use banyan_domain::{Actor, CalendarDate, PersonId, Pin};
use banyan_wire::v1::{
    ErrorDetail, GetPersonsRequest, GetPersonsResponse, PersonAnswer, PersonVersion,
};

use crate::person::reading::{add_inferred, for_office};
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::redaction::{ResponseBudget, judge_look_up};
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

/// What was found of the numbers asked for.
#[derive(Default)]
struct Found {
    answers: Vec<PersonAnswer>,
    persons: Vec<PersonId>,
    more: bool,
}

pub(crate) async fn get_persons(
    service: &Service,
    context: &CallContext,
    request: &GetPersonsRequest,
) -> Result<Logged<GetPersonsResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose);
    let pins = numbers(&mut faults, &request.pins);
    let purpose = faults.none(purpose)?.flatten();
    let _memory = service.reserve(context, pins.len() * size_of::<PersonAnswer>())?;
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let actor = context.actor().clone();
    let today = service.reading_day(&reading);
    let inferred = request.inferred;
    let look_up =
        move || Found::by(&pins, inferred, &reading, &actor, today).map(|found| (found, reading));
    let (found, reading) = service.read_apart(context, look_up).await?;
    let shown = found.answers.iter().flat_map(|it| &it.person);
    let mut access = Access::new("GetPersons", purpose, found.persons).showing(shown);
    // Asking is an access, also for a number that nobody has. The rest of a list that was cut is asked for again.
    access.asked = u32::try_from(found.answers.len()).unwrap_or(u32::MAX);
    let response = |as_of| GetPersonsResponse {
        answers: found.answers,
        more: found.more,
        as_of,
    };
    service.disclose(context, reading, access, response).await
}

impl Found {
    /// Looks the numbers up in order, until the answer is full.
    fn by(
        pins: &[Pin],
        inferred: bool,
        reading: &ReadSnapshot,
        actor: &Actor,
        today: CalendarDate,
    ) -> Result<Self, ErrorDetail> {
        let mut found = Self::default();
        let mut room = ResponseBudget::default();
        let mut refused = None;
        reading.read(|view| {
            view.visit_by_pins(pins, |person| {
                let id = person.as_ref().map(|person| person.person);
                let shown = person.map(|person| {
                    let fields = judge_look_up(reading, actor, Action::ReadPerson, &person)?;
                    reading.read(|view| {
                        let mut shown = for_office(view, &person, fields, today)?;
                        if inferred && fields == Fields::All {
                            add_inferred(view, &person, today, &mut shown)?;
                        }
                        Ok(shown)
                    })
                });
                match shown.transpose() {
                    Ok(person) => found.more = !found.take(&mut room, person, id),
                    Err(detail) => refused = Some(detail),
                }
                refused.is_none() && !found.more
            })
        })?;
        refused.map_or(Ok(found), Err)
    }

    fn take(
        &mut self,
        room: &mut ResponseBudget,
        person: Option<PersonVersion>,
        id: Option<PersonId>,
    ) -> bool {
        let answer = PersonAnswer { person };
        let fits = room.takes(&answer);
        if fits {
            self.answers.push(answer);
            self.persons.extend(id);
        }
        fits
    }
}

/// The numbers of a request, each once. Faults name places in the list, never a number.
fn numbers(faults: &mut Faults, texts: &[String]) -> Vec<Pin> {
    let count = texts.len();
    if count == 0 || count > GET_PERSONS_MAX {
        let rule = format!("must hold 1 to {GET_PERSONS_MAX} numbers, holds {count}");
        faults.0.push(Fault::new("pins", rule));
        return Vec::new();
    }
    let mut pins = Vec::with_capacity(count);
    let mut places = BTreeMap::new();
    for (place, text) in texts.iter().enumerate() {
        let field = format!("pins[{place}]");
        match Pin::parse(text) {
            Err(fault) => faults.0.push(fault.at(&field)),
            Ok(pin) => match places.insert(pin, place) {
                Some(first) => {
                    let rule = format!("stands at pins[{first}], too");
                    faults.0.push(Fault::new(&field, rule));
                }
                None => pins.push(pin),
            },
        }
    }
    pins
}

#[cfg(test)]
mod tests {
    use super::*;

    fn told(texts: &[&str]) -> Vec<(String, String)> {
        let texts: Vec<String> = texts.iter().map(|text| (*text).to_owned()).collect();
        let mut faults = Faults::default();
        numbers(&mut faults, &texts);
        let told = faults.0.into_iter();
        told.map(|fault| (fault.field, fault.reason.to_string()))
            .collect()
    }

    #[test]
    fn every_number_at_fault_is_told_by_its_place() {
        let (one, two) = ("040187000001", "040187000002");
        assert!(told(&[one, two]).is_empty());
        let found = told(&[one, "12", two, one, "x", one]);
        let fields: Vec<&str> = found.iter().map(|(field, _)| field.as_str()).collect();
        assert_eq!(fields, ["pins[1]", "pins[3]", "pins[4]", "pins[5]"]);
        assert!(found.iter().all(|(_, rule)| !rule.contains("0401870")));
        assert_eq!(told(&[])[0].0, "pins");
    }

    #[test]
    fn a_list_that_is_too_long_is_not_gone_through() {
        assert_eq!(told(&["12"; 1_000]).len(), 1_000);
        assert_eq!(told(&["12"; 1_001]).len(), 1);
    }
}
