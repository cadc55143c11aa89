//! Turns the state's events and reforms into a page for one scope.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use banyan_domain::applications::{ApplicationView as _, Portal};
use banyan_domain::engine::Feature;
use banyan_domain::person::read;
use banyan_domain::registers::kept_record;
use banyan_domain::sharing::directory::SharedField;
use banyan_domain::sharing::drafts::DraftView as _;
use banyan_domain::sharing::{EventLog as _, Notice, Step, Subscriber};
use banyan_domain::units::{area_differs, list_of_edition};
use banyan_domain::{AreaCode, CalendarDate, Event, EventKind, PersonId, View as _, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::internal_v1::{FeedUnits, ListingEnd, StoredConsent};
use banyan_wire::person::{birth_date_to_wire, pin_to_wire, stay_to_wire};
use banyan_wire::v1::{ApplicationChange, ConsentState, FeedEvent};
use tokio::time::Instant;

use super::cursor::{Position, edition_at, settled};
use super::filter::Scope;
use super::listings::followed_records;
use crate::sharing::consent::gate::Gate;
use crate::sharing::directory::query::{relatives, release};

const CHUNK: usize = 64;
/// Bounds the work for a page. An event costs 1, and reading a record `RECORD_COST` more.
const COST_MAX: usize = 50_000;
const RECORD_COST: usize = 25;
const RECORDS_MAX: usize = COST_MAX / RECORD_COST;
/// Also ends a page, because replaying a record's history costs much more than reading it.
const TIME_MAX: Duration = Duration::from_millis(500);
const STEPS_MAX: usize = 4_096;
const AREAS_MAX: usize = 4_096;

type Read<T> = Result<T, ViewFault>;
/// The digest of the units, an area and two editions.
type Comparison = ([u8; 32], AreaCode, u32, u32);

/// What all readers on a node would otherwise work out separately.
#[derive(Default)]
pub(crate) struct Cache {
    /// The latest steps that were read, by their sequence modulo [`STEPS_MAX`].
    steps: Mutex<BTreeMap<usize, Arc<Step>>>,
    areas: Mutex<BTreeMap<Comparison, bool>>,
}

impl Cache {
    fn step(&self, view: &ReadView, event: Event) -> Read<Arc<Step>> {
        let steps = || self.steps.lock().unwrap_or_else(PoisonError::into_inner);
        let slot = event.sequence.get() as usize % STEPS_MAX;
        if let Some(step) = steps().get(&slot).filter(|it| it.event == event) {
            return Ok(Arc::clone(step));
        }
        let step = Arc::new(Step::read(view, event)?);
        steps().insert(slot, Arc::clone(&step));
        Ok(step)
    }

    fn differs(&self, view: &ReadView, area: AreaCode, from: u32, to: u32) -> Read<bool> {
        let areas = || self.areas.lock().unwrap_or_else(PoisonError::into_inner);
        let units = view.units()?;
        let key = (*units.digest(), area, from, to);
        if let Some(differs) = areas().get(&key) {
            return Ok(*differs);
        }
        let lists = list_of_edition(units, from).zip(list_of_edition(units, to));
        let differs = lists.is_none_or(|it| area_differs(it.into(), area));
        let mut areas = areas();
        if areas.len() == AREAS_MAX {
            areas.clear();
        }
        areas.insert(key, differs);
        Ok(differs)
    }
}

/// What an event of the feed is about.
#[derive(Clone, Copy)]
pub(super) enum Source {
    Event(Event),
    /// A reform has moved this record into or out of the area.
    Reform(PersonId),
}

pub(super) struct Item {
    pub(super) event: FeedEvent,
    pub(super) source: Source,
    pub(super) person: PersonId,
    /// The relatives whom it names.
    pub(super) relatives: Vec<PersonId>,
    /// A reader at this position gets the event next.
    pub(super) before: Position,
}

pub(super) struct Page {
    pub(super) items: Vec<Item>,
    pub(super) end: Position,
}

/// Reads the feed of one scope from one state.
pub(super) struct Reader<'a> {
    pub(super) view: &'a ReadView,
    pub(super) cache: &'a Cache,
    pub(super) scope: &'a Scope,
    /// The number of reforms that are in force today.
    pub(super) edition: u32,
    /// The day on which consents are judged.
    pub(super) today: CalendarDate,
}

