//! The description of a kind of record: its fields, blocking keys and prior probabilities.

use crate::compare::{Comparator, Level};

/// How to match one kind of record. Keys and relations refer to fields by index.
///
/// If two name fields are called `father` and `mother`, they are also compared crosswise.
#[derive(Debug)]
pub struct Model {
    /// The fields of a record, in order.
    pub fields: &'static [Field],
    /// Blocking keys. Two records are compared if they agree on all fields of any key.
    pub keys: &'static [&'static [usize]],
    /// Additional, less selective keys for tables of at most 10,000 records.
    pub small_table_keys: &'static [&'static [usize]],
    /// Kinds of distinct persons whose records agree more than chance predicts.
    pub relations: &'static [Relation],
}

/// One compared field.
#[derive(Debug)]
pub struct Field {
    /// The name shown in explanations.
    pub name: &'static str,
    /// How values are compared.
    pub comparator: Comparator,
    /// For every level that the comparator returns, its prior probability among duplicates (m)
    /// and among random pairs (u).
    pub priors: &'static [(Level, f64, f64)],
}

/// An alternative explanation for two similar records, such as twins.
///
/// Plain Fellegi-Sunter scoring treats fields as independent, so shared parents and a shared home
/// outweigh any difference in name. A relation predicts those agreements too, which cancels them.
#[derive(Debug)]
pub struct Relation {
    /// The name shown in explanations.
    pub name: &'static str,
    /// How common such pairs are. Training may raise this estimate.
    pub frequency: Frequency,
    /// The fields that agree more often than those of random pairs.
    pub fields: &'static [(usize, Likeness)],
}

/// How common a relation is.
#[derive(Debug, Clone, Copy)]
pub enum Frequency {
    /// Pairs per record, whatever the size of the table.
    PerRecord(f64),
    /// As common as exact agreement on this field.
    Sharing(usize),
}

/// How a field compares between related persons.
#[derive(Debug, Clone, Copy)]
pub enum Likeness {
    /// The true values are equal with this probability, and otherwise independent.
    Shared(f64),
    /// The probability of each level. Unlisted levels are as likely as in random pairs.
    Levels(&'static [(Level, f64)]),
}
