//! The values of one item of a record, in the order of their dates.
//!
//! Past dates, the current value after a late entry and the statistics all read this timeline.

pub(crate) mod merged;

use crate::mistakes::parted::Parted;
use crate::mistakes::revision::Standing;
use crate::{
    CalendarDate, EmailAddress, FIELDS, FieldValue, MobileNumber, PersonData, PersonField,
    PersonVersion, VersionNumber,
};

/// A value that holds until the next span begins.
#[derive(Clone, Copy)]
pub(crate) struct Span<'a, T> {
    /// `None` for the first span.
    pub(crate) from: Option<CalendarDate>,
    pub(crate) value: T,
    /// The version that stated the value.
    pub(crate) source: &'a PersonVersion,
}

/// Spans by date. It is empty only if there are no versions.
pub(crate) struct Timeline<'a, T>(Vec<Span<'a, T>>);

impl<'a, T: Copy + PartialEq> Timeline<'a, T> {
    /// The timeline of a value whose events cannot be entered out of order. A change with an
    /// earlier date, such as an annulment, replaces all that follows. `versions` is oldest first.
    pub(crate) fn of(
        versions: &[&'a PersonVersion],
        read: impl Fn(&'a PersonVersion) -> T,
    ) -> Self {
        Self::build(versions, &read, &read, false, |_, _, _| None)
    }

    /// `join` gets the timeline so far, the next version and whether that changes the value. If the
    /// version is a merge, it may return the timeline of both records.
    fn build(
        versions: &[&'a PersonVersion],
        current: impl Fn(&'a PersonVersion) -> T,
        stated: impl Fn(&'a PersonVersion) -> T,
        keeps_later: bool,
        mut join: impl FnMut(&Self, VersionNumber, bool) -> Option<Self>,
    ) -> Self {
        let span = |from, source| Span {
            from,
            value: stated(source),
            source,
        };
        let mut timeline = Self(Vec::from_iter(versions.first().map(|it| span(None, *it))));
        let amendments = Vec::from_iter(
            versions
                .iter()
                .copied()
                .filter(|it| it.revision.amends.is_some()),
        );
        // The events that changed the value, and were taken back.
        let mut skipped = Vec::new();
        // Those of them whose reversal is still to come.
        let mut open = Vec::new();
        let parted = Parted::of(versions.iter().copied());
        let mut merged_on = None;
        for pair in versions.windows(2) {
            // What a parted merge brought was another person's, and never held.
            let number = pair[1].version;
            if parted
                .iter()
                .any(|it| [it.merged, it.filled.start].contains(&number))
            {
                continue;
            }
            let parts = parted.iter().any(|it| it.filled.end == number);
            let standing = Standing::of(pair[1], amendments.iter().copied());
            let (old, new) = (current(pair[0]), span(standing.date(), pair[1]));
            if let Some(joined) = join(&timeline, number, new.value != old) {
                (timeline, merged_on) = (joined, Some(pair[1].day_entered()));
                // A value that the merge chose over the latest event holds from the merge on.
                if open.is_empty() {
                    timeline.end_with(span(merged_on, pair[1]));
                }
                continue;
            }
            // Skipping or moving its event has already done what such an amendment does.
            let is_done = pair[1].revision.amends.is_some_and(|it| {
                keeps_later
                    || skipped.contains(&it.event)
                    || timeline.last().is_some_and(|last| last.value != old)
            });
            let redates = pair[1].revision.amends.is_some_and(|it| it.date.is_some());
            let never_held = !keeps_later
                && !open.is_empty()
                && timeline.last().is_some_and(|last| last.value != old);
            match standing {
                _ if new.value == old || is_done => {}
                Standing::Reverted => {
                    skipped.push(pair[1].version);
                    open.push(pair[1].version);
                }
                // A correction of a skipped value says nothing about the one before it.
                Standing::Since(None) if never_held => {}
                // A new date says nothing against the same value before the event.
                // Nor does a parting, whose old value was another person's.
                Standing::Since(None) => timeline.correct((!redates && !parts).then_some(old), new),
                Standing::Since(Some(_)) => timeline.insert(new, keeps_later),
            }
            let reverted = pair[1].revision.amends.filter(|it| it.date.is_none());
            let was_open = !open.is_empty();
            open.retain(|event| reverted.is_none_or(|it| it.event != *event));
            let is_newest = versions
                .last()
                .is_some_and(|it| it.version == pair[1].version);
            // A reversal or a parting may derive another value than the one that held before.
            let has_reverted = !parted.iter().any(|it| it.filled.contains(&number))
                && (was_open && open.is_empty() || is_newest && !amendments.is_empty());
            if let Some(last) = timeline.0.last_mut()
                && !keeps_later
                && (has_reverted || parts)
                && last.value != current(pair[1])
            {
                if last.source.person == pair[1].person {
                    *last = span(last.from, pair[1]);
                } else {
                    timeline.end_with(span(merged_on, pair[1]));
                }
            }
        }
        timeline
    }

    /// Replaces the last value, and the wrong one wherever else it held.
    fn correct(&mut self, wrong: Option<T>, right: Span<'a, T>) {
        for (age, span) in self.0.iter_mut().rev().enumerate() {
            if age == 0 || Some(span.value) == wrong {
                (span.value, span.source) = (right.value, right.source);
            }
        }
        self.0.dedup_by_key(|span| span.value);
    }

    fn insert(&mut self, new: Span<'a, T>, keeps_later: bool) {
        let start = self.0.partition_point(|span| span.from < new.from);
        let end = self
            .0
            .partition_point(|span| span.from <= new.from || !keeps_later);
        // An event that is taken back leaves no span that could supersede a late entry.
        let takes_back = start < end && self.0[start - 1].value == new.value;
        self.0.splice(start..end, (!takes_back).then_some(new));
    }

    /// Adds a last span, unless the timeline ends with its value.
    fn end_with(&mut self, new: Span<'a, T>) {
        if self.last().is_some_and(|last| last.value != new.value) {
            self.insert(new, false);
        }
    }

    pub(crate) fn has_held(&self, value: T) -> bool {
        self.0.iter().any(|span| span.value == value)
    }

    /// The span that holds on a day, followed by the later ones.
    pub(crate) fn since(&self, day: CalendarDate) -> &[Span<'a, T>] {
        let begun = self.0.partition_point(|span| span.from <= Some(day));
        &self.0[begun.saturating_sub(1)..]
    }

    pub(crate) fn on(&self, day: CalendarDate) -> Option<Span<'a, T>> {
        self.since(day).first().copied()
    }

    pub(crate) fn last(&self) -> Option<Span<'a, T>> {
        self.0.last().copied()
    }
}

/// A part of [`PersonData`] with its own timeline: a field, or one half of the contact details.
#[derive(Clone, Copy)]
pub(crate) enum Item {
    Field(PersonField),
    Mobile,
    Email,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Value<'a> {
    Field(FieldValue<'a>),
    Mobile(Option<&'a MobileNumber>),
    Email(Option<&'a EmailAddress>),
}

impl Value<'_> {
    pub(crate) fn is_empty(self) -> bool {
        match self {
            Self::Field(value) => value.is_empty(),
            Self::Mobile(value) => value.is_none(),
            Self::Email(value) => value.is_none(),
        }
    }
}

impl Item {
    pub(crate) fn all() -> impl Iterator<Item = Self> {
        let fields = FIELDS
            .iter()
            .filter(|info| info.field != PersonField::Contact);
        fields
            .map(|info| Self::Field(info.field))
            .chain([Self::Mobile, Self::Email])
    }

    /// Whether a correction with an effective date may change it. Those come in any order.
    pub(crate) const fn is_changeable(self) -> bool {
        use PersonField::{Ethnicity, Name, Nationalities, OtherName, Religion, Sex};
        matches!(
            self,
            Self::Field(Name | Sex | Nationalities | Ethnicity | Religion | OtherName)
                | Self::Mobile
                | Self::Email
        )
    }

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Field(field) => FIELDS[field as usize].name,
            Self::Mobile => "contact.mobile",
            Self::Email => "contact.email",
        }
    }

    pub(crate) fn value(self, data: &PersonData) -> Value<'_> {
        match self {
            Self::Field(field) => Value::Field(data.value(field)),
            Self::Mobile => Value::Mobile(data.contact.mobile.as_ref()),
            Self::Email => Value::Email(data.contact.email.as_ref()),
        }
    }

    pub(crate) fn copy(self, from: &PersonData, to: &mut PersonData) {
        match self {
            Self::Field(field) => to.copy_field(field, from),
            Self::Mobile => to.contact.mobile.clone_from(&from.contact.mobile),
            Self::Email => to.contact.email.clone_from(&from.contact.email),
        }
    }

    /// The data in which a version states this item for its own date.
    pub(crate) fn stated_by(self, version: &PersonVersion) -> &PersonData {
        let late = version
            .late_change
            .as_ref()
            .filter(|_| self.is_changeable());
        late.unwrap_or(&version.data)
    }

    /// The timeline of one record, in which a merge is a correction. `versions` is oldest first.
    pub(crate) fn timeline<'a>(self, versions: &[&'a PersonVersion]) -> Timeline<'a, Value<'a>> {
        Timeline::build(
            versions,
            |it| self.value(&it.data),
            |it| self.value(self.stated_by(it)),
            self.is_changeable(),
            |_, _, _| None,
        )
    }
}

/// Returns a version's data, and the superseded change that it entered, if any.
pub fn all_data(version: &PersonVersion) -> impl Iterator<Item = &PersonData> {
    [&*version.data]
        .into_iter()
        .chain(version.late_change.as_deref())
}
