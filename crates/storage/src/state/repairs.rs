//! Counts the records that upgrades have repaired.
//!
//! Levels 2 to 4 stored no counts. The migration to level 5 passes every record, and counts the
//! repairs of all levels from its history.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use banyan_domain::legacy::Repair;
use banyan_domain::{Mutation, OverlayView, PersonId, ViewFault};

use super::batch::Changes;
use super::records::Records;
use super::schema::{Family, META};
use super::view::{StateView, fault};

fn repair_key(repair: Repair) -> [u8; 3] {
    [META, 0x07, repair as u8]
}

impl<S: Records> StateView<S> {
    /// The number of records that have had a repair. Complete from feature level 5.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn repaired(&self, repair: Repair) -> Result<u64, ViewFault> {
        let decode = |plain: &[u8]| {
            let bytes = plain.try_into();
            bytes.map_err(|_| fault("a count of repairs has a wrong length"))
        };
        let key = repair_key(repair);
        let stored = self.records.get(Family::Markers, &key, decode)?;
        Ok(stored.map_or(0, u64::from_be_bytes))
    }

    /// Adds the repairs of `persons`, as they are after a step's `mutations`, and the new repairs
    /// of their relatives whom earlier steps have counted.
    pub(super) fn count_repairs(
        &self,
        persons: Range<u64>,
        mutations: Vec<Mutation>,
        changes: &mut Changes,
    ) -> Result<(), ViewFault> {
        let (mut view, mut counts) = (OverlayView::new(self), BTreeMap::<Repair, u64>::new());
        let changed = mutations.iter().filter_map(|it| match it {
            Mutation::PutVersion(version) => Some(version.person),
            _ => None,
        });
        let counted = BTreeSet::from_iter(changed.filter(|it| it.get() < persons.start));
        view.absorb(mutations);
        for person in counted {
            let known = Repair::of_record(self, person)?;
            for repair in Repair::of_record(&view, person)?.difference(&known) {
                *counts.entry(*repair).or_default() += 1;
            }
        }
        for person in persons.map(PersonId) {
            for repair in Repair::of_record(&view, person)? {
                *counts.entry(repair).or_default() += 1;
            }
        }
        for (repair, count) in counts {
            let total = self.repaired(repair)? + count;
            changes.put(Family::Markers, &repair_key(repair), &total.to_be_bytes());
        }
        Ok(())
    }
}
