//! How many links a record can hold.
//!
//! Every version repeats all of a record's links, so ended ones count too. A guardian's wards have
//! a limit of their own, and so never keep the guardian from marrying or having a child.

use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::values::limits::{LINKS_MAX, WARDS_MAX};
use crate::{PersonVersion, RelationshipRole as Role};

/// Whether a record can take another link with this tie.
pub(crate) fn has_room(work: &Work<'_>, person: &PersonVersion, tie: Role) -> bool {
    room(work, person, tie).is_some_and(|left| left > 0)
}

/// Whether a new version has more links than a record can hold.
pub(crate) fn is_overfull(work: &Work<'_>, person: &PersonVersion) -> bool {
    let mut ties = [Role::Ward, Role::Spouse].into_iter();
    ties.any(|tie| room(work, person, tie).is_none())
}

/// What is left of the limit that a tie counts towards, unless that is exceeded.
fn room(work: &Work<'_>, person: &PersonVersion, tie: Role) -> Option<usize> {
    // A record follows the rule once the migration has passed it, so no relative drifts meanwhile.
    let has_own_limit = Feature::WardsCountApart.indexes(work.features, person.person);
    let is_apart = |tie: Role| has_own_limit && tie == Role::Ward;
    let max = if is_apart(tie) { WARDS_MAX } else { LINKS_MAX };
    let links = person.links.iter();
    max.checked_sub(links.filter(|it| is_apart(it.tie) == is_apart(tie)).count())
}
