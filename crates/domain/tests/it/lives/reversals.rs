//! Laws of amendments: taking an event back leaves what was there without it, and correcting its
//! date leaves what the right date would have given.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::person::Past;
use banyan_domain::statistics::{Cell, Census, Scope};
use banyan_domain::{
    CalendarDate, CommandName, EntryRef, FeatureLevel, Rejection, Reversal, RevertRule, Timestamp,
};

use super::History;
use super::entries::facts;
use super::events::{Step, by_two, fields};
use super::town::Town;
use crate::story::{Registry, standing};
use crate::told::told_place;
use crate::words::{Given, labelled};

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
            self.revert_late(step, pin);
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

    /// Compares the history with one that never had the event that `step` takes back.
    fn revert_late(&mut self, step: &Step, pin: &str) {
        if step.blocks.iter().any(|it| self.send(it).is_err()) {
            return;
        }
        let Some(person) = self.town.holder(banyan_domain::Pin::parse(pin).unwrap()) else {
            return;
        };
        let Some(amends) = person.revision.amends else {
            return;
        };
        let event = &self
            .registry
            .view
            .history(person.person)
            .nth(amends.event.0 as usize - 1)
            .unwrap()
            .provenance;
        let (earlier, later) = self.applied.split_at(
            self.applied
                .partition_point(|it| it.0 < event.position.index),
        );
        // These enter one event in several steps, or refer to what the mistake left.
        let entered = fields(&later[0].1);
        let name = ["name", "father", "mother"]
            .into_iter()
            .find_map(|it| Given(&entered).get(it).map(str::to_owned));
        let words = [
            "PartRecords",
            "Void",
            "Move",
            "ANNULLED",
            &format!("event: {}", event.command),
        ];
        let later = &later[..later.len() - step.blocks.len()];
        if self.verdict.step < self.checks_from
            || self.blocks[0] == super::LEVEL_3
            || self.town.wards_merged
            || later
                .iter()
                .any(|it| words.iter().any(|word| it.1.contains(word)))
            || name.is_some_and(|name| later[1..].iter().any(|it| it.1.contains(&name)))
        {
            return;
        }
        let mut without = Registry::default();
        if earlier
            .iter()
            .chain(&later[1..])
            .all(|it| accepts(&mut without, &it.1))
        {
            let law = format!("reverting {} later equals never entering it", event.command);
            self.verdict.same(
                &law,
                &facts(&Town::default().refreshed(&without.view)),
                &facts(&self.town),
            );
        }
    }
}
