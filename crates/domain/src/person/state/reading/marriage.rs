//! What the registry can state about a person's marriage.

pub(crate) mod unlinked;

use crate::engine::gates::Feature;
use crate::indexes::Term;
use crate::mistakes::revision::Standing;
use crate::{
    CalendarDate, FindingCode, LifeStatus, Link, LinkEnd, MaritalStatus, Member, PersonVersion,
    Relation, RelationToHead, RelationshipRole, VersionNumber, View, ViewFault,
};

/// The most records that are checked for naming a person as their spouse. With more, the
/// marital status is in doubt.
const NAMED_BY_MAX: usize = 1_000;
/// The most that are checked below feature level 5, where the rest is ignored.
const EARLIER_NAMED_BY_MAX: usize = 64;

/// The marriage in force, or else the latest one that was not annulled.
pub(super) fn latest(person: &PersonVersion) -> Option<&Link> {
    let links = person.links.iter();
    links
        .filter(|it| it.tie == RelationshipRole::Spouse && !it.is_void())
        .max_by_key(|it| (it.holds(), it.since))
}

/// The end that had left the person unmarried on `day`, if its kind is known.
pub(super) fn end(
    view: &dyn View,
    person: &PersonVersion,
    day: CalendarDate,
) -> Result<Option<LinkEnd>, ViewFault> {
    // Few records have such details, so most need no history.
    let has_details = person.entered.iter().any(|it| it.unlinked.is_some())
        || person.closed_records().next().is_some();
    if has_details
        && person.data.marital_status == Some(MaritalStatus::DivorcedOrWidowed)
        && let Some(end) = unlinked::unlinked_marriage(view, person, day)?.and_then(|it| it.end)
    {
        return Ok(end.how.map(|how| LinkEnd {
            how,
            date: end.date.into(),
            recorded: end.recorded,
        }));
    }
    end_of_link(view, person)
}

/// The end of the latest link, unless the person has named another spouse since.
fn end_of_link(view: &dyn View, person: &PersonVersion) -> Result<Option<LinkEnd>, ViewFault> {
    let is_over =
        |it: &PersonVersion| it.data.marital_status == Some(MaritalStatus::DivorcedOrWidowed);
    let Some(end) = latest(person)
        .and_then(|it| it.ended.as_ref())
        .filter(|_| is_over(person))
    else {
        return Ok(None);
    };
    let numbers = (end.recorded.get() + 1..=person.version.get()).map(VersionNumber);
    let later = numbers.filter_map(|it| view.version_at(person.person, it).transpose());
    let later = later.collect::<Result<Vec<_>, _>>()?;
    // A marriage with a link is accounted for: it was annulled, or it is not the latest.
    let names_another = |it: &PersonVersion| !is_over(it) && !latest(it).is_some_and(Link::holds);
    for run in later.chunk_by(|one, next| names_another(one) == names_another(next)) {
        let first = &run[0];
        if first.version < person.version
            && names_another(first)
            && first.revision.amends.is_none()
            && Standing::of(first, &later) != Standing::Reverted
        {
            return Ok(None);
        }
    }
    Ok(Some(end.clone()))
}

/// Whether a link, a spouse's record or a possible duplicate contradicts the marital status.
pub(super) fn is_disputed(view: &dyn View, person: &PersonVersion) -> Result<bool, ViewFault> {
    let is_married = |it: &PersonVersion| it.data.marital_status == Some(MaritalStatus::Married);
    let spouses = || {
        person
            .links
            .iter()
            .filter(|it| it.tie == RelationshipRole::Spouse)
    };
    // A death before the wedding means that one of the two dates is wrong.
    if latest(person).is_some_and(|it| {
        !it.from_forms
            && it.ended.iter().any(|end| {
                end.how == crate::LinkEnding::Death && end.date.certainly_before(it.since.into())
            })
    }) {
        return Ok(true);
    }
    let linked = spouses().filter(|it| it.holds()).count();
    if linked > 0 {
        return Ok(linked > 1 || !is_married(person));
    }
    let is_flagged = person.findings.iter().any(|it| {
        matches!(
            it.code,
            FindingCode::MergeConflict
                | FindingCode::RelativeContradicted
                | FindingCode::SpouseMayBeDead
        ) && ["marital_status", "spouse"].contains(&it.field.as_str())
    });
    if is_flagged || is_queried_spouse(view, person)? {
        return Ok(true);
    }
    let named = |it: &PersonVersion| it.data.spouse.as_ref().and_then(|it| it.pin);
    let holder = |it: &PersonVersion| {
        let spouse = it.data.spouse.as_ref().filter(|it| it.pin.is_some());
        let record = spouse.map_or(Ok(None), |it| super::holder(view, it));
        record.map(|it| it.filter(|it| !it.is_voided()))
    };
    if is_married(person) {
        // A record keeps the status that its person died with, whatever becomes of the spouse.
        let is_dead = person.life_status() == LifeStatus::Deceased;
        let Some(spouse) = holder(person)?.filter(|_| !is_dead) else {
            return Ok(false);
        };
        return Ok(spouse.life_status() == LifeStatus::Deceased
            || spouse.data.marital_status.is_some() && !is_married(&spouse)
            || holder(&spouse)?.is_some_and(|it| it.person != person.person));
    }
    let mut duplicates = Vec::from_iter(person.possible_duplicates());
    if duplicates.len() > 1 && !Feature::DisputeByAnyDuplicate.is_on(view.features()?) {
        duplicates.truncate(1);
    }
    let mut others = duplicates.clone();
    if let Some(term) = person.pin.map(Term::of_named) {
        others.extend(view.first_by_term(&term)?);
        let mut rest = view.others_by_term(&term, NAMED_BY_MAX)?;
        if rest.len() > EARLIER_NAMED_BY_MAX && !Feature::CandidateLimits.is_on(view.features()?) {
            rest.truncate(EARLIER_NAMED_BY_MAX);
        }
        if rest.len() == NAMED_BY_MAX {
            return Ok(true);
        }
        others.extend(rest);
    }
    for id in others {
        let other = view
            .version(id)?
            .filter(|it| !it.is_gone() && is_married(it));
        if other.is_some_and(|it| duplicates.contains(&id) || named(&it) == person.pin) {
            return Ok(true);
        }
    }
    let never_married = person.data.marital_status == Some(MaritalStatus::NeverMarried);
    Ok(never_married && (person.data.spouse.is_some() || latest(person).is_some()))
}

/// Whether a household list calls the person and another one a couple, but gave a task instead of
/// a link. That is no doubt while both are alive and say that they are married.
fn is_queried_spouse(view: &dyn View, person: &PersonVersion) -> Result<bool, ViewFault> {
    let Some(household) = person
        .household()
        .map_or(Ok(None), |it| view.household(it))?
    else {
        return Ok(false);
    };
    let is_queried = |it: &&Member| {
        it.from_form
            && it.entered().relation() == Relation::Spouse
            && it.to_head == RelationToHead::member()
    };
    for member in household.members.iter().filter(is_queried) {
        let pair = [Some(member.person), household.last_head()];
        if !pair.contains(&Some(person.person)) {
            continue;
        }
        let (mut has_task, mut agree) = (false, true);
        for id in pair.into_iter().flatten() {
            let record = view.version(id)?;
            has_task |= record
                .iter()
                .flat_map(|it| &it.findings)
                .any(|it| it.code.is_of_family());
            agree &= record.is_some_and(|it| {
                !it.is_gone() && it.data.marital_status == Some(MaritalStatus::Married)
            });
        }
        if has_task && !agree {
            return Ok(true);
        }
    }
    Ok(false)
}
