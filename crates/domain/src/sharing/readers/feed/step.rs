//! What one event changed in a record, whichever command made it.

use std::collections::BTreeSet;

use super::Read;
use crate::civil::rules::link;
use crate::person::state::reading::{read, recorded_doubts};
use crate::sharing::directory::SharedField;
use crate::{
    CalendarDate, CommandName, DeathDate, DeathKind, Event, EventKind, FIELDS, FieldValue, Link,
    LinkEnding, MemoryView, PersonId, PersonVersion, RelationshipKind, RelationshipRole,
    ResidenceEnding, VersionNumber, View, ViewFault,
};

const PAGE: usize = 256;

/// A state with its events.
pub trait EventLog: View {
    /// Returns up to `count` events from a sequence on.
    ///
    /// # Errors
    /// The state cannot be read.
    fn event_page(&self, from: u64, count: usize) -> Read<Vec<Event>>;

    /// Returns the event that made a version. A test person's has none.
    ///
    /// # Errors
    /// The state cannot be read.
    fn event_of(&self, version: &PersonVersion) -> Read<Option<Event>> {
        let index = version.provenance.position.index;
        let (mut low, mut high) = (0, self.counters()?.next_event);
        while low < high {
            let middle = low.midpoint(high);
            match self.event_page(middle, 1)?.pop() {
                Some(it) if it.log_index < index => low = middle + 1,
                _ => high = middle,
            }
        }
        loop {
            let page = self.event_page(low, PAGE)?;
            let is_own = |it: &&Event| {
                it.kind.makes_version()
                    && (it.person, it.version) == (version.person, version.version)
            };
            match (page.iter().find(is_own), page.last()) {
                (None, Some(last)) if last.log_index == index => low = last.sequence.get() + 1,
                (found, _) => return Ok(found.copied()),
            }
        }
    }
}

impl EventLog for MemoryView {
    fn event_page(&self, from: u64, count: usize) -> Read<Vec<Event>> {
        let events = self.events();
        let first = events.partition_point(|it| it.sequence.get() < from);
        Ok(events[first..].iter().take(count).copied().collect())
    }
}

/// An event with the versions around it.
pub struct Step {
    /// The event.
    pub event: Event,
    /// The version before it.
    pub before: Option<PersonVersion>,
    /// The version that it made.
    pub after: PersonVersion,
}

