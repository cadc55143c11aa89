//! Pending changes of a batch laid over a view.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::{Arc, Mutex, PoisonError};

use banyan_seeded_bugs::{SeededBug, planted};

use crate::cards::{CardKey, CardValue};
use crate::engine::command::idempotency::IdempotencyKey;
use crate::engine::command::outcome::StoredOutcome;
use crate::engine::command::provenance::{FormKey, Principal};
use crate::engine::features::Features;
use crate::engine::state::table::Table;
use crate::engine::state::transition::Mutation;
use crate::engine::state::view::{Counters, View, ViewFault};
use crate::indexes::{QualityCounts, Term};
use crate::person::pin::{Cmnd, Pin, PinBucket};
use crate::person::pin_page::PinPage;
use crate::person::version::PersonVersion;
use crate::residence::domicile::Locality;
use crate::residence::household::HouseholdVersion;
use crate::residence::short_stay::ShortStay;
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::statistics::{Counts, RowKey};
use crate::units::{ReformNumber, Units};
use crate::values::ids::{HouseholdId, PersonId, StayId, Timestamp, VersionNumber};

/// Stored versions that an overlay keeps decoded. Forms of one family mostly arrive together.
const DECODED_MAX: usize = 256;

/// Versions read from the base. `None` stands for the newest.
type Decoded = BTreeMap<(PersonId, Option<VersionNumber>), Box<PersonVersion>>;

/// What a list of mutations says about the keys it touched.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Changes {
    pub(crate) versions: BTreeMap<(PersonId, VersionNumber), Box<PersonVersion>>,
    pub(crate) households: BTreeMap<(HouseholdId, VersionNumber), Box<HouseholdVersion>>,
    pub(crate) stays: BTreeMap<(PersonId, StayId, VersionNumber), Box<ShortStay>>,
    pub(crate) pins: Table<Pin, PersonId>,
    pub(crate) pages: Table<PinPage, u16>,
    pub(crate) full_pages: BTreeMap<PinBucket, u16>,
    pub(crate) cmnds: Table<Cmnd, Option<PersonId>>,
    pub(crate) forms: Table<FormKey, Option<PersonId>>,
    pub(crate) officers: BTreeMap<Principal, Option<PersonId>>,
    pub(crate) residents: Table<Locality, u32>,
    /// None: dropped.
    pub(crate) outcomes: BTreeMap<IdempotencyKey, BTreeMap<Principal, Option<Box<StoredOutcome>>>>,
    pub(crate) directory: BTreeMap<DirectoryKey, Option<DirectoryValue>>,
    pub(crate) cards: BTreeMap<CardKey, Option<CardValue>>,
    pub(crate) first_by_term: Table<Term, PersonId>,
    others_by_term: BTreeMap<Term, BTreeSet<PersonId>>,
    pub(crate) quality: Table<Locality, QualityCounts>,
    pub(crate) statistics: Table<RowKey, Counts>,
    pub(crate) units: Option<Arc<Units>>,
    pub(crate) reform_indexes: BTreeMap<ReformNumber, u64>,
    pub(crate) counters: Option<Counters>,
}

