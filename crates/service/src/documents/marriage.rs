//! What the registry can state about a person's marriage.

use banyan_domain::indexes::Term;
use banyan_domain::{
    CommandName, FindingCode, LifeStatus, Link, LinkEnding, MaritalStatus, PersonVersion,
    RelationshipRole, VersionNumber, View as _, ViewFault,
};
use banyan_storage::ReadView;

/// The most records that are checked for naming a person as their spouse.
const NAMED_BY_MAX: usize = 64;

/// The marriage in force, or else the latest one that was not annulled.
pub(super) fn latest_link(person: &PersonVersion) -> Option<&Link> {
    let links = person.links.iter();
    links
        .filter(|it| it.tie == RelationshipRole::Spouse && !it.is_void())
        .max_by_key(|it| (it.holds(), it.since))
}

/// The version that registered a marriage to the spouse whom the record names but has no link to.
pub(super) fn to_foreigner(
    view: &ReadView,
    person: &PersonVersion,
) -> Result<Option<PersonVersion>, ViewFault> {
    let mut found = None;
    if person
        .data
        .spouse
        .as_ref()
        .is_some_and(|it| it.pin.is_none())
    {
        view.visit_history(person.person, VersionNumber(0), |version| {
            if version.data.spouse.is_none() {
                found = None;
            } else if version.provenance.command == CommandName::RegisterMarriage {
                let is_linked = version
                    .links
                    .iter()
                    .any(|it| it.recorded == version.version);
                found = (!is_linked).then_some(version);
            }
            true
        })?;
    }
    Ok(found)
}

/// The link whose end left the person unmarried, unless they have named another spouse since.
pub(super) fn last_ended<'a>(
    view: &ReadView,
    person: &'a PersonVersion,
) -> Result<Option<&'a Link>, ViewFault> {
    let mut link = latest_link(person);
    let Some(end) = link.and_then(|it| it.ended.as_ref()) else {
        return Ok(None);
    };
    view.visit_history(person.person, end.recorded, |version| {
        link.take_if(|_| version.data.marital_status != Some(MaritalStatus::DivorcedOrWidowed));
        link.is_some()
    })?;
    Ok(link.filter(|_| {
        matches!(
            end.how,
            LinkEnding::Divorce | LinkEnding::Death | LinkEnding::Remarriage
        )
    }))
}

/// Whether a link, a spouse's record or a possible duplicate contradicts the marital status.
pub(super) fn is_disputed(view: &ReadView, person: &PersonVersion) -> Result<bool, ViewFault> {
    let is_married = |it: &PersonVersion| it.data.marital_status == Some(MaritalStatus::Married);
    let spouses = || {
        person
            .links
            .iter()
            .filter(|it| it.tie == RelationshipRole::Spouse)
    };
    let linked = spouses().filter(|it| it.holds()).count();
    if linked > 0 {
        return Ok(linked > 1 || !is_married(person));
    }
    let is_flagged = person.findings.iter().any(|it| {
        matches!(
            it.code,
            FindingCode::MergeConflict | FindingCode::RelativeContradicted
        ) && ["marital_status", "spouse"].contains(&it.field.as_str())
    });
    if is_flagged {
        return Ok(true);
    }
    let named = |it: &PersonVersion| it.data.spouse.as_ref().and_then(|it| it.pin);
    let holder = |it: &PersonVersion| named(it).map_or(Ok(None), |pin| view.get_by_pin(&pin));
    if is_married(person) {
        let Some(spouse) = holder(person)? else {
            return Ok(false);
        };
        return Ok(spouse.life_status() == LifeStatus::Deceased
            || spouse.data.marital_status.is_some() && !is_married(&spouse)
            || holder(&spouse)?.is_some_and(|it| it.person != person.person));
    }
    let duplicate = person.possible_duplicate();
    let mut others = Vec::from_iter(duplicate);
    if let Some(term) = person.pin.map(Term::of_named) {
        others.extend(view.first_by_term(&term)?);
        others.extend(view.others_by_term(&term, NAMED_BY_MAX)?);
    }
    for id in others {
        let other = view
            .version(id)?
            .filter(|it| !it.is_gone() && is_married(it));
        if other.is_some_and(|it| Some(id) == duplicate || named(&it) == person.pin) {
            return Ok(true);
        }
    }
    let never_married = person.data.marital_status == Some(MaritalStatus::NeverMarried);
    Ok(never_married && (person.data.spouse.is_some() || latest_link(person).is_some()))
}
