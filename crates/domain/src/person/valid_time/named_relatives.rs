//! Whom a record names as spouse and guardian on a day. Links tell that better than the items of a record, which say how it was when they were written.

use crate::civil::link::{Link, LinkEnding, RelationshipRole};
use crate::mistakes::revision::Standing;
use crate::person::record::{PersonData, RelatedPerson};
use crate::person::version::PersonVersion;
use crate::values::codes::MaritalStatus;
use crate::values::date::CalendarDate;
use crate::values::level::FeatureLevel;

/// Holds the items against the links of the day. If `is_mixed`, the items may come from a merged
/// record that lacked some of the links.
pub(crate) fn follow(
    data: &mut PersonData,
    versions: &[PersonVersion],
    held: &[Link],
    day: CalendarDate,
    is_mixed: bool,
) {
    let is_later = |pair: &[PersonVersion]| {
        let [old, new] = [&pair[0].data, &pair[1].data].map(|it| {
            (
                it.marital_status,
                it.spouse.as_ref().map(|it| it.pin),
                it.legal_representative.as_ref().map(|it| it.pin),
            )
        });
        old != new && Standing::of(&pair[1], versions).date() > Some(day)
    };
    if !is_mixed
        && versions.last().is_some_and(|it| is_settled(it, day))
        && !versions.windows(2).any(is_later)
    {
        // Nothing has happened since, so the stored values are those of the day.
        return;
    }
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

fn is_settled(version: &PersonVersion, day: CalendarDate) -> bool {
    let mut links = version.links.iter().filter(|it| !it.is_void());
    links.all(|it| it.since <= day && it.ended.iter().all(|end| end.date.latest() <= day))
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
            .filter(|link| !link.from_forms || link.ending() != Some(LinkEnding::Corrected))
            .filter(|link| link.tie == self.tie)
            .filter(|link| {
                let made = super::at(self.versions, link.recorded).filter(|_| link.is_struck_out());
                made.is_none_or(|it| Standing::of(it, self.versions) != Standing::Reverted)
            })
    }

    fn holding(&self) -> impl Iterator<Item = &Link> {
        let links = self.held.iter();
        links.filter(|link| link.tie == self.tie && link.holds())
    }

    /// Each way in which the record has named the other person, with its version.
    fn names(&self, link: &Link) -> impl Iterator<Item = (&PersonVersion, &RelatedPerson)> {
        self.versions.iter().filter_map(|version| {
            let item = (self.item)(&version.data)?;
            let holding = version
                .links
                .iter()
                .filter(|it| it.tie == self.tie && it.holds());
            // A derived item follows a new name or PIN.
            let follows =
                version.entered.is_some() && holding.map(|it| it.person).eq([link.person]);
            (follows || version.version == link.recorded && item.pin == link.pin)
                .then_some((version, item))
        })
    }

    /// How the record named the other person on the day.
    fn other(&self, link: &Link) -> Option<&RelatedPerson> {
        let mut names = Vec::from_iter(self.names(link));
        names.dedup_by_key(|it| it.1);
        let then = names.iter().rfind(|it| it.0.since <= Some(self.day));
        then.or(names.first()).map(|it| it.1)
    }

    fn means(&self, item: &RelatedPerson, link: &Link) -> bool {
        let mut names = self.names(link).map(|it| it.1);
        match item.pin {
            Some(_) => item.pin == link.pin || names.any(|it| it.pin == item.pin),
            None => names.any(|it| it.name.matches(&item.name, FeatureLevel::LATEST)),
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
