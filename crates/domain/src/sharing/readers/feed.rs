//! What a subscriber of the change feed must hear: the change in what its grant shows (ADR 0066).
//!
//! An event of a granted kind puts a person into the subscriber's copy. From then on, it hears
//! whatever keeps that copy true, whichever command caused it. Nothing is stored for this: whether
//! a subscriber holds a person follows from the grant and the record's history.

mod derived;
mod notice;
mod step;

use std::collections::BTreeSet;

pub use notice::{Coverage, Notice};
pub use step::{EventLog, Step};

use self::step::{history, made_with};
use crate::law::policy::is_at_home;
use crate::sharing::directory::SharedField;
use crate::{
    AreaCode, CalendarDate, CommandName, EventKind, PersonId, PersonVersion, UnitsOn, ViewFault,
};

type Read<T> = Result<T, ViewFault>;

/// Whether a record was on a list of customers at an event's sequence.
type IsListed<'a> = &'a dyn Fn(PersonId, u64) -> Read<bool>;

/// The granted events that still count, in any area, each with the record that it was made for.
type Standing = Vec<(EventKind, PersonId)>;

/// A grant, as one reader uses it.
pub struct Subscriber<'a> {
    /// The registry.
    pub view: &'a dyn EventLog,
    /// The list by which the subscriber knows its area.
    pub units: UnitsOn<'a>,
    /// A person's home must lie in all of these.
    pub areas: &'a [AreaCode],
    /// The granted kinds that the reader asks for.
    pub kinds: &'a BTreeSet<EventKind>,
    /// The granted kinds that it leaves out.
    pub declined: &'a BTreeSet<EventKind>,
    /// The fields that events carry.
    pub released: &'a BTreeSet<SharedField>,
    /// The list to which the feed is limited.
    pub customers: Option<IsListed<'a>>,
}

/// What a subscriber knows of a record after one of its versions.
#[derive(Clone, Default)]
struct Past {
    /// It was shown the record, and has not been told that the person left.
    is_held: bool,
    standing: Standing,
}

/// How a step relates to a grant, whatever the subscriber knows.
struct Bearing {
    was_inside: bool,
    is_inside: bool,
    /// The step's kind if it is granted, and the granted kinds that it amounts to.
    made: Vec<EventKind>,
    /// The granted kinds of which it annuls (true) or redates an event.
    revised: Vec<(EventKind, bool)>,
    /// It changes a death or disappearance, which a listing's result may have shown.
    revises_death: bool,
    /// It changes the PIN, or closes, opens or parts the record.
    renumbers: bool,
    /// It merges a listed record into one that was not listed.
    gains_listing: bool,
}

