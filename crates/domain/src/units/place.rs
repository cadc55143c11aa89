//! Places, as the lists have them: a place keeps the codes that somebody wrote, and no date.

use super::{Edition, UnitsOn, level};
use crate::person::pin::Pin;
use crate::person::record::Finding;
use crate::values::codes::FindingCode;
use crate::values::date::CalendarDate;
use crate::values::places::{AreaCode, Place, ProvinceCode};

/// How the codes of a place are read.
pub(super) struct Reading {
    /// The smallest of them that is known.
    pub(super) unit: AreaCode,
    /// The newest edition until now by which it fits together with as many of the others as ever did, the smaller ones first.
    pub(super) edition: Edition,
    /// Those that did not fit.
    others: [Option<AreaCode>; 3],
    /// In units of this level and below the place does not lie: it names one that no list has, or none of that time.
    bound: usize,
}

/// The codes that a place names, from the province down.
pub(super) fn named(place: &Place) -> [Option<AreaCode>; 3] {
    [
        place.province.map(AreaCode::Province),
        place.district.map(AreaCode::District),
        place.ward.map(AreaCode::Ward),
    ]
}

impl<'a> UnitsOn<'a> {
    pub(super) fn read(self, place: &Place) -> Option<Reading> {
        let units = self.units;
        let mut codes: [Option<AreaCode>; 3] = [None; 3];
        let mut bound = codes.len();
        for (at, code) in named(place).into_iter().enumerate() {
            let Some(code) = code else { continue };
            // A code may have been given anew: one that was never there together with a larger unit beside it is not what was meant.
            let there = |edition: Edition| {
                let mut all = codes.iter().flatten().chain([&code]);
                all.all(|code| units.exists(*code, edition))
            };
            let newest = codes.iter().flatten().chain([&code]);
            let newest = newest.map(|code| self.newest(*code)).min();
            if (0..=newest.unwrap_or_default()).rev().any(there) {
                codes[at] = Some(code);
            } else {
                bound = bound.min(at);
            }
        }
        let unit = codes.iter().rev().copied().flatten().next()?;
        for largest in 0..codes.len() {
            let fits = |edition: &Edition| {
                let has = |code: &AreaCode| units.upwards(unit, *edition).any(|one| one == *code);
                units.exists(unit, *edition) && codes[largest..].iter().flatten().all(has)
            };
            let newest = codes[largest..].iter().flatten();
            let newest = newest.map(|code| self.newest(*code)).min();
            if let Some(edition) = (0..=newest.unwrap_or_default()).rev().find(fits) {
                let mut others = codes;
                others[largest..].fill(None);
                return Some(Reading {
                    unit,
                    edition,
                    others,
                    bound,
                });
            }
        }
        None
    }

