//! The persons whom an organisation follows under a purpose with `customers_only`.

use std::collections::BTreeSet;

use banyan_domain::drafts::{DraftView as _, default_alias, record_of_alias};
use banyan_domain::internal::Fault;
use banyan_domain::{PersonId, PersonVersion, Pin, Text, View as _, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::{CustomerChange, FeedName, feed_update::Change};
use banyan_wire::v1::{self, ErrorDetail};
use futures::future::try_join_all;

use super::update::{commit, open_at_leader};
use crate::directory::identity::Identity;
use crate::directory::usage::Used;
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::purposes::{Grant, granted};
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

const CHANGES_MAX: usize = 100;
const PAGE: usize = 1_000;

pub(super) fn list_of(context: &CallContext, purpose: &Grant) -> Option<FeedName> {
    purpose.terms.customers_only.then(|| FeedName {
        organisation: context.organisation().into(),
        id: purpose.id.as_str().into(),
    })
}

/// The sequence after which a person is followed, through any record that was merged into theirs.
pub(super) fn followed_after(
    view: &ReadView,
    list: &FeedName,
    person: &PersonVersion,
) -> Result<Option<u64>, ViewFault> {
    let all = person.all_records().map(|it| view.customer(list, it));
    Ok(all
        .collect::<Result<Vec<_>, _>>()?
        .into_iter()
        .flatten()
        .min())
}

/// Returns the listed records and those that they were merged into, or `None` if the list has more
/// than `max` records.
pub(super) fn followed_records(
    view: &ReadView,
    list: &FeedName,
    max: usize,
) -> Result<Option<BTreeSet<PersonId>>, ViewFault> {
    let mut pending = view.customers(list, PersonId(0), max + 1)?;
    if pending.len() > max {
        return Ok(None);
    }
    let mut followed = BTreeSet::new();
    while let Some(record) = pending.pop() {
        if followed.insert(record) {
            pending.extend(view.version(record)?.and_then(|it| it.merged_into()));
        }
    }
    Ok(Some(followed))
}

async fn open(
    service: &Service,
    context: &CallContext,
    purpose: &str,
) -> Result<(ReadSnapshot, Grant, FeedName), ErrorDetail> {
    let reading = open_at_leader(service, context).await?;
    let purpose = reading.read(|view| granted(view, context, purpose))?;
    let list = purpose.as_ref().and_then(|it| list_of(context, it));
    let text = "the purpose is not granted to the organisation, or has no list of customers";
    let (purpose, list) = purpose
        .zip(list)
        .ok_or_else(|| ErrorDetail::new(Code::NotAuthorised, text))?;
    Ok((reading, purpose, list))
}

pub(crate) async fn change_customers(
    service: &Service,
    context: &CallContext,
    request: &v1::ChangeCustomersRequest,
) -> Result<Logged<v1::ChangeCustomersResponse>, ErrorDetail> {
    let (identities, leaving) = parse(request)?;
    let (reading, purpose, list) = open(service, context, &request.purpose).await?;
    if !identities.iter().all(|it| it.is_allowed(&purpose)) {
        let text = "the purpose does not allow a name or birth date to be checked";
        return Err(ErrorDetail::new(Code::NotAuthorised, text));
    }
    let found = identities.iter().map(|it| it.find(&reading, &purpose));
    let found = found.collect::<Result<Vec<_>, _>>()?;

    let (mut add, mut unmatched, mut records, mut limit) =
        (Vec::new(), Vec::new(), Vec::new(), None);
    for (at, (identity, (holder, person))) in (0..).zip(identities.iter().zip(found)) {
        // Without this check, a blocked agency could still test names against its own list.
        let person = person.map(|it| reading.read(|view| identity.own_record(view, &it)));
        let person = person.transpose()?;
        let wanted = match person {
            Some(it) if reading.read(|view| view.customer(&list, it))?.is_some() => Used::default(),
            _ => Used::query(person.is_some()),
        };
        if let Err(error) = service.charge(context, &reading, &purpose, wanted).await {
            limit = Some(error);
            break;
        }
        let mut access = Access::new("AddCustomer", Text::new(&request.purpose).ok(), holder);
        access.checked = identity.checked();
        match person {
            Some(_) if wanted == Used::default() => continue,
            Some(person) => add.push(person),
            None => {
                access = access.refused(Code::NotReleased);
                unmatched.push(at);
            }
        }
        records.push(service.record_access(context, access, reading.as_of()));
    }
    try_join_all(records).await?;

    let mut remove = Vec::new();
    for pin in leaving {
        let holder = reading.read(|view| view.get_by_pin(&pin))?;
        remove.extend(holder.iter().flat_map(PersonVersion::all_records));
    }
    add.retain(|it| !remove.contains(it));
    let plan = |reading: &ReadSnapshot| {
        let select = |persons: &[PersonId], is_listed: bool| {
            let mut selected = Vec::new();
            for person in persons {
                if reading
                    .read(|view| view.customer(&list, *person))?
                    .is_some()
                    == is_listed
                {
                    selected.push(person.get());
                }
            }
            Ok::<_, ErrorDetail>(selected)
        };
        let (add, remove) = (select(&add, false)?, select(&remove, true)?);
        Ok((add.len() + remove.len() > 0).then(|| {
            let list = Some(list.clone());
            Change::Customers(CustomerChange { list, add, remove })
        }))
    };
    commit(
        service,
        context,
        ("ChangeCustomers", &request.purpose),
        &plan,
    )
    .await?;
    limit.map_or(
        Ok(Logged::NOTHING.with(v1::ChangeCustomersResponse { unmatched })),
        Err,
    )
}

fn parse(request: &v1::ChangeCustomersRequest) -> Result<(Vec<Identity>, Vec<Pin>), ErrorDetail> {
    let (mut faults, mut identities, mut pins) = (Faults::default(), Vec::new(), Vec::new());
    for (field, count) in [("add", request.add.len()), ("remove", request.remove.len())] {
        let rule = || Fault::new(field, format!("must have at most {CHANGES_MAX} elements"));
        faults.0.extend((count > CHANGES_MAX).then(rule));
    }
    for (at, it) in request.add.iter().take(CHANGES_MAX).enumerate() {
        let mut own = Faults::default();
        let (name, born) = (it.name.as_ref(), it.birth_date.as_ref());
        identities.push(Identity::parse((&it.pin, ""), name, born, &mut own));
        faults.0.extend(own.0.into_iter().map(|it| Fault {
            field: format!("add[{at}].{}", it.field),
            ..it
        }));
    }
    for (at, pin) in request.remove.iter().take(CHANGES_MAX).enumerate() {
        pins.extend(faults.take(&format!("remove[{at}]"), Pin::parse_typed(pin)));
    }
    faults.none((identities, pins))
}

pub(crate) async fn list_customers(
    service: &Service,
    context: &CallContext,
    request: &v1::ListCustomersRequest,
) -> Result<Logged<v1::ListCustomersResponse>, ErrorDetail> {
    let (reading, _, list) = open(service, context, &request.purpose).await?;
    let counters = reading.read(|view| view.counters())?;
    let from = match request.cursor.as_str() {
        "" => PersonId(0),
        cursor => record_of_alias(&counters, cursor).ok_or_else(|| {
            let rule = "must be the cursor of an earlier page";
            ErrorDetail::of_faults(&[Fault::new("cursor", rule)])
        })?,
    };
    let read = move || {
        let (mut page, mut persons) = (v1::ListCustomersResponse::default(), Vec::new());
        reading.read(|view| {
            let records = view.customers(&list, from, PAGE + 1)?;
            page.cursor = records
                .get(PAGE)
                .map_or_else(String::new, |it| default_alias(&counters, *it));
            for record in records.into_iter().take(PAGE) {
                // The PIN of a void record may lead to a new one, which the list does not follow.
                let pin = view
                    .version(record)?
                    .filter(|it| !it.is_voided())
                    .and_then(|it| it.pin);
                if let Some(person) = pin.map_or(Ok(None), |pin| view.get_by_pin(&pin))?
                    && !view.is_withdrawn(&person)?
                    && !persons.contains(&person.person)
                {
                    page.pins
                        .extend(person.pin.map(|it| it.as_str().to_owned()));
                    persons.push(person.person);
                }
            }
            Ok(())
        })?;
        Ok((page, persons, reading))
    };
    let (page, persons, reading) = service.read_apart(context, read).await?;
    let access = Access::new("ListCustomers", Text::new(&request.purpose).ok(), persons);
    service.disclose(context, reading, access, |_| page).await
}
