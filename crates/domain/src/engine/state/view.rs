//! Read access to the state as of the previous log entry.

use std::ops::Range;

use crate::cards::{CardKey, CardValue};
use crate::engine::command::idempotency::IdempotencyKey;
use crate::engine::command::outcome::StoredOutcome;
use crate::engine::command::provenance::{FormKey, Principal};
use crate::engine::features::Features;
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

/// Reading the state failed. Whoever applies must stop; guessing would make the node diverge from its peers. The texts hold no personal data.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ViewFault {
    /// A record could not be read, is not understood by this release, or contradicts another one. The disk may hold what was written.
    #[error("reading the state failed: {0}")]
    Unreadable(String),
    /// The disk holds something else than was written: a checksum fails.
    #[error("the state is damaged: {0}")]
    Damaged(String),
}

/// Counters of the state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Counters {
    /// Key of the next person, from 1.
    pub next_person: u64,
    /// Key of the next household, from 1.
    pub next_household: u64,
    /// Key of the next short stay, from 1.
    pub next_stay: u64,
    /// Sequence of the next event, from 1.
    pub next_event: u64,
    /// Persons on record, without test persons.
    pub persons: u64,
    /// Records of theirs that were merged into another one, and are not counted among them.
    pub closed: u64,
    /// Replicated time of the newest decision.
    pub last_time: Timestamp,
    /// Outcomes stored under idempotency keys.
    pub keys: u64,
    /// No outcome is stored under a key below this one; none while no outcome is stored. Here the search for expired keys
    /// begins, past those that were dropped before.
    pub first_key: Option<IdempotencyKey>,
    /// Person keys below `next_person` that a restore has reserved. They have no records.
    pub reserved: u64,
    /// Set by the first command at feature level 3.
    pub opening: Option<Opening>,
}

/// Where feature level 3 began.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Opening {
    /// From this log index on, audit records are indexed by person.
    pub log_index: u64,
    /// From this record on, default aliases are opaque.
    pub person: PersonId,
    /// The key of those aliases. It never leaves the nodes.
    pub secret: [u8; 16],
}

impl Opening {
    pub(crate) fn at(
        position: crate::Position,
        counters: &Counters,
        first: &crate::Envelope,
    ) -> Self {
        let mut secret = [0; 16];
        blake3::Hasher::new()
            .update(&first.salt.to_be_bytes())
            .update(first.key.as_bytes())
            .update(&first.fingerprint.0)
            .finalize_xof()
            .fill(&mut secret);
        Self {
            log_index: position.index,
            person: PersonId(counters.next_person),
            secret,
        }
    }
}

impl std::fmt::Debug for Opening {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Opening({}, {})", self.log_index, self.person)
    }
}

impl Default for Counters {
    /// Those of an empty registry.
    fn default() -> Self {
        Self {
            next_person: 1,
            next_household: 1,
            next_stay: 1,
            next_event: 1,
            persons: 0,
            closed: 0,
            last_time: Timestamp(0),
            keys: 0,
            first_key: None,
            reserved: 0,
            opening: None,
        }
    }
}

impl Counters {
    /// Test persons on record: they have records like everybody, and are not among [`Self::persons`].
    #[must_use]
    pub const fn test_persons(&self) -> u64 {
        self.records()
            .saturating_sub(self.persons)
            .saturating_sub(self.closed)
    }

    /// The number of person records, including closed ones and test persons.
    #[must_use]
    pub const fn records(&self) -> u64 {
        self.next_person.saturating_sub(1 + self.reserved)
    }
}

/// The state of the registry at one position.
pub trait View {
    /// The administrative units, as they were and are.
    ///
    /// # Errors
    /// The state could not be read; so for every method.
    fn units(&self) -> Result<&Units, ViewFault>;

    /// The log index at which a reform was entered; none if there is no such reform.
    ///
    /// # Errors
    /// The state could not be read.
    fn reform_index(&self, reform: ReformNumber) -> Result<Option<u64>, ViewFault>;

    /// The newest version of a person's record; none if there is no such person.
    ///
    /// # Errors
    /// The state could not be read.
    fn version(&self, person: PersonId) -> Result<Option<PersonVersion>, ViewFault>;

    /// One version of a person's record.
    ///
    /// # Errors
    /// The state could not be read.
    fn version_at(
        &self,
        person: PersonId,
        version: VersionNumber,
    ) -> Result<Option<PersonVersion>, ViewFault>;

    /// The newest version of a household's record; none if there is no such household.
    ///
    /// # Errors
    /// The state could not be read.
    fn household(&self, household: HouseholdId) -> Result<Option<HouseholdVersion>, ViewFault>;

    /// The version with which a household was founded.
    ///
    /// # Errors
    /// The state could not be read.
    fn first_household(
        &self,
        household: HouseholdId,
    ) -> Result<Option<HouseholdVersion>, ViewFault> {
        self.household_at(household, VersionNumber(1))
    }

    /// A version of a household.
    ///
    /// # Errors
    /// The state could not be read.
    fn household_at(
        &self,
        household: HouseholdId,
        version: VersionNumber,
    ) -> Result<Option<HouseholdVersion>, ViewFault>;

