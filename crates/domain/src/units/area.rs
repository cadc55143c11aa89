//! An area, and where its localities can be in an index that is ordered by locality.
//!
//! A locality keeps the codes as written, so an area is not one range of keys. Two facts narrow
//! the search. One of the codes belongs to a unit that the area contains or took land from, and
//! the largest code belongs to a province in which such a unit has been.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use super::{Edition, Life, Units, UnitsOn, level, may_be_unsettled_in};
use crate::{AreaCode, DistrictCode, Locality, ProvinceCode, WardCode};

/// A unit or the whole country, by the units of one day. Reuse it within a request.
#[derive(Debug, Clone)]
pub struct Area<'a> {
    list: UnitsOn<'a>,
    code: Option<AreaCode>,
    codes: OnceLock<Codes>,
}

#[derive(Debug, Clone)]
struct Codes {
    /// The units whose land may be in the area, each with the last edition that matters.
    sources: BTreeMap<AreaCode, Edition>,
    /// Today's provinces around the sources, their parents and their successors.
    provinces: BTreeSet<AreaCode>,
}

impl<'a> Area<'a> {
    /// The area of a unit, or the country for `None`.
    #[must_use]
    pub const fn new(list: UnitsOn<'a>, code: Option<AreaCode>) -> Self {
        Self {
            list,
            code,
            codes: OnceLock::new(),
        }
    }

    /// The country, which contains every locality on any day.
    #[must_use]
    pub fn country() -> Self {
        Self::new(Units::first_list(), None)
    }

    /// Whether a locality [lies in](Locality::lies_in) the area.
    #[must_use]
    pub fn contains(&self, locality: Locality) -> bool {
        self.code
            .is_none_or(|code| locality.lies_in(self.list, code))
    }

    /// Whether a resident of the locality [may settle](super::may_settle) in the area, if the
    /// address was recorded early enough.
    #[must_use]
    pub fn may_settle(&self, locality: Locality) -> bool {
        let place = locality.place();
        // Under a wrong district, a place lies in a larger unit, which may contain all successors.
        let is_split = |main| {
            place.district.is_none()
                || self
                    .list
                    .parts_ever(&place)
                    .iter()
                    .any(|it| !self.list.is_within(*it, main))
        };
        self.code
            .is_some_and(|code| may_be_unsettled_in(self.list, &place, code))
            && self.list.of(&place).next().is_some_and(is_split)
    }

    /// The units in force directly below the area.
    pub fn parts(&self) -> impl Iterator<Item = AreaCode> + use<'a> {
        let (list, code) = (self.list, self.code);
        let all = (!matches!(code, Some(AreaCode::Ward(_)))).then(|| list.all());
        all.into_iter()
            .flatten()
            .filter(move |unit| list.above(*unit) == code)
    }

    /// The present and former wards whose land may be in the area.
    pub(crate) fn source_wards(&self) -> impl Iterator<Item = WardCode> {
        self.sources().into_keys().filter_map(|unit| match unit {
            AreaCode::Ward(ward) => Some(ward),
            AreaCode::Province(_) | AreaCode::District(_) => None,
        })
    }

    /// Returns the next locality to seek. None between the two lies in the area or
    /// [may settle](Self::may_settle) there.
    #[must_use]
    pub fn candidate_after(&self, locality: Locality) -> Option<Locality> {
        let Locality {
            mut province,
            mut district,
            ward,
        } = locality;
        let mut from = next_ward(ward).map(|it| Locality {
            ward: Some(it),
            ..locality
        });
        loop {
            let largest = province
                .map(AreaCode::Province)
                .or(district.map(AreaCode::District));
            let is_near = largest.is_none_or(|it| self.is_near(it));
            if is_near && let Some(found) = from.and_then(|it| self.candidate_in_district(it)) {
                return Some(found);
            }
            district = next_district(district).filter(|_| is_near || province.is_none());
            if district.is_none() {
                province = Some(next_province(province)?);
            }
            from = Some(Locality {
                province,
                district,
                ward: None,
            });
        }
    }

    /// The first candidate from a locality on that has the same province and district.
    fn candidate_in_district(&self, from: Locality) -> Option<Locality> {
        let sources = &self.codes().sources;
        let parents = [
            from.province.map(AreaCode::Province),
            from.district.map(AreaCode::District),
        ];
        if self.code.is_none() || parents.iter().flatten().any(|it| sources.contains_key(it)) {
            return Some(from);
        }
        let first = AreaCode::Ward(from.ward.or_else(|| next_ward(None))?);
        match *sources.range(first..).next()?.0 {
            AreaCode::Ward(ward) => Some(Locality {
                ward: Some(ward),
                ..from
            }),
            AreaCode::Province(_) | AreaCode::District(_) => None,
        }
    }

    /// Whether a code can be the largest one in a locality of the area.
    fn is_near(&self, largest: AreaCode) -> bool {
        let Some(area) = self.code.filter(|it| self.list.knows(*it)) else {
            return true;
        };
        let provinces = &self.codes().provinces;
        if self.list.knows(largest) {
            return provinces.contains(&self.list.province_around(largest));
        }
        // A ward under an unknown district lies only in its province. A smaller area can settle it
        // only after a split across provinces.
        level(largest) == 1 && (level(area) == 0 || provinces.len() > 1)
    }

    fn codes(&self) -> &Codes {
        self.codes.get_or_init(|| {
            let sources = self.sources();
            let provinces = self.provinces(sources.keys().copied().collect());
            Codes { sources, provinces }
        })
    }

    fn sources(&self) -> BTreeMap<AreaCode, Edition> {
        let UnitsOn { units, now } = self.list;
        let mut sources = BTreeMap::new();
        let mut pending = Vec::from_iter(self.code.map(|it| (it, now)));
        while let Some((code, until)) = pending.pop() {
            if sources.get(&code) >= Some(&until) {
                continue;
            }
            if sources.insert(code, until).is_none() && level(code) < 2 {
                pending.extend(units.ever_below(code).map(|it| (it, now)));
            }
            for life in self.lives(code, until) {
                pending.extend(life.took.iter().map(|it| (*it, life.from - 1)));
            }
        }
        sources
    }

    fn provinces(&self, mut pending: Vec<AreaCode>) -> BTreeSet<AreaCode> {
        let mut related = BTreeSet::new();
        while let Some(code) = pending.pop() {
            if self.list.knows(code) && related.insert(code) {
                for life in self.lives(code, self.list.now) {
                    pending.extend(life.above.map(|it| it.0));
                    pending.extend(life.heir.iter().chain(&life.others));
                }
            }
        }
        related
            .into_iter()
            .map(|it| self.list.province_around(it))
            .collect()
    }

    fn lives(&self, code: AreaCode, until: Edition) -> impl Iterator<Item = &Life> {
        let lives = self
            .list
            .units
            .unit(code)
            .into_iter()
            .flat_map(|it| &it.lives);
        lives.filter(move |life| life.from <= until)
    }
}

fn next_province(code: Option<ProvinceCode>) -> Option<ProvinceCode> {
    ProvinceCode::from_number(code.map_or(0, |it| it.number() + 1))
}

fn next_district(code: Option<DistrictCode>) -> Option<DistrictCode> {
    DistrictCode::from_number(code.map_or(0, |it| it.number() + 1))
}

fn next_ward(code: Option<WardCode>) -> Option<WardCode> {
    WardCode::from_number(code.map_or(0, |it| it.number() + 1))
}
