//! Online applications: who calls, and what each caller is shown.

pub(crate) mod files;
pub(crate) mod lists;
pub(crate) mod report;
mod shown;
pub(crate) mod steps;
pub(crate) mod timers;

use banyan_domain::applications::{ApplicationId, Portal};
use banyan_domain::law::policy::Denial;
use banyan_domain::sharing::directory::EntryId;
use banyan_domain::{PersonVersion, Pin, Rejection, Role, View as _};
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;

use crate::CallContext;
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::purposes::granted;
use crate::pipeline::redaction::denied;
use crate::registers::attachments::refused;

/// The part in which somebody calls.
enum Caller {
    /// A registrar or the centre.
    Office,
    /// A citizen, directly or through a portal.
    Citizen(Box<PersonVersion>, Option<Portal>),
    /// A portal that names no citizen, and so sees only what it has filed.
    Portal(Portal),
}

impl Caller {
    fn of(
        reading: &ReadSnapshot,
        context: &CallContext,
        pin: &str,
        purpose: &str,
    ) -> Result<Self, ErrorDetail> {
        let actor = context.actor();
        if !matches!(actor.role, Role::Citizen | Role::Agency) {
            return Ok(Self::Office);
        }
        let portal = (actor.role == Role::Agency)
            .then(|| portal(reading, context, purpose))
            .transpose()?;
        let named = holder(reading, pin)?;
        match (actor.citizen(), portal) {
            (Some(own), _)
                if pin.is_empty() || named.as_ref().is_some_and(|named| named.person == own) =>
            {
                let own = reading.read(|view| view.version(own))?;
                Ok(Self::Citizen(
                    Box::new(own.ok_or_else(|| denied(actor, Denial::Role))?),
                    None,
                ))
            }
            (_, None) => Err(denied(actor, Denial::Role)),
            (_, Some(portal)) if pin.is_empty() => Ok(Self::Portal(portal)),
            (_, portal) => {
                let named = named.filter(|person| !person.is_gone());
                Ok(Self::Citizen(
                    Box::new(named.ok_or_else(|| refused(Rejection::PersonNotFound))?),
                    portal,
                ))
            }
        }
    }

    /// The citizen, for operations that need one.
    fn citizen(&self) -> Result<&PersonVersion, ErrorDetail> {
        match self {
            Self::Citizen(person, _) => Ok(person),
            _ => Err(ErrorDetail::invalid_fields(&[
                banyan_domain::values::reasons::REQUIRED.at("pin"),
            ])),
        }
    }
}

fn portal(
    reading: &ReadSnapshot,
    context: &CallContext,
    purpose: &str,
) -> Result<Portal, ErrorDetail> {
    let grant = granted(reading, context, purpose)?.filter(|grant| grant.terms.files_applications);
    let both = grant.zip(EntryId::new(context.organisation()).ok());
    let (grant, organisation) = both.ok_or_else(|| {
        let text = "state a purpose of your organisation that allows filing applications";
        ErrorDetail::new(Code::NotAuthorised, text)
    })?;
    Ok(Portal {
        organisation,
        purpose: grant.id,
    })
}

/// The person with a PIN, which may be empty.
fn holder(reading: &ReadSnapshot, pin: &str) -> Result<Option<PersonVersion>, ErrorDetail> {
    if pin.is_empty() {
        return Ok(None);
    }
    let pin = Pin::parse(pin).map_err(|fault| ErrorDetail::invalid_fields(&[fault.at("pin")]))?;
    reading.read(|view| view.get_by_pin(&pin))
}

fn parse_id(id: &str) -> Result<ApplicationId, ErrorDetail> {
    ApplicationId::parse(id).map_err(|fault| ErrorDetail::invalid_fields(&[fault.at("id")]))
}
