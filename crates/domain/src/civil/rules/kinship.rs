//! How two persons are related. Marriage, adoption and conflicts of interest all ask here.

use super::naming::names_agree;
use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::{
    HouseholdVersion, Link, PersonId, PersonVersion, RelatedPerson, Relation, RelationToHead,
    RelationshipRole as Role, ViewFault,
};

/// A person, parent or grandparent by birth.
enum Ancestor {
    Linked(PersonId),
    /// A father (0) or mother (1) whom a record names with a PIN. They may have no record.
    Named(usize, RelatedPerson),
    /// Any parent (1) or grandparent (2) of a person. A household list says no more than that.
    Of(PersonId, u8),
}

impl Ancestor {
    fn is(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Linked(one), Self::Linked(other)) => one == other,
            (Self::Named(side, one), Self::Named(other_side, other)) => {
                side == other_side && one.pin == other.pin && names_agree(&one.name, &other.name)
            }
            (Self::Of(one, up), Self::Of(other, down)) => (one, up) == (other, down),
            _ => false,
        }
    }
}

/// A person with their ancestors, each with the number of generations up to them.
pub(crate) struct Line<'a> {
    person: &'a PersonVersion,
    ancestors: Vec<(u8, Ancestor)>,
}

impl<'a> Line<'a> {
    /// `parents` are the records of the linked parents. With `by_name`, unlinked ancestors count.
    pub(crate) fn new<'b>(
        person: &'a PersonVersion,
        parents: impl IntoIterator<Item = &'b PersonVersion>,
        by_name: bool,
    ) -> Self {
        let mut ancestors = vec![(0, Ancestor::Linked(person.person))];
        let mut add = |depth, child: &PersonVersion| {
            ancestors.extend(linked(child, Role::Parent).map(|it| (depth, Ancestor::Linked(it))));
            for (side, named) in [&child.data.father, &child.data.mother].iter().enumerate() {
                let named = named.iter().filter(|it| by_name && it.pin.is_some());
                ancestors.extend(named.map(|it| (depth, Ancestor::Named(side, it.clone()))));
            }
        };
        add(1, person);
        parents.into_iter().for_each(|parent| add(2, parent));
        Self { person, ancestors }
    }

    /// Adds what the relation to a head says: in the present `household`, and on a form whose
    /// household the person has left.
    pub(crate) fn listed(
        mut self,
        work: &Work<'_>,
        household: Option<&HouseholdVersion>,
    ) -> Result<Self, ViewFault> {
        if !work.has(Feature::OneKinship) {
            return Ok(self);
        }
        let id = self.person.person;
        self.ancestors
            .extend([1, 2].map(|up| (up, Ancestor::Of(id, up))));
        self.ancestors
            .extend(linked(self.person, Role::Parent).map(|it| (2, Ancestor::Of(it, 1))));
        let present = household.and_then(|it| {
            let seat = it
                .members
                .iter()
                .find(|it| it.person == id && it.to_head != RelationToHead::member())?;
            Some((seat.entered().relation(), it.last_head()?))
        });
        let former = former_relation(work, self.person)?;
        // An office may have corrected the form's relation to the same head.
        let former =
            former.filter(|it| household.and_then(HouseholdVersion::last_head) != Some(it.1));
        for (relation, head) in present.into_iter().chain(former) {
            match relation {
                Relation::Sibling => self
                    .ancestors
                    .extend([1, 2].map(|up| (up, Ancestor::Of(head, up)))),
                Relation::Parent => self.ancestors.push((0, Ancestor::Of(head, 1))),
                Relation::Grandparent => self.ancestors.push((0, Ancestor::Of(head, 2))),
                Relation::Grandchild => self.ancestors.push((2, Ancestor::Linked(head))),
                _ => {}
            }
        }
        Ok(self)
    }

    /// Like [`Self::new`], with the stored records of the parents.
    pub(crate) fn read(
        work: &Work<'_>,
        person: &'a PersonVersion,
        by_name: bool,
    ) -> Result<Self, ViewFault> {
        let parents = linked(person, Role::Parent).map(|it| work.record(it));
        let parents = parents.collect::<Result<Vec<_>, _>>()?;
        let household = person
            .household()
            .map(|it| work.household(it))
            .transpose()?;
        Self::new(person, &parents, by_name).listed(work, household.as_ref())
    }
}