impl Changes {
    pub(crate) fn absorb(&mut self, mutation: Mutation) {
        match mutation {
            Mutation::PutVersion(version) => {
                self.versions
                    .insert((version.person, version.version), version);
            }
            Mutation::PutHousehold(version) => {
                self.households
                    .insert((version.household, version.version), version);
            }
            Mutation::PutShortStay(stay) => {
                self.stays
                    .insert((stay.person, stay.stay, stay.version), stay);
            }
            Mutation::BindPin { pin, person } => {
                self.pins.insert(pin, person);
            }
            Mutation::CountPage { page, used } => {
                self.pages.insert(page, used);
            }
            Mutation::CountFullPages { bucket, pages } => {
                self.full_pages.insert(bucket, pages);
            }
            Mutation::BindCmnd { cmnd, person } => {
                self.cmnds.insert(cmnd, Some(person));
            }
            Mutation::UnbindCmnd { cmnd } => {
                self.cmnds.insert(cmnd, None);
            }
            Mutation::BindForm { form, person } => {
                self.forms.insert(form, Some(person));
            }
            Mutation::UnbindForm { form } => {
                self.forms.insert(form, None);
            }
            Mutation::BindOfficer { principal, person } => {
                self.officers.insert(principal, Some(person));
            }
            Mutation::UnbindOfficer { principal } => {
                self.officers.insert(principal, None);
            }
            Mutation::CountResidents {
                locality,
                residents,
            } => {
                self.residents.insert(locality, residents);
            }
            Mutation::PutOutcome {
                principal,
                key,
                stored,
            } => {
                self.outcomes
                    .entry(key)
                    .or_default()
                    .insert(principal, Some(stored));
            }
            Mutation::DropOutcome { principal, key } => {
                self.outcomes
                    .entry(key)
                    .or_default()
                    .insert(principal, None);
            }
            Mutation::SetDirectory(key, value) => {
                self.directory.insert(key, value);
            }
            Mutation::SetCardEntry(key, value) => {
                self.cards.insert(key, value);
            }
            Mutation::AddTerm {
                term,
                person,
                is_first: true,
            } => {
                self.first_by_term.insert(term, person);
            }
            Mutation::AddTerm { term, person, .. } => {
                self.others_by_term.entry(term).or_default().insert(person);
            }
            Mutation::CountQuality { locality, counts } => {
                self.quality.insert(locality, counts);
            }
            Mutation::SetStatisticsRow(row, counts) => {
                self.statistics.insert(row, counts);
            }
            Mutation::PutReform { record, units } => {
                self.reform_indexes
                    .insert(record.number, record.provenance.position.index);
                self.units = Some(units);
            }
            Mutation::WithdrawReform { units, .. } => self.units = Some(units),
            Mutation::PutCounters(counters) => self.counters = Some(counters),
            // Apply reads none of these.
            Mutation::IndexName { .. }
            | Mutation::SetSearchEntry(..)
            | Mutation::UnindexName { .. }
            | Mutation::IndexDomicile { .. }
            | Mutation::UnindexDomicile { .. }
            | Mutation::ListDue { .. }
            | Mutation::UnlistDue { .. }
            | Mutation::ListTask { .. }
            | Mutation::UnlistTask { .. }
            | Mutation::AppendEvent(_)
            | Mutation::AppendAudit(_) => {}
        }
    }

    pub(crate) fn others_by_term(&self, term: &Term) -> impl Iterator<Item = PersonId> {
        self.others_by_term.get(term).into_iter().flatten().copied()
    }

    pub(crate) fn newest(&self, person: PersonId) -> Option<&PersonVersion> {
        let versions = (person, VersionNumber(0))..=(person, VersionNumber(u32::MAX));
        let (_, newest) = self.versions.range(versions).next_back()?;
        Some(newest)
    }

    pub(crate) fn household(&self, household: HouseholdId) -> Option<&HouseholdVersion> {
        let versions = (household, VersionNumber(0))..=(household, VersionNumber(u32::MAX));
        let (_, newest) = self.households.range(versions).next_back()?;
        Some(newest)
    }

    pub(crate) fn short_stay(&self, person: PersonId, stay: StayId) -> Option<&ShortStay> {
        let all = [0, u32::MAX].map(|version| (person, stay, VersionNumber(version)));
        let (_, newest) = self.stays.range(all[0]..=all[1]).next_back()?;
        Some(newest)
    }

    /// Returns the newest version of each of a record's stays, given the stored ones.
    pub(crate) fn stays_over(&self, person: PersonId, mut stays: Vec<ShortStay>) -> Vec<ShortStay> {
        let [first, end] = [0, u64::MAX].map(|stay| (person, StayId(stay), VersionNumber(0)));
        stays.extend(
            self.stays
                .range(first..end)
                .map(|it| ShortStay::clone(it.1)),
        );
        stays.sort_by_key(|it| std::cmp::Reverse((it.stay, it.version)));
        stays.dedup_by_key(|it| it.stay);
        stays
    }

    pub(crate) fn version_at(
        &self,
        person: PersonId,
        version: VersionNumber,
    ) -> Option<&PersonVersion> {
        self.versions.get(&(person, version)).map(AsRef::as_ref)
    }

