//! How what came of a block is told.

use std::fmt::Write as _;

use banyan_domain::applications::Application;
use banyan_domain::cards::CardValue;
use banyan_domain::sharing::directory::DirectoryValue;
use banyan_domain::{
    Accepted, AuditRecord, CalendarDate, CountryCode, Decision, DistrictCode, EmailAddress, Event,
    HouseholdVersion, Link, MobileNumber, Mutation, Outcome, PersonVersion, Pin, Place,
    ProvinceCode, ReformNumber, ReformRecord, Residence, ShortStay, TemporaryStay, WardCode,
};

pub(crate) fn outcome(outcome: &Outcome) -> String {
    let replayed = if outcome.replayed {
        ", the first answer again"
    } else {
        ""
    };
    let decided = format!(
        "decided at {} on {}{replayed}",
        outcome.position,
        CalendarDate::in_viet_nam(outcome.time)
    );
    match &outcome.result {
        Ok(Accepted::Reform(ReformNumber(number))) => {
            format!("outcome: accepted, reform {number}, {decided}")
        }
        Ok(card @ (Accepted::Card(_) | Accepted::CardSettings | Accepted::Recorded(..))) => {
            format!("outcome: accepted, {card:?}, {decided}")
        }
        Ok(Accepted::Stay(made)) => {
            let late = if made.late { ", told late" } else { "" };
            format!(
                "outcome: accepted, stay {} version {}{late}, {decided}",
                made.stay, made.version
            )
        }
        Ok(Accepted::Version(accepted)) => {
            let (person, version) = (accepted.person, accepted.version);
            let number = accepted.pin.as_ref().map_or_else(
                || String::from("no number yet"),
                |pin| format!("number {}", pin.as_str()),
            );
            let mut line = format!(
                "outcome: accepted, person {person} version {version}, {number}, {decided}"
            );
            for finding in &accepted.findings {
                write!(
                    line,
                    "\nfinding: {} {}",
                    finding.code.label(),
                    finding.field
                )
                .unwrap();
            }
            line
        }
        Err(rejection) => format!("outcome: {}: {rejection}, {decided}", rejection.name()),
    }
}

/// The mutations as lines, but the counters and counts, which follow from the rest.
pub(crate) fn told(mutations: &[Mutation]) -> Vec<String> {
    let mut indexes = Vec::new();
    let mut lines = Vec::new();
    for mutation in mutations {
        match mutation {
            Mutation::PutVersion(version) => lines.extend(told_record(version)),
            Mutation::PutHousehold(household) => lines.push(told_household(household)),
            Mutation::PutShortStay(stay) => lines.push(told_stay(stay)),
            Mutation::ListTask { task, person } => {
                let (kind, day) = (task.kind.label(), told_day(task.day));
                lines.push(format!("to do: {kind} by {day}, person {person}"));
            }
            Mutation::UnlistTask { task, person } => {
                let (kind, day) = (task.kind.label(), told_day(task.day));
                lines.push(format!("done: {kind} by {day}, person {person}"));
            }
            Mutation::WithdrawReform { number, .. } => {
                lines.push(format!("reform {}: withdrawn", number.0))
            }
            Mutation::PutReform { record, .. } => {
                let ReformRecord { number, reform, .. } = record.as_ref();
                let countries = reform.countries.iter();
                let countries = countries
                    .map(|change| format!(", {} is {}", change.country.as_str(), change.number));
                lines.push(format!(
                    "reform {}: since {}, {} units, {} ended{}",
                    number.0,
                    reform.since,
                    reform.units.len(),
                    reform.ended.len(),
                    countries.collect::<String>()
                ));
            }
            Mutation::SetDirectory(_, Some(DirectoryValue::Application(application))) => {
                lines.push(told_application(application));
            }
            Mutation::AppendEvent(event) => lines.push(told_event(event)),
            Mutation::AppendAudit(audit) => lines.push(told_audit(audit)),
            Mutation::BindPin { .. } => indexes.push("+number"),
            Mutation::BindCmnd { .. } => indexes.push("+card"),
            Mutation::UnbindCmnd { .. } => indexes.push("-card"),
            Mutation::BindForm { .. } => indexes.push("+document"),
            Mutation::UnbindForm { .. } => indexes.push("-document"),
            Mutation::BindOfficer { .. } => indexes.push("+officer"),
            Mutation::UnbindOfficer { .. } => indexes.push("-officer"),
            Mutation::IndexName { .. } => indexes.push("+name"),
            Mutation::UnindexName { .. } => indexes.push("-name"),
            Mutation::IndexDomicile { .. } => indexes.push("+domicile"),
            Mutation::UnindexDomicile { .. } => indexes.push("-domicile"),
            Mutation::ListDue { .. } => indexes.push("+due"),
            Mutation::UnlistDue { .. } => indexes.push("-due"),
            Mutation::PutOutcome { .. } => indexes.push("+answer"),
            Mutation::DropOutcome { .. } => indexes.push("-answer"),
            Mutation::CountFullPages { .. } => indexes.push("+full page"),
            Mutation::CountPage { .. }
            | Mutation::SetDirectory(
                banyan_domain::sharing::directory::DirectoryKey::Import(..),
                _,
            )
            | Mutation::AddTerm { .. }
            | Mutation::SetSearchEntry(..)
            | Mutation::CountQuality { .. }
            | Mutation::SetStatisticsRow(..)
            | Mutation::CountResidents { .. }
            | Mutation::PutCounters(_) => {}
            // The tests of move requests read these from the state.
            Mutation::SetDirectory(..) => {}
            Mutation::SetCardEntry(_, Some(CardValue::Card(card))) => {
                let (id, state) = (card.id, card.state.label());
                lines.push(format!("card: {id} {state}, person {}", card.person));
            }
            Mutation::SetCardEntry(..) => {}
        }
    }
    if !indexes.is_empty() {
        lines.push(format!("indexes: {}", indexes.join(" ")));
    }
    lines
}

