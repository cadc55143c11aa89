//! The timelines of a person whose records were merged.
//!
//! On each day, an item has the value of the record that had the latest dated event. Before the
//! first event, it has the value which that event changed.

use super::{Item, Span, Timeline, Value};
use crate::{CalendarDate, PersonField, PersonVersion, VersionNumber};

/// Fields that come from one record together, so that they cannot contradict each other.
pub(crate) const MARRIAGE: [PersonField; 2] = [PersonField::MaritalStatus, PersonField::Spouse];
pub(crate) const HOME: [PersonField; 2] = [PersonField::PermanentResidence, PersonField::Household];

/// A merge that has not been parted.
pub(crate) struct Merge {
    /// The version of the kept record that it made.
    pub(crate) version: VersionNumber,
    /// The closed record's versions before the merge, oldest first.
    pub(crate) closed: Vec<PersonVersion>,
}

/// Which of a merge's two records gives the value, until the next turn.
#[derive(Clone, Copy)]
struct Turn {
    from: Option<CalendarDate>,
    is_closed: bool,
}

/// A record's versions, with those of the records that were merged into it.
pub(crate) struct Life<'a> {
    versions: &'a [&'a PersonVersion],
    merges: &'a [Merge],
    /// The turns of [`HOME`] in each merge.
    home: Vec<Vec<Turn>>,
    /// The turns of [`MARRIAGE`] in each merge.
    marriage: Vec<Vec<Turn>>,
}

impl<'a> Life<'a> {
    /// `versions` is oldest first.
    pub(crate) fn new(versions: &'a [&'a PersonVersion], merges: &'a [Merge]) -> Self {
        let mut life = Self {
            versions,
            merges,
            home: Vec::new(),
            marriage: Vec::new(),
        };
        if !merges.is_empty() {
            life.home = life.turns_of(PersonField::PermanentResidence, |it| {
                (it.official_residence(), &it.data.permanent_residence)
            });
            life.marriage = life.turns_of(PersonField::MaritalStatus, |it| {
                (it.data.marital_status, it.data.spouse.as_ref())
            });
        }
        life
    }

    /// The timeline of a value that changes with the permanent residence.
    pub(crate) fn of_home<T: Copy + PartialEq>(
        &self,
        read: impl Fn(&'a PersonVersion) -> T,
    ) -> Timeline<'a, T> {
        self.build(&read, &read, false, |merge, _, _, _| {
            self.home[merge].clone()
        })
    }

    pub(crate) fn timeline(&self, item: Item) -> Timeline<'a, Value<'a>> {
        let mut timeline = self.build(
            |it| item.value(&it.data),
            |it| item.value(item.stated_by(it)),
            item.is_changeable(),
            |merge, kept, closed, is_changed| match item {
                Item::Field(field) if HOME.contains(&field) => self.home[merge].clone(),
                Item::Field(field) if MARRIAGE.contains(&field) => self.marriage[merge].clone(),
                _ => turns(item, kept, closed, is_changed),
            },
        );
        // A reversal, or an entry below feature level 5, may have passed over a merged change.
        let sets_value = |pair: &&[&PersonVersion]| {
            item.value(&pair[0].data) != item.value(&pair[1].data)
                || self.merges.iter().any(|it| it.version == pair[1].version)
        };
        if item.is_changeable()
            && !self.merges.is_empty()
            && let Some(&[_, source]) = self.versions.windows(2).rfind(sets_value)
        {
            timeline.end_with(Span {
                from: Some(source.day_entered()),
                value: item.value(&source.data),
                source,
            });
        }
        timeline
    }

    /// The turns of a group of fields, whose events are the changes of `key`.
    fn turns_of<T: Copy + PartialEq>(
        &self,
        lead: PersonField,
        key: impl Fn(&'a PersonVersion) -> T,
    ) -> Vec<Vec<Turn>> {
        let mut all = vec![Vec::new(); self.merges.len()];
        self.build(&key, &key, false, |merge, kept, closed, is_changed| {
            all[merge] = turns(Item::Field(lead), kept, closed, is_changed);
            all[merge].clone()
        });
        all
    }

    /// `turns_in` gets a merge's place in `merges`, the two timelines before it, and whether it
    /// changed the value.
    fn build<T: Copy + PartialEq>(
        &self,
        current: impl Fn(&'a PersonVersion) -> T,
        stated: impl Fn(&'a PersonVersion) -> T,
        keeps_later: bool,
        mut turns_in: impl FnMut(usize, &Timeline<'a, T>, &Timeline<'a, T>, bool) -> Vec<Turn>,
    ) -> Timeline<'a, T> {
        let merges = self.merges;
        Timeline::build(
            self.versions,
            &current,
            &stated,
            keeps_later,
            |kept, version, is_changed| {
                let merge = merges.iter().position(|it| it.version == version)?;
                let closed = Vec::from_iter(&merges[merge].closed);
                let closed =
                    Timeline::build(&closed, &current, &stated, keeps_later, |_, _, _| None);
                let turns = turns_in(merge, kept, &closed, is_changed);
                (!turns.is_empty()).then(|| spliced(kept, &closed, &turns))
            },
        )
    }
}

/// Empty if the merge is a plain correction, or the closed record adds nothing.
fn turns<T: Copy>(
    lead: Item,
    kept: &Timeline<'_, T>,
    closed: &Timeline<'_, T>,
    is_changed: bool,
) -> Vec<Turn> {
    let (Some((kept_base, kept_events)), Some((closed_base, closed_events))) =
        (kept.0.split_first(), closed.0.split_first())
    else {
        return Vec::new();
    };
    let mut turns = Vec::new();
    for (events, is_closed) in [(closed_events, true), (kept_events, false)] {
        turns.extend(events.iter().map(|it| Turn {
            from: it.from,
            is_closed,
        }));
    }
    turns.sort_by_key(|it| it.from);
    let Some(&first) = turns.first() else {
        return turns;
    };
    let (before_first, other) = match first.is_closed {
        true => (closed_base.source, kept_base.source),
        false => (kept_base.source, closed_base.source),
    };
    // The other form fills a gap, unless it only says what an event brought about later.
    let mut events = kept_events.iter().chain(closed_events);
    let fills_gap = lead.value(&before_first.data).is_empty()
        && !lead.value(&other.data).is_empty()
        && events.all(|it| lead.value(lead.stated_by(it.source)) != lead.value(&other.data));
    let is_closed = first.is_closed != fills_gap;
    if closed_events.is_empty() && (is_changed || !is_closed) {
        return Vec::new();
    }
    let from = None;
    turns.insert(0, Turn { from, is_closed });
    turns
}

fn spliced<'a, T: Copy + PartialEq>(
    kept: &Timeline<'a, T>,
    closed: &Timeline<'a, T>,
    turns: &[Turn],
) -> Timeline<'a, T> {
    let mut spans = Vec::new();
    for (at, turn) in turns.iter().enumerate() {
        let all = if turn.is_closed { &closed.0 } else { &kept.0 };
        let begun = all.partition_point(|span| span.from <= turn.from);
        let since = all[begun.saturating_sub(1)..].iter().map(|span| Span {
            from: span.from.max(turn.from),
            ..*span
        });
        let next = turns.get(at + 1);
        spans.extend(since.take_while(|span| next.is_none_or(|it| span.from < it.from)));
    }
    spans.dedup_by_key(|span| span.value);
    Timeline(spans)
}
