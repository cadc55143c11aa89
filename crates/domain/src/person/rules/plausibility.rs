//! Findings for facts that are accepted but unlikely to be true (feature level 2).

use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::values::legacy_font::is_legacy_font;
use crate::{
    BirthDate, CalendarDate, Finding, FindingCode, PersonVersion, RelationshipRole, Sex, ViewFault,
};

/// The smallest plausible difference between the birth years of a parent and a child.
pub(crate) const PARENT_YEARS_MIN: u16 = 13;
const MOTHER_YEARS_MAX: u16 = 60;
const FATHER_YEARS_MAX: u16 = 90;
/// Births at most this far apart are one multiple birth.
pub(crate) const TWIN_DAYS_MAX: u16 = 7;
pub(crate) const PREGNANCY_DAYS_MIN: u16 = 180;

/// The findings of a new version: those that its data show, and earlier ones that still hold.
pub(crate) fn of(before: Option<&PersonVersion>, version: &PersonVersion) -> Vec<Finding> {
    let mut findings = Vec::new();
    if let Some(before) = before {
        let kept = before
            .findings
            .iter()
            .filter(|finding| still_holds(finding, before, version));
        findings.extend(kept.cloned());
    }
    let mut add = |code, field: &str, applies: bool| {
        findings.extend(applies.then(|| Finding::new(code, field)))
    };
    let data = &version.data;
    let issued = version.provenance.document.issued;
    let is_after_issue = |date: BirthDate| issued.is_some_and(|day| date.certainly_after(day));
    add(
        FindingCode::DocumentBeforeEvent,
        "birth_date",
        before.is_none() && is_after_issue(data.birth_date),
    );
    if let Some(death) = &version.death
        && version.death_recorded == Some(version.version)
    {
        add(
            FindingCode::DocumentBeforeEvent,
            "death.date",
            is_after_issue(death.date),
        );
    }
    for (field, parent, sex) in [
        ("father", &data.father, Sex::Male),
        ("mother", &data.mother, Sex::Female),
    ] {
        // A PIN encodes the birth year, so the parent need not be registered.
        if let Some(pin) = parent.as_ref().and_then(|parent| parent.pin) {
            let years = data
                .birth_date
                .year()
                .saturating_sub(pin.explain().birth_year);
            add(
                FindingCode::ParentAgeImplausible,
                field,
                !is_parent_age(sex, years),
            );
        }
    }
    add(
        FindingCode::LegacyFontText,
        "name",
        is_legacy_font(data.name.as_str()),
    );
    for (field, kin) in [
        ("father", &data.father),
        ("mother", &data.mother),
        ("spouse", &data.spouse),
    ] {
        add(
            FindingCode::LegacyFontText,
            field,
            kin.as_ref()
                .is_some_and(|kin| is_legacy_font(kin.name.as_str())),
        );
    }
    for (field, place) in [
        ("native_place.detail", &data.native_place),
        ("permanent_residence.detail", &data.permanent_residence),
        ("current_residence.detail", &data.current_residence),
    ] {
        let detail = place.detail.as_ref().filter(|_| !place.is_abroad());
        add(
            FindingCode::LegacyFontText,
            field,
            detail.is_some_and(|text| is_legacy_font(text.as_str())),
        );
    }
    findings
}

fn still_holds(finding: &Finding, before: &PersonVersion, version: &PersonVersion) -> bool {
    let same_birth = before.data.birth_date == version.data.birth_date;
    let same_death = before.death_recorded == version.death_recorded;
    match finding.code {
        FindingCode::DocumentBeforeEvent if finding.field == "birth_date" => same_birth,
        FindingCode::DocumentBeforeEvent => same_death && before.death == version.death,
        FindingCode::DeathNotReviewed | FindingCode::CardStaysRevoked => same_death,
        FindingCode::BirthsTooClose => same_birth && before.data.mother == version.data.mother,
        FindingCode::PersonUnidentified => before.data.name == version.data.name,
        // Of a marriage with a foreigner, which has no link to hold it.
        FindingCode::MarriedUnderAge if finding.field == "spouse" => {
            same_birth && before.data.spouse == version.data.spouse
        }
        _ => false,
    }
}

/// Whether a parent of this sex can be that many years older than a child.
pub(crate) fn is_parent_age(sex: Sex, years: u16) -> bool {
    let max = if sex == Sex::Female {
        MOTHER_YEARS_MAX
    } else {
        FATHER_YEARS_MAX
    };
    (PARENT_YEARS_MIN..=max).contains(&years)
}

/// Checks a birth date against those of the mother's other children.
pub(crate) fn of_siblings(
    work: &Work<'_>,
    mother: &PersonVersion,
    born: CalendarDate,
) -> Result<Option<Finding>, ViewFault> {
    if !work.has(Feature::Plausibility) {
        return Ok(None);
    }
    for link in &mother.links {
        if link.tie == RelationshipRole::Child
            && link.holds()
            && let Some(other) = work.record(link.person)?.data.birth_date.day()
        {
            let (first, second) = (born.min(other), born.max(other));
            if first.days_later(TWIN_DAYS_MAX) < second
                && second < first.days_later(PREGNANCY_DAYS_MIN)
            {
                return Ok(Some(Finding::new(
                    FindingCode::BirthsTooClose,
                    "birth_date",
                )));
            }
        }
    }
    Ok(None)
}