fn told_record(version: &PersonVersion) -> Vec<String> {
    let data = &version.data;
    let mut items = vec![
        data.name.full(),
        format!("born {}", data.birth_date),
        data.sex.label().to_owned(),
    ];
    if let Some(cmnd) = &data.cmnd {
        items.push(format!("card {}", cmnd.as_str()));
    }
    let stay = data.temporary_residence.as_ref().map(TemporaryStay::place);
    let absence = data.temporary_absence.as_ref().map(TemporaryStay::place);
    if let Some(name) = &data.other_name {
        items.push(format!("called {}", name.as_str()));
    }
    for (word, place) in [
        ("born at", Some(&data.birth_place)),
        ("registered at", Some(&data.birth_registration_place)),
        ("native of", Some(&data.native_place)),
        ("lives at", Some(&data.permanent_residence)),
        ("now at", Some(&data.current_residence)),
        ("temporarily at", stay),
        ("absent at", absence),
    ] {
        if let Some(place) = place.filter(|place| !place.is_empty()) {
            items.push(format!("{word} {}", told_place(place)));
        }
    }
    let countries = data.nationalities.codes().iter();
    let foreign = countries.filter(|country| **country != CountryCode::VN);
    items.extend(foreign.map(|country| format!("citizen of {}", country.as_str())));
    let ethnicity = data.ethnicity.map(|people| people.code());
    items.extend(ethnicity.map(|code| format!("ethnicity {code:02}")));
    let religion = data.religion.map(|religion| religion.code());
    items.extend(religion.map(|code| format!("religion {code:02}")));
    let mobile = data.contact.mobile.as_ref().map(MobileNumber::as_str);
    let email = data.contact.email.as_ref().map(EmailAddress::as_str);
    items.extend(mobile.into_iter().chain(email).map(ToOwned::to_owned));
    if let Some(status) = data.marital_status {
        items.push(status.label().to_owned());
    }
    for (word, related) in [
        ("spouse", &data.spouse),
        ("father", &data.father),
        ("mother", &data.mother),
        ("representative", &data.legal_representative),
    ] {
        if let Some(related) = related {
            items.push(format!("{word} {}", related.name.full()));
        }
    }
    match version.residence {
        Some(Residence::Registered { household, since }) => {
            items.push(format!("in household {household} since {since}"));
        }
        Some(Residence::Ended { how, since }) => {
            items.push(format!("registered nowhere since {since}: {}", how.label()));
        }
        Some(Residence::Emigrated { since }) => items.push(format!("abroad since {since}")),
        None => {}
    }
    if let Some(death) = &version.death {
        items.push(format!("{} {}", death.kind.label(), death.date));
    }
    let from = &version.provenance;
    let mut lines = vec![
        format!("record: {}", items.join(", ")),
        format!(
            "source: {}, {}, {} {}, office {}, by {}{}",
            from.command,
            from.legal_basis.label(),
            from.document.kind.label(),
            from.document.number.as_str(),
            from.office.as_str(),
            from.actor.principal.as_str(),
            from.reason
                .as_ref()
                .map(|reason| format!(", because: {}", reason.as_str()))
                .unwrap_or_default()
        ),
    ];
    lines.extend(version.links.iter().map(told_link));
    let flags = version.findings.iter().filter(|it| it.code.is_of_family());
    lines.extend(flags.map(|it| format!("flag: {} {}", it.code.label(), it.field)));
    lines
}

