//! Commands about persons who have no record, or no known identity.

use banyan_domain::values::reasons;
use banyan_domain::{
    BirthDate, Command, CountryCode, EndNamedMarriage, LinkEnding, NameForeigner, Pin,
    RecordUnidentifiedDeath, RelatedPerson, Sex, Text,
};

use super::Faults;
use crate::gather::Gather;
use crate::person::{
    birth_date_to_wire, date_to_wire, name_to_wire, place_to_wire, read_birth_date, read_date,
    read_name, read_place_or_none, related_to_wire,
};
use crate::v1::{self, command::Kind};

pub(super) fn read_foreigner(it: &v1::NameForeigner, is_parent: bool) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let pin = gather.value("pin", Pin::parse(&it.pin));
    let name = gather.required("name", it.name.as_ref(), read_name);
    let nationality = gather.value("nationality", CountryCode::new(&it.nationality));
    if nationality == Some(CountryCode::VN) {
        gather.add("nationality", reasons::NOT_FOREIGN);
    }
    let parent = Sex::from_code(it.sex).filter(|sex| *sex != Sex::Unknown);
    if is_parent && parent.is_none() || !is_parent && it.sex != 0 {
        gather.add("sex", reasons::FOREIGNER_SEX);
    }
    let date = gather.required("date", it.date.as_ref(), read_date);
    let place = read_place_or_none(&mut gather, "place", it.place.as_ref());
    let whole = move || {
        let foreigner = RelatedPerson {
            name: name?,
            pin: None,
            cmnd: None,
            nationality,
        };
        Some(Command::NameForeigner(Box::new(NameForeigner {
            pin: pin?,
            foreigner,
            parent,
            date: date?,
            place,
        })))
    };
    gather.finish(whole())
}

pub(super) fn foreigner_to_kind(it: &NameForeigner) -> Kind {
    let foreigner = related_to_wire(&it.foreigner);
    let message = Box::new(v1::NameForeigner {
        pin: it.pin.as_str().to_owned(),
        name: foreigner.name,
        nationality: foreigner.nationality,
        sex: it.parent.map_or(0, Sex::code),
        date: Some(date_to_wire(it.date)),
        place: place_to_wire(&it.place),
    });
    match it.parent {
        Some(_) => Kind::RecogniseForeignParent(message),
        None => Kind::MarryForeigner(message),
    }
}

pub(super) fn read_end(it: &v1::EndNamedMarriage) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let pin = gather.value("pin", Pin::parse(&it.pin));
    let spouse = gather.required("spouse", it.spouse.as_ref(), read_name);
    let how = gather.code("how", it.how, LinkEnding::from_code);
    if how.is_some_and(|how| {
        !matches!(
            how,
            LinkEnding::Death | LinkEnding::Divorce | LinkEnding::Annulment
        )
    }) {
        gather.add("how", reasons::ENDING);
    }
    let date = gather.required("date", it.date.as_ref(), read_date);
    let whole = move || {
        Some(Command::EndNamedMarriage(Box::new(EndNamedMarriage {
            pin: pin?,
            spouse: spouse?,
            how: how?,
            date: date?,
        })))
    };
    gather.finish(whole())
}

pub(super) fn end_to_kind(it: &EndNamedMarriage) -> Kind {
    Kind::EndNamedMarriage(Box::new(v1::EndNamedMarriage {
        pin: it.pin.as_str().to_owned(),
        spouse: Some(name_to_wire(&it.spouse)),
        how: it.how.code(),
        date: Some(date_to_wire(it.date)),
    }))
}

pub(super) fn read_death(it: &v1::RecordUnidentifiedDeath) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let sex = gather.code("sex", it.sex, Sex::from_code);
    let born = gather.value("birth_year", BirthDate::from_parts(it.birth_year, 0, 0));
    let date = gather.required("date", it.date.as_ref(), read_birth_date);
    let place = read_place_or_none(&mut gather, "place", it.place.as_ref());
    if it.place.is_none() {
        gather.missing("place");
    }
    let description = gather.value("description", Text::new(&it.description));
    let whole = move || {
        Some(Command::RecordUnidentifiedDeath(Box::new(
            RecordUnidentifiedDeath {
                sex: sex?,
                born: born?,
                date: date?,
                place,
                description: description?,
            },
        )))
    };
    gather.finish(whole())
}

pub(super) fn death_to_kind(it: &RecordUnidentifiedDeath) -> Kind {
    Kind::RecordUnidentifiedDeath(Box::new(v1::RecordUnidentifiedDeath {
        sex: it.sex.code(),
        birth_year: it.born.year().into(),
        date: Some(birth_date_to_wire(it.date)),
        place: Some(place_to_wire(&it.place).unwrap_or_default()),
        description: it.description.as_str().to_owned(),
    }))
}
