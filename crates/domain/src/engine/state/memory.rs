//! A whole registry in memory, for models and tests.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::cards::{CardId, CardKey, CardState, CardValue};
use crate::engine::audit::AuditRecord;
use crate::engine::command::idempotency::IdempotencyKey;
use crate::engine::command::outcome::StoredOutcome;
use crate::engine::command::provenance::{FormKey, Principal};
use crate::engine::event::Event;
use crate::engine::features::Features;
use crate::engine::state::overlay::{Changes, first_keys};
use crate::engine::state::tables::Tables;
use crate::engine::state::transition::Mutation;
use crate::engine::state::view::{Counters, View, ViewFault};
use crate::indexes::{QualityCounts, Term};
use crate::person::pin::{Cmnd, Pin, PinBucket};
use crate::person::pin_page::PinPage;
use crate::person::version::PersonVersion;
use crate::residence::domicile::{Domicile, Locality};
use crate::residence::household::{HouseholdVersion, Task};
use crate::residence::moves::MoveView as _;
use crate::residence::short_stay::ShortStay;
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::statistics::{Counts, RowKey};
use crate::units::{ReformNumber, ReformRecord, Units};
use crate::values::ids::{HouseholdId, PersonId, StayId, Timestamp, VersionNumber};
use crate::values::level::FeatureLevel;
use crate::values::name::NameKey;

/// A whole registry in memory: the reference model that stores are compared with.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MemoryView {
    changes: Changes,
    features: Features,
    names: BTreeSet<(NameKey, PersonId)>,
    domiciles: BTreeSet<(Domicile, PersonId)>,
    due: BTreeSet<PersonId>,
    tasks: BTreeSet<(Task, PersonId)>,
    reforms: Vec<ReformRecord>,
    events: Vec<Event>,
    audit: Vec<AuditRecord>,
}

impl MemoryView {
    /// An empty registry.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// An empty registry at a feature level.
    #[must_use]
    pub fn at_level(level: FeatureLevel) -> Self {
        let mut view = Self::new();
        view.features.level = level;
        view
    }

    /// Sets the feature level, as an upgrade step does after [`migrate`](crate::migrate).
    pub const fn set_level(&mut self, level: FeatureLevel) {
        self.features.level = level;
    }

    /// Carries out mutations.
    pub fn absorb(&mut self, mutations: impl IntoIterator<Item = Mutation>) {
        for mutation in mutations {
            match &mutation {
                Mutation::DropOutcome { principal, key } => {
                    self.drop_outcome(principal, key);
                    continue;
                }
                Mutation::IndexName { key, person } => {
                    self.names.insert((*key, *person));
                }
                Mutation::UnindexName { key, person } => {
                    self.names.remove(&(*key, *person));
                }
                Mutation::IndexDomicile { domicile, person } => {
                    self.domiciles.insert((*domicile, *person));
                }
                Mutation::UnindexDomicile { domicile, person } => {
                    self.domiciles.remove(&(*domicile, *person));
                }
                Mutation::ListDue { person } => {
                    self.due.insert(*person);
                }
                Mutation::UnlistDue { person } => {
                    self.due.remove(person);
                }
                Mutation::ListTask { task, person } => {
                    self.tasks.insert((*task, *person));
                }
                Mutation::UnlistTask { task, person } => {
                    self.tasks.remove(&(*task, *person));
                }
                Mutation::PutReform { record, .. } => self.reforms.push(record.as_ref().clone()),
                Mutation::AppendEvent(event) => self.events.push(*event),
                Mutation::AppendAudit(record) => self.audit.push(record.as_ref().clone()),
                _ => {}
            }
            self.changes.absorb(mutation);
        }
    }

    /// All versions of a person, oldest first.
    pub fn history(&self, person: PersonId) -> impl Iterator<Item = &PersonVersion> {
        self.changes
            .versions
            .range((person, VersionNumber(0))..=(person, VersionNumber(u32::MAX)))
            .map(|(_, version)| version.as_ref())
    }

    /// All versions of all persons, in the order of person and version.
    pub fn versions(&self) -> impl Iterator<Item = &PersonVersion> {
        self.changes.versions.values().map(AsRef::as_ref)
    }

    /// Persons whose newest version has this name and birth date, as far as the key tells.
    pub fn by_name(&self, key: NameKey) -> impl Iterator<Item = PersonId> {
        self.names
            .range((key, PersonId(0))..=(key, PersonId(u64::MAX)))
            .map(|(_, person)| *person)
    }

