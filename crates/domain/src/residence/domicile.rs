//! The administrative units and household under which a person is indexed.

use std::fmt;

use crate::person::record::PersonData;
use crate::units::UnitsOn;
use crate::values::places::{AreaCode, DistrictCode, Place, ProvinceCode, WardCode};

/// The units of the permanent residence; where that names none in Viet Nam, those of the birth registration.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Domicile {
    /// Where.
    pub locality: Locality,
    /// The household there.
    pub household: HouseholdKey,
}

/// The units in Viet Nam that a place names, as written: no list is asked, so that one record has one domicile, whatever units a release knows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Locality {
    /// Province.
    pub province: Option<ProvinceCode>,
    /// District.
    pub district: Option<DistrictCode>,
    /// Ward or commune.
    pub ward: Option<WardCode>,
}

/// What a household is looked up and sorted by. Another one may share it. Zero: none is known.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct HouseholdKey(pub u32);

/// Where somebody lives is personal data.
impl fmt::Debug for Domicile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<domicile>")
    }
}

impl fmt::Debug for Locality {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<locality>")
    }
}

/// Whoever tries all numbers finds the one.
impl fmt::Debug for HouseholdKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<household key>")
    }
}

impl HouseholdKey {
    /// The key below feature level 5: a hash of the number as written.
    #[must_use]
    pub fn of(number: &str) -> Self {
        let [first, second, third, fourth, ..] = *blake3::hash(number.as_bytes()).as_bytes();
        Self(u32::from_be_bytes([first, second, third, fourth]).max(1))
    }
}

impl Domicile {
    /// That of a record.
    #[must_use]
    pub fn of(data: &PersonData) -> Self {
        let household = data.household.as_ref();
        let number = household.and_then(|household| household.number());
        Self {
            locality: Locality::of(&data.permanent_residence, &data.birth_registration_place),
            household: number
                .map(|number| HouseholdKey::of(number.as_str()))
                .unwrap_or_default(),
        }
    }
}

impl Locality {
    /// That of a residence, or of a birth registration where the residence names no unit in Viet Nam.
    #[must_use]
    pub fn of(residence: &Place, birth: &Place) -> Self {
        let residence = Self::named(residence);
        if residence == Self::default() {
            Self::named(birth)
        } else {
            residence
        }
    }

    fn named(place: &Place) -> Self {
        if place.is_abroad() {
            return Self::default();
        }
        Self {
            province: place.province,
            district: place.district,
            ward: place.ward,
        }
    }

    /// Whether it lies in an area, as policy judges it. An area that is in no list holds what names it.
    #[must_use]
    pub fn lies_in(self, units: UnitsOn<'_>, area: AreaCode) -> bool {
        if !units.knows(area) {
            return [
                self.province.map(AreaCode::Province),
                self.district.map(AreaCode::District),
                self.ward.map(AreaCode::Ward),
            ]
            .contains(&Some(area));
        }
        units.lies_in(&self.place(), area)
    }

    /// The part of an area in which it lies today: a province of the country, and whatever is right below another unit.
    #[must_use]
    pub fn part_of(self, units: UnitsOn<'_>, area: Option<AreaCode>) -> Option<AreaCode> {
        let place = self.place();
        let mut around = units.of(&place);
        around.find(|unit| units.above(*unit) == area)
    }

    /// A place that names these units.
    #[must_use]
    pub fn place(self) -> Place {
        Place {
            province: self.province,
            district: self.district,
            ward: self.ward,
            ..Place::default()
        }
    }
}
