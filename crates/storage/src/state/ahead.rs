//! Look-ups that are made together, before the first command of a group is applied.
//!
//! While the [cache](super::cache) has no effective filter, index keys are sorted and fetched in
//! one call, so that neighbours share the way to each table's filter.
//! A campaign for numbers names records by their keys, mostly neighbours: one iterator reads them all.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::{Envelope, LookUp, PersonId, PersonRef, PersonVersion, prefetch_keys};

use super::apply::{EntryKind, StateEntry};
use super::batch::head;
use super::generation::Reader;
use super::schema;
use super::view::Newest;

/// What the snapshot holds that it was read from.
#[derive(Default)]
pub(super) struct Ahead {
    /// Sorted index keys, each after its [`head`].
    keys: Vec<(u128, Vec<u8>)>,
    /// The result for each key, as [`get`](Self::get) returns it.
    values: Vec<Option<Option<Vec<u8>>>>,
    /// Newest versions.
    records: BTreeMap<PersonId, PersonVersion>,
}

impl Ahead {
    /// Reads the records that the commands name by key.
    pub(super) fn of(reader: &Reader<'_>, envelopes: &[&Envelope]) -> Self {
        Self {
            records: records(reader, envelopes),
            ..Self::default()
        }
    }

    /// Fetches the `wanted` ones of the index keys that the commands are expected to read.
    pub(super) fn fetch_keys(
        &mut self,
        reader: &Reader<'_>,
        envelopes: &[&Envelope],
        wanted: impl Fn(&[u8]) -> bool,
    ) {
        // Each with its head, by which most are sorted.
        let mut keys = Vec::with_capacity(16 * envelopes.len());
        for envelope in envelopes {
            let record = named_by_key(envelope).and_then(|person| self.record(person));
            prefetch_keys(envelope, record, |look_up| {
                let key = key(&look_up);
                if wanted(&key) {
                    keys.push((head(&key), key));
                }
            });
        }
        keys.sort_unstable();
        keys.dedup();
        let (db, indexes) = (reader.db, reader.indexes);
        let sorted = keys.iter().map(|(_, key)| key);
        let values = db.batched_multi_get_cf_opt(indexes, sorted, true, &reader.options);
        // A failed read is repeated, and reported, only if a command needs the key.
        let values = values
            .into_iter()
            .map(|value| Some(value.ok()?.map(|value| value.to_vec())));
        self.values = values.collect();
        self.keys = keys;
    }

    /// The stored value under a key, none inside if there is none; none outside if it was not looked up.
    pub(super) fn get(&self, key: &[u8]) -> Option<Option<&[u8]>> {
        let wanted = head(key);
        let mut at = self.keys.partition_point(|(head, _)| *head < wanted);
        if self.keys.get(at)?.1 != key {
            at += self.keys[at..]
                .binary_search_by(|(_, other)| other[..].cmp(key))
                .ok()?;
        }
        self.values[at].as_ref().map(Option::as_deref)
    }

    /// The newest version of a record, if it was read.
    pub(super) fn record(&self, person: PersonId) -> Option<&PersonVersion> {
        self.records.get(&person)
    }
}

/// The commands of the first group.
pub(super) fn envelopes(entries: &[StateEntry], commands_max: usize) -> Vec<&Envelope> {
    let mut all = Vec::new();
    for entry in entries {
        if all.len() >= commands_max {
            break;
        }
        match &entry.kind {
            EntryKind::Commands { envelopes, .. } => all.extend(envelopes.iter()),
            // It ends the group.
            EntryKind::DigestMark
            | EntryKind::Upgrade(_)
            | EntryKind::Time(_)
            | EntryKind::Anchors(_)
            | EntryKind::Feed(_) => break,
            _ => {}
        }
    }
    all
}

fn named_by_key(envelope: &Envelope) -> Option<PersonId> {
    match envelope.command.subject()? {
        PersonRef::Record(person) => Some(person),
        PersonRef::Pin(_) => None,
    }
}

/// Without those that are not there or cannot be read: whoever asks for one of them finds that out.
fn records(reader: &Reader<'_>, envelopes: &[&Envelope]) -> BTreeMap<PersonId, PersonVersion> {
    let named: BTreeSet<_> = envelopes.iter().copied().filter_map(named_by_key).collect();
    if named.is_empty() {
        return BTreeMap::new();
    }
    let mut newest = Newest::of(reader, true);
    let read = |person| Some((person, newest.version(person).ok()?));
    named.into_iter().filter_map(read).collect()
}

pub(super) fn key(look_up: &LookUp) -> Vec<u8> {
    match look_up {
        LookUp::Outcome(principal, key) => schema::outcome_key(key, principal),
        LookUp::Term(term) => schema::search::first_term_key(term),
        LookUp::Quality(locality) => schema::search::quality_key(locality),
        LookUp::Statistics(row) => schema::statistics::key(row).to_vec(),
        LookUp::Form(form) => schema::form_key(form),
        LookUp::Cmnd(cmnd) => schema::cmnd_key(cmnd).to_vec(),
        LookUp::Pin(pin) => schema::pin_key(pin).to_vec(),
        LookUp::UsedInPage(page) => schema::page_key(page).to_vec(),
        LookUp::FullPages(bucket) => schema::full_pages_key(bucket).to_vec(),
        LookUp::Residents(locality) => schema::residents_key(locality).to_vec(),
    }
}
