//! Indexes and counts, held against what follows from the versions of persons.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

use banyan_domain::{Counters, Locality, Pin, PinBucket, PinPage, ViewFault};

use super::expected::{self, Entry, Sum};
use super::{Invariant, Run, Tally, Whole, parts};
use crate::state::records::Records;
use crate::state::schema::{self, Family, search, statistics};
use crate::state::view::{StateView, fault};

/// Entries after which a part looks whether it is to end.
const ASKED_EACH: u64 = 4_096;

/// What stands under one tag.
#[derive(Default)]
struct Stored {
    entries: Sum,
    /// The key of the latest term that has a first person.
    term: Option<Vec<u8>>,
    /// Of residents, how many are counted where.
    residents: Vec<(Locality, u32)>,
    /// Of numbers, what must be counted of them.
    pages: Sum,
    full: BTreeMap<PinBucket, u16>,
}

impl<S: Records + Sync> StateView<S> {
    pub(super) fn examine_indexes(
        &self,
        threads: usize,
        tally: &mut Tally,
        counters: &Counters,
        run: &mut Run<'_>,
    ) -> Result<(), ViewFault> {
        let tags: Vec<u8> = (schema::PIN..=schema::OFFICER)
            .chain(search::TERM..=search::QUALITY)
            .chain([statistics::COHORT, statistics::EVENTS])
            .collect();
        let mut all: Vec<Stored> = Vec::new();
        let Run { found, goes_on, .. } = run;
        let finished = parts::in_order(
            (0..tags.len() as u64, threads),
            |at, stopped| self.stored_under(tags[at as usize], stopped),
            || goes_on(found),
            |stored| {
                all.push(stored);
                true
            },
        )?;
        run.stopped = !finished;
        if run.stopped {
            return Ok(());
        }
        let mut stored: BTreeMap<u8, Sum> = BTreeMap::new();
        for (tag, one) in tags.iter().copied().zip(all) {
            for (locality, counted) in one.residents {
                let live = tally.residents.remove(&locality).unwrap_or_default();
                if counted != live {
                    let what =
                        format!("{counted} residents of a place are counted, {live} live there");
                    run.found.breach(Invariant::CountsAreTrue, None, what);
                }
            }
            tally
                .indexes
                .entry(schema::PAGE)
                .or_default()
                .join(one.pages);
            let full = tally.indexes.entry(schema::FULL_PAGES).or_default();
            for (bucket, pages) in one.full {
                full.add(&schema::full_pages_key(&bucket), &pages.to_be_bytes());
            }
            stored.insert(tag, one.entries);
        }
        let keys = stored.remove(&schema::KEY).unwrap_or_default().entries;
        for (what, counted, there) in [
            ("idempotency keys", counters.keys, keys),
            ("persons", counters.persons, tally.listed),
            ("closed records", counters.closed, tally.closed),
            (
                "persons and test persons",
                counters.records(),
                run.found.persons,
            ),
            ("places without a count", 0, tally.residents.len() as u64),
        ] {
            if counted != there {
                let what = format!("{what}: {counted} counted, {there} found");
                run.found.breach(Invariant::CountsAreTrue, None, what);
            }
        }
        for tag in tags {
            let sum = |sums: &BTreeMap<u8, Sum>| sums.get(&tag).copied().unwrap_or_default();
            if !run.stopped && sum(&stored) != sum(&tally.indexes) {
                self.find_in_index(tag, run)?;
            }
        }
        Ok(())
    }

