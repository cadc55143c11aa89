//! One snapshot of the state: what `apply` decides on, and what every read of a request sees.

mod applications;
mod attachments;
mod cards;
mod directory;
mod drafts;
mod encoded;
mod entries;
mod households;
mod imports;
mod localities;
mod moves;
mod pages;
mod search;
mod statistics;
mod stays;
mod tables;
mod tasks;
mod units;
mod work;

pub use encoded::EncodedVersion;
pub(super) use households::decode as decode_household;
pub(super) use pages::Newest;
pub use search::{Likeness, NameMatch, NameQuery};
pub(super) use stays::decode as decode_stay;
pub(super) use units::{encode_marker as encode_units_marker, keep as keep_units};
pub use work::WorkRange;

use std::ops::Range;
use std::sync::{Arc, OnceLock};

use banyan_domain::cards::{CardKey, CardValue};
use banyan_domain::indexes::{QualityCounts, Term};
use banyan_domain::sharing::directory::{DirectoryKey, DirectoryValue};
use banyan_domain::statistics::{Counts, RowKey};
use banyan_domain::{
    AuditRecord, BirthDate, Cmnd, Counters, Event, EventSequence, Features, FormKey, HouseholdId,
    HouseholdVersion, IdempotencyKey, Locality, NameKey, PersonId, PersonName, PersonRef,
    PersonVersion, Pin, PinBucket, PinPage, Position, Principal, ReformNumber, ShortStay, StayId,
    StoredOutcome, Timestamp, Units, VersionNumber, View, ViewFault,
};
use banyan_wire::record::{self, decode_reform_index};
use bytes::Bytes;

use super::digest;
use super::generation::{Generation, Reader};
use super::markers::{decode_applied, decode_counters, decode_features};
use super::records::{Records, Snapshot};
use super::schema::{self, Family};
use crate::fault::Fault;
use entries::{
    decode_count, decode_outcome, decode_person, decode_pin, decode_residents, outcome_key,
};

/// How far the state has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Applied {
    /// Position of the last applied entry.
    pub position: Position,
    /// Replicated time of the newest command entry.
    pub time: Timestamp,
}

/// Persons under a name and a birth date.
#[derive(Clone, Debug)]
pub struct Found {
    /// Newest versions, by person id.
    pub persons: Vec<PersonVersion>,
    /// The limit cut the list.
    pub more: bool,
}

/// A consistent view of the state at one applied position. Reads may touch the disk: for threads that may block.
///
/// Every error is a [`ViewFault`]: a stored record could not be read, and the node must stop.
#[derive(Debug)]
pub struct StateView<S> {
    pub(super) records: S,
    /// Read once.
    units: OnceLock<Arc<Units>>,
    features: OnceLock<Features>,
    applied: OnceLock<Option<Applied>>,
}

/// A view of the state of a node.
pub type ReadView = StateView<Snapshot>;

impl ReadView {
    pub(super) fn of(generation: Arc<Generation>) -> Result<Self, Fault> {
        Snapshot::of(generation).map(Self::over)
    }

    pub(super) fn reader(&self) -> &Reader<'_> {
        self.records.reader()
    }

    /// For reading everything once: nothing of it takes the place of what others read again and again.
    #[must_use]
    pub fn for_one_pass(self) -> Self {
        Self::over(self.records.for_one_pass())
    }

    /// BLAKE3 over every logical key and value, and the number of keys. Reads everything; blocks.
    ///
    /// # Errors
    /// [`ViewFault`].
    pub fn digest(&self) -> Result<([u8; 32], u64), ViewFault> {
        digest::hash(self.reader())
    }
}

impl<S: Records> StateView<S> {
    /// A view of these records.
    pub fn over(records: S) -> Self {
        Self {
            records,
            units: OnceLock::new(),
            features: OnceLock::new(),
            applied: OnceLock::new(),
        }
    }

    /// A view of the same state through other `records`.
    pub(super) fn through<R>(&self, records: R) -> StateView<R> {
        StateView {
            records,
            units: self.units.clone(),
            features: self.features.clone(),
            applied: self.applied.clone(),
        }
    }