fn told_application(application: &Application) -> String {
    let mut line = format!(
        "application: {} version {}, {} at {}, {} until {}",
        application.id,
        application.version(),
        application.filing.procedure.label(),
        told_place(&application.filing.place),
        application.state.label(),
        application.until
    );
    for party in &application.parties {
        write!(line, ", {} {}", party.role.label(), party.agreement.label()).unwrap();
    }
    line
}

fn told_stay(stay: &ShortStay) -> String {
    let (from, until) = (stay.from, stay.until);
    let place = told_place(&stay.place);
    let reason = stay
        .provenance
        .reason
        .as_ref()
        .map_or("", |reason| reason.as_str());
    let mut line = format!(
        "stay: {} version {} of person {}, at {place} from {from} until {until}, {reason}",
        stay.stay, stay.version, stay.person
    );
    for (said, word) in [(stay.late, ", told late"), (stay.withdrawn, ", withdrawn")] {
        if said {
            line.push_str(word);
        }
    }
    line
}

fn told_household(version: &HouseholdVersion) -> String {
    let members = version.members.iter().map(|member| {
        let words = member.to_head.words().map_or("", |words| words.as_str());
        let relation = member.to_head.relation().label();
        let gone = if member.gone { "(gone) " } else { "" };
        let form = if member.from_form { "(form) " } else { "" };
        format!("{gone}{form}person {} {relation} {words}", member.person)
            .trim()
            .to_owned()
    });
    format!(
        "household: {} version {}, at {}: {}",
        version.household,
        version.version,
        told_place(&version.place),
        members.collect::<Vec<_>>().join(", ")
    )
}

fn told_day(day: Option<CalendarDate>) -> String {
    day.map_or_else(|| String::from("now"), |day| day.to_string())
}

fn told_link(link: &Link) -> String {
    let mut line = format!(
        "link: {} {} since {}, by version {}",
        link.tie.label(),
        link.pin.as_ref().map_or("without a number", Pin::as_str),
        link.since,
        link.recorded
    );
    if link.from_forms {
        line.push_str(", from forms");
    }
    if !link.place.is_empty() {
        write!(line, ", at {}", told_place(&link.place)).unwrap();
    }
    for finding in &link.findings {
        write!(line, ", {}", finding.label()).unwrap();
    }
    if let Some(end) = &link.ended {
        let (how, date) = (end.how.label(), end.date);
        write!(line, "; {how} {date}, by version {}", end.recorded).unwrap();
    }
    line
}

pub(crate) fn told_place(place: &Place) -> String {
    if let Some(country) = place.country {
        return country.as_str().to_owned();
    }
    let codes = [
        place.province.as_ref().map(ProvinceCode::as_str),
        place.district.as_ref().map(DistrictCode::as_str),
        place.ward.as_ref().map(WardCode::as_str),
        place.detail.as_ref().map(|detail| detail.as_str()),
    ];
    let last = codes.iter().rposition(Option::is_some).unwrap_or_default();
    codes[..=last]
        .iter()
        .map(|code| code.unwrap_or("-"))
        .collect::<Vec<_>>()
        .join("/")
}

fn told_event(event: &Event) -> String {
    let (sequence, kind) = (event.sequence, event.kind.label());
    format!(
        "event: {sequence} {kind}, person {} version {}, log {}",
        event.person, event.version, event.log_index
    )
}

fn told_audit(audit: &AuditRecord) -> String {
    let decision = match &audit.decision {
        Decision::Accepted => "accepted",
        Decision::Replayed => "replayed",
        Decision::Rejected(name) => name,
    };
    let whose = match (audit.person, audit.version) {
        (Some(person), Some(version)) => format!(", person {person} version {version}"),
        (Some(person), None) => format!(", about person {person}"),
        (None, _) => String::new(),
    };
    let (principal, role) = (audit.actor.principal.as_str(), audit.actor.role.word());
    let at = format!("{}/{}", audit.position, audit.ordinal);
    format!(
        "audit: {at} {principal} ({role}) of {}: {} {decision}{whose}",
        audit.office.as_str(),
        audit.command
    )
}