    fn stored_under(&self, tag: u8, stopped: &AtomicBool) -> Result<Stored, ViewFault> {
        let mut stored = Stored::default();
        let (mut page, mut used, mut seen) = (None, 0_u16, 0_u64);
        let (from, until) = ([tag], [tag + 1]);
        self.records
            .scan(Family::Indexes, &from, &until, |key, plain| {
                seen += 1;
                let goes_on = !seen.is_multiple_of(ASKED_EACH) || !stopped.load(Ordering::Relaxed);
                if tag == schema::RESIDENTS {
                    let locality = schema::parse_residents_key(key)
                        .ok_or_else(|| fault("a RESIDENTS key does not parse"))?;
                    let counted = <[u8; 4]>::try_from(plain).map_or(0, u32::from_be_bytes);
                    stored.residents.push((locality, counted));
                    return Ok(goes_on);
                }
                if tag == schema::PIN {
                    let number = schema::parse_pin_key(key).unwrap_or_default();
                    let pin = Pin::parse(&format!("{number:012}"))
                        .map_err(|rule| fault(rule.to_string()))?;
                    let here = PinPage::of(&pin);
                    if page != Some(here) {
                        stored.count_page(page.replace(here), used);
                        used = 0;
                    }
                    used += 1;
                }
                stored.add(tag, key, plain);
                Ok(goes_on)
            })?;
        stored.count_page(page, used);
        Ok(stored)
    }
}

impl<S: Records> StateView<S> {
    /// Whose entries of an index are wrong, missing or too many: the sums say only that some are.
    fn find_in_index(&self, tag: u8, run: &mut Run<'_>) -> Result<(), ViewFault> {
        let Some(promise) = expected::promise_of(tag) else {
            let what = format!("the entries with tag {tag:#04x} do not match the records");
            run.found.breach(Invariant::CountsAreTrue, None, what);
            return Ok(());
        };
        self.visit_whole(|whole| {
            for Entry { key, value } in self.entries_of(whole)? {
                if key.first() != Some(&tag) {
                    continue;
                }
                let stored = self
                    .records
                    .get(Family::Indexes, &key, |plain| Ok(plain == value))?;
                if stored != Some(true) {
                    let what = if stored.is_none() {
                        "its entry is missing"
                    } else {
                        "its entry points to another record"
                    };
                    run.found.breach(promise, Some(whole.newest.person), what);
                }
            }
            Ok(run.step())
        })?;
        if run.stopped {
            return Ok(());
        }
        let (from, until) = ([tag], [tag + 1]);
        self.records
            .scan(Family::Indexes, &from, &until, |key, plain| {
                let person = expected::person_of(tag, key, plain)
                    .ok_or_else(|| fault("an index entry points to no person"))?;
                let mut whole: Option<Whole> = None;
                self.scan_versions(person, |version| {
                    match &mut whole {
                        Some(whole) => whole.older(version),
                        None => whole = Some(Whole::of(version)),
                    }
                    true
                })?;
                let entries = whole
                    .as_ref()
                    .map(|whole| self.entries_of(whole))
                    .transpose()?;
                let fits = |entry: &Entry| entry.key == key && entry.value == plain;
                if !entries.is_some_and(|entries| entries.iter().any(fits)) {
                    run.found.breach(
                        promise,
                        Some(person),
                        "an unexpected index entry points to it",
                    );
                }
                Ok(run.step())
            })
    }
}

impl Stored {
    fn add(&mut self, tag: u8, key: &[u8], value: &[u8]) {
        match tag {
            // Outcomes cannot be derived from versions, so they are only counted.
            schema::KEY => self.entries.add(key, &[]),
            statistics::COHORT | statistics::EVENTS => match statistics::parse_value(value) {
                Some(counts) => {
                    for (cell, count) in counts {
                        self.entries
                            .add_times(key, &statistics::cell_bytes(cell), count);
                    }
                }
                None => self.entries.add(key, b"unreadable"),
            },
            search::QUALITY => {
                for (measure, count) in search::parse_quality_value(value) {
                    self.entries.add_times(key, &[measure.0], count);
                }
            }
            search::TERM if !value.is_empty() => {
                self.entries.add(&[key, value].concat(), &[]);
                self.term = Some(key.to_vec());
            }
            // Without a first person no look-up reaches the entry. Make the sums differ.
            search::TERM if !self.term.as_ref().is_some_and(|term| key.starts_with(term)) => {
                self.entries.add(key, b"orphan")
            }
            _ => self.entries.add(key, value),
        }
    }

    fn count_page(&mut self, page: Option<PinPage>, used: u16) {
        let Some(page) = page else { return };
        self.pages
            .add(&schema::page_key(&page), &used.to_be_bytes());
        if used == page.capacity() {
            *self.full.entry(page.bucket()).or_default() += 1;
        }
    }
}
