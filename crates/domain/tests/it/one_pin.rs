//! Nobody gets a second PIN unasked, and a record without one can take the citizen's own.

use banyan_domain::person::{Classifier, Namesakes, RowClass, RowContext, RowDoubt, RowTerms};
use banyan_domain::{
    AllotPin, AreaCode, BirthDate, Command, Envelope, FeatureLevel, Household, IdempotencyKey,
    MemoryView, NameKey, Numbering, PersonData, PersonField, PersonId, PersonName, PersonVersion,
    Pin, Place, RegisterPerson, Rejection, Relation, Sex, Text, Timestamp, View as _, ViewFault,
    WardCode,
};

use crate::fixtures::{
    centre, commit, context, envelope, key, made, named, person, province, registrar, today,
};

const PIN: &str = "040190123456";

pub(crate) struct Country<'a> {
    pub(crate) view: &'a MemoryView,
    pub(crate) may_read: bool,
    pub(crate) is_partial: bool,
}

impl RowContext for Country<'_> {
    fn search(
        &self,
        _: &PersonName,
        _: Option<BirthDate>,
        _: AreaCode,
        _: usize,
    ) -> Result<Namesakes, ViewFault> {
        Ok(Namesakes::default())
    }

    fn find(
        &self,
        name: &PersonName,
        born: BirthDate,
        _: usize,
    ) -> Result<(Vec<PersonVersion>, bool), ViewFault> {
        let persons = self.view.by_name(NameKey::of(name, born));
        let found = persons.filter_map(|it| self.view.version(it).unwrap());
        Ok((found.collect(), self.is_partial))
    }

    fn may_read(&self, _: &PersonVersion) -> Result<bool, ViewFault> {
        Ok(self.may_read)
    }
}

fn classifier(view: &MemoryView, may_read: bool) -> Classifier<'_, Country<'_>> {
    let country = Country {
        view,
        may_read,
        is_partial: false,
    };
    Classifier::new(view, country, today()).unwrap()
}

fn woman(ward: &str) -> PersonData {
    let mut data = person("Phí Thị Oanh", "1990-08-15", Sex::Female, &province("40"));
    data.permanent_residence = Place {
        ward: WardCode::new(ward).ok(),
        ..province("40")
    };
    data
}

/// Each form is a run of its own.
fn form(serial: u64, data: PersonData, number: Numbering) -> Envelope {
    let form = RegisterPerson {
        data: data.into(),
        number,
        death: None,
        assumed: Vec::new(),
    };
    let made = Timestamp(key(serial).made().get() - i64::try_from(serial).unwrap());
    Envelope {
        key: IdempotencyKey::new(made, [0; 10]),
        ..envelope(serial, serial, Command::RegisterPerson(Box::new(form)))
    }
}

fn registry(forms: &[Envelope]) -> MemoryView {
    let mut view = MemoryView::at_level(FeatureLevel::LATEST);
    for (index, form) in (1..).zip(forms) {
        commit(&mut view, &context(index, 0), form).result.unwrap();
    }
    view
}

fn allotment(person: u64, pin: Option<&str>) -> AllotPin {
    AllotPin {
        person: PersonId(person),
        pin: pin.map(|it| Pin::parse(it).unwrap()),
    }
}

#[test]
fn only_stated_values_rule_a_namesake_out() {
    let mut known = woman("16663");
    known.mother = Some(named("Đào Thị Hiên", None));
    let view = registry(&[form(1, known, Numbering::Now)]);
    let is_queried = |data: PersonData, terms: &RowTerms| {
        let row = form(2, data, Numbering::Now);
        let verdict = classifier(&view, false).classify(&row, terms);
        let verdict = verdict.unwrap().unwrap();
        let is_queried = matches!(verdict.class, RowClass::Ambiguous(RowDoubt::Namesake, _));
        assert!(verdict.record.is_none());
        assert_eq!(verdict.stranger, is_queried.then_some(PersonId(1)));
        is_queried
    };
    let daughter_of = |mother: &str| PersonData {
        mother: Some(named(mother, None)),
        ..woman("16666")
    };
    let born_elsewhere = PersonData {
        birth_registration_place: province("01"),
        ..woman("16666")
    };
    let plain = RowTerms::default();
    let assumed = RowTerms {
        assumed: vec![PersonField::BirthRegistrationPlace],
        ..RowTerms::default()
    };
    let confirmed = RowTerms {
        is_distinct: true,
        ..RowTerms::default()
    };
    assert!(is_queried(woman("16666"), &plain));
    assert!(!is_queried(woman("16666"), &confirmed));
    assert!(is_queried(daughter_of("Đào Thị Hiêm"), &plain));
    assert!(!is_queried(daughter_of("Lê Thị Chín"), &plain));
    assert!(is_queried(born_elsewhere.clone(), &assumed));
    assert!(!is_queried(born_elsewhere, &plain));
}

