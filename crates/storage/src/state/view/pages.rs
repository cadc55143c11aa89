//! Reads of many records, piece by piece: whoever asks says when it has enough.

use std::ops::RangeInclusive;

use banyan_domain::indexes::Term;
use banyan_domain::person::Past;
use banyan_domain::{
    CalendarDate, Domicile, HouseholdKey, ImportId, Locality, PersonId, PersonRef, PersonVersion,
    Pin, ProvinceCode, Timestamp, VersionNumber, View as _, ViewFault,
};
use banyan_wire::record;
use rocksdb::{DBRawIterator, ReadOptions};

use super::{ReadView, decode_person, decode_pin, fault};
use crate::state::generation::Reader;
use crate::state::records::{Records as _, open, unread};
use crate::state::schema::{self, Family};

impl ReadView {
    /// Calls `visit` with the versions of a person that follow version `after`, oldest first, until it returns false. After version 0
    /// stands the first one. Nothing is visited of a person that is not there.
    ///
    /// # Errors
    /// [`ViewFault`].
    pub fn visit_history(
        &self,
        person: PersonId,
        after: VersionNumber,
        mut visit: impl FnMut(PersonVersion) -> bool,
    ) -> Result<(), ViewFault> {
        let Some(first) = after.get().checked_add(1) else {
            return Ok(());
        };
        let reader = self.reader();
        // The keys stand newest first: oldest first is backwards, and no version has a smaller key than the newest possible one.
        let mut options = ReadOptions::default();
        options.set_iterate_lower_bound(schema::version_key(person, VersionNumber(u32::MAX)));
        let mut iterator = reader
            .snapshot
            .raw_iterator_cf_opt(reader.versions, options);
        iterator.seek_for_prev(schema::version_key(person, VersionNumber(first)));
        while let Some((key, value)) = iterator.item() {
            let (person, version) = schema::parse_version_key(key)
                .ok_or_else(|| fault("a VERSION key has a wrong length"))?;
            let version =
                record::decode_version(person, version, open(key, value)?).map_err(fault)?;
            if !visit(version) {
                return Ok(());
            }
            iterator.prev();
        }
        iterator.status().map_err(|error| unread(&error))
    }

    /// The version of a person's record that was the newest at a moment of replicated time; none if nothing was known of the person then.
    ///
    /// # Errors
    /// [`ViewFault`].
    pub fn known_at(
        &self,
        person: PersonId,
        time: Timestamp,
    ) -> Result<Option<PersonVersion>, ViewFault> {
        let mut known = None;
        self.scan_versions(person, |version| {
            let is_later = version.provenance.time > time;
            known = (!is_later).then_some(version);
            is_later
        })?;
        Ok(known)
    }

    /// Under which record a person was known at a time by what a request names: one that was merged into `newest` since may have had that number.
    ///
    /// # Errors
    /// [`ViewFault`].
    pub fn record_then(
        &self,
        newest: &PersonVersion,
        whose: &PersonRef,
        time: Timestamp,
    ) -> Result<PersonId, ViewFault> {
        let Some(pin) = whose.pin() else {
            return Ok(newest.person);
        };
        for link in newest.closed_records() {
            let mut had = false;
            let mut open = false;
            self.visit_history(link.person, VersionNumber(0), |version| {
                if version.provenance.time <= time {
                    had |= version.pin == Some(*pin);
                    open = !version.is_closed();
                }
                true
            })?;
            if had && open {
                return Ok(link.person);
            }
        }
        Ok(newest.person)
    }

    /// What was true of a person on a day, as far as was known at a moment of replicated time; see [`banyan_domain::true_on`].
    ///
    /// # Errors
    /// [`ViewFault`].
    pub fn true_on(
        &self,
        person: PersonId,
        day: CalendarDate,
        time: Timestamp,
    ) -> Result<Option<PersonVersion>, ViewFault> {
        Past {
            view: self,
            day,
            known_at: time,
        }
        .person(person)
    }

    /// Calls `visit` with the newest version of each person who has, or ever had, one of these numbers, in the order given and with none
    /// for a number that nobody has, until it returns false. Cheaper than as many look-ups.
    ///
    /// # Errors
    /// [`ViewFault`]; an index entry without a person is one.
    pub fn visit_by_pins(
        &self,
        pins: &[Pin],
        mut visit: impl FnMut(Option<PersonVersion>) -> bool,
    ) -> Result<(), ViewFault> {
        let reader = self.reader();
        let keys: Vec<[u8; 6]> = pins.iter().map(schema::pin_key).collect();
        let found =
            reader
                .db
                .batched_multi_get_cf_opt(reader.indexes, &keys, false, &reader.options);
        let mut newest = Newest::of(reader, true);
        for (key, value) in keys.iter().zip(found) {
            let value = value.map_err(|error| unread(&error))?;
            let person = value
                .map(|value| newest.version(decode_person(open(key, &value)?)?))
                .transpose()?;
            if !visit(person) {
                break;
            }
        }
        Ok(())
    }