    /// The applied position and replicated time; none if nothing was ever applied.
    ///
    /// # Errors
    /// [`ViewFault`].
    pub fn applied(&self) -> Result<Option<Applied>, ViewFault> {
        if let Some(applied) = self.applied.get() {
            return Ok(*applied);
        }
        let stored = self
            .records
            .get(Family::Markers, &schema::APPLIED_KEY, decode_applied)?;
        Ok(*self.applied.get_or_init(|| stored))
    }

    /// The membership, in the bytes of the consensus crate; none if none was ever applied.
    ///
    /// # Errors
    /// [`ViewFault`].
    pub fn membership(&self) -> Result<Option<Bytes>, ViewFault> {
        self.records
            .get(Family::Markers, &schema::MEMBERSHIP_KEY, |plain| {
                Ok(Bytes::copy_from_slice(plain))
            })
    }

    /// The newest version of the person who has, or ever had, this number, unless the record is void.
    ///
    /// # Errors
    /// [`ViewFault`]; an index entry without a person is one.
    pub fn get_by_pin(&self, pin: &Pin) -> Result<Option<PersonVersion>, ViewFault> {
        Ok(self
            .get_by(&PersonRef::Pin(*pin))?
            .filter(|person| !person.is_voided()))
    }

    /// The newest version of the person whom a request names: by record only as long as there is no number, or once the record is closed.
    /// The record may be void.
    ///
    /// # Errors
    /// [`ViewFault`]; an index entry without a person is one.
    pub fn get_by(&self, whose: &PersonRef) -> Result<Option<PersonVersion>, ViewFault> {
        match whose {
            PersonRef::Pin(pin) => self
                .person_by_pin(pin)?
                .map(|person| self.existing(person))
                .transpose(),
            PersonRef::Record(person) => {
                let version = self.version(*person)?;
                Ok(version.filter(|version| version.pin.is_none() || version.is_closed()))
            }
        }
    }

    /// The newest version of the person who has this 9-digit identity card number. That of a closed record leads to the one that stays.
    ///
    /// # Errors
    /// [`ViewFault`]; an index entry without a person is one.
    pub fn get_by_cmnd(&self, cmnd: &Cmnd) -> Result<Option<PersonVersion>, ViewFault> {
        let Some(person) = self.person_by_cmnd(cmnd)? else {
            return Ok(None);
        };
        let holder = self.existing(person)?;
        match holder.merged_into() {
            Some(kept) => self.existing(kept).map(Some),
            None => Ok(Some(holder)),
        }
    }

    /// The persons whose newest version has this name, in whatever case and by whichever habit of placing tone marks, and this birth date; by
    /// person id, at most `limit`.
    ///
    /// # Errors
    /// [`ViewFault`]; an index entry without a person is one.
    pub fn find(
        &self,
        name: &PersonName,
        birth_date: BirthDate,
        limit: usize,
    ) -> Result<Found, ViewFault> {
        let mut persons = Vec::new();
        let level = self.features()?.level;
        for key in NameKey::to_look_up(name, birth_date, level) {
            let of_this_key = persons.len();
            self.visit_name(&key, |version| {
                // The key is a hash of eight bytes: another name may share it.
                if version.data.name.matches(name, level) && version.data.birth_date == birth_date {
                    persons.push(version);
                }
                persons.len() - of_this_key <= limit
            })?;
        }
        persons.sort_by_key(|version| version.person);
        let more = persons.len() > limit;
        persons.truncate(limit);
        Ok(Found { persons, more })
    }

    /// Goes through the persons under a key of the index on names, by person id, as long as `visit` returns true.
    fn visit_name(
        &self,
        key: &NameKey,
        mut visit: impl FnMut(PersonVersion) -> bool,
    ) -> Result<(), ViewFault> {
        self.records.scan(
            Family::Indexes,
            &schema::name_key(key, PersonId(0)),
            &schema::name_key(key, PersonId(u64::MAX)),
            |key, _| {
                let person = schema::parse_name_key(key)
                    .ok_or_else(|| fault("a NAME key has a wrong length"))?;
                self.existing(person).map(&mut visit)
            },
        )
    }

    /// One version of a person.
    ///
    /// # Errors
    /// [`ViewFault`].
    pub fn version_at(
        &self,
        person: PersonId,
        version: VersionNumber,
    ) -> Result<Option<PersonVersion>, ViewFault> {
        if let Some(known) = self.records.read_ahead_at(person, version) {
            return Ok(Some(known.clone()));
        }
        self.records.get(
            Family::Versions,
            &schema::version_key(person, version),
            |plain| record::decode_version(person, version, plain).map_err(fault),
        )
    }

