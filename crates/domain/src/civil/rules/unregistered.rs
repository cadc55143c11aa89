//! Spouses and parents who have no record, and the deaths of unidentified persons.
//!
//! Without a second record there is no link: the person's own fields state the relationship.

use std::sync::Arc;

use super::{link_eligibility, naming};
use crate::civil::entered::UnlinkedEvent;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::law::Rule;
use crate::law::policy::Resource;
use crate::person::rules::registration;
use crate::values::limits::YEAR_MIN;
use crate::{
    BirthDate, CalendarDate, Command, CountryCode, Death, DeathKind, EndNamedMarriage, EventKind,
    Finding, FindingCode, LinkEnding, LinkPersons, MaritalStatus, NameForeigner, Nationalities,
    Numbering, PersonData, PersonId, PersonName, PersonVersion, Pin, RecordUnidentifiedDeath,
    Rejection, RelationshipKind, RelationshipRole, Sex, ViewFault,
};

/// What policy judges: the registered person's home, and whether another country is concerned.
pub(crate) fn judged<'a>(
    command: &Command,
    data: &'a PersonData,
    day: CalendarDate,
) -> Resource<'a> {
    let nationality = data.spouse.as_ref().and_then(|spouse| spouse.nationality);
    let abroad = matches!(command, Command::NameForeigner(_))
        || nationality.is_some_and(|it| it != CountryCode::VN);
    Resource::Couple {
        one: data,
        other: data,
        abroad,
        day,
    }
}

/// What the command says that the person's own fields have no room for.
pub(crate) fn details(work: &Work<'_>) -> Option<UnlinkedEvent> {
    let details = match &work.envelope.command {
        Command::NameForeigner(it) => UnlinkedEvent::Registered(it.place.clone()),
        Command::EndNamedMarriage(it) => UnlinkedEvent::Ended(it.how),
        _ => return None,
    };
    work.has(Feature::UnlinkedDetails).then_some(details)
}

fn subject(
    work: &Work<'_>,
    pin: &Pin,
    date: CalendarDate,
) -> Result<Result<PersonVersion, Rejection>, ViewFault> {
    let Some(current) = work.person(pin)? else {
        return Ok(Err(Rejection::PersonNotFound));
    };
    let allowed = work.allowed(&judged(&work.envelope.command, &current.data, work.today()));
    if allowed.is_ok() && date > work.today() {
        return Ok(Err(Rejection::DateInFuture {
            field: String::from("date"),
        }));
    }
    Ok(allowed.map(|()| current))
}

pub(crate) fn name_foreigner(work: &Work<'_>, command: &NameForeigner) -> Decided {
    let current = match subject(work, &command.pin, command.date)? {
        Ok(current) => current,
        Err(rejection) => return Ok(Err(rejection)),
    };
    let (bond, sex) = match (command.parent, current.data.sex) {
        (Some(sex), _) => (RelationshipKind::Parentage, sex),
        (None, Sex::Male) => (RelationshipKind::Marriage, Sex::Female),
        (None, _) => (RelationshipKind::Marriage, Sex::Male),
    };
    // The rules see an adult with no relatives, so only the registered person can break them.
    let (name, born) = (
        command.foreigner.name.clone(),
        BirthDate::YearOnly(YEAR_MIN),
    );
    let data = PersonData::new(name, born, sex, current.data.nationalities.clone());
    let foreigner = PersonVersion {
        person: PersonId(0),
        ..work.first_version(None, Arc::new(data))
    };
    let link = LinkPersons {
        bond,
        pin: command.pin,
        other: command.pin,
        date: command.date,
        place: command.place.clone(),
        parents_consent: false,
        child_consents: false,
    };
    let findings = match link_eligibility::judge(work, &link, &current, &foreigner)? {
        // The record has room for one spouse, so a second one cannot be kept with a finding.
        Ok(findings) if findings.contains(&FindingCode::SecondSpouse) => Err(vec![Rule::OneSpouse]),
        judged => judged,
    };
    let findings = match findings {
        Ok(findings) => findings,
        Err(rules) => return Ok(Err(Rejection::LinkRefused { rules })),
    };
    let mut version = work.successor(&current);
    version.findings.extend(
        findings
            .into_iter()
            .map(|code| Finding::new(code, "spouse")),
    );
    let (data, named) = (
        Arc::make_mut(&mut version.data),
        Some(command.foreigner.clone()),
    );
    let event = match command.parent.and_then(|sex| naming::parent(data, sex)) {
        Some(parent) => {
            *parent = named;
            EventKind::ParentageRegistered
        }
        None => {
            (data.marital_status, data.spouse) = (Some(MaritalStatus::Married), named);
            EventKind::MarriageRegistered
        }
    };
    Ok(Ok(Change::new(Vec::new(), Some(&current), version, event)))
}

