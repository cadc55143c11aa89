//! Registration from a collected form, and what every first registration shares.

use std::sync::Arc;

use super::{allotment, earlier_record, findings};
use crate::engine::command::rejection::Rejection;
use crate::engine::command::{Numbering, RegisterPerson};
use crate::engine::event::EventKind;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::engine::state::transition::Mutation;
use crate::engine::state::view::ViewFault;
use crate::law::policy::Resource;
use crate::person::pin::{Contradiction, Pin};
use crate::person::record::{Death, Finding, PersonData};
use crate::person::version::PersonVersion;
use crate::values::ids::PersonId;

pub(crate) fn decide(work: &Work<'_>, command: &RegisterPerson) -> Decided {
    let data = &command.data;
    let resource = Resource::Registration {
        data,
        pin: command.number.issued(),
    };
    if let Err(rejection) = work.allowed(&resource) {
        return Ok(Err(rejection));
    }
    if let Some(death) = &command.death
        && let Err(rejection) = death_fits(work, data, death, "death.date")
    {
        return Ok(Err(rejection));
    }
    let event = EventKind::PersonRegistered;
    let first = first(work, Arc::clone(data), command.number, event, "data.")?;
    Ok(first.map(|(mut version, mutations)| {
        version.death_recorded = command.death.is_some().then_some(version.version);
        version.death.clone_from(&command.death);
        if work.has(Feature::ValueOrigins) {
            for field in &command.assumed {
                version.set_assumed(*field, true);
            }
        }
        Change::new(mutations, None, version, event)
    }))
}

/// A first version, and what is done beside it.
type First = (PersonVersion, Vec<Mutation>);

/// The first version of a new person, with the number given or a new one. `root` is what stands before the fields of the
/// record in the command. Somebody who exists is registered whether or not a number can; a birth is the registration of one.
pub(crate) fn first(
    work: &Work<'_>,
    data: Arc<PersonData>,
    number: Numbering,
    event: EventKind,
    root: &str,
) -> Result<Result<First, Rejection>, ViewFault> {
    if data.birth_date.certainly_after(work.day_received()) {
        return Ok(Err(Rejection::DateInFuture {
            field: format!("{root}birth_date"),
        }));
    }
    if let Err(rejection) = work.listed(None, &data) {
        return Ok(Err(rejection));
    }
    if earlier_record::of_document(work, &data)?.is_some() {
        return Ok(Err(Rejection::FormAlreadyRegistered));
    }
    if let Some(cmnd) = &data.cmnd
        && work.view.person_by_cmnd(cmnd)?.is_some()
    {
        return Ok(Err(Rejection::CmndAlreadyRegistered));
    }
    // A form is of somebody who exists, whatever it says: only a birth makes a test person.
    let is_birth = event == EventKind::BirthRegistered;
    let may_wait = !is_birth && !data.birth_registration_place.is_of_tests();
    let mut returns = false;
    let pin = match number {
        Numbering::Later if may_wait => None,
        Numbering::Issued(pin) => match check(work, &pin, &data)? {
            Ok(is_released) => {
                returns = is_released;
                Some(pin)
            }
            Err(rejection) => return Ok(Err(rejection)),
        },
        Numbering::Now | Numbering::Later => match allotment::allot(work, &data, is_birth, root)? {
            Ok(pin) => Some(pin),
            Err(Rejection::BirthPlaceUnknown { .. }) if may_wait => None,
            Err(rejection) => return Ok(Err(rejection)),
        },
    };
    let mut version = work.first_version(pin, data);
    let duplicates = earlier_record::of_person(work, &version)?;
    version
        .findings
        .extend(duplicates.into_iter().map(Finding::of_duplicate));
    version.findings.extend(findings::misissued(work, &version));
    let person = version.person;
    let mut mutations = Vec::with_capacity(32);
    if let Some(pin) = pin {
        bind(work, pin, person, returns, &mut mutations)?;
    }
    mutations.push(Mutation::BindForm {
        form: work.document_key(&version)?,
        person,
    });
    Ok(Ok((version, mutations)))
}

/// Gives a PIN to a record. One that a voided record has released is already counted as issued.
pub(super) fn bind(
    work: &Work<'_>,
    pin: Pin,
    person: PersonId,
    is_released: bool,
    mutations: &mut Vec<Mutation>,
) -> Result<(), ViewFault> {
    if is_released {
        mutations.push(Mutation::BindPin { pin, person });
        return Ok(());
    }
    allotment::bind(work.view, pin, person, mutations)
}

/// Checks an issued PIN, and returns whether it comes from the person's voided record.
pub(super) fn check(
    work: &Work<'_>,
    pin: &Pin,
    data: &PersonData,
) -> Result<Result<bool, Rejection>, ViewFault> {
    if let Some(what) = pin.contradicts(work.units, data.birth_date, data.sex)
        && (what == Contradiction::PlaceCode || !work.confirms_pin())
    {
        return Ok(Err(Rejection::PinContradictsRecord { what }));
    }
    Ok(match work.view.person_by_pin(pin)? {
        Some(holder) if earlier_record::releases_pin(work, holder, data)? => Ok(true),
        Some(_) => Err(Rejection::PinAlreadyRegistered),
        None => Ok(false),
    })
}

/// A death after the birth and not after today.
pub(crate) fn death_fits(
    work: &Work<'_>,
    data: &PersonData,
    death: &Death,
    field: &str,
) -> Result<(), Rejection> {
    if death.date.certainly_before(data.birth_date) {
        return Err(Rejection::DeathBeforeBirth);
    }
    if death.date.certainly_after(work.day_received()) {
        return Err(Rejection::DateInFuture {
            field: field.to_owned(),
        });
    }
    Ok(())
}
