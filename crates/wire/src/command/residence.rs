//! Commands about where somebody lives.

use banyan_domain::residence::number::{HouseholdNumber, canonical};
use banyan_domain::values::{FaultReason, reasons};
use banyan_domain::{
    AbsenceCase, AmendStay, Command, EndResidence, EndStay, JoinHousehold, NewMember, NotifyStay,
    Pin, RegisterHousehold, RegisterStay, Relation, RelationToHead, ResidenceEnding, StayId,
    TemporaryStay, Text, Timestamp,
};

use super::Faults;
use crate::gather::Gather;
use crate::guests::{guest_to_wire, read_guests};
use crate::person::{
    date_to_wire, host_to_wire, place_to_wire, read_date, read_host, read_place, read_place_or_none,
};
use crate::v1::{self, command::Kind};

/// Members that a command may name beside the head.
const OTHERS_MAX: usize = banyan_domain::values::limits::HOUSEHOLD_MEMBERS_MAX - 1;

/// Reads a number that an office gives. Lists and searches would take `#12` for a household's id.
pub(crate) fn read_household_number(text: &str) -> Result<HouseholdNumber, FaultReason> {
    let number = HouseholdNumber::new(text)?;
    if canonical(number.as_str()).starts_with('#') {
        return Err(reasons::NUMBER_IS_ID);
    }
    Ok(number)
}

pub(super) fn read_household(register: &v1::RegisterHousehold) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let pin = gather.value("pin", Pin::parse(&register.pin));
    let place = gather.maybe("place", register.place.as_ref(), read_place);
    let date = gather.required("date", register.date.as_ref(), read_date);
    let number = gather.optional("number", &register.number, read_household_number);
    if register.members.len() > OTHERS_MAX {
        let count = register.members.len();
        gather.add("members", reasons::OTHERS_MAX.with(&[&count, &OTHERS_MAX]));
        return gather.finish(None);
    }
    let mut members = Vec::with_capacity(register.members.len());
    for (at, member) in register.members.iter().enumerate() {
        members.extend(gather.nested(&format!("members[{at}]"), read_member(member)));
    }
    let whole = move || {
        Some(Command::RegisterHousehold(Box::new(RegisterHousehold {
            pin: pin?,
            place,
            members,
            number,
            date: date?,
            consented: register.consented,
        })))
    };
    gather.finish(whole())
}

fn read_member(member: &v1::NamedMember) -> Result<NewMember, Faults> {
    let mut gather = Gather::default();
    let pin = gather.value("pin", Pin::parse(&member.pin));
    let to_head = read_to_head(&mut gather, member.relation, &member.relation_text);
    gather.finish(
        pin.zip(to_head)
            .map(|(pin, to_head)| NewMember { pin, to_head }),
    )
}

pub(crate) fn read_to_head(
    gather: &mut Gather,
    relation: i32,
    words: &str,
) -> Option<RelationToHead> {
    let relation = gather.code("relation", relation, Relation::from_code);
    let words = gather.value("relation_text", Text::optional(words));
    let (relation, words) = relation.zip(words)?;
    gather.nested("", RelationToHead::new(relation, words))
}

pub(super) fn read_join(join: &v1::JoinHousehold) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let pin = gather.value("pin", Pin::parse(&join.pin));
    let with = gather.value("other_pin", Pin::parse(&join.other_pin));
    let to_head = read_to_head(&mut gather, join.relation, &join.relation_text);
    let date = gather.required("date", join.date.as_ref(), read_date);
    let whole = move || {
        Some(Command::JoinHousehold(Box::new(JoinHousehold {
            pin: pin?,
            with: with?,
            to_head: to_head?,
            date: date?,
            consented: join.consented,
        })))
    };
    gather.finish(whole())
}

