//! The search index holds what the records say, also across an upgrade.

use std::collections::BTreeMap;

use banyan_domain::indexes::{NameForm, SearchKey, SearchValue, search_entries};
use banyan_domain::legacy::migrate_to;
use banyan_domain::{FeatureLevel, Mutation, PersonId, Position, Sex, View as _};

use crate::fixtures::{person, province};
use crate::story::Registry;

#[test]
fn a_name_is_indexed_without_any_one_of_its_words() {
    let parts = |name| NameForm::Partial.texts(&person(name, "1990", Sex::Female, &province("40")));
    let expected = [
        "Minh Khai",
        "Nguyễn Khai",
        "Thị Minh Khai",
        "Nguyễn Minh Khai",
        "Nguyễn Thị Khai",
        "Nguyễn Thị Minh",
    ];
    assert_eq!(parts("Nguyễn Thị Minh Khai"), expected);
    assert_eq!(parts("Lò Văn Tám"), ["Văn Tám", "Lò Tám"]);
    assert!(parts("Lò Tám").is_empty() && parts("Tám").is_empty());
}

fn absorb(index: &mut BTreeMap<SearchKey, SearchValue>, mutations: &[Mutation]) {
    for mutation in mutations {
        match mutation {
            Mutation::SetSearchEntry(key, Some(value)) => drop(index.insert(*key, value.clone())),
            Mutation::SetSearchEntry(key, None) => drop(index.remove(key)),
            _ => {}
        }
    }
}

#[test]
fn the_index_is_the_same_wherever_the_upgrade_falls() {
    let steps = [
        "RegisterPerson; name: Lê Thị Minh Khai; born: 1990; lives-at: 40/412/16663; called: Bé Na",
        "CorrectPerson; pin: of person 1; called: Tí, Bống",
        "CorrectPerson; pin: of person 1; name: Lê Thị Mai",
        "CorrectPerson; pin: of person 1; lives-at: 42",
        "CorrectPerson; pin: of person 1; born: 1990-02-03",
        "CorrectPerson; pin: of person 1; called: Mít",
    ];
    let level = FeatureLevel::RELEASE_0_4;
    for upgrade_at in 0..steps.len() {
        let (mut registry, mut index) = (Registry::at(FeatureLevel::RELEASE_0_3), BTreeMap::new());
        for (at, step) in steps.iter().enumerate() {
            let done = registry.send_line(step);
            done.outcome.result.expect(step);
            absorb(&mut index, &done.mutations);
            if at == upgrade_at {
                let added = migrate_to(level, &registry.view, Position::default(), 1..2).unwrap();
                absorb(&mut index, &added);
                registry.view.absorb(added);
                registry.view.set_level(level);
            }
            let view = &registry.view;
            let versions = Vec::from_iter(view.history(PersonId(1)));
            let named = versions.iter().rev().map(|it| &*it.data);
            let expected = search_entries(view.features().unwrap().level, versions[at], named);
            assert_eq!(index, expected, "upgrade at {upgrade_at}, step {at}");
        }
    }
}