/// The search index lists the first record in Hà Nội, whatever its name.
struct Indexed<'a>(Country<'a>);

impl RowContext for Indexed<'_> {
    fn search(
        &self,
        _: &PersonName,
        _: Option<BirthDate>,
        area: AreaCode,
        _: usize,
    ) -> Result<Namesakes, ViewFault> {
        let is_listed = area == AreaCode::parse("01").unwrap();
        Ok(Namesakes {
            persons: Vec::from_iter(is_listed.then_some(PersonId(1))),
            is_partial: false,
        })
    }

    fn find(
        &self,
        name: &PersonName,
        born: BirthDate,
        limit: usize,
    ) -> Result<(Vec<PersonVersion>, bool), ViewFault> {
        self.0.find(name, born, limit)
    }

    fn may_read(&self, version: &PersonVersion) -> Result<bool, ViewFault> {
        self.0.may_read(version)
    }
}

#[test]
fn either_side_may_lack_the_diacritics_or_the_day() {
    let is_queried = |(name, born): (&str, &str), (row_name, row_born): (&str, &str)| {
        let known = person(name, born, Sex::Female, &province("01"));
        let view = registry(&[form(1, known, Numbering::Now)]);
        let country = Indexed(Country {
            view: &view,
            may_read: false,
            is_partial: false,
        });
        let data = person(row_name, row_born, Sex::Female, &province("40"));
        let terms = RowTerms {
            assumed: vec![PersonField::BirthPlace, PersonField::BirthRegistrationPlace],
            ..RowTerms::default()
        };
        let classifier = Classifier::new(&view, country, today()).unwrap();
        let verdict = classifier.classify(&form(2, data, Numbering::Now), &terms);
        let class = verdict.unwrap().unwrap().class;
        matches!(class, RowClass::Ambiguous(RowDoubt::Namesake, _))
    };
    let (name, plain, day) = ("Đỗ Thị Thúy", "Do Thi Thuy", "1990-08-15");
    let ways = [(name, day), (plain, day), (name, "1990"), (plain, "1990")];
    for (record, row) in ways.into_iter().flat_map(|it| ways.map(|row| (it, row))) {
        assert!(is_queried(record, row), "{record:?} {row:?}");
    }
    assert!(!is_queried((name, day), ("Đỗ Thị Thủy", "1990")));
    assert!(!is_queried((name, day), (name, "1990-08-16")));
}

#[test]
fn a_year_and_a_vaguer_relation_find_a_member_under_the_same_head() {
    let member = |born: &str, relation: &str, head: &str| {
        let (words, head) = (Text::new(relation).ok(), Some(named(head, None)));
        PersonData {
            household: Household::new(None, Relation::Other, words, head, Vec::new()).ok(),
            ..person("Hồ Minh Khang", born, Sex::Male, &province("01"))
        }
    };
    let terms = RowTerms {
        is_numbered_by_position: true,
        ..RowTerms::default()
    };
    for born in ["2014-05-19", "2014"] {
        let known = member(born, "Cháu họ", "Hồ Sỹ Quang");
        let view = registry(&[form(1, known, Numbering::Now)]);
        let class = |head: &str| {
            let country = Indexed(Country {
                view: &view,
                may_read: true,
                is_partial: false,
            });
            let row = form(2, member("2014", "Cháu", head), Numbering::Now);
            let classifier = Classifier::new(&view, country, today()).unwrap();
            classifier.classify(&row, &terms).unwrap().unwrap().class
        };
        assert!(matches!(class("Hồ Sỹ Quang"), RowClass::Same), "{born}");
        assert!(matches!(class("Chu Văn Thìn"), RowClass::Ambiguous(..)));
    }
}

