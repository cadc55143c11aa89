//! Restores a relative's nationality or CMND that an earlier upgrade dropped.
//!
//! Level 3's migration completes a merge with the closed record's whole field, if that adds a PIN.
//! Level 4's takes the whole field from one version, without what a link or a merge added later.

use std::sync::Arc;

use super::entry::{RELATIVES, relative, relative_mut};
use super::nationality::lacks_nationality;
use super::{At, Family};
use crate::engine::gates::Feature;
use crate::legacy::migration::Repair;
use crate::{CommandName, PersonData, PersonField, PersonVersion, RelatedPerson, ViewFault};

fn is_incomplete(named: &RelatedPerson) -> bool {
    named.cmnd.is_none() || named.nationality.is_none()
}

/// Whether [`Repair::RelativeRestored`] may change a stored record.
pub(crate) fn may_lack_details(person: &PersonVersion) -> bool {
    let fields = RELATIVES.into_iter();
    let mut named = fields.filter_map(|(field, _)| relative(&person.data, field));
    // Only a record with a merge or a linked relative can have lost one.
    let is_exposed = !person.is_closed() && person.version.get() > 1 && !person.links.is_empty();
    is_exposed && named.any(is_incomplete) || lacks_nationality(person)
}

/// Returns a detail that a repair removed, unless a later version has it. `run` is newest first.
fn dropped<T>(
    run: &[(&PersonVersion, &RelatedPerson)],
    detail: fn(&RelatedPerson) -> Option<T>,
) -> Option<T> {
    let last_shown = run.iter().position(|(_, named)| detail(named).is_some())?;
    let (remover, _) = run[..last_shown].last()?;
    Repair::of(remover).and(detail(run[last_shown].1))
}

impl Family<'_> {
    /// Puts the dropped details into an open record, and into the data that it shows.
    pub(super) fn restore_dropped(
        &mut self,
        at: At,
        data: &mut Arc<PersonData>,
    ) -> Result<(), ViewFault> {
        if !self.work.has(Feature::DroppedDetails) {
            return Ok(());
        }
        for (field, _) in RELATIVES {
            let Some(found) = self.find_dropped(at, field)? else {
                continue;
            };
            for data in [&mut self.after_mut(at).data, &mut *data] {
                if let Some(named) = relative_mut(Arc::make_mut(data), field) {
                    named.cmnd = named.cmnd.or(found.cmnd);
                    named.nationality = named.nationality.or(found.nationality);
                }
            }
        }
        Ok(())
    }

    /// Returns a shown relative with only the details to restore, if there are any.
    fn find_dropped(
        &mut self,
        at: At,
        field: PersonField,
    ) -> Result<Option<RelatedPerson>, ViewFault> {
        let stored = Arc::clone(&self.open[at].shown);
        let Some(shown) = relative(&stored, field).filter(|named| is_incomplete(named)) else {
            return Ok(None);
        };
        let versions = self.work.history(self.after(at).person)?;
        let mut run = Vec::new();
        for version in &versions {
            let Some(named) = relative(&version.data, field) else {
                break;
            };
            run.push((version, named));
            // What the record showed before a parting may be another person's.
            if version.provenance.command == CommandName::PartRecords {
                break;
            }
        }
        let details = |run: &[(&PersonVersion, &RelatedPerson)]| {
            let cmnd = dropped(run, |named| named.cmnd);
            (cmnd, dropped(run, |named| named.nationality))
        };
        // Most records end here, before any relative is read.
        if details(&run) == (None, None) {
            return Ok(None);
        }

        let other = self.record_of_relative(at, shown)?;
        let is_same = |named: &RelatedPerson| -> Result<bool, ViewFault> {
            let pins = named.pin.zip(shown.pin);
            let fits = pins.map_or(named.name == shown.name, |(then, now)| then == now);
            Ok(fits || self.referred(Some(named), other)?.is_some())
        };
        // The derivation shows only the details of the relative who is entered.
        if !relative(&self.after(at).data, field).map_or(Ok(false), is_same)? {
            return Ok(None);
        }
        let mut same = 0;
        while same < run.len() && is_same(run[same].1)? {
            same += 1;
        }
        let (mut cmnd, mut nationality) = details(&run[..same]);
        // The relative's own record prevails. Another CMND would also end a link from forms.
        if let Some(theirs) = other.map(|other| &self.after(other).data) {
            cmnd = cmnd.filter(|cmnd| theirs.cmnd.is_none_or(|own| own == *cmnd));
            nationality = nationality.filter(|code| theirs.nationalities.codes().contains(code));
        }
        Ok(Some(RelatedPerson {
            cmnd,
            nationality,
            ..shown.clone()
        }))
    }

    fn record_of_relative(
        &mut self,
        at: At,
        named: &RelatedPerson,
    ) -> Result<Option<At>, ViewFault> {
        if let Some(holder) = self.named(named)? {
            return Ok(Some(holder));
        }
        let links = self.links(at, |link| !link.tie.is_of_records() && !link.is_void())?;
        self.referred(Some(named), links.into_iter().map(|(_, other)| other))
    }
}