    /// Number of persons, without test persons.
    ///
    /// # Errors
    /// [`ViewFault`].
    pub fn count_persons(&self) -> Result<u64, ViewFault> {
        Ok(self.counters()?.persons)
    }

    /// Calls `visit` with every number ever issued and its person, in the order of the numbers.
    ///
    /// # Errors
    /// [`ViewFault`], also from `visit`.
    pub fn visit_pins(
        &self,
        mut visit: impl FnMut(Pin, PersonId) -> Result<(), ViewFault>,
    ) -> Result<(), ViewFault> {
        self.records.scan(
            Family::Indexes,
            &[schema::PIN],
            &[schema::PIN + 1],
            |key, plain| {
                visit(decode_pin(key)?, decode_person(plain)?)?;
                Ok(true)
            },
        )
    }

    /// Calls `visit` with everything that is stored under idempotency keys, in order of key and principal.
    ///
    /// # Errors
    /// [`ViewFault`], also from `visit`.
    pub fn visit_outcomes(
        &self,
        mut visit: impl FnMut(IdempotencyKey, Principal, StoredOutcome) -> Result<(), ViewFault>,
    ) -> Result<(), ViewFault> {
        let (from, until) = ([schema::KEY], [schema::KEY + 1]);
        self.records
            .scan(Family::Indexes, &from, &until, |key, plain| {
                let (key, principal) = outcome_key(key)?;
                visit(key, principal, decode_outcome(plain)?)?;
                Ok(true)
            })
    }

    /// The newest version of a person to whom an index points. A missing one is a fault.
    pub fn existing(&self, person: PersonId) -> Result<PersonVersion, ViewFault> {
        self.version(person)?
            .ok_or_else(|| fault(format!("an index points to missing person {person}")))
    }

    /// Calls `visit` with the versions of a person, newest first, until it returns false.
    pub(super) fn scan_versions(
        &self,
        person: PersonId,
        mut visit: impl FnMut(PersonVersion) -> bool,
    ) -> Result<(), ViewFault> {
        let newest = schema::version_key(person, VersionNumber(u32::MAX));
        let oldest = schema::version_key(person, VersionNumber(0));
        self.records
            .scan(Family::Versions, &newest, &oldest, |key, plain| {
                let (person, version) = schema::parse_version_key(key)
                    .ok_or_else(|| fault("a VERSION key has a wrong length"))?;
                record::decode_version(person, version, plain)
                    .map(&mut visit)
                    .map_err(fault)
            })
    }
}

impl<S: Records> View for StateView<S> {
    fn directory_value(&self, key: &DirectoryKey) -> Result<Option<DirectoryValue>, ViewFault> {
        self.records
            .get(Family::Indexes, &schema::directory::key(key), |plain| {
                record::decode_directory_value(key, plain).map_err(fault)
            })
    }

    fn card_entry(&self, key: &CardKey) -> Result<Option<CardValue>, ViewFault> {
        self.records
            .get(Family::Indexes, &schema::cards::key(key), |plain| {
                record::decode_card_value(key, plain).map_err(fault)
            })
    }

    fn first_by_term(&self, term: &Term) -> Result<Option<PersonId>, ViewFault> {
        self.records.get(
            Family::Indexes,
            &schema::search::first_term_key(term),
            decode_person,
        )
    }

    fn others_by_term(&self, term: &Term, max: usize) -> Result<Vec<PersonId>, ViewFault> {
        let [from, until] = [0, u64::MAX].map(|id| schema::search::term_key(term, PersonId(id)));
        let mut persons = Vec::new();
        self.records
            .scan(Family::Indexes, &from, &until, |key, _| {
                persons.push(decode_person(&key[1 + term.0.len()..])?);
                Ok(persons.len() < max)
            })?;
        persons.truncate(max);
        Ok(persons)
    }

    fn statistics_row(&self, row: &RowKey) -> Result<Counts, ViewFault> {
        let key = schema::statistics::key(row);
        let counts = self
            .records
            .get(Family::Indexes, &key, statistics::decode)?;
        Ok(counts.unwrap_or_default())
    }

