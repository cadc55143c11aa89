//! The person whom an agency names by PIN or CMND, and perhaps by name and birth date.

use banyan_domain::sharing::directory::SharedField;
use banyan_domain::sharing::drafts::DraftView as _;
use banyan_domain::sharing::{Claim, identifies};
use banyan_domain::values::Fault;
use banyan_domain::{
    BirthDate, Cmnd, PersonId, PersonName, PersonVersion, Pin, VersionNumber, View, ViewFault,
};
use banyan_wire::errors::Code;
use banyan_wire::person::{birth_date_from_wire, name_from_wire};
use banyan_wire::v1::{self, ErrorDetail};

use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::purposes::Grant;
use crate::pipeline::validation::{Faults, incomplete};
use crate::sharing::consent::gate::Gate;
use crate::sharing::feed::listings::list_of;
use crate::{CallContext, Service};

pub(crate) struct Identity {
    pub(crate) pin: Option<Pin>,
    cmnd: Option<Cmnd>,
    name: Option<PersonName>,
    born: Option<BirthDate>,
}

impl Identity {
    pub(crate) fn parse(
        (pin, cmnd): (&str, &str),
        name: Option<&v1::PersonName>,
        born: Option<&v1::Date>,
        faults: &mut Faults,
    ) -> Self {
        let (pin, cmnd) = match (pin, cmnd) {
            (pin, "") => (faults.take("pin", Pin::parse(pin)), None),
            ("", cmnd) => (None, faults.take("cmnd", Cmnd::parse(cmnd))),
            _ => {
                let rule = "cannot be combined with `pin`; to check it, use `claimed.cmnd`";
                faults.0.push(Fault::new("cmnd", rule));
                (None, None)
            }
        };
        Self {
            pin,
            cmnd,
            name: name.and_then(|it| faults.take_all(name_from_wire(it, "name"))),
            born: born.and_then(|it| faults.take_all(birth_date_from_wire(it, "birth_date"))),
        }
    }

    /// The fields that are compared with the record.
    pub(crate) fn checked(&self) -> Vec<&'static str> {
        let given = [
            self.cmnd.as_ref().map(|_| SharedField::Cmnd),
            self.name.as_ref().map(|_| SharedField::Name),
            self.born.map(|_| SharedField::BirthDate),
        ];
        given
            .into_iter()
            .flatten()
            .map(SharedField::label)
            .collect()
    }

    /// Whether the purpose may learn that what is given is right.
    pub(crate) fn is_allowed(&self, purpose: &Grant) -> bool {
        let checks = |field| {
            purpose.identity_required
                || purpose.released.contains(field)
                || purpose.verified.contains(field)
        };
        (self.name.is_none() || checks(&SharedField::Name))
            && (self.born.is_none() || checks(&SharedField::BirthDate))
            && (self.cmnd.is_none() || purpose.terms.by_cmnd)
    }

    /// Whether a claim only asks if the record confirms the given name or birth date.
    pub(crate) fn includes(&self, claim: &Claim) -> bool {
        match claim {
            Claim::Name(name) => self.name.as_ref() == Some(name),
            Claim::BirthDate(born) => self.born == Some(*born),
            _ => false,
        }
    }

    /// Whether it has a name and a birth date.
    pub(crate) const fn is_complete(&self) -> bool {
        self.name.is_some() && self.born.is_some()
    }

    pub(crate) fn require_complete(&self, purpose: &Grant) -> Result<(), ErrorDetail> {
        if purpose.identity_required && !self.is_complete() {
            return Err(incomplete(
                "this purpose requires PIN, name and birth date together",
            ));
        }
        Ok(())
    }

    /// Returns the number's holder for the access log, and the record if the caller may read it. A
    /// person without the consent that the purpose needs is not found.
    pub(crate) fn find(
        &self,
        service: &Service,
        context: &CallContext,
        reading: &ReadSnapshot,
        purpose: &Grant,
    ) -> Result<(Vec<PersonId>, Option<PersonVersion>), ErrorDetail> {
        let (holder, mut found) = self.find_to_list(reading, purpose)?;
        if purpose.needs_consent()
            && let (Some(person), Some(list)) = (&found, list_of(context, purpose))
        {
            let today = service.reading_day(reading);
            let consent = reading.read(|view| {
                Gate {
                    view,
                    purpose,
                    today,
                }
                .live(&list, person)
            })?;
            found.take_if(|_| consent.is_none());
        }
        Ok((holder, found))
    }

    /// The same without asking for consent: the record if it matches and is not withdrawn. Only
    /// making a listing may use this.
    pub(crate) fn find_to_list(
        &self,
        reading: &ReadSnapshot,
        purpose: &Grant,
    ) -> Result<(Vec<PersonId>, Option<PersonVersion>), ErrorDetail> {
        self.require_complete(purpose)?;
        let holder = reading.read(|view| match (&self.pin, &self.cmnd) {
            (Some(pin), _) => view.get_by_pin(pin),
            (None, cmnd) => cmnd.map_or(Ok(None), |it| view.get_by_cmnd(&it)),
        })?;
        let Some(holder) = holder else {
            return Ok((Vec::new(), None));
        };
        let (name, fold_names) = (self.name.as_ref(), purpose.terms.fold_names);
        let matches = !reading.read(|view| view.is_withdrawn(&holder))?
            && holder.pin.is_some()
            && reading.read(|view| identifies(view, &holder, name, self.born, fold_names))?;
        Ok((vec![holder.person], matches.then_some(holder)))
    }

    /// Whether the name and the birth date each agree with one of these versions. An agency may
    /// have learned of one correction but not of another.
    pub(crate) fn is_among(
        &self,
        view: &dyn View,
        versions: &[PersonVersion],
        purpose: &Grant,
    ) -> Result<bool, ViewFault> {
        let (mut had_name, mut had_date, fold_names) = (false, false, purpose.terms.fold_names);
        for version in versions {
            had_name |= identifies(view, version, self.name.as_ref(), None, fold_names)?;
            had_date |= identifies(view, version, None, self.born, fold_names)?;
        }
        Ok(had_name && had_date)
    }

    /// The person's PIN, or an empty string if that is the one given.
    pub(crate) fn current_pin(&self, person: &PersonVersion) -> String {
        banyan_wire::person::pin_to_wire(person.pin.as_ref().filter(|_| person.pin != self.pin))
    }
}

/// Of a person's merged records, the one that has a PIN again after a parting.
pub(crate) fn own_record(
    view: &impl View,
    person: &PersonVersion,
    pin: &Pin,
) -> Result<PersonId, ViewFault> {
    for closed in person.closed_records() {
        let mut number = view
            .version(closed.person)?
            .map_or(0, |it| it.version.get());
        while let Some(it) = view.version_at(closed.person, VersionNumber(number))? {
            if it.pin.as_ref() == Some(pin) {
                return Ok(closed.person);
            }
            number = number.saturating_sub(1);
        }
    }
    Ok(person.person)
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
        #[expect(
            clippy::let_underscore_must_use,
            reason = "the request is refused either way"
        )]
        let _ = synced.await;
    }
    error
}
