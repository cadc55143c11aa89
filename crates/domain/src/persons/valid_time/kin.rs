//! Whom a record names as spouse and guardian on a day. Links tell that better than the items of a record, which say how it was when they were written.

use super::at;
use crate::persons::link::{Link, RelationshipRole};
use crate::persons::record::{PersonData, RelatedPerson};
use crate::persons::version::PersonVersion;
use crate::state::features::FeatureLevel;
use crate::values::codes::MaritalStatus;
use crate::values::date::CalendarDate;

/// Holds the items against the links of the day.
pub(super) fn follow(
    data: &mut PersonData,
    versions: &[PersonVersion],
    held: &[Link],
    day: CalendarDate,
) {
    let named = |tie, item| Named {
        versions,
        held,
        day,
        tie,
        item,
    };
    let spouse = named(RelationshipRole::Spouse, |data| data.spouse.as_ref());
    if spouse.links().next().is_some() {
        let told = data.spouse.take();
        let told_of_link = told.as_ref().is_some_and(|told| spouse.is_linked(told));
        data.spouse = spouse.on_the_day(told);
        data.marital_status = spouse.status(data, told_of_link);
    }
    let guardian = named(RelationshipRole::Guardian, |data| {
        data.legal_representative.as_ref()
    });
    data.legal_representative = guardian.on_the_day(data.legal_representative.take());
}

/// A tie, and the item of a record that names the other one.
struct Named<'a> {
    /// All versions that are known.
    versions: &'a [PersonVersion],
    /// The links of the day.
    held: &'a [Link],
    day: CalendarDate,
    tie: RelationshipRole,
    item: fn(&PersonData) -> Option<&RelatedPerson>,
}

impl Named<'_> {
    /// All that there ever were.
    fn links(&self) -> impl Iterator<Item = &Link> {
        let newest = self.versions.last().into_iter();
        newest
            .flat_map(|version| &version.links)
            .filter(|link| link.tie == self.tie)
    }

    fn holding(&self) -> impl Iterator<Item = &Link> {
        let links = self.held.iter();
        links.filter(|link| link.tie == self.tie && link.holds())
    }

    /// How the record named the other one when the link was made.
    fn other(&self, link: &Link) -> Option<&RelatedPerson> {
        let made = at(self.versions, link.recorded)?;
        (self.item)(&made.data).filter(|item| item.pin == link.pin)
    }

    fn means(&self, item: &RelatedPerson, link: &Link) -> bool {
        match item.pin {
            Some(_) => item.pin == link.pin,
            None => self
                .other(link)
                .is_some_and(|other| other.name.matches(&item.name, FeatureLevel::LATEST)),
        }
    }

    fn is_linked(&self, item: &RelatedPerson) -> bool {
        self.links().any(|link| self.means(item, link))
    }

    /// Whom the record names on the day: somebody to whom a link held, and without one nobody to whom there has ever been one.
    fn on_the_day(&self, told: Option<RelatedPerson>) -> Option<RelatedPerson> {
        let names_one = |told: &RelatedPerson| self.holding().any(|link| self.means(told, link));
        if told.as_ref().is_some_and(names_one) {
            return told;
        }
        let linked = self.holding().find_map(|link| self.other(link));
        linked
            .cloned()
            .or_else(|| told.filter(|told| !self.is_linked(told)))
    }

    /// The marital status, where there are marriages on record. `told_of_link`: the spouse whom the items name is that of one of them.
    fn status(&self, data: &PersonData, told_of_link: bool) -> Option<MaritalStatus> {
        let told = data.marital_status;
        if self.holding().next().is_some() {
            return Some(MaritalStatus::Married);
        }
        if data.spouse.is_some() {
            return told;
        }
        let valid = || self.links().filter(|link| !link.is_void());
        if valid().any(|link| {
            link.since <= self.day || link.ended.iter().any(|end| end.date.latest() <= self.day)
        }) {
            return Some(MaritalStatus::DivorcedOrWidowed);
        }
        // All of them came later. What a form said of a marriage was said of one of those that it can have known.
        let written = self.versions.first();
        let written = written.map(|first| CalendarDate::in_viet_nam(first.provenance.time));
        let known = valid().any(|link| written.is_some_and(|written| link.since <= written));
        told.filter(|status| *status == MaritalStatus::NeverMarried || !(known || told_of_link))
    }
}
