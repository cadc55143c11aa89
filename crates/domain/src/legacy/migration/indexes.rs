//! Adds the index entries of feature levels 4 and 5, and files certificates under their years.

use std::ops::Range;

use crate::engine::gates::Feature;
use crate::indexes::SearchKey;
use crate::indexes::book::document_key;
use crate::indexes::rules::Indexer;
use crate::indexes::search::search_entries;
use crate::person::state::history;
use crate::person::timeline::all_data;
use crate::{Mutation, PersonId, View, ViewFault};

/// Migrates a range of records to level 4. The result must be applied before any new version.
pub(super) fn migrate(view: &dyn View, persons: Range<u64>) -> Result<Vec<Mutation>, ViewFault> {
    let (units, mut mutations) = (view.units()?, Vec::new());
    let mut indexer = Indexer::new(view);
    for person in persons.map(PersonId) {
        let versions = history(view, person)?;
        let Some((newest, earlier)) = versions.split_first() else {
            continue;
        };
        let first = earlier.last().unwrap_or(newest);
        let old = first.form_key(units);
        let form = document_key(first, units, Feature::YearlyBooks.level());
        if form != old && !newest.is_voided() {
            mutations.push(Mutation::UnbindForm { form: old });
            mutations.push(Mutation::BindForm { form, person });
        }
        if newest.is_test() {
            continue;
        }
        indexer.add_row(Feature::RowTerms.level(), first)?;
        let named = || earlier.iter().chain([newest]).flat_map(all_data);
        let known = SearchKey::entries(newest, named());
        let entries = search_entries(Feature::PartialNames.level(), newest, named());
        let added = entries.into_iter().filter(|it| !known.contains_key(&it.0));
        mutations.extend(added.map(|(key, value)| Mutation::SetSearchEntry(key, Some(value))));
    }
    mutations.extend(indexer.finish());
    Ok(mutations)
}

/// Adds the terms of feature level 5. The result must be applied before any new version.
pub(super) fn add_numbers(
    view: &dyn View,
    persons: Range<u64>,
) -> Result<Vec<Mutation>, ViewFault> {
    let mut indexer = Indexer::new(view);
    for person in persons.map(PersonId) {
        let versions = history(view, person)?;
        for (at, version) in versions.iter().enumerate() {
            indexer.add_number(versions.get(at + 1), version)?;
            indexer.add_registered(versions.get(at + 1), version)?;
            indexer.add_certificate(version)?;
        }
    }
    Ok(indexer.finish().collect())
}
