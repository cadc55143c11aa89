//! The order of residents on every page, printout and export.

use std::collections::HashMap;

use banyan_domain::HouseholdKey;
use banyan_domain::residence::number::canonical;
use banyan_wire::v1::{self, Relation};

use crate::Households;

/// What decides a resident's position in a list.
#[derive(Clone, Default)]
pub struct Seat {
    /// The registry's id of the household, or 0.
    pub(crate) household: u64,
    pub(crate) ward: String,
    /// The household number as it is written.
    pub(crate) number: String,
    pub(crate) relation: Relation,
    born: Option<[u32; 3]>,
}

impl Seat {
    /// The seat of a person, whose household is from [`Households::of`].
    #[must_use]
    pub fn of(person: &v1::PersonVersion, household: &v1::Household) -> Self {
        let data = person.data.as_ref();
        let home = data.and_then(|it| it.permanent_residence.as_ref());
        let born = data.and_then(|it| it.birth_date);
        Self {
            household: Households::id_of(person),
            ward: home.map(|it| it.ward.clone()).unwrap_or_default(),
            number: household.number.clone(),
            relation: household.relation(),
            born: born.map(|it| [it.year, it.month, it.day]),
        }
    }

    /// Head, spouse and then the others by age.
    fn rank(&self) -> ([bool; 2], Option<[u32; 3]>) {
        let first = [Relation::Head, Relation::Spouse];
        (first.map(|it| self.relation != it), self.born)
    }
}

/// Sorts by ward and then as a scan orders households, so that 9 precedes 10. All members of a
/// household take the ward and number of its first numbered member, because their forms may spell
/// both differently.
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
        (it.ward.clone(), key, number, it.household, it.rank())
    });
}