#[test]
fn a_row_is_not_queried_for_another_row_of_its_run() {
    let first = form(1, woman("16663"), Numbering::Now);
    let second = Envelope {
        key: IdempotencyKey::new(first.key.made(), [1; 10]),
        ..form(2, woman("16666"), Numbering::Now)
    };
    let view = registry(&[first]);
    let verdict = classifier(&view, true).classify(&second, &RowTerms::default());
    assert!(matches!(verdict.unwrap().unwrap().class, RowClass::New(..)));
}

#[test]
fn an_incomplete_search_is_a_query() {
    let view = registry(&[form(1, woman("16663"), Numbering::Later)]);
    let country = Country {
        view: &view,
        may_read: true,
        is_partial: true,
    };
    let classifier = Classifier::new(&view, country, today()).unwrap();
    let other = person("Lê Thị Chín", "1963-07-24", Sex::Female, &province("40"));
    let verdict = classifier.classify(&form(2, other, Numbering::Now), &RowTerms::default());
    assert!(matches!(
        verdict.unwrap().unwrap().class,
        RowClass::Ambiguous(RowDoubt::Namesake, _)
    ));
    let found = classifier.query_allotment(&allotment(1, None));
    assert!(found.unwrap().is_some());
}

#[test]
fn a_deferred_pin_is_queried_when_it_is_assigned() {
    let view = registry(&[
        form(1, woman("16663"), Numbering::Now),
        form(2, woman("16666"), Numbering::Later),
    ]);
    let query = |pin| classifier(&view, false).query_allotment(&allotment(2, pin));
    assert_eq!(query(None).unwrap().unwrap().stranger, Some(PersonId(1)));
    assert_eq!(query(Some(PIN)).unwrap(), None);
}

#[test]
fn an_update_brings_the_pin_of_a_record_without_one() {
    let view = registry(&[form(1, woman("16663"), Numbering::Later)]);
    let issued = Numbering::Issued(Pin::parse(PIN).unwrap());
    for is_numbered_by_position in [false, true] {
        let terms = RowTerms {
            is_numbered_by_position,
            update: Text::new("from the card").ok(),
            ..RowTerms::default()
        };
        let verdict = classifier(&view, true).classify(&form(2, woman("16663"), issued), &terms);
        let verdict = verdict.unwrap().unwrap();
        assert_eq!(verdict.changed, ["pin"]);
        assert_eq!(verdict.allotment, Some(allotment(1, Some(PIN))));
    }
}

#[test]
fn an_issued_pin_is_checked_as_in_a_registration_and_links_the_forms_that_name_it() {
    let mut child = person("Đào Văn An", "2012-03-04", Sex::Male, &province("40"));
    child.mother = Some(named("Phí Thị Oanh", Pin::parse(PIN).ok()));
    let other = person("Lê Thị Chín", "1990-07-24", Sex::Female, &province("40"));
    let taken = "040190000001";
    let mut view = registry(&[
        form(1, woman("16663"), Numbering::Later),
        form(2, child, Numbering::Now),
        form(3, other, Numbering::Issued(Pin::parse(taken).unwrap())),
    ]);
    let mut index = 10;
    let mut enter = |pin, actor| {
        index += 1;
        let command = Command::AllotPin(allotment(1, Some(pin)));
        assert_eq!(command.feature_level(), FeatureLevel::RELEASE_0_5);
        let sent = Envelope {
            actor,
            ..envelope(index, index, command)
        };
        commit(&mut view, &context(index, 0), &sent)
    };
    assert!(matches!(
        enter("040090123456", registrar("40")).result,
        Err(Rejection::PinContradictsRecord { .. })
    ));
    assert!(matches!(
        enter("001190123456", registrar("40")).result,
        Err(Rejection::NotAllowed { .. })
    ));
    let refused = enter(taken, centre()).result;
    assert_eq!(refused.err(), Some(Rejection::PinAlreadyRegistered));
    assert_eq!(made(&enter(PIN, registrar("40"))).pin, Pin::parse(PIN).ok());
    let child = view.version(PersonId(2)).unwrap().unwrap();
    assert!(child.links.iter().any(|it| it.person == PersonId(1)));
}
