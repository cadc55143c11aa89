//! What could not be confirmed about a version and was kept as written. Each version is judged anew, so that its findings are about what it says, and not
//! about what an earlier one said.

use super::{allotment, plausibility};
use crate::civil::link::{Link, RelationshipRole};
use crate::civil::rules::families::waiting;
use crate::engine::command::Command;
use crate::engine::command::metadata::CommandName;
use crate::engine::command::rejection::PlaceProblem;
use crate::engine::event::EventKind;
use crate::engine::features::UPGRADE_PRINCIPAL;
use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::law::policy::is_at_home;
use crate::person::pin::Pin;
use crate::person::record::{Finding, PersonData};
use crate::person::told::{told_by_name, voided};
use crate::person::version::PersonVersion;
use crate::residence::household::ResidenceEnding;
use crate::units::UnitsOn;
use crate::values::codes::{DeathKind, FindingCode};
use crate::values::date::CalendarDate;
use crate::values::limits::FINDINGS_MAX;
use crate::values::places::{AreaCode, CountryCode, Place};

/// What a finding about a number names that says another year of birth or sex, or that is missing for no reason of the record's,
const PIN: &str = "pin";
/// and what one names that says another place.
const PLACE: &str = "birth_registration_place.province";

/// All findings about a version, at most [`FINDINGS_MAX`]. Those that the command itself has made stand first, so that no bound cuts them off.
/// `limits` are those of the searches that were cut short.
pub(crate) fn of(
    work: &Work<'_>,
    before: Option<&PersonVersion>,
    version: &PersonVersion,
    event: EventKind,
    mut limits: Vec<Finding>,
) -> Vec<Finding> {
    if version.is_voided() {
        return vec![voided()];
    }
    let units = work.units;
    let mut findings = version.findings.clone();
    if work.has(Feature::WaitingMembers) {
        // A reversal may have brought an earlier one back.
        findings.retain(|finding| finding.code != FindingCode::HeadNotFound);
        findings.extend(waiting::finding(version));
    }
    if work.has(Feature::Plausibility) {
        findings.extend(plausibility::of(before, version));
    }
    let at_home = |area| {
        is_at_home(
            units,
            &version.data,
            area,
            CalendarDate::in_viet_nam(work.time),
        )
    };
    let is_upgrade =
        work.has(Feature::Timeline) && work.envelope.actor.principal.as_str() == UPGRADE_PRINCIPAL;
    if matches!(work.envelope.command, Command::CorrectPerson(_))
        && event != EventKind::KinChanged
        && !is_upgrade
        && work.envelope.actor.role.area().is_none_or(at_home)
    {
        let reviewed = [
            FindingCode::DeathNotReviewed,
            FindingCode::CardStaysRevoked,
            FindingCode::TooManyCandidates,
        ];
        findings.retain(|finding| !reviewed.contains(&finding.code));
        // An unrelated correction says nothing about the history.
        if before.is_some_and(|it| it.data == version.data)
            && version.since.is_none()
            && !matches!(&work.envelope.command, Command::CorrectPerson(it) if it.to_head.is_some())
        {
            let of_history = [FindingCode::EventsToAssign, FindingCode::ReversalToCheck];
            findings.retain(|it| !of_history.contains(&it.code));
            // A review closes the task even if the limit is still reached.
            limits.clear();
        }
    }
    limits.retain(|it| !findings.contains(it));
    findings.splice(..0, limits);
    if version.pin.is_none() {
        findings.push(missing(units, &version.data));
    }
    // What is said of a death holds as long as its record does.
    if let Some(before) = before
        && version.death.is_some()
        && (&before.death, before.death_recorded) == (&version.death, version.death_recorded)
    {
        findings.extend(told_of_death(before));
    }
    if let Some(before) = before {
        if before.pin == version.pin {
            let still_due = before.findings.iter().filter(|finding| {
                let still = match finding.field.as_str() {
                    PIN => contradicts(units, version),
                    _ => place_contradicts(units, version.pin, &version.data),
                };
                finding.code == FindingCode::PinReestablishmentDue
                    && still
                    && !version.findings.contains(finding)
            });
            findings.extend(still_due.cloned());
        }
        let unlinked = before.findings.iter().filter(|finding| {
            finding.code == FindingCode::ParentNotLinked
                && is_still_unlinked(finding, before, version)
        });
        findings.extend(unlinked.cloned());
    }
    let is_derived = work.has(Feature::DerivedFamily);
    if let Some(before) = before.filter(|_| is_derived && event == EventKind::KinChanged) {
        // A relative's event settles no conflict, unless it changes that field.
        let changed = Vec::from_iter(crate::differing(&before.data, &version.data));
        let is_open = |it: &&Finding| {
            it.code == FindingCode::MergeConflict && !changed.contains(&it.field.as_str())
        };
        findings.extend(before.findings.iter().filter(is_open).cloned());
    }
    for link in &version.links {
        findings.extend(of_link(link).filter(|_| !(is_derived && link.is_void())));
        units.findings(&link.place, "links.place", &mut findings);
    }
    findings.extend(version.data.findings(units));
    if work.has(Feature::ReligionCodes) && version.data.religion.is_some_and(|it| !it.is_listed()) {
        findings.push(Finding::new(FindingCode::ReligionCodeUnknown, "religion"));
    }
    if place_contradicts(units, version.pin, &version.data) {
        findings.push(Finding {
            code: FindingCode::PinOfOtherProvince,
            field: String::from(PLACE),
        });
    }
    if let Some(death) = &version.death {
        units.findings(&death.place, "death.place", &mut findings);
        if work.has(Feature::Timeline)
            && death.kind == DeathKind::Deceased
            && let Some(residence) = version.official_residence()
            && residence.ending() != Some(ResidenceEnding::Annulled)
            && death.date.latest() < residence.since()
        {
            findings.push(Finding::new(
                FindingCode::MovedAfterDeath,
                "permanent_residence",
            ));
        }
    }
    findings.truncate(FINDINGS_MAX);
    findings
}

