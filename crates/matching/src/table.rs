//! Dictionary-encoded records. Each distinct value is normalised and stored once.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use crate::compare::{Comparator, Level, compare_names};
use crate::date;
use crate::model::Model;
use crate::parents::Parents;
use crate::placeholder::is_placeholder;
use crate::sound::Sound;
use crate::term::Term;

/// The cell of a missing value. It is never a valid index.
const MISSING: u32 = u32::MAX;
/// Bounds the comparisons of one field of a pair.
const OTHER_VALUES_MAX: usize = 8;

/// The records to search, numbered from zero in insertion order.
pub struct Table {
    pub(crate) model: &'static Model,
    parents: Option<Parents>,
    columns: Vec<Column>,
    records: u32,
    /// Pairs known to be two persons, each in ascending order.
    distinct: HashSet<[u32; 2]>,
}

impl Table {
    /// Creates an empty table.
    #[must_use]
    pub fn new(model: &'static Model) -> Self {
        let columns = model.fields.iter().map(|_| Column::default()).collect();
        Self {
            model,
            parents: Parents::of(model),
            columns,
            records: 0,
            distinct: HashSet::new(),
        }
    }

    /// Appends a record. A value without letters or digits is missing, and so is a placeholder
    /// such as "Không rõ", except in a code.
    ///
    /// # Panics
    /// If there is not exactly one value for each field of the model.
    pub fn push(&mut self, values: &[&str]) {
        assert_eq!(values.len(), self.columns.len(), "one value per field");
        let fields = self.columns.iter_mut().zip(self.model.fields);
        for ((column, field), value) in fields.zip(values) {
            let cell = column.intern(field.comparator, value);
            column.cells.push(MISSING);
            column.add(self.records, cell);
        }
        self.records += 1;
    }

    /// Gives a record a further value in a field, such as a former name. The values that agree
    /// best are scored. Returns false for a missing or repeated value, and after eight were added.
    ///
    /// # Panics
    /// If the record or the field does not exist.
    pub fn add_value(&mut self, record: u32, field: usize, value: &str) -> bool {
        let column = &mut self.columns[field];
        let cell = column.intern(self.model.fields[field].comparator, value);
        column.add(record, cell)
    }

    /// Declares that two records describe different persons, so that they are never paired.
    pub fn mark_distinct(&mut self, mut pair: [u32; 2]) {
        pair.sort_unstable();
        self.distinct.insert(pair);
    }

    /// Returns the number of records.
    #[must_use]
    pub fn records(&self) -> u32 {
        self.records
    }

    /// Returns a record's values as they were inserted. Missing values are empty.
    #[must_use]
    pub fn values(&self, record: u32) -> Vec<&str> {
        let entries = self.columns.iter().map(|column| column.entry(record));
        entries
            .map(|entry| entry.map_or("", |entry| &entry.value))
            .collect()
    }

    /// Returns a record's values in a field after the first.
    #[must_use]
    pub fn other_values(&self, record: u32, field: usize) -> Vec<&str> {
        let others = self.columns[field].all(record).skip(1);
        others.map(|entry| &*entry.value).collect()
    }

    pub(crate) fn are_distinct(&self, pair: [u32; 2]) -> bool {
        self.distinct.contains(&pair)
    }

    /// Returns, for each of a record's values, an ID that all its spellings share.
    pub(crate) fn groups(&self, field: usize, record: u32) -> impl Iterator<Item = u32> {
        self.columns[field].all(record).map(|entry| entry.group)
    }

    /// Returns the number of records that have a value in this field.
    pub(crate) fn present(&self, field: usize) -> u32 {
        self.columns[field].present
    }

    /// Returns the level of agreement, and how many other records have the more common value.
    pub(crate) fn compare(&self, field: usize, pair: [u32; 2]) -> Option<(Level, u32)> {
        match self.parents {
            Some(parents) => parents.compare(self, field, pair),
            None => self.compare_cells([field; 2], pair),
        }
    }

