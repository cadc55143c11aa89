//! A view that notes whose records a command is judged against.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::Range;

use super::view::{Counters, View, ViewFault};
use crate::cards::{CardKey, CardValue};
use crate::indexes::{QualityCounts, Term};
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::statistics::{Counts, RowKey};
use crate::{
    Cmnd, Features, FormKey, HouseholdId, HouseholdVersion, IdempotencyKey, Locality, PersonId,
    PersonVersion, Pin, PinBucket, PinPage, Principal, ReformNumber, ShortStay, StayId,
    StoredOutcome, Timestamp, Units, VersionNumber,
};

/// Passes every read to another view, and notes the persons whose versions are read.
pub struct Recording<'a> {
    view: &'a dyn View,
    persons: RefCell<BTreeSet<PersonId>>,
}

impl<'a> Recording<'a> {
    /// Starts with no persons.
    pub const fn new(view: &'a dyn View) -> Self {
        Self {
            view,
            persons: RefCell::new(BTreeSet::new()),
        }
    }

    /// The persons whose versions were asked for.
    pub fn into_persons(self) -> BTreeSet<PersonId> {
        self.persons.into_inner()
    }
}

macro_rules! forward {
    ($($name:ident($($argument:ident: $kind:ty),*) -> $result:ty;)+) => {$(
        fn $name(&self, $($argument: $kind),*) -> Result<$result, ViewFault> {
            self.view.$name($($argument),*)
        }
    )+};
}

#[deny(clippy::missing_trait_methods)]
impl View for Recording<'_> {
    fn version(&self, person: PersonId) -> Result<Option<PersonVersion>, ViewFault> {
        self.persons.borrow_mut().insert(person);
        self.view.version(person)
    }

    fn version_at(
        &self,
        person: PersonId,
        version: VersionNumber,
    ) -> Result<Option<PersonVersion>, ViewFault> {
        self.persons.borrow_mut().insert(person);
        self.view.version_at(person, version)
    }

    forward! {
        units() -> &Units;
        reform_index(reform: ReformNumber) -> Option<u64>;
        household(household: HouseholdId) -> Option<HouseholdVersion>;
        first_household(household: HouseholdId) -> Option<HouseholdVersion>;
        household_at(household: HouseholdId, version: VersionNumber) -> Option<HouseholdVersion>;
        short_stay(person: PersonId, stay: StayId) -> Option<ShortStay>;
        stays_of(person: PersonId) -> Vec<ShortStay>;
        person_by_pin(pin: &Pin) -> Option<PersonId>;
        person_by_cmnd(cmnd: &Cmnd) -> Option<PersonId>;
        officer(principal: &Principal) -> Option<PersonId>;
        person_by_form(form: &FormKey) -> Option<PersonId>;
        outcome(principal: &Principal, key: &IdempotencyKey) -> Option<StoredOutcome>;
        stored_keys(from: IdempotencyKey, until: Timestamp, count_max: usize) -> Vec<(IdempotencyKey, Principal)>;
        used_in_page(page: &PinPage) -> u16;
        full_pages(bucket: &PinBucket) -> u16;
        first_free_serial(bucket: &PinBucket, serials: Range<u32>) -> Option<u32>;
        residents(locality: &Locality) -> u32;
        is_reserved(pin: &Pin) -> bool;
        card_entry(key: &CardKey) -> Option<CardValue>;
        directory_value(key: &DirectoryKey) -> Option<DirectoryValue>;
        first_by_term(term: &Term) -> Option<PersonId>;
        others_by_term(term: &Term, max: usize) -> Vec<PersonId>;
        quality(locality: &Locality) -> QualityCounts;
        statistics_row(row: &RowKey) -> Counts;
        features() -> Features;
        counters() -> Counters;
    }
}
