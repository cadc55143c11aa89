//! The labelled population, and the accuracy of duplicate detection on it.

use std::convert::Infallible;

use banyan_import::forms::command_of;
use banyan_matching::{Table, find_duplicates, person};
use banyan_synth::duplicates::{generate, matching_values};

/// Returns the numbers of true, listed and correctly listed pairs among 5,000 persons.
fn search(keep_duplicates: bool) -> [usize; 3] {
    let mut table = Table::new(&person::MODEL);
    let mut persons = Vec::new();
    let Ok(()) = generate::<Infallible>(5000, 1, |form, label| {
        if keep_duplicates || persons.last() != Some(&label.person) {
            table.push(&matching_values(form).each_ref().map(String::as_str));
            persons.push(label.person);
        }
        Ok(())
    });
    let actual = persons
        .chunk_by(u64::eq)
        .map(|forms| forms.len() * (forms.len() - 1) / 2);
    let listed = find_duplicates(&table, 0.5).pairs;
    let labels = listed
        .iter()
        .map(|pair| pair.records.map(|record| persons[record as usize]));
    [
        actual.sum(),
        listed.len(),
        labels.filter(|[a, b]| a == b).count(),
    ]
}

#[test]
fn f1_exceeds_95_percent() {
    let counts @ [actual, listed, correct] = search(true);
    assert!(
        actual > 200 && 2 * correct * 100 > (actual + listed) * 95,
        "{counts:?}"
    );
}

#[test]
fn training_without_duplicates_does_not_turn_lookalikes_into_duplicates() {
    // About 150 pairs are twins, namesakes or fathers and sons.
    let [_, listed, _] = search(false);
    assert!(listed <= 3, "{listed}");
}

#[test]
fn mistyped_forms_still_parse() {
    generate(3000, 1, |form, _| command_of(form.clone()).map(drop)).unwrap();
}
