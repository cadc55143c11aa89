//! Reforms: decisions that merge, split, move, rename or end administrative units from a day on.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, OnceLock};

use super::{Edition, Life, Units, level};
use crate::engine::command::provenance::Provenance;
use crate::values::codes::coded;
use crate::values::date::CalendarDate;
use crate::values::limits::{REFORM_UNITS_MAX, UNIT_NAME_CHARS_MAX};
use crate::values::places::{AreaCode, CountryCode, CountryNumber};
use crate::values::text::Text;

/// What a unit is called, with its kind where the list has it: `Phường Ba Đình`, `Nghệ An`.
pub type UnitName = Text<UNIT_NAME_CHARS_MAX>;

/// A unit as a reform leaves it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnitChange {
    /// Its code. It may be that of a unit which gives area to it.
    pub unit: AreaCode,
    /// Its name, where that is a new one; a new unit has one.
    pub name: Option<UnitName>,
    /// What it is a part of, where that is something new. Otherwise it stays where it was, and a new unit stands where the first of those did that give area to it.
    pub above: Option<AreaCode>,
    /// The units whose area it takes, all of it or most: their addresses lie in it from then on. The unit itself is among them if it goes on.
    pub heir_of: Vec<AreaCode>,
    /// Units that give a part of their area to it.
    pub part_of: Vec<AreaCode>,
}

/// With which digits numbers open of those whose birth was registered in a country, from the decision on (Circular 59/2021/TT-BCA). No list comes with the program: the annex of the circular
/// that has it is entered here.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CountryChange {
    /// The country.
    pub country: CountryCode,
    /// Its digits.
    pub number: CountryNumber,
}

/// What changes on one day by one decision. What is not named stays; what belonged to a unit that is gone belongs to its heir.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reform {
    /// First day on which it is in force.
    pub since: CalendarDate,
    /// The units that it makes or changes, 1 to [`REFORM_UNITS_MAX`] with those that it ends and with countries.
    pub units: Vec<UnitChange>,
    /// Units that end and have no heir, such as a whole level: what lies in them belongs to the unit above.
    pub ended: Vec<AreaCode>,
    /// Countries that get digits for numbers, or other ones. Those count at once, whatever `since` says.
    pub countries: Vec<CountryChange>,
}

coded! {
    /// Why a unit cannot be changed so.
    UnitProblem {
        /// No such unit is in force then, or it ends by the same reform.
        NotThere = 1 "NOT_THERE",
        /// The code is, or was, that of a unit which gives nothing to this one; or it would pass to another area under the same unit above, where nobody could tell which of
        /// the two an address means.
        CodeTaken = 2 "CODE_TAKEN",
        /// The unit is to become two things, or is changed twice.
        NamedTwice = 3 "NAMED_TWICE",
        /// A province is a part of nothing, a district of a province, a ward of one of the two; and provinces become provinces.
        WrongLevel = 4 "WRONG_LEVEL",
        /// The area of the unit goes to nobody: it is a province that ends, or its code passes to another one.
        NoHeir = 5 "NO_HEIR",
        /// It is new, and has no name.
        NoName = 6 "NO_NAME",
        /// The code passes to another area while residents are recorded under it without its parent.
        CodeInUse = 7 "CODE_IN_USE",
    }
}

impl UnitProblem {
    /// What is wrong, after the code of the unit.
    #[must_use]
    pub const fn words(self) -> &'static str {
        match self {
            Self::NotThere => "does not exist on that date",
            Self::CodeTaken => "is the code of another unit",
            Self::NamedTwice => "is named twice",
            Self::WrongLevel => "has a parent or predecessor of the wrong level",
            Self::NoHeir => "is abolished without a successor",
            Self::NoName => "is new and has no name",
            Self::CodeInUse => {
                "passes to another area, but residents' addresses name it without its parent unit; complete them first"
            }
        }
    }
}

/// A unit that a reform cannot change as it says.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct UnitFault {
    /// The unit.
    pub unit: AreaCode,
    /// Why not.
    pub problem: UnitProblem,
}

impl fmt::Display for UnitFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.unit, self.problem.words())
    }
}

/// Place of a reform in the order of all of them, from 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReformNumber(pub u32);

/// A reform that was decided, and who entered it from which paper.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReformRecord {
    /// Its number.
    pub number: ReformNumber,
    /// What changes.
    pub reform: Reform,
    /// Who, when, where, from which paper.
    pub provenance: Provenance,
}

impl Reform {
    /// Whether it changes no unit, but only the digits of countries.
    #[must_use]
    pub const fn is_of_countries(&self) -> bool {
        self.units.is_empty() && self.ended.is_empty()
    }

    /// Whether it changes anything, and no more than one may.
    #[must_use]
    pub fn is_of_size(&self) -> bool {
        let changes = self.units.len() + self.ended.len() + self.countries.len();
        (1..=REFORM_UNITS_MAX).contains(&changes)
    }
}

