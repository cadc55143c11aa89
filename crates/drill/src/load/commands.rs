//! The commands that drills and simulated clients send: births, deaths, corrections and marriages of synthetic persons, deaths taken back, households, all from a
//! seed.

use banyan_domain::{CalendarDate, ProvinceCode, Units};
use banyan_wire::person::{date_from_wire, date_to_wire};
use banyan_wire::v1::{self, command::Kind};

/// The office of the centre.
const CENTRE: &str = "G01.001";

/// What a drill knows of a person it had registered.
#[derive(Debug, Clone)]
pub struct Known {
    pub pin: String,
    pub version: u32,
    /// The record as it should read.
    pub data: v1::PersonData,
    pub office: String,
    /// When the birth was registered: no later event is dated before it.
    pub day: v1::Date,
}

/// A birth in a province, or in any where none is named; of a test person in [`ProvinceCode::TEST`]. The same arguments give the same command.
pub fn birth(seed: u64, index: u64, day: CalendarDate, province: Option<&str>) -> v1::Command {
    match province {
        Some(code) if code == ProvinceCode::TEST.as_str() => {
            banyan_synth::births::test_birth(seed, index, day)
        }
        Some(code) => banyan_synth::births::birth_in(seed, index, day, code),
        None => banyan_synth::births::birth(seed, index, day),
    }
}

/// The registration inside a birth command.
pub fn registration(command: &v1::Command) -> Option<&v1::RegisterBirth> {
    match &command.kind {
        Some(Kind::RegisterBirth(birth)) => Some(birth),
        _ => None,
    }
}

/// What is known of a person after the birth was accepted.
pub fn known(command: &v1::Command, pin: &str, version: u32) -> Option<Known> {
    let birth = registration(command)?;
    Some(Known {
        pin: pin.to_owned(),
        version,
        data: v1::PersonData {
            name: birth.name.clone(),
            birth_date: birth.birth_date,
            sex: birth.sex,
            birth_registration_place: birth.birth_registration_place.clone(),
            native_place: birth.native_place.clone(),
            ethnicity: birth.ethnicity.clone(),
            nationalities: birth.nationalities.clone(),
            marital_status: v1::MaritalStatus::NeverMarried.into(),
            birth_place: birth.birth_place.clone(),
            father: birth.father.clone(),
            mother: birth.mother.clone(),
            legal_representative: birth.legal_representative.clone(),
            ..v1::PersonData::default()
        },
        office: command.office.clone(),
        day: birth.birth_date.unwrap_or_default(),
    })
}

/// Adds a blood group to a record, or changes it: `step` chooses which, but never the same one.
pub fn correction(person: &Known, seed: u64, index: u64, step: u32) -> v1::Command {
    let groups = [
        v1::BloodGroup::A,
        v1::BloodGroup::B,
        v1::BloodGroup::Ab,
        v1::BloodGroup::O,
    ];
    let mut data = person.data.clone();
    let mut others = groups
        .into_iter()
        .cycle()
        .skip(step as usize % groups.len());
    let group = others.find(|group| *group != person.data.blood_group());
    data.blood_group = group.unwrap_or_default().into();
    let corrected = Kind::CorrectPerson(Box::new(v1::CorrectPerson {
        pin: person.pin.clone(),
        expected_version: person.version,
        data: Some(data),
        reason: "blood group from the hospital's record".to_owned(),
        since: None,
        confirm: Vec::new(),
        assumed: Vec::new(),
        relation: 0,
        relation_text: String::new(),
    }));
    let document = (v1::DocumentKind::UpdateForm, "CN");
    let basis = v1::LegalBasis::Correction;
    command(person, basis, document, (seed, index), corrected)
}

/// A death on the first day on which something can have happened to the person.
pub fn death(person: &Known, seed: u64, index: u64) -> v1::Command {
    let recorded = Kind::RecordDeath(Box::new(v1::RecordDeath {
        pin: person.pin.clone(),
        death: Some(v1::Death {
            kind: v1::DeathKind::Deceased.into(),
            date: Some(person.day),
            place: person.data.birth_registration_place.clone(),
        }),
    }));
    let document = (v1::DocumentKind::DeathCertificate, "KT");
    civil(person, document, (seed, index), recorded)
}