pub(super) fn read_end_residence(end: &v1::EndResidence) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let pin = gather.value("pin", Pin::parse(&end.pin));
    let how = gather.code("how", end.how, ResidenceEnding::from_code);
    let date = gather.required("date", end.date.as_ref(), read_date);
    let whole = move || {
        Some(Command::EndResidence(Box::new(EndResidence {
            pin: pin?,
            how: how?,
            date: date?,
        })))
    };
    gather.finish(whole())
}

pub(super) fn read_stay(register: &v1::RegisterStay) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let pin = gather.value("pin", Pin::parse(&register.pin));
    let absence = gather.maybe_code("absence", register.absence, AbsenceCase::from_code);
    let place = read_place_or_none(&mut gather, "place", register.place.as_ref());
    let from = gather.required("from", register.from.as_ref(), read_date);
    let until = gather.required("until", register.until.as_ref(), read_date);
    // The order of the days.
    gather.nested("", TemporaryStay::new(place.clone(), from, until));
    if absence.is_none() && place.is_empty() {
        gather.missing("place");
    }
    let host = gather.maybe("host", register.host.as_ref(), read_host);
    if absence.is_some() && host.is_some() {
        gather.add("host", reasons::STAY_ONLY);
    }
    let whole = move || {
        Some(Command::RegisterStay(Box::new(RegisterStay {
            pin: pin?,
            absence,
            place,
            from: from?,
            until: until?,
            host,
        })))
    };
    gather.finish(whole())
}

pub(super) fn read_end_stay(end: &v1::EndStay) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let pin = gather.value("pin", Pin::parse(&end.pin));
    let from = gather.maybe("from", end.from.as_ref(), read_date);
    let last_day = gather.maybe("last_day", end.last_day.as_ref(), read_date);
    if end.others.len() > OTHERS_MAX {
        gather.add("others", reasons::LIST_TOO_LONG.with(&[&OTHERS_MAX]));
        return gather.finish(None);
    }
    let mut others = Vec::with_capacity(end.others.len());
    for (at, other) in end.others.iter().enumerate() {
        others.extend(gather.value(&format!("others[{at}]"), Pin::parse(other)));
    }
    for (field, is_given) in [
        ("others", !others.is_empty()),
        ("from", from.is_some()),
        ("last_day", last_day.is_some()),
    ] {
        if end.absence && is_given {
            gather.add(field, reasons::STAY_ONLY);
        }
    }
    Ok(Command::EndStay(Box::new(EndStay {
        pin: gather.finish(pin)?,
        absence: end.absence,
        others,
        from,
        last_day,
    })))
}

pub(super) fn read_notify(notify: &v1::NotifyStay) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let guests = read_guests(&mut gather, notify);
    let host = gather.maybe("host", notify.host.as_ref(), |host| {
        crate::person::host_from_wire(host, "")
    });
    let place = gather.required("place", notify.place.as_ref(), read_place);
    if notify.arrived_ms == 0 {
        gather.missing("arrived_ms");
    }
    let until = gather.required("until", notify.until.as_ref(), read_date);
    let reason = gather.value("reason", Text::new(&notify.reason));
    let told = (notify.told_ms != 0).then_some(Timestamp(notify.told_ms));
    let whole = move || {
        Some(Command::NotifyStay(Box::new(NotifyStay {
            guests,
            host,
            place: place?,
            arrived: Timestamp(notify.arrived_ms),
            until: until?,
            told,
            reason: reason?,
        })))
    };
    gather.finish(whole())
}

pub(super) fn read_amend(amend: &v1::AmendStay) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let pin = gather.optional("pin", &amend.pin, Pin::parse);
    if amend.stay == 0 {
        gather.missing("stay");
    }
    let until = gather.maybe("until", amend.until.as_ref(), read_date);
    if amend.withdrawn == amend.until.is_some() {
        gather.add("until", reasons::STAY_END);
    }
    let reason = gather.value("reason", Text::new(&amend.reason));
    let whole = move || {
        Some(Command::AmendStay(Box::new(AmendStay {
            pin,
            stay: StayId(amend.stay),
            until,
            reason: reason?,
        })))
    };
    gather.finish(whole())
}