impl Units {
    /// The units with one more reform, which is not earlier than the newest one.
    ///
    /// # Errors
    /// Everything that is wrong with it, in the order of the codes.
    pub fn reformed(&self, reform: &Reform) -> Result<Self, Vec<UnitFault>> {
        let before: Edition = self.since.len().try_into().unwrap_or(Edition::MAX);
        let mut faults = self.faults(reform, before);
        if !faults.is_empty() {
            faults.sort_unstable();
            faults.dedup();
            return Err(faults);
        }
        let mut after = self.clone();
        after.latest.clear();
        let from = before + 1;
        // Who has an heir, and who gives parts, whether it goes on or not.
        let mut heirs: BTreeMap<AreaCode, Option<AreaCode>> = BTreeMap::new();
        let mut others: BTreeMap<AreaCode, Vec<AreaCode>> = BTreeMap::new();
        heirs.extend(reform.ended.iter().map(|unit| (*unit, None)));
        for change in &reform.units {
            let heir_of = change.heir_of.iter();
            heirs.extend(heir_of.map(|unit| (*unit, Some(change.unit))));
            for unit in &change.part_of {
                others.entry(*unit).or_default().push(change.unit);
            }
        }
        // Who gives a part away and is named nowhere else goes on as it was.
        for unit in others.keys() {
            if !heirs.contains_key(unit)
                && let Some(life) = self.life(*unit, before)
            {
                let goes_on = Life {
                    from,
                    took: Vec::new(),
                    ..life.clone()
                };
                after.end(*unit, from, Some(*unit), others[unit].clone());
                after.begin(*unit, goes_on);
            }
        }
        for (unit, heir) in heirs {
            let others = others.remove(&unit).unwrap_or_default();
            after.end(unit, from, heir, others);
        }
        for change in &reform.units {
            let before = self.before(change, before);
            let named = change.name.as_ref().map(|name| Arc::from(name.as_str()));
            let kept = || before.map_or_else(|| Arc::from(""), |life| Arc::clone(&life.name));
            let mut took = [change.heir_of.as_slice(), &change.part_of].concat();
            took.retain(|unit| *unit != change.unit);
            let life = Life {
                from,
                until: Edition::MAX,
                name: named.unwrap_or_else(kept),
                above: match change.above {
                    Some(above) => Some((above, from)),
                    None => before.and_then(|life| life.above),
                },
                heir: None,
                others: Vec::new(),
                took,
            };
            after.begin(change.unit, life);
        }
        after.countries.extend(&reform.countries);
        after.since.push(reform.since);
        after.entered.push(Arc::new(reform.clone()));
        after.digest = digest(&self.digest, reform);
        after.origins = OnceLock::new();
        after.below = OnceLock::new();
        Ok(after.indexed())
    }

    /// What a unit was, or the first of those that give area to a new one.
    fn before(&self, change: &UnitChange, at: Edition) -> Option<&Life> {
        let own = self.life(change.unit, at);
        let givers = || change.heir_of.iter().chain(&change.part_of);
        own.or_else(|| self.life(*givers().next()?, at))
    }

    /// By the province around a unit by the newest list, every province in which one of its units has ever lain: there somebody may have entered a paper.
    pub(super) fn all_origins(&self) -> BTreeMap<AreaCode, Vec<AreaCode>> {
        let newest = self.newest();
        let mut origins: BTreeMap<AreaCode, BTreeSet<AreaCode>> = BTreeMap::new();
        for unit in &self.units {
            let origins = origins
                .entry(newest.province_around(unit.code))
                .or_default();
            origins.insert(self.origin(unit.code));
            let editions =
                (0..newest.now).filter(|edition| self.life(unit.code, *edition).is_some());
            origins.extend(editions.filter_map(|edition| self.upwards(unit.code, edition).last()));
        }
        let lists = origins.into_iter();
        lists
            .map(|(around, origins)| (around, origins.into_iter().collect()))
            .collect()
    }

    fn end(
        &mut self,
        code: AreaCode,
        until: Edition,
        heir: Option<AreaCode>,
        others: Vec<AreaCode>,
    ) {
        let Some(place) = self.place(code) else {
            return;
        };
        if let Some(life) = Arc::make_mut(&mut self.units[place]).lives.last_mut() {
            life.until = until;
            life.heir = heir;
            life.others = others;
        }
    }

