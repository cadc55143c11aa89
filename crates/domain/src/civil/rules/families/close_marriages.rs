//! Flags marriages of close kin, in whatever order the marriage and the parents become known.

use super::{At, Family};
use crate::civil::rules::kinship::{Line, kinship, linked};
use crate::civil::rules::reciprocal_links::half_of;
use crate::engine::gates::Feature;
use crate::law::Rule;
use crate::{FindingCode, RelationshipRole as Role, ViewFault};

impl Family<'_> {
    /// Checks the marriages of the `settled` records, and of those whose parents or grandparents
    /// have changed.
    pub(crate) fn recheck_kinship(&mut self, mut settled: Vec<At>) -> Result<(), ViewFault> {
        for at in 0..self.change.records.len() {
            let staged = &self.change.records[at];
            let before = staged.before.iter().flat_map(|it| linked(it, Role::Parent));
            let new = &staged.after.data;
            let is_renamed = staged
                .before
                .iter()
                .any(|it| (&it.data.father, &it.data.mother) != (&new.father, &new.mother));
            if before.ne(linked(&staged.after, Role::Parent)) || is_renamed {
                settled.push(at);
                for child in Vec::from_iter(linked(self.after(at), Role::Child)) {
                    settled.push(self.stage(child)?);
                }
            }
        }
        settled.sort_unstable();
        settled.dedup();
        for at in settled {
            for place in 0..self.after(at).links.len() {
                self.recheck_marriage(at, place)?;
            }
        }
        Ok(())
    }

    fn recheck_marriage(&mut self, at: At, place: usize) -> Result<(), ViewFault> {
        const CODE: FindingCode = FindingCode::MarriedCloseKin;
        let link = &self.after(at).links[place];
        if link.tie != Role::Spouse || link.is_void() || Rule::CloseKin.on(link.since).is_none() {
            return Ok(());
        }
        let link = link.clone();
        let other = self.stage(link.person)?;
        let (parents, other_parents) = (self.stage_parents(at)?, self.stage_parents(other)?);
        let is_flagged = link.findings.contains(&CODE);
        let mut homes = [None, None];
        for (home, at) in homes
            .iter_mut()
            .zip([at, other])
            .filter(|_| is_flagged && self.work.has(Feature::OneKinship))
        {
            if let Some(id) = self.after(at).household() {
                *home = Some(self.change.households.of(self.work, id)?.clone());
            }
        }
        let (ours, theirs) = (self.after(at), self.after(other));
        // Like in-laws, listed relatives are checked only when an office registers a marriage.
        let line = |of, parents: Vec<At>, side: usize| {
            let line = Line::new(of, parents.iter().map(|it| self.after(*it)), true);
            if is_flagged {
                line.listed(self.work, homes[side].as_ref())
            } else {
                Ok(line)
            }
        };
        let kin = kinship(&line(ours, parents, 0)?, &line(theirs, other_parents, 1)?);
        let is_kin = kin.is_by_blood || is_flagged && (kin.is_adoptive || kin.is_in_law);
        if is_kin != is_flagged {
            let there = half_of(ours, &link, theirs).map(|it| (other, it));
            for (at, place) in [(at, place)].into_iter().chain(there) {
                let findings = &mut self.after_mut(at).links[place].findings;
                findings.retain(|it| *it != CODE);
                findings.extend(is_kin.then_some(CODE));
            }
        }
        Ok(())
    }

    fn stage_parents(&mut self, at: At) -> Result<Vec<At>, ViewFault> {
        let persons = Vec::from_iter(linked(self.after(at), Role::Parent));
        persons.into_iter().map(|it| self.stage(it)).collect()
    }
}
