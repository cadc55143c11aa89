//! Replays a history without one of its events, and compares whole records with that twin.

use std::collections::BTreeSet;

use banyan_domain::applications::ApplicationView as _;
use banyan_domain::person::{Reading, read};
use banyan_domain::residence::moves::{MoveState, MoveView as _};
use banyan_domain::{
    CalendarDate, CommandName, FIELDS, Link, MemoryView, PersonId, PersonVersion, Residence,
    TaskKind, View as _,
};

use super::events::fields;
use super::town::Town;
use crate::story::{Registry, standing};
use crate::words::Given;

/// A block that took effect.
pub(super) struct Applied {
    pub(super) index: u64,
    pub(super) block: String,
    /// The [`origin`] of the event that it amends, or asks to.
    pub(super) amends: Option<u64>,
    /// The registry before the block, where the history may need it.
    pub(super) before: Option<Registry>,
}

/// The log index at which an event was first entered. A parting enters some again.
pub(super) fn origin(view: &MemoryView, event: &PersonVersion) -> u64 {
    let index = |version: &PersonVersion| version.provenance.position.index;
    let partings = view
        .versions()
        .filter(|it| it.provenance.command == CommandName::PartRecords);
    let partings = BTreeSet::from_iter(partings.map(index));
    // A parting enters a move request again as a registration.
    let entries = view.versions().filter(|it| {
        let commands = [it, event].map(|it| it.provenance.command);
        it.provenance.document == event.provenance.document
            && (commands[0] == commands[1] || commands.iter().all(|it| it.is_of_residence()))
    });
    let indexes = entries.map(index);
    let earlier = indexes.filter(|it| *it <= index(event) && !partings.contains(it));
    earlier.max().unwrap()
}

/// A block as an officer would enter it in the twin, which has other move requests and may not have
/// replaced a PIN.
fn renumbered(mut block: String, real: &MemoryView, twin: &MemoryView) -> String {
    let first_index = |view: &MemoryView, person| {
        let first = view.history(person).next().unwrap();
        first.provenance.position.index
    };
    let replaced = real
        .versions()
        .filter(|it| it.provenance.command == CommandName::ReestablishPin);
    for (person, pin) in replaced.filter_map(|it| Some((it.person, it.pin?))) {
        if block.contains(pin.as_str()) && twin.person_by_pin(&pin).unwrap().is_none() {
            let same = twin
                .versions()
                .find(|it| first_index(twin, it.person) == first_index(real, person));
            if let Some(theirs) = same.and_then(|it| twin.history(it.person).last()?.pin) {
                block = block.replace(pin.as_str(), theirs.as_str());
            }
        }
    }
    let fields = fields(&block);
    let given = Given(&fields);
    let answers = ["ConfirmMove", "RefuseMove", "WithdrawMove"].map(Some);
    if !answers.contains(&given.get("command")) {
        return block;
    }
    let number = given.get("number").unwrap().parse().unwrap();
    let meant = real.move_request(number).unwrap().unwrap();
    let requests = (1..).map_while(|number| twin.move_request(number).unwrap());
    let earlier = requests.take_while(|it| it.document != meant.document);
    format!("number: {}; {block}", earlier.count() + 1)
}

/// Whether the move that was requested at `index` never took place. In the twin, it might need no
/// confirmation, and could then be neither withdrawn nor refused.
fn was_dropped(real: &MemoryView, index: u64) -> bool {
    let mut requests = (1..).map_while(|number| real.move_request(number).unwrap());
    requests.any(|it| {
        it.document.number.as_str() == index.to_string()
            && matches!(it.state, MoveState::Refused | MoveState::Withdrawn)
    })
}

/// The registry after the same blocks as `real`, except the one at `index` and its amendments.
pub(super) fn without(applied: &[Applied], index: u64, real: &MemoryView) -> Registry {
    let start = applied
        .iter()
        .rposition(|it| it.index <= index && it.before.is_some());
    let applied = &applied[start.unwrap_or(0)..];
    let mut twin = applied[0].before.clone().unwrap_or_default();
    for entry in applied.iter().filter(|it| it.amends != Some(index)) {
        let mut block = entry.block.clone();
        // A birth is never amended, but the residence in the same log entry is.
        if entry.index == index && !block.starts_with("command: RegisterBirth") {
            // A request and its confirmation are one event.
            block = block
                .replace("command: VoidRecord", "command: WithdrawVoid")
                .replace("command: ConfirmMove", "command: WithdrawMove");
            if block == entry.block {
                continue;
            }
        }
        if block.contains("command: RequestMove") && was_dropped(real, entry.index) {
            continue;
        }
        block = renumbered(block, real, &twin.view);
        if let Some(amended) = entry.amends {
            let whose = twin.subject(&Given(&fields(&block)));
            let events = whose.iter().flat_map(|it| standing(&twin.view, *it));
            let mut events = events.filter(|it| origin(&twin.view, it) == amended);
            let version = events.next().map_or(0, |it| it.version.get());
            block = format!("event: {version}; {block}");
        }
        twin.skip_to(entry.index);
        let fields = fields(&block);
        if Given(&fields).get("given").is_some() {
            twin.tell(&fields);
        } else {
            let (time, envelope) = twin.next(&Given(&fields));
            twin.decide(time, &envelope);
        }
    }
    twin
}

/// One of two registries that are compared.
pub(super) struct Side<'a> {
    view: &'a MemoryView,
    town: Town,
}

impl<'a> Side<'a> {
    pub(super) fn of(view: &'a MemoryView) -> Self {
        let town = Town::default().refreshed(view);
        Self { view, town }
    }

