//! Stores the number of each household, and lists residents under the keys of feature level 5.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::civil::entered::household_number;
use crate::engine::gates::Feature;
use crate::residence::number::HouseholdNumber;
use crate::residence::rules::households::listed_number;
use crate::residence::rules::numbers::is_carried;
use crate::statistics::Census;
use crate::{
    CalendarDate, FeatureLevel, HouseholdId, HouseholdVersion, Mutation, PersonId, Text,
    VersionNumber, View, ViewFault,
};

/// Migrates a range of records and their households. The result must be applied before any new
/// version.
pub(super) fn migrate(
    view: &dyn View,
    from: FeatureLevel,
    persons: Range<u64>,
) -> Result<Vec<Mutation>, ViewFault> {
    let (mut mutations, mut homes) = (Vec::new(), BTreeSet::new());
    for person in persons.map(PersonId) {
        let Some(record) = view.version(person)? else {
            continue;
        };
        homes.extend(record.household());
        let levels = [from, Feature::HouseholdNumbers.level()];
        let [old, new] = levels.map(|level| Census(level).domicile(&record));
        if old != new && !record.is_test() {
            mutations.extend(old.map(|domicile| Mutation::UnindexDomicile { domicile, person }));
            mutations.extend(new.map(|domicile| Mutation::IndexDomicile { domicile, person }));
        }
    }
    for id in homes {
        let Some(mut household) = view.household(id)?.filter(|it| it.number.is_none()) else {
            continue;
        };
        household.number = match listed_number(view, &household)? {
            None => dropped(view, id)?,
            listed => listed,
        };
        if household.number.is_some() {
            // Reversals read each version as one event, so this completes the newest in place.
            mutations.push(Mutation::PutHousehold(Box::new(household)));
        }
    }
    Ok(mutations)
}

/// The number that a household would have kept through its moves within the ward.
fn dropped(view: &dyn View, mut id: HouseholdId) -> Result<Option<HouseholdNumber>, ViewFault> {
    while let Some(first) = view.first_household(id)? {
        let (head, version) = first.made_by;
        let moved = view.version_at(head, version)?;
        let is_move =
            moved.is_some_and(|it| it.official_residence().is_some() && it.household() == Some(id));
        let before = view.version_at(head, VersionNumber(version.get().saturating_sub(1)))?;
        let Some(before) = before.filter(|_| is_move) else {
            break;
        };
        let Some(earlier) = before.household().filter(|it| *it < id) else {
            break;
        };
        // Wards that have merged since numbered their households independently.
        let units = view.units()?.on(CalendarDate::in_viet_nam(first.time));
        let movers = Vec::from_iter(first.members.iter().map(|member| member.person));
        let left = before_command(view, earlier, first.made_by)?;
        if !left.is_some_and(|it| is_carried(units, &it, &movers, &first.place)) {
            break;
        }
        if let Some(number) = household_number(&before) {
            return Ok(Text::new(number).ok());
        }
        id = earlier;
    }
    Ok(None)
}

/// A household as the command that made this version of a person found it.
fn before_command(
    view: &dyn View,
    id: HouseholdId,
    made_by: (PersonId, VersionNumber),
) -> Result<Option<HouseholdVersion>, ViewFault> {
    let mut next = view.household(id)?;
    while let Some(version) = next {
        next = view.household_at(id, VersionNumber(version.version.get().saturating_sub(1)))?;
        if version.made_by == made_by {
            return Ok(next);
        }
    }
    Ok(None)
}