    /// What stands under the key; none inside if it was dropped, none outside if it was not touched.
    pub(crate) fn outcome(
        &self,
        principal: &Principal,
        key: &IdempotencyKey,
    ) -> Option<Option<&StoredOutcome>> {
        let stored = self.outcomes.get(key)?.get(principal)?;
        Some(stored.as_ref().map(AsRef::as_ref))
    }

    /// Keys from `from` on, in order, each with whether its outcome was dropped.
    pub(crate) fn keys_from(
        &self,
        from: IdempotencyKey,
    ) -> impl Iterator<Item = (IdempotencyKey, &Principal, bool)> {
        self.outcomes.range(from..).flat_map(|(key, outcomes)| {
            let each = outcomes.iter();
            each.map(|(principal, stored)| (*key, principal, stored.is_none()))
        })
    }
}

/// A view with the pending mutations of a batch on top, so that a command sees what its neighbours before it did.
///
/// Any grouping of the same log into batches gives the same bytes: that is the contract with the store.
pub struct OverlayView<'a> {
    base: &'a dyn View,
    changes: Changes,
    decoded: Mutex<Decoded>,
    households: Mutex<BTreeMap<(HouseholdId, Option<VersionNumber>), HouseholdVersion>>,
}

impl<'a> OverlayView<'a> {
    /// A view without changes yet.
    pub fn new(base: &'a dyn View) -> Self {
        Self {
            base,
            changes: Changes::default(),
            decoded: Mutex::default(),
            households: Mutex::default(),
        }
    }

    /// Lays the mutations of one transition on top.
    pub fn absorb(&mut self, mutations: impl IntoIterator<Item = Mutation>) {
        for mutation in mutations {
            self.changes.absorb(mutation);
        }
    }

    /// The last value of each [total](Mutation::is_total) that was absorbed.
    pub fn into_totals(self) -> impl Iterator<Item = Mutation> {
        let changes = self.changes;
        let residents = changes
            .residents
            .into_entries()
            .map(|(locality, residents)| Mutation::CountResidents {
                locality,
                residents,
            });
        let quality = changes
            .quality
            .into_entries()
            .map(|(locality, counts)| Mutation::CountQuality { locality, counts });
        let statistics = changes
            .statistics
            .into_entries()
            .map(|(row, counts)| Mutation::SetStatisticsRow(row, counts));
        residents
            .chain(quality)
            .chain(statistics)
            .chain(changes.counters.map(Mutation::PutCounters))
    }

    /// A household in the base, by default its newest version.
    fn stored_household(
        &self,
        id: HouseholdId,
        version: Option<VersionNumber>,
    ) -> Result<Option<HouseholdVersion>, ViewFault> {
        let mut decoded = self
            .households
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = decoded.get(&(id, version)) {
            return Ok(Some(known.clone()));
        }
        let read = version.map_or_else(
            || self.base.household(id),
            |it| self.base.household_at(id, it),
        )?;
        if decoded.len() == DECODED_MAX {
            decoded.clear();
        }
        decoded.extend(read.clone().map(|it| ((id, version), it)));
        Ok(read)
    }

    /// A version in the base, by default its newest.
    fn stored(
        &self,
        person: PersonId,
        version: Option<VersionNumber>,
    ) -> Result<Option<PersonVersion>, ViewFault> {
        let mut decoded = self.decoded.lock().unwrap_or_else(PoisonError::into_inner);
        let newest = || {
            decoded
                .get(&(person, None))
                .filter(|it| Some(it.version) == version)
        };
        if let Some(known) = decoded.get(&(person, version)).or_else(newest) {
            return Ok(Some(PersonVersion::clone(known)));
        }
        let read = match version {
            Some(version) => self.base.version_at(person, version)?,
            None => self.base.version(person)?,
        };
        if let Some(read) = &read {
            // An earlier version displaces nothing, or a long history would evict its own start.
            if version.is_none() && decoded.len() == DECODED_MAX {
                decoded.clear();
            }
            if decoded.len() < DECODED_MAX {
                decoded.insert((person, version), Box::new(read.clone()));
            }
        }
        Ok(read)
    }
}

