//! `banyan_matching` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    matching::Comparator::compare(matching::Comparator, &matching::Term, &matching::Term) ->
    matching::Level; matching::Level::as_str(matching::Level) -> &str;
    matching::Table::add_value(&mut matching::Table, u32, usize, &str) -> bool;
    matching::Table::mark_distinct(&mut matching::Table, [u32; 2]) -> ();
    matching::Table::new(&matching::Model) -> matching::Table;
    matching::Table::other_values(&matching::Table, u32, usize) -> Vec<&str>;
    matching::Table::push(&mut matching::Table, &[&str]) -> ();
    matching::Table::records(&matching::Table) -> u32; matching::Table::values(&matching::Table,
    u32) -> Vec<&str>; matching::Term::new(&str) -> matching::Term;
    matching::find_duplicates(&matching::Table, f64) -> matching::Duplicates;
    matching::person::other_name(&str, &str) -> String;
}

closed_enums! {
    matching::Comparator { Code, Number, Text, Date, Name } matching::Frequency { PerRecord { 0: f64
    }, Sharing { 0: usize } } matching::Level { Exact, Unaccented, Reordered, Partial, Typo,
    SeveralTypos, Similar, OtherMiddleName, OtherFamilyName, Different } matching::Likeness { Shared
    { 0: f64 }, Levels { 0: &[(matching::Level, f64)] } }
}

closed_structs! {
    matching::Duplicates { pairs: Vec<matching::Pair>, compared: usize, skipped:
    Vec<matching::Skipped> } matching::Evidence { field: &str, level: Option<matching::Level>,
    weight: f64 } matching::Field { name: &str, comparator: matching::Comparator, priors:
    &[(matching::Level, f64, f64)] } matching::Model { fields: &[matching::Field], keys:
    &[&[usize]], small_table_keys: &[&[usize]], relations: &[matching::Relation] } matching::Pair {
    records: [u32; 2], score: matching::Score } matching::Relation { name: &str, frequency:
    matching::Frequency, fields: &[(usize, matching::Likeness)] } matching::Score { probability:
    f64, weight: f64, prior_weight: f64, evidence: Vec<matching::Evidence>, alternative: &str,
    alternative_weight: f64 } matching::Skipped { key: Vec<&str>, blocks: usize, records: usize }
    matching::Term { plain: Box<str>, marks: Box<str> }
}

implements! {
    [Clone + Copy + Debug + Eq + PartialEq + Send + Sync] matching::Level; [Clone + Copy + Debug +
    Send + Sync] matching::Comparator, matching::Frequency, matching::Likeness; [Clone + Debug + Eq
    + PartialEq + Send + Sync] matching::Skipped; [Clone + Debug + PartialEq + Send + Sync]
    matching::Evidence, matching::Score, matching::Duplicates, matching::Pair; [Debug + Send + Sync]
    matching::Field, matching::Model, matching::Relation; [Send + Sync] matching::Table,
    matching::Term;
}

items! {
    matching::BLOCK_RECORDS_MAX: usize; matching::person::NAME: usize;
    matching::person::PARENT_LINK: usize; matching::person::SPOUSE_LINK: usize;
}

paths! {
    matching { BLOCK_RECORDS_MAX, Comparator, Duplicates, Evidence, Field, Frequency, Level,
    Likeness, Model, Pair, Relation, Score, Skipped, Table, Term, find_duplicates } matching::person
    { LINKED_MODEL, MODEL, NAME, PARENT_LINK, SPOUSE_LINK, other_name }
}
