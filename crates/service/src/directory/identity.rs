//! The person whom an agency names by PIN, and perhaps by name and birth date.

use banyan_domain::directory::{Purpose, SharedField};
use banyan_domain::drafts::DraftView as _;
use banyan_domain::{BirthDate, PersonId, PersonName, PersonVersion, Pin};
use banyan_wire::errors::Code;
use banyan_wire::person::{birth_date_from_wire, name_from_wire};
use banyan_wire::v1::{self, ErrorDetail};

use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::validation::{Faults, incomplete};
use crate::{CallContext, Service};

pub(crate) struct Identity {
    pin: Option<Pin>,
    name: Option<PersonName>,
    born: Option<BirthDate>,
}

impl Identity {
    pub(crate) fn parse(
        pin: &str,
        name: Option<&v1::PersonName>,
        born: Option<&v1::Date>,
        faults: &mut Faults,
    ) -> Self {
        Self {
            pin: faults.take("pin", Pin::parse(pin)),
            name: name.and_then(|it| faults.take_all(name_from_wire(it, "name"))),
            born: born.and_then(|it| faults.take_all(birth_date_from_wire(it, "birth_date"))),
        }
    }

    /// Whether the purpose may learn that the given name and birth date are right.
    pub(crate) fn is_allowed(&self, purpose: &Purpose) -> bool {
        let checks = |field| {
            purpose.identity_required
                || purpose.released.contains(field)
                || purpose.verified.contains(field)
        };
        (self.name.is_none() || checks(&SharedField::Name))
            && (self.born.is_none() || checks(&SharedField::BirthDate))
    }

    /// Returns the PIN's holder for the access log, and the record if it matches and is not hidden.
    pub(crate) fn find(
        self,
        reading: &ReadSnapshot,
        purpose: &Purpose,
    ) -> Result<(Vec<PersonId>, Option<PersonVersion>), ErrorDetail> {
        let pin = self.pin.ok_or_else(|| incomplete("a PIN is required"))?;
        if purpose.identity_required && (self.name.is_none() || self.born.is_none()) {
            return Err(incomplete(
                "this purpose requires PIN, name and birth date together",
            ));
        }
        let Some(holder) = reading.read(|view| view.get_by_pin(&pin))? else {
            return Ok((Vec::new(), None));
        };
        let matches = !reading.read(|view| view.is_hidden(holder.person))?
            && self
                .name
                .is_none_or(|name| holder.data.name.is_spelling_of(&name))
            && self.born.is_none_or(|born| holder.data.birth_date == born);
        Ok((vec![holder.person], matches.then_some(holder)))
    }
}

pub(crate) fn not_released() -> ErrorDetail {
    let text = "no person matches, or the purpose does not allow the query";
    ErrorDetail::new(Code::NotReleased, text)
}

/// Refuses a query that its purpose forbids. Nobody was looked up, so this is not a miss.
pub(crate) async fn forbid(
    service: &Service,
    context: &CallContext,
    method: &'static str,
    subject: (&str, &str),
) -> ErrorDetail {
    let error = not_released();
    if let Some(synced) = service
        .refusals
        .record(context.actor(), method, subject, &error)
    {
        let _ = synced.await;
    }
    error
}