impl View for OverlayView<'_> {
    fn directory_value(&self, key: &DirectoryKey) -> Result<Option<DirectoryValue>, ViewFault> {
        match self.changes.directory.get(key) {
            Some(value) => Ok(value.clone()),
            None => self.base.directory_value(key),
        }
    }

    fn card_entry(&self, key: &CardKey) -> Result<Option<CardValue>, ViewFault> {
        match self.changes.cards.get(key) {
            Some(value) => Ok(value.clone()),
            None => self.base.card_entry(key),
        }
    }

    fn first_by_term(&self, term: &Term) -> Result<Option<PersonId>, ViewFault> {
        match self.changes.first_by_term.get(term) {
            Some(person) => Ok(Some(*person)),
            None => self.base.first_by_term(term),
        }
    }

    fn others_by_term(&self, term: &Term, max: usize) -> Result<Vec<PersonId>, ViewFault> {
        // A term gets its first person once, before any other.
        if self.changes.first_by_term.contains_key(term) {
            return Ok(self.changes.others_by_term(term).take(max).collect());
        }
        let mut persons = BTreeSet::from_iter(self.base.others_by_term(term, max)?);
        persons.extend(self.changes.others_by_term(term).take(max));
        Ok(persons.into_iter().take(max).collect())
    }

    fn statistics_row(&self, row: &RowKey) -> Result<Counts, ViewFault> {
        match self.changes.statistics.get(row) {
            Some(counts) => Ok(counts.clone()),
            None => self.base.statistics_row(row),
        }
    }

    fn quality(&self, locality: &Locality) -> Result<QualityCounts, ViewFault> {
        match self.changes.quality.get(locality) {
            Some(counts) => Ok(counts.clone()),
            None => self.base.quality(locality),
        }
    }

    fn is_reserved(&self, pin: &Pin) -> Result<bool, ViewFault> {
        Ok(self
            .changes
            .directory
            .contains_key(&DirectoryKey::Reserved(*pin))
            || self.base.is_reserved(pin)?)
    }

    fn features(&self) -> Result<Features, ViewFault> {
        self.base.features()
    }

    fn reform_index(&self, reform: ReformNumber) -> Result<Option<u64>, ViewFault> {
        match self.changes.reform_indexes.get(&reform) {
            Some(index) => Ok(Some(*index)),
            None => self.base.reform_index(reform),
        }
    }

    fn units(&self) -> Result<&Units, ViewFault> {
        match &self.changes.units {
            Some(units) if !planted(SeededBug::ReformNotSeen) => Ok(units),
            _ => self.base.units(),
        }
    }

    fn version(&self, person: PersonId) -> Result<Option<PersonVersion>, ViewFault> {
        match self.changes.newest(person) {
            Some(version) => Ok(Some(version.clone())),
            None => self.stored(person, None),
        }
    }

    fn version_at(
        &self,
        person: PersonId,
        version: VersionNumber,
    ) -> Result<Option<PersonVersion>, ViewFault> {
        match self.changes.version_at(person, version) {
            Some(version) => Ok(Some(version.clone())),
            None => self.stored(person, Some(version)),
        }
    }

    fn household(&self, household: HouseholdId) -> Result<Option<HouseholdVersion>, ViewFault> {
        match self.changes.household(household) {
            Some(version) => Ok(Some(version.clone())),
            None => self.stored_household(household, None),
        }
    }

    fn short_stay(&self, person: PersonId, stay: StayId) -> Result<Option<ShortStay>, ViewFault> {
        match self.changes.short_stay(person, stay) {
            Some(stay) => Ok(Some(stay.clone())),
            None => self.base.short_stay(person, stay),
        }
    }

    fn household_at(
        &self,
        household: HouseholdId,
        version: VersionNumber,
    ) -> Result<Option<HouseholdVersion>, ViewFault> {
        match self.changes.households.get(&(household, version)) {
            Some(it) => Ok(Some(HouseholdVersion::clone(it))),
            None => self.stored_household(household, Some(version)),
        }
    }

    fn stays_of(&self, person: PersonId) -> Result<Vec<ShortStay>, ViewFault> {
        Ok(self.changes.stays_over(person, self.base.stays_of(person)?))
    }

    fn person_by_pin(&self, pin: &Pin) -> Result<Option<PersonId>, ViewFault> {
        match self.changes.pins.get(pin) {
            Some(person) => Ok(Some(*person)),
            None => self.base.person_by_pin(pin),
        }
    }

    fn person_by_cmnd(&self, cmnd: &Cmnd) -> Result<Option<PersonId>, ViewFault> {
        match self.changes.cmnds.get(cmnd) {
            Some(person) => Ok(*person),
            None => self.base.person_by_cmnd(cmnd),
        }
    }

    fn officer(&self, principal: &Principal) -> Result<Option<PersonId>, ViewFault> {
        match self.changes.officers.get(principal) {
            Some(person) => Ok(*person),
            None => self.base.officer(principal),
        }
    }

    fn person_by_form(&self, form: &FormKey) -> Result<Option<PersonId>, ViewFault> {
        match self.changes.forms.get(form) {
            Some(person) => Ok(*person),
            None => self.base.person_by_form(form),
        }
    }

    fn outcome(
        &self,
        principal: &Principal,
        key: &IdempotencyKey,
    ) -> Result<Option<StoredOutcome>, ViewFault> {
        match self.changes.outcome(principal, key) {
            Some(stored) => Ok(stored.cloned()),
            None => self.base.outcome(principal, key),
        }
    }

    fn stored_keys(
        &self,
        from: IdempotencyKey,
        until: Timestamp,
        count_max: usize,
    ) -> Result<Vec<(IdempotencyKey, Principal)>, ViewFault> {
        let dropped: BTreeSet<_> = self
            .changes
            .keys_from(from)
            .filter(|(.., gone)| *gone)
            .collect();
        // However many of the first keys were dropped here, enough others are among these.
        let base = self
            .base
            .stored_keys(from, until, count_max.saturating_add(dropped.len()))?;
        let mut keys: BTreeSet<_> = base
            .into_iter()
            .filter(|(key, principal)| !dropped.contains(&(*key, principal, true)))
            .collect();
        let pending = self.changes.keys_from(from).filter(|(.., gone)| !*gone);
        let pending = pending.map(|(key, principal, _)| (key, principal.clone()));
        keys.extend(first_keys(pending, until, count_max));
        Ok(first_keys(keys.into_iter(), until, count_max))
    }

    fn used_in_page(&self, page: &PinPage) -> Result<u16, ViewFault> {
        match self.changes.pages.get(page) {
            Some(used) => Ok(*used),
            None => self.base.used_in_page(page),
        }
    }

    fn full_pages(&self, bucket: &PinBucket) -> Result<u16, ViewFault> {
        match self.changes.full_pages.get(bucket) {
            Some(pages) => Ok(*pages),
            None => self.base.full_pages(bucket),
        }
    }

    fn first_free_serial(
        &self,
        bucket: &PinBucket,
        serials: Range<u32>,
    ) -> Result<Option<u32>, ViewFault> {
        // Each round that does not end here passes one pending number, and none is met twice.
        let mut rest = serials;
        while let Some(serial) = self.base.first_free_serial(bucket, rest.clone())? {
            let pin = Pin::in_bucket(*bucket, serial);
            if !self.changes.pins.contains_key(&pin) {
                return Ok(Some(serial));
            }
            rest.start = serial + 1;
        }
        Ok(None)
    }

    fn residents(&self, locality: &Locality) -> Result<u32, ViewFault> {
        match self.changes.residents.get(locality) {
            Some(residents) => Ok(*residents),
            None => self.base.residents(locality),
        }
    }

    fn counters(&self) -> Result<Counters, ViewFault> {
        match self.changes.counters {
            Some(counters) => Ok(counters),
            None => self.base.counters(),
        }
    }
}

/// The keys made before `until` and the first that was not; at most `count_max`.
pub(crate) fn first_keys(
    keys: impl Iterator<Item = (IdempotencyKey, Principal)>,
    until: Timestamp,
    count_max: usize,
) -> Vec<(IdempotencyKey, Principal)> {
    let mut first = Vec::new();
    for key in keys.take(count_max) {
        let last = key.0.made() >= until;
        first.push(key);
        if last {
            break;
        }
    }
    first
}
