//! Histories of each released level, upgraded to the latest one.

use std::sync::Arc;

use banyan_domain::civil::as_entered;
use banyan_domain::legacy::{Repair, has_drifted};
use banyan_domain::{
    Cmnd, Command, CountryCode, FeatureLevel, PersonData, PersonId, PersonVersion,
    RelationshipRole, VersionNumber, View as _,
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

/// Upgrades each seed's history from each released level, and checks the law of upgrades.
fn check_upgrades(seeds: &[u64]) {
    let (mut broken, mut restored) = (Vec::new(), 0);
    for level in (1..FeatureLevel::LATEST.0).map(FeatureLevel) {
        for &seed in seeds {
            let mut registry = history(level, seed);
            let before = registry.view.clone();
            registry.tell(&[("given", "an upgrade")]);
            match upgrade_law::check(&before, &registry.view) {
                Ok(counts) => restored += counts.get(&Repair::RelativeRestored).unwrap_or(&0),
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
fn an_upgrade_changes_records_only_by_named_repairs() {
    let (first, count) = (setting("LIVES_FROM", 0), setting("LIVES", 100));
    check_upgrades(&Vec::from_iter(first..first + count));
}

#[test]
fn an_upgrade_restores_the_details_that_earlier_ones_drop() {
    // Level 3 completes a merge with a parent who has a PIN and fewer details.
    check_upgrades(&[20092, 20105, 20117, 20230, 20330, 20402, 20590]);
    // Level 4 leaves out what the annulment of a death added to a spouse.
    check_upgrades(&[20047, 20053, 20089, 20113, 20229, 20255, 20283]);
}

#[test]
fn an_upgrade_drops_only_a_pin_that_nobody_stated() {
    // A merge took the mother from a form, with a registered link to the father.
    check_upgrades(&[502_478, 503_112, 503_568, 900_853]);
    // A form named a spouse whose death was then annulled.
    check_upgrades(&[701_970, 702_448, 702_807]);
    // The PIN came from a link that a parting or a void has taken back.
    check_upgrades(&[500_684, 701_737, 702_840]);
}

#[test]
fn a_relative_who_lost_the_pin_too_regains_the_details() {
    for (seed, child) in [(502_478, 8), (503_112, 14)] {
        let mut registry = history(FeatureLevel(3), seed);
        let mother = |registry: &Registry| registry.record(child).data.mother.clone().unwrap();
        let old = mother(&registry);
        registry.tell(&[("given", "an upgrade")]);
        let new = mother(&registry);
        assert!(new.cmnd == old.cmnd && new.nationality.is_some(), "{seed}");
    }
}

#[test]
fn a_parting_takes_back_a_relative_whose_details_were_restored() {
    for (level, seed, kept) in [(1, 20092, 3), (3, 20105, 13)] {
        let (mut registry, kept) = (history(FeatureLevel(level), seed), PersonId(kept));
        registry.tell(&[("given", "an upgrade")]);
        let merged = registry.view.version(kept).unwrap().unwrap();
        let father = merged.data.father.as_ref().unwrap();
        assert!(father.cmnd.is_some() && father.nationality.is_some());

        let mut links = merged.links.iter();
        let closed = links.find(|link| link.tie == RelationshipRole::ClosedRecord);
        let [ours, theirs] = [merged.pin, closed.unwrap().pin].map(Option::unwrap);
        let (ours, theirs) = (ours.as_str(), theirs.as_str());
        let block = format!("command: PartRecords; pin: {ours}; with: {theirs}; today: 2030-01-02");
        let told = registry.tell(&fields(&block));
        let form = registry.view.version_at(kept, VersionNumber(1));
        let parted = registry.view.version(kept).unwrap().unwrap();
        assert!(
            as_entered(&parted).father == form.unwrap().unwrap().data.father,
            "seed {seed}: {told}"
        );
    }
}

#[test]
fn the_changes_page_names_every_repair() {
    let page = include_str!("../../../../../docs/changes.md");
    for repair in Repair::ALL {
        let row = format!("| `{}` | {} |", repair.label(), repair.level());
        assert!(page.contains(&row), "{row}");
    }
}
