//! Scans of supporting documents. They share the store, repair and collection of card images.

pub(crate) mod read;
mod reference;
pub(crate) mod upload;

use banyan_domain::law::policy::Action;
use banyan_domain::{PersonRef, PersonVersion, Rejection};
use banyan_wire::errors::rejected_to_wire;
use banyan_wire::v1::ErrorDetail;

use crate::CallContext;
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::redaction::{is_found, judge};

pub(crate) fn refused(rejection: impl Into<Rejection>) -> ErrorDetail {
    ErrorDetail::rejected(rejected_to_wire(&rejection.into()))
}

/// The record that a request names.
fn record(
    reading: &ReadSnapshot,
    context: &CallContext,
    pin: &str,
) -> Result<PersonVersion, ErrorDetail> {
    let whose = PersonRef::parse(pin).map_err(|it| ErrorDetail::invalid_fields(&[it.at("pin")]))?;
    let (units, actor, day) = (reading.units()?, context.actor(), reading.day());
    match reading.read(|view| view.get_by(&whose))? {
        Some(it) if is_found(&whose, judge(units, actor, Action::ReadPerson, &it, day)?) => Ok(it),
        _ => Err(refused(Rejection::PersonNotFound)),
    }
}