impl Reader<'_> {
    /// Whether a reader at this position has still to be told of a reform, or may have.
    pub(super) fn is_behind_units(&self, at: Position) -> Read<bool> {
        let is_current = |it: FeedUnits| it.from == it.to && it.to >= self.edition;
        Ok(self.follows_reforms()? && !at.units.is_some_and(is_current))
    }

    /// Finds up to `limit` events after a position and before the sequence `until`.
    pub(super) fn page(&self, from: Position, until: u64, limit: usize) -> Read<Page> {
        let mut page = Page {
            items: Vec::new(),
            end: self.resolve(from)?,
        };
        if page.end.units.is_some_and(|it| it.from != it.to) {
            self.compare_records(&mut page, limit)?;
        } else {
            self.examine_events(&mut page, until, limit)?;
        }
        Ok(page)
    }

    /// The cursor of a position.
    pub(super) fn cursor(&self, at: Position) -> Read<String> {
        self.cursor_after(at, at.event(self.view)?.as_ref())
    }

    /// What the scope shows now of something that follows a position.
    pub(super) fn item(&self, source: Source, before: Position) -> Read<Option<Item>> {
        if let Source::Event(event) = source
            && event.kind == EventKind::ApplicationChanged
        {
            return self.application(event, before);
        }
        let units = before.units.unwrap_or(settled(self.edition));
        let list = |edition| {
            list_of_edition(self.view.units()?, edition)
                .ok_or_else(|| ViewFault::Unreadable(format!("reform {edition} is missing")))
        };
        let is_listed = |person, sequence| {
            let list = self.scope.customers.as_ref();
            let listing = list.map_or(Ok(None), |it| self.view.listing(it, person))?;
            match listing {
                // Only a live consent counts, so its end drops what was not yet delivered.
                Some(listing) if self.scope.purpose.needs_consent() => {
                    Ok(listing.after < sequence && self.gate().admits(&listing)?)
                }
                listing => Ok(listing.is_some_and(|it| it.covers(sequence))),
            }
        };
        let subscriber = Subscriber {
            view: self.view,
            units: list(units.to)?,
            areas: &self.scope.areas,
            kinds: &self.scope.grant.kinds,
            declined: &self.scope.declined,
            released: &self.scope.purpose.released,
            customers: self.scope.customers.is_some().then_some(&is_listed),
        };
        let heard = match source {
            Source::Reform(person) => subscriber
                .hear_reform(list(units.from)?, person, before.sequence)?
                .map(|(step, notice)| (Arc::new(step), notice, "reform")),
            Source::Event(event) if !event.kind.makes_version() => self.end_of_listing(event)?,
            Source::Event(event) if subscriber.may_hear(&event) => {
                let step = self.cache.step(self.view, event)?;
                subscriber.hear(&step)?.map(|notice| (step, notice, ""))
            }
            Source::Event(_) => None,
        };
        heard.map_or(Ok(None), |(step, notice, cause)| {
            self.show(&step, notice, cause, (source, before))
        })
    }

    fn gate(&self) -> Gate<'_> {
        Gate {
            view: self.view,
            purpose: &self.scope.purpose,
            today: self.today,
        }
    }

    /// Whether a record's person has the consent that the purpose needs. A merge or a parting since
    /// the event may have changed who that person is.
    fn may_release(&self, record: PersonId) -> Read<bool> {
        let list = self.scope.customers.as_ref();
        let Some(list) = list.filter(|_| self.scope.purpose.needs_consent()) else {
            return Ok(true);
        };
        let person = kept_record(self.view, record)?;
        person.map_or(Ok(false), |person| {
            Ok(self.gate().live(list, &person)?.is_some())
        })
    }

    /// The consent whose end a `ListingEnded` reports, if the listing had one.
    fn ended_consent(&self, step: &Step) -> Read<Option<StoredConsent>> {
        let Some(list) = &self.scope.customers else {
            return Ok(None);
        };
        for record in step.after.all_records() {
            let listing = self.view.listing(list, record)?;
            let mut all = listing.iter().flat_map(|listing| listing.all());
            if let Some(ended) = all.find(|listing| listing.until == step.event.sequence.get()) {
                let is_its_own = |stored: &StoredConsent| {
                    let consent = stored.consent();
                    stored.list() == *list
                        && consent.ended_ms == ended.ended_ms
                        && consent.state() != ConsentState::Replaced
                };
                return Ok(self.view.consents(record)?.into_iter().find(is_its_own));
            }
        }
        Ok(None)
    }

    fn follows_reforms(&self) -> Read<bool> {
        Ok(!self.scope.areas.is_empty() && Feature::ReformsInFeed.is_on(self.view.features()?))
    }

    fn differ(&self, from: u32, to: u32) -> Read<bool> {
        self.scope.areas.iter().try_fold(false, |found, area| {
            Ok(found || self.cache.differs(self.view, *area, from, to)?)
        })
    }

    fn cursor_after(&self, at: Position, event: Option<&Event>) -> Read<String> {
        at.text(self.view, event, |from, to| self.differ(from, to))
    }

    /// States a position's units, and turns it to today's.
    fn resolve(&self, mut at: Position) -> Read<Position> {
        if !self.follows_reforms()? {
            return Ok(Position { units: None, ..at });
        }
        let mut units = match (at.units, at.event(self.view)?) {
            (_, None) => settled(self.edition),
            (Some(units), _) => units,
            (None, Some(event)) => settled(edition_at(self.view, &event)?),
        };
        if units.from == units.to && units.to < self.edition {
            units.to = self.edition;
            if !self.differ(units.from, units.to)? {
                units = settled(units.to);
            }
        }
        at.units = Some(units);
        Ok(at)
    }

    /// The records that a short list of customers can concern.
    fn followed(&self, max: usize) -> Read<Option<BTreeSet<PersonId>>> {
        let list = self.scope.customers.as_ref();
        list.map_or(Ok(None), |it| followed_records(self.view, it, max))
    }

    /// Finds the persons who have entered or left by a reform. No index has the dead by locality,
    /// so this reads every record.
    fn compare_records(&self, page: &mut Page, limit: usize) -> Read<()> {
        let units = page.end.units.unwrap_or_default();
        let all = units.person + 1..self.view.counters()?.next_person;
        let records = match self.followed(RECORDS_MAX)? {
            Some(it) => Vec::from_iter(it.into_iter().filter(|it| all.contains(&it.get()))),
            None => all.take(RECORDS_MAX + 1).map(PersonId).collect(),
        };
        let end = Instant::now() + TIME_MAX;
        for (at, person) in records.into_iter().enumerate() {
            if page.items.len() == limit || at == RECORDS_MAX || Instant::now() > end {
                return Ok(());
            }
            page.items
                .extend(self.item(Source::Reform(person), page.end)?);
            page.end.units.get_or_insert_default().person = person.get();
        }
        page.end.units = Some(settled(units.to));
        Ok(())
    }

    fn examine_events(&self, page: &mut Page, until: u64, limit: usize) -> Read<()> {
        // A list that is shorter than the backlog is cheaper to resolve than the events are.
        let end = until.min(self.view.counters()?.next_event);
        let backlog = end.saturating_sub(page.end.sequence + 1);
        let followed = self.followed(RECORDS_MAX.min(backlog as usize))?;
        let (mut cost, end) = (0, Instant::now() + TIME_MAX);
        while cost < COST_MAX && Instant::now() < end {
            let mut chunk = self.view.event_page(page.end.sequence + 1, CHUNK)?;
            chunk.retain(|event| event.sequence.get() < until);
            for event in &chunk {
                let may_concern = match event.kind {
                    EventKind::ApplicationChanged => self.scope.portal.is_some(),
                    _ => followed
                        .as_ref()
                        .is_none_or(|it| it.contains(&event.person)),
                };
                if may_concern {
                    cost += RECORD_COST;
                    let before = Position {
                        sequence: event.sequence.get() - 1,
                        ..page.end
                    };
                    page.items.extend(self.item(Source::Event(*event), before)?);
                }
                page.end.sequence = event.sequence.get();
                if page.items.len() == limit {
                    return Ok(());
                }
            }
            if chunk.len() < CHUNK {
                break;
            }
            cost += CHUNK;
        }
        Ok(())
    }

    /// Tells the portal that filed an application, wherever the applicant lives and whatever has
    /// become of their record.
    fn application(&self, event: Event, before: Position) -> Read<Option<Item>> {
        let Some(organisation) = &self.scope.portal else {
            return Ok(None);
        };
        let missing =
            || ViewFault::Unreadable(format!("event {} has no application", event.sequence.get()));
        let (id, state) = self
            .view
            .application_event(event.sequence)?
            .ok_or_else(missing)?;
        let application = self.view.application(id)?.ok_or_else(missing)?;
        let is_own = |it: &Portal| {
            it.organisation.as_str() == organisation && it.purpose == self.scope.purpose.id
        };
        if !application.portal.as_ref().is_some_and(is_own) {
            return Ok(None);
        }
        let sequence = event.sequence.get();
        let applicant = self.view.version_at(event.person, event.version)?;
        let shown = FeedEvent {
            id: super::cursor::after(Some(&event)),
            cursor: self.cursor_after(Position { sequence, ..before }, Some(&event))?,
            sequence,
            kind: event.kind.label().into(),
            time_ms: event.time.get(),
            pin: pin_to_wire(applicant.and_then(|it| it.pin).as_ref()),
            pin_only: true,
            application: Some(ApplicationChange {
                id: id.to_string(),
                procedure: application.filing.procedure.code(),
                state: state.code(),
            }),
            ..Default::default()
        };
        Ok(Some(Item {
            event: shown,
            source: Source::Event(event),
            person: event.person,
            relatives: Vec::new(),
            before,
        }))
    }

    /// Tells the list's holder, unless a listing of another of the person's records goes on.
    fn end_of_listing(&self, event: Event) -> Read<Option<(Arc<Step>, Notice, &'static str)>> {
        let Some(list) = &self.scope.customers else {
            return Ok(None);
        };
        let (step, sequence) = (self.cache.step(self.view, event)?, event.sequence.get());
        // The PIN of a void record may lead to a new one, with a listing of its own.
        let (mut is_told, mut cause) = (!step.after.is_voided() && !step.after.is_test(), None);
        for record in step.after.all_records() {
            let listing = self.view.listing(list, record)?;
            for it in listing.iter().flat_map(|it| it.all()) {
                match it.end() {
                    ListingEnd::Citizen if it.until == sequence => cause = Some("citizen"),
                    ListingEnd::Expiry if it.until == sequence => cause = Some("expiry"),
                    _ => {
                        is_told &= it.after >= sequence || !it.is_in_force() && it.until < sequence
                    }
                }
            }
        }
        let notice = Notice::of_end(EventKind::ListingEnded);
        Ok(cause.filter(|_| is_told).map(|it| (step, notice, it)))
    }

    fn show(
        &self,
        step: &Step,
        notice: Notice,
        cause: &str,
        (source, before): (Source, Position),
    ) -> Read<Option<Item>> {
        let (view, after) = (self.view, &step.after);
        let person = after.person;
        let notice = match view.has_withdrawn(person)? {
            // A deletion below feature level 4 hides a record without an event.
            true if view.is_hidden(after.merged_into().unwrap_or(person))? => None,
            true => notice.of_void_record(step),
            false => Some(notice),
        };
        let Some(notice) = notice else {
            return Ok(None);
        };
        if (notice.has_data || notice.has_life_status) && !self.may_release(person)? {
            return Ok(None);
        }
        let (mut at, mut time) = (before, step.event.time);
        let event = match source {
            Source::Event(event) => Some(event),
            Source::Reform(_) => before.event(view)?,
        };
        let mut effective = notice.effective;
        match (source, &mut at.units) {
            (Source::Reform(_), Some(units)) => {
                units.person = person.get();
                let since = view.units()?.reforms().get(units.to as usize - 1).copied();
                effective = since.map(Into::into);
                let earliest = since.map(CalendarDate::midnight_in_viet_nam);
                time = event.map(|it| it.time).max(earliest).unwrap_or(time);
            }
            _ => at.sequence = step.event.sequence.get(),
        }
        let few = BTreeSet::from_iter(after.is_voided().then_some(SharedField::LifeStatus));
        let fields = match notice.has_data {
            true => &self.scope.purpose.released,
            false => &few,
        };
        let mut fields = std::borrow::Cow::Borrowed(fields);
        if notice.has_life_status {
            fields.to_mut().insert(SharedField::LifeStatus);
        }
        let fields = &*fields;
        // No event follows on the first day of a stay.
        let mut facts = read(view, after, CalendarDate::in_viet_nam(time))?.with_later_stay();
        // Doubts from other records are those of the time of reading, and no event ends them.
        let doubts = &mut facts.doubts;
        doubts.retain(|it| !fields.is_empty() && !it.cause.is_from_others());
        if !fields.contains(&SharedField::TemporaryResidence) {
            facts.later_stays.clear();
        }
        let released = release(&facts, fields);
        let kept = after
            .merged_into()
            .map_or(Ok(None), |it| view.version(it))?;
        let cursor = self.cursor_after(at, event.as_ref())?;
        let mut shown = FeedEvent {
            id: match source {
                Source::Event(event) => super::cursor::after(Some(&event)),
                Source::Reform(_) => cursor.clone(),
            },
            cursor,
            pin_only: !notice.has_data,
            sequence: event.map_or(0, |it| it.sequence.get()),
            kind: notice.kind.into(),
            time_ms: time.get(),
            pin: pin_to_wire(after.pin.as_ref()),
            version: after.version.get(),
            data: released.data,
            later_stays: facts.later_stays.iter().map(stay_to_wire).collect(),
            under_review: released.under_review,
            life_status: released.life_status,
            death_date: released.death_date,
            previous_pin: pin_to_wire(notice.previous_pin.as_ref()),
            merged_into: pin_to_wire(kept.and_then(|it| it.pin).as_ref()),
            effective_date: effective.map(birth_date_to_wire),
            takes_back: notice
                .takes_back
                .iter()
                .map(|it| it.label().into())
                .collect(),
            coverage: notice.coverage.map_or("", |it| it.label()).into(),
            cause: cause.into(),
            application: None,
            consent_id: String::new(),
        };
        if step.event.kind == EventKind::ListingEnded
            && let Some(ended) = self.ended_consent(step)?
        {
            // The event of a new PIN or of a merge may have been dropped with the consent.
            shown.consent_id.clone_from(&ended.consent().id);
            (shown.pin, shown.version) = (ended.pin, 0);
        }
        Ok(Some(Item {
            event: shown,
            source,
            person,
            relatives: relatives(&facts, fields),
            before,
        }))
    }
}
