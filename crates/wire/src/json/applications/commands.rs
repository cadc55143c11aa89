//! The command that an application holds. It has the shape of a request, so that a client can file
//! it again or approve it as it was read.

use schemars::JsonSchema;
use serde::Serialize;

use super::{each, procedure};
use crate::cards::given;
use crate::json::data::{Host, Name, Place, Related};
use crate::json::guests::NotifiedGuest;
use crate::json::{Death, date, word};
use crate::v1::{self, applied_command::Kind};

shapes! {
    it;
    Filing => Filing {
        procedure: String = procedure(it.procedure()),
        command: Option<AppliedCommand> = it.command.as_ref().map(AppliedCommand::of),
        /// The household that a newborn joins.
        household: Option<NewbornHousehold> = it.household.as_ref().map(NewbornHousehold::of),
        /// The ward of the deciding office.
        place: Option<Place> = it.place.as_ref().map(Place::of),
    }
    NewbornHousehold => NewbornHousehold {
        other_pin: String = it.other_pin.clone(),
        relation: Option<String> = relation(it.relation()),
        relation_text: Option<String> = given(it.relation_text.clone()),
    }
    RegisterBirth => AppliedBirth {
        name: Option<Name> = it.name.as_ref().map(Name::of),
        birth_date: Option<String> = it.birth_date.as_ref().map(date),
        sex: Option<String> = given(word(it.sex().as_str_name(), "SEX_")),
        birth_registration_place: Option<Place> =
            it.birth_registration_place.as_ref().map(Place::of),
        native_place: Option<Place> = it.native_place.as_ref().map(Place::of),
        ethnicity: Option<String> = given(it.ethnicity.clone()),
        nationalities: Vec<String> = it.nationalities.clone(),
        father: Option<Related> = it.father.as_ref().map(Related::of),
        mother: Option<Related> = it.mother.as_ref().map(Related::of),
        legal_representative: Option<Related> = it.legal_representative.as_ref().map(Related::of),
        birth_place: Option<Place> = it.birth_place.as_ref().map(Place::of),
    }
    RecordDeath => AppliedDeath {
        pin: String = it.pin.clone(),
        death: Option<Death> = it.death.as_ref().map(|death| Death::of(death, 0)),
    }
    LinkPersons => AppliedMarriage {
        pin: String = it.pin.clone(),
        other_pin: String = it.other_pin.clone(),
        date: Option<String> = it.date.as_ref().map(date),
        place: Option<Place> = it.place.as_ref().map(Place::of),
    }
    RegisterHousehold => AppliedHousehold {
        pin: String = it.pin.clone(),
        place: Option<Place> = it.place.as_ref().map(Place::of),
        members: Vec<AppliedMember> = each(&it.members, |it| AppliedMember {
            pin: it.pin.clone(),
            relation: relation(it.relation()),
            relation_text: given(it.relation_text.clone()),
        }),
        date: Option<String> = it.date.as_ref().map(date),
        consented: bool = it.consented,
        number: Option<String> = given(it.number.clone()),
    }
    JoinHousehold => AppliedJoining {
        pin: String = it.pin.clone(),
        other_pin: String = it.other_pin.clone(),
        relation: Option<String> = relation(it.relation()),
        relation_text: Option<String> = given(it.relation_text.clone()),
        date: Option<String> = it.date.as_ref().map(date),
        consented: bool = it.consented,
    }
    RegisterStay => AppliedStay {
        pin: String = it.pin.clone(),
        absence: Option<String> = given(word(it.absence().as_str_name(), "ABSENCE_CASE_")),
        place: Option<Place> = it.place.as_ref().map(Place::of),
        from: Option<String> = it.from.as_ref().map(date),
        until: Option<String> = it.until.as_ref().map(date),
        host: Option<Host> = it.host.as_ref().map(Host::of),
    }
    EndStay => AppliedEndOfStay {
        pin: String = it.pin.clone(),
        absence: bool = it.absence,
        others: Vec<String> = it.others.clone(),
        from: Option<String> = it.from.as_ref().map(date),
        last_day: Option<String> = it.last_day.as_ref().map(date),
    }
    NotifyStay => AppliedGuests {
        pin: Option<String> = given(it.pin.clone()),
        place: Option<Place> = it.place.as_ref().map(Place::of),
        arrived_ms: i64 = it.arrived_ms,
        until: Option<String> = it.until.as_ref().map(date),
        told_ms: Option<i64> = given(it.told_ms),
        reason: String = it.reason.clone(),
        guests: Vec<NotifiedGuest> = each(&it.guests, NotifiedGuest::of),
        host: Option<Host> = it.host.as_ref().map(Host::of),
    }
    RequestMove => AppliedMove {
        members: Vec<AppliedMember> = each(&it.members, AppliedMember::of),
        place: Option<Place> = it.place.as_ref().map(Place::of),
        other_pin: Option<String> = given(it.other_pin.clone()),
        date: Option<String> = it.date.as_ref().map(date),
        until: Option<String> = it.until.as_ref().map(date),
        consented: bool = it.consented,
        number: Option<String> = given(it.number.clone()),
        host: Option<Host> = it.host.as_ref().map(Host::of),
    }
    Newcomer => AppliedMember {
        pin: String = it.pin.clone(),
        relation: Option<String> = relation(it.relation()),
        relation_text: Option<String> = given(it.relation_text.clone()),
    }
}

macro_rules! kinds {
    ($($kind:ident $field:ident: $shape:ident,)+) => {
        /// It has one member, which is named as in a command.
        #[derive(Default, Serialize, JsonSchema)]
        pub struct AppliedCommand {$(
            #[serde(skip_serializing_if = "Option::is_none")]
            $field: Option<Box<$shape>>,
        )+}

        impl AppliedCommand {
            pub fn of(command: &v1::AppliedCommand) -> Self {
                let mut shape = Self::default();
                match &command.kind {
                    $(Some(Kind::$kind(it)) => shape.$field = Some(Box::new($shape::of(it))),)+
                    None => {}
                }
                shape
            }
        }
    };
}

kinds! {
    RegisterBirth register_birth: AppliedBirth,
    RecordDeath record_death: AppliedDeath,
    RegisterMarriage register_marriage: AppliedMarriage,
    RegisterHousehold register_household: AppliedHousehold,
    JoinHousehold join_household: AppliedJoining,
    RegisterStay register_stay: AppliedStay,
    EndStay end_stay: AppliedEndOfStay,
    NotifyStay notify_stay: AppliedGuests,
    RequestMove request_move: AppliedMove,
}

fn relation(relation: v1::Relation) -> Option<String> {
    given(word(relation.as_str_name(), "RELATION_"))
}
