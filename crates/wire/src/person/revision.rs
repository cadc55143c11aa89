//! What a version says about mistakes, in the form that the API and the store share.

use banyan_domain::mistakes::{Amendment, Revision, UpdateMark};
use banyan_domain::{ImportId, Pin, VersionNumber};

use super::{Faults, birth_date_to_wire, pin_to_wire, read_birth_date};
use crate::gather::Gather;
use crate::v1;

/// Returns `None` for an empty revision, which therefore takes no bytes.
pub(crate) fn write(revision: &Revision) -> Option<Box<v1::Revision>> {
    let amendment = |it: Amendment| v1::Amendment {
        version: it.event.get(),
        date: it.date.map(birth_date_to_wire),
    };
    (*revision != Revision::default()).then(|| {
        Box::new(v1::Revision {
            amends: revision.amends.map(amendment),
            request: revision.request.map(|it| amendment(it.0)),
            requested: revision.request.map_or(0, |it| it.1.get()),
            entered_under: pin_to_wire(revision.entered_under.as_ref()),
            releases_pin: revision.releases_pin,
            update_id: (revision.update).map_or_else(String::new, |it| it.id.to_string()),
            update_sequence: revision.update.map_or(0, |it| it.sequence),
            corrects_document: revision.corrects_document.map_or(0, |it| it.get()),
        })
    })
}

pub(crate) fn read(revision: &v1::Revision) -> Result<Revision, Faults> {
    let mut gather = Gather::default();
    let request = gather.maybe("request", revision.request.as_ref(), read_amendment);
    let update = gather.optional("update_id", &revision.update_id, ImportId::parse);
    let read = Revision {
        amends: gather.maybe("amends", revision.amends.as_ref(), read_amendment),
        request: request.map(|it| (it, VersionNumber(revision.requested))),
        entered_under: gather.optional("entered_under", &revision.entered_under, Pin::parse),
        releases_pin: revision.releases_pin,
        corrects_document: (revision.corrects_document != 0)
            .then_some(VersionNumber(revision.corrects_document)),
        update: update.map(|id| UpdateMark {
            id,
            sequence: revision.update_sequence,
        }),
    };
    gather.finish(Some(read))
}

fn read_amendment(amendment: &v1::Amendment) -> Result<Amendment, Faults> {
    let date = amendment.date.as_ref().map(read_birth_date).transpose()?;
    Ok(Amendment {
        event: VersionNumber(amendment.version),
        date,
    })
}