    /// Everybody who is listed under a domicile, in the order of unit, household and person.
    pub fn domiciles(&self) -> impl Iterator<Item = &(Domicile, PersonId)> {
        self.domiciles.iter()
    }

    /// Who is to get a number: a first one, or another one.
    #[must_use]
    pub fn due(&self) -> &BTreeSet<PersonId> {
        &self.due
    }

    /// All versions of all households, in the order of household and version.
    pub fn households(&self) -> impl Iterator<Item = &HouseholdVersion> {
        self.changes.households.values().map(AsRef::as_ref)
    }

    /// All versions of all short stays, in the order of person, stay and version.
    pub fn short_stays(&self) -> impl Iterator<Item = &ShortStay> {
        self.changes.stays.values().map(AsRef::as_ref)
    }

    /// What offices have to look at, each with the person under whom it is listed.
    #[must_use]
    pub fn tasks(&self) -> &BTreeSet<(Task, PersonId)> {
        &self.tasks
    }

    /// All reforms of the administrative units, in their order.
    #[must_use]
    pub fn reforms(&self) -> &[ReformRecord] {
        &self.reforms
    }

    /// All events, in the order of their sequence.
    #[must_use]
    pub fn events(&self) -> &[Event] {
        &self.events
    }

    /// All audit records, in the order of the decisions.
    #[must_use]
    pub fn audit(&self) -> &[AuditRecord] {
        &self.audit
    }

    /// Outcomes that are stored under idempotency keys, in the order of key and principal.
    pub fn outcomes(&self) -> impl Iterator<Item = (IdempotencyKey, &Principal, &StoredOutcome)> {
        self.changes.outcomes.iter().flat_map(|(key, outcomes)| {
            let each = outcomes.iter();
            each.filter_map(|(principal, stored)| Some((*key, principal, stored.as_deref()?)))
        })
    }

    fn drop_outcome(&mut self, principal: &Principal, key: &IdempotencyKey) {
        if let Some(outcomes) = self.changes.outcomes.get_mut(key) {
            outcomes.remove(principal);
            if outcomes.is_empty() {
                self.changes.outcomes.remove(key);
            }
        }
    }
}

impl View for MemoryView {
    fn directory_value(&self, key: &DirectoryKey) -> Result<Option<DirectoryValue>, ViewFault> {
        Ok(self.changes.directory.get(key).cloned().flatten())
    }

    fn card_entry(&self, key: &CardKey) -> Result<Option<CardValue>, ViewFault> {
        Ok(self.changes.cards.get(key).cloned().flatten())
    }

    fn first_by_term(&self, term: &Term) -> Result<Option<PersonId>, ViewFault> {
        Ok(self.changes.first_by_term.get(term).copied())
    }

    fn others_by_term(&self, term: &Term, max: usize) -> Result<Vec<PersonId>, ViewFault> {
        Ok(self.changes.others_by_term(term).take(max).collect())
    }

    fn statistics_row(&self, row: &RowKey) -> Result<Counts, ViewFault> {
        Ok(self
            .changes
            .statistics
            .get(row)
            .cloned()
            .unwrap_or_default())
    }

    fn quality(&self, locality: &Locality) -> Result<QualityCounts, ViewFault> {
        Ok(self
            .changes
            .quality
            .get(locality)
            .cloned()
            .unwrap_or_default())
    }

    fn features(&self) -> Result<Features, ViewFault> {
        Ok(self.features)
    }

    fn reform_index(&self, reform: ReformNumber) -> Result<Option<u64>, ViewFault> {
        Ok(self.changes.reform_indexes.get(&reform).copied())
    }

    fn units(&self) -> Result<&Units, ViewFault> {
        Ok(self.changes.units.as_ref().unwrap_or(Units::first()))
    }

    fn version(&self, person: PersonId) -> Result<Option<PersonVersion>, ViewFault> {
        Ok(self.changes.newest(person).cloned())
    }

    fn version_at(
        &self,
        person: PersonId,
        version: VersionNumber,
    ) -> Result<Option<PersonVersion>, ViewFault> {
        Ok(self.changes.version_at(person, version).cloned())
    }

    fn household(&self, household: HouseholdId) -> Result<Option<HouseholdVersion>, ViewFault> {
        Ok(self.changes.household(household).cloned())
    }

    fn short_stay(&self, person: PersonId, stay: StayId) -> Result<Option<ShortStay>, ViewFault> {
        Ok(self.changes.short_stay(person, stay).cloned())
    }

    fn household_at(
        &self,
        household: HouseholdId,
        version: VersionNumber,
    ) -> Result<Option<HouseholdVersion>, ViewFault> {
        Ok(self
            .changes
            .households
            .get(&(household, version))
            .map(|it| HouseholdVersion::clone(it)))
    }

