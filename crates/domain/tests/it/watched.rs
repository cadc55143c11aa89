//! A view that remembers what was asked of it.

use std::cell::{Cell, RefCell};
use std::ops::Range;

use banyan_domain::cards::{CardKey, CardValue};
use banyan_domain::indexes::{QualityCounts, Term};
use banyan_domain::sharing::directory::{DirectoryKey, DirectoryValue};
use banyan_domain::statistics::{Counts, RowKey};
use banyan_domain::{
    Cmnd, Counters, Features, FormKey, HouseholdId, HouseholdVersion, IdempotencyKey, Locality,
    LookUp, MemoryView, PersonId, PersonVersion, Pin, PinBucket, PinPage, Principal, ReformNumber,
    ShortStay, StayId, StoredOutcome, Timestamp, Units, VersionNumber, View, ViewFault,
};

pub(crate) struct Watched<'a> {
    view: &'a MemoryView,
    look_ups: RefCell<Vec<LookUp>>,
    passed: Cell<u32>,
    pub(crate) versions_read: Cell<u32>,
    pub(crate) reserved: fn(&Pin) -> bool,
}

impl<'a> Watched<'a> {
    pub(crate) fn over(view: &'a MemoryView) -> Self {
        Self {
            view,
            look_ups: RefCell::default(),
            passed: Cell::new(0),
            versions_read: Cell::new(0),
            reserved: |_| false,
        }
    }

    /// What was looked up in an index, in order.
    pub(crate) fn look_ups(&self) -> Vec<LookUp> {
        self.look_ups.borrow().clone()
    }

    /// Numbers that were passed in search of a free one.
    pub(crate) fn passed(&self) -> u32 {
        self.passed.get()
    }

    fn note(&self, look_up: LookUp) {
        self.look_ups.borrow_mut().push(look_up);
    }
}

impl View for Watched<'_> {
    fn first_by_term(&self, term: &Term) -> Result<Option<PersonId>, ViewFault> {
        self.note(LookUp::Term(*term));
        self.view.first_by_term(term)
    }

    fn others_by_term(&self, term: &Term, max: usize) -> Result<Vec<PersonId>, ViewFault> {
        self.view.others_by_term(term, max)
    }

    fn card_entry(&self, key: &CardKey) -> Result<Option<CardValue>, ViewFault> {
        self.view.card_entry(key)
    }

    fn directory_value(&self, key: &DirectoryKey) -> Result<Option<DirectoryValue>, ViewFault> {
        self.view.directory_value(key)
    }

    fn stays_of(&self, person: PersonId) -> Result<Vec<ShortStay>, ViewFault> {
        self.view.stays_of(person)
    }

    fn statistics_row(&self, row: &RowKey) -> Result<Counts, ViewFault> {
        self.note(LookUp::Statistics(*row));
        self.view.statistics_row(row)
    }

    fn quality(&self, locality: &Locality) -> Result<QualityCounts, ViewFault> {
        self.note(LookUp::Quality(*locality));
        self.view.quality(locality)
    }

    fn is_reserved(&self, pin: &Pin) -> Result<bool, ViewFault> {
        Ok((self.reserved)(pin))
    }

    fn features(&self) -> Result<Features, ViewFault> {
        self.view.features()
    }

    fn reform_index(&self, reform: ReformNumber) -> Result<Option<u64>, ViewFault> {
        self.view.reform_index(reform)
    }

    fn units(&self) -> Result<&Units, ViewFault> {
        self.view.units()
    }

    fn version(&self, person: PersonId) -> Result<Option<PersonVersion>, ViewFault> {
        self.versions_read.update(|it| it + 1);
        self.view.version(person)
    }

    fn version_at(
        &self,
        person: PersonId,
        version: VersionNumber,
    ) -> Result<Option<PersonVersion>, ViewFault> {
        self.versions_read.update(|it| it + 1);
        self.view.version_at(person, version)
    }

    fn short_stay(&self, person: PersonId, stay: StayId) -> Result<Option<ShortStay>, ViewFault> {
        self.view.short_stay(person, stay)
    }

    fn household_at(
        &self,
        household: HouseholdId,
        version: VersionNumber,
    ) -> Result<Option<HouseholdVersion>, ViewFault> {
        self.view.household_at(household, version)
    }

    fn household(&self, household: HouseholdId) -> Result<Option<HouseholdVersion>, ViewFault> {
        self.view.household(household)
    }

    fn person_by_pin(&self, pin: &Pin) -> Result<Option<PersonId>, ViewFault> {
        self.note(LookUp::Pin(*pin));
        self.view.person_by_pin(pin)
    }

    fn person_by_cmnd(&self, cmnd: &Cmnd) -> Result<Option<PersonId>, ViewFault> {
        self.note(LookUp::Cmnd(*cmnd));
        self.view.person_by_cmnd(cmnd)
    }

    fn officer(&self, principal: &Principal) -> Result<Option<PersonId>, ViewFault> {
        self.view.officer(principal)
    }

    fn person_by_form(&self, form: &FormKey) -> Result<Option<PersonId>, ViewFault> {
        self.note(LookUp::Form(form.clone()));
        self.view.person_by_form(form)
    }

    fn outcome(
        &self,
        principal: &Principal,
        key: &IdempotencyKey,
    ) -> Result<Option<StoredOutcome>, ViewFault> {
        self.note(LookUp::Outcome(principal.clone(), *key));
        self.view.outcome(principal, key)
    }

    fn stored_keys(
        &self,
        from: IdempotencyKey,
        until: Timestamp,
        count_max: usize,
    ) -> Result<Vec<(IdempotencyKey, Principal)>, ViewFault> {
        self.view.stored_keys(from, until, count_max)
    }

    fn used_in_page(&self, page: &PinPage) -> Result<u16, ViewFault> {
        self.note(LookUp::UsedInPage(*page));
        self.view.used_in_page(page)
    }

    fn full_pages(&self, bucket: &PinBucket) -> Result<u16, ViewFault> {
        self.note(LookUp::FullPages(*bucket));
        self.view.full_pages(bucket)
    }

    fn first_free_serial(
        &self,
        bucket: &PinBucket,
        serials: Range<u32>,
    ) -> Result<Option<u32>, ViewFault> {
        let found = self.view.first_free_serial(bucket, serials.clone())?;
        let passed = found.map_or(serials.end, |serial| serial + 1) - serials.start;
        self.passed.set(self.passed.get() + passed);
        Ok(found)
    }

    fn residents(&self, locality: &Locality) -> Result<u32, ViewFault> {
        self.note(LookUp::Residents(*locality));
        self.view.residents(locality)
    }

    fn counters(&self) -> Result<Counters, ViewFault> {
        self.view.counters()
    }
}
