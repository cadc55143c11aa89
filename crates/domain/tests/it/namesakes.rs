//! A row with a common name costs little more than any other, and gets the same verdict.

use std::cell::Cell;

use banyan_domain::person::{Classifier, RowClass, RowContext, RowDoubt, RowTerms};
use banyan_domain::{
    AreaCode, BirthDate, FeatureLevel, MemoryView, PersonId, PersonName, PersonVersion, Sex,
    ViewFault,
};

use crate::fixtures::{commit, context, made, person, province, registrar, registration, today};

/// Returns every person for a search without a birth date, and counts its calls.
#[derive(Default)]
struct Counting {
    persons: Vec<PersonId>,
    searches: Cell<usize>,
    records: Cell<usize>,
}

impl RowContext for &Counting {
    fn search(
        &self,
        _: &PersonName,
        born: Option<BirthDate>,
        _: AreaCode,
    ) -> Result<Vec<PersonId>, ViewFault> {
        if born.is_some() {
            return Ok(Vec::new());
        }
        self.searches.set(self.searches.get() + 1);
        Ok(self.persons.clone())
    }

    fn may_read(&self, _: &PersonVersion) -> Result<bool, ViewFault> {
        self.records.set(self.records.get() + 1);
        Ok(true)
    }
}

#[test]
fn rows_share_the_bearers_of_a_name_and_compare_only_the_close_ones() {
    let form = |number: u64, born: &str| {
        let data = person("Nguyễn Thị Hoa", born, Sex::Female, &province("40"));
        registration(number, number, data)
    };
    // No two of these dates are one typing error apart.
    let born = |number: u64| format!("{}-03-{:02}", 1950 + number, number + 1);
    let (mut view, mut counting) = (
        MemoryView::at_level(FeatureLevel::LATEST),
        Counting::default(),
    );
    for number in 1..=20 {
        let outcome = commit(&mut view, &context(number, 0), &form(number, &born(number)));
        counting.persons.push(made(&outcome).person);
    }

    let classifier = Classifier::new(&view, &counting, today()).unwrap();
    let terms = RowTerms {
        is_numbered_by_position: true,
        ..RowTerms::default()
    };
    let classify = |number: u64, born: &str| {
        let mut row = form(number, born);
        row.actor = registrar("40");
        classifier.classify(&row, &terms).unwrap().unwrap().class
    };
    assert!(matches!(classify(101, &born(5)), RowClass::Same));
    assert!(matches!(
        classify(102, "1955-04-06"),
        RowClass::Ambiguous(RowDoubt::Similar, _)
    ));
    assert!(matches!(classify(103, "1990-07-28"), RowClass::New(..)));
    assert_eq!((counting.searches.get(), counting.records.get()), (1, 2));
}
