//! What a reform would make of each unit, and how many residents that concerns.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::units::{Area, Reform, list_of_edition};
use banyan_domain::{AreaCode, Mutation, UnitsOn, ViewFault, fold};
use banyan_storage::ReadView;
use banyan_wire::v1;

use crate::pipeline::redaction::ResponseBudget;

const NAMESAKES_MAX: usize = 5;

/// A unit that gives area, and who gets it.
struct Transfer {
    from: AreaCode,
    to: Option<AreaCode>,
    is_part: bool,
}

/// Adds the reform among a dry run's mutations, if any, to its effects. The counts are exact,
/// because only the centre enters reforms.
pub(crate) fn add(
    view: &ReadView,
    mutations: &[Mutation],
    effects: &mut v1::Effects,
) -> Result<(), ViewFault> {
    let reform = mutations.iter().find_map(|it| match it {
        Mutation::PutReform { record, units } => Some((record, units)),
        _ => None,
    });
    let Some((record, units)) = reform else {
        return Ok(());
    };
    let number = record.number.0;
    let lists = [number.saturating_sub(1), number].map(|it| list_of_edition(units, it));
    let [Some(before), Some(after)] = lists else {
        return Ok(());
    };
    let transfers = transfers(&record.reform);
    let mut residents = BTreeMap::from_iter(transfers.iter().map(|it| (it.from, 0)));
    effects.residents = count(view, before, &mut residents)?;
    let mut names = BTreeMap::<_, Vec<AreaCode>>::new();
    for unit in after.all() {
        names.entry(name_key(after, unit)).or_default().push(unit);
    }
    let namesakes = |unit: AreaCode| {
        let key = name_key(after, unit);
        let is_new = !before.has(unit) || name_key(before, unit) != key;
        let same = names.get(&key).into_iter().flatten().copied();
        let others = same.filter(|other| is_new && *other != unit);
        Vec::from_iter(others.take(NAMESAKES_MAX).map(|other| named(after, other)))
    };
    let (mut room, mut warned) = (ResponseBudget::default(), BTreeSet::new());
    for Transfer { from, to, is_part } in transfers {
        let first = to.filter(|unit| warned.insert(*unit));
        let effect = v1::UnitEffect {
            before: Some(named(before, from)),
            after: to.map(|unit| named(after, unit)),
            part: is_part,
            residents: residents.get(&from).copied().unwrap_or_default(),
            namesakes: first.map(namesakes).unwrap_or_default(),
        };
        if !room.takes(&effect) {
            effects.more = true;
            break;
        }
        effects.units.push(effect);
    }
    Ok(())
}

fn transfers(reform: &Reform) -> Vec<Transfer> {
    let mut all = Vec::new();
    for change in &reform.units {
        for (givers, is_part) in [(&change.heir_of, false), (&change.part_of, true)] {
            let to = Some(change.unit);
            all.extend(givers.iter().map(|&from| Transfer { from, to, is_part }));
        }
    }
    all.extend(reform.ended.iter().map(|&from| Transfer {
        from,
        to: None,
        is_part: false,
    }));
    all
}

/// Fills in the residents of each unit, and returns those of all together.
fn count(
    view: &ReadView,
    list: UnitsOn<'_>,
    units: &mut BTreeMap<AreaCode, u64>,
) -> Result<u64, ViewFault> {
    let provinces = BTreeSet::from_iter(units.keys().map(|unit| list.province_around(*unit)));
    let mut total = 0;
    for province in provinces {
        for (locality, residents) in view.resident_counts(&Area::new(list, Some(province)))? {
            let (place, mut is_affected) = (locality.place(), false);
            for unit in list.of(&place) {
                if let Some(count) = units.get_mut(&unit) {
                    *count += u64::from(residents);
                    is_affected = true;
                }
            }
            if is_affected {
                total += u64::from(residents);
            }
        }
    }
    Ok(total)
}

/// What namesakes share: the province, unless they are provinces, and the folded name.
fn name_key(list: UnitsOn<'_>, unit: AreaCode) -> (Option<AreaCode>, String) {
    let province = Some(list.province_around(unit)).filter(|it| *it != unit);
    (province, fold(list.name(unit).unwrap_or_default()))
}

fn named(list: UnitsOn<'_>, unit: AreaCode) -> v1::NamedUnit {
    let name = |unit| list.name(unit).unwrap_or_default().to_owned();
    v1::NamedUnit {
        unit: unit.as_str().to_owned(),
        name: name(unit),
        above_name: list.above(unit).map(name).unwrap_or_default(),
    }
}
