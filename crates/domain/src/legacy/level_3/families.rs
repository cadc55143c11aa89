//! Makes families from forms at feature level 3, where each command patches its own links.

mod relatives;

use crate::civil::rules::families::{At, Family, dates, is_changed};
use crate::civil::rules::reciprocal_links::differs;
use crate::engine::gates::Feature;
use crate::engine::rules::change::{Change, Staged};
use crate::engine::rules::work::Work;
use crate::values::address::streets_agree;
use crate::{HouseholdId, PersonId, PersonVersion, Place, ViewFault};

/// Adds the effects of a command on the families of the records that it changes.
pub(crate) fn follow(work: &Work<'_>, change: &mut Change) -> Result<(), ViewFault> {
    if !work.has(Feature::FamiliesFromForms)
        || change.records.first().is_none_or(|it| it.after.is_test())
    {
        return Ok(());
    }
    let given = change.records.len();
    let mut family = Family::new(work, change);
    for at in 0..given {
        let Staged { before, after, .. } = &family.change.records[at];
        let valid =
            |version: &PersonVersion| version.links.iter().filter(|it| !it.is_void()).count();
        match before {
            None => family.introduce(at)?,
            Some(before) if is_changed(before, after) => {
                family.recheck_relatives(at)?;
                family.recheck_household(at)?;
                family.recheck_dates(at)?;
                family.introduce(at)?;
            }
            Some(before)
                if valid(after) != valid(before) && !after.findings.is_empty()
                    || valid(after) < valid(before) =>
            {
                family.pending.push(at)
            }
            Some(_) => {}
        }
    }
    family.finish()
}

/// Returns the change that gives a record of feature level 2 its family. It may have no records.
pub(crate) fn migrate(work: &Work<'_>, person: PersonId) -> Result<Change, ViewFault> {
    let mut change = Change::default();
    let mut family = Family::new(work, &mut change);
    let at = family.stage(person)?;
    family.introduce(at)?;
    family.finish()?;
    Ok(change)
}

impl Family<'_> {
    /// Settles the queued records, and drops those that were read but not changed.
    fn finish(mut self) -> Result<(), ViewFault> {
        let mut settled = Vec::new();
        for at in std::mem::take(&mut self.pending) {
            if settled.contains(&at) {
                continue;
            }
            settled.push(at);
            self.after_mut(at)
                .findings
                .retain(|it| !it.code.is_of_family());
            if !self.after(at).is_closed() && !self.after(at).is_test() {
                self.link_relatives(at)?;
                self.settle_household(at)?;
            }
        }
        self.recheck_kinship(settled)?;
        let added = self.change.records.split_off(self.given).into_iter();
        let changed = added.filter(|it| it.before.iter().any(|before| differs(before, &it.after)));
        self.change.records.extend(changed);
        Ok(())
    }

    /// Whether a member still has the address from which level 3 corrected only the head's.
    pub(crate) fn has_missed_correction(
        &self,
        at: At,
        id: HouseholdId,
        place: &Place,
    ) -> Result<bool, ViewFault> {
        let own = &self.after(at).data.permanent_residence;
        Ok(!streets_agree(own, place)
            && self.change.records[at]
                .before
                .iter()
                .any(|it| it.data.permanent_residence == *own)
            && self
                .work
                .view
                .first_household(id)?
                .is_some_and(|it| it.place == *own))
    }
}