    /// As [`Self::compare`], for one field of the first record and one of the second.
    pub(crate) fn compare_cells(&self, fields: [usize; 2], pair: [u32; 2]) -> Option<(Level, u32)> {
        let comparator = self.model.fields[fields[0]].comparator;
        let [left, right] = fields.map(|field| &self.columns[field]);
        let (level, a, b) = left
            .all(pair[0])
            .flat_map(|a| {
                right
                    .all(pair[1])
                    .map(move |b| (a.compare(comparator, b), a, b))
            })
            .min_by_key(|(level, ..)| *level as usize)?;
        let size = left.group_sizes[a.group as usize].max(right.group_sizes[b.group as usize]);
        let own = 1 + u32::from(fields[0] == fields[1] && a.group == b.group);
        Some((level, size - own))
    }

    /// Whether a name of the first record sounds like one of the second.
    pub(crate) fn sound_alike(&self, fields: [usize; 2], pair: [u32; 2]) -> bool {
        let sound = |side: usize| self.columns[fields[side]].entry(pair[side])?.sound.as_ref();
        sound(0).zip(sound(1)).is_some_and(|(a, b)| a.is_like(b))
    }

    /// Returns the normalised values of a pair.
    pub(crate) fn texts(&self, field: usize, [left, right]: [u32; 2]) -> Option<[&str; 2]> {
        let text = |record| Some(&*self.columns[field].entry(record)?.term.plain);
        Some([text(left)?, text(right)?])
    }
}

#[derive(Default)]
struct Column {
    /// For each record, an index into `entries`.
    cells: Vec<u32>,
    /// All cells of the records that have several values.
    several: HashMap<u32, Vec<u32>>,
    entries: Vec<Entry>,
    entry_by_value: HashMap<Arc<str>, u32>,
    group_by_key: HashMap<Box<str>, u32>,
    group_sizes: Vec<u32>,
    present: u32,
}

struct Entry {
    value: Arc<str>,
    term: Term,
    /// Only names have one.
    sound: Option<Sound>,
    group: u32,
}

impl Entry {
    fn compare(&self, comparator: Comparator, other: &Self) -> Level {
        match (&self.sound, &other.sound) {
            (Some(a), Some(b)) => compare_names(&self.term, &other.term, a.is_like(b)),
            _ => comparator.compare(&self.term, &other.term),
        }
    }
}

impl Column {
    fn entry(&self, record: u32) -> Option<&Entry> {
        self.entries.get(self.cells[record as usize] as usize)
    }

    fn all(&self, record: u32) -> impl Iterator<Item = &Entry> {
        let only = std::slice::from_ref(&self.cells[record as usize]);
        let cells = self.several.get(&record).map_or(only, Vec::as_slice);
        cells
            .iter()
            .filter_map(|&cell| self.entries.get(cell as usize))
    }

    fn add(&mut self, record: u32, cell: u32) -> bool {
        let first = &mut self.cells[record as usize];
        if cell == MISSING || cell == *first {
            return false;
        }
        if *first == MISSING {
            *first = cell;
            self.present += 1;
        } else {
            let cells = self.several.entry(record).or_insert_with(|| vec![*first]);
            if cells.contains(&cell) || cells.len() > OTHER_VALUES_MAX {
                return false;
            }
            cells.push(cell);
        }
        self.group_sizes[self.entries[cell as usize].group as usize] += 1;
        true
    }

    fn intern(&mut self, comparator: Comparator, value: &str) -> u32 {
        if let Some(&cell) = self.entry_by_value.get(value) {
            return cell;
        }
        let term = Term::new(value);
        let is_code = matches!(comparator, Comparator::Code);
        if term.plain.is_empty() || (!is_code && is_placeholder(&term)) {
            return MISSING;
        }
        let sound = matches!(comparator, Comparator::Name).then(|| Sound::of(&term));
        let key = match (&sound, comparator) {
            (Some(sound), _) => &sound.letters,
            (_, Comparator::Date) => date::known_part(&term.plain),
            _ => &*term.plain,
        };
        let group = *self.group_by_key.entry(key.into()).or_insert_with(|| {
            self.group_sizes.push(0);
            self.group_sizes.len() as u32 - 1
        });
        let (cell, value) = (self.entries.len() as u32, Arc::from(value));
        self.entry_by_value.insert(Arc::clone(&value), cell);
        self.entries.push(Entry {
            value,
            term,
            sound,
            group,
        });
        cell
    }
}
