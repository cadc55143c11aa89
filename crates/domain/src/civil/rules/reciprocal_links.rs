//! Keeps the two records of a relationship consistent.

use std::collections::BTreeSet;

use crate::civil::link::{Link, RelationshipRole};
use crate::engine::rules::work::Work;
use crate::engine::state::view::ViewFault;
use crate::person::version::PersonVersion;

use crate::values::ids::PersonId;

/// Two records, or one as it was and as it is to be.
pub(crate) type Couple = (PersonVersion, PersonVersion);

/// The link of a person that makes the other one this to it, and holds.
pub(crate) fn holding(
    person: &PersonVersion,
    tie: RelationshipRole,
    other: &PersonVersion,
) -> Option<usize> {
    person
        .links
        .iter()
        .position(|link| link.tie == tie && link.holds() && link.person == other.person)
}

/// The other half of a link of `person`.
pub(crate) fn half_of(person: &PersonVersion, link: &Link, other: &PersonVersion) -> Option<usize> {
    let ended = |link: &Link| link.ended.as_ref().map(|end| (end.how, end.date));
    other.links.iter().position(|half| {
        half.person == person.person
            && half.tie == link.tie.reverse()
            && half.since == link.since
            && ended(half) == ended(link)
    })
}

/// Whether a marriage of a person, as it stands now, was at the time of another one.
pub(crate) fn overlaps(person: &PersonVersion, at: usize) -> bool {
    let this = &person.links[at];
    let others = || {
        let links = person.links.iter().enumerate();
        links
            .filter(|(place, _)| *place != at)
            .map(|(_, link)| link)
    };
    this.tie == RelationshipRole::Spouse && others().any(|other| at_once(this, other))
}

/// Whether two marriages of the same person can have been at the same time.
pub(crate) fn at_once(one: &Link, other: &Link) -> bool {
    let valid = |link: &Link| link.tie == RelationshipRole::Spouse && !link.is_void();
    valid(one) && valid(other) && overlap(one, other)
}

/// Whether two links can have held on the same day.
pub(crate) fn overlap(one: &Link, other: &Link) -> bool {
    let before = |one: &Link, other: &Link| {
        let ended = one.ended.as_ref();
        ended.is_some_and(|end| !end.date.certainly_after(other.since))
    };
    !before(one, other) && !before(other, one)
}

/// Whether a relative's new version says anything new, and so has to be stored.
pub(crate) fn differs(before: &PersonVersion, after: &PersonVersion) -> bool {
    let inherited = |version: &PersonVersion| {
        let findings = version.findings.iter().filter(|it| it.is_inherited());
        findings.cloned().collect::<BTreeSet<_>>()
    };
    before.links != after.links
        || before.residence != after.residence
        || inherited(before) != inherited(after)
}

/// The records that follow that of a person, as they were and as they are to be: one version each, however many links lead there.
#[derive(Default)]
pub(crate) struct Others(pub(crate) Vec<Couple>);

impl Others {
    /// Puts another record first.
    pub(crate) fn put_first(&mut self, before: &PersonVersion, after: PersonVersion) {
        self.0.insert(0, (before.clone(), after));
    }

    /// Takes out the first record, as it is to be.
    pub(crate) fn take_first(&mut self) -> PersonVersion {
        self.0.remove(0).1
    }

    pub(crate) fn of(
        &mut self,
        work: &Work<'_>,
        person: PersonId,
    ) -> Result<&mut PersonVersion, ViewFault> {
        let known = self
            .0
            .iter()
            .position(|(before, _)| before.person == person);
        let at = match known {
            Some(at) => at,
            None => {
                let before = work.record(person)?;
                let after = work.successor(&before);
                self.0.push((before, after));
                self.0.len() - 1
            }
        };
        Ok(&mut self.0[at].1)
    }

    /// Whether one of them is so, as it is to be.
    pub(crate) fn any(&self, is: impl Fn(&PersonVersion) -> bool) -> bool {
        self.0.iter().any(|(_, after)| is(after))
    }

    pub(crate) fn changed(mut self) -> Vec<Couple> {
        self.0.retain(|(before, after)| differs(before, after));
        self.0
    }
}
