//! Derives again what a limit below feature level 5 may have kept from a stored record.

use super::{At, Family, household};
use crate::engine::rules::candidates::Search;
use crate::indexes::{Numbers, Term};
use crate::values::limits::{LINKS_MAX, TERM_RECORDS_MAX};
use crate::{PersonField, PersonId, PersonVersion, ViewFault};

/// Whether [`Family::follow_lifted_limits`] may change anything for a stored record.
pub(crate) fn may_have_met_limit(person: &PersonVersion) -> bool {
    !person.is_closed() && !person.is_test() && (searches_by_number(person) || was_full(person))
}

/// Whether forms may have named a person in vain, because wards counted towards the links.
fn was_full(person: &PersonVersion) -> bool {
    person.links.len() >= LINKS_MAX
}

/// Whether a record heads a numbered household, or waits for one.
fn searches_by_number(person: &PersonVersion) -> bool {
    let mut stated = person.stating(PersonField::Household).household.iter();
    stated.any(|it| it.number().is_some() && (it.head().is_none() || person.residence.is_none()))
}

impl Family<'_> {
    /// Makes the change that the record would have had without the earlier limits.
    pub(super) fn follow_lifted_limits(mut self, person: PersonId) -> Result<(), ViewFault> {
        let at = self.stage(person)?;
        if let Some(term) = self.crowded_term(at)? {
            self.pending.push(at);
            if household::claims_headship(self.after(at)) {
                let mut searches = self.searches_for_waiting(at)?;
                // The migration comes to each of the other heads in turn.
                let by_meaning = Term::of_heads(&self.after(at).data, Numbers::ByMeaning);
                searches.retain(|(other, _)| *other != term && Some(*other) != by_meaning);
                self.queue_waiting(&searches)?;
            }
        }
        if was_full(self.after(at)) {
            self.queue(at);
            self.queue_relatives(at, false)?;
        }
        let derived = self.derive()?;
        self.recheck_kinship(derived)?;
        if !self.work.limit_findings().is_empty() {
            self.restated.push(at);
        }
        self.drop_unchanged();
        Ok(())
    }

    /// The term of a record's ward and household number, if a search cannot read all its heads.
    fn crowded_term(&self, at: At) -> Result<Option<Term>, ViewFault> {
        let person = self.after(at);
        let term = Term::of_heads(&person.data, Numbers::Folded);
        let Some(term) = term.filter(|_| searches_by_number(person)) else {
            return Ok(None);
        };
        let heads = self.work.candidates(&term, Search::Supplementary)?;
        Ok((heads.count() == TERM_RECORDS_MAX).then_some(term))
    }
}
