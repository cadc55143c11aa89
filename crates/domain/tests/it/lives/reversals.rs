//! Laws of amendments: taking an event back leaves what was there without it, and correcting its
//! date leaves what the right date would have given.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::person::Past;
use banyan_domain::statistics::{Cell, Census, Scope};
use banyan_domain::{
    CalendarDate, Command, CommandName, EntryRef, FeatureLevel, PersonId, Rejection, Reversal,
    RevertRule, RevertStep, Task, TaskKind, Timestamp, View as _,
};

use super::History;
use super::entries::facts;
use super::events::{Step, by_two, fields};
use super::town::Town;
use super::twins::{Side, origin, without};
use crate::story::{Registry, standing};
use crate::told::told_place;
use crate::words::{Given, labelled};

/// How the reversals ended that followed other events.
#[derive(Debug, Default)]
pub(super) struct Endings {
    exact: usize,
    /// Those that gave a task.
    flagged: usize,
    refused: usize,
    /// Those that left a record wrong and without a task.
    pub(super) inexact: usize,
    /// The new tasks.
    tasks: usize,
}

impl Endings {
    pub(super) const fn plus(&self, other: &Self) -> Self {
        Self {
            exact: self.exact + other.exact,
            flagged: self.flagged + other.flagged,
            refused: self.refused + other.refused,
            inexact: self.inexact + other.inexact,
            tasks: self.tasks + other.tasks,
        }
    }
}

pub(super) fn takes_back(command: &Command) -> bool {
    matches!(command, Command::RevertEvent(it) if it.step == RevertStep::Revert && it.date.is_none())
}

fn accepts(registry: &mut Registry, block: &str) -> bool {
    let fields = fields(block);
    let (time, envelope) = registry.next(&Given(&fields));
    registry.decide(time, &envelope).outcome.result.is_ok()
}

/// Today's facts, those of a past day, and what each person adds to the counts.
fn all_facts(registry: &Registry, day: CalendarDate) -> BTreeSet<String> {
    let view = &registry.view;
    let town = Town::default().refreshed(view);
    let (mut all, past) = (
        facts(&town),
        Past {
            view,
            day,
            known_at: Timestamp(i64::MAX),
        },
    );
    let heads = BTreeMap::from_iter(
        town.households
            .keys()
            .map(|id| (*id, past.household(*id).unwrap().and_then(|it| it.head()))),
    );
    for person in town.open() {
        let id = person.person;
        let counts = Census(FeatureLevel::LATEST).facts(view, &Vec::from_iter(view.history(id)));
        let counts = counts
            .unwrap()
            .into_iter()
            .filter(|it| !matches!(it.cell, Cell::Quality(_)));
        for fact in counts {
            for row in fact.rows() {
                if let Scope::Locality(at) = row.0 {
                    all.insert(format!(
                        "{id} counts as {:?} in {}",
                        fact.cell,
                        told_place(&at.place())
                    ));
                }
            }
        }
        let registered = person
            .links
            .iter()
            .filter(|it| !it.is_void() && !it.from_forms);
        all.extend(registered.map(|it| format!("{id} has {:?} since {}", it.tie, it.since)));
        all.insert(format!(
            "{id} is at {}",
            told_place(&person.data.current_residence)
        ));
        all.extend(past.person(id).unwrap().map(|then| {
            let (data, life) = (&then.data, then.life_status().label());
            let head = then.residence.and_then(|it| heads[&it.household()?]);
            format!(
                "{id} was {}, {life}, {:?}, at {} under {:?}",
                data.name.full(),
                data.marital_status,
                told_place(&data.permanent_residence),
                head
            )
        }));
    }
    all
}

impl History {
    /// A refusal that says to take back another entry first must name one that can be taken back.
    pub(super) fn check_advice(&mut self, rejection: &Rejection, block: &str) {
        let Rejection::RevertRefused {
            rule: RevertRule::HasDependent,
            entry:
                Some(EntryRef::Event {
                    person,
                    version,
                    command,
                    ..
                }),
        } = *rejection
        else {
            return;
        };
        // These are voided or parted.
        if version.get() == 1 || command == CommandName::MergeRecords {
            return;
        }
        let today = Given(&fields(block)).get("today").unwrap().to_owned();
        let undo = format!(
            "command: RequestRevert; pin: record {person}; event: {}; today: {today}",
            version.get()
        );
        let mut registry = self.registry.clone();
        let (time, envelope) = registry.next(&Given(&fields(&undo)));
        let result = registry.decide(time, &envelope).outcome.result;
        let is_impossible = matches!(
            result,
            Err(Rejection::RevertRefused {
                rule: RevertRule::NotFound
                    | RevertRule::AlreadyReverted
                    | RevertRule::NotReversible
                    | RevertRule::NoEvent,
                ..
            })
        );
        self.verdict.subject(format!("{rejection}, but {result:?}"));
        self.verdict.law(
            &format!("a blocking {command} can be taken back"),
            !is_impossible,
        );
    }

