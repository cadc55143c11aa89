//! The order of residents on every page, printout and export.

use std::collections::HashMap;

use banyan_domain::HouseholdKey;
use banyan_domain::residence::number::canonical;
use banyan_wire::v1::{self, Relation};

use crate::{Households, UnitNames, row, stays};

/// Rows are sorted in batches of this size. A scan already keeps a ward together, so a batch ends
/// between two wards, unless it has grown to twice the size.
const BATCH_ROWS: usize = 50_000;

/// What decides a resident's position in a list.
#[derive(Clone, Default)]
pub struct Seat {
    /// The registry's id of the household, or 0.
    pub(crate) household: u64,
    /// Today's ward of the permanent residence. Of a split ward, the main successor.
    ward: String,
    /// The household number as it is written.
    number: String,
    pub(crate) relation: Relation,
    born: Option<[u32; 3]>,
    lodging: Option<Lodging>,
}

/// What decides the position of a temporary resident, in the order of the fields.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Lodging {
    ward: String,
    /// The letters of the address, so that a street stays together.
    street: String,
    numbers: Vec<u64>,
    household: u64,
    born: Option<[u32; 3]>,
    person: u64,
}

impl Lodging {
    fn of(person: &v1::PersonVersion, stay: &v1::Stay, units: &UnitNames) -> Self {
        let dated = stays::place(stay);
        let detail = &dated.0.detail;
        let numbers = detail.split(|sign: char| !sign.is_ascii_digit());
        Self {
            ward: units.wards(&dated).join(" "),
            street: canonical(detail).replace(|sign: char| !sign.is_alphabetic(), ""),
            numbers: numbers.filter_map(|digits| digits.parse().ok()).collect(),
            household: Households::id_of(person),
            born: born(person),
            person: person.person_id,
        }
    }
}

fn born(person: &v1::PersonVersion) -> Option<[u32; 3]> {
    let date = person.data.as_ref()?.birth_date?;
    Some([date.year, date.month, date.day])
}

impl Seat {
    /// The seat of a person, whose household is from [`Households::of`]. A temporary resident has
    /// a `stay`. `units` must have learned the person's page.
    #[must_use]
    pub fn of(
        person: &v1::PersonVersion,
        household: &v1::Household,
        stay: Option<&v1::Stay>,
        units: &UnitNames,
    ) -> Self {
        let [home, ..] = row::places(person);
        let ward = units.wards(&home).first().copied().map(str::to_owned);
        Self {
            household: Households::id_of(person),
            ward: ward.unwrap_or_default(),
            number: household.number.clone(),
            relation: household.relation(),
            born: born(person),
            lodging: stay.map(|stay| Lodging::of(person, stay, units)),
        }
    }

    /// The household's number, or else `#` and its id. After sorting, all members have the same.
    #[must_use]
    pub fn household_label(&self) -> String {
        if self.number.is_empty() && self.household != 0 {
            format!("#{}", self.household)
        } else {
            self.number.clone()
        }
    }

    /// Whether both are in one ward or one household.
    fn is_near(&self, other: &Self) -> bool {
        match (&self.lodging, &other.lodging) {
            (Some(own), Some(theirs)) => own.ward == theirs.ward,
            _ => {
                self.ward == other.ward || self.household != 0 && self.household == other.household
            }
        }
    }

    /// Head, spouse and then the others by age.
    fn rank(&self) -> ([bool; 2], Option<[u32; 3]>) {
        let first = [Relation::Head, Relation::Spouse];
        (first.map(|it| self.relation != it), self.born)
    }
}

/// Collects the rows of a scan across its pages, and returns them sorted.
#[derive(Default)]
pub struct Batch(Vec<(Seat, Vec<String>)>);

impl Batch {
    /// Adds a row. If it begins a new batch, returns the previous one.
    pub fn push(&mut self, seat: Seat, cells: Vec<String>) -> Vec<(Seat, Vec<String>)> {
        let continues = self.0.last().is_some_and(|(last, _)| last.is_near(&seat));
        let is_full = self.0.len() >= BATCH_ROWS * if continues { 2 } else { 1 };
        let complete = if is_full { self.take() } else { Vec::new() };
        self.0.push((seat, cells));
        complete
    }

    /// Returns the rows that have not been returned yet.
    pub fn take(&mut self) -> Vec<(Seat, Vec<String>)> {
        sort_by_household(&mut self.0);
        std::mem::take(&mut self.0)
    }
}

/// Sorts by today's ward and then as a scan orders households, so that 9 precedes 10. All members
/// of a household take the ward and number of its first numbered member, because their forms may
/// spell both differently. Temporary residents are sorted by the address of the stay, and then by
/// household.
pub fn sort_by_household<T>(rows: &mut [(Seat, T)]) {
    let mut leaders = HashMap::<u64, Seat>::new();
    let claim = |it: &Seat| (it.number.is_empty(), it.rank());
    for (member, _) in rows.iter().filter(|(it, _)| it.household != 0) {
        let known = leaders.get(&member.household);
        if known.is_none_or(|leader| claim(member) < claim(leader)) {
            leaders.insert(member.household, member.clone());
        }
    }
    for (member, _) in rows.iter_mut() {
        if let Some(leader) = leaders.get(&member.household) {
            member.ward.clone_from(&leader.ward);
            member.number.clone_from(&leader.number);
        }
    }
    rows.sort_by_cached_key(|(it, _)| {
        let number = canonical(&it.number);
        let key = (number.is_empty(), HouseholdKey::of_number(&number).0);
        let home = (it.ward.clone(), key, number, it.household, it.rank());
        (it.lodging.clone(), home)
    });
}
