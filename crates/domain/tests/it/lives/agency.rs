//! An agency with a random grant, which keeps a copy from the feed alone, and the laws of that copy.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::law::policy::is_at_home;
use banyan_domain::sharing::directory::SharedField;
use banyan_domain::sharing::{Coverage, Step};
use banyan_domain::{
    AreaCode, CalendarDate, Event, EventKind, MemoryView, PersonId, PersonVersion, Pin,
    RelationshipRole, View as _, differing,
};

use super::events::Events;
use super::town::Town;

pub(crate) const AGREES: &str = "a copy kept from the feed agrees with the agency's queries";
pub(crate) const WITHHOLDS: &str = "the feed shows nothing that the grant withholds";

/// The kinds that any grant gets, because they name no event in a life, or only its undoing.
const NEUTRAL: &str = "PersonCorrected PersonChanged PinReestablished PinAllotted RecordsMerged \
    RecordsParted ListingEnded";

/// The derived fields that a query always shows if they have a value.
const ALWAYS_SHOWN: [&str; 4] = ["permanent_residence", "marital_status", "father", "mother"];

/// An event, as far as a copy needs it.
pub(crate) struct Heard<A> {
    pub(crate) kind: String,
    pub(crate) pin: Pin,
    pub(crate) previous_pin: Option<Pin>,
    pub(crate) merged_into: Option<Pin>,
    pub(crate) coverage: Option<String>,
    pub(crate) takes_back: bool,
    pub(crate) is_voided: bool,
    pub(crate) has_date: bool,
    /// The released fields, if it carries them.
    pub(crate) answer: Option<A>,
}

/// `A` is the form of the released fields.
pub(crate) struct Agency<A> {
    pub(crate) kinds: BTreeSet<EventKind>,
    pub(crate) area: Option<AreaCode>,
    pub(crate) released: BTreeSet<SharedField>,
    /// For each listed record, the latest event when it was listed.
    pub(crate) customers: Option<BTreeMap<PersonId, u64>>,
    copy: BTreeMap<Pin, A>,
    /// The PINs that it has listed or been told of.
    known: BTreeSet<Pin>,
    /// Each broken law, with its case.
    pub(crate) faults: Vec<(&'static str, String)>,
}

impl<A: Clone> Agency<A> {
    pub(crate) fn draw(random: &mut Events) -> Self {
        use EventKind::{BirthRegistered, DeathRecorded, PersonRegistered};
        let odds = [1, 3, 8, 30][random.below(4)];
        let of_records = EventKind::grantable().filter(|it| it.makes_version());
        let mut kinds = BTreeSet::from_iter(of_records.filter(|_| random.below(odds) == 0));
        kinds.insert([PersonRegistered, BirthRegistered, DeathRecorded][random.below(3)]);
        let fields = SharedField::ALL.iter().copied();
        let mut released = BTreeSet::from_iter(fields.filter(|_| random.below(3) == 0));
        released.insert(SharedField::ALL[random.below(SharedField::ALL.len())]);
        let area = ["", "40", "01", "16663", "16663", "16666", "16669"][random.below(7)];
        Self {
            kinds,
            area: AreaCode::parse(area).ok(),
            released,
            customers: (random.below(3) == 0).then(BTreeMap::new),
            copy: BTreeMap::new(),
            known: BTreeSet::new(),
            faults: Vec::new(),
        }
    }

    /// Lists two thirds of those whom it has not listed yet, and returns their PINs.
    pub(crate) fn list(&mut self, town: &Town, view: &MemoryView) -> Vec<Pin> {
        let Some(customers) = &mut self.customers else {
            return Vec::new();
        };
        let (head, mut pins) = (view.events().len() as u64, Vec::new());
        for person in town.open().filter(|it| !it.person.get().is_multiple_of(3)) {
            if let Some(pin) = person
                .pin
                .filter(|_| !customers.contains_key(&person.person))
            {
                customers.insert(person.person, head);
                pins.push(pin);
            }
        }
        self.known.extend(&pins);
        pins
    }

    fn require(&mut self, law: &'static str, holds: bool, case: impl FnOnce() -> String) {
        if !holds {
            let grant = (
                &self.kinds,
                self.area,
                &self.released,
                self.customers.is_some(),
            );
            self.faults
                .push((law, format!("{}, under {grant:?}", case())));
        }
    }