/// Takes a person's death back. `version` is the one that recorded it.
pub fn annulment(person: &Known, seed: u64, index: u64, version: u32) -> v1::Command {
    let annulled = Kind::AnnulDeath(Box::new(v1::AnnulDeath {
        pin: person.pin.clone(),
        expected_version: version,
        reason: "another person died".to_owned(),
    }));
    let document = (v1::DocumentKind::AuthorityDecision, "HB");
    civil(person, document, (seed, index), annulled)
}

/// Sets the other sex in a record: the number says what is not so any more.
pub fn other_sex(person: &Known, seed: u64, index: u64) -> v1::Command {
    let mut data = person.data.clone();
    data.sex = match data.sex() {
        v1::Sex::Female => v1::Sex::Male,
        _ => v1::Sex::Female,
    }
    .into();
    let corrected = Kind::CorrectPerson(Box::new(v1::CorrectPerson {
        pin: person.pin.clone(),
        expected_version: person.version,
        data: Some(data),
        reason: "wrongly entered".to_owned(),
        since: None,
        confirm: Vec::new(),
        assumed: Vec::new(),
        relation: 0,
        relation_text: String::new(),
    }));
    let document = (v1::DocumentKind::UpdateForm, "GT");
    let basis = v1::LegalBasis::Correction;
    command(person, basis, document, (seed, index), corrected)
}

/// Gives a person a new number. `version` is that of the record with the change.
pub fn new_number(person: &Known, seed: u64, index: u64, version: u32) -> v1::Command {
    let renumbered = Kind::ReestablishPin(Box::new(v1::ReestablishPin {
        pin: person.pin.clone(),
        expected_version: version,
        reason: "the sex was wrongly entered".to_owned(),
    }));
    let document = (v1::DocumentKind::AuthorityDecision, "DD");
    civil(person, document, (seed, index), renumbered)
}

/// The form of somebody whose number is left to a later allotment.
pub fn form_without_number(seed: u64, index: u64, born: CalendarDate) -> v1::Command {
    let birth = birth(seed, index, born, Some("40"));
    let registered = Kind::RegisterPerson(Box::new(v1::RegisterPerson {
        data: known(&birth, "", 0).map(|known| known.data),
        pin_later: true,
        ..v1::RegisterPerson::default()
    }));
    v1::Command {
        legal_basis: v1::LegalBasis::Collection.into(),
        document: Some(v1::SourceDocument {
            kind: v1::DocumentKind::CollectionForm.into(),
            number: format!("DC01-{seed:x}-{index:08}"),
            issued: None,
        }),
        kind: Some(registered),
        ..birth
    }
}

/// A second form of somebody who is registered already, who gets another number by that or is to get one later.
pub fn second_form(person: &Known, seed: u64, index: u64, pin_later: bool) -> v1::Command {
    let registered = Kind::RegisterPerson(Box::new(v1::RegisterPerson {
        data: Some(person.data.clone()),
        pin_later,
        ..v1::RegisterPerson::default()
    }));
    let document = (v1::DocumentKind::CollectionForm, "DC01");
    let basis = v1::LegalBasis::Collection;
    command(person, basis, document, (seed, index), registered)
}

/// Says under which name a person acts in the registry; under none with an empty one.
pub fn officer(person: &Known, principal: &str, seed: u64, index: u64) -> v1::Command {
    let named = Kind::NameOfficer(Box::new(v1::NameOfficer {
        pin: person.pin.clone(),
        expected_version: person.version,
        principal: principal.to_owned(),
        reason: "appointed".to_owned(),
    }));
    let document = (v1::DocumentKind::AuthorityDecision, "BN");
    let basis = v1::LegalBasis::LocalGovernment;
    command(person, basis, document, (seed, index), named)
}

