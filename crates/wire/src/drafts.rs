//! Drafts and PIN reservations between the wire and the domain.

use banyan_domain::sharing::drafts::{CONTENT_BYTES_MAX, Draft, DraftKind, ReservePin};
use banyan_domain::values::{Fault, reasons};
use banyan_domain::{Command, Pin, Sex, VersionNumber};

use crate::directory::entry_id;
use crate::gather::Gather;
use crate::person::{
    birth_date_to_wire, pin_to_wire, place_to_wire, read_birth_date, read_place_or_none,
};
use crate::v1;

pub(crate) fn read_draft(draft: &v1::Draft) -> Result<Draft, Vec<Fault>> {
    let mut gather = Gather::default();
    let kind = gather.code("kind", draft.kind, DraftKind::from_code);
    let id = gather.value("id", entry_id(&draft.id));
    let pin = gather.optional("pin", &draft.pin, Pin::parse);
    if draft.content.len() > CONTENT_BYTES_MAX {
        gather.add(
            "content",
            reasons::CONTENT_TOO_LONG.with(&[&CONTENT_BYTES_MAX]),
        );
    }
    let (kind, id) = gather.finish(kind.zip(id))?;
    Ok(Draft {
        kind,
        id,
        version: VersionNumber(draft.version),
        pin,
        hidden: draft.hidden,
        content: draft.content.clone(),
    })
}

/// The wire form of a draft.
#[must_use]
pub fn draft_to_wire(draft: &Draft) -> v1::Draft {
    v1::Draft {
        kind: draft.kind.code(),
        id: draft.id.as_str().into(),
        version: draft.version.get(),
        pin: pin_to_wire(draft.pin.as_ref()),
        hidden: draft.hidden,
        content: draft.content.clone(),
    }
}

pub(crate) fn read_reservation(command: &v1::ReservePin) -> Result<Command, Vec<Fault>> {
    let mut gather = Gather::default();
    let id = gather.value("id", entry_id(&command.id));
    let birth_date = gather.required("birth_date", command.birth_date.as_ref(), read_birth_date);
    let sex = gather.code("sex", command.sex, Sex::from_code);
    let place = read_place_or_none(
        &mut gather,
        "birth_registration_place",
        command.birth_registration_place.as_ref(),
    );
    let ((id, birth_date), sex) = gather.finish(id.zip(birth_date).zip(sex))?;
    Ok(Command::ReservePin(Box::new(ReservePin {
        id,
        birth_date,
        sex,
        place,
    })))
}

pub(crate) fn reservation_to_wire(command: &ReservePin) -> v1::ReservePin {
    v1::ReservePin {
        id: command.id.as_str().into(),
        birth_date: Some(birth_date_to_wire(command.birth_date)),
        sex: command.sex.code(),
        birth_registration_place: place_to_wire(&command.place),
    }
}