pub(crate) fn end_marriage(work: &Work<'_>, command: &EndNamedMarriage) -> Decided {
    let current = match subject(work, &command.pin, command.date)? {
        Ok(current) => current,
        Err(rejection) => return Ok(Err(rejection)),
    };
    let is_named = current
        .data
        .spouse
        .iter()
        .any(|it| naming::names_agree(&it.name, &command.spouse));
    let is_linked = current
        .links
        .iter()
        .any(|link| link.tie == RelationshipRole::Spouse && link.holds());
    if !is_named || is_linked {
        return Ok(Err(Rejection::NotLinked));
    }
    // The version before the one that named this spouse, and the day of that marriage.
    let (mut earlier, mut married) = (None, current.since);
    let versions = work.history(current.person)?;
    for version in &versions {
        if version.data.spouse != current.data.spouse {
            earlier = Some(version);
            break;
        }
        married = crate::mistakes::revision::Standing::of(version, &versions).date();
    }
    let rules = [
        (
            Rule::EndsAfterBeginning,
            married.is_some_and(|day| command.date < day),
        ),
        (
            Rule::PaperIsNotOlder,
            link_eligibility::is_older(&work.envelope.head.document, command.date),
        ),
    ];
    let rules: Vec<_> = rules
        .into_iter()
        .filter_map(|(rule, broken)| broken.then_some(rule))
        .collect();
    if !rules.is_empty() {
        return Ok(Err(Rejection::LinkRefused { rules }));
    }
    let mut version = work.successor(&current);
    let data = Arc::make_mut(&mut version.data);
    data.spouse = None;
    data.marital_status = match command.how {
        LinkEnding::Annulment => earlier
            .and_then(|it| it.data.marital_status)
            .filter(|it| *it != MaritalStatus::Married),
        _ => Some(MaritalStatus::DivorcedOrWidowed),
    };
    Ok(Ok(Change::new(
        Vec::new(),
        Some(&current),
        version,
        EventKind::MarriageEnded,
    )))
}

pub(crate) fn record_death(work: &Work<'_>, command: &RecordUnidentifiedDeath) -> Decided {
    if let Err(rejection) = work.allowed(&Resource::BirthPlace(&command.place)) {
        return Ok(Err(rejection));
    }
    let data =
        unidentified(command).ok_or_else(|| ViewFault::Unreadable("invalid placeholder".into()))?;
    let death = Death {
        kind: DeathKind::Deceased,
        date: command.date,
        place: command.place.clone(),
    };
    if let Err(rejection) = registration::death_fits(work, &data, &death, "date") {
        return Ok(Err(rejection));
    }
    let event = EventKind::DeathRecorded;
    let first = registration::first(work, Arc::new(data), Numbering::Later, event, "")?;
    Ok(first.map(|(mut version, mutations)| {
        (version.death, version.death_recorded) = (Some(death), Some(version.version));
        version
            .findings
            .push(Finding::new(FindingCode::PersonUnidentified, "name"));
        Change::new(mutations, None, version, event)
    }))
}

/// The name means "not yet identified", and ISO 3166 leaves `ZZ` for an unknown country. The place
/// of death as the current residence opens the record to that place's office.
fn unidentified(command: &RecordUnidentifiedDeath) -> Option<PersonData> {
    let name = PersonName::new("Chưa", "xác", "định").ok()?;
    let nationalities = Nationalities::new(vec![CountryCode::new("ZZ").ok()?]).ok()?;
    Some(PersonData {
        current_residence: command.place.clone(),
        ..PersonData::new(name, command.born, command.sex, nationalities)
    })
}
