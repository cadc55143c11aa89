//! Decides the number of a household that an office registers.

use crate::civil::rules::families::Family;
use crate::engine::gates::Feature;
use crate::engine::rules::candidates::Search;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::Work;
use crate::indexes::registered;
use crate::person::rules::earlier_record::other_ward_codes;
use crate::residence::number::{HouseholdNumber, canonical};
use crate::values::address::streets_agree;
use crate::{
    HouseholdVersion, Member, PersonId, PersonVersion, Place, RelationToHead, UnitsOn, ViewFault,
};

/// Whether `movers` take the number of `left` along: nobody stays behind, and the ward is the same.
pub(crate) fn is_carried(
    units: UnitsOn<'_>,
    left: &HouseholdVersion,
    movers: &[PersonId],
    place: &Place,
) -> bool {
    left.living().all(|member| movers.contains(&member.person))
        && units.is_same_commune(&left.place, place)
}

/// The number that the head's household keeps when `persons`, the head first, register at `place`.
pub(crate) fn kept(
    work: &Work<'_>,
    persons: &[PersonVersion],
    place: &Place,
) -> Result<Option<HouseholdNumber>, ViewFault> {
    let home = persons.first().and_then(PersonVersion::household);
    let Some(home) = home.filter(|_| work.has(Feature::HouseholdNumbers)) else {
        return Ok(None);
    };
    let left = super::households::stored(work, home)?;
    let movers = Vec::from_iter(persons.iter().map(|person| person.person));
    let is_kept = is_carried(work.units, &left, &movers, place);
    Ok(left.number.filter(|_| is_kept))
}

fn is_short(number: &HouseholdNumber) -> bool {
    let number = canonical(number.as_str());
    number.parse::<u16>().is_ok_and(|value| value < 1_000)
}

fn is_same(one: &HouseholdNumber, other: &HouseholdNumber) -> bool {
    canonical(one.as_str()) == canonical(other.as_str())
}

/// Whether a number at `place` means this household. Lists count from 1 in each hamlet, so a short
/// number does so only at the same address.
pub(crate) fn means(
    units: UnitsOn<'_>,
    number: &HouseholdNumber,
    place: &Place,
    household: &HouseholdVersion,
) -> bool {
    household.number.iter().any(|own| is_same(own, number))
        && units.is_same_commune(&household.place, place)
        && (!is_short(number) || streets_agree(&household.place, place))
}

/// Whether the household of `persons` may have the `given` number at `place`, or else the one that
/// it carries there. A clash that it has at its present address does not count.
pub(crate) fn is_free(
    work: &Work<'_>,
    given: Option<&HouseholdNumber>,
    persons: &[PersonVersion],
    place: &Place,
) -> Result<bool, ViewFault> {
    let kept = kept(work, persons, place)?;
    let Some((number, head)) = given.or(kept.as_ref()).zip(persons.first()) else {
        return Ok(true);
    };
    let is_kept = kept.iter().any(|own| is_same(own, number));
    let home = head.household().filter(|_| is_kept);
    let left = home.map(|id| work.household(id)).transpose()?;
    if left
        .iter()
        .any(|left| !is_short(number) || left.place == *place)
    {
        return Ok(true);
    }
    let stays = |member: &Member| persons.iter().all(|it| it.person != member.person);
    let mut holders = heads_by_form(work, number, head, place)?;
    holders.extend(registered_with(work, number, place)?);
    for person in holders {
        let Some(id) = work.record(person)?.household() else {
            continue;
        };
        let other = work.household(id)?;
        let clashes_at = |place: &Place| means(work.units, number, place, &other);
        if other.living().any(stays)
            && clashes_at(place)
            && !left.iter().any(|left| clashes_at(&left.place))
        {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Those whom an office has registered with a number, under any code of the ward.
pub(crate) fn registered_with(
    work: &Work<'_>,
    number: &HouseholdNumber,
    place: &Place,
) -> Result<Vec<PersonId>, ViewFault> {
    let mut persons = Vec::new();
    for ward in other_ward_codes(work, place).into_iter().chain(place.ward) {
        let term = registered::term(ward, number.as_str());
        persons.extend(work.candidates(&term, Search::Supplementary)?);
    }
    Ok(persons)
}

/// Those whose forms have claimed to head a household with a number, under any code of the ward.
fn heads_by_form(
    work: &Work<'_>,
    number: &HouseholdNumber,
    head: &PersonVersion,
    place: &Place,
) -> Result<Vec<PersonId>, ViewFault> {
    let mut form = head.data.as_ref().clone();
    form.household = RelationToHead::HEAD.in_household(Some(number), None, Vec::new());
    form.permanent_residence.clone_from(place);
    let (mut unchanged, mut heads) = (Change::default(), Vec::new());
    let family = Family::new(work, &mut unchanged);
    for ward in other_ward_codes(work, place).into_iter().chain(place.ward) {
        form.permanent_residence.ward = Some(ward);
        heads.extend(family.stored_heads(&form)?);
    }
    Ok(heads)
}
