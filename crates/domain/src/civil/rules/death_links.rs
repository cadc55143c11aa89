//! What a death means for a link.

use crate::{
    BirthDate, DeathDate, DeathKind, Link, LinkEnd, LinkEnding, PersonVersion, RelationshipRole,
};

/// Whether somebody was married, or had a guardian or a ward, only after the death on record.
pub(crate) fn linked_since(dead: &PersonVersion) -> bool {
    let Some(date) = died(dead) else {
        return false;
    };
    // A marriage from forms has the date of a form, not that of the wedding.
    let mut links = dead.links.iter().filter(|link| !link.from_forms);
    links.any(|link| {
        link.tie.ends_with_life() && !link.is_void() && date.certainly_before(link.since.into())
    })
}

/// Whether a divorce is dated after the death on record.
pub(crate) fn divorced_since(dead: &PersonVersion) -> bool {
    let mut ends = dead.links.iter().filter_map(|it| it.ended.as_ref());
    died(dead).is_some_and(|date| {
        ends.any(|it| it.how == LinkEnding::Divorce && date.certainly_before(it.date))
    })
}

/// Whether somebody has taken the place of whom a death had parted from a person: a spouse, although that marriage may be over by now; a guardian who still is
/// one. `parted` is the link that the death has ended.
pub(crate) fn is_taken(person: &PersonVersion, parted: &Link) -> bool {
    is_taken_by(person, parted, Link::holds)
}

/// Like [`is_taken`], where a guardian counts if the link `lasts`.
pub(crate) fn is_taken_by(
    person: &PersonVersion,
    parted: &Link,
    lasts: impl Fn(&Link) -> bool,
) -> bool {
    let Some(ended) = &parted.ended else {
        return false;
    };
    // One that was over when this record got it tells nothing of the order in which the others were entered.
    // Nor does an adoption's end, which an annulled death derives again.
    let by_day = parted.recorded == ended.recorded || ended.how == LinkEnding::Adoption;
    person.links.iter().any(|link| {
        let later = (by_day || link.recorded > ended.recorded)
            && !BirthDate::Full(link.since).certainly_before(ended.date);
        link.tie == parted.tie
            && link != parted
            && later
            && match link.tie {
                RelationshipRole::Spouse => !link.is_void(),
                RelationshipRole::Guardian => lasts(link),
                _ => false,
            }
    })
}

/// The end of a link between two of whom one has died already, for the record of `person`.
pub(crate) fn by_death(
    tie: RelationshipRole,
    one: &PersonVersion,
    other: &PersonVersion,
    person: &PersonVersion,
) -> Option<LinkEnd> {
    let deaths = [one, other].into_iter().filter_map(died);
    let first = |first: DeathDate, next: DeathDate| {
        if next.certainly_before(first) {
            next
        } else {
            first
        }
    };
    let date = deaths.reduce(first).filter(|_| tie.ends_with_life())?;
    Some(LinkEnd {
        how: LinkEnding::Death,
        date,
        recorded: person.version,
    })
}

/// Whether a link holds, or held until the person's own death.
pub(crate) fn lasts(person: &PersonVersion, link: &Link) -> bool {
    let mut ended = link.ended.iter();
    ended.all(|it| it.how == LinkEnding::Death && Some(it.date) == died(person))
}

/// When somebody died, who has.
pub(crate) fn died(person: &PersonVersion) -> Option<DeathDate> {
    let death = person.death.as_ref();
    death
        .filter(|death| death.kind == DeathKind::Deceased)
        .map(|death| death.date)
}