pub(super) fn notify_to_wire(notify: &NotifyStay) -> Kind {
    let notice = v1::NotifyStay {
        host: notify.host.as_ref().map(host_to_wire),
        // An empty place is not the same as none.
        place: Some(place_to_wire(&notify.place).unwrap_or_default()),
        arrived_ms: notify.arrived.get(),
        until: Some(date_to_wire(notify.until)),
        told_ms: notify.told.map_or(0, Timestamp::get),
        reason: notify.reason.as_str().to_owned(),
        ..Default::default()
    };
    let guests = notify.guests.iter().map(guest_to_wire).collect();
    Kind::NotifyStay(Box::new(notice.with_guests(guests)))
}

pub(super) fn amend_to_wire(amend: &AmendStay) -> Kind {
    Kind::AmendStay(Box::new(v1::AmendStay {
        pin: crate::person::pin_to_wire(amend.pin.as_ref()),
        stay: amend.stay.get(),
        until: amend.until.map(date_to_wire),
        withdrawn: amend.until.is_none(),
        reason: amend.reason.as_str().to_owned(),
    }))
}

pub(super) fn household_to_wire(register: &RegisterHousehold) -> Kind {
    let member = |member: &NewMember| v1::NamedMember {
        pin: member.pin.as_str().to_owned(),
        relation: member.to_head.relation().code(),
        relation_text: words(&member.to_head),
    };
    Kind::RegisterHousehold(Box::new(v1::RegisterHousehold {
        pin: register.pin.as_str().to_owned(),
        // An empty place is not the same as none.
        place: register
            .place
            .as_ref()
            .map(|place| place_to_wire(place).unwrap_or_default()),
        members: register.members.iter().map(member).collect(),
        number: register.number.as_ref().map_or("", Text::as_str).to_owned(),
        date: Some(date_to_wire(register.date)),
        consented: register.consented,
    }))
}

pub(super) fn join_to_wire(join: &JoinHousehold) -> Kind {
    Kind::JoinHousehold(Box::new(v1::JoinHousehold {
        pin: join.pin.as_str().to_owned(),
        other_pin: join.with.as_str().to_owned(),
        relation: join.to_head.relation().code(),
        relation_text: words(&join.to_head),
        date: Some(date_to_wire(join.date)),
        consented: join.consented,
    }))
}

pub(super) fn end_residence_to_wire(end: &EndResidence) -> Kind {
    Kind::EndResidence(Box::new(v1::EndResidence {
        pin: end.pin.as_str().to_owned(),
        how: end.how.code(),
        date: Some(date_to_wire(end.date)),
    }))
}

pub(super) fn stay_to_wire(register: &RegisterStay) -> Kind {
    Kind::RegisterStay(Box::new(v1::RegisterStay {
        pin: register.pin.as_str().to_owned(),
        absence: register.absence.map_or(0, AbsenceCase::code),
        place: place_to_wire(&register.place),
        from: Some(date_to_wire(register.from)),
        until: Some(date_to_wire(register.until)),
        host: register.host.as_ref().map(host_to_wire),
    }))
}

pub(super) fn end_stay_to_wire(end: &EndStay) -> Kind {
    Kind::EndStay(Box::new(v1::EndStay {
        pin: end.pin.as_str().to_owned(),
        absence: end.absence,
        others: end
            .others
            .iter()
            .map(|pin| pin.as_str().to_owned())
            .collect(),
        from: end.from.map(date_to_wire),
        last_day: end.last_day.map(date_to_wire),
    }))
}

/// The words of a relation; empty where it is one of the listed.
pub(crate) fn words(to_head: &RelationToHead) -> String {
    let words = to_head.words();
    words
        .map(|words| words.as_str().to_owned())
        .unwrap_or_default()
}