/// Two records of one person: the second one is named by `other`.
pub fn duplicate(
    person: &Known,
    other: &str,
    versions: [u32; 2],
    number: (u64, u64),
    step: fn(Box<v1::Duplicate>) -> Kind,
) -> v1::Command {
    let two = step(Box::new(v1::Duplicate {
        pin: person.pin.clone(),
        other_pin: other.to_owned(),
        expected_version: versions[0],
        other_version: versions[1],
        reason: "collected twice".to_owned(),
    }));
    let document = (v1::DocumentKind::AuthorityDecision, "TL");
    command(person, v1::LegalBasis::Correction, document, number, two)
}

/// Gives a number to whoever was registered without one.
pub fn allotment(person_id: u64, seed: u64, index: u64) -> v1::Command {
    v1::Command {
        office: CENTRE.to_owned(),
        legal_basis: v1::LegalBasis::Collection.into(),
        document: Some(v1::SourceDocument {
            kind: v1::DocumentKind::AuthorityDecision.into(),
            number: format!("CS-{seed:x}-{index:08}"),
            issued: None,
        }),
        kind: Some(Kind::AllotPin(Box::new(v1::AllotPin {
            person_id,
            ..Default::default()
        }))),
    }
}

/// Makes one province of two: the first goes into the second.
pub fn merger([goes, into]: [&str; 2], since: v1::Date, seed: u64, index: u64) -> v1::Command {
    let change = v1::UnitChange {
        unit: into.to_owned(),
        heir_of: vec![goes.to_owned(), into.to_owned()],
        ..v1::UnitChange::default()
    };
    let changes = v1::ReformUnits {
        since: Some(since),
        units: vec![change],
        ended: Vec::new(),
        countries: Vec::new(),
    };
    reform(changes, seed, index)
}

/// The centre's decision to change administrative units.
pub fn reform(reform: v1::ReformUnits, seed: u64, index: u64) -> v1::Command {
    v1::Command {
        office: CENTRE.to_owned(),
        legal_basis: v1::LegalBasis::LocalGovernment.into(),
        document: Some(v1::SourceDocument {
            kind: v1::DocumentKind::AuthorityDecision.into(),
            number: format!("NQ-{seed}-{index}"),
            issued: None,
        }),
        kind: Some(Kind::ReformUnits(Box::new(reform))),
    }
}

/// Marries two persons.
pub fn marriage(one: &Known, other: &Known, seed: u64, index: u64) -> v1::Command {
    let married = Kind::RegisterMarriage(Box::new(v1::LinkPersons {
        pin: one.pin.clone(),
        other_pin: other.pin.clone(),
        date: Some(one.day),
        ..v1::LinkPersons::default()
    }));
    let document = (v1::DocumentKind::MarriageCertificate, "KH");
    civil(one, document, (seed, index), married)
}

/// Divorces them.
pub fn divorce(one: &Known, other: &Known, seed: u64, index: u64) -> v1::Command {
    let divorced = Kind::EndMarriage(Box::new(v1::EndLink {
        pin: one.pin.clone(),
        other_pin: other.pin.clone(),
        how: v1::LinkEnding::Divorce.into(),
        date: Some(one.day),
    }));
    let document = (v1::DocumentKind::CourtDecision, "LH");
    civil(one, document, (seed, index), divorced)
}

/// Registers somebody in a household of its own, with another person as a child of it, where the first birth was registered.
pub fn household(head: &Known, other: &Known, seed: u64, index: u64) -> v1::Command {
    let registered = Kind::RegisterHousehold(Box::new(v1::RegisterHousehold {
        pin: head.pin.clone(),
        number: String::new(),
        place: head.data.birth_registration_place.clone(),
        members: vec![v1::NamedMember {
            pin: other.pin.clone(),
            relation: v1::Relation::Child.into(),
            relation_text: String::new(),
        }],
        date: Some(head.day),
        consented: true,
    }));
    residence(head, "CT", (seed, index), registered)
}

