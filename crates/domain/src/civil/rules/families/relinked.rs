//! Enters again a stated relative whom level 4's migration did not recover, and derives the link.
//!
//! That migration misreads two histories. If a merge brings a registered link to one parent, it
//! takes the other parent for an effect of that link. And if a form names a dead spouse, level 3
//! stores only the link, which the migration reads as the form's words only while the death stands.

use std::sync::Arc;

use super::entry::{marriage, relative};
use super::{At, Family, opened};
use crate::legacy::migration::Repair;
use crate::person::timeline::merged::MARRIAGE;
use crate::{
    Link, LinkEnding, MaritalStatus, PersonField, PersonId, PersonVersion, RelatedPerson,
    RelationshipRole as Role, ViewFault,
};

fn is_unsupported_marriage(link: &Link) -> bool {
    link.tie == Role::Spouse && link.from_forms && link.ending() == Some(LinkEnding::Corrected)
}

/// Whether a record shows less of a parent than a merge took. Another PIN means another person.
fn is_lost(taken: &RelatedPerson, shown: Option<&RelatedPerson>) -> bool {
    shown.is_none_or(|shown| match shown.pin {
        None => taken.pin.is_some(),
        // A household list can keep the link, which shows no CMND.
        pin => pin == taken.pin && shown.cmnd.is_none() && taken.cmnd.is_some(),
    })
}

/// Whether [`Repair::RelativeRelinked`] may change a stored record.
pub(crate) fn may_lack_relative(person: &PersonVersion) -> bool {
    let is_merged = person.closed_records().next().is_some();
    !person.is_closed() && (is_merged || person.links.iter().any(is_unsupported_marriage))
}

impl Family<'_> {
    /// Makes the change that the record would have had with the relatives whom forms stated.
    pub(super) fn follow_lost_relatives(mut self, person: PersonId) -> Result<(), ViewFault> {
        let at = self.stage(person)?;
        let mut is_entered = false;
        for field in [PersonField::Father, PersonField::Mother] {
            is_entered |= self.enter_merged_parent(at, field)?;
        }
        for link in self.links(at, is_unsupported_marriage)? {
            is_entered |= self.enter_returned_spouse(at, link)?;
        }
        if is_entered {
            self.queue(at);
            self.queue_relatives(at, false)?;
        }
        let derived = self.derive()?;
        self.recheck_kinship(derived)?;
        self.drop_unchanged();
        Ok(())
    }

    /// Enters the parent whom a standing merge took from the closed record's form, if the record
    /// shows less of that parent. Returns whether it did.
    fn enter_merged_parent(&mut self, at: At, field: PersonField) -> Result<bool, ViewFault> {
        let (person, stored) = (self.after(at), Arc::clone(&self.open[at].shown));
        let is_lost = |taken: &&RelatedPerson| is_lost(taken, relative(&stored, field));
        for merge in Vec::from_iter(person.closed_records().cloned()) {
            let merged = self.work.version_at(person.person, merge.recorded)?;
            let taken = relative(&merged.data, field).filter(is_lost);
            // A merge under level 4 has stored what it entered.
            let Some(taken) = taken.filter(|_| merged.entered.is_none()) else {
                continue;
            };
            let closed = opened(self.work, &self.work.record(merge.person)?)?;
            let entered = opened(self.work, &merged)?;
            if relative(&closed.data, field) == Some(taken)
                && relative(&entered.data, field) != Some(taken)
                && self.is_only_repaired(at, &[field], &merged)?
            {
                Arc::make_mut(&mut self.after_mut(at).data).copy_field(field, &closed.data);
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Enters the spouse whom the form named while they were on record as dead, if the two forms
    /// still agree. Returns whether it did.
    fn enter_returned_spouse(
        &mut self,
        at: At,
        (place, other): (usize, At),
    ) -> Result<bool, ViewFault> {
        let person = self.after(at);
        let link = &person.links[place];
        if marriage(&person.data) != (Some(MaritalStatus::DivorcedOrWidowed), None)
            || self.marriage_stated(at) > link.recorded
        {
            return Ok(false);
        }
        let versions = self.work.history(person.person)?;
        // Oldest first, each version that has the link, and the link's ending in it.
        let mut endings = versions
            .iter()
            .rev()
            .filter_map(|version| Some((version, version.links.get(place)?.ending())));
        let began_ended = endings.next().is_some_and(|(first, ending)| {
            first.entered.is_none() && ending == Some(LinkEnding::Death)
        });
        let returned = endings.find(|(_, ending)| ending.is_none());
        let dropped = endings.find(|(_, ending)| *ending == Some(LinkEnding::Corrected));
        let Some(((returned, _), (dropped, _))) = returned.zip(dropped) else {
            return Ok(false);
        };
        let other = self.resolve(self.after(other).person)?;
        if !began_ended
            || Repair::of(dropped) != Some(Repair::FamilyDerived)
            || !self.is_only_repaired(at, &MARRIAGE, dropped)?
            || !self.is_only_repaired(other, &MARRIAGE, dropped)?
        {
            return Ok(false);
        }

        let entered = Arc::clone(&self.after(at).data);
        for field in MARRIAGE {
            Arc::make_mut(&mut self.after_mut(at).data).copy_field(field, &returned.data);
        }
        let agree = self.forms_agree(at, other, false)?;
        if !agree {
            self.after_mut(at).data = entered;
        }
        Ok(agree)
    }

    /// Whether nothing but repairs has changed these fields of a record since a version was made.
    fn is_only_repaired(
        &self,
        at: At,
        fields: &[PersonField],
        since: &PersonVersion,
    ) -> Result<bool, ViewFault> {
        let versions = self.work.history(self.after(at).person)?;
        Ok(versions.array_windows().all(|[later, earlier]| {
            let is_same = |&field| later.data.value(field) == earlier.data.value(field);
            later.provenance.position <= since.provenance.position
                || Repair::of(later).is_some()
                || fields.iter().all(is_same)
        }))
    }
}
