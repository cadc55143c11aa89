//! Counts the moves of merged records on their own dates.

use std::ops::Range;

use crate::engine::gates::Feature;
use crate::person::state::history;
use crate::statistics::rules::Deltas;
use crate::{Mutation, PersonId, View, ViewFault};

/// Migrates a range of records to level 5. The result must be applied before any new version.
pub(super) fn recount(view: &dyn View, persons: Range<u64>) -> Result<Vec<Mutation>, ViewFault> {
    let mut deltas = Deltas::default();
    for person in persons.map(PersonId) {
        let newest = view.version(person)?;
        if newest.is_some_and(|it| it.closed_records().next().is_some()) {
            let target = Feature::MergeKeepsDates.level();
            deltas.recount(view, &history(view, person)?, target)?;
        }
    }
    deltas.finish(view)
}
