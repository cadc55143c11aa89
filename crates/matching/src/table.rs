//! Dictionary-encoded records. Each distinct value is normalised and stored once.

use std::collections::HashMap;
use std::sync::Arc;

use crate::compare::Level;
use crate::model::Model;
use crate::term::Term;

/// The cell of a missing value. It is never a valid index.
const MISSING: u32 = u32::MAX;

/// The records to search, numbered from zero in insertion order.
pub struct Table {
    pub(crate) model: &'static Model,
    columns: Vec<Column>,
    records: u32,
}

impl Table {
    /// Creates an empty table.
    #[must_use]
    pub fn new(model: &'static Model) -> Self {
        let columns = model.fields.iter().map(|_| Column::default()).collect();
        Self {
            model,
            columns,
            records: 0,
        }
    }

    /// Appends a record. A value without letters or digits is missing.
    ///
    /// # Panics
    /// If there is not exactly one value for each field of the model.
    pub fn push(&mut self, values: &[&str]) {
        assert_eq!(values.len(), self.columns.len(), "one value per field");
        for (column, value) in self.columns.iter_mut().zip(values) {
            column.push(value);
        }
        self.records += 1;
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

    /// Returns an ID that all spellings of the value share.
    pub(crate) fn group(&self, field: usize, record: u32) -> Option<u32> {
        Some(self.columns[field].entry(record)?.group)
    }

    /// Returns the number of records that have a value in this field.
    pub(crate) fn present(&self, field: usize) -> u32 {
        self.columns[field].present
    }

    /// Returns the level of agreement, and how many other records have the more common value.
    pub(crate) fn compare(&self, field: usize, [left, right]: [u32; 2]) -> Option<(Level, u32)> {
        let column = &self.columns[field];
        let (left, right) = (column.entry(left)?, column.entry(right)?);
        let level = self.model.fields[field]
            .comparator
            .compare(&left.term, &right.term);
        let size = |entry: &Entry| column.group_sizes[entry.group as usize];
        let own = 1 + u32::from(left.group == right.group);
        Some((level, size(left).max(size(right)) - own))
    }
}

#[derive(Default)]
struct Column {
    /// For each record, an index into `entries`.
    cells: Vec<u32>,
    entries: Vec<Entry>,
    entry_by_value: HashMap<Arc<str>, u32>,
    group_by_plain: HashMap<Box<str>, u32>,
    group_sizes: Vec<u32>,
    present: u32,
}

struct Entry {
    value: Arc<str>,
    term: Term,
    group: u32,
}

impl Column {
    fn entry(&self, record: u32) -> Option<&Entry> {
        self.entries.get(self.cells[record as usize] as usize)
    }

    fn push(&mut self, value: &str) {
        let known = self.entry_by_value.get(value).copied();
        let cell = known.unwrap_or_else(|| self.intern(value));
        if let Some(entry) = self.entries.get(cell as usize) {
            self.group_sizes[entry.group as usize] += 1;
            self.present += 1;
        }
        self.cells.push(cell);
    }

    fn intern(&mut self, value: &str) -> u32 {
        let term = Term::new(value);
        if term.plain.is_empty() {
            return MISSING;
        }
        let group = *self
            .group_by_plain
            .entry(term.plain.clone())
            .or_insert_with(|| {
                self.group_sizes.push(0);
                self.group_sizes.len() as u32 - 1
            });
        let (cell, value) = (self.entries.len() as u32, Arc::from(value));
        self.entry_by_value.insert(Arc::clone(&value), cell);
        self.entries.push(Entry { value, term, group });
        cell
    }
}