    fn stays_of(&self, person: PersonId) -> Result<Vec<ShortStay>, ViewFault> {
        Ok(self.changes.stays_over(person, Vec::new()))
    }

    fn person_by_pin(&self, pin: &Pin) -> Result<Option<PersonId>, ViewFault> {
        Ok(self.changes.pins.get(pin).copied())
    }

    fn person_by_cmnd(&self, cmnd: &Cmnd) -> Result<Option<PersonId>, ViewFault> {
        Ok(self.changes.cmnds.get(cmnd).copied().flatten())
    }

    fn officer(&self, principal: &Principal) -> Result<Option<PersonId>, ViewFault> {
        Ok(self.changes.officers.get(principal).copied().flatten())
    }

    fn person_by_form(&self, form: &FormKey) -> Result<Option<PersonId>, ViewFault> {
        Ok(self.changes.forms.get(form).copied().flatten())
    }

    fn outcome(
        &self,
        principal: &Principal,
        key: &IdempotencyKey,
    ) -> Result<Option<StoredOutcome>, ViewFault> {
        Ok(self.changes.outcome(principal, key).flatten().cloned())
    }

    fn stored_keys(
        &self,
        from: IdempotencyKey,
        until: Timestamp,
        count_max: usize,
    ) -> Result<Vec<(IdempotencyKey, Principal)>, ViewFault> {
        let keys = self.changes.keys_from(from);
        let keys = keys.map(|(key, principal, _)| (key, principal.clone()));
        Ok(first_keys(keys, until, count_max))
    }

    fn used_in_page(&self, page: &PinPage) -> Result<u16, ViewFault> {
        Ok(self.changes.pages.get(page).copied().unwrap_or_default())
    }

    fn full_pages(&self, bucket: &PinBucket) -> Result<u16, ViewFault> {
        let pages = self.changes.full_pages.get(bucket);
        Ok(pages.copied().unwrap_or_default())
    }

    fn first_free_serial(
        &self,
        bucket: &PinBucket,
        mut serials: Range<u32>,
    ) -> Result<Option<u32>, ViewFault> {
        let pins = &self.changes.pins;
        Ok(serials.find(|serial| !pins.contains_key(&Pin::in_bucket(*bucket, *serial))))
    }

    fn residents(&self, locality: &Locality) -> Result<u32, ViewFault> {
        let residents = self.changes.residents.get(locality);
        Ok(residents.copied().unwrap_or_default())
    }

    fn counters(&self) -> Result<Counters, ViewFault> {
        Ok(self.changes.counters.unwrap_or_default())
    }
}

impl Tables for MemoryView {
    fn visit_table(
        &self,
        like: &DirectoryKey,
        visit: &mut dyn FnMut(DirectoryValue) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        let table = |key: &DirectoryKey| {
            let is_replaced = matches!(
                key,
                DirectoryKey::Draft(.., Some(_)) | DirectoryKey::Entry(.., Some(_))
            );
            (std::mem::discriminant(key), is_replaced)
        };
        let entries = self
            .changes
            .directory
            .iter()
            .filter(|it| table(it.0) == table(like));
        visit_all(entries.filter_map(|it| it.1.clone()), visit)
    }

    fn visit_requesters(
        &self,
        visit: &mut dyn FnMut(PersonId) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        let records = self
            .changes
            .directory
            .iter()
            .filter_map(|entry| match entry {
                (DirectoryKey::Correction(record, None), Some(_)) => Some(*record),
                _ => None,
            });
        visit_all(records, visit)
    }

    fn visit_move_numbers(
        &self,
        visit: &mut dyn FnMut(u32) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        visit_all(1..=self.last_move()?, visit)
    }

    fn card_files(
        &self,
        states: &[CardState],
        _: Timestamp,
    ) -> Result<Vec<(CardState, CardId)>, ViewFault> {
        let files = self.changes.cards.values().filter_map(|value| match value {
            Some(CardValue::Card(it)) if states.contains(&it.state) => Some((it.state, it.id)),
            _ => None,
        });
        Ok(files.collect())
    }

    fn officer_records(&self) -> Result<Vec<PersonId>, ViewFault> {
        Ok(self.changes.officers.values().flatten().copied().collect())
    }
}

fn visit_all<T>(
    items: impl Iterator<Item = T>,
    visit: impl FnMut(T) -> Result<bool, ViewFault>,
) -> Result<(), ViewFault> {
    let stop = items.map(visit).find(|it| *it != Ok(true));
    stop.transpose().map(drop)
}