/// What commands have told of the death on record, which the record itself does not say.
pub(crate) fn told_of_death(version: &PersonVersion) -> impl Iterator<Item = Finding> {
    let told = version.findings.iter().filter(|finding| {
        matches!(
            finding.code,
            FindingCode::DeathRecordedElsewhere
                | FindingCode::MissingAsBefore
                | FindingCode::LinkedAfterDeath
        )
    });
    told.cloned()
}

/// That there is no number yet, and why, as far as that is the record's fault.
fn missing(units: UnitsOn<'_>, data: &PersonData) -> Finding {
    let place = &data.birth_registration_place;
    let possible = allotment::bucket_of(units, place, data.birth_date, data.sex, false);
    Finding {
        code: FindingCode::PinMissing,
        field: possible
            .map_or_else(PlaceProblem::field, |_| PIN)
            .to_owned(),
    }
}

/// What a correction has changed that the number says, and says otherwise. A number that did not fit before for another reason stays.
pub(crate) fn due(units: UnitsOn<'_>, before: &PersonVersion, after: &PersonData) -> Vec<Finding> {
    let Some(pin) = before.pin else {
        return Vec::new();
    };
    let before = &before.data;
    let year_or_sex_changed =
        before.birth_date.year() != after.birth_date.year() || before.sex != after.sex;
    let province = |data: &PersonData| units.province_of(&data.birth_registration_place);
    let abroad = |data: &PersonData| {
        data.birth_registration_place
            .country
            .filter(|country| *country != CountryCode::VN)
    };
    let place_changed = province(before) != province(after) || abroad(before) != abroad(after);
    let overtaken = [
        (
            PIN,
            year_or_sex_changed
                && pin
                    .contradicts(units, after.birth_date, after.sex)
                    .is_some(),
        ),
        (
            PLACE,
            place_changed && place_contradicts(units, Some(pin), after),
        ),
    ];
    let overtaken = overtaken.into_iter().filter(|(_, overtaken)| *overtaken);
    let finding = |(field, _): (&str, bool)| Finding {
        code: FindingCode::PinReestablishmentDue,
        field: field.to_owned(),
    };
    overtaken.map(finding).collect()
}

