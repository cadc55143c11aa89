//! Members whose form names a head or a household that is not found.

use super::Family;
use super::household::{ADDRESS, HEAD, claims_headship};
use super::members::NUMBER;
use crate::engine::rules::candidates::Search;
use crate::indexes::Numbers;
use crate::{Finding, FindingCode, PersonField, PersonId, PersonVersion, ViewFault};

/// Whether a living person's form names a head, and has led to no household.
fn waits(person: &PersonVersion) -> bool {
    let stated = person.stating(PersonField::Household).household.as_ref();
    person.residence.is_none()
        && !person.is_gone()
        && !person.is_test()
        && stated.is_some_and(|household| household.head().is_some())
}

/// The finding of a member who waits, unless another one says why. It follows from the version
/// alone, so no command or reversal can leave it out of date.
pub(crate) fn finding(person: &PersonVersion) -> Option<Finding> {
    let says_why = |other: &Finding| {
        other.code.is_of_family()
            && ["household", HEAD, NUMBER, ADDRESS].contains(&other.field.as_str())
    };
    (waits(person) && !person.findings.iter().any(says_why))
        .then(|| Finding::new(FindingCode::HeadNotFound, HEAD))
}

/// Whether [`Family::follow_waiting`] may change anything for a stored record: it waits, or it is a
/// head whom members can find only by the terms that the migration adds.
pub(crate) fn may_end_wait(person: &PersonVersion) -> bool {
    let stated = person.stating(PersonField::Household).household.as_ref();
    let own = stated.filter(|household| household.head().is_none());
    let number = own.and_then(|household| Some(household.number()?.as_str()));
    waits(person) || number.is_some_and(|it| Numbers::ByMeaning.key(it) != Numbers::Folded.key(it))
}

impl Family<'_> {
    /// Matches a waiting form with its head again, or a head with the forms that wait for it.
    pub(super) fn follow_waiting(mut self, person: PersonId) -> Result<(), ViewFault> {
        let at = self.stage(person)?;
        if claims_headship(self.after(at)) {
            let data = &self.after(at).data;
            for term in self.members_terms(data, &data.name) {
                for member in self.find(&[(term, Search::Supplementary)])? {
                    if waits(&self.work.record(member)?) {
                        let member = self.stage(member)?;
                        self.pending.push(member);
                    }
                }
            }
        } else {
            self.pending.push(at);
        }
        let derived = self.derive()?;
        self.recheck_kinship(derived)?;
        let mut stored = self.change.records[at].before.iter();
        let is_told = stored.any(|it| it.has_finding(FindingCode::HeadNotFound));
        if !is_told && finding(self.after(at)).is_some() {
            self.restated.push(at);
        }
        self.drop_unchanged();
        Ok(())
    }
}
