//! The person's record from the domain to the wire.

use banyan_domain::{
    AbsenceCase, BirthDate, CalendarDate, CountryCode, Death, DistrictCode, Finding, Host,
    Household, HouseholdId, Link, Nationalities, PersonName, PersonVersion, Pin, Place, Provenance,
    ProvinceCode, RelatedPerson, Residence, ResidenceEnding, Role, SourceDocument, TemporaryStay,
    Text, Timestamp, VersionNumber, WardCode,
};

use super::person_data_to_wire;
use crate::v1;

/// A number for the wire; empty if there is none.
#[must_use]
pub fn pin_to_wire(pin: Option<&Pin>) -> String {
    pin.map(|pin| pin.as_str().to_owned()).unwrap_or_default()
}

/// A name for the wire.
#[must_use]
pub fn name_to_wire(name: &PersonName) -> v1::PersonName {
    v1::PersonName {
        family: name.family().to_owned(),
        middle: name.middle().to_owned(),
        given: name.given().to_owned(),
    }
}

/// A date for the wire; month and day are zero for a year alone.
#[must_use]
pub fn birth_date_to_wire(date: BirthDate) -> v1::Date {
    match date {
        BirthDate::Full(date) => date_to_wire(date),
        BirthDate::YearOnly(year) => v1::Date {
            year: u32::from(year),
            month: 0,
            day: 0,
        },
    }
}

/// A full date for the wire.
#[must_use]
pub fn date_to_wire(date: CalendarDate) -> v1::Date {
    v1::Date {
        year: u32::from(date.year()),
        month: u32::from(date.month()),
        day: u32::from(date.day()),
    }
}

/// A place for the wire, absent where nothing is said.
#[must_use]
pub fn place_to_wire(place: &Place) -> Option<v1::Place> {
    if place.is_empty() {
        return None;
    }
    let text = |code: Option<&str>| code.map(ToOwned::to_owned).unwrap_or_default();
    Some(v1::Place {
        province: text(place.province.as_ref().map(ProvinceCode::as_str)),
        district: text(place.district.as_ref().map(DistrictCode::as_str)),
        ward: text(place.ward.as_ref().map(WardCode::as_str)),
        detail: text(place.detail.as_ref().map(Text::as_str)),
        country: text(place.country.as_ref().map(CountryCode::as_str)),
    })
}

/// A related person for the wire.
#[must_use]
pub fn related_to_wire(related: &RelatedPerson) -> v1::RelatedPerson {
    v1::RelatedPerson {
        name: Some(name_to_wire(&related.name)),
        pin: pin_to_wire(related.pin.as_ref()),
        cmnd: related
            .cmnd
            .as_ref()
            .map(|cmnd| cmnd.as_str().to_owned())
            .unwrap_or_default(),
        nationality: related
            .nationality
            .map(|code| code.as_str().to_owned())
            .unwrap_or_default(),
    }
}

/// A death for the wire.
#[must_use]
pub fn death_to_wire(death: &Death) -> v1::Death {
    v1::Death {
        kind: death.kind.code(),
        date: Some(birth_date_to_wire(death.date)),
        place: place_to_wire(&death.place),
    }
}

/// A link for the wire.
#[must_use]
pub fn link_to_wire(link: &Link) -> v1::Link {
    v1::Link {
        tie: link.tie.code(),
        from_forms: link.from_forms,
        person_id: link.person.get(),
        pin: pin_to_wire(link.pin.as_ref()),
        since: Some(date_to_wire(link.since)),
        place: place_to_wire(&link.place),
        recorded: link.recorded.get(),
        findings: link
            .findings
            .iter()
            .map(|code| code.label().to_owned())
            .collect(),
        ended: link.ended.as_ref().map(|end| v1::LinkEnd {
            how: end.how.code(),
            date: Some(birth_date_to_wire(end.date)),
            recorded: end.recorded.get(),
        }),
    }
}

/// How a person stands to the households, for the wire.
#[must_use]
pub fn residence_to_wire(residence: &Residence) -> v1::Residence {
    v1::Residence {
        household_id: residence.household().map_or(0, HouseholdId::get),
        since: Some(date_to_wire(residence.since())),
        ended_by: residence.ending().map_or(0, ResidenceEnding::code),
        emigrated: matches!(residence, Residence::Emigrated { .. }),
        from_forms: false,
    }
}

/// A finding for the wire.
#[must_use]
pub fn finding_to_wire(finding: &Finding) -> v1::Finding {
    v1::Finding {
        code: finding.code.label().to_owned(),
        field: finding.field.clone(),
    }
}