/// The finding of a version that enters a PIN which was issued with a wrong year or sex.
pub(crate) fn misissued(work: &Work<'_>, first: &PersonVersion) -> Option<Finding> {
    (work.confirms_pin() && !first.is_test() && contradicts(work.units, first))
        .then(|| Finding::new(FindingCode::PinReestablishmentDue, PIN))
}

fn contradicts(units: UnitsOn<'_>, version: &PersonVersion) -> bool {
    let data = &version.data;
    let what = |pin: Pin| pin.contradicts(units, data.birth_date, data.sex);
    version.pin.and_then(what).is_some()
}

/// What whoever sends a command is told of the version that it made. Who records a death, links two persons, registers a residence, or takes such a thing back, learns what is said of that:
/// policy may withhold the rest of the record, and so what was found in it.
pub(crate) fn told_to(command: &Command, version: &PersonVersion) -> Vec<Finding> {
    match command {
        Command::LinkPersons(_) | Command::EndLink(_) | Command::Duplicate(_) => {
            let new = version.links.iter();
            new.filter(|link| link.recorded == version.version)
                .flat_map(of_link)
                .chain(
                    version
                        .findings
                        .iter()
                        .filter(|it| {
                            it.code == FindingCode::MergeConflict
                                || it.code == FindingCode::EventsToAssign
                                    && command.name() == CommandName::PartRecords
                        })
                        .cloned(),
                )
                .collect()
        }
        Command::VoidRecord(_) => Vec::new(),
        _ => told_by_name(command.name(), version),
    }
}

fn of_link(link: &Link) -> impl Iterator<Item = Finding> + '_ {
    link.findings.iter().map(|code| Finding {
        code: *code,
        field: format!("links.{}", link.tie.label().to_lowercase()),
    })
}

/// Whether a parent is still named whom the birth could not be linked to: until somebody else is, or that one is recognised.
fn is_still_unlinked(finding: &Finding, before: &PersonVersion, version: &PersonVersion) -> bool {
    let (was, is) = (&before.data, &version.data);
    let (was, is) = match finding.field.as_str() {
        "father" => (&was.father, &is.father),
        _ => (&was.mother, &is.mother),
    };
    let named = is.as_ref().and_then(|named| named.pin);
    // A correction of the number links nobody.
    let same = was == is || named.is_some();
    let recognised = version.links.iter().any(|link| {
        link.tie == RelationshipRole::Parent
            && link.recorded == version.version
            && link.pin == named
    });
    same && !recognised
}

/// Whether the number opens with the digits of another country than the one in which the birth was registered.
pub(crate) fn is_of_another_country(units: UnitsOn<'_>, version: &PersonVersion) -> bool {
    let place = &version.data.birth_registration_place;
    let other = version
        .pin
        .and_then(|pin| opens_with_another_country(units, pin, place));
    other.unwrap_or_default()
}

/// None where no country is named, or nobody has entered its digits.
fn opens_with_another_country(units: UnitsOn<'_>, pin: Pin, place: &Place) -> Option<bool> {
    let number = place.country.and_then(|country| units.number_of(country))?;
    Some(pin.explain().place_code != number.get())
}

/// Whether the number opens with another place than that of the birth registration. A place that is not known contradicts
/// nothing.
fn place_contradicts(units: UnitsOn<'_>, pin: Option<Pin>, data: &PersonData) -> bool {
    let Some(pin) = pin else {
        return false;
    };
    let place = &data.birth_registration_place;
    if place.is_abroad() {
        if let Some(other) = opens_with_another_country(units, pin, place) {
            return other;
        }
        let province = pin.bucket().province().map(AreaCode::Province);
        return province.is_some_and(|province| units.knows(province));
    }
    !units.is_numbered_in(&pin, place) && units.province_of(place).is_some()
}
