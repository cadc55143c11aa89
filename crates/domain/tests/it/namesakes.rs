//! A row with a common name costs little more than any other, and no limit changes its verdict
//! unnoticed.

use std::cell::Cell;

use banyan_domain::person::{Classifier, Namesakes, RowClass, RowContext, RowDoubt, RowTerms};
use banyan_domain::values::limits::TERM_RECORDS_MAX;
use banyan_domain::{
    AreaCode, BirthDate, Envelope, FeatureLevel, MemoryView, PersonId, PersonName, PersonVersion,
    Place, Sex, Text, ViewFault, WardCode,
};

use crate::fixtures::{commit, context, made, person, province, registrar, registration, today};
use crate::watched::Watched;

/// Returns every person for a search without a birth date, and counts the records compared in full.
#[derive(Default)]
struct Counting {
    persons: Vec<PersonId>,
    is_partial: bool,
    records: Cell<usize>,
}

impl RowContext for &Counting {
    fn search(
        &self,
        _: &PersonName,
        born: Option<BirthDate>,
        _: AreaCode,
        _: usize,
    ) -> Result<Namesakes, ViewFault> {
        if born.is_some() {
            return Ok(Namesakes::default());
        }
        Ok(Namesakes {
            persons: self.persons.clone(),
            is_partial: self.is_partial,
        })
    }

    fn find(
        &self,
        _: &PersonName,
        _: BirthDate,
        _: usize,
    ) -> Result<(Vec<PersonVersion>, bool), ViewFault> {
        Ok((Vec::new(), false))
    }

    fn may_read(&self, _: &PersonVersion) -> Result<bool, ViewFault> {
        self.records.set(self.records.get() + 1);
        Ok(true)
    }
}

fn form(number: u64, born: &str) -> Envelope {
    let data = person("Nguyễn Thị Hoa", born, Sex::Female, &province("40"));
    registration(number, number, data)
}

fn row(number: u64, born: &str) -> Envelope {
    Envelope {
        actor: registrar("40"),
        ..form(number, born)
    }
}

/// No two of these dates are one typing error apart.
fn born(number: u64) -> String {
    format!("{}-03-{:02}", 1950 + number, number + 1)
}

fn twenty_namesakes() -> (MemoryView, Counting) {
    let mut view = MemoryView::at_level(FeatureLevel::LATEST);
    let mut counting = Counting::default();
    for number in 1..=20 {
        let outcome = commit(&mut view, &context(number, 0), &form(number, &born(number)));
        counting.persons.push(made(&outcome).person);
    }
    (view, counting)
}

fn listed() -> RowTerms {
    RowTerms {
        is_numbered_by_position: true,
        ..RowTerms::default()
    }
}

#[test]
fn rows_share_the_bearers_of_a_name_and_compare_only_the_close_ones() {
    let (view, counting) = twenty_namesakes();
    let watched = Watched::over(&view);
    let classifier = Classifier::new(&watched, &counting, today()).unwrap();
    let classify = |number: u64, born: &str| {
        let verdict = classifier.classify(&row(number, born), &listed());
        verdict.unwrap().unwrap().class
    };
    assert!(matches!(classify(101, &born(5)), RowClass::Same));
    assert!(matches!(
        classify(102, "1955-04-06"),
        RowClass::Ambiguous(RowDoubt::Similar, _)
    ));
    assert!(matches!(classify(103, "1990-07-28"), RowClass::New(..)));
    assert_eq!(
        (watched.versions_read.get(), counting.records.get()),
        (22, 2)
    );
}

#[test]
fn an_incomplete_search_registers_only_a_row_that_an_officer_has_confirmed() {
    let (view, mut counting) = twenty_namesakes();
    counting.is_partial = true;
    let classifier = Classifier::new(&view, &counting, today()).unwrap();
    let classify = |born: &str, is_distinct: bool| {
        let terms = RowTerms {
            is_distinct,
            ..listed()
        };
        let verdict = classifier.classify(&row(101, born), &terms);
        verdict.unwrap().unwrap().class
    };
    assert!(matches!(classify(&born(5), false), RowClass::Same));
    assert!(matches!(
        classify("1990-07-28", false),
        RowClass::Ambiguous(RowDoubt::TooManyCandidates, _)
    ));
    assert!(matches!(classify("1990-07-28", true), RowClass::New(..)));
}

#[test]
fn a_row_finds_its_record_behind_more_namesakes_than_a_command_compares() {
    let form = |number: u64, house: u64| {
        let mut data = person("Nguyễn Thị Hoa", "1960", Sex::Female, &province("40"));
        data.permanent_residence = Place {
            ward: WardCode::new("16663").ok(),
            detail: Text::optional(&format!("Số {}", 100 + house)).unwrap(),
            ..province("40")
        };
        registration(number, number, data)
    };
    let last = TERM_RECORDS_MAX as u64 + 2;
    let (mut view, counting) = (
        MemoryView::at_level(FeatureLevel::LATEST),
        Counting::default(),
    );
    for number in 1..=last {
        commit(&mut view, &context(number, 0), &form(number, number));
    }
    let row = Envelope {
        actor: registrar("40"),
        ..form(last + 1, last)
    };
    let classifier = Classifier::new(&view, &counting, today()).unwrap();
    let verdict = classifier.classify(&row, &RowTerms::default());
    let record = verdict.unwrap().unwrap().record;
    assert_eq!(record.map(|it| it.person), Some(PersonId(last)));
}