    /// Applies an event as the manual says.
    pub(crate) fn hear(&mut self, it: Heard<A>) {
        let case = |fault: &str| format!("{} of {} {fault}", it.kind, it.pin.as_str());
        let stored = it.kind.replace("Disappearance", "Death");
        let is_granted = self.kinds.iter().any(|kind| kind.label() == stored);
        let is_neutral = NEUTRAL.split(' ').any(|kind| kind == stored);
        self.require(WITHHOLDS, is_granted || is_neutral || it.takes_back, || {
            case("is named")
        });
        let dates_death = stored == "DeathRecorded" && it.has_date;
        let may_date = self.released.contains(&SharedField::DeathDate);
        self.require(WITHHOLDS, !dates_death || may_date, || case("is dated"));
        let is_known = [Some(it.pin), it.previous_pin]
            .iter()
            .flatten()
            .any(|it| self.known.contains(it));
        let is_expected = self.customers.is_none() || is_known || it.kind == "RecordsParted";
        self.require(AGREES, is_expected, || {
            case("has a PIN that the agency has never seen")
        });

        self.known
            .extend([Some(it.pin), it.merged_into].into_iter().flatten());
        if let Some(previous) = &it.previous_pin {
            self.copy.remove(previous);
        }
        let is_covered = it.coverage.iter().all(|it| it == Coverage::Entered.label());
        if !is_covered || it.is_voided || it.merged_into.is_some() {
            self.copy.remove(&it.pin);
        } else if let Some(answer) = it.answer {
            self.copy.insert(it.pin, answer);
        }
    }

    /// Checks the copy once it has heard everything. `differences` compares it with a query.
    pub(crate) fn check(
        &mut self,
        town: &Town,
        view: &MemoryView,
        differences: impl Fn(&PersonVersion, &A) -> Vec<String>,
    ) {
        let mut unexplained = self.copy.clone();
        for person in town.open() {
            let Some(pin) = person.pin else { continue };
            let (held, id) = (unexplained.remove(&pin), person.person);
            let case = |fault: &str| format!("person {id} {fault}");
            let listed = self.customers.as_ref().map_or(Some(0), |customers| {
                person
                    .all_records()
                    .filter_map(|it| customers.get(&it).copied())
                    .min()
            });
            if self.customers.is_some() && listed.is_some() {
                let is_known = self.known.contains(&pin);
                self.require(AGREES, is_known, || {
                    case("is a customer with an unknown PIN")
                });
            }
            let today = CalendarDate::in_viet_nam(view.counters().unwrap().last_time);
            let units = view.units().unwrap().on(today);
            let area = self.area;
            let listed_on = |day| {
                let is_inside = |area| is_at_home(units, &person.data, area, day);
                listed.filter(|_| area.is_none_or(is_inside))
            };
            let Some(held) = held else {
                let is_due = listed_on(today).is_some_and(|after| self.is_due(person, view, after));
                self.require(AGREES, !is_due, || case("is missing"));
                continue;
            };
            let wrong = differences(person, &held);
            self.require(AGREES, wrong.is_empty(), || {
                case(&format!("differs in {wrong:?}"))
            });
            // No event tells that a stay, and with it the coverage, has ended by its date alone.
            let is_covered = listed_on(today)
                .or(listed_on(CalendarDate::in_viet_nam(person.provenance.time)))
                .is_some();
            self.require(WITHHOLDS, is_covered, || case("is held, but not covered"));
            let has_cause = self.has_granted_event(person, view);
            self.require(WITHHOLDS, has_cause, || {
                case("is held without any granted event")
            });
        }
        let stale = Vec::from_iter(unexplained.keys().map(Pin::as_str));
        self.require(AGREES, stale.is_empty(), || {
            format!("{stale:?} are nobody's PINs")
        });
    }

    /// The released fields whose stored values a step changes, and the address that follows them.
    pub(crate) fn changed_by(&self, step: &Step) -> Vec<&'static str> {
        let mut fields = Vec::new();
        if let Some(before) = &step.before {
            fields.extend(differing(&before.data, &step.after.data));
        }
        let addresses = [
            "permanent_residence",
            "temporary_residence",
            "temporary_absence",
        ];
        if fields.iter().any(|it| addresses.contains(it)) {
            fields.push("current_residence");
        }
        fields.retain(|name| self.released.iter().any(|it| it.label() == *name));
        fields
    }