    fn faults(&self, reform: &Reform, before: Edition) -> Vec<UnitFault> {
        let mut faults = Vec::new();
        let mut add = |unit, problem| faults.push(UnitFault { unit, problem });
        let there = |unit: AreaCode| self.life(unit, before).is_some();
        let changed = |unit: AreaCode| reform.units.iter().any(|change| change.unit == unit);
        let mut fates: BTreeMap<AreaCode, usize> = BTreeMap::new();
        let mut codes: BTreeMap<AreaCode, usize> = BTreeMap::new();
        for change in &reform.units {
            *codes.entry(change.unit).or_default() += 1;
            // A unit that is gone may come back out of what has become of it, be that a whole province.
            let last = self.unit(change.unit).and_then(|unit| unit.lives.last());
            let was = last.map(|life| {
                let end = before.min(life.until - 1);
                self.followed(change.unit, end, before)
            });
            for unit in change.heir_of.iter().chain(&change.part_of) {
                if !there(*unit) {
                    add(*unit, UnitProblem::NotThere);
                }
                let one_is_province = (level(*unit) == 0) != (level(change.unit) == 0);
                if one_is_province && was.flatten() != Some(*unit) {
                    add(*unit, UnitProblem::WrongLevel);
                }
            }
            for unit in &change.heir_of {
                *fates.entry(*unit).or_default() += 1;
            }
            let givers = [change.heir_of.as_slice(), &change.part_of].concat();
            let gives = |was: Option<AreaCode>| {
                givers.contains(&change.unit) || was.is_some_and(|was| givers.contains(&was))
            };
            // An address of the old area must be told from one of the new: by what stands beside the code.
            let passes = there(change.unit) && !change.heir_of.contains(&change.unit);
            let stays = change.above.is_none() || change.above == self.above(change.unit, before);
            if was.is_some_and(|was| !gives(was)) || passes && stays {
                add(change.unit, UnitProblem::CodeTaken);
            }
            let mut once = givers.clone();
            once.sort_unstable();
            once.dedup();
            if once.len() < givers.len() {
                add(change.unit, UnitProblem::NamedTwice);
            }
            if change.name.is_none() && !there(change.unit) {
                add(change.unit, UnitProblem::NoName);
            }
        }
        for unit in &reform.ended {
            *fates.entry(*unit).or_default() += 1;
            if !there(*unit) {
                add(*unit, UnitProblem::NotThere);
            }
            if level(*unit) == 0 {
                add(*unit, UnitProblem::NoHeir);
            }
        }
        for (unit, times) in fates.iter().chain(&codes) {
            if *times > 1 {
                add(*unit, UnitProblem::NamedTwice);
            }
        }
        for change in &reform.units {
            if there(change.unit) && !fates.contains_key(&change.unit) {
                add(change.unit, UnitProblem::NoHeir);
            }
            // What stays where it was belongs to whatever this reform makes of the unit above: never to itself, or to a smaller one.
            let kept = self.before(change, before).and_then(|life| life.above);
            let kept = kept.and_then(|(above, since)| self.followed(above, since, before));
            let kept = kept.map(|above| {
                let mut heirs = reform.units.iter();
                let heir = heirs.find(|other| other.heir_of.contains(&above));
                heir.map_or(above, |heir| heir.unit)
            });
            let above = change.above.or(kept);
            let fits = match above {
                None => level(change.unit) == 0,
                Some(above) => level(above) < level(change.unit),
            };
            // A unit that becomes a smaller one takes nobody with it.
            let shrinks = change.heir_of.iter().any(|unit| {
                level(*unit) < level(change.unit)
                    && self.units.iter().any(|part| {
                        self.above(part.code, before) == Some(*unit)
                            && !fates.contains_key(&part.code)
                    })
            });
            if !fits || shrinks {
                add(change.unit, UnitProblem::WrongLevel);
            }
            if let Some(above) = change.above {
                let stays = there(above) && !fates.contains_key(&above);
                if !changed(above) && !stays {
                    add(above, UnitProblem::NotThere);
                }
            }
        }
        faults
    }
}

/// Follows the digest of a list by that of a reform.
fn digest(before: &[u8; 32], reform: &Reform) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new();
    hasher.update(before);
    hasher.update(reform.since.to_string().as_bytes());
    // Codes are digits, and a name holds no control character: nothing can be read in two ways.
    let mut codes = |separator: u8, codes: &[AreaCode]| {
        hasher.update(&[separator]);
        for code in codes {
            hasher.update(code.as_str().as_bytes());
            hasher.update(b" ");
        }
    };
    codes(0, &reform.ended);
    for change in &reform.units {
        codes(1, &[change.unit]);
        codes(2, change.above.as_slice());
        codes(3, &change.heir_of);
        codes(4, &change.part_of);
    }
    for change in &reform.units {
        hasher.update(&[5]);
        let name = change.name.as_ref();
        hasher.update(
            name.map(|name| name.as_str().as_bytes())
                .unwrap_or_default(),
        );
    }
    for change in &reform.countries {
        hasher.update(&[6]);
        hasher.update(change.country.as_str().as_bytes());
        hasher.update(&change.number.get().to_le_bytes());
    }
    *hasher.finalize().as_bytes()
}