    fn quality(&self, locality: &Locality) -> Result<QualityCounts, ViewFault> {
        let key = schema::search::quality_key(locality);
        let counts = self.records.get(Family::Indexes, &key, |plain| {
            Ok(schema::search::parse_quality_value(plain))
        })?;
        Ok(counts.unwrap_or_default())
    }

    fn is_reserved(&self, pin: &Pin) -> Result<bool, ViewFault> {
        self.has_index_key(&super::reservations::reserved(&schema::pin_key(pin)))
    }

    fn features(&self) -> Result<Features, ViewFault> {
        if let Some(features) = self.features.get() {
            return Ok(*features);
        }
        let stored = self
            .records
            .get(Family::Markers, &schema::FEATURES_KEY, decode_features)?;
        Ok(*self.features.get_or_init(|| stored.unwrap_or_default()))
    }

    fn reform_index(&self, reform: ReformNumber) -> Result<Option<u64>, ViewFault> {
        let decode = |plain: &[u8]| decode_reform_index(plain).map_err(fault);
        self.records
            .get(Family::Markers, &schema::reform_key(reform), decode)
    }

    fn units(&self) -> Result<&Units, ViewFault> {
        self.shared_units().map(AsRef::as_ref)
    }

    fn version(&self, person: PersonId) -> Result<Option<PersonVersion>, ViewFault> {
        if let Some(version) = self.records.read_ahead(person) {
            return Ok(Some(version.clone()));
        }
        let mut newest = None;
        self.scan_versions(person, |version| {
            newest = Some(version);
            false
        })?;
        Ok(newest)
    }

    fn version_at(
        &self,
        person: PersonId,
        version: VersionNumber,
    ) -> Result<Option<PersonVersion>, ViewFault> {
        Self::version_at(self, person, version)
    }

    fn short_stay(&self, person: PersonId, stay: StayId) -> Result<Option<ShortStay>, ViewFault> {
        let mut newest = None;
        self.scan_stays(person, [stay, stay], |version| {
            newest = Some(version);
            false
        })?;
        Ok(newest)
    }

    fn household(&self, household: HouseholdId) -> Result<Option<HouseholdVersion>, ViewFault> {
        let mut newest = None;
        self.scan_household(household, |version| {
            newest = Some(version);
            false
        })?;
        Ok(newest)
    }

    fn household_at(
        &self,
        household: HouseholdId,
        version: VersionNumber,
    ) -> Result<Option<HouseholdVersion>, ViewFault> {
        let key = schema::household_key(household, version);
        self.records.get(Family::Households, &key, |plain| {
            decode_household(&key, plain)
        })
    }

    fn stays_of(&self, person: PersonId) -> Result<Vec<ShortStay>, ViewFault> {
        let mut stays = Vec::new();
        self.scan_stays(person, [StayId(u64::MAX), StayId(0)], |version| {
            stays.push(version);
            true
        })?;
        stays.dedup_by_key(|it| it.stay);
        Ok(stays)
    }

    fn person_by_pin(&self, pin: &Pin) -> Result<Option<PersonId>, ViewFault> {
        self.records
            .get(Family::Indexes, &schema::pin_key(pin), decode_person)
    }

    fn person_by_cmnd(&self, cmnd: &Cmnd) -> Result<Option<PersonId>, ViewFault> {
        self.records
            .get(Family::Indexes, &schema::cmnd_key(cmnd), decode_person)
    }

    fn officer(&self, principal: &Principal) -> Result<Option<PersonId>, ViewFault> {
        self.records.get(
            Family::Indexes,
            &schema::officer_key(principal),
            decode_person,
        )
    }

    fn person_by_form(&self, form: &FormKey) -> Result<Option<PersonId>, ViewFault> {
        self.records
            .get(Family::Indexes, &schema::form_key(form), decode_person)
    }

    fn outcome(
        &self,
        principal: &Principal,
        key: &IdempotencyKey,
    ) -> Result<Option<StoredOutcome>, ViewFault> {
        let key = schema::outcome_key(key, principal);
        self.records.get(Family::Indexes, &key, decode_outcome)
    }

