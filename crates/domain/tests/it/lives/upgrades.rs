//! Histories of each released level, upgraded to the latest one.

use std::sync::Arc;

use banyan_domain::legacy::{Repair, has_drifted};
use banyan_domain::{
    Cmnd, Command, CountryCode, FeatureLevel, PersonData, PersonVersion, View as _,
};

use super::events::{Events, fields};
use super::setting;
use super::town::Town;
use crate::story::Registry;
use crate::upgrade_law;
use crate::words::Given;

const STEPS: usize = 60;

/// Gives a form's relatives the details that real forms have or lack.
fn vary(data: &mut PersonData, events: &mut Events) {
    for named in [&mut data.father, &mut data.mother, &mut data.spouse]
        .into_iter()
        .flatten()
    {
        named.pin = named.pin.filter(|_| events.below(2) == 0);
        named.nationality = CountryCode::new("VN").ok().filter(|_| events.below(3) == 0);
        let cmnd = Cmnd::parse(&format!("18{:07}", events.below(1 << 20)));
        named.cmnd = cmnd.ok().filter(|_| events.below(3) == 0);
    }
}

fn send(registry: &mut Registry, events: &mut Events, block: &str) {
    let (time, mut envelope) = registry.next(&Given(&fields(block)));
    if let Command::RegisterPerson(form) | Command::ImportPerson(form, _) = &mut envelope.command {
        vary(Arc::make_mut(&mut form.data), events);
    }
    let level = registry.view.features().unwrap().level;
    if let Command::ImportPerson(form, _) = &envelope.command
        && envelope.feature_level() > level
    {
        envelope.command = Command::RegisterPerson(form.clone());
    }
    if envelope.feature_level() <= level {
        registry.decide(time, &envelope);
    }
}

/// The registrations of the marriages that forms state.
fn weddings(town: &Town) -> Vec<String> {
    let pin = |person: &PersonVersion| Some(person.pin?.as_str().to_owned());
    let weddings = town.open().filter_map(|one| {
        let named = one.data.spouse.as_ref()?;
        let other = town.open().find(|other| other.data.name == named.name)?;
        let couple = format!("pin: {}; with: {}", pin(one)?, pin(other)?);
        Some(format!(
            "command: RegisterMarriage; {couple}; on: 1991-02-03; today: 2026-03-02"
        ))
    });
    weddings.collect()
}

fn history(level: FeatureLevel, seed: u64) -> Registry {
    let (mut registry, mut events) = (Registry::at(level), Events::new(seed));
    let mut blocks = Vec::from_iter(events.import().into_iter().flat_map(|step| step.blocks));
    let mut town = Town::default();
    for step in 0..STEPS {
        blocks
            .iter()
            .for_each(|block| send(&mut registry, &mut events, block));
        town = town.refreshed(&registry.view);
        blocks = match step {
            0 if seed.is_multiple_of(2) => weddings(&town),
            _ => events.step(&town, &registry.view).blocks,
        };
    }
    registry
}

#[test]
fn an_upgrade_changes_records_only_by_named_repairs() {
    let (first, count) = (setting("LIVES_FROM", 0), setting("LIVES", 100));
    let (mut broken, mut restored) = (Vec::new(), 0);
    for level in (1..FeatureLevel::LATEST.0).map(FeatureLevel) {
        for seed in first..first + count {
            let mut registry = history(level, seed);
            let before = registry.view.clone();
            registry.tell(&[("given", "an upgrade")]);
            match upgrade_law::check(&before, &registry.view) {
                Ok(counts) => restored += counts.get(&Repair::NationalityRestored).unwrap_or(&0),
                Err(what) => broken.push(format!("level {level}, seed {seed}: {what}")),
            }
            // The migration and the rule agree on whose nationality is missing.
            for person in Town::default().refreshed(&registry.view).open() {
                let was_sound = level < FeatureLevel::RELEASE_0_4
                    || has_drifted(&before, &before.version(person.person).unwrap().unwrap())
                        == Ok(false);
                if was_sound && has_drifted(&registry.view, person) != Ok(false) {
                    broken.push(format!(
                        "level {level}, seed {seed}: person {} drifts",
                        person.person
                    ));
                }
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
    assert!(restored > 0);
}

#[test]
fn the_changes_page_names_every_repair() {
    let page = include_str!("../../../../../docs/changes.md");
    for repair in Repair::ALL {
        let row = format!("| `{}` | {} |", repair.label(), repair.level());
        assert!(page.contains(&row), "{row}");
    }
}