    /// Identifies a record in both registries, which may have refused different registrations.
    fn key(&self, person: PersonId) -> u64 {
        let first = self.view.history(person).next().unwrap();
        first.provenance.position.index
    }

    fn find(&self, key: u64) -> Option<&PersonVersion> {
        let mut records = self.town.records.iter();
        records
            .find(|it| self.key(it.person) == key)
            .map(|it| &**it)
    }

    /// Whether the record, or the one that it was merged into, is to be checked.
    fn is_flagged(&self, person: PersonId) -> bool {
        let kinds = self.tasks(self.town.kept(person).person);
        kinds.contains(&TaskKind::ReversalToCheck)
    }

    fn tasks(&self, person: PersonId) -> BTreeSet<TaskKind> {
        let own = self.town.tasks.iter().filter(|(_, whose)| *whose == person);
        own.map(|(task, _)| task.kind).collect()
    }

    /// What a record says beside its data, in words that do not depend on the registry's numbering.
    fn facts(&self, reading: &Reading) -> BTreeSet<String> {
        let record = &reading.record;
        let link = |link: &Link| {
            let end = link.ended.as_ref().map(|it| (it.how, it.date.to_string()));
            let (other, source) = (self.key(link.person), link.from_forms);
            format!("{:?} {other} {} {source} {end:?}", link.tie, link.since)
        };
        let mut facts =
            BTreeSet::from_iter(record.links.iter().filter(|it| !it.is_void()).map(link));
        facts.extend(reading.doubts.iter().map(|it| format!("{it:?}")));
        // The card of a person who was wrongly dead or voided stays revoked, and the task says so.
        let tasks = self.tasks(record.person).into_iter();
        let tasks = tasks.filter(|it| *it != TaskKind::CardStaysRevoked);
        // This one is the household's, whichever member it is listed under.
        let tasks = tasks.filter(|it| *it != TaskKind::HeadMissing);
        facts.extend(tasks.map(|it| format!("task {it:?}")));
        facts.extend(record.residence.map(|residence| {
            let is_abroad = matches!(residence, Residence::Emigrated { .. });
            format!(
                "since {} {:?} {is_abroad}",
                residence.since(),
                residence.ending()
            )
        }));
        if let Some(household) = self.town.household(record) {
            let head = household.head().map(|it| self.key(it));
            let seat = household
                .members
                .iter()
                .find(|it| it.person == record.person);
            let seat = seat.map(|it| (&it.to_head, it.gone));
            facts.insert(format!("under {head:?} as {seat:?}"));
            let mut tasks = household
                .members
                .iter()
                .flat_map(|it| self.tasks(it.person));
            let lacks_head = tasks.any(|it| it == TaskKind::HeadMissing);
            let lacks_head = lacks_head && !record.is_gone();
            facts.extend(lacks_head.then(|| "task HeadMissing".into()));
        }
        facts
    }

    /// How a record differs from its counterpart in `other`.
    fn differences(&self, own: &PersonVersion, other: &Self, day: CalendarDate) -> Vec<String> {
        let Some(theirs) = other.find(self.key(own.person)) else {
            return vec!["existence".into()];
        };
        let closing = |side: &Self, record: &PersonVersion| {
            let kept = record.merged_into().map(|it| side.key(it));
            (record.is_voided(), kept)
        };
        if own.is_closed() || theirs.is_closed() {
            let differs = closing(self, own) != closing(other, theirs);
            return Vec::from_iter(differs.then(|| "closing".into()));
        }
        let (one, two) = (
            read(self.view, own, day).unwrap(),
            read(other.view, theirs, day).unwrap(),
        );
        let home = |side: &Self, record| side.town.household(record).map(|it| it.place.clone());
        let parts = FIELDS.iter().map(|info| {
            let [ours, twin] =
                [&one, &two].map(|it| (it.record.data.value(info.field), it.certainty(info.field)));
            (info.name, ours == twin)
        });
        let parts = parts.chain([
            ("pin", own.pin == theirs.pin),
            ("death", own.death == theirs.death),
            ("officer", own.officer == theirs.officer),
            ("home", home(self, own) == home(other, theirs)),
        ]);
        let differing = parts.filter(|(_, is_same)| !is_same);
        let mut differences = Vec::from_iter(differing.map(|(name, _)| name.to_owned()));
        let (mut ours, twin) = (self.facts(&one), other.facts(&two));
        // An application that was filed during a merge gives this task, and a twin files none.
        let task = format!("task {:?}", TaskKind::EventsToAssign);
        if !twin.contains(&task) && !self.view.filed_by(own).unwrap().is_empty() {
            ours.remove(&task);
        }
        differences.extend(ours.difference(&twin).map(|it| format!("+{it}")));
        differences.extend(twin.difference(&ours).map(|it| format!("-{it}")));
        differences
    }

    /// Describes each record that differs from the twin's, and that no task asks an office to check.
    /// A task in the twin means that another reversal has made the twin's record unreliable.
    pub(super) fn unflagged_differences(&self, twin: &Self) -> Vec<String> {
        let day = CalendarDate::in_viet_nam(self.view.counters().unwrap().last_time);
        let unflagged = self.town.records.iter().filter(|record| {
            let theirs = twin.find(self.key(record.person));
            !self.is_flagged(record.person) && !theirs.is_some_and(|it| twin.is_flagged(it.person))
        });
        let described = unflagged.filter_map(|record| {
            let differences = self.differences(record, twin, day);
            let person = record.person;
            (!differences.is_empty()).then(|| format!("person {person}: {differences:?}"))
        });
        described.collect()
    }
}