    fn stored_keys(
        &self,
        from: IdempotencyKey,
        until: Timestamp,
        count_max: usize,
    ) -> Result<Vec<(IdempotencyKey, Principal)>, ViewFault> {
        let mut keys = Vec::new();
        let (from, end) = (schema::outcomes_from(&from), [schema::KEY + 1]);
        self.records.scan(Family::Indexes, &from, &end, |key, _| {
            if keys.len() == count_max {
                return Ok(false);
            }
            let key = outcome_key(key)?;
            let goes_on = key.0.made() < until;
            keys.push(key);
            Ok(goes_on)
        })?;
        Ok(keys)
    }

    fn used_in_page(&self, page: &PinPage) -> Result<u16, ViewFault> {
        let used = self
            .records
            .get(Family::Indexes, &schema::page_key(page), decode_count)?;
        Ok(used.unwrap_or_default())
    }

    fn full_pages(&self, bucket: &PinBucket) -> Result<u16, ViewFault> {
        let key = schema::full_pages_key(bucket);
        let pages = self.records.get(Family::Indexes, &key, decode_count)?;
        Ok(pages.unwrap_or_default())
    }

    fn first_free_serial(
        &self,
        bucket: &PinBucket,
        serials: Range<u32>,
    ) -> Result<Option<u32>, ViewFault> {
        if serials.is_empty() {
            return Ok(None);
        }
        let mut expected = serials.start;
        let base = schema::parse_pin_key(&schema::pin_bucket_key(bucket, 0)).unwrap_or_default();
        self.records.scan(
            Family::Indexes,
            &schema::pin_bucket_key(bucket, serials.start),
            &schema::pin_bucket_key(bucket, serials.end),
            |key, _| {
                let number = schema::parse_pin_key(key)
                    .ok_or_else(|| fault("a PIN key has a wrong length"))?;
                let taken = number - base == u64::from(expected);
                expected += u32::from(taken);
                Ok(taken)
            },
        )?;
        Ok((expected < serials.end).then_some(expected))
    }

    fn residents(&self, locality: &Locality) -> Result<u32, ViewFault> {
        let key = schema::residents_key(locality);
        let residents = self.records.get(Family::Indexes, &key, decode_residents)?;
        Ok(residents.unwrap_or_default())
    }

    fn counters(&self) -> Result<Counters, ViewFault> {
        Ok(self
            .records
            .get(Family::Markers, &schema::COUNTERS_KEY, decode_counters)?
            .unwrap_or_default())
    }
}

pub(super) fn fault(cause: impl ToString) -> ViewFault {
    ViewFault::Unreadable(cause.to_string())
}

impl<S: Records> StateView<S> {
    /// Up to `count_max` events from `sequence` on, in order.
    ///
    /// # Errors
    /// [`ViewFault`].
    pub fn events_from(
        &self,
        sequence: EventSequence,
        count_max: usize,
    ) -> Result<Vec<Event>, ViewFault> {
        let mut events = Vec::new();
        self.records.scan(
            Family::Events,
            &schema::event_key(sequence),
            &[schema::EVENT + 1],
            |key, plain| {
                if events.len() == count_max {
                    return Ok(false);
                }
                let sequence = schema::parse_event_key(key)
                    .ok_or_else(|| fault("an EVENT key has a wrong length"))?;
                events.push(record::decode_event(sequence, plain).map_err(fault)?);
                Ok(true)
            },
        )?;
        Ok(events)
    }

    /// Up to `count_max` audit records from a log index and an ordinal in its entry (from 0) on, in order.
    ///
    /// # Errors
    /// [`ViewFault`].
    pub fn audit_from(
        &self,
        index: u64,
        ordinal: u32,
        count_max: usize,
    ) -> Result<Vec<AuditRecord>, ViewFault> {
        let mut records = Vec::new();
        self.records.scan(
            Family::Audit,
            &schema::audit_key(index, ordinal),
            &[schema::AUDIT + 1],
            |key, plain| {
                if records.len() == count_max {
                    return Ok(false);
                }
                let (index, ordinal) = schema::parse_audit_key(key)
                    .ok_or_else(|| fault("an AUDIT key has a wrong length"))?;
                records.push(record::decode_audit(index, ordinal, plain).map_err(fault)?);
                Ok(true)
            },
        )?;
        Ok(records)
    }
}