/// A whole version for the wire. What the reader may not see is for the node to take away.
#[must_use]
pub fn person_version_to_wire(version: &PersonVersion) -> v1::PersonVersion {
    v1::PersonVersion {
        person_id: version.person.get(),
        version: version.version.get(),
        pin: pin_to_wire(version.pin.as_ref()),
        data: Some(person_data_to_wire(&version.data)),
        death: version.death.as_ref().map(death_to_wire),
        death_recorded: version.death_recorded.map_or(0, VersionNumber::get),
        life_status: version.life_status().code(),
        residence: version.residence.map(|it| v1::Residence {
            from_forms: version.has_residence_from_form(),
            ..residence_to_wire(&it)
        }),
        links: version.links.iter().map(link_to_wire).collect(),
        findings: version.findings.iter().map(finding_to_wire).collect(),
        provenance: Some(provenance_to_wire(&version.provenance).with_intake(version.intake)),
        withheld: Vec::new(),
        marriage_ended: 0,
        current_address: None,
        entered: None,
        revision: super::revision::write(&version.revision),
        amended: None,
        since: version.since.map(date_to_wire),
        officer: officer_to_wire(version),
        place_dates: Vec::new(),
        inferred: Vec::new(),
    }
}

/// The name under which a person acts in the registry; empty without one.
pub(crate) fn officer_to_wire(version: &PersonVersion) -> String {
    let officer = version.officer.as_ref();
    officer.map_or_else(String::new, |officer| officer.as_str().to_owned())
}

/// Provenance for the wire.
#[must_use]
pub fn provenance_to_wire(provenance: &Provenance) -> v1::Provenance {
    let (role, area) = role_to_wire(&provenance.actor.role);
    v1::Provenance {
        time_ms: provenance.time.get(),
        intake_ms: 0,
        principal: provenance.actor.principal.as_str().to_owned(),
        role: role.to_owned(),
        office: provenance.office.as_str().to_owned(),
        legal_basis: provenance.legal_basis.code(),
        document: Some(document_to_wire(&provenance.document)),
        command: provenance.command.label().to_owned(),
        position: provenance.position.index,
        area: area.to_owned(),
        reason: reason_to_wire(provenance),
        authentication: provenance
            .actor
            .authentication
            .map_or("", |it| it.label())
            .to_owned(),
    }
}

impl v1::Provenance {
    pub(crate) fn with_intake(self, intake: Option<Timestamp>) -> Self {
        let intake_ms = intake.map_or(0, Timestamp::get);
        Self { intake_ms, ..self }
    }

    pub(crate) fn intake(&self) -> Option<Timestamp> {
        (self.intake_ms != 0).then_some(Timestamp(self.intake_ms))
    }
}

/// The reason of a correction for the wire; empty where none is given.
fn reason_to_wire(provenance: &Provenance) -> String {
    let reason = provenance.reason.as_ref();
    reason
        .map(|reason| reason.as_str().to_owned())
        .unwrap_or_default()
}

/// A source document for the wire.
#[must_use]
pub fn document_to_wire(document: &SourceDocument) -> v1::SourceDocument {
    v1::SourceDocument {
        kind: document.kind.code(),
        number: document.number.as_str().to_owned(),
        issued: document.issued.map(date_to_wire),
    }
}

/// The role's word and its area, which is empty for all but registrars.
#[must_use]
pub fn role_to_wire(role: &Role) -> (&'static str, &str) {
    let area = match role {
        Role::Registrar { area } => area.as_str(),
        _ => "",
    };
    (role.word(), area)
}

pub(crate) fn nationalities_to_wire(nationalities: &Nationalities) -> Vec<String> {
    nationalities
        .codes()
        .iter()
        .map(|code| code.as_str().to_owned())
        .collect()
}

/// A temporary residence or an absence for the wire.
#[must_use]
pub fn stay_to_wire(stay: &TemporaryStay) -> v1::TemporaryStay {
    v1::TemporaryStay {
        place: place_to_wire(stay.place()),
        from: stay.from().map(date_to_wire),
        until: stay.until().map(date_to_wire),
        absence: stay.absence().map_or(0, AbsenceCase::code),
        host: stay.host().map(host_to_wire),
        earlier: stay.earlier().iter().map(stay_to_wire).collect(),
    }
}

/// The host of a stay for the wire.
#[must_use]
pub fn host_to_wire(host: &Host) -> v1::StayHost {
    v1::StayHost {
        name: host.name.as_str().to_owned(),
        pin: pin_to_wire(host.pin.as_ref()),
    }
}

/// A household as a form names it, for the wire.
#[must_use]
pub fn household_to_wire(household: &Household) -> v1::Household {
    let text = |text: Option<&str>| text.map(ToOwned::to_owned).unwrap_or_default();
    v1::Household {
        number: text(household.number().map(Text::as_str)),
        relation: household.relation().code(),
        relation_text: text(household.relation_text().map(Text::as_str)),
        head: household.head().map(related_to_wire),
        members: household.members().iter().map(related_to_wire).collect(),
    }
}
