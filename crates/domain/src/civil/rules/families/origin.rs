//! Keeps track of which values of a record no source has stated.

use std::sync::Arc;

use super::Family;
use super::entry::relative;
use crate::engine::gates::Feature;
use crate::person::state::reading::certainty::inferred;
use crate::{
    Command, CorrectPerson, PersonData, PersonField, PersonVersion, RelationshipRole as Role,
    ViewFault,
};

impl<'a> Family<'a> {
    fn correction(&self) -> Option<&'a CorrectPerson> {
        match &self.work.envelope.command {
            Command::CorrectPerson(it) if self.work.has(Feature::ValueOrigins) => Some(it),
            _ => None,
        }
    }

    /// Enters the inferred values that a correction confirms. The record must be open.
    pub(super) fn enter_confirmed(&mut self, asked: &PersonData) -> Result<(), ViewFault> {
        let Some(command) = self.correction().filter(|it| !it.confirm.is_empty()) else {
            return Ok(());
        };
        let stored = self.work.record(self.after(0).person)?;
        // A confirmed spouse confirms the marriage.
        let is_confirmed = |field: PersonField| {
            command.confirm.contains(&field)
                || field == PersonField::MaritalStatus
                    && command.confirm.contains(&PersonField::Spouse)
                    && asked.spouse.is_some()
        };
        for (field, _) in inferred(self.work.view, &stored)? {
            if !is_confirmed(field) {
                continue;
            }
            self.has_confirmed = true;
            let record = self.after_mut(0);
            record.set_assumed(field, false);
            if record.data.value(field).is_empty() {
                Arc::make_mut(&mut record.data).copy_field(field, asked);
                if matches!(field, PersonField::MaritalStatus | PersonField::Spouse) {
                    record.entered_mut().marriage_stated = Some(record.version);
                }
            }
        }
        Ok(())
    }

    /// Marks the new values that a correction only assumes. The record must be closed.
    pub(super) fn mark_assumed(&mut self) {
        for &field in self.correction().into_iter().flat_map(|it| &it.assumed) {
            if self.open[0].shown.value(field) != self.after(0).data.value(field) {
                self.after_mut(0).set_assumed(field, true);
            }
        }
    }
}

/// Removes the mark of each assumed value that a new version changes, or that an office has
/// registered with it. Both versions are open, and `shown` has their derived data.
pub(super) fn drop_stated(
    before: &PersonVersion,
    after: &mut PersonVersion,
    [old_shown, new_shown]: [&PersonData; 2],
) {
    use PersonField as F;
    for &field in before.assumed() {
        let link = after.link_made().map(|at| &after.links[at]);
        let is_registered = match field {
            F::PermanentResidence | F::Household => {
                before.official_residence() != after.official_residence()
            }
            F::MaritalStatus | F::Spouse => {
                old_shown.marital_status != new_shown.marital_status
                    || link.is_some_and(|it| it.tie == Role::Spouse)
            }
            _ => link
                .zip(relative(new_shown, field))
                .is_some_and(|(link, named)| link.pin.is_some() && link.pin == named.pin),
        };
        if is_registered || before.data.value(field) != after.data.value(field) {
            after.set_assumed(field, false);
        }
    }
}
