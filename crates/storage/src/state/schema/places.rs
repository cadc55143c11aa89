//! Keys that begin with administrative units: who lives there, how many, and what their offices have to look at.

use banyan_domain::{
    CalendarDate, DistrictCode, Domicile, HouseholdKey, Locality, PersonId, ProvinceCode, Task,
    TaskKind, WardCode,
};

use super::{DOMICILE, RESIDENTS, TASK, decimal};

/// Key of a person under a domicile: those of a place stand together, and there those of a household.
#[must_use]
pub fn domicile_key(domicile: &Domicile, person: PersonId) -> [u8; 19] {
    let mut key = [DOMICILE; 19];
    key[1..7].copy_from_slice(&locality_bytes(&domicile.locality));
    key[7..11].copy_from_slice(&domicile.household.0.to_be_bytes());
    key[11..].copy_from_slice(&person.get().to_be_bytes());
    key
}

/// The domicile and the person in a key of [`domicile_key`]; none for any other key.
#[must_use]
pub fn parse_domicile_key(key: &[u8]) -> Option<(Domicile, PersonId)> {
    let (locality, rest) = key.strip_prefix(&[DOMICILE])?.split_first_chunk()?;
    let (household, person) = rest.split_first_chunk()?;
    let domicile = Domicile {
        locality: parse_locality(*locality)?,
        household: HouseholdKey(u32::from_be_bytes(*household)),
    };
    let person = PersonId(u64::from_be_bytes(person.try_into().ok()?));
    Some((domicile, person))
}

/// Key of the count of persons with their domicile in exactly these units.
#[must_use]
pub fn residents_key(locality: &Locality) -> [u8; 7] {
    let mut key = [RESIDENTS; 7];
    key[1..].copy_from_slice(&locality_bytes(locality));
    key
}

/// The units in a key of [`residents_key`]; none for any other key.
#[must_use]
pub fn parse_residents_key(key: &[u8]) -> Option<Locality> {
    parse_locality(key.strip_prefix(&[RESIDENTS])?.try_into().ok()?)
}

/// Key of something that an office has to look at: what lies in its units stands together, in the order of the days.
#[must_use]
pub fn task_key(task: &Task, person: PersonId) -> [u8; 20] {
    let mut key = [TASK; 20];
    key[1..7].copy_from_slice(&locality_bytes(&task.locality));
    key[7..11].copy_from_slice(&day_bytes(task.day));
    key[11] = task.kind.code().to_le_bytes()[0];
    key[12..].copy_from_slice(&person.get().to_be_bytes());
    key
}

/// The task and the person in a key of [`task_key`]; none for any other key.
#[must_use]
pub fn parse_task_key(key: &[u8]) -> Option<(Task, PersonId)> {
    let (locality, rest) = key.strip_prefix(&[TASK])?.split_first_chunk()?;
    let (&[high, low, month, day, kind], person) = rest.split_first_chunk()?;
    let year = u16::from_be_bytes([high, low]);
    let day = (year != 0).then(|| CalendarDate::new(year, month, day));
    let task = Task {
        locality: parse_locality(*locality)?,
        day: day.transpose().ok()?,
        kind: TaskKind::from_code(kind.into())?,
    };
    let person = PersonId(u64::from_be_bytes(person.try_into().ok()?));
    Some((task, person))
}

/// The digits of each unit as a number and one more: zero is for none.
pub(in crate::state) fn locality_bytes(locality: &Locality) -> [u8; 6] {
    let number = |digits: Option<&str>| digits.map_or(0, |digits| decimal(digits.as_bytes()) + 1);
    let province = number(locality.province.as_ref().map(ProvinceCode::as_str));
    let district = number(locality.district.as_ref().map(DistrictCode::as_str));
    let ward = number(locality.ward.as_ref().map(WardCode::as_str));
    // Two, three and five digits fit one, two and three bytes.
    let [_, _, bytes @ ..] = (province << 40 | district << 24 | ward).to_be_bytes();
    bytes
}

pub(in crate::state) fn day_bytes(day: Option<CalendarDate>) -> [u8; 4] {
    day.map_or([0; 4], |day| {
        let [high, low] = day.year().to_be_bytes();
        [high, low, day.month(), day.day()]
    })
}

pub(in crate::state) fn parse_locality(
    [province, high, low, ward @ ..]: [u8; 6],
) -> Option<Locality> {
    fn code<T>(stored: usize, of: fn(usize) -> Option<T>) -> Option<Option<T>> {
        match stored.checked_sub(1) {
            Some(number) => of(number).map(Some),
            None => Some(None),
        }
    }
    let district = u16::from_be_bytes([high, low]);
    let ward = u32::from_be_bytes([0, ward[0], ward[1], ward[2]]);
    Some(Locality {
        province: code(province.into(), ProvinceCode::from_number)?,
        district: code(district.into(), DistrictCode::from_number)?,
        ward: code(ward as usize, WardCode::from_number)?,
    })
}