    /// Calls `visit` with numbers and the newest version of each one's person, in the order of the numbers, until it returns false: all
    /// numbers that open with the province, or all numbers without one, after the number given. A person who has had several numbers
    /// is visited at each; the version says which one holds. Test persons are visited only where their province is asked for.
    ///
    /// # Errors
    /// [`ViewFault`]; an index entry without a person is one.
    pub fn visit_persons(
        &self,
        province: Option<ProvinceCode>,
        after: Option<&Pin>,
        mut visit: impl FnMut(&Pin, PersonVersion) -> bool,
    ) -> Result<(), ViewFault> {
        let reader = self.reader();
        let [first, end] = schema::pin_range(province);
        let from = after.map_or(first, |pin| schema::pin_key_after(pin).max(first));
        let mut options = ReadOptions::default();
        options.set_iterate_upper_bound(end);
        // Who goes through the registry once must not drive from the cache what everybody else reads again and again.
        options.fill_cache(false);
        let mut newest = Newest::of(reader, false);
        let mut iterator = reader.snapshot.raw_iterator_cf_opt(reader.indexes, options);
        iterator.seek(from);
        while let Some((key, value)) = iterator.item() {
            let pin = decode_pin(key)?;
            if province.is_none() && pin.is_test() {
                let [_, after_tests] = schema::pin_range(Some(ProvinceCode::TEST));
                iterator.seek(after_tests);
                continue;
            }
            let version = newest.version(decode_person(open(key, value)?)?)?;
            if !visit(&pin, version) {
                return Ok(());
            }
            iterator.next();
        }
        iterator.status().map_err(|error| unread(&error))
    }

    /// Calls `visit` with the newest version of everybody after the one given whose number is to be re-established, by person id, until it returns false.
    ///
    /// # Errors
    /// [`ViewFault`]; an index entry without a person is one.
    pub fn visit_due(
        &self,
        after: Option<PersonId>,
        mut visit: impl FnMut(PersonVersion) -> bool,
    ) -> Result<(), ViewFault> {
        let next = after.map_or(0, |person| person.get() + 1);
        let from = schema::due_key(PersonId(next));
        let reader = self.reader();
        let mut newest = Newest::of(reader, false);
        self.records
            .scan(Family::Indexes, &from, &[schema::DUE + 1], |key, _| {
                let person =
                    schema::parse_due_key(key).ok_or_else(|| fault("a DUE key does not parse"))?;
                Ok(visit(newest.version(person)?))
            })
    }

    /// Calls `visit` with the newest version of each record that an import made, by person id and
    /// after the one given, until it returns false.
    ///
    /// # Errors
    /// [`ViewFault`]; an index entry without a person is one.
    pub fn visit_import(
        &self,
        import: ImportId,
        after: Option<PersonId>,
        mut visit: impl FnMut(PersonVersion) -> bool,
    ) -> Result<(), ViewFault> {
        let (term, mut newest) = (Term::of_import(import), Newest::of(self.reader(), false));
        let first = self.first_by_term(&term)?;
        if after.is_none()
            && let Some(first) = first
            && !visit(newest.version(first)?)
        {
            return Ok(());
        }
        // The first record of an update need not have the lowest id.
        let after = after.filter(|it| Some(*it) != first);
        let next = after.map_or(0, |person| person.get() + 1);
        let [from, until] =
            [next, u64::MAX].map(|id| schema::search::term_key(&term, PersonId(id)));
        self.records.scan(Family::Indexes, &from, &until, |key, _| {
            Ok(visit(
                newest.version(decode_person(&key[1 + term.0.len()..])?)?,
            ))
        })
    }

    /// Calls `visit` with everybody who has the domicile in one of these places, and with the newest version of each, until it returns false. The
    /// places are in ascending order; in each, persons come by household, after the one given. With a household, only those under its key.
    ///
    /// # Errors
    /// [`ViewFault`]; an index entry without a person is one.
    pub fn visit_residents(
        &self,
        places: &[Locality],
        household: Option<HouseholdKey>,
        after: Option<&(Domicile, PersonId)>,
        mut visit: impl FnMut(&(Domicile, PersonId), PersonVersion) -> bool,
    ) -> Result<(), ViewFault> {
        let reader = self.reader();
        let mut options = ReadOptions::default();
        options.set_iterate_upper_bound([schema::DOMICILE + 1]);
        options.fill_cache(false);
        let mut newest = Newest::of(reader, false);
        let mut iterator = reader.snapshot.raw_iterator_cf_opt(reader.indexes, options);
        for locality in places.iter().copied() {
            let from = match after {
                Some((domicile, _)) if locality < domicile.locality => continue,
                Some((domicile, person)) if locality == domicile.locality => {
                    schema::domicile_key(domicile, PersonId(person.get() + 1))
                }
                _ => {
                    let household = household.unwrap_or_default();
                    let first = Domicile {
                        locality,
                        household,
                    };
                    schema::domicile_key(&first, PersonId(0))
                }
            };
            iterator.seek(from);
            while let Some((key, value)) = iterator.item() {
                let place = schema::parse_domicile_key(key)
                    .ok_or_else(|| fault("a DOMICILE key does not parse"))?;
                let (domicile, person) = place;
                if domicile.locality != locality
                    || household.is_some_and(|one| one != domicile.household)
                {
                    break;
                }
                open(key, value)?;
                if !visit(&place, newest.version(person)?) {
                    return Ok(());
                }
                iterator.next();
            }
            iterator.status().map_err(|error| unread(&error))?;
        }
        Ok(())
    }

