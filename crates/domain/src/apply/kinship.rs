//! How two persons are related. Marriage, adoption and conflicts of interest all ask here.

use super::kin::names_agree;
use crate::{Link, PersonId, PersonVersion, RelatedPerson, RelationshipRole as Role, ViewFault};

/// A person, parent or grandparent by birth.
enum Ancestor {
    Linked(PersonId),
    /// A father (0) or mother (1) whom a record names with a PIN. They may have no record.
    Named(usize, RelatedPerson),
}

impl Ancestor {
    fn is(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Linked(one), Self::Linked(other)) => one == other,
            (Self::Named(side, one), Self::Named(other_side, other)) => {
                side == other_side && one.pin == other.pin && names_agree(&one.name, &other.name)
            }
            _ => false,
        }
    }
}

/// A person with their ancestors, each with the number of generations up to them.
pub(super) struct Line<'a> {
    person: &'a PersonVersion,
    ancestors: Vec<(u8, Ancestor)>,
}

impl<'a> Line<'a> {
    /// `parents` are the records of the linked parents. With `by_name`, unlinked ancestors count.
    pub(super) fn new<'b>(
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

    /// Like [`Self::new`], with the stored records of the parents.
    pub(super) fn read(
        work: &super::Work<'_, impl crate::View>,
        person: &'a PersonVersion,
        by_name: bool,
    ) -> Result<Self, ViewFault> {
        let parents = linked(person, Role::Parent).map(|it| work.record(it));
        let parents = parents.collect::<Result<Vec<_>, _>>()?;
        Ok(Self::new(person, &parents, by_name))
    }
}

/// What the second of two persons is to the first.
pub(super) struct Kinship {
    /// They have an ancestor in common within three generations, or one is that ancestor.
    pub(super) is_by_blood: bool,
    /// Parent, child, or sibling by birth.
    pub(super) is_immediate: bool,
    pub(super) is_grandparent: bool,
    /// Uncle, aunt or step-parent.
    pub(super) is_of_parent: bool,
    /// One has adopted the other, even if that has ended.
    pub(super) is_adoptive: bool,
    /// One is or was married to a parent or child of the other.
    pub(super) is_in_law: bool,
    /// They have a parent in common, by birth or adoption.
    pub(super) is_sibling: bool,
}

pub(super) fn kinship(ours: &Line<'_>, theirs: &Line<'_>) -> Kinship {
    let meet = |fits: fn(u8, u8) -> bool| {
        ours.ancestors.iter().any(|(up, one)| {
            let mut others = theirs.ancestors.iter();
            others.any(|(down, other)| fits(*up, *down) && one.is(other))
        })
    };
    let (one, other) = (ours.person, theirs.person);
    let is_in_law = |one, other| {
        valid(one, &[Role::Spouse])
            .any(|spouse| valid(other, &[Role::Parent, Role::Child]).any(|it| it == spouse))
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
        is_in_law: is_in_law(one, other) || is_in_law(other, one),
        is_sibling: meet(|up, down| (up, down) == (1, 1))
            || parents(one).any(|parent| parents(other).any(|it| it == parent)),
    }
}

/// Returns the persons to whom a link of this kind holds.
pub(super) fn linked(person: &PersonVersion, tie: Role) -> impl Iterator<Item = PersonId> {
    let holds = move |it: &&Link| it.tie == tie && it.holds();
    person.links.iter().filter(holds).map(|it| it.person)
}

fn valid(person: &PersonVersion, ties: &[Role]) -> impl Iterator<Item = PersonId> {
    let is_valid = |it: &&Link| ties.contains(&it.tie) && !it.is_void();
    person.links.iter().filter(is_valid).map(|it| it.person)
}
