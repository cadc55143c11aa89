//! A marriage keeps its details when the spouse has no record.

use banyan_domain::person::{UnlinkedMarriage, read, unlinked_marriage};
use banyan_domain::{FeatureLevel, LinkEnding, PersonId, View as _};

use crate::fixtures::{day, today};
use crate::reversals::enter;
use crate::story::Registry;
use crate::words::place;

/// Two records of one man, of which `pin` has a marriage with a foreigner.
fn married(level: FeatureLevel, pin: &str) -> Registry {
    let mut registry = Registry::at(level);
    let lines = format!(
        "RegisterPerson; pin: $man; $form
        RegisterPerson; pin: $twin; $form
        RegisterMarriage; pin: {pin}; foreigner: Kim Min Su; on: 2020-01-01; at: 40/412/16663"
    );
    enter(&mut registry, &lines);
    registry
}

fn end(registry: &mut Registry, how: LinkEnding) {
    let how = how.label();
    let line = format!("EndMarriage; pin: $man; foreigner: Kim Min Su; how: {how}; on: 2022-01-01");
    enter(registry, &line);
}

fn marriage(registry: &Registry) -> Option<UnlinkedMarriage> {
    let record = registry.view.version(PersonId(1)).unwrap().unwrap();
    unlinked_marriage(&registry.view, &record, today()).unwrap()
}

#[test]
fn an_ended_marriage_keeps_its_dates_its_place_and_how_it_ended() {
    for how in [LinkEnding::Death, LinkEnding::Divorce] {
        for pin in ["$man", "$twin"] {
            let mut registry = married(FeatureLevel::LATEST, pin);
            enter(
                &mut registry,
                "ReportDuplicate; pin: $man; with: $twin
                MergeRecords; pin: $man; with: $twin; as: centre named merger",
            );
            end(&mut registry, how);
            let wedding = marriage(&registry).unwrap().wedding.unwrap();
            assert_eq!(wedding.date, day("2020-01-01"));
            assert_eq!(wedding.place.unwrap().ward, place("40/412/16663").ward);
            let record = registry.view.version(PersonId(1)).unwrap().unwrap();
            let reading = read(&registry.view, &record, today()).unwrap();
            let ended = reading.marriage_end.unwrap();
            assert_eq!((ended.how, ended.date), (how, day("2022-01-01").into()));
        }
    }
}

#[test]
fn an_end_that_was_entered_at_level_four_keeps_its_date() {
    let mut registry = married(FeatureLevel::RELEASE_0_4, "$man");
    end(&mut registry, LinkEnding::Divorce);
    let ended = marriage(&registry).unwrap().end.unwrap();
    assert_eq!((ended.how, ended.date), (None, day("2022-01-01")));
}

#[test]
fn an_annulment_leaves_no_marriage() {
    let mut registry = married(FeatureLevel::LATEST, "$man");
    end(&mut registry, LinkEnding::Annulment);
    assert!(marriage(&registry).is_none());
}