    /// The newest version of a short stay of a person; none if there is no such stay under this record.
    ///
    /// # Errors
    /// The state could not be read.
    fn short_stay(&self, person: PersonId, stay: StayId) -> Result<Option<ShortStay>, ViewFault>;

    /// The newest version of each short stay under a record, including withdrawn ones.
    ///
    /// # Errors
    /// The state could not be read.
    fn stays_of(&self, person: PersonId) -> Result<Vec<ShortStay>, ViewFault>;

    /// The person to whom a number was ever given, even if it was cancelled since.
    ///
    /// # Errors
    /// The state could not be read.
    fn person_by_pin(&self, pin: &Pin) -> Result<Option<PersonId>, ViewFault>;

    /// The person whose newest version carries a 9-digit card number.
    ///
    /// # Errors
    /// The state could not be read.
    fn person_by_cmnd(&self, cmnd: &Cmnd) -> Result<Option<PersonId>, ViewFault>;

    /// The person who acts in the registry under a name.
    ///
    /// # Errors
    /// The state could not be read.
    fn officer(&self, principal: &Principal) -> Result<Option<PersonId>, ViewFault>;

    /// The person whom a document registered.
    ///
    /// # Errors
    /// The state could not be read.
    fn person_by_form(&self, form: &FormKey) -> Result<Option<PersonId>, ViewFault>;

    /// What is stored under a principal's key.
    ///
    /// # Errors
    /// The state could not be read.
    fn outcome(
        &self,
        principal: &Principal,
        key: &IdempotencyKey,
    ) -> Result<Option<StoredOutcome>, ViewFault>;

    /// The keys under which outcomes are stored, from the key `from` on, in order of key and principal: those made before
    /// `until` and the first that was not; at most `count_max`. The work is in proportion to what is returned.
    ///
    /// # Errors
    /// The state could not be read.
    fn stored_keys(
        &self,
        from: IdempotencyKey,
        until: Timestamp,
        count_max: usize,
    ) -> Result<Vec<(IdempotencyKey, Principal)>, ViewFault>;

    /// How many numbers of the page are given out.
    ///
    /// # Errors
    /// The state could not be read.
    fn used_in_page(&self, page: &PinPage) -> Result<u16, ViewFault>;

    /// How many pages of the bucket have no free number left.
    ///
    /// # Errors
    /// The state could not be read.
    fn full_pages(&self, bucket: &PinBucket) -> Result<u16, ViewFault>;

    /// The first of these serials of the bucket (all below a million) that nobody has; `None` when all are given. The work
    /// is in proportion to the numbers that are passed: apply asks for one page at a time.
    ///
    /// # Errors
    /// The state could not be read.
    fn first_free_serial(
        &self,
        bucket: &PinBucket,
        serials: Range<u32>,
    ) -> Result<Option<u32>, ViewFault>;

    /// How many persons have their domicile in exactly these units.
    ///
    /// # Errors
    /// The state could not be read.
    fn residents(&self, locality: &Locality) -> Result<u32, ViewFault>;

    /// Whether a PIN was reserved, or issued in history that a restore discarded. It is never
    /// allotted again.
    ///
    /// # Errors
    /// The state could not be read.
    fn is_reserved(&self, pin: &Pin) -> Result<bool, ViewFault> {
        Ok(self
            .directory_value(&DirectoryKey::Reserved(*pin))?
            .is_some())
    }

    /// An entry of the card system; [`CardView`](crate::cards::CardView) has typed reads.
    ///
    /// # Errors
    /// The state could not be read.
    fn card_entry(&self, key: &CardKey) -> Result<Option<CardValue>, ViewFault>;

    /// A value of the directory; [`DirectoryView`](crate::sharing::directory::DirectoryView) has typed reads.
    ///
    /// # Errors
    /// The state could not be read.
    fn directory_value(&self, key: &DirectoryKey) -> Result<Option<DirectoryValue>, ViewFault>;

    /// The first person indexed under a term. This is a point look-up, so absence is cheap.
    ///
    /// # Errors
    /// The state could not be read.
    fn first_by_term(&self, term: &Term) -> Result<Option<PersonId>, ViewFault>;

    /// Up to `max` of the other persons under a term, in ascending order.
    ///
    /// # Errors
    /// The state could not be read.
    fn others_by_term(&self, term: &Term, max: usize) -> Result<Vec<PersonId>, ViewFault>;

    /// The quality counts of the residents of exactly these units.
    ///
    /// # Errors
    /// The state could not be read.
    fn quality(&self, locality: &Locality) -> Result<QualityCounts, ViewFault>;

    /// A row of the statistics; empty if none is stored.
    ///
    /// # Errors
    /// The state could not be read.
    fn statistics_row(&self, row: &RowKey) -> Result<Counts, ViewFault>;

    /// The feature level; the first if none is stored.
    ///
    /// # Errors
    /// The state could not be read.
    fn features(&self) -> Result<Features, ViewFault>;

    /// The counters.
    ///
    /// # Errors
    /// The state could not be read.
    fn counters(&self) -> Result<Counters, ViewFault>;
}
