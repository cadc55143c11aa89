//! Reforms of administrative units.

use crate::engine::command::rejection::Rejection;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::law::policy::Resource;
use crate::units::{Reform, ReformNumber, ReformRecord, UnitFault, UnitProblem};
use crate::values::limits::{REFORM_AHEAD_DAYS_MAX, UNIT_FAULTS_MAX};
use crate::{Accepted, AreaCode, EntryRef, Mutation, RevertRule, WithdrawReform};

pub(crate) fn decide(work: &Work<'_>, reform: &Reform) -> Decided {
    if let Err(rejection) = work.allowed(&Resource::Units) {
        return Ok(Err(rejection));
    }
    let units = work.view.units()?;
    // In the order of their days: whoever reads an address follows its unit from one to the next.
    let earliest = units.earliest_reform_day();
    let latest = work.today().days_later(REFORM_AHEAD_DAYS_MAX);
    let mut reform = reform.clone();
    if reform.is_of_countries() {
        // It counts at once, and stands in nobody's way: the next one may be in force from the same day on.
        reform.since = earliest;
    } else if !(earliest..=latest).contains(&reform.since) {
        return Ok(Err(Rejection::ReformOutOfOrder { earliest, latest }));
    }
    if let Some(at) = units.taken(&reform.countries) {
        let field = format!("countries[{at}].number");
        return Ok(Err(Rejection::CountryNumberTaken { field }));
    }
    let after = match units.reformed(&reform) {
        Ok(after) => after,
        Err(mut faults) => {
            faults.truncate(UNIT_FAULTS_MAX);
            return Ok(Err(Rejection::ReformRefused { faults }));
        }
    };
    if work.has(Feature::ReusedWardCodes) {
        for locality in units.misread_by(&reform, &after) {
            if let Some(ward) = locality.ward
                && work.view.residents(&locality)? > 0
            {
                let faults = vec![UnitFault {
                    unit: AreaCode::Ward(ward),
                    problem: UnitProblem::CodeInUse,
                }];
                return Ok(Err(Rejection::ReformRefused { faults }));
            }
        }
    }
    let record = ReformRecord {
        number: ReformNumber(after.reforms().len().try_into().unwrap_or(u32::MAX)),
        reform,
        provenance: work.provenance(),
    };
    Ok(Ok(Change::of_units(record, after)))
}

pub(crate) fn withdraw(work: &Work<'_>, command: &WithdrawReform) -> Decided {
    if let Err(rejection) = work.allowed(&Resource::Units) {
        return Ok(Err(rejection));
    }
    let (units, number) = (work.view.units()?, command.number);
    let (rule, entry) = match units.reform(number) {
        None => (RevertRule::NotFound, None),
        Some(it) if !it.is_of_size() => (RevertRule::AlreadyReverted, None),
        Some(it) if it.is_of_countries() || it.since <= work.today() => (RevertRule::InForce, None),
        Some(_) => match units.without(number) {
            Err(later) => (RevertRule::HasDependent, Some(EntryRef::Reform(later))),
            Ok(units) => {
                let (provenance, units) = (Box::new(work.provenance()), units.into());
                let mutation = Mutation::WithdrawReform {
                    number,
                    provenance,
                    units,
                };
                return Ok(Ok(Change::without_version(
                    Accepted::Reform(number),
                    vec![mutation],
                )));
            }
        },
    };
    Ok(Err(Rejection::RevertRefused { rule, entry }))
}
