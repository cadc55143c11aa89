//! What an update from a list has entered into a record.

use crate::mistakes::revision::{EventEffect, Standing};
use crate::person::state::history;
use crate::{ImportId, PersonId, PersonRef, PersonVersion, View, ViewFault};

/// One correction of an update.
#[derive(Debug, Clone)]
pub struct UpdateEntry {
    /// How a command names the record now.
    pub whose: PersonRef,
    /// The version that the correction made.
    pub made: PersonVersion,
    /// Its place among the update's corrections. A later one has a higher number.
    pub sequence: u64,
    /// A reversal has taken it back.
    pub is_taken_back: bool,
    /// It has entered values that an undo still has to take back.
    pub stands: bool,
    /// It gave the record its PIN, which is final.
    pub has_assigned_pin: bool,
}

/// Returns the corrections that an update made to a record, newest first.
///
/// # Errors
/// The state cannot be read.
pub fn update_entries(
    view: &dyn View,
    person: PersonId,
    update: ImportId,
) -> Result<Vec<UpdateEntry>, ViewFault> {
    let versions = history(view, person)?;
    let entry = |pair: &[PersonVersion]| {
        let (made, before) = (&pair[0], &pair[1]);
        let mark = made.entering_update().filter(|it| it.id == update)?;
        let is_taken_back = Standing::of(made, &versions) == Standing::Reverted;
        let has_assigned_pin = made.pin != before.pin;
        let is_only_pin = has_assigned_pin && EventEffect::of(Some(before), made).is_none();
        Some(UpdateEntry {
            whose: versions[0].whose(),
            made: made.clone(),
            sequence: mark.sequence,
            is_taken_back,
            stands: !is_taken_back && !is_only_pin,
            has_assigned_pin,
        })
    };
    Ok(versions.windows(2).filter_map(entry).collect())
}
