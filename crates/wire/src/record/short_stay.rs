//! Short stays, as bytes, and for whoever may see them.

use banyan_domain::values::Fault;
use banyan_domain::{PersonId, ShortStay, StayId, VersionNumber};
use prost::Message;

use super::{DecodeError, decode, read_provenance, stored_provenance};
use crate::command::{actor_to_wire, read_actor};
use crate::gather::Gather;
use crate::guests::{passport_to_wire, read_passport};
use crate::internal_v1::StoredShortStay;
use crate::person::{
    date_to_wire, host_from_wire, host_to_wire, place_to_wire, provenance_to_wire, read_date,
    read_place_or_none,
};
use crate::v1;

/// The value of a version of a short stay. Person, stay and version number stand in the key.
#[must_use]
pub fn encode_short_stay(stay: &ShortStay) -> Vec<u8> {
    StoredShortStay {
        place: place_to_wire(&stay.place),
        from: Some(date_to_wire(stay.from)),
        until: Some(date_to_wire(stay.until)),
        late: stay.late,
        withdrawn: stay.withdrawn,
        provenance: Some(stored_provenance(&stay.provenance).with_intake(stay.intake)),
        actor: Some(actor_to_wire(&stay.provenance.actor)),
        term: stay.provenance.position.term,
        passport: stay.passport.as_ref().map(passport_to_wire),
        host: stay.host.as_ref().map(host_to_wire),
    }
    .encode_to_vec()
}

/// A version of a short stay from its key and its value.
///
/// # Errors
/// [`DecodeError`]: the node must stop.
pub fn decode_short_stay(
    (person, stay, version): (PersonId, StayId, VersionNumber),
    bytes: &[u8],
) -> Result<ShortStay, DecodeError> {
    decode("short stay", bytes, |stored: StoredShortStay| {
        let mut gather = Gather::default();
        let place = read_place_or_none(&mut gather, "place", stored.place.as_ref());
        let from = gather.required("from", stored.from.as_ref(), read_date);
        let until = gather.required("until", stored.until.as_ref(), read_date);
        let passport = gather.maybe("passport", stored.passport.as_ref(), read_passport);
        let host = gather.maybe("host", stored.host.as_ref(), |it| host_from_wire(it, ""));
        let actor = gather.required("actor", stored.actor.as_ref(), read_actor);
        let provenance = gather.required("provenance", stored.provenance.as_ref(), |provenance| {
            let actor = actor.ok_or_else(Vec::<Fault>::new)?;
            read_provenance(provenance, actor, stored.term)
        });
        let whole = move || {
            Some(ShortStay {
                person,
                passport,
                host,
                stay,
                version,
                place,
                from: from?,
                until: until?,
                late: stored.late,
                withdrawn: stored.withdrawn,
                provenance: provenance?,
                intake: stored.provenance?.intake(),
            })
        };
        gather.finish(whole())
    })
}

/// A short stay for the wire.
#[must_use]
pub fn short_stay_to_wire(stay: &ShortStay) -> v1::ShortStay {
    v1::ShortStay {
        stay: stay.stay.get(),
        place: place_to_wire(&stay.place),
        from: Some(date_to_wire(stay.from)),
        until: Some(date_to_wire(stay.until)),
        late: stay.late,
        provenance: Some(provenance_to_wire(&stay.provenance).with_intake(stay.intake)),
        // Whoever shows it to the home knows.
        after_death: false,
        passport: stay.passport.as_ref().map(passport_to_wire),
        host: stay.host.as_ref().map(host_to_wire),
    }
}