    /// Enters a late reversal, or a mistake and its amendment. Returns false for any other step.
    pub(super) fn enter_amended(&mut self, step: &Step) -> bool {
        let block = step.blocks.last().unwrap();
        let fields = fields(block);
        let given = Given(&fields);
        let (Some(name), Some(pin), Some(today)) =
            (given.get("command"), given.get("pin"), given.get("today"))
        else {
            return false;
        };
        let command = labelled(CommandName::ALL, CommandName::label, name);
        if command == CommandName::RevertEvent && given.get("on").is_none() {
            self.revert_late(step);
            return true;
        }
        if !step.mistaken
            || !matches!(
                command.metadata().reversal,
                Reversal::Revert(_) | Reversal::RevertByTwo(_)
            )
        {
            return false;
        }
        for block in &step.blocks[..step.blocks.len() - 1] {
            self.send(block).ok();
        }
        let (mut expected, town) = (self.registry.clone(), self.town.clone());
        let events = |it: &Registry| {
            town.holder(banyan_domain::Pin::parse(pin).unwrap())
                .map(|person| standing(&it.view, person.person).len())
        };
        if self.send(block).is_err() || events(&self.registry) == events(&expected) {
            return true;
        }
        if command == CommandName::VoidRecord {
            accepts(
                &mut expected,
                &format!("command: WithdrawVoid; pin: {pin}; today: {today}"),
            );
        }
        let date = given
            .get("on")
            .or(given.get("died").and_then(|it| it.split(' ').nth(1)));
        let (mut words, mut law) = (
            format!("pin: {pin}; event: {name}; today: {today}"),
            format!("reverting {name}"),
        );
        if let Some(wrong) = date.filter(|it| {
            *it != today && !block.contains("ANNULMENT") && command != CommandName::EndParentage
        }) && accepts(&mut expected, &block.replace(wrong, today))
        {
            (words, law) = (
                format!("{words}; on: {today}"),
                format!("correcting the date of {name}"),
            );
        }
        for block in by_two(&words) {
            if let Err(rejection) = self.send(&format!("command: {block}")) {
                self.verdict.subject(rejection.to_string());
                self.verdict.law(&format!("{law} is accepted"), false);
                return true;
            }
        }
        if !self.has_seated_waiting(&town) && self.verdict.step >= self.checks_from {
            let day = CalendarDate::parse(date.unwrap_or(today)).unwrap();
            let [old, new] = [&expected, &self.registry].map(|it| all_facts(it, day));
            self.verdict
                .same(&format!("{law} leaves no trace"), &old, &new);
        }
        true
    }

    /// The origin of the event that a command amends, or asks to.
    pub(super) fn amended(&self, given: &Given<'_>, command: &Command) -> Option<u64> {
        let Command::RevertEvent(amendment) = command else {
            return None;
        };
        let (view, person) = (&self.registry.view, self.registry.subject(given)?);
        let event = view.version_at(person, amendment.event).unwrap()?;
        Some(origin(view, &event))
    }

    /// Compares the history with one that never had the event at `index`.
    pub(super) fn check_reversal(&mut self, index: u64, before: &Town) {
        if self.verdict.step < self.checks_from {
            return;
        }
        let twin = without(&self.applied, index, &self.registry.view);
        let differences =
            Side::of(&self.registry.view).unflagged_differences(&Side::of(&twin.view));
        let is_new = |it: &&(Task, PersonId)| {
            it.0.kind == TaskKind::ReversalToCheck && !before.tasks.contains(it)
        };
        let tasks = self.town.tasks.iter().filter(is_new).count();
        let mut later = self.applied.iter().filter(|it| it.index > index);
        if later.any(|it| it.amends != Some(index)) {
            let subject = self
                .registry
                .subject(&Given(&fields(self.blocks.last().unwrap())));
            let is_flagged = self.town.tasks.iter().any(|(task, whose)| {
                task.kind == TaskKind::ReversalToCheck && Some(*whose) == subject
            });
            *match (differences.is_empty(), is_flagged) {
                (false, _) => &mut self.endings.inexact,
                (true, true) => &mut self.endings.flagged,
                (true, false) => &mut self.endings.exact,
            } += 1;
            self.endings.tasks += tasks;
        }
        let entry = self.applied.iter().find(|it| it.index == index).unwrap();
        let name = fields(&entry.block)[0].1;
        self.verdict.subject(differences.join("; "));
        self.verdict.law(
            &format!("reverting {name} leaves each record as without it, or with a task"),
            differences.is_empty(),
        );
    }

    /// Takes back an earlier event, and counts a refusal because of a later one.
    fn revert_late(&mut self, step: &Step) {
        let refusal = step.blocks.iter().find_map(|it| self.send(it).err());
        let is_blocked = matches!(
            refusal,
            Some(Rejection::RevertRefused {
                rule: RevertRule::HasDependent | RevertRule::HasFinalDependent,
                ..
            })
        );
        self.endings.refused += usize::from(is_blocked);
    }
}