    /// The units in which a place lies today, the smallest first. Of codes that contradict each other those count in which all of them lie: whoever names the ward of one
    /// district beside another district of the same province lies in the province.
    pub fn of(self, place: &Place) -> impl Iterator<Item = AreaCode> + 'a {
        let (units, now) = (self.units, self.now);
        let read = self.read(place).filter(|_| !place.is_abroad());
        read.into_iter().flat_map(move |read| {
            let today = units.followed(read.unit, read.edition, now);
            let around = today
                .into_iter()
                .flat_map(move |unit| units.upwards(unit, now));
            around.filter(move |unit| {
                let mut others = read.others.into_iter().flatten();
                level(*unit) < read.bound
                    && others.all(|other| {
                        let other = self.today(other);
                        let up = |unit: AreaCode| units.upwards(unit, now);
                        other.is_some_and(|other| {
                            up(other).any(|one| one == *unit) || up(*unit).any(|one| one == other)
                        })
                    })
            })
        })
    }

    /// Whether a place in Viet Nam lies in an area. An area that is in no list holds no place, and one that is gone holds what it held at its end, so that its offices can
    /// go on until they have certificates of its heir.
    #[must_use]
    pub fn lies_in(self, place: &Place, area: AreaCode) -> bool {
        if self.has(area) {
            return self.of(place).any(|unit| unit == area);
        }
        let (Some(then), false) = (self.last(area), place.is_abroad()) else {
            return false;
        };
        self.read(place).is_some_and(|read| {
            let agree = read.others.iter().all(Option::is_none) && level(area) < read.bound;
            agree && self.was_within(read.unit, read.edition, area, then)
        })
    }

    /// The units of a place, the largest first, each as it was called when what the place names fitted together: a code may have passed to another area since. What no
    /// list ever had is left out.
    #[must_use]
    pub fn written(self, place: &Place) -> Vec<(AreaCode, &'a str)> {
        let Some(read) = self.read(place) else {
            return Vec::new();
        };
        let fitted = self.units.upwards(read.unit, read.edition).map(|unit| {
            let life = self.units.life(unit, read.edition);
            (unit, life.map(|life| life.name.as_ref()))
        });
        let others = read.others.into_iter().flatten().rev();
        let others = others.map(|unit| (unit, self.name(unit)));
        let mut written: Vec<_> = fitted
            .chain(others)
            .filter_map(|(unit, name)| Some((unit, name?)))
            .collect();
        written.sort_by_key(|(unit, _)| level(*unit));
        written
    }

    /// Whether two places lie in the same ward or commune today. Where one of them lies in none that is known, the codes as written count.
    #[must_use]
    pub fn is_same_commune(self, one: &Place, other: &Place) -> bool {
        let commune = |place| {
            self.of(place)
                .find(|unit| matches!(unit, AreaCode::Ward(_)))
        };
        match (commune(one), commune(other)) {
            (Some(one), Some(other)) => one == other,
            _ => one.ward.is_some() && one.ward == other.ward,
        }
    }

    /// Whether a number opens with a province in which the place of a birth registration has lain, by whatever name.
    #[must_use]
    pub fn is_numbered_in(self, pin: &Pin, place: &Place) -> bool {
        let opens_with = pin.bucket().province();
        if opens_with.is_none() || opens_with == self.province_of(place) {
            return opens_with.is_some();
        }
        let (Some(province), Some(read)) = (opens_with.map(AreaCode::Province), self.read(place))
        else {
            return false;
        };
        // A ward beside the code of another province than its own says nothing of that one.
        let around = self.province_of(place).map(AreaCode::Province);
        if around != Some(self.province_around(read.unit)) {
            return false;
        }
        let units = self.units;
        let later = (read.edition..=self.now).any(|edition| {
            let unit = units.followed(read.unit, read.edition, edition);
            unit.is_some_and(|unit| units.upwards(unit, edition).any(|one| one == province))
        });
        later || self.has_lain_in(read.unit, read.edition, province)
    }

    /// Whether a unit, or one that gave area to it, has lain in a province until an edition.
    fn has_lain_in(self, unit: AreaCode, until: Edition, province: AreaCode) -> bool {
        let Some(life) = self.units.life(unit, until) else {
            return false;
        };
        let lay = |edition| self.units.upwards(unit, edition).any(|one| one == province);
        let Some(before) = life.from.checked_sub(1) else {
            return (0..=until).any(lay);
        };
        let mut took = life.took.iter();
        (life.from..=until).any(lay)
            || self.units.followed(unit, before, life.from) == Some(unit)
                && self.has_lain_in(unit, before, province)
            || took.any(|taken| self.has_lain_in(*taken, before, province))
    }

    /// Which other units may have a place today that was written on a day, because its own one has given parts away since.
    #[must_use]
    pub fn or_in(self, place: &Place, written: CalendarDate) -> Vec<AreaCode> {
        self.parts_since(place, self.units.on(written).now)
    }

    /// Whether the date of a place can affect its meaning: its codes outlasted the first reforms.
    pub(super) fn needs_date(self, place: &Place) -> bool {
        let first = self.units.since.first().map(|day| self.of_day(*day).now);
        first.is_some_and(|first| self.read(place).is_some_and(|it| it.edition >= first))
    }

    /// [`Self::or_in`] for any date.
    pub(super) fn parts_ever(self, place: &Place) -> Vec<AreaCode> {
        let mut codes = named(place).into_iter().rev().flatten();
        let smallest = codes.find_map(|it| self.units.unit(it));
        let lives = smallest.into_iter().flat_map(|it| &it.lives);
        lives
            .filter(|life| life.until <= self.now)
            .flat_map(|life| self.parts_since(place, life.from))
            .collect()
    }

    /// The wards that may contain a place today, whenever it was written.
    pub(crate) fn possible_wards(self, place: &Place) -> Vec<AreaCode> {
        let units = self.of(place).chain(self.parts_ever(place));
        units.filter(|it| matches!(it, AreaCode::Ward(_))).collect()
    }

    pub(super) fn parts_since(self, place: &Place, written: Edition) -> Vec<AreaCode> {
        let mut others = Vec::new();
        let Some(Reading { unit, edition, .. }) = self.read(place) else {
            return others;
        };
        let written = written.min(edition);
        let known_then = self.units.exists(unit, written)
            && self.units.followed(unit, written, edition) == Some(unit);
        let (mut code, mut at) = (unit, if known_then { written } else { edition });
        while let Some(life) = self.units.life(code, at)
            && life.until <= self.now
        {
            others.extend(life.others.iter().filter_map(|other| {
                let today = self.units.followed(*other, life.until, self.now);
                today.filter(|today| !self.of(place).any(|unit| unit == *today))
            }));
            let Some(heir) = life.heir else {
                break;
            };
            (code, at) = (heir, life.until);
        }
        others.sort_unstable();
        others.dedup();
        others
    }

    /// The province of a place in Viet Nam today. Where its units contradict each other, the largest one counts that is known.
    #[must_use]
    pub fn province_of(self, place: &Place) -> Option<ProvinceCode> {
        if place.is_abroad() {
            return None;
        }
        let province = |code: AreaCode| match self.province_around(code) {
            AreaCode::Province(code) if self.has(AreaCode::Province(code)) => Some(code),
            _ => None,
        };
        let largest = || {
            let mut codes = named(place).into_iter().flatten();
            codes.find(|code| self.knows(*code))
        };
        self.of(place).last().or_else(largest).and_then(province)
    }

    /// Adds what could not be confirmed about a place: codes in no known list, and parents that have never fitted.
    /// Nothing is refused: forms of 2021 name units that are gone. `field` is the dotted path of the place, for instance
    /// `native_place`; a finding names the part below it.
    pub fn findings(self, place: &Place, field: &str, findings: &mut Vec<Finding>) {
        if place.is_abroad() {
            return;
        }
        let mut add = |code, part: &str| {
            findings.push(Finding {
                code,
                field: format!("{field}.{part}"),
            })
        };
        let [province, district, ward] = named(place);
        let fits = |smaller: AreaCode, larger: Option<AreaCode>| {
            let has = |larger: AreaCode| {
                let mut editions = 0..=self.now;
                editions.any(|at| self.units.upwards(smaller, at).any(|unit| unit == larger))
            };
            larger.is_none_or(has)
        };
        if province.is_some_and(|code| !self.knows(code)) {
            add(FindingCode::ProvinceCodeUnknown, "province");
        }
        if let Some(code) = district {
            if !self.knows(code) {
                add(FindingCode::DistrictCodeUnknown, "district");
            } else if !fits(code, province) {
                add(FindingCode::DistrictNotInProvince, "district");
            }
        }
        if let Some(code) = ward {
            if !self.knows(code) {
                add(FindingCode::WardCodeUnknown, "ward");
            } else if !fits(code, district) {
                add(FindingCode::WardNotInDistrict, "ward");
            } else if district.is_none() && !fits(code, province) {
                add(FindingCode::WardNotInProvince, "ward");
            }
        }
    }
}
