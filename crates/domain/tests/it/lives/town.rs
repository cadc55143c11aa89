//! What a user can see of a small registry at one moment.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use banyan_domain::cards::{Card, CardId, CardKey, CardView as _};
use banyan_domain::{
    CalendarDate, DeathKind, FeatureLevel, HouseholdId, HouseholdVersion, Link, MemoryView,
    PersonData, PersonId, PersonVersion, Pin, Place, RelationshipRole, Task, TaskKind,
    TemporaryStay, View as _, WardCode, differing,
};

/// The wards in which people live. A reform merges the second into the first.
pub(crate) const WARDS: [&str; 4] = [
    "40/412/16663",
    "40/412/16666",
    "40/412/16669",
    "01/001/00004",
];
/// Births are registered here, and nobody lives here.
pub(crate) const BIRTHPLACE: &str = "40/412/16672";

#[derive(Clone, Default)]
pub(crate) struct Town {
    /// The newest version of each record, in the order of registration.
    pub(crate) records: Vec<Rc<PersonVersion>>,
    pub(crate) households: BTreeMap<HouseholdId, Rc<HouseholdVersion>>,
    pub(crate) cards: Vec<Card>,
    pub(crate) tasks: BTreeSet<(Task, PersonId)>,
    pub(crate) wards_merged: bool,
    pub(crate) level: FeatureLevel,
    /// The records that have ever named a spouse without a PIN.
    pub(crate) married_unlinked: BTreeSet<PersonId>,
    /// The present and former names of each record.
    pub(crate) names: BTreeSet<(PersonId, String)>,
    /// The record to which each PIN was issued.
    pins: BTreeMap<Pin, PersonId>,
}

impl Town {
    /// The town as it is now. Unchanged records are shared with `self`.
    pub(crate) fn refreshed(&self, view: &MemoryView) -> Self {
        let files = 1..=view.card_number(&CardKey::Total).unwrap();
        let mut changes = view.reforms().iter().flat_map(|it| &it.reform.units);
        let mut town = Self {
            records: self.records.clone(),
            households: self.households.clone(),
            cards: files
                .map(|id| view.referenced_card(CardId(id)).unwrap())
                .collect(),
            tasks: view.tasks().clone(),
            wards_merged: changes.any(|it| it.heir_of.len() > 1),
            level: view.features().unwrap().level,
            pins: self.pins.clone(),
            names: self.names.clone(),
            married_unlinked: self.married_unlinked.clone(),
        };
        for version in view.versions() {
            match town.records.get_mut(version.person.0 as usize - 1) {
                Some(known) if known.version >= version.version => continue,
                Some(known) => *known = version.clone().into(),
                None => town.records.push(version.clone().into()),
            }
            if version.data.spouse.iter().any(|it| it.pin.is_none()) {
                town.married_unlinked.insert(version.person);
            }
            town.names
                .insert((version.person, version.data.name.full()));
            town.pins
                .extend(version.pin.map(|pin| (pin, version.person)));
        }
        for id in (1..).map(HouseholdId) {
            let Some(household) = view.household(id).unwrap() else {
                break;
            };
            town.households.insert(id, household.into());
        }
        town
    }

    pub(crate) fn record(&self, person: PersonId) -> &PersonVersion {
        &self.records[person.0 as usize - 1]
    }

    /// The record, or the one into which it was merged.
    pub(crate) fn kept(&self, person: PersonId) -> &PersonVersion {
        self.record(self.record(person).merged_into().unwrap_or(person))
    }

    pub(crate) fn holder(&self, pin: Pin) -> Option<&PersonVersion> {
        Some(self.kept(*self.pins.get(&pin)?))
    }

    /// The records that are neither merged away nor voided.
    pub(crate) fn open(&self) -> impl Iterator<Item = &PersonVersion> {
        self.records
            .iter()
            .map(Rc::as_ref)
            .filter(|it| !it.is_closed())
    }

    pub(crate) fn household(&self, of: &PersonVersion) -> Option<&HouseholdVersion> {
        Some(&self.households[&of.residence?.household()?])
    }

    pub(crate) fn cards_of(&self, person: PersonId) -> impl Iterator<Item = &Card> {
        self.cards
            .iter()
            .filter(move |it| self.kept(it.person).person == person)
    }

    /// Whether a task asks an officer to look at the person's family.
    pub(crate) fn is_queried(&self, person: PersonId) -> bool {
        self.tasks
            .iter()
            .any(|(task, whose)| *whose == person && task.kind == TaskKind::FormsDisagree)
    }

    /// Whether two persons share a linked parent, or name the same mother who has no record.
    pub(crate) fn are_siblings(&self, one: &PersonVersion, other: &PersonVersion) -> bool {
        let parents = |of| kin(of, RelationshipRole::Parent);
        let mother = one.data.mother.as_ref().and_then(|it| it.pin);
        parents(one).any(|parent| parents(other).any(|it| it == parent))
            || one.data.mother == other.data.mother
                && mother.is_some_and(|pin| self.holder(pin).is_none())
    }

    /// The ward in which a place lies today.
    pub(crate) fn ward(&self, place: &Place) -> Option<WardCode> {
        match place.ward?.as_str() {
            "16666" if self.wards_merged => WardCode::new("16663").ok(),
            _ => place.ward,
        }
    }
}

pub(crate) fn is_dead(person: &PersonVersion) -> bool {
    person.death.iter().any(|it| it.kind == DeathKind::Deceased)
}

/// A person's links of one kind, including those that have ended.
pub(crate) fn links(of: &PersonVersion, tie: RelationshipRole) -> impl Iterator<Item = &Link> {
    of.links.iter().filter(move |it| it.tie == tie)
}

/// The persons with whom a link of one kind holds.
pub(crate) fn kin(of: &PersonVersion, tie: RelationshipRole) -> impl Iterator<Item = PersonId> {
    links(of, tie).filter(|it| it.holds()).map(|it| it.person)
}

/// The fields in which what was true `today` differs from the record. A stay counts only while it
/// is in force, and an entry for a later day may already have changed its last day and its host.
pub(crate) fn differing_today(
    view: &MemoryView,
    truth: &PersonData,
    record: &PersonVersion,
    today: CalendarDate,
) -> Vec<&'static str> {
    let mut data = PersonData::clone(&record.data);
    for stay in [&mut data.temporary_residence, &mut data.temporary_absence] {
        *stay = stay
            .as_ref()
            .and_then(|it| it.on(today))
            .map(TemporaryStay::alone);
    }
    let start = |data: &PersonData| {
        let stay = data.temporary_residence.as_ref();
        stay.map(|it| (it.place().clone(), it.from()))
    };
    let mut versions = record.all_records().flat_map(|it| view.history(it));
    if versions.any(|it| it.since > Some(today)) && start(&data) == start(truth) {
        data.temporary_residence
            .clone_from(&truth.temporary_residence);
    }
    differing(truth, &data).collect()
}