    /// Like [`Self::visit_residents`], for the places that make up one ward. Persons under `keys`
    /// come by key, then by place and id, beginning at the entry `from`.
    ///
    /// # Errors
    /// [`ViewFault`]; an index entry without a person is one.
    pub fn visit_ward(
        &self,
        places: &[Locality],
        keys: &RangeInclusive<HouseholdKey>,
        from: Option<(Domicile, PersonId)>,
        mut visit: impl FnMut((Domicile, PersonId), PersonVersion) -> bool,
    ) -> Result<(), ViewFault> {
        let reader = self.reader();
        let mut iterators = Vec::with_capacity(places.len());
        for &locality in places {
            let key = |household, person| {
                schema::domicile_key(
                    &Domicile {
                        locality,
                        household,
                    },
                    PersonId(person),
                )
            };
            let first = match from.filter(|(from, _)| from.household >= *keys.start()) {
                None => key(*keys.start(), 0),
                Some((from, _)) if locality < from.locality => key(from.household, u64::MAX),
                Some((from, _)) if locality > from.locality => key(from.household, 0),
                Some((from, person)) => key(from.household, person.get()),
            };
            let mut options = ReadOptions::default();
            options.set_iterate_upper_bound(key(*keys.end(), u64::MAX));
            options.fill_cache(false);
            let mut iterator = reader.snapshot.raw_iterator_cf_opt(reader.indexes, options);
            iterator.seek(first);
            iterators.push(iterator);
        }
        let mut newest = Newest::of(reader, false);
        loop {
            let mut entries = Vec::with_capacity(iterators.len());
            for (at, iterator) in iterators.iter().enumerate() {
                iterator.status().map_err(|error| unread(&error))?;
                if let Some((key, value)) = iterator.item() {
                    let (domicile, person) = schema::parse_domicile_key(key)
                        .ok_or_else(|| fault("a DOMICILE key does not parse"))?;
                    open(key, value)?;
                    entries.push((domicile.household, domicile, person, at));
                }
            }
            let Some((_, domicile, person, at)) = entries.into_iter().min() else {
                return Ok(());
            };
            if !visit((domicile, person), newest.version(person)?) {
                return Ok(());
            }
            iterators[at].next();
        }
    }
}

/// Newest versions, one after another. An iterator that is moved costs less than one for each person.
pub(in crate::state) struct Newest<'a>(DBRawIterator<'a>);

impl<'a> Newest<'a> {
    pub(in crate::state) fn of(reader: &'a Reader<'a>, fill_cache: bool) -> Self {
        let mut options = ReadOptions::default();
        options.fill_cache(fill_cache);
        options.set_iterate_upper_bound([schema::VERSION + 1]);
        let iterator = reader
            .snapshot
            .raw_iterator_cf_opt(reader.versions, options);
        Self(iterator)
    }

    /// The newest version of a person to whom an index leads.
    pub(in crate::state) fn version(
        &mut self,
        person: PersonId,
    ) -> Result<PersonVersion, ViewFault> {
        let iterator = &mut self.0;
        // Behind the first version of a person stands the newest of the next one, and a step costs a fraction of a seek.
        let before = person
            .get()
            .checked_sub(1)
            .map(|before| (PersonId(before), VersionNumber(1)));
        if before.is_some() && iterator.key().and_then(schema::parse_version_key) == before {
            iterator.next();
        } else {
            iterator.seek(schema::version_key(person, VersionNumber(u32::MAX)));
        }
        let found = match iterator.item() {
            None => None,
            Some((key, value)) => schema::parse_version_key(key)
                .filter(|(owner, _)| *owner == person)
                .map(|(_, version)| {
                    record::decode_version(person, version, open(key, value)?).map_err(fault)
                }),
        };
        iterator.status().map_err(|error| unread(&error))?;
        found.unwrap_or_else(|| Err(fault(format!("an index points to missing person {person}"))))
    }
}
