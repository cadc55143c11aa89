//! Derives again what levels below 5 took for granted: a relation to the head, the marriage of an
//! implied couple, a guardianship after an adoption, and the start of a birth's links.

use super::couples::is_married_unlinked;
use super::marriages::ends_before_wedding;
use super::members::has_relation_despite_address;
use super::parents::{adopted_on, is_misdated};
use super::{At, Family};
use crate::residence::household::is_kin;
use crate::{Link, PersonId, PersonVersion, Relation, RelationshipRole as Role, ViewFault};

/// Whether [`Family::follow_assumptions`] may change anything for a stored record.
pub(crate) fn may_rest_on_assumption(person: &PersonVersion) -> bool {
    let shown = person.data.household.as_ref();
    let head = shown.and_then(|household| household.head()?.pin);
    let is_to_head = |link: &Link| head.is_some() && link.pin == head;
    // The record of a member whom an office has registered does not show the relation.
    let may_be_contradicted = !person.is_gone()
        && person.household().is_some()
        && shown.is_none_or(|household| is_unproven(person, household.relation(), is_to_head));
    !person.is_closed() && (may_be_contradicted || is_due_by_itself(person))
}

fn is_due_by_itself(person: &PersonVersion) -> bool {
    let is_outdated = |link: &Link| {
        is_misdated(person, link)
            || ends_before_wedding(link)
            || link.tie == Role::Guardian
                && link.is_standing()
                && adopted_on(person, link).is_some()
    };
    person.links.iter().any(is_outdated)
        || has_relation_despite_address(person)
        || is_married_unlinked(person) && (person.residence.is_some() || person.version.get() > 1)
}

/// Whether a member's links leave room for doubt about a relation to the head.
fn is_unproven(
    person: &PersonVersion,
    relation: Relation,
    is_to_head: impl Fn(&Link) -> bool,
) -> bool {
    let has_married = person.links.iter().any(|link| link.tie == Role::Spouse);
    let proves = |link: &Link| {
        let may_be_in_law = link.tie == Role::Parent && link.from_forms && has_married;
        link.holds() && link.relation() == Some(relation) && is_to_head(link) && !may_be_in_law
    };
    is_kin(relation) && !person.links.iter().any(proves)
}

impl Family<'_> {
    /// Makes the change that the record would have had under the rules of level 5.
    pub(super) fn follow_assumptions(mut self, person: PersonId) -> Result<(), ViewFault> {
        let at = self.stage(person)?;
        let stored = self.change.records[at].before.as_ref();
        if stored.is_some_and(is_due_by_itself) || self.has_unproven_seat(at)? {
            self.recheck_partners(at);
            self.queue(at);
        }
        let derived = self.derive()?;
        self.recheck_kinship(derived)?;
        self.drop_unchanged();
        Ok(())
    }

    fn has_unproven_seat(&self, at: At) -> Result<bool, ViewFault> {
        let Some(id) = self.after(at).household() else {
            return Ok(false);
        };
        let (person, household) = (self.after(at), self.work.household(id)?);
        let head = household.last_head();
        let seat = household.living().find(|it| it.person == person.person);
        let is_to_head = |link: &Link| Some(link.person) == head;
        Ok(seat.is_some_and(|seat| is_unproven(person, seat.to_head.relation(), is_to_head)))
    }
}
