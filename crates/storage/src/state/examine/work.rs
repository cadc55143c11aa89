//! Integrity of the work index, and of the indexes by officer and area.

use std::collections::BTreeSet;

use banyan_domain::engine::Feature;
use banyan_domain::registers::open_work;
use banyan_domain::{PersonVersion, View, ViewFault};

use super::expected::Sum;
use super::{Invariant, Run, Tally};
use crate::state::records::Records;
use crate::state::schema::tags::{AUDIT_BY_OFFICER, BY_AREA, REGISTRAR_ENTRY, WORK, WORK_COUNT};
use crate::state::schema::{parse_audit_key, work};
use crate::state::view::StateView;
use crate::state::work::{decode_count, items};

impl Tally {
    pub(super) fn expect_work(
        &mut self,
        view: &impl View,
        person: &PersonVersion,
    ) -> Result<(), ViewFault> {
        if Feature::WorkIndex.indexes(view.features()?, person.person) {
            let entries = open_work(view, person)?;
            for key in entries
                .iter()
                .map(work::key)
                .chain(items(&entries).iter().map(work::count_key))
            {
                self.indexes.entry(key[0]).or_default().add(&key, &[]);
            }
        }
        Ok(())
    }
}

impl<S: Records> StateView<S> {
    pub(super) fn examine_work(&self, tally: &Tally, run: &mut Run<'_>) -> Result<(), ViewFault> {
        for (tag, invariant) in [
            (WORK, Invariant::TasksAreListed),
            (WORK_COUNT, Invariant::CountsAreTrue),
        ] {
            let mut stored = Sum::default();
            self.scan_tag(tag, |key, value| {
                let times = if tag == WORK { 1 } else { decode_count(value)? };
                stored.add_times(key, &[], times.try_into().unwrap_or(u32::MAX));
                Ok(run.step())
            })?;
            if stored != tally.indexes.get(&tag).copied().unwrap_or_default() && !run.stopped {
                run.found
                    .breach(invariant, None, "the work index differs from the open work");
            }
        }
        Ok(())
    }

    pub(super) fn examine_offices(&self, run: &mut Run<'_>) -> Result<(), ViewFault> {
        if !self.has_work_index()? {
            return Ok(());
        }
        let [mut expected, mut stored] = [Sum::default(); 2];
        // An officer's commands in one log entry share a key.
        let (mut entry, mut seen) = (None, BTreeSet::new());
        self.visit_office_keys(&[], |source, keys| {
            let index = parse_audit_key(source).map(|it| it.0);
            if index.is_none() || index != entry {
                entry = index;
                seen.clear();
            }
            for key in keys.difference(&seen) {
                expected.add(key, &[]);
            }
            seen.extend(keys);
            run.step()
        })?;
        for tag in [AUDIT_BY_OFFICER, BY_AREA, REGISTRAR_ENTRY] {
            self.scan_tag(tag, |key, _| {
                stored.add(key, &[]);
                Ok(run.step())
            })?;
        }
        if stored != expected && !run.stopped {
            let what = "the index by officer or by area differs from its sources";
            run.found.breach(Invariant::DirectoryIsIndexed, None, what);
        }
        Ok(())
    }
}
