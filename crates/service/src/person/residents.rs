//! The order of a scan by unit: by today's ward, then by household number, each household together.
//!
//! The index is sorted by number under each ward code. Only the persons who share a key, such as
//! household 1 of every hamlet, are sorted in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use banyan_domain::civil::household_number;
use banyan_domain::residence::number::{canonical, household_id};
use banyan_domain::{
    AreaCode, Domicile, HouseholdId, HouseholdKey, Locality, PersonId, PersonVersion, UnitsOn,
    View as _, ViewFault,
};
use banyan_storage::{ReadView, schema};

/// How many persons under one key are sorted together.
const BATCH_MAX: usize = 2_000;

/// An entry of the index.
type Entry = (Domicile, PersonId);

/// Where a person stands in a scan by unit.
#[derive(Clone, Copy)]
pub(crate) struct Resident {
    /// The first entry of the batch that was sorted together with the person.
    pub(super) batch: Entry,
    pub(super) person: PersonId,
    /// The size of the household that begins with this person, or 0.
    pub(super) opens: usize,
}

impl Resident {
    pub(super) fn encode(self) -> Vec<u8> {
        let batch = schema::domicile_key(&self.batch.0, self.batch.1);
        [&batch[..], &self.person.get().to_be_bytes()[..]].concat()
    }

    pub(super) fn decode(bytes: &[u8]) -> Option<Self> {
        let (batch, person) = bytes.split_last_chunk::<8>()?;
        Some(Self {
            batch: schema::parse_domicile_key(batch)?,
            person: PersonId(u64::from_be_bytes(*person)),
            opens: 0,
        })
    }
}

/// Calls `visit` with the residents of `places` behind `after`, until it returns false. `number`
/// selects the households with that number, or the one with that `#id`.
pub(super) fn visit(
    view: &ReadView,
    units: UnitsOn<'_>,
    places: &[Locality],
    number: Option<&str>,
    after: Option<Resident>,
    visit: impl FnMut(Resident, PersonVersion) -> bool,
) -> Result<(), ViewFault> {
    let mut batch = Batch {
        first: None,
        persons: Vec::new(),
        after,
        visit,
    };
    if let Some(id) = number.and_then(household_id)
        && batch.add_members(view, places, id)?
    {
        batch.flush();
        return Ok(());
    }
    let mut wards = BTreeMap::<Locality, Vec<Locality>>::new();
    for place in places {
        wards.entry(today(units, *place)).or_default().push(*place);
    }
    let (wanted, keys) = (number.map(canonical), keys(number));
    let resumed = after.map(|it| it.batch);
    let start = resumed.map(|(domicile, _)| today(units, domicile.locality));
    for (ward, codes) in wards.range(start.unwrap_or_default()..) {
        let from = resumed.filter(|_| start == Some(*ward));
        for range in &keys {
            let mut goes_on = true;
            view.visit_ward(codes, range, from, |entry, person| {
                // Another number may have the same key.
                if wanted.is_none() || wanted == household_number(&person).map(canonical) {
                    goes_on = batch.add(entry, person);
                }
                goes_on
            })?;
            if !goes_on || !batch.flush() {
                return Ok(());
            }
        }
    }
    Ok(())
}

/// The keys under which a number may be listed, in ascending order.
fn keys(number: Option<&str>) -> Vec<RangeInclusive<HouseholdKey>> {
    let Some(number) = number else {
        return vec![HouseholdKey(0)..=HouseholdKey(u32::MAX)];
    };
    // Below feature level 5, the key is a hash of the number as its form wrote it.
    let keys = BTreeSet::from([
        HouseholdKey::of_number(number),
        HouseholdKey::of(number),
        HouseholdKey::of(&canonical(number)),
    ]);
    keys.into_iter().map(|key| key..=key).collect()
}

/// The units in which a locality lies today, unless it lies in no known ward.
fn today(units: UnitsOn<'_>, written: Locality) -> Locality {
    let mut today = Locality::default();
    for unit in units.of(&written.place()) {
        match unit {
            AreaCode::Province(code) => today.province = Some(code),
            AreaCode::District(code) => today.district = Some(code),
            AreaCode::Ward(code) => today.ward = Some(code),
        }
    }
    if today.ward.is_some() { today } else { written }
}

/// The persons under one key, until they are sorted and visited.
struct Batch<F> {
    first: Option<Entry>,
    persons: Vec<PersonVersion>,
    /// Where the previous page ended. That is in the first batch.
    after: Option<Resident>,
    visit: F,
}

impl<F: FnMut(Resident, PersonVersion) -> bool> Batch<F> {
    /// Returns whether the scan goes on.
    fn add(&mut self, entry: Entry, person: PersonVersion) -> bool {
        let key = entry.0.household;
        // Those without a key have nothing in common.
        let belongs = key != HouseholdKey::default()
            && self.persons.len() < BATCH_MAX
            && self.first.is_some_and(|(first, _)| first.household == key);
        if !belongs && !self.flush() {
            return false;
        }
        self.first.get_or_insert(entry);
        self.persons.push(person);
        true
    }

    /// Adds the members of a household who live in `places`, and returns whether there are any.
    fn add_members(
        &mut self,
        view: &ReadView,
        places: &[Locality],
        id: HouseholdId,
    ) -> Result<bool, ViewFault> {
        let household = view.household(id)?;
        for member in household.iter().flat_map(|it| it.living()) {
            let person = view.existing(member.person)?;
            let domicile = person.domicile().filter(|_| !person.is_test());
            if let Some(domicile) = domicile.filter(|it| places.contains(&it.locality)) {
                self.first.get_or_insert((domicile, person.person));
                self.persons.push(person);
            }
        }
        Ok(self.first.is_some())
    }

    /// Visits the persons by household, and returns whether the scan goes on.
    fn flush(&mut self) -> bool {
        let Some(batch) = self.first.take() else {
            return true;
        };
        let mut households = BTreeMap::<_, Vec<PersonVersion>>::new();
        for person in self.persons.drain(..) {
            let number = household_number(&person).map(canonical);
            let id = person.residence.and_then(|it| it.household());
            let order = (number, id.is_none(), id);
            households.entry(order).or_default().push(person);
        }
        // If the last person of the previous page has left since, the batch is repeated.
        let last = self.after.take().map(|it| it.person);
        let mut persons = households.values().flatten();
        let done = persons.position(|it| Some(it.person) == last);
        let sized = households.into_values().flat_map(|members| {
            let sizes = std::iter::once(members.len()).chain(std::iter::repeat(0));
            sizes.zip(members)
        });
        let mut remaining = sized.skip(done.map_or(0, |at| at + 1));
        remaining.all(|(opens, version)| {
            let person = version.person;
            let resident = Resident {
                batch,
                person,
                opens,
            };
            (self.visit)(resident, version)
        })
    }
}