/// Registers somebody in the household of another person.
pub fn joining(person: &Known, other: &Known, seed: u64, index: u64) -> v1::Command {
    let joined = Kind::JoinHousehold(Box::new(v1::JoinHousehold {
        pin: person.pin.clone(),
        other_pin: other.pin.clone(),
        relation: v1::Relation::Sibling.into(),
        relation_text: String::new(),
        date: Some(person.day),
        consented: true,
    }));
    residence(person, "NK", (seed, index), joined)
}

/// Registers a temporary residence in another province for a year, or takes it off the record.
pub fn stay(person: &Known, seed: u64, index: u64, ends: bool) -> v1::Command {
    let kind = if ends {
        Kind::EndStay(Box::new(v1::EndStay {
            pin: person.pin.clone(),
            absence: false,
            ..Default::default()
        }))
    } else {
        Kind::RegisterStay(Box::new(v1::RegisterStay {
            pin: person.pin.clone(),
            absence: v1::AbsenceCase::Unspecified.into(),
            place: Some(v1::Place {
                province: "01".to_owned(),
                ..v1::Place::default()
            }),
            from: Some(person.day),
            until: Some(v1::Date {
                year: person.day.year + 1,
                ..person.day
            }),
            ..Default::default()
        }))
    };
    residence(person, "TT", (seed, index), kind)
}

/// Enters that somebody came to another province for three days. The office was told in time.
pub fn visit(person: &Known, seed: u64, index: u64) -> v1::Command {
    let day = date_from_wire(&person.day, "day").unwrap_or(Units::FIRST_DAY);
    let midnight = day.midnight_in_viet_nam().get();
    let kind = Kind::NotifyStay(Box::new(v1::NotifyStay {
        pin: person.pin.clone(),
        place: Some(v1::Place {
            province: "01".to_owned(),
            ..v1::Place::default()
        }),
        arrived_ms: midnight,
        until: Some(date_to_wire(day.days_later(2))),
        told_ms: midnight,
        reason: "visits kin".to_owned(),
        ..Default::default()
    }));
    residence(person, "LT", (seed, index), kind)
}

/// A [`visit`] with a host, and with a companion who has only a passport. It needs feature level 5.
pub fn visit_with_foreigner(person: &Known, seed: u64, index: u64) -> v1::Command {
    let mut command = visit(person, seed, index);
    if let Some(Kind::NotifyStay(notice)) = &mut command.kind {
        notice.guests = notice.all_guests();
        notice.pin.clear();
        notice.guests.push(v1::StayGuest {
            pin: String::new(),
            passport: Some(v1::Passport {
                number: index.to_string(),
                country: "LA".to_owned(),
                name: "Khamla Vongsa".to_owned(),
                birth_date: None,
            }),
        });
        notice.host = Some(v1::StayHost {
            name: "Nhà nghỉ Lam Giang".to_owned(),
            pin: String::new(),
        });
    }
    command
}

/// What the law on residence carries.
fn residence(person: &Known, series: &str, number: (u64, u64), kind: Kind) -> v1::Command {
    let document = (v1::DocumentKind::ResidenceForm, series);
    let basis = v1::LegalBasis::Residence;
    command(person, basis, document, number, kind)
}

/// What the civil-status law carries.
fn civil(
    person: &Known,
    document: (v1::DocumentKind, &str),
    number: (u64, u64),
    kind: Kind,
) -> v1::Command {
    let basis = v1::LegalBasis::CivilStatus;
    command(person, basis, document, number, kind)
}

/// A command about a person, from a document of the day from which on something can have happened to it. `document` names its kind and series, `number`
/// seed and index.
fn command(
    person: &Known,
    basis: v1::LegalBasis,
    (document, series): (v1::DocumentKind, &str),
    (seed, index): (u64, u64),
    kind: Kind,
) -> v1::Command {
    v1::Command {
        office: person.office.clone(),
        legal_basis: basis.into(),
        document: Some(v1::SourceDocument {
            kind: document.into(),
            number: format!("{series}-{seed:x}-{index:08}"),
            issued: Some(person.day),
        }),
        kind: Some(kind),
    }
}
