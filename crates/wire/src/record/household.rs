//! Versions of households, and what a person's version says of them.

use banyan_domain::values::Fault;
use banyan_domain::{
    HouseholdId, HouseholdVersion, Member, PersonId, Relation, RelationToHead, Residence,
    ResidenceEnding, Text, Timestamp, VersionNumber,
};
use prost::Message;

use super::{DecodeError, decode};
use crate::command::words;
use crate::gather::Gather;
use crate::internal_v1::{StoredHousehold, StoredMember};
use crate::person::{place_to_wire, read_date, read_place_or_none};
use crate::v1;

/// The value of a version of a household. Household and version number stand in the key.
#[must_use]
pub fn encode_household(version: &HouseholdVersion) -> Vec<u8> {
    let member = |member: &Member| StoredMember {
        person_id: member.person.get(),
        relation: member.to_head.relation().code(),
        relation_text: words(&member.to_head),
        gone: member.gone,
        from_form: member.from_form,
        entered: member.entered.as_ref().map_or(0, |it| it.relation().code()),
        entered_text: member.entered.as_ref().map(words).unwrap_or_default(),
    };
    let (person, made) = version.made_by;
    StoredHousehold {
        place: place_to_wire(&version.place),
        number: version.number.as_ref().map_or("", Text::as_str).to_owned(),
        members: version.members.iter().map(member).collect(),
        person_id: person.get(),
        former_head: version.former_head.map_or(0, PersonId::get),
        version: made.get(),
        time_ms: version.time.get(),
    }
    .encode_to_vec()
}

/// A version of a household from its key and its value.
///
/// # Errors
/// [`DecodeError`]: the node must stop.
pub fn decode_household(
    household: HouseholdId,
    version: VersionNumber,
    bytes: &[u8],
) -> Result<HouseholdVersion, DecodeError> {
    decode("household", bytes, |stored: StoredHousehold| {
        let mut gather = Gather::default();
        let place = read_place_or_none(&mut gather, "place", stored.place.as_ref());
        let number = gather.optional("number", &stored.number, Text::new);
        let read = stored.members.iter().map(read_member);
        let members = read.filter_map(|member| gather.nested("members", member));
        let members = members.collect();
        gather.finish(Some(HouseholdVersion {
            household,
            version,
            place,
            number,
            members,
            former_head: Some(PersonId(stored.former_head)).filter(|it| it.get() > 0),
            made_by: (PersonId(stored.person_id), VersionNumber(stored.version)),
            time: Timestamp(stored.time_ms),
        }))
    })
}

fn read_member(member: &StoredMember) -> Result<Member, Vec<Fault>> {
    let mut gather = Gather::default();
    let mut read = |code, text: &str| {
        let relation = gather.code("relation", code, Relation::from_code);
        let words = gather.value("relation_text", Text::optional(text));
        match relation.zip(words)? {
            (Relation::Head, None) => Some(RelationToHead::HEAD),
            (relation, words) => gather.nested("", RelationToHead::new(relation, words)),
        }
    };
    let to_head = read(member.relation, &member.relation_text);
    let entered = Some(member.entered)
        .filter(|it| *it != 0)
        .and_then(|it| read(it, &member.entered_text));
    gather.finish(to_head.map(|to_head| Member {
        person: PersonId(member.person_id),
        to_head,
        gone: member.gone,
        from_form: member.from_form,
        entered,
    }))
}

pub(super) fn read_residence(residence: &v1::Residence) -> Result<Residence, Vec<Fault>> {
    let mut gather = Gather::default();
    let since = gather.required("since", residence.since.as_ref(), read_date);
    let how = match residence.household_id {
        0 => gather.code("ended_by", residence.ended_by, ResidenceEnding::from_code),
        _ => None,
    };
    let read = since.and_then(|since| match (residence.household_id, how) {
        (0, _) if residence.emigrated => Some(Residence::Emigrated { since }),
        (0, how) => how.map(|how| Residence::Ended { how, since }),
        (household, _) => Some(Residence::Registered {
            household: HouseholdId(household),
            since,
        }),
    });
    gather.finish(read)
}