impl Subscriber<'_> {
    /// Whether a step can concern the subscriber, as far as its kind and version tell.
    #[must_use]
    pub fn may_hear(&self, event: &crate::Event) -> bool {
        // A form may register a person who has died.
        let is_granted = |kind| self.kinds.contains(&kind);
        event.version.get() > 1
            || self.customers.is_none()
                && (is_granted(event.kind) || is_granted(EventKind::DeathRecorded))
    }

    /// Returns what the subscriber must be told of a step.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn hear(&self, step: &Step) -> Read<Option<Notice>> {
        let (person, sequence) = (step.event.person, step.event.sequence.get());
        let past = || Ok(self.replay(person, sequence - 1)?.0);
        let mut notice = self.judge(step, past)?;
        if let Some(notice) = &mut notice
            && self.may_release(step)
            && self.standing_after(step, past()?.standing)?.0.is_empty()
        {
            notice.coverage = Some(Coverage::Left);
        }
        Ok(notice)
    }

    /// Returns what the subscriber must be told of a record when the units change from `earlier` to
    /// its own after an event, with the step that made the record's version at that event.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn hear_reform(
        &self,
        earlier: UnitsOn<'_>,
        person: PersonId,
        sequence: u64,
    ) -> Read<Option<(Step, Notice)>> {
        let old = Subscriber {
            units: earlier,
            ..*self
        };
        let is_moved = |it: &PersonVersion| old.is_inside(it) != self.is_inside(it);
        if !history(self.view, person)?.iter().any(is_moved) {
            return Ok(None);
        }
        let (held, Some(last)) = self.replay(person, sequence)? else {
            return Ok(None);
        };
        let (is_held, was_held) = (held.is_held, old.replay(person, sequence)?.0.is_held);
        let has_entered = match &last.after {
            it if it.pin.is_none() || it.is_closed() || !self.follows(it, sequence + 1)? => {
                return Ok(None);
            }
            _ if is_held != was_held => is_held,
            it if self.customers.is_some() && is_moved(it) => self.is_inside(it),
            _ => return Ok(None),
        };
        let notice = Notice {
            has_life_status: has_entered && self.shows_death() && last.after.death.is_some(),
            ..Notice::of_reform(has_entered, is_held)
        };
        Ok(Some((last, notice)))
    }

    /// Whether the person is a customer at a sequence, through any record that was merged into
    /// theirs. Without a list, everybody is.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn follows(&self, person: &PersonVersion, sequence: u64) -> Read<bool> {
        let Some(is_listed) = self.customers else {
            return Ok(true);
        };
        let mut records = person.all_records();
        records.try_fold(false, |found, it| Ok(found || is_listed(it, sequence)?))
    }

    /// Whether a step annuls a granted death or a merge. Unless another granted event counts, the
    /// person then leaves the copy, which held them by mistake. A customer stays listed.
    fn may_release(&self, step: &Step) -> bool {
        let annuls_death = self.kinds.contains(&EventKind::DeathRecorded)
            && step.before.iter().any(|it| it.death.is_some())
            && step.after.death.is_none();
        self.customers.is_none() && (annuls_death || step.event.kind == EventKind::RecordsParted)
    }

    fn shows_death(&self) -> bool {
        self.kinds.contains(&EventKind::DeathRecorded)
            || self.released.contains(&SharedField::LifeStatus)
    }

    fn is_inside(&self, version: &PersonVersion) -> bool {
        let day = CalendarDate::in_viet_nam(version.provenance.time);
        let mut areas = self.areas.iter();
        areas.all(|area| is_at_home(self.units, &version.data, *area, day))
    }

    /// Returns what the subscriber knows of a record after an event, and the record's last step.
    fn replay(&self, person: PersonId, through: u64) -> Read<(Past, Option<Step>)> {
        let (mut past, mut last) = (Past::default(), None::<Step>);
        for after in history(self.view, person)? {
            let event = self.view.event_of(&after)?;
            let Some(event) = event.filter(|it| it.sequence.get() <= through) else {
                break;
            };
            let before = last.take().map(|it| it.after);
            let step = Step {
                event,
                before,
                after,
            };
            let is_told = self
                .judge(&step, || Ok(past.clone()))?
                .is_some_and(|it| it.has_data);
            let is_covered =
                self.is_inside(&step.after) && self.follows(&step.after, event.sequence.get())?;
            let standing = self.standing_after(&step, past.standing)?.0;
            let is_released = self.may_release(&step) && standing.is_empty();
            let is_held = is_covered && !is_released && (past.is_held || is_told);
            (past, last) = (Past { is_held, standing }, Some(step));
        }
        Ok((past, last))
    }

    fn bearing(&self, step: &Step) -> Read<Bearing> {
        let (before, after) = (step.before.as_ref(), &step.after);
        let all = step.revised(self.view)?;
        let mut made = step.kinds(self.view, self.released)?;
        let is_granted = |kind: &EventKind| self.kinds.contains(kind);
        let revised = Vec::from_iter(all.iter().copied().filter(|it| is_granted(&it.0)));
        // A marriage that is struck out is no divorce, nor the reverse a wedding.
        let is_undoing = after.provenance.command == CommandName::RevertEvent
            && step.event.kind != EventKind::DeathAnnulled
            && !step.is_derived()
            && revised.len() < all.len()
            && revised.is_empty();
        made.retain(|it| is_granted(it) && !is_undoing);
        if made.is_empty() && all.is_empty() && self.is_customers_change(step)? {
            made.push(EventKind::PersonChanged);
        }
        let deaths = before
            .and_then(|it| it.death.as_ref())
            .zip(after.death.as_ref());
        let revises_death = all.iter().any(|it| it.0 == EventKind::DeathRecorded)
            || deaths.is_some_and(|(old, new)| old.kind != new.kind);
        let was_followed = |it| self.follows(it, step.event.sequence.get());
        Ok(Bearing {
            was_inside: before.is_some_and(|it| self.is_inside(it)),
            is_inside: self.is_inside(after),
            made,
            revised,
            revises_death: revises_death && self.shows_death(),
            renumbers: step.event.kind == EventKind::RecordsParted
                || before.is_some_and(|it| it.is_numbered_unlike(after)),
            gains_listing: step.absorbed().is_some() && !before.map_or(Ok(true), was_followed)?,
        })
    }

    /// Whether a customer's own event, such as a marriage, counts as a granted `PersonChanged`.
    /// Without a list, that would name persons for an event that the grant does not include.
    fn is_customers_change(&self, step: &Step) -> Read<bool> {
        let may_count = self.customers.is_some()
            && self.kinds.contains(&EventKind::PersonChanged)
            && !self.declined.contains(&step.event.kind)
            && step.after.since.is_some();
        let Some(before) = step.before.as_ref().filter(|_| may_count) else {
            return Ok(false);
        };
        let changed = step.changed_fields(self.view, before, self.released)?;
        Ok(!changed.is_empty())
    }

    /// Returns the granted events that count after a step, and whether the subscriber held the
    /// record that the step merges in.
    fn standing_after(&self, step: &Step, mut standing: Standing) -> Read<(Standing, bool)> {
        let sequence = step.event.sequence.get();
        if !self.follows(&step.after, sequence)? {
            return Ok((Vec::new(), false));
        }
        let Bearing { made, revised, .. } = self.bearing(step)?;
        for (kind, _) in revised.iter().filter(|it| it.1) {
            if let Some(at) = standing.iter().rposition(|it| it.0 == *kind) {
                standing.remove(at);
            }
        }
        for kind in made.into_iter().filter(|_| revised.is_empty()) {
            // A death replaces a disappearance.
            standing.retain(|it| it.0 != EventKind::DeathRecorded || it.0 != kind);
            standing.push((kind, step.after.person));
        }
        standing.retain(|it| step.after.all_records().any(|record| record == it.1));
        let other = match step.absorbed() {
            Some(link) => self.replay(link.person, sequence - 1)?.0,
            None => Past::default(),
        };
        standing.extend(other.standing);
        Ok((standing, other.is_held))
    }

    /// `past` reads the record's history, so it is called only where the step alone does not tell.
    fn judge(&self, step: &Step, past: impl FnOnce() -> Read<Past>) -> Read<Option<Notice>> {
        let (before, after) = (step.before.as_ref(), &step.after);
        let sequence = step.event.sequence.get();
        if after.pin.is_none() {
            return Ok(None);
        }
        if !self.follows(after, sequence)? {
            let is_parted = step.event.kind == EventKind::RecordsParted
                && before.map_or(Ok(false), |it| self.follows(it, sequence))?;
            return Ok(is_parted.then(Notice::of_stranger));
        }
        let it = self.bearing(step)?;
        let is_near = it.was_inside || it.is_inside;
        let crosses = before.is_some() && it.was_inside != it.is_inside;
        let absorbs = step.absorbed().is_some() && it.is_inside;
        let is_granted = is_near && !it.made.is_empty();
        // A listing names the person, so its holder must be able to go on recognising them.
        let is_sure = is_granted
            || self.customers.is_some() && (it.renumbers || crosses || is_near && it.revises_death)
            || absorbs && it.gains_listing;
        if is_granted && !absorbs {
            return self.notice(step, &it, it.gains_listing, true).map(Some);
        }
        let changes = || {
            // A correction takes a value back, so a reader cannot leave it out.
            let kind = match step.is_derived() {
                true => step.derived_kind(),
                false => step.event.kind,
            };
            let is_declined = kind != EventKind::PersonCorrected && self.declined.contains(&kind);
            let is_needed = crosses || it.renumbers || !it.revised.is_empty();
            Ok(is_needed || !is_declined && step.changes(self.view, self.released)?)
        };
        let changes = is_near && before.is_some() && changes()?;
        if !changes && !absorbs && !is_sure {
            return Ok(None);
        }
        let past = past()?;
        let (standing, holds_other) = self.standing_after(step, past.standing)?;
        let may_enter = crosses || it.renumbers || absorbs;
        let enters = it.is_inside && !after.is_closed() && may_enter && !standing.is_empty();
        let is_due = match past.is_held {
            true => changes,
            false => enters || absorbs && holds_other,
        };
        let takes_place = match absorbs {
            true => !past.is_held && (holds_other || it.gains_listing),
            false => it.gains_listing,
        };
        // A listing alone does not put a person into the copy.
        let is_in_copy = is_granted || past.is_held || is_due;
        let notice = (is_sure || is_due).then(|| self.notice(step, &it, takes_place, is_in_copy));
        notice.transpose()
    }

    /// With `takes_place`, the subscriber knows the person only by the record that is merged in.
    fn notice(
        &self,
        step: &Step,
        it: &Bearing,
        takes_place: bool,
        is_in_copy: bool,
    ) -> Read<Notice> {
        let (before, after) = (step.before.as_ref(), &step.after);
        // A closed record's person lives where the kept one says.
        let kept = after.merged_into().filter(|_| it.renumbers);
        let kept = kept.map_or(Ok(None), |it| made_with(self.view, it, after))?;
        let is_inside = kept.map_or(it.is_inside, |it| self.is_inside(&it));
        let coverage = match (it.was_inside, is_inside) {
            (false, true) if before.is_some() => Some(Coverage::Entered),
            (true, false) => Some(Coverage::Left),
            (false, false) => Some(Coverage::Outside),
            _ => None,
        };
        let own = before
            .and_then(|it| it.pin)
            .filter(|it| after.pin != Some(*it));
        let absorbed = step.absorbed().filter(|_| takes_place);
        let kind = notice::label(step, &it.made, &it.revised, self.released);
        let is_untold = after.death.is_some() && step.event.kind != EventKind::DeathRecorded;
        let is_released = self.released.contains(&SharedField::LifeStatus);
        Ok(Notice {
            kind,
            has_life_status: is_inside
                && !after.is_closed()
                && (is_untold && self.shows_death() || it.revises_death && is_released),
            takes_back: BTreeSet::from_iter(it.revised.iter().map(|it| it.0)),
            coverage,
            has_data: is_in_copy && !after.is_voided() && coverage != Some(Coverage::Outside),
            previous_pin: own.or(absorbed.and_then(|it| it.pin)),
            effective: step.effective(self.view, self.released)?,
        })
    }
}