/// Returns the relation and head that a record showed last, if an office has moved the person since.
fn former_relation(
    work: &Work<'_>,
    person: &PersonVersion,
) -> Result<Option<(Relation, PersonId)>, ViewFault> {
    if person.official_residence().is_none() {
        return Ok(None);
    }
    let versions = work.history(person.person)?;
    let shown = versions
        .iter()
        .find_map(|it| it.data.household.as_ref().zip(it.household()));
    let Some((relation, pin)) = shown.and_then(|(it, _)| Some((it.relation(), it.head()?.pin?)))
    else {
        return Ok(None);
    };
    // A link between the two, even an ended one, says more than the form.
    let head = work.view.person_by_pin(&pin)?;
    let is_decided = |head| {
        person
            .links
            .iter()
            .any(|it| it.person == head && it.tie == Role::Child)
    };
    Ok(head.filter(|it| !is_decided(*it)).map(|it| (relation, it)))
}

/// What the second of two persons is to the first.
pub(crate) struct Kinship {
    /// They have an ancestor in common within three generations, or one is that ancestor.
    pub(crate) is_by_blood: bool,
    /// Parent, child, or sibling by birth.
    pub(crate) is_immediate: bool,
    pub(crate) is_grandparent: bool,
    /// Uncle, aunt or step-parent.
    pub(crate) is_of_parent: bool,
    /// One has adopted the other, even if that has ended.
    pub(crate) is_adoptive: bool,
    /// One is or was married to a parent or child of the other.
    pub(crate) is_in_law: bool,
    /// One is the spouse, widow or widower of a parent of the other.
    pub(crate) is_step: bool,
    /// They have a parent in common, by birth or adoption.
    pub(crate) is_sibling: bool,
}

pub(crate) fn kinship(ours: &Line<'_>, theirs: &Line<'_>) -> Kinship {
    let meet = |fits: fn(u8, u8) -> bool| {
        ours.ancestors.iter().any(|(up, one)| {
            let mut others = theirs.ancestors.iter();
            // A head's two parents are not the same person.
            let are_two = |down: u8| *up + down == 0 && matches!(one, Ancestor::Of(..));
            others.any(|(down, other)| fits(*up, *down) && one.is(other) && !are_two(*down))
        })
    };
    let (one, other) = (ours.person, theirs.person);
    let is_in_law = |one, other| {
        valid(one, &[Role::Spouse])
            .any(|spouse| valid(other, &[Role::Parent, Role::Child]).any(|it| it == spouse))
    };
    let is_step = |child, of: &PersonVersion| {
        linked(child, Role::Parent).any(|parent| {
            of.links
                .iter()
                .any(|it| it.tie == Role::Spouse && it.is_standing() && it.person == parent)
        })
    };
    let parents = |of| linked(of, Role::Parent).chain(linked(of, Role::AdoptiveParent));
    Kinship {
        is_by_blood: meet(|_, _| true),
        is_immediate: meet(|up, down| up < 2 && down < 2),
        is_grandparent: meet(|up, down| (up, down) == (2, 0)),
        is_of_parent: meet(|up, down| up == 2 && down < 2)
            || linked(one, Role::Parent).any(|it| linked(other, Role::Spouse).any(|to| to == it)),
        is_adoptive: valid(one, &[Role::AdoptiveParent, Role::AdoptedChild])
            .any(|it| it == other.person),
        is_step: is_step(one, other) || is_step(other, one),
        is_in_law: is_in_law(one, other) || is_in_law(other, one),
        is_sibling: meet(|up, down| (up, down) == (1, 1))
            || parents(one).any(|parent| parents(other).any(|it| it == parent)),
    }
}

/// Returns the persons to whom a link of this kind holds.
pub(crate) fn linked(person: &PersonVersion, tie: Role) -> impl Iterator<Item = PersonId> {
    let holds = move |it: &&Link| it.tie == tie && it.holds();
    person.links.iter().filter(holds).map(|it| it.person)
}

fn valid(person: &PersonVersion, ties: &[Role]) -> impl Iterator<Item = PersonId> {
    let is_valid = |it: &&Link| ties.contains(&it.tie) && !it.is_void();
    person.links.iter().filter(is_valid).map(|it| it.person)
}
