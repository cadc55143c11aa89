//! Checks a relation to the head that was only entered against the records of the two.

use super::{At, Family};
use crate::engine::gates::Feature;
use crate::person::rules::plausibility::{PARENT_YEARS_MIN, is_parent_age};
use crate::residence::household::is_kin;
use crate::{
    Link, MaritalStatus, RelatedPerson, Relation, RelationshipRole as Role, Sex, ViewFault,
};

fn is_marriage(link: &Link) -> bool {
    link.tie == Role::Spouse && link.is_standing()
}

impl Family<'_> {
    fn checks_relation(&self, at: At) -> bool {
        Feature::CheckedRelations.indexes(self.work.features, self.after(at).person)
    }

    /// Whether the records rule out a member's relation, which no link to the head supports.
    pub(super) fn is_contradicted(
        &mut self,
        at: At,
        head: At,
        relation: Relation,
    ) -> Result<bool, ViewFault> {
        if !is_kin(relation) || !self.checks_relation(at) {
            return Ok(false);
        }
        let (member, person) = (self.after(at), self.after(head).person);
        let is_descent = |link: &Link| {
            link.person == person && link.holds() && matches!(link.tie, Role::Parent | Role::Child)
        };
        if member.links.iter().any(is_descent)
            || relation == Relation::Spouse && self.has_never_married(at)
        {
            return Ok(true);
        }
        // A change to a head who has left does not reach the members.
        if self.after(head).household() != member.household() || !self.has_seat_of_head(head)? {
            return Ok(false);
        }
        Ok(match relation {
            Relation::Spouse => self.has_never_married(head) || !self.may_be_spouses(at, head)?,
            Relation::Child => self.denies_parent(at, head)?,
            Relation::Parent => self.denies_parent(head, at)?,
            Relation::Grandchild => self.years_younger(at, head) < 2 * PARENT_YEARS_MIN,
            Relation::Grandparent => self.years_younger(head, at) < 2 * PARENT_YEARS_MIN,
            _ => false,
        })
    }

    /// Whether only a list makes a member the head's child, and so it does their spouse. Of two
    /// such persons, the only one with the head's family name stays the child.
    pub(super) fn is_listed_in_law(&mut self, at: At, head: At) -> Result<bool, ViewFault> {
        let person = self.after(head).person;
        let is_from_forms = |link: &Link| {
            (link.tie, link.person) == (Role::Parent, person) && link.holds() && link.from_forms
        };
        if !self.checks_relation(at)
            || !self.after(at).links.iter().any(is_from_forms)
            || self.named_parent(at, head).is_some()
        {
            return Ok(false);
        }
        let Some(spouse) = self.spouse_among_children(at, head)? else {
            return Ok(false);
        };
        let family = |at: At| self.after(at).data.name.family();
        let is_child = family(at) == family(head)
            && family(spouse) != family(head)
            && self.after(spouse).links.iter().any(is_from_forms);
        Ok(!is_child)
    }

    /// Queues a person's spouses, whose relation to a head depends on that person's parents.
    pub(super) fn queue_spouses(&mut self, at: At) -> Result<(), ViewFault> {
        if self.work.has(Feature::CheckedRelations) {
            for (_, spouse) in self.links(at, is_marriage)? {
                self.queue(spouse);
            }
        }
        Ok(())
    }

    /// Whether the sexes of two persons and the spouses whom they name allow their marriage.
    pub(super) fn may_be_spouses(&self, one: At, other: At) -> Result<bool, ViewFault> {
        let (ours, theirs) = (&self.after(one).data, &self.after(other).data);
        Ok((ours.sex != theirs.sex || ours.sex == Sex::Unknown)
            && !self.names_another(ours.spouse.as_ref(), other)?
            && !self.names_another(theirs.spouse.as_ref(), one)?)
    }

    fn has_never_married(&self, at: At) -> bool {
        self.after(at).data.marital_status == Some(MaritalStatus::NeverMarried)
    }

    fn years_younger(&self, younger: At, older: At) -> u16 {
        let born = |at: At| self.after(at).data.birth_date.year();
        born(younger).saturating_sub(born(older))
    }

    /// Whether a form names a relative who has neither this person's PIN nor any of their names.
    fn names_another(&self, named: Option<&RelatedPerson>, at: At) -> Result<bool, ViewFault> {
        let Some(named) = named else {
            return Ok(false);
        };
        Ok(!self.refers(named, at)? && !self.has_had_name(&named.name, at)?)
    }

    /// The father or the mother on a child's form, according to the sex of `parent`.
    fn named_parent(&self, child: At, parent: At) -> Option<&RelatedPerson> {
        let data = &self.after(child).data;
        match self.after(parent).data.sex {
            Sex::Male => data.father.as_ref(),
            Sex::Female => data.mother.as_ref(),
            Sex::Unknown => None,
        }
    }

    fn spouse_among_children(&mut self, at: At, parent: At) -> Result<Option<At>, ViewFault> {
        let person = self.after(parent).person;
        let is_to_parent = |link: &Link| {
            let is_parent = matches!(link.tie, Role::Parent | Role::AdoptiveParent);
            is_parent && link.holds() && link.person == person
        };
        let spouses = self.links(at, is_marriage)?;
        let mut spouses = spouses.into_iter().map(|(_, spouse)| spouse);
        Ok(spouses.find(|spouse| self.after(*spouse).links.iter().any(is_to_parent)))
    }

    /// Whether ages, a marriage or another parent rule out that `parent` is one of `child`.
    fn denies_parent(&mut self, child: At, parent: At) -> Result<bool, ViewFault> {
        let sex = self.after(parent).data.sex;
        if !is_parent_age(sex, self.years_younger(child, parent))
            || self.spouse_among_children(child, parent)?.is_some()
        {
            return Ok(true);
        }
        let linked = self.links(child, |link| link.tie == Role::Parent && link.holds())?;
        let mut linked = linked.into_iter().map(|(_, other)| other);
        if linked.any(|other| other != parent && self.after(other).data.sex == sex) {
            return Ok(true);
        }
        // A court may have ruled out the parent whom the form names.
        let decided = self.decided(child, Role::Parent)?;
        let named = self.named_parent(child, parent);
        Ok(self.names_another(named, parent)? && self.referred(named, decided)?.is_none())
    }
}
