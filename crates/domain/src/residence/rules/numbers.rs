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

/// Whether `persons` may give their household at `place` this number. Lists count from 1 in each
/// hamlet, so a short number is taken only at the same address.
pub(crate) fn is_free(
    work: &Work<'_>,
    given: Option<&HouseholdNumber>,
    persons: &[PersonVersion],
    place: &Place,
) -> Result<bool, ViewFault> {
    let Some((given, head)) = given.zip(persons.first()) else {
        return Ok(true);
    };
    let number = canonical(given.as_str());
    let is_same = |other: &HouseholdNumber| canonical(other.as_str()) == number;
    if kept(work, persons, place)?.as_ref().is_some_and(is_same) {
        return Ok(true);
    }
    let is_short = number.parse::<u16>().is_ok_and(|it| it < 1_000);
    let stays = |member: &Member| persons.iter().all(|it| it.person != member.person);
    for person in holders(work, given, head, place)? {
        let Some(id) = work.record(person)?.household() else {
            continue;
        };
        let other = work.household(id)?;
        if other.number.as_ref().is_some_and(is_same)
            && other.living().any(stays)
            && work.units.is_same_commune(&other.place, place)
            && (!is_short || streets_agree(&other.place, place))
        {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Those who have had a number in the ward, as a head by their form or registered by an office.
fn holders(
    work: &Work<'_>,
    number: &HouseholdNumber,
    head: &PersonVersion,
    place: &Place,
) -> Result<Vec<PersonId>, ViewFault> {
    let mut form = head.data.as_ref().clone();
    form.household = RelationToHead::HEAD.in_household(Some(number), None, Vec::new());
    form.permanent_residence.clone_from(place);
    let (mut unchanged, mut holders) = (Change::default(), Vec::new());
    let family = Family::new(work, &mut unchanged);
    for ward in other_ward_codes(work, place).into_iter().chain(place.ward) {
        form.permanent_residence.ward = Some(ward);
        holders.extend(family.stored_heads(&form)?);
        let term = registered::term(ward, number.as_str());
        holders.extend(work.candidates(&term, Search::Supplementary)?);
    }
    Ok(holders)
}