    /// Whether the grant covers a derived change: a correction if it holds for all time.
    fn grants_derived(&self, step: &Step) -> bool {
        let kind = match step.after.since {
            Some(_) => EventKind::PersonChanged,
            None => EventKind::PersonCorrected,
        };
        self.kinds.contains(&kind) || self.kinds.contains(&EventKind::KinChanged)
    }

    /// Whether the event made the person's newest version, by a derived change that is granted.
    fn is_derived_news(&self, person: &PersonVersion, view: &MemoryView, event: Event) -> bool {
        let newest = (EventKind::KinChanged, person.person, person.version);
        if (event.kind, event.person, event.version) != newest {
            return false;
        }
        let step = Step::read(view, event).unwrap();
        let changed = self.changed_by(&step);
        self.grants_derived(&step) && changed.iter().any(|it| ALWAYS_SHOWN.contains(it))
    }

    /// Whether a derived event may amount to a granted kind, in a released field or a doubt.
    fn may_hear_derived(&self, view: &MemoryView, event: Event) -> bool {
        use EventKind::{KinChanged, PersonCorrected, ResidenceEnded, ResidenceRegistered};
        let step = Step::read(view, event).unwrap();
        let (before, after) = (step.before.as_ref().unwrap(), &step.after);
        let grants = |kinds: [EventKind; 2]| kinds.iter().any(|it| self.kinds.contains(it));
        let changed = self.changed_by(&step);
        let may_doubt = before.findings != after.findings
            || before.revision != after.revision
            || before.residence != after.residence && !after.findings.is_empty();
        !changed.is_empty() && self.grants_derived(&step)
            || changed.contains(&"permanent_residence")
                && grants([ResidenceRegistered, ResidenceEnded])
            || may_doubt && grants([PersonCorrected, KinChanged])
    }

    /// Whether an event changes a customer's released field, under a grant of such changes.
    fn is_customers_change(&self, view: &MemoryView, event: Event) -> bool {
        self.customers.is_some()
            && self.kinds.contains(&EventKind::PersonChanged)
            && !self
                .changed_by(&Step::read(view, event).unwrap())
                .is_empty()
    }

    /// Whether a registration, a death that still counts or the latest derived change is granted,
    /// and follows an event.
    fn is_due(&self, person: &PersonVersion, view: &MemoryView, after: u64) -> bool {
        view.events()[after as usize..].iter().any(|it| {
            let is_first =
                it.version.get() == 1 && person.all_records().any(|own| own == it.person);
            let is_death = it.person == person.person && person.death_recorded == Some(it.version);
            is_first
                && self.customers.is_none()
                && self.kinds.contains(&it.kind)
                && it.kind != EventKind::DeathRecorded
                || is_death && self.kinds.contains(&EventKind::DeathRecorded)
                || self.is_derived_news(person, view, *it)
        })
    }

    /// Whether the person, or a record that was ever merged with theirs, has had a granted event.
    fn has_granted_event(&self, person: &PersonVersion, view: &MemoryView) -> bool {
        let ties = [RelationshipRole::ClosedRecord, RelationshipRole::KeptRecord];
        let (mut records, mut queue) = (Vec::new(), vec![person.person]);
        while let Some(next) = queue.pop() {
            if !records.contains(&next) {
                records.push(next);
                let record = view.history(next).last().unwrap();
                let merged = record.links.iter().filter(|it| ties.contains(&it.tie));
                queue.extend(merged.map(|it| it.person));
            }
        }
        let has_died = records
            .iter()
            .any(|it| view.history(*it).any(|it| it.death.is_some()));
        let mut events = view
            .events()
            .iter()
            .filter(|it| it.kind != EventKind::ApplicationChanged && records.contains(&it.person));
        has_died && self.kinds.contains(&EventKind::DeathRecorded)
            || events.any(|it| match it.kind {
                EventKind::KinChanged => self.may_hear_derived(view, *it),
                kind => self.kinds.contains(&kind) || self.is_customers_change(view, *it),
            })
    }
}