impl Step {
    /// Reads an event's versions.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn read(view: &dyn View, event: Event) -> Read<Self> {
        let missing =
            || ViewFault::Unreadable(format!("event {} has no version", event.sequence.get()));
        let after = view.version_at(event.person, event.version)?;
        Ok(Self {
            event,
            after: after.ok_or_else(missing)?,
            before: match event.version.get() {
                0 | 1 => None,
                later => view.version_at(event.person, VersionNumber(later - 1))?,
            },
        })
    }

    /// The link to the record that this step merges into its own.
    pub(super) fn absorbed(&self) -> Option<&Link> {
        let mut links = self.after.closed_records();
        links.find(|it| it.recorded == self.after.version)
    }

    /// Each link before and after the step. Links keep their places.
    fn links(&self) -> impl Iterator<Item = (Option<&Link>, &Link)> {
        let before = |at| self.before.as_ref()?.links.get::<usize>(at);
        let links = self.after.links.iter().enumerate();
        links.map(move |(at, it)| (before(at), it))
    }

    /// The step's own kind, and those that it amounts to: a form can bring a death, and a parting
    /// hands over what was entered during the merge.
    pub(super) fn kinds(
        &self,
        view: &dyn View,
        released: &BTreeSet<SharedField>,
    ) -> Read<Vec<EventKind>> {
        let mut kinds = match self.is_derived() {
            true => self.derived_kinds(view, released)?,
            false => vec![self.event.kind],
        };
        if self.after.death.is_some() && self.before.iter().all(|it| it.death.is_none()) {
            kinds.push(EventKind::DeathRecorded);
        }
        if self.event.kind == EventKind::RecordsParted {
            let handed = self
                .links()
                .filter(|(old, new)| old.is_none() && !new.is_void());
            kinds.extend(handed.filter_map(|(_, it)| Some(kinds_of(it)?.0)));
        }
        kinds.dedup();
        Ok(kinds)
    }

    /// The kinds of the earlier events that the step annuls (true) or redates.
    pub(super) fn revised(&self, view: &dyn EventLog) -> Read<Vec<(EventKind, bool)>> {
        let (Some(before), after) = (&self.before, &self.after) else {
            return Ok(Vec::new());
        };
        let mut revised = Vec::new();
        if let Some(old) = &before.death {
            let annulled = match &after.death {
                None => Some(true),
                Some(new) if new.kind == old.kind => (new.date != old.date).then_some(false),
                Some(new) => (new.kind == DeathKind::Missing).then_some(true),
            };
            revised.extend(annulled.map(|it| (EventKind::DeathRecorded, it)));
        }
        for (old, new) in self.links() {
            let (Some(old), Some((made, ended))) = (old, kinds_of(new)) else {
                continue;
            };
            let ruling = |it: &Link| {
                it.ended
                    .as_ref()
                    .filter(|_| it.is_ruled())
                    .map(|it| it.date)
            };
            // A merge only moves a link, but a parting takes it from the kept record's person.
            let is_parted = self.event.kind == EventKind::RecordsParted;
            if new.ending() == Some(LinkEnding::Moved) && !is_parted {
                continue;
            }
            // A link that moves with a corrected date of birth redates no recognition.
            let follows_birth = made == EventKind::ParentageRegistered
                && !old.from_forms
                && after.revision.amends.is_none_or(|it| it.date.is_none());
            if !old.is_void() && (new.is_void() || new.since != old.since && !follows_birth) {
                revised.push((made, new.is_void()));
            }
            if ruling(old).is_some() && ruling(old) != ruling(new) {
                revised.push((ended, ruling(new).is_none()));
            }
        }
        revised.extend(self.left_behind(view)?.into_iter().map(|it| (it, true)));
        let ending = |it: &PersonVersion| it.residence.and_then(|it| it.ending());
        if ending(after) == Some(ResidenceEnding::Annulled) && before.residence != after.residence {
            revised.push((EventKind::ResidenceRegistered, true));
        }
        if let Some(amends) = after.revision.amends
            && let Some(amended) = view.version_at(after.person, amends.event)?
            && let Some(event) = view.event_of(&amended)?
            && revised.iter().all(|it| it.0 != event.kind)
        {
            revised.push((event.kind, amends.date.is_none()));
        }
        Ok(revised)
    }

    /// If the step opens a merged record again, the kinds of the events since the merge that stay
    /// with the other one. A subscriber has taken them for this person's too.
    fn left_behind(&self, view: &dyn View) -> Read<Vec<EventKind>> {
        let kept = self.before.as_ref().and_then(PersonVersion::merged_into);
        let kept = kept.filter(|_| self.after.merged_into().is_none());
        let Some(kept) = kept.map_or(Ok(None), |it| made_with(view, it, &self.after))? else {
            return Ok(Vec::new());
        };
        let is_merge =
            |it: &&Link| it.tie == RelationshipRole::ClosedRecord && it.person == self.after.person;
        let merged = kept.links.iter().rfind(is_merge).map(|it| it.recorded);
        let since = kept
            .links
            .iter()
            .filter(|it| Some(it.recorded) > merged && !it.is_void());
        let mut kinds = Vec::from_iter(since.filter_map(|it| Some(kinds_of(it)?.0)));
        if kept.death_recorded > merged && self.after.death.is_none() {
            kinds.push(EventKind::DeathRecorded);
        }
        Ok(kinds)
    }

    /// Whether the step changes the answer to a query for these fields, or a coming stay.
    pub(super) fn changes(&self, view: &dyn View, fields: &BTreeSet<SharedField>) -> Read<bool> {
        let (Some(before), after) = (&self.before, &self.after) else {
            return Ok(true);
        };
        let shared = || {
            let rows = FIELDS.iter();
            rows.filter(|it| it.shared.is_some_and(|it| fields.contains(&it)))
        };
        for (info, version) in shared().flat_map(|it| [(it, before), (it, after)]) {
            if let FieldValue::Relative(Some(named)) = version.data.value(info.field)
                && let Some(pin) = &named.pin
                && self.renumbers(view, pin)?
            {
                return Ok(true);
            }
        }
        let has_guardian = fields.contains(&SharedField::LegalRepresentative);
        if (&before.data, &before.death) == (&after.data, &after.death)
            && recorded_doubts(before) == recorded_doubts(after)
            && before.revision.request == after.revision.request
            && (!has_guardian || before.links == after.links)
        {
            return Ok(false);
        }
        let day = CalendarDate::in_viet_nam(self.event.time);
        let answer = |version| {
            let mut facts = read(view, version, day)?.with_later_stay();
            // Other records raise these doubts, and only about the newest version.
            let doubts = &mut facts.doubts;
            doubts.retain(|it| !it.cause.is_from_others());
            let doubted = facts.under_review(fields.iter().map(|it| it.label()));
            Ok::<_, ViewFault>((facts.record, doubted, facts.later_stays))
        };
        let (old, old_doubts, old_stays) = answer(before)?;
        let (new, new_doubts, new_stays) = answer(after)?;
        Ok(old_doubts != new_doubts
            || fields.contains(&SharedField::TemporaryResidence) && old_stays != new_stays
            || shared().any(|it| old.data.value(it.field) != new.data.value(it.field))
            || fields.contains(&SharedField::LifeStatus) && old.life_status() != new.life_status()
            || fields.contains(&SharedField::DeathDate) && old.death_date() != new.death_date())
    }

    /// Whether the step's command renumbered, closed or opened the record to which a PIN leads.
    /// Readers resolve a PIN as it is now, so the two versions can read the same.
    fn renumbers(&self, view: &dyn View, pin: &crate::Pin) -> Read<bool> {
        use CommandName::{MergeRecords, PartRecords, ReestablishPin, RevertEvent, VoidRecord};
        let command = self.after.provenance.command;
        if !matches!(
            command,
            ReestablishPin | MergeRecords | PartRecords | VoidRecord | RevertEvent
        ) {
            return Ok(false);
        }
        let holder = view.person_by_pin(pin)?;
        let made = holder.map_or(Ok(None), |it| made_with(view, it, &self.after))?;
        let Some(made) = made else {
            return Ok(false);
        };
        // A parting makes several versions of one record.
        let mut earlier = crate::person::state::history(view, made.person)?.into_iter();
        let before = earlier.find(|it| it.version < made.version && !is_same_command(it, &made));
        Ok(before.is_some_and(|it| {
            it.is_numbered_unlike(&made) || !it.all_records().eq(made.all_records())
        }))
    }

    /// When the change took effect, unless that is a date of birth or death which is not released.
    pub(super) fn effective(
        &self,
        view: &dyn View,
        fields: &BTreeSet<SharedField>,
    ) -> Read<Option<DeathDate>> {
        let death = |it: &PersonVersion| it.death.as_ref().map(|it| it.date);
        let (old, new) = (self.before.as_ref().and_then(death), death(&self.after));
        // A relative's record follows from the same day.
        let reveals = match self.after.provenance.command {
            _ if old != new => Some(SharedField::DeathDate),
            CommandName::RecordDeath | CommandName::AnnulDeath => Some(SharedField::DeathDate),
            CommandName::RevertEvent if self.event.kind == EventKind::KinChanged => {
                Some(SharedField::DeathDate)
            }
            CommandName::RegisterBirth => Some(SharedField::BirthDate),
            _ => None,
        };
        let amended = self.after.revision.amends.and_then(|it| it.date);
        let date = new.filter(|_| old != new).or(amended);
        // The version of a link that is entered after a death counts from that death.
        let is_made = |it: &&Link| {
            it.recorded == self.after.version
                && kinds_of(it).is_some_and(|it| it.0 == self.event.kind)
        };
        let linked = self.after.links.iter().find(is_made).map(|it| it.since);
        let date = date.or(linked.or(self.after.since).map(DeathDate::from));
        let is_withheld = match (reveals, date) {
            (Some(field), _) => !fields.contains(&field),
            (None, Some(date)) => self.borrows_date(view, fields, date)?,
            (None, None) => false,
        };
        Ok(date.filter(|_| !is_withheld))
    }

    /// Whether a change of links is dated by a birth or death in the family that is not released.
    fn borrows_date(
        &self,
        view: &dyn View,
        fields: &BTreeSet<SharedField>,
        date: DeathDate,
    ) -> Read<bool> {
        if self.event.kind != EventKind::KinChanged
            && self.links().all(|(old, new)| old == Some(new))
        {
            return Ok(false);
        }
        let entered = CalendarDate::in_viet_nam(self.event.time);
        let reveals = |it: &PersonVersion| {
            let is_birth = it.data.birth_date.earliest() == date.earliest();
            let is_death = it
                .death
                .iter()
                .any(|it| it.date.latest_by(entered) == date.latest_by(entered));
            is_birth && !fields.contains(&SharedField::BirthDate)
                || is_death && !fields.contains(&SharedField::DeathDate)
        };
        self.after
            .links
            .iter()
            .try_fold(reveals(&self.after), |found, link| {
                Ok(found || view.version(link.person)?.iter().any(reveals))
            })
    }
}

/// The kinds of the events that make and end a link. One from forms has neither.
fn kinds_of(link: &Link) -> Option<(EventKind, EventKind)> {
    let is_bond = |it: &&RelationshipKind| [link.tie, link.tie.reverse()].contains(&it.tie());
    let bond = *RelationshipKind::ALL.iter().find(is_bond)?;
    (!link.from_forms || link.is_ruled()).then(|| (link::made(bond), link::ended(bond)))
}

/// Returns a record's versions, oldest first.
pub(super) fn history(view: &dyn View, person: PersonId) -> Read<Vec<PersonVersion>> {
    let mut versions = crate::person::state::history(view, person)?;
    versions.reverse();
    Ok(versions)
}

/// Returns the version of a record that the command of another version made.
pub(super) fn made_with(
    view: &dyn View,
    person: PersonId,
    other: &PersonVersion,
) -> Read<Option<PersonVersion>> {
    let mut versions = crate::person::state::history(view, person)?.into_iter();
    Ok(versions.find(|it| is_same_command(it, other)))
}

fn is_same_command(one: &PersonVersion, other: &PersonVersion) -> bool {
    (one.provenance.position, one.key) == (other.provenance.position, other.key)
}
